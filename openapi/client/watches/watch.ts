import type * as wire from "../../generated/types.ts";
import { Listeners } from "../base/listeners.ts";
import { linkedController, pause } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";
import { reportRetry } from "../hooks.ts";
import { Connector } from "./connector.ts";
import { type CursorItem, WatchCursor, type WatchStart } from "./cursor.ts";
import type { SessionMessage, SessionOptions, WatchRequest, WatchSession } from "./session.ts";

/** Options of `client.watch`. */
export type WatchOptions = {
  /**
   * What to watch. `prefix` is shorthand for the config keys under it. Give exactly one of
   * `targets` and `prefix`.
   */
  readonly targets?: readonly wire.WatchTarget[];
  readonly prefix?: string;
  /**
   * `snapshot` (the default) yields a snapshot, then changes. `now` yields only new changes. A
   * revision yields the changes from that revision on.
   */
  readonly from?: WatchStart;
  /** The store that a saved revision belongs to, so that the client detects a restored store. */
  readonly storeId?: string;
  /**
   * Restart from a snapshot instead of failing when the needed revisions were compacted or the
   * store changed. Default: false.
   */
  readonly resync?: boolean;
  /**
   * Receive large revisions in several messages, for proxies that limit message size. They are
   * still yielded whole. Default: false.
   */
  readonly fragments?: boolean;
  /**
   * Receives `live` when the watch has caught up with a current node, and `away` when it may be
   * missing changes. With the default settings, a `live` watch has yielded every change that is
   * older than 5 s. The watch continues by itself in both states.
   */
  readonly onStatus?: (state: "live" | "away") => void;
  readonly signal?: AbortSignal;
};

/** Options of `elections.observe` and `groups.observe`. */
export type ObserveOptions = Pick<WatchOptions, "onStatus" | "signal">;

/** The error that ended a watch. */
export type WatchFailure = Omit<wire.WatchError, "watchId">;

/**
 * An item from a watch. `failed` is always the last item. A watch that is closed ends without it.
 */
export type WatchItem = CursorItem | { readonly kind: "failed"; readonly error: WatchFailure };

/**
 * A stream of changes. Iterate it only once.
 *
 * @example
 * ```ts
 * const watch = client.watch({ prefix: "payments/" });
 * for await (const item of watch) {
 *   if (item.kind === "snapshot") console.log("at", item.revision, item.config.length, "keys");
 *   if (item.kind === "events") for (const event of item.events) console.log(item.revision, event.kind);
 *   if (item.kind === "failed") throw new KeyholdError(item.error);
 * }
 * ```
 */
export type Watch = AsyncIterable<WatchItem> & {
  /**
   * Ends the iteration after the current item.
   *
   * @example
   * ```ts
   * const watch = client.watch({ prefix: "jobs/" });
   * for await (const item of watch) {
   *   if (item.kind === "failed") throw new KeyholdError(item.error);
   *   if (item.kind === "synced") watch.close();
   * }
   * ```
   */
  readonly close: () => void;
  /**
   * Returns the id of the watched store, which you should save with a revision. It is undefined
   * until a node has responded.
   *
   * @example
   * ```ts
   * const watch = client.watch({ prefix: "jobs/" });
   * for await (const item of watch) {
   *   if (item.kind === "failed") throw new KeyholdError(item.error);
   *   // To resume later, pass `from: { revision: saved.revision + 1 }, storeId: saved.storeId`.
   *   if (item.kind === "events") console.log(JSON.stringify({ revision: item.revision, storeId: watch.storeId() }));
   * }
   * ```
   */
  readonly storeId: () => string | undefined;
  /**
   * Returns why the watch last failed to connect or left a node, or null if it has caught up since.
   *
   * @example
   * ```ts
   * const watch = client.watch({
   *   prefix: "jobs/",
   *   onStatus: (state) => console.log(state, watch.lastError() ?? ""),
   * });
   * for await (const item of watch) {
   *   if (item.kind === "failed") throw new KeyholdError(item.error);
   * }
   * ```
   */
  readonly lastError: () => string | null;
  readonly [Symbol.asyncDispose]: () => Promise<void>;
};

/**
 * Creates a watch, which connects when iteration starts and fails over without gaps or duplicates.
 * Throws TypeError unless exactly one of `targets` and `prefix` is given. `onRetry` receives the
 * reason whenever the watch leaves a node.
 */
export function openWatch(
  transport: Transport,
  options: WatchOptions,
  onRetry = (_detail: string) => {},
): Watch {
  const closing = new AbortController();
  const run = new WatchRunner(transport, options, { closing: closing.signal, onRetry });
  const items = run.items();
  const close = () => closing.abort();
  return {
    [Symbol.asyncIterator]: () => items,
    close,
    storeId: () => run.storeId,
    lastError: () => run.lastError,
    [Symbol.asyncDispose]: async () => {
      close();
      await items.return(undefined);
    },
  };
}

/** How a session ended, and whether the watch can continue. */
type SessionEnd =
  | {
      readonly next: "retry";
      readonly madeProgress: boolean;
      readonly detail: string;
      readonly isSilent?: true;
    }
  | { readonly next: "restart" }
  | { readonly next: "fail"; readonly error: WatchFailure };

