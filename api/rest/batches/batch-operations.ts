// Runs one operation of a batch, or one call on a socket, through the same function as its REST
// route, so that all give the same result.

import { socketOperations } from "../../../openapi/generated/operations.ts";
import { problems } from "../../../openapi/generated/problems.ts";
import { unreachable } from "../../../src/core/base/assert.ts";
import { err, type Result } from "../../../src/core/base/result.ts";
import {
  isRule,
  type Origin,
  type ReadOptions,
  toFence,
  toRevision,
  type WriteOptions,
} from "../../../src/core/service/service.ts";
import type { Contract, Schemas } from "../../contract/contract.ts";
import { keyError } from "../../contract/key-path.ts";
import {
  internalProblem,
  invalidRequest,
  type Problem,
  validationProblem,
} from "../../contract/problem.ts";
import { hotEntryJson } from "../../contract/wire-format.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import {
  json,
  jsonText,
  type NamedWrite,
  namedWriteOptionsOf,
  type RouteResult,
  timeLeft,
} from "../../operations/handler.ts";
import {
  type AcquireRequest,
  acquire,
  acquireAll,
  acquireOrPoll,
  cancelWait,
  release,
  verify,
} from "../../operations/locks.ts";
import { noteIfRejected } from "../../operations/rejected-writes.ts";
import { deleteEntry, readEntry, writeEntry } from "../config/config-routes.ts";
import { add } from "../config/counter-routes.ts";
import { transact } from "../config/transaction.ts";
import { versionOf } from "../config/values.ts";
import { getJob } from "../locks/job-routes.ts";
import { grant, renew, revoke } from "../locks/lease-routes.ts";
import type { LockRouteContext } from "../locks/lock-routes.ts";
import { preconditionOf } from "../preconditions.ts";

export type OperationContext = LockRouteContext & Pick<FlowControl, "wideTransactions">;

export type BatchOperation = Schemas["BatchOperation"];
type AnyOperation = Schemas["SocketOperation"];

/** Validates one operation against the OpenAPI spec. */
export type OperationCheck<Operation = BatchOperation> = (
  operation: unknown,
) => Result<Operation, Problem>;

export const notUnicode = invalidRequest(
  "The operation contains an unpaired surrogate, which is not valid Unicode.",
  "body",
);

type Carried = { readonly batch: BatchOperation; readonly socket: AnyOperation };

/** The `operation` field selects the schema. */
export function compileOperationCheck<Carrier extends keyof Carried>(
  contract: Contract,
  carrier: Carrier,
): OperationCheck<Carried[Carrier]> {
  const checks = new Map(
    Object.entries(socketOperations)
      .filter(([, { isBatchable }]) => isBatchable || carrier === "socket")
      .map(([name, { schema }]) => [name, contract.part(schema)]),
  );
  const names = [...checks.keys()].join(", ");
  return (operation) => {
    const name =
      typeof operation === "object" && operation !== null && "operation" in operation
        ? operation.operation
        : undefined;
    const check = typeof name === "string" ? checks.get(name) : undefined;
    if (check === undefined)
      return err(invalidRequest(`\`operation\` must be one of ${names}.`, "body/operation"));
    const checked = check(operation);
    if (!checked.ok) return err(validationProblem(checked.error));
    const error = nameError(checked.value);
    return error === null
      ? (checked as Result<Carried[Carrier], never>)
      : err(invalidRequest(error, "body"));
  };
}

/** The spec limits the characters of a key or lock name, but the service limits its bytes. */
function nameError(operation: AnyOperation): string | null {
  const guardError = "guard" in operation ? keyError(operation.guard.lock) : null;
  if (guardError !== null) return guardError;
  if ("key" in operation) return keyError(operation.key);
  return "name" in operation ? keyError(operation.name) : null;
}

export function readsOnly({ operation }: AnyOperation): boolean {
  return socketOperations[operation].readsOnly;
}

export type OperationCall = Required<Pick<ReadOptions, "caller" | "timeoutMs" | "isWanted">> & {
  readonly isPatient: boolean;
  /** Called only for an operation that is audited. */
  readonly origin: () => Origin;
  readonly traceId: () => string | undefined;
  /** Lets an acquire long-poll. */
  readonly poll?: { readonly holdMs: number; readonly signal: AbortSignal } | undefined;
  /** Called at the moment at which `getJob` reads. */
  readonly onRead?: (() => void) | undefined;
};

/** Calls `settle` once, in a later microtask, with the result that a single request would get. */
export function executeOperation(
  operation: AnyOperation,
  call: OperationCall,
  context: OperationContext,
  settle: (result: RouteResult) => void,
): void {
  const finish = (result: RouteResult): void => {
    if (!result.ok) noteIfRejected(context.service, problems[result.error.code].status, operation);
    settle(result);
  };
  const failed = (error: unknown): void => {
    const fields = { err: error, route: operation.operation, traceId: call.traceId() };
    context.logger.error(fields, "operation failed");
    context.onInternalError(error);
    settle(err(internalProblem()));
  };
  try {
    dispatch(operation, call, context).then(finish, failed);
  } catch (error) {
    void Promise.resolve(error).then(failed);
  }
}

