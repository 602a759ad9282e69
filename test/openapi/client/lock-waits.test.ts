// When a waiter asks, when it gives up, and what it leaves behind.
import { describe, expect, test } from "vitest";
import { ContendedLocks } from "../../../openapi/client/locks/contention.ts";
import { problem } from "./fake-node.ts";
import {
  afterSuspend,
  delayed,
  free,
  grant,
  heldBy,
  queued,
  silence,
  success,
  terms,
  waiting,
  withScript,
} from "./lock-script.ts";

const denied = problem(403, "permission_denied");
const keysOf = (requests) => new Set(requests.map(({ headers }) => headers["idempotency-key"]));

describe("an acquire", () => {
  test("sends each of its terms", async () => {
    const { acquire, requests } = withScript();
    const given = { waitMs: 9, owner: "ann", limit: 3, reentryKey: "r", lockDelayMs: 70 };
    expect(await acquire(given)).not.toHaveProperty("fences");
    expect(requests[0].body).toEqual({ ttlMs: 15_000, ...given });
  });

  test.each([-1, 86_400_001])("with a waitMs of %i throws", async (waitMs) => {
    await expect(withScript().acquire({ waitMs })).rejects.toThrow(/waitMs/);
  });

  test("on a silent node ends after its wait and the request timeout", async () => {
    const { locks, finish, nowMs } = withScript({ acquire: [delayed(2_000, queued()), silence] });
    const { error } = await finish(locks.acquire("x", { ...terms, waitMs: 4_000 }));
    expect([error.code, nowMs()]).toEqual(["outcome_unknown", 14_000]);
  });
});

test.each([
  ["acquire", ({ locks }) => locks.acquire("x")],
  ["tryAcquire", ({ locks }) => locks.tryAcquire("x")],
  ["acquireAll", ({ locks }) => locks.acquireAll(["x"])],
  ["using", ({ locks }) => locks.using("x", {}, () => {})],
  ["campaign", ({ elections }) => elections.campaign("x")],
  ["lead", ({ elections }) => elections.lead("x", {}, () => {})],
  ["join", ({ groups }) => groups.join("g", { member: "m" }, () => {})],
])("%s asks for a TTL of 15 s by default", async (_, call) => {
  const { client, finish, requests } = withScript();
  expect([(await finish(call(client))).ok, requests[0].body.ttlMs]).toEqual([true, 15_000]);
});

describe("timeoutMs", () => {
  const timedOut = problem(409, "wait_timeout", { ticket: 5 });

  test.each([
    ["acquire", { timeoutMs: 900 }, 900],
    ["acquire", { timeoutMs: 900, waitMs: 5_000 }, 900],
    ["acquire", { timeoutMs: 900, waitMs: 300 }, 300],
    ["acquire", { timeoutMs: 900, waitMs: 0 }, 0],
    ["tryAcquire", { timeoutMs: 900 }, 0],
    ["campaign", { timeoutMs: 900 }, 900],
  ])("makes %s with %o ask for a wait of %i ms", async (method, options, waitMs) => {
    const { client, finish, requests } = withScript();
    await finish({ ...client.locks, ...client.elections }[method]("x", options));
    expect(requests[0].body.waitMs).toBe(waitMs);
  });

  test.each([
    ["no leader", { acquire: [problem(503, "no_leader")] }, "no_leader"],
    ["a silent node", { acquire: [silence] }, "outcome_unknown"],
    ["a node that falls silent", { acquire: [queued(), silence], x: [silence] }, "outcome_unknown"],
    [
      "a late grant that cannot be renewed",
      { acquire: [afterSuspend(5_000, grant())], keepalive: [silence], release: [silence] },
      "lock_lost",
    ],
  ])("ends the call within half a second, with the error of %s", async (_, script, code) => {
    const { locks, finish, nowMs } = withScript(script);
    const { error } = await finish(locks.acquire("x", { timeoutMs: 2_000 }));
    expect(error.code).toBe(code);
    expect(nowMs()).toBeLessThan(2_500);
  });

  test("that passes before the cluster's verdict is a timeout, and leaves the queue", async () => {
    const { locks, finish, run, sent } = withScript({
      acquire: [queued(), silence, queued()],
      x: [heldBy("ann")],
    });
    const { error } = await finish(locks.acquire("x", { timeoutMs: 2_000 }));
    await run(100);
    expect(error).toMatchObject({
      code: "wait_timeout",
      ticket: 5,
      detail: expect.stringContaining("held by ann"),
    });
    expect(sent("cancel")).toHaveLength(1);
  });

  test("does not limit the work under the lock", async () => {
    const { locks, finish, clock } = withScript();
    const work = (hold) => new Promise((done) => clock.setTimer(30_000, () => done(hold.state)));
    expect(await finish(locks.using("x", { timeoutMs: 100 }, work))).toEqual({
      ok: true,
      value: "held",
    });
  });

  const late = 'The lock "x" was not granted within 900 ms.';

  test.each([
    ["x", { x: [heldBy("ann")] }, `${late} It is held by ann with fence 7.`],
    ["x", { x: [heldBy(null)] }, `${late} It is held by lease l7 with fence 7.`],
    ["x", { x: [denied] }, late],
    ["x", { x: [silence] }, late],
    [
      ["x", "y"],
      { x: [free], y: [heldBy("ann")] },
      'The locks "x", "y" were not granted within 900 ms. "y" is held by ann with fence 7.',
    ],
  ])("names %j and its holder (case %#)", async (names, script, detail) => {
    const { locks, finish } = withScript({ acquire: [timedOut], ...script });
    const { error } = await finish(locks.using(names, { timeoutMs: 900 }, () => {}));
    expect(error).toMatchObject({ code: "wait_timeout", detail });
  });
});

