import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import {
  createClient,
  type JobFunction,
  type JobScheduleOptions,
  type KeyholdClient,
  unwrap,
} from "../../../openapi/client/index.ts";
import { Hold } from "../../../openapi/client/locks/hold.ts";
import { traced } from "../../../openapi/examples/traces.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { Replicas } from "./job-replicas.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
let count = 0;

/** Replicas with an hourly job of their own, at `time` on 1 March 2021 unless it has a date. */
function setUp(time: string, options: Partial<JobScheduleOptions> = {}) {
  const name = `job${++count}`;
  const admin = connect();
  const replicas = new Replicas(at(time), {
    url: String(connect.endpoints()[0]),
    name,
    ...options,
  });
  const outcomes = async () =>
    (await must(admin.jobs.get(name))).runs.map(({ outcome }) => outcome).toReversed();
  const goTo = (later: string) => replicas.goTo(at(later));
  const post = (action: string, body: object) =>
    fetch(new URL(`/v1/jobs/${name}/${action}`, connect.endpoints()[0]), {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    }).then((response) => response.json() as Promise<{ fence: number }>);
  return { replicas, name, admin, outcomes, goTo, post, starts: replicas.starts };
}

const at = (time: string) => (time.includes("T") ? `${time}Z` : `2021-03-01T${time}Z`);
const hang = () => new Promise<never>(() => {});
const untilAborted: JobFunction<void> = (_, { signal }) =>
  new Promise((resolve) => signal.addEventListener("abort", () => resolve()));

function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

describe("a schedule", { timeout: 60_000 }, () => {
  test("runs each tick once, from the first one after its start, whatever the skew", async () => {
    const { replicas, starts, goTo, outcomes } = setUp("11:30");
    await replicas.start("ada", { skewMs: -240_000 });
    await replicas.start("bob");
    const cy = await replicas.start("cy", { skewMs: 120_000 });
    for (const time of ["11:58:01", "12:00:01", "12:04:01"]) await goTo(time);
    await cy.stop();
    for (const time of ["13:00:01", "13:04:01"]) await goTo(time);
    expect(starts).toEqual(["cy 01T12:00", "bob 01T13:00"]);
    expect(await outcomes()).toEqual(["succeeded", "succeeded"]);
    expect(replicas.reported()).toEqual([]);
  });

  test.each([
    ["forward", "2021-03-27", ["27T01:30", "28T01:00", "29T00:30"]],
    ["back", "2020-10-24", ["24T00:30", "25T00:30", "26T01:30"]],
  ])("runs once a day when the clocks go %s", async (_, day, expected) => {
    const options = { cron: "30 2 * * *", timeZone: "Europe/Berlin" };
    const { replicas, starts } = setUp(`${day}T00:00`, options);
    for (const days of [0, 1, 2]) {
      for (const minutes of [31, 61, 91, 121]) {
        const replica = await replicas.start("new", { skewMs: -5_000 });
        const timeMs = Date.parse(day) + days * 86_400_000 + minutes * 60_000;
        await replicas.goTo(new Date(timeMs).toISOString());
        await replica.stop();
      }
    }
    expect(starts).toEqual(expected.map((time) => `new ${time}`));
    expect(replicas.reported()).toEqual([]);
  });

  test("does not repeat a tick after its clock is set back", async () => {
    const { replicas, starts, goTo } = setUp("11:59");
    const { clock } = await replicas.start("ada");
    await goTo("12:00:05");
    clock.moveWall(-20_000);
    await replicas.pass(40_000);
    expect([starts, replicas.reported()]).toEqual([["ada 01T12:00"], []]);
  });

  test("reports a tick that is behind that of a wrong clock, until the job is removed", async () => {
    const { replicas, starts, goTo, admin, name } = setUp("11:59");
    await replicas.start("ada");
    const wrong = await replicas.start("wrong", { skewMs: 86_400_000 });
    await wrong.stop();
    replicas.reported();
    await goTo("12:00:30");
    expect(replicas.reported()).toEqual(["ada tick_behind"]);
    await must(admin.jobs.remove(name));
    await goTo("13:00:01");
    expect(starts).toEqual(["wrong 02T11:00", "ada 01T13:00"]);
  });

  test.each([
    [
      true,
      ["bob 01T15:00"],
      "tick 2021-03-01T15:00:00Z of job NAME follows ticks that no host ran: 2",
    ],
    [
      false,
      [],
      "tick 2021-03-01T15:00:00Z of job NAME was missed: no host started it within a minute",
    ],
  ])("with catchUp %s, runs %j after three missed ticks", async (catchUp, expected, detail) => {
    const { replicas, starts, goTo, name } = setUp("11:59", { catchUp });
    const ada = await replicas.start("ada");
    await goTo("12:00:01");
    await ada.stop();
    await goTo("15:20");
    await replicas.start("bob");
    await goTo("16:00:01");
    expect(starts).toEqual(["ada 01T12:00", ...expected, "bob 01T16:00"]);
    expect(replicas.errors[0]).toMatchObject({
      code: "job_missed",
      detail: detail.replace("NAME", name),
    });
  });

  test("records its owner, cut to the characters that fit", async () => {
    const { replicas, goTo, admin, name } = setUp("11:59:59");
    await replicas.start(`a${"é".repeat(200)}`);
    await goTo("12:00:01");
    expect((await must(admin.jobs.get(name))).runs).toMatchObject([
      { owner: `a${"é".repeat(127)}` },
    ]);
  });

  test("makes up a first tick that fell between two processes", async () => {
    const { replicas, starts, goTo } = setUp("11:59");
    await (await replicas.start("old")).stop();
    await goTo("12:00:20");
    await replicas.start("new");
    expect([starts, replicas.reported()]).toEqual([["new 01T12:00"], []]);
  });

  test.each<[string, JobFunction<unknown>, string]>([
    ["throws", () => Promise.reject(new Error("no database")), "no database"],
    ["throws an empty string", () => Promise.reject(""), "an empty string"],
    ["throws an error without a message", () => Promise.reject(new RangeError()), "RangeError"],
    ["throws a string", () => Promise.reject("down"), "down"],
    ["returns a failure", () => ({ ok: false, error: { code: "a", detail: "b" } }), "a: b"],
    ["returns a failed response", () => new Response("", { status: 502 }), "status 502"],
    ["throws a long message", () => Promise.reject(new Error(`x${"😀".repeat(4_000)}`)), "x😀"],
  ])("records a job that %s as failed, and runs it again on request", async (_, job, error) => {
    const { replicas, starts, goTo, admin, name, outcomes } = setUp("11:59");
    await replicas.start("ada", {}, (hold, run) => (run.attempt === 1 ? job(hold, run) : 1));
    await goTo("12:00:30");
    expect(replicas.reported()).toEqual(["ada job_failed"]);
    expect((await must(admin.jobs.list({ prefix: name }))).items[0]?.runs).toMatchObject([
      { outcome: "failed", error: expect.stringContaining(error) },
    ]);
    await must(admin.jobs.retry(name));
    await replicas.pass(10_000);
    expect(starts).toEqual(["ada 01T12:00", "ada 01T12:00 #2"]);
    expect(await outcomes()).toEqual(["failed", "succeeded"]);
  });

  test("warns about an error if it has no handler", async () => {
    const { replicas, goTo, name } = setUp("11:59");
    const { client } = replicas.connect();
    client.jobs.schedule(name, { rerun: true, cron: "@hourly" }, () =>
      Promise.reject(new Error("no disk")),
    );
    await goTo("12:00:01");
    expect(replicas.warnings.map((warning) => warning.split("\n").slice(0, 3))).toEqual([
      [
        `tick 2021-03-01T12:00:00Z of job ${name} failed: no disk`,
        "  Error: no disk",
        expect.stringContaining("jobs.slow.test.ts"),
      ],
    ]);
  });

  test("reports the ticks that a long run blocks, and starts the latest when it ends", async () => {
    const { replicas, starts, goTo } = setUp("11:59:50", { cron: "* * * * *" });
    const { open, opened } = gate();
    const ada = await replicas.start("ada", { skewMs: 1_000 }, () => opened);
    await replicas.start("bob");
    await goTo("12:00:01");
    await replicas.pass(130_000);
    expect(replicas.reported().toSorted()).toEqual(
      ["ada", "ada", "bob", "bob"].map((owner) => `${owner} job_blocked`),
    );
    void ada.stop();
    open();
    await replicas.pass(5_000);
    expect(starts).toEqual(["ada 01T12:00", "bob 01T12:02"]);
    expect(replicas.reported()).toEqual(["bob job_missed"]);
  });

  test.each([
    ["heeds its signal", untilAborted, ["timedOut"]],
    ["ignores it", hang, ["running"]],
  ])("ends a run at its time limit if the job %s", async (_, job, atLimit) => {
    const { replicas, starts, goTo, outcomes } = setUp("11:59", { timeLimitMs: 20_000 });
    await replicas.start("ada", {}, job);
    await goTo("12:00");
    await replicas.pass(20_001);
    expect(await outcomes()).toEqual(atLimit);
    await replicas.pass(5_000);
    expect([await outcomes(), replicas.reported()]).toEqual([["timedOut"], ["ada job_timed_out"]]);
    await goTo("13:00:01");
    expect(starts).toEqual(["ada 01T12:00", "ada 01T13:00"]);
  });
});