function dispatch(
  operation: AnyOperation,
  call: OperationCall,
  context: OperationContext,
): Promise<RouteResult> {
  const { caller, timeoutMs, isWanted } = call;
  switch (operation.operation) {
    case "getConfig":
      return getEntry(operation, call, context);
    case "putConfig":
      return putEntry(operation, call, context);
    case "deleteConfig": {
      const entry = { key: operation.key, ...conditionsOf(operation) };
      return deleteEntry(entry, keyWriteOptionsOf(operation, call), context);
    }
    case "addConfig": {
      const { guard: _, ...request } = operation;
      return add(
        { ...request, ...conditionsOf(operation) },
        namedWriteOptionsOf(operation, call),
        context,
      );
    }
    case "runTransaction": {
      const write = { ...namedWriteOptionsOf(operation, call), origin: call.origin() };
      const deadline = { leftMs: timeLeft(timeoutMs, context) };
      return transact(operation, { write, deadline }, context).then(
        (done): RouteResult<"runTransaction"> => (done.ok ? json(done.value) : done),
      );
    }
    case "acquireLocks": {
      const write = namedWriteOptionsOf(operation, call);
      return acquireAll(operation, write, context, (set) => acquireLock(set, write, call, context));
    }
    case "acquireLock": {
      const request = { name: operation.name, body: operation };
      return acquireLock(request, namedWriteOptionsOf(operation, call), call, context);
    }
    case "cancelWait":
      return cancelWait(operation, namedWriteOptionsOf(operation, call), context);
    case "getJob": {
      const onRead = (): void => call.onRead?.();
      return getJob(
        operation.name,
        { consistency: "linearizable", minRevision: null, caller, timeoutMs, isWanted, onRead },
        context,
      );
    }
    case "releaseLock":
      return release(operation, namedWriteOptionsOf(operation, call), context);
    case "verifyLock":
      return verify(
        operation,
        { consistency: "linearizable", minRevision: null, caller, timeoutMs, isWanted },
        context,
      );
    case "grantLease":
      return grant(operation, namedWriteOptionsOf(operation, call), context);
    case "keepAliveLease":
      return renew(operation.leaseId, namedWriteOptionsOf({}, call), context);
    case "revokeLease": {
      const options = { ...namedWriteOptionsOf(operation, call), origin: call.origin() };
      return revoke(operation.leaseId, options, context);
    }
    default:
      return unreachable(operation);
  }
}

function acquireLock(
  request: AcquireRequest,
  write: WriteOptions,
  { poll }: OperationCall,
  context: OperationContext,
): Promise<RouteResult> {
  return poll === undefined
    ? acquire(request, write, context)
    : acquireOrPoll(request, { query: poll, write, signal: () => poll.signal }, context);
}

async function getEntry(
  operation: Schemas["GetConfigOperation"],
  { caller, timeoutMs, isWanted }: OperationCall,
  context: OperationContext,
): Promise<RouteResult> {
  const { key, revision, consistency = "linearizable" } = operation;
  const minRevision =
    operation.minRevision === undefined ? null : toRevision(operation.minRevision);
  const options = { consistency, minRevision, caller, timeoutMs, isWanted };
  const found = await readEntry({ key, revision }, options, context);
  return found.ok ? jsonText(hotEntryJson(found.value)) : found;
}

function putEntry(
  operation: Schemas["PutConfigOperation"],
  call: OperationCall,
  context: OperationContext,
): Promise<RouteResult> {
  const version = versionOf(operation, context);
  if (!version.ok) return Promise.resolve(version);
  const { key, value, contentType, leaseId, comment } = version.value;
  const conditions = conditionsOf(operation);
  return writeEntry(
    { kind: "configPut", key, value, contentType, leaseId, author: null, comment, ...conditions },
    keyWriteOptionsOf(operation, call),
    context,
  );
}

function conditionsOf({ expect, guard }: Pick<Schemas["PutConfigOperation"], "expect" | "guard">) {
  const precondition = preconditionOf(expect);
  return guard === undefined
    ? { precondition }
    : { precondition, guard: { name: guard.lock, fence: toFence(guard.fence) } };
}

/** The change of a rule is audited with its origin. */
function keyWriteOptionsOf(
  operation: NamedWrite & { readonly key: string },
  call: OperationCall,
): WriteOptions {
  const options = namedWriteOptionsOf(operation, call);
  return isRule(operation.key) ? { ...options, origin: call.origin() } : options;
}
