/** The subcommands of `keyhold job` with which an operator stops and starts runs. */

import { userInfo } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { Job, JobRunRecord } from "../../../../openapi/client/index.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { tickText } from "../../../core/base/tick-text.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { cancelRuns } from "../../shared/coordination/cancel-runs.ts";
import {
  describePause,
  describeRequest,
  describeRun,
  outcomeText,
  runningOf,
} from "../../shared/doctor/jobs.ts";
import type { Session } from "../cluster/session.ts";
import { fail, failWith, must } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";
import { commandLine } from "../terminal/text.ts";

export type ReasonFlags = { readonly reason?: string; readonly by?: string };
export type TickFlags = { readonly tick?: number };
export type WaitFlags = { readonly wait: number; readonly untilDone?: boolean };

const pollMs = 250;
const noWait = "--until-done needs a --wait that is longer than 0s";

export async function pause(
  { client, flags, print }: Session<ReasonFlags>,
  name: string,
): Promise<void> {
  const result = must(name, await client.jobs.pause(name, actorOf(flags)));
  const { changed, paused } = result;
  const human = changed ? `paused ${name}` : `${name} was already paused ${describePause(paused)}`;
  await print({ data: result, raw: name, human });
  say(
    `Its ticks are skipped, without an alert. To resume it: ${commandLine("job resume", [name])}`,
  );

  // Only a hint, so a failed read is ignored.
  const read = await client.jobs.get(name);
  const running = read.ok ? runningOf(read.value) : undefined;
  if (running !== undefined)
    say(
      `The run in progress continues: ${describeRun(running)}. To end it: ${commandLine("job cancel", [name])}`,
    );
  for (const request of read.ok ? read.value.requests : [])
    say(`${name}: ${describeRequest(request)}`);
}

export async function resume(
  { client, flags, print }: Session<ReasonFlags>,
  name: string,
): Promise<void> {
  // Only a hint, so a failed read is ignored. After the resume, a request may be gone at once.
  const before = await client.jobs.get(name);
  const result = must(name, await client.jobs.resume(name, defined({ reason: flags.reason })));
  const { changed } = result;
  const human = changed ? `resumed ${name}` : `${name} is not paused`;
  await print({ data: result, raw: name, human });
  if (!changed) return;
  const held = before.ok ? before.value.requests : [];
  for (const { attempt, tick } of held)
    say(`Attempt ${attempt} of tick ${tickText(tick)} can start now.`);
  const advice = held.length > 0 ? "" : ` To run it now: ${commandLine("job trigger", [name])}`;
  say(`The job continues with its next tick.${advice}`);
}

export async function cancel(
  { client, flags, print }: Session<ReasonFlags & TickFlags>,
  name: string,
): Promise<void> {
  const { runs, withdrawn, error } = await cancelRuns(client, name, {
    ...actorOf(flags),
    ...(flags.tick !== undefined && { ticks: [flags.tick] }),
  });
  if (error !== undefined) failWith(name, error);
  const [run = null] = runs;
  await print({
    data: { name, run, withdrawn },
    raw: [...new Set([...(run === null ? [] : [run.tick]), ...withdrawn])].join("\n"),
    human: [
      ...(run === null ? [] : [`cancelled ${attemptText(name, run)}`]),
      ...withdrawn.map((tick) => `withdrew the request to run tick ${tickText(tick)} of ${name}`),
    ],
  });
  if (run === null) return;

  say("The runner notices by its next renewal. The next run waits until it has stopped.");
  const read = await client.jobs.get(name);
  if (!read.ok || read.value.paused === undefined)
    say(`Later ticks still start. To stop them: ${commandLine("job pause", [name])}`);
}

export async function trigger(
  session: Session<ReasonFlags & WaitFlags>,
  name: string,
): Promise<void> {
  const { client, flags } = session;
  if (flags.untilDone && flags.wait === 0) fail("usage", noWait);
  const { tick, changed } = must(name, await client.jobs.trigger(name, actorOf(flags)));
  if (!changed) say(`An earlier trigger of ${name} still waits, so no second run is requested.`);
  return awaitStart(session, { kind: "trigger", name, tick, afterFence: 0 });
}

export async function retry(session: Session<TickFlags & WaitFlags>, name: string): Promise<void> {
  const { client, flags } = session;
  if (flags.untilDone && flags.wait === 0) fail("usage", noWait);
  // A withdrawn request vanishes as a started one does, so only a new fence proves a start.
  const before = flags.wait === 0 ? undefined : await client.jobs.get(name);
  if (before?.ok === false && before.error.code !== "permission_denied")
    failWith(name, before.error);
  const afterFence = Math.max(0, ...(before?.ok ? before.value.runs : []).map((run) => run.fence));

  const requested = must(name, await client.jobs.retry(name, defined({ tick: flags.tick })));
  return awaitStart(session, { kind: "retry", name, tick: requested.tick, afterFence });
}

/** A request for a run. The runs that had started before it have fences up to `afterFence`. */
type RunRequest = {
  readonly kind: "retry" | "trigger";
  readonly name: string;
  readonly tick: number;
  readonly afterFence: number;
};

