/**
 * Keeps a record of each change request. Every write of a staged key passes through `noteStaged`,
 * whichever command makes it. A record names versions and holds no values, so purges and retention
 * policies apply to it with no code here.
 *
 * A request has a row for each key and each step, so that ending one key is a fixed amount of work.
 */
import { authorOf } from "../caller.ts";
import { liveLease } from "../leases/due.ts";
import {
  changeRequestKeptMs,
  changeRequestQuotaShare,
  changeRequestRowsPerEntry,
  changeRequestStepsMax,
  changeRequestsDecidedMax,
  transactionWritesMax,
} from "../limits.ts";
import type { Candidate } from "../reads/pages.ts";
import { deletionType, isStagedKey, stagedRoot } from "../rule-keys.ts";
import type {
  ChangeRequestHead,
  ChangeRequestRow,
  ChangeRequestStep,
  ChangeRequestTarget,
  ChangeRequestView,
} from "../state/change-request-rows.ts";
import { type Draft, valueBytesPerRow } from "../state/draft.ts";
import { changeRequestRowKeys } from "../state/keys.ts";
import type { Ending, MetaRecord } from "../state/records.ts";
import type { KeyRange, TableReader } from "../state/tables.ts";
import { type ConfigRecord, type Revision, toRevision, valueBytesOf } from "../types.ts";
import { changeRequestRecordsSinceVersion } from "../versions.ts";
import { reviewOf, type Target } from "./change-requests.ts";
import { retainedAt } from "./reads.ts";

type StagedChange = {
  readonly key: string;
  readonly previous: ConfigRecord | undefined;
  /** The new version, or how the key was deleted. */
  readonly next: ConfigRecord | Pick<Ending, "reason" | "review">;
  readonly revision: Revision;
};

/** Call it after each change of a key under `_staged/`. */
export function noteStaged(draft: Draft, change: StagedChange): void {
  if (draft.meta.clusterVersion < changeRequestRecordsSinceVersion || !isStagedKey(change.key))
    return;
  const { previous, next, revision } = change;
  const key = change.key.slice(stagedRoot.length);
  if (previous !== undefined) {
    const head = adopt(draft, previous);
    const ending = endingOf(draft, previous, next);
    if (ending !== undefined)
      endKey(draft, { key, staged: previous, head }, { ...ending, revision });
  }
  if ("value" in next) stageKey(draft, key, next);
}

type KeyEnding = Pick<ChangeRequestStep, "by" | "comment"> & {
  readonly action: NonNullable<ChangeRequestTarget["outcome"]>;
};

/** Undefined for an amendment, which records all of its keys anew. */
function endingOf(
  draft: Draft,
  previous: ConfigRecord,
  next: StagedChange["next"],
): KeyEnding | undefined {
  if ("value" in next) {
    return reviewOf(next).id === reviewOf(previous).id
      ? undefined
      : { action: "replaced", by: authorOf(draft.granted) ?? next.author, comment: null };
  }
  // Only the end of a lease deletes a staged key without a review.
  if (next.review === undefined) return { action: "withdrawn", by: null, comment: null };
  const { state, decidedBy, reason } = next.review;
  return state === "proposed" || state === "amended"
    ? undefined
    : { action: state, by: decidedBy, comment: reason };
}

/** The head of a request with this staged version and no keys or steps yet. */
export function emptyHead(staged: ConfigRecord): ChangeRequestHead {
  return {
    revision: staged.modRevision,
    proposer: staged.author,
    comment: staged.comment,
    size: staged.metadata?.review?.size ?? 0,
    waiting: 0,
    stepCount: 0,
    firstRevision: staged.modRevision,
    createdAtMs: staged.wallTimeMs,
    updatedAtMs: staged.wallTimeMs,
  };
}

/** The step that wrote a staged version. */
export function stepOf(staged: ConfigRecord): ChangeRequestStep {
  const { state, rollout } = reviewOf(staged);
  const { modRevision: revision, author: by, wallTimeMs: atMs, comment } = staged;
  return { action: state, revision, by, atMs, comment, ...(rollout && { rollout }) };
}

/** Returns the head of a staged version's request, and creates one if the request has no record. */
function adopt(draft: Draft, staged: ConfigRecord): ChangeRequestHead {
  const { id } = reviewOf(staged);
  const known = headOf(draft.tables, id);
  if (known !== undefined && known.firstRevision <= staged.modRevision) return known;
  const empty = emptyHead(staged);
  const { firstRevision, createdAtMs } = empty;
  const head: ChangeRequestHead = known
    ? { ...known, firstRevision, createdAtMs }
    : { ...empty, isAdopted: true };
  const adopted = withStep(draft, { id, head }, stepOf(staged));
  write(draft, changeRequestRowKeys.head(id), adopted);
  return adopted;
}

