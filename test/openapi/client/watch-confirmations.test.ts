// Watches and holds against scripted nodes that confirm, in virtual time.

import { describe, expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { Confirmations } from "../../../openapi/client/watches/confirmations.ts";
import { putAt } from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";
import { socketInMemory } from "./socket-nodes.ts";

/** A node responds after `delayMs`, and catches a watch up unless `syncs` is false. */
type Node = {
  delayMs?: number;
  isDown?: boolean;
  syncs?: boolean;
  renews?: boolean;
  /** Renewals take this long, and get a message of their own. */
  commitMs?: number;
  storeId?: string;
  roundInMs?: number;
  /** Its renewals over REST take this long. */
  restMs?: number;
};

/** The client's home is `a`. */
function start(nodes: Record<string, Node> = { a: {}, b: {} }) {
  const clock = new ManualClock();
  const [sockets, asked, restRenewals] = [[], [], []];
  const lease = { ttlMs: 15_000, isGone: false, isRestSilent: false, releaseAsked: undefined };
  const openSocket = ({ endpoint }) => {
    const name = new URL(endpoint).hostname;
    const node = nodes[name];
    const send = (event, message) => emit(event, { watchId: "w", ...message });
    const later = (act) => clock.setTimer(node.delayMs ?? 0, () => socket.isOpen && act());
    const limits = { heartbeatMs: 1, confirmMs: 3_000 };
    const hello = { storeId: node.storeId ?? "s1", limits };
    const position = { revision: 1, currentForMs: 4_900 };
    later(() => (node.isDown ? emit("close", "refused") : send("hello", hello)));
    const socket = socketInMemory({
      "watch:open": (message, onAck) =>
        later(() => {
          socket.from = message.from;
          onAck({ ok: true, startRevision: 1 });
          socket.isSynced = node.syncs !== false;
          if (socket.isSynced) send("watch:synced", position);
        }),
      "watch:confirm": (message) => {
        asked.push({ atMs: clock.monotonicMs(), leaseIds: message.leaseIds });
        const ttlMs = lease.isGone ? null : lease.ttlMs;
        const { releaseAsked } = lease;
        const renewals = message.leaseIds?.map((leaseId) => ({ leaseId, ttlMs, releaseAsked }));
        const result = { renewals: node.renews === false ? [] : renewals };
        if (renewals && node.commitMs !== undefined)
          clock.setTimer(node.commitMs, () => socket.isOpen && send("watch:renewed", result));
        later(() =>
          send("watch:confirmed", {
            ...(socket.isSynced && position),
            ...(renewals && node.commitMs === undefined && result),
            roundInMs: node.roundInMs,
          }),
        );
      },
    });
    const emit = socket.send;
    sockets.push(Object.assign(socket, { name, send, isSynced: false }));
    return socket.client;
  };
  const fetch = async ({ url }: Request) => {
    const headers = { "keyhold-position": "s1.7" };
    if (url.endsWith("/keepalive")) restRenewals.push(clock.monotonicMs());
    if (lease.isRestSilent) await new Promise(() => {});
    const { restMs } = nodes[new URL(url).hostname];
    if (restMs !== undefined) await new Promise((resolve) => clock.setTimer(restMs, resolve));
    const broken = { name: "x", by: "ann", reason: null };
    if (lease.isGone)
      return Response.json(
        { type: "urn:keyhold:problem:lease_not_found", code: "lease_not_found", broken },
        { status: 404, headers },
      );
    const { ttlMs, releaseAsked } = lease;
    const grant = { name: "x", fence: 7, storeId: "s1", leaseId: "l1", ttlMs, ticket: null };
    return Response.json({ ...grant, releaseAsked }, { headers });
  };
  const client = createClient({
    endpoints: Object.keys(nodes).map((name) => `http://${name}`),
    environment: { clock, fetch, openSocket, random: () => 0 },
  });
  onTestFinished(() => client.close());
  const states = [];
  const revisions = [];
  return {
    ...{ client, clock, nodes, sockets, asked, restRenewals, lease, states, revisions },
    async follow() {
      for await (const item of client.watch({ prefix: "", onStatus: (it) => states.push(it) }))
        if (item.kind === "events") revisions.push(item.revision);
    },
    acquire: (more = {}) => unwrap(client.locks.acquire("x", { ttlMs: lease.ttlMs, ...more })),
    pass: clock.pass,
  };
}

describe("a quiet application", () => {
  test.each([
    [15_000, 10],
    [10_000, 12],
  ])("with a TTL of %i ms needs %i exchanges in 31 s, and no others", async (ttlMs, count) => {
    const { follow, acquire, pass, lease, asked, restRenewals, states } = start();
    lease.ttlMs = ttlMs;
    const hold = await acquire();
    void follow();
    await pass(31_500);
    expect(asked.map(({ leaseIds }) => leaseIds)).toEqual(Array(count).fill(["l1"]));
    expect([restRenewals, states, hold.state]).toEqual([[], ["live"], "held"]);
  });

  test("with several watches renews through one of them", async () => {
    const { follow, acquire, pass, asked } = start();
    await acquire();
    for (let i = 0; i < 3; i++) void follow();
    await pass(3_500);
    expect(asked.map(({ leaseIds }) => leaseIds)).toEqual([["l1"], undefined, undefined]);
  });

  test("asks shortly before the rounds that its node recommends", async () => {
    const { follow, pass, asked } = start({ a: { roundInMs: 600 } });
    void follow();
    await pass(6_000);
    expect(asked[1].atMs - asked[0].atMs).toBe(2_450);
  });
});

describe("a renewal over a watch", () => {
  test("counts from when it was sent", async () => {
    const { follow, acquire, pass, asked, clock, nodes } = start();
    const hold = await acquire();
    void follow();
    await pass(200);
    nodes.a.delayMs = 1_000;
    await pass(4_200);
    expect(hold.remainingMs()).toBe(asked[0].atMs + 13_500 - clock.monotonicMs());
  });

  test.each([
    ["fails", 5_000, { renews: false }],
    ["gets no response", 6_000, { delayMs: 1e9 }],
    ["never commits", 6_000, { commitMs: 1e9 }],
  ])("that %s is followed by one over REST within %i ms", async (_, withinMs, fault) => {
    const { follow, acquire, pass, restRenewals, clock, nodes } = start({ a: {} });
    const [hold, heldAtMs] = [await acquire(), clock.monotonicMs()];
    void follow();
    await pass(200);
    Object.assign(nodes.a, fault);
    await pass(20_000);
    expect(restRenewals[0] - heldAtMs).toBeLessThanOrEqual(withinMs);
    expect(hold.state).toBe("held");
  });

  test("that keeps failing is not retried faster than the watch asks anyway", async () => {
    const { follow, acquire, pass, lease, asked } = start({ a: { renews: false } });
    await acquire();
    lease.isRestSilent = true;
    void follow();
    await pass(5_500);
    asked.length = 0;
    await pass(6_000);
    expect(asked).toHaveLength(2);
  });

  test("whose response is late does not report an earlier request for the release", async () => {
    const { follow, acquire, pass, lease, nodes } = start({ a: {} });
    const revisions = [];
    (await acquire()).onReleaseAsked(({ revision }) => revisions.push(revision));
    void follow();
    await pass(200);
    nodes.a.commitMs = 5_000;
    lease.releaseAsked = { fence: 7, revision: 8 };
    await pass(3_300);
    lease.releaseAsked = { fence: 7, revision: 9 };
    await pass(10_000);
    expect(revisions).toEqual([9]);
  });

  test("that succeeds again ends the retries over REST", async () => {
    const { follow, acquire, pass, restRenewals, nodes, lease } = start({ a: { renews: false } });
    const hold = await acquire();
    void follow();
    lease.isRestSilent = true;
    await pass(5_500);
    nodes.a.renews = true;
    await pass(30_000);
    expect(restRenewals.length).toBeLessThanOrEqual(2);
    expect(hold.state).toBe("held");
  });

  test("that is slow, as in an election, opens no other connection", async () => {
    const { follow, acquire, pass, restRenewals, nodes, states } = start({
      a: { commitMs: 2_400 },
    });
    const hold = await acquire();
    void follow();
    await pass(4_000);
    nodes.a.commitMs = undefined;
    await pass(20_000);
    expect([restRenewals, states, hold.state]).toEqual([[], ["live"], "held"]);
  });

  test.each([6_000, 10_000, 15_000])(
    "whose watch is closed leaves a TTL of %i ms the promised time for a commit",
    async (ttlMs) => {
      const { client, acquire, pass, nodes, lease, restRenewals } = start({ a: {} });
      lease.ttlMs = ttlMs;
      const hold = await acquire();
      const watch = client.watch({ prefix: "" });
      void (async () => {
        for await (const _ of watch);
      })();
      const commitMs = Math.min(ttlMs / 2, 5_000) - 50;
      Object.assign(nodes.a, { commitMs, restMs: commitMs });
      while (restRenewals.length === 0) await pass(50);
      watch.close();
      await pass(ttlMs);
      expect(hold.state).not.toBe("lost");
    },
  );

  test("that fails late leaves the time for a slow commit on another node", async () => {
    const { follow, acquire, pass, nodes } = start();
    const hold = await acquire();
    void follow();
    Object.assign(nodes.a, { commitMs: 4_000, renews: false, restMs: 1e9 });
    nodes.b.restMs = 4_900;
    await pass(14_000);
    expect(hold.state).not.toBe("lost");
  });

  test("that never ends delays only one renewal over REST", async () => {
    const { follow, acquire, pass, restRenewals } = start({ a: { commitMs: 1e9 } });
    await acquire();
    void follow();
    await pass(15_000);
    expect(restRenewals[1] - restRenewals[0]).toBeLessThanOrEqual(5_000);
  });

  test.each([
    [6_000, true],
    [5_900, false],
  ])("is used for a TTL of %i ms: %s", async (ttlMs, isUsed) => {
    const { follow, acquire, pass, lease, asked } = start();
    lease.ttlMs = ttlMs;
    await acquire();
    void follow();
    await pass(7_000);
    expect(asked.some(({ leaseIds }) => leaseIds !== undefined)).toBe(isUsed);
  });

  test("is not sent for a resumed hold before its first renewal has succeeded", async () => {
    const { client, follow, pass, asked } = start({ a: { restMs: 2_000 } });
    void follow();
    void client.locks.resume({ name: "x", fence: 7, storeId: "s1", leaseId: "l1", ttlMs: 15_000 });
    await pass(6_500);
    expect(asked.map(({ leaseIds }) => leaseIds)).toEqual([undefined, ["l1"]]);
  });

  test("is not sent after renewForMs", async () => {
    const { follow, acquire, pass, asked } = start();
    await acquire({ renewForMs: 4_000 });
    void follow();
    await pass(10_000);
    expect(asked.map(({ leaseIds }) => leaseIds)).toEqual([["l1"], undefined, undefined]);
  });

  test("brings a request for the release", async () => {
    const { follow, acquire, pass, lease, restRenewals } = start();
    const revisions = [];
    (await acquire()).onReleaseAsked(({ revision }) => revisions.push(revision));
    lease.releaseAsked = { fence: 7, revision: 8 };
    void follow();
    await pass(3_500);
    expect([revisions, restRenewals]).toEqual([[8], []]);
  });

  test("whose response is late does not shorten a hold that was renewed since", async () => {
    const { follow, acquire, pass, clock, restRenewals } = start({ a: { commitMs: 3_500 } });
    const hold = await acquire();
    void follow();
    await pass(7_000);
    expect(hold.remainingMs()).toBe(restRenewals[0] + 13_500 - clock.monotonicMs());
  });

  test("is not sent to another store", async () => {
    const { follow, acquire, pass, asked } = start({ a: { storeId: "s2" } });
    await acquire();
    void follow();
    await pass(3_500);
    expect(asked.map(({ leaseIds }) => leaseIds)).toEqual([undefined]);
  });

  test("that finds the lease gone ends the hold with the cause", async () => {
    const { follow, acquire, pass, lease } = start();
    const hold = await acquire();
    void follow();
    lease.isGone = true;
    await pass(3_500);
    expect(hold.signal.reason.message).toMatch(/broken by ann/);
  });

  test("does not revive a hold that expired while the process was paused", async () => {
    const { follow, acquire, pass, clock, nodes, asked } = start();
    const hold = await acquire();
    void follow();
    await pass(200);
    nodes.a.delayMs = 500;
    await pass(3_000);
    expect(asked).toHaveLength(1);
    // The deadline has passed, but would not have with this renewal.
    clock.moveWall(11_000);
    await pass(500);
    expect(hold.state).toBe("lost");
  });
});

describe("a watch", () => {
  test("is current from when it asked, however late the response is", async () => {
    const { follow, pass, nodes, asked, clock, states } = start();
    void follow();
    await pass(200);
    nodes.a.delayMs = 1_500;
    await pass(3_000);
    nodes.a.delayMs = 1e9;
    await pass(asked[0].atMs + 4_850 - clock.monotonicMs());
    expect(states).toEqual(["live"]);
    await pass(50);
    expect(states).toEqual(["live", "away"]);
  });

  test("leaves a node that goes silent while the watch catches up", async () => {
    const { follow, pass, nodes, sockets, states } = start({ a: { syncs: false }, b: {} });
    void follow();
    await pass(10_000);
    expect(sockets, "a node that responds is kept").toHaveLength(1);
    nodes.a.delayMs = 1e9;
    await pass(4_200);
    expect([sockets.map(({ name }) => name), states]).toEqual([["a", "b"], ["live"]]);
  });

  test("stays on a node whose confirmation waits behind changes", async () => {
    const { follow, pass, nodes, sockets, states } = start();
    void follow();
    await pass(200);
    nodes.a.delayMs = 1e9;
    for (let revision = 2; revision < 12; revision++) {
      await pass(1_000);
      sockets[0].send("watch:events", { batches: [putAt(revision)] });
    }
    expect([sockets.length, states]).toEqual([1, ["live", "away"]]);
  });

  test("does not blame its node for a pause of its own process", async () => {
    const { follow, pass, nodes, sockets, clock, states } = start();
    void follow();
    await pass(200);
    nodes.a.delayMs = 11_000;
    await pass(3_000);
    nodes.a.delayMs = 0;
    clock.skip(10_000);
    await pass(2_000);
    expect([sockets.length, states]).toEqual([1, ["live", "away", "live"]]);
  });

  test("keeps a slow handshake while it tries the next node, so its retries end", async () => {
    const { follow, pass, sockets } = start({ a: { delayMs: 4_000 }, b: { delayMs: 4_000 } });
    void follow();
    await pass(15_000);
    expect(sockets).toMatchObject([{ name: "a", isSynced: true }, { name: "b" }]);
  });

  test("returns home without a gap, a duplicate or a moment away, and backs off until it can", async () => {
    const { follow, pass, nodes, sockets, states, revisions } = start({
      a: { isDown: true },
      b: {},
    });
    void follow();
    await pass(25_000);
    expect(sockets.map(({ name }) => name)).toEqual(["a", "b", "a"]);
    sockets[1].send("watch:events", { batches: [putAt(2)] });
    nodes.a = { delayMs: 500 };
    while (sockets.length < 4) await pass(50);
    await pass(700);
    sockets[1].send("watch:events", { batches: [putAt(3)] });
    await pass(500);
    expect(sockets.filter(({ isOpen }) => isOpen)).toMatchObject([
      { name: "a", from: { revision: 3 } },
    ]);
    sockets[3].send("watch:events", { batches: [putAt(3), putAt(4)] });
    await pass(60_000);
    expect([revisions, states, sockets.length]).toEqual([[2, 3, 4], ["live"], 4]);
  });

  test("that is closed away from home leaves no timer, even if it is never read again", async () => {
    const { client, pass, sockets, clock } = start({ a: { isDown: true }, b: {} });
    const watch = client.watch({ prefix: "" });
    void (async () => {
      for await (const { kind } of watch) if (kind === "events") await new Promise(() => {});
    })();
    await pass(1_000);
    sockets[1].send("watch:events", { batches: [putAt(2)] });
    await pass(50);
    watch.close();
    expect(clock.dueInMs()).toEqual([]);
  });
});

test("a watch is still confirmed after another on its socket was closed", () => {
  const [clock, asked] = [new ManualClock(), []];
  const link = { socket: { emit: (_, { watchId }) => asked.push(watchId) } };
  const leases = { toArray: () => [] };
  const confirmations = new Confirmations({ clock, link, leases, confirmMs: 3_000 });
  for (const watchId of ["kept", "closed"]) confirmations.plan(watchId, undefined);
  confirmations.remove("closed");
  clock.advance(3_000);
  expect(asked).toEqual(["kept"]);
});

test("a watch is current from its own request, although another on its socket asked later", () => {
  const clock = new ManualClock();
  const [link, leases] = [{ socket: { emit() {} } }, { toArray: () => [] }];
  const confirmations = new Confirmations({ clock, link, leases, confirmMs: 3_000 });
  for (const watchId of ["early", "late"]) {
    confirmations.plan(watchId, undefined);
    clock.advance(1_000);
  }
  const currentUntilMs = confirmations.responded({ watchId: "early", currentForMs: 3_000 });
  expect(currentUntilMs - clock.monotonicMs()).toBe(2_000);
});
