/**
 * This file reads one accepted stream: it cuts frames, decodes them, checks that they are from the caller to this node, and
 * confirms that they were read. Any fault ends this stream and nothing else.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { MalformedBytes } from "../base/byte-cursor.ts";
import type { Message, NodeId } from "../raft/types.ts";
import type { Claim } from "./claim.ts";
import { createFrameReader, readFrames } from "./frame.ts";
import { SilenceTimer } from "./pulse.ts";
import { startsIn } from "./starts-frame.ts";
import { decodeMessage } from "./wire.ts";

/** Takes a message and returns null, or why it is refused, without its values; then the sender's stream is ended. */
export type OnMessage = (message: Message) => string | null;

/** One accepted stream and what to do with its frames. */
export type IncomingOptions = {
  /** This node. */
  readonly receiver: NodeId;
  readonly sender: NodeId;
  /** The headers of the answer that accepts the stream. */
  readonly headers: Readonly<Record<string, string>>;
  /** Where the sender can be reached, if it said so. */
  readonly peerUrl: string | undefined;
  /** The run of the sender. */
  readonly runId: string;
  readonly peerTimeoutMs: number;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly onMessage: OnMessage;
  /** Takes the sender's report of incarnations. Later frames wait for the returned promise, which must not reject. */
  readonly onStarts: (starts: readonly Claim[]) => Promise<void> | undefined;
  /** The stream is over; called once, never for `destroy`. */
  readonly onClosed: (reason: string) => void;
};

/** Bytes of answers that are kept for a caller that does not read them. */
const answerBytesMax = 4096;
const answerByte = new Uint8Array(1);

/** One stream of frames from one peer; lives from `open` until the caller, a fault or `destroy` ends it. */
export class IncomingStream {
  readonly #options: IncomingOptions;
  readonly #frames = createFrameReader();
  #receivedFrames = 0;
  #receivedBytes = 0;
  readonly #silence: SilenceTimer;
  /** The request on which the sender's liveness signals arrive. It is closed with the stream. */
  #liveness: IncomingMessage | undefined;
  /** Frames that wait for `holdUntil`. */
  #held: Buffer[] | undefined;
  #heardBeats = 0;
  #answered = false;
  #closed = false;

  private constructor(options: IncomingOptions) {
    this.#options = options;
    this.#silence = new SilenceTimer(options.peerTimeoutMs, options.request.headers);
  }

  /** Accepts the stream: the caller may send from now on. */
  static open(options: IncomingOptions): IncomingStream {
    const stream = new IncomingStream(options);
    const { request, response } = options;
    request.on("data", (chunk: Buffer) => stream.#read(chunk));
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

  get runId(): string {
    return this.#options.runId;
  }

  /**
   * Beats in which anything came, and which ended between two frames. A sender that has died adds none, however slow it was and however long
   * this node pauses; and hardly any while a slow line delivers what it had sent.
   */
  get heardBeats(): number {
    return this.#heardBeats;
  }

  get receivedFrames(): number {
    return this.#receivedFrames;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** To be called once a beat; ends a stream whose caller went silent. */
  beat(): void {
    this.#answered = false;
    if (!this.#silence.isSilent && this.#frames.byteLength === 0) this.#heardBeats += 1;
    if (this.#silence.tick()) this.#end("peer went silent");
  }

  /** Takes the sender's liveness connection, in place of an earlier one. Any data on it is a signal. */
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
      this.#endIfMalformed(() => {
        for (const payload of held) this.#deliver(payload);
      });
    });
  }

  /** Ends the stream without calling `onClosed`. */
  destroy(): void {
    this.#closed = true;
    this.#liveness?.destroy();
    this.#options.request.destroy();
  }

  #read(chunk: Buffer): void {
    if (this.#closed) return;
    this.#silence.reset();
    this.#receivedBytes += chunk.byteLength;
    this.#answer();
    this.#endIfMalformed(() => readFrames(this.#frames, chunk, (payload) => this.#deliver(payload)));
  }

  #endIfMalformed(deliver: () => void): void {
    try {
      deliver();
    } catch (error) {
      // Any other error was thrown by the receiver of the message, and is not the peer's fault.
      if (!(error instanceof MalformedBytes)) throw error;
      this.#end(`bad frame: ${error.message}`);
    }
  }

  #deliver(payload: Buffer): void {
    // A message may have ended the stream, and the rest of the chunk with it.
    if (this.#closed) return;
    if (this.#held !== undefined) {
      this.#held.push(payload);
      return;
    }
    const starts = startsIn(payload);
    if (starts !== undefined) {
      this.holdUntil(this.#options.onStarts(starts));
      return;
    }
    const message = decodeMessage(payload);
    const { receiver, sender, runId } = this.#options;
    if (message.from !== sender) throw new MalformedBytes(`message from ${message.from} on the stream of ${sender}`);
    if (message.to !== receiver) throw new MalformedBytes(`message to ${message.to} at ${receiver}`);
    // Proposals name the run that made them, and their end is reported to it: a node must not propose in the name of another run.
    if (message.kind === "proposeRequest" && message.proposals.some(({ id }) => id.runId !== runId)) {
      throw new MalformedBytes(`a proposal from another incarnation on the stream of ${sender}`);
    }
    this.#receivedFrames += 1;
    const fault = this.#options.onMessage(message);
    if (fault !== null) throw new MalformedBytes(fault);
  }

  /** One byte a beat shows that this node is alive. */
  #answer(): void {
    if (this.#answered) return;
    this.#answered = true;
    const { response } = this.#options;
    if (response.writableLength > answerBytesMax) this.#end("peer does not read responses");
    else response.write(answerByte);
  }

  #end(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#liveness?.destroy();
    const { request, response } = this.#options;
    // An orderly end is answered with one, so that the caller knows that everything arrived.
    if (request.complete) response.end();
    else request.destroy();
    this.#options.onClosed(reason);
  }
}
