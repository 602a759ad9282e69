import { describe, expect, test } from "vitest";
import { toFormat9 } from "../../../../src/core/codec/format-9.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { readinessOf } from "../../../../src/core/service/cluster/readiness.ts";
import { StateCheck } from "../../../../src/core/service/cluster/state-check.ts";
import { firstSlice, hashSlice } from "../../../../src/core/service/cluster/state-hash.ts";
import { encodeRecord } from "../../../../src/node/storage/records.ts";
import { decodeRow, encodeRow } from "../../../../src/node/storage/rows.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const encode = (text: string) => new TextEncoder().encode(text);

async function started(limits = {}) {
  const cluster = new NodeCluster({ stateCheckIntervalMs: 100, ...limits });
  await cluster.tick(50);
  const nodes = [0, 1, 2].map((index) => cluster.member(index).node);
  const run = async (command, ticks = 2, node = nodes[0]) => {
    const result = node.execute(command, { caller: anyone, requestId: null, timeoutMs: 5_000 });
    await cluster.tick(ticks);
    expect(await result).toMatchObject({ ok: true });
  };
  const put = (key: string, value = "good", node = nodes[0]) => run(make.put(key, value), 2, node);
  /** Runs until a pass that began after the call has ended on the given nodes. */
  const pass = async (among = nodes) => {
    const wanted = among.map((node) => node.completedStateChecks + 2);
    for (
      let ticks = 0;
      among.some((node, i) => node.completedStateChecks < wanted[i]);
      ticks += 10
    ) {
      expect(ticks).toBeLessThan(2_000);
      await cluster.tick(10);
    }
  };
  const mismatches = () => nodes.map((node) => node.status().stateMismatch?.leaderId ?? null);
  const runUntil = async (holds: () => boolean) => {
    for (let ticks = 0; !holds(); ticks++) {
      expect(ticks).toBeLessThan(2_000);
      await cluster.tick(1);
    }
  };
  return {
    cluster,
    nodes,
    runUntil,
    run,
    put,
    pass,
    mismatches,
    [Symbol.dispose]: () => cluster.stop(),
  };
}

const corrupt = (tables, key: string) =>
  tables.put("config", key, { ...tables.get("config", key), value: encode("evil") });
const valueAt = (node, key: string) =>
  new TextDecoder().decode(node.inside.tables.get("config", key)?.value);
const large = "x".repeat(200_000);

describe("comparing replicas", () => {
  test("equal replicas report nothing, while writes continue between the slices", async () => {
    using test = await started();
    for (let i = 0; i < 50; i++) await test.put(`k${i % 10}`, i < 4 ? large : `${i}`);
    await test.pass();
    expect(test.mismatches()).toEqual([null, null, null]);
  });

  test.each([
    ["a changed value in the first slice", (tables) => corrupt(tables, "z")],
    ["a changed value in a later slice", (tables) => corrupt(tables, "a")],
    ["a missing key", (tables) => tables.delete("config", "a")],
    ["an extra key", (tables) => tables.put("config", "0", tables.get("config", "a"))],
    ["an extra role", (tables) => tables.put("roles", "r", { grants: [] })],
    [
      "a changed counter",
      (tables) => tables.put("meta", "state", { ...tables.get("meta", "state"), leaseCount: 1 }),
    ],
  ])("a follower with %s diverges", async (_name, change) => {
    using test = await started();
    for (const key of ["a", "z"]) await test.put(key);
    for (let i = 0; i < 6; i++) await test.put(`k${i}`, large);
    change(test.nodes[2].inside.tables);
    await test.runUntil(() => test.nodes[2].status().diverged);
    expect(test.mismatches()).toEqual([null, null, "n1"]);
  });

  test("a follower that applies many entries in one step hashes at the index of each check", async () => {
    using test = await started({ logEntriesMax: 1_000, logEntriesKept: 500 });
    test.cluster.member(2).away = true;
    const before = test.nodes[2].completedStateChecks;
    for (let i = 0; i < 40; i++) await test.put("a", `${i}`);
    test.cluster.member(2).away = false;
    const seen = new Set();
    for (let i = 0; i < 10; i++) {
      await test.cluster.tick(1);
      seen.add(test.mismatches()[2]);
    }
    expect(test.nodes[2].completedStateChecks).toBeGreaterThan(before + 1);
    expect([...seen, test.cluster.member(2).snapshots]).toEqual([null, 0]);
  });

  test("an interval of 0 adds nothing to the log", async () => {
    using test = await started({ stateCheckIntervalMs: 0 });
    const { lastIndex } = test.nodes[0].status();
    await test.cluster.tick(100);
    expect(test.nodes[0].status().lastIndex).toBe(lastIndex);
  });
});

