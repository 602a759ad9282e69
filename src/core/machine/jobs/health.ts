// Views of jobs, and the one definition of their health. It reads a wall clock, so apply must never
// depend on it.

import { tickText } from "../../base/tick-text.ts";
import { toIsoTime } from "./iso-time.ts";
import { readLegacyKey } from "./legacy-key.ts";
import { type JobState, viewRun } from "./runs.ts";
import { caughtUp, lastRuns, waitMsOf } from "./transitions.ts";
import type { Job, JobHealth, JobRecord, JobView, RequestView, RunView } from "./types.ts";
import { migrated } from "./version-14.ts";

/** Covers skewed clocks, an election, and the takeover after a lease has expired. */
const graceMs = 60_000;

export function viewJob(
  state: JobState,
  given: { readonly name: string; readonly job: JobRecord; readonly nowMs: number },
): JobView {
  const { name, nowMs } = given;
  const job = caughtUp(state, name, migrated(state, name, given.job));
  const { schedule, missed, paused, skipped, succeededAtMs } = job;
  const runs = lastRuns(job).map((run) => viewRun(state, name, run));
  const legacyKey = readLegacyKey(state.tables, name)?.key ?? null;
  const requests = job.requests.map((request): RequestView => {
    const { delayMs = 0, failures: _, isInPause: __, ...shown } = request;
    return { ...shown, dueAtMs: request.atMs + delayMs, waitMs: waitMsOf(job, request, nowMs) };
  });
  const tick = job.highest?.tick ?? null;
  return {
    ...{ name, schedule, tick, runs, requests, missed, succeededAtMs, legacyKey },
    ...(paused && { paused }),
    ...(skipped && { skipped }),
    ...healthOf({ ...job, runs, requests, legacyKey }, nowMs),
  };
}

type Facts = Omit<Job, "runs" | "requests"> & Pick<JobView, "runs" | "requests" | "legacyKey">;

function healthOf(facts: Facts, nowMs: number): JobHealth {
  const { schedule, blocked, paused, skipped, runs, requests, legacyKey } = facts;
  const isPast = (ms: number) => nowMs > ms + graceMs;
  const resumedAtMs = skipped?.[0]?.to ?? 0;
  const recordedDueMs = Math.min(schedule?.nextTick ?? never, blocked?.sinceMs ?? never);
  const dueMs = paused === undefined ? Math.max(recordedDueMs, resumedAtMs) : never;

  const running = runs.find(({ outcome }) => outcome === "running");
  if (running !== undefined) {
    const { startedAtMs, timeLimitMs } = running;
    const endMs = timeLimitMs === null ? Math.max(startedAtMs, dueMs) : startedAtMs + timeLimitMs;
    const why = timeLimitMs === null ? "a later tick is due" : "it is past its time limit";
    if (isPast(endMs))
      return {
        health: "hung",
        healthDetail: `The run that started at ${toIsoTime(startedAtMs)} has not ended, and ${why}. Cancel the run.`,
      };
  }

  const tick = facts.highest?.tick ?? 0;
  if (schedule !== null && tick > nowMs + graceMs)
    return {
      health: "ahead",
      healthDetail: `Tick ${tickText(tick)} is in the future, so no earlier tick can start. Correct the clock of the host that ran it, then remove the job${legacyKey === null ? "" : " and its last-run key"}.`,
    };

  // A run that outlasted the due time leaves its scheduler time to catch up.
  const freeSinceMs = facts.current ? never : Math.max(0, ...runs.map((run) => run.endedAtMs ?? 0));
  const check = "Check that a scheduler is running and that nothing else holds the job's lock";
  if (isPast(Math.max(dueMs, freeSinceMs)))
    return {
      health: "overdue",
      healthDetail: `A run was due at ${toIsoTime(dueMs)} and has not started. ${check}, or remove the job if it is retired.`,
    };
  const untaken = requests.find(
    ({ waitMs, dueAtMs }) => waitMs === 0 && isPast(Math.max(dueAtMs, resumedAtMs, freeSinceMs)),
  );
  if (untaken !== undefined)
    return {
      health: "overdue",
      healthDetail: `Attempt ${untaken.attempt} of tick ${tickText(untaken.tick)} was requested, and no scheduler has started it. ${check}, or cancel the request.`,
    };

  // A job stays failing while its next run is in progress, so that its alert does not flap.
  const { failure } = facts;
  if (failure === null) return { health: "ok", healthDetail: null };
  const remedy = paused ? "trigger a run or resume the job" : "retry it or wait for the next tick";
  const step =
    failure.outcome === "interrupted"
      ? "It may still be running, or may have done its work. Check that on its host"
      : "Fix the cause";
  const advice =
    running === undefined
      ? `${step}, then ${remedy}.`
      : `Attempt ${running.attempt} of tick ${tickText(running.tick)} is running now.`;
  return {
    health: "failing",
    healthDetail: `The run that started at ${toIsoTime(failure.startedAtMs)} ${outcomeTexts[failure.outcome]}. ${advice}`,
  };
}

const never = Number.POSITIVE_INFINITY;

const outcomeTexts: Partial<Record<RunView["outcome"], string>> = {
  failed: "failed",
  timedOut: "timed out",
  interrupted: "was interrupted",
};
