// How jobs start, end and obey requests up to cluster version 14. These rules are part of the format
// of the stored log, so they never change.

import { at } from "../../base/assert.ts";
import { err, ok } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, CommandError, OutcomeOf } from "../command.ts";
import { audit } from "../identity/audit-trail.ts";
import { mayUseLease } from "../identity/authorize.ts";
import {
  missedBefore,
  withBlocked,
  withLaterDue,
  withMissed,
  withSkipped,
} from "../jobs/calendar.ts";
import { renumberedRun } from "../jobs/legacy-key.ts";
import { isInPause } from "../jobs/pauses.ts";
import { highestOf, newestOf, outcomeOf, runOf } from "../jobs/runs.ts";
import type { Job14, RunRecord, SkipCause } from "../jobs/types.ts";
import { withChanged, withoutTrigger, withRun, withSuccessesFirst } from "../jobs/version-14.ts";
import { endHold } from "../leases/endings.ts";
import { jobRunsMax, leaseTtlMsMin } from "../limits.ts";
import { canGrant, grant, readLock } from "../locks/locks.ts";
import { checkQuota } from "../quota.ts";
import { begin, commit, type Draft } from "../state/draft.ts";
import { holdGrowth, runGrowthMax14, textBytes } from "../state/usage.ts";
import {
  breakLock,
  cancellationOf,
  cancelledRun,
  finishedRun,
  listed,
  releaseLock,
  takeLock,
} from "./job-holds.ts";
import { aboutJob, checkCapacity, loadJob14, save, saveIfFits, saveRun } from "./job-rows.ts";
import { expireHolders } from "./lock-commands.ts";

export function jobStart14(draft: Draft, command: BodyOf<"jobStart">): OutcomeOf<"jobStart"> {
  const { name, tick, ttlMs, owner, timeLimitMs, schedule } = command;
  const loaded = loadJob14(draft, name);
  const renumbered = isOfTrigger(loaded.job, tick)
    ? undefined
    : renumberedRun(loaded.job.runs, command);
  const job = renumbered === undefined ? loaded.job : withChanged(loaded.job, renumbered);
  const highest = highestOf(job.runs);
  const previous = runOf(job.runs, tick);
  const isRequested = job.trigger?.tick === tick;
  const isTriggered = isRequested || previous?.triggered === true;
  const isNew = !isTriggered && (highest === undefined || tick > highest.tick);
  const about = (run: RunRecord | undefined) => aboutJob(draft, { name, job, run });
  const reject = (seen: Job14, error: CommandError) => err(saveIfFits(draft, name, seen) ?? error);

  const mayRepeat = (run: RunRecord) =>
    job.retry?.tick === tick ||
    (run === highest &&
      run.attempt < command.attemptsMax &&
      outcomeOf(draft, name, run) === "interrupted");
  if (previous !== undefined && !mayRepeat(previous)) {
    const seen = previous === highest ? withLaterDue(job, schedule) : job;
    return reject(seen, { kind: "tickTaken", ...about(previous) });
  }
  const skipped = isRequested ? undefined : skipCauseOf(job, tick);
  if (skipped !== undefined) {
    const isOfPause = isNew && skipped !== "withdrawn" && isInPause(job, tick);
    const seen = isOfPause ? withSkipped(job, command, draft.wallTimeMs) : job;
    return reject(seen, { kind: "tickTaken", ...about(undefined), skipped });
  }
  if (!isNew && !isRequested && previous === undefined)
    return reject(job, { kind: "tickBehind", ...about(highest) });

  const { principal } = draft.granted;
  const rescheduled = isNew ? { ...job, schedule: schedule ?? job.schedule } : job;
  const bytes = runGrowthMax14 + holdGrowth({ name, owner, principal });
  const full = checkCapacity(draft, { name, job: rescheduled }, bytes);
  if (full !== undefined) return err(full);
  const acquired = takeLock(draft, command);
  if (!acquired.ok) return acquired;
  if (acquired.value === undefined) {
    const blocked = isNew ? withBlocked(job, tick, draft.wallTimeMs) : job;
    return reject(blocked, { kind: "jobBlocked", ...about(runningOf14(draft, name, job)) });
  }

  const { fence, leaseId } = acquired.value;
  const attempt = (previous?.attempt ?? 0) + 1;
  const missed = isNew ? missedBefore(job, highest?.tick, command) : 0;
  const startedAtMs = draft.wallTimeMs;
  const mark = isTriggered && ({ triggered: true } as const);
  const run = {
    tick,
    attempt,
    fence,
    owner,
    principal,
    startedAtMs,
    timeLimitMs,
    end: null,
    ...mark,
  };
  saveRun(draft, { name, job: withRun(withMissed(rescheduled, missed), run), run });
  return ok({ fence, leaseId, ttlMs, attempt, missed, legacyKey: loaded.legacyKey, ...mark });
}

function skipCauseOf(job: Job14, tick: number): SkipCause | undefined {
  if (job.withdrawn?.includes(tick)) return "withdrawn";
  if (job.paused !== undefined) return "paused";
  return runOf(job.runs, tick) === undefined && isInPause(job, tick) ? "wasPaused" : undefined;
}

function isOfTrigger({ trigger, withdrawn = [], runs }: Job14, tick: number): boolean {
  return (
    trigger?.tick === tick || withdrawn.includes(tick) || runOf(runs, tick)?.triggered === true
  );
}

export function runningOf14(draft: Draft, name: string, { runs }: Job14): RunRecord | undefined {
  return runs.find((run) => outcomeOf(draft, name, run) === "running");
}