describe("a waiter whose long polls end early", () => {
  test.each([
    ["a quarter of its TTL", { ttlMs: 1_000 }, [0, 0, 50, 150, 350, 600, 850]],
    ["the rest of its wait", { waitMs: 800 }, [0, 0, 50, 150, 350, 750, 800]],
  ])("backs off for at most %s", async (_, options, times) => {
    const { acquire, timesOf } = withScript({ acquire: [...Array(6).fill(queued()), grant()] });
    await acquire({ ...waiting, ...options });
    expect(timesOf("acquire")).toEqual(times);
  });

  test.each([
    [{ waitMs: 2_000 }, 999, 1_049],
    [{ waitMs: 2_000 }, 1_000, 1_000],
    [{ ttlMs: 1_000 }, 249, 299],
    [{ ttlMs: 1_000 }, 250, 250],
  ])("with %o and a poll of %i ms asks again at %i ms", async (options, pollMs, atMs) => {
    const { acquire, timesOf } = withScript({
      acquire: [queued(), delayed(pollMs, queued()), grant()],
    });
    await acquire({ ...waiting, ...options });
    expect(timesOf("acquire")).toEqual([0, 0, atMs]);
  });

  test.each([
    ["gets the lock", grant({ ticket: 5 })],
    ["leaves", problem(409, "wait_cancelled")],
  ])("asks at once when the waiter ahead %s", async (_, outcome) => {
    const { locks, run, timesOf } = withScript({
      acquire: [
        queued(5),
        delayed(20, outcome),
        queued(6),
        queued(7),
        delayed(5, outcome),
        silence,
      ],
    });
    for (let waiter = 0; waiter < 3; waiter++) {
      void locks.acquire("x", waiting);
      await run(1);
    }
    await run(40);
    expect(timesOf("acquire")).toEqual([0, 0, 1, 2, 20, 25]);
  });

  test.each([
    [1, 2, 3],
    [2, 1, 3],
    [3, 2, 1],
  ])("is woken in the order of the tickets, after pauses of %i, %i and %i", (...tickets) => {
    const contended = new ContendedLocks();
    const woken = [];
    for (const ticket of tickets) {
      const wake = () => {
        woken.push(ticket);
        remove();
      };
      const remove = contended.addPaused("x", { ticket, wake });
    }
    for (const name of ["other", "x", "x", "x", "x"]) contended.wakeNext(name);
    expect(woken).toEqual([1, 2, 3]);
  });
});

test("a client remembers the last 1,000 contended locks", () => {
  const contended = new ContendedLocks();
  for (let name = 0; name <= 1_000; name++) contended.add(String(name));
  expect(["0", "1", "1000"].map((name) => contended.has(name))).toEqual([false, true, true]);
});

