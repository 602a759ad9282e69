import { describe, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import {
  connectToFakeNode as connect,
  type FakeNode,
  type FakeResponse,
  json,
  problem,
  type ReceivedRequest,
  startFakeNode,
} from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

const granted = json(200, {
  name: "orders/42",
  fence: 44,
  storeId: "s1",
  leaseId: "l44",
  ttlMs: 15_000,
  ticket: null,
});
const queued = json(202, { name: "orders/42", ticket: 46, position: 1, idempotencyKey: "x" });
const released = json(200, { name: "orders/42", fence: 44, revision: 50 });
const renewed = json(200, { leaseId: "l44", ttlMs: 15_000 });

function actionOf(received: ReceivedRequest): string {
  return received.method === "DELETE" ? "cancel" : (received.path.split("/").at(-1) ?? "");
}
function idsOf(node: FakeNode, action: string): readonly unknown[] {
  return node.received
    .filter((received) => actionOf(received) === action)
    .map((received) => received.headers["idempotency-key"]);
}

describe("acquire", () => {
  test("a free lock is acquired with one request that has the given arguments", async () => {
    const { node, client } = await connect(() => granted);
    const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, owner: "worker-1" });
    expect(result.ok ? [result.value.name, result.value.fence, result.value.leaseId] : []).toEqual([
      "orders/42",
      44,
      "l44",
    ]);
    expect(node.received).toHaveLength(1);
    expect(node.received[0]?.path).toBe("/v1/locks/orders%2F42/acquire");
    expect(node.received[0]?.json()).toEqual({ ttlMs: 15_000, waitMs: 0, owner: "worker-1" });
  });

  test("a wait continues after every 202, with the same idempotency key and body", async () => {
    const { clock, node, client } = await connect((_received, count) =>
      count < 3 ? queued : granted,
    );
    const result = client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 120_000 });
    await until("the backoff after a long poll that ended early", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    expect((await result).ok).toBe(true);
    expect([node.received.length, new Set(idsOf(node, "acquire")).size]).toEqual([3, 1]);
    expect(new Set(node.received.map((received) => received.body.toString())).size).toBe(1);
  });

  const holds = [
    { ttlMs: 15_000, waitMs: 120_000, holdMs: "7500" },
    { ttlMs: 500, waitMs: 120_000, holdMs: "1000" },
    { ttlMs: 3_600_000, waitMs: 120_000, holdMs: "25000" },
    { ttlMs: 15_000, waitMs: 300, holdMs: "300" },
  ];
  for (const { ttlMs, waitMs, holdMs } of holds) {
    test(`with a TTL of ${ttlMs} and a wait of ${waitMs} ms a node may hold back the grant of a taken lock for ${holdMs} ms`, async () => {
      const { node, client } = await connect((_received, count) =>
        count === 1 ? queued : granted,
      );
      await client.locks.acquire("orders/42", { ttlMs, waitMs });
      expect(node.received.map((received) => received.query.get("holdMs"))).toEqual(["0", holdMs]);
    });
  }

  test("a lock known to be contended is long-polled from the first request, until it is found free", async () => {
    const waited = json(200, {
      name: "orders/42",
      fence: 44,
      storeId: "s1",
      leaseId: "l44",
      ttlMs: 15_000,
      ticket: 46,
    });
    const answers = [queued, waited, released, waited, released, granted, released, granted];
    const { node, client } = await connect(
      (_received, count) => answers[count - 1] ?? problem(500, "internal"),
    );
    for (let turn = 0; turn < 4; turn++) {
      const acquired = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 60_000 });
      if (acquired.ok && turn < 3) await acquired.value.release();
    }
    const received = node.received.filter((each) => actionOf(each) === "acquire");
    expect(received.map((each) => each.query.get("holdMs"))).toEqual([
      "0",
      "7500",
      "7500",
      "7500",
      "0",
    ]);
  });

  test("a grant that comes within a third of the TTL counts from the moment the request was sent", async () => {
    const { clock, client } = await connect(() => {
      clock.advance(2_000);
      return granted;
    });
    const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 10_000 });
    // 15,000 less the margin of 1,500, less 2,000 on the way.
    expect(result.ok ? result.value.remainingMs() : undefined).toBe(11_500);
  });

  test("after a lost response, a hold's TTL counts from the first attempt", async () => {
    const { clock, node, client } = await connect((_received, count) => {
      if (count > 1) return granted;
      // Executed, but the response is lost.
      clock.advance(2_000);
      return { kind: "drop" };
    });
    const acquiring = client.locks.acquire("orders/42", { ttlMs: 15_000 });
    await until("the repeat is planned", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    const result = await acquiring;
    expect(node.received).toHaveLength(2);
    // 15,000 less the margin of 1,500, less 2,000 since the attempt that may have been the grant.
    expect(result.ok ? result.value.remainingMs() : undefined).toBe(11_500);
  });

  test("a grant sent before a suspend and received after it is renewed before it is returned", async () => {
    const { clock, node, client } = await connect((received) => {
      if (actionOf(received) === "keepalive") return renewed;
      clock.moveWall(20_000);
      return granted;
    });
    const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 10_000 });
    expect(node.received.map(actionOf)).toEqual(["acquire", "keepalive"]);
    expect(result.ok ? result.value.remainingMs() : undefined).toBe(13_500);
  });

  test("a late grant is renewed before it is returned", async () => {
    const { clock, node, client } = await connect((received, count) => {
      if (actionOf(received) === "keepalive") return renewed;
      if (count === 1) return queued;
      clock.advance(6_000);
      return granted;
    });
    const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 10_000 });
    expect(node.received.map(actionOf)).toEqual(["acquire", "acquire", "keepalive"]);
    expect(result.ok ? result.value.remainingMs() : undefined).toBe(13_500);
  });

  test("after a 202 the grant may be as old as the request that was queued, not only as the last request", async () => {
    const { clock, node, client } = await connect((received, count) => {
      if (actionOf(received) === "keepalive") return renewed;
      clock.advance(count === 1 ? 2_000 : 4_000);
      return count === 1 ? queued : granted;
    });
    const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 60_000 });
    expect(result.ok).toBe(true);
    expect(node.received.map(actionOf)).toEqual(["acquire", "acquire", "keepalive"]);
  });

  test("a grant whose lease expired before it arrived is lock_lost", async () => {
    const { clock, client } = await connect((received, count) => {
      if (actionOf(received) === "keepalive")
        return problem(404, "lease_not_found", { leaseId: "l44" });
      if (count === 1) return queued;
      clock.advance(20_000);
      return granted;
    });
    const acquiring = client.locks.acquire("orders/42", { ttlMs: 60_000, waitMs: 100_000 });
    const result = await acquiring;
    expect(result.ok ? undefined : result.error.code).toBe("lock_lost");
    if (!result.ok && result.error.code === "lock_lost")
      expect([result.error.reason, result.error.fence]).toEqual(["leaseGone", 44]);
  });

  for (const [status, code] of [
    [409, "wait_timeout"],
    [409, "wait_cancelled"],
    [429, "limit_reached"],
  ] as const) {
    test(`a wait that ends with ${code} returns that error`, async () => {
      const { client } = await connect(() => problem(status, code, { ticket: 46 }));
      const result = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 1_000 });
      expect(result.ok ? undefined : result.error.code).toBe(code);
    });
  }
});

