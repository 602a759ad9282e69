import { createLocalJWKSet, type JSONWebKeySet, type JWTVerifyGetKey } from "jose";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { readText } from "../../system/files.ts";
import { TimeLimit } from "../../system/time-limit.ts";
import { download, readSecret } from "./provider-client.ts";

/** Finds the key for the header of a token. */
export type KeySet = JWTVerifyGetKey;

export type KeySource = {
  /** A new object whenever the keys change. Undefined until the first keys are loaded. */
  readonly current: KeySet | undefined;
  /**
   * Call when a token names an unknown key. Resolves when `current` is as fresh as a request can
   * wait for, with false if the key may be newer than `current`. Never rejects.
   */
  readonly refresh?: (keyId: string) => Promise<boolean>;
};

/** Parses a JWK Set (RFC 7517). The error never quotes the text. */
export function parseKeySet(text: string): Result<KeySet, string> {
  try {
    // `createLocalJWKSet` checks the shape.
    const document = JSON.parse(text) as JSONWebKeySet;
    const keys = createLocalJWKSet(document);
    return document.keys.some((key) => "d" in key || "k" in key)
      ? err("it contains a private key: list public keys only")
      : ok(keys);
  } catch {
    return err('it is not a JWK Set: {"keys": [...]}');
  }
}

/** Where the keys come from. */
export type KeyOrigin = {
  readonly fetch: () => Promise<string>;
  /**
   * The regular interval between fetches, and the minimum interval however many tokens name unknown
   * keys.
   */
  readonly intervalMs: number;
  readonly intervalMsMin: number;
};

export type FetchOptions = {
  readonly origin: KeyOrigin;
  /** A monotonic clock. */
  readonly nowMs: () => number;
  /** Not called again while the reason stays the same. */
  readonly onFailed: (why: string) => void;
  readonly onReplaced?: () => void;
};

/** How long a request waits for a fetch. The fetch continues, for the request's retry. */
const waitMs = 2_000;
const unknownKeysMax = 1024;

/**
 * Caches a JWK Set. While its origin is down, the last keys stay in use, so that an outage does not
 * cost every holder its lock. jose's `createRemoteJWKSet` would fail instead.
 */
export class FetchedKeys implements KeySource {
  readonly #options: FetchOptions;
  readonly #timer: NodeJS.Timeout;
  #loaded: { readonly text: string; readonly keys: KeySet } | undefined;
  #fetching: Promise<void> | undefined;
  #fetchedAtMs = Number.NEGATIVE_INFINITY;
  #failure: string | undefined;
  /**
   * Fetches are numbered from 1. These are the last that started, and the last that brought keys.
   */
  #started = 0;
  #succeeded = 0;
  /** The last fetch that had started when a token first named each unknown key. */
  readonly #unknownKeys = new Map<string, number>();
  /** The IDs of all keys that were ever loaded. One that is missing now was withdrawn. */
  readonly #published = new Set<string>();

  /**
   * Without `text` it starts the first fetch and does not wait for it, so that a node can start
   * while its provider is down.
   */
  constructor(options: FetchOptions, text?: string) {
    this.#options = options;
    this.#timer = setInterval(() => void this.reload(), options.origin.intervalMs).unref();
    if (text === undefined) void this.reload();
    else this.#load(text);
  }

  get current(): KeySet | undefined {
    return this.#loaded?.keys;
  }

  async refresh(keyId: string): Promise<boolean> {
    const id = keyId.slice(0, 256);
    const firstSeenAfter = this.#unknownKeys.get(id) ?? this.#started;
    if (this.#unknownKeys.size >= unknownKeysMax) this.#unknownKeys.clear();
    this.#unknownKeys.set(id, firstSeenAfter);

    const { nowMs, origin } = this.#options;
    const isConclusive = () => this.#succeeded > firstSeenAfter;
    const fetchIfAllowed = async () => {
      const running = this.#fetching;
      await running;
      // A fetch that was already in flight may have missed the key.
      if (
        (running === undefined || !isConclusive()) &&
        nowMs() - this.#fetchedAtMs >= origin.intervalMsMin
      )
        await this.reload();
    };
    await new Promise<void>((resolve) => {
      const limit = new TimeLimit(waitMs, resolve);
      void fetchIfAllowed()
        .then(resolve)
        .then(() => limit.cancel());
    });
    return isConclusive() || this.#published.has(keyId);
  }

  /** Fetches now, or joins the fetch in flight. Never rejects. */
  reload(): Promise<void> {
    this.#fetching ??= this.#fetch();
    return this.#fetching;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #fetch(): Promise<void> {
    const { origin, nowMs, onFailed, onReplaced } = this.#options;
    const before = this.#loaded;
    this.#started++;
    const loaded = await origin.fetch().then(
      (text) => this.#load(text),
      (error: unknown) => err(messageOf(error)),
    );
    this.#fetching = undefined;
    this.#fetchedAtMs = nowMs();
    if (loaded.ok) this.#succeeded = this.#started;
    else if (loaded.error !== this.#failure) onFailed(loaded.error);
    this.#failure = loaded.ok ? undefined : loaded.error;
    if (before !== undefined && before !== this.#loaded) onReplaced?.();
  }

  #load(text: string): Result<null, string> {
    if (text === this.#loaded?.text) return ok(null);
    const keys = parseKeySet(text);
    if (!keys.ok) return keys;
    this.#loaded = { text, keys: keys.value };
    for (const { kid } of (
      JSON.parse(text) as { readonly keys: readonly { readonly kid?: string }[] }
    ).keys)
      this.#published.add(kid ?? "");
    return ok(null);
  }
}

export function fileOrigin(path: string): KeyOrigin {
  return { fetch: () => readText(path), intervalMs: 5_000, intervalMsMin: 0 };
}

/** The files are read for each fetch, because Kubernetes replaces a pod's token every hour. */
export function urlOrigin(url: string, { keysTokenFile = "", keysCaFile = "" } = {}): KeyOrigin {
  const fetch = async (): Promise<string> =>
    download(url, {
      ...(keysTokenFile !== "" && {
        headers: { authorization: `Bearer ${await readSecret(keysTokenFile)}` },
      }),
      ...(keysCaFile !== "" && { tls: { ca: await readText(keysCaFile) } }),
    });
  return { fetch, intervalMs: 300_000, intervalMsMin: 5_000 };
}
