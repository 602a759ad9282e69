import { onAbort, pause } from "./environment.ts";
import type { StoredValues } from "./live-values.ts";
import type { Settings } from "./options.ts";
import { decodeBase64, encodeBase64, type JsonForm } from "./value.ts";

/** Persistent storage for one string, in which `config.live` keeps its last valid values. */
export type LiveCache = {
  /** Returns the last string that was written, or null if there is none. */
  readonly read: () => Promise<string | null>;
  /** Replaces the string atomically. It is not called again until the promise settles. */
  readonly write: (text: string) => Promise<void>;
};

/** The valid values under a prefix, at one revision of one store. */
export type CachedValues = { readonly storeId: string; readonly revision: number; readonly stored: StoredValues };

type CacheFormat = { readonly prefix: string; readonly json: JsonForm };

type CacheFile = {
  readonly keyhold: 1;
  readonly prefix: string;
  readonly storeId: string;
  readonly revision: number;
  readonly values: readonly { readonly name: string; readonly value: unknown; readonly encoding?: "base64" }[];
};

/** After this timeout, the live config starts without its cache. */
const readMsMax = 1_000;

/** Reads and writes a `LiveCache`, and tracks its last error. */
export class CacheStore {
  /** Why the last read or write failed, or null if it succeeded. */
  failure: string | null = null;
  readonly #cache: LiveCache;
  readonly #format: CacheFormat;
  readonly #notify: () => void;
  #next: CachedValues | undefined;
  #writing: Promise<void> | undefined;

  /** Calls `notify` when `failure` may have changed. */
  constructor(cache: LiveCache, format: CacheFormat, notify: () => void) {
    this.#cache = cache;
    this.#format = format;
    this.#notify = notify;
  }

  /** Returns the cached values, or undefined if they are missing, unusable or late. Never rejects. */
  async read({ environment }: Settings, signal: AbortSignal): Promise<CachedValues | undefined> {
    const finished = new AbortController();
    const unlink = onAbort(signal, () => finished.abort());
    let cached: CachedValues | undefined;
    this.failure = `the cache did not respond within ${readMsMax} ms`;
    const reading = async () => {
      try {
        const text = await this.#cache.read();
        cached = text === null ? undefined : parseCache(text, this.#format);
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be read: ${String(error)}`;
      }
      finished.abort();
    };
    void reading();
    await pause(environment.clock, readMsMax, finished.signal);
    unlink();
    return cached;
  }

  /** Schedules a write. Writes run one at a time, and only the newest pending one is kept. */
  save(cached: CachedValues): void {
    this.#next = cached;
    this.#writing ??= this.#writeAll();
  }

  /** Resolves when no write is pending. */
  async idle(): Promise<void> {
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    // Let the caller publish the values first.
    await Promise.resolve();
    while (this.#next !== undefined) {
      const cached = this.#next;
      this.#next = undefined;
      try {
        await this.#cache.write(textOf(cached, this.#format));
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be written: ${String(error)}`;
      }
      this.#notify();
    }
    this.#writing = undefined;
  }
}

function textOf({ storeId, revision, stored }: CachedValues, { prefix, json }: CacheFormat): string {
  const values = [...stored].map(([name, value]) =>
    value instanceof Uint8Array ? { name, value: encodeBase64(value), encoding: "base64" as const } : { name, value },
  );
  return json.stringify({ keyhold: 1, prefix, storeId, revision, values } satisfies CacheFile);
}

function parseCache(text: string, { prefix, json }: CacheFormat): CachedValues {
  const cached = json.parse(text) as Partial<CacheFile> | null;
  const { keyhold, prefix: ofPrefix, storeId, revision, values } = cached ?? {};
  if (keyhold !== 1 || typeof storeId !== "string" || typeof revision !== "number" || !Array.isArray(values))
    throw new Error("its content is not a Keyhold cache");
  if (ofPrefix !== prefix) throw new Error(`it was written for the prefix ${JSON.stringify(ofPrefix)}`);
  const stored = (values as CacheFile["values"]).map(
    ({ name, value, encoding }) => [name, encoding === "base64" ? decodeBase64(String(value)) : value] as const,
  );
  return { storeId, revision, stored: new Map(stored) };
}
