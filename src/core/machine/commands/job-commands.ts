// The commands with which schedulers record a schedule, and start and finish runs.

import { err, ok } from "../../base/result.ts";
import type { BodyOf, CommandError, OutcomeOf } from "../command.ts";
import { mayUseLease } from "../identity/authorize.ts";
import {
  isSame,
  missedBefore,
  withBlocked,
  withLaterDue,
  withMissed,
  withSkipped,
} from "../jobs/calendar.ts";
import { highestRunOf, renumberedRun } from "../jobs/legacy-key.ts";
import { isInPause } from "../jobs/pauses.ts";
import { outcomeOf } from "../jobs/runs.ts";
import {
  deciderOf,
  ended,
  isOfTrigger,
  isOvertaken,
  lastRuns,
  replaced,
  started,
  waitMsOf,
} from "../jobs/transitions.ts";
import {
  type Job,
  type JobSchedule,
  type RetryTerms,
  type RunRecord,
  type RunRequest,
  runEndings,
  type SkipCause,
} from "../jobs/types.ts";
import {
  cronBytesMax,
  jobAttemptsMax,
  jobErrorBytesMax,
  jobGraceMsMax,
  jobRetryDelayMsMax,
  lockDelayMsMax,
  timeZoneBytesMax,
  unixTimeMsMax,
} from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { holdGrowth, runGrowthMax } from "../state/usage.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { endGrace, finishedRun, releaseLock, takeLock } from "./job-holds.ts";
import {
  aboutJob,
  checkCapacity,
  isVersion14,
  loadJob,
  loadRecord,
  ofExistingJob,
  save,
  saveIfFits,
  saveRun,
} from "./job-rows.ts";
import { jobFinish14, jobStart14 } from "./job-version-14.ts";
import { mayAcquire } from "./lock-commands.ts";
import { movesHold, movesNothing } from "./moved-bytes.ts";

type Start = BodyOf<"jobStart">;

const scheduleField = field.record<JobSchedule>({
  cron: field.identifier(cronBytesMax),
  timeZone: field.identifier(timeZoneBytesMax),
  nextTick: field.integer(0, unixTimeMsMax),
});

export const jobCommands = {
  jobPut: {
    tag: 35,
    fields: field.fields({ name: field.name, schedule: scheduleField }),
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: jobPut,
  },
  jobStart: {
    tag: 36,
    fields: field.fields({
      name: field.name,
      tick: field.integer(),
      ttlMs: field.ttlMs,
      owner: field.label,
      lockDelayMs: field.integer(0, lockDelayMsMax),
      schedule: field.nullable(scheduleField),
      timeLimitMs: field.nullable(field.integer(1)),
      attemptsMax: field.integer(1, jobAttemptsMax),
      missed: field.nullable(field.record({ after: field.integer(), count: field.integer() })),
    }),
    taggedFields: field.taggedFields({
      retry: {
        tag: 1,
        codec: field.record<RetryTerms>({
          attempts: field.integer(2, jobAttemptsMax),
          delayMs: field.integer(0, jobRetryDelayMsMax),
          afterFailure: field.flag,
        }),
      },
      graceMs: {
        tag: 2,
        codec: field.integer(0, jobGraceMsMax),
      },
    }),
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: (draft: Draft, command: Start) =>
      (isVersion14(draft) ? jobStart14 : jobStart)(draft, command),
  },
  jobFinish: {
    tag: 37,
    fields: field.fields({
      name: field.name,
      fence: field.integer(),
      outcome: field.oneOf(runEndings),
      error: field.textOrNull(0, jobErrorBytesMax),
    }),
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    movedBytes: movesHold,
    apply: ofExistingJob(jobFinish, jobFinish14),
  },
} satisfies Partial<Definitions>;

/**
 * Records a schedule. An unchanged one keeps its due time. Otherwise a process that crashes before
 * each tick would postpone it with every restart, and the job would never be overdue.
 */
