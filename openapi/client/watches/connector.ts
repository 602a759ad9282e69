import { onAbort, pause } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";
import {
  type SessionMessage,
  type SessionOptions,
  type WatchRequest,
  WatchSession,
} from "./session.ts";

/** How long a node may send nothing after `watch:confirm`. It may take 1,250 ms to respond. */
const silenceMs = 3_000;
/**
 * Each timeout of an endpoint doubles the next one, up to these factors. A retry that gave up as
 * soon would only add to the load of a node that is slow, and never get through a slow link.
 */
const timeoutFactorMax = { connecting: 4, silence: 8 };
/**
 * A watch returns to the client's home endpoint after one to four times this, so that a fleet does
 * not return all at once.
 */
const returnMs = 10_000;
/** Each attempt to return doubles the delay of the next, up to this factor. */
const returnFactorMax = 16;
/** A session that lasts this long at home resets that factor. */
const settledMs = 300_000;

type Parts = {
  readonly transport: Transport;
  readonly signal: AbortSignal;
  /** The watch, from its cursor on. */
  readonly request: () => WatchRequest;
  readonly onLapse: () => void;
};

/**
 * A session whose first message has arrived. If it is an event stream, `socketError` says why the
 * socket failed.
 */
export type Connected = { readonly session: WatchSession; readonly socketError?: string };

