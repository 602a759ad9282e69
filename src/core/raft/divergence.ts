/**
 * A node has diverged if a majority of the voters computed another state from the same log. Its log
 * and its vote are sound, so it still acknowledges entries and votes. Quarantine would not do: with
 * one of three voters quarantined, the failure of another would leave no quorum.
 *
 * A diverged node differs from others in three ways:
 *
 * - It campaigns an election timeout later, and declines leadership transfers. It must still be
 *   able to win, because the other reachable voters may lack entries that it has.
 * - As the leader it sends no snapshot. That cannot block the cluster: its log is not compacted
 *   past the comparison, and every quorum includes a voter that has reached the comparison. That
 *   voter catches up from the log, and takes over.
 * - It installs a snapshot even if its log has those entries, and keeps the entries after it.
 */
import { append, entriesBetween, restoreLog, termAt } from "./log.ts";
import type { Raft } from "./raft.ts";
import { type SnapshotMeta, toLogIndex } from "./types.ts";

/** The entries after a snapshot are read into memory, and written again in one record. */
const keptBytesMax = 256 * 1024 * 1024;

/** The ticks that this node adds to its election timeout. */
export function campaignDelay(raft: Raft): number {
  return raft.diverged ? raft.options.electionTicks : 0;
}

/**
 * Replaces a diverged state with `snapshot`, in one write that keeps every acknowledged entry. It
 * ignores a snapshot that would move the applied state backwards or is followed by too much.
 */
export function repair(raft: Raft, snapshot: SnapshotMeta): void {
  const { lastIncludedIndex: index, lastIncludedTerm } = snapshot;
  if (index < raft.appliedIndex) return;
  const { commitIndex } = raft;
  const last = raft.log.lastIndex;
  // If the terms differ, the entries after `index` conflict with a committed one.
  const hasMore = index < last && termAt(raft, index) === lastIncludedTerm;
  const kept = hasMore
    ? entriesBetween(raft, { from: toLogIndex(index + 1), to: last, bytesMax: keptBytesMax })
    : [];
  if (hasMore && index + kept.length < last) return;
  restoreLog(raft, snapshot);
  for (const entry of kept) append(raft, entry);
  raft.commitIndex = toLogIndex(Math.max(commitIndex, index));
}
