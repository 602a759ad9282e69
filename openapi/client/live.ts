/**
 * This file is a live copy of config: the values under a prefix, in memory, always readable, typed by a schema, and followed by a watch.
 * While the cluster is away the copy stays as it was; a cache gives it to the next start of the program.
 */

import { linkedController, pause } from "./environment.ts";
import type { Aborted, Unreachable } from "./errors.ts";
import { Listeners } from "./listeners.ts";
import { type LiveCache, LiveKeeper } from "./live-cache.ts";
import {
  type Acceptance,
  acceptValues,
  differencesOf,
  frozen,
  type LiveDifference,
  type LiveRules,
  type RefusedValue,
  type Shown,
  type StoredValues,
} from "./live-values.ts";
import { type CallOptions, callMsOf } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import { type RolloutSubject, valueFor } from "./rollouts.ts";
import type { InputOf, InvalidValue, OutputOf, StandardSchema } from "./schema.ts";
import type { Transport } from "./transport.ts";
import { openWatch, type WatchFailure } from "./watch.ts";
import type { EventsItem, SnapshotItem } from "./watch-cursor.ts";

/** Values by name, when no schema says more. */
export type AnyValues = Readonly<Record<string, unknown>>;

/** Options of `config.live`. */
export type LiveOptions<Schema extends StandardSchema = StandardSchema<AnyValues>> = {
  /**
   * What the copy as a whole must be: an object with a property for each key, named without the prefix. Any synchronous Standard Schema,
   * such as `z.object({ theme: z.string(), "pool/size": z.number() })`. Default: anything.
   */
  readonly schema?: Schema;
  /** Values of names that are not stored. With them the copy can be read at once, before anything is known. */
  readonly defaults?: InputOf<Schema>;
  /** Keeps the last good values for the next start, which may find the cluster away: `cacheFile(path)` of `@keyhold/client/node`. */
  readonly cache?: LiveCache;
  /** Who this is to rollouts. Without it, the copy has a new value only once that is promoted. */
  readonly subject?: RolloutSubject;
  /** Ends the copy, as `close` does. */
  readonly signal?: AbortSignal;
};

/** What has changed in a copy: all of `value`, as it was at `revision` of the store, and each name that differs. */
export type LiveChange<Value> = {
  readonly value: Value;
  readonly differences: readonly LiveDifference[];
  readonly revision: number;
  readonly storeId: string;
};

/** How a copy stands. */
export type LiveStatus = {
  /**
   * `connecting`: no node has shown the keys yet. `live`: a node sends every change. `away`: no node does, and the copy may be out of date.
   * `closed`: it will not change any more.
   */
  readonly state: "connecting" | "live" | "away" | "closed";
  /** Where `value` comes from. */
  readonly source: "nothing" | "defaults" | "cache" | "cluster";
  /** What is stored and refused by the schema; the copy shows the last good value of each, or its default. */
  readonly refused: readonly RefusedValue[];
  /** Why the last good values cannot be kept, or could not be read; null when all is well. */
  readonly cacheFailure: string | null;
  /** Why a node ended the last watch; null when none did. Another one is tried. */
  readonly watchFailure: WatchFailure | null;
};

/** Why a copy is not ready: nothing came in time, or nothing that its schema takes. */
export type LiveError = Unreachable | InvalidValue | Aborted;

/**
 * A live copy of the values under a prefix. `Before` is what `value` is while nothing is known: undefined, unless there are defaults.
 *
 * @example
 * ```ts
 * const settings = client.config.live("shop/", { defaults: { theme: "light" } });
 * settings.onChange(({ value, differences }) => console.log(value, differences.map(({ name }) => name)));
 * const ready = await settings.ready({ timeoutMs: 2_000 });
 * if (!ready.ok) console.log("going on with the defaults:", ready.error.code);
 * console.log(settings.value["theme"], settings.status.state);
 * settings.close();
 * ```
 */
