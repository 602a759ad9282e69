import { describe, expect, onTestFinished, test, vi } from "vitest";
import { tickText } from "../../../src/core/base/tick-text.ts";
import { Replicas } from "./job-replicas.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
let count = 0;

const at = (time) => `2121-03-01T${time}Z`;
const untilAborted = (_, { signal }) =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));

function setUp(time, options = {}) {
  const name = `controlled${++count}`;
  const { jobs } = connect();
  const replicas = new Replicas(at(time), {
    url: String(connect.endpoints()[0]),
    name,
    ...options,
  });
  // The node's clock decides which ticks are in a pause.
  const now = vi.spyOn(Date, "now").mockImplementation(() => replicas.nowMs);
  onTestFinished(() => now.mockRestore());
  const control = (action, more = {}) => must(jobs[action](name, more));
  const goTo = (later) => replicas.goTo(at(later));
  const job = () => must(jobs.get(name));
  return { replicas, name, control, goTo, job, starts: replicas.starts };
}

describe("a schedule", { timeout: 60_000 }, () => {
  test("skips the ticks of a pause without an error, and warns of the pause once", async () => {
    const { replicas, name, starts, control, goTo, job } = setUp("11:30");
    await replicas.start("ada");
    await goTo("12:00:01");
    const { paused } = await control("pause", { by: "ann", reason: "bad rows" });
    for (const time of ["13:00:01", "14:00:01"]) await goTo(time);
    await control("resume");
    await replicas.start("bob", { skewMs: -1_000 });
    await goTo("15:00:05");
    expect(starts).toEqual(["ada 01T12:00", "ada 01T15:00"]);
    expect([replicas.reported(), (await job()).missed]).toEqual([[], 0]);
    expect(replicas.warnings).toEqual([
      `job ${name} was paused at ${paused.pausedAt} by ann: bad rows`,
    ]);
  });

  test("runs the first tick after a pause, although its fast clock has tried it in the pause", async () => {
    const { replicas, starts, control, goTo } = setUp("11:30");
    await replicas.start("ada", { skewMs: 8_000 });
    await control("pause");
    await goTo("11:59:55");
    await control("resume");
    await goTo("12:00:15");
    expect([starts, replicas.reported()]).toEqual([["ada 01T12:00"], []]);
  });

  test("continues after a pause with its next tick, and makes up no earlier one", async () => {
    const { replicas, starts, control, goTo } = setUp("11:30");
    await (await replicas.start("old")).stop();
    for (const time of ["11:40", "12:10"]) {
      await goTo(time);
      await control("pause");
      await control("resume");
    }
    await replicas.start("new");
    await goTo("13:00:01");
    expect([starts, replicas.reported()]).toEqual([["new 01T13:00"], []]);
  });

  test("does not report the tick of an earlier pause as too late", async () => {
    const { replicas, starts, control, goTo } = setUp("11:30", { catchUp: false });
    await (await replicas.start("old")).stop();
    for (const time of ["12:10", "12:20"]) {
      await control("pause");
      await goTo(time);
      await control("resume");
      await replicas.pass(1_000);
    }
    await replicas.start("new");
    expect([starts, replicas.reported()]).toEqual([[], []]);
  });

  test("stays paused through a deploy with another expression, also without catchUp", async () => {
    const { replicas, starts, control, goTo, job } = setUp("11:30", { catchUp: false });
    await (await replicas.start("old")).stop();
    await control("pause");
    await goTo("13:20");
    await replicas.start("new", { cron: "30 * * * *" });
    await goTo("13:45");
    expect(await job()).toMatchObject({ schedule: { cron: "30 * * * *" }, paused: {} });
    await control("resume");
    await goTo("14:30:01");
    expect([starts, replicas.reported()]).toEqual([["new 01T14:30"], []]);
  });

  test("reports no tick as blocked by a run that continues in a pause", async () => {
    const { replicas, starts, control, goTo } = setUp("11:59:50", { cron: "* * * * *" });
    await replicas.start("ada", {}, untilAborted);
    await replicas.start("bob", { skewMs: -1_000 });
    await goTo("12:00:05");
    await control("pause");
    await replicas.pass(70_000);
    expect([starts, replicas.reported()]).toEqual([["ada 01T12:00"], []]);
  });

  test("aborts a cancelled run with who and why, and no replica runs it again", async () => {
    const { replicas, name, starts, control, goTo } = setUp("11:30", { ttlMs: 30_000 });
    let signal: AbortSignal;
    await replicas.start("ada", {}, (hold, run) => {
      signal = run.signal;
      return untilAborted(hold, run);
    });
    await replicas.start("bob", { skewMs: -1_000 });
    await goTo("12:00:05");
    await control("cancel", { by: "ann", reason: "bad rows" });
    await replicas.pass(40_000);
    expect(signal.reason).toMatchObject({
      code: "lock_lost",
      message: `the run of job ${name} was cancelled by ann: bad rows`,
    });
    expect(replicas.errors).toMatchObject([
      {
        code: "job_cancelled",
        detail: `tick ${at("12:00:00")} of job ${name} was cancelled by ann: bad rows`,
      },
    ]);
    expect(starts).toEqual(["ada 01T12:00"]);
  });

  test("runs a trigger once in a pause, and then the rerun that the pause has postponed", async () => {
    const { replicas, name, control, goTo } = setUp("11:30", { ttlMs: 30_000 });
    const runs = [];
    const work = (hold, run) => {
      runs.push([run.triggered, run.attempt]);
      return runs.length === 1 ? untilAborted(hold, run) : undefined;
    };
    for (const owner of ["ada", "bob"]) await replicas.start(owner, {}, work);
    await goTo("12:00:01");
    await control("pause");
    await must(connect().locks.break(name));
    await replicas.pass(30_000);
    await control("trigger");
    await replicas.pass(30_000);
    expect(runs).toHaveLength(2);
    await control("resume");
    await replicas.pass(30_000);
    expect(runs).toEqual([
      [false, 1],
      [true, 1],
      [false, 2],
    ]);
  });

  test("starts a trigger before a tick that is due", async () => {
    const { replicas, control, goTo } = setUp("11:30");
    await (await replicas.start("old")).stop();
    await goTo("12:00:01");
    await control("trigger");
    const triggered = [];
    await replicas.start("new", {}, (_, run) => void triggered.push(run.triggered));
    expect(triggered).toEqual([true, false]);
  });
});

