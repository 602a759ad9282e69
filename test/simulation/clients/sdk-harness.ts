import type {
  AnyValues,
  CallOptions,
  HoldToken,
  KeyholdClient,
  KeyholdErrorCode,
  LiveConfig,
} from "../../../openapi/client/index.ts";
import type { Report } from "../checks/finding.ts";
import type {
  SdkCall,
  SdkMutation,
  SdkOutcome,
  SdkProgram,
  SdkRecords,
} from "../checks/sdk-records.ts";
import type { RunOptions } from "../faults/plan.ts";
import type { RandomStream } from "../world/random.ts";
import type { KeyOperation, KeyOutput } from "./history.ts";
import type { Records } from "./records.ts";
import type { SdkProcess } from "./sdk-process.ts";

/** `storeId` is that of the copy's last change. */
export type RunningCopy = {
  readonly prefix: string;
  readonly live: LiveConfig<AnyValues, undefined>;
  storeId: string | undefined;
};

export type SdkWorld = {
  readonly nowMs: () => number;
  readonly options: RunOptions;
  readonly records: Records;
  readonly sdk: SdkRecords;
  /** Holds that were handed over and not yet resumed, oldest first. */
  /** The live copies of each program that has started, by its name. */
  readonly liveCopies: Map<string, readonly RunningCopy[]>;
  readonly handedOver: HoldToken[];
  readonly report: Report;
  /** Records a program's result in the trace and its hash. */
  readonly log: (line: string) => void;
};

/** How late a promise may settle. On a busy machine, the lateness of successive timers adds up. */
const slackMs = 100;
/** The SDK's default timeout for one call. */
export const requestTimeoutMs = 10_000;
/** The time in which an aborted acquire leaves the queue or gives up trying. */
export const cancelMs = 5_000;
/** The time that a closed client gives a release, as the manual states it. */
const closedReleaseMs = 2_000;

/**
 * One SDK program's client and random stream, with helpers that record its results for the checks.
 */
export class SdkHarness {
  readonly number: number;
  readonly process: SdkProcess;
  readonly program: SdkProgram;
  readonly random: RandomStream;
  readonly world: SdkWorld;
  /** Callbacks that record pending key operations as unknown if the process exits. */
  readonly #lost = new Set<() => void>();
  readonly #open = new Set<SdkCall>();
  /** The releases that `using` has started. After an abort, it returns without awaiting them. */
  readonly ownReleases: SdkMutation[] = [];
  /** The number of operations in flight. */
  rounds = 0;
  #marks = 0;
  #isClosed = false;

  constructor(given: {
    readonly number: number;
    readonly process: SdkProcess;
    readonly program: SdkProgram;
    readonly random: RandomStream;
    readonly world: SdkWorld;
  }) {
    this.number = given.number;
    this.process = given.process;
    this.program = given.program;
    this.random = given.random;
    this.world = given.world;
  }

  get client(): KeyholdClient {
    return this.process.client;
  }

