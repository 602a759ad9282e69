import type * as wire from "../../generated/types.ts";
import type { Clock } from "../environment.ts";
import { isGatewayFailure } from "../errors.ts";
import { Cancellation } from "./cancellation.ts";
import type { IdempotencyKey } from "./idempotency.ts";

/** A link that sends notices about a lease or a job, for as long as it is open. */
export type Notifier = { readonly isOpen: boolean };

/** The response to one call: `data` on success, or `error` on failure. */
export type Fetched = {
  readonly data?: unknown;
  readonly error?: unknown;
  readonly notifier?: Notifier;
  readonly response: { readonly status: number; readonly headers?: Pick<Headers, "get"> };
};

/**
 * An operation as JSON text without its closing brace, so that the idempotency key can be appended.
 */
export type EncodedOperation = string & { readonly "~open": true };

/**
 * Calls wait only for others in their lane: a stale read needs no leader, and a renewal must not
 * wait behind slow writes. All other calls share the default lane.
 */
export type LaneName = "stale" | "renewal";

/** One attempt of a call that can be batched. */
export type BatchedCall = {
  readonly operation: EncodedOperation;
  readonly lane: LaneName | undefined;
  /** Whether it may pass the calls that a link has queued. */
  readonly mayPass?: boolean | undefined;
  readonly idempotencyKey: IdempotencyKey | undefined;
  /** The only store that may execute the call. */
  readonly storeId: string | undefined;
  /** When the node must have responded, on the monotonic clock. `onSend` may postpone it. */
  readonly deadlineMs: number;
  /** Cancelled when the attempt stops waiting for a response. */
  readonly cancellation: Cancellation;
  /** Called no later than when the request is sent. From then on, the operation may take effect. */
  readonly onSend: () => void;
  /** Sends the call as a request of its own, in its remaining time. */
  readonly sendAlone: () => Promise<Fetched>;
};

export type BatchRequest = {
  readonly baseUrl: string;
  readonly body: string;
  readonly storeId: string | undefined;
  readonly timeoutMs: number;
  readonly cancellation: Cancellation;
};

/** Two requests per lane keep the pipeline full: one is prepared while the other executes. */
const inFlightMax = 2;
/** The server's limit on the operations in one batch. */
const operationsMax = 512;
/** A batch of this many renewals is under 4 KiB, so a node serves it before its bulk work. */
const renewalsMax = 64;
/**
 * Renewals wait no longer than this for those in flight, which may be slow or never get a response.
 */
const renewalDelayMsMax = 20;
/** At that pace, this many requests are in flight only if a node has been silent for 5 seconds. */
const renewalsInFlightMax = 256;
/** UTF-8 takes at most three bytes per character, and the server accepts one MiB. */
const charactersMax = 320 * 1024;
/** A larger operation would delay the rest of its batch. */
const operationCharactersMax = 16 * 1024;

/**
 * Encodes an operation for a batch, or returns undefined if it is too large. `json` is the text of
 * its `value`.
 */
export function encodeOperation(
  operation: OperationFields,
  json?: string,
): EncodedOperation | undefined {
  const text =
    JSON.stringify(operation).slice(0, -1) + (json === undefined ? "" : `,"value":${json}`);
  return text.length > operationCharactersMax ? undefined : (text as EncodedOperation);
}

type AddedLater = "idempotencyKey" | "requestSince" | "value";
type WithoutAdded<Operation> = Operation extends unknown ? Omit<Operation, AddedLater> : never;
export type OperationFields = WithoutAdded<wire.SocketCalls["calls"][number]["operation"]>;

type PendingCall = {
  readonly call: BatchedCall;
  readonly resolve: (fetched: Fetched | Promise<Fetched>) => void;
  readonly reject: (error: unknown) => void;
};

/**
 * The queue of one lane to one node. `callsInFlight` counts the calls in its in-flight requests.
 */
type Lane = {
  readonly name: LaneName | undefined;
  waiting: PendingCall[];
  inFlight: number;
  callsInFlight: number;
  isFlushScheduled: boolean;
  cancelDelay: (() => void) | undefined;
  supportsBatches: boolean;
};

/**
 * Combines concurrent calls to one node into one `POST /v1/batch`. A lone call is sent at once, as
 * a plain request. While requests are in flight, further calls accumulate for the next batch, so
 * batches grow with load.
 */
export class Batcher {
  readonly #clock: Clock;
  readonly #send: (request: BatchRequest) => Promise<Fetched>;
  readonly #lanes = new Map<string, Lane>();

  constructor(clock: Clock, send: (request: BatchRequest) => Promise<Fetched>) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Resolves with the response of the node at `baseUrl`, or rejects as `fetch` does. */
  join(baseUrl: string, call: BatchedCall): Promise<Fetched> {
    const key = call.lane === undefined ? baseUrl : `${call.lane} ${baseUrl}`;
    const lane = this.#lanes.get(key) ?? this.#addLane(key, call.lane);
    if (!lane.supportsBatches) return call.sendAlone();
    return new Promise((resolve, reject) => {
      const { cancellation } = call;
      if (cancellation.isCancelled) return reject(cancellation.reason);
      cancellation.onCancel = () => reject(cancellation.reason);
      lane.waiting.push({ call, resolve, reject });
      this.#scheduleFlush(baseUrl, lane);
    });
  }

