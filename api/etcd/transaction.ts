/**
 * This file carries out etcd's transactions. What one depends on is read first, and decided here; then one command writes, on the condition that
 * nothing of it has changed. If something has, all begins anew.
 */

import { type Err, ok, type Result } from "../../src/base/result.ts";
import type { Condition, ConfigRecord, Revision, Write } from "../../src/node/service.ts";
import { checkBlindWrites } from "../rest/blind-writes.ts";
import { narrowKeysMax } from "../rest/few-at-once.ts";
import { before, type Call, entryAt, hasRoom, presentRevision, refused, tooLarge, writeOptions } from "./call.ts";
import { holds } from "./compare.ts";
import { type Fault, refuse, refuseWith } from "./faults.ts";
import { bytesOf, keyValue } from "./keys.ts";
import { isWrite, type Operation, type WriteOperation, writeOf } from "./operations.ts";
import { covers, type RangeRequest, readRange } from "./range.ts";
import { checkRights, checkTransaction, keysSeen, type Transaction } from "./transaction-checks.ts";

/** What a transaction did. */
export type Transacted = {
  /** Whether all comparisons held. */
  readonly succeeded: boolean;
  /** That of the writes, or of the state that was read. */
  readonly revision: Revision;
  /** In the order of the operations that were carried out, each under the name that it has in the answer to a transaction. */
  readonly answers: readonly object[];
  /** What was there before the writes that show it. */
  readonly previous: readonly object[];
  readonly deleted: number;
};

/** Carries a transaction out. */
export async function transact(transaction: Transaction, call: Call): Promise<Result<Transacted, Fault>> {
  const fault = checkTransaction(transaction) ?? (await checkRights(transaction, call));
  if (fault !== undefined) return fault;
  const { comparisons, success, failure } = transaction;
  // A put that keeps the value is a small request that copies up to a MiB.
  const copies = [...success, ...failure].some((one) => one.kind === "put" && one.value === undefined);
  const isWide = copies || Math.max(comparisons.length, success.length, failure.length) > narrowKeysMax;
  const round = async () => ok(await tryOnce(transaction, call));
  for (;;) {
    // A turn for each round: one that loses again and again must not keep others out.
    const turn = await (isWide ? call.context.wideTransactions(call.leftMs(), round) : round());
    if (!turn.ok) return refuseWith(turn.error);
    if (turn.value !== null) return turn.value;
  }
}

/** Null when something that it depends on has changed before it was written. */
async function tryOnce(transaction: Transaction, call: Call): Promise<Result<Transacted, Fault> | null> {
  const seen = await look(transaction, call);
  if (!seen.ok) return seen;
  const succeeded = transaction.comparisons.every((one) => holds(one, seen.value.records.get(one.key) ?? null));
  const operations = succeeded ? transaction.success : transaction.failure;
  const writes = operations.filter(isWrite);
  const compared = new Set(succeeded ? transaction.comparisons.map(({ key }) => key) : []);
  // Of keys that were not looked at, the command expects nothing, and apply sees that.
  const blind = writes.map(({ key }) => key).filter((key) => seen.value.records.has(key) && !compared.has(key));
  const mayBeBlind = await checkBlindWrites(blind, call.leftMs(), call.context);
  if (!mayBeBlind.ok) return refused(mayBeBlind.error, call);
  const revision = await write(operations, seen.value, call);
  if (!revision.ok) return revision;
  if (revision.value === null) return null;
  const done = { operations, seen: seen.value, revision: revision.value };
  const answers = await answersOf(done, call);
  if (!answers.ok) return answers;
  return ok({
    succeeded,
    revision: revision.value,
    answers: answers.value,
    previous: writes.flatMap((write) => previousOf(write, done)),
    deleted: writes.filter((write) => isDeleted(write, done)).length,
  });
}

/** What the keys had at a revision on which a transaction depends. */
type Seen = { readonly revision: Revision; readonly records: ReadonlyMap<string, ConfigRecord | null> };

