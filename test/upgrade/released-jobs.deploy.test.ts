/** This release's controls of a job, on the programs of the last release. */
import { execFile } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { until } from "../kit/until.ts";
import { startNewestCluster } from "./newest-cluster.ts";
import { builtRelease, releasedSdk } from "./releases.ts";

const everySecond = "* * * * * *";
const never = "0 3 29 2 *";
const untilAborted = (signal) =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));

async function startSite() {
  const { main } = builtRelease();
  const released = await releasedSdk();
  const { cluster, token } = await startNewestCluster();
  const connect = (create = released.createClient) => {
    const client = create({ endpoints: cluster.urls, token, requestTimeoutMs: 60_000 });
    onTestFinished(() => client.close());
    return client;
  };
  const operator = connect(createClient);
  const control = (action, name, options = {}) => unwrap(operator.jobs[action](name, options));
  const job = (name) => unwrap(operator.jobs.get(name));
  const exists = (name) => until(async () => (await operator.jobs.get(name)).ok);

  /** Two replicas. Returns their runs and the codes of their errors. */
  const schedule = (name, cron, work = (_, __) => {}) => {
    const [runs, errors] = [[], []];
    const options = { cron, rerun: true, onError: ({ code }) => errors.push(code) };
    for (const { jobs } of [connect(), connect()])
      jobs.schedule(name, options, (hold, run) => work(hold, run, runs.push(run)));
    return { runs, errors };
  };
  const cli = (...words) => {
    const env = { ...process.env, KEYHOLD_ENDPOINTS: cluster.urls.join(), KEYHOLD_TOKEN: token };
    return new Promise((resolve) => {
      const child = execFile(process.execPath, [main, ...words], { env }, (error, out, err) =>
        resolve({ code: error?.code ?? 0, out, err }),
      );
      onTestFinished(() => void child.kill());
    });
  };
  return { connect, operator, control, job, exists, schedule, cli };
}

async function skipsTheTicksOfAPause({ control, job, schedule }) {
  const { runs, errors } = schedule("sync", everySecond);
  await until(() => runs.length > 0);
  const { paused } = await control("pause", "sync");
  const from = Date.parse(paused.pausedAt);
  await until(async () => (await job("sync")).schedule.nextTick > from + 3_000);
  const before = { missed: (await job("sync")).missed, errors: [...errors] };
  // A replica that starts now looks for a tick to catch up on.
  await control("resume", "sync");
  const late = schedule("sync", everySecond);
  const [{ to }] = (await job("sync")).skipped;
  const ticks = () => [...runs, ...late.runs].map(({ tick }) => tick);
  await until(() => ticks().some((tick) => tick > to));
  expect(ticks().filter((tick) => from <= tick && tick <= to)).toEqual([]);
  // On a busy machine, the replicas may really miss some of the ticks after the pause.
  const { missed, tick } = await job("sync");
  expect(missed - before.missed).toBeLessThanOrEqual(Math.floor((tick - to) / 1_000));
  expect(errors.filter((code) => code !== "job_missed")).toEqual([]);
}

async function triggersAndCancels({ control, job, exists, schedule, operator }) {
  const holds = [];
  const { runs, errors } = schedule("report", never, (hold, { signal }, count) => {
    holds.push(hold);
    return count === 1 ? untilAborted(signal) : undefined;
  });
  await exists("report");
  const { nextTick } = (await job("report")).schedule;
  const { tick } = await control("trigger", "report");
  await until(() => runs.length > 0);
  await control("cancel", "report", { reason: "bad rows" });
  await until(() => errors.length > 0);
  expect(runs[0].signal.reason.message).toMatch(/cancelled by admin: bad rows$/);
  const guard = { name: "report", fence: holds[0].fence };
  expect((await operator.config.put("k", 1, { guard })).error.code).toBe("not_holder");

  // A scheduler would repeat the cancelled tick before it looks for this one.
  const second = await control("trigger", "report");
  await until(async () => (await job("report")).runs[0].outcome === "succeeded");
  expect(runs.map((run) => run.tick)).toEqual([tick, second.tick]);
  expect(await job("report")).toMatchObject({ schedule: { nextTick }, missed: 0, health: "ok" });
  expect(errors).toEqual(["job_cancelled"]);
}

async function triggersPastAnInterruption({ control, job, schedule, operator }) {
  const { runs } = schedule("purge", everySecond, (_, { signal }, count) =>
    count === 1 ? untilAborted(signal) : undefined,
  );
  await until(() => runs.length > 0);
  await control("pause", "purge");
  await unwrap(operator.locks.break("purge"));
  const { tick } = await control("trigger", "purge");
  await until(async () => (await job("purge")).runs[0].outcome === "succeeded");
  expect(runs.slice(1)).toMatchObject([{ tick }]);
  await control("resume", "purge");
  await until(() => runs.some(({ attempt }) => attempt === 2));
}

async function callsOnce({ connect, control, job, cli }) {
  const { jobs } = connect();
  const once = (tick, script) =>
    cli("job", "once", "once", "--rerun", "--tick", String(tick), "--", "sh", "-c", script);
  const running = once(1, "exec sleep 600");
  await until(async () => (await job("once").catch(() => {}))?.runs[0]?.outcome === "running");
  await control("pause", "once");
  await control("cancel", "once", { reason: "bad rows" });
  expect(await running).toMatchObject({ code: 75, err: expect.stringContaining("bad rows") });
  expect(await once(1, "echo ran")).toMatchObject({ code: 11, out: "" });

  expect(await once(2, "echo ran")).toEqual({
    code: 11,
    out: "",
    err: expect.stringContaining("paused"),
  });
  const fail = () => expect.unreachable();
  const skipped = await jobs.run("once", { tick: 3, rerun: true }, fail);
  expect(skipped.error?.code).toBe("job_blocked");
  expect(await cli("job", "rm", "once")).toMatchObject({
    err: expect.stringContaining("is paused"),
  });

  const { tick } = await control("trigger", "once");
  for (const words of [
    ["job", "ls"],
    ["job", "show", "once"],
  ])
    expect(await cli(...words)).toMatchObject({ code: 0, out: expect.stringContaining("once") });
  expect(await once(tick, "echo ran")).toMatchObject({ code: 0, out: "ran\n" });
}

test("the released SDK and CLI obey a pause, a trigger and a cancellation", {
  timeout: 300_000,
}, async () => {
  const site = await startSite();
  const parts = [skipsTheTicksOfAPause, triggersAndCancels, triggersPastAnInterruption, callsOnce];
  await Promise.all(parts.map((part) => part(site)));
});
