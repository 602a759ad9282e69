import { expect, test } from "vitest";
import { ManualClock } from "./manual-clock.ts";
import { withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
let count = 0;

function run(job, options = {}, warn = (_) => {}) {
  const clock = new ManualClock();
  const client = connect({ environment: { clock, warn } });
  const name = `blocking${++count}`;
  const events = {
    /** Time passes, and no timer fires. */
    block: () => clock.moveWall(60_000),
    /** The same, and then the event loop runs. */
    resume: () => [clock.moveWall(60_000), clock.advance(30_000)],
    pass: (ms) => clock.advance(ms),
    break: () => client.locks.break(name),
  };
  const terms = { tick: 1, ttlMs: 60_000, rerun: false, graceMs: 600_000, ...options };
  return client.jobs.run(name, terms, (hold, context) => job(events, hold, context));
}

test.each([
  ["blocks until it returns", (events, hold, { signal }) => [hold.fence, signal, events.block()]],
  ["continues after a block, and uses neither hold nor signal", (events) => events.resume()],
  ["does not use its lock, which is broken", (events) => events.break()],
])("a job that %s has succeeded", async (_, job) => {
  expect(await run(job)).toMatchObject({ value: { ran: true } });
});

test.each([
  ["its signal", (events, _, { signal }) => [events.resume(), signal]],
  ["its hold's signal", (events, hold) => [events.block(), hold.signal.aborted]],
  ["its fencing token", (events, hold) => [events.resume(), hold.fence]],
])("a job that reads %s after a block was interrupted, and is advised", async (_, job) => {
  expect((await run(job)).error).toMatchObject({
    code: "job_interrupted",
    detail: expect.stringMatching(/event loop.*worker thread.*ttlMs/),
  });
});

test("a job that has succeeded after its lock expired is warned of an overlap", async () => {
  const warnings = [];
  await run(
    () => {},
    {},
    (text) => warnings.push(text),
  );
  await run(
    (events) => events.block(),
    {},
    (text) => warnings.push(text),
  );
  expect(warnings).toEqual([expect.stringMatching(/may have overlapped.*event loop/)]);
});

test("the error of a job whose lock was broken has no advice on the event loop", async () => {
  const { error } = await run((events, hold) => events.break().then(() => hold.fence));
  expect([error.code, error.detail.includes("event loop")]).toEqual(["job_interrupted", false]);
});

test.each([
  [
    "has succeeded if it has no signal",
    (events, hold) => [events.pass(200), hold.fence],
    undefined,
  ],
  [
    "has timed out if it has its signal",
    (events, _, { signal }) => [events.pass(200), signal],
    "job_timed_out",
  ],
])("a job that returns after its time limit %s", async (_, job, code) => {
  expect((await run(job, { timeLimitMs: 100 })).error?.code).toBe(code);
});
