// Views of jobs, and the one definition of their health. It reads a wall clock, so apply must never
// depend on it.

import { tickText } from "../../base/tick-text.ts";
import { toIsoTime } from "./iso-time.ts";
import { highestOf, type JobState, newestOf, viewRun } from "./jobs.ts";
import { readLegacyKey } from "./legacy-key.ts";
import type { JobHealth, JobRecord, JobView, RunView } from "./types.ts";

/** Covers skewed clocks, an election, and the takeover after a lease has expired. */
const graceMs = 60_000;

export function viewJob(
  state: JobState,
  { name, job, nowMs }: { readonly name: string; readonly job: JobRecord; readonly nowMs: number },
): JobView {
  const { schedule, missed, trigger, paused, skipped } = job;
  const runs = job.runs.map((run) => viewRun(state, name, run));
  const legacyKey = readLegacyKey(state.tables, name)?.key ?? null;
  // A scheduler starts any tick that is shown as a retry, so a trigger is shown as one.
  const retry = trigger === undefined ? job.retry : ({ ...trigger, triggered: true } as const);
  // They first try to rerun the highest tick. A pause rejects that, so they would never get further.
  const highest = highestOf(runs);
  const isInTheWay =
    paused !== undefined && trigger !== undefined && highest?.outcome === "interrupted";
  const tick = highest === undefined || isInTheWay ? null : highest.tick;
  return {
    ...{ name, schedule, tick, runs, missed, retry, legacyKey },
    ...(paused && { paused }),
    ...(skipped && { skipped }),
    ...healthOf({ ...job, runs, legacyKey }, nowMs),
  };
}

type Facts = Pick<JobRecord, "schedule" | "blocked" | "paused" | "skipped"> &
  Pick<JobView, "runs" | "legacyKey">;

function healthOf(facts: Facts, nowMs: number): JobHealth {
  const { schedule, blocked, paused, skipped, runs, legacyKey } = facts;
  const isPast = (ms: number) => nowMs > ms + graceMs;
  const recordedDueMs = Math.min(schedule?.nextTick ?? never, blocked?.sinceMs ?? never);
  const dueMs = paused === undefined ? Math.max(recordedDueMs, skipped?.[0]?.to ?? 0) : never;

  const running = runs.find(({ outcome }) => outcome === "running");
  if (running !== undefined) {
    const { startedAtMs, timeLimitMs } = running;
    const endMs = timeLimitMs === null ? Math.max(startedAtMs, dueMs) : startedAtMs + timeLimitMs;
    const why = timeLimitMs === null ? "a later tick is due" : "it is past its time limit";
    if (isPast(endMs))
      return {
        health: "hung",
        healthDetail: `The run that started at ${toIsoTime(startedAtMs)} has not ended, and ${why}. Cancel the run, or break its lock to start it again.`,
      };
  }

  const tick = highestOf(runs)?.tick ?? 0;
  if (schedule !== null && tick > nowMs + graceMs)
    return {
      health: "ahead",
      healthDetail: `Tick ${tickText(tick)} is in the future, so no earlier tick can start. Correct the clock of the host that ran it, then remove the job${legacyKey === null ? "" : " and its last-run key"}.`,
    };

  // A run that outlasted the due time leaves its scheduler time to catch up.
  const endsMs = runs.map(({ endedAtMs }) => endedAtMs ?? 0);
  if (running === undefined && isPast(Math.max(dueMs, ...endsMs)))
    return {
      health: "overdue",
      healthDetail: `A run was due at ${toIsoTime(dueMs)} and has not started. Check that a scheduler is running and that nothing else holds the job's lock, or remove the job if it is retired.`,
    };

  // A job stays failing while its next run is in progress, so that its alert does not flap.
  // An operator who cancels a tick needs no alert about it.
  const isCancelled = (run: RunView) => runs.find((one) => one.tick === run.tick)?.cancelled;
  const ended = newestOf(runs.filter((run) => run.outcome !== "running" && !isCancelled(run)));
  if (ended === undefined || ended.outcome === "succeeded")
    return { health: "ok", healthDetail: null };
  const remedy = paused ? "trigger a run or resume the job" : "retry it or wait for the next tick";
  const advice =
    running === undefined
      ? `Fix the cause, then ${remedy}.`
      : `Attempt ${running.attempt} of tick ${tickText(running.tick)} is running now.`;
  return {
    health: "failing",
    healthDetail: `The run that started at ${toIsoTime(ended.startedAtMs)} ${outcomeTexts[ended.outcome]}. ${advice}`,
  };
}

const never = Number.POSITIVE_INFINITY;

const outcomeTexts: Partial<Record<RunView["outcome"], string>> = {
  failed: "failed",
  timedOut: "timed out",
  interrupted: "was interrupted",
};
