/**
 * A stand-in for the socket of socket.io-client. It sends a node the same bytes, with a fraction of
 * the CPU time and memory. It passes on only the last key of a snapshot, so that thousands of
 * applications in one process do not each parse and keep the whole config.
 */
import { randomBytes } from "node:crypto";
import { EventEmitter } from "node:events";
import net from "node:net";
import tls from "node:tls";
import { Manager, NodeWebSocket } from "socket.io-client";

/** What the SDK passes to the library. */
type Options = {
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly auth: object;
  readonly extraHeaders: Readonly<Record<string, string>>;
  readonly transports: readonly [typeof NodeWebSocket];
};

/** What a light socket passes through the SDK's transport, which adds `finishRequest`. */
type Passed = {
  readonly ws: object;
  readonly request: object;
  readonly finishRequest: (request: object) => void;
};

/** Makes every SDK client of this process use light sockets, until the result is disposed. */
export function useLightSockets(): Disposable {
  const { open, socket } = Manager.prototype;
  Object.assign(Manager.prototype, {
    open: () => undefined,
    socket(this: { readonly uri: string }, namespace: string, options: Options) {
      return new LightSocket(new URL(this.uri), namespace, options);
    },
  });
  const { createSocket } = NodeWebSocket.prototype;
  NodeWebSocket.prototype.createSocket = (_uri, _protocols, options) => {
    const { ws, request, finishRequest } = options as Passed;
    finishRequest(request);
    return ws;
  };
  return {
    [Symbol.dispose]() {
      Object.assign(Manager.prototype, { open, socket });
      NodeWebSocket.prototype.createSocket = createSocket;
    },
  };
}

/** Shared by all sockets, since each read is processed before the next. */
const readBuffer = Buffer.allocUnsafe(64 * 1024);
const nothing = Buffer.alloc(0);
/** Not zero, because a node skips the unmasking then. */
const mask = randomBytes(4).map((byte) => byte | 1);
const opcodes = { text: 1, close: 8 } as const;

