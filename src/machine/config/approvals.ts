/**
 * This file holds changes to the rule of two principals. Where a policy asks for it, a key changes only in a transaction that also deletes the
 * very same change under `_staged/`, written there by somebody else.
 */
import type { Permissions } from "../caller.ts";
import type { CommandError } from "../command.ts";
import { deletionType, isReserved, stagedRoot } from "../rule-keys.ts";
import type { MetaRecord } from "../state/records.ts";
import { isSameBytes, type KeyChange } from "./key-change.ts";

/** What a policy check needs to know: the policies, and who writes. */
export type Writer = { readonly meta: MetaRecord; readonly rights: Permissions };

/** Why changes that are made together lack an approval, or undefined. */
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

function isApproved({ rights }: Writer, { key, version }: KeyChange, together: readonly KeyChange[]): boolean {
  const staged = together.find((other) => other.key === stagedRoot + key && other.version === undefined)?.previous;
  if (staged === undefined || staged.author === null || rights.principal === null) return false;
  if (staged.author === rights.principal) return false;
  if (staged.contentType === deletionType) return version === undefined;
  // On a lease, the key could be deleted by one principal alone.
  return version?.leaseId === null && version.contentType === staged.contentType && isSameBytes(version.value, staged.value);
}
