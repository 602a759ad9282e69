// The commands with which an operator retries, pauses, resumes, triggers, cancels or removes a job.

import { err, ok } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, CommandError, OutcomeOf } from "../command.ts";
import { audit } from "../identity/audit-trail.ts";
import { withoutPause } from "../jobs/pauses.ts";
import { newestOf, outcomeOf } from "../jobs/runs.ts";
import {
  deciderOf,
  lastRuns,
  nextTriggerTick,
  replaced,
  withoutRequests,
} from "../jobs/transitions.ts";
import type { Job, RunRecord, RunRequest } from "../jobs/types.ts";
import { isJob14 } from "../jobs/version-14.ts";
import { commentBytesMax, jobGraceMsDefault, jobRequestsMax, jobRunsMax } from "../limits.ts";
import { checkQuota } from "../quota.ts";
import type { Draft } from "../state/draft.ts";
import { runGrowthMax } from "../state/usage.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { breakLock, cancellationOf, cancelledRun, listed, operatorOf } from "./job-holds.ts";
import {
  aboutJob,
  loadJob,
  loadRecord,
  ofExistingJob,
  save,
  saveIfFits,
  saveRun,
} from "./job-rows.ts";
import {
  jobCancel14,
  jobRetry14,
  jobTrigger14,
  runningOf14,
  wakeSchedulers14,
} from "./job-version-14.ts";
import { mayBreak } from "./lock-commands.ts";
import { movesHold, movesNothing } from "./moved-bytes.ts";

const reasonField = field.textOrNull(1, commentBytesMax);
const controlFields = { name: field.name, reason: reasonField, by: field.label };

