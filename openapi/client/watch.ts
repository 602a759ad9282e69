/**
 * This file is the watch of the client: an async iterator over the changes of the store. It continues on another node when
 * its node fails, with no gap and no repeat.
 */
import type * as wire from "../generated/types.ts";
import { linkedController, pause } from "./environment.ts";
import { reportRetry } from "./hooks.ts";
import type { Transport } from "./transport.ts";
import { type CursorItem, WatchCursor, type WatchStart } from "./watch-cursor.ts";
import { type SessionMessage, WatchSession } from "./watch-session.ts";

/** Options of `client.watch`. */
export type WatchOptions = {
  /** What to watch. `prefix` is shorthand for the config keys under it. Give exactly one of `targets` and `prefix`. */
  readonly targets?: readonly wire.WatchTarget[];
  readonly prefix?: string;
  /**
   * `snapshot` (the default) yields a snapshot, then changes. `now` yields only new changes. A revision yields the changes from
   * that revision on.
   */
  readonly from?: WatchStart;
  /** The store that a saved revision belongs to, so that the client detects a restored store. */
  readonly storeId?: string;
  /** Restart from a snapshot instead of failing when the needed revisions were compacted or the store changed. Default: false. */
  readonly resync?: boolean;
  /**
   * Receive large revisions in several messages, for proxies that limit message size. They are still yielded whole. Default:
   * false.
   */
  readonly fragments?: boolean;
  readonly signal?: AbortSignal;
};

/** The error that ended a watch. */
export type WatchFailure = Omit<wire.WatchError, "watchId">;

