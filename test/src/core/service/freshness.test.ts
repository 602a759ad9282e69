import { expect, onTestFinished, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { KeyholdNode } from "../../../../src/core/service/node.ts";
import { Freshness } from "../../../../src/core/service/watches/freshness.ts";
import { NodeCluster } from "./node-cluster.ts";

// A tick is 10 ms, and a node is stale after 3 s.
const rest = {
  contentType: "text/plain",
  precondition: { kind: "none" },
  leaseId: null,
  author: null,
  comment: null,
} as const;
const put = { kind: "configPut", key: "k", value: new Uint8Array(), ...rest } as const;
const write = { caller: anyone, requestId: null, timeoutMs: 5_000 };
const noLeader = { ok: false, error: { kind: "noLeader" } };
const everything = () => true;

async function startCluster(): Promise<NodeCluster> {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  await cluster.tick(30);
  return cluster;
}

/** Reads a watch whenever it is ready, and records its errors. */
function errorsOfWatch(node: KeyholdNode, whileCurrent = true): readonly string[] {
  const errors: string[] = [];
  const onReady = () => {
    const next = opened.ok ? opened.value.next({ batchesMax: 100, bytesMax: 100_000 }) : opened;
    if (!next.ok) errors.push(next.error.kind);
  };
  const opened = node.openWatch({
    caller: anyone,
    targets: [{ kind: "config", prefix: "" }],
    from: null,
    onReady,
    whileCurrent,
  });
  expect(opened.ok).toBe(true);
  return errors;
}

test.each([
  { name: "a leader", index: 0 },
  { name: "a follower", index: 2 },
])(
  "$name that is cut off ends its watches after 3 s, and serves new ones once it is back",
  async ({ index }) => {
    const cluster = await startCluster();
    const member = cluster.member(index);
    const [errors, others] = [errorsOfWatch(member.node), errorsOfWatch(cluster.member(1).node)];
    const internal = errorsOfWatch(member.node, false);
    await cluster.tick(400);

    member.loses = everything;
    await cluster.tick(260);
    expect(errors).toEqual([]);
    await cluster.tick(41);
    expect(errors).toEqual(["noLeader"]);

    await cluster.tick(40);
    expect(
      await member.node.confirmCurrent({ timeoutMs: 5_000 }),
      "it needs no wait to know",
    ).toEqual(noLeader);
    expect(others, "an election ends no watch on the majority").toEqual([]);
    expect(internal).toEqual([]);

    member.loses = () => false;
    await cluster.tick(50);
    const confirmed = member.node.confirmCurrent({ timeoutMs: 5_000 });
    await cluster.tick(1);
    expect(await confirmed).toEqual({ ok: true, value: null });
  },
);

test("a follower that has a leader but lags in its log ends its watches, and confirms no new one", async () => {
  const cluster = await startCluster();
  const lagging = cluster.member(2);
  const errors = errorsOfWatch(lagging.node);
  lagging.loses = ({ kind }) => kind === "appendEntries";
  void cluster.member(0).node.execute<"configPut">(put, write);
  await cluster.tick(1);

  const confirmed = lagging.node.confirmCurrent({ timeoutMs: 1_000 });
  await cluster.tick(310);
  expect(lagging.node.status().leaderId).toBe("n1");
  expect(await confirmed).toEqual({ ok: false, error: { kind: "noLeader", isLeaderKnown: true } });
  expect(errors).toEqual(["noLeader"]);
});

test("a lock wait on a node that is cut off returns its queue position", async () => {
  const cluster = await startCluster();
  const lease = { kind: "own", ttlMs: 30_000 } as const;
  const acquire = {
    kind: "lockAcquire",
    name: "l",
    lease,
    waitMs: 600_000,
    owner: null,
    limit: 1,
  } as const;
  const held = { ...write, holdMs: 60_000, signal: new AbortController().signal };
  void cluster.member(0).node.acquire(acquire, held);
  await cluster.tick(5);
  const ends: unknown[] = [];
  void cluster
    .member(2)
    .node.acquire(acquire, held)
    .then((end) => ends.push(end));
  await cluster.tick(400);
  expect(ends).toEqual([]);

  cluster.member(2).loses = everything;
  await cluster.tick(310);
  expect(ends).toEqual([{ ok: true, value: expect.objectContaining({ kind: "queued" }) }]);
});

test("a node without watchers stops probing, and is not stale for the next one", async () => {
  const cluster = await startCluster();
  const member = cluster.member(2);
  void member.node.confirmCurrent({ timeoutMs: 1_000 });
  await cluster.tick(610);
  let probes = 0;
  const driver = member.node.inside;
  const readIndex = driver.readIndex.bind(driver);
  driver.readIndex = (read) => {
    // The probes for readiness never stop.
    if (!read.isBackground) probes += 1;
    readIndex(read);
  };
  await cluster.tick(400);
  expect(probes).toBe(0);

  const errors = errorsOfWatch(member.node);
  await cluster.tick(300);
  expect({ errors, probes }).toEqual({ errors: [], probes: 10 });
});

test.each([
  ["keeps its watches if a probe succeeds", true, [100, 900], [false, false]],
  ["ends them after a second if none does", false, [900, 100], [false, true]],
  ["gets no more time from a further pause", false, [4_000], [true]],
])("a node that was paused %s", (_, isConfirmed, stepsMs, expected) => {
  let [nowMs, isEnded] = [0, false];
  const probes = [];
  const freshness = new Freshness({
    driver: { readIndex: ({ settle }) => probes.push(settle) },
    clock: { monotonicMs: () => nowMs },
    timing: { tickMs: 100, electionTicks: 10 },
  });
  freshness.guard({}, () => {
    isEnded = true;
  });
  const isEndedAfter = (ms: number) => {
    nowMs += ms;
    freshness.tick(false);
    return isEnded;
  };
  expect([0, 4_000].map(isEndedAfter)).toEqual([false, false]);
  expect(freshness.currentForMs()).toBe(-1_000);
  if (isConfirmed) probes.at(-1)({ kind: "ready" });
  expect(stepsMs.map(isEndedAfter)).toEqual(expected);
});

test("closing a watch does not keep another from ending on a stale node", async () => {
  const cluster = await startCluster();
  const member = cluster.member(2);
  const errors = errorsOfWatch(member.node);
  const options = {
    caller: anyone,
    targets: [],
    from: null,
    onReady: () => {},
    whileCurrent: true,
  };
  member.node.openWatch(options).value.close();
  member.loses = everything;
  await cluster.tick(310);
  expect(errors).toEqual(["noLeader"]);
});

test("one confirmation that timed out does not reject the next", async () => {
  const cluster = await startCluster();
  const member = cluster.member(2);
  for (const isCutOff of [true, false]) {
    member.loses = () => isCutOff;
    const confirmed = member.node.confirmCurrent({ timeoutMs: isCutOff ? 10 : 1_000 });
    await cluster.tick(isCutOff ? 2 : 100);
    expect((await confirmed).ok).toBe(!isCutOff);
  }
});

test("a node that was current just before a pause gets time for a probe", () => {
  let [nowMs, isEnded] = [0, false];
  const freshness = new Freshness({
    driver: { readIndex() {} },
    clock: { monotonicMs: () => nowMs },
    timing: { tickMs: 100, electionTicks: 10 },
  });
  freshness.guard({}, () => {
    isEnded = true;
  });
  for (nowMs of [5_000, 5_100, 9_100]) freshness.tick(false);
  expect([freshness.currentForMs(), isEnded]).toEqual([-1_100, false]);
});

test("a slow probe shows that the node was current when that probe started", () => {
  let nowMs = 0;
  const probes = [];
  const freshness = new Freshness({
    driver: { readIndex: ({ settle }) => probes.push(settle) },
    clock: { monotonicMs: () => nowMs },
    timing: { tickMs: 100, electionTicks: 10 },
  });
  for (nowMs of [100, 500, 900]) freshness.tick(true);
  nowMs = 1_100;
  probes[1]({ kind: "ready" });
  expect(freshness.currentForMs()).toBe(2_400);
});
