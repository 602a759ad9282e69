import { setTimeout as delay } from "node:timers/promises";
import { backoffMs } from "../../core/base/backoff.ts";

/** A flat set of files: a directory, or a prefix in a bucket. Names have no slash. */
export type Location = {
  /** The path or `s3://` URL, without a trailing slash. */
  readonly url: string;
  /**
   * The files whose names start with `prefix`. An empty result means that there are none: every
   * failure rejects. A file that is removed meanwhile may be listed with 0 bytes.
   */
  list(prefix: string): Promise<readonly { readonly name: string; readonly bytes: number }[]>;
  read(name: string): AsyncIterable<Uint8Array>;
  /** Resolves when the file is durable. After a failure, an incomplete file may remain. */
  write(name: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void>;
  /**
   * Succeeds if the file does not exist. Rejects with FileRetained if it may not be deleted yet.
   */
  remove(name: string): Promise<void>;
};

/** A location cannot be used now, and a later attempt with the same settings can succeed. */
export class LocationUnavailable extends Error {
  override readonly name = "LocationUnavailable";
  /** Access was denied. That may be intended, or a new policy may not have propagated yet. */
  readonly isDenied: boolean;

  constructor(message: string, { isDenied = false } = {}) {
    super(message);
    this.isDenied = isDenied;
  }
}

/** A bucket's retention policy forbids deleting or replacing the file for now. */
export class FileRetained extends Error {
  override readonly name = "FileRetained";
}

/** Runs `action` until it no longer rejects with LocationUnavailable, or the signal aborts. */
export async function whenAvailable<T>(
  action: () => Promise<T>,
  {
    signal,
    onWaiting,
  }: { readonly signal: AbortSignal; readonly onWaiting: (why: string) => void },
): Promise<T> {
  for (let retry = 0; ; retry++) {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof LocationUnavailable) || signal.aborted) throw error;
      onWaiting(error.message);
    }
    await delay(backoffMs(retry, 500, 30_000), undefined, { signal });
  }
}
