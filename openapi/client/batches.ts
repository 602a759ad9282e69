/**
 * This file lets calls that begin together travel together, in one request (`POST /v1/batch`). A call that is alone goes alone and at once. While
 * requests are under way, further calls gather for the next batch; so the fuller the client, the fewer requests for each call.
 */
import type * as wire from "../generated/types.ts";
import type { Ending } from "./ending.ts";
import type { Clock } from "./environment.ts";
import { isGatewayFailure } from "./errors.ts";
import type { RequestName } from "./request-name.ts";

/** What came back for one call: `data` of a success, or the `error` of a failure. */
export type Fetched = {
  readonly data?: unknown;
  readonly error?: unknown;
  readonly response: { readonly status: number; readonly headers?: Pick<Headers, "get"> };
};

/** An operation as the text of a JSON object that is still open: its request's name follows. */
export type OpenOperation = string & { readonly "~open": true };

/**
 * Calls wait only for those of their own lane: a stale read needs no leader, and a renewal must not wait for slow writes. All others
 * share one.
 */
export type LaneName = "stale" | "renewal";

/** One attempt of a call that may travel with others. */
export type Passenger = {
  readonly operation: OpenOperation;
  readonly lane: LaneName | undefined;
  readonly name: RequestName | undefined;
  /** The only store that may carry it out. */
  readonly storeId: string | undefined;
  /** For how long it waits for a node, from now on. */
  readonly timeoutMs: number;
  /** When the attempt does not wait any more. */
  readonly ending: Ending;
  /** Called when the request leaves, at the latest: from then on the operation may be carried out. */
  readonly leaves: () => void;
  /** Sends the call as a request of its own, in the time that it has left. */
  readonly alone: () => Promise<Fetched>;
};

/** A batch to be sent: its body, the only store that may take it, and for how long its passengers wait. */
export type BatchRequest = {
  readonly baseUrl: string;
  readonly body: string;
  readonly storeId: string | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
};

/** Requests of one client under way to one node before further calls gather: one is prepared while another is carried out. */
const underWayMax = 2;
/** Operations in one batch: as many as a node takes. */
const operationsMax = 512;
/** Characters of one batch. As UTF-8 they take three times as many bytes at most, and a node takes a MiB. */
const charactersMax = 320 * 1024;
/** Characters of an operation. A larger one would hold up the others. */
const operationCharactersMax = 16 * 1024;

/** `operation` to be put into a batch; undefined when it is too large for one. `json` is the text of its `value`, if it has one. */
export function openOperation(operation: OperationWithoutName, json?: string): OpenOperation | undefined {
  const text = JSON.stringify(operation).slice(0, -1) + (json === undefined ? "" : `,"value":${json}`);
  return text.length > operationCharactersMax ? undefined : (text as OpenOperation);
}

type Named = "idempotencyKey" | "requestSince" | "value";
type WithoutName<Operation> = Operation extends unknown ? Omit<Operation, Named> : never;
/** What a call asks for; its name is added when it is sent. */
export type OperationWithoutName = WithoutName<wire.BatchOperation>;

type Waiting = {
  readonly passenger: Passenger;
  /** Monotonic. */
  readonly untilMs: number;
  readonly settle: (fetched: Fetched | Promise<Fetched>) => void;
  readonly fail: (error: unknown) => void;
  /** Called when it does not wait any more. */
  gone: () => void;
};

/** The calls of one kind to one node. `callsUnderWay` are those in the requests under way. */
type Lane = { waiting: Waiting[]; underWay: number; callsUnderWay: number; isLeaving: boolean; takesBatches: boolean };

/** Puts the calls of one client together, for each node apart. */
export class Batches {
  readonly #clock: Clock;
  readonly #send: (request: BatchRequest) => Promise<Fetched>;
  readonly #lanes = new Map<string, Lane>();