describe("a replica that a majority contradicts", () => {
  const recovering = { ok: false, error: { kind: "recovering" } };
  const call = { caller: anyone, requestId: null, minRevision: null, timeoutMs: 5_000 };

  /** The node at `index` has diverged, and gets no snapshot yet. */
  async function diverged(index = 2) {
    const test = await started();
    await test.put("a");
    test.cluster.member(index).losesSnapshots = true;
    corrupt(test.nodes[index].inside.tables, "a");
    await test.runUntil(() => test.nodes[index].status().diverged);
    return test;
  }

  test.each([0, 2])("is repaired under writes, and no other is: node %i", async (index) => {
    using test = await diverged(index);
    test.cluster.member(index).losesSnapshots = false;
    let written = 0;
    for (; test.nodes[index].status().diverged; written++) {
      expect(written).toBeLessThan(1_000);
      await test.run(make.put(`k${written}`, "v"), 3, test.nodes[1]);
    }
    await test.pass();
    expect(
      test.nodes.map((node) => [valueAt(node, "a"), valueAt(node, `k${written - 1}`)]),
    ).toEqual(Array(3).fill(["good", "v"]));
    expect(test.nodes.map((node) => node.inside.repairs)).toEqual(
      [0, 1, 2].map((i) => Number(i === index)),
    );
    expect(test.mismatches()).toEqual([null, null, null]);
  });

  test("serves no read, write or watch, and is not ready, also after a restart", async () => {
    using test = await diverged();
    for (const restarts of [false, true]) {
      if (restarts) test.cluster.member(2).restart();
      const { node } = test.cluster.member(2);
      for (const consistency of ["stale", "linearizable"] as const)
        expect(
          await node.read({ kind: "config", key: "a", revision: null }, { ...call, consistency }),
        ).toEqual(recovering);
      expect(await node.execute(make.put("b", "v"), call)).toEqual(recovering);
      expect(node.openSnapshot([], call)).toEqual(recovering);
      expect(
        node.openWatch({ ...call, targets: [], from: null, onReady: () => undefined }),
      ).toEqual(recovering);
      await test.cluster.tick(30);
      const checks = readinessOf(node.status(), {
        closing: false,
        noLeaderAdvice: () => undefined,
      });
      expect(checks.filter(({ ok }) => !ok).map(({ name }) => name)).toEqual(["state"]);
      expect(node.activity.proposalFailures.recovering).toBeGreaterThan(0);
    }
    test.cluster.member(2).losesSnapshots = false;
    const { node } = test.cluster.member(2);
    await test.runUntil(() => !node.status().diverged);
    expect(valueAt(node, "a")).toBe("good");
  });

  test("hands over its leadership, and declines to take it back", async () => {
    using test = await diverged(0);
    await test.cluster.tick(5);
    const leader = test.nodes.slice(1).find((node) => node.status().role === "leader");
    const transfer = leader?.transferLeadership(test.nodes[0].status().nodeId, call);
    await test.cluster.tick(40);
    expect(await transfer).toEqual({ kind: "timedOut" });
  });

  test("keeps the quorum when the leader dies, even if it alone has the last acknowledged writes", async () => {
    using test = await diverged();
    test.cluster.member(1).away = true;
    // More than the other logs keep.
    for (let i = 0; i < 60; i++) await test.put("b", `${i}`);
    test.cluster.member(0).away = true;
    test.cluster.member(1).away = false;
    await test.runUntil(() => test.nodes[1].status().role === "leader");
    await test.put("c", "later", test.nodes[1]);
    expect(test.cluster.member(1).snapshots).toBe(0);
    test.cluster.member(2).losesSnapshots = false;
    await test.runUntil(() => !test.nodes[2].status().diverged);
    await test.cluster.tick(5);
    for (const node of test.nodes.slice(1))
      expect(["a", "b", "c"].map((key) => valueAt(node, key))).toEqual(["good", "59", "later"]);
  });

  async function changed(test, change) {
    const leaderOf = () =>
      [0, 1, 2]
        .map((i) => test.cluster.member(i).node)
        .find((node) => node.status().role === "leader");
    await test.runUntil(() => leaderOf() !== undefined);
    const results = [];
    void leaderOf()
      .changeMembership(change, call)
      .then((result) => results.push(result));
    await test.runUntil(() => results.length > 0);
    // A removed node exits.
    if (change.kind === "remove" && results[0].kind === "made")
      test.cluster.member(Number(change.id.slice(1)) - 1).away = true;
    return results[0];
  }
  const remove = (test, id: string, force = false) => changed(test, { kind: "remove", id, force });
  const stranding = { kind: "refused", refusal: { kind: "lastHealthyVoter", voters: ["n3"] } };

  test("is not left as the last voter, even by force, until its repair is confirmed", async () => {
    using test = await diverged();
    expect(await remove(test, "n2")).toMatchObject({ kind: "made" });
    for (const force of [false, true]) expect(await remove(test, "n1", force)).toEqual(stranding);
    test.cluster.member(2).losesSnapshots = false;
    await test.runUntil(() => !test.nodes[2].status().diverged);
    await test.pass([test.nodes[0], test.nodes[2]]);
    expect(await remove(test, "n1")).toMatchObject({ kind: "made" });
    await test.runUntil(() => test.nodes[2].status().role === "leader");
    await test.put("b", "v", test.nodes[2]);
  });

  // The restart comes at different times between two of the diverged node's periodic checks.
  test.each([0, 2, 4, 6, 8])(
    "is not left as the last voter by a leader that has just restarted (%i)",
    async (ticks) => {
      using test = await diverged();
      await remove(test, "n2");
      // The leader must not find the verdict again in its log.
      for (let i = 0; i < 60; i++) await test.put("b", `${i}`);
      await test.cluster.tick(ticks);
      test.cluster.member(0).restart();
      await test.runUntil(() => test.cluster.member(0).node.status().role === "leader");
      expect(await remove(test, "n1")).toEqual(stranding);
    },
  );

  test.each(["n1", "n3"])(
    "allows the removal of %s, because a healthy voter remains",
    async (id) => {
      using test = await diverged();
      test.cluster.member(2).away = id === "n3";
      expect(await remove(test, id)).toMatchObject({ kind: "made" });
    },
  );

  test("is left alone, and confirms nothing, while no majority agrees", async () => {
    using test = await started();
    await test.put("a");
    test.cluster.member(1).away = true;
    corrupt(test.nodes[2].inside.tables, "a");
    const verdicts: string[] = [];
    for (const i of [0, 2])
      test.nodes[i].confirmState((verdict) => verdicts.push(`${i} ${verdict}`));
    await test.pass([test.nodes[0], test.nodes[2]]);
    expect([
      verdicts,
      test.mismatches()[2],
      test.nodes.some((node) => node.status().diverged),
    ]).toEqual([[], "n1", false]);
    test.cluster.member(1).away = false;
    await test.runUntil(() => verdicts.length === 2);
    expect(verdicts.sort()).toEqual(["0 confirmed", "2 contradicted"]);
  });
});