export function jobFinish14(draft: Draft, command: BodyOf<"jobFinish">): OutcomeOf<"jobFinish"> {
  const { name, fence, outcome } = command;
  const { job } = loadJob14(draft, name);
  const started = job.runs.find((run) => run.fence === fence);
  if (started === undefined || !mayUseLease(draft.granted, started))
    return err({ kind: "runNotFound" });
  const result = { tick: started.tick, attempt: started.attempt };
  if (started.end?.outcome === outcome) return ok(result);
  if (started.end !== null)
    return err({ kind: "runConflict", ...aboutJob(draft, { name, job, run: started }) });

  const run = finishedRun(draft, started, command);
  const changed = withSuccessesFirst(withChanged(job, run), draft.meta.clusterVersion);
  saveRun(draft, { name, job: changed, run });
  releaseLock(draft, name, run);
  return ok(result);
}

export function jobRetry14(draft: Draft, command: BodyOf<"jobRetry">): OutcomeOf<"jobRetry"> {
  const { name } = command;
  const { job } = loadJob14(draft, name);
  const run = command.tick === null ? newestOf(job.runs) : runOf(job.runs, command.tick);
  if (run === undefined) return err({ kind: "runNotFound" });
  const outcome = outcomeOf(draft, name, run);
  if (outcome === "running" || outcome === "succeeded")
    return err({ kind: "runConflict", ...aboutJob(draft, { name, job, run }) });

  const { tick } = run;
  const by = authorOf(draft.granted);
  const bytes = textBytes(by) + holdGrowth({ name, owner: wakingOwner, principal: by });
  const full = checkQuota(draft, bytes);
  if (full !== undefined) return err(full);
  save(draft, name, { ...job, retry: { tick, by, atMs: draft.wallTimeMs } });
  audit(draft, { action: "jobRetried", target: name, about: [String(tick)] });
  wakeSchedulers14(draft, name);
  return ok({ tick });
}

export function jobTrigger14(draft: Draft, command: BodyOf<"jobTrigger">): OutcomeOf<"jobTrigger"> {
  const { name, reason } = command;
  const { job } = loadJob14(draft, name);
  if (job.trigger !== undefined) return ok({ changed: false, tick: job.trigger.tick });

  const atMs = draft.wallTimeMs;
  let tick = atMs - (atMs % 10) + 1;
  while (runOf(job.runs, tick) !== undefined || job.withdrawn?.includes(tick)) tick += 10;
  const by = authorOf(draft.granted) ?? command.by;
  const requested = { ...job, trigger: { tick, by, atMs, ...(reason !== null && { reason }) } };
  const bytes = holdGrowth({ name, owner: wakingOwner, principal: by });
  const full = checkCapacity(draft, { name, job: requested }, bytes);
  if (full !== undefined) return err(full);
  save(draft, name, requested);
  audit(draft, { action: "jobTriggered", target: name, about: [String(tick), ...listed(reason)] });
  wakeSchedulers14(draft, name);
  return ok({ changed: true, tick });
}

export function jobCancel14(draft: Draft, command: BodyOf<"jobCancel">): OutcomeOf<"jobCancel"> {
  const { name } = command;
  const { job } = loadJob14(draft, name);
  const isMeant = <One extends { readonly tick: number }>(
    one: One | null | undefined,
  ): one is One => one != null && (command.tick === null || one.tick === command.tick);
  const highest = highestOf(job.runs);
  const isBetween = highest !== undefined && outcomeOf(draft, name, highest) === "interrupted";
  const started = [runningOf14(draft, name, job), isBetween ? highest : undefined].find(isMeant);
  const withdrawn = [job.trigger, job.retry].filter(isMeant).map(({ tick }) => tick);
  if (started === undefined && withdrawn.length === 0) return err({ kind: "nothingToCancel" });

  const rest = withoutRequests(job, withdrawn);
  for (const tick of withdrawn)
    if (tick !== started?.tick) audit(draft, cancellationOf(tick, command));
  if (started === undefined) {
    save(draft, name, rest);
    return ok({ run: null, withdrawn });
  }
  const run = cancelledRun(draft, started, command);
  saveRun(draft, { name, job: withChanged(rest, run), run });
  breakLock(draft, { run }, command);
  return ok({ run: aboutJob(draft, { name, job, run }).run, withdrawn });
}

function withoutRequests(job: Job14, ticks: readonly number[]): Job14 {
  const { trigger, retry, withdrawn = [] } = job;
  const rest = retry !== null && ticks.includes(retry.tick) ? { ...job, retry: null } : job;
  if (trigger === undefined || !ticks.includes(trigger.tick)) return rest;
  return { ...withoutTrigger(rest), withdrawn: [trigger.tick, ...withdrawn].slice(0, jobRunsMax) };
}

const wakingOwner = "retry";

/** Takes and releases a free lock, for the schedulers that watch it. */
export function wakeSchedulers14(draft: Draft, name: string): void {
  expireHolders(draft, name);
  if (!canGrant(readLock(draft.tables, name), 1)) return;
  const transaction = begin(draft);
  const lease = { kind: "own", ttlMs: leaseTtlMsMin } as const;
  grant(draft, transaction, { name, lease, ticket: null, owner: wakingOwner, limit: 1, terms: {} });
  commit(draft, transaction);
  endHold(draft, { name, hold: at(readLock(draft.tables, name).holders, 0), reason: "released" });
}
