// Runs etcd transactions optimistically. It reads the keys that the transaction depends on, chooses
// the branch here, and writes with one command that requires those keys to be unchanged. On a
// conflict it starts again.
import { type Err, ok, type Result } from "../../src/core/base/result.ts";
import {
  blindPutError,
  type Condition,
  type ConfigRecord,
  checkBlindWrites,
  type Guard,
  type Revision,
  type Write,
} from "../../src/core/service/service.ts";
import { narrowKeysMax } from "../limits/work-queues.ts";
import {
  before,
  type Call,
  currentRevision,
  entryAt,
  fitsResponse,
  rejectWithServiceError,
  tooLarge,
  writeOptions,
} from "./call.ts";
import { holds } from "./comparisons.ts";
import { type EtcdError, reject, rejectWithProblem } from "./errors.ts";
import { holdAt, recordOfHold } from "./hold-keys.ts";
import { bytesOf, keyValue } from "./keys.ts";
import { isWrite, type Operation, type WriteOperation, writeOf } from "./operations.ts";
import { checkRange, covers, readRange } from "./range.ts";
import {
  checkPermissions,
  checkTransaction,
  dependenciesOf,
  type Transaction,
} from "./transaction-checks.ts";

export type Transacted = {
  /** Whether all comparisons held. */
  readonly succeeded: boolean;
  /** The revision of the writes, or of the reads if nothing was written. */
  readonly revision: Revision;
  /** One etcd `ResponseOp` for each executed operation. */
  readonly responses: readonly object[];
  /** The previous values of the writes that have `prev_kv`. */
  readonly previous: readonly object[];
  readonly deleted: number;
};

export async function transact(
  transaction: Transaction,
  call: Call,
): Promise<Result<Transacted, EtcdError>> {
  const error = checkTransaction(transaction) ?? (await checkPermissions(transaction, call));
  if (error !== undefined) return error;
  const { comparisons, success, failure } = transaction;
  // A put that keeps the value is a small request that copies up to a MiB.
  const copies = [...success, ...failure].some(
    (one) => one.kind === "put" && one.value === undefined,
  );
  const isWide =
    copies || Math.max(comparisons.length, success.length, failure.length) > narrowKeysMax;
  const attempt = async () => ok(await tryOnce(transaction, call));
  for (;;) {
    // Each attempt takes a new slot, so that a transaction with repeated conflicts does not block
    // others.
    const outcome = await (isWide ? call.context.wideTransactions(call, attempt) : attempt());
    if (!outcome.ok) return rejectWithProblem(outcome.error);
    if (outcome.value !== null) return outcome.value;
  }
}

/** Returns null on a conflict. */
async function tryOnce(
  transaction: Transaction,
  call: Call,
): Promise<Result<Transacted, EtcdError> | null> {
  const snapshot = await readSnapshot(transaction, call);
  if (!snapshot.ok) return snapshot;
  const succeeded = transaction.comparisons.every((one) =>
    holds(one, snapshot.value.records.get(one.key) ?? null),
  );
  const operations = succeeded ? transaction.success : transaction.failure;
  const writes = operations.filter(isWrite);
  const { records, guards } = snapshot.value;
  if (writes.some(({ key }) => guards.has(key)))
    return reject(
      "unimplemented",
      "The key of a lock or a leader cannot be changed or deleted. Use unlock, resign or proclaim.",
    );
  for (const operation of operations) {
    const readable = isWrite(operation)
      ? ok(true)
      : await checkRange(operation.request, snapshot.value.revision, call);
    if (!readable.ok) return readable;
  }
  const compared = new Set(succeeded ? transaction.comparisons.map(({ key }) => key) : []);
  const isGuarded = [...guards.keys()].some((key) => compared.has(key));
  // The state machine treats every condition of the command as the client's own, so blind writes
  // that gain a condition here must be checked separately. It still detects writes that have no
  // condition at all.
  const looksConditional = (key: string) => records.has(key) || guards.size > 0;
  const blind = writes
    .map(({ key }) => key)
    .filter((key) => looksConditional(key) && !compared.has(key) && !isGuarded);
  const mayBeBlind = await checkBlindWrites(call.context.service, blind, call.leftMs());
  if (!mayBeBlind.ok) return rejectWithServiceError(mayBeBlind.error);
  const { clusterVersion } = call.context.service.status();
  for (const operation of writes) {
    const { key } = operation;
    const previous = records.get(key)?.value;
    if (operation.kind !== "put" || operation.value === undefined || previous === undefined)
      continue;
    const omission = blindPutError(clusterVersion, { key, previous, value: operation.value });
    if (omission !== undefined && !(succeeded && namesRevision(transaction, key)))
      return rejectWithServiceError(omission);
  }
  const revision = await write(operations, snapshot.value, call);
  if (!revision.ok) return revision;
  if (revision.value === null) return null;
  const done = { operations, snapshot: snapshot.value, revision: revision.value };
  const responses = await responsesOf(done, call);
  if (!responses.ok) return responses;
  return ok({
    succeeded,
    revision: revision.value,
    responses: responses.value,
    previous: writes.flatMap((write) => previousOf(write, done)),
    deleted: writes.filter((write) => write.kind === "delete" && recordBefore(write, done) !== null)
      .length,
  });
}

function namesRevision({ comparisons }: Transaction, key: string): boolean {
  return comparisons.some(
    (one) => one.key === key && one.request.target === "MOD" && one.request.result === "EQUAL",
  );
}

/**
 * The keys that a transaction depends on, at one revision. `guards` has those that stand for a hold
 * of a lock.
 */
type Snapshot = {
  readonly revision: Revision;
  readonly records: ReadonlyMap<string, ConfigRecord | null>;
  readonly guards: ReadonlyMap<string, Guard>;
};