function jobPut(draft: Draft, { name, schedule }: BodyOf<"jobPut">): OutcomeOf<"jobPut"> {
  const created = draft.tables.get("jobs", name) === undefined;
  const { job, legacyKey } = loadRecord(draft, name);
  const kept = job.schedule !== null && isSame(job.schedule, schedule) ? job.schedule : schedule;
  const rejection = saveIfFits(
    draft,
    name,
    kept === job.schedule ? job : { ...job, schedule: kept },
  );
  // Only the conversion of the record can fail for a schedule that is already stored.
  const isStored = kept === job.schedule && !isVersion14(draft);
  if (rejection !== undefined && !isStored) return err(rejection);
  const tick = highestRunOf(job, draft.meta.clusterVersion)?.tick ?? null;
  return ok({ created, tick, nextTick: kept.nextTick, legacyKey });
}

/** Takes the tick and the lock together, so that no caller holds one of them without the other. */
function jobStart(draft: Draft, command: Start): OutcomeOf<"jobStart"> {
  const { name, tick, ttlMs, owner, timeLimitMs, schedule, retry, attemptsMax, graceMs } = command;
  const { job: loaded, legacyKey } = loadJob(draft, name);
  const renumbered = isOfTrigger(loaded, tick)
    ? undefined
    : renumberedRun(lastRuns(loaded), command);
  const job = renumbered === undefined ? loaded : replaced(loaded, renumbered);
  // A rejected start keeps what it has revealed about the job, if that fits.
  const exists = draft.tables.get("jobs", name) !== undefined;
  const reject = (seen: Job, error: CommandError) => {
    const full = saveIfFits(draft, name, seen);
    return err(exists ? error : (full ?? error));
  };
  const permit = permitOf(draft, job, command);
  if ("error" in permit) return reject(permit.job, permit.error);

  const { attempt, triggered, failures } = permit;
  const isNew = attempt === 1 && !triggered;
  const { principal } = draft.granted;
  const rescheduled = isNew ? { ...job, schedule: schedule ?? job.schedule } : job;
  const bytes = runGrowthMax + holdGrowth({ name, owner, principal });
  const full = checkCapacity(draft, { name, job: rescheduled }, bytes);
  if (full !== undefined) return err(full);
  const acquired = job.current === null ? takeLock(draft, command) : ok(undefined);
  if (!acquired.ok) return acquired;
  if (acquired.value === undefined)
    return reject(isNew ? withBlocked(job, tick, draft.wallTimeMs) : job, {
      kind: "jobBlocked",
      ...aboutJob(draft, { name, job, run: job.current ?? undefined }),
    });

  const { fence, leaseId } = acquired.value;
  const mark = triggered && { triggered };
  const run: RunRecord = {
    ...{ tick, attempt, fence, owner, principal, startedAtMs: draft.wallTimeMs, timeLimitMs },
    end: null,
    ...mark,
    ...(retry === undefined ? { attemptsMax } : { retry }),
    ...(failures !== undefined && { failures }),
    ...(graceMs !== undefined && { graceMs }),
  };
  const missed = isNew ? missedBefore(job, job.highest?.tick, command) : 0;
  const overtaken = job.requests.filter((one) => isNew && isOvertaken(one)).map((one) => one.tick);
  saveRun(draft, { name, job: started(withMissed(rescheduled, missed), run), run });
  const result = { fence, leaseId, ttlMs, attempt, missed, legacyKey, ...mark };
  return ok(overtaken.length === 0 ? result : { ...result, overtaken });
}

type Permit = Pick<RunRequest, "attempt" | "triggered" | "failures">;
type Rejection = { readonly job: Job; readonly error: CommandError };

