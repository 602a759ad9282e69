// Views of jobs, and the one definition of their health. It reads a wall clock, so apply must never
// depend on it.

import { toIsoTime } from "./iso-time.ts";
import { highestOf, type JobState, viewRun } from "./jobs.ts";
import { readLegacyKey } from "./legacy-key.ts";
import type { JobHealth, JobRecord, JobView, RunView } from "./types.ts";

/** Covers skewed clocks, an election, and the takeover after a lease has expired. */
const graceMs = 60_000;

export function viewJob(
  state: JobState,
  { name, job, nowMs }: { readonly name: string; readonly job: JobRecord; readonly nowMs: number },
): JobView {
  const { schedule, missed, retry } = job;
  const runs = job.runs.map((run) => viewRun(state, name, run));
  const legacyKey = readLegacyKey(state.tables, name)?.key ?? null;
  const view = { name, schedule, tick: highestOf(runs)?.tick ?? null, runs, missed, retry };
  return { ...view, legacyKey, ...healthOf({ ...job, runs, legacyKey }, nowMs) };
}

type Facts = Pick<JobRecord, "schedule" | "blocked"> & Pick<JobView, "runs" | "legacyKey">;

function healthOf({ schedule, blocked, runs, legacyKey }: Facts, nowMs: number): JobHealth {
  const isPast = (ms: number) => nowMs > ms + graceMs;
  const dueMs = Math.min(schedule?.nextTick ?? never, blocked?.sinceMs ?? never);

  const running = runs.find(({ outcome }) => outcome === "running");
  if (running !== undefined) {
    const { startedAtMs, timeLimitMs } = running;
    const endMs = timeLimitMs === null ? Math.max(startedAtMs, dueMs) : startedAtMs + timeLimitMs;
    const why = timeLimitMs === null ? "a later tick is due" : "it is past its time limit";
    if (isPast(endMs))
      return {
        health: "hung",
        healthDetail: `The run that started at ${toIsoTime(startedAtMs)} has not ended, and ${why}. Stop its process, or break its lock.`,
      };
  }

  const tick = highestOf(runs)?.tick ?? 0;
  if (schedule !== null && tick > nowMs + graceMs)
    return {
      health: "ahead",
      healthDetail: `Tick ${tick} is in the future, so no earlier tick can start. Correct the clock of the host that ran it, then remove the job${legacyKey === null ? "" : " and its last-run key"}.`,
    };

  // A run that outlasted the due time leaves its scheduler time to catch up.
  const endsMs = runs.map(({ endedAtMs }) => endedAtMs ?? 0);
  if (running === undefined && isPast(Math.max(dueMs, ...endsMs)))
    return {
      health: "overdue",
      healthDetail: `A run was due at ${toIsoTime(dueMs)} and has not started. Check that a scheduler is running and that nothing else holds the job's lock, or remove the job if it is retired.`,
    };

  // A job stays failing while its next run is in progress, so that its alert does not flap.
  const ended = highestOf(runs.filter(({ outcome }) => outcome !== "running"));
  if (ended === undefined || ended.outcome === "succeeded")
    return { health: "ok", healthDetail: null };
  return {
    health: "failing",
    healthDetail: `The run that started at ${toIsoTime(ended.startedAtMs)} ${outcomeTexts[ended.outcome]}. Fix the cause, then retry it or wait for the next tick.`,
  };
}

const never = Number.POSITIVE_INFINITY;

const outcomeTexts: Partial<Record<RunView["outcome"], string>> = {
  failed: "failed",
  timedOut: "timed out",
  interrupted: "was interrupted",
};