describe("an interrupted run", { timeout: 60_000 }, () => {
  /** Ada is running the tick of noon, and Bob stands by. */
  async function adaRuns(job: JobFunction<unknown>, options: Partial<JobScheduleOptions> = {}) {
    const world = setUp("11:59", options);
    const ada = await world.replicas.start("ada", { skewMs: 1_000 }, job);
    await world.replicas.start("bob");
    await world.goTo("12:00:01");
    return { ...world, ada };
  }

  test("does not result from a shutdown, if the job finishes in time", async () => {
    const { open, opened } = gate();
    const { replicas, ada, starts, outcomes } = await adaRuns(async (hold, { signal }) => {
      await opened;
      hold.signal.throwIfAborted();
      return ada.client.config.put("shutdown", 1, { guard: hold, signal });
    });
    const stopped: Promise<void> = ada.client.shutdown();
    await replicas.pass(6_000);
    open();
    await stopped;
    await replicas.pass(10_000);
    expect([starts, await outcomes()]).toEqual([["ada 01T12:00"], ["succeeded"]]);
    expect([replicas.reported(), ada.clock.dueInMs()]).toEqual([[], []]);
  });

  test.each([
    [{}, 6_700],
    [{ timeoutMs: 30_000 }, 25_001],
    [{ interrupt: true }, 0],
  ])("is handed over by shutdown(%o) after %i ms", async (options, afterMs) => {
    const { replicas, ada, starts, outcomes } = await adaRuns(untilAborted);
    const stopped = ada.client.shutdown(options);
    await replicas.pass(afterMs);
    await stopped;
    await replicas.pass(5_000);
    expect(starts).toEqual(["ada 01T12:00", "bob 01T12:00 #2"]);
    expect(await outcomes()).toEqual(["interrupted", "succeeded"]);
    expect(replicas.reported()).toEqual(["ada job_interrupted"]);
  });

  test("is a success if the job never took its signal, and finishes after all", async () => {
    const { open, opened } = gate();
    const { replicas, ada, outcomes } = await adaRuns(() => opened);
    const stopped = ada.client.shutdown();
    await replicas.pass(9_000);
    open();
    await stopped;
    expect(await outcomes()).toEqual(["succeeded"]);
  });

  test("is no success if the job returns early on the signal that its caller gave", async () => {
    const stop = new AbortController();
    const { replicas, starts, goTo, outcomes } = setUp("11:59");
    const job = () => new Promise((resolve) => stop.signal.addEventListener("abort", resolve));
    await replicas.start("ada", { skewMs: 1_000, signal: stop.signal }, job);
    await replicas.start("bob");
    await goTo("12:00:01");
    stop.abort();
    await replicas.pass(5_000);
    expect(await outcomes()).toEqual(["interrupted", "succeeded"]);
    expect(starts).toEqual(["ada 01T12:00", "bob 01T12:00 #2"]);
  });

  test.each([
    [true, ["interrupted", "succeeded"]],
    [false, ["failed"]],
  ])("that fails because of a shutdown, with rerun %s, is %j", async (rerun, expected) => {
    const { open, opened } = gate();
    const job = async () => {
      await opened;
      throw new Error("the query was aborted");
    };
    const { replicas, ada, admin, name, outcomes } = await adaRuns(job, { rerun });
    const stopped: Promise<void> = ada.client.shutdown();
    open();
    await stopped;
    await replicas.pass(5_000);
    expect(await outcomes()).toEqual(expected);
    expect((await must(admin.jobs.get(name))).runs.at(-1)?.error).toMatch(/aborted$/);
  });

  test("keeps its lock after the client has closed, while the job may still run", async () => {
    const { replicas, ada, outcomes } = await adaRuns(hang);
    const stopped = ada.client.shutdown();
    await replicas.pass(30_000);
    await stopped;
    expect([await outcomes(), ada.clock.dueInMs()]).toEqual([["running"], []]);
  });

  test.each([
    [true, ["bob 01T12:00 #2"], []],
    [false, [], ["bob job_interrupted"]],
  ])("after a crash with rerun %s, is followed by %j", async (rerun, again, errors) => {
    const { replicas, ada, starts, admin, name } = await adaRuns(hang, { rerun });
    ada.crash();
    await must(admin.locks.break(name));
    await replicas.pass(30_000);
    expect([starts, replicas.reported()]).toEqual([["ada 01T12:00", ...again], errors]);
  });

  test("is recorded if the lock runs out while a failure is being checked", async () => {
    const verify = vi.spyOn(Hold.prototype, "verify");
    onTestFinished(() => verify.mockRestore());
    const { open, opened } = gate();
    const { replicas, ada, outcomes } = await adaRuns(async (hold) => {
      await opened;
      verify.mockImplementationOnce(async () => ada.clock.skip(hold.ttlMs));
      throw new Error("failed");
    });
    const stopped: Promise<void> = ada.stop();
    open();
    await stopped;
    await replicas.pass(5_000);
    expect(await outcomes()).toEqual(["interrupted", "succeeded"]);
    expect(replicas.reported()).toEqual(["ada job_interrupted"]);
  });

  test("is no failure of a job whose write was rejected for its lost lock", async () => {
    const { open, opened } = gate();
    const { replicas, ada, admin, name, outcomes } = await adaRuns(async (hold) => {
      await opened;
      await unwrap(ada.client.config.put("stale", 1, { guard: hold }));
    });
    await must(admin.locks.break(name));
    const stopped: Promise<void> = ada.stop();
    open();
    await stopped;
    await replicas.pass(5_000);
    expect(await outcomes()).toEqual(["interrupted", "succeeded"]);
  });

  test("is no success if it has used a lock that was broken since its last renewal", async () => {
    const { open, opened } = gate();
    const { replicas, ada, admin, name, outcomes } = await adaRuns(async (hold) => {
      await opened;
      await admin.config.put(name, 1, { guard: hold });
    });
    await must(admin.locks.break(name));
    const stopped: Promise<void> = ada.stop();
    open();
    await stopped;
    await replicas.pass(5_000);
    expect(await outcomes()).toEqual(["interrupted", "succeeded"]);
  });

  test("is given up after three crashes, but follows any number of handovers", async () => {
    const { replicas, starts, goTo, admin, name } = setUp("11:59");
    let runner = await replicas.start("p", {}, untilAborted);
    await goTo("12:00:01");
    for (let deploy = 0; deploy < 12; deploy++) {
      await runner.client.shutdown({ interrupt: true });
      runner = await replicas.start("p", {}, untilAborted);
    }
    replicas.reported();
    for (let crash = 0; crash < 3; crash++) {
      runner.crash();
      await must(admin.locks.break(name));
      runner = await replicas.start("p", {}, untilAborted);
    }
    expect([starts.at(-1), replicas.reported()]).toEqual(["p 01T12:00 #15", ["p job_interrupted"]]);

    await goTo("13:00:01");
    runner.crash();
    await must(admin.locks.break(name));
    await replicas.start("p", {}, untilAborted);
    expect(starts.at(-1), "each tick counts only its own crashes").toBe("p 01T13:00 #2");
  });

  test("counts as a handover by its lock, whatever its error says", async () => {
    const { admin, name, post } = setUp("12:00");
    for (let deploy = 0; deploy < 3; deploy++) {
      const { fence } = await post("start", { tick: 1, ttlMs: 600_000, attemptsMax: 3 });
      await post("finish", { fence, outcome: "interrupted", error: "deploying" });
    }
    expect(await admin.jobs.run(name, { rerun: true, tick: 1 }, () => {})).toMatchObject({
      value: { attempt: 4 },
    });
  });

  test("is no handover if its runner gave the lock up for lost before the cluster did", async () => {
    const { replicas, admin, name } = setUp("12:00");
    const { client, clock } = replicas.connect();
    await client.jobs.run(name, { rerun: true, tick: 1, ttlMs: 600_000 }, () =>
      clock.advance(600_000),
    );
    expect((await must(admin.jobs.get(name))).runs).toMatchObject([{ handedOver: false }]);
  });

  test("is made up before a later tick that is due too", async () => {
    const { replicas, starts, goTo } = setUp("11:59");
    const ada = await replicas.start("ada", {}, untilAborted);
    await goTo("12:00:01");
    await ada.client.shutdown({ interrupt: true });
    await goTo("13:10");
    await replicas.start("bob");
    expect(starts).toEqual(["ada 01T12:00", "bob 01T12:00 #2", "bob 01T13:00"]);
  });
});

