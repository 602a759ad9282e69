import type { BodyOf, CommandResults, Outcome } from "../../../src/machine/command.ts";
import type { Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

type Run = {
  readonly tick: number;
  readonly attempt: number;
  readonly fence: number;
  readonly isTriggered?: boolean;
  end?: string;
};
/** `runs` has every run, the last started first. `exists` is false while only old code has run. */
type Job = {
  readonly runs: Run[];
  retry: number | null;
  exists: boolean;
  trigger: number | null;
  readonly withdrawn: Set<number>;
  pausedAtMs: number | null;
  /** The last ten pauses that have ended, by the leader's clock. */
  pauses: { readonly from: number; readonly to: number }[];
};

/**
 * Checks the promises of jobs during the log replay, from commands, results and changes alone:
 * - A tick starts again only after a retry request, or as a permitted make-up of an interruption.
 * - From cluster version 9, a tick never starts after any of its attempts has succeeded.
 * - Ticks rise, also between `locks.once` and a job.
 * - A run holds the lock when it starts, so it overlaps no other.
 * - A caller is told that its tick is taken, and how that run went, only if it is true.
 * - During a pause only a trigger starts, and after it exactly the ticks of a pause are skipped.
 * - A cancellation ends the run's hold. A cancelled or withdrawn tick starts only after a retry.
 * - A trigger has a tick of its own, starts once, and rules out no other tick.
 */
export class JobAudit {
  readonly findings: Finding[] = [];
  readonly counts = {
    "job.taken": 0,
    "job.blocked": 0,
    "job.behind": 0,
    "job.madeUp": 0,
    "job.retried": 0,
    "job.finishedLate": 0,
    "job.oldClaimsRejected": 0,
    "job.skipped": 0,
    "job.triggered": 0,
    "job.cancelled": 0,
    "job.withdrawn": 0,
  };
  readonly #jobs = new Map<string, Job>();
  /** The fences that hold a lock. */
  readonly #held = new Set<number>();

  applied({ body, outcome, changes }: ReplayedEntry, wallTimeMs: number): void {
    const wasHeld = body?.kind === "jobFinish" && this.#held.has(body.fence);
    for (const change of changes) {
      if (change.kind === "lockGranted") this.#held.add(change.fence);
      if (change.kind === "lockReleased") this.#held.delete(change.fence);
    }
    if (body === null || outcome === undefined) return;
    if (body.kind === "jobStart") this.#started(body, outcome);
    if (body.kind === "configPut" && body.key.endsWith("/last-run")) this.#put(body, outcome);
    if (!outcome.ok) return;
    if (body.kind === "jobPut") this.#job(body.name).exists = true;
    if (body.kind === "jobDelete") {
      this.#check(this.#job(body.name).pausedAtMs === null, `${body.name} is removed in a pause`);
      this.#jobs.delete(body.name);
    }
    if (body.kind === "jobPause") this.#job(body.name).pausedAtMs ??= wallTimeMs;
    if (body.kind === "jobResume") resume(this.#job(body.name), wallTimeMs);
    if (body.kind === "jobTrigger")
      this.#triggered(body, outcome.value as CommandResults["jobTrigger"]);
    if (body.kind === "jobCancel")
      this.#cancelled(body, outcome.value as CommandResults["jobCancel"]);
    if (body.kind === "jobFinish") this.#finished(body, wasHeld);
    if (body.kind === "jobRetry" && "tick" in outcome.value) {
      const job = this.#job(body.name);
      job.retry = outcome.value.tick;
      const state = this.#stateOfTick(job, job.retry);
      this.#check(
        ["failed", "timedOut", "interrupted"].includes(state),
        `${body.name} is to retry a run that is ${state}`,
      );
    }
  }

  #started({ name, tick, attemptsMax }: BodyOf<"jobStart">, outcome: Outcome): void {
    const job = this.#job(name);
    const previous = job.runs.find((run) => run.tick === tick);
    const state = this.#stateOfTick(job, tick);
    const isOfPause = job.pauses.some(({ from, to }) => from <= tick && tick <= to);
    const check = (isRight: boolean, what: string) =>
      this.#check(isRight, `tick ${tick} of ${name}, which is ${state}, ${what}`);
    if (!outcome.ok) {
      const { error } = outcome;
      if (error.kind === "tickTaken" && error.skipped !== undefined) {
        this.counts["job.skipped"]++;
        const isTrue = {
          paused: job.pausedAtMs !== null && tick !== job.trigger,
          wasPaused: previous === undefined && isOfPause,
          withdrawn: job.withdrawn.has(tick),
        }[error.skipped];
        check(isTrue, `is skipped as ${error.skipped}`);
      } else if (error.kind === "tickTaken") {
        this.counts["job.taken"]++;
        check(error.run?.outcome === state, `is reported as ${error.run?.outcome}`);
      } else if (error.kind === "tickBehind") {
        this.counts["job.behind"]++;
        check(tick < highestOf(job) && tick !== job.trigger, "is reported as behind");
      } else if (error.kind === "jobBlocked") this.counts["job.blocked"]++;
      return;
    }
    const { fence, attempt, triggered = false } = outcome.value as CommandResults["jobStart"];
    const isRequested = job.trigger === tick;
    const isTriggered = isRequested || previous?.isTriggered === true;
    check(triggered === isTriggered, `starts with triggered: ${triggered}`);
    check(isRequested || job.pausedAtMs === null, "starts in a pause");
    check(isRequested || previous !== undefined || !isOfPause, "starts after its pause");
    check(!job.withdrawn.has(tick), "starts although it was withdrawn");
    check(state !== "succeeded", "starts again");
    check(this.#held.has(fence), "starts without the lock");
    check(!job.runs.some((run) => this.#held.has(run.fence)), "starts during another run");
    check(attempt === (previous?.attempt ?? 0) + 1, `starts as attempt ${attempt}`);
    if (isRequested) this.counts["job.triggered"]++;
    else if (job.retry === tick) this.counts["job.retried"]++;
    else if (isTriggered || tick <= highestOf(job)) {
      this.counts["job.madeUp"]++;
      const isMadeUp = tick === highestOf(job) && state === "interrupted" && attempt <= attemptsMax;
      check(isMadeUp, "starts although it is not new");
    }
    job.exists = true;
    add(job, { tick, attempt, fence, isTriggered });
  }

  #triggered({ name }: BodyOf<"jobTrigger">, { tick }: CommandResults["jobTrigger"]): void {
    const job = this.#job(name);
    const isUsed = job.withdrawn.has(tick) || job.runs.some((run) => run.tick === tick);
    this.#check(!isUsed && (job.trigger ?? tick) === tick, `${name} is triggered as tick ${tick}`);
    job.trigger = tick;
  }

  #cancelled({ name, tick }: BodyOf<"jobCancel">, result: CommandResults["jobCancel"]): void {
    const job = this.#job(name);
    const isMeant = (one: number | null) => one !== null && (tick ?? one) === one;
    const run = job.runs.find(({ fence }) => fence === result.run?.fence);
    if (run !== undefined) {
      this.counts["job.cancelled"]++;
      const state = this.#stateOf(run);
      this.#check(
        state === "interrupted" && isMeant(run.tick),
        `${name} cancels tick ${run.tick}, which is then ${state}`,
      );
      run.end = "failed";
    }
    const isRunning = job.runs.some((one) => isMeant(one.tick) && this.#stateOf(one) === "running");
    this.#check(!isRunning, `${name} still runs after a cancellation`);
    if (isMeant(job.retry)) job.retry = null;
    if (job.trigger === null || !isMeant(job.trigger)) return;
    this.counts["job.withdrawn"]++;
    job.withdrawn.add(job.trigger);
    job.trigger = null;
  }

  #finished({ name, fence, outcome }: BodyOf<"jobFinish">, wasHeld: boolean): void {
    const job = this.#job(name);
    const run = job.runs.find((one) => one.fence === fence);
    this.#check(
      run !== undefined && (run.end ?? outcome) === outcome && !this.#held.has(fence),
      `the run ${fence} of ${name} is finished as ${outcome}, and is ${this.#stateOf(run)}`,
    );
    if (!wasHeld) this.counts["job.finishedLate"]++;
    if (run !== undefined) run.end = outcome;
  }

  /** A write of `locks.once`. */
  #put({ key, value, guard }: BodyOf<"configPut">, outcome: Outcome): void {
    const job = this.#job(key.slice(0, key.lastIndexOf("/")));
    const { tick, attempt, fence, outcome: end } = JSON.parse(Buffer.from(value).toString());
    if (!outcome.ok) {
      if (guard !== undefined && outcome.error.kind === "revisionMismatch")
        this.counts["job.oldClaimsRejected"]++;
    } else if (guard === undefined) {
      const run = job.runs.find((one) => one.fence === fence);
      if (run !== undefined) run.end = end;
    } else {
      const state = this.#stateOfTick(job, tick);
      const isRerun = tick === highestOf(job) && attempt > 1 && state === "interrupted";
      this.#check(
        !job.exists || tick > highestOf(job) || isRerun,
        `${key} claims tick ${tick}, which is ${state}, after tick ${highestOf(job)}`,
      );
      this.#check(job.pausedAtMs === null, `${key} claims tick ${tick} in a pause`);
      add(job, { tick, attempt, fence });
    }
  }

  #stateOfTick({ runs }: Job, tick: number | null): string {
    const attempts = runs.filter((run) => run.tick === tick);
    const isSettled = attempts.some(({ end }) => end === "succeeded");
    return isSettled ? "succeeded" : this.#stateOf(attempts[0]);
  }

  #stateOf(run: Run | undefined): string {
    if (run === undefined) return "unknown";
    return run.end ?? (this.#held.has(run.fence) ? "running" : "interrupted");
  }

  #job(name: string): Job {
    const job = this.#jobs.get(name) ?? {
      runs: [],
      retry: null,
      exists: false,
      trigger: null,
      withdrawn: new Set(),
      pausedAtMs: null,
      pauses: [],
    };
    this.#jobs.set(name, job);
    return job;
  }

  #check(isRight: boolean, detail: string): void {
    if (!isRight) this.findings.push({ check: "scheduled jobs", detail });
  }
}

function highestOf({ runs }: Job): number {
  return Math.max(...runs.filter(({ isTriggered }) => !isTriggered).map(({ tick }) => tick));
}

function resume(job: Job, to: number): void {
  if (job.pausedAtMs === null) return;
  // If the clock went back, the ticks that are yet to come belong to no pause.
  const earlier = job.pauses.map((pause) => ({ ...pause, to: Math.min(pause.to, to) }));
  job.pauses = [...earlier, { from: job.pausedAtMs, to }].slice(-10);
  job.pausedAtMs = null;
}

function add(job: Job, run: Run): void {
  job.runs.unshift(run);
  if (job.retry === run.tick) job.retry = null;
  if (job.trigger === run.tick) job.trigger = null;
}