const closedByCaller: SessionEnd = { next: "retry", madeProgress: false, detail: "closed" };

/**
 * If compaction overtakes this many consecutive snapshots, the store changes faster than it can be
 * read.
 */
const snapshotAttemptsMax = 8;

class WatchRunner {
  storeId: string | undefined;
  lastError: string | null = null;
  readonly #transport: Transport;
  readonly #options: WatchOptions;
  readonly #targets: readonly wire.WatchTarget[];
  readonly #cursor: WatchCursor;
  readonly #closing: AbortSignal;
  readonly #onRetry: (detail: string) => void;
  readonly #statuses: Listeners<"live" | "away">;
  /** Undefined until the watch has caught up for the first time. */
  #state: "live" | "away" | undefined;
  /** When nodes started to report `future_revision`. They may only be lagging. */
  #futureSinceMs: number | undefined;
  /** Consecutive snapshots that compaction overtook. */
  #snapshotsOvertaken = 0;
  /** Where the current session was opened, and with which token. */
  #opened: Pick<SessionOptions, "endpoint" | "headers"> = { endpoint: "", headers: {} };
  /** Consecutive sessions whose token was rejected before they made progress. */
  #tokensRejected = 0;

  constructor(
    transport: Transport,
    options: WatchOptions,
    {
      closing,
      onRetry,
    }: { readonly closing: AbortSignal; readonly onRetry: (detail: string) => void },
  ) {
    this.#transport = transport;
    this.#options = options;
    this.#closing = closing;
    this.#onRetry = onRetry;
    this.#statuses = new Listeners(transport.settings.environment.clock);
    if (options.onStatus !== undefined) this.#statuses.add(options.onStatus);
    this.#targets = toTargets(options);
    this.#cursor = new WatchCursor(options.from ?? "snapshot");
    this.storeId = options.storeId;
  }

  async *items(): AsyncGenerator<WatchItem, undefined, undefined> {
    const { settings, closed, endpoints, backoffMs } = this.#transport;
    const { controller, unlink } = linkedController([closed, this.#options.signal, this.#closing]);
    const { signal } = controller;
    const connector = new Connector({
      transport: this.#transport,
      signal,
      request: () => this.#request(),
      onLapse: () => this.#setState("away"),
    });
    try {
      for (let failures = 0; !signal.aborted; ) {
        const end = yield* this.#attempt(connector, endpoints.current(), signal);
        const { endpoint } = this.#opened;
        if (signal.aborted) return;
        if (end.next === "fail") {
          yield { kind: "failed", error: end.error };
          return;
        }
        if (end.next === "restart") {
          this.#cursor.restart();
          this.storeId = undefined;
        }
        if (end.next === "retry") {
          this.lastError = end.detail;
          reportRetry(settings, { operation: "watch", endpoint, detail: end.detail });
          this.#onRetry(end.detail);
        }
        failures = end.next === "retry" && end.madeProgress ? 0 : failures + 1;
        endpoints.markFailed(
          endpoint,
          end.next === "retry" && end.isSilent ? "silent" : "rejected",
        );
        await pause(settings.environment.clock, backoffMs(failures), signal);
      }
    } finally {
      unlink();
    }
  }

  /** Follows the watch on `endpoint`, and on the home endpoint if it returns there. */
  async *#attempt(
    connector: Connector,
    endpoint: string,
    signal: AbortSignal,
  ): AsyncGenerator<WatchItem, SessionEnd, undefined> {
    const { endpoints } = this.#transport;
    this.#cursor.reopen();
    const connected = await connector.connect(endpoint);
    let { session, socketError } = connected;
    let successor: WatchSession | undefined;
    let cancelReturn: (() => void) | undefined;
    let madeProgress = false;
    this.#opened = session.options;
    try {
      for (;;) {
        const message = await session.next();
        if (signal.aborted) return closedByCaller;
        if (message.kind === "disconnected") {
          if (message.cause === "timeout") connector.timedOut(session.options.endpoint);
          const detail = bothErrors(socketError, message.detail);
          return { next: "retry", madeProgress, detail, isSilent: true };
        }
        socketError = undefined;
        if (message.kind === "rejected") {
          connector.responded();
          return this.#afterError(message.error, madeProgress);
        }
        if (message.kind === "hello") {
          const end = this.#onHello(session, message.hello);
          if (end !== undefined) return end;
          continue;
        }
        if (message.kind === "replaced") {
          if (successor === undefined) continue;
          // The cursor drops what both sessions have sent.
          this.#cursor.reopen();
          cancelReturn?.();
          session.close();
          successor.takeOverFrom(session);
          [session, successor, cancelReturn] = [successor, undefined, undefined];
          this.#opened = session.options;
          endpoints.returnHome();
          continue;
        }
        madeProgress = true;
        this.#tokensRejected = 0;
        endpoints.markHealthy(session.options.endpoint);
        this.#futureSinceMs = undefined;
        // Checked before each item, because the consumer may close the watch while it handles one.
        for (const item of this.#take(message)) {
          if (signal.aborted) return closedByCaller;
          yield item;
        }
        if (signal.aborted) return closedByCaller;
        // The consumer has requested the next item, so it has processed these.
        if (message.kind === "synced" || message.kind === "progress") {
          this.#setState(session.isCurrent ? "live" : "away");
          connector.responded();
          cancelReturn ??= connector.returnHome(session, (next) => {
            successor = next;
            session.replace();
          });
        }
        if (message.kind === "snapshot" && message.part.ack) session.acknowledge();
        if (message.kind === "events" && message.message.ack) session.acknowledge();
      }
    } finally {
      cancelReturn?.();
      successor?.close();
      session.close();
      if (this.#state === "live" && !signal.aborted) this.#setState("away");
    }
  }

  #setState(state: "live" | "away"): void {
    if (state === "live") this.lastError = null;
    if (state === this.#state) return;
    this.#state = state;
    this.#statuses.emit(state);
  }

  #onHello(session: WatchSession, hello: wire.Hello): SessionEnd | undefined {
    if (this.storeId !== undefined && this.storeId !== hello.storeId) {
      const detail = `the watch started on store ${this.storeId}, but the node has store ${hello.storeId}`;
      return this.#afterError(
        { watchId: "", code: "store_changed", detail, storeId: hello.storeId },
        false,
      );
    }
    this.storeId = hello.storeId;
    session.open(this.#request());
    return undefined;
  }

  #request(): WatchRequest {
    return {
      targets: this.#targets,
      from: this.#cursor.resumePoint,
      ...(this.storeId !== undefined && { storeId: this.storeId }),
      ...(this.#options.fragments === true && { fragments: true }),
    };
  }

  #take(
    message: Exclude<
      SessionMessage,
      { readonly kind: "hello" | "replaced" | "rejected" | "disconnected" }
    >,
  ): readonly CursorItem[] {
    switch (message.kind) {
      case "opened":
        this.#cursor.takeOpened(message.startRevision);
        return [];
      case "snapshot":
        this.#cursor.takeSnapshot(message.part);
        return [];
      case "synced":
        this.#snapshotsOvertaken = 0;
        return this.#cursor.takeSynced(message.message);
      case "events":
        return this.#cursor.takeEvents(message.message);
      case "progress":
        return this.#cursor.takeProgress(message.message);
      default:
        return message satisfies never;
    }
  }

