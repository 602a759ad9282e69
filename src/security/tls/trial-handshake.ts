import { duplexPair } from "node:stream";
import { type ConnectionOptions, connect, createServer, type TlsOptions } from "node:tls";

/**
 * Runs a TLS handshake in memory, and resolves with OpenSSL's error code, or with undefined if both sides accept. Only OpenSSL knows
 * all of its rules: key usages, path lengths, name constraints, key sizes and which issuer it picks. Rejects if it cannot load the options.
 */
export async function trialHandshake(server: TlsOptions, client: ConnectionOptions): Promise<string | undefined> {
  const [near, far] = duplexPair();
  try {
    return await new Promise((resolve) => {
      const fail = (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message);
      let clientVerdict: string | undefined;
      createServer({ ...server, rejectUnauthorized: false })
        .on("tlsClientError", fail)
        // In TLS 1.3 the server finishes last.
        .on("secureConnection", (socket) => {
          socket.on("error", fail);
          const isRejected = server.requestCert === true && !socket.authorized;
          resolve(clientVerdict ?? (isRejected ? String(socket.authorizationError) : undefined));
        })
        .emit("connection", far);
      const socket = connect({ ...client, socket: near, rejectUnauthorized: false, checkServerIdentity: () => undefined });
      socket.on("error", fail).on("secureConnect", () => {
        if (!socket.authorized) clientVerdict = String(socket.authorizationError);
      });
    });
  } finally {
    near.destroy();
    far.destroy();
  }
}