describe("a deploy that changes the expression", { timeout: 60_000 }, () => {
  test("does not make up the new expression's past tick", async () => {
    const { replicas, starts, goTo } = setUp("02:59");
    const old = await replicas.start("old", { cron: "0 3 * * *" });
    await goTo("03:00:01");
    await goTo("14:00");
    await replicas.start("new", { cron: "0 4 * * *" });
    await old.stop();
    await goTo("2021-03-02T03:00:01");
    await goTo("2021-03-02T04:00:01");
    expect([starts, replicas.reported()]).toEqual([["old 01T03:00", "new 02T04:00"], []]);
  });

  test("does not make up a tick of the old expression behind a later run", async () => {
    const { replicas, starts, goTo, admin, name } = setUp("02:59");
    await (await replicas.start("old", { cron: "0 3 * * *" })).stop();
    await goTo("03:01");
    await must(admin.jobs.run(name, { rerun: true, tick: new Date(at("03:00:30")) }, () => {}));
    await replicas.start("new", { cron: "0 2 * * *" });
    expect([starts, replicas.reported()]).toEqual([[], []]);
  });

  test("makes up a tick of the old expression that fell into the gap", async () => {
    const { replicas, starts, goTo } = setUp("02:59");
    await (await replicas.start("old", { cron: "0 3 * * *" })).stop();
    await goTo("03:01");
    await replicas.start("new", { cron: "0 2 * * *" });
    expect(starts).toEqual(["new 01T03:00"]);
  });

  test.each([
    [true, ["ada 08T09:00"], /ticks that no host ran: 1$/],
    [false, [], /^tick 2021-03-08T09:00:00Z .* was missed/],
  ])("from Monday to Wednesday, with catchUp %s, makes up %j", async (catchUp, madeUp, detail) => {
    const { replicas, starts, goTo } = setUp("2021-02-22T08:59", { catchUp, cron: "0 9 * * WED" });
    const old = await replicas.start("old", { cron: "0 9 * * MON" });
    await goTo("2021-02-22T09:00:01");
    await old.stop();
    await goTo("2021-03-11T12:00");
    await (await replicas.start("ada")).stop();
    await replicas.start("bob");
    await goTo("2021-03-17T09:00:01");
    expect(starts).toEqual(["old 22T09:00", ...madeUp, "bob 17T09:00"]);
    expect(replicas.errors).toMatchObject([{ detail: expect.stringMatching(detail) }]);
  });

  test("and is rolled back leaves the remaining expression in the record", async () => {
    const { replicas, starts, goTo, admin, name } = setUp("01:00");
    await replicas.start("old", { cron: "0 3 * * *" });
    await (await replicas.start("canary", { cron: "0 2 * * *" })).stop();
    await goTo("02:00:50");
    expect((await must(admin.jobs.get(name))).schedule).toMatchObject({ cron: "0 3 * * *" });
    await goTo("03:00:01");
    expect([starts, replicas.reported()]).toEqual([["old 01T03:00"], []]);
  });
});

