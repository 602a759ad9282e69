// A job's record up to cluster version 14. These rules are part of the format of the stored log, so
// they never change.

import { jobRunsMax } from "../limits.ts";
import { runEndingsSinceVersion } from "../versions.ts";
import {
  failureOf,
  hasSucceeded,
  highestOf,
  type JobState,
  newestOf,
  outcomeOf,
  runOf,
  successesFirst,
} from "./runs.ts";
import type { Job, Job14, JobRecord, RunRecord, RunRequest } from "./types.ts";

export const emptyJob14: Job14 = {
  schedule: null,
  runs: [],
  missed: 0,
  blocked: null,
  retry: null,
};

/** Adds a run that has just started. It fulfils the request for its tick. */
export function withRun(before: Job14, run: RunRecord): Job14 {
  const job = before.trigger?.tick === run.tick ? withoutTrigger(before) : before;
  const all = [run, ...job.runs];
  const highest = highestOf(all);
  const dropped = all.length > jobRunsMax ? all.findLast((one) => one !== highest) : undefined;
  const runs = all.filter((one) => one !== dropped);
  const { retry } = job;
  const isPending = retry?.tick !== run.tick && runs.some(({ tick }) => tick === retry?.tick);
  const isNewTick = run === highest && run.tick !== highestOf(job.runs)?.tick;
  return { ...job, runs, retry: isPending ? retry : null, blocked: isNewTick ? null : job.blocked };
}

export function withoutTrigger({ trigger: _, ...job }: Job14): Job14 {
  return job;
}

/** Replaces the run that has the same fence. A success makes a retry of its tick needless. */
export function withChanged(job: Job14, run: RunRecord): Job14 {
  const runs = job.runs.map((one) => (one.fence === run.fence ? run : one));
  const isDone = hasSucceeded(run) && job.retry?.tick === run.tick;
  const isPending = !isDone && runs.some(({ tick }) => tick === job.retry?.tick);
  return { ...job, runs, retry: isPending ? job.retry : null };
}

export function withSuccessesFirst(job: Job14, clusterVersion: number): Job14 {
  const runs = clusterVersion < runEndingsSinceVersion ? job.runs : successesFirst(job.runs);
  if (runs === job.runs) return job;
  const { retry } = job;
  const isSettled = retry !== null && runOf(runs, retry.tick) !== runOf(job.runs, retry.tick);
  return { ...job, runs, retry: isSettled ? null : retry };
}

export function isJob14(record: JobRecord): record is Job14 {
  return !("requests" in record);
}

/** Earlier than every trigger whose run has left the record. */
const year2001Ms = 1e12;

/** Converts a record to the current form. */
export function migrated(state: JobState, name: string, record: JobRecord): Job {
  if (!isJob14(record)) return record;
  const { retry, trigger, runs, ...rest } = withSuccessesFirst(record, runEndingsSinceVersion);
  const requests: RunRequest[] = [];
  const retried = retry === null ? undefined : runOf(runs, retry.tick);
  if (retry !== null && retried !== undefined) {
    const { attempt, triggered } = retried;
    requests.push({
      kind: "retry",
      ...retry,
      attempt: attempt + 1,
      ...(triggered && { triggered }),
    });
  }
  if (trigger !== undefined) {
    const isInPause = rest.paused !== undefined && rest.paused.atMs <= trigger.atMs;
    const request = { kind: "trigger", ...trigger, attempt: 1, triggered: true } as const;
    requests.push(isInPause ? { ...request, isInPause } : request);
  }

  const ticks = [...runs, ...requests].filter((one) => one.triggered).map(({ tick }) => tick);
  ticks.push(...(rest.withdrawn ?? []));
  const successes = runs.filter(hasSucceeded).map(({ end }) => end?.atMs ?? 0);
  const current = runs.find((run) => outcomeOf(state, name, run) === "running") ?? null;
  const isCancelled = ({ tick }: RunRecord) => runOf(runs, tick)?.end?.cancelled;
  const newest = newestOf(runs.filter((run) => run !== current && !isCancelled(run)));
  return {
    ...rest,
    failure: newest === undefined || hasSucceeded(newest) ? null : failureOf(newest),
    highest: highestOf(runs) ?? null,
    current,
    requests: requests.sort((a, b) => a.atMs - b.atMs),
    triggers:
      ticks.length === 0
        ? null
        : { first: Math.min(year2001Ms, ...ticks), last: Math.max(...ticks) },
    runs: runs.filter((run) => run !== current),
    succeededAtMs: successes.length === 0 ? null : Math.max(...successes),
  };
}
