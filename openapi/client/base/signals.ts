/** Helpers for AbortSignals that live as long as the client and have many subscribers. */
import type { Clock } from "../environment.ts";
import { LinkedList } from "./linked-list.ts";

/** An aborted operation throws the signal's reason, or an AbortError with it as the cause. */
export function isAbortOf({ aborted, reason }: AbortSignal, error: unknown): boolean {
  return aborted && (error === reason || (error as Error | undefined)?.cause === reason);
}

/** axios and got drop the signal's reason, but keep the signal among the request's options. */
type LibraryError = Error & {
  readonly config?: { readonly signal?: AbortSignal };
  readonly options?: { readonly signal?: AbortSignal };
};

/**
 * Whether `error`, or the error that it wraps, comes from an operation that `signal` has cancelled.
 * Among other abort errors, only a timeout rules that out: node-fetch shows no reason, and a program
 * may forward `signal` to a controller of its own, with any reason.
 */
export function wasCancelledBy(signal: AbortSignal, error: unknown): "yes" | "maybe" | "no" {
  if (isAbortOf(signal, error)) return "yes";
  const abort = [error, (error as Error | undefined)?.cause].find(isAbortError);
  if (!signal.aborted || abort === undefined) return "no";

  const given = (abort.config ?? abort.options)?.signal;
  const reason: unknown = abort.cause ?? given?.reason;
  if (reason === signal.reason) return "yes";
  return (reason as Error | undefined)?.name === "TimeoutError" ? "no" : "maybe";
}

/** Some libraries, such as openai, name only the error's class. */
function isAbortError(error: unknown): error is LibraryError {
  const thrown = error as Error | undefined;
  return [thrown?.name, thrown?.constructor?.name].some(
    (name) => typeof name === "string" && /(Abort|Canceled)Error$/.test(name),
  );
}

const fanOuts = new WeakMap<AbortSignal, LinkedList<() => void>>();

/**
 * Calls `callback` when `signal` aborts, or at once if it already has. Returns a function that
 * unsubscribes. All callbacks share one listener, because Node.js warns about the eleventh and a
 * busy client has hundreds of calls on one signal.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  if (signal.aborted) {
    callback();
    return () => {};
  }
  return (fanOuts.get(signal) ?? listenOnce(signal)).add(callback);
}

function listenOnce(signal: AbortSignal): LinkedList<() => void> {
  const callbacks = new LinkedList<() => void>();
  fanOuts.set(signal, callbacks);
  signal.addEventListener(
    "abort",
    () => {
      for (const callback of callbacks.toArray()) callback();
    },
    { once: true },
  );
  return callbacks;
}

/** `fetch` takes null for no signal, so programs pass that too. */
function isSignal(signal: AbortSignal | undefined): signal is AbortSignal {
  return signal !== undefined && signal !== null;
}

/** Resolves after `delayMs`, or as soon as one of `signals` aborts. */
export function pause(
  clock: Clock,
  delayMs: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  return new Promise((resolve) => {
    const given = signals.filter(isSignal);
    if (given.some((signal) => signal.aborted)) return resolve();
    const finish = () => {
      cancel();
      for (const unlink of unlinks) unlink();
      resolve();
    };
    const cancel = clock.setTimer(delayMs, finish);
    const unlinks = given.map((signal) => onAbort(signal, finish));
  });
}

/**
 * Returns a controller that aborts with any of `signals`. Call `unlink` when done, because the
 * signals may live as long as the program. `AbortSignal.any` lets go only at a garbage collection.
 */
export function linkedController(signals: readonly (AbortSignal | undefined)[]): {
  readonly controller: AbortController;
  readonly unlink: () => void;
} {
  const controller = new AbortController();
  const unlinks = signals
    .filter(isSignal)
    .map((signal) => onAbort(signal, () => controller.abort(signal.reason)));
  return {
    controller,
    unlink: () => {
      for (const unlink of unlinks) unlink();
    },
  };
}
