import { isReserved, stagedRoot } from "../rule-keys.ts";
import type { ConfigRecord } from "../types.ts";
import { isSameBytes } from "./key-change.ts";

/** A key's old and current versions, each undefined if the key does not exist. */
type Versions = { readonly key: string; readonly old: ConfigRecord | undefined; readonly present: ConfigRecord | undefined };

/** Whether the rollback of `prefix` writes or deletes a key under it. */
export function isRolledBack(prefix: string, { key, old, present }: Versions): boolean {
  // Rules are rolled back only under a reserved prefix. Staged changes never are.
  if (key.startsWith(stagedRoot) || isReserved(key) !== isReserved(prefix)) return false;
  // A key with a lease signals that a client is alive, which a rollback must not change.
  if ((old?.leaseId ?? present?.leaseId ?? null) !== null || old?.modRevision === present?.modRevision) return false;
  if (old === undefined || present === undefined || present.rollout !== undefined) return true;
  return old.contentType !== present.contentType || !isSameBytes(old.value, present.value);
}
