/**
 * Keeps the failure of a write or a lock call from passing unseen. Its result notes whether the
 * program reads it. If not, it fails the user's function that made the call, or else is reported.
 */
import { isPlainObject } from "../config/references.ts";
import {
  type Environment,
  idleClock,
  onProcessExit,
  sharedContextStorage,
} from "../environment.ts";
import type { WorkFailed } from "../errors.ts";
import { describeFailure, failureIn, isUnmetTransaction } from "../result.ts";

/** What a result was before it was watched. A transaction with an unmet condition is `ok`. */
export type Outcome = {
  readonly ok: boolean;
  readonly value?: unknown;
  readonly error?: { readonly code: string };
};

type Call = {
  /** The method and its key or name. */
  readonly name: string;
  /** The `currentRound` at its start. */
  readonly round: number;
  readonly environment: Environment;
};

type Unseen = Call & {
  readonly outcome: Outcome;
  /** The result that the program has. */
  readonly result: WeakRef<object>;
  readonly work: WorkCalls | undefined;
  readonly forget: () => void;
};

export function hasFailed({ ok, value }: Outcome): boolean {
  return !ok || (typeof value === "object" && value !== null && isUnmetTransaction(value));
}

let failureCount = 0;

/** The same for calls that start together, as in `Promise.all`, and higher after each failure. */
export function currentRound(): number {
  return failureCount;
}

const storage = sharedContextStorage<WorkCalls>("keyhold.workCalls.1");

/** The calls of one run of a user's function. A browser cannot tell which those are. */
export class WorkCalls {
  /** In the order of their failures. */
  unseen: Set<Unseen> | undefined;
  /** The first that was collected. The function may run for days, so the others are not kept. */
  collected: Unseen | undefined;

  run<Value>(work: () => Value): Value {
    return storage === undefined ? work() : storage.run(this, work);
  }

  /**
   * Takes the first failure that the function has neither looked at, nor passed to its caller
   * inside `returned`.
   */
  takeUnseen(returned: unknown): WorkFailed | undefined {
    if (this.unseen === undefined) return undefined;
    const passed = this.unseen.size === 0 ? undefined : partsOf(returned);
    const first =
      this.collected ?? [...this.unseen].find(({ result }) => !passed?.has(result.deref()));
    const failure = first && failureIn(first.outcome);
    if (first === undefined || failure === undefined) return undefined;
    first.forget();
    const what = `the function did not check the result of ${first.name}, which failed`;
    return { ...failure, detail: `${what}: ${describeFailure(failure.cause)}` };
  }
}

/** `root`, and all that its arrays and plain objects hold. It calls no getter. */
function partsOf(root: unknown): ReadonlySet<unknown> {
  const parts = new Set([root]);
  for (const part of parts)
    if (Array.isArray(part) || isPlainObject(part))
      for (const { value } of Object.values(Object.getOwnPropertyDescriptors(part)))
        parts.add(value);
  parts.delete(undefined);
  return parts;
}

const pending = new Set<Unseen>();
let ignoreExit = (): void => {};

const registry = new FinalizationRegistry<Unseen>((unseen) => {
  if (unseen.work?.unseen?.has(unseen)) unseen.work.collected ??= unseen;
  report(unseen);
});

/** Returns a copy of `outcome` that notes when one of its fields is read. */
export function watched(outcome: Outcome, call: Call): Outcome {
  failureCount += 1;
  const forget = () => {
    if (pending.delete(unseen) && pending.size === 0) ignoreExit();
    work?.unseen?.delete(unseen);
    registry.unregister(unseen);
  };
  const look = (): Outcome => {
    // A check such as `every` stops at the first failure. The others of its round are only reported.
    if (work?.unseen?.has(unseen))
      for (const other of work.unseen) if (other.round === call.round) work.unseen.delete(other);
    forget();
    return outcome;
  };
  // A closure here must not hold the result, or it would never be collected.
  const result = viewOf(outcome, look);
  const work = storage?.getStore();
  const unseen: Unseen = { ...call, outcome, result: new WeakRef(result), work, forget };
  if (pending.size === 0) ignoreExit = onProcessExit(reportUnseenAtExit);
  pending.add(unseen);
  if (work !== undefined) work.unseen = (work.unseen ?? new Set<Unseen>()).add(unseen);
  registry.register(result, unseen, unseen);
  return result;
}

function viewOf(outcome: Outcome, look: () => Outcome): Outcome {
  // Without this, `console.log` would print `[Getter]` for each field.
  const view = Object.defineProperty({}, Symbol.for("nodejs.util.inspect.custom"), { value: look });
  for (const name of Object.keys(outcome) as (keyof Outcome)[])
    Object.defineProperty(view, name, { enumerable: true, get: () => look()[name] });
  return view as Outcome;
}

/** Reports a closed client's failures. A caller may close it in `finally`, and look right after. */
export function reportUnseenOf(environment: Environment): void {
  const own = [...pending].filter((unseen) => unseen.environment === environment);
  if (own.length > 0) idleClock(environment.clock).setTimer(0, () => own.forEach(report));
}

function reportUnseenAtExit(): void {
  pending.forEach(report);
}

/** Leaves out the error's detail, which may quote a value. */
function report(unseen: Unseen): void {
  if (!pending.has(unseen)) return;
  unseen.forget();
  const why = unseen.outcome.error?.code ?? "an unmet condition";
  unseen.environment.warn?.(
    `${unseen.name} failed with ${why}, and its result was not checked. Read its "ok", or pass it to unwrap.`,
  );
}
