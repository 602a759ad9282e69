/**
 * Runs a program as a scheduled job. The SDK decides which host has a tick, and `runHeld`
 * supervises the program. This file connects the two, and turns outcomes into exit codes.
 */

import { setTimeout as delay } from "node:timers/promises";
import { lastErrorIn, withCause } from "../../../../openapi/client/errors.ts";
import type {
  Hold,
  JobContext,
  JobError,
  KeyholdClient,
} from "../../../../openapi/client/index.ts";
import { repeatChoice, supervised } from "../../../../openapi/client/jobs/options.ts";
import { blockingAdvice } from "../../../../openapi/client/jobs/runner.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { tickText } from "../../../core/base/tick-text.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { describeRun } from "../../shared/doctor/jobs.ts";
import type { Connection } from "../cluster/connection.ts";
import type { Session } from "../cluster/session.ts";
import { CommandError, expected, fail, failWith } from "../terminal/command-error.ts";
import { type Exit, exitOf } from "../terminal/exit-codes.ts";
import { say } from "../terminal/messages.ts";
import { commandLine } from "../terminal/text.ts";
import { runHeld } from "./lock-run.ts";
import { SignalRelay, signalOf } from "./signals.ts";
import { findProgram, type SupervisedProgram } from "./supervisor.ts";

/** The flags that `job run` and `job once` share; times in ms. */
type RunnerFlags = {
  readonly timeZone?: string;
  readonly timeLimit?: number;
  readonly rerun?: boolean;
  readonly retryAttempts?: number;
  readonly retryDelay?: number;
  readonly catchUp: boolean;
  readonly drain: number;
  readonly grace: number;
  readonly ttl: number;
  readonly owner?: string;
};

export type ScheduleFlags = RunnerFlags & { readonly cron: string };

export type OnceFlags = RunnerFlags & {
  readonly cron?: string;
  readonly tick?: number;
  readonly wait?: number;
};

const ttlMsMin = 500;
const stopSignals: readonly string[] = ["SIGINT", "SIGQUIT", "SIGTERM", "SIGHUP"];
const signalLagMsMax = 1_000;

type RunnerSettings = RunnerFlags & { readonly connection: Connection };

const retryable: readonly string[] = ["job_failed", "job_timed_out", "job_interrupted"];

/** `job run`: runs the program at each tick that this host gets, until a signal stops it. */
export async function runOnSchedule(
  { client, connection, flags }: Session<ScheduleFlags>,
  name: string,
  command: readonly string[],
): Promise<void> {
  return withRunner(name, command, { ...flags, connection }, async (runner) => {
    const { cron, timeZone = "UTC" } = flags;
    await checkAccess(client, name);
    if (runner.stopping.aborted) return;

    // Only the end of the run that a stop finds in progress, or an error that no retry can fix,
    // decides the exit code.
    let failure: CommandError | undefined;
    const onError = (error: JobError) => {
      const reported = runner.errorOf(error).print();
      if (error.code === "invalid_request") runner.stop();
      if (runner.stopping.aborted && !runner.isSkipped(error)) failure = reported;
    };
    const onRun = ({ tick }: { readonly tick: number }) =>
      say(`${name}: tick ${tickText(tick)} succeeded.`);
    const schedule = client.jobs.schedule(
      name,
      { ...runner.options, cron, onError, onRun },
      (hold, run) => {
        const again = run.attempt === 1 ? "" : `, attempt ${run.attempt}`;
        const kind = run.triggered ? "the triggered tick" : "tick";
        say(`${name}: starting ${kind} ${tickText(run.tick)}${again}.`);
        return runner.run(hold, run);
      },
    );
    say(`${name}: waiting for "${cron}" in ${timeZone}.`);

    await new Promise((resolve) => runner.stopping.addEventListener("abort", resolve));
    await schedule.stop();
    if (failure !== undefined) throw failure;
  });
}

/**
 * A schedule retries every error, so a mistake in the command line would keep a process running
 * that never does anything. An outage is no such mistake.
 */
async function checkAccess(client: KeyholdClient, name: string): Promise<void> {
  const [read, may] = await Promise.all([
    client.jobs.get(name),
    client.identity.can({ verb: "acquire", kind: "lock", name }),
  ]);
  if (may.ok && !may.value.allowed)
    failWith(name, { code: "permission_denied", detail: "you may not acquire its lock" });
  if (read.ok || ["job_not_found", "permission_denied"].includes(read.error.code)) return;
  if (exitOf(read.error.code) !== "unavailable") failWith(name, read.error);
}

