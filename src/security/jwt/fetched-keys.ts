import { err, ok, type Result } from "../../base/result.ts";
import { type KeySet, type KeySource, parseKeySet } from "./key-set.ts";

/** The regular interval between fetches, and the minimum interval however many tokens name unknown keys. */
const intervalMs = 300_000;
const intervalMsMin = 5_000;
const timeoutMs = 2_000;
const bytesMax = 256 * 1024;

/** `nowMs` is a monotonic clock. */
export type FetchOptions = { readonly url: string; readonly nowMs: () => number; readonly onFailed: (why: string) => void };

/**
 * Caches the JWK Set at a URL. While the provider is down, the last keys stay in use, so that its outage does not cost every
 * holder its lock. jose's `createRemoteJWKSet` would fail instead.
 */
export class FetchedKeys implements KeySource {
  readonly #options: FetchOptions;
  readonly #timer = setInterval(() => void this.reload(), intervalMs).unref();
  #loaded: { readonly text: string; readonly keys: KeySet } | undefined;
  #fetching: Promise<void> | undefined;
  #fetchedAtMs = Number.NEGATIVE_INFINITY;

  private constructor(options: FetchOptions) {
    this.#options = options;
  }

  /** Does not wait for the first fetch, so that a node can start while its provider is down. */
  static open(options: FetchOptions): FetchedKeys {
    const keys = new FetchedKeys(options);
    void keys.reload();
    return keys;
  }

  get current(): KeySet | undefined {
    return this.#loaded?.keys;
  }

  async refresh(): Promise<void> {
    await (this.#options.nowMs() - this.#fetchedAtMs < intervalMsMin ? this.#fetching : this.reload());
  }

  /** Fetches now, or joins the fetch in flight. Never rejects. */
  reload(): Promise<void> {
    this.#fetching ??= fetchText(this.#options.url).then((text) => {
      this.#fetching = undefined;
      this.#fetchedAtMs = this.#options.nowMs();
      if (text.ok) this.#load(text.value);
      else this.#options.onFailed(text.error);
    });
    return this.#fetching;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #load(text: string): void {
    if (text === this.#loaded?.text) return;
    const keys = parseKeySet(text);
    if (keys.ok) this.#loaded = { text, keys: keys.value };
    else this.#options.onFailed(keys.error);
  }
}

async function fetchText(url: string): Promise<Result<string, string>> {
  try {
    // A redirect could lead from https to http.
    const response = await fetch(url, { redirect: "manual", signal: AbortSignal.timeout(timeoutMs) });
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of response.body ?? []) {
      bytes += chunk.byteLength;
      if (bytes > bytesMax) return err(`the response is larger than ${bytesMax} bytes`);
      chunks.push(chunk);
    }
    return response.status === 200 ? ok(Buffer.concat(chunks).toString()) : err(`the response has status ${response.status}`);
  } catch (error) {
    return err(String(error instanceof Error ? (error.cause ?? error) : error));
  }
}
