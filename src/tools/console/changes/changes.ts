/** Saves or proposes the changes of a form. */
import type { ChangeRecord, ConfigItem, ProposedChange } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import {
  type Change as PlannedWrite,
  proposedChangeOf,
  transactionOf,
} from "../../shared/changes/writes.ts";
import { client } from "../cluster.ts";
import { mayRead } from "../design/permitted.tsx";
import { failedWrite, isUnknown } from "../words.ts";
import type { Content } from "./content.ts";

/** A planned write, with both contents for its diff. */
export type Change = Omit<PlannedWrite, "before" | "after"> & {
  readonly before: (Content & Pick<ConfigItem, "modRevision" | "leaseId" | "rollout">) | undefined;
  readonly after: Content | undefined;
};

/**
 * `mixed`: of several transactions, the first were saved and the rest proposed. Any other outcome
 * has its own sentence.
 */
export type Outcome = "saved" | "proposed" | "mixed" | { readonly text: string };

/** Why a write failed. */
export type Failure = {
  readonly text: string;
  /** It needs an approval that the page did not know of. */
  readonly needsApproval: boolean;
  /** It may have been applied. */
  readonly isUnknown?: boolean;
};

export function failureOf(error: { readonly code: string; readonly detail: string }): Failure {
  const needsApproval = error.code === "approval_required";
  const advice = "Nothing was written: this change needs approval. You can propose it.";
  const text = needsApproval ? advice : failedWrite(error);
  return { text, needsApproval, isUnknown: isUnknown(error) };
}

/** The write option that skips approval, with its reason. */
export type Override = { readonly override: string };

/** Saves all changes in one transaction. */
export async function save(
  changes: readonly Change[],
  comment: string,
  override: Override | undefined,
): Promise<Result<Outcome, Failure>> {
  const done = await client.config.transact(transactionOf(changes, comment || undefined), override);
  if (!done.ok) return err(failureOf(done.error));
  const { unmet } = done.value;
  return unmet === null
    ? ok("saved")
    : err({ text: conflict(changes[unmet]), needsApproval: false });
}

/** What a proposal has besides its changes: the request that it amends, or a rollout of its own. */
export type Proposing =
  { readonly request: ChangeRecord; readonly keepRollout: boolean } | Pick<ChangeRecord, "rollout">;

/** Proposes all changes as one change request, or as the new contents of one. */
export async function propose(
  changes: readonly Change[],
  comment: string,
  how: Proposing = {},
): Promise<Result<Outcome, Failure>> {
  const proposed = changes.map(asProposedChange);
  const { requests } = client.config;
  const options = comment ? { comment } : {};
  const done = await ("request" in how
    ? requests.amend(how.request, proposed, { ...options, keepRollout: how.keepRollout })
    : requests.propose(proposed, { ...options, ...how }));
  return done.ok ? ok("proposed") : err(failureOf(done.error));
}

export function asProposedChange(change: Change): ProposedChange {
  return proposedChangeOf(change, { isBlind: !mayRead("config", change.key) });
}

function conflict(change: Change | undefined): string {
  return `Nothing was written: ${change?.key} changed after you loaded it. Review its current value first.`;
}
