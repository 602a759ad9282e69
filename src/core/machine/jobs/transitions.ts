// The state machine of a job, as functions from one record to the next. docs/internals/
// state-machine.md draws it. A tick above `highest` may start once, and any other run needs a
// request, which its start consumes.

import { jobAttemptsMax, jobRetryDelayMsMax, jobRunsMax } from "../limits.ts";
import { readLock } from "../locks/locks.ts";
import {
  failureOf,
  hasSucceeded,
  type JobState,
  outcomeOf,
  runOf,
  successesFirst,
} from "./runs.ts";
import type { Job, RunRecord, RunRequest } from "./types.ts";

export const emptyJob: Job = {
  schedule: null,
  missed: 0,
  blocked: null,
  highest: null,
  current: null,
  requests: [],
  triggers: null,
  runs: [],
  succeededAtMs: null,
  failure: null,
};

/** Ends the current run if it has lost the lock, or was cancelled and has had its time to stop. */
export function caughtUp(state: JobState, name: string, job: Job): Job {
  const { current } = job;
  if (current === null || outcomeOf(state, name, current) === "running") return job;
  const { delay } = readLock(state.tables, name);
  const isStopping =
    current.end !== null &&
    delay?.hold.fence === current.fence &&
    delay.deadlineMs > state.meta.clusterTimeMs;
  return isStopping ? job : ended(job, current);
}

/** A new highest tick also ends the automatic attempts of the earlier scheduled ones. */
export function started(before: Job, run: RunRecord): Job {
  const { highest } = before;
  const isNew = !run.triggered && (highest === null || run.tick > highest.tick);
  const isHighest = isNew || (!run.triggered && run.tick === highest?.tick);
  const job = isNew ? withoutRequests(before, isOvertaken) : before;
  return {
    ...job,
    highest: isHighest ? run : highest,
    current: run,
    requests: job.requests.filter(({ tick }) => tick !== run.tick),
    blocked: isNew ? null : job.blocked,
  };
}

/** Withdraws requests. The ticks that were to be repeated are thereby given up. */
export function withoutRequests(before: Job, isMeant: (request: RunRequest) => boolean): Job {
  let job = { ...before, requests: before.requests.filter((one) => !isMeant(one)) } as Job;
  for (const { tick } of before.requests.filter(isMeant)) {
    const run = deciderOf(before, tick);
    if (run !== undefined) job = settled(job, run);
  }
  return job;
}

/**
 * Notes how a tick has ended, for the job's health. The repetition of an old tick says nothing of
 * the newer ones, and an operator who cancels a run needs no alert about it.
 */
function settled(job: Job, run: RunRecord): Job {
  const { failure, highest } = job;
  const isLater = run === job.runs[0] || run.startedAtMs >= (failure?.startedAtMs ?? 0);
  const isNewest = isLater && (run.triggered || run.tick === highest?.tick);
  if (run.end?.cancelled || !(isNewest || run.tick === failure?.tick)) return job;
  const isDone = hasSucceeded(deciderOf(job, run.tick));
  if (isDone && !hasSucceeded(run)) return job;
  return { ...job, failure: isDone ? null : failureOf(run) };
}

export function isOvertaken({ kind, triggered }: RunRequest): boolean {
  return kind === "automatic" && !triggered;
}

/**
 * Records the end of a run, and requests the attempt that its terms call for. An end can arrive after
 * the run has counted as interrupted. It then decides anew, unless that attempt has started or was
 * withdrawn.
 */
export function ended(before: Job, run: RunRecord): Job {
  const isCurrent = before.current?.fence === run.fence;
  const known = replaced(before, run);
  const runs = successesFirst(isCurrent ? [run, ...known.runs] : known.runs);
  const job = { ...known, runs, current: isCurrent ? null : known.current };
  if (hasSucceeded(run)) return trimmed(settled(succeeded(job, run), run));

  const requests = job.requests.filter((one) => !followsFrom(one, run));
  const isUndecided = isCurrent || requests.length < job.requests.length;
  const next = isUndecided ? attemptAfter(run) : undefined;
  if (next !== undefined) return trimmed({ ...job, requests: [...requests, next] });
  const isFinal = isUndecided || job.failure?.tick === run.tick;
  return trimmed(isFinal ? settled({ ...job, requests }, run) : job);
}

