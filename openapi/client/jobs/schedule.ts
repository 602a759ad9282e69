/**
 * Decides which tick of a job is due. The cluster decides which caller gets it, so a wrong guess
 * here costs a request and never repeats a run.
 */

import type * as wire from "../../generated/types.ts";
import { callSafely } from "../base/listeners.ts";
import { Operations } from "../base/operations.ts";
import { linkedController, pause } from "../base/signals.ts";
import { momentOf, testedSchedules } from "../environment.ts";
import { logTextOf } from "./failure-text.ts";
import { JobFollower, pollPauseMs, skewPauseMs } from "./follower.ts";
import {
  dropsValue,
  type JobError,
  type JobFunction,
  type JobOptions,
  type JobSchedule,
  type JobScheduleOptions,
  type JobSuccess,
} from "./options.ts";
import { isInPause, pauseTextOf } from "./pauses.ts";
import { briefHoldMs, type JobParts, JobRunner, type TickOutcome } from "./runner.ts";
import {
  isSameSchedule,
  punctualMs,
  recordedTimetable,
  type Timetable,
  timetableOf,
} from "./timetable.ts";

/** How often an idle schedule checks for a request, if it gets no notices. */
const idlePauseMs = 10_000;
/** How long a schedule that is stopping tries to record a run that ended in an outage. */
const lastFlushMs = 2_000;
/**
 * If the recorded schedule is not this one and its next tick is this late, no replica runs it any
 * more. This is less than the minute after which a node reports the job as overdue.
 */
const abandonedMs = 30_000;
/** How long the report of a blocked tick waits to learn whether the job is paused. */
const pauseCheckMs = 1_000;
const ownerBytesMax = 256;

export function schedule<Value>(
  parts: JobParts,
  name: string,
  options: JobScheduleOptions<Value>,
  job: JobFunction<Value>,
): JobSchedule {
  const timetable = timetableOf(options.cron, options.timeZone);
  const runOptions = { ...withValidOwner(options), ...(!options.onRun && { [dropsValue]: true }) };
  const runner = new JobRunner(parts, { name, options: runOptions, timetable, job });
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
  const tested = testedSchedules();
  const { endpoints, environment } = parts.transport.settings;
  const entry = { name, endpoints, addTick: (tick: number) => scheduler.addTick(tick) };
  tested?.add(entry);
  const own = new Operations();
  const running = own.add(
    scheduler.run().finally(() => {
      tested?.delete(entry);
      follower.close();
      unlink();
    }),
  );
  const ended = parts.transport.lifecycle.operations.add(running);
  return {
    stop: () => {
      controller.abort();
      return own.waitFor(environment.clock, ended);
    },
  };
}