/** Waits until a scheduler has started the requested run, and reports how far it has come. */
async function awaitStart(session: Session<WaitFlags>, request: RunRequest): Promise<void> {
  const { client, flags, print } = session;
  const { kind, name, tick, afterFence } = request;
  const report = (run: JobRunRecord | null, human: string) =>
    print({ data: { name, tick, run }, raw: String(tick), human });
  const pending =
    kind === "retry"
      ? `requested a retry of tick ${tickText(tick)} of ${name}`
      : `requested a run of ${name}, as tick ${tickText(tick)}`;
  const withTick = (subcommand: string) =>
    commandLine(subcommand, [name], ["--tick", tickText(tick)]);
  const byHand = `To run it now: ${withTick("job once")} --no-rerun -- PROGRAM`;
  const toWithdraw = `To withdraw it: ${withTick("job cancel")}`;
  if (flags.wait === 0) {
    await report(null, pending);
    return say(
      `It starts when a scheduler or the next one-shot call of this job finds it. ${byHand}`,
    );
  }

  if (process.stderr.isTTY) say("Waiting for a scheduler to start the run.");
  const deadline = performance.now() + flags.wait;
  for (;;) {
    const read = must(`${pending}, but cannot check that it started`, await client.jobs.get(name));
    const { requests, runs, paused } = read;
    const run = runs.find((one) => one.tick === tick && one.fence > afterFence);
    if (run !== undefined) {
      if (flags.untilDone) return awaitOutcome(session, request, read);
      return report(run, startedLine(name, run));
    }

    const waiting = requests.find((one) => one.tick === tick);
    if (waiting === undefined)
      fail("conflict", `${name}: this ${kind} was withdrawn before it started`);
    if (waiting.waitMs === null && paused !== undefined) {
      await report(null, pending);
      fail(
        "notRun",
        `the ${kind} waits, because ${name} was paused ${describePause(paused)}. To resume it: ${commandLine("job resume", [name])}`,
      );
    }
    if (performance.now() >= deadline) {
      await report(null, pending);
      const running = runningOf(read);
      const cause = running ? describeRun(running) : "no scheduler has taken it";
      fail(
        "notRun",
        `the ${kind === "retry" ? "retry" : "run"} has not started after ${formatDuration(flags.wait)}: ${cause}. It stays requested, for a scheduler or the next one-shot call of this job. ${byHand}`,
        toWithdraw,
      );
    }
    await delay(pollMs);
  }
}

/** Follows a tick that has started until it succeeds, or no further attempt is to start. */
async function awaitOutcome(
  { client, print }: Session<WaitFlags>,
  { name, tick }: RunRequest,
  first: Job,
): Promise<void> {
  if (process.stderr.isTTY) say("The run has started. Waiting for its outcome.");
  for (let job = first; ;) {
    const run = job.runs.find((one) => one.tick === tick);
    const next = job.requests.find((one) => one.tick === tick);
    if (run === undefined && next === undefined)
      fail("unknown", `${name}: tick ${tickText(tick)} has left the job's last runs`);
    // Neither a pause nor a missing scheduler ends by itself.
    const isStalled = next?.waitMs === null || (next?.waitMs === 0 && job.health === "overdue");
    if (run !== undefined && run.outcome !== "running" && (next === undefined || isStalled)) {
      const human = `${attemptText(name, run)}: ${resultOf(run)}`;
      await print({ data: { name, tick, run }, raw: String(tick), human });
      if (run.outcome === "succeeded") return;
      if (run.endedAt === null)
        fail(
          "unknown",
          `${name}: the runner of tick ${tickText(tick)} lost its lock. It may still be running, or may have done its work`,
        );
      const more = next === undefined ? "" : `, and ${describeRequest(next)}`;
      fail("failed", `${name}: tick ${tickText(tick)} has not succeeded${more}`);
    }

    await delay(pollMs);
    job = must(
      `the run of ${name} has started, but its outcome is unknown`,
      await client.jobs.get(name),
    );
  }
}

function resultOf(run: JobRunRecord): string {
  const { error, cancelled } = run;
  return error === null ? outcomeText(run) : cancelled ? error : `${outcomeText(run)} (${error})`;
}

function startedLine(name: string, run: JobRunRecord): string {
  const state =
    run.outcome === "running"
      ? `It is still running. For its outcome: ${commandLine("job show", [name])}`
      : `Its outcome: ${resultOf(run)}`;
  return `started ${attemptText(name, run)}. ${state}`;
}

function attemptText(name: string, { attempt, tick, owner }: JobRunRecord): string {
  return `attempt ${attempt} of ${name} for tick ${tickText(tick)}${owner === null ? "" : ` on ${owner}`}`;
}

function actorOf({ reason, by = userName() }: ReasonFlags) {
  return defined({ reason, by });
}

/** In a container, the user ID may have no name. The node then records the client's address. */
function userName(): string | undefined {
  try {
    return userInfo().username;
  } catch {
    return undefined;
  }
}