  constructor(clock: Clock, send: (request: BatchRequest) => Promise<Fetched>) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Settles with what the node at `baseUrl` answers, or rejects as `fetch` does. */
  join(baseUrl: string, passenger: Passenger): Promise<Fetched> {
    const key = passenger.lane === undefined ? baseUrl : `${passenger.lane} ${baseUrl}`;
    const lane = this.#lanes.get(key) ?? {
      waiting: [],
      underWay: 0,
      callsUnderWay: 0,
      isLeaving: false,
      takesBatches: true,
    };
    this.#lanes.set(key, lane);
    if (!lane.takesBatches) return passenger.alone();
    return new Promise((settle, fail) => {
      const untilMs = this.#clock.monotonicMs() + passenger.timeoutMs;
      const waiting: Waiting = { passenger, untilMs, settle, fail, gone: () => undefined };
      passenger.ending.onEnd(() => {
        fail(passenger.ending.reason);
        waiting.gone();
      });
      lane.waiting.push(waiting);
      this.#leaveSoon(baseUrl, lane);
    });
  }

  /** After those that join in this turn. Beside a batch only one of its size leaves, else a few calls would make many small ones. */
  #leaveSoon(baseUrl: string, lane: Lane): void {
    const { waiting, underWay, callsUnderWay } = lane;
    if (lane.isLeaving || waiting.length === 0 || underWay >= underWayMax || waiting.length < callsUnderWay) return;
    lane.isLeaving = true;
    void Promise.resolve().then(() => {
      lane.isLeaving = false;
      const passengers = takeNext(lane);
      if (passengers.length > 0) void this.#carry(baseUrl, lane, passengers);
      this.#leaveSoon(baseUrl, lane);
    });
  }

  async #carry(baseUrl: string, lane: Lane, passengers: readonly Waiting[]): Promise<void> {
    lane.underWay += 1;
    lane.callsUnderWay += passengers.length;
    const [first] = passengers;
    try {
      if (first !== undefined && passengers.length === 1) await sendAlone(first);
      else await this.#sendTogether(baseUrl, lane, passengers);
    } finally {
      lane.underWay -= 1;
      lane.callsUnderWay -= passengers.length;
      this.#leaveSoon(baseUrl, lane);
    }
  }

  /** Never rejects. */
  async #sendTogether(baseUrl: string, lane: Lane, passengers: readonly Waiting[]): Promise<void> {
    const controller = new AbortController();
    let left = passengers.length;
    let untilMs = Number.POSITIVE_INFINITY;
    for (const one of passengers) {
      one.gone = () => {
        left -= 1;
        if (left === 0) controller.abort(new Error("every call in this batch has ended"));
      };
      untilMs = Math.min(untilMs, one.untilMs);
      one.passenger.leaves();
    }
    const timeoutMs = untilMs - this.#clock.monotonicMs();
    const body = `{"inOrder":false,"operations":[${passengers.map(operationText).join(",")}]}`;
    try {
      const storeId = passengers.map(({ passenger }) => passenger.storeId).find((named) => named !== undefined);
      const fetched = await this.#send({ baseUrl, body, storeId, timeoutMs, signal: controller.signal });
      const { status } = fetched.response;
      // A node that does not know the path yet.
      if (status === 404 || status === 405) lane.takesBatches = false;
      const answers = answersIn(fetched, passengers.length);
      passengers.forEach(({ passenger, settle }, i) => {
        const answer = answers?.[i];
        // It has its end already, and nobody would hear of an error.
        if (passenger.ending.isOver) return;
        if (answer !== undefined && !isToBeSentAgain(answer)) settle(answer);
        // Refused as a whole, perhaps for one of them, before anything was done.
        else if (answer !== undefined || (status >= 400 && status < 500 && !isGatewayFailure(status, fetched.error)))
          settle(passenger.alone());
        else settle({ error: fetched.error, response: fetched.response });
      });
    } catch (error) {
      for (const { fail } of passengers) fail(error);
    }
  }
}

/** The next passengers that still wait and fit into one batch, which is for one store. */
function takeNext(lane: Lane): readonly Waiting[] {
  const waiting = lane.waiting.filter(({ passenger }) => !passenger.ending.isOver);
  let characters = 0;
  let count = 0;
  let store: string | undefined;
  for (const { passenger } of waiting) {
    const { storeId = store } = passenger;
    if (store !== undefined && storeId !== store) break;
    store = storeId;
    characters += passenger.operation.length;
    if (count === operationsMax || (count > 0 && characters > charactersMax)) break;
    count += 1;
  }
  lane.waiting = waiting.slice(count);
  return waiting.slice(0, count);
}

async function sendAlone({ passenger, settle, fail }: Waiting): Promise<void> {
  try {
    settle(await passenger.alone());
  } catch (error) {
    fail(error);
  }
}

function operationText({ passenger }: Waiting): string {
  const { operation, name } = passenger;
  if (name === undefined) return `${operation}}`;
  const since = typeof name.since === "string" ? `,"requestSince":${JSON.stringify(name.since)}` : "";
  return `${operation},"idempotencyKey":${JSON.stringify(name.id)}${since}}`;
}

/** The answer of each call; undefined when these are not the answers to `count` operations. */
function answersIn({ data }: Fetched, count: number): readonly Fetched[] | undefined {
  const answers = (data as Partial<wire.BatchAnswers> | undefined)?.answers;
  if (!Array.isArray(answers) || answers.length !== count) return undefined;
  return (answers as wire.BatchAnswers["answers"]).map(({ status, body }) =>
    status < 300 ? { data: body, response: { status } } : { error: body, response: { status } },
  );
}

/** The answers to the other reads of the batch left no room for this one. */
function isToBeSentAgain({ error }: Fetched): boolean {
  return typeof error === "object" && error !== null && "limit" in error && error.limit === "batchAnswerBytes";
}