export type LiveConfig<Value, Before = never> = {
  /** The newest good values: another object after each change. Reading it costs nothing and never fails. It is frozen with all that is in it. */
  readonly value: Value | Before;
  /**
   * The copy shows every change up to this revision of the store; null while it knows none. So it has a write of yours once this is not
   * below the `modRevision` that the write returned.
   */
  readonly revision: number | null;
  readonly status: LiveStatus;
  /**
   * Settles as soon as the values came from the cluster. After `timeoutMs` (default: the client's `requestTimeoutMs`) those of the cache
   * are as good; without any it is `unreachable`. `invalid_value`: the schema refuses what is stored, and nothing good was known before.
   *
   * @example
   * ```ts
   * const settings = client.config.live("shop/");
   * const ready = await settings.ready({ timeoutMs: 2_000 });
   * if (ready.ok) console.log(ready.value["theme"]);
   * ```
   */
  readonly ready: (options?: CallOptions) => Promise<Result<Value, LiveError>>;
  /**
   * Calls `listener` after each change of `value`; once for all changes of a revision. Returns a function that ends this.
   *
   * @example
   * ```ts
   * const settings = client.config.live("shop/");
   * settings.onChange(({ differences }) => {
   *   for (const { name, before, after } of differences) console.log(name, "was", before, "and is", after);
   * });
   * ```
   */
  readonly onChange: (listener: (change: LiveChange<Value>) => void) => () => void;
  /**
   * Calls `listener` after each change of `status`. Returns a function that ends this.
   *
   * @example
   * ```ts
   * const settings = client.config.live("shop/");
   * settings.onStatus(({ state, refused }) => console.log(state, refused.length, "values are refused"));
   * ```
   */
  readonly onStatus: (listener: (status: LiveStatus) => void) => () => void;
  /**
   * Ends the copy. It can still be read.
   *
   * @example
   * ```ts
   * const settings = client.config.live("shop/");
   * settings.close();
   * ```
   */
  readonly close: () => void;
  /** Closes it, and settles when the cache has its last values. */
  readonly [Symbol.asyncDispose]: () => Promise<void>;
};

/** Begins a copy. Throws TypeError when the schema refuses the defaults. */
export function openLive<Schema extends StandardSchema>(
  transport: Transport,
  prefix: string,
  options: LiveOptions<Schema>,
): LiveConfig<OutputOf<Schema>, undefined> {
  const run = new LiveRun<Schema>(transport, prefix, options);
  const ended = run.follow();
  return {
    get value() {
      return run.value;
    },
    get revision() {
      return run.revision;
    },
    get status() {
      return run.status;
    },
    ready: (callOptions = {}) => run.ready(callOptions),
    onChange: (listener) => run.changes.add(listener),
    onStatus: (listener) => run.statuses.add(listener),
    close: () => run.close(),
    [Symbol.asyncDispose]: async () => {
      run.close();
      await ended;
    },
  };
}

type Position = { readonly storeId: string; readonly revision: number };

const anything: StandardSchema = { "~standard": { version: 1, vendor: "keyhold", validate: (value) => ({ value }) } };
const nothing: StoredValues = new Map();

class LiveRun<Schema extends StandardSchema> {
  readonly changes: Listeners<LiveChange<OutputOf<Schema>>>;
  readonly statuses: Listeners<LiveStatus>;
  status: LiveStatus = { state: "connecting", source: "nothing", refused: [], cacheFailure: null, watchFailure: null };
  readonly #transport: Transport;
  readonly #prefix: string;
  readonly #subject: RolloutSubject | undefined;
  readonly #rules: LiveRules<Schema>;
  readonly #keeper: LiveKeeper | undefined;
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  readonly #unlink: () => void;
  /** Aborted when the values came from the cluster, or never will. */
  readonly #loaded = new AbortController();
  #shown: Shown<OutputOf<Schema>> | null = null;
  /** What the cluster has, refused values included. */
  #newest = new Map<string, unknown>();
  /** The newest revision that was shown, and its store. The copy never shows an older one. */
  #position: Position | undefined;
  #watchesEnded = 0;

