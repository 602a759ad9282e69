import { describe, expect, test } from "vitest";
import { type HoldToken, LockLostError } from "../../../openapi/client/index.ts";
import { connectToFakeNode, type FakeNode, type FakeResponse, json, problem } from "./fake-node.ts";
import { afterSuspend, delayed, silence, withScript } from "./lock-script.ts";

const token: HoldToken = { name: "a", fence: 44, storeId: "s1", leaseId: "l44", ttlMs: 15_000 };
const granted = json(200, { ...token, ticket: null });
const verified = json(200, {
  name: "a",
  fence: 44,
  storeId: "s1",
  leaseId: "l44",
  owner: null,
  remainingMs: 9_000,
});
const renewed = json(200, { leaseId: "l44", ttlMs: 15_000 });

async function connect(answers: Readonly<Record<string, FakeResponse>>) {
  const { clock, node, client } = await connectToFakeNode(({ path }) => {
    // The node's response time.
    clock.skip(100);
    return answers[path.split("/").at(-1) ?? ""] ?? { kind: "hang" };
  });
  return { clock, node, locks: client.locks };
}

const actionsOf = (node: FakeNode) => node.received.map(({ path }) => path.split("/").at(-1));

describe("a hold that is handed over", () => {
  test("ends before its token is returned, and is not released", async () => {
    const { clock, node, locks } = await connect({ acquire: granted });
    const acquired = await locks.acquire("a", { ttlMs: 15_000 });
    if (!acquired.ok) throw new Error(acquired.error.detail);
    const hold = acquired.value;
    expect(JSON.parse(JSON.stringify(hold.handOver()))).toEqual({ ok: true, value: token });
    expect(hold.signal.reason).toBeInstanceOf(LockLostError);
    expect([hold.signal.reason.reason, hold.state, hold.remainingMs()]).toEqual([
      "handedOver",
      "released",
      0,
    ]);
    expect(await hold.release()).toMatchObject({ ok: false, error: { code: "aborted" } });
    clock.advance(60_000);
    expect(actionsOf(node)).toEqual(["acquire"]);
    expect(hold.handOver()).toMatchObject({
      ok: false,
      error: { code: "lock_lost", reason: "notHolder" },
    });
  });

  test("lets its work complete successfully", async () => {
    const { node, locks } = await connect({ acquire: granted });
    const done = await locks.using("a", { ttlMs: 15_000 }, (hold) => hold.handOver().ok);
    expect(done).toEqual({ ok: true, value: true });
    expect(actionsOf(node)).toEqual(["acquire"]);
  });

  test("is not released by an abort listener", async () => {
    const { node, locks } = await connect({
      acquire: granted,
      verify: verified,
      keepalive: renewed,
    });
    const acquired = await locks.acquire("a", { ttlMs: 15_000 });
    if (!acquired.ok) throw new Error(acquired.error.detail);
    const hold = acquired.value;
    const observed: unknown[] = [];
    hold.signal.addEventListener("abort", () => {
      observed.push(hold.state);
      void hold.release();
    });
    hold.onState((state) => {
      observed.push(state, hold.signal.aborted);
      void hold.release();
    });
    expect(hold.handOver()).toEqual({ ok: true, value: token });
    expect(await hold.release()).toMatchObject({ ok: false, error: { code: "aborted" } });
    expect(observed).toEqual(["released", "released", true]);
    expect((await locks.resume(token)).ok).toBe(true);
    expect(actionsOf(node)).toEqual(["acquire", "verify", "keepalive"]);
  });

  test("fails if the hold was already lost", async () => {
    const { clock, locks } = await connect({ acquire: granted });
    const acquired = await locks.acquire("a", { ttlMs: 15_000 });
    clock.advance(15_000);
    expect(acquired.ok && acquired.value.handOver()).toMatchObject({
      ok: false,
      error: { code: "lock_lost", reason: "expired" },
    });
  });
});

