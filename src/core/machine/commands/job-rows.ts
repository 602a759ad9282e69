// Loads and saves a job's row, for the commands of schedulers and of operators.

import { err } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type { AboutJob, CommandError } from "../command.ts";
import { adopt, adopt14, highestRunOf, legacyValueOf, readLegacyKey } from "../jobs/legacy-key.ts";
import { viewRun } from "../jobs/runs.ts";
import { caughtUp, emptyJob } from "../jobs/transitions.ts";
import type { Job, Job14, JobRecord, RunRecord } from "../jobs/types.ts";
import { emptyJob14, migrated, withSuccessesFirst } from "../jobs/version-14.ts";
import { jobsMax } from "../limits.ts";
import { checkQuota } from "../quota.ts";
import { schemaRoot } from "../rule-keys.ts";
import type { Draft, ValidatedDraft } from "../state/draft.ts";
import { rowBytes } from "../state/usage.ts";
import { jobRequestsSinceVersion } from "../versions.ts";
import { putVersion } from "./config-commands.ts";

export type Named = { readonly name: string; readonly job: JobRecord };

type Loaded<Record> = { readonly job: Record; readonly legacyKey: string | null };

/** The job as it is now, with the run in its legacy key. */
export function loadJob(draft: Draft, name: string): Loaded<Job> {
  const legacy = readLegacyKey(draft.tables, name);
  const stored = migrated(draft, name, draft.tables.get("jobs", name) ?? emptyJob);
  const job = adopt(caughtUp(draft, name, stored), legacy);
  return { job: caughtUp(draft, name, job), legacyKey: legacy?.key ?? null };
}

export function loadJob14({ tables, meta }: Draft, name: string): Loaded<Job14> {
  const legacy = readLegacyKey(tables, name);
  // No record is converted before cluster version 15.
  const job = adopt14((tables.get("jobs", name) as Job14 | undefined) ?? emptyJob14, legacy);
  // An earlier cluster version may have left a success behind a later attempt.
  return { job: withSuccessesFirst(job, meta.clusterVersion), legacyKey: legacy?.key ?? null };
}

export function isVersion14({ meta }: Draft): boolean {
  return meta.clusterVersion < jobRequestsSinceVersion;
}

/** For a command that works on both forms of the record. */
export function loadRecord(draft: Draft, name: string): Loaded<JobRecord> {
  return isVersion14(draft) ? loadJob14(draft, name) : loadJob(draft, name);
}

/** Chooses the rules of the cluster's version, for a command that needs an existing job. */
export function ofExistingJob<Body extends { readonly name: string }, Outcome>(
  apply: (draft: Draft, body: Body) => Outcome,
  apply14 = apply,
) {
  return (draft: Draft, body: Body) =>
    draft.tables.get("jobs", body.name) === undefined
      ? err({ kind: "jobNotFound" } as const)
      : (isVersion14(draft) ? apply14 : apply)(draft, body);
}

export function save(draft: Draft, name: string, job: JobRecord): void {
  const { tables, meta } = draft;
  if (tables.get("jobs", name) === undefined) meta.jobCount = (meta.jobCount ?? 0) + 1;
  tables.put("jobs", name, job);
  draft.work += 1 + job.runs.length / 2;
}

/** Returns an error if the job cannot be stored together with `moreBytes`. */
export function checkCapacity(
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

export function saveIfFits(draft: Draft, name: string, job: JobRecord): CommandError | undefined {
  const rejection = checkCapacity(draft, { name, job });
  if (rejection === undefined) save(draft, name, job);
  return rejection;
}

/**
 * Saves a job whose `run` has changed, and copies the run to the legacy key. If a rule or the quota
 * forbids that write, `checkLegacyClaim` still keeps `locks.once` from repeating the tick.
 */
export function saveRun(
  draft: Draft,
  { name, job, run }: Named & { readonly run: RunRecord },
): void {
  save(draft, name, job);
  const isHighest = run === highestRunOf(job, draft.meta.clusterVersion);
  const legacy = isHighest ? readLegacyKey(draft.tables, name) : undefined;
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

/**
 * An outcome is remembered, and reaches callers that may not read the job: it has no error text.
 */
export function aboutJob(
  draft: Draft,
  { name, job, run }: Named & { readonly run: RunRecord | undefined },
): AboutJob {
  return {
    tick: highestRunOf(job, draft.meta.clusterVersion)?.tick ?? null,
    run: run === undefined ? null : { ...viewRun(draft, name, run), error: null },
  };
}