export const jobControls = {
  jobRetry: {
    tag: 38,
    fields: field.fields({ name: field.name, tick: field.nullable(field.integer()) }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: ofExistingJob(jobRetry, jobRetry14),
  },
  jobDelete: {
    tag: 39,
    fields: field.fields({ name: field.name }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: ofExistingJob(jobDelete),
  },
  jobPause: {
    tag: 40,
    fields: field.fields(controlFields),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: ofExistingJob(jobPause),
  },
  jobResume: {
    tag: 41,
    fields: field.fields({ name: field.name, reason: reasonField }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: ofExistingJob(jobResume),
  },
  jobTrigger: {
    tag: 42,
    fields: field.fields(controlFields),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesNothing,
    apply: ofExistingJob(jobTrigger, jobTrigger14),
  },
  jobCancel: {
    tag: 43,
    fields: field.fields({ ...controlFields, tick: field.nullable(field.integer()) }),
    permissions: mayBreak,
    audited: true,
    job: ({ name }) => name,
    movedBytes: movesHold,
    apply: ofExistingJob(jobCancel, jobCancel14),
  },
} satisfies Partial<Definitions>;

/** A tick whose automatic attempt waits becomes due at once, with all its attempts. */
function jobRetry(draft: Draft, command: BodyOf<"jobRetry">): OutcomeOf<"jobRetry"> {
  const { name } = command;
  const { job } = loadJob(draft, name);
  const run = command.tick === null ? newestOf(lastRuns(job)) : deciderOf(job, command.tick);
  if (run === undefined) return err({ kind: "runNotFound" });
  const outcome = outcomeOf(draft, name, run);
  if (outcome === "running" || outcome === "succeeded")
    return err({ kind: "runConflict", ...aboutJob(draft, { name, job, run }) });

  const { tick, attempt, triggered } = run;
  const rejection = enqueue(draft, name, job, {
    ...{ kind: "retry", tick, attempt: attempt + 1, ...(triggered && { triggered }) },
    ...{ by: authorOf(draft.granted), atMs: draft.wallTimeMs },
  });
  if (rejection !== undefined) return err(rejection);
  audit(draft, { action: "jobRetried", target: name, about: [String(tick)] });
  return ok({ tick });
}

/** A second trigger joins one that waits, and lets it start in the current pause. */
function jobTrigger(draft: Draft, command: BodyOf<"jobTrigger">): OutcomeOf<"jobTrigger"> {
  const { name, reason } = command;
  const { job } = loadJob(draft, name);
  const waiting = job.requests.find(({ kind }) => kind === "trigger");
  if (waiting !== undefined && (job.paused === undefined || waiting.isInPause))
    return ok({ changed: false, tick: waiting.tick });

  const atMs = draft.wallTimeMs;
  const tick = waiting?.tick ?? nextTriggerTick(job, atMs);
  const triggers = {
    first: job.triggers?.first ?? tick,
    last: Math.max(job.triggers?.last ?? 0, tick),
  };
  const rejection = enqueue(
    draft,
    name,
    { ...job, triggers },
    {
      ...{ kind: "trigger", tick, attempt: 1, triggered: true },
      ...{ by: authorOf(draft.granted) ?? command.by, atMs },
      ...(reason !== null && { reason }),
      ...(job.paused !== undefined && { isInPause: true }),
    },
  );
  if (rejection !== undefined) return err(rejection);
  audit(draft, { action: "jobTriggered", target: name, about: [String(tick), ...listed(reason)] });
  return ok({ changed: true, tick });
}

/** Saves the job with the request, which takes the position of an earlier one for its tick. */
function enqueue(
  draft: Draft,
  name: string,
  job: Job,
  request: RunRequest,
): CommandError | undefined {
  const at = job.requests.findIndex(({ tick }) => tick === request.tick);
  if (at === -1 && job.requests.length >= jobRequestsMax)
    return { kind: "limitReached", limit: "jobRequests", max: jobRequestsMax };
  const requests = at === -1 ? [...job.requests, request] : job.requests.with(at, request);
  // A full store could not start the run, even if the request fits into the row's last page.
  return checkQuota(draft, runGrowthMax) ?? saveIfFits(draft, name, { ...job, requests });
}

/** Pause, resume and cancel ignore the quota, so that a job can be stopped in a full store. */
function jobPause(draft: Draft, command: BodyOf<"jobPause">): OutcomeOf<"jobPause"> {
  const { name, reason } = command;
  const { job } = loadRecord(draft, name);
  if (job.paused !== undefined) return ok({ changed: false, paused: job.paused });

  const paused = { by: operatorOf(draft, command), reason, atMs: draft.wallTimeMs };
  save(draft, name, { ...job, paused, blocked: null });
  audit(draft, { action: "jobPaused", target: name, about: listed(reason) });
  return ok({ changed: true, paused });
}

function jobResume(draft: Draft, { name, reason }: BodyOf<"jobResume">): OutcomeOf<"jobResume"> {
  const { job } = loadRecord(draft, name);
  if (job.paused === undefined) return ok({ changed: false });

  // The next pause holds a trigger that this one did not.
  const held = isJob14(job)
    ? job
    : { ...job, requests: job.requests.map(({ isInPause: _, ...request }) => request) };
  save(draft, name, withoutPause(held, draft.wallTimeMs));
  audit(draft, { action: "jobResumed", target: name, about: listed(reason) });
  if (isJob14(job)) wakeSchedulers14(draft, name);
  return ok({ changed: true });
}

function jobCancel(draft: Draft, command: BodyOf<"jobCancel">): OutcomeOf<"jobCancel"> {
  const { name } = command;
  const { job } = loadJob(draft, name);
  const isMeant = ({ tick }: { readonly tick: number }) => (command.tick ?? tick) === tick;
  const requests = job.requests.filter(isMeant);
  const withdrawn = requests.map(({ tick }) => tick);
  const running = job.current?.end === null ? job.current : undefined;
  const isRunMeant = running !== undefined && isMeant(running);
  const interrupted = awaitingRerun(draft, name, job, [
    ...(isRunMeant ? [running] : []),
    ...requests,
  ]);
  const runs = [running, interrupted].flatMap((run) =>
    run !== undefined && isMeant(run) ? [cancelledRun(draft, run, command)] : [],
  );
  if (runs.length === 0 && withdrawn.length === 0) return err({ kind: "nothingToCancel" });

  const triggers = requests.filter(({ kind }) => kind === "trigger").map(({ tick }) => tick);
  const rest = {
    ...withoutRequests(runs.reduce(replaced, job), isMeant),
    ...(triggers.length > 0 && {
      withdrawn: [...triggers, ...(job.withdrawn ?? [])].slice(0, jobRunsMax),
    }),
  };
  save(draft, name, rest);
  for (const tick of withdrawn)
    if (!runs.some((run) => run.tick === tick)) audit(draft, cancellationOf(tick, command));
  for (const run of runs) {
    saveRun(draft, { name, job: rest, run });
    breakLock(draft, { run, graceMs: run.graceMs ?? jobGraceMsDefault }, command);
  }
  return ok({ run: aboutJob(draft, { name, job, run: runs[0] }).run, withdrawn });
}

/**
 * An interrupted run that callers with `attemptsMax` repeat without a request. Only a recorded end
 * stops them. If the cluster expects no such rerun, a cancellation of `others` leaves it alone.
 */
function awaitingRerun(
  draft: Draft,
  name: string,
  { highest }: Job,
  others: readonly { readonly tick: number }[],
): RunRecord | undefined {
  if (highest === null || highest.retry !== undefined || highest.attemptsMax === 1)
    return undefined;
  const isMeant = others.length === 0 || others.some(({ tick }) => tick === highest.tick);
  return isMeant && outcomeOf(draft, name, highest) === "interrupted" ? highest : undefined;
}

/** Forgets the job with all its ticks. That also unblocks a job with a tick in the far future. */
function jobDelete(draft: Draft, { name }: BodyOf<"jobDelete">): OutcomeOf<"jobDelete"> {
  const { job, legacyKey } = loadRecord(draft, name);
  const current = isJob14(job) ? runningOf14(draft, name, job) : job.current;
  // The lock-delay outlasts the record, so a cancelled run may still be stopping.
  const run = current?.end === null ? current : undefined;
  if (run !== undefined) return err({ kind: "jobBlocked", ...aboutJob(draft, { name, job, run }) });
  if (job.paused !== undefined)
    return err({ kind: "jobPaused", ...aboutJob(draft, { name, job, run }) });
  draft.tables.delete("jobs", name);
  draft.meta.jobCount = (draft.meta.jobCount ?? 0) - 1;
  const withdrawn = isJob14(job) ? [] : job.requests.map(({ tick }) => tick);
  audit(draft, { action: "jobDeleted", target: name, about: withdrawn.map(String) });
  return ok(withdrawn.length === 0 ? { legacyKey } : { legacyKey, withdrawn });
}
