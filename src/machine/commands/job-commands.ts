import { at } from "../../base/assert.ts";
import { err, ok } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, CommandError, OutcomeOf } from "../command.ts";
import { audit, auditForeignEnding } from "../identity/audit-trail.ts";
import { mayUseLease } from "../identity/authorize.ts";
import {
  emptyJob,
  highestOf,
  outcomeOf,
  runOf,
  viewRun,
  withChanged,
  withRun,
  withSuccessesFirst,
} from "../jobs/jobs.ts";
import { adopt, legacyValueOf, readLegacyKey } from "../jobs/legacy-key.ts";
import {
  type JobRecord,
  type JobSchedule,
  type RunRecord,
  type RunView,
  runEndings,
} from "../jobs/types.ts";
import { liveLease } from "../leases/due.ts";
import { endHold } from "../leases/endings.ts";
import {
  cronBytesMax,
  jobAttemptsMax,
  jobErrorBytesMax,
  jobsMax,
  leaseTtlMsMin,
  lockDelayMsMax,
  timeZoneBytesMax,
  unixTimeMsMax,
} from "../limits.ts";
import { canGrant, grant, readLock } from "../locks/locks.ts";
import { checkQuota } from "../quota.ts";
import { schemaRoot } from "../rule-keys.ts";
import { begin, commit, type Draft, type ValidatedDraft } from "../state/draft.ts";
import { holdGrowth, rowBytes, runGrowthMax, textBytes } from "../state/usage.ts";
import { jobsSinceVersion, runEndingsSinceVersion } from "../versions.ts";
import { putVersion } from "./config-commands.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { expireHolders, lockAcquire, mayAcquire, mayBreak } from "./lock-commands.ts";

type Start = BodyOf<"jobStart">;

const scheduleField = field.record<JobSchedule>({
  cron: field.identifier(cronBytesMax),
  timeZone: field.identifier(timeZoneBytesMax),
  nextTick: field.integer(0, unixTimeMsMax),
});

