// Releases that fail, and the errors of an outage, against scripted nodes in virtual time.
import { describe, expect, test } from "vitest";
import { Cleanups } from "../../../openapi/client/base/cleanups.ts";
import { unwrap } from "../../../openapi/client/index.ts";
import { ManualClock } from "./manual-clock.ts";
import { startSocketNodes } from "./socket-nodes.ts";

const terms = { ttlMs: 15_000 };

function start() {
  const world = startSocketNodes({ a: {} });
  const releases = () => world.calls.filter(({ operation }) => /release/i.test(operation)).length;
  /** Runs work under a lock, and makes the node reject everything from its end on. */
  const use = (code: string) =>
    world.finish(
      world.client.locks.using("x", terms, () => {
        world.nodes.a.rejects = code;
      }),
    );
  return { ...world, releases, use };
}

describe("a release that fails", () => {
  test("continues in the background until it is done, and warns once", async () => {
    const { use, pass, nodes, releases, warnings } = start();
    expect((await use("no_leader")).ok).toBe(true);
    const before = releases();
    await pass(30_000);
    nodes.a.rejects = undefined;
    await pass(2_000);
    const done = releases();
    await pass(10_000);
    expect([done > before, releases()]).toEqual([true, done]);
    expect(warnings).toEqual([
      'The client could not release the lock "x" yet, and keeps trying: no_leader',
    ]);
  });

  test("is waited for by a shutdown", async () => {
    const { use, client, clock, finish, nodes, warnings } = start();
    await use("no_leader");
    const beganMs = clock.monotonicMs();
    clock.setTimer(8_000, () => Object.assign(nodes.a, { rejects: undefined }));
    await finish(client.shutdown({ timeoutMs: 60_000 }));
    expect(clock.monotonicMs() - beganMs).toBeGreaterThanOrEqual(8_000);
    expect(clock.monotonicMs() - beganMs).toBeLessThan(11_000);
    expect(warnings).toHaveLength(1);
  });

  test("is given up with a warning when the client closes, and leaves no timer", async () => {
    const { use, client, clock, pass, warnings } = start();
    await use("no_leader");
    client.close();
    await pass(2_100);
    expect(warnings[1]).toMatch(/release the lock "x", and has given up: it was closed.*no_leader/);
    expect(clock.dueInMs()).toEqual([]);
  });

  test.each([
    ["permission_denied", [expect.stringMatching(/has given up: permission_denied/)]],
    ["not_holder", []],
  ])("with %s is not retried", async (code, expected) => {
    const { use, pass, releases, warnings } = start();
    await use(code);
    await pass(5_000);
    expect([releases(), warnings]).toEqual([1, expected]);
  });

  test("warns again of another cause, and of a later outage", async () => {
    const { use, pass, nodes, warnings } = start();
    for (const [first, then] of [
      ["no_leader", "permission_denied"],
      ["no_leader", "quota_exceeded"],
    ]) {
      nodes.a.rejects = undefined;
      await use(first);
      nodes.a.rejects = then;
      await pass(3_000);
    }
    expect(warnings.map((text) => text.split(", and ")[1])).toEqual([
      "keeps trying: no_leader",
      "has given up: permission_denied",
      "keeps trying: no_leader",
      "has given up: quota_exceeded",
    ]);
  });

  test("because its caller has aborted it still happens, without a warning", async () => {
    const { client, finish, pass, releases, warnings } = start();
    const hold = await unwrap(finish(client.locks.acquire("x", terms)));
    expect((await hold.release({ signal: AbortSignal.abort() })).error.code).toBe("aborted");
    await pass(200);
    expect([releases(), warnings]).toEqual([1, []]);
  });
});