  /** Pending promises, except those that wait for the program's own work. */
  get openCalls(): readonly SdkCall[] {
    return [...this.#open].filter(({ boundMs }) => boundMs !== Number.POSITIVE_INFINITY);
  }

  /** Records when an SDK promise settles. */
  async track<Value>(
    what: string,
    boundMs: number,
    promise: Promise<Value>,
    call = this.newCall(what, boundMs),
  ): Promise<Value> {
    try {
      const value = await promise;
      this.world.log(`${this.program.name} ${call.what}: ${textOf(value)}`);
      return value;
    } finally {
      call.settledAtMs = this.world.nowMs();
      this.#open.delete(call);
    }
  }

  newCall(what: string, boundMs: number): SdkCall {
    const { program, world } = this;
    const call: SdkCall = {
      program,
      what,
      calledAtMs: world.nowMs(),
      boundMs: boundMs + slackMs,
      settledAtMs: null,
    };
    world.sdk.calls.push(call);
    this.#open.add(call);
    if (this.#isClosed) this.#limitRelease(call);
    return call;
  }

  /** Closes the client. That shortens the deadline of each release, whether open or still to come. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#open) this.#limitRelease(call);
    this.client.close();
  }

  #limitRelease(call: SdkCall): void {
    if (call.what.startsWith("release ")) this.hurry(call, closedReleaseMs);
  }

  /** The caller has aborted, so the promise must settle within `boundMs` from now. */
  hurry(call: SdkCall, boundMs: number): void {
    // The program's work under a lock has no time limit.
    if (call.boundMs === Number.POSITIVE_INFINITY) return;
    call.boundMs = Math.min(call.boundMs, this.world.nowMs() - call.calledAtMs + boundMs + slackMs);
  }

  /** A unique value or owner name. */
  nextMark(): string {
    return `${this.program.name}.${++this.#marks}`;
  }

  /** Records a mutation whose method has just been called. */
  newMutation(mutation: NewMutation): SdkMutation {
    return newMutation(this.world.sdk, this.program, mutation);
  }

  /** Records a mutation whose method has just been called, and its outcome when `answer` settles. */
  async mutate<Value, Failure extends SdkFailure>(
    mutation: NewMutation,
    answer: Promise<Answered<Value, Failure>>,
    revisionOf: (value: Value) => number | null = () => null,
  ): Promise<Answered<Value, Failure>> {
    const noted = this.newMutation(mutation);
    const result = await answer;
    settleMutation(noted, result, revisionOf);
    if (noted.code === "bad_response" || noted.code === "invalid_request")
      this.world.report(
        "what the SDK says of a mutation",
        `${this.program.name} was told ${noted.code} of ${mutation.mark}`,
      );
    return result;
  }

  /** Calls `start` with a random timeout and a signal that may abort, and records the mutation. */
  write<Value, Failure extends SdkFailure>(
    mutation: NewMutation,
    start: (limits: Required<CallOptions>) => Promise<Answered<Value, Failure>>,
    revisionOf?: (value: Value) => number | null,
  ): Promise<Answered<Value, Failure>> {
    const { random } = this;
    const timeoutMs = random.chance(0.3)
      ? requestTimeoutMs
      : random.magnitude(20, requestTimeoutMs);
    const abort = new AbortController();
    const call = this.newCall(mutation.mark, timeoutMs);
    if (random.chance(0.15))
      this.process.after(random.magnitude(1, 500), () => {
        if (call.settledAtMs !== null) return;
        this.hurry(call, 0);
        abort.abort(new Error("no longer wanted"));
      });
    const answer = this.track("", 0, start({ timeoutMs, signal: abort.signal }), call);
    return this.mutate(mutation, answer, revisionOf);
  }

  /**
   * Records a key operation when `output` settles, or as unknown if the process exits first. A null
   * output means no effect.
   */
  async operate(
    operation: Pick<KeyOperation, "key" | "input">,
    output: Promise<KeyOutput | null>,
  ): Promise<void> {
    const { records, nowMs } = this.world;
    const started = { ...operation, client: this.number, calledAt: nowMs() };
    const unknown = (): void => {
      if (operation.input.kind === "get") return;
      records.operations.push({
        ...started,
        output: { kind: "unknown" },
        returnedAt: Number.POSITIVE_INFINITY,
      });
    };
    this.#lost.add(unknown);
    const came = await output;
    this.#lost.delete(unknown);
    if (came === null) return;
    if (came.kind === "unknown") unknown();
    else records.operations.push({ ...started, output: came, returnedAt: nowMs() });
  }

  /** The process has exited. Records its pending calls as unknown. */
  gone(): void {
    this.program.goneAtMs = this.world.nowMs();
    for (const lost of this.#lost) lost();
    this.#lost.clear();
    this.#open.clear();
  }
}

/** An SDK result. */
export type Answered<Value, Failure> =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly error: Failure };

/** A short description of a result. */
function textOf(value: unknown): string {
  if (typeof value !== "object" || value === null || !("ok" in value)) return "";
  return "error" in value ? JSON.stringify(value.error) : "ok";
}

type NewMutation = Pick<SdkMutation, "mark" | "mayRepeat" | "order">;

export type SdkFailure = {
  readonly code: KeyholdErrorCode;
  readonly detail: string;
  readonly actual?: number | null;
};

export function newMutation(
  records: SdkRecords,
  program: SdkProgram,
  mutation: NewMutation,
): SdkMutation {
  const noted = { ...mutation, program, outcome: "unknown", code: "nothing yet", revision: null };
  records.mutations.push(noted);
  return noted;
}

export function settleMutation<Value>(
  mutation: SdkMutation,
  result: Answered<Value, SdkFailure>,
  revisionOf: (value: Value) => number | null = () => null,
): void {
  if (!result.ok) {
    const { code, actual } = result.error;
    Object.assign(mutation, { outcome: outcomeOf(result.error), code, actual });
  } else if (result.value?.succeeded === false)
    Object.assign(mutation, { outcome: "nothing", code: "unmet conditions" });
  else Object.assign(mutation, { outcome: "done", code: "ok", revision: revisionOf(result.value) });
}

/** What an error says about the mutation's outcome. An abort in flight says so in its detail. */
export function outcomeOf({ code, detail }: SdkFailure): SdkOutcome {
  if (code === "aborted") return /^aborted($|; last error: )/.test(detail) ? "nothing" : "unknown";
  return ["outcome_unknown", "internal", "bad_response"].includes(code) ? "unknown" : "nothing";
}
