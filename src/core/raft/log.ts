/**
 * Raft's view of the log: the durable entries, followed by an unstable suffix that stays in memory
 * until a `persisted` input confirms it.
 */
import { assert, at, violated } from "../base/assert.ts";
import { durableLog, type Raft } from "./raft.ts";
import {
  type ClusterTimeMs,
  type Entry,
  entryBytes,
  type LogIndex,
  type Membership,
  type SnapshotMeta,
  type Term,
  toLogIndex,
} from "./types.ts";

/** The term at `index`; undefined below the base and beyond the last index. */
export function termAt(raft: Raft, index: LogIndex): Term | undefined {
  const { base, unstable, durableIndex, newest } = raft.log;
  if (index === base.lastIncludedIndex) return base.lastIncludedTerm;
  if (index < base.lastIncludedIndex) return undefined;
  if (index === newest?.index) return newest.term;
  if (index > durableIndex) return unstable[index - durableIndex - 1]?.term;
  return raft.disk.term(index);
}

/** The term of the entry at `lastIndex`, or of the base. */
export function lastTerm(raft: Raft): Term {
  const term = termAt(raft, raft.log.lastIndex);
  if (term === undefined) violated(`no term at the last index ${raft.log.lastIndex}`);
  return term;
}

/**
 * Whether an entry of the current term is committed. Until then, a leader's commit index may be
 * lower than that of an earlier leader.
 */
export function hasCommittedInTerm(raft: Raft): boolean {
  return termAt(raft, raft.commitIndex) === raft.currentTerm;
}

/** The cluster time (ms) of the last entry, or of the base. */
export function lastClusterTimeMs(raft: Raft): ClusterTimeMs {
  return clusterTimeAt(raft, raft.log.lastIndex);
}

/** The cluster time at `index`, which must be in the log or be its base. */
export function clusterTimeAt(raft: Raft, index: LogIndex): ClusterTimeMs {
  if (index === raft.log.base.lastIncludedIndex) return raft.log.base.clusterTimeMs;
  if (index === raft.log.newest?.index) return raft.log.newest.clusterTimeMs;
  return at(entriesBetween(raft, { from: index, to: index, bytesMax: 1 }), 0).clusterTimeMs;
}

/**
 * Returns entries `from` to `to` inclusive, stopping after the entry that reaches `bytesMax`.
 * Always returns at least one.
 */
export function entriesBetween(
  raft: Raft,
  range: { readonly from: LogIndex; readonly to: LogIndex; readonly bytesMax: number },
): readonly Entry[] {
  const { from, to, bytesMax } = range;
  const { base, unstable, durableIndex, lastIndex, newest } = raft.log;
  if (from <= base.lastIncludedIndex || from > to || to > lastIndex)
    violated(`entries ${from} to ${to} are not all in the log`);
  if (from === newest?.index) return [newest];
  if (to <= durableIndex) return raft.disk.entries(range);

  const entries: Entry[] = [];
  let bytes = 0;
  if (from <= durableIndex) {
    for (const entry of raft.disk.entries({ from, to: durableIndex, bytesMax })) {
      entries.push(entry);
      bytes += entryBytes(entry);
    }
    if (bytes >= bytesMax || from + entries.length <= durableIndex) return entries;
  }
  for (
    let index = from + entries.length;
    index <= to && (entries.length === 0 || bytes < bytesMax);
    index++
  ) {
    const entry = at(unstable, index - durableIndex - 1);
    entries.push(entry);
    bytes += entryBytes(entry);
  }
  return entries;
}

/** Appends an entry, which is persisted at the end of the step. */
export function append(raft: Raft, entry: Entry): void {
  if (entry.index !== raft.log.lastIndex + 1)
    violated(`entry ${entry.index} does not follow ${raft.log.lastIndex}`);
  raft.log.unstable.push(entry);
  raft.log.lastIndex = entry.index;
  raft.log.newest = entry;
  raft.log.unsentFrom ??= entry.index;
  if (entry.payload.kind === "membership") {
    const { membership } = entry.payload;
    raft.memberships = Object.freeze([...raft.memberships, { index: entry.index, membership }]);
    raft.effects.push({ kind: "membershipChanged", membership });
  }
}