  constructor(transport: Transport, prefix: string, { schema, defaults, cache, subject, signal }: LiveOptions<Schema>) {
    const { environment, json } = transport.settings;
    const { clock } = environment;
    this.changes = new Listeners(clock);
    this.statuses = new Listeners(clock);
    this.#transport = transport;
    this.#prefix = prefix;
    this.#subject = subject;
    this.#rules = { schema: schema ?? (anything as Schema), defaults, json };
    if (cache !== undefined) {
      const keeper = new LiveKeeper(cache, { prefix, json }, () => this.#tell({ cacheFailure: keeper.failure }));
      this.#keeper = keeper;
    }
    if (defaults !== undefined) {
      const { shown, refused } = acceptValues(this.#rules, nothing, nothing);
      if (shown === null)
        throw new TypeError(`the schema refuses the defaults: ${refused.map(({ detail }) => detail).join("; ")}`);
      this.#shown = shown;
      this.status = { ...this.status, source: "defaults" };
    }
    const { controller, unlink } = linkedController([transport.closed, signal, this.#closing.signal]);
    this.#signal = controller.signal;
    this.#unlink = unlink;
  }

  get value(): OutputOf<Schema> | undefined {
    return this.#shown?.value;
  }

  get revision(): number | null {
    return this.#position?.revision ?? null;
  }

  close(): void {
    this.#closing.abort();
  }

  async ready(options: CallOptions): Promise<Result<OutputOf<Schema>, LiveError>> {
    const { settings } = this.#transport;
    const timeoutMs = callMsOf(settings, options.timeoutMs);
    const { controller, unlink } = linkedController([this.#loaded.signal, options.signal]);
    await pause(settings.environment.clock, timeoutMs, controller.signal);
    unlink();
    const { source, refused, state } = this.status;
    if (this.#shown !== null && (source === "cluster" || source === "cache")) return ok(this.#shown.value);
    if (state === "closed" || options.signal?.aborted === true) return err({ code: "aborted", detail: "aborted" });
    if (refused.length > 0) {
      const issues = refused.map(({ name, detail }) => ({ message: detail, path: [name] }));
      return err({ code: "invalid_value", detail: refused.map(({ detail }) => detail).join("; "), issues });
    }
    const detail = this.status.watchFailure?.detail ?? `no node showed ${this.#prefix} within ${timeoutMs} ms`;
    return err({ code: "unreachable", detail, attempts: this.#watchesEnded + 1 });
  }

  /** Settles at the end of the copy. Never rejects. */
  async follow(): Promise<void> {
    const { settings, backoffMs } = this.#transport;
    await this.#begin();
    for (let failures = 0; !this.#signal.aborted; failures++) {
      if (await this.#watchOnce()) failures = 0;
      await pause(settings.environment.clock, backoffMs(failures), this.#signal);
    }
    this.#unlink();
    this.#tell({ state: "closed" });
    this.#loaded.abort();
    await this.#keeper?.idle();
  }

  /** Shows what the cache has. */
  async #begin(): Promise<void> {
    const keeper = this.#keeper;
    if (keeper === undefined) return;
    const kept = await keeper.read(this.#transport.settings, this.#signal);
    if (kept !== undefined) {
      this.#newest = new Map(kept.stored);
      this.#show("cache", { storeId: kept.storeId, revision: kept.revision });
    }
    this.#tell({ cacheFailure: keeper.failure });
  }

  /** Follows one watch to its end; says whether it showed anything. */
  async #watchOnce(): Promise<boolean> {
    const { endpoints } = this.#transport;
    const options = { prefix: this.#prefix, resync: true, signal: this.#signal };
    const watch = openWatch(this.#transport, options, (isSynced) => this.#noteLink(isSynced));
    let hasShown = false;
    for await (const item of watch) {
      const storeId = watch.storeId() ?? "";
      if (item.kind === "failed") this.#tell({ watchFailure: item.error });
      if (item.kind === "progress") this.#position = { storeId, revision: item.revision };
      if (item.kind !== "snapshot" && item.kind !== "events") continue;
      if (item.kind === "snapshot" && this.#isAhead(storeId, item.revision)) {
        // This node lags behind what an earlier run has seen already.
        endpoints.leave(endpoints.current(), "refused");
        break;
      }
      this.#newest = item.kind === "snapshot" ? this.#namesIn(item) : this.#after(item);
      this.#show("cluster", { storeId, revision: item.revision });
      hasShown = true;
    }
    return hasShown;
  }

  #isAhead(storeId: string, revision: number): boolean {
    return this.#position?.storeId === storeId && this.#position.revision > revision;
  }

  #namesIn({ config }: SnapshotItem): Map<string, unknown> {
    return new Map(config.map((entry) => [entry.key.slice(this.#prefix.length), valueFor(entry, this.#subject)]));
  }

  #after({ events }: EventsItem): Map<string, unknown> {
    const newest = new Map(this.#newest);
    for (const event of events) {
      if (event.kind === "configPut") newest.set(event.key.slice(this.#prefix.length), valueFor(event, this.#subject));
      if (event.kind === "configDeleted") newest.delete(event.key.slice(this.#prefix.length));
    }
    return newest;
  }

  /** Shows the newest values as far as they are good, and keeps them when they came from the cluster. */
  #show(source: "cache" | "cluster", position: Position): void {
    const before = this.#shown;
    const accepted: Acceptance<OutputOf<Schema>> = acceptValues(this.#rules, this.#newest, before?.stored ?? nothing);
    const { shown, refused } = accepted;
    const isFirst = this.status.source !== source;
    this.#position = position;
    if (shown === null) this.#tell({ refused });
    else {
      const differences = differencesOf(before, shown, this.#rules);
      // The same object as long as nothing has changed.
      this.#shown = before === null || differences.length > 0 ? shown : { ...shown, value: before.value };
      if (source === "cluster" && (isFirst || differences.length > 0)) this.#keeper?.keep({ ...position, stored: shown.stored });
      this.#tell({ refused, source });
      if (differences.length > 0) this.changes.tell({ value: shown.value, differences, ...position });
    }
    if (source === "cluster") this.#loaded.abort();
  }

  #noteLink(isSynced: boolean): void {
    if (!isSynced) this.#watchesEnded += 1;
    if (isSynced) this.#tell({ state: "live", watchFailure: null });
    else if (this.status.state === "live") this.#tell({ state: "away" });
  }

  #tell(news: Partial<LiveStatus>): void {
    const next = frozen({ ...this.status, ...news });
    if (this.status.state === "closed" || JSON.stringify(next) === JSON.stringify(this.status)) return;
    this.status = next;
    this.statuses.tell(next);
  }
}
