/** Calls a job's function for one run, and decides how the run ended. */

import { maskedUrlsIn } from "../base/masked-url.ts";
import { linkedController, onAbort, pause } from "../base/signals.ts";
import { WorkCalls } from "../base/unseen.ts";
import type { Transport } from "../connection/transport.ts";
import { Hold } from "../locks/hold.ts";
import { describeFailure, failureIn, KeyholdError } from "../result.ts";
import {
  dropsValue,
  type JobContext,
  type JobFunction,
  type JobOptions,
  supervised,
} from "./options.ts";

export type Ending<Value> =
  | { readonly outcome: "succeeded"; readonly value: Value }
  | { readonly outcome: keyof typeof failures; readonly error: string; readonly cause?: unknown };

export const failures = {
  failed: { code: "job_failed", verb: "failed" },
  timedOut: { code: "job_timed_out", verb: "timed out" },
  interrupted: { code: "job_interrupted", verb: "was interrupted" },
} as const;

export const handedOver = "handed over by a process that was stopping";
/** The timeout for verifying the lock after a run, so that an outage cannot delay its record. */
export const lastCheckMs = 1_000;

type Invocation<Value> = {
  readonly transport: Transport;
  readonly handOver: AbortSignal;
  readonly options: JobOptions & { readonly graceMs: number };
  readonly job: JobFunction<Value>;
};

/**
 * Calls the job, and waits until it settles or has ignored its signal for `graceMs`. A job that
 * returns has succeeded, unless it may have quit early because it saw a request to stop.
 */
export async function invoke<Value>(
  { transport, handOver, options, job }: Invocation<Value>,
  hold: Hold,
  run: Omit<JobContext, "signal">,
): Promise<Ending<Value>> {
  const { clock } = transport.settings.environment;
  const { lifecycle, stopped } = transport;
  const { timeLimitMs, graceMs } = options;
  const stop = new AbortController();
  let forced: Ending<Value> | undefined;
  const stopRun = (outcome: "timedOut" | "interrupted", error: string, reason?: unknown) => {
    forced ??= { outcome, error };
    stop.abort(reason ?? new KeyholdError({ code: failures[outcome].code, detail: error }));
  };
  const leaving = linkedController([handOver, options.signal]);
  const lost = hold.signal;
  const cleanUps = [
    leaving.unlink,
    onAbort(leaving.controller.signal, () =>
      stopRun("interrupted", options.rerun === false ? "its process was stopping" : handedOver),
    ),
    onAbort(lost, () => stopRun("interrupted", lost.reason.message, lost.reason)),
  ];
  if (timeLimitMs !== undefined) {
    const error = `the run exceeded its time limit of ${timeLimitMs} ms`;
    cleanUps.push(clock.setTimer(timeLimitMs, () => stopRun("timedOut", error)));
  }

  const waitsBefore = lifecycle.waits;
  const stopWatching = watchUse(hold);
  let hasSignal = false;
  const context = {
    ...run,
    get signal() {
      hasSignal = true;
      return stop.signal;
    },
  };
  const settled = new AbortController();
  const abandoned = new Promise<undefined>((resolve) => {
    if (supervised in options) return;
    // A closed client frees no lock whose work may still run. It expires with its TTL.
    const abandon = () => stopped.aborted || resolve(undefined);
    onAbort(stop.signal, () => void pause(clock, graceMs, settled.signal, stopped).then(abandon));
  });
  const ending = await Promise.race([endingOf(() => job(hold, context), options), abandoned]);
  settled.abort();
  const hasUsedHold = stopWatching();
  const forcedDuringRun = forced;
  const wasLostDuringRun = lost.aborted;

  // A write that was rejected because the lock is gone is no failure of the job.
  if (ending?.outcome === "failed" && !hold.signal.aborted && forced === undefined)
    await hold.verify({ signal: stop.signal });
  // Reading the signal notices a lease that ran out while the job blocked the event loop.
  const isLost = hold.signal.aborted;
  for (const cleanUp of cleanUps) cleanUp();
  if (ending?.outcome !== "succeeded")
    return (forcedDuringRun ?? (isLost ? forced : ending)) as Ending<Value>;

  if (forcedDuringRun === undefined)
    return (hasUsedHold && !isLost ? await lossSinceRenewal(hold) : undefined) ?? ending;
  // The job's own signal is one way to notice. Its caller's is another, as is a lock that it was
  // denied, or a write that its hold no longer guards.
  const mayHaveStopped =
    hasSignal ||
    options.signal?.aborted === true ||
    (forcedDuringRun.outcome === "interrupted" && lifecycle.waits > waitsBefore) ||
    (wasLostDuringRun && hasUsedHold);
  return mayHaveStopped ? forcedDuringRun : ending;
}

/** Everything through which a job can learn that its lock is lost. */
const revealing = ["fence", "signal", "state", "onState", "remainingMs", "verify"] as const;

/** Returns a function that ends the watching, and says whether any of `revealing` was read. */
function watchUse(hold: Hold): () => boolean {
  const { fence } = hold;
  let isUsed = false;
  for (const name of revealing)
    Object.defineProperty(hold, name, {
      configurable: true,
      get() {
        isUsed = true;
        return name === "fence" ? fence : Reflect.get(Hold.prototype, name, hold);
      },
    });
  return () => {
    for (const name of revealing.slice(1)) Reflect.deleteProperty(hold, name);
    Object.defineProperty(hold, "fence", { value: fence });
    return isUsed;
  };
}

async function endingOf<Value>(
  call: () => Value | Promise<Value>,
  options: JobOptions,
): Promise<Ending<Value>> {
  const failed = (cause: unknown, error = describeFailure(cause)) =>
    ({ outcome: "failed", error: maskedUrlsIn(error), cause }) as const;
  try {
    const calls = new WorkCalls();
    const value = await calls.run(call);
    const returned = failureIn(value);
    if (returned !== undefined) return failed(returned.cause);
    const unseen = calls.takeUnseen(dropsValue in options ? undefined : value);
    return unseen ? failed(unseen.cause, unseen.detail) : { outcome: "succeeded", value };
  } catch (error) {
    return failed(error);
  }
}

/** If the lock was broken since the last renewal, the job may have seen a write rejected. */
async function lossSinceRenewal(hold: Hold): Promise<Ending<never> | undefined> {
  const verified = await hold.verify({ timeoutMs: lastCheckMs });
  if (verified.ok || verified.error.code !== "not_holder") return undefined;
  return { outcome: "interrupted", error: hold.signal.reason.message };
}