describe("a cluster that fails requests", { timeout: 60_000 }, () => {
  const problem = (status: number, code: string) =>
    Response.json(
      { type: `urn:keyhold:problem:${code}`, title: code, status, code, detail: code },
      { status, headers: { "content-type": "application/problem+json" } },
    );

  test.each([
    ["no_leader", 503, /could not be started \(no_leader\)/],
    ["upgrade_in_progress", 503, /could not be started \(upgrade_in_progress\)/],
  ])("with %s is reported once for each tick, which is made up", async (code, status, detail) => {
    const { replicas, starts } = setUp("11:59:30");
    replicas.intercept = () => problem(status, code);
    await replicas.start("ada");
    await replicas.pass(90_000);
    expect(replicas.errors).toMatchObject([
      { code, tick: undefined },
      { code, tick: Date.parse(at("12:00")), detail: expect.stringMatching(detail) },
    ]);
    replicas.intercept = () => undefined;
    await replicas.pass(10_000);
    expect(starts).toEqual(["ada 01T12:00"]);
  });

  test.each([
    ["reads", ({ method }) => method === "GET"],
    ["starts", ({ url }) => url.endsWith("/start")],
  ])("only for %s delays a tick, and also its retry", async (_, fails) => {
    const { replicas, starts, admin, name } = setUp("11:59:59");
    await replicas.start("ada", {}, () => ({ ok: false }));
    for (const attempt of [1, 2]) {
      replicas.intercept = (request) => (fails(request) ? problem(404, "not_found") : undefined);
      await replicas.pass(11_000);
      expect([starts.length, replicas.reported()]).toEqual([attempt - 1, ["ada not_found"]]);
      replicas.intercept = () => undefined;
      await replicas.pass(3_000);
      expect([starts.length, replicas.reported()]).toEqual([attempt, ["ada job_failed"]]);
      await must(admin.jobs.retry(name));
    }
  });

  test.each([
    [/\d$/, { code: "unreachable" }],
    [/start$/, { code: "outcome_unknown" }],
    [/finish$/, { code: "job_unrecorded", cause: { code: "outcome_unknown" } }],
  ])("by losing those to %s ends a call with %j", async (path, error) => {
    const { replicas, name } = setUp("12:00");
    replicas.intercept = ({ url }) => {
      if (path.test(url)) throw new Error("connection reset");
    };
    const result = replicas.connect().client.jobs.run(name, { rerun: true, tick: 1 }, () => 1);
    await replicas.pass(26_000);
    expect(await result).toMatchObject({ error });
  });

  test("to record a success makes the call fail, and the next call records it", async () => {
    const { replicas, name } = setUp("12:00");
    replicas.intercept = ({ url }) =>
      url.endsWith("/finish") ? problem(503, "no_leader") : undefined;
    const { jobs } = replicas.connect().client;
    const result = jobs.run(name, { rerun: true, tick: 1 }, () => 1);
    await replicas.pass(26_000);
    expect(await result).toMatchObject({ error: { code: "job_unrecorded" } });
    replicas.intercept = () => undefined;
    expect(await jobs.run(name, { rerun: true, tick: 1, waitMs: 0 }, () => 2)).toMatchObject({
      value: { ran: false, run: { outcome: "succeeded" } },
    });
  });

  test.each([
    ["succeeded", "continues", [1]],
    ["succeeded", "stops", [1]],
    ["failed", "continues", []],
  ])("for long learns that a run %s, from a schedule that %s", async (outcome, then, reported) => {
    const { replicas, starts, goTo, admin, name, outcomes } = setUp("11:59", { ttlMs: 60_000 });
    const successes: number[] = [];
    const onRun = ({ attempt }: { attempt: number }) => successes.push(attempt);
    const ada = await replicas.start("ada", { onRun }, () => ({ ok: outcome === "succeeded" }));
    replicas.intercept = ({ url }) =>
      url.endsWith("/finish") ? problem(503, "no_leader") : undefined;
    await goTo("12:00:01");
    await must(admin.locks.break(name));
    await replicas.pass(120_000);
    replicas.intercept = () => undefined;
    await (then === "stops" ? ada.stop() : replicas.pass(20_000));
    expect([starts, await outcomes(), successes]).toEqual([["ada 01T12:00"], [outcome], reported]);
  });

  describe("for lack of permission", () => {
    let api: Awaited<ReturnType<typeof startGuardedApi>>;
    let admin: KeyholdClient;
    beforeAll(async () => {
      api = await startGuardedApi();
      admin = createClient({ endpoints: [api.on.url], token: api.admin });
    });
    afterAll(() => {
      admin.close();
      return api.on.stop();
    });

    test("to read its lock still lets a job run, and make up a tick", async () => {
      const replicas = new Replicas(at("11:59"), { url: api.on.url, name: "blind" });
      const token = await api.principal(
        [{ kind: "lock", prefix: "blind", verbs: ["acquire"] }],
        "blind",
      );
      await (await replicas.start("ada", { token })).stop();
      await replicas.goTo(at("12:10"));
      await replicas.start("bob", { token });
      expect([replicas.starts, replicas.reported()]).toEqual([
        ["bob 01T12:00"],
        ["ada permission_denied", "bob permission_denied"],
      ]);
      const { jobs } = replicas.connect({ token }).client;
      expect(
        await must(jobs.run("blind2", { rerun: true, tick: new Date(5) }, () => {})),
      ).toMatchObject({
        ran: true,
        tick: 5,
      });
    });

    test("is reported, and the job runs once the lock's permissions are granted", async () => {
      const replicas = new Replicas(at("11:59"), { url: api.on.url, name: "guarded" });
      await replicas.start("ada", { token: await api.principal([], "runner") });
      await replicas.goTo(at("12:00:30"));
      expect(replicas.starts).toEqual([]);
      expect(replicas.reported()).toEqual(["ada permission_denied", "ada permission_denied"]);
      const grant = { kind: "lock", prefix: "guarded", verbs: ["acquire", "read"] } as const;
      await must(admin.identity.putRole("runner", [grant]));
      await replicas.pass(5_000);
      expect([replicas.starts, replicas.reported()]).toEqual([["ada 01T12:00"], []]);
    });
  });
});

