/** Saves the last valid values of a live config, so that a program can start without the cluster. */

import { decodeBase64, encodeBase64 } from "../base/base64.ts";
import { pause } from "../base/signals.ts";
import { waitAtMost } from "../base/time-limit.ts";
import { referencesIn } from "../config/references.ts";
import type { JsonForm } from "../config/value.ts";
import { findUnreadable, parseWithValues, wireJsonOf } from "../connection/json.ts";
import type { Clock } from "../environment.ts";
import type { KeyChanges } from "./values.ts";

/** Persistent storage for one string, in which `config.live` keeps its last valid values. */
export type LiveCache = {
  /** Returns the last string that was written, or null if there is none. */
  readonly read: () => Promise<string | null>;
  /** Replaces the string atomically. It is not called again until the promise settles. */
  readonly write: (text: string) => Promise<void>;
};

export type Prefix = string | readonly string[];

export type Position = { readonly storeId: string; readonly revision: number };

/** `missing` lists the keys that were rejected and had no earlier valid value. */
type Content = { readonly stored: KeyChanges; readonly missing: readonly string[] };

/** The valid values under a prefix, at one revision of one store. */
export type CachedValues = Position & Content;

type CacheFormat = { readonly prefix: Prefix; readonly json: JsonForm; readonly resolves: boolean };

type CacheOptions = CacheFormat & {
  readonly clock: Clock;
  /** Aborted when the live config closes. It ends every wait. */
  readonly signal: AbortSignal;
  /** Returns the valid values, which must be those of the position that was saved last. */
  readonly current: () => Content;
  /** Called after each write, when `failure` may have changed. */
  readonly notify: () => void;
};

type CacheFile = {
  readonly keyhold: 1;
  readonly prefix: Prefix;
  readonly storeId: string;
  readonly revision: number;
  readonly values: readonly {
    /** The key without the prefix, or the whole key if there is a list of prefixes. */
    readonly name: string;
    readonly value: unknown;
    readonly encoding?: "base64";
  }[];
  /** Whole keys. It is absent if there are none. */
  readonly missing?: readonly string[];
};

/** After this timeout, the live config starts without its cache. */
const readMsMax = 1_000;
/**
 * Each write serializes every key. So a large cache pauses between its writes, for a time that
 * grows with its size, and a burst of changes shares a few writes.
 */
const pauseCharactersMin = 50_000;
const pauseMsPerCharacter = 0.001;
const pauseMsMax = 250;

/** Reads and writes a `LiveCache`, and tracks its last error. */
export class CacheStore {
  /** Why the last read or write failed, or null if it succeeded. */
  failure: string | null = null;
  readonly #cache: LiveCache;
  readonly #options: CacheOptions;
  #next: Position | undefined;
  #writing: Promise<void> | undefined;
  /** The steps that wait for the end of the pause. Undefined if there is no pause. */
  #waiting: (() => void)[] | undefined;

  constructor(cache: LiveCache, options: CacheOptions) {
    this.#cache = cache;
    this.#options = options;
  }

  /**
   * Passes the cached values to `onRead`, or undefined if they are missing or unusable. Resolves
   * then, or sooner if the cache is slow. Never rejects.
   */
  async read(onRead: (cached: CachedValues | undefined) => void): Promise<void> {
    const { clock, signal } = this.#options;
    const finished = new AbortController();
    const reading = async () => {
      let cached: CachedValues | undefined;
      try {
        const text = await this.#cache.read();
        cached = text === null ? undefined : parseCache(text, this.#options);
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be read: ${String(error)}`;
      }
      finished.abort();
      onRead(cached);
    };
    void reading();
    await waitAtMost(clock, readMsMax, finished.signal, signal);
    if (finished.signal.aborted) return;
    this.failure = `the cache did not respond within ${readMsMax} ms`;
    onRead(undefined);
  }

  /**
   * Runs a step that may publish values: at once, or in order when the pause ends. If the program
   * saw a change during the pause and crashed, it would restart with older values. A step never
   * waits for a write, so a cache that hangs does not stop the live config.
   */
  afterPause(step: () => void): void {
    if (this.#waiting === undefined) step();
    else this.#waiting.push(step);
  }

  /** Schedules a write. Writes run one at a time, and only the newest pending one is kept. */
  save(position: Position): void {
    this.#next = position;
    this.#writing ??= this.#writeAll();
  }

  /** Resolves when no write is pending. */
  async idle(): Promise<void> {
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    const { current, notify } = this.#options;
    // Let the caller publish the values first.
    await Promise.resolve();
    while (this.#next !== undefined) {
      const position = this.#next;
      this.#next = undefined;
      try {
        const text = textOf({ ...position, ...current() }, this.#options);
        if (text.length >= pauseCharactersMin) void this.#pause(text.length);
        await this.#cache.write(text);
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be written: ${String(error)}`;
      }
      notify();
    }
    this.#writing = undefined;
  }

  async #pause(characters: number): Promise<void> {
    const { clock, signal } = this.#options;
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    await pause(clock, Math.min(pauseMsMax, characters * pauseMsPerCharacter), signal);
    this.#waiting = undefined;
    for (const step of waiting) if (!signal.aborted) step();
  }
}

function textOf(
  { storeId, revision, stored, missing }: CachedValues,
  { prefix, json }: CacheFormat,
): string {
  const values = stored.map(([key, value]) => {
    const name = typeof prefix === "string" ? key.slice(prefix.length) : key;
    return value instanceof Uint8Array
      ? { name, value: encodeBase64(value), encoding: "base64" as const }
      : { name, value };
  });
  const file: CacheFile = {
    keyhold: 1,
    prefix,
    storeId,
    revision,
    values,
    ...(missing.length > 0 && { missing }),
  };
  return wireJsonOf(json).stringify(file);
}

function parseCache(text: string, { prefix, json, resolves }: CacheFormat): CachedValues {
  let cached: Partial<CacheFile> | null;
  try {
    const isUsers = ({ encoding }: { readonly encoding?: unknown }) => encoding === undefined;
    cached = (
      json === JSON ? JSON.parse(text) : parseWithValues(text, json, isUsers)
    ) as Partial<CacheFile> | null;
  } catch {
    // The parser's message quotes the text, and this error is logged.
    throw new Error("its content is not JSON");
  }
  const { keyhold, prefix: ofPrefix, storeId, revision, values, missing = [] } = cached ?? {};
  if (
    keyhold !== 1 ||
    typeof storeId !== "string" ||
    typeof revision !== "number" ||
    !Array.isArray(values) ||
    !Array.isArray(missing)
  )
    throw new Error("its content is not a Keyhold cache");
  if (findUnreadable(values) !== undefined)
    throw new Error("the client's json option rejects one of its values");
  if (JSON.stringify(ofPrefix) !== JSON.stringify(prefix))
    throw new Error(`it was written for the prefix ${JSON.stringify(ofPrefix)}`);
  if (resolves && referencesIn(values).length > 0)
    throw new Error("it has references that are not resolved");
  const base = typeof prefix === "string" ? prefix : "";
  const stored = (values as CacheFile["values"]).map(
    ({ name, value, encoding }) =>
      [base + name, encoding === "base64" ? decodeBase64(String(value)) : value] as const,
  );
  return { storeId, revision, stored, missing: missing.map(String) };
}
