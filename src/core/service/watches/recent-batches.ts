import { at, unreachable } from "../../base/assert.ts";
import type { Change, ChangeBatch } from "../../machine/change.ts";
import { deletionNoteBytes } from "../../machine/state/usage.ts";
import { memoryBytesOf, type Revision } from "../../machine/types.ts";

/**
 * Keeps the newest change batches in memory, so that a watch that keeps up never reads from disk.
 */
export class RecentBatches {
  readonly #batchesMax: number;
  readonly #bytesMax: number;
  /** Consecutive revisions, oldest first. */
  #batches: ChangeBatch[] = [];
  #bytes = 0;

  constructor(options: { readonly recentBatchesMax: number; readonly recentBytesMax: number }) {
    this.#batchesMax = options.recentBatchesMax;
    this.#bytesMax = options.recentBytesMax;
  }

  /** `batch` must have the next revision. */
  add(batch: ChangeBatch): void {
    this.#batches.push(batch);
    this.#bytes += batchBytes(batch);
    // Drop half at a time, because each removal from the front copies the array.
    if (this.#batches.length <= this.#batchesMax && this.#bytes <= this.#bytesMax) return;
    this.#batches = this.#batches.slice(Math.ceil(this.#batches.length / 2));
    this.#bytes = this.#batches.reduce((sum, kept) => sum + batchBytes(kept), 0);
  }

  clear(): void {
    this.#batches = [];
    this.#bytes = 0;
  }

  /** Whether every batch after revision `after` is in memory. */
  reachBackTo(after: Revision): boolean {
    const first = this.#batches[0];
    return first !== undefined && after + 1 >= first.revision;
  }

  /**
   * Returns the batches after revision `after`, up to the limits, or undefined if the first has
   * been dropped.
   */
  after(
    after: Revision,
    limits: { readonly batchesMax: number; readonly bytesMax: number },
  ): readonly ChangeBatch[] | undefined {
    const first = this.#batches[0];
    if (first === undefined || !this.reachBackTo(after)) return undefined;
    const found: ChangeBatch[] = [];
    let bytes = 0;
    for (let i = after + 1 - first.revision; i < this.#batches.length; i++) {
      if (found.length >= limits.batchesMax || bytes >= limits.bytesMax) break;
      const batch = at(this.#batches, i);
      found.push(batch);
      bytes += batchBytes(batch);
    }
    return found;
  }
}

/** The approximate size of a change without its value, name and comment. */
const changeBytes = 256;

/**
 * The approximate size of a batch. Names and comments are included, because they can be longer than
 * the value.
 */
export function batchBytes(batch: ChangeBatch): number {
  let bytes = 0;
  for (const change of batch.changes) bytes += bytesOfChange(change);
  return bytes;
}

export function bytesOfChange(change: Change): number {
  const previous = "previous" in change && change.previous !== "omitted" ? change.previous : null;
  return (
    changeBytes +
    variableBytes(change) +
    (previous === null ? 0 : changeBytes + memoryBytesOf(previous))
  );
}

function variableBytes(change: Change): number {
  switch (change.kind) {
    case "configPut":
      return change.key.length + memoryBytesOf(change.record);
    case "configDeleted":
      return change.key.length + deletionNoteBytes(change);
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
      return change.name.length;
    case "leaseGranted":
    case "leaseEnded":
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return 0;
    default:
      return unreachable(change);
  }
}