describe("a one-shot call", { timeout: 60_000 }, () => {
  const tickOf: JobFunction<string> = (_, { tick }) => new Date(tick).toISOString().slice(11, 19);

  test.each([
    [{ cron: "0 * * * *" }, "11:59:10", "12:00:00"],
    [{ cron: "0 * * * *" }, "12:04:59", "12:00:00"],
    [{ cron: "* * * * *" }, "12:00:40", "12:00:00"],
    [{ cron: "* * * * *" }, "12:00:50", "12:01:00"],
    [{ cron: "0 13 * * *", timeZone: "Europe/Berlin" }, "12:00:03", "12:00:00"],
    [{ everyMs: 1_800_000 }, "12:29:30", "12:30:00"],
  ])("with %o at %s runs the tick of %s, once", async (options, time, value) => {
    const { replicas, name } = setUp(time);
    const call = () =>
      must(replicas.connect().client.jobs.run(name, { rerun: true, ...options }, tickOf));
    expect(await call()).toMatchObject({ ran: true, attempt: 1, value });
    expect(await call()).toMatchObject({ ran: false, run: { outcome: "succeeded" } });
  });

  test("succeeds only while another host has its tick", async () => {
    const { admin, name } = setUp("12:00");
    const call = async (tick: number, options = {}) => {
      const result = await admin.jobs.run(name, { rerun: true, tick, ...options }, () => {});
      return result.ok ? result.value.ran : result.error.code;
    };
    const [started, { open, opened }] = [gate(), gate()];
    const cause = new Error("no database");
    const first = connect().jobs.run(name, { rerun: true, tick: 5 }, async () => {
      started.open();
      await opened;
      throw cause;
    });
    await started.opened;
    expect([await call(5, { waitMs: 0 }), await call(6, { waitMs: 0 }), await call(4)]).toEqual([
      false,
      "job_blocked",
      "tick_behind",
    ]);
    open();
    expect(await first).toMatchObject({ error: { code: "job_failed", cause, tick: 5 } });
    expect(await admin.jobs.run(name, { rerun: true, tick: 5 }, () => {})).toMatchObject({
      error: { code: "job_failed", detail: expect.stringContaining('"no database"') },
    });
  });

  test("waits for a runner that has crashed, even beyond its own TTL, and takes over", async () => {
    const { replicas, admin, name } = setUp("12:00");
    const dead = replicas.connect();
    void dead.client.jobs.run(name, { rerun: true, tick: 1, ttlMs: 600_000 }, hang);
    await replicas.settle();
    dead.crash();
    let startCalls = 0;
    replicas.intercept = ({ url }) => {
      if (url.endsWith("/start")) startCalls++;
    };
    const restarted = replicas.connect().client.jobs.run(name, { rerun: true, tick: 1 }, () => {});
    await replicas.pass(40_000);
    await must(admin.locks.break(name));
    await replicas.pass(5_000);
    expect([await restarted, startCalls]).toMatchObject([{ value: { ran: true, attempt: 2 } }, 2]);
  });

  test("stops waiting for a second attempt when the first records its success late", async () => {
    const { replicas, admin, name, post } = setUp("12:00");
    const start = { tick: 1, ttlMs: 600_000, attemptsMax: 3 };
    const { fence } = await post("start", start);
    await must(admin.locks.break(name));
    await post("start", start);
    const { jobs } = replicas.connect().client;
    const calls = [1, 2].map((tick) =>
      jobs.run(name, { rerun: true, tick, waitMs: 500 }, () => {}),
    );
    await replicas.pass(200);
    await post("finish", { fence, outcome: "succeeded" });
    await replicas.pass(400);
    expect(await Promise.all(calls)).toMatchObject([
      { value: { ran: false, run: { attempt: 1, outcome: "succeeded" } } },
      { error: { code: "job_blocked" } },
    ]);
  });

  test.each([
    [1, ["a", "b"], false],
    [1, ["a", "a"], true],
    [0, ["a", "b"], true],
  ])("that sees a rise of %i ms and the versions %j takes over: %s", async (riseMs, seen, ran) => {
    const { replicas, admin, name } = setUp("12:00");
    const { client } = replicas.connect();
    void replicas.connect().client.jobs.run(name, { rerun: true, tick: 1, ttlMs: 600_000 }, hang);
    await replicas.settle();
    let checks = 0;
    replicas.intercept = ({ url }) => {
      if (!url.includes("/verify")) return undefined;
      const step = Math.min(checks++, 1);
      return Response.json({ remainingMs: 590_000 + step * riseMs, leaseVersion: seen[step] });
    };
    const second = client.jobs.run(name, { rerun: true, tick: 1 }, () => {});
    await replicas.pass(18_000);
    await must(admin.locks.break(name));
    await replicas.pass(5_000);
    expect(await second).toMatchObject({ value: { ran } });
  });

  test.each([
    [0, 1_000, { value: { ran: true } }],
    [60_000, 4_000, { value: { ran: true } }],
    [0, 4_000, { error: { code: "job_blocked" } }],
  ])(
    "with waitMs %i, whose lock a client holds for %i ms, gets %j",
    async (waitMs, heldMs, expected) => {
      const { replicas, admin, name } = setUp("12:00");
      const hold = await must(admin.locks.acquire(name, { ttlMs: 600_000 }));
      const result = replicas
        .connect()
        .client.jobs.run(name, { rerun: true, tick: 1, waitMs }, () => {});
      await replicas.pass(heldMs);
      await hold.release();
      await replicas.pass(1_000);
      expect(await result).toMatchObject(expected);
    },
  );

  test.each([
    [{ tick: -1 }, /tick/],
    [{ tick: 1.5 }, /tick/],
    [{ everyMs: 0 }, /everyMs/],
    [{ everyMs: 1.5 }, /everyMs/],
    [{ tick: 1, everyMs: 1 }, /exactly one/],
    [{ tick: 1, timeZone: "UTC" }, /timeZone/],
    [{ tick: 1, waitMs: -1 }, /waitMs/],
  ])("with %j is a TypeError", async (options, message) => {
    await expect(connect().jobs.run("bad", { rerun: true, ...options }, () => {})).rejects.toThrow(
      message,
    );
  });

  test("warns of missed ticks, and of an earlier tick that fails again", async () => {
    const { replicas, admin, name, goTo } = setUp("12:00");
    const call = () =>
      replicas
        .connect()
        .client.jobs.run(name, { rerun: true, cron: "@hourly" }, () =>
          Promise.reject(new Error("down")),
        );
    expect((await call()).error.code).toBe("job_failed");
    await must(admin.jobs.retry(name));
    await goTo("15:00");
    expect((await call()).error.code).toBe("job_failed");
    expect(replicas.warnings).toEqual([
      expect.stringMatching(/T12:00.* failed: down\n {2}Error: down\n +at /),
      expect.stringMatching(/no host ran: 2$/),
    ]);
  });

  test("leaves its tick to a runner that renews its lock", async () => {
    const { replicas, name } = setUp("12:00");
    const { jobs } = replicas.connect().client;
    void jobs.run(name, { rerun: true, tick: 1, ttlMs: 600_000 }, hang);
    await replicas.settle();
    const remainingMs = [590_000, 580_000, 599_000];
    let startCalls = 0;
    replicas.intercept = ({ url }) => {
      if (url.endsWith("/start")) startCalls++;
      if (!url.includes("/verify")) return undefined;
      const left = remainingMs.shift();
      return Response.json({ remainingMs: left, leaseVersion: left === 599_000 ? "b" : "a" });
    };
    const second = jobs.run(name, { rerun: true, tick: 1 }, () => {});
    await replicas.pass(17_001);
    expect(await second).toMatchObject({ value: { ran: false, run: { outcome: "running" } } });
    expect([remainingMs, startCalls]).toEqual([[], 1]);
  });

  test("fails if its job returns a rejected write inside another result", async () => {
    const { admin, name } = setUp("12:00");
    const put = () => admin.config.put(name, 1, { expect: { revision: 1 } });
    const using = (lock: string, work: () => unknown) =>
      admin.locks.using(`${name}/${lock}`, { ttlMs: 600_000 }, work);
    const cycle: unknown[] = [];
    cycle.push(cycle);
    const jobs: (() => unknown)[] = [
      () => using("a", put),
      () => using("a", () => using("b", put)),
      () => admin.elections.lead(`${name}/c`, { ttlMs: 600_000 }, put),
      () => Promise.all([1, using("a", put)]),
      () => using("a", () => admin.config.put(name, { ok: false })),
      () => admin.config.get(name),
      () => [{ host: "a", ok: false }, cycle],
    ];
    const ends: string[] = [];
    for (const [tick, job] of jobs.entries()) {
      const result = await admin.jobs.run(name, { rerun: true, tick }, job);
      ends.push(result.ok ? "ok" : result.error.code);
    }
    expect(ends).toEqual([...Array(4).fill("job_failed"), "ok", "ok", "ok"]);
  });

  test.each([
    ["0 9-17 * * *", "17:03", "ok"],
    ["0 9-17 * * *", "19:00", "tick_taken"],
    ["0 9-17 * * *", "08:58", "tick_taken"],
    ["@every 1h", "17:30", "ok"],
  ])("for %s at %s runs the latest tick, and a second one ends as %s", async (cron, time, end) => {
    const { replicas, name } = setUp(time);
    const call = () => replicas.connect().client.jobs.run(name, { rerun: true, cron }, () => {});
    expect(await must(call())).toMatchObject({ ran: true });
    expect((await call()).error?.code ?? "ok").toBe(end);
    expect(replicas.warnings).toEqual(end === "ok" ? [] : [expect.stringContaining("ran late")]);
  });

  test("leaves no error span if it is the job's first, or finds its tick taken", async () => {
    const { name } = setUp("12:00");
    const statuses: unknown[] = [];
    const span = {
      setAttribute() {},
      end() {},
      setStatus: (status: unknown) => statuses.push(status),
    };
    const { jobs } = connect({ hooks: traced({ startSpan: () => span } as never) });
    for (const ran of [true, false])
      expect(await must(jobs.run(name, { rerun: true, tick: 1 }, () => {}))).toMatchObject({ ran });
    expect(statuses).toEqual([]);
  });

  test("warns when it passes over an interrupted tick", async () => {
    const { replicas, admin, name } = setUp("12:00");
    const { jobs } = replicas.connect().client;
    const broken = await jobs.run(name, { rerun: false, tick: 5 }, async (hold) => {
      await admin.locks.break(name);
      await hold.verify();
    });
    expect(broken).toMatchObject({ error: { code: "job_interrupted" } });
    expect(await must(jobs.run(name, { rerun: true, tick: 6 }, () => {}))).toMatchObject({
      ran: true,
    });
    expect(replicas.warnings).toEqual([expect.stringMatching(/^tick 5 .* was interrupted/)]);
  });

  test("without catchUp fails if it is late for a tick that no host ran", async () => {
    const { replicas, name } = setUp("12:02");
    const { jobs } = replicas.connect().client;
    const call = (catchUp: boolean) =>
      jobs.run(name, { rerun: true, cron: "@hourly", catchUp }, () => {});
    expect([await call(false), await call(true), await call(false)]).toMatchObject([
      { error: { code: "job_missed" } },
      { value: { ran: true } },
      { value: { ran: false } },
    ]);
  });

  test.each([
    [true, { value: { ran: true, attempt: 2 } }],
    [false, { error: { code: "job_interrupted" } }],
  ])("that waits with rerun %s for a run that is handed over gets %o", async (rerun, expected) => {
    const { replicas, name } = setUp("12:00");
    const stop = new AbortController();
    const { jobs } = replicas.connect().client;
    const first = jobs.run(name, { rerun: true, tick: 1, signal: stop.signal }, untilAborted);
    await replicas.pass(100);
    const second = jobs.run(name, { tick: 1, waitMs: 60_000, rerun }, () => {});
    await replicas.pass(1_000);
    stop.abort();
    await replicas.pass(1_000);
    expect([await first, await second]).toMatchObject([
      { error: { code: "job_interrupted" } },
      expected,
    ]);
  });

  test("runs an earlier tick first if its retry was requested", async () => {
    const { admin, name, outcomes } = setUp("12:00");
    await admin.jobs.run(name, { rerun: true, tick: 1 }, () =>
      Promise.reject(new Error("no database")),
    );
    await must(admin.jobs.retry(name, { tick: 1 }));
    const ticks: number[] = [];
    await must(admin.jobs.run(name, { rerun: true, tick: 2 }, (_, { tick }) => ticks.push(tick)));
    expect(ticks).toEqual([1, 2]);
    expect(await outcomes()).toEqual(["failed", "succeeded", "succeeded"]);
  });
});

