// `locks.once` records a job's last run in the config key `NAME/last-run`. While old and new code
// run side by side, the job's record adopts the runs in that key, and rejects a claim of a tick
// that it already has.
//
// A caller needs no permission on the key. So only a value with the shape of such a record is read
// or replaced, and only its numbers, times and outcome pass in either direction.

import type { BodyOf, CommandError } from "../command.ts";
import { isReserved } from "../rule-keys.ts";
import type { Draft } from "../state/draft.ts";
import type { TableReader } from "../state/tables.ts";
import { type ConfigRecord, toFence } from "../types.ts";
import { jobRequestsSinceVersion } from "../versions.ts";
import { parseIsoTime, toIsoTime } from "./iso-time.ts";
import { highestOf, outcomeOf } from "./runs.ts";
import { caughtUp, ended, lastRuns, started } from "./transitions.ts";
import type { Job, Job14, JobRecord, RunRecord } from "./types.ts";
import { isJob14, migrated, withChanged, withRun, withSuccessesFirst } from "./version-14.ts";

const suffix = "/last-run";
/** More than a record takes with the longest owner, even if every character is escaped. */
const valueBytesMax = 4096;
/** How far the times in a record may be ahead of its write. */
const skewMsMax = 60_000;

export type LegacyKey = {
  readonly key: string;
  readonly record: ConfigRecord;
  readonly run: RunRecord;
};

/** The job's key, if it exists and holds the record of a run. */
export function readLegacyKey(tables: TableReader, name: string): LegacyKey | undefined {
  const key = name + suffix;
  const record = isReserved(key) ? undefined : tables.get("config", key);
  const run = record && parseRun(record.value, record.wallTimeMs);
  return record && run && { key, record, run };
}

/** The key's run, if it is new to the job, or has ended since the job saw it. */
function newsOf(
  legacy: LegacyKey | undefined,
  runs: readonly RunRecord[],
): { readonly run: RunRecord; readonly isKnown: boolean } | undefined {
  if (legacy === undefined || legacy.run.tick < 0) return undefined;
  const { run } = legacy;
  const known = runs.find(({ fence }) => fence === run.fence);
  if (known !== undefined) {
    const hasEnded = known.isAdopted === true && known.end === null && run.end !== null;
    return hasEnded ? { run: { ...known, end: run.end }, isKnown: true } : undefined;
  }
  const highest = highestOf(runs);
  const isLater =
    highest === undefined ||
    run.tick > highest.tick ||
    (run.tick === highest.tick && run.attempt > highest.attempt);
  return isLater ? { run, isKnown: false } : undefined;
}

/** The job with the key's run, if that is news. Otherwise `job` itself. */
export function adopt(job: Job, legacy: LegacyKey | undefined): Job {
  const news = newsOf(legacy, lastRuns(job));
  if (news === undefined) return job;
  const { run, isKnown } = news;
  if (isKnown) return ended(job, run);
  const { current } = job;
  const next = started(job, run);
  return run.end === null && current === null ? next : { ...ended(next, run), current };
}

export function adopt14(job: Job14, legacy: LegacyKey | undefined): Job14 {
  const news = newsOf(legacy, job.runs);
  return news === undefined ? job : (news.isKnown ? withChanged : withRun)(job, news.run);
}

const earlyMsMax = 60_000;

/**
 * `locks.once` counts periods from 1970, so it gives a daily run at 03:00 the tick of midnight. If
 * its first attempt started at a scheduled time, a little before it or later, it was the run for
 * that time. An early start does not count if its own tick is an earlier scheduled time. Returns
 * the highest run with the start's tick in that case.
 */
export function renumberedRun(
  runs: readonly RunRecord[],
  { tick, schedule }: BodyOf<"jobStart">,
): RunRecord | undefined {
  const run = highestOf(runs);
  const first = runs.findLast((one) => one.tick === run?.tick);
  if (schedule === null || run === undefined || first?.isAdopted !== true) return undefined;
  const periodMs = schedule.nextTick - tick;
  const earlyMs = (tick - run.tick) % periodMs === 0 ? 0 : Math.min(earlyMsMax, periodMs / 4);
  return run.tick < tick && first.startedAtMs >= tick - earlyMs ? { ...run, tick } : undefined;
}