/** A node would reject an empty or overlong owner, but only at the first tick. */
function withValidOwner(given: JobOptions): JobOptions {
  const { owner, ...options } = given;
  if (owner === undefined) return given;
  const bytes = new TextEncoder().encode(owner).subarray(0, ownerBytesMax);
  // As a stream, the decoder leaves out a character that was cut in two.
  const valid = new TextDecoder().decode(bytes, { stream: true });
  if (valid === "") return options;
  return valid === owner ? given : { ...options, owner: valid };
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
  /** The last tick that the current pause has rejected. It may prove to be no time of that pause. */
  #rejected: number | undefined;
  #isDeclared = false;
  #hasInherited = false;
  /** When the next step is due even without a change, on the wall clock. */
  #reviewAtMs = Number.POSITIVE_INFINITY;
  /** For each kind of lasting condition, the one that was last reported. */
  readonly #reported = new Map<string, string>();
  /** The ticks that a test has added, each with the function that resolves its `addTick`. */
  readonly #added = new Map<number, () => void>();
  /** Ends the current wait. */
  #wake = () => {};

  constructor(given: SchedulerParts<Value>) {
    this.#given = given;
    this.#next = given.timetable.after(this.#nowMs() - 1);
  }

  /** Makes `tick` due. Resolves when it was run or skipped here, or the schedule has stopped. */
  addTick(tick: number): Promise<void> {
    this.#wake();
    return new Promise((resolve) => this.#added.set(tick, resolve));
  }

  async run(): Promise<void> {
    const { parts, runner, follower, halt } = this.#given;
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
      const { controller, unlink } = linkedController([halt]);
      this.#wake = () => controller.abort();
      if (state !== "idle" || this.#added.size === 0)
        await follower.wait(pollMs, leftMs, controller.signal);
      unlink();
    }
    await runner.flush({ timeoutMs: lastFlushMs });
    for (const resolve of this.#added.values()) resolve();
  }

  #reviewAt(timeMs: number): void {
    this.#reviewAtMs = Math.min(this.#reviewAtMs, timeMs);
  }

  async #step(): Promise<"progressed" | WaitState> {
    const { runner, follower, timetable, options, halt } = this.#given;
    this.#reviewAtMs = timetable.after(this.#nowMs());
    const onNotifier = follower.beforeRead();
    const unrecorded = await runner.flush({ signal: halt });
    if (unrecorded !== undefined) {
      if (!halt.aborted) this.#reportOnce("read", runner.requestError(this.#due(), unrecorded));
      return "waiting";
    }
    const found = await runner.read(halt, onNotifier);
    if (halt.aborted) return "idle";
    if (!found.ok && found.error.code !== "permission_denied") {
      this.#reportOnce("read", runner.requestError(this.#due(), found.error));
      return "waiting";
    }
    const record = found.ok ? found.value : undefined;
    if (record?.paused !== undefined) this.#warnOfPause(record.name, record.paused);
    else if (record !== undefined) this.#resume(record);
    const inherited = record && this.#inherited(record);
    if ((inherited === undefined && !(await this.#declare(record))) || halt.aborted)
      return "waiting";
    // A caller that may acquire the lock but not read it can still run the ticks.
    const blind = "cannot see its triggers, retries and reruns without permission to read its lock";
    this.#reportOnce(
      "read",
      found.ok ? undefined : runner.error("permission_denied", undefined, blind, found.error),
    );

    const running = record?.runs.find(({ outcome }) => outcome === "running");
    const due = inherited ?? this.#due();
    if (record !== undefined && running === undefined) {
      const state = await this.#takeRequest(record);
      if (state !== undefined) return state;
    }
    if (due === undefined) return running === undefined ? "idle" : "following";

    const lateMs = this.#nowMs() - due;
    const hasRun = record?.runs.some(({ tick }) => tick === due) === true;
    // `locks.once` records no due time, so a start must move that past its tick.
    if (!hasRun || (record?.schedule?.nextTick ?? due + 1) <= due) {
      // The start of a skipped tick is rejected, and records when the next one is due.
      const isSkipped = isInPause(record, due);
      if (options.catchUp === false && lateMs > punctualMs && !isSkipped && !hasRun) {
        this.#report(runner.tooLate(due));
      } else {
        // A start could overtake the rerun of a run that was just handed over. But only the
        // cluster knows whether a run of `locks.once` is this tick under another number.
        const tickOutcome: TickOutcome<Value> =
          running !== undefined && running.tick < due && record?.legacyKey === null && !isSkipped
            ? { kind: "blocked", run: running, error: runner.blocked(due, running) }
            : await this.#take(due, record, inherited === undefined ? undefined : this.#next);
        const waitedMs = this.#nowMs() - (inherited ?? this.#next);
        this.#reportOutcome(tickOutcome, due, waitedMs);
        const isOwn = inherited === undefined && !this.#added.has(due);
        if (isOwn && tickOutcome.kind === "skipped" && tickOutcome.cause === "paused")
          this.#rejected = due;
        if (tickOutcome.kind === "blocked" && running !== undefined && waitedMs >= briefHoldMs)
          return "following";
        if (tickOutcome.kind === "blocked" || tickOutcome.kind === "unavailable") return "waiting";
      }
    }
    if (inherited === undefined) this.#next = timetable.after(due);
    else this.#hasInherited = true;
    this.#added.get(due)?.();
    this.#added.delete(due);
    return "progressed";
  }

  /** Makes a rejected tick due again if it was before the pause, or after it by the leader's clock. */
  #resume(record: wire.Job): void {
    if (this.#rejected !== undefined && !isInPause(record, this.#rejected))
      this.#next = Math.min(this.#next, this.#rejected);
    this.#rejected = undefined;
  }

  /**
   * The latest tick that was missed under the expression that this schedule replaces. Its start
   * records the new expression. If that were recorded first, with the old due time, every replica
   * would take the new expression's past ticks for missed ones.
   */
  #inherited({ schedule: recorded, tick: highest }: wire.Job): number | undefined {
    const nowMs = this.#nowMs();
    if (this.#isDeclared || this.#hasInherited || this.#due() !== undefined) return undefined;
    if (recorded === null || recorded.nextTick > nowMs) return undefined;
    if (isSameSchedule(recorded, this.#given.timetable)) return undefined;
    const tick = Math.max(recorded.nextTick, recordedTimetable(recorded)?.latest(nowMs) ?? 0);
    return highest === null || tick > highest ? tick : undefined;
  }

  /**
   * Takes a tick. While it runs, this reports the later ticks that it blocks, because there may be
   * no other replica to do so. That continues after `stop`, which a run may be stuck in.
   */
  async #take(
    tick: number,
    record: wire.Job | undefined,
    firstOwnTick?: number,
  ): Promise<TickOutcome<Value>> {
    const { parts, runner, timetable } = this.#given;
    const { closed } = parts.transport;
    const { clock } = parts.transport.settings.environment;
    const ended = new AbortController();
    const reportOverruns = async () => {
      for (let next = timetable.after(this.#nowMs()); ;) {
        const leftMs = next + briefHoldMs - this.#nowMs();
        await pause(clock, Math.max(0, Math.min(idlePauseMs, leftMs)), ended.signal, closed);
        if (ended.signal.aborted || closed.aborted) return;
        if (this.#nowMs() < next + briefHoldMs) continue;
        const found = await Promise.race([
          runner.read(ended.signal),
          pause(clock, pauseCheckMs, ended.signal, closed).then(() => undefined),
        ]);
        if (!(found?.ok && isInPause(found.value, next))) this.#report(runner.overrun(next, tick));
        next = timetable.after(this.#nowMs());
      }
    };
    const onStart = () => void reportOverruns();
    const onLateRecord = (run: JobSuccess<Value>) => this.#reportSuccess(run);
    return runner
      .take(tick, record, { onStart, onLateRecord, firstOwnTick })
      .finally(() => ended.abort());
  }

  /**
   * The latest tick whose time has come, unless it has been seen to start. An earlier tick that a
   * test has added goes first.
   */
  #due(): number | undefined {
    const { timetable } = this.#given;
    const nowMs = this.#nowMs();
    // The clock may have been set back.
    this.#next = Math.min(this.#next, timetable.after(nowMs));
    const due = this.#next > nowMs ? [] : [Math.max(this.#next, timetable.latest(nowMs))];
    return [...due, ...this.#added.keys()].sort((a, b) => a - b)[0];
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
    if (!this.#isDeclared && isOwn && recorded.nextTick <= nowMs)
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

  /** Starts the first request that is due. Returns undefined if a tick may start instead. */
  async #takeRequest(record: wire.Job): Promise<"progressed" | WaitState | undefined> {
    const { runner, halt } = this.#given;
    // A runner that has died cannot report that its tick is given up.
    const [last] = record.runs;
    if (
      last?.outcome === "interrupted" &&
      last.endedAt === null &&
      !record.requests.some(({ tick }) => tick === last.tick)
    )
      this.#reportOnce("interrupted", runner.failureOf(last), String(last.fence));

    const requests = runner.requestsIn(record);
    for (const { waitMs } of requests) if (waitMs) this.#reviewAt(this.#nowMs() + waitMs);
    const request = requests.find(({ waitMs }) => waitMs === 0);
    if (request === undefined) return undefined;
    const tickOutcome = await this.#take(request.tick, record);
    // The run that another replica has just started, or that is stopping, is no error.
    if (tickOutcome.kind !== "blocked" || tickOutcome.run === null)
      this.#reportOutcome(tickOutcome, request.tick, Number.POSITIVE_INFINITY);
    if (tickOutcome.kind === "ran") return "progressed";
    if (tickOutcome.kind === "blocked" || tickOutcome.kind === "unavailable") return "waiting";
    this.#reviewAt(this.#nowMs() + skewPauseMs);
    return halt.aborted ? "idle" : undefined;
  }

  #reportOutcome(tickOutcome: TickOutcome<Value>, tick: number, waitedMs: number): void {
    const { options, runner } = this.#given;
    if (tickOutcome.kind === "skipped") return;
    if (tickOutcome.kind === "ran") {
      const { result, missed } = tickOutcome;
      this.#reported.delete("start");
      this.#reported.set("interrupted", String(tickOutcome.fence));
      for (const error of missed) this.#report(error);
      if (!result.ok) this.#report(result.error);
      else this.#reportSuccess(result.value);
    } else if (tickOutcome.kind === "taken") {
      const { run } = tickOutcome;
      if (run?.outcome === "interrupted" && options.rerun === false)
        this.#reportOnce("interrupted", runner.failureOf(run), String(run.fence));
    } else if (tickOutcome.kind !== "blocked" || waitedMs >= briefHoldMs) {
      this.#reportOnce("start", tickOutcome.error, `${tickOutcome.error.code} ${tick}`);
    }
  }

  /** A pause is no error, but the application's log should say why the job is silent. */
  #warnOfPause(name: string, paused: wire.JobPause): void {
    if (this.#reported.get("pause") === paused.pausedAt) return;
    this.#reported.set("pause", paused.pausedAt);
    this.#given.parts.transport.settings.environment.warn?.(`job ${name} ${pauseTextOf(paused)}`);
  }

  #reportSuccess(run: JobSuccess<Value>): void {
    const { parts, options } = this.#given;
    callSafely(parts.transport.settings.environment.clock, () => options.onRun?.(run));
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
    const { onError = () => warn?.(logTextOf(error)) } = this.#given.options;
    callSafely(clock, () => onError(error));
  }

  #nowMs(): number {
    return momentOf(this.#given.parts.transport.settings.environment.clock).wallTimeMs;
  }
}