/** An item from a watch. `failed` is always the last item. A watch that is closed ends without it. */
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
 *   if (item.kind === "failed") console.log("the watch cannot go on:", item.error.code);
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
   * for await (const { kind } of watch) if (kind === "synced") watch.close();
   * ```
   */
  readonly close: () => void;
  /**
   * Returns the id of the watched store, which you should save with a revision. It is undefined until a node has responded.
   *
   * @example
   * ```ts
   * const watch = client.watch({ prefix: "jobs/" });
   * for await (const item of watch) {
   *   // A later program goes on with `from: { revision: kept.revision + 1 }, storeId: kept.storeId`.
   *   if (item.kind === "events") console.log(JSON.stringify({ revision: item.revision, storeId: watch.storeId() }));
   * }
   * ```
   */
  readonly storeId: () => string | undefined;
  readonly [Symbol.asyncDispose]: () => Promise<void>;
};

/**
 * Makes a watch, which connects when its iteration begins. Throws TypeError unless there are targets or a prefix, but not both. `linked` is
 * called with true when everything up to the present was taken from a node, and with false when the connection to a node has ended.
 */
export function openWatch(transport: Transport, options: WatchOptions, linked = (_isSynced: boolean) => {}): Watch {
  const closing = new AbortController();
  const run = new WatchRun(transport, options, { closing: closing.signal, linked });
  const items = run.items();
  const close = () => closing.abort();
  return {
    [Symbol.asyncIterator]: () => items,
    close,
    storeId: () => run.storeId,
    [Symbol.asyncDispose]: async () => {
      close();
      await items.return(undefined);
    },
  };
}

/** How a session ended: `next` says whether the watch can go on, and how soon. */
type SessionEnd =
  | { readonly next: "retry"; readonly workedForAWhile: boolean; readonly detail: string; readonly isSilent?: true }
  | { readonly next: "restart" }
  | { readonly next: "fail"; readonly error: WatchFailure };

/** Of a session that the caller ended: nobody looks at it. */
const over: SessionEnd = { next: "retry", workedForAWhile: false, detail: "closed" };

/** Snapshots in a row that compaction may overtake: after so many the store changes faster than they can be read. */
const snapshotAttemptsMax = 8;

class WatchRun {
  storeId: string | undefined;
  readonly #transport: Transport;
  readonly #options: WatchOptions;
  readonly #targets: readonly wire.WatchTarget[];
  readonly #cursor: WatchCursor;
  readonly #closing: AbortSignal;
  readonly #linked: (isSynced: boolean) => void;
  /** When nodes began to answer that the wanted revision is in their future; they may only lag. */
  #futureSinceMs: number | undefined;
  /** Snapshots in a row that compaction overtook. */
  #snapshotsOvertaken = 0;
  /** With which the present session began. */
  #authorization: string | undefined;
  /** In a row, before their session had begun to work. */
  #tokensRefused = 0;
  #endpoint = "";

  constructor(
    transport: Transport,
    options: WatchOptions,
    { closing, linked }: { readonly closing: AbortSignal; readonly linked: (isSynced: boolean) => void },
  ) {
    this.#transport = transport;
    this.#options = options;
    this.#closing = closing;
    this.#linked = linked;
    this.#targets = toTargets(options);
    this.#cursor = new WatchCursor(options.from ?? "snapshot");
    this.storeId = options.storeId;
  }

  async *items(): AsyncGenerator<WatchItem, undefined, undefined> {
    const { settings, closed, endpoints, backoffMs } = this.#transport;
    const { controller, unlink } = linkedController([closed, this.#options.signal, this.#closing]);
    const { signal } = controller;
    try {
      for (let failures = 0; !signal.aborted; ) {
        const endpoint = endpoints.current();
        const end = yield* this.#session(endpoint, signal);
        if (signal.aborted) return;
        if (end.next === "fail") {
          yield { kind: "failed", error: end.error };
          return;
        }
        if (end.next === "restart") {
          this.#cursor.restart();
          this.storeId = undefined;
        }
        if (end.next === "retry") reportRetry(settings, { operation: "watch", endpoint, detail: end.detail });
        failures = end.next === "retry" && end.workedForAWhile ? 0 : failures + 1;
        endpoints.leave(endpoint, end.next === "retry" && end.isSilent ? "silent" : "refused");
        await pause(settings.environment.clock, backoffMs(failures), signal);
      }
    } finally {
      unlink();
    }
  }

  async *#session(endpoint: string, signal: AbortSignal): AsyncGenerator<WatchItem, SessionEnd, undefined> {
    const { settings, endpoints } = this.#transport;
    this.#authorization = settings.authorization?.(endpoint);
    this.#endpoint = endpoint;
    const session = new WatchSession({
      endpoint,
      headers: { ...settings.headers, ...(this.#authorization && { authorization: this.#authorization }) },
      tls: settings.tls,
      json: settings.json,
      timeoutMs: settings.attemptTimeoutMs,
      environment: settings.environment,
      signal,
    });
    let workedForAWhile = false;
    try {
      for (;;) {
        const message = await session.next();
        if (signal.aborted) return over;
        if (message.kind === "dead") return { next: "retry", workedForAWhile, detail: message.detail, isSilent: true };
        if (message.kind === "refused") return this.#afterRefusal(message.error, workedForAWhile);
        if (message.kind === "hello") {
          const end = this.#greet(session, message.hello);
          if (end !== undefined) return end;
          continue;
        }
        workedForAWhile = true;
        this.#tokensRefused = 0;
        endpoints.answered(endpoint);
        this.#futureSinceMs = undefined;
        // Looked at before each item: what was closed while the consumer had one ends with that.
        for (const item of this.#take(message)) {
          if (signal.aborted) return over;
          yield item;
        }
        if (signal.aborted) return over;
        // The consumer asked for more, so it has taken these.
        if (message.kind === "synced") this.#linked(true);
        if (message.kind === "snapshot" && message.part.ack) session.acknowledge();
        if (message.kind === "events" && message.message.ack) session.acknowledge();
      }
    } finally {
      session.close();
      this.#linked(false);
    }
  }

  #greet(session: WatchSession, hello: wire.Hello): SessionEnd | undefined {
    if (this.storeId !== undefined && this.storeId !== hello.storeId) {
      const detail = `the watch started on store ${this.storeId}, but the node has store ${hello.storeId}`;
      return this.#afterRefusal({ watchId: "", code: "store_changed", detail, storeId: hello.storeId }, false);
    }
    this.storeId = hello.storeId;
    const fragments = this.#options.fragments === true ? { fragments: true } : {};
    session.open({ targets: this.#targets, from: this.#cursor.reopen(), storeId: hello.storeId, ...fragments });
    return undefined;
  }

  #take(message: Exclude<SessionMessage, { readonly kind: "hello" | "refused" | "dead" }>): readonly CursorItem[] {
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

  #afterRefusal(refusal: wire.WatchError, workedForAWhile: boolean): SessionEnd {
    const { watchId: _, ...error } = refusal;
    switch (error.code) {
      case "slow_consumer":
      case "shutting_down":
      case "recovering":
      case "rate_limited":
      // Another node, or the same one later, may succeed.
      case "internal":
        return { next: "retry", workedForAWhile, detail: error.detail };
      case "compacted":
        // Nothing of it was yielded yet, so it can begin again without a gap.
        if (this.#cursor.awaitsSnapshot && ++this.#snapshotsOvertaken < snapshotAttemptsMax) {
          return { next: "retry", workedForAWhile: false, detail: error.detail };
        }
        return this.#options.resync === true ? { next: "restart" } : { next: "fail", error };
      case "store_changed":
        return this.#options.resync === true ? { next: "restart" } : { next: "fail", error };
      case "future_revision": {
        const { environment, requestTimeoutMs } = this.#transport.settings;
        const nowMs = environment.clock.monotonicMs();
        this.#futureSinceMs ??= nowMs;
        if (nowMs - this.#futureSinceMs < requestTimeoutMs) return { next: "retry", workedForAWhile, detail: error.detail };
        return { next: "fail", error };
      }
      case "unauthenticated": {
        const isReplaced = this.#transport.settings.authorization?.(this.#endpoint) !== this.#authorization;
        // A function that signs a new token each time must not be asked for ever.
        this.#tokensRefused = workedForAWhile ? 0 : this.#tokensRefused + 1;
        return isReplaced && this.#tokensRefused < 2
          ? { next: "retry", workedForAWhile, detail: error.detail }
          : { next: "fail", error };
      }
      case "invalid_request":
      case "permission_denied":
      case "limit_reached":
        return { next: "fail", error };
      default:
        error.code satisfies never;
        // A newer node may send unknown codes; waiting helps with none of them.
        return { next: "fail", error };
    }
  }
}

function toTargets(options: WatchOptions): readonly wire.WatchTarget[] {
  const { targets, prefix } = options;
  if (targets !== undefined && prefix === undefined) return targets;
  if (prefix !== undefined && targets === undefined) return [{ kind: "config", prefix }];
  throw new TypeError("pass either targets or prefix to watch, but not both");
}
