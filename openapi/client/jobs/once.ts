/**
 * Runs a job once per tick. The lock keeps runs from overlapping, and a key records the highest
 * tick that was started. Ticks only rise, so that one record rules out every earlier tick, whatever
 * the callers' clocks say.
 */

import { isAbortOf, pause } from "../base/signals.ts";
import {
  createGetText,
  createKeys,
  type GetError,
  type PutError,
  withPlainJson,
} from "../config/keys.ts";
import type { InvalidValue } from "../config/schema.ts";
import type { Transport } from "../connection/transport.ts";
import { momentOf } from "../environment.ts";
import { aborted, type LockLost, type WithResult, withResult } from "../errors.ts";
import type { AcquireError, AcquireOptions } from "../locks/acquire.ts";
import { promptly } from "../locks/cleanup.ts";
import { Hold } from "../locks/hold.ts";
import { verifyFence } from "../locks/lock-request.ts";
import { defined, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { pauseTextOf } from "./pauses.ts";

/**
 * Options of `locks.once`. Give either `everyMs` or `tick`.
 *
 * @deprecated Use `client.jobs` and its types.
 * @category Deprecated
 */
export type OnceOptions = Omit<AcquireOptions, "limit" | "reentryKey" | "waitMs"> & {
  /**
   * The period. The tick is the Unix time at which the current period began on this machine's
   * clock. Periods count from 1970 in UTC. Use at most the shortest gap between two runs.
   */
  readonly everyMs?: number;
  /** The run that this call is for: its scheduled time, or any integer that rises with each run. */
  readonly tick?: number | Date;
  /**
   * Run a tick again if its runner died or lost the lock. The job must then be safe to repeat.
   * Default: false, so a tick starts at most once.
   */
  readonly rerun?: boolean;
  /**
   * How long to wait for a run in progress. Default: 0. With `rerun`, callers wait in order to take
   * over, and the default is `everyMs`, or an hour with `tick`.
   */
  readonly waitMs?: number;
};

/**
 * The record of a job's last run, in the key `NAME/last-run`. Times are on the runner's clock.
 *
 * @deprecated Use `client.jobs` and its types.
 * @category Deprecated
 */
export type JobRun = {
  readonly tick: number;
  /** 1, or more for a rerun. */
  readonly attempt: number;
  readonly owner: string | null;
  readonly fence: number;
  readonly startedAt: string;
  readonly endedAt: string | null;
  /** `started` means that the job is still running, or that it was interrupted. */
  readonly outcome: "started" | "succeeded" | "failed";
};

/**
 * Whether this call ran the job. `taken`: this tick or a later one was already started. `locked`:
 * another caller has the lock, to start this tick or to finish an earlier one.
 *
 * @deprecated Use `client.jobs` and its types.
 * @category Deprecated
 */
export type OnceResult<Value> =
  | { readonly ran: true; readonly value: Value; readonly last: JobRun }
  | { readonly ran: false; readonly reason: "taken" | "locked"; readonly last: JobRun | null };

/** The signature of `locks.once`. */
export type Once = <Value>(
  name: string,
  options: OnceOptions,
  job: (hold: Hold, run: JobRun) => Value | Promise<Value>,
) => Promise<
  Result<
    OnceResult<Value>,
    | Exclude<AcquireError, LockLost>
    | WithResult<LockLost, Value>
    | GetError
    | PutError
    | InvalidValue
  >
>;

type Recorded = { readonly last: JobRun | null; readonly expect: "absent" | { revision: number } };

/** A timer may fire just before its period begins. */
const earlyMsMax = 50;
const hourMs = 3_600_000;
/** The pauses in which another caller that has the lock can record that it started the tick. */
const startPausesMs = [50, 100, 200, 400, 800, 1_600];

export function createOnce(
  transport: Transport,
  acquire: (name: string, options: AcquireOptions) => Promise<Result<Hold, AcquireError>>,
): Once {
  const { environment, requestTimeoutMs } = transport.settings;
  const { put } = createKeys(withPlainJson(transport));
  const getText = createGetText(transport);
  const nowMs = () => momentOf(environment.clock).wallTimeMs;

  const read = async (
    key: string,
    signal: AbortSignal | undefined,
  ): Promise<Result<Recorded, GetError | InvalidValue>> => {
    const found = await getText(key, defined({ signal }));
    if (!found.ok)
      return found.error.code === "key_not_found" ? ok({ last: null, expect: "absent" }) : found;
    const last = parseRun(found.value.text);
    if (last !== undefined) return ok({ last, expect: { revision: found.value.modRevision } });
    const detail = `${key} is not the record of a run; delete it, or give the job another name`;
    return err({ code: "invalid_value", detail, issues: [{ message: detail }] });
  };

  /** Whether the job of that name has the tick, or is paused. */
  const isInJob = async (name: string, tick: number, signal?: AbortSignal): Promise<boolean> => {
    const found = await transport.call({
      operation: "getJob",
      name,
      send: (target) =>
        transport.rest.GET("/v1/jobs/{name}", { ...target, params: { path: { name } } }),
      mutates: false,
      signal,
    });
    if (!found.ok) return false;
    const { runs, paused } = found.value.data;
    if (runs.some((run) => run.tick === tick)) return true;
    if (paused !== undefined)
      environment.warn?.(`${name} is skipped because the job ${pauseTextOf(paused)}`);
    return paused !== undefined;
  };

  /** Returns why no caller runs `tick`, which this one has skipped, or undefined if one does. */
  const whyNotRun = async (
    name: string,
    tick: number,
    seen: JobRun | null,
    { everyMs, signal }: OnceOptions,
  ): Promise<string | undefined> => {
    const key = `${name}/last-run`;
    let last = seen;
    for (let round = 0; ; round++) {
      if (last !== null && last.tick > tick) {
        const aheadMs = last.tick - tick;
        if (everyMs === undefined)
          return `the later tick ${last.tick} was started; if the ticks have changed, delete ${key}`;
        return aheadMs > Math.max(everyMs, 60_000)
          ? `its last tick is ${aheadMs} ms ahead; check the clocks, then delete ${key}`
          : undefined;
      }
      if (last?.tick === tick && last.outcome !== "started") return undefined;

      const runner = last?.outcome === "started" ? last : undefined;
      const held =
        runner &&
        (await verifyFence(transport, { name, fence: runner.fence }, defined({ signal })));
      const who = `${runner?.owner ?? "a caller"} at ${runner?.startedAt}`;
      if (held?.ok === true)
        return runner?.tick === tick
          ? undefined
          : `tick ${runner?.tick}, started by ${who}, is still running`;
      if (last?.tick !== tick) {
        const pauseMs = startPausesMs[round];
        if (pauseMs === undefined) return "another client holds the lock";
        await pause(environment.clock, pauseMs, signal, transport.closed);
      } else if (held?.error.code !== "not_holder") return undefined;

      // The runner may have finished, or another caller started, since the last read.
      const again = await read(key, signal);
      if (!again.ok)
        return `its record cannot be read (${again.error.code}): ${again.error.detail}`;
      const now = again.value.last;
      if (now?.tick === tick && now.outcome === "started" && now.fence === runner?.fence)
        return `this tick, started by ${who}, was interrupted`;
      last = now;
    }
  };

  return async (name, options, job) => {
    const { everyMs, tick: _, rerun = false, ...terms } = options;
    const tick = tickOf(options, nowMs());
    const key = `${name}/last-run`;
    const isTaken = (last: JobRun | null) =>
      last !== null &&
      (last.tick > tick || (last.tick === tick && !(rerun && last.outcome === "started")));
    const skip = async (reason: "taken" | "locked", last: JobRun | null) => {
      const why = await whyNotRun(name, tick, last, options);
      if (why !== undefined) environment.warn?.(`${name} is skipped because ${why}`);
      return ok({ ran: false as const, reason, last });
    };

    // A late caller must not take the lock, or the callers of the next tick could find it held.
    const seen = await read(key, terms.signal);
    if (!seen.ok) return seen;
    if (isTaken(seen.value.last)) return skip("taken", seen.value.last);

    const waitMs = terms.waitMs ?? (rerun ? Math.min(everyMs ?? hourMs, 24 * hourMs) : 0);
    const acquired = await acquire(name, { ...terms, waitMs });
    if (!acquired.ok) {
      const isLocked = ["lock_held", "wait_timeout"].includes(acquired.error.code);
      return isLocked ? skip("locked", seen.value.last) : acquired;
    }
    const hold = acquired.value;
    let recording: Promise<JobRun> | undefined;
    try {
      const recorded = await read(key, terms.signal);
      if (!recorded.ok) return recorded;
      const { last, expect } = recorded.value;
      if (isTaken(last)) return skip("taken", last);

      const run: JobRun = Object.freeze({
        tick,
        attempt: last?.tick === tick ? last.attempt + 1 : 1,
        owner: terms.owner ?? environment.owner?.() ?? null,
        fence: hold.fence,
        startedAt: new Date(nowMs()).toISOString(),
        endedAt: null,
        outcome: "started",
      });
      const starting = put(key, run, { guard: hold, expect, comment: run.outcome });
      const started = await promptly(transport, starting, terms.signal);
      if (started === undefined)
        return err(aborted("the tick may count as started", transport.lastFailure()));
      if (!started.ok) {
        // The cluster rejects this write in the same way if `client.jobs` already has the tick.
        const isJobs =
          started.error.code === "revision_mismatch" && (await isInJob(name, tick, terms.signal));
        return isJobs ? ok({ ran: false, reason: "taken", last }) : started;
      }

      // The revision guards this write instead of the lock, so a job that finished in time is
      // recorded even if an outage outlasts the lease.
      const record = async (outcome: JobRun["outcome"]): Promise<JobRun> => {
        const ended = { ...run, endedAt: new Date(nowMs()).toISOString(), outcome };
        const terms = { expect: { revision: started.value.modRevision }, comment: outcome };
        const attempt = async (leftMs: () => number) => {
          const written = await put(key, ended, { ...terms, timeoutMs: leftMs() });
          return written.ok ? undefined : written.error;
        };
        const failure = await attempt(() => Math.min(requestTimeoutMs + hold.ttlMs, timeMsMax));
        if (failure === undefined) return ended;
        if (
          !transport.cleanups.resume({ what: `record that ${name} ${outcome}`, attempt }, failure)
        )
          environment.warn?.(
            `cannot record that ${name} ${outcome}: ${failure.code}: ${failure.detail}`,
          );
        return run;
      };

      const end = async (outcome: JobRun["outcome"]): Promise<JobRun> => {
        recording = record(outcome);
        return (await promptly(transport, recording, terms.signal)) ?? run;
      };

      const lostEarly = lossOf(hold);
      if (lostEarly !== undefined) return lostEarly;
      try {
        const value = await job(hold, run);
        const lost = lossOf(hold);
        if (lost !== undefined) return err(withResult(lost.error, value));
        return ok({ ran: true, value, last: await end("succeeded") });
      } catch (error) {
        const lost = lossOf(hold);
        if (lost === undefined) await end("failed");
        else if (isAbortOf(hold.signal, error)) return lost;
        throw error;
      }
    } finally {
      // The record goes first, or the next holder would take the run for an interrupted one.
      const release = () => hold.release();
      await promptly(transport, recording?.then(release, release) ?? release(), terms.signal);
    }
  };
}

function tickOf({ everyMs, tick }: OnceOptions, nowMs: number): number {
  if (tick === undefined && everyMs !== undefined && Number.isSafeInteger(everyMs) && everyMs > 0)
    return Math.floor((nowMs + Math.min(earlyMsMax, everyMs / 10)) / everyMs) * everyMs;
  const named = tick instanceof Date ? tick.getTime() : tick;
  if (everyMs === undefined && named !== undefined && Number.isSafeInteger(named)) return named;
  throw new TypeError(
    "locks.once needs either everyMs, a positive integer, or tick, an integer or a Date",
  );
}

function parseRun(text: string): JobRun | undefined {
  try {
    const run = JSON.parse(text) as JobRun;
    return [run.tick, run.attempt].every(Number.isSafeInteger) ? run : undefined;
  } catch {
    return undefined;
  }
}

/** A job whose hold ended first, even by its own release, may have stopped early. */
function lossOf(hold: Hold): { readonly ok: false; readonly error: LockLost } | undefined {
  const loss = Hold.lossOf(hold);
  if (loss === undefined) return undefined;
  const reason =
    loss.reason === "released" || loss.reason === "handedOver" ? "notHolder" : loss.reason;
  const { message: detail, broken } = loss;
  return err({ code: "lock_lost", reason, detail, fence: hold.fence, ...defined({ broken }) });
}
