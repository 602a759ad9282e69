import type * as wire from "../../generated/types.ts";
import { onAbort } from "../base/signals.ts";
import type { JsonForm } from "../config/value.ts";
import type { ClientTls } from "../connection/host-fetch.ts";
import type { RenewedLeases } from "../connection/renewed-leases.ts";
import { wireTimeoutMs } from "../connection/retries.ts";
import { type ConnectFailure, openWatchSocket, type WatchSocket } from "../connection/socket.ts";
import type { Clock, Environment } from "../environment.ts";
import { Confirmations } from "./confirmations.ts";
import type { openEventStream } from "./event-stream.ts";

/** A message from a session. Nothing follows `disconnected` or `rejected`. */
export type SessionMessage =
  | { readonly kind: "hello"; readonly hello: wire.Hello }
  | { readonly kind: "opened"; readonly startRevision: number }
  | { readonly kind: "snapshot"; readonly part: wire.WatchSnapshot }
  | { readonly kind: "synced"; readonly message: wire.WatchSynced }
  | { readonly kind: "events"; readonly message: wire.WatchEvents }
  | { readonly kind: "progress"; readonly message: { readonly revision: number } }
  /** Another session is ready to take over. */
  | { readonly kind: "replaced" }
  /** The node ended the watch, with its reason. */
  | { readonly kind: "rejected"; readonly error: wire.WatchError }
  /** The socket was closed, or received invalid messages, or the node did not respond in time. */
  | {
      readonly kind: "disconnected";
      readonly detail: string;
      readonly cause?: ConnectFailure | "timeout" | undefined;
    };

/** What to watch, and from where. */
export type WatchRequest = Omit<wire.WatchOpen, "watchId">;

/** `currentUntilMs` is set on a heartbeat or a confirmation. */
type Queued = SessionMessage & { readonly currentUntilMs?: number | undefined };

export type SessionOptions = {
  readonly endpoint: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: ClientTls | undefined;
  readonly json: JsonForm;
  /**
   * The timeout for connecting and receiving `hello`, and again for the response to `watch:open`.
   */
  readonly timeoutMs: number;
  /** How long a node may send nothing after `watch:confirm`. */
  readonly silenceMs: () => number;
  readonly environment: Pick<Environment, "clock" | "openSocket" | "fetch">;
  readonly leases: RenewedLeases;
  /**
   * Uses server-sent events instead of a socket. They need the request from the start, so `open`
   * only waits for the response.
   */
  readonly streamed?:
    | { readonly request: WatchRequest; readonly open: typeof openEventStream }
    | undefined;
  readonly signal: AbortSignal;
  /** Called when `isCurrent` becomes false. */
  readonly onLapse: () => void;
};

const watchId = "w";

/** A node that sends heartbeats is silent after this many intervals without a message. */
const silentHeartbeats = 2;
/**
 * After a pause of this process, timers run before the socket is read. So the check for silence
 * follows the lapse.
 */
const silenceChecksPerHeartbeat = 4;

/**
 * One watch on one socket to one node. It returns messages in order until the watch or the socket
 * ends. It asks for confirmations that the watch is current, or else relies on the heartbeats of an
 * event stream or an older node.
 */
export class WatchSession {
  readonly options: SessionOptions;
  readonly #socket: WatchSocket;
  /** The node sends at most `limits.unackedMax` unacknowledged messages with changes. */
  readonly #queue: Queued[] = [];
  #wake: (() => void) | undefined;
  /** Waits for a response of the node. */
  #cancelTimeout = () => {};
  /** Waits for the end of `#currentUntilMs`. */
  #cancelLapse = () => {};
  #unlink = () => {};
  #isClosed = false;
  #confirmations: Confirmations | undefined;
  /** Undefined if the node is too old to send heartbeats. */
  #heartbeatMs: number | undefined;
  #openedAtMs = 0;
  /**
   * From the newest heartbeat that was consumed. One that is still queued says nothing about the
   * consumer's copy.
   */
  #currentUntilMs = Number.POSITIVE_INFINITY;
  /**
   * When the consumer started to wait for a message. Only that wait is silence: a node sends
   * nothing to a client that lags.
   */
  #waitingSinceMs = 0;

