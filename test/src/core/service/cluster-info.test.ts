import { describe, expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { type MembershipChange, toNodeId } from "../../../../src/core/raft/types.ts";
import { clusterInfoOf, isRemoved } from "../../../../src/core/service/cluster/instances.ts";
import { softwareVersion } from "../../../../src/core/service/version-check.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { DriverCluster, type Machine } from "../replica/driver-cluster.ts";

const n9 = toNodeId("n9");

function change(cluster: DriverCluster, wanted: MembershipChange): void {
  const ends: unknown[] = [];
  cluster.n1.driver.changeMembership({
    change: wanted,
    deadlineMs: 1e9,
    settle: (end) => ends.push(end),
  });
  cluster.tick(3);
  expect(ends).toMatchObject([{ kind: "made" }]);
}

/**
 * Three nodes with published instances and two keys. A fourth member has been added and removed.
 */
function grown(): DriverCluster {
  const cluster = new DriverCluster();
  cluster.fill(1, 2);
  change(cluster, { kind: "addLearner", id: n9, address: { peerUrl: "memory:n9", apiUrl: "" } });
  change(cluster, { kind: "remove", id: n9 });
  expect(cluster.n1.driver.raft.status.baseIndex).toBe(0);
  return cluster;
}

const published = ({ told }: Machine) => told.filter((what) => what.endsWith("published")).length;

function expectEqualAndWell({ machines, n1, n3 }: DriverCluster): void {
  expect(machines.map((machine) => machine.fatal)).toEqual([[], [], []]);
  expect(n3.hash).toBe(n1.hash);
  expect(n3.driver.appliedIndex).toBe(n1.driver.appliedIndex);
  expect(n3.storage.hardState.lostLog).toBe(null);
}

describe("a driver that lost its state", () => {
  test("replays the log from the first entry and reaches its former state", () => {
    const cluster = grown();
    const { n1, n3 } = cluster;
    const before = published(n3);
    n3.loseState(cluster.genesis);
    expect(readMeta(n3.driver.tables).revision).toBe(0);
    cluster.tick(3);
    expectEqualAndWell(cluster);
    expect(cluster.transfers).toEqual([]);
    // Every change is published again.
    expect(published(n3)).toBe(2 * before);
    expect(clusterInfoOf(n3.driver.tables)).toEqual(clusterInfoOf(n1.driver.tables));
  });

  test("receives a snapshot that includes the initial members if the others have compacted their logs", () => {
    const cluster = grown();
    const { n1, n3 } = cluster;
    cluster.fill(3, 40);
    expect(n1.driver.raft.status.baseIndex).toBeGreaterThan(10);
    n3.loseState(cluster.genesis);
    cluster.tick(5);
    const transfer = cluster.transfers.shift();
    expect([transfer?.from.id, transfer?.to]).toEqual(["n1", "n3"]);
    if (transfer === undefined) return;
    n3.offer(transfer);
    transfer.done(true);
    cluster.tick(5);
    expect(n3.told).toContain("replaced");
    expectEqualAndWell(cluster);
    expect(clusterInfoOf(n3.driver.tables)?.membership).toEqual(cluster.genesis);
  });

  test("keeps the recovered state across the next restart", () => {
    const cluster = grown();
    const { n1, n3 } = cluster;
    n3.loseState(cluster.genesis);
    cluster.tick(3);
    n3.restart(softwareVersion);
    expect(readMeta(n3.driver.tables).revision).toBe(readMeta(n1.driver.tables).revision);
    cluster.tick(3);
    expectEqualAndWell(cluster);
  });

  test("would reach a different state if it started from the current membership", () => {
    const cluster = grown();
    const { n1, n3 } = cluster;
    n3.loseState(n1.driver.raft.status.memberships.at(-1)?.membership ?? cluster.genesis);
    cluster.tick(3);
    expect(n3.driver.appliedIndex).toBe(n1.driver.appliedIndex);
    expect(n3.hash).not.toBe(n1.hash);
  });
});

describe("the cluster info for a joining node", () => {
  test("is undefined while the state is empty", () => {
    const tables = new MemoryTables();
    expect(clusterInfoOf(tables)).toBe(undefined);
    expect(isRemoved(tables, n9)).toBe(false);
  });

  test("has the initial membership, the instance IDs and the removed nodes", () => {
    const cluster = grown();
    const { tables } = cluster.n3.driver;
    expect(clusterInfoOf(tables)).toEqual({
      membership: cluster.genesis,
      first: { n1: "of n1", n2: "of n2", n3: "of n3" },
      instances: { n1: "of n1", n2: "of n2", n3: "of n3" },
      removed: ["n9"],
    });
    expect([
      isRemoved(tables, n9),
      isRemoved(tables, cluster.n2.id),
      isRemoved(tables, toNodeId("n8")),
    ]).toEqual([true, false, false]);
  });
});
