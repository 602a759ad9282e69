/** `jobs.run` and `keyhold job once`: one tick, in a process that another scheduler has started. */

import { linkedController, pause } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";
import { momentOf } from "../environment.ts";
import { aborted, lastErrorIn } from "../errors.ts";
import { checkedOption, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { logTextOf } from "./failure-text.ts";
import { JobFollower, pollPauseMs, skewPauseMs } from "./follower.ts";
import {
  type JobError,
  type JobFunction,
  type JobOutcome,
  type JobRunOptions,
  jobDefaults,
  supervised,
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
  const { clock } = transport.settings.environment;
  const nowMs = momentOf(clock).wallTimeMs;
  const { tick, timetable } = tickOf(options, nowMs);
  if (options.waitMs !== undefined)
    checkedOption("waitMs", options.waitMs, { min: 0, max: timeMsMax });
  const runner = new JobRunner(parts, { name, options, timetable, job });

  const lateMs = timetable === undefined ? 0 : nowMs - tick;
  const offSchedule =
    timetable !== undefined && !timetable.isPeriodic && lateMs > slowStartMs
      ? offScheduleText(timetable, nowMs)
      : undefined;

  const stopping = (options as { readonly [supervised]?: AbortSignal })[supervised];
  const { controller, unlink } = linkedController([transport.closed, options.signal, stopping]);
  const follower = new JobFollower(transport, name);
  const halt = controller.signal;
  try {
    const nextTick = timetable?.after(tick) ?? Number.POSITIVE_INFINITY;
    const call = { transport, name, options, runner, follower, halt };
    return await settleTick({ ...call, tick, nextTick, lateMs, offSchedule });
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
  readonly nextTick: number;
  readonly lateMs: number;
  /** Present if the call is so late that its caller probably has another schedule. */
  readonly offSchedule: string | undefined;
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
  let beganMs = clock.monotonicMs();
  const waitedMs = () => clock.monotonicMs() - beganMs;
  /** The other ticks whose requests this call has tried. */
  const tried = new Set([tick]);
  /** The error of this call's last attempt, while it waits for the next. */
  let lastFailure: JobError | undefined;
  let ownFence: number | undefined;
  /** The last run of this tick that was seen to have failed. */
  let endedFence: number | undefined;
  let { offSchedule } = call;
  /** While this run lasts, another start would only cost a write and get the same outcome. */
  let awaited: { readonly fence: number; readonly outcome: TickOutcome<Value> } | undefined;

  for (;;) {
    const unrecorded = await runner.flush({ signal: halt });
    const found = unrecorded ? err(unrecorded) : await runner.read(halt, follower.beforeRead());
    if (halt.aborted && lastFailure !== undefined) return err(givenUp(lastFailure, true));
    if (halt.aborted) {
      const { detail } = aborted(undefined, found.ok ? undefined : lastErrorIn(found.error));
      return err(runner.error("aborted", tick, `was not started: ${detail}`));
    }
    if (!found.ok && (unrecorded || found.error.code !== "permission_denied"))
      return err(runner.requestError(tick, found.error));
    const record = found.ok ? found.value : undefined;
    const running = record?.runs.find(({ outcome }) => outcome === "running");
    const own = record?.runs.find((run) => run.tick === tick);

    // No other process would act on a request, and the next call is for another tick.
    const requests = runner.requestsIn(record);
    const other = requests.find(
      (one) => one.waitMs === 0 && !tried.has(one.tick) && (one.triggered || one.tick < tick),
    );
    if (other !== undefined && running === undefined) {
      const outcome = await runner.take(other.tick, record);
      if (outcome.kind === "blocked" && waitedMs() < Math.max(waitMs, briefHoldMs)) {
        await pause(clock, pollPauseMs(waitedMs()), halt);
        continue;
      }
      tried.add(other.tick);
      if (outcome.kind !== "ran") continue;
      [beganMs, offSchedule] = [clock.monotonicMs(), undefined];
      if (!outcome.result.ok) warn?.(logTextOf(outcome.result.error));
      continue;
    }
    // A CronJob may not start its next call while this one lasts.
    const request = requests.find((one) => one.tick === tick);
    const dueInMs = request?.waitMs ?? 0;
    if (dueInMs > 0 && options.retry && momentOf(clock).wallTimeMs + dueInMs < call.nextTick) {
      const dueMs = clock.monotonicMs() + dueInMs;
      await follower.wait(pollPauseMs(dueInMs), () => dueMs - clock.monotonicMs(), halt);
      beganMs = clock.monotonicMs();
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
      if (offSchedule) warn?.(`${runner.subjectOf(tick)} ran late. ${offSchedule}`);
      for (const { detail } of outcome.missed) warn?.(detail);
      const previous = record?.runs.find((run) => run.tick === record.tick && run.tick < tick);
      const passedOver = previous?.outcome === "interrupted" && runner.failureOf(previous);
      if (passedOver) warn?.(passedOver.detail);
      const { result } = outcome;
      const isRetried = !result.ok && options.retry && result.error.retryInMs !== undefined;
      if (!isRetried || halt.aborted) return result;
      lastFailure = result.error;
      ownFence = outcome.fence;
      offSchedule = undefined;
      warn?.(logTextOf(result.error));
      continue;
    }

    if (outcome.kind === "skipped") {
      if (outcome.cause === "withdrawn")
        return err(runner.error("job_cancelled", tick, "was cancelled before it started"));
      const why =
        outcome.cause === "paused" ? pauseTextOf(record?.paused) : "was paused when it was due";
      // A scheduler's calls go on during a pause. A caller that names a tick expects that one to run.
      if (options.tick !== undefined || own !== undefined)
        return err(
          lastFailure
            ? givenUp(lastFailure, true)
            : runner.error("job_blocked", tick, `cannot start, because the job ${why}`),
        );
      warn?.(`${runner.subjectOf(tick)} is skipped, because the job ${why}`);
      return ok({ ran: false, tick, run: null, paused: true });
    }

    let untilMs = waitMs;
    if (outcome.kind === "taken") {
      const { run } = outcome;
      // Only a read reveals a run's error.
      const known = record?.runs.find((one) => one.fence === run?.fence && one.error !== null);
      const failure = run === null ? undefined : runner.failureOf(known ?? run);
      if (failure !== undefined) {
        // The run may have ended since the read, or the leader's clock may be behind this node's.
        const isNews = record && own?.outcome !== run?.outcome && run?.fence !== endedFence;
        endedFence = run?.fence;
        if (options.rerun === false || !(isNews || request?.waitMs === 0))
          return err(
            lastFailure && run?.fence === ownFence
              ? givenUp(lastFailure, request !== undefined)
              : failure,
          );
        if (!isNews) await pause(clock, skewPauseMs, halt);
        continue;
      }
      if (run?.outcome !== "running" && offSchedule)
        return err(
          runner.error("tick_taken", tick, `is already done, so nothing ran. ${offSchedule}`),
        );
      if (run?.outcome !== "running") return ok({ ran: false, tick, run });
      offSchedule = undefined;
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

/** The error of an attempt, once this call no longer waits for the next one. */
function givenUp({ retryInMs: _, ...error }: JobError, isPending: boolean): JobError {
  const next = isPending ? "is left to a later call" : "was cancelled";
  const detail = error.detail.replace(/ \(attempt \d+ is due in [\d.]+ s\)/, "");
  return { ...error, detail: `${detail}; the next attempt ${next}` };
}

function offScheduleText({ cron, timeZone, after }: Timetable, nowMs: number): string {
  const [now, next] = [nowMs, after(nowMs)].map((timeMs) =>
    new Date(timeMs).toISOString().replace(/\.\d+/, ""),
  );
  return `At ${now}, ${JSON.stringify(cron)} in ${timeZone} is not due; the next tick is ${next}. Check that the job has the expression and the time zone of its crontab or CronJob, or trigger an extra run.`;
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
    const named = typeof tick === "object" ? tick.getTime?.() : tick;
    if (named === undefined || !Number.isSafeInteger(named) || named < 0)
      throw new TypeError("tick must be an integer that is not negative, or a Date");
    return { tick: named, timetable: undefined };
  }
  // The clock of the scheduler that started this call may be ahead of this one.
  const [latest, next] = [timetable.latest(nowMs), timetable.after(nowMs)];
  const isEarly = next - nowMs < Math.min(punctualMs, (next - latest) / 4);
  return { tick: isEarly ? next : latest, timetable };
}
