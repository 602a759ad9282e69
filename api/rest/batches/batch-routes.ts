/**
 * This file answers /v1/batch: many operations that travel together, each with its own answer. One body is read and one answer is written
 * for all of them; they are begun in the same turn, so the node has them in the log, and on disk, together.
 */

import { err, ok, type Result } from "../../../src/base/result.ts";
import type { Diagnostics, RouteContext } from "../../context.ts";
import { type Contract, hasLoneSurrogate } from "../../contract/contract.ts";
import { parseParts } from "../../contract/json-text.ts";
import {
  internalProblem,
  invalidRequest,
  type Problem,
  problemReply,
  rateLimited,
  serviceProblem,
} from "../../contract/problem.ts";
import { noteSpelling } from "../../contract/spelling.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { batchBytesMax } from "../bulk-turns.ts";
import { jsonText } from "../handler.ts";
import { checkJsonType, type Exchange, isAlwaysServed, type RouteResult, type Router } from "../router.ts";
import {
  type BatchOperation,
  compileOperationCheck,
  executeOperation,
  type OperationCheck,
  readsOnly,
} from "./batch-operations.ts";
import { BatchOrder } from "./batch-order.ts";

export type BatchContext = RouteContext &
  Diagnostics &
  Pick<FlowControl, "answers" | "budgets" | "shedding"> & { readonly contract: Contract };

/** Operations of a batch: some milliseconds of work for a node. */
export const batchOperationsMax = 512;
/** A value may nest as deep as in a request of its own; around it are three more arrays and objects. */
const nestingAroundValues = 3;

/** Binds the operation on batches. */
export function bindBatchRoute(router: Router, context: BatchContext): void {
  const check = compileOperationCheck(context.contract);
  let carriedOut = 0;
  context.metrics.add({ name: "keyhold_batch_operations", value: () => carriedOut });
  router.bind(
    "runBatch",
    async (exchange) => {
      const batch = readBatch(exchange);
      if (!batch.ok) return batch;
      carriedOut += batch.value.operations.length;
      return runBatch(batch.value, { exchange, context, check });
    },
    { isBulk: true, rawBody: { bytesMax: batchBytesMax, what: "The batch", hint: "Split it into smaller batches." } },
  );
}

/** The operations are not checked yet: one that is malformed does not affect the others. */
type Batch = { readonly operations: readonly unknown[]; readonly inOrder: boolean; readonly isUnicode: boolean };

function readBatch({ request, bytes }: Exchange<"runBatch">): Result<Batch, Problem> {
  const wrongType = checkJsonType(request.headers["content-type"]);
  if (wrongType !== null) return err(wrongType);
  const parsed = parseParts(bytes, nestingAroundValues);
  if (!parsed.ok) return parsed;
  const { value: body, isUnicode } = parsed.value;
  if (typeof body !== "object" || body === null || Array.isArray(body))
    return refuse("The body must be an object with `operations`.");
  const { operations, inOrder = true, ...others } = body as Record<string, unknown>;
  if (!isUnicode && hasLoneSurrogate(others))
    return refuse("The body contains an unpaired surrogate, which is not valid Unicode.");
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) return refuse(`${JSON.stringify(unknown.slice(0, 40))} is not a known property.`, `body/${unknown}`);
  if (typeof inOrder !== "boolean") return refuse("`inOrder` must be true or false.", "body/inOrder");
  if (!Array.isArray(operations) || operations.length === 0 || operations.length > batchOperationsMax)
    return refuse(`\`operations\` must be an array of 1 to ${batchOperationsMax} operations.`, "body/operations");
  noteSpelling(body, bytes, nestingAroundValues);
  return ok({ operations, inOrder, isUnicode });
}

function refuse(detail: string, path = "body"): Result<never, Problem> {
  return err(invalidRequest(detail, path.slice(0, 200)));
}

const notUnicode = invalidRequest("The operation contains an unpaired surrogate, which is not valid Unicode.", "body");

type Run = { readonly exchange: Exchange<"runBatch">; readonly context: BatchContext; readonly check: OperationCheck };

