import type { RollbackStep } from "../query.ts";
import { isReserved, stagedRoot } from "../rule-keys.ts";
import { isPurged } from "../types.ts";
import { isSameBytes } from "./key-change.ts";

/** Rules are rolled back only under a reserved prefix. Staged changes never are. */
export function isRestorable(prefix: string, key: string): boolean {
  return !key.startsWith(stagedRoot) && isReserved(key) === isReserved(prefix);
}

/** Whether the rollback of `prefix` writes or deletes a key under it. */
export function isRolledBack(prefix: string, { key, old, current }: RollbackStep): boolean {
  if (!isRestorable(prefix, key)) return false;
  // A key with a lease signals that a client is alive, which a rollback must not change.
  if (
    (old?.leaseId ?? current?.leaseId ?? null) !== null ||
    old?.modRevision === current?.modRevision
  )
    return false;
  if (old === undefined || current === undefined || current.rollout !== undefined) return true;
  // A purged value cannot be compared.
  if (isPurged(old) || isPurged(current)) return true;
  return old.contentType !== current.contentType || !isSameBytes(old.value, current.value);
}
