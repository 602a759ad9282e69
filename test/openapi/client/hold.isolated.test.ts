import { describe, expect, test } from "vitest";
import { LockLostError } from "../../../openapi/client/index.ts";
import type { Hold } from "../../../openapi/client/locks/hold.ts";
import { safetyMarginMs } from "../../../openapi/client/locks/renewer.ts";
import { until } from "../../kit/until.ts";
import {
  connectToFakeNode,
  type FakeNode,
  type FakeResponse,
  json,
  problem,
  type ReceivedRequest,
} from "./fake-node.ts";

const ttlMs = 15_000;
const granted = json(200, {
  name: "a",
  fence: 44,
  storeId: "s1",
  leaseId: "l44",
  ttlMs,
  ticket: null,
});
const renewed = json(200, { leaseId: "l44", ttlMs });
const released = json(200, { name: "a", fence: 44, revision: 50 });

/** Acquires a hold with a TTL of 15 s. The given handler serves all later requests. */
async function acquire(
  reply: (received: ReceivedRequest, action: string) => FakeResponse | Promise<FakeResponse>,
) {
  const { clock, node, client } = await connectToFakeNode((received) => {
    const action = received.path.split("/").at(-1) ?? "";
    return action === "acquire" ? granted : reply(received, action);
  });
  const result = await client.locks.acquire("a", { ttlMs });
  if (!result.ok) throw new Error(result.error.detail);
  return { clock, node, client, hold: result.value };
}

function countOf(node: FakeNode, action: string): number {
  return node.received.filter((received) => received.path.endsWith(action)).length;
}
function reasonOf(hold: Hold): string | undefined {
  return hold.signal.reason instanceof LockLostError ? hold.signal.reason.reason : undefined;
}

describe("the safety margin", () => {
  for (const [ttl, margin] of [
    [500, 125],
    [1_000, 250],
    [2_000, 500],
    [5_000, 500],
    [15_000, 1_500],
    [60_000, 6_000],
  ] as const) {
    test(`of a TTL of ${ttl} ms is ${margin} ms`, () => expect(safetyMarginMs(ttl)).toBe(margin));
  }
});

test("a release request is reported once, by the renewal that carries it, unless it was for an earlier hold", async () => {
  const releaseAsked = { name: "a", fence: 44, revision: 50, by: "ann", reason: "why" };
  let reply = json(200, { leaseId: "l44", ttlMs, releaseAsked: { ...releaseAsked, fence: 43 } });
  const { clock, node, hold } = await acquire(() => reply);
  const reported: unknown[] = [];
  hold.onReleaseAsked((received) => reported.push(received));
  const renewedTimes = async (times: number) => {
    clock.advance(ttlMs / 3);
    await until(
      "it is renewed",
      () =>
        countOf(node, "keepalive") === times &&
        hold.remainingMs() > ttlMs - 2 * safetyMarginMs(ttlMs),
    );
  };
  await renewedTimes(1);
  reply = json(200, { leaseId: "l44", ttlMs, releaseAsked });
  await renewedTimes(2);
  await renewedTimes(3);
  reply = json(200, {
    leaseId: "l44",
    ttlMs,
    releaseAsked: { ...releaseAsked, revision: 60, by: null },
  });
  await renewedTimes(4);
  expect(reported).toEqual([releaseAsked, { ...releaseAsked, revision: 60, by: null }]);
  expect(hold.state).toBe("held");
});

describe("the state", () => {
  test("is in jeopardy after half a TTL without a renewal, and held again after one", async () => {
    let reply: FakeResponse = { kind: "hang" };
    const { clock, node, hold } = await acquire(() => reply);
    const states: string[] = [];
    hold.onState((state) => states.push(`${state} ${hold.remainingMs()}`));
    clock.advance(7_499);
    await until("the first renewal", () => countOf(node, "keepalive") === 1);
    expect([hold.state, states]).toEqual(["held", []]);
    clock.advance(1);
    expect([hold.state, states]).toEqual(["jeopardy", ["jeopardy 6000"]]);
    reply = renewed;
    clock.advance(2_500);
    await until("a renewal", () => states.length === 2);
    expect([hold.state, states.length]).toEqual(["held", 2]);
  });

  test("is lost when the signal aborts, and released after a release", async () => {
    const first = await acquire(() => ({ kind: "hang" }));
    const states: string[] = [];
    const stop = first.hold.onState((state) => states.push(state));
    first.clock.advance(13_500);
    expect([first.hold.state, states]).toEqual(["lost", ["jeopardy", "lost"]]);
    stop();
    const second = await acquire(() => released);
    await second.hold.release();
    expect(second.hold.state).toBe("released");
  });

  test("is correct when read after a pause in which no timer ran", async () => {
    const { clock, hold } = await acquire(() => ({ kind: "hang" }));
    clock.skip(8_000);
    expect(hold.state).toBe("jeopardy");
    clock.skip(8_000);
    expect(hold.state).toBe("lost");
  });
});

