/**
 * Runs two software versions together, as in a rolling upgrade. The newer one has a command that
 * the older one does not know.
 */

import { describe, expect, test } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { MalformedCommand } from "../../../../src/core/machine/commands/fields.ts";
import { commandSinceVersion } from "../../../../src/core/machine/commands/table.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  type SoftwareVersion,
  softwareVersion,
  VersionCheck,
} from "../../../../src/core/service/version-check.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { DriverCluster } from "../replica/driver-cluster.ts";

const older: SoftwareVersion = { supported: 15, commandSince: commandSinceVersion };
const newer: SoftwareVersion = {
  supported: 16,
  commandSince: { ...commandSinceVersion, lockBreak: 16 },
};
const breakLock: CommandBody = { kind: "lockBreak", name: "jobs" };

const versionsOf = (cluster: DriverCluster) =>
  cluster.machines.map(({ driver }) => readMeta(driver.tables).clusterVersion);

describe("an upgrade from version 15 to 16", () => {
  test("keeps the new command out of the log until the last node runs the new software", () => {
    const cluster = DriverCluster.unregistered(older);
    const { n1, n2, n3 } = cluster;
    for (const machine of cluster.machines) cluster.register(machine, 15);
    for (const machine of [n2, n3]) {
      machine.restart(newer);
      cluster.tick(3);
      cluster.register(machine, 16);
      expect(versionsOf(cluster)).toEqual([15, 15, 15]);
      expect(cluster.propose(machine, breakLock)).toEqual([
        { kind: "upgradeInProgress", needs: 16, clusterVersion: 15 },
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
    cluster.register(n1, 16);
    cluster.tick(5);
    expect(versionsOf(cluster)).toEqual([16, 16, 16]);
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
    for (const machine of cluster.machines) cluster.register(machine, 16);
    expect(versionsOf(cluster)).toEqual([16, 16, 16]);
    expect(() => n3.restart(older)).toThrow(
      "the cluster is at version 16, but this release supports versions up to 15",
    );
  });

  test("stops a node that meets it in the log without knowing the new version", () => {
    const cluster = DriverCluster.unregistered(newer);
    const { n1, n2, n3 } = cluster;
    n3.restart(older);
    // It claims more than it can; so would a node that was downgraded after it had said hello.
    for (const machine of [n1, n2, n3]) cluster.register(machine, 16);
    expect(n3.fatal.map(String)).toEqual([expect.stringContaining("is at version 16")]);
    expect(readMeta(n3.driver.tables).clusterVersion).toBe(15);
    expect([n1.fatal, n2.fatal]).toEqual([[], []]);
  });
});

describe("below the minimum version", () => {
  const of14: SoftwareVersion = { supported: 14, commandSince: commandSinceVersion };

  function upgradedFrom14(): DriverCluster {
    const cluster = new DriverCluster({ software: of14 });
    for (const machine of cluster.machines) machine.restart(newer);
    cluster.tick(40);
    return cluster;
  }

  test("every command is rejected until the last member has published a newer version", () => {
    const cluster = upgradedFrom14();
    const { n1, n2, n3 } = cluster;
    for (const machine of [n1, n2]) cluster.register(machine, 16);
    for (const body of [make.put("k", "v"), make.renew("l1"), make.acquire("a")])
      expect(cluster.propose(n1, body)).toEqual([
        { kind: "upgradeInProgress", needs: 15, clusterVersion: 14 },
      ]);

    cluster.register(n3, 15);
    const ends = cluster.put(n1, "k");
    cluster.tick(3);
    expect([versionsOf(cluster), ends[0]?.kind]).toEqual([[15, 15, 15], "applied"]);
  });

  // It applies nothing, so its own version stays where its checkpoint was.
  test("a diverged node can still request a snapshot", () => {
    const cluster = upgradedFrom14();
    const ends = cluster.propose(cluster.n2, { kind: "stateReport", member: "n2", hashed: null });
    cluster.tick(5);
    expect(ends).toMatchObject([{ kind: "applied" }]);
  });

  test("a member that has published nothing allows the minimum, and no later version", () => {
    const cluster = DriverCluster.unregistered();
    for (const machine of [cluster.n1, cluster.n2]) cluster.register(machine, 16);
    expect(versionsOf(cluster)).toEqual([15, 15, 15]);
    cluster.register(cluster.n3, 16);
    expect(versionsOf(cluster)).toEqual([16, 16, 16]);
  });
});

// Its checkpoint is at version 1, and shows no published version. The log has the rest.
describe("a new leader that has not applied the entries of earlier terms", () => {
  const voters = ["n1", "n2", "n3"];
  const membership = { voters, votersOutgoing: [], learners: [], learnersNext: [] };

  function wantedAfter(entries: (machine: MachineFixture) => void) {
    const machine = MachineFixture.at(1);
    machine.initialize({ storeId: "s", membership: { ...membership, addresses: {}, removed: [] } });
    const status = { role: "leader", currentTerm: 2, membership };
    const node = { raft: { status }, tables: machine.tables };
    const check = new VersionCheck(toNodeId("n1"), softwareVersion);
    const before = check.wanted(node);
    entries(machine);
    machine.setMeta({ appliedTerm: 2 });
    return [before, check.wanted(node)];
  }

  const hello = (id: string, version: number) =>
    ({ kind: "memberHello", id, instanceId: id, version, stateBytesMax: 1e9 }) as CommandBody;

  test("does not lower the version", () => {
    const raised = (machine) => machine.apply({ kind: "clusterVersion", version: 16 });
    expect(wantedAfter(raised)).toEqual([undefined, undefined]);
  });

  test("does not raise it past an older member", () => {
    expect(wantedAfter((machine) => machine.do(hello("n3", 14)))).toEqual([undefined, 14]);
  });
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
