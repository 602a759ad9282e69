/**
 * This file keeps the last good values of a live copy outside of the process, so that a program can start while the cluster is away. Where
 * they are kept is a port: a file in Node.js (`@keyhold/client/node`), anything else elsewhere.
 */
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

/** The good values of a prefix, as they were at a revision of a store. */
export type KeptValues = { readonly storeId: string; readonly revision: number; readonly stored: StoredValues };

/** Which keys are kept, and how their values are written. */
type LiveForm = { readonly prefix: string; readonly json: JsonForm };

type KeptText = {
  readonly keyhold: 1;
  readonly prefix: string;
  readonly storeId: string;
  readonly revision: number;
  readonly values: readonly { readonly name: string; readonly value: unknown; readonly encoding?: "base64" }[];
};

/** Milliseconds that a cache may take to answer, before the copy goes on without it. */
const readMsMax = 1_000;

/** One cache with its failures. */
export class LiveKeeper {
  /** Why the last read or write failed; null when it did not. */
  failure: string | null = null;
  readonly #cache: LiveCache;
  readonly #form: LiveForm;
  readonly #notify: () => void;
  #next: KeptValues | undefined;
  #writing: Promise<void> | undefined;

  /** Calls `told` when `failure` may have changed. */
  constructor(cache: LiveCache, form: LiveForm, notify: () => void) {
    this.#cache = cache;
    this.#form = form;
    this.#notify = notify;
  }

  /** What was kept; undefined when there is nothing that can be used, or it does not come in time. Never rejects. */
  async read({ environment }: Settings, signal: AbortSignal): Promise<KeptValues | undefined> {
    const answered = new AbortController();
    const unlink = onAbort(signal, () => answered.abort());
    let kept: KeptValues | undefined;
    this.failure = `the cache did not respond within ${readMsMax} ms`;
    const reading = async () => {
      try {
        const text = await this.#cache.read();
        kept = text === null ? undefined : parseKept(text, this.#form);
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be read: ${String(error)}`;
      }
      answered.abort();
    };
    void reading();
    await pause(environment.clock, readMsMax, answered.signal);
    unlink();
    return kept;
  }

  /** Writes `kept`, after what is being written; of several that wait only the last. */
  keep(kept: KeptValues): void {
    this.#next = kept;
    this.#writing ??= this.#writeAll();
  }

  /** Settles when everything was written, or could not be. */
  async idle(): Promise<void> {
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    // Not in the turn that shows the values.
    await Promise.resolve();
    while (this.#next !== undefined) {
      const kept = this.#next;
      this.#next = undefined;
      try {
        await this.#cache.write(textOf(kept, this.#form));
        this.failure = null;
      } catch (error) {
        this.failure = `the cache cannot be written: ${String(error)}`;
      }
      this.#notify();
    }
    this.#writing = undefined;
  }
}

function textOf({ storeId, revision, stored }: KeptValues, { prefix, json }: LiveForm): string {
  const values = [...stored].map(([name, value]) =>
    value instanceof Uint8Array ? { name, value: encodeBase64(value), encoding: "base64" as const } : { name, value },
  );
  return json.stringify({ keyhold: 1, prefix, storeId, revision, values } satisfies KeptText);
}

function parseKept(text: string, { prefix, json }: LiveForm): KeptValues {
  const kept = json.parse(text) as Partial<KeptText> | null;
  const { keyhold, prefix: ofPrefix, storeId, revision, values } = kept ?? {};
  if (keyhold !== 1 || typeof storeId !== "string" || typeof revision !== "number" || !Array.isArray(values))
    throw new Error("its content is not a Keyhold cache");
  if (ofPrefix !== prefix) throw new Error(`it was written for the prefix ${JSON.stringify(ofPrefix)}`);
  const stored = (values as KeptText["values"]).map(
    ({ name, value, encoding }) => [name, encoding === "base64" ? decodeBase64(String(value)) : value] as const,
  );
  return { storeId, revision, stored: new Map(stored) };
}