describe("the signal", () => {
  test("aborts at the TTL minus the margin after the send time, if no renewal gets a response", async () => {
    const { clock, hold } = await acquire(() => ({ kind: "hang" }));
    clock.advance(13_499);
    expect([hold.signal.aborted, hold.remainingMs()]).toEqual([false, 1]);
    clock.advance(1);
    expect([hold.signal.aborted, hold.remainingMs()]).toEqual([true, 0]);
    expect(reasonOf(hold)).toBe("expired");
  });

  test("aborts when another store responds to a renewal, because the lease there is another client's", async () => {
    const { clock, node, hold } = await acquire(() =>
      json(200, { leaseId: "l44", ttlMs }, { "keyhold-position": "s2.7" }),
    );
    clock.advance(5_000);
    await until("the end of the hold", () => hold.signal.aborted);
    expect(reasonOf(hold)).toBe("leaseGone");
    expect(await hold.release()).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect(countOf(node, "release")).toBe(0);
  });

  test("aborts when a renewal fails with store_changed", async () => {
    const { clock, node, hold } = await acquire(() => problem(412, "store_changed"));
    clock.advance(5_000);
    await until("the end of the hold", () => hold.signal.aborted);
    expect([reasonOf(hold), node.received.at(-1)?.headers["keyhold-store"]]).toEqual([
      "leaseGone",
      "s1",
    ]);
  });

  test("is aborted when read after a pause in which no timer ran", async () => {
    const { clock, hold } = await acquire(() => ({ kind: "hang" }));
    const late = { fired: false };
    const { signal } = hold;
    signal.addEventListener("abort", () => {
      late.fired = true;
    });
    // A stopped process: time passes, and the first thing to run is the holder, not the timer.
    clock.skip(20_000);
    expect([hold.remainingMs(), late.fired]).toEqual([0, true]);
  });

  test("is aborted when read after a suspend that stopped the monotonic clock", async () => {
    const { clock, hold } = await acquire(() => ({ kind: "hang" }));
    clock.advance(1_000);
    clock.moveWall(8_000);
    // 15,000 less the margin of 1,500, less 9,000 of which the monotonic clock saw 1,000.
    expect([hold.remainingMs(), hold.signal.aborted]).toEqual([4_500, false]);
    clock.moveWall(4_500);
    expect([hold.remainingMs(), hold.signal.aborted, reasonOf(hold)]).toEqual([0, true, "expired"]);
  });

  test("aborts within a second after a suspend that stopped the timers", async () => {
    const { clock, node, hold } = await acquire(() => renewed);
    const { signal } = hold;
    clock.moveWall(20_000);
    clock.advance(1_000);
    expect(signal.aborted).toBe(true);
    expect(countOf(node, "keepalive")).toBe(0);
  });

  test("a renewal sent before a suspend counts from its send time", async () => {
    let replyLate: (reply: FakeResponse) => void = () => {};
    const { clock, node, hold } = await acquire(
      () => new Promise((resolve) => (replyLate = resolve)),
    );
    clock.advance(5_000);
    await until("the renewal", () => countOf(node, "keepalive") === 1);
    clock.moveWall(7_000);
    replyLate(renewed);
    // Sent at 5,000; 7,000 in suspend.
    await until("the renewal's answer", () => hold.remainingMs() === 6_500);
    clock.moveWall(6_500);
    expect(reasonOf(hold)).toBe("expired");
  });

  test("a wall clock that is set back never extends a hold, renewed or not", async () => {
    let renewals = 1;
    const { clock, hold } = await acquire(() => (renewals-- > 0 ? renewed : { kind: "hang" }));
    clock.moveWall(-60_000);
    expect(hold.remainingMs()).toBe(13_500);
    clock.advance(5_000);
    await until("the renewal", () => hold.remainingMs() === 13_500);
    clock.moveWall(-60_000);
    clock.advance(13_499);
    expect([hold.remainingMs(), hold.signal.aborted]).toEqual([1, false]);
    clock.advance(1);
    expect(reasonOf(hold)).toBe("expired");
  });

  test("a forward jump of the wall clock expires a hold early, never late", async () => {
    const { clock, hold } = await acquire(() => ({ kind: "hang" }));
    clock.moveWall(3_600_000);
    expect(reasonOf(hold)).toBe("expired");
    clock.moveWall(-3_600_000);
    expect([hold.remainingMs(), hold.signal.aborted]).toEqual([0, true]);
  });

  test("counts from a renewal's send time, not from its response", async () => {
    const { clock, node, hold } = await acquire(() => {
      clock.advance(2_000);
      return renewed;
    });
    clock.advance(5_000);
    // Sent at 5,000 and acknowledged at 7,000, so it is safe until 5,000 + 13,500.
    await until("the renewal", () => hold.remainingMs() === 11_500);
    expect(countOf(node, "keepalive")).toBe(1);
  });

  test("an acknowledgement that arrives after the deadline does not revive the hold", async () => {
    let replyLate: (reply: FakeResponse) => void = () => {};
    const { clock, node, hold } = await acquire(
      () => new Promise((resolve) => (replyLate = resolve)),
    );
    clock.advance(5_000);
    await until("the renewal", () => countOf(node, "keepalive") === 1);
    clock.skip(10_000);
    replyLate(renewed);
    // Nothing reads the hold meanwhile, so the response handler itself must detect that it is too
    // late.
    await until("nothing is planned any more", () => clock.dueInMs().length === 0);
    expect(reasonOf(hold)).toBe("expired");
  });

  test("aborts at once when the lease is gone", async () => {
    const { clock, hold } = await acquire(() =>
      problem(404, "lease_not_found", { leaseId: "l44" }),
    );
    clock.advance(5_000);
    await until("the end", () => hold.signal.aborted);
    expect(reasonOf(hold)).toBe("leaseGone");
  });

  test("aborts when the client is closed, because renewals stop", async () => {
    const { clock, client, hold } = await acquire(() => renewed);
    client.close();
    expect(reasonOf(hold)).toBe("closed");
    expect(clock.dueInMs()).toEqual([]);
  });
});