/** `job once`: runs the program if no other host has the tick. It is silent if all is well. */
export async function runOneTick(
  { client, connection, flags }: Session<OnceFlags>,
  name: string,
  command: readonly string[],
): Promise<void> {
  const { cron, tick, wait } = flags;
  if (cron === undefined && tick === undefined)
    fail("usage", "name the tick with --cron, such as --cron '0 3 * * *', or with --tick");

  return withRunner(name, command, { ...flags, connection }, async (runner) => {
    const options = { ...runner.options, ...defined({ cron, tick, waitMs: wait }) };
    runner.stopping.addEventListener("abort", () => runner.endWait());
    const result = await client.jobs.run(name, options, (hold, run) => runner.run(hold, run));
    if (result.ok) {
      // cron mails whatever a job prints, and skipping is routine.
      if (!result.value.ran && result.value.run !== null && process.stderr.isTTY)
        say(`Skipped ${name}: ${describeRun(result.value.run)}.`);
      return;
    }

    const { error } = result;
    const stopped = `${name}: stopped by a signal before this tick started`;
    if (error.code === "aborted") fail("notRun", withCause(stopped, lastErrorIn(error)));
    const failure = runner.errorOf(error);
    if (runner.isSkipped(error) && error.tick !== undefined && retryable.includes(error.code))
      failure.hint = `To retry it: ${commandLine("job retry", [name], ["--tick", tickText(error.tick)])}`;
    throw failure;
  });
}

async function withRunner(
  name: string,
  command: readonly string[],
  flags: RunnerSettings,
  work: (runner: Runner) => Promise<void>,
): Promise<void> {
  if (flags.timeLimit === 0) fail("usage", "--time-limit must be longer than 0s");
  if (flags.ttl < ttlMsMin) fail("usage", `--ttl must be at least ${ttlMsMin}ms`);
  if (flags.retryAttempts === undefined) {
    if (flags.retryDelay !== undefined) fail("usage", "--retry-delay needs --retry-attempts");
    if (flags.rerun === undefined)
      fail("usage", `add --rerun, --no-rerun or --retry-attempts N, because ${repeatChoice}`);
  } else if (flags.rerun === false)
    fail("usage", "--retry-attempts also repeats an interrupted run, so it excludes --no-rerun");
  // A host that lacks the program must not take a tick from those that have it.
  findProgram(command[0] ?? "", process.env);

  const runner = new Runner(name, command, flags);
  try {
    return await work(runner);
  } catch (error) {
    // The SDK rejects a cron expression or a time zone in this way.
    if (error instanceof TypeError) fail("usage", error.message);
    throw error;
  } finally {
    runner.close();
  }
}

/**
 * The error for a program that has ended without doing its work. `code` is undefined if the lock was
 * lost. The message becomes the run's recorded error.
 */
function programError(file: string, code: number | undefined): CommandError {
  const signal = code === undefined ? undefined : signalOf(code);
  // The arguments and the output may hold secrets, so neither is recorded.
  const message =
    code === undefined
      ? `${file} was stopped, because the lock was lost`
      : `${file} exited with code ${code}${signal === undefined ? "" : ` (${signal})`}`;
  // The SDK logs the stack of a failure, but the CLI's says nothing about the program.
  return Object.assign(new CommandError(code ?? "lockLost", message), { stack: "" });
}

/** Runs the program for one tick at a time, and handles the CLI's signals meanwhile. */
class Runner {
  readonly #name: string;
  readonly #command: readonly string[];
  readonly #flags: RunnerSettings;
  readonly #relay = new SignalRelay();
  readonly #stop = new AbortController();
  readonly #handOver = new AbortController();
  /** Aborted at the first stop request. */
  readonly stopping: AbortSignal = this.#stop.signal;
  #program: SupervisedProgram | undefined;
  #draining: NodeJS.Timeout | undefined;
  /** The tick of the last run on this host. */
  #lastTick: number | undefined;

