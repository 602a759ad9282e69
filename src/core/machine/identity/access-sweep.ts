// Carries out the rules of `ended-access.ts`. A cycle visits every wait and, after a deletion, every
// rollout, staged key and lease. Each entry does a limited share, and the leader appends entries until
// the sweep is done. A deleted principal is listed in `meta` for two cycles at most.

import { writeDelete } from "../commands/config-commands.ts";
import { abortRollout } from "../commands/rollout-commands.ts";
import { stagedKeysOf } from "../config/change-request-records.ts";
import { decided } from "../config/change-requests.ts";
import { liveLease } from "../leases/due.ts";
import { endWait } from "../leases/endings.ts";
import { accessSweepWorkMax } from "../limits.ts";
import { grantorsOfWait, permissionsToWait } from "../locks/waiters.ts";
import { stagedRoot } from "../rule-keys.ts";
import { begin, commit, type Draft, valueBytesPerRow } from "../state/draft.ts";
import { keyAfter, lockOfWaiter } from "../state/keys.ts";
import { compareKeys, seekKey } from "../state/tables.ts";
import { type ConfigRecord, valueBytesOf } from "../types.ts";
import { isOrphanedLease, isOrphanedVersion, isStillGranted } from "./ended-access.ts";

/** Visits the first row from `from` on, and returns its key. Undefined if there is none. */
type Stage = (draft: Draft, from: string) => string | undefined;

const stages: readonly Stage[] = [visitWait, visitRollout, visitStagedKey, visitLease];

export function sweepAccess(draft: Draft): void {
  const { meta } = draft;
  const workEnd = draft.work + accessSweepWorkMax;
  while (meta.accessSweep !== undefined && draft.work < workEnd) {
    const sweep = meta.accessSweep;
    // A lost permission ends only waits.
    const visit = sweep.stage === 0 || sweep.covered > 0 ? stages[sweep.stage] : undefined;
    if (visit !== undefined) {
      const key = visit(draft, sweep.from);
      draft.work += 1;
      meta.accessSweep =
        key === undefined
          ? { ...sweep, stage: sweep.stage + 1, from: "" }
          : { ...sweep, from: keyAfter(key) };
    } else if (sweep.isRepeated) {
      const deleted = sweep.deleted.slice(sweep.covered);
      meta.accessSweep = {
        deleted,
        covered: deleted.length,
        isRepeated: false,
        stage: 0,
        from: "",
      };
    } else delete meta.accessSweep;
  }
}

function visitWait(draft: Draft, from: string): string | undefined {
  const { tables, meta } = draft;
  const [row] = tables.range("waiters", { from, limit: 1 });
  if (row === undefined) return undefined;
  const [key, record] = row;
  const lease = liveLease(tables, record.leaseId, meta.clusterTimeMs);
  // Expiry ends the wait of a lease that is due.
  if (lease === undefined) return key;
  const waiter = { name: lockOfWaiter(key), record };
  const required = permissionsToWait(waiter);
  if (
    isOrphanedLease(meta, lease) ||
    !isStillGranted(draft, grantorsOfWait(draft, record), required)
  )
    endWait(draft, { ...waiter, reason: "cancelled" });
  return key;
}

function visitRollout(draft: Draft, from: string): string | undefined {
  const keys = (draft.meta.rollouts ?? []).map(({ key }) => key);
  const key = keys.sort(compareKeys).find((each) => compareKeys(each, from) >= 0);
  if (key !== undefined && readOrphan(draft, key) !== undefined) abortRollout(draft, key);
  return key;
}

/** Withdraws all keys of a change request in one revision, as its proposer would. */
function visitStagedKey(draft: Draft, from: string): string | undefined {
  const key = seekKey(draft.tables, "config", { from: from === "" ? stagedRoot : from });
  if (key?.startsWith(stagedRoot) !== true) return undefined;
  const found = readOrphan(draft, key);
  if (found === undefined) return key;
  const ending = { state: "withdrawn", reason: "its proposer was deleted" } as const;
  const transaction = begin(draft);
  for (const each of new Set([key, ...stagedKeysOf(draft.tables, found)])) {
    const previous = draft.tables.get("config", each);
    if (previous?.modRevision !== found.modRevision) continue;
    const review = decided(draft, previous, ending);
    writeDelete(draft, transaction, { key: each, previous, review });
  }
  commit(draft, transaction);
  return key;
}

function visitLease({ tables, meta }: Draft, from: string): string | undefined {
  const [row] = tables.range("leases", { from, limit: 1 });
  if (row === undefined) return undefined;
  const [key, lease] = row;
  if (lease.orphaned !== true && isOrphanedLease(meta, lease))
    tables.put("leases", key, { ...lease, orphaned: true });
  return key;
}

/** The key's version, if its author has been deleted since. */
function readOrphan(draft: Draft, key: string): ConfigRecord | undefined {
  const version = draft.tables.get("config", key);
  if (version === undefined) return undefined;
  draft.work += valueBytesOf(version) / valueBytesPerRow;
  return isOrphanedVersion(draft.meta, version) ? version : undefined;
}