describe("renewal", () => {
  test("is sent every third of the TTL", async () => {
    const { clock, node, hold } = await acquire(() => renewed);
    clock.advance(4_999);
    expect(countOf(node, "keepalive")).toBe(0);
    for (let round = 1; round <= 5; round++) {
      clock.advance(round === 1 ? 1 : 5_000);
      await until(`renewal ${round}`, () => hold.remainingMs() === 13_500);
      expect(countOf(node, "keepalive")).toBe(round);
    }
    expect(node.received.at(-1)?.path).toBe("/v1/leases/l44/keepalive");
  });

  test("continues after a node hangs, with another renewal after a sixth of the TTL", async () => {
    let hangs = 1;
    const { clock, node, hold } = await acquire(() => (hangs-- > 0 ? { kind: "hang" } : renewed));
    clock.advance(5_000);
    await until("the first attempt", () => countOf(node, "keepalive") === 1);
    clock.advance(2_500);
    await until("the renewal", () => hold.remainingMs() === 13_500);
    expect(countOf(node, "keepalive")).toBe(2);
  });

  // An unhandled rejection fails the run.
  test("that starts just as the time runs out ends the hold without an unhandled rejection", async () => {
    for (let leftMs = 5; leftMs < 100; leftMs += 10) {
      const { clock, hold } = await acquire(() => ({ kind: "hang" }));
      clock.skip(13_500 - leftMs);
      clock.advancePerReadMs = 10;
      clock.advance(0);
      clock.advancePerReadMs = 0;
      clock.advance(100);
      expect(reasonOf(hold)).toBe("expired");
    }
  });

  test("continues after an invalid response", async () => {
    let failures = 1;
    const { clock, node, hold } = await acquire(() =>
      failures-- > 0 ? problem(500, "internal") : renewed,
    );
    clock.advance(5_000);
    await until("the next renewal is planned", () => clock.dueInMs()[0] === 750);
    clock.advance(750);
    await until("the renewal", () => hold.remainingMs() === 13_500);
    expect(countOf(node, "keepalive")).toBe(2);
  });
});

