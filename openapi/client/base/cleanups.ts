import { idleClock } from "../environment.ts";
import { isRetryable, lastErrorIn } from "../errors.ts";
import type { Settings } from "../options.ts";
import { callSafely } from "./listeners.ts";
import { onAbort, pause } from "./signals.ts";

type Failure = { readonly code: string; readonly detail: string };

/** A release, a withdrawal or the record of a job's run. */
export type Cleanup = {
  /** Completes "The client could not ...". */
  readonly what: string;
  /** Resolves with its failure, if it has one. All of its calls together have `leftMs`. */
  readonly attempt: (leftMs: () => number) => Promise<Failure | undefined>;
  /** Whether its request may never have been executed, so that there may be nothing to clean up. */
  readonly isSpeculative?: boolean;
  /** An error that its caller has already received. If it fails with that too, it gives no warning. */
  readonly knownCode?: string;
  /** Called when it has to wait, because an attempt has failed. */
  readonly onDelayed?: () => void;
};

type Parts = {
  readonly settings: Settings;
  readonly stopped: AbortSignal;
  /** Makes `shutdown` wait for an operation. */
  readonly track: (operation: Promise<void>) => void;
  readonly awaitsToken: () => boolean;
};

/** Limits how long a closed client that cannot reach the cluster keeps its process alive. */
export const cleanupMsMax = 2_000;

const attemptMsMax = 5_000;
/** Further cleanups are given up. Each blocks its lock for at most two TTLs. */
const pendingMax = 10_000;
/**
 * The limit for speculative cleanups while attempts fail. An outage adds one for every acquire, but
 * only those from its start can have been executed.
 */
const speculativeMax = 1_000;
/** The most cleanups in flight. They start together, so their requests share messages. */
const roundMax = 256;
const roundMin = 4;

/** The cluster's answers that leave nothing to clean up. */
const settledCodes: ReadonlySet<string> = new Set([
  "already_held",
  "job_not_found",
  "lease_gone",
  "lease_not_found",
  "lock_held",
  "not_holder",
  "revision_mismatch",
  "run_conflict",
  "run_not_found",
  "store_changed",
  "ticket_not_found",
  "wait_cancelled",
  "wait_timeout",
]);

/**
 * Retries a client's cleanups in the background, until each is done, cannot matter any more, or the
 * client is closed. Leases do not expire while the cluster has no leader, so a hold or a waiter that
 * was left behind in an outage would block its lock afterwards.
 *
 * Cleanups pile up when the cluster is slow, which is the worst time for more requests. So they go
 * in rounds, which grow while they succeed, and shrink to one after a failure.
 */
export class Cleanups {
  readonly #parts: Parts;
  /** In the order of their next attempts. */
  readonly #pending: Cleanup[] = [];
  #isRunning = false;
  #isFailing = false;
  /**
   * The warnings that were given, so that a backlog gives each once: `late` until no cleanup is
   * left, and the code with which one was given up until the last one succeeds.
   */
  readonly #warned = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Makes the first attempt in the background. */
  start(cleanup: Cleanup): void {
    if (this.#enqueue(cleanup) && !this.#isRunning) this.#parts.track(this.#run());
  }

  /** Takes over after the caller's own attempt. Returns false if nothing was left to clean up. */
  resume(cleanup: Cleanup, failure: Failure): boolean {
    const outcome = this.#judge(cleanup, failure);
    if (outcome === "retry") this.start(cleanup);
    return outcome !== "done";
  }

  #enqueue(cleanup: Cleanup): boolean {
    const max = cleanup.isSpeculative && this.#isFailing ? speculativeMax : pendingMax;
    if (this.#pending.length < max) return this.#pending.push(cleanup) > 0;
    this.#giveUp(cleanup, "full", `${max} other cleanups are waiting`);
    cleanup.onDelayed?.();
    return false;
  }

  async #run(): Promise<void> {
    const { settings, stopped } = this.#parts;
    const { clock } = settings.environment;
    // A program that has nothing else to do may exit during a pause.
    const idle = idleClock(clock);
    this.#isRunning = true;
    for (let size = roundMin; this.#pending.length > 0;) {
      const round = this.#pending.splice(0, size);
      const outcomes = await Promise.all(round.map((cleanup) => this.#attempt(cleanup)));
      size = Math.min(roundMax, 4 * size);
      this.#isFailing = outcomes.includes("retry");
      if (outcomes.every((outcome) => outcome === "done")) {
        if (this.#pending.length === 0) this.#warned.clear();
        continue;
      }

      size = 1;
      for (const { onDelayed } of this.#pending) onDelayed?.();
      if (stopped.aborted) this.#pending.length = 0;
      else if (this.#isFailing) await pause(idle, settings.retry.delayMsMax, stopped);
    }
    this.#isRunning = false;
    this.#warned.delete("late");
  }

  async #attempt(cleanup: Cleanup): Promise<"done" | "retry" | "givenUp"> {
    const { settings, stopped } = this.#parts;
    const { clock } = settings.environment;
    let deadlineMs = clock.monotonicMs() + Math.min(settings.requestTimeoutMs, attemptMsMax);
    // The limit for a closed client applies to all of its calls together.
    const unlink = onAbort(stopped, () => {
      deadlineMs = Math.min(deadlineMs, clock.monotonicMs() + cleanupMsMax);
    });
    const leftMs = () => Math.max(1, deadlineMs - clock.monotonicMs());
    const failure = await cleanup.attempt(leftMs).finally(unlink);
    const outcome = failure === undefined ? "done" : this.#judge(cleanup, failure);
    if (outcome === "retry") this.#pending.push(cleanup);
    return outcome;
  }

  #judge(cleanup: Cleanup, failure: Failure): "done" | "retry" | "givenUp" {
    const { code, detail } = failure;
    if (settledCodes.has(code)) return "done";
    const isLast = this.#parts.stopped.aborted || !this.#isTransient(failure);
    if (isLast && code === cleanup.knownCode) return "givenUp";
    if (this.#parts.stopped.aborted)
      return this.#giveUp(cleanup, "closed", `it was closed (${lastErrorIn(failure) ?? detail})`);
    if (isLast) return this.#giveUp(cleanup, code, detail);
    // Its caller has only stopped waiting.
    if (code !== "aborted")
      this.#warn("late", `could not ${cleanup.what} yet, and keeps trying: ${detail}`);
    return "retry";
  }

  #isTransient(failure: Failure): boolean {
    if (failure.code === "unauthenticated") return this.#parts.awaitsToken();
    if (failure.code === "unreachable" || failure.code === "aborted") return true;
    return isRetryable(failure.code) && !("forgotten" in failure);
  }

  #giveUp({ what }: Cleanup, kind: string, cause: string): "givenUp" {
    this.#warn(kind, `could not ${what}, and has given up: ${cause}`);
    return "givenUp";
  }

  #warn(kind: string, text: string): void {
    const { clock, warn } = this.#parts.settings.environment;
    if (!this.#warned.has(kind)) callSafely(clock, () => warn?.(`The client ${text}`));
    this.#warned.add(kind);
  }
}