  #addLane(key: string, name: LaneName | undefined): Lane {
    const lane: Lane = {
      name,
      waiting: [],
      inFlight: 0,
      callsInFlight: 0,
      isFlushScheduled: false,
      cancelDelay: undefined,
      supportsBatches: true,
    };
    this.#lanes.set(key, lane);
    return lane;
  }

  /**
   * Flushes in a microtask, to include calls made in the same tick. While a batch is in flight, the
   * next one must be at least as large, or a few calls would produce many small batches.
   */
  #scheduleFlush(baseUrl: string, lane: Lane): void {
    const { waiting, inFlight, callsInFlight } = lane;
    if (waiting.length === 0) {
      lane.cancelDelay?.();
      lane.cancelDelay = undefined;
    }
    if (lane.isFlushScheduled || waiting.length === 0) return;
    if (inFlight >= inFlightMax || waiting.length < callsInFlight) {
      if (lane.name === "renewal" && inFlight < renewalsInFlightMax)
        lane.cancelDelay ??= this.#clock.setTimer(renewalDelayMsMax, () =>
          this.#flushAll(baseUrl, lane),
        );
      return;
    }
    lane.isFlushScheduled = true;
    void Promise.resolve().then(() => {
      lane.isFlushScheduled = false;
      const calls = takeBatch(lane);
      if (calls.length > 0) void this.#flush(baseUrl, lane, calls);
      this.#scheduleFlush(baseUrl, lane);
    });
  }

  #flushAll(baseUrl: string, lane: Lane): void {
    lane.cancelDelay = undefined;
    while (lane.inFlight < renewalsInFlightMax) {
      const calls = takeBatch(lane);
      if (calls.length === 0) return;
      void this.#flush(baseUrl, lane, calls);
    }
  }

  async #flush(baseUrl: string, lane: Lane, calls: readonly PendingCall[]): Promise<void> {
    lane.inFlight += 1;
    lane.callsInFlight += calls.length;
    const [first] = calls;
    try {
      if (first !== undefined && calls.length === 1) await sendUnbatched(first);
      else await this.#sendBatch(baseUrl, lane, calls);
    } finally {
      lane.inFlight -= 1;
      lane.callsInFlight -= calls.length;
      this.#scheduleFlush(baseUrl, lane);
    }
  }

  async #sendBatch(baseUrl: string, lane: Lane, calls: readonly PendingCall[]): Promise<void> {
    const cancellation = new Cancellation();
    let left = calls.length;
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const { call, reject } of calls) {
      call.cancellation.onCancel = () => {
        reject(call.cancellation.reason);
        left -= 1;
        if (left === 0) cancellation.cancel(call.cancellation.reason);
      };
      deadlineMs = Math.min(deadlineMs, call.deadlineMs);
      call.onSend();
    }
    const timeoutMs = deadlineMs - this.#clock.monotonicMs();
    const body = `{"inOrder":false,"operations":[${calls.map(({ call }) => operationText(call)).join(",")}]}`;
    try {
      const storeId = calls.map(({ call }) => call.storeId).find((named) => named !== undefined);
      const fetched = await this.#send({ baseUrl, body, storeId, timeoutMs, cancellation });
      const { status } = fetched.response;
      // An older node without the batch route.
      if (status === 404 || status === 405) lane.supportsBatches = false;
      const results = splitResponse(fetched, calls.length);
      calls.forEach(({ call, resolve }, i) => {
        const result = results?.[i];
        // The call has already failed, so a further rejection would go unhandled.
        if (call.cancellation.isCancelled) return;
        if (result !== undefined && !needsResend(result)) resolve(result);
        // The batch was rejected before anything was executed, perhaps because of a single
        // operation.
        else if (
          result !== undefined ||
          (status >= 400 && status < 500 && !isGatewayFailure(status, fetched.error))
        )
          resolve(call.sendAlone());
        else resolve({ error: fetched.error, response: fetched.response });
      });
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
  }
}

/** Dequeues the pending calls that fit into one batch. A batch addresses only one store. */
function takeBatch(lane: Lane): readonly PendingCall[] {
  const waiting = lane.waiting.filter(({ call }) => !call.cancellation.isCancelled);
  let characters = 0;
  let count = 0;
  let store: string | undefined;
  for (const { call } of waiting) {
    const { storeId = store } = call;
    if (store !== undefined && storeId !== store) break;
    store = storeId;
    characters += call.operation.length;
    if (
      count === (lane.name === "renewal" ? renewalsMax : operationsMax) ||
      (count > 0 && characters > charactersMax)
    )
      break;
    count += 1;
  }
  lane.waiting = waiting.slice(count);
  return waiting.slice(0, count);
}

async function sendUnbatched({ call, resolve, reject }: PendingCall): Promise<void> {
  try {
    resolve(await call.sendAlone());
  } catch (error) {
    reject(error);
  }
}

export function operationText({ operation, idempotencyKey }: BatchedCall): string {
  if (idempotencyKey === undefined) return `${operation}}`;
  const since =
    typeof idempotencyKey.since === "string"
      ? `,"requestSince":${JSON.stringify(idempotencyKey.since)}`
      : "";
  return `${operation},"idempotencyKey":${JSON.stringify(idempotencyKey.id)}${since}}`;
}

/** Splits a batch response, or returns undefined unless it has exactly `count` results. */
function splitResponse({ data }: Fetched, count: number): readonly Fetched[] | undefined {
  const answers = (data as Partial<wire.BatchAnswers> | undefined)?.answers;
  if (!Array.isArray(answers) || answers.length !== count) return undefined;
  return (answers as wire.BatchAnswers["answers"]).map(fetchedOf);
}

export function fetchedOf({
  status,
  body,
}: {
  readonly status: number;
  readonly body: unknown;
}): Fetched {
  return status < 300
    ? { data: body, response: { status } }
    : { error: body, response: { status } };
}

/** Whether a read needs a request of its own, because its response was too large to share one. */
export function needsResend({ error }: Fetched): boolean {
  return (
    typeof error === "object" &&
    error !== null &&
    "limit" in error &&
    error.limit === "batchAnswerBytes"
  );
}
