/**
 * The HTTP client for all outgoing requests except the SDK's and those between nodes. Each request
 * has a connection of its own, so none fails on one that the server has closed. Redirects are not
 * followed, because one could take a backup or a token to another host.
 */

import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from "node:http";
import { isIP, type Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { proxyVariablesFor } from "../../../openapi/client/connection/host-fetch.ts";
import { messageOf } from "../../core/base/assert.ts";
import { hostOf, portOf, proxyFor } from "./forward-proxy.ts";
import { lookup } from "./lookup.ts";
import { TimeLimit } from "./time-limit.ts";

export type HttpRequest = {
  readonly url: URL | string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string | undefined;
  /**
   * For the response to start, and for each 64 KiB in either direction. So a slow link works, and a
   * trickle does not.
   */
  readonly timeoutMs: number;
  /** Replaces `timeoutMs` once the response has started. */
  readonly stallMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** `ca` replaces Node's CAs, including those of `NODE_EXTRA_CA_CERTS`. */
  readonly tls?: Pick<ConnectionOptions, "ca" | "cert" | "key" | "rejectUnauthorized">;
  /** Never uses a proxy, because the address means something else on the proxy's host. */
  readonly isDirect?: boolean;
};

/** The caller must iterate over `body` or call `close`, which both release the connection. */
export type HttpResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: AsyncIterable<Buffer>;
  close(): void;
};

/** No complete response arrived. */
export class HttpFailure extends Error {
  /** Unlike the message, this names no part of the URL, which can be a credential. */
  readonly reason: string;

  constructor(message: string, reason: string = message) {
    super(message);
    this.reason = reason;
  }
}

class ProxyRejection extends HttpFailure {}

const progressBytes = 64 * 1024;

/** Resolves when the response starts, whatever its status. Rejects with HttpFailure. */
export async function send(options: HttpRequest): Promise<HttpResponse> {
  const { timeoutMs, stallMs = timeoutMs, signal } = options;
  const body = typeof options.body === "string" ? Buffer.from(options.body) : options.body;
  let request: ClientRequest | undefined;
  let proxy: URL | undefined;
  let tunnel: Socket | undefined;
  let response: IncomingMessage | undefined;
  let cancelled: HttpFailure | undefined;
  const cancel = (error: unknown) => {
    cancelled = failureOf(error);
    // A response without a length ends with its connection, so closing that would complete it.
    if (response?.complete === false) response.destroy(cancelled);
    request?.destroy(cancelled);
  };
  const onAbort = () => cancel(signal?.reason);
  const close = () => {
    signal?.removeEventListener("abort", onAbort);
    request?.destroy();
    tunnel?.destroy();
  };
  const limit = new TimeLimit(timeoutMs, () =>
    cancel(new HttpFailure(`no response within ${timeoutMs / 1000} s`)),
  );
  signal?.addEventListener("abort", onAbort);

  try {
    signal?.throwIfAborted();
    const url = new URL(options.url);
    proxy = selectProxy(url, options);
    if (proxy !== undefined && url.protocol === "https:") {
      request = requestTunnel(proxy, url);
      const { statusCode = 0, socket } = await responseTo(request.end(), "connect");
      tunnel = socket;
      if (statusCode < 200 || statusCode >= 300) throw rejectionBy(proxy, statusCode);
      // Further failures are those of the server.
      proxy = undefined;
    }

    request = start(url, { ...options, body }, { proxy, tunnel });
    const responding = responseTo(request, "response");
    const uploading = upload(request, body, () => limit.restart());
    response = await responding;
    if (!isRejection(response)) await uploading;
    if (cancelled !== undefined) throw cancelled;
    const { statusCode: status = 0, headers } = response;
    if (proxy !== undefined && status === 407) throw rejectionBy(proxy, status);
    return { status, headers, body: chunksOf(response, stallMs, close), close };
  } catch (error) {
    close();
    const failure = failureOf(error);
    if (proxy === undefined || failure instanceof ProxyRejection) throw failure;
    const route = `, through the proxy ${proxy.host}`;
    throw new HttpFailure(failure.message + route, failure.reason + route);
  } finally {
    limit.cancel();
  }
}