/** Opens the sessions of one watch. It chooses their transport and their timeouts. */
export class Connector {
  readonly #parts: Parts;
  /**
   * The number of timeouts of each endpoint since the watch was last live or got a node's error.
   */
  readonly #timeouts = new Map<string, number>();
  /** The endpoints whose latest socket did not connect. */
  readonly #unconnected = new Set<string>();
  #hasSocketConnected = false;
  #returnFactor = 1;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Connects a socket, or an event stream if there is evidence that WebSockets do not get through.
   * A node that is down, busy or slow is no such evidence.
   */
  async connect(endpoint: string): Promise<Connected> {
    const { transport } = this.#parts;
    const hasFailed = this.#unconnected.has(endpoint);
    const mayStream = transport.settings.environment.openSocket === undefined;
    // Where a socket has worked, a busy node is the likelier cause, but the network may have changed.
    // The test costs a connection, so only every other attempt makes it.
    const timeouts = this.#timeouts.get(endpoint) ?? 0;
    const isSuspect =
      hasFailed && timeouts % 2 === 1 && (timeouts > 1 || !this.#hasSocketConnected);
    const session = this.#open(endpoint);
    const arrival = session.peek();
    const overtaking = mayStream && isSuspect ? await this.#overtake(session, arrival) : undefined;
    if (overtaking !== undefined) {
      session.close();
      this.#hasSocketConnected = false;
      return { session: overtaking, socketError: "the WebSocket handshake got no response" };
    }

    const first = await arrival;
    if (first.kind !== "disconnected" || (first.cause === "timeout" && session.isUpgraded)) {
      this.#unconnected.delete(endpoint);
      this.#hasSocketConnected = true;
      return { session };
    }
    this.#unconnected.add(endpoint);
    const isBlocked =
      first.cause === undefined
        ? hasFailed || !this.#hasSocketConnected
        : hasFailed && first.cause === "busy";
    const stream = mayStream && isBlocked ? await this.#openStream(endpoint) : undefined;
    if (stream === undefined) return { session };
    session.close();
    await stream.peek();
    return { session: stream, socketError: first.detail };
  }

  timedOut(endpoint: string): void {
    this.#timeouts.set(endpoint, (this.#timeouts.get(endpoint) ?? 0) + 1);
  }

  /** A node has served the watch or rejected it, so the timeouts are long enough. */
  responded(): void {
    this.#timeouts.clear();
  }

  /**
   * Unless `session` is a socket to the home endpoint, opens the watch on one after a while, beside
   * `session`. Calls `onReady` with the new session once its node has accepted the watch. Returns a
   * function that ends the attempts.
   */
  returnHome(session: WatchSession, onReady: (next: WatchSession) => void): () => void {
    const { settings, endpoints } = this.#parts.transport;
    const { clock, random } = settings.environment;
    if (session.options.endpoint === endpoints.home && session.options.streamed === undefined) {
      const sinceMs = clock.monotonicMs();
      return () => {
        if (clock.monotonicMs() - sinceMs >= settledMs) this.#returnFactor = 1;
      };
    }
    let next: WatchSession | undefined;
    const schedule = (): (() => void) =>
      clock.setTimer(returnMs * this.#returnFactor * (1 + 3 * random()), () =>
        // The caller's `openSocket` may throw, which must not end the open session.
        attempt().catch(() => {
          cancelTimer = schedule();
        }),
      );
    const attempt = async (): Promise<void> => {
      this.#returnFactor = Math.min(returnFactorMax, 2 * this.#returnFactor);
      const opened = this.#open(endpoints.home);
      next = opened;
      const isAccepted = await this.#isAccepted(opened);
      if (next !== opened) return;
      next = undefined;
      if (isAccepted) return onReady(opened);
      opened.close();
      cancelTimer = schedule();
    };
    let cancelTimer = schedule();
    const cancel = (): void => {
      cancelTimer();
      next?.close();
      next = undefined;
    };
    // The consumer of a closed watch may never call again, and the timer keeps the process alive.
    const unlink = onAbort(this.#parts.signal, cancel);
    return () => {
      unlink();
      cancel();
    };
  }

  async #isAccepted(session: WatchSession): Promise<boolean> {
    if ((await session.next()).kind !== "hello") return false;
    // The request names the store, so a node of another one rejects it.
    session.open(this.#parts.request());
    return (await session.next()).kind === "opened";
  }

  /**
   * Returns an event stream that was opened after a socket, and has connected well before it. A
   * node takes connections in order, so only a proxy that swallows the handshake explains that.
   */
  async #overtake(
    session: WatchSession,
    socket: Promise<SessionMessage>,
  ): Promise<WatchSession | undefined> {
    const { environment, attemptTimeoutMs } = this.#parts.transport.settings;
    const { clock } = environment;
    const arrived = new AbortController();
    const ended = socket.then(() => arrived.abort());
    await pause(clock, attemptTimeoutMs / 4, arrived.signal);
    if (arrived.signal.aborted || session.isUpgraded) return undefined;
    const stream = await this.#openStream(session.options.endpoint);
    if (stream === undefined) return undefined;
    const openedAtMs = clock.monotonicMs();
    const first = await Promise.race([stream.peek(), ended]);
    if (first !== undefined && first.kind !== "disconnected") {
      const leadMs = Math.max(attemptTimeoutMs / 4, clock.monotonicMs() - openedAtMs);
      await pause(clock, leadMs, arrived.signal);
      const hasSocketFailed = !arrived.signal.aborted || (await socket).kind === "disconnected";
      if (hasSocketFailed && !session.isUpgraded) return stream;
    }
    stream.close();
    return undefined;
  }

  async #openStream(endpoint: string): Promise<WatchSession | undefined> {
    // Few pages need this module, so it is not part of their first load.
    const open = (await import("./event-stream.ts").catch(() => undefined))?.openEventStream;
    if (open === undefined || this.#parts.signal.aborted) return undefined;
    return this.#open(endpoint, { request: this.#parts.request(), open });
  }

  #open(endpoint: string, streamed?: SessionOptions["streamed"]): WatchSession {
    const { transport, signal, onLapse } = this.#parts;
    const { settings } = transport;
    const authorization = settings.authorization?.(endpoint);
    const timeoutFactor = (max: number) => Math.min(max, 2 ** (this.#timeouts.get(endpoint) ?? 0));
    return new WatchSession({
      endpoint,
      headers: { ...settings.headers, ...(authorization && { authorization }) },
      tls: settings.tls,
      json: settings.json,
      timeoutMs: settings.attemptTimeoutMs * timeoutFactor(timeoutFactorMax.connecting),
      silenceMs: () => silenceMs * timeoutFactor(timeoutFactorMax.silence),
      environment: settings.environment,
      leases: transport.renewedLeases,
      streamed,
      signal,
      onLapse,
    });
  }
}
