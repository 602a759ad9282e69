/**
 * Authenticates clients of the peer port by certificate. If a peer secret is set, plain connections
 * are accepted too, so that a running cluster can switch from one to the other.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import type { UnauthenticatedConnections } from "../net/unauthenticated-connections.ts";
import type { ReplaceableCredentials } from "../security/tls/credentials.ts";
import { terminateTls } from "../security/tls/tls-port.ts";
import type { PeerAccess } from "./authentication.ts";
import type { PeerRejection } from "./rejection.ts";

export type TlsListenerOptions = {
  readonly credentials: ReplaceableCredentials;
  /** How clients without TLS authenticate. */
  readonly plain: PeerAccess;
  readonly handshakeMsMax: number;
  readonly waiting: UnauthenticatedConnections;
  readonly onRejected: (rejection: PeerRejection) => void;
};

/** How long a rejected client has to read the response. */
const lingerMs = 1_000;

/** Call after `server` has all its connection listeners, and before it listens. */
export function requireCertificates(server: Server, options: TlsListenerOptions): void {
  const { credentials, plain, handshakeMsMax, waiting, onRejected } = options;
  const reject = (socket: Socket, code: string, detail: string) => {
    onRejected({ remote: socket.remoteAddress ?? "unknown", status: 401, code, detail });
    respondAndClose(socket, JSON.stringify({ type: "about:blank", status: 401, code, detail }));
  };
  terminateTls(server, {
    credentials,
    versionMin: "TLSv1.3",
    certificates: "required",
    peerCredentials: credentials,
    refuse: ({ node }) => (node.ok ? undefined : `the caller's certificate ${node.error}`),
    handshakeMsMax,
    waiting,
    onPlain: (socket, enter) => {
      if (plain.kind === "secret") enter();
      else
        reject(
          socket,
          "tls_required",
          "this node accepts peer connections over TLS only: use an https:// URL",
        );
    },
    onWrongCertificate: (socket, why) => reject(socket, "certificate_refused", why),
    onFailed: (remote, why) =>
      onRejected({ remote, status: 0, code: "handshake_failed", detail: why }),
  });
}

/** Responds without parsing the request. */
function respondAndClose(socket: Socket, body: string): void {
  const head = [
    "HTTP/1.1 401 Unauthorized",
    "content-type: application/problem+json",
    `content-length: ${Buffer.byteLength(body)}`,
    "connection: close",
  ];
  socket.on("error", () => undefined);
  // Unread data in the kernel would reset the connection, and the response would be lost.
  socket.resume();
  socket.end(`${head.join("\r\n")}\r\n\r\n${body}`);
  const timer = setTimeout(() => socket.destroy(), lingerMs);
  socket.once("close", () => clearTimeout(timer));
}
