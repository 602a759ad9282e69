/**
 * This file puts TLS between a port and the HTTP server that listens on it. A connection reaches the server when its handshake is over and its
 * caller may come in; until then only its first byte is looked at, by which TLS is told from plain HTTP. Who may not come in is answered
 * without reading the request.
 */
import { constants } from "node:crypto";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer, type SecureVersion, type TLSSocket, type TlsOptions } from "node:tls";
import type { UnprovenConnections } from "../../intake/unproven-connections.ts";
import { urisIn } from "./certificate-names.ts";
import type { Credentials, ReplaceableCredentials } from "./credentials.ts";
import { HandshakeTurns } from "./handshake-turns.ts";
import { detectProtocol } from "./protocol-detection.ts";
import { recordCaller } from "./verified-callers.ts";

/** Whom a port lets in, and how it answers the others. */
export type TlsPortOptions = {
  readonly credentials: ReplaceableCredentials;
  readonly versionMin: SecureVersion;
  /** Whether callers are asked for a certificate of the CA, and whether they may have none. A wrong one is refused in any case. */
  readonly certificates: "unasked" | "optional" | "required";
  /** Why a caller with these URIs in its certificate is not let in; undefined when it is. */
  readonly refuse: (uris: readonly string[]) => string | undefined;
  /** From the connection to the end of the handshake. */
  readonly handshakeMsMax: number;
  /** The connections without a finished handshake. */
  readonly waiting: UnprovenConnections;
  /** A caller speaks plain HTTP: lets it in with `enter`, or answers it. Nothing that it sent was read. */
  readonly onPlain: (socket: Socket, enter: () => void) => void;
  /** A caller has the wrong certificate, or none: to be answered and ended. Nothing is read of what it sends. */
  readonly onWrongCertificate: (socket: TLSSocket, why: string) => void;
  /** A connection ended because it was not TLS, or because of a fault in the handshake. */
  readonly onFailed: (remote: string, why: string) => void;
};

/**
 * To be called when all listeners for connections of `server` are there, and before it listens: they are given the connections that come in, as
 * if these had just arrived. Certificates that are replaced count for new connections.
 */
export function terminateTls(server: Server, options: TlsPortOptions): void {
  const { waiting } = options;
  const inner = server.listeners("connection");
  server.removeAllListeners("connection");
  const enter = (socket: Socket) => {
    for (const listener of inner) listener.call(server, socket);
  };
  const turns = new HandshakeTurns();
  /** By remote address and port: connections without a finished handshake. */
  const arriving = new Map<string, () => void>();
  const handshakes = createServer(tlsOptions(options.credentials.current, options));
  options.credentials.onChange((next) => handshakes.setSecureContext(tlsOptions(next, options)));
  handshakes.on("secureConnection", (socket) => {
    arriving.get(remoteOf(socket))?.();
    // A caller of TLS 1.2 could change its certificate by it.
    socket.disableRenegotiation();
    const judged = judge(socket, options);
    if (typeof judged === "string") {
      socket.on("error", ignore);
      options.onWrongCertificate(socket, judged);
      return;
    }
    recordCaller(socket, judged);
    enter(socket);
  });
  handshakes.on("tlsClientError", (error, socket) => {
    // Callers that go away are no fault, and health checks only connect.
    if (codeOf(error) !== "ECONNRESET") options.onFailed(socket.remoteAddress ?? "unknown", codeOf(error));
    socket.destroy();
  });
  server.on("connection", (socket: Socket) => {
    const address = socket.remoteAddress ?? "unknown";
    waiting.add(socket);
    const deadline = setTimeout(() => {
      options.onFailed(address, "TLS handshake timed out");
      socket.destroy();
    }, options.handshakeMsMax);
    const remote = remoteOf(socket);
    let endHandshake = ignore;
    const arrived = () => {
      clearTimeout(deadline);
      arriving.delete(remote);
      waiting.proven(socket);
      endHandshake();
    };
    arriving.set(remote, arrived);
    socket.once("close", arrived);
    socket.on("error", ignore);
    detectProtocol(socket, (spoken, giveBack) => {
      if (spoken.kind === "neither") {
        options.onFailed(address, spoken.why);
        socket.destroy();
      } else if (spoken.kind === "tls") {
        const begin = () => {
          socket.unshift(giveBack());
          handshakes.emit("connection", socket);
        };
        endHandshake = turns.add({ address, begin, cut: () => socket.destroy() });
      } else {
        clearTimeout(deadline);
        const read = giveBack();
        options.onPlain(socket, () => {
          enter(socket);
          // As if it arrived now, so that whatever stands before the parser sees it.
          socket.push(read);
        });
      }
    });
  });
}

function tlsOptions({ cert, key, ca }: Credentials, { versionMin, certificates, handshakeMsMax }: TlsPortOptions): TlsOptions {
  const isAsked = certificates !== "unasked";
  return {
    cert,
    key,
    minVersion: versionMin,
    // The deadline of the connection comes first.
    handshakeTimeout: 2 * handshakeMsMax,
    ALPNProtocols: ["http/1.1"],
    // Wrong certificates are refused in `judge`, where the caller can be told why.
    // Without tickets each connection shows its certificate, and none goes on with what an earlier one showed: a CA that was taken away counts
    // no more.
    ...(isAsked ? { ca, requestCert: true, rejectUnauthorized: false, secureOptions: constants.SSL_OP_NO_TICKET } : {}),
  };
}

/** The URIs in the certificate of the caller, or why it is not let in. */
function judge(socket: TLSSocket, { certificates, refuse }: TlsPortOptions): readonly string[] | string {
  if (certificates === "unasked") return [];
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return certificates === "required" ? "the client presented no certificate" : [];
  if (!socket.authorized) return `the client certificate was rejected: ${String(socket.authorizationError)}`;
  const uris = urisIn(certificate.subjectAltName);
  return refuse(uris) ?? uris;
}

/** The other end of a connection, which no other one has at the same time. */
function remoteOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}

function codeOf(error: Error): string {
  return "code" in error ? String(error.code) : error.message;
}

function ignore(): void {}
