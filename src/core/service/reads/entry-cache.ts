import type { ChangeBatch } from "../../machine/change.ts";
import type { ConfigEntry } from "../../machine/query.ts";
import { valueBytesOf } from "../../machine/types.ts";

/** Includes the serialized form that the API caches for each entry. */
const bytesMax = 16 * 1024 * 1024;
/** For a larger entry, sending the value costs more than looking it up. */
const entryBytesMax = 64 * 1024;
/**
 * A full cache admits only one in this many new entries. Otherwise a scan over more keys than fit
 * would evict each entry just before its next read.
 */
const admissionInterval = 16;
/** The approximate size of an entry without its value. */
const overheadBytes = 1024;

/**
 * Caches recently read config entries until they change. A hit returns the same object, so the API
 * can cache its JSON too.
 */
export class EntryCache {
  /** In insertion order. */
  readonly #entries = new Map<string, ConfigEntry>();
  #bytes = 0;
  /** Counts the entries offered while the cache was full. */
  #candidates = 0;

  get(key: string): ConfigEntry | undefined {
    return this.#entries.get(key);
  }

  /**
   * `entry` must come from the newest state. An entry with a lease is not cached, because it can
   * expire before a change says so.
   */
  keep(entry: ConfigEntry): void {
    const bytes = bytesOf(entry);
    if (entry.record.leaseId !== null || bytes > entryBytesMax) return;
    if (this.#bytes + bytes > bytesMax && ++this.#candidates % admissionInterval !== 0) return;
    this.#evict(entry.key);
    this.#entries.set(entry.key, entry);
    this.#bytes += bytes;
    // Avoid iterating unless necessary: finding the first key of a Map steps over every deleted key
    // before it.
    if (this.#bytes <= bytesMax) return;
    for (const key of this.#entries.keys()) {
      if (this.#bytes <= bytesMax) return;
      this.#evict(key);
    }
  }

  /** Must receive every change before the resulting state is read. */
  publish(batches: readonly ChangeBatch[]): void {
    if (this.#entries.size === 0) return;
    for (const { changes } of batches) {
      for (const change of changes)
        if (change.kind === "configPut" || change.kind === "configDeleted") this.#evict(change.key);
    }
  }

  stateReplaced(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  #evict(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#bytes -= bytesOf(entry);
  }
}

/** The value, twice as much for its JSON, and the overhead. */
function bytesOf({ record }: ConfigEntry): number {
  return overheadBytes + 3 * valueBytesOf(record);
}
