/** `jobs.run` finds its tick running, and has to tell a crashed runner from a living one. */
import { expect, onTestFinished, test, vi } from "vitest";
import { JobRunner } from "../../../openapi/client/jobs/runner.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

async function withRunner(ttlMs: number) {
  const world = await scriptedWithSdk(3);
  const runner = world.startProgram();
  void runner.client.jobs.run("job", { rerun: true, tick: 1, ttlMs }, () => new Promise(() => {}));
  await world.pass(500);
  const run = (callsOver: string) =>
    world
      .startProgram(undefined, { callsOver })
      .client.jobs.run("job", { rerun: true, tick: 1 }, () => {});
  return { ...world, runner, run };
}

test.each([
  { fault: "outage", callsOver: "socket", ttlMs: 15_000, afterMs: 300 },
  { fault: "outage", callsOver: "rest", ttlMs: 15_000, afterMs: 800 },
  { fault: "failover", callsOver: "socket", ttlMs: 20_000, afterMs: 17_900 },
])(
  "a crashed runner's tick is taken over despite the $fault, over $callsOver",
  async ({ fault, callsOver, ttlMs, afterMs }) => {
    const { cluster, runner, run, pass, resultOf } = await withRunner(ttlMs);
    runner.crash();
    const restarted = run(callsOver);
    await pass(afterMs);
    for (const node of fault === "outage" ? cluster.nodes : [cluster.leader()])
      node?.crash({ downMs: 3_000 });
    expect(await resultOf(restarted)).toMatchObject({ value: { ran: true, attempt: 2 } });
  },
);

test.each([
  { ttlMs: 15_000, afterMs: 0, withinMs: 17_200 },
  // A call that gets notices does not poll during its wait, so it sees the first renewal after that.
  { ttlMs: 15_000, afterMs: 1_000, withinMs: 22_000 },
  // The runner's first renewal comes after about a second, and adds only that much.
  { ttlMs: 120_000, afterMs: 0, withinMs: 17_200 },
  { ttlMs: 60_000, afterMs: 1_000, withinMs: 25_000 },
])(
  "a living runner with a TTL of $ttlMs ms is recognized within $withinMs ms",
  async ({ ttlMs, afterMs, withinMs }) => {
    const { run, pass, resultOf } = await withRunner(ttlMs);
    await pass(afterMs);
    const skipped = { value: { ran: false, run: { outcome: "running" } } };
    const calls = Promise.all([run("socket"), run("rest")]);
    expect(await resultOf(calls, withinMs)).toMatchObject([skipped, skipped]);
  },
);

test.each([
  { callsOver: "socket", isCrashed: false },
  { callsOver: "socket", isCrashed: true },
  { callsOver: "rest", isCrashed: false },
  { callsOver: "rest", isCrashed: true },
])("a waiting call writes again only to take over: %j", async ({ callsOver, isCrashed }) => {
  const { runner, run, pass, resultOf } = await withRunner(15_000);
  await pass(1_000);
  if (isCrashed) runner.crash();
  const starts = vi.spyOn(JobRunner.prototype, "take");
  onTestFinished(() => starts.mockRestore());
  expect(await resultOf(run(callsOver))).toMatchObject({ value: { ran: isCrashed } });
  expect(starts).toHaveBeenCalledTimes(isCrashed ? 2 : 1);
});

test("a living runner is recognized although it renews faster than the call can check", async () => {
  const { network, run, resultOf } = await withRunner(2_000);
  network.delayMs = () => 125;
  const skipped = { value: { ran: false, run: { outcome: "running", attempt: 1 } } };
  expect(await resultOf(run("rest"), 25_000)).toMatchObject(skipped);
});

test("a call that gets notices polls only after its wait, and then with pauses", async () => {
  const { runner, run, pass } = await withRunner(60_000);
  runner.crash();
  void run("socket");
  await pass(3_000);
  const reads = vi.spyOn(JobRunner.prototype, "read");
  onTestFinished(() => reads.mockRestore());
  await pass(13_000);
  expect(reads).not.toHaveBeenCalled();
  await pass(3_000);
  expect(reads).toHaveBeenCalledTimes(1);
});

test("a call with its own waitMs ends after it, although it has seen no renewal", async () => {
  const { runner, startProgram, resultOf } = await withRunner(15_000);
  runner.crash();
  const call = startProgram().client.jobs.run(
    "job",
    { rerun: true, tick: 1, waitMs: 1_000 },
    () => {},
  );
  expect(await resultOf(call, 1_500)).toMatchObject({ value: { ran: false } });
});
