/** The options, results and errors of scheduled jobs. */
import type * as wire from "../../generated/types.ts";
import type { KeyholdErrorCode } from "../errors.ts";
import type { Hold } from "../locks/hold.ts";

/** The defaults that the SDK and the CLI share. */
export const jobDefaults = { ttlMs: 15_000, graceMs: 5_000, retryDelayMs: 10_000 } as const;

/** The reason why no default exists, which the SDK and the CLI give with their own option names. */
export const repeatChoice =
  "a crash or a deploy can interrupt a run, and only you know whether repeating its work is safe";

/**
 * An option of the CLI, which ends its program itself after `graceMs`, so the lock stays held until
 * the job returns. Its value is a signal after which a call starts no further run.
 */
export const supervised = Symbol("supervised");

/** An option of a schedule without `onRun`, which discards what its job returns. */
export const dropsValue = Symbol("dropsValue");

/** What a job is told about its run. */
export type JobContext = {
  /**
   * The scheduled time in Unix milliseconds, or the `tick` that was given to `jobs.run`. For a
   * triggered run, it is the time of the trigger.
   */
  readonly tick: number;
  /** Whether `jobs.trigger` requested this run. The SDK always sets it. */
  readonly triggered?: boolean;
  /** 1, or more if this tick has started before. */
  readonly attempt: number;
  /**
   * Asks the job to stop. The `code` of its reason is `lock_lost`, `job_timed_out`, or
   * `job_interrupted` for a handover. A cancellation is a `lock_lost` that says who cancelled the
   * run and why.
   */
  readonly signal: AbortSignal;
};

/**
 * The work of a job. It fails by throwing, or by returning a failed `Result`, also in an array or
 * inside the result of `locks.using`.
 */
export type JobFunction<Value> = (hold: Hold, run: JobContext) => Value | Promise<Value>;

/** When a tick starts again by itself. A job must state `rerun` or `retry`. */
export type JobRepeats =
  | {
      /**
       * With true, another replica repeats a run that was handed over, or whose runner died or lost
       * the lock, for up to three attempts. The job must then be safe to repeat. With false, a tick
       * starts once, and an interrupted run leaves the job `failing`.
       */
      readonly rerun: boolean;
      readonly retry?: undefined;
    }
  | {
      /**
       * Repeat a run that failed, timed out or was interrupted, on any replica. The job must be safe
       * to repeat. The start of the next tick ends the attempts of a scheduled one.
       */
      readonly retry: {
        /** The most attempts, including the first, from 2 to 100. Handovers do not count. */
        readonly attempts: number;
        /** The delay before the second attempt. It doubles each time, up to a day. Default: 10,000. */
        readonly delayMs?: number;
      };
      readonly rerun?: true;
    };

/** The options that `jobs.schedule` and `jobs.run` share. */
export type JobOptions = JobRepeats & {
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default: `UTC`. */
  readonly timeZone?: string;
  /**
   * Make up a missed tick, however late. Of several missed ticks, only the latest runs. With
   * false, a tick starts within a minute or not at all. Default: true.
   */
  readonly catchUp?: boolean;
  /** A run that takes longer is asked to stop, and is recorded as `timedOut`. Default: no limit. */
  readonly timeLimitMs?: number;
  /**
   * How long a job has to return after its signal aborts. Then the run is recorded and the lock is
   * freed, even if the job is still running. Default: 5,000.
   */
  readonly graceMs?: number;
  /**
   * How long a crashed runner keeps the lock, from 500 to 86,400,000. It is also the default of a
   * fenced PostgreSQL transaction's `statementTimeoutMs`. Default: 15,000.
   */
  readonly ttlMs?: number;
  /** Names the runner in the job's record. Default: the host name and process ID. */
  readonly owner?: string;
  /** Ends the schedule or the call, and hands over a run in progress. */
  readonly signal?: AbortSignal;
};

/** Options of `jobs.schedule`. */
export type JobScheduleOptions<Value = unknown> = JobOptions & {
  /** Five fields, as in `0 3 * * *`, six with seconds first, or a name such as `@hourly`. */
  readonly cron: string;
  /**
   * Called for each failure, and for each tick that no host runs. Default: a console warning, with
   * the stack and the causes of what the job threw.
   */
  readonly onError?: (error: JobError) => void;
  /** Called after a run in this process has succeeded and is recorded. */
  readonly onRun?: (run: JobSuccess<Value>) => void;
};

/** Options of `jobs.run`. Give exactly one of `cron`, `everyMs` and `tick`. */
export type JobRunOptions = JobOptions & {
  /**
   * The schedule on which the caller is started. The tick is its latest scheduled time, or the next
   * one if that is less than a minute, and less than a quarter of the interval, away. A call fails
   * if it comes more than five minutes after a tick that is already done.
   */
  readonly cron?: string;
  /** Like `cron`, for periods of a fixed length that count from 1970 in UTC. */
  readonly everyMs?: number;
  /** The run that this call is for: its scheduled time, or any integer that rises with each run. */
  readonly tick?: number | Date;
  /**
   * How long to wait for a run in progress, to start after an earlier tick or to take over this
   * one. By default, the call waits for `ttlMs` plus two seconds, and until it has seen the runner
   * of its tick renew the lock. With a shorter wait, a runner that has crashed can look alive.
   */
  readonly waitMs?: number;
};

/** A job that this process keeps on schedule. */
export type JobSchedule = {
  /**
   * Starts no more runs here, and resolves when a run in progress has finished. If that run awaits
   * the call, it resolves at once. The client finds that out from V8's async stack trace, which ends
   * at a callback, at a promise with two handlers, and in code that is compiled for ES2016 or older.
   * There, a job must call `stop` without awaiting it.
   */
  readonly stop: () => Promise<void>;
};

/** A run that succeeded. `value` is what the job returned. */
export type JobSuccess<Value> = {
  readonly ran: true;
  readonly tick: number;
  readonly attempt: number;
  readonly value: Value;
};

/**
 * This call ran the tick, another host is running it or has run it with success, or a pause has
 * skipped it.
 */
export type JobOutcome<Value> =
  | JobSuccess<Value>
  | {
      readonly ran: false;
      readonly tick: number;
      readonly run: wire.JobRunRecord | null;
      /** The job is paused, or was paused when this tick was due. */
      readonly paused?: true;
    };

/**
 * Why a tick was not done. `code` is `job_failed`, `job_timed_out`, `job_interrupted`,
 * `job_cancelled`, `job_missed`, `job_blocked`, `job_unrecorded`, `tick_taken` or `tick_behind`, or
 * else that of a failed request, such as `permission_denied`.
 */
export type JobError = {
  readonly code: KeyholdErrorCode;
  /** A sentence that names the job, the tick and the cause. */
  readonly detail: string;
  readonly job: string;
  /** Undefined if no tick was due. */
  readonly tick: number | undefined;
  /** Present if another attempt follows the run that has just ended here, after this delay. */
  readonly retryInMs?: number;
  /** What the job threw here, the error that it returned, or the error of the request. */
  readonly cause?: unknown;
};
