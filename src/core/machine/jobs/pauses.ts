// Which ticks belong to a pause. Only the leader's clock decides, not when a caller tries a tick.

import { jobPausesMax } from "../limits.ts";
import type { Calendar } from "./types.ts";

/** Whether `tick` is a time in a pause. The current pause is taken to last. */
export function isInPause({ paused, skipped = [] }: Calendar, tick: number): boolean {
  if (paused !== undefined && paused.atMs <= tick) return true;
  return skipped.some(({ from, to }) => from <= tick && tick <= to);
}

/** Notes a tick that a caller has tried in the pause, but before its time. */
export function withEarlyTick<Job extends Calendar>(job: Job, tick: number, nowMs: number): Job {
  const ticks = [tick, job.earlyTick ?? 0].filter((one) => one > nowMs);
  return ticks.length === 0 ? job : { ...job, earlyTick: Math.min(...ticks) };
}

/** Ends the pause. A tick that was tried early is due again if its time has not come. */
export function withoutPause<Job extends Calendar>(before: Job, nowMs: number): Job {
  const { paused, earlyTick = 0, ...rest } = before;
  const job = rest as Job;
  if (paused === undefined) return before;
  // If the clock went back, the ticks that are yet to come belong to no pause.
  const earlier = (job.skipped ?? []).map(({ from, to }) => ({ from, to: Math.min(to, nowMs) }));
  const skipped = [{ from: paused.atMs, to: nowMs }, ...earlier].slice(0, jobPausesMax);
  const { schedule } = job;
  if (schedule === null || earlyTick <= nowMs) return { ...job, skipped };
  const nextTick = Math.min(schedule.nextTick, earlyTick);
  return { ...job, skipped, schedule: { ...schedule, nextTick } };
}
