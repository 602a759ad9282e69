/**
 * What SDK programs record for the checks. Times are virtual milliseconds, which stand for real
 * time in every guarantee.
 */

import type { AnyValues, WatchItem } from "../../../openapi/client/index.ts";
import type { WatchTarget } from "../../../src/core/machine/change.ts";

/** A period in which the process could not run. If `suspended`, its monotonic clock stopped too. */
export type SdkStall = {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly suspended: boolean;
};

/** How long a process was paused or suspended between two times. */
export function stalledMs(stalls: readonly SdkStall[], fromMs: number, toMs: number): number {
  return stalls.reduce(
    (sum, stall) =>
      sum + Math.max(0, Math.min(stall.untilMs, toMs) - Math.max(stall.fromMs, fromMs)),
    0,
  );
}

/**
 * A hold polls its clocks at this interval, so it may notice a suspend this much later. Timers add
 * `lateMs`.
 */
const pollEveryMs = 1000;
const lateMs = 50;

/**
 * The deadline of a signal that is due at `dueMs`. A paused process must fire it on resuming, and a
 * suspended one at its next clock poll.
 */
export function lastMomentToFire(dueMs: number, stalls: readonly SdkStall[]): number {
  let lastMs = dueMs;
  for (const { fromMs, untilMs, suspended } of stalls) {
    const noticedMs = untilMs + lateMs + (suspended ? pollEveryMs * 1.01 : 0);
    if (fromMs <= lastMs && noticedMs > lastMs) lastMs = noticedMs;
  }
  return lastMs;
}

/** A program, for the lifetime of its one SDK client. */
export type SdkProgram = {
  readonly name: string;
  /** The stalls of its machine. */
  readonly stalls: readonly SdkStall[];
  /** When its process exited. Null while it is alive. */
  goneAtMs: number | null;
  /** It crashed or closed its client before the run had come to rest. */
  wasStopped: boolean;
};

/** A hold that a program received. */
export type SdkHold = {
  readonly program: SdkProgram;
  readonly name: string;
  readonly fence: number;
  readonly storeId: string;
  readonly leaseId: string;
  readonly ttlMs: number;
  readonly heldAtMs: number;
  /** `remainingMs()` at first, and then after each event that moved the deadline later. */
  readonly readings: { readonly atMs: number; readonly remainingMs: number }[];
  /**
   * The last time at which the SDK reported the lock as held. -Infinity if the hold had ended
   * before the program received it.
   */
  believedAtMs: number;
  /** When the signal's listener was called, or null if it never was. */
  firedAtMs: number | null;
};

/** The SDK's report on a mutation: executed, not executed, or unknown. */
export type SdkOutcome = "done" | "nothing" | "unknown";

/** What decides whether one call may overtake another. Holds are named by their fencing tokens. */
export type SdkOrder = {
  readonly keys?: readonly string[];
  readonly prefix?: string;
  readonly isAddition?: boolean;
  readonly guard?: number | undefined;
  readonly releases?: number;
};

/** A mutating call. Its outcome is unknown until it has settled. */
export type SdkMutation = {
  readonly program: SdkProgram;
  /** Identifies it in the log (`sdk-executions.ts`). */
  readonly mark: string;
  /** It has no idempotency key, or consists of several requests. */
  readonly mayRepeat?: boolean;
  /** Undefined for a call that has no place in the order. */
  readonly order?: SdkOrder | undefined;
  outcome: SdkOutcome;
  /** The error code, "ok", or "nothing yet". */
  code: string;
  /** The write's revision or the fencing token, or null if none was returned. */
  revision: number | null;
  /** The revision that a `revision_mismatch` reported. */
  actual?: number | null | undefined;
};

/** An acquire that failed. */
export type SdkWait = Pick<SdkMutation, "program" | "code" | "outcome"> & {
  readonly name: string;
  readonly owner: string;
  /** When its caller aborted it, or else when it returned. */
  readonly failedAtMs: number;
};

/** One SDK promise. It must settle within `boundMs` on its machine's clock, not counting stalls. */
export type SdkCall = {
  readonly program: SdkProgram;
  readonly what: string;
  readonly calledAtMs: number;
  boundMs: number;
  settledAtMs: number | null;
};

/**
 * The items that one watch delivered from one store, in order, since its start or its last resync.
 */
export type SdkWatch = {
  readonly program: SdkProgram;
  readonly targets: readonly WatchTarget[];
  readonly storeId: string;
  /** The last revision known before the watch started. Null if the first item determines it. */
  readonly knownRevision: number | null;
  readonly items: WatchItem[];
};

/**
 * The states that one machine's live copies showed, in order. Each is all of `prefix` at one
 * revision.
 */
export type SdkCopy = {
  readonly machine: number;
  readonly prefix: string;
  readonly states: {
    readonly storeId: string;
    readonly revision: number;
    readonly value: AnyValues;
  }[];
};

/**
 * A live copy whose client was listed as current at `listedAt`, as its program saw it when that list
 * arrived.
 */
export type SdkCurrentCopy = SdkCopy["states"][number] & {
  readonly program: string;
  readonly prefix: string;
  readonly listedAt: number;
  /** The names whose stored values it did not use. */
  readonly rejected: readonly string[];
};

/** The records of all SDK programs in a run. */
export type SdkRecords = {
  readonly holds: SdkHold[];
  /** Those of jobs and samples. Only their deadlines are checked. */
  readonly otherHolds: SdkHold[];
  /** In the order in which their methods were called. */
  readonly mutations: SdkMutation[];
  readonly waits: SdkWait[];
  readonly calls: SdkCall[];
  readonly watches: SdkWatch[];
  readonly copies: SdkCopy[];
  readonly currentCopies: SdkCurrentCopy[];
  /** How many rows of the lists of clients had each state. */
  readonly listed: Record<"current" | "behind" | "rejected" | "unknown", number>;
  /** The runs of scheduled jobs, by job, store and tick. */
  readonly ticks: Map<string, { readonly attempts: number[]; succeeded: boolean }>;
  /** The job, tick and attempt of each run that did all its work. */
  readonly completedRuns: Set<string>;
  /** How often `client.jobs` reported that a run succeeded. */
  jobSuccesses: number;
  readonly administered: {
    foldersDeleted: number;
    requestsDecided: number;
    purges: number;
    rulesUpdated: number;
  };
  /** How many holds were handed over, and how many of those were resumed. */
  handedOver: number;
  resumed: number;
  /** Renewals that succeeded after a second one had been sent for the same hold. */
  hedgesAnswered: number;
};

export function newSdkRecords(): SdkRecords {
  return {
    holds: [],
    otherHolds: [],
    mutations: [],
    waits: [],
    calls: [],
    watches: [],
    copies: [],
    currentCopies: [],
    listed: { current: 0, behind: 0, rejected: 0, unknown: 0 },
    ticks: new Map(),
    completedRuns: new Set(),
    jobSuccesses: 0,
    administered: { foldersDeleted: 0, requestsDecided: 0, purges: 0, rulesUpdated: 0 },
    handedOver: 0,
    resumed: 0,
    hedgesAnswered: 0,
  };
}