test.each([
  [50, [50]],
  [51, [51, 1]],
])(
  "a wait of %i ms that loses its lease, and pauses for 50 ms, requests waits of %j",
  async (waitMs, waits) => {
    const { locks, finish, requests } = withScript({ acquire: [problem(410, "lease_gone")] });
    const { error } = await finish(locks.acquire("x", { ...terms, waitMs }));
    expect([error.code, requests.map(({ body }) => body.waitMs)]).toEqual(["lease_gone", waits]);
  },
);

describe("a waiter whose new token is late", () => {
  const rejected = problem(401, "unauthenticated");
  const rotating = { token: () => "khk_a" };

  test("leaves the queue when its wait is over", async () => {
    const { locks, finish, run, timesOf } = withScript(
      { acquire: [queued(), rejected, queued()] },
      rotating,
    );
    const { error } = await finish(locks.acquire("x", { ...terms, waitMs: 50 }));
    await run(100);
    expect([error.code, timesOf("cancel")]).toEqual(["unauthenticated", [50]]);
  });

  test.each([
    [0, [0], 0],
    [80, [80, 30], 1],
  ])(
    "and who is not queued turns a wait of %i ms into requests for %j",
    async (waitMs, waits, warned) => {
      const { client, finish, sent, warnings } = withScript({ acquire: [rejected] }, rotating);
      await finish(client.config.put("k", 1));
      const { error } = await finish(client.locks.acquire("x", { ...terms, waitMs }));
      expect(sent("acquire").map(({ body }) => body.waitMs)).toEqual(waits);
      expect([error.code, warnings.length]).toEqual(["unauthenticated", warned]);
    },
  );
});

describe("a failed acquire", () => {
  test.each([
    ["wait_timeout", true, " x"],
    ["wait_cancelled", true, ""],
    ["permission_denied", true, " acquire cancel"],
    ["permission_denied", false, ""],
    ["outcome_unknown", false, " acquire cancel"],
  ])("with %s (queued: %s) is followed by %j", async (code, isQueued, cleanup) => {
    const acquire = [...(isQueued ? [queued()] : []), problem(409, code), queued()];
    const options = { retry: { attemptsMax: 1 }, token: () => "khk_a" };
    const { locks, finish, run, actions } = withScript({ acquire }, options);
    const { error } = await finish(locks.acquire("x", waiting));
    await run(2_000);
    expect([error.code, actions()]).toEqual([
      code,
      `acquire${isQueued ? " acquire" : ""}${cleanup}`,
    ]);
  });
});

describe("an aborted acquire", () => {
  const noTicket = problem(404, "ticket_not_found");
  const full = problem(429, "limit_reached");
  const unknown = (code: string) => `checking the request's outcome failed with ${code}`;

  test.each([
    ["the lock was released", { acquire: [silence, grant()] }, 3, 0],
    [
      "the lock was granted and could not be released",
      { acquire: [silence, grant()], release: [denied] },
      3,
      1,
    ],
    ["the wait could not be cancelled", { acquire: [silence, queued()], cancel: [denied] }, 3, 1],
    ["the wait could not be cancelled", { acquire: [silence, queued()], cancel: [noTicket] }, 5, 0],
    ["the request was rejected", { acquire: [silence, full] }, 2, 0],
    ["the request was rejected", { acquire: [silence, problem(507, "quota_exceeded")] }, 2, 0],
    [unknown("permission_denied"), { acquire: [silence, denied] }, 2, 1],
    [unknown("limit_reached"), { acquire: [queued(), silence, full] }, 3, 1],
    [unknown("limit_reached"), { acquire: [silence, queued(), full], cancel: [noTicket] }, 4, 1],
  ])("says that %s (case %#)", async (outcome, script, requestCount, warningCount) => {
    const { locks, finish, abortIn, requests, warnings } = withScript(script);
    const { error } = await finish(locks.acquire("x", { ...waiting, signal: abortIn(100) }));
    expect([error.detail, requests.length]).toEqual([`aborted; ${outcome}`, requestCount]);
    const warning = expect.stringContaining('withdraw its request for the lock "x"');
    expect(warnings).toEqual(Array(warningCount).fill(warning));
  });

  test.each([
    [100, 350],
    [9_900, 10_000],
  ])("at %i ms waits for a silent node until %i ms", async (abortMs, endMs) => {
    const { locks, finish, abortIn, nowMs } = withScript({ acquire: [silence] });
    const { error } = await finish(locks.acquire("x", { ...terms, signal: abortIn(abortMs) }));
    expect([error.code, nowMs()]).toEqual(["aborted", endMs]);
  });

  test("retries its release under one idempotency key", async () => {
    const { locks, run, abortIn, sent } = withScript(
      { acquire: [silence, grant()], release: [problem(503, "no_leader"), success()] },
      { retry: { attemptsMax: 1 } },
    );
    void locks.acquire("x", { ...waiting, signal: abortIn(100) });
    await run(5_000);
    expect([sent("release").length, keysOf(sent("release")).size]).toEqual([2, 1]);
  });

  test("leaves the queue, and no timer, although the client has closed", async () => {
    const { client, clock, finish, actions } = withScript({ acquire: [silence, queued()] });
    clock.setTimer(100, client.close);
    await finish(client.locks.acquire("x", waiting));
    expect([actions(), clock.dueInMs()]).toEqual(["acquire acquire cancel", []]);
  });

  test("releases a grant that has just arrived", async () => {
    const caller = new AbortController();
    const { locks, finish, actions } = withScript(
      {},
      { hooks: { call: () => () => caller.abort() } },
    );
    const { error } = await finish(locks.acquire("x", { ...terms, signal: caller.signal }));
    expect([error.code, actions()]).toEqual(["aborted", "acquire release"]);
  });
});

