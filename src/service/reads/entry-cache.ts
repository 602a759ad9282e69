/**
 * This file keeps entries of config as they were last read, until they change: a key that many clients read costs no look into the state,
 * and the same entry is the same object, so that whoever makes text of it can keep that, too.
 */

import type { ChangeBatch } from "../../machine/change.ts";
import type { ConfigEntry } from "../../machine/query.ts";
import { valueBytesOf } from "../../machine/types.ts";

/** Bytes of all kept entries, with the text that is made of each. */
const bytesMax = 16 * 1024 * 1024;
/** Bytes of one entry: of a larger one the value costs more than the look. */
const entryBytesMax = 64 * 1024;
/**
 * While there is no room, one newcomer in so many takes the place of the oldest entry. If all did, a walk over more keys than fit would push
 * each out just before it is asked for again.
 */
const newcomersForAPlace = 16;
/** Bytes for the parts of an entry besides its value, and for the objects around them. */
const overheadBytes = 1024;

/** The entries of one node that were read lately, as they are now. */
export class EntryCache {
  /** The oldest first. */
  readonly #entries = new Map<string, ConfigEntry>();
  #bytes = 0;
  /** Since the store was full first. */
  #newcomers = 0;

  /** The present entry of `key`; undefined when it is not known here, which says nothing about the state. */
  get(key: string): ConfigEntry | undefined {
    return this.#entries.get(key);
  }

  /** Keeps an entry that was just read from the newest state. One that hangs on a lease is not kept: it may end without a change. */
  keep(entry: ConfigEntry): void {
    const bytes = bytesOf(entry);
    if (entry.record.leaseId !== null || bytes > entryBytesMax) return;
    if (this.#bytes + bytes > bytesMax && ++this.#newcomers % newcomersForAPlace !== 0) return;
    this.#forget(entry.key);
    this.#entries.set(entry.key, entry);
    this.#bytes += bytes;
    // To find the first key of a Map takes a step for each one that was deleted before it.
    if (this.#bytes <= bytesMax) return;
    for (const key of this.#entries.keys()) {
      if (this.#bytes <= bytesMax) return;
      this.#forget(key);
    }
  }

  /** To be called with all changes, before anything is read from the state that they led to. */
  publish(batches: readonly ChangeBatch[]): void {
    if (this.#entries.size === 0) return;
    for (const { changes } of batches) {
      for (const change of changes) if (change.kind === "configPut" || change.kind === "configDeleted") this.#forget(change.key);
    }
  }

  /** Another state took the place of this one. */
  stateReplaced(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  #forget(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#bytes -= bytesOf(entry);
  }
}

/** The value, twice as much for its text, and the rest. */
function bytesOf({ record }: ConfigEntry): number {
  return overheadBytes + 3 * valueBytesOf(record);
}
