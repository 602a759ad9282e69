import { describe, expect, test } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import type { KeyholdClient, OnceOptions } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import { Replicas } from "./job-replicas.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 60_000;
const hourMs = 3_600_000;
const noon = Date.parse("2026-03-01T12:00:00Z");

function clientAt(wallTimeMs: number, warn = (_message: string) => {}): KeyholdClient {
  const clock = { ...hostEnvironment.clock, wallTimeMs: () => wallTimeMs };
  return connect({ environment: { clock, warn } });
}

/** Starts a job that runs until the test lets it go on. */
async function startJob(client: KeyholdClient, name: string, options: Partial<OnceOptions>) {
  let finish: (() => void) | undefined;
  const result = client.locks.once(name, { ttlMs, owner: "first", ...options }, async (hold) => {
    await new Promise<void>((resolve) => {
      finish = resolve;
    });
    await hold.verify();
  });
  return { result, finish: await until(() => finish) };
}

test("of concurrent and later calls for one tick, one runs the job and records it", async () => {
  const fences: number[] = [];
  const call = () =>
    must(
      clientAt(noon).locks.once("one", { tick: new Date(noon), ttlMs, owner: "ada" }, (hold) =>
        fences.push(hold.fence),
      ),
    );
  const results = await Promise.all([call(), call(), call()]);
  const last = {
    tick: noon,
    attempt: 1,
    owner: "ada",
    fence: fences[0],
    startedAt: "2026-03-01T12:00:00.000Z",
    endedAt: "2026-03-01T12:00:00.000Z",
    outcome: "succeeded",
  };
  expect(results.filter(({ ran }) => ran)).toEqual([{ ran: true, value: 1, last }]);
  expect(await call()).toEqual({ ran: false, reason: "taken", last });
  expect((await must(connect().config.get("one/last-run"))).value).toEqual(last);
});

test("skewed clocks and early timers run each period once, and never an earlier one", async () => {
  const ticks: number[] = [];
  const warnings: string[] = [];
  for (const offsetMs of [-1, 0, 900, hourMs + 5, hourMs - 60_000, 9 * hourMs, 2 * hourMs])
    await must(
      clientAt(noon + offsetMs, (message) => warnings.push(message)).locks.once(
        "skew",
        { everyMs: hourMs, ttlMs },
        (_, { tick }) => ticks.push((tick - noon) / hourMs),
      ),
    );
  expect(ticks).toEqual([0, 1, 9]);
  expect(warnings).toEqual([expect.stringMatching(/25200000 ms ahead.* delete skew\/last-run$/)]);
});

test("a job that throws has finished its tick, even with rerun", async () => {
  const { locks } = connect();
  const options = { tick: 1, ttlMs, rerun: true };
  const failing = () => Promise.reject(new Error("no database"));
  await expect(locks.once("throws", options, failing)).rejects.toThrow("no database");
  expect(await must(locks.once("throws", options, failing))).toMatchObject({
    ran: false,
    last: { outcome: "failed" },
  });
});

test("the next tick is skipped during a run, unless its caller waits", async () => {
  const client = connect();
  const first = await startJob(connect(), "overlap", { tick: 1 });
  const skipped = await must(client.locks.once("overlap", { tick: 2, ttlMs }, () => 2));
  expect(skipped).toMatchObject({ ran: false, reason: "locked", last: { tick: 1 } });
  const waiting = client.locks.once("overlap", { tick: 2, ttlMs, waitMs: 60_000 }, () => 2);
  first.finish();
  expect(await must(waiting)).toMatchObject({ ran: true, value: 2 });
});

