/**
 * This file keeps the keys that an identity provider publishes at a URL. While the provider does not answer, the last ones stay in use:
 * its outage must not cost every holder its lock.
 */
import { err, ok, type Result } from "../../base/result.ts";
import { type KeySet, type KeySource, parseKeySet } from "./key-set.ts";

/** Milliseconds between two fetches: usually, and at least, however many tokens name unknown keys. */
const periodMs = 300_000;
const pauseMsMin = 5_000;
const fetchMsMax = 2_000;
const bytesMax = 256 * 1024;

/** Where the keys are, a monotonic clock in milliseconds, and who is told why a fetch failed. */
export type FetchOptions = { readonly url: string; readonly nowMs: () => number; readonly onFailed: (why: string) => void };

/** The keys at one URL, from `open` to `close`. */
export class FetchedKeys implements KeySource {
  readonly #options: FetchOptions;
  readonly #timer = setInterval(() => void this.reload(), periodMs).unref();
  #taken: { readonly text: string; readonly keys: KeySet } | undefined;
  #fetching: Promise<void> | undefined;
  #fetchedAtMs = Number.NEGATIVE_INFINITY;

  private constructor(options: FetchOptions) {
    this.#options = options;
  }

  /** Begins the first fetch and does not wait for it: a node starts while its provider is down. */
  static open(options: FetchOptions): FetchedKeys {
    const keys = new FetchedKeys(options);
    void keys.reload();
    return keys;
  }

  get current(): KeySet | undefined {
    return this.#taken?.keys;
  }

  async refresh(): Promise<void> {
    await (this.#options.nowMs() - this.#fetchedAtMs < pauseMsMin ? this.#fetching : this.reload());
  }

  /** Fetches now. Settles when that has ended; never rejects. */
  reload(): Promise<void> {
    this.#fetching ??= fetchText(this.#options.url).then((text) => {
      this.#fetching = undefined;
      this.#fetchedAtMs = this.#options.nowMs();
      if (text.ok) this.#take(text.value);
      else this.#options.onFailed(text.error);
    });
    return this.#fetching;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #take(text: string): void {
    if (text === this.#taken?.text) return;
    const keys = parseKeySet(text);
    if (keys.ok) this.#taken = { text, keys: keys.value };
    else this.#options.onFailed(keys.error);
  }
}

async function fetchText(url: string): Promise<Result<string, string>> {
  try {
    // A redirect could lead from https to http.
    const response = await fetch(url, { redirect: "manual", signal: AbortSignal.timeout(fetchMsMax) });
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for await (const piece of response.body ?? []) {
      bytes += piece.byteLength;
      if (bytes > bytesMax) return err(`the response is larger than ${bytesMax} bytes`);
      pieces.push(piece);
    }
    return response.status === 200 ? ok(Buffer.concat(pieces).toString()) : err(`the response has status ${response.status}`);
  } catch (error) {
    return err(String(error instanceof Error ? (error.cause ?? error) : error));
  }
}
