import type { BodyOf, Outcome } from "../../../src/machine/command.ts";
import { readMeta } from "../../../src/machine/state/meta.ts";
import type { TableReader } from "../../../src/machine/state/tables.ts";
import type { Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

type Run = {
  readonly tick: number;
  readonly attempt: number;
  readonly fence: number;
  end?: string;
};
/** `runs` has every run, the last started first. `exists` is false while only old code has run. */
type Job = { readonly runs: Run[]; retry: number | null; exists: boolean };

/**
 * Checks the promises of jobs during the log replay, from commands, results and changes alone:
 * - A tick starts again only after a retry request, or as a permitted make-up of an interruption.
 * - From cluster version 9, a tick never starts after any of its attempts has succeeded.
 * - Ticks rise, also between `locks.once` and a job.
 * - A run holds the lock when it starts, so it overlaps no other.
 * - A caller is told that its tick is taken, and how that run went, only if it is true.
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
  };
  readonly #jobs = new Map<string, Job>();
  /** The fences that hold a lock. */
  readonly #held = new Set<number>();
  readonly #tables: TableReader;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  applied({ body, outcome, changes }: ReplayedEntry): void {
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
    if (body.kind === "jobDelete") this.#jobs.delete(body.name);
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
    const check = (isRight: boolean, what: string) =>
      this.#check(isRight, `tick ${tick} of ${name}, which is ${state}, ${what}`);
    if (!outcome.ok) {
      const { error } = outcome;
      if (error.kind === "tickTaken") {
        this.counts["job.taken"]++;
        check(error.run?.outcome === state, `is reported as ${error.run?.outcome}`);
      } else if (error.kind === "tickBehind") {
        this.counts["job.behind"]++;
        check(tick < highestOf(job), "is reported as behind");
      } else if (error.kind === "jobBlocked") this.counts["job.blocked"]++;
      return;
    }
    const { fence, attempt } = outcome.value as Run;
    check(state !== "succeeded", "starts again");
    check(this.#held.has(fence), "starts without the lock");
    check(!job.runs.some((run) => this.#held.has(run.fence)), "starts during another run");
    check(attempt === (previous?.attempt ?? 0) + 1, `starts as attempt ${attempt}`);
    if (job.retry === tick) this.counts["job.retried"]++;
    else if (tick <= highestOf(job)) {
      this.counts["job.madeUp"]++;
      const isMadeUp = tick === highestOf(job) && state === "interrupted" && attempt <= attemptsMax;
      check(isMadeUp, "starts although it is not new");
    }
    job.exists = true;
    add(job, { tick, attempt, fence });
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
      add(job, { tick, attempt, fence });
    }
  }

  #stateOfTick({ runs }: Job, tick: number | null): string {
    const attempts = runs.filter((run) => run.tick === tick);
    const isSettled =
      readMeta(this.#tables).clusterVersion >= 9 && attempts.some(({ end }) => end === "succeeded");
    return isSettled ? "succeeded" : this.#stateOf(attempts[0]);
  }

  #stateOf(run: Run | undefined): string {
    if (run === undefined) return "unknown";
    return run.end ?? (this.#held.has(run.fence) ? "running" : "interrupted");
  }

  #job(name: string): Job {
    const job = this.#jobs.get(name) ?? { runs: [], retry: null, exists: false };
    this.#jobs.set(name, job);
    return job;
  }

  #check(isRight: boolean, detail: string): void {
    if (!isRight) this.findings.push({ check: "scheduled jobs", detail });
  }
}

function highestOf({ runs }: Job): number {
  return Math.max(...runs.map(({ tick }) => tick));
}

function add(job: Job, run: Run): void {
  job.runs.unshift(run);
  if (job.retry === run.tick) job.retry = null;
}