test("a schedule skips the tick that `locks.once` has finished, and names its key", async () => {
  const { replicas, starts, goTo, admin, name } = setUp("11:29", { cron: "30 * * * *" });
  await replicas.start("new", { skewMs: -5_000 });
  await goTo("11:30:01");
  // It counts periods from 1970, so its tick is the full hour.
  const [tick, startedAt] = [Date.parse(at("11:00")), new Date(at("11:30:01"))];
  const run = { tick, attempt: 1, fence: 1, startedAt, endedAt: startedAt, outcome: "succeeded" };
  await must(admin.config.put(`${name}/last-run`, run));
  await goTo("11:30:10");
  await goTo("12:30:10");
  expect([starts, replicas.reported()]).toEqual([["new 01T12:30"], []]);
  expect(replicas.warnings).toEqual([expect.stringContaining(`updates the key ${name}/last-run`)]);
});

test.each([
  [{ cron: "@daily", timezone: "Europe/Berlin" }, /timezone/],
  [{ cron: "@daily", rerun: "false" }, /rerun/],
  [{ cron: "@daily", rerun: undefined }, /needs rerun: true, rerun: false or retry/],
  [{ cron: "@daily", rerun: false, retry: { attempts: 2 } }, /excludes rerun: false/],
  [{ cron: "@daily", retry: 3 }, /retry/],
  [{ cron: "@daily", retry: { attempts: 1 } }, /includes the first/],
  [{ cron: "@daily", retry: { attempts: 2, delay: 5 } }, /delay/],
  [{ cron: "@daily", retry: { attempts: 2, delayMs: -1 } }, /delayMs/],
  [{ cron: "@daily", ttlMs: 15 }, /ttlMs/],
  [{ cron: "@daily", timeLimitMs: 0 }, /timeLimitMs/],
  [{ cron: "0 @every 1h" }, /invalid cron/],
  [{ cron: "@daily", graceMs: -1 }, /graceMs/],
  [{ cron: "daily" }, /invalid cron expression "daily"/],
  [{}, /cron/],
  ["@daily", /options/],
])("the options %j are a TypeError in both forms", async (given, message) => {
  const options = typeof given === "string" ? given : { rerun: true, ...given };
  const { jobs } = connect();
  expect(() => jobs.schedule("bad", options as never, () => {})).toThrow(message);
  await expect(jobs.run("bad", options as never, () => {})).rejects.toThrow(message);
});