describe("a single call", { timeout: 60_000 }, () => {
  async function setUpCalls() {
    const given = setUp("12:00");
    const { client } = given.replicas.connect();
    const ticks = [];
    const run = (options, work = (_, { tick }) => void ticks.push(tick)) =>
      client.jobs.run(given.name, { rerun: true, ...options }, work);
    await must(run({ tick: 1 }, () => {}));
    return { ...given, client, run, ticks, warnings: given.replicas.warnings };
  }

  test("succeeds without a run for a scheduled tick of a pause, and fails for one that it names", async () => {
    const { name, control, goTo, run, ticks, warnings } = await setUpCalls();
    const { paused } = await control("pause", { by: "ann" });
    expect((await run({ tick: 2 })).error).toMatchObject({
      code: "job_blocked",
      detail: `tick 2 of job ${name} cannot start, because the job was paused at ${paused.pausedAt} by ann`,
    });
    await goTo("12:02");
    const late = { cron: "0 12 * * *", catchUp: false };
    const tick = Date.parse(paused.pausedAt);
    expect(await must(run(late))).toEqual({ ran: false, tick, run: null, paused: true });
    await control("resume");
    expect(await must(run(late))).toMatchObject({ paused: true });
    expect((await run({ tick })).error.code).toBe("job_blocked");
    expect(await must(run({ tick: 2 }))).toMatchObject({ ran: true });
    expect(ticks).toEqual([2]);
    const skipped = `tick ${tickText(tick)} of job ${name} is skipped, because the job was paused`;
    expect(warnings).toEqual([
      `${skipped} at ${paused.pausedAt} by ann`,
      `${skipped} when it was due`,
    ]);
  });

  test("stops waiting for an earlier run when the job is paused", async () => {
    const { replicas, control, run } = await setUpCalls();
    void run({ tick: 2, ttlMs: 600_000 }, untilAborted);
    await replicas.settle();
    const waiting = run({ cron: "* * * * *" });
    await replicas.pass(1_000);
    await control("pause");
    await replicas.pass(20_000);
    expect(await must(waiting)).toMatchObject({ paused: true });
  });

  test("runs a trigger before its own tick, and fails for one that was withdrawn", async () => {
    const { control, run, ticks } = await setUpCalls();
    const { tick } = await control("trigger");
    await must(run({ tick: 2 }));
    expect(ticks).toEqual([tick, 2]);
    const second = await control("trigger");
    await control("cancel", { tick: second.tick });
    expect((await run({ tick: second.tick })).error.code).toBe("job_cancelled");
  });

  test("fails if its run is cancelled, although the job ignores that, and so does the next call", async () => {
    const { client, control, run } = await setUpCalls();
    let written: unknown;
    const result = await run({ tick: 2 }, async (hold) => {
      await control("cancel", { by: "ann", reason: "bad rows" });
      written = await client.config.put("cancelled", 1, { guard: hold });
    });
    expect(written).toMatchObject({ error: { code: "not_holder" } });
    expect(result.error.code).toBe("job_cancelled");
    expect((await run({ tick: 2 })).error).toMatchObject({
      code: "job_cancelled",
      detail: expect.stringContaining("was cancelled by ann: bad rows, and runs again only if"),
    });
  });

  test("logs the reason of a pause or a cancellation as one line", async () => {
    const { client, name, control, run, warnings } = await setUpCalls();
    const [reason, escaped] = ["a\n\x1b[0m", "a\\u000a\\u001b[0m"];
    await client.jobs.run(name, { rerun: true, tick: 2, ttlMs: 60_000 }, () =>
      control("cancel", { reason }),
    );
    expect((await run({ tick: 2 })).error.detail).toContain(escaped);
    await control("pause", { reason });
    await run({ cron: "* * * * *" });
    expect(warnings.at(-1)).toContain(escaped);
  });
});

