/**
 * Decides which tick of a job is due. The cluster decides which caller gets it, so a wrong guess
 * here costs a request and never repeats a run.
 */

import type * as wire from "../../generated/types.ts";
import { callSafely } from "../base/listeners.ts";
import { linkedController, pause } from "../base/signals.ts";
import { tracked } from "../connection/transport.ts";
import { momentOf } from "../environment.ts";
import { checkedOption, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { cronTicks } from "./cron.ts";
import { JobFollower } from "./follower.ts";
import type {
  JobError,
  JobFunction,
  JobOutcome,
  JobRunOptions,
  JobSchedule,
  JobScheduleOptions,
} from "./options.ts";
import {
  isSameSchedule,
  type JobParts,
  JobRunner,
  type TickOutcome,
  type Timetable,
} from "./runner.ts";

/** How late a tick may start without `catchUp`, and how early a one-shot call may come. */
const punctualMs = 60_000;
/** How often an idle schedule checks for a retry request, if it gets no notices. */
const idlePauseMs = 10_000;
/**
 * A tick that is blocked for less than this is not reported, because a caller of `locks.once` holds
 * the lock for a moment before it takes or skips a tick.
 */
const briefHoldMs = 3_000;
/**
 * If the recorded schedule is not this one and its next tick is this late, no replica runs it any
 * more. This is less than the minute after which a node reports the job as overdue.
 */
const abandonedMs = 30_000;

/** Without notices, short waits are polled closely, and long ones every five seconds. */
function pollPauseMs(waitedMs: number): number {
  return Math.min(5_000, Math.max(100, waitedMs / 4));
}

export function schedule<Value>(
  parts: JobParts,
  name: string,
  options: JobScheduleOptions<Value>,
  job: JobFunction<Value>,
): JobSchedule {
  const timetable = cronTimetable(options.cron, options.timeZone);
  const runner = new JobRunner(parts, { name, options, timetable, job });
  const { controller, unlink } = linkedController([parts.transport.closed, options.signal]);
  const follower = new JobFollower(parts.transport, name);
  const scheduler = new Scheduler({
    parts,
    runner,
    follower,
    timetable,
    options,
    halt: controller.signal,
  });
  const ended = tracked(
    parts.transport,
    scheduler.run().finally(() => {
      follower.close();
      unlink();
    }),
  );
  return {
    stop: () => {
      controller.abort();
      return ended;
    },
  };
}

type SchedulerParts<Value> = {
  readonly parts: JobParts;
  readonly runner: JobRunner<Value>;
  readonly follower: JobFollower;
  readonly timetable: Timetable;
  readonly options: JobScheduleOptions<Value>;
  readonly halt: AbortSignal;
};

/**
 * What a scheduler waits for. `idle`: the next tick. `following`: the end of another replica's run.
 * `waiting`: another attempt at something that has failed.
 */
type WaitState = "idle" | "following" | "waiting";

/** Runs one job on its schedule. It reads the job's record at each tick and after each change. */
class Scheduler<Value> {
  readonly #given: SchedulerParts<Value>;
  /** The first tick that has not been seen to start. */
  #next: number;
  #isDeclared = false;
  /** When the next step is due even without a change, on the wall clock. */
  #reviewAtMs = Number.POSITIVE_INFINITY;
  /** For each kind of lasting condition, the one that was last reported. */
  readonly #reported = new Map<string, string>();

  constructor(given: SchedulerParts<Value>) {
    this.#given = given;
    this.#next = given.timetable.after(this.#nowMs() - 1);
  }

  async run(): Promise<void> {
    const { parts, follower, halt } = this.#given;
    const { clock } = parts.transport.settings.environment;
    let busySinceMs: number | undefined;
    while (!halt.aborted) {
      const state = await this.#step().catch((cause: unknown) => {
        const what = `cannot be scheduled: ${String(cause)}`;
        this.#reportOnce("read", this.#given.runner.error("internal", undefined, what, cause));
        return "waiting" as const;
      });
      const isBusy = state === "waiting" || state === "following";
      busySinceMs = isBusy ? (busySinceMs ?? clock.monotonicMs()) : undefined;
      if (state === "progressed") continue;
      const pollMs =
        busySinceMs === undefined ? idlePauseMs : pollPauseMs(clock.monotonicMs() - busySinceMs);
      const retryAtMs =
        clock.monotonicMs() + (state === "waiting" ? pollMs : Number.POSITIVE_INFINITY);
      const leftMs = () => {
        const nowMs = this.#nowMs();
        // The clock may have been set back to before an earlier tick.
        this.#reviewAt(this.#given.timetable.after(nowMs));
        return Math.min(this.#reviewAtMs - nowMs, retryAtMs - clock.monotonicMs());
      };
      await follower.wait(pollMs, leftMs, halt);
    }
  }

  #reviewAt(timeMs: number): void {
    this.#reviewAtMs = Math.min(this.#reviewAtMs, timeMs);
  }

  async #step(): Promise<"progressed" | WaitState> {
    const { runner, follower, timetable, options, halt } = this.#given;
    this.#reviewAtMs = timetable.after(this.#nowMs());
    const found = await runner.read(halt, follower.beforeRead());
    if (halt.aborted) return "idle";
    if (!found.ok && found.error.code !== "permission_denied") {
      this.#reportOnce("read", runner.requestError(this.#due(), found.error));
      return "waiting";
    }
    const record = found.ok ? found.value : undefined;
    if (!(await this.#declare(record)) || halt.aborted) return "waiting";
    // A caller that may acquire the lock but not read it can still run the ticks.
    const blind =
      "cannot see interrupted runs or retry requests without permission to read its lock";
    this.#reportOnce(
      "read",
      found.ok ? undefined : runner.error("permission_denied", undefined, blind, found.error),
    );

    // An unfinished tick goes first, because the cluster reruns only the newest one.
    const unfinished = record && this.#unfinished(record);
    const running = record?.runs.find(({ outcome }) => outcome === "running");
    const due = this.#due();
    if (unfinished !== undefined && running === undefined) {
      const tickOutcome = await this.#take(unfinished, record);
      this.#reportOutcome(tickOutcome, unfinished, Number.POSITIVE_INFINITY);
      if (tickOutcome.kind === "ran") return "progressed";
      if (tickOutcome.kind === "blocked" || tickOutcome.kind === "unavailable") return "waiting";
      if (halt.aborted) return "idle";
    }
    if (due === undefined) return running === undefined ? "idle" : "following";

    const lateMs = this.#nowMs() - due;
    if (!record?.runs.some(({ tick }) => tick === due)) {
      if (options.catchUp === false && lateMs > punctualMs) {
        this.#report(tooLate(runner, due));
      } else {
        // A start could overtake the rerun of a run that was just handed over. But only the
        // cluster knows whether a run of `locks.once` is this tick under another number.
        const tickOutcome: TickOutcome<Value> =
          running !== undefined && running.tick < due && record?.legacyKey === null
            ? { kind: "blocked", error: runner.blocked(due, running) }
            : await this.#take(due, record);
        const waitedMs = this.#nowMs() - this.#next;
        this.#reportOutcome(tickOutcome, due, waitedMs);
        if (tickOutcome.kind === "blocked" && running !== undefined && waitedMs >= briefHoldMs)
          return "following";
        if (tickOutcome.kind === "blocked" || tickOutcome.kind === "unavailable") return "waiting";
      }
    }
    this.#next = timetable.after(due);
    return "progressed";
  }

  /**
   * Takes a tick. While it runs, this reports the later ticks that it blocks, because there may be
   * no other replica to do so.
   */
  async #take(tick: number, record: wire.Job | undefined): Promise<TickOutcome<Value>> {
    const { parts, runner, timetable, halt } = this.#given;
    const { clock } = parts.transport.settings.environment;
    const ended = new AbortController();
    const reportOverruns = async () => {
      for (let next = timetable.after(this.#nowMs()); ; ) {
        const leftMs = next + briefHoldMs - this.#nowMs();
        await pause(clock, Math.max(0, Math.min(idlePauseMs, leftMs)), ended.signal, halt);
        if (ended.signal.aborted || halt.aborted) return;
        if (this.#nowMs() < next + briefHoldMs) continue;
        this.#report(runner.overrun(next, tick));
        next = timetable.after(this.#nowMs());
      }
    };
    return runner.take(tick, record, () => void reportOverruns()).finally(() => ended.abort());
  }

  /** The latest tick whose time has come, unless it has been seen to start. */
  #due(): number | undefined {
    const { timetable } = this.#given;
    const nowMs = this.#nowMs();
    // The clock may have been set back.
    this.#next = Math.min(this.#next, timetable.after(nowMs));
    return this.#next > nowMs ? undefined : Math.max(this.#next, timetable.latest(nowMs));
  }

  /**
   * Records the schedule at the start, and finds a tick that was missed before it. During a deploy
   * the record shows whichever expression ran last, so the one that remains records itself again.
   */
  async #declare(record: wire.Job | undefined): Promise<boolean> {
    const { runner, timetable, halt } = this.#given;
    const nowMs = this.#nowMs();
    const recorded = record?.schedule ?? undefined;
    const isOwn = recorded !== undefined && isSameSchedule(recorded, timetable);
    const isAbandoned = !isOwn && (recorded?.nextTick ?? nowMs) < nowMs - abandonedMs;
    if (recorded !== undefined && !isOwn && !isAbandoned)
      this.#reviewAt(recorded.nextTick + abandonedMs + 1);
    if (this.#isDeclared && !isAbandoned) return true;

    const { cron, timeZone } = timetable;
    if (!this.#isDeclared && recorded !== undefined && recorded.nextTick <= nowMs)
      this.#next = Math.min(this.#next, recorded.nextTick);
    const declared = await runner.declare({ cron, timeZone, nextTick: this.#next }, halt);
    if (halt.aborted) return false;
    this.#reportOnce(
      "declare",
      declared.ok ? undefined : runner.requestError(this.#due(), declared.error),
    );
    if (!declared.ok) return false;
    if (declared.value <= nowMs) this.#next = Math.min(this.#next, declared.value);
    this.#isDeclared = true;
    return true;
  }

  /** The tick that is to run again. Reports an interrupted one that is not. */
  #unfinished(record: wire.Job): number | undefined {
    const { runner } = this.#given;
    const run = record.runs.find(({ tick }) => tick === record.tick);
    if (run?.outcome === "interrupted" && record.retry?.tick !== run.tick) {
      if (runner.mayRerun(run, record)) return run.tick;
      this.#reportOnce("interrupted", runner.failureOf(run), String(run.fence));
    }
    return record.retry?.tick;
  }

  #reportOutcome(tickOutcome: TickOutcome<Value>, tick: number, waitedMs: number): void {
    const { parts, options, runner } = this.#given;
    if (tickOutcome.kind === "ran") {
      const { result, missed } = tickOutcome;
      this.#reported.delete("start");
      if (options.rerun === false) this.#reported.set("interrupted", String(tickOutcome.fence));
      if (missed !== undefined) this.#report(missed);
      if (!result.ok) this.#report(result.error);
      else
        callSafely(parts.transport.settings.environment.clock, () => options.onRun?.(result.value));
    } else if (tickOutcome.kind === "taken") {
      const { run } = tickOutcome;
      if (run?.outcome === "interrupted" && options.rerun === false)
        this.#reportOnce("interrupted", runner.failureOf(run), String(run.fence));
    } else if (tickOutcome.kind !== "blocked" || waitedMs >= briefHoldMs) {
      this.#reportOnce("start", tickOutcome.error, `${tickOutcome.error.code} ${tick}`);
    }
  }

  /** Reports a condition that lasts for many steps once, and again for each tick that it affects. */
  #reportOnce(
    kind: string,
    error: JobError | undefined,
    identity = `${error?.code} ${error?.tick}`,
  ): void {
    if (error !== undefined && this.#reported.get(kind) !== identity) this.#report(error);
    this.#reported.set(kind, identity);
  }

  #report(error: JobError): void {
    const { clock, warn } = this.#given.parts.transport.settings.environment;
    const { onError = ({ detail }) => warn?.(detail) } = this.#given.options;
    callSafely(clock, () => onError(error));
  }

  #nowMs(): number {
    return momentOf(this.#given.parts.transport.settings.environment.clock).wallTimeMs;
  }
}