const notFound = () =>
  Response.json(
    {
      type: "urn:keyhold:problem:not_found",
      title: "",
      status: 404,
      code: "not_found",
      detail: "",
    },
    { status: 404, headers: { "content-type": "application/problem+json" } },
  );
const failStarts = ({ url }) => (url.endsWith("/start") ? notFound() : undefined);

/** Makes the replicas read the job's present record from now on. */
async function freezeRecord({ replicas, name }) {
  const path = `/v1/jobs/${name}`;
  const record = await (await fetch(new URL(path, connect.endpoints()[0]))).json();
  replicas.intercept = ({ method, url }) =>
    method === "GET" && url.includes(path) ? Response.json(record) : undefined;
}

test("a run that fails between a caller's read and its start is reported as failed", async () => {
  const { replicas, name } = setUp("12:00");
  await connect({ environment: { owner: () => undefined } }).jobs.run(
    name,
    { rerun: true, tick: 1 },
    async () => {
      await freezeRecord({ replicas, name });
      throw new Error("no database");
    },
  );
  const { error } = await replicas
    .connect()
    .client.jobs.run(name, { rerun: true, tick: 1 }, () => {});
  expect(error?.code).toBe("job_failed");
  expect(error.detail).toContain("failed, and runs again");
});

test("a job does not start after a failed read of its record", async () => {
  const { replicas, name } = setUp("12:00");
  replicas.intercept = ({ method }) => (method === "GET" ? notFound() : undefined);
  expect(
    await replicas.connect().client.jobs.run(name, { rerun: true, tick: 1 }, () => {}),
  ).toMatchObject({
    error: { code: "not_found" },
  });
});

