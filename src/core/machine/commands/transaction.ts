import { unreachable } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { authorOf, type Permission } from "../caller.ts";
import type {
  BodyOf,
  CommandError,
  Condition,
  OutcomeOf,
  RollbackPart,
  Write,
} from "../command.ts";
import { hasMoved, noteOverwritten } from "../config/change-request-records.ts";
import { keysMoved, type Target, withApprovals } from "../config/change-requests.ts";
import { isSameBytes } from "../config/key-change.ts";
import { taggedOverride, withOverrides } from "../config/overrides.ts";
import { policyError } from "../config/policies.ts";
import { notePart } from "../config/running-rollbacks.ts";
import { guarded, one, putPermissions } from "../identity/permissions.ts";
import { liveLease } from "../leases/due.ts";
import { conditionsMax, nameBytesMax, transactionWritesMax, valueBytesMax } from "../limits.ts";
import { readLock } from "../locks/locks.ts";
import { checkRollbackSpace } from "../quota.ts";
import {
  begin,
  commit,
  type Draft,
  type ValidatedDraft,
  valueBytesPerRow,
} from "../state/draft.ts";
import { currentBytes, putGrowth } from "../state/usage.ts";
import type { ConfigRecord, LeaseId, Review, Revision } from "../types.ts";
import {
  checkAttach,
  checkGrowth,
  checkGuard,
  currentVersion,
  growthOf,
  meetsPrecondition,
  type Put,
  taggedGuard,
  writeDelete,
  writePut,
} from "./config-commands.ts";
import { type CommandDefinition, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { bytesAtKeys } from "./moved-bytes.ts";

type Body = BodyOf<"transaction">;

const conditionField = field.union<Condition>({
  key: { key: field.name, precondition: field.precondition },
  fence: { name: field.name, fence: field.integer() },
  version: { key: field.name, version: field.integer() },
  value: { key: field.name, value: field.value },
});
const writeField = field.union<Write>({
  put: {
    key: field.name,
    contentType: field.contentType,
    leaseId: field.leaseIdOrNull,
    comment: field.comment,
    value: field.value,
  },
  delete: { key: field.name },
});
// A key that is written twice would have two values at one revision.
const writesField = field.refined(
  field.list(writeField, 0, transactionWritesMax),
  (writes) => new Set(writes.map(({ key }) => key)).size === writes.length,
  "of different keys",
);
const lists = field.fields<Body>({
  conditions: field.list(conditionField, 0, conditionsMax),
  writes: writesField,
  otherwise: writesField,
});
const taggedRollback = {
  tag: 2,
  codec: field.record<RollbackPart>({
    prefix: field.text(0, nameBytesMax),
    toRevision: field.revision,
    fromRevision: field.revision,
    isLast: field.flag,
  }),
};

export const transaction: CommandDefinition<"transaction"> = {
  tag: 17,
  fields: {
    write(writer, body) {
      checkValueBytes(body);
      lists.write(writer, body);
    },
    readInto(reader, body) {
      lists.readInto(reader, body);
      checkValueBytes(body);
    },
  },
  taggedFields: field.taggedFields({
    guard: taggedGuard,
    override: taggedOverride,
    rollback: taggedRollback,
  }),
  // Stored fingerprints do not cover `rollback`.
  fingerprinted: ({ rollback, ...body }) => rollback && body,
  // Both branches count, so that the branch that is taken does not depend on the caller.
  permissions: (body) => [
    ...guarded(body.conditions.flatMap(conditionPermissions), body.guard),
    ...[...body.writes, ...body.otherwise].flatMap(writePermissions),
  ],
  size({ conditions, writes, otherwise }) {
    const items = [...conditions, ...writes, ...otherwise];
    return itemBytes * (1 + items.length) + valueBytesIn(items);
  },
  writes: ({ writes, otherwise }) =>
    [writes, otherwise].map((list) =>
      list.map((write) => ({ key: write.key, value: write.kind === "put" ? write.value : null })),
    ),
  movedBytes: ({ writes, otherwise }, tables, bytesMax) =>
    Math.max(bytesAtKeys(writes, tables, bytesMax), bytesAtKeys(otherwise, tables, bytesMax)),
  apply: transact,
};

/** Together, the written values have the limit of a single one. */
function checkValueBytes({ writes, otherwise }: Body): void {
  if (valueBytesIn(writes) + valueBytesIn(otherwise) > valueBytesMax)
    throw new field.MalformedCommand("writes", `at most ${valueBytesMax} bytes of values`);
}

function valueBytesIn(items: readonly (Condition | Write)[]): number {
  return sum(
    items.map((item) => (item.kind === "put" || item.kind === "value" ? item.value.byteLength : 0)),
  );
}

/**
 * The result reveals whether a condition holds, so repeated attempts would reveal a version or a
 * value.
 */
function conditionPermissions(condition: Condition): readonly Permission[] {
  return condition.kind === "fence"
    ? one("lock", "read", condition.name)
    : one("config", "read", condition.key);
}

function writePermissions({ kind, key }: Write): readonly Permission[] {
  return kind === "put" ? putPermissions(key) : one("config", "delete", key);
}

/** Executes one of the two lists of writes in one revision. If one write is rejected, all are. */
function transact(draft: ValidatedDraft, body: Body): OutcomeOf<"transaction"> {
  const { conditions, writes, otherwise, guard } = body;
  const lost = checkGuard(draft, guard);
  if (lost !== undefined) return err(lost);
  const first = conditions.findIndex((condition) => !isMet(draft, condition));
  const unmet = first === -1 ? null : first;
  const changes = (unmet === null ? writes : otherwise).flatMap(
    (write) => changeOf(draft, write) ?? [],
  );
  // Only the guard covers the writes in `otherwise`.
  const isConditional = (key: string) =>
    guard !== undefined ||
    (unmet === null && conditions.some((one) => one.kind === "fence" || one.key === key));
  const moved: Target[] = [];
  const approved = withApprovals(draft, changes, (target) => {
    if (hasMoved(draft, target)) moved.push(target);
    return true;
  });
  const isSeen = (key: string) => unmet === null && conditions.some((one) => namesState(one, key));
  const unseen = moved.filter(({ key }) => !isSeen(key));
  if (unseen.length > 0) return err(keysMoved(unseen));
  const marked = withOverrides(draft, approved, body.override);
  if (!marked.ok) return marked;
  // A part without changes requires no permission to write, so it must not affect compaction.
  const part = changes.length > 0 ? body.rollback : undefined;
  const shortage = part && checkRollbackSpace(draft, sizeOf(marked.value));
  if (shortage !== undefined) return err(shortage);
  const committed = commitChanges(draft, marked.value, isConditional, isSeen);
  if (!committed.ok) return committed;
  if (part !== undefined) notePart(draft, part);
  noteOverwritten(draft, moved);
  return ok({ unmet, revision: committed.value });
}

/** A deletion counts as the put of an empty value. */
function sizeOf(changes: readonly Change[]): { addedBytes: number; movedBytes: number } {
  const written = (change: Change) =>
    "version" in change ? change.version : { ...change.previous, value: new Uint8Array() };
  return {
    addedBytes: sum(changes.map((change) => putGrowth(change.key, written(change)))),
    movedBytes: sum(
      changes.map(({ key, previous }) => (previous ? currentBytes(key, previous) : 0)),
    ),
  };
}

/** Whether a condition that holds shows that the caller has seen the current state of `key`. */
function namesState(condition: Condition, key: string): boolean {
  if (condition.kind !== "key" || condition.key !== key) return false;
  return condition.precondition.kind === "modRevision" || condition.precondition.kind === "absent";
}

/** Makes all changes in one revision, or none if a policy, a lease or the quota rejects one. */
export function commitChanges(
  draft: ValidatedDraft,
  changes: readonly Change[],
  isConditional: (key: string) => boolean,
  namesRevision?: (key: string) => boolean,
): Result<Revision, CommandError> {
  const puts = changes.filter((change) => "version" in change);
  const rejection =
    policyError(draft, changes, isConditional, namesRevision) ??
    checkAttachments(draft, puts) ??
    checkGrowth(draft, sum(puts.map((put) => growthOf(draft, put))));
  if (rejection !== undefined) return err(rejection);
  if (changes.length === 0) return ok(draft.meta.revision);
  const open = begin(draft);
  for (const change of changes) {
    if ("version" in change) writePut(draft, open, change);
    else writeDelete(draft, open, change);
  }
  commit(draft, open);
  return ok(open.revision);
}

/** Treats an expired key or hold as absent, without removing it. */
function isMet(draft: Draft, condition: Condition): boolean {
  const { tables, meta } = draft;
  const lives = (leaseId: LeaseId) => liveLease(tables, leaseId, meta.clusterTimeMs) !== undefined;
  const liveVersion = (key: string) => {
    const record = tables.get("config", key);
    draft.work += (record?.value.byteLength ?? 0) / valueBytesPerRow;
    const isThere = record !== undefined && (record.leaseId === null || lives(record.leaseId));
    return isThere ? record : undefined;
  };
  switch (condition.kind) {
    case "key":
      return meetsPrecondition(condition.precondition, liveVersion(condition.key));
    case "version":
      return (liveVersion(condition.key)?.version ?? 0) === condition.version;
    case "value": {
      const record = liveVersion(condition.key);
      return record !== undefined && isSameBytes(record.value, condition.value);
    }
    case "fence":
      return readLock(tables, condition.name).holders.some(
        ({ fence, leaseId }) => fence === condition.fence && lives(leaseId),
      );
    default:
      return unreachable(condition);
  }
}

export type Change = (Put | { readonly key: string; readonly previous: ConfigRecord }) & {
  readonly review?: Review | undefined;
};

/** Undefined for the deletion of a missing key. */
function changeOf(draft: Draft, write: Write): Change | undefined {
  const { key } = write;
  const previous = currentVersion(draft, key);
  if (write.kind === "delete") return previous && { key, previous };
  return { key, previous, version: { ...write, author: authorOf(draft.granted) } };
}

function checkAttachments(draft: Draft, puts: readonly Put[]): CommandError | undefined {
  const counts = new Map<LeaseId, number>();
  for (const put of puts) {
    const { leaseId } = put.version;
    if (leaseId === null) continue;
    const others = counts.get(leaseId) ?? 0;
    const rejection = checkAttach(draft, put, others);
    if (rejection !== undefined) return rejection;
    // A key that is already on the lease adds no holding.
    if (leaseId !== put.previous?.leaseId) counts.set(leaseId, others + 1);
  }
  return undefined;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