  #afterError(watchError: wire.WatchError, madeProgress: boolean): SessionEnd {
    const { watchId: _, ...error } = watchError;
    switch (error.code) {
      case "slow_consumer":
      case "shutting_down":
      case "recovering":
      case "rate_limited":
      case "internal":
        // Another node, or the same one later, may succeed.
        return { next: "retry", madeProgress, detail: error.detail };
      case "compacted":
        // No part of the snapshot was yielded, so it can restart without a gap.
        if (this.#cursor.awaitsSnapshot && ++this.#snapshotsOvertaken < snapshotAttemptsMax) {
          return { next: "retry", madeProgress: false, detail: error.detail };
        }
        return this.#options.resync === true ? { next: "restart" } : { next: "fail", error };
      case "store_changed":
        return this.#options.resync === true ? { next: "restart" } : { next: "fail", error };
      case "future_revision": {
        const { environment, requestTimeoutMs } = this.#transport.settings;
        const nowMs = environment.clock.monotonicMs();
        this.#futureSinceMs ??= nowMs;
        if (nowMs - this.#futureSinceMs < requestTimeoutMs)
          return { next: "retry", madeProgress, detail: error.detail };
        return { next: "fail", error };
      }
      case "unauthenticated": {
        const { endpoint, headers } = this.#opened;
        const authorization = this.#transport.settings.authorization?.(endpoint);
        const isReplaced =
          authorization !== undefined && authorization !== headers["authorization"];
        // A function that signs a new token on every call must not cause endless retries.
        this.#tokensRejected = madeProgress ? 0 : this.#tokensRejected + 1;
        return isReplaced && this.#tokensRejected < 2
          ? { next: "retry", madeProgress, detail: error.detail }
          : { next: "fail", error };
      }
      case "invalid_request":
      case "permission_denied":
      case "limit_reached":
        return { next: "fail", error };
      default:
        error.code satisfies never;
        // A newer node may send unknown codes. They are not retried.
        return { next: "fail", error };
    }
  }
}

/** `socketError` is set if the session was an event stream that did not connect either. */
function bothErrors(socketError: string | undefined, detail: string): string {
  if (socketError === undefined) return detail;
  return socketError.includes(detail)
    ? socketError
    : `${socketError}; server-sent events: ${detail}`;
}

function toTargets(options: WatchOptions): readonly wire.WatchTarget[] {
  const { targets, prefix } = options;
  if (targets !== undefined && prefix === undefined) return targets;
  if (prefix !== undefined && targets === undefined) return [{ kind: "config", prefix }];
  throw new TypeError("pass either targets or prefix to watch, but not both");
}
