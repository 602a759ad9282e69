import { expect, test } from "vitest";
import { callsOf, outcomeOf } from "../../../kit/api/calls.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";

/** Each test uses its own jobs. */
export function describeJobs(api: () => TestApi): void {
  const { get, post, remove } = callsOf(api);
  const start = (name: string, tick: number, more = {}) =>
    post(`jobs/${name}/start`, { tick, ttlMs: 60_000, ...more });
  const put = (name: string, schedule: object) =>
    send(api(), "PUT", `/v1/jobs/${name}`, { body: { schedule } });
  const daily = { cron: "0 3 * * *", timeZone: "UTC", nextTick: 1000 };

  test("a job is started, fails, is retried and is removed", async () => {
    const started = await start("life/a", 5, { owner: "w1", timeLimitMs: 9000 });
    expect(started.body).toMatchObject({ name: "life/a", tick: 5, attempt: 1, legacyKey: null });
    const { fence } = started.body;
    expect(await outcomeOf(post("locks/life/a/verify", { fence }))).toBe(200);
    expect((await start("life/a", 5)).body).toMatchObject({
      status: 409,
      code: "tick_taken",
      tick: 5,
      run: { owner: "w1", outcome: "running", endedAt: null, timeLimitMs: 9000 },
    });
    expect(await outcomeOf(start("life/a", 4))).toBe("tick_behind");
    expect(await outcomeOf(start("life/a", 6))).toBe("job_blocked");
    expect(await outcomeOf(remove("jobs/life/a"))).toBe("job_blocked");
    expect(await outcomeOf(post("jobs/life/a/retry"))).toBe("run_conflict");

    const finish = (outcome: string, more = {}) =>
      outcomeOf(post("jobs/life/a/finish", { fence, outcome, ...more }));
    expect(await finish("failed", { fence: 1e9 })).toBe("run_not_found");
    expect(await finish("failed", { error: "boom" })).toBe(200);
    expect(await finish("succeeded")).toBe("run_conflict");
    expect(await outcomeOf(post("jobs/life/a/retry", { tick: 4 }))).toBe("run_not_found");
    expect((await post("jobs/life/a/retry")).body).toEqual({ name: "life/a", tick: 5 });
    expect((await get("jobs/life/a")).body).toMatchObject({
      health: "failing",
      retry: { tick: 5 },
      runs: [{ outcome: "failed", error: "boom" }],
    });

    const again = await start("life/a", 5);
    await post("jobs/life/a/finish", { fence: again.body["fence"], outcome: "succeeded" });
    expect((await get("jobs?prefix=life/")).body["items"]).toMatchObject([
      { name: "life/a", health: "ok", retry: null, runs: [{ attempt: 2 }] },
    ]);
    expect(await outcomeOf(remove("jobs/life/a"))).toBe(200);
    expect(await finish("failed")).toBe("job_not_found");
    for (const call of [get("jobs/life/a"), remove("jobs/life/a"), post("jobs/life/a/retry")])
      expect(await outcomeOf(call)).toBe("job_not_found");
  });

  test("a start's terms make the job request attempts, and ten requests fill its queue", async () => {
    const act = (action: string, body: object) => post(`jobs/queue/a/${action}`, body);
    const fail = async (tick: number, terms = {}) => {
      const { fence } = (await act("start", { tick, ttlMs: 60_000, ...terms })).body;
      return (await act("finish", { fence, outcome: "failed" })).body;
    };
    for (let tick = 1; tick <= 10; tick++) {
      await fail(tick);
      await act("retry", { tick });
    }
    const retry = { attempts: 2, delayMs: 60_000 };
    expect(await fail(11, { retry })).toMatchObject({ retryInMs: 60_000 });
    const { requests } = (await get("jobs/queue/a")).body;
    expect(requests.map(({ kind }) => kind)).toEqual([...Array(10).fill("retry"), "automatic"]);
    expect(await outcomeOf(act("trigger", {}))).toBe("limit_reached");
    expect((await fail(12)).retryInMs).toBeUndefined();
    expect(await outcomeOf(act("retry", {}))).toBe("limit_reached");
    const both = { tick: 13, ttlMs: 60_000, retry, rerun: true };
    expect(await outcomeOf(act("start", both))).toBe("invalid_request");
  });

  test("a job is paused, triggered, cancelled and resumed", async () => {
    const control = (action: string, body = {}) => post(`jobs/stop/a/${action}`, body);
    for (const action of ["pause", "resume", "trigger", "cancel"]) {
      expect(await outcomeOf(control(action))).toBe("job_not_found");
      expect(await outcomeOf(control(action, { reason: "é".repeat(513) }))).toBe("invalid_request");
    }
    const { fence } = (await start("stop/a", 5)).body;
    const { paused } = (await control("pause", { reason: "" })).body;
    expect(paused).toMatchObject({ by: "a client at 127.0.0.1", reason: null });
    expect((await get("jobs?prefix=stop/")).body["items"]).toMatchObject([{ paused }]);
    expect((await send(api(), "GET", "/metrics")).text).toMatch(/^keyhold_jobs_paused [1-9]/m);
    expect((await start("stop/a", 6)).body).toMatchObject({
      code: "tick_taken",
      skipped: "paused",
      run: null,
    });

    expect((await control("cancel", { by: "ann", reason: "bad rows" })).body).toMatchObject({
      run: { tick: 5, outcome: "failed", cancelled: true },
      withdrawn: [],
    });
    expect((await post("locks/stop/a/verify", { fence })).body["broken"]).toMatchObject({
      by: "ann",
      reason: "the run was cancelled: bad rows",
      cancellation: { reason: "bad rows" },
    });
    expect(await outcomeOf(control("cancel"))).toBe("run_not_found");
    expect((await remove("jobs/stop/a")).body).toMatchObject({ code: "job_blocked", paused: true });

    const { tick } = (await control("trigger", { by: "bob", reason: "again" })).body;
    expect((await get("jobs/stop/a")).body["retry"]).toMatchObject({
      tick,
      by: "bob",
      reason: "again",
      triggered: true,
    });
    expect(await outcomeOf(control("cancel", { tick: 5 }))).toBe("run_not_found");
    expect((await start("stop/a", tick)).body).toMatchObject({
      code: "job_blocked",
      detail: expect.stringContaining("has not stopped yet"),
    });
    await control("finish", { fence, outcome: "interrupted" });
    expect((await start("stop/a", tick)).body).toMatchObject({ tick, triggered: true });
    expect((await control("resume")).body).toEqual({ name: "stop/a", changed: true });
    const { body } = await get("jobs/stop/a");
    expect(body).not.toHaveProperty("paused");
    const [{ to }] = body["skipped"];
    expect((await start("stop/a", to === tick ? to - 1 : to)).body["skipped"]).toBe("wasPaused");
  });

  test("a long error is stored, cut between characters", async () => {
    const { fence } = (await start("long", 1)).body;
    await post("jobs/long/finish", { fence, outcome: "failed", error: `x${"é".repeat(999)}` });
    expect((await get("jobs/long")).body["runs"]).toMatchObject([{ error: `x${"é".repeat(255)}` }]);
  });

  test("a stored error has no credentials, even if it is cut inside them", async () => {
    const { fence } = (await start("masked", 1)).body;
    const error = `postgres://app:one@db/shop, https://app:${"two".repeat(200)}@api/x`;
    await post("jobs/masked/finish", { fence, outcome: "failed", error });
    expect((await get("jobs/masked")).body["runs"]).toMatchObject([
      { error: "postgres://***@db/shop, https://***@api/x" },
    ]);
  });

  test("a job may have the name of an action", async () => {
    expect((await put("named/start", daily)).body["name"]).toBe("named/start");
    expect((await get("jobs/named/start")).body["schedule"]).toEqual(daily);
    expect((await remove("jobs/named/start")).body["name"]).toBe("named/start");
  });

  test("a schedule that cannot be stored, or whose next tick is not later, is invalid", async () => {
    for (const call of [
      put("bad", { ...daily, cron: "0 3\n" }),
      put("bad", { ...daily, timeZone: "" }),
      put("bad", { ...daily, nextTick: 2 ** 52 }),
      start("bad", 1000, { schedule: daily }),
    ])
      expect(await outcomeOf(call)).toBe("invalid_request");
  });

  test("the list and the metric cover more jobs than a page holds", async () => {
    const overdue = async () =>
      Number(
        /^keyhold_jobs\{health="overdue"\} (\d+)$/m.exec(
          (await send(api(), "GET", "/metrics")).text,
        )?.[1],
      );
    const before = await overdue();
    for (let i = 100; i <= 200; i++) await put(`many/${i}`, daily);
    expect((await overdue()) - before).toBe(101);
    const { items, cursor } = (await get("jobs?prefix=many/&limit=1000")).body;
    expect(items).toHaveLength(100);
    expect((await get(`jobs?prefix=many/&cursor=${cursor}`)).body).toMatchObject({
      items: [{ name: "many/200", health: "overdue" }],
      cursor: null,
    });
  });
}
