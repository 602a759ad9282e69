/**
 * A minimal HTTP/1.1 client, so that the load generator uses little of the machine that it
 * measures. Each keep-alive connection has one request at a time, and only status and body are
 * parsed.
 */
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { lab } from "../src/node/security/tls/lab.ts";

export type HttpResponse = { readonly status: number; readonly body: string };
export type Call = {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
};

type Waiting = {
  readonly resolve: (answer: HttpResponse) => void;
  readonly reject: (error: Error) => void;
};

/** A connection pool for one node, with one connection per request in flight. */
export class HttpClient {
  readonly #url: URL;
  /** Sent with each request. */
  readonly #headers: Readonly<Record<string, string>>;
  readonly #open = new Set<Connection>();
  readonly #idle: Connection[] = [];

  constructor(baseUrl: string, headers: Readonly<Record<string, string>> = {}) {
    this.#url = new URL(baseUrl);
    this.#headers = headers;
  }

  /**
   * Returns the complete response. Rejects on a connection error or after `timeoutMs` of silence.
   */
  async send(
    { method, path, body = "", headers = {} }: Call,
    timeoutMs = 60_000,
  ): Promise<HttpResponse> {
    let head = `${method} ${path} HTTP/1.1\r\nhost: ${this.#url.host}\r\n`;
    if (body !== "")
      head += `content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n`;
    else if (method !== "GET") head += "content-length: 0\r\n";
    for (const name in this.#headers) head += `${name}: ${this.#headers[name]}\r\n`;
    for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
    const connection = this.#connection();
    const answer = await connection.ask(`${head}\r\n${body}`, timeoutMs);
    if (connection.isOpen) this.#idle.push(connection);
    return answer;
  }

  close(): void {
    for (const connection of this.#open) connection.close();
  }

  #connection(): Connection {
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop())
      if (idle.isOpen) return idle;
    const connection = new Connection(this.#url, () => this.#open.delete(connection));
    this.#open.add(connection);
    return connection;
  }
}

class Connection {
  readonly #socket: Socket;
  #received: Buffer = Buffer.alloc(0);
  #waiting: Waiting | undefined;
  #failure: Error | undefined;

  constructor(url: URL, onClose: () => void) {
    const address = { host: url.hostname, port: Number(url.port), noDelay: true };
    this.#socket =
      url.protocol === "https:" ? connectTls({ ...address, ca: lab.cert }) : connect(address);
    this.#socket.on("data", (chunk: Buffer) => this.#take(chunk));
    this.#socket.on("timeout", () => this.#socket.destroy(new Error("no answer in time")));
    this.#socket.on("error", (error) => {
      this.#failure = error;
    });
    this.#socket.on("close", () => {
      onClose();
      this.#waiting?.reject(this.#failure ?? new Error("the connection was closed"));
    });
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed && !this.#socket.readableEnded;
  }

  ask(request: string, timeoutMs: number): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      if (this.#socket.timeout !== timeoutMs) this.#socket.setTimeout(timeoutMs);
      this.#socket.write(request);
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
    const answer = parseResponse(this.#received);
    if (answer === undefined) return;
    this.#received = Buffer.alloc(0);
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.resolve(answer);
  }
}

/** Parses the response in `data`, or returns undefined if it is incomplete. */
function parseResponse(data: Buffer): HttpResponse | undefined {
  const headBytes = data.indexOf("\r\n\r\n") + 4;
  if (headBytes < 4) return undefined;
  const head = data.toString("latin1", 0, headBytes);
  const status = Number(head.slice(9, 12));
  const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
  if (length !== undefined) {
    const end = headBytes + Number(length);
    return data.length < end ? undefined : { status, body: data.toString("utf8", headBytes, end) };
  }
  if (!/\r\ntransfer-encoding: *chunked/i.test(head)) return { status, body: "" };
  const body = readChunks(data, headBytes);
  return body === undefined ? undefined : { status, body };
}

function readChunks(data: Buffer, start: number): string | undefined {
  const chunks: Buffer[] = [];
  for (let position = start; ;) {
    const lineEnd = data.indexOf("\r\n", position);
    if (lineEnd < 0) return undefined;
    const bytes = Number.parseInt(data.toString("latin1", position, lineEnd), 16);
    const next = lineEnd + 2 + bytes + 2;
    if (data.length < next) return undefined;
    if (bytes === 0) return Buffer.concat(chunks).toString();
    chunks.push(data.subarray(lineEnd + 2, next - 2));
    position = next;
  }
}