describe("a tick whose runner loses the lock", () => {
  test("is not run again by default", async () => {
    const { locks } = connect();
    const first = await startJob(connect(), "lost", { tick: 1 });
    await must(locks.break("lost"));
    first.finish();
    expect(await first.result).toMatchObject({ ok: false, error: { code: "lock_lost" } });
    expect(await must(locks.once("lost", { tick: 1, ttlMs }, () => 1))).toMatchObject({
      ran: false,
      reason: "taken",
      last: { outcome: "started", endedAt: null },
    });
  });

  test.each([
    ["its signal's reason", (hold) => hold.signal.reason, { error: { code: "lock_lost" } }],
    ["its own error", () => new Error("own"), { message: "own" }],
  ])("is not recorded as failed if it throws %s", async (name, errorOf, expected) => {
    const { locks, config } = connect();
    const result = locks.once(name, { tick: 1, ttlMs }, async (hold) => {
      await must(locks.break(name));
      await hold.verify();
      throw errorOf(hold);
    });
    expect(await result.catch((error) => error)).toMatchObject(expected);
    expect((await must(config.get(`${name}/last-run`))).value).toMatchObject({
      outcome: "started",
    });
  });

  test("is run again by one of the callers that wait with rerun", async () => {
    const client = connect();
    const first = await startJob(connect(), "rerun", { tick: 1 });
    const standbys = [connect(), connect()].map(({ locks }) =>
      must(locks.once("rerun", { tick: 1, ttlMs, rerun: true }, (_, { attempt }) => attempt)),
    );
    await until(async () => (await waitersOf(client, "rerun")) === 2);
    await must(client.locks.break("rerun"));
    expect((await Promise.all(standbys)).filter(({ ran }) => ran)).toMatchObject([{ value: 2 }]);
    first.finish();
    await first.result;
  });

  test.each([
    ["is recorded if it finishes unaware", false, { tick: 1, outcome: "succeeded" }],
    ["does not overwrite the record of a later run", true, { tick: 2, outcome: "succeeded" }],
  ])("%s", async (_, isOvertaken, record) => {
    const other = connect();
    const name = `unaware-${isOvertaken}`;
    const warnings: string[] = [];
    const client = clientAt(noon, (message) => warnings.push(message));
    await client.locks.once(name, { tick: 1, ttlMs: 600_000 }, async () => {
      await must(other.locks.break(name));
      if (isOvertaken) await must(other.locks.once(name, { tick: 2, ttlMs }, () => 2));
    });
    expect((await must(other.config.get(`${name}/last-run`))).value).toMatchObject(record);
    expect(warnings).toHaveLength(isOvertaken ? 1 : 0);
  });
});

test("a skipped call warns unless another caller has its tick", async () => {
  const warnings: string[] = [];
  const { locks } = clientAt(noon, (message) => warnings.push(message));
  const call = async (tick: number) => {
    expect(await must(locks.once("told", { tick, ttlMs }, () => 1))).toMatchObject({ ran: false });
    return warnings.splice(0).join();
  };
  const first = await startJob(connect(), "told", { tick: 5 });
  expect(await call(5)).toBe("");
  expect(await call(6)).toMatch(
    /^told is skipped because tick 5, started by first .* still running/,
  );
  expect(await call(4)).toMatch(/the later tick 5 was started.* delete told\/last-run$/);
  await must(locks.break("told"));
  expect(await call(5)).toMatch(/this tick, started by first .* was interrupted$/);
  first.finish();
  await first.result;

  await must(connect().locks.acquire("told", { ttlMs }));
  const replicas = new Replicas("2026-03-01T12:00Z", { url: connect.endpoints()[0], name: "told" });
  const skipped = replicas.connect().client.locks.once("told", { tick: 6, ttlMs }, () => 1);
  await replicas.pass(5_000);
  expect(await must(skipped)).toMatchObject({ ran: false });
  expect(replicas.warnings).toEqual(["told is skipped because another client holds the lock"]);
});

test.each([
  ["lets a run finish", {}, {}, { ok: true }],
  ["interrupts a run if told to", {}, { interrupt: true }, { error: { code: "lock_lost" } }],
  ["interrupts a run that is repeated", { rerun: true }, {}, { error: { code: "lock_lost" } }],
])("shutdown %s", async (name, options, how, expected) => {
  const client = connect();
  let stopped: Promise<void> | undefined;
  const result = await client.locks.once(name, { tick: 1, ttlMs, ...options }, async (hold) => {
    stopped = client.shutdown(how);
    await client.config.put(`written/${name}`, 1, { guard: hold, signal: hold.signal });
  });
  await stopped;
  expect(result).toMatchObject(expected);
  expect((await connect().config.get(`written/${name}`)).ok).toBe(result.ok);
});

test("a key that is not a record is left alone, and the job does not run", async () => {
  const client = connect();
  await must(client.config.put("mine/last-run", "yesterday"));
  const result = await client.locks.once("mine", { tick: 1, ttlMs }, () => expect.unreachable());
  expect(result).toMatchObject({ ok: false, error: { code: "invalid_value" } });
  expect((await must(client.config.get("mine/last-run"))).value).toBe("yesterday");
});

test.each([{}, { tick: 1, everyMs: 1 }, { everyMs: 0 }, { tick: 1.5 }, { tick: new Date("") }])(
  "the schedule %o is a TypeError",
  async (schedule) => {
    const call = connect().locks.once("bad", { ttlMs, ...schedule }, () => 1);
    await expect(call).rejects.toThrow(/^locks.once needs either everyMs/);
  },
);

test("a job that releases its own lock has lost it", async () => {
  const result = await connect().locks.once("released", { tick: 1, ttlMs }, (hold) =>
    hold.release(),
  );
  expect(result.error).toMatchObject({ code: "lock_lost", reason: "notHolder" });
});
