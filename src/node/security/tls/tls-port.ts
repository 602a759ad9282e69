/**
 * Terminates TLS in front of an HTTP server, on a port that also recognizes plain HTTP. A
 * connection reaches the server only after its handshake has finished and its certificate is
 * accepted. A rejected client gets its response without its request being read.
 */

import { constants } from "node:crypto";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer, type SecureVersion, type TLSSocket, type TlsOptions } from "node:tls";
import { processScheduler } from "../../net/read-throttle.ts";
import type { UnauthenticatedConnections } from "../../net/unauthenticated-connections.ts";
import { TimeLimit } from "../../system/time-limit.ts";
import {
  nodeCertificateOf,
  recordCaller,
  urisIn,
  type VerifiedCaller,
} from "./certificate-names.ts";
import { clusterChainCheck } from "./cluster-chain.ts";
import type { Credentials, ReplaceableCredentials } from "./credentials.ts";
import { HandshakeLimiter } from "./handshake-limiter.ts";
import { detectProtocol } from "./protocol-detection.ts";
import { limitHelloPieces } from "./small-buffers.ts";
import { type IsUnaffected, onCaWithdrawn } from "./withdrawal.ts";

export type TlsPortOptions = {
  readonly credentials: ReplaceableCredentials;
  readonly versionMin: SecureVersion;
  /**
   * Whether a client certificate is requested, and whether it is required. An invalid one is always
   * rejected.
   */
  readonly certificates: "unasked" | "optional" | "required";
  /**
   * This node's peer certificate and the cluster's CA. Only that CA makes a caller a node, and the
   * certificate decides whether other nodes may identify themselves by host name.
   */
  readonly peerCredentials?: ReplaceableCredentials | undefined;
  /** Returns why a client with this valid certificate is rejected, or undefined to accept it. */
  readonly refuse: (caller: VerifiedCaller) => string | undefined;
  /**
   * The time that a client has for its ClientHello, and again for the rest of its handshake. The
   * wait for a handshake slot does not count.
   */
  readonly handshakeMsMax: number;
  /** Limits the connections that have not finished their handshake. */
  readonly waiting: UnauthenticatedConnections;
  /**
   * The client sent plain HTTP. Either pass it to the server with `enter`, or respond and close.
   * Its request has not been parsed.
   */
  readonly onPlain: (socket: Socket, enter: () => void) => void;
  /** The client's certificate is missing or rejected. Respond and close without reading. */
  readonly onWrongCertificate: (socket: TLSSocket, why: string) => void;
  /** A connection was closed because its protocol was unknown or its handshake failed. */
  readonly onFailed: (remote: string, why: string) => void;
};

/**
 * Call after all `connection` listeners are added to `server`, and before it listens. They then
 * receive only accepted connections. Replaced certificates apply to new connections, and a
 * withdrawn CA closes the open connections of its clients.
 */