describe("a late grant", () => {
  const acquire = [afterSuspend(5_000, grant())];

  test.each([
    [4_999, "acquire", 8_501],
    [5_000, "acquire keepalive", 13_500],
  ])("that is %i ms old takes the requests %j", async (ageMs, expected, remainingMs) => {
    const { acquire, actions } = withScript({ acquire: [afterSuspend(ageMs, grant())] });
    const hold = await acquire();
    expect([actions(), hold.remainingMs(), hold.fence]).toEqual([expected, remainingMs, 7]);
  });

  test("is held beyond the signal and the deadline of its acquire", async () => {
    const world = withScript({ acquire });
    const hold = await world.acquire({ signal: world.abortIn(100) });
    await world.run(30_000);
    expect(hold.state).toBe("held");
  });

  test.each([
    ["lease_not_found", "leaseGone", "acquire keepalive"],
    ["store_changed", "leaseGone", "acquire keepalive"],
    ["permission_denied", "expired", "acquire keepalive release"],
  ])("whose renewal fails with %s is lost as %s", async (code, reason, expected) => {
    const { locks, finish, run, actions } = withScript({
      acquire,
      keepalive: [problem(409, code)],
    });
    const { error } = await finish(locks.acquire("x", terms));
    await run(6_000);
    expect(error).toEqual({
      code: "lock_lost",
      reason,
      fence: 7,
      detail: expect.stringContaining(code),
    });
    expect(actions()).toBe(expected);
  });

  test.each([
    ["its lease is no longer safe", 60_000, 13_500, 13_500],
    ["the call's deadline", 4_000, 4_000, 6_500],
    ["one attempt has had its time", 1_000, 2_500, 3_500],
  ])("waits for a silent node until %s", async (_, requestTimeoutMs, releaseMs, endMs) => {
    const script = { acquire, keepalive: [silence], release: [silence] };
    const { locks, finish, timesOf, nowMs } = withScript(script, {
      requestTimeoutMs,
      attemptTimeoutMs: 3_000,
    });
    const { error } = await finish(locks.acquire("x", terms));
    expect([error.reason, timesOf("release")[0], nowMs()]).toEqual(["expired", releaseMs, endMs]);
  });

  test.each([
    ["the lock is being released", silence],
    [
      "the lock was granted and could not be released; last error: no_leader",
      problem(503, "no_leader"),
    ],
  ])("that is aborted says that %s, and releases it later", async (outcome, first) => {
    const script = { acquire, keepalive: [silence], release: [first, success()] };
    const { locks, finish, run, abortIn, sent } = withScript(script, { retry: { attemptsMax: 1 } });
    const { error } = await finish(locks.acquire("x", { ...terms, signal: abortIn(100) }));
    await run(10_000);
    expect(error).toEqual({ code: "aborted", detail: `aborted; ${outcome}` });
    expect([sent("release").length, keysOf(sent("release")).size]).toEqual([2, 1]);
  });
});