export async function runOnce<Value>(
  parts: JobParts,
  name: string,
  options: JobRunOptions,
  job: JobFunction<Value>,
): Promise<Result<JobOutcome<Value>, JobError>> {
  const { clock, warn } = parts.transport.settings.environment;
  const began = momentOf(clock);
  const { tick, timetable } = tickOf(options, began.wallTimeMs);
  const { waitMs = 0 } = options;
  checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
  const runner = new JobRunner(parts, { name, options, timetable, job });
  const isLate =
    options.catchUp === false && timetable !== undefined && began.wallTimeMs - tick > punctualMs;
  const { controller, unlink } = linkedController([parts.transport.closed, options.signal]);
  const halt = controller.signal;
  let mayRetry = true;
  try {
    for (;;) {
      const found = await runner.read(halt);
      if (halt.aborted) return err(runner.error("aborted", tick, "was not started: aborted"));
      if (!found.ok && found.error.code !== "permission_denied")
        return err(runner.requestError(tick, found.error));
      const record = found.ok ? found.value : undefined;

      // No other process would act on a retry request, and the next call is for another tick.
      const retried = record?.retry?.tick ?? tick;
      if (retried < tick && mayRetry) {
        mayRetry = false;
        const tickOutcome = await runner.take(retried, record);
        if (tickOutcome.kind === "ran" && !tickOutcome.result.ok)
          warn?.(tickOutcome.result.error.detail);
        continue;
      }
      if (isLate && !record?.runs.some((run) => run.tick === tick))
        return err(tooLate(runner, tick));

      const tickOutcome = await runner.take(tick, record);
      const waitedMs = clock.monotonicMs() - began.monotonicMs;
      let leftMs = waitMs - waitedMs;
      if (tickOutcome.kind === "ran") {
        if (tickOutcome.missed !== undefined) warn?.(tickOutcome.missed.detail);
        const previous = record?.runs.find((run) => run.tick === record.tick && run.tick < tick);
        const passedOver = previous?.outcome === "interrupted" && runner.failureOf(previous);
        if (passedOver) warn?.(passedOver.detail);
        return tickOutcome.result;
      }
      if (tickOutcome.kind === "taken") {
        const { run } = tickOutcome;
        // Only a read reveals a run's error.
        const known = record?.runs.find((one) => one.fence === run?.fence && one.error !== null);
        const failure = run === null ? undefined : runner.failureOf(known ?? run);
        if (failure !== undefined) return err(failure);
        if (run?.outcome !== "running" || leftMs <= 0) return ok({ ran: false, tick, run });
      } else {
        if (!record?.runs.some((run) => run.outcome === "running"))
          leftMs = Math.max(leftMs, briefHoldMs - waitedMs);
        if (tickOutcome.kind !== "blocked" || leftMs <= 0) return err(tickOutcome.error);
      }
      await pause(clock, Math.min(leftMs, pollPauseMs(waitedMs)), halt);
    }
  } finally {
    unlink();
  }
}