describe("the last failure is named by", () => {
  test.each([
    ["a read", (client, signal) => client.config.get("k", { signal })],
    ["a write", (client, signal) => client.config.put("k", 1, { signal })],
    ["an acquire", (client, signal) => client.locks.acquire("x", { ...terms, signal })],
    [
      "a set of locks",
      (client, signal) => client.locks.acquireAll(["x", "y"], { ...terms, signal }),
    ],
    ["a candidate", (client, signal) => client.elections.lead("x", { ...terms, signal }, () => {})],
    ["a job", (client, signal) => client.jobs.run("x", { tick: 1, signal, rerun: true }, () => {})],
    [
      "a member",
      (client, signal) => client.groups.join("x", { ...terms, member: "m", signal }, () => {}),
    ],
    ["a barrier", (client, signal) => client.barriers.arrive("x", { parties: 2, signal })],
    ["an update", (client, signal) => client.config.update("k", () => 1, { signal })],
    [
      "a resumed hold",
      (client, signal) =>
        client.locks.resume(
          { name: "x", fence: 7, storeId: "s1", leaseId: "l1", ...terms },
          { signal },
        ),
    ],
    ["a live config", (client, signal) => client.config.live("").ready({ signal })],
  ])("%s that its signal ends in an outage", async (_, call) => {
    const { client, clock, finish, nodes } = start();
    const caller = new AbortController();
    nodes.a.rejects = "no_leader";
    clock.setTimer(2_000, () => caller.abort());
    expect((await finish(call(client, caller.signal))).error).toMatchObject({
      code: "aborted",
      detail: expect.stringMatching(/last error: no_leader$/),
    });
  });

  test("a call that `AbortSignal.timeout` ends while its node is silent", async () => {
    const { client, clock, finish, pause } = start();
    const caller = new AbortController();
    pause(1e9);
    clock.setTimer(2_000, () => caller.abort(new DOMException("timed out", "TimeoutError")));
    const { error } = await finish(client.config.get("k", { signal: caller.signal }));
    expect(error.detail).toMatch(
      /^aborted; last error: http:\/\/a had not responded after \d+ ms$/,
    );
  });

  test.each(["unauthenticated", "no_leader"])(
    "a lock that is lost to %s, which keeps the result of the work",
    async (code) => {
      const { client, finish, nodes } = start();
      const used = client.locks.using("x", terms, async ({ signal }) => {
        nodes.a.rejects = code;
        await new Promise((lost) => signal.addEventListener("abort", lost));
        return "paid";
      });
      expect((await finish(used)).error).toMatchObject({
        code: "lock_lost",
        reason: "expired",
        detail: `no lease renewal was acknowledged in time; last error: ${code}`,
        result: "paid",
      });
    },
  );
});

test("a lost lock has no result if the work was interrupted", async () => {
  const { client, finish, nodes } = start();
  const used = client.locks.using("x", terms, ({ signal }) => {
    nodes.a.rejects = "no_leader";
    return new Promise((_, reject) =>
      signal.addEventListener("abort", () => reject(signal.reason)),
    );
  });
  const { error } = await finish(used);
  expect([error.code, "result" in error]).toEqual(["lock_lost", false]);
});

test("a cleanup that keeps failing lets another finish, and does not warn again after it", async () => {
  const [clock, warnings, attempts] = [new ManualClock(), [], []];
  const environment = { clock, warn: (text) => warnings.push(text) };
  const cleanups = new Cleanups({
    settings: { environment, requestTimeoutMs: 1_000, retry: { delayMsMax: 100 } },
    stopped: new AbortController().signal,
    track() {},
  });
  for (const what of ["fail", "finish"])
    cleanups.start({
      what,
      async attempt() {
        attempts.push(what);
        return what === "fail" ? { code: "no_leader", detail: "" } : undefined;
      },
    });
  await clock.run(150);
  expect([attempts, warnings.length]).toEqual([["fail", "finish", "fail"], 1]);
});

test("while cleanups fail, 1,000 speculative ones are kept, and a release still is", async () => {
  const [clock, warnings, done] = [new ManualClock(), [], []];
  const environment = { clock, warn: (text) => warnings.push(text) };
  const cleanups = new Cleanups({
    settings: { environment, requestTimeoutMs: 1_000, retry: { delayMsMax: 100 } },
    stopped: new AbortController().signal,
    track() {},
  });
  let isDown = true;
  const start = (what: string, count: number) => {
    const attempt = async () => (isDown ? { code: "no_leader", detail: "" } : void done.push(what));
    for (let n = 0; n < count; n++)
      cleanups.start({ what, attempt, isSpeculative: what !== "release" });
  };
  const countOf = (what: string) => done.filter((one) => one === what).length;

  start("early", 1);
  await clock.run(50);
  start("during", 1_500);
  start("release", 1);
  isDown = false;
  await clock.run(1_000);
  start("after", 1_500);
  await clock.run(1_000);
  expect(["early", "during", "release", "after"].map(countOf)).toEqual([1, 999, 1, 1_500]);
  expect(warnings[1]).toMatch(/has given up: 1000 other cleanups/);
});
