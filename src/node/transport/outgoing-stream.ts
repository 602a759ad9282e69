/**
 * An ordered stream of frames to one peer: a POST whose body never ends. It reconnects with
 * backoff, and drops frames that exceed its buffer, because Raft resends what matters. Every loss,
 * certain or possible, is reported.
 */
import { Buffer } from "node:buffer";
import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { messageOf } from "../../core/base/assert.ts";
import { backoffMs } from "../../core/base/backoff.ts";
import { type Route, routeOf } from "../../core/codec/message-codec.ts";
import { buffers } from "../../core/flow/buffer-pool.ts";
import type { Message, NodeId } from "../../core/raft/types.ts";
import { type ResponseGuard, UnexpectedResponse } from "../net/response-guard.ts";
import type { PeerAccess } from "./authentication.ts";
import { encodeMessage, frameBytesMax, pingFrame } from "./frame.ts";
import {
  checkResponder,
  type ForeignCaller,
  foreignCallerIn,
  type Identity,
  permanentRejectionStatus,
  requestHeaders,
  streamPath,
} from "./handshake.ts";
import type { PeerDecision, PeerIncarnation } from "./incarnation.ts";
import { intervalsPerTimeout, keepaliveHeaders, SilenceTimer } from "./keepalive.ts";
import { accessTo, agentTo } from "./peer-connection.ts";
import {
  authenticationError,
  openRequest,
  type PeerRequest,
  readText,
  textLengthMax,
} from "./peer-request.ts";
import { describeRejection, parseProblem } from "./rejection.ts";

export type OutgoingOptions = {
  readonly identity: Identity;
  readonly peer: NodeId;
  readonly peerUrl: string;
  /** The limit on bytes that are queued and not yet handed to the operating system. */
  readonly bufferBytesMax: number;
  readonly peerTimeoutMs: number;
  /** Returns a number in [0, 1), for reconnect jitter. */
  readonly random: () => number;
  /** Queued frames are lost, or may be. Never called from within `send`. */
  readonly onBroken: () => void;
  /** The peer has accepted the stream. */
  readonly onOpened: (url: string) => void;
  /** This node's peer URL, once it is known. */
  readonly ownUrl: () => string | null;
  /**
   * The peer's open stream to this node, if there is one, with the URL that the peer announced on
   * it.
   */
  readonly incoming: () => { readonly peerUrl: string | undefined } | undefined;
  /** Checks the incarnation of the responding node. */
  readonly checkPeer: (responder: PeerIncarnation) => PeerDecision;
  /**
   * The peer, authenticated as a node of this cluster, has rejected this incarnation permanently.
   */
  readonly onRejectedPermanently: (code: string, detail: string) => void;
  /** An authenticated node of another cluster has responded at the peer's address. */
  readonly onForeign?: (responder: ForeignCaller) => void;
  /** A message was dropped, because no receiver would accept its frame. */
  readonly onTooLarge: (message: Message, bytes: number) => void;
  readonly onClosed: (reason: string, status: number | undefined) => void;
};

/** Counters since `open`. */
export type OutgoingStats = {
  readonly connected: boolean;
  readonly sentFrames: number;
  readonly sentBytes: number;
  /** Queued, and not yet handed to the operating system. */
  readonly bufferedBytes: number;
  readonly droppedFrames: number;
  /** Connection attempts after the first. */
  readonly reconnects: number;
  readonly lastError: string | null;
};

type Attempt = {
  /** Not shared, because a pooled socket may be half dead. */
  readonly agent: Agent;
  readonly access: PeerAccess;
  /** The URL of this node, as it was sent to the peer. */
  readonly ownUrl: string | null;
  call: PeerRequest | null;
  /** Null until the challenge has arrived. */
  request: ClientRequest | null;
  guard: ResponseGuard | null;
  ticks: number;
  /** Consecutive ticks in which the peer had no stream to this node. */
  oneWayTicks: number;
  silence: SilenceTimer;
  inFlightFrames: number;
  inFlightBytes: number;
};
type State =
  | { readonly kind: "waiting"; readonly timer: NodeJS.Timeout }
  | { readonly kind: "trying"; readonly attempt: Attempt }
  | { readonly kind: "closed" };

/** Limits the overhead of many tiny frames, which the byte limit does not see. */
const bufferFramesMax = 4096;
/** Long enough not to spin, and short enough to find a restarted peer quickly. */
const backoffMsMin = 20;
/** Up to this size, copying a batch of frames into one buffer is cheaper than writing each. */
const concatBytesMax = 64 * 1024;
/** The limit on response bytes per keepalive interval. A correct peer sends one. */
const intervalBytesMax = 4 * 1024;