/** Settles when all operations have ended. */
async function runBatch({ operations, inOrder, isUnicode }: Batch, { exchange, context, check }: Run): Promise<RouteResult> {
  const { clock } = context.ports;
  const endsAtMs = clock.monotonicMs() + exchange.timeoutMs;
  const answers = new BatchResults(exchange, context);
  const order = new BatchOrder();
  const begun = operations.map((unchecked) => {
    if (!isUnicode && hasLoneSurrogate(unchecked)) return answers.text(err(notUnicode));
    const checked = check(unchecked);
    if (!checked.ok) return answers.text(checked);
    const operation = checked.value;
    if (exchange.isShed && !isAlwaysServed(operation.operation)) return answers.text(err(context.shedding.refuse()));
    const begin = (hasWaited: boolean) =>
      hasWaited ? answers.answerBefore(endsAtMs, operation) : answers.answer(operation, exchange.timeoutMs);
    return inOrder ? order.add(operation, begin) : begin(false);
  });
  if (exchange.isShed && begun.every((answer) => typeof answer === "string")) await context.shedding.holdBack(exchange);
  return jsonText(`{"answers":[${(await Promise.all(begun)).join(",")}]}`);
}

type Asking = Pick<Exchange<"runBatch">, "caller" | "response" | "timeoutMs">;

/** The answers of one batch. Those to reads are bounded together, since a short operation may ask for a large value. */
export class BatchResults {
  readonly #exchange: Asking;
  readonly #context: BatchContext;
  /** Whether answers may be large: not while clients do not read those that they have. */
  readonly #mayBeLarge: boolean;
  #readCharacters = 0;

  constructor(exchange: Asking, context: BatchContext) {
    this.#exchange = exchange;
    this.#context = context;
    this.#mayBeLarge = context.answers.hasRoomForLarge(false);
  }

  /** As `answer`, for an operation that had to wait: one whose time has passed meanwhile is not begun. */
  async answerBefore(endsAtMs: number, operation: BatchOperation): Promise<string> {
    const leftMs = endsAtMs - this.#context.ports.clock.monotonicMs();
    if (leftMs > 0) return this.answer(operation, leftMs);
    // A write that was begun now would end as unknown, and might yet happen.
    const passed = { kind: "overloaded", limit: "batchTimeoutMs", max: this.#exchange.timeoutMs } as const;
    return this.text(err(serviceProblem(passed)));
  }

  /** Carries an operation out; never rejects. */
  async answer(operation: BatchOperation, timeoutMs: number): Promise<string> {
    const usedUp = this.#context.budgets.take(this.#exchange.caller, { isAlwaysServed: isAlwaysServed(operation.operation) });
    if (usedUp !== undefined) return this.text(err(rateLimited(usedUp)));
    const isRead = readsOnly(operation);
    if (isRead && !this.#hasRoom) return this.text(this.#noRoom());
    const isWanted = (): boolean => this.#hasRoom && !this.#exchange.response.destroyed;
    try {
      const { caller, response } = this.#exchange;
      const answer = await executeOperation(operation, { caller, timeoutMs, isWanted, request: response.req }, this.#context);
      if (!isRead) return this.text(answer);
      // Others may have taken the room while this one was read.
      if (!this.#hasRoom) return this.text(this.#noRoom());
      const text = this.text(answer);
      this.#readCharacters += text.length;
      return text;
    } catch (error) {
      this.#context.logger.error({ err: error, method: "POST", route: operation.operation }, "batch operation failed");
      this.#context.onInternalError(error);
      return this.text(err(internalProblem()));
    }
  }

  /** An answer as it stands in the answer to the batch. */
  text(answer: RouteResult): string {
    const { status, body } = answer.ok ? answer.value : problemReply(answer.error);
    this.#context.responder.logIfDenied(this.#exchange.response, status);
    return `{"status":${status},"body":${String(body)}}`;
  }

  get #hasRoom(): boolean {
    return this.#mayBeLarge && this.#readCharacters < this.#context.limits.pageBytesMax;
  }

  #noRoom(): RouteResult {
    const { limits } = this.#context;
    const full = this.#mayBeLarge
      ? { limit: "batchAnswerBytes" as const, max: limits.pageBytesMax }
      : { limit: "sendingBytes" as const, max: limits.answers.sendingBytesMax };
    return err(serviceProblem({ kind: "overloaded", ...full }));
  }
}