export const jobCommands = {
  jobPut: {
    tag: 35,
    sinceVersion: jobsSinceVersion,
    fields: field.fields({ name: field.name, schedule: scheduleField }),
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    apply: jobPut,
  },
  jobStart: {
    tag: 36,
    sinceVersion: jobsSinceVersion,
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
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    apply: jobStart,
  },
  jobFinish: {
    tag: 37,
    sinceVersion: jobsSinceVersion,
    fields: field.fields({
      name: field.name,
      fence: field.integer(),
      outcome: field.oneOf(runEndings),
      error: field.textOrNull(0, jobErrorBytesMax),
    }),
    permissions: mayAcquire,
    batchable: true,
    job: ({ name }) => name,
    apply: jobFinish,
  },
  jobRetry: {
    tag: 38,
    sinceVersion: jobsSinceVersion,
    fields: field.fields({ name: field.name, tick: field.nullable(field.integer()) }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    apply: jobRetry,
  },
  jobDelete: {
    tag: 39,
    sinceVersion: jobsSinceVersion,
    fields: field.fields({ name: field.name }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    apply: jobDelete,
  },
} satisfies Partial<Definitions>;

/**
 * Records a schedule. An unchanged one keeps its due time. Otherwise a process that crashes before
 * each tick would postpone it with every restart, and the job would never be overdue.
 */
function jobPut(draft: Draft, { name, schedule }: BodyOf<"jobPut">): OutcomeOf<"jobPut"> {
  const created = draft.tables.get("jobs", name) === undefined;
  const { job, legacyKey } = loadJob(draft, name);
  const kept = job.schedule !== null && isSame(job.schedule, schedule) ? job.schedule : schedule;
  const rejection = saveIfFits(
    draft,
    name,
    kept === job.schedule ? job : { ...job, schedule: kept },
  );
  if (rejection !== undefined) return err(rejection);
  const tick = highestOf(job.runs)?.tick ?? null;
  return ok({ created, tick, nextTick: kept.nextTick, legacyKey });
}

/** Takes the tick and the lock together, so that no caller holds one of them without the other. */
function jobStart(draft: Draft, command: Start): OutcomeOf<"jobStart"> {
  const { name, tick, ttlMs, owner, lockDelayMs, timeLimitMs } = command;
  const loaded = loadJob(draft, name);
  const job = withLegacyTick(loaded.job, command);
  const highest = highestOf(job.runs);
  const previous = runOf(job, tick);
  const isNew = highest === undefined || tick > highest.tick;
  const about = (run: RunRecord | undefined) => aboutJob(draft, { name, job, run });

  if (!isNew && previous === undefined)
    return reject(draft, { name, job }, { kind: "tickBehind", ...about(highest) });
  if (previous !== undefined && !mayRepeat(draft, { job, previous }, command)) {
    const seen = previous === highest ? withLaterDue(job, command.schedule) : job;
    return reject(draft, { name, job: seen }, { kind: "tickTaken", ...about(previous) });
  }

  const { principal } = draft.granted;
  const rescheduled = isNew ? { ...job, schedule: command.schedule ?? job.schedule } : job;
  const bytes = runGrowthMax + holdGrowth({ name, owner, principal });
  const full = checkCapacity(draft, { name, job: rescheduled }, bytes);
  if (full !== undefined) return err(full);
  const acquired = lockAcquire(
    draft,
    {
      kind: "lockAcquire",
      name,
      lease: { kind: "own", ttlMs },
      waitMs: 0,
      owner,
      limit: 1,
      ...(lockDelayMs === 0 ? {} : { lockDelayMs }),
    },
    null,
  );
  if (!acquired.ok && acquired.error.kind !== "lockHeld") return acquired;
  if (!acquired.ok || acquired.value.kind !== "granted") {
    const blocked = isNew ? withBlocked(job, command, draft.wallTimeMs) : job;
    const error = { kind: "jobBlocked", ...about(runningOf(draft, name, job)) } as const;
    return reject(draft, { name, job: blocked }, error);
  }

  const { fence, leaseId } = acquired.value;
  const attempt = (previous?.attempt ?? 0) + 1;
  const missed = isNew ? missedBefore(job, command) : 0;
  const startedAtMs = draft.wallTimeMs;
  const run = { tick, attempt, fence, owner, principal, startedAtMs, timeLimitMs, end: null };
  const total = Math.min(job.missed + missed, Number.MAX_SAFE_INTEGER);
  saveRun(draft, { name, job: withRun({ ...rescheduled, missed: total }, run), run });
  return ok({ fence, leaseId, ttlMs, attempt, missed, legacyKey: loaded.legacyKey });
}

/** A tick runs again only if an operator asked for that, or its caller makes up an interruption. */
function mayRepeat(
  draft: Draft,
  { job, previous }: { readonly job: JobRecord; readonly previous: RunRecord },
  { name, attemptsMax }: Start,
): boolean {
  return (
    job.retry?.tick === previous.tick ||
    (previous === highestOf(job.runs) &&
      previous.attempt < attemptsMax &&
      outcomeOf(draft, name, previous) === "interrupted")
  );
}

const earlyMsMax = 60_000;

/**
 * `locks.once` counts periods from 1970, so it gives a daily run at 03:00 the tick of midnight. If
 * its first attempt started at a scheduled time, a little before it or later, it was the run for
 * that time. An early start does not count if its own tick is an earlier scheduled time.
 */
function withLegacyTick(job: JobRecord, { tick, schedule }: Start): JobRecord {
  const run = highestOf(job.runs);
  const first = job.runs.findLast((one) => one.tick === run?.tick);
  if (schedule === null || run === undefined || first?.isAdopted !== true) return job;
  const periodMs = schedule.nextTick - tick;
  const earlyMs = (tick - run.tick) % periodMs === 0 ? 0 : Math.min(earlyMsMax, periodMs / 4);
  const isSameRun = run.tick < tick && first.startedAtMs >= tick - earlyMs;
  return isSameRun ? withChanged(job, { ...run, tick }) : job;
}

/** `locks.once` records no due time, so the callers that find its tick taken do. */
function withLaterDue(job: JobRecord, schedule: JobSchedule | null): JobRecord {
  if (schedule === null) return job;
  const isLater =
    job.schedule === null ||
    (isSame(job.schedule, schedule) && schedule.nextTick > job.schedule.nextTick);
  return isLater ? { ...job, schedule } : job;
}

function withBlocked(job: JobRecord, { tick }: Start, nowMs: number): JobRecord {
  const { blocked } = job;
  if (blocked !== null && blocked.tick >= tick) return job;
  const { count = 0, sinceMs = nowMs } = blocked ?? {};
  return { ...job, blocked: { tick, count: count + 1, sinceMs } };
}

/** Only a caller can count the ticks of a schedule. Without its count, this is a lower bound. */
function missedBefore(job: JobRecord, { tick, schedule, missed }: Start): number {
  const { blocked, schedule: stored } = job;
  const isLate =
    stored !== null && schedule !== null && isSame(stored, schedule) && tick > stored.nextTick;
  return Math.max(
    missed !== null && missed.after === highestOf(job.runs)?.tick ? missed.count : 0,
    blocked === null ? 0 : blocked.count - (blocked.tick < tick ? 0 : 1),
    isLate ? 1 : 0,
  );
}

/**
 * Records the end of a run, and releases its hold. The hold need not exist, because an outage can
 * outlast the lease of a run that has finished in time.
 */
function jobFinish(draft: Draft, command: BodyOf<"jobFinish">): OutcomeOf<"jobFinish"> {
  const { name, fence, outcome, error } = command;
  if (draft.tables.get("jobs", name) === undefined) return err({ kind: "jobNotFound" });
  const { job } = loadJob(draft, name);
  const started = job.runs.find((run) => run.fence === fence);
  if (started === undefined || !mayUseLease(draft.granted, started))
    return err({ kind: "runNotFound" });
  const result = { tick: started.tick, attempt: started.attempt };
  if (started.end?.outcome === outcome) return ok(result);
  if (started.end !== null)
    return err({ kind: "runConflict", ...aboutJob(draft, { name, job, run: started }) });

  const { clusterVersion } = draft.meta;
  const handover =
    outcome === "interrupted" && clusterVersion >= runEndingsSinceVersion
      ? { handedOver: outcomeOf(draft, name, started) === "running" }
      : {};
  const run = { ...started, end: { outcome, atMs: draft.wallTimeMs, error, ...handover } };
  saveRun(draft, { name, job: withSuccessesFirst(withChanged(job, run), clusterVersion), run });
  const hold = readLock(draft.tables, name).holders.find((holder) => holder.fence === fence);
  const lease = hold && liveLease(draft.tables, hold.leaseId, draft.meta.clusterTimeMs);
  if (hold !== undefined && lease !== undefined) {
    auditForeignEnding(draft, lease, { action: "holdReleased", target: name });
    endHold(draft, { name, hold, reason: "released" });
  }
  return ok(result);
}

function jobRetry(draft: Draft, command: BodyOf<"jobRetry">): OutcomeOf<"jobRetry"> {
  const { name } = command;
  if (draft.tables.get("jobs", name) === undefined) return err({ kind: "jobNotFound" });
  const { job } = loadJob(draft, name);
  const run = command.tick === null ? highestOf(job.runs) : runOf(job, command.tick);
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
  wakeSchedulers(draft, name);
  return ok({ tick });
}

const wakingOwner = "retry";

/**
 * A scheduler may watch for releases of the lock, so a free lock is taken and released. A new kind
 * of event would also reach the watchers of released clients, which do not know it.
 */
function wakeSchedulers(draft: Draft, name: string): void {
  expireHolders(draft, name);
  if (!canGrant(readLock(draft.tables, name), 1)) return;
  const transaction = begin(draft);
  const lease = { kind: "own", ttlMs: leaseTtlMsMin } as const;
  grant(draft, transaction, { name, lease, ticket: null, owner: wakingOwner, limit: 1, terms: {} });
  commit(draft, transaction);
  endHold(draft, { name, hold: at(readLock(draft.tables, name).holders, 0), reason: "released" });
}

/** Forgets the job with all its ticks. That also unblocks a job with a tick in the far future. */
function jobDelete(draft: Draft, { name }: BodyOf<"jobDelete">): OutcomeOf<"jobDelete"> {
  if (draft.tables.get("jobs", name) === undefined) return err({ kind: "jobNotFound" });
  const { job, legacyKey } = loadJob(draft, name);
  const run = runningOf(draft, name, job);
  if (run !== undefined) return err({ kind: "jobBlocked", ...aboutJob(draft, { name, job, run }) });
  draft.tables.delete("jobs", name);
  draft.meta.jobCount = (draft.meta.jobCount ?? 0) - 1;
  audit(draft, { action: "jobDeleted", target: name, about: [] });
  return ok({ legacyKey });
}

type Named = { readonly name: string; readonly job: JobRecord };

/** The job with the run in its legacy key. It is the stored record itself if that had the run. */
function loadJob(
  { tables, meta }: Draft,
  name: string,
): { readonly job: JobRecord; readonly legacyKey: string | null } {
  const legacy = readLegacyKey(tables, name);
  const job = adopt(tables.get("jobs", name) ?? emptyJob, legacy);
  // An earlier cluster version may have left a success behind a later attempt.
  return { job: withSuccessesFirst(job, meta.clusterVersion), legacyKey: legacy?.key ?? null };
}

function save(draft: Draft, name: string, job: JobRecord): void {
  const { tables, meta } = draft;
  if (tables.get("jobs", name) === undefined) meta.jobCount = (meta.jobCount ?? 0) + 1;
  tables.put("jobs", name, job);
  draft.work += 1 + job.runs.length / 2;
}

/** Returns an error if the job cannot be stored together with `moreBytes`. */
function checkCapacity(
  draft: Draft,
  { name, job }: Named,
  moreBytes = 0,
): CommandError | undefined {
  const stored = draft.tables.get("jobs", name);
  if (stored === undefined && (draft.meta.jobCount ?? 0) >= jobsMax)
    return { kind: "limitReached", limit: "jobs", max: jobsMax };
  const storedBytes = stored === undefined ? 0 : rowBytes("jobs", name, stored);
  const bytes = rowBytes("jobs", name, job) - storedBytes + moreBytes;
  return bytes > 0 ? checkQuota(draft, bytes) : undefined;
}

function saveIfFits(draft: Draft, name: string, job: JobRecord): CommandError | undefined {
  const rejection = checkCapacity(draft, { name, job });
  if (rejection === undefined) save(draft, name, job);
  return rejection;
}

/** Fails a start, but keeps what it has revealed about the job. */
function reject(draft: Draft, { name, job }: Named, error: CommandError): OutcomeOf<"jobStart"> {
  return err(saveIfFits(draft, name, job) ?? error);
}

/**
 * Saves a job whose `run` has changed, and copies the run to the legacy key. If a rule or the quota
 * forbids that write, `checkLegacyClaim` still keeps `locks.once` from repeating the tick.
 */
function saveRun(draft: Draft, { name, job, run }: Named & { readonly run: RunRecord }): void {
  save(draft, name, job);
  const legacy = run === highestOf(job.runs) ? readLegacyKey(draft.tables, name) : undefined;
  if (legacy === undefined) return;
  const { key, record: previous } = legacy;
  if (previous.leaseId !== null || previous.rollout !== undefined || hasSchema(draft, key)) return;
  const version = {
    ...legacyValueOf(run),
    contentType: previous.contentType,
    leaseId: null,
    author: authorOf(draft.granted),
  };
  // No schema governs this key.
  putVersion(draft as ValidatedDraft, { key, previous, version }, { isConditional: true });
}

/** Apply cannot validate a value, so it writes none to which a schema applies. */
function hasSchema(draft: Draft, key: string): boolean {
  if (draft.meta.schemasRevision === undefined) return false;
  let schemaKey = schemaRoot;
  for (const character of ["", ...key]) {
    schemaKey += character;
    draft.work += 1 / 4;
    if (draft.tables.get("config", schemaKey) !== undefined) return true;
  }
  return false;
}

function runningOf(draft: Draft, name: string, { runs }: JobRecord): RunRecord | undefined {
  return runs.find((run) => outcomeOf(draft, name, run) === "running");
}

/**
 * An outcome is remembered, and reaches callers that may not read the job: it has no error text.
 */
function aboutJob(
  draft: Draft,
  { name, job, run }: Named & { readonly run: RunRecord | undefined },
): { readonly tick: number | null; readonly run: RunView | null } {
  return {
    tick: highestOf(job.runs)?.tick ?? null,
    run: run === undefined ? null : { ...viewRun(draft, name, run), error: null },
  };
}

function isSame(one: JobSchedule, other: JobSchedule): boolean {
  return one.cron === other.cron && one.timeZone === other.timeZone;
}