/** Decides whether the tick may start, apart from the lock, and as which attempt. */
function permitOf(draft: Draft, job: Job, command: Start): Permit | Rejection {
  const { name, tick, schedule } = command;
  const about = (run?: RunRecord) => aboutJob(draft, { name, job, run });
  const skip = (skipped: SkipCause, seen = job): Rejection => ({
    job: seen,
    error: { kind: "tickTaken", ...about(), skipped },
  });

  const request = requestOf(draft, job, command);
  const waitMs = request && waitMsOf(job, request, draft.wallTimeMs);
  if (request !== undefined && waitMs === 0) return request;
  if (waitMs === null) return skip("paused");

  const previous = deciderOf(job, tick);
  if (previous !== undefined)
    return {
      job: previous === job.highest ? withLaterDue(job, schedule) : job,
      error: { kind: "tickTaken", ...about(previous) },
    };
  if (job.withdrawn?.includes(tick)) return skip("withdrawn");
  if (isOfTrigger(job, tick)) return { job, error: { kind: "tickOfOldTrigger", ...about() } };

  const isNew = job.highest === null || tick > job.highest.tick;
  const isSkipped = isInPause(job, tick) || isBeforeResume(job, command);
  const seen = isNew && isSkipped ? withSkipped(job, command, draft.wallTimeMs) : job;
  if (job.paused !== undefined) return skip("paused", seen);
  if (isSkipped && (isNew || isInPause(job, tick))) return skip("wasPaused", seen);
  if (isNew) return { attempt: 1 };
  return { job, error: { kind: "tickBehind", ...about(job.highest ?? undefined) } };
}

/**
 * The request that this start would fulfil. A caller that allows no repeats takes no automatic
 * attempt. If the interrupted run of the highest tick had no terms for retries, a caller's own
 * `attemptsMax` counts as a request.
 */
function requestOf(draft: Draft, job: Job, command: Start): RunRequest | undefined {
  const { name, tick, retry, attemptsMax } = command;
  const queued = job.requests.find((one) => one.tick === tick);
  if (queued !== undefined)
    return queued.kind !== "automatic" || retry !== undefined || queued.attempt <= attemptsMax
      ? queued
      : undefined;

  const { highest } = job;
  if (highest?.tick !== tick || highest.retry !== undefined || highest.attempt >= attemptsMax)
    return undefined;
  if (outcomeOf(draft, name, highest) !== "interrupted") return undefined;
  const { attempt, failures = 0 } = highest;
  return {
    kind: "automatic",
    tick,
    attempt: attempt + 1,
    by: null,
    atMs: 0,
    failures: failures + 1,
  };
}

/**
 * A job continues after a pause with its next tick, and makes up no earlier one. But the tick of a
 * fixed period stands for all of that period, so it is still due.
 */
function isBeforeResume({ skipped }: Job, { tick, schedule }: Start): boolean {
  const resumedAtMs = skipped?.[0]?.to;
  if (schedule === null || resumedAtMs === undefined) return false;
  return (schedule.cron.startsWith("@every ") ? schedule.nextTick : tick) <= resumedAtMs;
}

/** Records the end of a run, and frees the lock. */
function jobFinish(draft: Draft, command: BodyOf<"jobFinish">): OutcomeOf<"jobFinish"> {
  const { name, fence, outcome } = command;
  const { job } = loadJob(draft, name);
  const known = [job.current, job.highest, ...job.runs].find((run) => run?.fence === fence);
  if (known == null || !mayUseLease(draft.granted, known)) return err({ kind: "runNotFound" });
  const { tick, attempt } = known;
  if (known.end !== null) {
    if (job.current?.fence === fence) {
      save(draft, name, ended(job, known));
      endGrace(draft, name, known);
    }
    if (known.end.outcome === outcome) return ok({ tick, attempt });
    return err({ kind: "runConflict", ...aboutJob(draft, { name, job, run: known }) });
  }

  const run = finishedRun(draft, known, command);
  const after = ended(job, run);
  saveRun(draft, { name, job: after, run });
  releaseLock(draft, name, run);
  const next = after.requests.find((one) => one.kind === "automatic" && one.tick === tick);
  return ok({ tick, attempt, ...(next && { retryInMs: next.delayMs ?? 0 }) });
}