async function readSnapshot(
  transaction: Transaction,
  call: Call,
): Promise<Result<Snapshot, EtcdError>> {
  const keys = dependenciesOf(transaction);
  const records = new Map<string, ConfigRecord | null>();
  const guards = new Map<string, Guard>();
  const shown = new Set(
    [...transaction.success, ...transaction.failure].flatMap((one) =>
      isWrite(one) && one.isPreviousShown ? one.key : [],
    ),
  );
  call.responseSize.bytes = 0;
  // Unconditional puts need no read.
  if (keys.size === 0 && transaction.success.length > 0 && transaction.success.every(isWrite))
    return ok({ revision: call.context.service.position().revision, records, guards });
  const revision = await currentRevision(call, "linearizable");
  if (!revision.ok) return revision;
  for (const key of keys) {
    const found = await entryAt(key, revision.value, call);
    if (!found.ok) return found;
    const hold = found.value === null ? await holdAt(key, call) : ok(null);
    if (!hold.ok) return hold;
    if (hold.value !== null) guards.set(key, { name: hold.value.name, fence: hold.value.fence });
    records.set(
      key,
      hold.value === null ? (found.value?.record ?? null) : recordOfHold(hold.value),
    );
    if (found.value !== null && shown.has(key)) call.responseSize.bytes += bytesOf(found.value);
    if (!fitsResponse(call)) return tooLarge();
  }
  return ok({ revision: revision.value, records, guards });
}

/**
 * Returns the revision of the writes, the snapshot's revision if there are none, or null on a
 * conflict.
 */
async function write(
  operations: readonly Operation[],
  { revision, records, guards }: Snapshot,
  call: Call,
): Promise<Result<Revision | null, EtcdError>> {
  const writes: Write[] = [];
  for (const operation of operations.filter(isWrite)) {
    const write = writeOf(operation, records.get(operation.key) ?? null);
    if (!write.ok) return write;
    if (write.value !== null && !writes.some(({ key }) => key === operation.key))
      writes.push(write.value);
  }
  if (writes.length === 0) return ok(revision);
  const { valueBytesMax } = call.context.limits;
  if (
    writes.reduce((bytes, write) => bytes + (write.kind === "put" ? write.value.length : 0), 0) >
    valueBytesMax
  ) {
    const detail = `The values that this request writes or keeps exceed the limit of ${valueBytesMax} bytes in total.`;
    return reject("invalidArgument", detail, "etcdserver: request is too large");
  }
  const conditions = [...records].map(([key, record]): Condition => {
    const guard = guards.get(key);
    if (guard !== undefined) return { kind: "fence", ...guard };
    const precondition =
      record === null
        ? ({ kind: "absent" } as const)
        : ({ kind: "modRevision", revision: record.modRevision } as const);
    return { kind: "key", key, precondition };
  });
  const command = { kind: "transaction", conditions, writes, otherwise: [] } as const;
  const done = await call.context.service.execute<"transaction">(command, writeOptions(call));
  if (!done.ok) return rejectWithServiceError(done.error);
  return ok(done.value.unmet === null ? done.value.revision : null);
}

/** The operations that were executed at `revision`. */
type Done = {
  readonly operations: readonly Operation[];
  readonly snapshot: Snapshot;
  readonly revision: Revision;
};

async function responsesOf(done: Done, call: Call): Promise<Result<readonly object[], EtcdError>> {
  const changes = (operation: Operation) =>
    operation.kind === "put" ||
    (operation.kind === "delete" && recordBefore(operation, done) !== null);
  const hasWritten = done.operations.some(changes);
  // Nothing but the writes happens in their revision, so a read before them sees the previous
  // revision.
  const unchanged = hasWritten ? before(done.revision) : done.revision;
  const responses: object[] = [];
  for (const [index, operation] of done.operations.entries()) {
    const changed = done.operations
      .slice(0, index + 1)
      .filter(isWrite)
      .filter(changes);
    const header = { revision: changed.length > 0 ? done.revision : unchanged };
    if (isWrite(operation)) {
      const previous = previousOf(operation, done);
      if (operation.kind === "put")
        responses.push({ response_put: { header, prev_kv: previous[0] } });
      else
        responses.push({
          response_delete_range: {
            header,
            deleted: changes(operation) ? 1 : 0,
            prev_kvs: previous,
          },
        });
      continue;
    }
    const isAfterWrite = changed.some(({ key }) => covers(operation.request, key));
    const read = await readRange(operation.request, isAfterWrite ? done.revision : unchanged, call);
    if (!read.ok) return hasWritten ? unreadAfterWrite(done.revision, read.error) : read;
    responses.push({ response_range: { header, ...read.value } });
  }
  return ok(responses);
}

function previousOf(operation: WriteOperation, done: Done): readonly object[] {
  const record = recordBefore(operation, done);
  return operation.isPreviousShown && record !== null
    ? [keyValue({ key: operation.key, record })]
    : [];
}

/** What a write replaced. The second delete of a key finds nothing. */
function recordBefore(
  operation: WriteOperation,
  { operations, snapshot }: Done,
): ConfigRecord | null {
  const isFirst =
    operations.find((other) => isWrite(other) && other.key === operation.key) === operation;
  return isFirst ? (snapshot.records.get(operation.key) ?? null) : null;
}

/** Reported as an unknown outcome, because a client would retry a rejected write. */
function unreadAfterWrite(revision: Revision, { detail }: EtcdError): Err<EtcdError> {
  return reject(
    "deadlineExceeded",
    `The transaction was committed at revision ${revision}, but its reads failed. ${detail}`,
  );
}
