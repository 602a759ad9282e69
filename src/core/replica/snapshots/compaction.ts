import { at } from "../../base/assert.ts";
import type { MemberProgress, RaftStatus } from "../../raft/index.ts";
import { type Entry, entryBytes, type LogIndex, toLogIndex } from "../../raft/types.ts";

/** Sizes are measured by `entryBytes`. */
export type CompactionLimits = {
  /** With more checkpointed entries than this, the log is compacted to `logEntriesKept`. */
  readonly logEntriesMax: number;
  readonly logEntriesKept: number;
  /** With more bytes of applied entries than this, the log is compacted to half of it. */
  readonly logBytesMax: number;
  /** Above this size, the log is compacted even if a follower still needs it. */
  readonly logBytesCeiling: number;
};

export type FollowerProgress = Pick<
  MemberProgress,
  "id" | "recentActive" | "matchIndex" | "nextIndex" | "flow"
>;

export type CompactedCore = {
  readonly status: Pick<RaftStatus, "id" | "appliedIndex" | "baseIndex">;
  progress(): readonly FollowerProgress[];
};

/**
 * While a follower needs old entries, the log may grow to this multiple of its limits. Otherwise a
 * follower that has just installed a large snapshot would find the following entries gone, and
 * would need another snapshot, forever.
 */
const overgrowthFactor = 10;

/**
 * Returns the index up to which to compact the log now, if any. `sending` has the last index of
 * each snapshot in flight.
 */
export function compactionIndex(
  raft: CompactedCore,
  limits: CompactionLimits,
  state: {
    readonly compactableIndex: LogIndex;
    readonly size: LogSize;
    readonly sending: Iterable<LogIndex>;
  },
): LogIndex | undefined {
  const { compactableIndex, size, sending } = state;
  const { logEntriesMax, logEntriesKept, logBytesMax, logBytesCeiling } = limits;
  const { baseIndex: first, appliedIndex } = raft.status;
  const entries = compactableIndex - first;
  const bytes = size.bytesAfter(first);
  if (entries <= logEntriesMax && bytes <= logBytesMax) return undefined;
  const byEntries = entries > logEntriesMax ? compactableIndex - logEntriesKept : 0;
  const byBytes = bytes > logBytesMax ? size.indexBefore(logBytesMax / 2) : 0;
  // The core may not have been notified of the latest apply yet.
  const wanted = Math.min(Math.max(byEntries, byBytes), compactableIndex, appliedIndex);
  const canWait =
    entries <= overgrowthFactor * logEntriesMax &&
    bytes <= Math.min(overgrowthFactor * logBytesMax, logBytesCeiling);
  const target = canWait ? Math.min(wanted, ...sending, ...neededByFollowers(raft)) : wanted;
  // Do not trail a follower that is catching up with many small compactions.
  return target - first < Math.max(1, (wanted - first) / 4) ? undefined : toLogIndex(target);
}

/**
 * Yields the last entry that is no longer needed by each active follower that can still be served
 * from the log.
 */
function* neededByFollowers(raft: CompactedCore): Iterable<LogIndex> {
  const { id: self, baseIndex } = raft.status;
  for (const { id, recentActive, flow, matchIndex, nextIndex } of raft.progress()) {
    if (id === self || !recentActive || flow === "snapshot") continue;
    const last = flow === "replicate" ? matchIndex : toLogIndex(nextIndex - 1);
    if (last >= baseIndex) yield last;
  }
}

/** The granularity at which sizes are tracked. */
const markBytes = 256 * 1024;

/** Tracks the cumulative size of the applied entries by index. */
export class LogSize {
  /** `bytes` is the total size of the entries up to `index`. Both increase along the array. */
  #marks: { index: LogIndex; bytes: number }[] = [];
  #total = 0;
  readonly #stored: { index: LogIndex; bytes: number } | undefined;

  /**
   * `stored` describes the log at startup, which is tracked as a single block that ends at `index`.
   */
  constructor(
    stored: { readonly index: LogIndex; readonly bytes: number } = {
      index: toLogIndex(0),
      bytes: 0,
    },
  ) {
    if (stored.bytes === 0) return;
    this.#total = stored.bytes;
    this.#stored = { ...stored };
    this.#marks.push(this.#stored);
  }

  /** Call with the applied entries, in order. */
  add(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const last = this.#marks.at(-1);
      const before = this.#marks.at(-2)?.bytes ?? 0;
      this.#total += entryBytes(entry);
      if (last !== undefined && last !== this.#stored && this.#total - before <= markBytes) {
        last.index = entry.index;
        last.bytes = this.#total;
      } else {
        this.#marks.push({ index: entry.index, bytes: this.#total });
      }
    }
  }

  /**
   * The size of the entries after `index`, to within `markBytes`. `index` must be the log's base,
   * because older marks are dropped.
   */
  bytesAfter(index: LogIndex): number {
    let passed = 0;
    while (passed < this.#marks.length && at(this.#marks, passed).index <= index) passed++;
    // Keep the last of them as the origin.
    if (passed > 1) this.#marks.splice(0, passed - 1);
    return this.#total - (passed === 0 ? 0 : at(this.#marks, 0).bytes);
  }

  /** The first index that is followed by at most `bytes`, or 0 if there is none. */
  indexBefore(bytes: number): LogIndex {
    return this.#marks.find((mark) => this.#total - mark.bytes <= bytes)?.index ?? toLogIndex(0);
  }
}