function stageKey(draft: Draft, key: string, staged: ConfigRecord): void {
  const { tables, meta } = draft;
  const { id } = reviewOf(staged);
  let head = headOf(tables, id);
  if (head?.revision !== staged.modRevision) {
    const begun = head === undefined ? emptyHead(staged) : beginAmendment(draft, head, staged);
    head = withStep(draft, { id, head: begun }, stepOf(staged));
  }

  const current = tables.get("config", key);
  draft.work += (current === undefined ? 0 : valueBytesOf(current)) / valueBytesPerRow;
  const isLive =
    current !== undefined &&
    (current.leaseId === null ||
      liveLease(tables, current.leaseId, meta.clusterTimeMs) !== undefined);
  const base = isLive ? current.modRevision : null;
  write(draft, changeRequestRowKeys.key(id, key), {
    deletes: staged.contentType === deletionType,
    base,
  });
  const waiting = head.waiting + 1;
  write(draft, changeRequestRowKeys.head(id), {
    ...head,
    waiting,
    size: Math.max(head.size, waiting),
  });
}

/** Forgets the keys of the earlier revision, and keeps the steps. */
function beginAmendment(
  draft: Draft,
  head: ChangeRequestHead,
  staged: ConfigRecord,
): ChangeRequestHead {
  const { id } = reviewOf(staged);
  removeRows(draft, changeRequestRowKeys.keys(id));
  unindex(draft, id, head);
  const { stepCount, firstRevision, createdAtMs } = head;
  return { ...emptyHead(staged), stepCount, firstRevision, createdAtMs };
}

function endKey(
  draft: Draft,
  ended: { readonly key: string; readonly staged: ConfigRecord; readonly head: ChangeRequestHead },
  ending: KeyEnding & { readonly revision: Revision },
): void {
  const { key, staged } = ended;
  const { id } = reviewOf(staged);
  const row = keyRowOf(draft.tables, id, key);
  const deletes = staged.contentType === deletionType;
  write(draft, changeRequestRowKeys.key(id, key), { ...row, deletes, outcome: ending.action });

  let head = withStep(draft, { id, head: ended.head }, { ...ending, atMs: draft.wallTimeMs });
  if (row !== undefined) head = { ...head, waiting: head.waiting - 1 };
  else if (staged.metadata?.review === undefined) head = { ...head, size: head.size + 1 };
  if (head.waiting === 0) {
    // An adopted request does not know which key is its last, so each one decides it again.
    unindex(draft, id, head);
    const { clusterTimeMs } = draft.meta;
    const { action: state, by, comment: reason } = ending;
    head = { ...head, decision: { state, by, reason, clusterTimeMs } };
    write(draft, changeRequestRowKeys.decision(clusterTimeMs, id), true);
    count(draft, { decided: 1 });
  }
  write(draft, changeRequestRowKeys.head(id), head);
}

/** Adds a step unless its revision has one. Past the limit, the oldest step but one goes. */
function withStep(
  draft: Draft,
  { id, head }: { readonly id: Revision; readonly head: ChangeRequestHead },
  step: ChangeRequestStep,
): ChangeRequestHead {
  const row = changeRequestRowKeys.step(id, step.revision);
  if (draft.tables.get("reviews", row) !== undefined) return head;
  write(draft, row, step);
  const updatedAtMs = step.revision < head.revision ? head.updatedAtMs : step.atMs;
  if (head.stepCount < changeRequestStepsMax)
    return { ...head, updatedAtMs, stepCount: head.stepCount + 1 };
  const [, second] = draft.tables.range("reviews", { ...changeRequestRowKeys.steps(id), limit: 2 });
  if (second !== undefined) write(draft, second[0], undefined);
  return { ...head, updatedAtMs };
}

function unindex(draft: Draft, id: Revision, { decision }: ChangeRequestHead): void {
  if (decision === undefined) return;
  write(draft, changeRequestRowKeys.decision(decision.clusterTimeMs, id), undefined);
  count(draft, { decided: -1 });
}

/**
 * Whether the key has changed since the change to it was staged. Always false below cluster
 * version 8. A key that was created and deleted again is as the proposer saw it.
 */
export function hasMoved(
  { tables, meta }: { readonly tables: TableReader; readonly meta: MetaRecord },
  { key, staged, current }: Target,
): boolean {
  if (meta.clusterVersion < changeRequestRecordsSinceVersion) return false;
  const base = keyRowOf(tables, reviewOf(staged).id, key)?.base;
  if (base !== undefined) return (current?.modRevision ?? null) !== base;
  // The request is older than its record, so only revisions and history can tell.
  return current === undefined
    ? retainedAt(tables, key, staged.modRevision) !== undefined
    : current.modRevision > staged.modRevision;
}

/** Call it after an approval that has replaced these moved keys. */
export function noteOverwritten(draft: Draft, moved: readonly Target[]): void {
  for (const { key, staged, current } of moved) {
    const { id } = reviewOf(staged);
    const row = keyRowOf(draft.tables, id, key);
    const overwrote = current?.modRevision ?? null;
    if (row !== undefined) write(draft, changeRequestRowKeys.key(id, key), { ...row, overwrote });
  }
}

/** Call it after an amendment that has changed nothing but the request's base. */
export function noteRefreshed(draft: Draft, id: Revision, revision: Revision): void {
  const row = changeRequestRowKeys.step(id, revision);
  const step = draft.tables.get("reviews", row) as ChangeRequestStep | undefined;
  if (step !== undefined) write(draft, row, { ...step, action: "refreshed" });
}