function succeeded(job: Job, run: RunRecord): Job {
  const { highest, current } = job;
  return {
    ...job,
    highest: highest?.tick === run.tick ? run : highest,
    // The tick is done, so no attempt follows the one that has replaced this run.
    current: current?.tick === run.tick ? withoutTerms(current) : current,
    requests: job.requests.filter(({ tick }) => tick !== run.tick),
    succeededAtMs: run.end?.atMs ?? null,
  };
}

function trimmed(job: Job): Job {
  const awaited = new Set(job.requests.map(({ tick }) => runOf(job.runs, tick)));
  return { ...job, runs: job.runs.filter((run, at) => at < jobRunsMax || awaited.has(run)) };
}

/** Replaces the run that has the same fence, wherever the record has it. */
export function replaced(job: Job, run: RunRecord): Job {
  const swap = <One extends RunRecord | null>(one: One) => (one?.fence === run.fence ? run : one);
  return {
    ...job,
    highest: swap(job.highest),
    current: swap(job.current),
    runs: job.runs.map(swap),
  };
}

function withoutTerms({ retry: _, ...run }: RunRecord): RunRecord {
  return { ...run, attemptsMax: 1 };
}

function followsFrom({ kind, tick, attempt }: RunRequest, run: RunRecord): boolean {
  return kind === "automatic" && tick === run.tick && attempt === run.attempt + 1;
}

/** Only a caller that allows repeats takes such an attempt. */
const attemptsIfUnknown = 3;

function attemptAfter(run: RunRecord): RunRequest | undefined {
  const { tick, attempt, triggered, retry, attemptsMax = attemptsIfUnknown, end } = run;
  if (end?.cancelled || attempt >= jobAttemptsMax) return undefined;
  const isInterrupted = end === null || end.outcome === "interrupted";
  // No entry says when a runner crashed, so that delay counts from its start.
  const atMs = end?.atMs ?? run.startedAtMs;
  const request = { kind: "automatic", tick, attempt: attempt + 1, by: null, atMs } as const;
  // A rolling deploy can hand one run from replica to replica.
  const failures = (run.failures ?? 0) + (end?.handedOver ? 0 : 1);
  if (retry === undefined) {
    const hasMore = attempt < attemptsMax || (attemptsMax > 1 && end?.handedOver);
    return isInterrupted && !triggered && hasMore ? { ...request, failures } : undefined;
  }

  if (failures >= retry.attempts || !(isInterrupted || retry.afterFailure)) return undefined;
  const grownMs = Math.min(retry.delayMs * 2 ** (failures - 1), jobRetryDelayMsMax);
  const delayMs = end?.handedOver ? 0 : grownMs;
  return { ...request, ...(triggered && { triggered }), delayMs, failures };
}

/** The time until a request is due, or null while a pause holds it. */
export function waitMsOf({ paused }: Job, request: RunRequest, nowMs: number): number | null {
  if (paused !== undefined && !request.isInPause) return null;
  const { atMs, delayMs = 0 } = request;
  // A clock that was set far back must not postpone the attempt.
  const leftMs = atMs + delayMs - nowMs;
  return leftMs > 2 * delayMs ? 0 : Math.max(0, leftMs);
}

/** The run that decides the state of a tick, if the record still has one. */
export function deciderOf({ highest, current, runs }: Job, tick: number): RunRecord | undefined {
  if (highest?.tick === tick) return highest;
  const before = runOf(runs, tick);
  return current?.tick === tick && !hasSucceeded(before) ? current : before;
}

/** The runs that a reader sees: the last ones, and that of the highest tick. */
export function lastRuns({ current, runs, highest }: Job): readonly RunRecord[] {
  const last = successesFirst(current === null ? runs : [current, ...runs]).slice(0, jobRunsMax);
  if (highest === null || last.some(({ fence }) => fence === highest.fence)) return last;
  return [...last.slice(0, jobRunsMax - 1), highest];
}

/**
 * The ticks of triggers rise, and end in 1, which no cron expression or round period yields. So two
 * numbers identify all that a job has ever had, and none can start as a scheduled tick.
 */
export function isOfTrigger({ triggers }: Job, tick: number): boolean {
  return triggers !== null && tick % 10 === 1 && triggers.first <= tick && tick <= triggers.last;
}

export function nextTriggerTick(job: Job, nowMs: number): number {
  let tick = Math.max(nowMs - (nowMs % 10) + 1, (job.triggers?.last ?? -9) + 10);
  while (deciderOf(job, tick) !== undefined || job.requests.some((one) => one.tick === tick))
    tick += 10;
  return tick;
}