function tooLate<Value>(runner: JobRunner<Value>, tick: number): JobError {
  return runner.error("job_missed", tick, "was missed: no host started it within a minute");
}

function cronTimetable(cron: string, timeZone = "UTC"): Timetable {
  return { ...cronTicks(cron, timeZone), cron: cron.trim().replaceAll(/\s+/g, " "), timeZone };
}

function tickOf(
  { cron, timeZone, everyMs, tick }: JobRunOptions,
  nowMs: number,
): { readonly tick: number; readonly timetable: Timetable | undefined } {
  if ([cron, everyMs, tick].filter((given) => given !== undefined).length !== 1)
    throw new TypeError("jobs.run needs exactly one of cron, everyMs and tick");
  if (cron === undefined && timeZone !== undefined)
    throw new TypeError("timeZone applies only to cron");

  let timetable: Timetable;
  if (cron !== undefined) timetable = cronTimetable(cron, timeZone);
  else if (everyMs !== undefined) {
    if (!Number.isSafeInteger(everyMs) || everyMs < 1)
      throw new TypeError("everyMs must be a positive integer");
    const latest = (timeMs: number) => Math.floor(timeMs / everyMs) * everyMs;
    const after = (timeMs: number) => latest(timeMs) + everyMs;
    timetable = { cron: `@every ${everyMs}ms`, timeZone: "UTC", latest, after };
  } else {
    const named = tick instanceof Date ? tick.getTime() : tick;
    if (named === undefined || !Number.isSafeInteger(named) || named < 0)
      throw new TypeError("tick must be an integer that is not negative, or a Date");
    return { tick: named, timetable: undefined };
  }
  // The clock of the scheduler that started this call may be ahead of this one.
  const [latest, next] = [timetable.latest(nowMs), timetable.after(nowMs)];
  const isEarly = next - nowMs < Math.min(punctualMs, (next - latest) / 4);
  return { tick: isEarly ? next : latest, timetable };
}
