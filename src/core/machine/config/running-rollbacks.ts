/**
 * Tracks the rollbacks in parts that have begun and not ended. Each part moves the values that it
 * replaces to history, where they would displace the versions that later parts restore. So
 * compaction spares those versions, until the last part or a deadline.
 */
import { toClusterTimeMs } from "../../raft/types.ts";
import type { RollbackPart } from "../command.ts";
import { rollbackPauseMsMax, runningRollbacksMax } from "../limits.ts";
import type { Draft, MetaDraft } from "../state/draft.ts";
import type { Ended, MetaRecord, RunningRollback } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { type Revision, toRevision } from "../types.ts";
import { isOverQuota } from "./history-space.ts";
import { historyHorizon } from "./horizons.ts";
import { isRestorable } from "./rollbacks.ts";

type Target = Pick<RollbackPart, "prefix" | "toRevision">;

/** Begins, extends or ends a rollback. Call it when a part has made the latest revision. */
export function notePart({ tables, meta }: Draft, part: RollbackPart): void {
  const earlier = runningRollback(meta, part);
  const rollbacks = (meta.rollbacks ?? []).filter((one) => one !== earlier);
  if (!part.isLast)
    rollbacks.push({
      prefix: part.prefix,
      toRevision: part.toRevision,
      fromRevision: toRevision(
        Math.max(Math.min(part.fromRevision, meta.revision), earlier?.fromRevision ?? 0),
      ),
      partRevision: meta.revision,
      deadlineMs: toClusterTimeMs(meta.clusterTimeMs + rollbackPauseMsMax),
      isComplete: rollbackHorizon(tables, meta, part) <= part.toRevision,
    });
  setRollbacks(meta, rollbacks.slice(-runningRollbacksMax));
}

export function expireRollbacks(meta: MetaDraft): void {
  const { rollbacks = [], clusterTimeMs } = meta;
  const live = rollbacks.filter(({ deadlineMs }) => deadlineMs > clusterTimeMs);
  setRollbacks(meta, live);
}

function setRollbacks(meta: MetaDraft, rollbacks: readonly RunningRollback[]): void {
  if (rollbacks.length > 0) meta.rollbacks = rollbacks;
  else delete meta.rollbacks;
}

function runningRollback(meta: MetaRecord, target: Target): RunningRollback | undefined {
  return meta.rollbacks?.find(
    (one) => one.prefix === target.prefix && one.toRevision === target.toRevision,
  );
}

/**
 * Whether a running rollback needs a version: the one to restore, the one that records its key's
 * deletion, or one that the latest part ended, from which a retry builds that part again. A
 * requested compaction erases values, so it overrides this.
 *
 * With `withLinks`, the key's versions in between count too. They are the chain that leads to the
 * one to restore, for as long as that is in a chunk.
 */
export function isSpared(meta: MetaRecord, ended: Ended, withLinks: boolean): boolean {
  const { record, endRevision } = ended;
  if (meta.rollbacks === undefined || endRevision <= (meta.compactTo ?? 0)) return false;
  return meta.rollbacks.some((one) => {
    if (endRevision === one.partRevision) return true;
    if (endRevision > one.fromRevision || !existedAt(one, ended)) return false;
    return withLinks || record.modRevision <= one.toRevision || record.ending !== undefined;
  });
}

/**
 * Whether a version that a rollback undoes is dropped for space without becoming a kept row. Among
 * thousands of needed rows, eviction would find it too late.
 */
export function givesWay(meta: MetaRecord, ended: Ended): boolean {
  if (meta.rollbacks === undefined || !isOverQuota(meta) || isSpared(meta, ended, false))
    return false;
  const { rollbacks, packedBytes = 0, cleanedRevision = 0 } = meta;
  const { key, record, endRevision } = ended;
  const mayBeLink = packedBytes > 0 && cleanedRevision < record.modRevision;
  const undoes = (one: RunningRollback) =>
    record.modRevision > one.toRevision &&
    record.modRevision <= one.fromRevision &&
    endRevision > one.fromRevision &&
    covers(one, key);
  return !mayBeLink && rollbacks.some(undoes);
}

function covers({ prefix }: Target, key: string): boolean {
  return key.startsWith(prefix) && isRestorable(prefix, key);
}

/** Whether the version shows that the target of a rollback has its key. */
function existedAt(target: Target, { key, record, endRevision }: Ended): boolean {
  const { toRevision } = target;
  return record.createRevision <= toRevision && toRevision < endRevision && covers(target, key);
}

/** Call it when the last version of a deleted key is dropped. */
export function noteForgotten(meta: MetaDraft, ended: Ended): void {
  if (meta.rollbacks === undefined) return;
  meta.rollbacks = meta.rollbacks.map((one) =>
    existedAt(one, ended) ? { ...one, isComplete: false } : one,
  );
}

/**
 * A rollback to a revision before this one could miss a key. Forgetting the keys that a rollback has
 * itself deleted advances the prefix's horizon, which must not stop that rollback.
 */
export function rollbackHorizon(tables: TableReader, meta: MetaRecord, target: Target): Revision {
  return runningRollback(meta, target)?.isComplete
    ? target.toRevision
    : historyHorizon(tables, meta, { prefix: target.prefix }).revision;
}