describe("a queue position that was lost with its lease", () => {
  const gone = problem(410, "lease_gone", { leaseId: "l46" });

  test("is requested again with a new idempotency key, for the remaining wait", async () => {
    const { clock, node, client } = await connect((_received, count) => {
      if (count === 1) return queued;
      if (count > 2) return granted;
      // A suspend that was longer than the TTL.
      clock.moveWall(20_000);
      return gone;
    });
    const acquiring = client.locks.acquire("orders/42", {
      ttlMs: 15_000,
      waitMs: 60_000,
      owner: "worker-1",
    });
    await until("the pause", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    const result = await acquiring;
    const ids = idsOf(node, "acquire");
    expect([ids.length, ids[0] === ids[1], ids[1] === ids[2]]).toEqual([3, true, false]);
    expect(node.received[2]?.json()).toEqual({ ttlMs: 15_000, waitMs: 40_000, owner: "worker-1" });
    // The new request has its own lease, so earlier time does not count against it.
    expect(result.ok ? result.value.remainingMs() : undefined).toBe(13_500);
  });

  test("is lease_gone when no wait time remains", async () => {
    const { clock, node, client } = await connect(() => {
      clock.moveWall(20_000);
      return gone;
    });
    const acquiring = client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 20_000 });
    await until("the pause", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    expect(await acquiring).toMatchObject({ ok: false, error: { code: "lease_gone" } });
    expect(node.received).toHaveLength(1);
  });

  test.each(["a client that was closed", "a caller who gave up"])(
    "is not requested again by %s, and no waiter remains",
    async (who) => {
      const caller = new AbortController();
      const { clock, node, client } = await connect(() => gone);
      const acquiring = client.locks.acquire("orders/42", {
        ttlMs: 15_000,
        waitMs: 60_000,
        signal: caller.signal,
      });
      await until("the pause", () => clock.dueInMs()[0] === 0);
      if (who === "a caller who gave up") caller.abort();
      else client.close();
      expect(await acquiring).toMatchObject({ ok: false, error: { code: "aborted" } });
      expect(clock.dueInMs()).toEqual([]);
      expect(new Set(idsOf(node, "acquire")).size).toBe(1);
    },
  );
});

