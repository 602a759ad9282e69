// Each start, step, raise and end of a rollout is an ordinary version of its key, so watches report it and
// the history records its author.

import { at } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, CommandError, ConfigWritten, OutcomeOf } from "../command.ts";
import { approvalError } from "../config/change-requests.ts";
import type { ConfigVersion } from "../config/entries.ts";
import type { KeyChange } from "../config/key-change.ts";
import { taggedOverride, withOverride } from "../config/overrides.ts";
import { policyError } from "../config/policies.ts";
import { isHealthy, permissionsToRoll, planError, takeOverRollout } from "../config/rollouts.ts";
import { assumedGrantors, isOrphanedVersion, isStillGranted } from "../identity/ended-access.ts";
import { one } from "../identity/permissions.ts";
import {
  labelBytesMax,
  rolloutBytesMax,
  rolloutLabelsMax,
  rolloutStepMsMax,
  rolloutStepsMax,
  rolloutsMax,
  rolloutsPerEntryMax,
} from "../limits.ts";
import { raised } from "../rollout-steps.ts";
import { isReserved } from "../rule-keys.ts";
import type { Draft, ValidatedDraft } from "../state/draft.ts";
import type { ConfigRecord, Rollout, RolloutPlan, RolloutStep } from "../types.ts";
import {
  checkPrecondition,
  commitPut,
  currentVersion,
  type Put,
  putVersion,
} from "./config-commands.ts";
import { type Definitions, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { movesKey } from "./moved-bytes.ts";

const stepField = field.record<RolloutStep>({
  percent: field.integer(0, 100),
  forMs: field.nullable(field.integer(1, rolloutStepMsMax)),
});
export const planField = field.record<RolloutPlan>({
  value: field.bytes(rolloutBytesMax),
  steps: field.list(stepField, 1, rolloutStepsMax),
  labels: field.list(field.pair(field.text(0, labelBytesMax)), 0, rolloutLabelsMax),
  healthKey: field.nullable(field.name),
});

export const rolloutCommands = {
  rolloutStart: {
    tag: 25,
    fields: field.fields({
      key: field.refined(field.name, (key) => !isReserved(key), "a key that can have a rollout"),
      precondition: field.precondition,
      comment: field.comment,
      plan: planField,
    }),
    taggedFields: field.taggedFields({ override: taggedOverride }),
    // The outcome of a rollout reveals the value of its health key.
    permissions: ({ key, plan: { healthKey } }) => [
      ...one("config", "write", key),
      ...(healthKey === null ? [] : one("config", "read", healthKey)),
    ],
    size: ({ plan }) => itemBytes + plan.value.byteLength,
    writes: ({ key, plan }) => [[{ key, value: plan.value }]],
    movedBytes: movesKey,
    apply: rolloutStart,
  },
  rolloutRaise: {
    tag: 44,
    fields: field.fields({
      key: field.name,
      precondition: field.precondition,
      comment: field.comment,
      percent: field.nullable(field.integer(0, 100)),
    }),
    taggedFields: field.taggedFields({ override: taggedOverride }),
    permissions: ({ key }) => one("config", "write", key),
    movedBytes: movesKey,
    apply: rolloutRaise,
  },
  rolloutEnd: {
    tag: 26,
    fields: field.fields({
      key: field.name,
      precondition: field.precondition,
      outcome: field.oneOf(["promoted", "aborted"]),
    }),
    taggedFields: field.taggedFields({ override: taggedOverride }),
    permissions: ({ key }) => one("config", "write", key),
    movedBytes: movesKey,
    apply: rolloutEnd,
  },
} satisfies Partial<Definitions>;

/** Starts a rollout on a key that exists. */
function rolloutStart(
  draft: ValidatedDraft,
  { key, plan, precondition, comment, override }: BodyOf<"rolloutStart">,
): OutcomeOf<"rolloutStart"> {
  const previous = versionAfterHealthCheck(draft, key);
  const mismatch = checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  const put = startedRollout(draft, { key, previous, plan, comment });
  return put.ok
    ? putVersion(draft, put.value, { isConditional: precondition.kind !== "none", override })
    : put;
}

/** The version that starts a rollout, or why it cannot start. */
export function startedRollout(
  draft: Draft,
  start: Pick<Put, "key" | "previous"> & Pick<BodyOf<"rolloutStart">, "plan" | "comment">,
): Result<Put, CommandError> {
  const { key, previous, plan, comment } = start;
  if (previous === undefined) return err({ kind: "keyNotFound" });
  const senseless = planError(draft, { key, current: previous }, plan);
  if (senseless !== undefined) return err(senseless);
  const { healthKey } = plan;
  if (healthKey !== null && !isHealthy(currentVersion(draft, healthKey)))
    return err({ kind: "rolloutUnhealthy", healthKey });
  if (previous.rollout === undefined && (draft.meta.rollouts ?? []).length >= rolloutsMax)
    return err({ kind: "limitReached", limit: "rollouts", max: rolloutsMax });
  const version = {
    ...previous,
    author: authorOf(draft.granted),
    comment,
    metadata: undefined,
    rollout: { ...plan, step: 0 },
  };
  return ok({ key, previous, version });
}

/**
 * Raises a rollout. That cuts a step short or goes beyond the last, so the approval or the override
 * that started the rollout does not cover it. The caller takes the rollout over, as if it had
 * started it.
 */
function rolloutRaise(
  draft: Draft,
  { key, percent: wanted, precondition, comment, override }: BodyOf<"rolloutRaise">,
): OutcomeOf<"rolloutRaise"> {
  let previous = versionAfterHealthCheck(draft, key);
  // A new author would hide the rollout from the sweep that is about to abort it.
  if (previous?.rollout !== undefined && isOrphanedVersion(draft.meta, previous)) {
    abortRollout(draft, key);
    previous = currentVersion(draft, key);
  }
  const mismatch = checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  if (previous?.rollout === undefined) return err({ kind: "rolloutNotFound" });
  const progress = raised(previous.rollout, wanted ?? undefined);
  if (progress === undefined)
    return err({ kind: "rolloutNotRaised", percent: percentOf(previous.rollout), wanted });

  const version = {
    ...previous,
    author: authorOf(draft.granted),
    comment: comment ?? previous.comment,
    metadata: undefined,
    rollout: { ...previous.rollout, ...progress },
  };
  const put = withOverride<Put>(draft, { key, previous, version }, override);
  if (!put.ok) return put;
  // Both values were validated when they were stored.
  const written = putVersion(draft as ValidatedDraft, put.value, {
    isConditional: precondition.kind !== "none",
  });
  if (!written.ok) return written;
  takeOverRollout(draft, key, put.value.version);
  return ok({ ...written.value, percent: percentOf(progress) });
}

function percentOf({ steps, step }: Pick<Rollout, "steps" | "step">): number {
  return at(steps, step).percent;
}

/** Promotes or aborts a rollout. Neither needs quota, and no policy forbids an abort. */
function rolloutEnd(
  draft: Draft,
  { key, outcome, precondition, override }: BodyOf<"rolloutEnd">,
): OutcomeOf<"rolloutEnd"> {
  const previous = versionAfterHealthCheck(draft, key);
  const mismatch = checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  if (previous?.rollout === undefined) return err({ kind: "rolloutNotFound" });
  const ended =
    outcome === "promoted"
      ? promoted(previous, previous.rollout)
      : aborted(previous, "rollout aborted");
  const put = { key, previous, version: { ...ended, author: authorOf(draft.granted) } };
  if (outcome === "aborted") return ok(commitStep(draft, put));

  // An approval covers the steps too, so one principal alone cannot skip any.
  const { step, steps } = previous.rollout;
  const isLapsed =
    previous.metadata?.override !== undefined && !isStarterAllowed(draft, key, previous);
  const isCovered = step === steps.length - 1 && !isLapsed && mayContinue(draft, put, previous);
  const marked = withOverride(draft, put, isCovered ? undefined : override);
  if (!marked.ok) return marked;
  const checked = isCovered ? continued(put, previous) : marked.value;
  const rejection = policyError(draft, [checked], () => precondition.kind !== "none");
  return rejection === undefined ? ok(commitStep(draft, marked.value)) : err(rejection);
}

/** The key's value and its rollout's value were both validated when they were stored. */
function commitStep(draft: Draft, put: Put): ConfigWritten {
  return commitPut(draft as ValidatedDraft, put);
}

/** A step of a rollout, with the approval or the override that started it. */
function continued(put: Put, { metadata }: ConfigRecord): KeyChange {
  const override = metadata?.override && { override: { ...metadata.override, prefix: "" } };
  return { ...put, review: metadata?.review, ...override };
}

function mayContinue(draft: Draft, put: Put, previous: ConfigRecord): boolean {
  return approvalError(draft, [continued(put, previous)]) === undefined;
}

/** Whether the principal that started or last raised the key's rollout could still do so. */
function isStarterAllowed(draft: Draft, key: string, version: ConfigRecord): boolean {
  const { meta } = draft;
  const { grantors = assumedGrantors(draft, version.author) } =
    meta.rollouts?.find((running) => running.key === key) ?? {};
  return (
    !isOrphanedVersion(meta, version) &&
    isStillGranted(draft, grantors, permissionsToRoll(key, version))
  );
}

/** Advances a limited number of the rollouts that are due, failed ones first. */
export function advanceRollouts(draft: Draft): void {
  const { meta } = draft;
  for (let done = 0; done < rolloutsPerEntryMax && meta.rollouts !== undefined; done++) {
    const due =
      meta.rollouts.find(({ failed }) => failed) ??
      meta.rollouts.find(
        ({ deadlineMs }) => deadlineMs !== null && deadlineMs <= meta.clusterTimeMs,
      );
    if (due === undefined) return;
    const previous = versionAfterHealthCheck(draft, due.key);
    if (previous?.rollout === undefined) continue;
    if (!isStarterAllowed(draft, due.key, previous)) {
      abortRollout(draft, due.key);
      continue;
    }
    const put = { key: due.key, previous, version: afterStep(previous, previous.rollout) };
    const isProtected = !mayContinue(draft, put, previous);
    commitStep(
      draft,
      isProtected
        ? { ...put, version: aborted(previous, "rollout aborted: its key needs approvals now") }
        : put,
    );
  }
}

/** Aborts the key's rollout, because the principal that started it has lost its access. */
export function abortRollout(draft: Draft, key: string): void {
  const previous = currentVersion(draft, key);
  if (previous?.rollout === undefined) return;
  const version = aborted(previous, "rollout aborted: its author has lost access");
  commitStep(draft, { key, previous, version });
}

/** The newest version of a key; a rollout that has failed is aborted first. */
export function versionAfterHealthCheck(draft: Draft, key: string): ConfigRecord | undefined {
  const previous = currentVersion(draft, key);
  const healthKey = previous?.rollout?.healthKey ?? null;
  if (previous === undefined || healthKey === null) return previous;
  // A health key whose lease has expired is deleted now, which fails the rollout.
  currentVersion(draft, healthKey);
  if (draft.meta.rollouts?.find((running) => running.key === key)?.failed !== true) return previous;
  commitStep(draft, {
    key,
    previous,
    version: aborted(previous, "rollout aborted by its health key"),
  });
  return draft.tables.get("config", key);
}

function afterStep(previous: ConfigRecord, rollout: Rollout): ConfigVersion {
  const step = rollout.step + 1;
  return step < rollout.steps.length
    ? { ...previous, rollout: { ...rollout, step } }
    : promoted(previous, rollout);
}

function promoted({ rollout: _, ...previous }: ConfigRecord, { value }: Rollout): ConfigVersion {
  return { ...previous, value, contentType: "application/json" };
}

function aborted({ value, contentType, leaseId }: ConfigRecord, comment: string): ConfigVersion {
  return { value, contentType, leaseId, author: null, comment };
}