describe("a hold that is resumed", () => {
  test("starts its TTL when the renewal is sent, using the cluster's TTL", async () => {
    const { clock, node, locks } = await connect({ verify: verified, keepalive: renewed });
    const resumed = await locks.resume({ ...token, ttlMs: 60_000 });
    if (!resumed.ok) throw new Error(resumed.error.detail);
    expect(actionsOf(node)).toEqual(["verify", "keepalive"]);
    // 15,000 less the margin of 1,500, less the 100 that the renewal took.
    expect([resumed.value.remainingMs(), resumed.value.fence]).toEqual([13_400, 44]);
    clock.advance(13_400);
    expect(resumed.value.state).toBe("lost");
  });

  const refusals: readonly (readonly [string, Readonly<Record<string, FakeResponse>>, string])[] = [
    [
      "the lock has moved on",
      { verify: problem(409, "not_holder", { holder: null }) },
      "notHolder",
    ],
    ["the store is another one", { verify: problem(412, "store_changed") }, "notHolder"],
    [
      "the fence has another lease",
      { verify: json(200, { ...token, leaseId: "l9", owner: null, remainingMs: 9 }) },
      "notHolder",
    ],
    [
      "the lease has ended",
      { verify: verified, keepalive: problem(404, "lease_not_found") },
      "leaseGone",
    ],
  ];
  for (const [what, answers, reason] of refusals) {
    test(`is lost when ${what}`, async () => {
      const { node, locks } = await connect(answers);
      expect(await locks.resume(token)).toMatchObject({
        ok: false,
        error: { code: "lock_lost", reason, fence: 44 },
      });
      // Another client's lease is never renewed.
      expect(actionsOf(node)).toEqual(
        reason === "leaseGone" ? ["verify", "keepalive"] : ["verify"],
      );
    });
  }

  const denied = problem(403, "permission_denied");
  test.each([
    ["its check is denied", { verify: [denied] }, "permission_denied", 0],
    ["its check gets no response", { verify: [silence] }, "unreachable", 2_000],
    ["its renewal is denied", { keepalive: [denied] }, "permission_denied", 500],
    ["its renewal finds no leader", { keepalive: [problem(503, "no_leader")] }, "no_leader", 1_250],
    ["its renewal gets no response", { keepalive: [silence] }, "outcome_unknown", 2_000],
    [
      "a suspend outlasts its renewal",
      { keepalive: [afterSuspend(13_500, renewed)] },
      "outcome_unknown",
      500,
    ],
  ])("is neither lost nor renewed further if %s", async (_, script, code, endMs) => {
    const { locks, finish, run, nowMs, requests } = withScript({
      verify: [delayed(500, verified)],
      ...script,
    });
    const { error } = await finish(locks.resume(token, { timeoutMs: 2_000 }));
    expect([error.code, nowMs()]).toEqual([code, endMs]);
    requests.length = 0;
    await run(6_000);
    expect(requests).toEqual([]);
  });

  test("is not renewed if its caller aborts right after the check", async () => {
    const caller = new AbortController();
    const hooks = { call: () => () => caller.abort() };
    const { locks, finish, actions } = withScript({ verify: [verified] }, { hooks });
    const { error } = await finish(locks.resume(token, { signal: caller.signal }));
    expect([error.code, actions()]).toEqual(["aborted", "verify"]);
  });
});

test("tryAcquire on a held lock succeeds with null and does not wait", async () => {
  const holder = { fence: 40, leaseId: "l40", owner: "w", grantedAt: "2026-01-01T00:00:00.000Z" };
  const taken = problem(409, "lock_held", {
    holder,
    remainingMs: 900,
    queueLength: 0,
    retryAfterMs: 900,
  });
  const { node, locks } = await connect({ acquire: taken });
  expect(await locks.tryAcquire("a", { ttlMs: 15_000 })).toEqual({ ok: true, value: null });
  expect(node.received[0]?.json()).toEqual({ ttlMs: 15_000, waitMs: 0, owner: expect.any(String) });
  const free = await connect({ acquire: granted });
  expect(await free.locks.tryAcquire("a", { ttlMs: 15_000 })).toMatchObject({
    ok: true,
    value: { fence: 44 },
  });
  const broken = await connect({ acquire: problem(429, "limit_reached") });
  expect(await broken.locks.tryAcquire("a", { ttlMs: 15_000 })).toMatchObject({
    ok: false,
    error: { code: "limit_reached" },
  });
});

test.each([
  ["a lock", undefined, undefined],
  ["a set of one lock", [], { a: 44 }],
  ["a set of two locks", [{ name: "b", fence: 45 }], { a: 44, b: 45 }],
])("%s keeps its fences through a handover", async (_, otherLocks, fences) => {
  const batch = json(200, { answers: Array(2).fill({ status: 200, body: verified.body }) });
  const { locks } = await connect({ verify: verified, keepalive: renewed, batch });
  const { value: hold } = await locks.resume({ ...token, otherLocks });
  expect(hold.fences && Object.fromEntries(hold.fences)).toEqual(fences);
  expect(hold.handOver().value.otherLocks).toEqual(otherLocks);
});
