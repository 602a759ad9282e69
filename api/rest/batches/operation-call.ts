// Runs one operation of a batch, or one call on a socket, with the same functions as its REST
// route, so that all give the same result.

import { problems } from "../../../openapi/generated/problems.ts";
import { unreachable } from "../../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  type Caller,
  type ConfigEntry,
  isRule,
  type Origin,
  type ReadOptions,
  type Revision,
  type StorePosition,
  toFence,
  toRevision,
  type WriteOptions,
} from "../../../src/core/service/service.ts";
import type { Schemas } from "../../contract/contract.ts";
import { type CallError, internalProblem } from "../../contract/problem.ts";
import { hotEntryJson } from "../../contract/wire-format.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import {
  json,
  jsonText,
  type NamedWrite,
  parsePosition,
  type RouteResult,
  timeLeft,
} from "../../operations/handler.ts";
import { executeForHolder, isRateLimited } from "../../operations/holder-writes.ts";
import {
  type AcquireRequest,
  acquire,
  acquireAll,
  acquireCommandOf,
  acquireOrPoll,
  verify,
} from "../../operations/locks.ts";
import { noteIfRejected } from "../../operations/rejected-writes.ts";
import {
  additionOf,
  cancellationOf,
  leaseGrantOf,
  type Requested,
  releaseOf,
  renewalOf,
  replyOf,
  revocationOf,
  type SingleCommand,
} from "../../operations/writes.ts";
import { entryIn, entryQueryOf } from "../config/config-routes.ts";
import { transact } from "../config/transaction.ts";
import { versionOf } from "../config/values.ts";
import { getJob } from "../locks/job-routes.ts";
import type { LockRouteContext } from "../locks/lock-routes.ts";
import { preconditionOf } from "../preconditions.ts";
import type { AnyOperation } from "./batch-operations.ts";

export type OperationContext = LockRouteContext & Pick<FlowControl, "wideTransactions">;

/** The batch or the socket that a call came in. */
export type Carrier<Detail> = {
  readonly context: OperationContext;
  readonly isPatient: boolean;
  readonly isWanted: () => boolean;
  /** Called only for an operation that is audited, or that has failed unexpectedly. */
  sourceOf(call: OperationCall<Detail>): Origin & { readonly traceId?: string | undefined };
  /** Gets the result that a single request would get, perhaps at once. It must not throw. */
  respond(call: OperationCall<Detail>, result: RouteResult): void;
};

type Get = Schemas["GetConfigOperation"];

/** Lets an acquire long-poll. */
type Poll = { readonly holdMs: number; readonly signal: AbortSignal };

/** A call, from its start to its result. For the service, it is the options and the receiver. */
export class OperationCall<Detail> implements WriteOptions, ReadOptions {
  readonly operation: AnyOperation;
  /** What its carrier keeps about it. */
  readonly detail: Detail;
  readonly caller: Caller;
  readonly timeoutMs: number;
  readonly isPatient: boolean;
  readonly isWanted: () => boolean;
  readonly since: StorePosition | null;
  readonly follows: readonly string[] | undefined;
  requestId: string | null;
  origin: Origin | undefined;
  consistency: ReadOptions["consistency"] = "linearizable";
  minRevision: Revision | null = null;
  /** Called at the moment at which it reads. */
  onRead: (() => void) | undefined;
  poll: Poll | undefined;
  readonly #carrier: Carrier<Detail>;
  /** Undefined for a read. */
  #command: SingleCommand | undefined;

  constructor(
    carrier: Carrier<Detail>,
    operation: AnyOperation,
    detail: Detail,
    caller: Caller,
    timeoutMs: number,
  ) {
    const { idempotencyKey, requestSince, follows } = operation as NamedWrite;
    this.operation = operation;
    this.detail = detail;
    this.caller = caller;
    this.timeoutMs = timeoutMs;
    this.isPatient = carrier.isPatient;
    this.isWanted = carrier.isWanted;
    this.since = requestSince === undefined ? null : parsePosition(requestSince);
    this.follows = follows?.split(" ");
    this.requestId = idempotencyKey ?? null;
    this.#carrier = carrier;
  }

  start(): void {
    const { operation } = this;
    try {
      if (operation.operation === "getConfig") return void this.#get(operation);
      const next = this.#dispatch(operation);
      if (next instanceof Promise)
        next.then(
          (result) => this.#respond(result),
          (error: unknown) => this.fail(error),
        );
      else if (next.ok) this.#write(next.value);
      else this.#respond(next);
    } catch (error) {
      this.fail(error);
    }
  }