async function look(transaction: Transaction, call: Call): Promise<Result<Seen, Fault>> {
  const keys = keysSeen(transaction);
  const records = new Map<string, ConfigRecord | null>();
  const shown = new Set(
    [...transaction.success, ...transaction.failure].flatMap((one) => (isWrite(one) && one.isPreviousShown ? one.key : [])),
  );
  call.answered.bytes = 0;
  // Puts that depend on nothing need no look.
  if (keys.size === 0 && transaction.success.some(isWrite))
    return ok({ revision: call.context.service.position().revision, records });
  const revision = await presentRevision(call, "linearizable");
  if (!revision.ok) return revision;
  for (const key of keys) {
    const found = await entryAt(key, revision.value, call);
    if (!found.ok) return found;
    records.set(key, found.value?.record ?? null);
    if (found.value !== null && shown.has(key)) call.answered.bytes += bytesOf(found.value);
    if (!hasRoom(call)) return tooLarge();
  }
  return ok({ revision: revision.value, records });
}

/** The revision of the writes, or that of `seen` when there is nothing to write; null when what was seen has changed. */
async function write(
  operations: readonly Operation[],
  { revision, records }: Seen,
  call: Call,
): Promise<Result<Revision | null, Fault>> {
  const writes: Write[] = [];
  for (const operation of operations.filter(isWrite)) {
    const write = writeOf(operation, records.get(operation.key) ?? null);
    if (!write.ok) return write;
    if (write.value !== null) writes.push(write.value);
  }
  if (writes.length === 0) return ok(revision);
  const { valueBytesMax } = call.context.limits;
  if (writes.reduce((bytes, write) => bytes + (write.kind === "put" ? write.value.length : 0), 0) > valueBytesMax) {
    const detail = `The values that this request writes or keeps exceed the limit of ${valueBytesMax} bytes in total.`;
    return refuse("invalidArgument", detail, "etcdserver: request is too large");
  }
  const conditions = [...records].map(([key, record]): Condition => {
    const precondition =
      record === null ? ({ kind: "absent" } as const) : ({ kind: "modRevision", revision: record.modRevision } as const);
    return { kind: "key", key, precondition };
  });
  const command = { kind: "transaction", conditions, writes, otherwise: [] } as const;
  const done = await call.context.service.execute<"transaction">(command, writeOptions(call));
  if (!done.ok) return refused(done.error, call);
  return ok(done.value.unmet === null ? done.value.revision : null);
}

/** Operations that were carried out at `revision`. */
type Done = { readonly operations: readonly Operation[]; readonly seen: Seen; readonly revision: Revision };

async function answersOf(done: Done, call: Call): Promise<Result<readonly object[], Fault>> {
  const answers: object[] = [];
  for (const [place, operation] of done.operations.entries()) {
    if (operation.kind !== "range") {
      answers.push(writeAnswer(operation, done));
      continue;
    }
    const revision = revisionOfRead(operation.request, place, done);
    const read = await readRange(operation.request, revision, call);
    if (!read.ok) return done.revision === done.seen.revision ? read : unreadAfterWrite(done.revision, read.error);
    answers.push({ response_range: { header: { revision }, ...read.value } });
  }
  return ok(answers);
}

function writeAnswer(operation: WriteOperation, done: Done): object {
  const previous = previousOf(operation, done);
  const header = { revision: done.revision };
  if (operation.kind === "put") return { response_put: { header, prev_kv: previous[0] } };
  return { response_delete_range: { header, deleted: isDeleted(operation, done) ? 1 : 0, prev_kvs: previous } };
}

function previousOf({ key, isPreviousShown }: WriteOperation, { seen }: Done): readonly object[] {
  const record = seen.records.get(key) ?? null;
  return isPreviousShown && record !== null ? [keyValue({ key, record })] : [];
}

function isDeleted({ kind, key }: WriteOperation, { seen }: Done): boolean {
  return kind === "delete" && (seen.records.get(key) ?? null) !== null;
}

/** Reported as an unknown outcome, because a client that is told "refused" would write again. */
function unreadAfterWrite(revision: Revision, { detail }: Fault): Err<Fault> {
  return refuse("deadlineExceeded", `The transaction was committed at revision ${revision}, but its reads failed. ${detail}`);
}

/** A read sees the writes before it, and not those after it. Nothing else happens in their revision. */
function revisionOfRead(request: RangeRequest, place: number, { operations, seen, revision }: Done): Revision {
  const isAfterWrite = operations.slice(0, place).some((other) => isWrite(other) && covers(request, other.key));
  return isAfterWrite || revision === seen.revision ? revision : before(revision);
}