test("a read replica diverges if the only voter contradicts it", () => {
  const membership = { voters: ["n1"], votersOutgoing: [], learners: ["n2"], learnersNext: [] };
  let hasDiverged = false;
  const replica = {
    tables: { get: () => ({ appliedIndex: 5 }), range: () => [] },
    clock: { monotonicMs: () => 0 },
    status: () => ({ id: "n2", membership }),
    propose() {},
    diverge() {
      hasDiverged = true;
    },
  };
  const check = new StateCheck(replica, 100);
  check.applied({ kind: "stateCheck", member: "n1", previous: null, slice: firstSlice });
  const previous = { index: 5, hash: "another" };
  check.applied({ kind: "stateCheck", member: "n1", previous, slice: null });
  expect([check.mismatch?.leaderId, hasDiverged]).toEqual(["n1", true]);
});

test.each([
  { reports: ["n3", "n1", "n2"], suspects: ["n3"] },
  { reports: ["n1", "n2", "n3"], suspects: ["n3"] },
  { reports: ["n1", "n3"], suspects: [] },
])(
  "after the reports of $reports, and before any request, $suspects may need a repair",
  ({ reports, suspects }) => {
    const tables = { get: () => ({ clusterVersion: 7, appliedIndex: 5 }), range: () => [] };
    const membership = { voters: ["n1", "n2", "n3"], votersOutgoing: [] };
    const status = () => ({ id: "n1", membership, diverged: false });
    const check = new StateCheck(
      { tables, clock: { monotonicMs: () => 0 }, status, propose() {} },
      100,
    );
    const report = (member, hash = hashSlice(tables, firstSlice).hash) =>
      check.applied({ kind: "stateReport", member, hashed: { index: 5, hash } });
    check.applied({ kind: "stateCheck", member: "n1", previous: null, slice: firstSlice });
    for (const member of reports) report(member, member === "n3" ? "another" : undefined);
    // One equal slice does not show a repair.
    report("n3");
    expect(membership.voters.filter((id) => check.mayNeedRepair(id))).toEqual(suspects);
  },
);

