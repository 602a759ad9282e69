// Two-person approval. A proposed change is the value of `_staged/KEY`, and a change request is the
// staged keys of one revision. Where a policy requires it, a key changes only in a revision that
// also deletes the identical staged change, written by a different principal.

import { authorOf, type Permissions, principalOf } from "../caller.ts";
import type { CommandError } from "../command.ts";
import { isOrphanedVersion } from "../identity/ended-access.ts";
import { movedKeysNamedMax } from "../limits.ts";
import { allowedMetadata } from "../metadata.ts";
import { deletionType, governs, stagedRoot } from "../rule-keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { ConfigRecord, Review } from "../types.ts";
import { changeRequestsSinceVersion } from "../versions.ts";
import { isSameBytes, type KeyChange } from "./key-change.ts";

/** The input of a policy check: the policies, and the writer's permissions. */
export type Writer = { readonly meta: MetaRecord; readonly granted: Permissions };

/** A staged change, and the current version of the key that it would change. */
export type Target = {
  readonly key: string;
  readonly staged: ConfigRecord;
  readonly current: ConfigRecord | undefined;
};

/** Returns an error if one of the changes of a command lacks a required approval. */
export function approvalError(
  draft: Writer,
  changes: readonly KeyChange[],
): CommandError | undefined {
  const { policies } = draft.meta;
  if (policies === undefined) return undefined;
  for (const change of changes) {
    const requiring = policies.find(
      ({ prefix, policy }) =>
        policy.approvalRequired === true && governs("approval", prefix, change.key),
    );
    if (requiring === undefined || isApproved(change.review)) continue;
    if (change.override !== undefined) continue;
    return { kind: "approvalRequired", prefix: requiring.prefix };
  }
  return undefined;
}

function isApproved(review: Review | undefined): boolean {
  if (review?.state !== "approved" || review.proposer === null || review.decidedBy === null)
    return false;
  return principalOf(review.proposer) !== principalOf(review.decidedBy);
}

/** The review of a staged version. A version that a plain write staged is a request of its own. */
export function reviewOf({ metadata, modRevision, author, comment }: ConfigRecord): Review {
  return (
    metadata?.review ?? {
      id: modRevision,
      state: "proposed",
      size: 1,
      proposer: author,
      comment,
      decidedBy: null,
      reason: null,
    }
  );
}

/** The review with which the writer ends a staged version. */
export function decided(
  { granted }: Writer,
  staged: ConfigRecord,
  { state, reason }: Pick<Review, "state" | "reason">,
): Review {
  const { rollout: _, ...review } = reviewOf(staged);
  return { ...review, state, decidedBy: authorOf(granted), reason };
}

/** Whether a staged change is more than its value: it has other changes with it, or a rollout. */
function needsWholeChangeRequest(staged: ConfigRecord): boolean {
  const { size, rollout } = reviewOf(staged);
  return size > 1 || rollout !== undefined;
}

/** The change as a step of `review`, which its version or its deletion then records. */
export function reviewed<Change extends KeyChange>(
  { meta }: Writer,
  change: Change,
  review: Review,
): Change {
  if (change.version === undefined) return { ...change, review };
  const metadata = allowedMetadata(meta, { review });
  return { ...change, review, version: { ...change.version, metadata } };
}

/** The error for an approval that would overwrite changes to these keys. */
export function keysMoved(moved: readonly { readonly key: string }[]): CommandError {
  const keys = moved.slice(0, movedKeysNamedMax).map(({ key }) => key);
  return { kind: "keysMoved", keys, count: moved.length };
}

/**
 * Marks as approved each change of a command that also deletes the identical staged change, if
 * `accepts` agrees.
 */
export function withApprovals<Change extends KeyChange>(
  writer: Writer,
  changes: readonly Change[],
  accepts: (target: Target) => boolean,
): readonly Change[] {
  const approvals = new Map<string, Review>();
  for (const { key, previous: staged, version } of changes) {
    if (version !== undefined || staged === undefined || !key.startsWith(stagedRoot)) continue;
    const target = key.slice(stagedRoot.length);
    const change = changes.find((other) => other.key === target);
    if (change === undefined || change.key.startsWith(stagedRoot)) continue;
    if (needsWholeChangeRequest(staged) || !isAsStaged(change, staged)) continue;
    if (isOrphanedVersion(writer.meta, staged)) continue;
    if (!accepts({ key: target, staged, current: change.previous })) continue;
    const review = decided(writer, staged, { state: "approved", reason: null });
    approvals.set(key, review).set(change.key, review);
  }
  if (approvals.size === 0) return changes;
  return changes.map((change) => {
    const review = approvals.get(change.key);
    return review === undefined ? change : reviewed(writer, change, review);
  });
}

function isAsStaged({ version }: KeyChange, staged: ConfigRecord): boolean {
  if (staged.contentType === deletionType) return version === undefined;
  // With a lease, one principal alone could delete the key.
  return (
    version?.leaseId === null &&
    version.contentType === staged.contentType &&
    isSameBytes(version.value, staged.value)
  );
}

/** What a client's deletion records. A plain delete of a staged key withdraws or rejects it. */
export function reviewOfDeletion(
  writer: Writer,
  { key, previous, review }: KeyChange & { readonly previous: ConfigRecord },
): { readonly review?: Review } {
  if (writer.meta.clusterVersion < changeRequestsSinceVersion) return {};
  if (review !== undefined) return { review };
  if (!key.startsWith(stagedRoot)) return {};
  const state =
    principalOf(previous.author) === writer.granted.principal ? "withdrawn" : "rejected";
  return { review: decided(writer, previous, { state, reason: null }) };
}
