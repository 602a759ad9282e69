/** `jobs.run` and `keyhold job once`: one tick, in a process that another scheduler has started. */

import { linkedController } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";
import { momentOf } from "../environment.ts";
import { aborted, lastErrorIn } from "../errors.ts";
import { checkedOption, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { logTextOf } from "./failure-text.ts";
import { JobFollower, pollPauseMs } from "./follower.ts";
import {
  type JobError,
  type JobFunction,
  type JobOutcome,
  type JobRunOptions,
  jobDefaults,
} from "./options.ts";
import { isInPause, pauseTextOf } from "./pauses.ts";
import { renewalCheck } from "./renewal-check.ts";
import { briefHoldMs, type JobParts, JobRunner, type TickOutcome } from "./runner.ts";
import { periodsOf, punctualMs, type Timetable, timetableOf } from "./timetable.ts";

/** Added to the TTL for the default wait: the time to notice that a lease has expired. */
const expiryMarginMs = 2_000;
/** A pod can take minutes to start, but time zones differ by a quarter of an hour or more. */
const slowStartMs = 300_000;

export async function runOnce<Value>(
  parts: JobParts,
  name: string,
  options: JobRunOptions,
  job: JobFunction<Value>,
): Promise<Result<JobOutcome<Value>, JobError>> {
  const { transport } = parts;
  const { clock, warn } = transport.settings.environment;
  const nowMs = momentOf(clock).wallTimeMs;
  const { tick, timetable } = tickOf(options, nowMs);
  if (options.waitMs !== undefined)
    checkedOption("waitMs", options.waitMs, { min: 0, max: timeMsMax });
  const runner = new JobRunner(parts, { name, options, timetable, job });

  const lateMs = timetable === undefined ? 0 : nowMs - tick;
  const warnOfTime = () => {
    if (timetable !== undefined && !timetable.isPeriodic)
      warn?.(offSchedule(name, timetable, nowMs));
  };
  if (lateMs > slowStartMs) warnOfTime();

  const { controller, unlink } = linkedController([transport.closed, options.signal]);
  const follower = new JobFollower(transport, name);
  const halt = controller.signal;
  try {
    const result = await settleTick({
      transport,
      name,
      options,
      runner,
      follower,
      halt,
      tick,
      lateMs,
    });
    const isSkipped = result.ok && !result.value.ran && !result.value.paused;
    if (isSkipped && lateMs > punctualMs && lateMs <= slowStartMs) warnOfTime();
    return result;
  } finally {
    follower.close();
    unlink();
  }
}

type OneShot<Value> = {
  readonly transport: Transport;
  readonly name: string;
  readonly options: JobRunOptions;
  readonly runner: JobRunner<Value>;
  readonly follower: JobFollower;
  readonly halt: AbortSignal;
  readonly tick: number;
  readonly lateMs: number;
};

/** Runs the tick, or finds out how another host's run of it goes. */
async function settleTick<Value>(
  call: OneShot<Value>,
): Promise<Result<JobOutcome<Value>, JobError>> {
  const { transport, options, runner, follower, halt, tick } = call;
  const { clock, warn } = transport.settings.environment;
  // A runner that has crashed looks alive until its lease expires. Kubernetes restarts its pod
  // sooner than that, and the new pod must not report a success.
  const { ttlMs = jobDefaults.ttlMs, waitMs = ttlMs + expiryMarginMs } = options;
  const checkRenewal =
    options.waitMs === undefined ? renewalCheck(transport, call.name, halt) : undefined;
  const isTooLate = options.catchUp === false && call.lateMs > punctualMs;
  const beganMs = clock.monotonicMs();
  const waitedMs = () => clock.monotonicMs() - beganMs;
  let mayRetry = true;
  /** While this run lasts, another start would only cost a write and get the same outcome. */
  let awaited: { readonly fence: number; readonly outcome: TickOutcome<Value> } | undefined;

  for (;;) {
    const unrecorded = await runner.flush({ signal: halt });
    const found = unrecorded ? err(unrecorded) : await runner.read(halt, follower.beforeRead());
    if (halt.aborted) {
      const { detail } = aborted(undefined, found.ok ? undefined : lastErrorIn(found.error));
      return err(runner.error("aborted", tick, `was not started: ${detail}`));
    }
    if (!found.ok && (unrecorded || found.error.code !== "permission_denied"))
      return err(runner.requestError(tick, found.error));
    const record = found.ok ? found.value : undefined;
    const running = record?.runs.find(({ outcome }) => outcome === "running");
    const own = record?.runs.find((run) => run.tick === tick);

    // No other process would act on a retry or a trigger, and the next call is for another tick.
    const { tick: retried = tick, triggered = false } = record?.retry ?? {};
    if ((triggered ? retried !== tick : retried < tick) && mayRetry) {
      mayRetry = false;
      const outcome = await runner.take(retried, record);
      if (outcome.kind === "ran" && !outcome.result.ok) warn?.(logTextOf(outcome.result.error));
      continue;
    }
    if (isTooLate && own === undefined && !isInPause(record, tick))
      return err(runner.tooLate(tick));
    // A tick that was blocked is now skipped.
    if (record?.paused !== undefined && own === undefined) awaited = undefined;

    const outcome: TickOutcome<Value> =
      awaited !== undefined && awaited.fence === running?.fence && own?.outcome !== "succeeded"
        ? awaited.outcome
        : await runner.take(tick, record);
    awaited = running && { fence: running.fence, outcome };
    if (outcome.kind === "ran") {
      if (outcome.missed !== undefined) warn?.(outcome.missed.detail);
      const previous = record?.runs.find((run) => run.tick === record.tick && run.tick < tick);
      const passedOver = previous?.outcome === "interrupted" && runner.failureOf(previous);
      if (passedOver) warn?.(passedOver.detail);
      return outcome.result;
    }

    if (outcome.kind === "skipped") {
      if (outcome.cause === "withdrawn")
        return err(runner.error("job_cancelled", tick, "was cancelled before it started"));
      const why =
        outcome.cause === "paused" ? pauseTextOf(record?.paused) : "was paused when it was due";
      warn?.(`${runner.subjectOf(tick)} is skipped, because the job ${why}`);
      return ok({ ran: false, tick, run: null, paused: true });
    }

    let untilMs = waitMs;
    if (outcome.kind === "taken") {
      const { run } = outcome;
      // Only a read reveals a run's error.
      const known = record?.runs.find((one) => one.fence === run?.fence && one.error !== null);
      const failure = run === null ? undefined : runner.failureOf(known ?? run);
      if (failure !== undefined) return err(failure);
      if (run?.outcome !== "running") return ok({ ran: false, tick, run });
      const recheckMs = await checkRenewal?.(run);
      if (recheckMs !== undefined) untilMs = Math.max(waitMs, waitedMs() + recheckMs);
      else if (waitedMs() >= waitMs) return ok({ ran: false, tick, run });
    } else {
      if (running === undefined) untilMs = Math.max(waitMs, briefHoldMs);
      if (outcome.kind !== "blocked" || waitedMs() >= untilMs) return err(outcome.error);
      // The end of a lock-delay sends no notice.
      if (running === undefined) untilMs = Math.min(untilMs, waitedMs() + pollPauseMs(waitedMs()));
    }
    await follower.wait(pollPauseMs(waitedMs()), () => untilMs - waitedMs(), halt);
  }
}

function offSchedule(
  name: string,
  { cron, timeZone, latest, after }: Timetable,
  nowMs: number,
): string {
  const [now, tick, next] = [nowMs, latest(nowMs), after(nowMs)].map((timeMs) =>
    new Date(timeMs).toISOString().replace(/\.\d+/, ""),
  );
  return `job ${name} was called at ${now}, when ${JSON.stringify(cron)} in ${timeZone} is not due. The call counts for tick ${tick}, and does nothing if that has run; the next tick is ${next}. Check that the job has the expression and the time zone of its crontab or CronJob.`;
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
  if (cron !== undefined) timetable = timetableOf(cron, timeZone);
  else if (everyMs !== undefined) timetable = periodsOf(everyMs);
  else {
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
