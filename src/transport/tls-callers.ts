/**
 * This file lets callers of the peer port in by their certificates. Those without TLS are let in where there is a secret that they can prove:
 * so a cluster can go over from one to the other while it runs.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import type { UnprovenConnections } from "../intake/unproven-connections.ts";
import { nodeIn } from "../security/tls/certificate-names.ts";
import type { ReplaceableCredentials } from "../security/tls/credentials.ts";
import { terminateTls } from "../security/tls/tls-port.ts";
import type { PeerAccess } from "./proof.ts";

/** Whom to let in, and where to report the others. */
export type TlsCallersOptions = {
  readonly credentials: ReplaceableCredentials;
  /** How callers without TLS prove themselves. */
  readonly plain: PeerAccess;
  readonly handshakeMsMax: number;
  readonly waiting: UnprovenConnections;
  readonly onRefused: (refusal: CallerRefusal) => void;
};

type CallerRefusal = { readonly remote: string; readonly status: number; readonly code: string; readonly detail: string };

/** Milliseconds for a refused caller to read why. */
const partingMs = 1_000;

/** To be called when `server` has all its listeners for connections, and before it listens. */
export function admitByCertificate(server: Server, options: TlsCallersOptions): void {
  const { credentials, plain, handshakeMsMax, waiting, onRefused } = options;
  const refuse = (socket: Socket, code: string, detail: string) => {
    onRefused({ remote: socket.remoteAddress ?? "unknown", status: 401, code, detail });
    answerUnread(socket, JSON.stringify({ type: "about:blank", status: 401, code, detail }));
  };
  terminateTls(server, {
    credentials,
    versionMin: "TLSv1.3",
    certificates: "required",
    refuse: (uris) => (nodeIn(uris) === undefined ? "the caller's certificate names no node (URI:keyhold:node/...)" : undefined),
    handshakeMsMax,
    waiting,
    onPlain: (socket, enter) => {
      if (plain.kind === "secret") enter();
      else refuse(socket, "tls_required", "this node accepts peer connections over TLS only: use an https:// URL");
    },
    onWrongCertificate: (socket, why) => refuse(socket, "certificate_refused", why),
    onFailed: (remote, why) => onRefused({ remote, status: 0, code: "handshake_failed", detail: why }),
  });
}

/** Answers a request that is not read, and ends the connection. */
function answerUnread(socket: Socket, body: string): void {
  const head = [
    "HTTP/1.1 401 Unauthorized",
    "content-type: application/problem+json",
    `content-length: ${Buffer.byteLength(body)}`,
    "connection: close",
  ];
  socket.on("error", () => undefined);
  // What is not taken from the kernel would end the connection with an error, and the answer with it.
  socket.resume();
  socket.end(`${head.join("\r\n")}\r\n\r\n${body}`);
  const cut = setTimeout(() => socket.destroy(), partingMs);
  socket.once("close", () => clearTimeout(cut));
}