  /** Returns the operation's command, or else starts an operation that has several steps. */
  #dispatch(operation: Exclude<AnyOperation, Get>): Requested | Promise<RouteResult> {
    const { context } = this.#carrier;
    switch (operation.operation) {
      case "putConfig":
        if (isRule(operation.key)) this.#audit();
        return putOf(operation, context);
      case "deleteConfig":
        if (isRule(operation.key)) this.#audit();
        return ok({ kind: "configDelete", ...targetOf(operation) });
      case "addConfig":
        return additionOf(operation, targetOf(operation));
      case "acquireLock": {
        const request = { name: operation.name, body: operation };
        if (this.poll !== undefined) return this.#acquire(request);
        // After a 202, the client continues to wait by retrying the request.
        this.requestId ??= context.ports.newId();
        return acquireCommandOf(request);
      }
      case "releaseLock":
        return releaseOf(operation.name, operation);
      case "cancelWait":
        return cancellationOf(operation);
      case "grantLease":
        return leaseGrantOf(operation);
      case "keepAliveLease":
        return renewalOf(operation.leaseId);
      case "revokeLease":
        this.#audit();
        return revocationOf(operation.leaseId);
      case "runTransaction": {
        this.#audit();
        const deadline = { leftMs: timeLeft(this.timeoutMs, context) };
        return transact(operation, { write: this, deadline }, context).then(
          (done): RouteResult<"runTransaction"> => (done.ok ? json(done.value) : done),
        );
      }
      case "acquireLocks":
        return acquireAll(operation, this, context, (set) => this.#acquire(set));
      case "verifyLock":
        return verify(operation, this, context);
      case "getJob":
        return getJob(operation.name, this, context);
      default:
        return unreachable(operation);
    }
  }

  #get(get: Get): void {
    this.consistency = get.consistency ?? "linearizable";
    if (get.minRevision !== undefined) this.minRevision = toRevision(get.minRevision);
    this.#carrier.context.service.startRead(entryQueryOf(get), this, this);
  }

  #write(command: SingleCommand): void {
    const { context } = this.#carrier;
    this.#command = command;
    if (isRateLimited(command, this.caller, context))
      executeForHolder(command, this, context)
        .then((result) => this.receive(result))
        .catch((error: unknown) => this.fail(error));
    else context.service.startWrite(command, this, this);
  }

  receive(result: Result<unknown, CallError>): void {
    const { context } = this.#carrier;
    if (this.#command === undefined) {
      const found = entryIn(result as Result<ConfigEntry | null, CallError>, context);
      this.#respond(found.ok ? jsonText(hotEntryJson(found.value)) : found);
    } else this.#respond(replyOf(this.#command, result, this, context));
  }

  fail(error: unknown): void {
    const { logger, onInternalError } = this.#carrier.context;
    const { traceId } = this.#carrier.sourceOf(this);
    logger.error({ err: error, route: this.operation.operation, traceId }, "operation failed");
    onInternalError(error);
    this.#carrier.respond(this, err(internalProblem()));
  }

  #respond(result: RouteResult): void {
    const { service } = this.#carrier.context;
    if (!result.ok) noteIfRejected(service, problems[result.error.code].status, this.operation);
    this.#carrier.respond(this, result);
  }

  #acquire(request: AcquireRequest): Promise<RouteResult> {
    const { poll } = this;
    const { context } = this.#carrier;
    return poll === undefined
      ? acquire(request, this, context)
      : acquireOrPoll(request, { query: poll, write: this, signal: () => poll.signal }, context);
  }

  #audit(): void {
    const { address, requestId } = this.#carrier.sourceOf(this);
    this.origin = { address, requestId };
  }
}

function putOf(put: Schemas["PutConfigOperation"], context: OperationContext): Requested {
  const version = versionOf(put, context);
  if (!version.ok) return version;
  const { value, contentType, leaseId, comment } = version.value;
  const kind = "configPut";
  return ok({ kind, value, contentType, leaseId, author: null, comment, ...targetOf(put) });
}

function targetOf(write: Pick<Schemas["PutConfigOperation"], "key" | "expect" | "guard">) {
  const { key, expect, guard } = write;
  const precondition = preconditionOf(expect);
  return guard === undefined
    ? { key, precondition }
    : { key, precondition, guard: { name: guard.lock, fence: toFence(guard.fence) } };
}
