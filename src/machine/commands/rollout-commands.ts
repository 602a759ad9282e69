/**
 * This file starts rollouts, moves them on, and ends them. Each of these is an ordinary version of the key, so watches announce it, and the
 * history tells who did it.
 */
import { err, ok } from "../../base/result.ts";
import type { CommandBody, OutcomeOf } from "../command.ts";
import { approvalRefusal } from "../config/approvals.ts";
import type { ConfigVersion } from "../config/entries.ts";
import { policyRefusal } from "../config/policies.ts";
import { isHealthy } from "../config/rollouts.ts";
import { rolloutsMax, rolloutsPerEntryMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import type { ConfigRecord, Rollout } from "../types.ts";
import { checkPrecondition, commitPut, currentVersion, putVersion } from "./config-commands.ts";

/** Starts a rollout on a key that exists. */
export function rolloutStart(
  draft: Draft,
  { key, plan, precondition, comment }: Extract<CommandBody, { readonly kind: "rolloutStart" }>,
): OutcomeOf<"rolloutStart"> {
  const previous = settledKey(draft, key);
  const mismatch = checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  if (previous === undefined) return err({ kind: "keyNotFound" });
  const { healthKey } = plan;
  if (healthKey !== null && !isHealthy(currentVersion(draft, healthKey))) return err({ kind: "rolloutUnhealthy", healthKey });
  if (previous.rollout === undefined && (draft.meta.rollouts ?? []).length >= rolloutsMax)
    return err({ kind: "limitReached", limit: "rollouts", max: rolloutsMax });
  const version = { ...previous, author: draft.rights.principal, comment, rollout: { ...plan, step: 0 } };
  return putVersion(draft, { key, previous, version }, { isConditional: precondition.kind !== "none" });
}

/** Promotes or aborts a rollout. Neither takes room, and nothing forbids an abort. */
export function rolloutEnd(
  draft: Draft,
  { key, outcome, precondition }: Extract<CommandBody, { readonly kind: "rolloutEnd" }>,
): OutcomeOf<"rolloutEnd"> {
  const previous = settledKey(draft, key);
  const mismatch = checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  if (previous?.rollout === undefined) return err({ kind: "rolloutNotFound" });
  const ended = outcome === "promoted" ? promoted(previous, previous.rollout) : aborted(previous, "rollout aborted");
  const put = { key, previous, version: { ...ended, author: draft.rights.principal } };
  const refusal = outcome === "promoted" ? policyRefusal(draft, [put], () => precondition.kind !== "none") : undefined;
  return refusal === undefined ? ok(commitPut(draft, put)) : err(refusal);
}

/** Moves on a bounded share of the rollouts that are due: those that failed first. */
export function advanceRollouts(draft: Draft): void {
  const { meta } = draft;
  for (let done = 0; done < rolloutsPerEntryMax && meta.rollouts !== undefined; done++) {
    const due =
      meta.rollouts.find(({ failed }) => failed) ??
      meta.rollouts.find(({ deadlineMs }) => deadlineMs !== null && deadlineMs <= meta.clusterTimeMs);
    if (due === undefined) return;
    const previous = settledKey(draft, due.key);
    if (previous?.rollout === undefined) continue;
    const put = { key: due.key, previous, version: afterStep(previous, previous.rollout) };
    const isProtected = approvalRefusal(draft, [put]) !== undefined;
    commitPut(draft, isProtected ? { ...put, version: aborted(previous, "rollout aborted: its key needs approvals now") } : put);
  }
}

/** The newest version of a key; a rollout that has failed is aborted first. */
function settledKey(draft: Draft, key: string): ConfigRecord | undefined {
  const previous = currentVersion(draft, key);
  const healthKey = previous?.rollout?.healthKey ?? null;
  if (previous === undefined || healthKey === null) return previous;
  // A health key whose lease is due goes now, and fails the rollout.
  currentVersion(draft, healthKey);
  if (draft.meta.rollouts?.find((running) => running.key === key)?.failed !== true) return previous;
  commitPut(draft, { key, previous, version: aborted(previous, "rollout aborted by its health key") });
  return draft.tables.get("config", key);
}

function afterStep(previous: ConfigRecord, rollout: Rollout): ConfigVersion {
  const step = rollout.step + 1;
  return step < rollout.steps.length ? { ...previous, rollout: { ...rollout, step } } : promoted(previous, rollout);
}

function promoted({ leaseId, author, comment }: ConfigRecord, { value }: Rollout): ConfigVersion {
  return { value, contentType: "application/json", leaseId, author, comment };
}

function aborted({ value, contentType, leaseId }: ConfigRecord, comment: string): ConfigVersion {
  return { value, contentType, leaseId, author: null, comment };
}
