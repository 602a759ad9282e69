/**
 * Runs one request through the real Express app in memory, with Node.js's own request and response
 * objects on a fake socket.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { App } from "../../../api/app.ts";
import type { AppResponse } from "../../../api/http/native-classes.ts";
import { assert } from "../../../src/core/base/assert.ts";

/** A socket whose peer accepts all data at once. */
class MemoryConnection extends Duplex {
  readonly written: Buffer[] = [];
  readonly localAddress = "10.0.0.1";
  readonly localPort = 2;
  readonly remoteAddress = "10.0.0.2";

  setKeepAlive(): void {
    // A simulated client never vanishes during a request.
  }

  override _read(): void {
    // The request body is pushed directly, so nothing is read from the socket.
  }

  override _write(chunk: Buffer | string, encoding: BufferEncoding, done: () => void): void {
    this.written.push(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk);
    done();
  }
}

/** The error with which `fetch` rejects when the connection is reset. */
export function resetConnection(): TypeError {
  return new TypeError("fetch failed", { cause: new Error("the connection was reset") });
}

/**
 * Handles `request`, whose body is `bytes`. Calls `done` once, with null if the API closed the
 * connection without a response. The returned function disconnects the client.
 */
export function exchange(
  { classes, handle }: App,
  { request, bytes }: { readonly request: Request; readonly bytes: Buffer },
  done: (response: Response | null) => void,
): () => void {
  const connection = new MemoryConnection();
  // The HTTP classes use only the socket members that this one has.
  const received = new classes.IncomingMessage(connection as unknown as Socket);
  received.httpVersion = "1.1";
  received.httpVersionMajor = 1;
  received.httpVersionMinor = 1;
  received.method = request.method;
  const { host, pathname, search } = new URL(request.url);
  received.url = pathname + search;
  const headers: Record<string, string> = { host, ...Object.fromEntries(request.headers) };
  if (request.body !== null) headers["content-length"] = String(bytes.length);
  received.headers = headers;
  received.rawHeaders = Object.entries(headers).flat();
  const response = new classes.ServerResponse(received) as AppResponse;
  // The Date header would expose the host's real time.
  response.sendDate = false;
  response.assignSocket(connection as unknown as Socket);
  let ended = false;
  const end = (answer: Response | null): void => {
    if (ended) return;
    ended = true;
    done(answer);
  };
  connection.on("error", () => undefined);
  received.on("error", () => undefined);
  response.once("finish", () => {
    // Node.js's HTTP server does the same with a finished response.
    response.detachSocket(connection as unknown as Socket);
    end(responseOf(Buffer.concat(connection.written), request.method));
    process.nextTick(() => {
      response.destroy();
      response.emit("close");
    });
  });
  connection.once("close", () => end(null));
  received.complete = true;
  if (bytes.length > 0) received.push(bytes);
  received.push(null);
  handle(received, response, null);
  return () => {
    received.destroy();
    connection.destroy();
  };
}

/** Parses the raw bytes of an HTTP response. */
function responseOf(bytes: Buffer, method: string): Response {
  const headEnd = bytes.indexOf("\r\n\r\n");
  const [statusLine = "", ...lines] = bytes.subarray(0, headEnd).toString("latin1").split("\r\n");
  const status = Number(statusLine.split(" ")[1]);
  const headers = new Headers();
  for (const line of lines) {
    const colon = line.indexOf(":");
    headers.append(line.slice(0, colon), line.slice(colon + 1).trim());
  }
  const body = bytes.subarray(headEnd + 4);
  if (headers.get("transfer-encoding") === "chunked")
    return new Response(new Uint8Array(joinChunks(body)), { status, headers });
  const hasNone = method === "HEAD" || status === 204 || status === 304;
  const announced = headers.get("content-length");
  assert(
    hasNone || Number(announced) === body.length,
    `${announced} bytes were announced, ${body.length} came`,
  );
  return new Response(hasNone ? null : new Uint8Array(body), { status, headers });
}

function joinChunks(bytes: Buffer): Buffer {
  const start = bytes.indexOf("\r\n") + 2;
  const end = start + Number.parseInt(bytes.toString("latin1", 0, start), 16);
  return end > start
    ? Buffer.concat([bytes.subarray(start, end), joinChunks(bytes.subarray(end + 2))])
    : Buffer.alloc(0);
}