  constructor(name: string, command: readonly string[], flags: RunnerSettings) {
    this.#name = name;
    this.#command = command;
    this.#flags = flags;
    this.#relay.program = { signal: (...given) => this.#onSignal(...given) };
    // On a terminal the relay takes a moment, in which the program may exit from the same Ctrl-C.
    const { stopped } = this.#relay;
    stopped.addEventListener("abort", () => this.#onSignal(stopped.reason));
  }

  /** The SDK's options for both forms. */
  get options() {
    const { timeZone, timeLimit, catchUp, ttl, grace, owner } = this.#flags;
    const { rerun = false, retryAttempts: attempts, retryDelay: delayMs } = this.#flags;
    return {
      ...defined({ timeZone, timeLimitMs: timeLimit, owner }),
      ttlMs: ttl,
      ...(attempts === undefined ? { rerun } : { retry: { attempts, ...defined({ delayMs }) } }),
      catchUp,
      signal: this.#handOver.signal,
      graceMs: grace,
      [supervised]: this.stopping,
    };
  }

  /** Runs the program. Rejects unless it has done its work. */
  async run(hold: Hold, { tick, attempt, triggered, signal }: JobContext): Promise<void> {
    const { grace, ttl, connection } = this.#flags;
    const stopProgram = () => {
      // `runHeld` stops a program whose lock is lost, and sooner.
      if (hold.remainingMs() > 0) void this.#program?.stop(grace);
    };
    this.#lastTick = tick;
    signal.throwIfAborted();
    signal.addEventListener("abort", stopProgram);
    const code = await runHeld(hold, this.#command, {
      connection,
      variables: {
        KEYHOLD_TICK: String(tick),
        KEYHOLD_ATTEMPT: String(attempt),
        ...(triggered && { KEYHOLD_TRIGGERED: "1" }),
      },
      graceMs: Math.min(grace, ttl / 5),
      cancelGraceMs: grace,
      onStart: (program) => {
        this.#program = program;
      },
    }).catch((error: unknown) => void expected(error).print());
    signal.removeEventListener("abort", stopProgram);
    this.#program = undefined;

    // The work is not done, whatever the exit code, and a rerun needs the run to be interrupted.
    if (code === undefined) await hold.release({ timeoutMs: 1_000 });
    else if (await this.#wasStoppedWithUs(code, signal)) this.#handOver.abort();
    signal.throwIfAborted();
    if (code !== 0) throw programError(this.#command[0] ?? "", code);
  }

  errorOf(error: JobError): CommandError {
    // A program has its own process, so it cannot block the event loop of the CLI.
    return new CommandError(this.#exitOf(error), error.detail.replace(blockingAdvice, ""));
  }

  /** Whether the error means that this host has not run the tick. A program may exit with 11 too. */
  isSkipped(error: JobError): boolean {
    return this.#exitOf(error) === "notRun";
  }

  #exitOf({ code, tick, cause }: JobError): Exit | number {
    if (code === "job_failed" && cause instanceof CommandError) return cause.exitCode;
    const isOwnRun = tick !== undefined && tick === this.#lastTick;
    if (isOwnRun && code === "job_timed_out") return "timedOut";
    if (isOwnRun && (code === "job_interrupted" || code === "job_cancelled")) return "lockLost";
    if (code === "job_unrecorded") return "unknown";
    return code.startsWith("job_") || code.startsWith("tick_") ? "notRun" : exitOf(code);
  }

  /** Starts no further run, and gives the one in progress `drainMs` before it is handed over. */
  stop(drainMs = this.#flags.drain): void {
    if (drainMs === 0) this.#handOver.abort();
    else if (!this.stopping.aborted) {
      if (this.#program !== undefined)
        say(`${this.#name}: stopping. The run has ${formatDuration(drainMs)} to finish.`);
      this.#draining = setTimeout(() => this.#handOver.abort(), drainMs);
    }
    this.#stop.abort();
  }

  /** Ends a call that is waiting for another host. It leaves a running program alone. */
  endWait(): void {
    if (this.#program === undefined) this.#handOver.abort();
  }

  close(): void {
    clearTimeout(this.#draining);
    this.#relay.close();
  }

  /**
   * A terminal or a process manager signals the CLI and the program together, and the CLI can learn
   * of the program's end before it gets its own signal.
   */
  async #wasStoppedWithUs(code: number, runEnded: AbortSignal): Promise<boolean> {
    const name = signalOf(code);
    if (name === undefined) return false;
    const signal = AbortSignal.any([this.stopping, runEnded]);
    if (stopSignals.includes(name))
      await delay(signalLagMsMax, undefined, { signal }).catch(() => {});
    return this.stopping.aborted;
  }

  #onSignal(name: NodeJS.Signals, reachedOurGroup?: boolean): void {
    if (name === "SIGTERM" || name === "SIGHUP") this.stop();
    else if (name === "SIGINT" || name === "SIGQUIT") this.stop(0);
    else this.#program?.signal(name, reachedOurGroup);
  }
}
