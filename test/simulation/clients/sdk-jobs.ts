/**
 * Programs with scheduled jobs. They check what they are told against what the jobs really did.
 * `checks/job-checks.ts` checks the same runs in the log.
 */
import type { Hold, JobContext, JobOptions } from "../../../openapi/client/index.ts";
import { requestTimeoutMs, type SdkHarness } from "./sdk-harness.ts";
import { followHold } from "./sdk-holds.ts";

const everyMs = 1500;

export function runScheduledJob(harness: SdkHarness): Promise<void> {
  return harness.random.pick([callRun, callRun, keepSchedule, operate])(harness);
}

/** An operator stops a job, runs it by hand and resumes it, while this program may run it too. */
async function operate(harness: SdkHarness): Promise<void> {
  const { random, client } = harness;
  const [name, run] = random.pick([
    ["job", callRun],
    ["every-second", keepSchedule],
  ] as const);
  const running = run(harness);
  const controls = (["pause", "cancel", "trigger", "cancel"] as const).filter(() =>
    random.chance(0.6),
  );
  for (const control of [...controls, "resume"] as const) {
    await harness.process.sleep(random.exponential(200) + 1);
    await harness.track<unknown>(
      `${control} ${name}`,
      requestTimeoutMs,
      client.jobs[control](name),
    );
  }
  await running;
}

async function callRun(harness: SdkHarness): Promise<void> {
  const { waitMs, ...terms } = { ...drawTerms(harness), ...drawTick(harness) };
  // A call that waits uses the default, which also checks that the runner renews its lock.
  const options = waitMs === 0 ? { ...terms, waitMs } : terms;
  const running = harness.client.jobs.run("job", options, workOf(harness, "job", options));
  const result = await harness.track(`job ${options.tick}`, Number.POSITIVE_INFINITY, running);
  if (!result.ok) return;
  const { value } = result;
  if (value.ran) checkCompleted(harness, "job", value);
  else if (value.run?.outcome === "succeeded") checkCompleted(harness, "job", value.run);
  else if (value.run?.outcome !== "running" && !value.paused)
    harness.world.report(
      "scheduled jobs",
      `${harness.program.name} is quiet about tick ${value.tick}, which is ${value.run?.outcome}`,
    );
}

/** Its ticks come from the program's wall clock, which jumps. */
async function keepSchedule(harness: SdkHarness): Promise<void> {
  const { random, client } = harness;
  const name = "every-second";
  const handOver = new AbortController();
  const options = drawTerms(harness);
  const schedule = client.jobs.schedule(
    name,
    {
      ...options,
      cron: "* * * * * *",
      signal: handOver.signal,
      onRun: (run) => checkCompleted(harness, name, run),
      onError: ({ code }) => harness.world.log(`${harness.program.name} ${name}: ${code}`),
    },
    workOf(harness, name, options),
  );
  await harness.process.sleep(random.between(500, 3000));
  if (random.chance(0.5)) handOver.abort();
  await harness.track(name, Number.POSITIVE_INFINITY, schedule.stop());
}

function drawTick({ random, world }: SdkHarness) {
  const tick = Math.max(0, Math.floor(world.nowMs() / everyMs) - random.pick([0, 0, 0, 1]));
  return { tick, ttlMs: random.integer(500, 3000), waitMs: random.pick([0, 1000]) };
}

function drawTerms({ random }: SdkHarness) {
  const retry = { attempts: 2, delayMs: 100 };
  const repeats = random.pick([{ rerun: false }, { rerun: false }, { rerun: true }, { retry }]);
  const grace = random.chance(0.7) && { graceMs: 200 };
  const terms = { ...repeats, ttlMs: random.integer(500, 3000), ...grace };
  return random.chance(0.3) ? { ...terms, timeLimitMs: 200 } : terms;
}

/** Work that may fail, and that returns early without an error when it is asked to stop. */
function workOf(harness: SdkHarness, name: string, { rerun = true }: JobOptions) {
  const { random, world } = harness;
  return async (hold: Hold, { tick, attempt, triggered, signal }: JobContext) => {
    // Only a trigger has a tick that is a Unix time and not a whole second.
    if (triggered !== (tick > 1e9 && tick % 1_000 !== 0))
      world.report("scheduled jobs", `tick ${tick} of ${name} runs with triggered: ${triggered}`);
    noteStart(harness, { name, hold, tick, attempt, rerun });
    for (let steps = random.integer(1, 4); steps > 0; steps--) {
      await harness.process.sleep(random.exponential(100) + 1);
      if (signal.aborted) return;
    }
    if (random.chance(0.15)) throw new Error("the job failed");
    world.sdk.completedRuns.add(`${name} ${tick} ${attempt}`);
  };
}

function noteStart(
  { world, program, process }: SdkHarness,
  run: { name: string; hold: Hold; tick: number; attempt: number; rerun: boolean },
) {
  const { attempt, rerun } = run;
  // The hold is the runner's, which aborts its signal only after it has recorded the result.
  world.sdk.otherHolds.push(followHold(process, program, run.hold));
  const name = `tick ${run.tick} of ${run.name} in ${run.hold.storeId}`;
  const runs = world.sdk.ticks.get(name) ?? { attempts: [], succeeded: false };
  // The news of a first attempt may arrive after that of its make-up.
  if (runs.attempts.includes(attempt) || (attempt > 1 && (!rerun || runs.succeeded)))
    world.report("scheduled jobs", `${program.name} runs ${name} again, as attempt ${attempt}`);
  runs.attempts.push(attempt);
  world.sdk.ticks.set(name, runs);
  return runs;
}

function checkCompleted(
  { world, program }: SdkHarness,
  name: string,
  { tick, attempt }: { readonly tick: number; readonly attempt: number },
): void {
  world.sdk.jobSuccesses++;
  if (!world.sdk.completedRuns.has(`${name} ${tick} ${attempt}`))
    world.report(
      "scheduled jobs",
      `${program.name} is told that attempt ${attempt} of tick ${tick} of ${name} succeeded, but it did not complete`,
    );
}