describe("release", () => {
  test("called twice sends one request and returns one result", async () => {
    const { clock, node, hold } = await acquire(() => released);
    const both = await Promise.all([hold.release(), hold.release()]);
    expect(both).toEqual([
      { ok: true, value: { name: "a", fence: 44, revision: 50 } },
      { ok: true, value: { name: "a", fence: 44, revision: 50 } },
    ]);
    expect(await hold.release()).toEqual(both[0]);
    expect(countOf(node, "release")).toBe(1);
    expect(reasonOf(hold)).toBe("released");
    expect(clock.dueInMs()).toEqual([]);
  });

  test("is still sent after the hold is lost, and not_holder is final", async () => {
    const { clock, node, hold } = await acquire((_received, action) =>
      action === "release" ? problem(409, "not_holder", { holderFence: 70 }) : { kind: "hang" },
    );
    clock.advance(13_500);
    const result = await hold.release();
    expect(result.ok ? undefined : result.error.code).toBe("not_holder");
    await hold.release();
    expect(countOf(node, "release")).toBe(1);
    expect(reasonOf(hold)).toBe("expired");
  });

  test("that failed is retried by the next call, with the same idempotency key", async () => {
    let failures = 1;
    const { node, hold } = await acquire(() =>
      failures-- > 0 ? problem(500, "internal") : released,
    );
    expect((await hold.release()).error?.code).toBe("internal");
    expect((await hold.release()).ok).toBe(true);
    const ids = node.received
      .filter((received) => received.path.endsWith("release"))
      .map((received) => received.headers["idempotency-key"]);
    expect(ids).toHaveLength(2);
    expect(ids[0]).toBe(ids[1]);
  });

  test("names the store that granted the hold, and returns another store's error", async () => {
    const { node, hold } = await acquire(() => problem(412, "store_changed"));
    expect(await hold.release()).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect([countOf(node, "release"), node.received.at(-1)?.headers["keyhold-store"]]).toEqual([
      1,
      "s1",
    ]);
  });

  test("is not retried on another store that only reports the request as forgotten", async () => {
    const forgotten = problem(504, "outcome_unknown", { forgotten: true });
    if (forgotten.kind !== "json") throw new Error("a problem is JSON");
    const { node, hold } = await acquire(() => ({
      ...forgotten,
      headers: { ...forgotten.headers, "keyhold-position": "s2.7" },
    }));
    expect(await hold.release()).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect(countOf(node, "release")).toBe(1);
  });

  test("happens automatically at the end of an `await using` block", async () => {
    const { node, hold } = await acquire(() => released);
    {
      await using held = hold;
      expect(held.fence).toBe(44);
    }
    expect(countOf(node, "release")).toBe(1);
  });
});

describe("verify", () => {
  test("sends the fencing token", async () => {
    const verified = {
      name: "a",
      fence: 44,
      storeId: "s1",
      leaseId: "l44",
      owner: null,
      remainingMs: 9_000,
    };
    const { node, hold } = await acquire(() => json(200, verified));
    expect(await hold.verify()).toEqual({ ok: true, value: verified });
    expect(node.received.at(-1)?.json()).toEqual({ fence: 44 });
  });

  test("that finds another store ends the hold", async () => {
    const { hold } = await acquire(() => problem(412, "store_changed"));
    expect(await hold.verify()).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect(reasonOf(hold)).toBe("leaseGone");
  });

  test("that finds another holder ends the hold", async () => {
    const { hold } = await acquire(() => problem(409, "not_holder", { holderFence: 70 }));
    const result = await hold.verify();
    expect(result.ok ? undefined : result.error.code).toBe("not_holder");
    expect(reasonOf(hold)).toBe("notHolder");
  });
});
