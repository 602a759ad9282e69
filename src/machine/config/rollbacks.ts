/**
 * This file says which keys the rollback of a prefix changes.
 */
import { isReserved, stagedRoot } from "../rule-keys.ts";
import type { ConfigRecord } from "../types.ts";
import { isSameBytes } from "./key-change.ts";

/** A key as it was and as it is; undefined where it does not exist. */
type Versions = { readonly key: string; readonly old: ConfigRecord | undefined; readonly present: ConfigRecord | undefined };

/** Whether the rollback of `prefix` writes or deletes a key under it. */
export function isRolledBack(prefix: string, { key, old, present }: Versions): boolean {
  // Rules are rolled back only under a prefix of their own, staged changes never.
  if (key.startsWith(stagedRoot) || isReserved(key) !== isReserved(prefix)) return false;
  // A key on a lease says that somebody is alive, which no rollback changes.
  if ((old?.leaseId ?? present?.leaseId ?? null) !== null || old?.modRevision === present?.modRevision) return false;
  if (old === undefined || present === undefined || present.rollout !== undefined) return true;
  return old.contentType !== present.contentType || !isSameBytes(old.value, present.value);
}
