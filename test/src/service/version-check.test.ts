/**
 * Runs two software versions together, as in a rolling upgrade. The newer one has a command that
 * the older one does not know.
 */

import { describe, expect, test } from "vitest";
import type { CommandBody } from "../../../src/machine/command.ts";
import { MalformedCommand } from "../../../src/machine/commands/fields.ts";
import { commandSinceVersion } from "../../../src/machine/commands/table.ts";
import { readMeta } from "../../../src/machine/state/meta.ts";
import { toFence, toRevision } from "../../../src/machine/types.ts";
import { toNodeId } from "../../../src/raft/types.ts";
import {
  type SoftwareVersion,
  softwareVersion,
  VersionCheck,
} from "../../../src/service/version-check.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { DriverCluster } from "../replica/driver-cluster.ts";

const older: SoftwareVersion = { supported: 1, commandSince: commandSinceVersion };
const newer: SoftwareVersion = {
  supported: 2,
  commandSince: { ...commandSinceVersion, lockBreak: 2 },
};
const breakLock: CommandBody = { kind: "lockBreak", name: "jobs" };

const versionsOf = (cluster: DriverCluster) =>
  cluster.machines.map(({ driver }) => readMeta(driver.tables).clusterVersion);

describe("an upgrade from version 1 to 2", () => {
  test("keeps the new command out of the log until the last node runs the new software", () => {
    const cluster = DriverCluster.unregistered(older);
    const { n1, n2, n3 } = cluster;
    for (const machine of cluster.machines) cluster.register(machine, 1);
    for (const machine of [n2, n3]) {
      machine.restart(newer);
      cluster.tick(3);
      cluster.register(machine, 2);
      expect(versionsOf(cluster)).toEqual([1, 1, 1]);
      expect(cluster.propose(machine, breakLock)).toEqual([
        { kind: "upgradeInProgress", needs: 2, clusterVersion: 1 },
      ]);
    }
    // Old commands continue throughout, from old and new nodes.
    for (const machine of cluster.machines) {
      const ends = cluster.put(machine, `from-${machine.id}`);
      cluster.tick(3);
      expect(ends.map((end) => end.kind)).toEqual(["applied"]);
    }
    n1.restart(newer);
    cluster.tick(40);
    cluster.register(n1, 2);
    cluster.tick(5);
    expect(versionsOf(cluster)).toEqual([2, 2, 2]);
    const ends = cluster.propose(n3, breakLock);
    cluster.tick(5);
    expect(ends).toEqual([
      { kind: "applied", outcome: { ok: false, error: { kind: "notHolder", fence: null } } },
    ]);
    expect(new Set(cluster.machines.map((machine) => machine.hash)).size).toBe(1);
    expect(cluster.machines.flatMap((machine) => machine.fatal)).toEqual([]);
  });

  test("stops a node of the old software that comes back after it, before it applies anything new", () => {
    const cluster = DriverCluster.unregistered(newer);
    const { n3 } = cluster;
    for (const machine of cluster.machines) cluster.register(machine, 2);
    expect(versionsOf(cluster)).toEqual([2, 2, 2]);
    expect(() => n3.restart(older)).toThrow(
      "the cluster is at version 2, but this release supports versions up to 1",
    );
  });

  test("stops a node that meets it in the log without knowing the new version", () => {
    const cluster = DriverCluster.unregistered(newer);
    const { n1, n2, n3 } = cluster;
    n3.restart(older);
    // It claims more than it can; so would a node that was downgraded after it had said hello.
    for (const machine of [n1, n2, n3]) cluster.register(machine, 2);
    expect(n3.fatal.map(String)).toEqual([expect.stringContaining("is at version 2")]);
    expect(readMeta(n3.driver.tables).clusterVersion).toBe(1);
    expect([n1.fatal, n2.fatal]).toEqual([[], []]);
  });
});

test("what version 5 added to commands that were there before waits for that version", () => {
  const cluster = DriverCluster.unregistered();
  for (const machine of cluster.machines) cluster.register(machine, machine === cluster.n3 ? 4 : 5);
  const guard = { name: "jobs", fence: toFence(1) };
  const bodies: readonly CommandBody[] = [
    { ...make.put("k", "v"), guard },
    { ...make.remove("k"), guard },
    { ...make.acquire("jobs"), reentryKey: "me" },
    { ...make.acquire("jobs"), lockDelayMs: 1 },
    { ...make.breakLock("jobs"), reason: "why" },
    make.transaction([{ kind: "version", key: "k", version: 1 }], { k: "v" }),
    make.put("_policies/prod/", '{"approvalRequired":true}'),
  ];
  for (const body of bodies)
    expect(cluster.propose(cluster.n1, body), body.kind).toEqual([
      { kind: "upgradeInProgress", needs: 5, clusterVersion: 4 },
    ]);
});

