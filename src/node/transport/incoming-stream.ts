/**
 * Reads one accepted stream: it splits and decodes frames, validates their sender and receiver, and
 * responds with keepalives. A protocol error closes this stream and nothing else.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { MalformedBytes } from "../../core/bytes/cursor.ts";
import { decodeMessage, type Route, routeOf } from "../../core/codec/message-codec.ts";
import { free } from "../../core/flow/buffer-pool.ts";
import type { Message, NodeId } from "../../core/raft/types.ts";
import { createFrameReader, readFrames } from "./frame.ts";
import type { PeerIncarnation } from "./incarnation.ts";
import { decodeReport, reportKind } from "./incarnation-report.ts";
import { SilenceTimer } from "./keepalive.ts";

/**
 * Returns null, or the reason why the message is invalid, which closes the stream. The reason must
 * not quote values.
 */
export type OnMessage = (message: Message) => string | null;

export type IncomingOptions = {
  /** This node. */
  readonly receiver: NodeId;
  readonly sender: NodeId;
  /** The headers of the response that accepts the stream. */
  readonly headers: Readonly<Record<string, string>>;
  /** The sender's peer URL, if it sent one. */
  readonly peerUrl: string | undefined;
  /** The id of the sender's incarnation. */
  readonly incarnationId: string;
  readonly peerTimeoutMs: number;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly onMessage: OnMessage;
  /**
   * Takes the sender's report of incarnations. Later frames wait for the returned promise, which
   * must not reject.
   */
  readonly onReport: (incarnations: readonly PeerIncarnation[]) => Promise<void> | undefined;
  /** Called once when the stream closes, but not after `destroy`. */
  readonly onClosed: (reason: string) => void;
};

/** The limit on keepalive bytes that the sender has not read. */
const unreadBytesMax = 4096;
/** Freeing a smaller chunk early gains nothing. */
const freedBytesMin = 16 * 1024;
const keepaliveByte = new Uint8Array(1);

export class IncomingStream {
  readonly #options: IncomingOptions;
  readonly #route: Route;
  readonly #frames = createFrameReader();
  #receivedFrames = 0;
  #receivedBytes = 0;
  readonly #silence: SilenceTimer;
  /** The request on which the sender's liveness signals arrive. It is closed with the stream. */
  #liveness: IncomingMessage | undefined;
  /** Frames that wait for `holdUntil`. */
  #held: Buffer[] | undefined;
  #activeIntervals = 0;
  /** The intervals until the next keepalive byte is due, and between two of them. */
  #keepaliveDueIn = 0;
  #closed = false;

  private constructor(options: IncomingOptions) {
    this.#options = options;
    this.#route = routeOf({ from: options.sender, to: options.receiver });
    this.#silence = new SilenceTimer(options.peerTimeoutMs, options.request.headers);
  }

  /** Accepts the stream. The sender may send from now on. */
  static open(options: IncomingOptions): IncomingStream {
    const stream = new IncomingStream(options);
    const { request, response } = options;
    request.on("data", stream.#read);
    request.on("end", () => stream.#end("peer ended the stream"));
    request.on("error", (error) => stream.#end(error.message));
    request.on("close", () => stream.#end("connection closed"));
    response.on("error", (error) => stream.#end(error.message));
    response.writeHead(200, options.headers);
    response.flushHeaders();
    return stream;
  }

  get peerUrl(): string | undefined {
    return this.#options.peerUrl;
  }

  get incarnationId(): string {
    return this.#options.incarnationId;
  }

  /**
   * Counts keepalive intervals in which data arrived and which ended between two frames. A dead
   * sender adds none, however long this node pauses, and hardly any while a slow link delivers its
   * last frames.
   */
  get activeIntervals(): number {
    return this.#activeIntervals;
  }

  get receivedFrames(): number {
    return this.#receivedFrames;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** Call once per keepalive interval. */
  tick(): void {
    this.#keepaliveDueIn -= 1;
    if (!this.#silence.isSilent && this.#frames.byteLength === 0) this.#activeIntervals += 1;
    if (this.#silence.tick()) this.#end("peer went silent");
  }

  /**
   * Takes the sender's liveness connection, in place of an earlier one. Any data on it is a signal.
   */
  attachLiveness(request: IncomingMessage, onSignal: () => void): void {
    this.#liveness?.destroy();
    this.#liveness = request;
    request.on("data", () => {
      this.#silence.excuse();
      onSignal();
    });
  }

  /** Stops reading, and delivers no further frame until `written` resolves. */
  holdUntil(written: Promise<void> | undefined): void {
    if (written === undefined) return;
    const { request } = this.#options;
    const held: Buffer[] = [];
    this.#held = held;
    request.pause();
    void written.then(() => {
      this.#held = undefined;
      request.resume();
      try {
        for (const payload of held) this.#deliver(payload);
      } catch (error) {
        this.#endIfMalformed(error);
      }
    });
  }

  /** Closes the stream without calling `onClosed`. */
  destroy(): void {
    this.#closed = true;
    this.#liveness?.destroy();
    this.#options.request.destroy();
  }

  readonly #read = (chunk: Buffer): void => {
    if (this.#closed) return;
    this.#silence.reset();
    this.#receivedBytes += chunk.byteLength;
    if (this.#keepaliveDueIn <= 0) this.#sendKeepalive();
    try {
      readFrames(this.#frames, chunk, this.#deliver);
      // The frames are copies, so the chunk is no longer needed.
      if (chunk.byteLength >= freedBytesMin) free(chunk);
    } catch (error) {
      this.#endIfMalformed(error);
    }
  };

  #endIfMalformed(error: unknown): void {
    // Any other error comes from the message's consumer, and is not the peer's failure.
    if (!(error instanceof MalformedBytes)) throw error;
    this.#end(`bad frame: ${error.message}`);
  }

  readonly #deliver = (payload: Buffer): void => {
    // An earlier frame of the same chunk may have closed the stream.
    if (this.#closed) return;
    if (this.#held !== undefined) {
      this.#held.push(payload);
      return;
    }
    if (payload[0] === reportKind) {
      this.holdUntil(this.#options.onReport(decodeReport(payload)));
      return;
    }
    const message = decodeMessage(payload, this.#route);
    const { receiver, sender, incarnationId } = this.#options;
    if (message.from !== sender)
      throw new MalformedBytes(`message from ${message.from} on the stream of ${sender}`);
    if (message.to !== receiver)
      throw new MalformedBytes(`message to ${message.to} at ${receiver}`);
    // The outcome of a proposal is reported to the incarnation that it names, so that must be the
    // sender.
    if (
      message.kind === "proposeRequest" &&
      message.proposals.some(({ id }) => id.incarnationId !== incarnationId)
    ) {
      throw new MalformedBytes(`a proposal from another incarnation on the stream of ${sender}`);
    }
    this.#receivedFrames += 1;
    const failure = this.#options.onMessage(message);
    if (failure !== null) throw new MalformedBytes(failure);
  };

  /** One byte shows that this node is reading. */
  #sendKeepalive(): void {
    this.#keepaliveDueIn = 2;
    const { response } = this.#options;
    if (response.writableLength > unreadBytesMax) this.#end("peer does not read responses");
    else response.write(keepaliveByte);
  }

  #end(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#liveness?.destroy();
    const { request, response } = this.#options;
    // Respond to a graceful end in kind, so that the sender knows that everything arrived.
    if (request.complete) response.end();
    else request.destroy();
    this.#options.onClosed(reason);
  }
}
