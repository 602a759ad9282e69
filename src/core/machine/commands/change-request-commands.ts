// Each step of a change request is one revision, in which all of its staged keys are written or
// deleted. `config/change-requests.ts` has the rule that an approval must meet.

import { err, ok, type Result } from "../../base/result.ts";
import { authorOf, type Permission, principalOf } from "../caller.ts";
import type {
  BodyOf,
  ChangeRequestKeys,
  CommandError,
  OutcomeOf,
  ProposedChange,
  SeenKey,
} from "../command.ts";
import { hasMoved, noteOverwritten, noteRefreshed } from "../config/change-request-records.ts";
import { decided, keysMoved, reviewed, reviewOf, type Target } from "../config/change-requests.ts";
import { isSameBytes } from "../config/key-change.ts";
import { planError } from "../config/rollouts.ts";
import { checkPermissions } from "../identity/authorize.ts";
import { isOrphanedVersion } from "../identity/ended-access.ts";
import { one, putPermissions } from "../identity/permissions.ts";
import { nameBytesMax, rolloutBytesMax, transactionWritesMax } from "../limits.ts";
import {
  deletionType,
  governs,
  isReserved,
  type KeyWrite,
  schemaScope,
  stagedRoot,
} from "../rule-keys.ts";
import type { Draft, ValidatedDraft } from "../state/draft.ts";
import { isSpecialProperty } from "../text.ts";
import {
  type ConfigRecord,
  type ProposedRollout,
  type Review,
  type RolloutPlan,
  toRevision,
} from "../types.ts";
import { changeRequestRecordsSinceVersion } from "../versions.ts";
import { currentVersion, meetsPrecondition } from "./config-commands.ts";
import { type Definitions, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { bytesAtKeys } from "./moved-bytes.ts";
import { planField, startedRollout, versionAfterHealthCheck } from "./rollout-commands.ts";
import { type Change, commitChanges } from "./transaction.ts";

const keyField = field.refined(
  field.identifier(nameBytesMax - stagedRoot.length),
  (key) => !key.startsWith(stagedRoot),
  "a key that can be staged",
);

/** A key that is written twice would have two values at one revision. */
function byKey<Item>(item: field.Codec<Item>, keyOf: (item: Item) => string) {
  return field.refined(
    field.list(item, 1, transactionWritesMax),
    (items) => new Set(items.map(keyOf)).size === items.length,
    "of different keys",
  );
}

const taggedSeen = {
  tag: 1,
  codec: field.list(
    field.record<SeenKey>({ key: keyField, revision: field.nullable(field.revision) }),
    0,
    transactionWritesMax,
  ),
};

const staged = ({ key }: { readonly key: string }) => ({ key: stagedRoot + key });

export const changeRequestCommands = {
  reviewPropose: {
    tag: 32,
    fields: field.fields({
      changes: byKey(
        field.record<ProposedChange>({
          key: keyField,
          precondition: field.precondition,
          contentType: field.contentType,
          comment: field.comment,
          value: field.value,
        }),
        ({ key }) => key,
      ),
      comment: field.comment,
      rollout: field.nullable(
        field.refined(
          planField,
          ({ labels }) => !labels.some(([name]) => isSpecialProperty(name)),
          "a plan with valid labels",
        ),
      ),
      amends: field.nullable(
        field.record<ChangeRequestKeys>({
          revision: field.revision,
          keys: byKey(keyField, (key) => key),
        }),
      ),
    }),
    taggedFields: field.taggedFields({ seen: taggedSeen }),
    permissions: ({ changes, amends, seen }) => [
      ...changes.flatMap(permissionsToPropose),
      // A refresh reveals which keys have moved.
      ...(seen === undefined ? [] : changes.flatMap(({ key }) => one("config", "read", key))),
      ...(amends?.keys ?? []).flatMap((key) => one("config", "write", stagedRoot + key)),
    ],
    size: ({ changes, rollout }) => sizeOf(changes) + (rollout?.value.byteLength ?? 0),
    // The second list is what an approval would write, so that its errors are found now.
    writes: ({ changes }) => [
      changes.map(({ key, value }) => ({ key: stagedRoot + key, value })),
      changes.map(({ key, value, contentType }) => ({
        key,
        value: contentType === deletionType ? null : value,
      })),
    ],
    movedBytes: ({ changes, amends }, tables, bytesMax) => {
      const keys = new Set([...changes.map(({ key }) => key), ...(amends?.keys ?? [])]);
      return bytesAtKeys(
        [...keys].map((key) => staged({ key })),
        tables,
        bytesMax,
      );
    },
    apply: propose,
  },
  reviewDecide: {
    tag: 33,
    fields: field.fields({
      state: field.oneOf(["approved", "rejected", "withdrawn"]),
      revision: field.revision,
      size: field.integer(1, transactionWritesMax),
      reason: field.comment,
      changes: byKey(
        field.record<KeyWrite>({ key: keyField, value: field.nullable(field.value) }),
        ({ key }) => key,
      ),
    }),
    taggedFields: field.taggedFields({ seen: taggedSeen }),
    permissions: ({ state, changes }) =>
      changes.flatMap((change) =>
        state === "approved"
          ? approvalPermissions(change)
          : one("config", state === "rejected" ? "delete" : "write", stagedRoot + change.key),
      ),
    size: ({ changes }) => sizeOf(changes),
    writes: ({ state, changes }) => [state === "approved" ? changes : []],
    movedBytes: ({ changes, state }, tables, bytesMax) =>
      bytesAtKeys(
        [...changes.map(staged), ...(state === "approved" ? changes : [])],
        tables,
        bytesMax,
      ),
    apply: decide,
  },
} satisfies Partial<Definitions>;

function sizeOf(changes: readonly KeyWrite[]): number {
  return changes.reduce((sum, { value }) => sum + itemBytes + (value?.byteLength ?? 0), itemBytes);
}

/** A precondition reveals the key's version, and a schema's error reveals the values under it. */
function permissionsToPropose({ key, precondition }: ProposedChange): readonly Permission[] {
  const prefix = schemaScope(key);
  return [
    ...one("config", "write", stagedRoot + key),
    ...(precondition.kind === "none" ? [] : one("config", "read", key)),
    ...(prefix === undefined ? [] : [{ kind: "config", verb: "read", prefix } as const]),
  ];
}

function approvalPermissions({ key, value }: KeyWrite): readonly Permission[] {
  return [
    ...one("config", "read", stagedRoot + key),
    ...one("config", "delete", stagedRoot + key),
    ...one("config", "read", key),
    ...(value === null ? one("config", "delete", key) : putPermissions(key)),
  ];
}

type Waiting = { readonly key: string; readonly staged: ConfigRecord };

/** The changes that still wait at `revision`. A plain write may have replaced or deleted some. */
function waitingAt(
  draft: Draft,
  { revision, keys }: ChangeRequestKeys,
  { isOwn }: { readonly isOwn: boolean },
): Result<readonly [Waiting, ...Waiting[]], CommandError> {
  const [first, ...others] = keys.flatMap((key) => {
    const staged = currentVersion(draft, stagedRoot + key);
    const isWaiting = staged?.modRevision === revision && !isOrphanedVersion(draft.meta, staged);
    return isWaiting ? [{ key, staged }] : [];
  });
  if (first === undefined) return err({ kind: "reviewConflict", cause: "outdated", key: null });
  const { principal } = draft.granted;
  return isOwn && principal !== null && principalOf(first.staged.author) !== principal
    ? err({ kind: "notProposer", key: first.key })
    : ok([first, ...others]);
}

/**
 * The keys that have moved since they were staged. Fails unless the caller has seen each of them as
 * it is now.
 */
function seenMoves(
  draft: Draft,
  waiting: readonly Waiting[],
  seen: readonly SeenKey[] = [],
): Result<readonly Target[], CommandError> {
  // Reading a key's version can end a lease or a rollout. Older cluster versions do that later.
  if (draft.meta.clusterVersion < changeRequestRecordsSinceVersion) return ok([]);
  const targets = waiting.map((one) => ({
    ...one,
    current: versionAfterHealthCheck(draft, one.key),
  }));
  const moved = targets.filter((target) => hasMoved(draft, target));
  const unseen = targets.filter((target) => {
    const named = seen.find(({ key }) => key === target.key);
    return named === undefined
      ? moved.includes(target)
      : named.revision !== (target.current?.modRevision ?? null);
  });
  return unseen.length === 0 ? ok(moved) : err(keysMoved(unseen));
}

/** Stages the changes. An amendment also deletes those of its earlier changes that it lacks. */
function propose(draft: ValidatedDraft, body: BodyOf<"reviewPropose">): OutcomeOf<"reviewPropose"> {
  const found = body.amends && waitingAt(draft, body.amends, { isOwn: true });
  if (found?.ok === false) return found;
  const earlier: readonly Waiting[] = found?.value ?? [];
  if (body.seen !== undefined) {
    // History may have dropped a key that the request has lost, and then the command lacks it too.
    const size = earlier[0]?.staged.metadata?.review?.size ?? earlier.length;
    const kept = body.changes.filter(({ key }) => earlier.some((one) => one.key === key));
    if (kept.length !== size || body.changes.length !== size)
      return err({ kind: "reviewConflict", cause: "incomplete", key: null });
    const moves = seenMoves(draft, earlier, body.seen);
    if (!moves.ok) return moves;
  }
  for (const { key, precondition, contentType, comment, value } of body.changes) {
    const isPending = currentVersion(draft, stagedRoot + key) !== undefined;
    if (isPending && !earlier.some((one) => one.key === key))
      return err({ kind: "reviewConflict", cause: "pending", key });
    const current = currentVersion(draft, key);
    if (!meetsPrecondition(precondition, current))
      return err({ kind: "reviewConflict", cause: "changed", key });
    const senseless =
      body.rollout && planError(draft, { key, current }, { ...body.rollout, value });
    if (senseless) return err(senseless);
    const lacksComment = contentType !== deletionType && (comment ?? body.comment ?? "") === "";
    const requiring = draft.meta.policies?.find(
      ({ prefix, policy }) =>
        lacksComment && policy.commentRequired && governs("writes", prefix, key),
    );
    if (requiring !== undefined) return err({ kind: "commentRequired", prefix: requiring.prefix });
  }

  const id = earlier[0] ? reviewOf(earlier[0].staged).id : toRevision(draft.meta.revision + 1);
  const author = authorOf(draft.granted);
  const review: Review = {
    id,
    state: earlier.length === 0 ? "proposed" : "amended",
    size: body.changes.length,
    proposer: author,
    comment: body.comment,
    decidedBy: null,
    reason: null,
    ...(body.rollout === null ? {} : { rollout: proposedRollout(body.rollout) }),
  };
  const puts = body.changes.map(({ key, value, contentType, comment: own }): Change => {
    const comment = own ?? body.comment;
    const previous = earlier.find((one) => one.key === key)?.staged;
    const version = { value, contentType, leaseId: null, author, comment };
    return reviewed(draft, { key: stagedRoot + key, previous, version }, { ...review, comment });
  });
  const { rollout: _, ...ending } = review;
  const dropped = earlier
    .filter(({ key }) => !body.changes.some((change) => change.key === key))
    .map(({ key, staged }) => ({ key: stagedRoot + key, previous: staged, review: ending }));
  const committed = commitChanges(draft, [...puts, ...dropped], () => true);
  if (!committed.ok) return committed;
  if (body.seen !== undefined) noteRefreshed(draft, id, committed.value);
  return ok({ id, revision: committed.value });
}

/** Deletes the staged keys. An approval makes their changes in the same revision. */
function decide(draft: ValidatedDraft, body: BodyOf<"reviewDecide">): OutcomeOf<"reviewDecide"> {
  const { state, revision, size } = body;
  const keys = body.changes.map(({ key }) => key);
  const found = waitingAt(draft, { revision, keys }, { isOwn: state === "withdrawn" });
  if (!found.ok) return found;
  const waiting = found.value;
  const [{ staged: first }] = waiting;
  const proposedSize = first.metadata?.review?.size ?? size;
  if (state === "approved" && (waiting.length !== size || proposedSize !== size))
    return err({ kind: "reviewConflict", cause: "incomplete", key: null });
  const moves = seenMoves(draft, state === "approved" ? waiting : [], body.seen);
  if (!moves.ok) return moves;

  const changes: Change[] = [];
  for (const { key, staged } of waiting) {
    const review = { ...decided(draft, staged, body), size: proposedSize };
    if (state === "approved") {
      const validated = body.changes.find((change) => change.key === key)?.value ?? null;
      const change = approvedChange(draft, { key, staged }, validated);
      if (!change.ok) return change;
      if (change.value !== undefined) changes.push(reviewed(draft, change.value, review));
    }
    changes.push({ key: stagedRoot + key, previous: staged, review });
  }
  const committed = commitChanges(draft, changes, () => true);
  if (!committed.ok) return committed;
  noteOverwritten(draft, moves.value);
  return ok({ id: reviewOf(first).id, revision: committed.value });
}

/**
 * The change that `staged` proposes, or undefined if it deletes a missing key. `validated` is the
 * value for which the caller was authorized and the schemas were checked.
 */
function approvedChange(
  draft: Draft,
  { key, staged }: Waiting,
  validated: Uint8Array | null,
): Result<Change | undefined, CommandError> {
  const { value, contentType, comment } = staged;
  const isDeletion = contentType === deletionType;
  if (validated === null ? !isDeletion : isDeletion || !isSameBytes(validated, value))
    return err({ kind: "reviewConflict", cause: "outdated", key: null });
  const { rollout, size } = reviewOf(staged);
  if (rollout !== undefined) {
    const canRollOut = size === 1 && contentType === "application/json" && !isReserved(key);
    if (!canRollOut || value.byteLength > rolloutBytesMax)
      return err({ kind: "reviewConflict", cause: "incomplete", key: null });
    const plan = planOf(rollout, value);
    const { healthKey } = plan;
    const required = healthKey === null ? [] : one("config", "read", healthKey);
    const allowed = checkPermissions(draft.granted, required);
    if (!allowed.ok) return allowed;
    return startedRollout(draft, {
      key,
      previous: versionAfterHealthCheck(draft, key),
      plan,
      comment,
    });
  }
  const previous = currentVersion(draft, key);
  if (isDeletion) return ok(previous && { key, previous });
  const author = authorOf(draft.granted);
  return ok({ key, previous, version: { value, contentType, leaseId: null, author, comment } });
}

function proposedRollout({ steps, labels, healthKey }: RolloutPlan): ProposedRollout {
  return {
    steps: steps.map(({ percent, forMs }) => (forMs === null ? { percent } : { percent, forMs })),
    labels: Object.fromEntries(labels),
    ...(healthKey === null ? {} : { healthKey }),
  };
}

export function planOf(
  { steps, labels, healthKey }: ProposedRollout,
  value: Uint8Array,
): RolloutPlan {
  return {
    value,
    steps: steps.map(({ percent, forMs = null }) => ({ percent, forMs })),
    labels: Object.entries(labels),
    healthKey: healthKey ?? null,
  };
}
