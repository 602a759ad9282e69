// Moves a job's due time, and counts the ticks that it misses. Only a caller can compute the ticks
// of a schedule, so all of this follows from the starts that the job sees.

import type { BodyOf } from "../command.ts";
import { isInPause, withEarlyTick } from "./pauses.ts";
import type { Calendar, JobSchedule } from "./types.ts";

type Start = Pick<BodyOf<"jobStart">, "tick" | "schedule" | "missed">;

/**
 * Moves the due time past a tick that a pause skips, so that the tick is not overdue. It is not
 * missed either, unless it was due before the pause.
 */
export function withSkipped<Job extends Calendar>(job: Job, start: Start, nowMs: number): Job {
  const { tick, schedule } = start;
  if (schedule === null) return job;
  const isChanged = job.schedule !== null && !isSame(job.schedule, schedule);
  const due = isChanged ? { ...job, schedule } : withLaterDue(job, schedule);
  if (due === job) return job;
  const isMissed = isLate(job, start) || !isInPause(job, tick);
  return withEarlyTick(withMissed(due, isMissed ? 1 : 0), tick, nowMs);
}

export function withMissed<Job extends Calendar>(job: Job, count: number): Job {
  return { ...job, missed: Math.min(job.missed + count, Number.MAX_SAFE_INTEGER) };
}

/** `locks.once` records no due time, so the callers that find its tick taken do. */
export function withLaterDue<Job extends Calendar>(job: Job, schedule: JobSchedule | null): Job {
  if (schedule === null) return job;
  const isLater =
    job.schedule === null ||
    (isSame(job.schedule, schedule) && schedule.nextTick > job.schedule.nextTick);
  return isLater ? { ...job, schedule } : job;
}

export function withBlocked<Job extends Calendar>(job: Job, tick: number, nowMs: number): Job {
  const { blocked } = job;
  if (blocked !== null && blocked.tick >= tick) return job;
  const { count = 0, sinceMs = nowMs } = blocked ?? {};
  return { ...job, blocked: { tick, count: count + 1, sinceMs } };
}

/** The ticks between `highest` and this start. Without the caller's count, it is a lower bound. */
export function missedBefore(job: Calendar, highest: number | undefined, start: Start): number {
  const { tick, missed } = start;
  const { blocked } = job;
  // The caller's count would include the ticks of a pause.
  const resumedAtMs = job.skipped?.[0]?.to ?? Number.NEGATIVE_INFINITY;
  const isCounted = missed !== null && missed.after === highest && missed.after > resumedAtMs;
  return Math.max(
    isCounted ? missed.count : 0,
    blocked === null ? 0 : blocked.count - (blocked.tick < tick ? 0 : 1),
    isLate(job, start) ? 1 : 0,
  );
}

/** Whether this start passes over the recorded due time, and no pause excuses that. */
function isLate(job: Calendar, { tick, schedule }: Start): boolean {
  const { schedule: stored } = job;
  if (stored === null || schedule === null || !isSame(stored, schedule)) return false;
  return tick > stored.nextTick && !isInPause(job, stored.nextTick);
}

export function isSame(one: JobSchedule, other: JobSchedule): boolean {
  return one.cron === other.cron && one.timeZone === other.timeZone;
}