export class OutgoingStream {
  readonly #options: OutgoingOptions;
  #currentUrl: string;
  /** Whether the last attempt ended before the peer accepted the stream. */
  #hasFailed = false;
  #state: State;
  /** The current attempt, once the peer has accepted it. */
  #open: Attempt | null = null;
  readonly #route: Route;
  #outbox: Buffer[] = [];
  #outboxBytes = 0;
  #retries = 0;
  #sentFrames = 0;
  #sentFramesAtTick = 0;
  #sentBytes = 0;
  #droppedFrames = 0;
  #attempts = 0;
  #lastError: string | null = null;

  private constructor(options: OutgoingOptions) {
    this.#options = options;
    this.#currentUrl = options.peerUrl;
    this.#route = routeOf({ from: options.identity.nodeId, to: options.peer });
    this.#state = { kind: "closed" };
  }

  /** Returns immediately, and keeps connecting until `close` or `destroy`. */
  static open(options: OutgoingOptions): OutgoingStream {
    const stream = new OutgoingStream(options);
    stream.#connect();
    return stream;
  }

  get peerUrl(): string {
    return this.#options.peerUrl;
  }

  /** The URL of the latest attempt: `peerUrl`, or the one that the peer has announced. */
  get currentUrl(): string {
    return this.#currentUrl;
  }