test("a state from a snapshot is not judged by the hashes of the state before it", () => {
  const tables = { get: () => ({ clusterVersion: 7, appliedIndex: 5 }), range: () => [] };
  const membership = { voters: ["n1"], votersOutgoing: [], learners: ["n2"], learnersNext: [] };
  const outcomes: string[] = [];
  const replica = {
    tables,
    clock: { monotonicMs: () => 0 },
    status: () => ({ id: "n2", membership }),
    propose() {},
    diverge: () => outcomes.push("diverged"),
  };
  const check = new StateCheck(replica, 100);
  check.confirm((verdict) => outcomes.push(verdict));
  check.applied({ kind: "stateCheck", member: "n1", previous: null, slice: firstSlice });
  check.stateReplaced();

  const hashed = { index: 5, hash: "another" };
  check.applied({ kind: "stateReport", member: "n1", hashed });
  check.applied({ kind: "stateCheck", member: "n1", previous: hashed, slice: null });
  expect([outcomes, check.mismatch]).toEqual([["unknown"], null]);
});

test("a request for confirmation starts a pass at once, and a pass that began earlier does not answer it", async () => {
  using test = await started({ stateCheckIntervalMs: 3_600_000 });
  const [leader] = test.nodes;
  const passesAtVerdict: number[] = [];
  const confirm = () =>
    leader.confirmState(() => passesAtVerdict.push(leader.completedStateChecks));
  const { lastIndex } = leader.status();
  confirm();
  await test.runUntil(() => leader.status().appliedIndex > lastIndex);
  confirm();
  await test.runUntil(() => passesAtVerdict.length === 2);
  expect(passesAtVerdict).toEqual([1, 2]);
});

describe("the hash of a slice", () => {
  const mapped = (tables, map) => ({
    range: (table, range) =>
      [...tables.range(table, range)].map(([key, row]) => [key, map(table, row)]),
  });
  const reversed = (row) =>
    row.constructor === Object ? Object.fromEntries(Object.entries(row).reverse()) : row;

  test("does not depend on the storage format or the order of fields", async () => {
    using test = await started();
    for (const value of ["1", "2"]) await test.put("a", value);
    await test.run(make.acquire("n", { ttlMs: 60_000, owner: "é" }));
    const { tables } = test.nodes[0].inside;
    const stored = (encode) => mapped(tables, (table, row) => decodeRow(table, encode(table, row)));
    const inFormat9 = (table, row) =>
      table === "versions" ? encodeRow(table, row) : encodeRecord(toFormat9(table, row));
    const expected = hashSlice(tables, firstSlice);
    expect(expected.next).toBeNull();
    for (const other of [
      stored(inFormat9),
      stored(encodeRow),
      mapped(tables, (_, row) => reversed(row)),
    ])
      expect(hashSlice(other, firstSlice)).toEqual(expected);
  });

  test("reads a limited number of rows from an endless table", () => {
    let read = 0;
    const range = (table, { limit }) =>
      table === "config" ? Array.from({ length: limit }, () => [`k${read++}`, {}]) : [];
    expect(hashSlice({ range }, firstSlice).next?.table).toBe("config");
    expect(read).toBeLessThan(1_100);
  });
});

describe("a skipped entry, an hour before the next pass,", () => {
  /** The third node receives committed puts of the value "unreadable" as bytes that it cannot read. */
  async function skipping() {
    const test = await started({ stateCheckIntervalMs: 3_600_000, logEntriesKept: 10 });
    const member = test.cluster.member(2);
    const isMarked = ({ payload }) => Buffer.from(payload.command ?? []).includes("unreadable");
    const garbled = (entry) => ({ ...entry, payload: { ...entry.payload, command: encode("?") } });
    const receive = member.node.receive.bind(member.node);
    member.node.receive = (message) => {
      if (!message.entries?.some(isMarked)) return receive(message);
      const entries = message.entries.map((entry) => (isMarked(entry) ? garbled(entry) : entry));
      return receive({ ...message, entries, leaderCommit: entries.at(-1).index });
    };
    return test;
  }

  test.each([1, 50])("is repaired within 2 seconds, in a series of %i", async (count) => {
    using test = await skipping();
    const [leader, , follower] = test.nodes;
    for (let round = 0; round < 50 && follower.inside.repairs === 0; round++) {
      await test.put(`k${round}`, round < count ? "unreadable" : "good");
      await test.cluster.tick(2);
    }
    expect([follower.inside.repairs, valueAt(follower, "k0")]).toEqual([1, "unreadable"]);
    expect(follower.status().skippedEntries).toBeGreaterThan(0);
    expect(leader.status().skippedEntries).toBe(0);
  });

  test("causes one pass if it has changed nothing", async () => {
    using test = await skipping();
    const options = { caller: anyone, requestId: null, timeoutMs: 5_000 };
    void test.nodes[0].execute(make.remove("unreadable"), options);
    await test.cluster.tick(500);
    expect(test.nodes.map((node) => node.completedStateChecks)).toEqual([1, 1, 1]);
    expect(test.nodes[2].inside.repairs).toBe(0);
  });
});
