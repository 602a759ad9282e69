// The `wsEngine` of Engine.IO: the server of `ws`, which also shows a connection's input to the node.
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { type WebSocket, WebSocketServer } from "ws";
import { smallRequestBytesMax } from "../../src/node/net/read-throttle.ts";
import { FrameBoundaries, unmaskAsciiFrame } from "./client-frames.ts";

const inputs = new WeakMap<Duplex, WebSocketInput>();
const unmasked = Buffer.allocUnsafeSlow(smallRequestBytesMax);

export class WebSocketEngine extends WebSocketServer {
  override handleUpgrade(
    request: IncomingMessage,
    connection: Duplex,
    head: Buffer,
    accept: (webSocket: WebSocket, request: IncomingMessage) => void,
  ): void {
    super.handleUpgrade(request, connection, head, (webSocket) => {
      inputs.set(connection, new WebSocketInput(webSocket, connection));
      accept(webSocket, request);
    });
  }
}

/** Undefined unless the engine has accepted the connection. */
export function inputOf(connection: Duplex): WebSocketInput | undefined {
  return inputs.get(connection);
}

export class WebSocketInput {
  readonly frames = new FrameBoundaries();
  /** Engine.IO must see a packet that comes while it awaits a pong, because it then waits longer. */
  isPongDue = false;
  /** Gets the Socket.IO packet of a frame that is offered to `take`. It may decline it. */
  onPacket: ((packet: string) => boolean) | undefined;
  readonly #webSocket: WebSocket;
  readonly #connection: Duplex;

  constructor(webSocket: WebSocket, connection: Duplex) {
    this.#webSocket = webSocket;
    this.#connection = connection;
    connection.prependListener("data", (chunk: Buffer) => {
      if (webSocket.readyState === webSocket.OPEN) this.frames.follow(chunk);
    });
  }

  /** Reading is paused through `ws`, because it resumes the TCP socket by itself. */
  setReading(isReading: boolean): void {
    if (isReading) this.#webSocket.resume();
    else this.#webSocket.pause();
  }

  /** Handles a chunk that is exactly one small message. Any other must go to the stream. */
  readonly take = (chunk: Buffer): boolean => {
    const { readableLength, writableLength } = this.#connection;
    // While output waits, backpressure counts the stream's input.
    if (readableLength + writableLength > 0 || !this.frames.isBetweenMessages) return false;
    if (this.isPongDue || this.#webSocket.readyState !== this.#webSocket.OPEN) return false;
    const length = unmaskAsciiFrame(chunk, unmasked);
    // `4` is an Engine.IO message.
    if (length === 0 || unmasked[0] !== 0x34) return false;
    return this.onPacket?.(unmasked.toString("latin1", 1, length)) === true;
  };
}
