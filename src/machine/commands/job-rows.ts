// Loads and saves a job's row, for the commands of schedulers and of operators.

import { authorOf } from "../caller.ts";
import type { CommandError } from "../command.ts";
import { emptyJob, highestOf, outcomeOf, viewRun, withSuccessesFirst } from "../jobs/jobs.ts";
import { adopt, legacyValueOf, readLegacyKey } from "../jobs/legacy-key.ts";
import type { JobRecord, RunRecord, RunView } from "../jobs/types.ts";
import { jobsMax } from "../limits.ts";
import { checkQuota } from "../quota.ts";
import { schemaRoot } from "../rule-keys.ts";
import type { Draft, ValidatedDraft } from "../state/draft.ts";
import { rowBytes } from "../state/usage.ts";
import { putVersion } from "./config-commands.ts";

export type Named = { readonly name: string; readonly job: JobRecord };

/** The job with the run in its legacy key. It is the stored record itself if that had the run. */
export function loadJob(
  { tables, meta }: Draft,
  name: string,
): { readonly job: JobRecord; readonly legacyKey: string | null } {
  const legacy = readLegacyKey(tables, name);
  const job = adopt(tables.get("jobs", name) ?? emptyJob, legacy);
  // An earlier cluster version may have left a success behind a later attempt.
  return { job: withSuccessesFirst(job, meta.clusterVersion), legacyKey: legacy?.key ?? null };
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

export function runningOf(draft: Draft, name: string, { runs }: JobRecord): RunRecord | undefined {
  return runs.find((run) => outcomeOf(draft, name, run) === "running");
}

/**
 * An outcome is remembered, and reaches callers that may not read the job: it has no error text.
 */
export function aboutJob(
  draft: Draft,
  { name, job, run }: Named & { readonly run: RunRecord | undefined },
): { readonly tick: number | null; readonly run: RunView | null } {
  return {
    tick: highestOf(job.runs)?.tick ?? null,
    run: run === undefined ? null : { ...viewRun(draft, name, run), error: null },
  };
}