describe("a job with retries", { timeout: 60_000 }, () => {
  const retry = { attempts: 3, delayMs: 60_000 };
  const fail = () => Promise.reject(new Error("no database"));
  const failedAnd = (next) => {
    const detail = expect.stringContaining(`failed: no database; the next attempt ${next}`);
    return { error: { code: "job_failed", detail } };
  };

  test("is tried again by the replica that a deploy has started meanwhile", async () => {
    const { replicas, starts, goTo, job } = setUp("11:59", { retry });
    const old = await replicas.start("old", {}, fail);
    await goTo("12:00");
    await replicas.pass(30_000);
    await old.stop();
    expect(replicas.errors).toMatchObject([{ code: "job_failed", retryInMs: 60_000 }]);
    expect(await job()).toMatchObject({ health: "ok", requests: [{ waitMs: 30_000 }] });
    await replicas.start("new");
    await replicas.pass(29_999);
    expect(starts).toEqual(["old 01T12:00"]);
    await replicas.pass(1);
    expect([starts.at(-1), (await job()).succeededAt]).toEqual([
      "new 01T12:00 #2",
      at("12:01:00.000"),
    ]);
  });

  test("reports the tick that the next one overtakes, and is failing from then on", async () => {
    const { replicas, starts, goTo, job } = setUp("11:59", {
      retry: { ...retry, delayMs: 3_000_000 },
    });
    await replicas.start("ada", {}, fail);
    for (const time of ["12:00:01", "12:50:01", "13:00:01"]) await goTo(time);
    expect(starts).toEqual(["ada 01T12:00", "ada 01T12:00 #2", "ada 01T13:00"]);
    expect(replicas.errors.at(-2).detail).toMatch(/^tick \S+T12:00:00Z .* is not tried again/);
    expect((await job()).health).toBe("failing");
  });

  test("is not tried again by a replica that allows no repeat", async () => {
    const { replicas, starts, goTo } = setUp("11:59");
    const old = await replicas.start("old", { retry }, fail);
    await goTo("12:00:01");
    await old.stop();
    await replicas.start("new", { rerun: false });
    for (const time of ["12:02", "13:00:01"]) await goTo(time);
    expect(starts).toEqual(["old 01T12:00", "new 01T13:00"]);
  });

  test.each([
    ["nothing", { value: { ran: true, attempt: 2 } }],
    ["pause", failedAnd("is left to a later call")],
    ["cancel", failedAnd("was cancelled")],
    ["abort", failedAnd("is left to a later call")],
  ])("keeps a single call waiting, which %s interrupts", async (event, expected) => {
    const { replicas, name, control } = setUp("12:00");
    const stop = new AbortController();
    const options = { tick: 1, retry, signal: stop.signal };
    const call = replicas
      .connect()
      .client.jobs.run(name, options, (_, { attempt }) => attempt > 1 || fail());
    await replicas.pass(1_000);
    if (event === "abort") stop.abort();
    else if (event !== "nothing") await control(event);
    await replicas.pass(59_000);
    expect(await call).toMatchObject(expected);
  });

  test.each([
    ["without retry", { tick: 1, rerun: true }],
    ["whose next tick comes first", { cron: "* * * * *", retry }],
  ])("does not keep a single call waiting %s", async (_, options) => {
    const { replicas, name } = setUp("12:00:10");
    const { jobs } = replicas.connect().client;
    const stop = new AbortController();
    const first = jobs.run(name, { ...options, retry, signal: stop.signal }, fail);
    await replicas.settle();
    stop.abort();
    await first;
    expect((await jobs.run(name, options, () => {})).error.code).toBe("job_failed");
  });
});

test("a single call waits for another holder of the lock, and still runs a trigger first", async () => {
  const { replicas, name, control } = setUp("12:00");
  const { client } = replicas.connect();
  const ticks = [];
  const run = (tick) =>
    client.jobs.run(name, { tick, rerun: false }, (_, one) => ticks.push(one.tick));
  await run(1);
  const { tick } = await control("trigger");
  const hold = await must(client.locks.acquire(name, { ttlMs: 600_000 }));
  const waiting = run(2);
  await replicas.pass(1_000);
  await hold.release();
  await replicas.pass(1_000);
  await must(waiting);
  expect(ticks).toEqual([1, tick, 2]);
});

test("a tick that `locks.once` has run is neither overdue nor missed", async () => {
  const { replicas, name, goTo, job } = setUp("11:59");
  await replicas.start("new", { skewMs: -5_000 });
  await goTo("12:00:01");
  const run = { tick: Date.parse(at("12:00")), attempt: 1, fence: 1, outcome: "succeeded" };
  await must(connect().config.put(`${name}/last-run`, run));
  await goTo("12:05");
  expect((await job()).health).toBe("ok");
  await goTo("13:00:10");
  expect([replicas.starts, replicas.reported()]).toEqual([["new 01T13:00"], []]);
});