describe("aborting", () => {
  test("aborting a wait finds the ticket with the same idempotency key and cancels it", async () => {
    const caller = new AbortController();
    const answers: FakeResponse[] = [
      { kind: "hang" },
      queued,
      json(200, { name: "orders/42", ticket: 46, revision: 60 }),
    ];
    const { node, client } = await connect(
      (_received, count) => answers[count - 1] ?? problem(500, "internal"),
    );
    const acquiring = client.locks.acquire("orders/42", {
      ttlMs: 15_000,
      waitMs: 60_000,
      signal: caller.signal,
    });
    await until("the request", () => node.received.length === 1);
    caller.abort();
    expect(await acquiring).toMatchObject({
      ok: false,
      error: { code: "aborted", detail: "aborted; the wait was cancelled" },
    });
    expect(node.received.map((received) => `${received.method} ${received.path}`)).toEqual([
      "POST /v1/locks/orders%2F42/acquire",
      "POST /v1/locks/orders%2F42/acquire",
      "DELETE /v1/locks/orders%2F42/queue/46",
    ]);
    expect(new Set(idsOf(node, "acquire")).size).toBe(1);
    expect(node.received[1]?.query.get("holdMs")).toBe("0");
    expect(node.received[1]?.body.toString()).toBe(node.received[0]?.body.toString());
  });

  test("aborting a wait that was granted meanwhile releases the lock", async () => {
    const caller = new AbortController();
    const answers: FakeResponse[] = [{ kind: "hang" }, granted, released];
    const { node, client } = await connect(
      (_received, count) => answers[count - 1] ?? problem(500, "internal"),
    );
    const acquiring = client.locks.acquire("orders/42", {
      ttlMs: 15_000,
      waitMs: 60_000,
      signal: caller.signal,
    });
    await until("the request", () => node.received.length === 1);
    caller.abort();
    await acquiring;
    expect(node.received.map(actionOf)).toEqual(["acquire", "acquire", "release"]);
    expect(node.received[2]?.json()).toEqual({ leaseId: "l44", fence: 44 });
  });

  test("an aborted set needs no withdrawal from a node on which sets cannot wait", async () => {
    const caller = new AbortController();
    const { node, client } = await connect((_received, count) =>
      count === 1 ? { kind: "hang" } : problem(400, "invalid_request"),
    );
    const options = { ttlMs: 15_000, waitMs: 60_000, signal: caller.signal };
    const acquiring = client.locks.acquireAll(["a", "b"], options);
    await until("the request", () => node.received.length === 1);
    caller.abort();
    expect(await acquiring).toMatchObject({
      error: { code: "aborted", detail: "aborted; the request was rejected" },
    });
  });

  test.each(["aborted", "retried"])(
    "a set that is %s after an open outcome does not believe a node that lags",
    async (way) => {
      const caller = new AbortController();
      const first = way === "aborted" ? { kind: "hang" } : problem(504, "outcome_unknown");
      const replies = [first, problem(503, "upgrade_in_progress")];
      const { clock, node, client } = await connect(
        (_received, count) => replies[count - 1] ?? problem(409, "wait_timeout"),
      );
      const options = { ttlMs: 15_000, waitMs: 60_000, signal: caller.signal };
      const acquiring = client.locks.acquireAll(["a", "b"], options);
      await until("the request", () => node.received.length >= 1);
      if (way === "aborted") caller.abort();
      await until("two further requests", () => {
        clock.advance(10);
        return node.received.length >= 3;
      });
      await acquiring;
      const acquires = node.received.filter(({ method }) => method === "POST");
      expect(acquires.map((one) => one.json().waitMs)).toEqual([60_000, 60_000, 60_000]);
    },
  );

  test("a late abort does not prolong the call, and the withdrawal continues", async () => {
    const caller = new AbortController();
    const clock = new ManualClock();
    const node = await startFakeNode((_received, count) =>
      count < 3 ? { kind: "hang" } : ([granted, released][count - 3] ?? problem(500, "internal")),
    );
    const client = createClient({
      endpoints: [node.url],
      requestTimeoutMs: 4_000,
      attemptTimeoutMs: 3_000,
      environment: { clock, random: () => 0 },
    });
    onTestFinished(() => client.close());
    let outcome: unknown;
    void client.locks
      .acquire("orders/42", { ttlMs: 15_000, signal: caller.signal })
      .then((result) => {
        outcome = result;
      });
    await until("the request", () => node.received.length === 1);
    clock.advance(2_000);
    caller.abort();
    await until("the withdrawal", () => node.received.length === 2);
    clock.advance(2_000);
    await until("the result", () => outcome !== undefined);
    expect(outcome).toMatchObject({
      error: { code: "aborted", detail: "aborted; the request is still being withdrawn" },
    });
    clock.advance(1_000);
    await until("the backoff", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    await until("the release", () => node.received.length === 4);
    expect(node.received.map(actionOf)).toEqual(["acquire", "acquire", "acquire", "release"]);
  });

  test("a grant between learning the ticket and cancelling it is released", async () => {
    const caller = new AbortController();
    const answers: FakeResponse[] = [
      { kind: "hang" },
      queued,
      problem(404, "ticket_not_found", { ticket: 46 }),
      granted,
      released,
    ];
    const { node, client } = await connect(
      (_received, count) => answers[count - 1] ?? problem(500, "internal"),
    );
    const acquiring = client.locks.acquire("orders/42", {
      ttlMs: 15_000,
      waitMs: 60_000,
      signal: caller.signal,
    });
    await until("the request", () => node.received.length === 1);
    caller.abort();
    await acquiring;
    expect(node.received.map(actionOf)).toEqual([
      "acquire",
      "acquire",
      "cancel",
      "acquire",
      "release",
    ]);
  });
});

describe("a grant that is renewed before it is returned", () => {
  const noResponse = (request: Request) =>
    new Promise<never>((_resolve, reject) =>
      request.signal.addEventListener("abort", () => reject(request.signal.reason)),
    );

  /** A client of nodes a and b. Node a grants after a suspend, and `renew` handles renewals. */
  function grantedLate(renew: (request: Request) => Promise<Response>, ttlMs: number) {
    const clock = new ManualClock();
    const received: string[] = [];
    const reply = (body: object) =>
      Response.json(body, { headers: { "keyhold-position": "s1.7" } });
    const client = createClient({
      endpoints: ["http://a", "http://b"],
      environment: {
        clock,
        random: () => 0,
        fetch: async (request) => {
          const { host, pathname } = new URL(request.url);
          const action = pathname.split("/").at(-1) ?? "";
          if (action === "livez") return reply({ status: "ok" });
          received.push(`${host} ${action}`);
          if (action === "keepalive") return renew(request);
          if (action === "release") return reply({ name: "x", fence: 44, revision: 50 });
          clock.moveWall(ttlMs / 2);
          return reply({ name: "x", fence: 44, storeId: "s1", leaseId: "l44", ttlMs, ticket: 1 });
        },
      },
    });
    onTestFinished(() => client.close());
    return { clock, received, client };
  }

  for (const [ttlMs, attemptMs] of [
    [12_000, 2_000],
    [86_400_000, 3_000],
  ] as const) {
    test(`fails over when one is silent for ${attemptMs} ms, with a TTL of ${ttlMs}`, async () => {
      const renew = async (request: Request) =>
        request.url.startsWith("http://a")
          ? noResponse(request)
          : Response.json({ leaseId: "l44", ttlMs });
      const { clock, received, client } = grantedLate(renew, ttlMs);
      const acquiring = client.locks.acquire("x", { ttlMs, waitMs: 60_000 });
      await until("the renewal", () => received.length === 2);
      clock.advance(attemptMs);
      expect((await acquiring).ok).toBe(true);
      expect(received).toEqual(["a acquire", "a keepalive", "b keepalive"]);
    });
  }

  test("is released when the caller aborts", async () => {
    const caller = new AbortController();
    const { received, client } = grantedLate(noResponse, 86_400_000);
    const acquiring = client.locks.acquire("x", {
      ttlMs: 86_400_000,
      waitMs: 60_000,
      signal: caller.signal,
    });
    await until("the renewal", () => received.length === 2);
    caller.abort();
    expect(await acquiring).toEqual({
      ok: false,
      error: { code: "aborted", detail: "aborted; the lock was released" },
    });
    expect(received).toEqual(["a acquire", "a keepalive", "a release"]);
  });

  test("is released when the client is closed, because no work has started", async () => {
    const { received, client } = grantedLate(noResponse, 86_400_000);
    const acquiring = client.locks.acquire("x", { ttlMs: 86_400_000, waitMs: 60_000 });
    await until("the renewal", () => received.length === 2);
    client.close();
    expect(await acquiring).toEqual({
      ok: false,
      error: { code: "aborted", detail: "aborted; the lock was released" },
    });
    expect(received).toEqual(["a acquire", "a keepalive", "a release"]);
  });

  test("is released when no node renews it before the call's deadline", async () => {
    const { clock, received, client } = grantedLate(noResponse, 86_400_000);
    const beganMs = clock.monotonicMs();
    const acquiring = client.locks.acquire("x", { ttlMs: 86_400_000, waitMs: 20_000 });
    await until("the release", () => {
      clock.advance(clock.dueInMs()[0] ?? 0);
      return received.at(-1)?.endsWith("release") === true;
    });
    expect(clock.monotonicMs() - beganMs).toBeLessThanOrEqual(30_000);
    expect(await acquiring).toMatchObject({
      ok: false,
      error: { code: "lock_lost", reason: "expired" },
    });
  });
});

describe("using", () => {
  test("work that outlives its hold fails with lock_lost", async () => {
    const { clock, client } = await connect((received) => {
      if (actionOf(received) === "acquire") return granted;
      return actionOf(received) === "release"
        ? problem(409, "not_holder", { holderFence: 70 })
        : { kind: "hang" };
    });
    const result = await client.locks.using("orders/42", { ttlMs: 15_000 }, (hold) => {
      clock.advance(13_500);
      return hold.fence;
    });
    expect(result).toMatchObject({
      ok: false,
      error: { code: "lock_lost", reason: "expired", fence: 44 },
    });
  });
});

test("inspect, list, cancelWait and break send the right requests", async () => {
  const { node, client } = await connect(() =>
    json(200, { name: "a/b", holders: [], queueLength: 0, queue: [] }),
  );
  await client.locks.inspect("a/b", { consistency: "stale" });
  await client.locks.list({ prefix: "a/", limit: 5 });
  await client.locks.cancelWait("a/b", 46);
  await client.locks.break("a/b");
  expect(
    node.received.map((received) => `${received.method} ${received.path}?${received.query}`),
  ).toEqual([
    "GET /v1/locks/a%2Fb?consistency=stale",
    "GET /v1/locks?prefix=a%2F&limit=5",
    "DELETE /v1/locks/a%2Fb/queue/46?",
    "DELETE /v1/locks/a%2Fb/holder?",
  ]);
});
