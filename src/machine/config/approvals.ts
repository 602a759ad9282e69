/**
 * Two-person approval. Where a policy requires it, a key changes only in a transaction that also deletes the identical change
 * under `_staged/`, written by a different principal.
 */
import type { Permissions } from "../caller.ts";
import type { CommandError } from "../command.ts";
import { deletionType, isReserved, stagedRoot } from "../rule-keys.ts";
import type { MetaRecord } from "../state/records.ts";
import { isSameBytes, type KeyChange } from "./key-change.ts";

/** The input of a policy check: the policies, and the writer's permissions. */
export type Writer = { readonly meta: MetaRecord; readonly granted: Permissions };

/** Returns an error if one of the changes of a command lacks a required approval. */
export function approvalError(draft: Writer, changes: readonly KeyChange[]): CommandError | undefined {
  const { policies } = draft.meta;
  if (policies === undefined) return undefined;
  for (const change of changes) {
    const asking = policies.find(({ prefix, policy }) => policy.approvalRequired === true && change.key.startsWith(prefix));
    if (asking === undefined || isReserved(change.key) || isApproved(draft, change, changes)) continue;
    return { kind: "approvalRequired", prefix: asking.prefix };
  }
  return undefined;
}

function isApproved({ granted }: Writer, { key, version }: KeyChange, together: readonly KeyChange[]): boolean {
  const staged = together.find((other) => other.key === stagedRoot + key && other.version === undefined)?.previous;
  if (staged === undefined || staged.author === null || granted.principal === null) return false;
  if (staged.author === granted.principal) return false;
  if (staged.contentType === deletionType) return version === undefined;
  // With a lease, one principal alone could delete the key.
  return version?.leaseId === null && version.contentType === staged.contentType && isSameBytes(version.value, staged.value);
}
