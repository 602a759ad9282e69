/**
 * The program of the liveness worker, and the messages that it exchanges with the main thread
 * (`liveness.ts`).
 *
 * The program is a string that uses only modules of Node.js. It therefore runs unchanged from
 * source, from `dist` and from the bundle, and the thread loads no transpiler and none of the
 * server. It holds connections and a timer. Authentication stays on the main thread.
 */
import type { LookupAddress } from "node:dns";
import type { IncomingHttpHeaders } from "node:http";
import type { CredentialTexts } from "../security/tls/credentials.ts";

export type WorkerData = {
  /** One counter in shared memory. The main thread increments it every `intervalMs`. */
  readonly progress: Int32Array;
  readonly intervalMs: number;
  readonly stallMsMax: number;
};

/**
 * `open` sends the head of a request, `arm` lets signals go out as its body, and `close` destroys
 * it.
 */
export type WorkerCommand = { readonly id: number } & (
  | ({ readonly kind: "open"; readonly tls: CredentialTexts | undefined } & Target & RequestHead)
  | { readonly kind: "arm" | "close" }
);
/**
 * The main thread resolves the name, because a lookup in the worker would use the thread pool of
 * the whole process.
 */
type Target = { readonly url: string; readonly addresses: readonly LookupAddress[] };
export type RequestHead = {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string>;
};

export type WorkerEvent = { readonly id: number } & (
  | ({ readonly kind: "response" } & ResponseHead)
  | { readonly kind: "closed"; readonly reason: string }
);
/** `certificate` is the server's, in DER. The worker has verified its chain. */
export type ResponseHead = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly certificate?: Uint8Array;
};

export const workerProgram = `
const { parentPort, workerData: { progress, intervalMs, stallMsMax } } = require("node:worker_threads");
const requests = new Map();
const armed = new Set();

parentPort.on("message", ({ kind, id, ...options }) => {
  if (kind === "open") open(id, options);
  else if (kind === "close") requests.get(id)?.destroy();
  else if (requests.has(id)) armed.add(requests.get(id));
});

// A node that is down is retried many times a second. Each context holds native memory, which this thread rarely collects.
let cached;
function contextOf({ cert, key, ca }) {
  const text = JSON.stringify([cert, key, ca]);
  if (cached?.text !== text)
    cached = { text, context: require("node:tls").createSecureContext({ cert, key, ca, minVersion: "TLSv1.3" }) };
  return cached.context;
}

function open(id, { url, addresses, tls, ...head }) {
  const [{ address, family }] = addresses;
  const lookup = (_name, { all }, done) => setImmediate(done, null, all ? addresses : address, family);
  const secure = tls && { secureContext: contextOf(tls), checkServerIdentity: () => undefined };
  const request = require(tls ? "node:https" : "node:http").request(url, { ...head, ...secure, lookup, agent: false });
  let reason = "connection closed";
  requests.set(id, request);
  request.setNoDelay(true);
  // The connection is idle except during a stall. TCP probes keep it open through NAT, and detect a dead peer.
  request.setSocketKeepAlive(true, 5000);
  request.on("error", (error) => (reason = error.message));
  request.on("close", () => {
    requests.delete(id);
    armed.delete(request);
    parentPort.postMessage({ kind: "closed", id, reason });
  });
  request.on("response", (response) => {
    const certificate = response.socket.getPeerCertificate?.()?.raw;
    parentPort.postMessage({ kind: "response", id, status: response.statusCode, headers: response.headers, certificate });
    response.resume();
  });
  request.flushHeaders();
}

// Intervals are counted, not timed, so a pause of the whole process does not look like a stall. One missed increment may be timer jitter.
let seen = 0;
let missed = 0;
setInterval(() => {
  const counter = Atomics.load(progress, 0);
  missed = counter === seen ? missed + 1 : 0;
  seen = counter;
  if (missed < 2 || missed * intervalMs > stallMsMax) return;
  for (const request of armed) if (!request.writableNeedDrain) request.write(".");
}, intervalMs);
`;