export function terminateTls(server: Server, options: TlsPortOptions): void {
  const { waiting } = options;
  const listeners = server.listeners("connection");
  server.removeAllListeners("connection");
  const enter = (socket: Socket) => {
    for (const listener of listeners) listener.call(server, socket);
  };
  const limiter = new HandshakeLimiter();
  /** Connections that have not finished their handshake, by remote address and port. */
  const arriving = new Map<string, () => void>();
  const handshakes = createServer(tlsOptions(options.credentials.current, options));
  options.credentials.onChange((next) => handshakes.setSecureContext(tlsOptions(next, options)));
  /**
   * Connections whose handshake has begun. Each still uses the CAs that were trusted at its start.
   */
  const inHandshake = new Set<Socket>();
  /** Open connections with an accepted client certificate. */
  const certified = new Set<TLSSocket>();
  onCaWithdrawn(options.credentials, (isUnaffected) => {
    for (const socket of inHandshake) socket.destroy();
    closeAffected([...certified], isUnaffected);
  });
  handshakes.on("secureConnection", (socket) => {
    arriving.get(remoteOf(socket))?.();
    // Renegotiation would let a TLS 1.2 client change its certificate.
    socket.disableRenegotiation();
    const verdict = verifyClient(socket, options);
    if (typeof verdict === "string") {
      socket.on("error", ignore);
      options.onWrongCertificate(socket, verdict);
      return;
    }
    if (verdict !== null) {
      recordCaller(socket, verdict);
      certified.add(socket);
      socket.once("close", () => certified.delete(socket));
    }
    enter(socket);
  });
  handshakes.on("tlsClientError", (error, socket) => {
    // A disconnect is not an error, and TCP health checks only connect.
    if (codeOf(error) !== "ECONNRESET")
      options.onFailed(socket.remoteAddress ?? "unknown", codeOf(error));
    socket.destroy();
  });
  server.on("connection", (socket: Socket) => {
    const address = socket.remoteAddress ?? "unknown";
    waiting.add(socket);
    const timeOut = () => {
      options.onFailed(address, "TLS handshake timed out");
      socket.destroy();
    };
    let limit = new TimeLimit(options.handshakeMsMax, timeOut);
    const remote = remoteOf(socket);
    let endHandshake = ignore;
    const arrived = () => {
      socket.off("close", arrived);
      limit.cancel();
      arriving.delete(remote);
      inHandshake.delete(socket);
      waiting.remove(socket);
      endHandshake();
    };
    arriving.set(remote, arrived);
    socket.on("close", arrived);
    socket.on("error", ignore);
    detectProtocol(socket, (protocol, release) => {
      if (protocol.kind === "neither") {
        options.onFailed(address, protocol.why);
        socket.destroy();
      } else if (protocol.kind === "tls") {
        limit.cancel();
        const begin = () => {
          limit = new TimeLimit(options.handshakeMsMax, timeOut);
          socket.unshift(release());
          limitHelloPieces(socket);
          inHandshake.add(socket);
          handshakes.emit("connection", socket);
        };
        // A client may have left while it was in the kernel's queue. Only the next read shows that.
        afterNextPoll(() => {
          if (socket.destroyed) return;
          endHandshake = limiter.add({ address, begin, abort: () => socket.destroy() });
        });
      } else {
        limit.cancel();
        const read = release();
        options.onPlain(socket, () => {
          enter(socket);
          // Replay the bytes as new data, so that the limiters in front of the HTTP parser see
          // them.
          socket.push(read);
        });
      }
    });
  });
}

function afterNextPoll(run: () => void): void {
  setImmediate(() => setImmediate(run));
}

/** One connection at a time, because each costs a signature check, and there may be thousands. */
function closeAffected(sockets: TLSSocket[], isUnaffected: IsUnaffected): void {
  processScheduler.schedule("handshake", () => {
    const socket = sockets.pop();
    const certificate = socket?.getPeerX509Certificate();
    if (certificate === undefined || !isUnaffected(certificate)) socket?.destroy();
    return sockets.length > 0;
  });
}

function tlsOptions(
  { cert, key, ca }: Credentials,
  { versionMin, certificates, handshakeMsMax }: TlsPortOptions,
): TlsOptions {
  const isRequested = certificates !== "unasked";
  return {
    cert,
    key,
    minVersion: versionMin,
    // Longer than our own deadline, which must fire first.
    handshakeTimeout: 2 * handshakeMsMax,
    ALPNProtocols: ["http/1.1"],
    // `verifyClient` rejects invalid certificates after the handshake, so that the client can get a
    // reason. Session tickets are off, because a resumed session would skip the certificate check
    // and outlive the removal of its CA.
    ...(isRequested
      ? {
          ca,
          requestCert: true,
          rejectUnauthorized: false,
          secureOptions: constants.SSL_OP_NO_TICKET,
        }
      : {}),
  };
}

/**
 * The names in the client's certificate, null if it needs and has none, or the reason for rejecting
 * it.
 */
function verifyClient(
  socket: TLSSocket,
  { certificates, credentials, peerCredentials, refuse }: TlsPortOptions,
): VerifiedCaller | null | string {
  if (certificates === "unasked") return null;
  // `getPeerCertificate` converts every field, and a malformed one can crash the process.
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined)
    return certificates === "required" ? "the client presented no certificate" : null;
  if (!socket.authorized)
    return `the client certificate was rejected: ${String(socket.authorizationError)}`;
  const node = nodeCertificateOf(certificate, peerCredentials?.current.hasOnlyHosts === true);
  // On the peer port, the handshake has trusted no CA but the cluster's.
  const isFromClusterCa =
    node.ok && credentials !== peerCredentials
      ? clusterChainCheck(certificate, peerCredentials)
      : null;
  const caller = { uris: urisIn(certificate.subjectAltName), node, isFromClusterCa };
  return refuse(caller) ?? caller;
}

/** Unique among the open connections of a port. */
function remoteOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}

function codeOf(error: Error): string {
  return "code" in error ? String(error.code) : error.message;
}

function ignore(): void {}