  /** Queues a message for the next `flush`. Returns false if it was dropped. */
  send(message: Message): boolean {
    if (this.#open === null) return this.#drop();
    const frame = encodeMessage(message, this.#route);
    if (frame.byteLength <= frameBytesMax) return this.sendFrame(frame) || this.#drop();
    this.#options.onTooLarge(message, frame.byteLength);
    return this.#drop();
  }

  /** Takes over a frame for the next `flush`. Returns false if it does not fit. */
  sendFrame(frame: Buffer): boolean {
    if (this.#open === null) return false;
    const frames = this.#outbox.length + this.#open.inFlightFrames;
    const bytes = this.#outboxBytes + this.#open.inFlightBytes + frame.byteLength;
    // A frame larger than the whole buffer may pass alone, or it would never pass.
    if (frames >= bufferFramesMax || (frames > 0 && bytes > this.#options.bufferBytesMax))
      return false;

    this.#outbox.push(frame);
    this.#outboxBytes += frame.byteLength;
    return true;
  }

  /** Sends the queued frames in one write. */
  flush(): void {
    const attempt = this.#open;
    const socket = attempt?.request?.socket;
    const frames = this.#outbox;
    const bytes = this.#outboxBytes;
    if (!attempt || !socket || frames.length === 0) return;

    this.#outbox = [];
    this.#outboxBytes = 0;
    this.#sentFrames += frames.length;
    this.#sentBytes += bytes;
    attempt.inFlightFrames += frames.length;
    attempt.inFlightBytes += bytes;
    writeChunk(socket, frames, bytes, (error) => {
      attempt.inFlightFrames -= frames.length;
      attempt.inFlightBytes -= bytes;
      if (bytes > concatBytesMax && !error) for (const frame of frames) buffers.give(frame);
    });
  }

  /** Call once per keepalive interval. */
  tick(): void {
    if (this.#state.kind !== "trying") return;
    const { attempt } = this.#state;
    attempt.ticks += 1;
    attempt.oneWayTicks = this.#options.incoming() === undefined ? attempt.oneWayTicks + 1 : 0;
    const isOpen = attempt === this.#open;
    if (attempt.silence.tick()) {
      this.#fail(
        attempt,
        isOpen ? "peer stopped responding" : "peer did not accept the stream in time",
      );
    } else if (isOpen && this.#mustAnnounce(attempt)) {
      this.#fail(attempt, "reconnecting to announce this node's URL");
    } else if (isOpen) {
      if (attempt.ticks >= intervalsPerTimeout) this.#retries = 0;
      attempt.guard?.allow(intervalBytesMax);
      if (this.#sentFrames === this.#sentFramesAtTick) attempt.request?.write(pingFrame);
      this.#sentFramesAtTick = this.#sentFrames;
    }
  }

  /** Call when the peer signals that its main thread is blocked. */
  peerStalled(): void {
    this.#open?.silence.excuse();
  }

  /** Skips the current backoff, because the peer is known to be up. */
  reconnectNow(): void {
    if (this.#state.kind !== "waiting") return;
    clearTimeout(this.#state.timer);
    this.#connect();
  }

  /** Closes a TLS connection, so that a new handshake verifies the peer's certificate again. */
  verifyAgain(): void {
    if (this.#state.kind === "trying" && this.#state.attempt.access.kind === "certificate")
      this.#fail(this.#state.attempt, "reconnecting because a CA was withdrawn");
  }

  stats(): OutgoingStats {
    const attempt = this.#open;
    return {
      connected: attempt !== null,
      bufferedBytes: this.#outboxBytes + (attempt?.inFlightBytes ?? 0),
      sentFrames: this.#sentFrames,
      sentBytes: this.#sentBytes,
      droppedFrames: this.#droppedFrames,
      reconnects: Math.max(0, this.#attempts - 1),
      lastError: this.#lastError,
    };
  }

  /** Flushes the queue and closes the stream. Resolves when that is done, or after `lingerMs`. */
  async close(lingerMs: number): Promise<void> {
    const attempt = this.#open;
    const request = attempt?.request;
    if (!attempt || !request) return this.destroy();
    this.flush();
    this.#state = { kind: "closed" };
    this.#open = null;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(() => endAttempt(attempt), lingerMs);
      request.once("close", () => {
        clearTimeout(timer);
        attempt.agent.destroy();
        resolve();
      });
      request.end();
    });
  }

  /** Closes immediately. Queued frames are lost without a report. */
  destroy(): void {
    if (this.#state.kind === "waiting") clearTimeout(this.#state.timer);
    if (this.#state.kind === "trying") endAttempt(this.#state.attempt);
    this.#state = { kind: "closed" };
    this.#disconnected();
  }

  #drop(): false {
    this.#droppedFrames += 1;
    return false;
  }

  /**
   * A peer whose log lacks this node's addition, or the change of its URL, needs the URL to
   * respond.
   */
  #mustAnnounce(attempt: Attempt): boolean {
    const url = this.#options.ownUrl();
    return (
      url !== null &&
      url !== attempt.ownUrl &&
      (attempt.ownUrl === null || attempt.oneWayTicks >= intervalsPerTimeout)
    );
  }

  /**
   * After a failure at the URL in the membership, tries the one that the peer has announced, unless
   * that would give up TLS. Example: C is down while A moves. If A leads when C returns, C learns
   * of the move only if its responses reach A.
   */
  #nextUrl(): string {
    const { peerUrl, incoming } = this.#options;
    const announced = incoming()?.peerUrl;
    if (!this.#hasFailed || announced === undefined || this.#currentUrl !== peerUrl) return peerUrl;
    return peerUrl.startsWith("https:") && !announced.startsWith("https:") ? peerUrl : announced;
  }

  #connect(): void {
    const { identity, peer, peerTimeoutMs } = this.#options;
    const peerUrl = this.#nextUrl();
    const access = accessTo(peerUrl, identity.access);
    this.#currentUrl = peerUrl;
    this.#hasFailed = true;
    this.#attempts += 1;
    const ownUrl = this.#options.ownUrl();
    const headers = {
      ...requestHeaders(identity, peer, ownUrl),
      ...keepaliveHeaders(peerTimeoutMs),
      "content-type": "application/octet-stream",
    };
    let attempt: Attempt | undefined;
    try {
      const agent = agentTo({ peerUrl, expected: peer, credentials: identity.credentials });
      const begun: Attempt = {
        ...idleAttempt,
        agent,
        access,
        ownUrl,
        silence: new SilenceTimer(peerTimeoutMs),
      };
      attempt = begun;
      this.#state = { kind: "trying", attempt };
      attempt.call = openRequest(
        {
          access,
          peerUrl,
          agent,
          method: "POST",
          path: streamPath,
          headers,
          responseBytesMax: textLengthMax,
          onRoundTrip: () => begun.silence.reset(),
        },
        {
          onFailed: (reason, unwanted, status) => this.#fail(begun, reason, unwanted, status),
          onRequest: (request, nonce, guard) => {
            begun.guard = guard;
            this.#opening(begun, request, nonce);
          },
        },
      );
    } catch (error) {
      this.#lastError = `address ${JSON.stringify(peerUrl)} cannot be used: ${messageOf(error)}`;
      if (attempt !== undefined) endAttempt(attempt);
      this.#retryLater();
    }
  }

  #opening(attempt: Attempt, request: ClientRequest, nonce: string): void {
    attempt.request = request;
    request.on("response", (response) => this.#onResponse(attempt, response, nonce));
    request.on("error", (error) =>
      this.#fail(attempt, messageOf(error), error instanceof UnexpectedResponse),
    );
    request.on("close", () => this.#fail(attempt, "connection closed"));
    request.flushHeaders();
  }

  #onResponse(attempt: Attempt, response: IncomingMessage, nonce: string): void {
    response.on("error", (error) =>
      this.#fail(attempt, messageOf(error), error instanceof UnexpectedResponse),
    );
    const { identity, peer } = this.#options;
    if (response.statusCode !== 200) {
      readText(response, (body) => this.#onRejected(attempt, response, { nonce, body }));
      return;
    }
    const failure = authenticationError(attempt.access, response, { nonce, body: "" });
    const responder = checkResponder(response.headers, { clusterId: identity.clusterId, to: peer });
    if (failure !== null || !responder.ok) {
      this.#fail(attempt, failure ?? (responder.ok ? "" : responder.error));
      return;
    }
    const decision = this.#options.checkPeer(responder.value);
    if (decision.kind === "refused") {
      this.#fail(attempt, `rejected the responding node: ${decision.code}: ${decision.detail}`);
      return;
    }
    response.on("data", () => attempt.silence.reset());
    response.on("close", () => this.#fail(attempt, "peer ended the stream"));
    if (this.#state.kind !== "trying" || this.#state.attempt !== attempt) return;
    this.#open = attempt;
    this.#hasFailed = false;
    attempt.silence = new SilenceTimer(this.#options.peerTimeoutMs, response.headers);
    this.#lastError = null;
    this.#options.onOpened(this.#currentUrl);
  }

  #onRejected(
    attempt: Attempt,
    response: IncomingMessage,
    received: { readonly nonce: string; readonly body: string },
  ): void {
    const { identity, peer, onRejectedPermanently, onForeign } = this.#options;
    const peerUrl = this.#currentUrl;
    const wasWanted = this.#state.kind !== "closed";
    const { statusCode } = response;
    this.#fail(attempt, describeRejection(statusCode, received.body), false, statusCode);
    // Only an authenticated response from the intended node can stop this one.
    if (!wasWanted || authenticationError(attempt.access, response, received) !== null) return;
    const problem = parseProblem(received.body);
    const foreign =
      problem?.code === "cluster_mismatch" ? foreignCallerIn(response.headers, peerUrl) : undefined;
    if (foreign !== undefined) onForeign?.(foreign);
    if (response.statusCode !== permanentRejectionStatus) return;
    if (!checkResponder(response.headers, { clusterId: identity.clusterId, to: peer }).ok) return;
    if (problem !== undefined) onRejectedPermanently(problem.code, problem.detail);
  }

  #disconnected(): void {
    this.#open = null;
    this.#outbox = [];
    this.#outboxBytes = 0;
  }

  /** Idempotent, because several events of an attempt may report its failure. */
  #fail(attempt: Attempt, reason: string, unwanted = false, status?: number): void {
    endAttempt(attempt);
    if (this.#state.kind !== "trying" || this.#state.attempt !== attempt) return;
    // The server at this address is not a node, so retry as rarely as possible.
    if (unwanted) this.#retries = Number.POSITIVE_INFINITY;
    this.#lastError = reason;
    this.#droppedFrames += this.#outbox.length;
    const wasOpen = this.#open !== null;
    this.#disconnected();
    this.#retryLater();
    this.#options.onClosed(reason, status);
    if (wasOpen) this.#options.onBroken();
  }

  /** Short enough that a stream reopens within an election timeout after a partition heals. */
  get #backoffMsMax(): number {
    return Math.max(backoffMsMin, this.#options.peerTimeoutMs / 2);
  }

  #retryLater(): void {
    const ceilingMs = backoffMs(this.#retries++, backoffMsMin, this.#backoffMsMax);
    const delayMs = ceilingMs * (0.5 + this.#options.random() / 2);
    this.#state = { kind: "waiting", timer: setTimeout(() => this.#connect(), delayMs) };
  }
}

const endOfChunk = Buffer.from("\r\n");

/**
 * Writes one chunk of the request body (RFC 9112 section 7.1). `request.write` would make four
 * stream writes of it.
 */
function writeChunk(
  socket: Socket,
  frames: readonly Buffer[],
  bytes: number,
  onWritten: (error?: Error | null) => void,
): void {
  const size = Buffer.from(`${bytes.toString(16)}\r\n`, "latin1");
  if (bytes <= concatBytesMax) {
    socket.write(Buffer.concat([size, ...frames, endOfChunk]), onWritten);
    return;
  }
  socket.cork();
  for (const part of [size, ...frames]) socket.write(part);
  socket.write(endOfChunk, onWritten);
  socket.uncork();
}

const idleAttempt = {
  call: null,
  request: null,
  guard: null,
  ticks: 0,
  oneWayTicks: 0,
  inFlightFrames: 0,
  inFlightBytes: 0,
} as const;

function endAttempt({ call, request, agent }: Attempt): void {
  call?.destroy();
  request?.destroy();
  agent.destroy();
}
