import type { Fence } from "../types.ts";

/** The machine stores `cron` and `timeZone` as text, and never parses them. */
export type JobSchedule = {
  readonly cron: string;
  readonly timeZone: string;
  /** The Unix time of the next run, as a caller computed it. */
  readonly nextTick: number;
};

/** The position in this list is stored in the log: append only. */
export const runEndings = ["succeeded", "failed", "timedOut", "interrupted"] as const;
export type RunEnding = (typeof runEndings)[number];

/** When the cluster requests another attempt after a run. */
export type RetryTerms = {
  /** Including the first. Handovers do not count. */
  readonly attempts: number;
  /** Before the second attempt. It doubles for each later one. */
  readonly delayMs: number;
  /** Otherwise only an interrupted run is repeated. */
  readonly afterFailure: boolean;
};

/** One attempt of one tick. Its times are Unix times. */
export type RunRecord = {
  readonly tick: number;
  readonly attempt: number;
  /** Of the hold under which it ran. It identifies the run. */
  readonly fence: Fence;
  readonly owner: string | null;
  /** Only this principal may record the end. */
  readonly principal: string | null;
  readonly startedAtMs: number;
  readonly timeLimitMs: number | null;
  /** While this is null, the run is in progress if its hold exists, and otherwise interrupted. */
  readonly end: {
    readonly outcome: RunEnding;
    readonly atMs: number;
    readonly error: string | null;
    /** Whether an interrupted run still had its lock at its end. From cluster version 9 on. */
    readonly handedOver?: boolean;
    /** An operator ended it. Its outcome is `failed`. */
    readonly cancelled?: true;
  } | null;
  /** `locks.once` ran it. */
  readonly isAdopted?: true;
  /** An operator requested it. Its tick is outside the order of the other ticks. */
  readonly triggered?: true;
  readonly retry?: RetryTerms;
  /** What a start without `retry` allowed. Unknown for `locks.once` and cluster version 14. */
  readonly attemptsMax?: number;
  /** If this attempt is automatic: how many attempts before it count toward `retry.attempts`. */
  readonly failures?: number;
  /** How long its runner may take to stop. */
  readonly graceMs?: number;
};

export type JobPause = {
  readonly by: string;
  readonly reason: string | null;
  readonly atMs: number;
};

/** The permission for exactly one start: an operator's trigger or retry, or an automatic attempt. */
export type RunRequest = {
  readonly kind: "trigger" | "retry" | "automatic";
  readonly tick: number;
  readonly attempt: number;
  /** The tick is that of a trigger. */
  readonly triggered?: true;
  readonly by: string | null;
  readonly reason?: string;
  readonly atMs: number;
  /** How long after `atMs` an automatic attempt is due. */
  readonly delayMs?: number;
  readonly failures?: number;
  /** It is a trigger that was requested in the current pause, which therefore does not hold it. */
  readonly isInPause?: true;
};

/** Why a tick does not start, although it has no run that prevents it. */
export type SkipCause = "paused" | "wasPaused" | "withdrawn";

/** When a job's ticks are due, and which of them were passed over. */
export type Calendar = {
  readonly schedule: JobSchedule | null;
  /** Ticks that were passed over without a run. */
  readonly missed: number;
  /** The ticks that found the lock taken since the highest one started: the last, and how many. */
  readonly blocked: {
    readonly tick: number;
    readonly count: number;
    readonly sinceMs: number;
  } | null;
  readonly paused?: JobPause;
  /** The Unix times of the last pauses that have ended, the latest first. No tick in them starts. */
  readonly skipped?: readonly { readonly from: number; readonly to: number }[];
  /** In a pause: the first tick that the due time has passed before the leader's clock has. */
  readonly earlyTick?: number;
};

/** What may start follows from `highest`, `current`, `requests`, `triggers` and the pause. */
export type Job = Calendar & {
  /** The success of the highest scheduled tick, or else its latest attempt. */
  readonly highest: RunRecord | null;
  /** The run that has the lock. If it has an end, it was cancelled and its runner is stopping. */
  readonly current: RunRecord | null;
  /** In the order in which they were made. No two have the same tick. */
  readonly requests: readonly RunRequest[];
  /** The first and the last tick that a trigger has had. */
  readonly triggers: { readonly first: number; readonly last: number } | null;
  /**
   * The last runs before `current`, and those that a request follows, the last one first. A success
   * precedes the other attempts of its tick.
   */
  readonly runs: readonly RunRecord[];
  /** The ticks of the last triggers that were withdrawn, to explain why they do not start. */
  readonly withdrawn?: readonly number[];
  readonly succeededAtMs: number | null;
  /** The last run with which the newest tick or a trigger was given up, until a later one succeeds. */
  readonly failure: Failure | null;
};

export type Failure = Pick<RunRecord, "tick" | "startedAtMs"> & { readonly outcome: RunEnding };

type Request14 = Pick<RunRequest, "tick" | "by" | "atMs">;

/** A job up to cluster version 14, whose whole state is derived from `runs`. */
export type Job14 = Calendar & {
  /** As in `Job`, but with the run in progress. That of the highest tick is never dropped. */
  readonly runs: readonly RunRecord[];
  readonly retry: Request14 | null;
  readonly trigger?: Request14 & { readonly reason?: string };
  readonly withdrawn?: readonly number[];
};

/** A job as it is stored, under the name of its lock. Its first command converts a `Job14`. */
export type JobRecord = Job | Job14;

export type RunView = Pick<
  RunRecord,
  "tick" | "attempt" | "fence" | "owner" | "startedAtMs" | "timeLimitMs" | "triggered"
> & {
  readonly outcome: RunEnding | "running";
  readonly endedAtMs: number | null;
  readonly error: string | null;
  readonly handedOver?: boolean;
  readonly cancelled?: true;
};

export type RequestView = Omit<RunRequest, "delayMs" | "failures" | "isInPause"> & {
  readonly dueAtMs: number;
  /** The time until it is due, or null while a pause holds it. */
  readonly waitMs: number | null;
};

export const jobHealths = ["ok", "hung", "ahead", "overdue", "failing"] as const;

export type JobHealth = {
  readonly health: (typeof jobHealths)[number];
  /** The cause and the remedy, or null if the job is healthy. */
  readonly healthDetail: string | null;
};

/** A job as it is read. `tick` is the highest one that has started. */
export type JobView = Pick<Job, "schedule" | "missed" | "paused" | "skipped" | "succeededAtMs"> &
  JobHealth & {
    readonly name: string;
    readonly tick: number | null;
    readonly requests: readonly RequestView[];
    readonly runs: readonly RunView[];
    readonly legacyKey: string | null;
  };