class LightSocket {
  /** The SDK exchanges events here. Releases before 0.5.0 use `on` and `emit`. */
  readonly #ws = {
    readyState: 0,
    send: (text: string) => this.#send(text),
    onmessage: ({ data }: { readonly data: string }) => this.#hear(data),
    terminate: () => this.#connection.destroy(),
  };
  readonly io = { engine: { transport: { ws: this.#ws }, once: () => undefined } };
  readonly #connection: net.Socket;
  readonly #namespace: string;
  readonly #auth: object;
  readonly #events = new EventEmitter();
  readonly #acks = new Map<number, (...values: unknown[]) => void>();
  #nextAck = 0;
  #state: "upgrading" | "joining" | "connected" | "closed" = "upgrading";
  /** The start of an incomplete frame, and how many more bytes it is known to need. */
  #unread: Buffer[] = [];
  #missingBytes = 0;
  #pingTimeout: NodeJS.Timeout | undefined;

  constructor(url: URL, namespace: string, options: Options) {
    const { path, query, auth, extraHeaders, transports } = options;
    this.#namespace = namespace;
    this.#auth = auth;
    const callback = (bytes: number) => {
      this.#take(readBuffer.subarray(0, bytes));
      return true;
    };
    const to = {
      host: url.hostname,
      port: Number(url.port),
      onread: { buffer: readBuffer, callback },
    };
    this.#connection = url.protocol === "https:" ? tls.connect(to) : net.connect(to);
    const request = { socket: this.#connection, once: () => undefined, end: () => undefined };
    const [transport] = transports;
    transport.prototype.createSocket(url.href, undefined, { ws: this.#ws, request });
    this.#connection.setNoDelay();
    this.#connection.on("error", (error) => this.#end(error.message));
    this.#connection.on("close", () => this.#end("socket hang up"));

    const search = new URLSearchParams({ ...query, EIO: "4", transport: "websocket" });
    const headers = Object.entries({
      ...extraHeaders,
      "Sec-WebSocket-Version": "13",
      "Sec-WebSocket-Key": randomBytes(16).toString("base64"),
      Connection: "Upgrade",
      Upgrade: "websocket",
      "Sec-WebSocket-Extensions": "permessage-deflate; client_max_window_bits",
      Host: url.host,
    }).map(([name, value]) => `${name}: ${value}\r\n`);
    this.#connection.write(`GET ${path}/?${search} HTTP/1.1\r\n${headers.join("")}\r\n`);
  }

  on(name: string, handler: (...values: unknown[]) => void): void {
    this.#events.on(name, handler);
  }

  removeAllListeners(): void {
    this.#events.removeAllListeners();
  }

  emit(name: string, payload: unknown, onAck?: (...values: unknown[]) => void): void {
    if (this.#state === "closed") return;
    if (this.#state !== "connected") throw new Error(`${name} was sent before the node's hello`);
    const id = onAck === undefined ? "" : this.#nextAck;
    if (onAck !== undefined) this.#acks.set(this.#nextAck++, onAck);
    this.#send(`42${this.#namespace},${id}${JSON.stringify([name, payload])}`);
  }

  disconnect(): void {
    if (this.#state === "connected") this.#send(`41${this.#namespace},`);
    this.#state = "closed";
    clearTimeout(this.#pingTimeout);
  }

  #end(message: string, data?: unknown): void {
    const state = this.#state;
    this.#state = "closed";
    clearTimeout(this.#pingTimeout);
    this.#connection.destroy();
    if (state === "connected") this.#events.emit("disconnect", message);
    else if (state !== "closed")
      this.#events.emit("connect_error", {
        message: "websocket error",
        description: { message },
        data,
      });
  }

  #take(chunk: Buffer): void {
    this.#missingBytes -= chunk.length;
    if (this.#missingBytes > 0) return void this.#unread.push(Buffer.from(chunk));

    let data = this.#unread.length === 0 ? chunk : Buffer.concat([...this.#unread, chunk]);
    this.#missingBytes = 0;
    while (data.length > 0 && this.#state !== "closed") {
      const rest = this.#state === "upgrading" ? this.#readUpgrade(data) : this.#readFrame(data);
      if (rest === undefined) break;
      data = rest;
    }
    this.#unread = data.length === 0 ? [] : [Buffer.from(data)];
  }

  /** Returns what follows the response's head, or undefined if that is incomplete. */
  #readUpgrade(data: Buffer): Buffer | undefined {
    const end = data.indexOf("\r\n\r\n");
    if (end < 0) return undefined;
    const status = data.toString("latin1", 9, 12);
    if (status === "101") this.#state = "joining";
    else this.#end(`Unexpected server response: ${status}`);
    this.#ws.readyState = Number(status === "101");
    return data.subarray(end + 4);
  }

  /** Returns what follows the first frame, or undefined if that is incomplete. */
  #readFrame(data: Buffer): Buffer | undefined {
    const short = data[1] ?? 0;
    const start = short === 127 ? 10 : short === 126 ? 4 : 2;
    if (data.length < start) return undefined;
    const bytes = start === 2 ? short : start === 4 ? data.readUInt16BE(2) : data.readUInt32BE(6);
    const end = start + bytes;
    this.#missingBytes = Math.max(0, end - data.length);
    if (this.#missingBytes > 0) return undefined;

    if (data[0] === (0x80 | opcodes.text))
      this.#ws.onmessage({ data: textOf(data.subarray(start, end)) });
    else if (data[0] === (0x80 | opcodes.close)) this.#end("transport close");
    else throw new Error(`the node sent an unexpected frame, whose first byte is ${data[0]}`);
    return end === data.length ? nothing : data.subarray(end);
  }

  /** Handles one Engine.IO packet. Those that start with 4 contain a Socket.IO packet. */
  #hear(text: string): void {
    this.#pingTimeout?.refresh();
    const body = text.slice(text.indexOf(",") + 1);
    if (text.startsWith("42")) this.#events.emit(...(JSON.parse(body) as [string]));
    else if (text.startsWith("43")) {
      const id = Number.parseInt(body, 10);
      this.#acks.get(id)?.(...JSON.parse(body.slice(String(id).length)));
      this.#acks.delete(id);
    } else if (text === "2") this.#send("3");
    else if (text.startsWith("0")) {
      const { pingInterval, pingTimeout } = JSON.parse(text.slice(1));
      this.#pingTimeout = setTimeout(() => this.#end("ping timeout"), pingInterval + pingTimeout);
      this.#send(`40${this.#namespace},${JSON.stringify(this.#auth)}`);
    } else if (text.startsWith("40")) {
      this.#state = "connected";
      this.#events.emit("connect");
    } else if (text.startsWith("44")) {
      const { message, data } = JSON.parse(body);
      this.#end(message, data);
    } else this.#end("io server disconnect");
  }

  #send(text: string): void {
    const bytes = Buffer.byteLength(text);
    const start = bytes > 125 ? 8 : 6;
    const frame = Buffer.allocUnsafe(start + bytes);
    frame[0] = 0x80 | opcodes.text;
    frame[1] = 0x80 | Math.min(bytes, 126);
    if (bytes > 125) frame.writeUInt16BE(bytes, 2);
    frame.set(mask, start - 4);
    frame.write(text, start);
    for (let index = 0; index < bytes; index++) frame[start + index] ^= mask[index & 3];
    this.#connection.write(frame);
  }
}

/** The text of a packet. Of a page of a snapshot, only the last key remains. */
function textOf(packet: Buffer): string {
  if (packet.length < 1024 || !packet.subarray(0, 32).includes('["watch:snapshot"'))
    return packet.toString();
  const [first, last] = [packet.indexOf('{"key":'), packet.lastIndexOf('{"key":')];
  return packet.toString("utf8", 0, first) + packet.toString("utf8", last);
}