  /** Starts connecting. The first message is `hello`, `rejected` or `disconnected`. */
  constructor(options: SessionOptions) {
    this.options = options;
    const { endpoint, headers, tls, json, environment, streamed } = options;
    const timeoutMs = wireTimeoutMs(options.timeoutMs);
    this.#socket =
      streamed === undefined
        ? (environment.openSocket ?? openWatchSocket)({ endpoint, headers, tls, json })
        : streamed.open(options, { watchId, ...streamed.request, heartbeat: true, timeoutMs });
    this.#expect("hello message", options.timeoutMs);
    this.#listen();
    this.#unlink = onAbort(options.signal, () => {
      this.#push({ kind: "disconnected", detail: "closed" });
      // Close now: the consumer may never call again, and an open socket keeps the process alive.
      this.close();
    });
  }

  /** Requests the watch. `opened` or `rejected` follows. */
  open(request: WatchRequest): void {
    const { timeoutMs } = this.options;
    this.#expect("response to watch:open", timeoutMs);
    const heartbeat = this.#heartbeatMs === undefined ? {} : { heartbeat: true };
    const currency = this.#confirmations === undefined ? heartbeat : { confirm: true };
    const message = { watchId, ...request, ...currency, timeoutMs: wireTimeoutMs(timeoutMs) };
    this.#openedAtMs = this.#nowMs();
    this.#socket.emit("watch:open", message, (ack) => {
      this.#cancelTimeout();
      if (!ack.ok) return this.#push({ kind: "rejected", error: ack.error });
      this.#push({ kind: "opened", startRevision: ack.startRevision });
      this.#confirmations?.schedule(undefined);
    });
  }

  /**
   * Whether the messages consumed so far are recent enough to rely on, once `synced` is among them.
   */
  get isCurrent(): boolean {
    return this.#nowMs() < this.#currentUntilMs;
  }

  get isUpgraded(): boolean {
    return this.#socket.isUpgraded?.() === true;
  }

  /** Resolves with the next message, and leaves it in the queue. Only one call may wait. */
  async peek(): Promise<SessionMessage> {
    while (this.#queue[0] === undefined) await this.#arrival();
    return this.#queue[0];
  }

  async next(): Promise<SessionMessage> {
    for (;;) {
      const message = this.#queue.shift();
      if (message?.currentUntilMs !== undefined) this.#setCurrentUntil(message.currentUntilMs);
      if (message !== undefined) return message;
      await this.#arrival();
    }
  }

  /** Acknowledges a consumed message, which lets the node send more. */
  acknowledge(): void {
    this.#socket.emit("watch:ack", { watchId });
  }

  /** Queues the message `replaced`. */
  replace(): void {
    this.#push({ kind: "replaced" });
  }

  /**
   * The consumer's copy stays current for as long as `previous` has said, unless this node is too
   * old to ever extend that time.
   */
  takeOverFrom(previous: WatchSession): void {
    if (this.#confirmations === undefined && this.#heartbeatMs === undefined) return;
    if (previous.#currentUntilMs < Number.POSITIVE_INFINITY)
      this.#setCurrentUntil(previous.#currentUntilMs);
  }

  /** Closes the connection. Messages that have arrived can still be read. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimeout();
    this.#cancelLapse();
    this.#confirmations?.close();
    this.#unlink();
    this.#socket.close();
  }

  #listen(): void {
    const socket = this.#socket;
    socket.onClose((detail, code, cause) => {
      this.#push(
        code === undefined
          ? { kind: "disconnected", detail, cause }
          : { kind: "rejected", error: { watchId, code, detail } },
      );
    });
    socket.on("hello", (hello) => this.#onHello(hello));
    socket.on("watch:snapshot", (part) => {
      if (part.watchId === watchId) this.#push({ kind: "snapshot", part });
    });
    socket.on("watch:events", (message) => {
      if (message.watchId === watchId) this.#push({ kind: "events", message });
    });
    socket.on("watch:synced", (message) => {
      if (message.watchId !== watchId) return;
      const currentUntilMs = this.#expiryOf(message);
      this.#push({ kind: "synced", message, currentUntilMs });
      this.#confirmations?.schedule(currentUntilMs);
    });
    socket.on("watch:progress", (message) => {
      if (message.watchId === watchId)
        this.#push({ kind: "progress", message, currentUntilMs: this.#expiryOf(message) });
    });
    socket.on("watch:confirmed", (message) => {
      if (message.watchId === watchId) this.#onConfirmed(message);
    });
    socket.on("watch:renewed", (message) => {
      if (message.watchId === watchId) this.#confirmations?.renewed(message);
    });
    socket.on("watch:error", (error) => {
      if (error.watchId === watchId) this.#push({ kind: "rejected", error });
    });
  }

  #onHello(hello: wire.Hello): void {
    const { heartbeatMs, confirmMs } = hello.limits;
    const { environment, leases, streamed } = this.options;
    this.#cancelTimeout();
    if (confirmMs === undefined || streamed !== undefined) this.#heartbeatMs = heartbeatMs;
    else
      this.#confirmations = new Confirmations({
        clock: environment.clock,
        leases,
        storeId: hello.storeId,
        confirmMs,
        send: (leaseIds) => {
          this.#expectConfirmation();
          this.#socket.emit("watch:confirm", { watchId, ...(leaseIds.length > 0 && { leaseIds }) });
        },
      });
    this.#push({ kind: "hello", hello });
  }

  /**
   * A node that still sends changes is kept, because another one could not send the backlog any
   * faster.
   */
  #expectConfirmation(): void {
    let waitedSinceMs = this.#waitingSinceMs;
    this.#expect("response to watch:confirm", this.options.silenceMs(), () => {
      const isSilent = this.#wake !== undefined && this.#waitingSinceMs === waitedSinceMs;
      waitedSinceMs = this.#waitingSinceMs;
      return isSilent;
    });
  }

  #onConfirmed(message: wire.WatchConfirmed): void {
    const { revision } = message;
    this.#cancelTimeout();
    const currentUntilMs = this.#confirmations?.responded(message);
    // A holder's listener may have closed the watch.
    if (this.#isClosed) return;
    if (revision !== undefined)
      this.#push({ kind: "progress", message: { revision }, currentUntilMs });
    this.#confirmations?.schedule(currentUntilMs, message.roundInMs);
  }

  #expiryOf({ currentForMs }: wire.WatchProgress): number | undefined {
    if (currentForMs === undefined) return undefined;
    return currentForMs + (this.#confirmations === undefined ? this.#nowMs() : this.#openedAtMs);
  }

  #setCurrentUntil(currentUntilMs: number): void {
    this.#currentUntilMs = currentUntilMs;
    if (this.#isClosed) return;
    this.#setLapseTimer(Math.max(0, currentUntilMs - this.#nowMs()), () => {
      // A timer can be slightly early.
      this.#currentUntilMs = Number.NEGATIVE_INFINITY;
      this.options.onLapse();
      this.#leaveIfSilent();
    });
  }

  /** The counterpart of `#expectConfirmation` for a node that sends heartbeats. */
  #leaveIfSilent(): void {
    const heartbeatMs = this.#heartbeatMs;
    if (heartbeatMs === undefined || this.#isClosed) return;
    this.#setLapseTimer(heartbeatMs / silenceChecksPerHeartbeat, () => {
      const silentMs =
        this.#wake === undefined ? 0 : Math.round(this.#nowMs() - this.#waitingSinceMs);
      if (silentMs < silentHeartbeats * heartbeatMs) this.#leaveIfSilent();
      else this.#push({ kind: "disconnected", detail: `no heartbeat for ${silentMs} ms` });
    });
  }

  #nowMs(): number {
    return this.options.environment.clock.monotonicMs();
  }

  #arrival(): Promise<void> {
    this.#waitingSinceMs = this.#nowMs();
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #push(message: Queued): void {
    this.#queue.push(message);
    this.#wake?.();
    this.#wake = undefined;
  }

  #expect(what: string, timeoutMs: number, isSilent = () => true): void {
    this.#cancelTimeout();
    if (this.#isClosed) return;
    const detail = `no ${what} within ${timeoutMs} ms`;
    this.#cancelTimeout = afterSilence(this.options.environment.clock, timeoutMs, isSilent, () =>
      this.#push({ kind: "disconnected", detail, cause: "timeout" }),
    );
  }

  #setLapseTimer(delayMs: number, callback: () => void): void {
    this.#cancelLapse();
    this.#cancelLapse = this.options.environment.clock.setTimer(delayMs, callback);
  }
}

const timeoutSteps = 8;

/**
 * Calls `onTimeout` once `isSilent` has held for `timeoutMs`. The time passes in steps, between
 * which the process reads its sockets, so a process that is busy or was paused does not blame the
 * node. Returns a function that cancels it.
 */
function afterSilence(
  clock: Clock,
  timeoutMs: number,
  isSilent: () => boolean,
  onTimeout: () => void,
): () => void {
  let silentSteps = 0;
  const step = (): void => {
    silentSteps = isSilent() ? silentSteps + 1 : 0;
    if (silentSteps === timeoutSteps) onTimeout();
    else cancel = clock.setTimer(timeoutMs / timeoutSteps, step);
  };
  let cancel = clock.setTimer(timeoutMs / timeoutSteps, step);
  return () => cancel();
}
