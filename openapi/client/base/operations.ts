/**
 * Waits for operations that run users' functions, such as a schedule, without a deadlock when one
 * of those functions awaits that wait.
 *
 * The engine's async stack trace lists the functions that await the current one, and costs nothing
 * until it is read. AsyncLocalStorage tells only where a call was made, so a job's
 * `void client.shutdown().then(exit)` would exit too early.
 *
 * A trace ends at a callback, and at a promise that has two handlers. The wait then lasts as it does
 * for any other caller. So between a user's function and `add`, give each promise only one handler.
 */
import { type Clock, hostEnvironment, idleClock } from "../environment.ts";
import { pause } from "./signals.ts";

/** A pending wait for the operations named `target`, and the names of those that await it. */
type Wait = { readonly target: string; callers: readonly string[] };

const waits = new Set<Wait>();

/** A function may await the result of a call long after it has made the call. */
const checkIntervalMsMax = 100;

/** Random, because a program may load several copies of the SDK. */
const namePrefix = `keyhold_${hostEnvironment.random().toString(36).slice(2)}`;
let namesCount = 0;

export class Operations {
  readonly #name = `${namePrefix}_${++namesCount}`;
  readonly #onIdle: (() => void)[] = [];
  #count = 0;

  /** Appears in a trace under `#name`, once for each operation. */
  readonly #frame = Object.defineProperty(
    async <Value>(operation: Promise<Value>, onFailure: () => void): Promise<Value> => {
      this.#count += 1;
      try {
        return await operation;
      } catch (error) {
        onFailure();
        throw error;
      } finally {
        this.#count -= 1;
        while (this.isIdle && this.#onIdle.length > 0) this.#onIdle.pop()?.();
      }
    },
    "name",
    { value: this.#name },
  );

  get isIdle(): boolean {
    return this.#count === 0;
  }

  /** Whether every operation awaits a call of `waitFor`. */
  get areAllWaiting(): boolean {
    return callersOf(this.#name).filter((name) => name === this.#name).length >= this.#count;
  }

  /** Whether one of them awaits a call of `waitFor` on `other`. */
  awaits(other: Operations): boolean {
    return callersOf(other.#name).includes(this.#name);
  }

  /** Use the result in place of `operation`. Its rejection counts as handled. */
  add<Value>(operation: Promise<Value>): Promise<Value> {
    const added: Promise<Value> = this.#frame(operation, () => void added.catch(() => {}));
    return added;
  }

  /** Resolves when no operation is left. */
  idle(): Promise<void> {
    return new Promise((resolve) => (this.isIdle ? resolve() : this.#onIdle.push(resolve)));
  }

  /**
   * Waits for `end`, which waits for these operations. If one of them awaits this call, it waits
   * only until `mayReturn` holds.
   */
  async waitFor(clock: Clock, end: Promise<void>, mayReturn = () => true): Promise<void> {
    const idle = idleClock(clock);
    const ended = new AbortController();
    const onEnd = () => ended.abort();
    end.then(onEnd, onEnd);
    const wait: Wait = { target: this.#name, callers: [] };
    waits.add(wait);
    try {
      // The caller has yet to await this call.
      await Promise.resolve();
      for (let ms = 1; !ended.signal.aborted; ms = Math.min(2 * ms, checkIntervalMsMax)) {
        if (this.isIdle) break;
        wait.callers = awaitingNames();
        if (isDeadlocked(wait) && mayReturn()) return;
        await pause(idle, ms, ended.signal);
      }
      await end;
    } finally {
      waits.delete(wait);
    }
  }
}

function callersOf(name: string): readonly string[] {
  return [...waits].flatMap(({ target, callers }) => (target === name ? callers : []));
}

/** Follows other waits too, because two jobs may each await the end of the other's schedule. */
function isDeadlocked({ target, callers }: Wait): boolean {
  const blocked = new Set(callers);
  for (const name of blocked) for (const caller of callersOf(name)) blocked.add(caller);
  return blocked.has(target);
}

type CallSite = { readonly getFunctionName: () => string | null };

/** The program's own settings could cut the trace short, or rename its functions by a source map. */
const traceSettings = Object.entries({
  stackTraceLimit: 1_000,
  prepareStackTrace: (_: Error, sites: readonly CallSite[]) =>
    sites.map((site) => site.getFunctionName()).join(),
});

function awaitingNames(): readonly string[] {
  const saved = traceSettings.map(([name]) => [name, Reflect.get(Error, name)] as const);
  // Unlike an assignment, this does not throw if the program has frozen `Error`.
  for (const [name, value] of traceSettings) Reflect.set(Error, name, value);
  try {
    return String(new Error().stack).match(/keyhold_\w+/g) ?? [];
  } finally {
    for (const [name, value] of saved) Reflect.set(Error, name, value);
  }
}
