import type { BodyOf, CommandResults, Outcome } from "../../../src/core/machine/command.ts";
import { viewJob } from "../../../src/core/machine/jobs/health.ts";
import { liveLease } from "../../../src/core/machine/leases/due.ts";
import { readLock } from "../../../src/core/machine/locks/locks.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import type { Finding } from "./finding.ts";
import { JobModel } from "./job-model.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

/**
 * Checks the promises of jobs during the log replay, against a model that forgets nothing:
 * - A tick starts again only for a request, or as a permitted make-up of an interruption.
 * - A tick never starts after any of its attempts has succeeded.
 * - Ticks rise, also between `locks.once` and a job.
 * - A run holds the lock when it starts, so it overlaps no other, nor a cancelled one in its grace.
 * - A caller learns that its tick is taken, and how that run went, only if it is true.
 * - During a pause only a trigger starts, and after it exactly the ticks of a pause are skipped.
 * - A trigger has a tick of its own, starts once, and rules out no other tick.
 * - From cluster version 15, a job shows exactly the requests that have neither started nor been
 *   withdrawn, in order, and only the lock or the quota keeps one that is due from starting.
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
    "job.overtaken": 0,
  };
  readonly #tables: TableReader;
  readonly #jobs = new Map<string, JobModel>();
  #nowMs = 0;
  #isExact = false;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  applied({ body, outcome, changes }: Omit<ReplayedEntry, "batches">, wallTimeMs: number): void {
    if (body === null || outcome === undefined) return;
    const isOldCode = body.kind === "configPut" && body.key.endsWith("/last-run");
    if (!isOldCode && !body.kind.startsWith("job")) return;
    const name = isOldCode
      ? body.key.slice(0, -"/last-run".length)
      : (body as BodyOf<"jobPut">).name;
    const job = this.#jobs.get(name) ?? new JobModel();
    this.#jobs.set(name, job);
    this.#nowMs = wallTimeMs;
    this.#isExact = readMeta(this.#tables).clusterVersion >= 15;

    const { current } = job;
    const isEndedHere = changes.some(
      (change) =>
        change.kind === "lockReleased" &&
        change.fence === current?.fence &&
        change.reason !== "leaseEnded",
    );
    if (current !== undefined && !isEndedHere && !this.#isHeld(name, current.fence))
      job.end(current, { outcome: undefined, atMs: current.startedAtMs });
    // A run that had lost its lock before the record was converted leaves no request.
    if (job.form === "old") job.requests = job.requests.filter(({ kind }) => kind !== "automatic");

    if (body.kind === "jobStart") this.#started(job, body, outcome);
    const isRunners = outcome.ok || outcome.error.kind === "runConflict";
    if (body.kind === "jobFinish" && isRunners && job.stopping?.fence === body.fence)
      job.stopping = undefined;
    if (isOldCode) this.#put(job, body, outcome);
    if (outcome.ok) this.#succeeded(job, body, outcome.value);
    this.#compare(name, job);
  }

  #succeeded(job: JobModel, body: NonNullable<ReplayedEntry["body"]>, result: unknown): void {
    if (body.kind === "jobPut") job.exists = true;
    if (body.kind === "jobDelete") {
      this.#check(job.pausedAtMs === null, `${body.name} is removed in a pause`);
      this.#jobs.delete(body.name);
    }
    if (body.kind === "jobPause") job.pausedAtMs ??= this.#nowMs;
    if (body.kind === "jobResume") job.resume(this.#nowMs);
    if (body.kind === "jobCancel")
      this.#cancelled(job, body, result as CommandResults["jobCancel"]);
    if (body.kind === "jobFinish") this.#finished(job, body);
    const { tick } = result as { tick: number };
    if (body.kind === "jobTrigger") {
      const waiting = job.requests.find(({ kind }) => kind === "trigger");
      const isOwn = waiting ? waiting.tick === tick : !job.triggers.has(tick);
      this.#check(isOwn && job.stateOf(tick) === "unknown", `${body.name} is triggered as ${tick}`);
      job.triggers.add(tick);
      job.request({ kind: "trigger", tick, dueAtMs: 0, isInPause: job.pausedAtMs !== null });
    }
    if (body.kind === "jobRetry") {
      const state = job.stateOf(tick);
      const mayRetry = ["failed", "timedOut", "interrupted"].includes(state);
      this.#check(mayRetry, `${body.name} is to retry a run that is ${state}`);
      job.request({ kind: "retry", tick, dueAtMs: 0 });
    }
  }

  #compare(name: string, model: JobModel): void {
    const job = this.#tables.get("jobs", name);
    if (job === undefined) return;
    const state = { tables: this.#tables, meta: readMeta(this.#tables) };
    const { requests } = viewJob(state, { name, job, nowMs: this.#nowMs });
    const wasNew = model.form === undefined;
    model.form = "requests" in job ? "converted" : "old";
    // A new job adopts the run of `locks.once` only if its key still exists.
    if (wasNew)
      model.requests = model.requests.filter((one) =>
        requests.some(({ tick }) => tick === one.tick),
      );
    // Version 14 replaces and drops requests, and lets every trigger start in a pause.
    if (!this.#isExact) {
      model.requests = requests.map(({ kind, tick, waitMs }) => {
        return { kind, tick, dueAtMs: 0, isInPause: model.pausedAtMs !== null && waitMs === 0 };
      });
      return;
    }
    const shown = requests.map(({ kind, tick, waitMs }) => `${kind} ${tick} ${waitMs === 0}`);
    const expected = model.requests.map(
      (one) => `${one.kind} ${one.tick} ${model.isDue(one, this.#nowMs)}`,
    );
    this.#check(String(shown) === String(expected), `${name} shows [${shown}] for [${expected}]`);
  }

  #started(job: JobModel, command: BodyOf<"jobStart">, outcome: Outcome): void {
    const { name, tick, attemptsMax, retry, schedule } = command;
    const previous = job.runs.find((run) => run.tick === tick);
    const state = job.stateOf(tick);
    const attempt = (previous?.attempt ?? 0) + 1;
    const check = (isRight: boolean, what: string) =>
      this.#check(isRight, `tick ${tick} of ${name}, which is ${state}, ${what}`);
    const request = job.requests.find((one) => one.tick === tick);
    const isRequested =
      request !== undefined &&
      (job.isDue(request, this.#nowMs) || (!this.#isExact && request.kind === "trigger")) &&
      (request.kind !== "automatic" || retry !== undefined || attempt <= attemptsMax);
    const isOfPause =
      job.pauses.some(({ from, to }) => from <= tick && tick <= to) ||
      (this.#isExact && schedule !== null && tick <= (job.pauses.at(-1)?.to ?? -1));
    if (!outcome.ok) {
      const { error } = outcome;
      if (error.kind.startsWith("tick")) check(!isRequested || !this.#isExact, `is ${error.kind}`);
      if (error.kind === "tickTaken" && error.skipped !== undefined) {
        this.counts["job.skipped"]++;
        const isTrue = {
          paused: job.pausedAtMs !== null && !(isRequested && request.kind === "trigger"),
          wasPaused: isOfPause && (previous === undefined || tick < job.highest),
          withdrawn: job.triggers.has(tick) && previous === undefined && request === undefined,
        }[error.skipped];
        check(isTrue, `is skipped as ${error.skipped}`);
      } else if (error.kind === "tickTaken") {
        this.counts["job.taken"]++;
        check(error.run?.outcome === state, `is reported as ${error.run?.outcome}`);
      } else if (error.kind === "tickBehind") {
        this.counts["job.behind"]++;
        check(tick < job.highest && request?.kind !== "trigger", "is reported as behind");
      } else if (error.kind === "tickOfOldTrigger")
        check(job.isReserved(tick), "is taken for a trigger");
      else if (error.kind === "jobBlocked") this.counts["job.blocked"]++;
      return;
    }

    const result = outcome.value as CommandResults["jobStart"];
    const { fence, triggered = false, overtaken = [] } = result;
    const isNew = !job.triggers.has(tick) && tick > job.highest;
    const isMadeUp =
      tick === job.highest && state === "interrupted" && attempt <= attemptsMax && !previous?.retry;
    check(triggered === job.triggers.has(tick), `starts with triggered: ${triggered}`);
    check(isRequested || isNew || isMadeUp, "starts although it is not new");
    check(isRequested || job.pausedAtMs === null, "starts in a pause");
    check(!isNew || !isOfPause, "starts after its pause");
    check(state !== "succeeded", "starts again");
    check(this.#isHeld(name, fence), "starts without the lock");
    check(job.current === undefined, "starts during another run");
    check(result.attempt === attempt, `starts as attempt ${result.attempt}`);
    const { clusterTimeMs } = readMeta(this.#tables);
    check(clusterTimeMs >= (job.stopping?.untilMs ?? 0), "starts while a cancelled run may stop");
    if (request?.kind === "trigger") this.counts["job.triggered"]++;
    else if (request?.kind === "retry") this.counts["job.retried"]++;
    else if (!isNew) this.counts["job.madeUp"]++;

    job.exists = true;
    const counted = isMadeUp && !request ? previous.failures + 1 : (request?.failures ?? 0);
    const failures = this.#isExact ? counted : 0;
    const terms = this.#isExact && { retry, attemptsMax, graceMs: command.graceMs };
    const dropped = job.start({
      tick,
      attempt,
      fence,
      failures,
      startedAtMs: this.#nowMs,
      ...terms,
    });
    this.counts["job.overtaken"] += dropped.length;
    if (job.form === "converted")
      check(String(overtaken) === String(dropped), `reports [${overtaken}] for [${dropped}]`);
  }

  #cancelled(
    job: JobModel,
    command: BodyOf<"jobCancel">,
    result: CommandResults["jobCancel"],
  ): void {
    const { name, tick } = command;
    const isMeant = (one: { tick: number }) => (tick ?? one.tick) === one.tick;
    const withdrawn = job.requests.filter(isMeant).map((one) => one.tick);
    const isSame = String(withdrawn.toSorted()) === String(result.withdrawn.toSorted());
    this.#check(isSame, `${name} withdraws [${result.withdrawn}] for [${withdrawn}]`);
    this.counts["job.withdrawn"] += withdrawn.length;
    job.requests = job.requests.filter((one) => !isMeant(one));

    const run = job.runs.find(({ fence }) => fence === result.run?.fence);
    if (run !== undefined) {
      this.counts["job.cancelled"]++;
      const isRunning = run === job.current;
      this.#check(
        isMeant(run) && (isRunning || mayBeRepeated(job, run)) && !this.#isHeld(name, run.fence),
        `${name} cancels tick ${run.tick}, which is ${job.stateOf(run.tick)}`,
      );
      const untilMs = readMeta(this.#tables).clusterTimeMs + (run.graceMs ?? 5_000);
      if (isRunning && this.#isExact) job.stopping = { fence: run.fence, untilMs };
      job.cancel(run);
    }
    // A cancellation that ends a run also stops the callers that would repeat an interrupted one.
    const awaited = job.runs.find((one) => one.tick === job.highest);
    if (this.#isExact && withdrawn.includes(job.highest) && mayBeRepeated(job, awaited))
      job.cancel(awaited);
    const { current } = job;
    this.#check(!current || !isMeant(current), `${name} still runs after a cancellation`);
  }

  #finished(job: JobModel, { name, fence, outcome }: BodyOf<"jobFinish">): void {
    const run = job.runs.find((one) => one.fence === fence);
    this.#check(
      run !== undefined && (run.outcome ?? outcome) === outcome && !this.#isHeld(name, fence),
      `the run ${fence} of ${name} is finished as ${outcome}, and is ${run?.outcome}`,
    );
    if (run !== job.current) this.counts["job.finishedLate"]++;
    if (run !== undefined && run.outcome === undefined)
      job.end(run, { outcome, atMs: this.#nowMs });
  }

  /** A write of `locks.once`. */
  #put(job: JobModel, { key, value, guard }: BodyOf<"configPut">, result: Outcome): void {
    const { tick, attempt, fence, outcome } = JSON.parse(Buffer.from(value).toString());
    if (!result.ok) {
      if (guard !== undefined && result.error.kind === "revisionMismatch")
        this.counts["job.oldClaimsRejected"]++;
    } else if (guard === undefined) {
      const run = job.runs.find((one) => one.fence === fence);
      if (run !== undefined && run.outcome === undefined)
        job.end(run, { outcome, atMs: this.#nowMs });
    } else {
      const state = job.stateOf(tick);
      const isRerun = tick === job.highest && attempt > 1 && state === "interrupted";
      this.#check(
        !job.exists || tick > job.highest || isRerun,
        `${key} claims tick ${tick}, which is ${state}, after tick ${job.highest}`,
      );
      this.#check(job.pausedAtMs === null, `${key} claims tick ${tick} in a pause`);
      job.start({ tick, attempt, fence, failures: 0, startedAtMs: this.#nowMs });
    }
  }

  #isHeld(name: string, fence: number): boolean {
    const hold = readLock(this.#tables, name).holders.find((one) => one.fence === fence);
    const { clusterTimeMs } = readMeta(this.#tables);
    return hold !== undefined && liveLease(this.#tables, hold.leaseId, clusterTimeMs) !== undefined;
  }

  #check(isRight: boolean, detail: string): void {
    if (!isRight) this.findings.push({ check: "scheduled jobs", detail });
  }
}

function mayBeRepeated(job: JobModel, run: JobModel["current"]): boolean {
  return job.stateOf(run.tick) === "interrupted" && !run.retry && run.attemptsMax !== 1;
}