/** The run that decides the state of the highest tick. */
export function highestRunOf(job: JobRecord, clusterVersion: number): RunRecord | undefined {
  return isJob14(job)
    ? highestOf(withSuccessesFirst(job, clusterVersion).runs)
    : (job.highest ?? undefined);
}

/**
 * Rejects the put with which `locks.once` claims a tick that the job has had. That caller saw a key
 * that was absent, rolled back or out of date. A paused job rejects every claim.
 */
export function checkLegacyClaim(draft: Draft, put: BodyOf<"configPut">): CommandError | undefined {
  const { key, guard, value } = put;
  if (guard === undefined || key !== guard.name + suffix) return undefined;
  const job = draft.tables.get("jobs", guard.name);
  const highest = job && highestRunOf(job, draft.meta.clusterVersion);
  const claim = parseRun(value, draft.wallTimeMs);
  if (job === undefined || claim?.end !== null) return undefined;
  const isFree =
    highest === undefined ||
    claim.tick > highest.tick ||
    (claim.tick === highest.tick &&
      claim.attempt > highest.attempt &&
      outcomeOf(draft, guard.name, highest) === "interrupted");
  if (isFree && job.paused === undefined) return undefined;
  return { kind: "revisionMismatch", actual: draft.tables.get("config", key)?.modRevision ?? null };
}

/** The name of the job whose last run `key` would hold. */
export function jobOfLegacyKey(key: string): string | undefined {
  return key.endsWith(suffix) && key !== suffix ? key.slice(0, -suffix.length) : undefined;
}

/** Call it after a put. The key may be pruned before the job's next command would see it. */
export function noteLegacyPut(draft: Draft, key: string): void {
  const { tables, meta } = draft;
  const name = jobOfLegacyKey(key);
  const stored = name === undefined ? undefined : tables.get("jobs", name);
  if (name === undefined || stored === undefined) return;
  const legacy = readLegacyKey(tables, name);
  if (isJob14(stored) && meta.clusterVersion < jobRequestsSinceVersion) {
    const adopted = adopt14(stored, legacy);
    if (adopted !== stored)
      tables.put("jobs", name, withSuccessesFirst(adopted, meta.clusterVersion));
    return;
  }
  const job = caughtUp(draft, name, migrated(draft, name, stored));
  const adopted = adopt(job, legacy);
  if (adopted !== job) tables.put("jobs", name, adopted);
}

/** A run as `locks.once` writes it, for which an interrupted run remains `started`. */
export function legacyValueOf({ tick, attempt, fence, startedAtMs, end }: RunRecord): {
  readonly value: Uint8Array;
  readonly comment: string;
} {
  const hasEnded = end !== null && end.outcome !== "interrupted";
  const ending = end?.outcome === "succeeded" ? "succeeded" : "failed";
  const run = {
    tick,
    attempt,
    owner: null,
    fence,
    startedAt: toIsoTime(startedAtMs),
    endedAt: hasEnded ? toIsoTime(end.atMs) : null,
    outcome: hasEnded ? ending : "started",
  };
  return { value: new TextEncoder().encode(JSON.stringify(run)), comment: run.outcome };
}

function parseRun(value: Uint8Array, writtenAtMs: number): RunRecord | undefined {
  const { tick, attempt, fence, startedAt, endedAt, outcome } = fieldsOf(value);
  if (!isInteger(tick) || !isInteger(attempt) || !isInteger(fence)) return undefined;
  if (outcome !== "started" && outcome !== "succeeded" && outcome !== "failed") return undefined;
  if (attempt < 1 || attempt > 2 ** 32 || fence < 1) return undefined;
  const timeOf = (text: unknown) => {
    const ms = parseIsoTime(text) ?? writtenAtMs;
    return ms <= writtenAtMs + skewMsMax ? ms : writtenAtMs;
  };
  return {
    // JSON can spell -0, which storage would not keep.
    tick: tick + 0,
    attempt,
    fence: toFence(fence),
    owner: null,
    principal: null,
    startedAtMs: timeOf(startedAt),
    timeLimitMs: null,
    end: outcome === "started" ? null : { outcome, atMs: timeOf(endedAt), error: null },
    isAdopted: true,
  };
}

function fieldsOf(value: Uint8Array): Readonly<Record<string, unknown>> {
  if (value.byteLength > valueBytesMax) return {};
  try {
    return JSON.parse(new TextDecoder().decode(value)) ?? {};
  } catch {
    return {};
  }
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}
