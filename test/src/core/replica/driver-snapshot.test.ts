import { describe, expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import type { RaftStatus } from "../../../../src/core/raft/node.ts";
import { toTerm } from "../../../../src/core/raft/types.ts";
import { DriverCluster, type Machine } from "./driver-cluster.ts";

const revisionOf = (machine: Machine) => readMeta(machine.driver.tables).revision;

function expectHealthy(cluster: DriverCluster): void {
  expect(cluster.machines.map((machine) => machine.fatal)).toEqual([[], [], []]);
}

describe("a follower behind the compacted log", () => {
  test("installs a snapshot, replays the log, and reaches the same state as the others", () => {
    const cluster = new DriverCluster();
    const { n1, n2, n3 } = cluster;
    const transfer = cluster.leaveBehind();
    expect([transfer.from.id, transfer.to]).toEqual(["n1", "n3"]);
    n3.offer(transfer);
    transfer.done(true);
    cluster.fill(41, 45);
    cluster.tick(3);
    expect(n3.settled).toEqual([true]);
    expect(n3.told.filter((what) => what === "replaced")).toHaveLength(1);
    expect([n2.hash, n3.hash]).toEqual([n1.hash, n1.hash]);
    expect(n3.driver.appliedIndex).toBe(n1.driver.appliedIndex);
    expect(cluster.transfers).toEqual([]);
    expectHealthy(cluster);
  });

  test("is sent another snapshot if the first is lost", () => {
    const cluster = new DriverCluster();
    const { n1, n3 } = cluster;
    cluster.leaveBehind().done(false);
    cluster.tick(5);
    const again = cluster.transfers.shift();
    expect(again?.to).toBe("n3");
    if (again === undefined) return;
    n3.offer(again);
    again.done(true);
    cluster.tick(5);
    expect(n3.hash).toBe(n1.hash);
    expectHealthy(cluster);
  });

  test("needs no second snapshot after many writes during the transfer", () => {
    const cluster = new DriverCluster();
    const { n1, n3 } = cluster;
    const transfer = cluster.leaveBehind();
    cluster.fill(41, 140);
    n3.offer(transfer);
    transfer.done(true);
    cluster.tick(10);
    expect(cluster.transfers).toEqual([]);
    expect(n3.hash).toBe(n1.hash);
    // Compaction resumes once the snapshot has arrived.
    cluster.fill(141, 170);
    expect(n1.driver.appliedIndex - n1.driver.raft.status.baseIndex).toBeLessThan(30);
    expectHealthy(cluster);
  });
});

describe("while a snapshot is being installed", () => {
  /** n3 has received a snapshot, and its disk has not finished installing it. */
  function installing() {
    const cluster = new DriverCluster();
    cluster.fill(1, 2);
    const transfer = cluster.leaveBehind();
    cluster.n3.diskStands = true;
    cluster.n3.offer(transfer);
    transfer.done(true);
    cluster.settle();
    return { cluster, transfer, ...cluster };
  }

  test("reads see the old state, and later entries wait for the new one", () => {
    const { cluster, n1, n3, transfer } = installing();
    const before = { revision: revisionOf(n3), hash: n3.hash, applied: n3.driver.appliedIndex };
    cluster.fill(41, 50);
    expect({ revision: revisionOf(n3), hash: n3.hash, applied: n3.driver.appliedIndex }).toEqual(
      before,
    );
    expect(n3.settled).toEqual([]);
    n3.diskStands = false;
    cluster.tick(5);
    expect(n3.settled).toEqual([true]);
    expect(n3.hash).toBe(n1.hash);
    expect(n3.driver.appliedIndex).toBeGreaterThan(transfer.snapshot.meta.lastIncludedIndex);
    // Changes are published only after the replacement has been reported.
    expect(n3.told[0]).toBe("1 published");
    expect(n3.told.indexOf("replaced")).toBeLessThan(n3.told.lastIndexOf("1 published"));
    expectHealthy(cluster);
  });

  test("the node does not spin while it waits for the disk", () => {
    const { cluster, n3 } = installing();
    cluster.fill(41, 43);
    const { turns } = n3;
    cluster.settle();
    expect(n3.turns).toBe(turns);
  });

  test("revision waits and reads are served from the new state", () => {
    const { cluster, n1, n3 } = installing();
    const seen: unknown[] = [];
    const wanted = revisionOf(n1);
    n3.store.whenRevision({
      revision: wanted,
      deadlineMs: 1e9,
      settle: (reached) => seen.push([reached, revisionOf(n3)]),
    });
    n3.driver.readIndex({
      deadlineMs: 1e9,
      settle: (end) => seen.push([end.kind, revisionOf(n3)]),
    });
    cluster.tick(3);
    expect(seen).toEqual([]);
    n3.diskStands = false;
    cluster.tick(3);
    expect(seen).toHaveLength(2);
    expect(seen).toContainEqual([true, wanted]);
    expect(seen).toContainEqual(["ready", wanted]);
    expectHealthy(cluster);
  });

  test("a write through the node is applied and settles once", () => {
    const { cluster, n1, n3 } = installing();
    const ends = cluster.put(n3, "through-n3");
    cluster.tick(3);
    n3.diskStands = false;
    cluster.tick(5);
    expect(ends).toMatchObject([{ kind: "applied" }]);
    expect(n3.hash).toBe(n1.hash);
  });

  test("a write that the snapshot may contain has an unknown outcome", () => {
    const cluster = new DriverCluster();
    const { n3 } = cluster;
    const ends = cluster.put(n3, "fate");
    // The write reaches the leader's log, and all responses are lost.
    const isWriting = ({ lastIndex, durableIndex }: RaftStatus) => lastIndex > durableIndex;
    while (!isWriting(cluster.n1.driver.raft.status)) cluster.stepOnce();
    const transfer = cluster.leaveBehind();
    expect(ends).toEqual([]);
    n3.offer(transfer);
    transfer.done(true);
    cluster.tick(5);
    expect(ends).toEqual([{ kind: "outcomeUnknown" }]);
    expectHealthy(cluster);
  });

  test("a disk write that is already in flight completes first", () => {
    const cluster = new DriverCluster();
    const { n1, n3 } = cluster;
    n3.diskStands = true;
    cluster.fill(1, 2);
    const transfer = cluster.leaveBehind();
    n3.offer(transfer);
    transfer.done(true);
    cluster.tick(2);
    expect(n3.settled).toEqual([]);
    n3.diskStands = false;
    cluster.tick(5);
    expect(n3.settled).toEqual([true]);
    expect(n3.hash).toBe(n1.hash);
    expectHealthy(cluster);
  });
});

describe("a snapshot is discarded", () => {
  test("if its sender's term is stale", () => {
    const cluster = new DriverCluster();
    const { n1, n3 } = cluster;
    const transfer = cluster.leaveBehind();
    const before = n3.hash;
    n3.offer({ ...transfer, term: toTerm(transfer.term - 1) });
    cluster.settle();
    expect(n3.settled).toEqual([false]);
    expect(n3.hash).toBe(before);
    transfer.done(false);
    cluster.tick(5);
    const again = cluster.transfers.shift();
    if (again === undefined) throw new Error("no snapshot was sent again");
    n3.offer(again);
    again.done(true);
    cluster.tick(5);
    expect([n3.settled, n3.hash]).toEqual([[false, true], n1.hash]);
  });

  test("if the node has caught up without it", () => {
    const cluster = new DriverCluster();
    const { n1, n2 } = cluster;
    const transfer = cluster.leaveBehind();
    cluster.fill(41, 42);
    n2.offer(transfer);
    cluster.tick(2);
    expect(n2.settled).toEqual([false]);
    expect(n2.told).not.toContain("replaced");
    expect(n2.hash).toBe(n1.hash);
    expectHealthy(cluster);
  });
});

describe("the sender", () => {
  test("keeps the entries after a snapshot in flight", () => {
    const cluster = new DriverCluster();
    const { n1 } = cluster;
    const transfer = cluster.leaveBehind();
    cluster.fill(41, 120);
    expect(n1.driver.raft.status.baseIndex).toBeLessThanOrEqual(
      transfer.snapshot.meta.lastIncludedIndex,
    );
    expectHealthy(cluster);
  });

  test("sends the checkpoint on disk, not the applied state", () => {
    const cluster = new DriverCluster();
    const { n1 } = cluster;
    const transfer = cluster.leaveBehind();
    expect(readMeta(transfer.snapshot.tables).appliedIndex).toBe(
      transfer.snapshot.meta.lastIncludedIndex,
    );
    expect(transfer.snapshot.meta.lastIncludedIndex).toBeLessThanOrEqual(n1.driver.appliedIndex);
  });

  test.each([
    { outcome: "serves a snapshot request", isDiverged: false, sentTo: ["n3"] },
    { outcome: "drops a request when it diverges", isDiverged: true, sentTo: [] },
  ])("$outcome", ({ isDiverged, sentTo }) => {
    const cluster = new DriverCluster();
    const { n1, n2, n3 } = cluster;
    cluster.fill(1, 2);
    // No voter can take over, so no change of role drops the request.
    n2.away = true;
    n3.away = true;
    n1.driver.requestSnapshotFor(n3.id);
    if (isDiverged) n1.driver.diverge();
    cluster.tick(3);
    expect(n1.driver.raft.status.role).toBe("leader");
    expect(cluster.transfers.map(({ to }) => to)).toEqual(sentTo);
    expectHealthy(cluster);
  });

  test("ignores the result of a transfer after losing leadership", () => {
    const cluster = new DriverCluster();
    const { n1, n2, n3 } = cluster;
    const transfer = cluster.leaveBehind();
    n1.away = true;
    cluster.tick(60);
    const leader = [n2, n3].find((machine) => machine.driver.raft.status.role === "leader");
    expect(leader?.id).toBe("n2");
    n1.away = false;
    transfer.done(true);
    for (let round = 0; round < 20; round++) {
      cluster.tick(2);
      const next = cluster.transfers.shift();
      if (next === undefined) continue;
      expect(next.from.id).toBe("n2");
      n3.offer(next);
      next.done(true);
    }
    expect([n1.hash, n3.hash]).toEqual([n2.hash, n2.hash]);
    expect(revisionOf(n3)).toBe(toRevision(40));
    expectHealthy(cluster);
  });
});