/** Drops the oldest decided requests that exceed the limits, a few at a time. */
export function expireChangeRequestRecords(draft: Draft): void {
  const { tables, meta } = draft;
  for (let rows = 0; rows < changeRequestRowsPerEntry && meta.reviews !== undefined;) {
    const { bytes, decided, oldestMs } = meta.reviews;
    const isOver =
      decided > changeRequestsDecidedMax || bytes > meta.quotaBytes * changeRequestQuotaShare;
    const isDue = (sinceMs: number) => isOver || meta.clusterTimeMs - sinceMs > changeRequestKeptMs;
    if (decided === 0 || !isDue(oldestMs)) return;
    const [oldest] = tables.range("reviews", {
      ...changeRequestRowKeys.decisions(oldestMs),
      limit: 1,
    });
    if (oldest === undefined) return;
    const { clusterTimeMs, id } = changeRequestRowKeys.parseDecision(oldest[0]);
    meta.reviews = { ...meta.reviews, oldestMs: clusterTimeMs };
    if (!isDue(clusterTimeMs)) return;

    write(draft, oldest[0], undefined);
    write(draft, changeRequestRowKeys.head(id), undefined);
    count(draft, { decided: -1 });
    rows +=
      2 +
      removeRows(draft, changeRequestRowKeys.keys(id)) +
      removeRows(draft, changeRequestRowKeys.steps(id));
  }
}

/** The request `id` with its steps, or all requests below `before`, the newest first. */
export function* changeRequestViews(
  tables: TableReader,
  { id, before }: { readonly id: Revision | null; readonly before: Revision | null },
): Generator<Candidate<ChangeRequestView>, void> {
  const candidate = (found: Revision, head: ChangeRequestHead): Candidate<ChangeRequestView> => ({
    cursor: String(found),
    rowsAhead: 2 + head.size,
    read: () => ({
      id: found,
      head,
      keys: rowsIn<ChangeRequestTarget>(tables, changeRequestRowKeys.keys(found)).map(
        ([row, reviewed]) => ({
          key: changeRequestRowKeys.parseKey(row),
          ...reviewed,
        }),
      ),
      steps:
        id === null
          ? []
          : rowsIn<ChangeRequestStep>(tables, changeRequestRowKeys.steps(found)).map(
              ([, step]) => step,
            ),
    }),
  });
  if (id !== null) {
    const head = headOf(tables, id);
    if (head !== undefined) yield candidate(id, head);
    return;
  }
  for (let below = before ?? toRevision(Number.MAX_SAFE_INTEGER); ;) {
    const [row] = tables.range("reviews", {
      ...changeRequestRowKeys.heads(below),
      reverse: true,
      limit: 1,
    });
    if (row === undefined) return;
    below = changeRequestRowKeys.parseHead(row[0]);
    yield candidate(below, row[1] as ChangeRequestHead);
  }
}

/** The staged keys of a staged version's request, as far as its record has them. */
export function stagedKeysOf(tables: TableReader, staged: ConfigRecord): readonly string[] {
  const rows = rowsIn(tables, changeRequestRowKeys.keys(reviewOf(staged).id));
  return rows.map(([row]) => stagedRoot + changeRequestRowKeys.parseKey(row));
}

function headOf(tables: TableReader, id: Revision): ChangeRequestHead | undefined {
  return tables.get("reviews", changeRequestRowKeys.head(id)) as ChangeRequestHead | undefined;
}

function keyRowOf(tables: TableReader, id: Revision, key: string): ChangeRequestTarget | undefined {
  return tables.get("reviews", changeRequestRowKeys.key(id, key)) as
    | ChangeRequestTarget
    | undefined;
}

/** A request has no more keys than a transaction, and fewer steps. */
function rowsIn<Row>(tables: TableReader, range: KeyRange): (readonly [string, Row])[] {
  const rows = tables.range("reviews", { ...range, limit: transactionWritesMax });
  return [...rows] as (readonly [string, Row])[];
}

function removeRows(draft: Draft, range: KeyRange): number {
  const rows = rowsIn(draft.tables, range);
  for (const [row] of rows) write(draft, row, undefined);
  return rows.length;
}

function write(draft: Draft, key: string, row: ChangeRequestRow | undefined): void {
  const { tables, meta } = draft;
  const usedBefore = meta.usedBytes;
  if (row === undefined) tables.delete("reviews", key);
  else tables.put("reviews", key, row);
  draft.work += 1;
  count(draft, { bytes: meta.usedBytes - usedBefore });
}

function count(
  { meta }: Draft,
  more: { readonly bytes?: number; readonly decided?: number },
): void {
  const { bytes = 0, decided = 0, oldestMs = meta.clusterTimeMs } = meta.reviews ?? {};
  meta.reviews = {
    bytes: bytes + (more.bytes ?? 0),
    decided: decided + (more.decided ?? 0),
    oldestMs,
  };
}