/** For short responses. Here `timeoutMs` limits the whole exchange. Rejects with HttpFailure. */
export async function requestText(
  options: Omit<HttpRequest, "stallMs"> & { readonly bytesMax: number },
): Promise<Pick<HttpResponse, "status" | "headers"> & { readonly text: string }> {
  const { timeoutMs, bytesMax } = options;
  const late = new HttpFailure(`no complete response within ${timeoutMs / 1000} s`);
  const over = new AbortController();
  const onAbort = () => over.abort(options.signal?.reason);
  const limit = new TimeLimit(timeoutMs, () => over.abort(late));
  if (options.signal?.aborted) onAbort();
  options.signal?.addEventListener("abort", onAbort);
  try {
    // With an equal limit, the timer for a stall could fire first, and would give another reason.
    const stallMs = 2 * timeoutMs;
    const { status, headers, body } = await send({ ...options, stallMs, signal: over.signal });
    const text = await readText(body, bytesMax).catch((error: unknown) => {
      throw over.signal.aborted ? failureOf(over.signal.reason) : error;
    });
    return { status, headers, text };
  } finally {
    limit.cancel();
    options.signal?.removeEventListener("abort", onAbort);
  }
}

export async function readText(body: AsyncIterable<Buffer>, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new HttpFailure(`the response is larger than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** Stands in for `fetch` in libraries that send a form or nothing, and receive a short text. */
export async function fetchOutgoing(url: string, init: RequestInit): Promise<Response> {
  const { status, headers, text } = await requestText({
    url,
    method: init.method ?? "GET",
    headers: Object.fromEntries(new Headers(init.headers)),
    body: init.body?.toString(),
    signal: init.signal ?? undefined,
    timeoutMs: 20_000,
    bytesMax: 256 * 1024,
  });
  const pairs = Object.entries(headers).map(([name, value]): [string, string] => [
    name,
    String(value),
  ]);
  // `Response` rejects even an empty body with a status such as 204.
  return new Response(text === "" ? null : text, { status, headers: pairs });
}

function selectProxy(url: URL, { isDirect }: HttpRequest): URL | undefined {
  try {
    return proxyFor({ url, isDirect }, proxyVariablesFor(url.href) ?? {});
  } catch (error) {
    throw new HttpFailure(messageOf(error));
  }
}

/** Loaded on demand, because TLS is slow to load and many commands need none. */
function moduleOf({ protocol }: URL) {
  return protocol === "https:"
    ? process.getBuiltinModule("node:https")
    : process.getBuiltinModule("node:http");
}

/**
 * Node's own proxy agent would resolve the proxy's name on the thread pool. Also, neither a timeout
 * nor a signal closes its tunnel to a server that stays silent in the TLS handshake.
 */
function requestTunnel(proxy: URL, url: URL): ClientRequest {
  const path = `${url.hostname}:${portOf(url)}`;
  return moduleOf(proxy).request({
    ...addressOf(proxy),
    method: "CONNECT",
    path,
    headers: { host: path, connection: "keep-alive", ...credentialsFor(proxy) },
  });
}

function start(
  url: URL,
  { method = "GET", body, tls, ...options }: HttpRequest & { body: Uint8Array | undefined },
  { proxy, tunnel }: { readonly proxy: URL | undefined; readonly tunnel: Socket | undefined },
): ClientRequest {
  const bytes = body?.length ?? 0;
  const headers = {
    // Some gateways reject a request without a user agent.
    "user-agent": "keyhold",
    // A server that closes after an early error response resets an upload, which hides the response.
    connection: bytes > progressBytes ? "keep-alive" : "close",
    host: url.host,
    ...options.headers,
    // Object stores reject chunked uploads, and Google's needs the length even of an empty POST.
    ...((bytes > 0 || method === "PUT" || method === "POST") && { "content-length": bytes }),
  };
  if (proxy !== undefined)
    return moduleOf(proxy).request({
      ...addressOf(proxy),
      method,
      path: url.origin + url.pathname + url.search,
      auth: userOf(url),
      headers: { ...headers, ...credentialsFor(proxy) },
    });
  if (tunnel === undefined)
    return moduleOf(url).request(url, { method, headers, ...tls, lookup, agent: false });

  const { host, servername } = addressOf(url);
  const createConnection = () =>
    process.getBuiltinModule("node:tls").connect({ ...tls, socket: tunnel, host, servername });
  return moduleOf(url).request(url, { method, headers, createConnection });
}

/** Without `servername`, Node.js checks a proxy's certificate against the Host header. */
function addressOf(url: URL) {
  const host = hostOf(url);
  return { host, port: portOf(url), servername: isIP(host) ? "" : host, lookup, agent: false };
}

function userOf({ username, password }: URL): string | undefined {
  return username || password ? decodeURIComponent(`${username}:${password}`) : undefined;
}

function credentialsFor(proxy: URL): Readonly<Record<string, string>> {
  const user = userOf(proxy);
  return user ? { "proxy-authorization": `Basic ${Buffer.from(user).toString("base64")}` } : {};
}

function rejectionBy(proxy: URL, status: number): HttpFailure {
  return new ProxyRejection(`the proxy ${proxy.host} responded with status ${status}`);
}

function responseTo(request: ClientRequest, event: "connect" | "response") {
  return new Promise<IncomingMessage>((resolve, reject) => {
    request.on(event, resolve).on("error", reject);
    request.on("close", () => reject(new HttpFailure("the connection closed without a response")));
  });
}

function isRejection({ statusCode = 0 }: IncomingMessage): boolean {
  return statusCode >= 300;
}

/**
 * A server can respond before it has read the upload. A rejection stops it, but a server that has
 * accepted it may read on. Resolves when all is sent or the connection has closed.
 */
function upload(request: ClientRequest, body: Uint8Array | undefined, onProgress: () => void) {
  let isRejected = false;
  request.once("response", (response) => {
    isRejected = isRejection(response);
  });
  const writeFrom = (offset: number): void => {
    if (body === undefined || body.length - offset <= progressBytes)
      return void request.end(body?.subarray(offset));
    request.write(body.subarray(offset, offset + progressBytes), (error) => {
      if (error || isRejected || request.destroyed) return;
      onProgress();
      // Reading in between finds an early error response before a write to the closed connection
      // hides it.
      setImmediate(writeFrom, offset + progressBytes);
    });
  };
  writeFrom(0);
  return new Promise<void>((resolve) => request.once("finish", resolve).once("close", resolve));
}

/** Only the time spent waiting for the network counts, not the time that the consumer takes. */
async function* chunksOf(
  response: IncomingMessage,
  stallMs: number,
  close: () => void,
): AsyncIterable<Buffer> {
  const chunks: AsyncIterator<Buffer> = response[Symbol.asyncIterator]();
  const stall = () =>
    response.destroy(new HttpFailure(`the response stalled for ${stallMs / 1000} s`));
  try {
    for (let [leftMs, bytes] = [stallMs, 0]; ;) {
      const startedMs = performance.now();
      const limit = new TimeLimit(Math.max(1, leftMs), stall);
      const next = await chunks.next().finally(() => limit.cancel());
      if (next.done === true) return;
      // As in the limit itself, a pause of this process uses up only half of the time.
      leftMs -= Math.min(performance.now() - startedMs, leftMs / 2);
      bytes += next.value.length;
      if (bytes >= progressBytes) [leftMs, bytes] = [stallMs, 0];
      yield next.value;
    }
  } catch (error) {
    throw failureOf(error);
  } finally {
    close();
  }
}

function failureOf(error: unknown): HttpFailure {
  if (error instanceof HttpFailure) return error;
  // A host with several addresses fails with an AggregateError, whose own message is empty.
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
  const { code, name = "unknown error" } = Object(causes[0]) as { code?: unknown; name?: string };
  const reason = `the request failed (${typeof code === "string" ? code : name})`;
  return new HttpFailure(causes.map(messageOf).join("; "), reason);
}
