import type { SdkHarness } from "./sdk-harness.ts";

const everyMs = 1500;

/** Calls `locks.once` for the current tick, as the scheduler in each replica of a program does. */
export async function runScheduledJob(harness: SdkHarness): Promise<void> {
  const { random, client, world, program } = harness;
  const tick = Math.floor(world.nowMs() / everyMs) - random.pick([0, 0, 0, 1]);
  const rerun = random.chance(0.3);
  const options = { tick, rerun, ttlMs: random.integer(500, 3000), waitMs: random.pick([0, 1000]) };
  const call = harness.newCall(`once ${tick}`, Number.POSITIVE_INFINITY);
  const running = client.locks.once("job", options, async ({ storeId }, { attempt }) => {
    const name = `tick ${tick} of ${storeId}`;
    const earlier = world.sdk.ticks.get(name);
    if (
      earlier !== undefined &&
      (!rerun || earlier.succeeded || earlier.attempts.includes(attempt))
    )
      world.report("scheduled jobs", `${program.name} runs ${name} again, as attempt ${attempt}`);
    const runs = earlier ?? { attempts: [], succeeded: false };
    runs.attempts.push(attempt);
    world.sdk.ticks.set(name, runs);
    await harness.process.sleep(random.exponential(200) + 1);
    return runs;
  });
  const result = await harness.track("", 0, running, call);
  if (result.ok && result.value.ran && result.value.last.outcome === "succeeded")
    result.value.value.succeeded = true;
}
