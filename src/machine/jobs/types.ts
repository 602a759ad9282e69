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
    /** An operator ended it. Its outcome is `failed`, so no scheduler runs it again. */
    readonly cancelled?: true;
  } | null;
  /** `locks.once` ran it. */
  readonly isAdopted?: true;
  /** An operator requested it. Its tick is outside the order of the other ticks. */
  readonly triggered?: true;
};

export type JobPause = {
  readonly by: string;
  readonly reason: string | null;
  readonly atMs: number;
};

/** An operator's request for a run. */
export type RunRequest = {
  readonly tick: number;
  readonly by: string | null;
  readonly atMs: number;
};

/** Why a tick does not start, although it has no run that prevents it. */
export type SkipCause = "paused" | "wasPaused" | "withdrawn";

/** A job as it is stored, under the name of its lock. */
export type JobRecord = {
  readonly schedule: JobSchedule | null;
  /**
   * The last started first, except that a success precedes all other attempts of its tick. So the
   * first run of a tick decides its state. That of the highest tick is never dropped, because it
   * rules out every lower tick.
   */
  readonly runs: readonly RunRecord[];
  /** Ticks that were passed over without a run. */
  readonly missed: number;
  /** The ticks that found the lock taken since the highest one started: the last, and how many. */
  readonly blocked: {
    readonly tick: number;
    readonly count: number;
    readonly sinceMs: number;
  } | null;
  /** An operator wants this tick to run again. Its run is among `runs`. */
  readonly retry: RunRequest | null;
  /** An operator wants one more run, under a tick that no run has. */
  readonly trigger?: RunRequest & { readonly reason?: string };
  /** The ticks of the last triggers that were withdrawn. A scheduler may still try to start one. */
  readonly withdrawn?: readonly number[];
  readonly paused?: JobPause;
  /** The Unix times of the last pauses that have ended, the latest first. No tick in them starts. */
  readonly skipped?: readonly { readonly from: number; readonly to: number }[];
  /** In a pause: the first tick that the due time has passed before the leader's clock has. */
  readonly earlyTick?: number;
};

export type RunView = Omit<RunRecord, "end" | "principal" | "isAdopted"> & {
  readonly outcome: RunEnding | "running";
  readonly endedAtMs: number | null;
  readonly error: string | null;
  readonly handedOver?: boolean;
  readonly cancelled?: true;
};

export const jobHealths = ["ok", "hung", "ahead", "overdue", "failing"] as const;

export type JobHealth = {
  readonly health: (typeof jobHealths)[number];
  /** The cause and the remedy, or null if the job is healthy. */
  readonly healthDetail: string | null;
};

/** A job as it is read. `tick` is the highest one that has started. */
export type JobView = Pick<JobRecord, "schedule" | "missed" | "paused" | "skipped"> &
  JobHealth & {
    readonly name: string;
    /** The request that a scheduler is to start next. */
    readonly retry: (RunRequest & { readonly triggered?: true; readonly reason?: string }) | null;
    readonly tick: number | null;
    readonly runs: readonly RunView[];
    readonly legacyKey: string | null;
  };
