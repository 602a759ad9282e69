/**
 * This file lets clients in by TLS only. Those that speak plain HTTP, or show a wrong certificate, get an answer that says so, and nothing that
 * they send is read.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { Repeats } from "../../src/intake/repeats.ts";
import { UnprovenConnections } from "../../src/intake/unproven-connections.ts";
import { type TlsPortOptions, terminateTls } from "../../src/security/tls/tls-port.ts";
import type { Diagnostics, RouteContext } from "../context.ts";
import { invalidRequest, problemReply } from "../contract/problem.ts";

type Context = RouteContext & Diagnostics;

/** The certificate of the API, and whether clients need one. */
export type ApiTls = Pick<TlsPortOptions, "credentials" | "certificates">;

/** Milliseconds in which the same fault from the same address is logged once; all are counted. */
const quietMs = 10_000;

/**
 * To be called when `server` has all its listeners for connections, and before it listens. Without `tls` it only adds its metrics. Returns how to
 * end unfinished handshakes.
 */
export function enableTls(server: Server, tls: ApiTls | undefined, context: Context): () => void {
  const { limits, logger, metrics, responder, ports } = context;
  const waiting = new UnprovenConnections(limits.handshakes);
  const repeats = new Repeats({ quietMs, keysMax: 256 });
  let refused = 0;
  const note = (remote: string, why: string) => {
    refused += 1;
    const suppressed = repeats.note(`${remote} ${why}`, ports.clock.monotonicMs());
    if (suppressed !== undefined) logger.warn({ remote, why, suppressed }, "client TLS handshake failed");
  };
  const answer = (socket: Socket, detail: string) => {
    note(socket.remoteAddress ?? "unknown", detail);
    // What is not taken from the kernel would end the connection with an error, and the answer with it.
    socket.resume();
    responder.sendRaw(socket, problemReply(invalidRequest(detail)), undefined);
  };
  metrics.add({ name: "keyhold_tls_waiting", value: () => waiting.size });
  metrics.add({ name: "keyhold_tls_refused", value: () => refused + waiting.closed });
  if (tls === undefined) return () => undefined;
  terminateTls(server, {
    ...tls,
    versionMin: "TLSv1.2",
    refuse: () => undefined,
    handshakeMsMax: limits.headersTimeoutMs,
    waiting,
    onPlain: (socket) => answer(socket, "This port serves HTTPS. Use https:// instead of http://."),
    onWrongCertificate: (socket, why) => answer(socket, `This node requires a client certificate signed by its CA: ${why}.`),
    onFailed: note,
  });
  return () => waiting.closeAll();
}