test("a missed tick of a replaced expression survives failed starts and a restart", async () => {
  const { replicas, starts, goTo } = setUp("02:59");
  await (await replicas.start("old", { cron: "0 3 * * *" })).stop();
  await goTo("03:01");
  replicas.intercept = failStarts;
  await (await replicas.start("ada", { cron: "0 2 * * *" })).stop();
  replicas.intercept = () => undefined;
  await replicas.start("bob", { cron: "0 2 * * *" });
  expect(starts).toEqual(["bob 01T03:00"]);
});

test("a schedule tries a tick again after its start has failed", async () => {
  const { replicas, starts } = setUp("11:59:59");
  replicas.intercept = failStarts;
  await replicas.start("ada");
  await replicas.pass(2_000);
  replicas.intercept = () => undefined;
  await replicas.pass(10_000);
  expect(starts).toEqual(["ada 01T12:00"]);
});

test("a tick does not overtake a run that is handed over just after the read", async () => {
  const { replicas, name, starts, goTo } = setUp("11:59:59");
  const stop = new AbortController();
  await replicas.start("ada", { signal: stop.signal }, untilAborted);
  await goTo("12:00:01");
  await freezeRecord({ replicas, name });
  stop.abort();
  await replicas.pass(100);
  await goTo("12:59:59");
  await replicas.start("bob");
  await goTo("13:00:01");
  replicas.intercept = () => undefined;
  await replicas.pass(10_000);
  expect(starts).toEqual(["ada 01T12:00", "bob 01T12:00 #2", "bob 01T13:00"]);
});