/** Removes the entries from `from` on, which conflict with the leader's. None may be committed. */
export function truncate(raft: Raft, from: LogIndex): void {
  assert(
    from > raft.commitIndex,
    `truncation at ${from} would lose committed entries up to ${raft.commitIndex}`,
  );
  const { log } = raft;
  log.lastIndex = toLogIndex(from - 1);
  log.newest = undefined;
  if (log.durableIndex > log.lastIndex) log.durableIndex = log.lastIndex;
  log.unstable.length = log.lastIndex - log.durableIndex;
  if (log.unsentFrom !== undefined && log.unsentFrom >= from) log.unsentFrom = undefined;
  // An in-flight write may carry the old entries. It must not mark the new ones as durable.
  for (const pending of raft.persistPending) {
    if (pending.lastIndex >= from) pending.lastIndex = log.lastIndex;
  }
  rollBackMemberships(raft, from);
}

/**
 * Returns the highest index at which the two logs may match: the last one <= `index` whose term is
 * <= `term` (§5.3 of the paper). Terms never decrease along a log, so this is a binary search.
 * After a long partition, thousands of entries may conflict.
 */
export function agreeIndex(raft: Raft, index: LogIndex, term: Term): LogIndex {
  // Everything up to the base is committed, so it matches.
  let agree = Math.min(index, raft.log.base.lastIncludedIndex);
  let conflict = Math.min(index, raft.log.lastIndex) + 1;
  while (agree + 1 < conflict) {
    const middle = toLogIndex(Math.floor((agree + conflict) / 2));
    const own = termAt(raft, middle);
    assert(own !== undefined, `no term at ${middle}, between ${agree} and ${conflict}`);
    if (own <= term) agree = middle;
    else conflict = middle;
  }
  return toLogIndex(agree);
}

/** Returns the snapshot metadata for `index`, which must be applied and not below the base. */
export function snapshotMetaAt(raft: Raft, index: LogIndex): SnapshotMeta {
  if (index === raft.log.base.lastIncludedIndex) return raft.log.base;
  // Compare with `applyingIndex`: the driver may have applied entries before it reports `applied`.
  assert(
    index <= raft.applyingIndex,
    `no state exists for ${index}: ${raft.applyingIndex} were handed out to be applied`,
  );
  const entry = at(entriesBetween(raft, { from: index, to: index, bytesMax: 1 }), 0);
  return {
    lastIncludedIndex: index,
    lastIncludedTerm: entry.term,
    clusterTimeMs: entry.clusterTimeMs,
    membership: membershipAt(raft, index),
  };
}

/** Compacts the log up to `base`. The state machine must be durable up to that index. */
export function compact(raft: Raft, base: SnapshotMeta): void {
  assert(
    base.lastIncludedIndex <= raft.applyingIndex,
    `cannot compact to ${base.lastIncludedIndex}: only ${raft.applyingIndex} were handed out to be applied`,
  );
  if (base.lastIncludedIndex <= raft.log.base.lastIncludedIndex) return;
  assert(
    base.lastIncludedIndex <= raft.log.durableIndex,
    `cannot compact to ${base.lastIncludedIndex}: not durable here yet`,
  );
  raft.log.base = base;
  raft.memberships = Object.freeze([
    { index: base.lastIncludedIndex, membership: base.membership },
    ...raft.memberships.filter((at) => at.index > base.lastIncludedIndex),
  ]);
}

/** Replaces the log with an empty one that starts after `base`. */
export function restoreLog(raft: Raft, base: SnapshotMeta): void {
  raft.log = durableLog(base, base.lastIncludedIndex);
  raft.memberships = Object.freeze([
    { index: base.lastIncludedIndex, membership: base.membership },
  ]);
  // The snapshot supersedes in-flight writes, so they must not mark any later entry as durable.
  for (const pending of raft.persistPending) pending.lastIndex = base.lastIncludedIndex;
  raft.commitIndex = base.lastIncludedIndex;
  raft.applyingIndex = base.lastIncludedIndex;
  raft.appliedIndex = base.lastIncludedIndex;
  raft.effects.push({ kind: "membershipChanged", membership: base.membership });
}

function membershipAt(raft: Raft, index: LogIndex): Membership {
  let found: Membership | undefined;
  for (const candidate of raft.memberships)
    if (candidate.index <= index) found = candidate.membership;
  assert(found !== undefined, `no membership is known at ${index}`);
  return found;
}

function rollBackMemberships(raft: Raft, from: LogIndex): void {
  const kept = raft.memberships.filter((candidate) => candidate.index < from);
  if (kept.length === raft.memberships.length) return;
  raft.memberships = Object.freeze(kept);
  raft.effects.push({
    kind: "membershipChanged",
    membership: at(kept, kept.length - 1).membership,
  });
}