test("a break with a fence waits until every node would enforce it", () => {
  const cluster = DriverCluster.unregistered();
  for (const machine of cluster.machines)
    cluster.register(machine, machine === cluster.n3 ? 10 : 11);
  expect(cluster.propose(cluster.n1, { ...breakLock, fence: toFence(1) })).toEqual([
    { kind: "upgradeInProgress", needs: 11, clusterVersion: 10 },
  ]);
});

test("a guard on an addition or a transaction waits until every node would enforce it", () => {
  const cluster = DriverCluster.unregistered();
  for (const machine of cluster.machines) cluster.register(machine, machine === cluster.n3 ? 7 : 8);
  const guard = { name: "jobs", fence: toFence(1) };
  for (const body of [make.add("k", 1), make.transaction([], { k: "v" })])
    expect(cluster.propose(cluster.n1, { ...body, guard }), body.kind).toEqual([
      { kind: "upgradeInProgress", needs: 8, clusterVersion: 7 },
    ]);
});

test.each<CommandBody>([
  {
    kind: "reviewPropose",
    changes: [make.put("k", "v")],
    comment: null,
    rollout: null,
    amends: null,
  },
  {
    kind: "reviewDecide",
    state: "rejected",
    revision: toRevision(1),
    size: 1,
    reason: null,
    changes: [{ key: "k", value: null }],
  },
])("$kind stays out of the log until every node supports change requests", (body) => {
  const cluster = DriverCluster.unregistered();
  const { n1, n3 } = cluster;
  for (const machine of cluster.machines) cluster.register(machine, machine === n3 ? 6 : 7);
  expect(cluster.propose(n1, body)).toEqual([
    { kind: "upgradeInProgress", needs: 7, clusterVersion: 6 },
  ]);

  cluster.register(n3, 7);
  const ends = cluster.propose(n1, body);
  cluster.tick(3);
  expect(ends).toMatchObject([{ kind: "applied" }]);
});

test("an id belongs to the first instance that said hello under it", () => {
  const cluster = DriverCluster.unregistered();
  cluster.register(cluster.n2, 1);
  const ends = cluster.propose(cluster.n2, {
    kind: "memberHello",
    id: cluster.n2.id,
    instanceId: "another",
    version: 1,
    stateBytesMax: 1e9,
  });
  cluster.tick(3);
  expect(ends).toEqual([
    {
      kind: "applied",
      outcome: { ok: true, value: { instanceId: "of n2", version: 1, stateBytesMax: 1e9 } },
    },
  ]);
});

test("a command that apply could not read is not proposed: it would stop every node, at every start", () => {
  const cluster = new DriverCluster();
  const before = cluster.n1.driver.pending.proposals;
  for (const [body, field] of [
    [{ kind: "leaseGrant", ttlMs: 1, owner: null }, "body.ttlMs"],
    [{ kind: "lockBreak", name: "a\u0001b" }, "body.name"],
    [{ kind: "leaseRenew", leaseIds: ["7"] }, "body.leaseIds"],
  ] as const) {
    const propose = () => cluster.propose(cluster.n1, body as unknown as CommandBody);
    expect(propose).toThrow(MalformedCommand);
    expect(propose).toThrow(field);
  }
  expect(cluster.n1.driver.pending.proposals).toBe(before);
  cluster.tick(3);
  expect(cluster.n1.fatal).toEqual([]);
});

test("a command carries its origin only once all nodes can read it", () => {
  const gate = new VersionCheck(toNodeId("n1"), softwareVersion);
  const origin = { address: "10.0.0.7", requestId: "q-1" };
  const fixture = MachineFixture.at(1);
  const origins = [1, 5].map((version) => {
    fixture.apply({ kind: "clusterVersion", version });
    return [breakLock, make.revoke("l1")].map((body) =>
      gate.originOf({ origin, body }, fixture.tables),
    );
  });
  expect(origins).toEqual([
    [{}, {}],
    [{ origin }, { origin }],
  ]);
});

test("the only member proposes no command before its version has risen", () => {
  const membership = { voters: ["n1"], votersOutgoing: [], learners: [], learnersNext: [] };
  const status = { membership, memberships: [], commitIndex: 5, lostLog: null, leaderId: "n1" };
  const node = { raft: { status }, tables: MachineFixture.at(1).tables };
  const check = new VersionCheck(toNodeId("n1"), newer);
  expect(check.refusal({ caller: null, body: breakLock }, node)?.kind).toBe("upgradeInProgress");
});
