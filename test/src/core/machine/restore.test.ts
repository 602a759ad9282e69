import { expect, test } from "vitest";
import { endedVersions } from "../../../../src/core/machine/config/history.ts";
import { retainedAt } from "../../../../src/core/machine/config/reads.ts";
import { restoreState } from "../../../../src/core/machine/restore.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { clusterInfoOf } from "../../../../src/core/service/cluster/instances.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { countState } from "./questions.ts";

const start = 1_800_000_000_000_007;
const membership = {
  voters: ["m1"],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};

function machineAt(version) {
  const machine = MachineFixture.at(version);
  return machine;
}

/** Restores the machine's tables in place. */
function restore(machine, delaysLocks = false) {
  const store = {
    storeId: "new",
    membership,
    instances: { m1: "i1" },
    revision: start,
    wallTimeMs: 5,
    delaysLocks,
  };
  for (const _ of restoreState(machine.tables, store));
  // The fixture's entries all have term 1.
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), appliedTerm: 1 });
}

const rows = (machine, table) => [...machine.tables.range(table, {})];
const text = (record) => new TextDecoder().decode(record.value);
const versions = (machine, key) =>
  [...endedVersions(machine.tables, key, null)].map(({ record }) => text(record));

function expectCounted({ tables }) {
  const { usedBytes: used, pastBytes: past } = readMeta(tables);
  expect({ used, past }).toEqual(countState(tables));
}

test("a policy that ends with its lease in a restore has an audit record", () => {
  const machine = new MachineFixture();
  const { leaseId: lease } = machine.do(make.lease(10_000));
  machine.do(make.put("_policies/prod/", '{"keysMax":1}', { lease }));
  restore(machine);
  expect(rows(machine, "audit").map(([, { action }]) => action)).toEqual([
    "storeRestored",
    "policyPut",
    "policyDeleted",
  ]);
  expectCounted(machine);
});

test.each([5, 6])(
  "versions and deletions from cluster version %i keep their revisions",
  (version) => {
    const machine = machineAt(version);
    for (let i = 1; i <= 40; i++) machine.do(make.put("busy", String(i)));
    machine.do(make.put("deleted", "last"));
    machine.do(make.remove("deleted"));
    restore(machine);
    expectCounted(machine);
    expect(versions(machine, "busy").slice(0, 20)).toEqual(
      Array.from({ length: 20 }, (_, i) => String(39 - i)),
    );
    expect(text(retainedAt(machine.tables, "busy", toRevision(25)))).toBe("25");
    expect(text(retainedAt(machine.tables, "deleted", toRevision(41)))).toBe("last");
    expect(retainedAt(machine.tables, "deleted", toRevision(42))).toBeUndefined();
    expect(machine.do(make.put("busy", "41"))).toMatchObject({
      version: 41,
      createRevision: 1,
      modRevision: start + 1,
    });
    expect(versions(machine, "busy").slice(0, 2)).toEqual(["40", "39"]);
    expect(text(retainedAt(machine.tables, "busy", toRevision(start - 1)))).toBe("40");
  },
);

test("history from both sides of the gap is compacted when space is short", () => {
  const machine = machineAt(clusterVersionSupported);
  for (let i = 0; i < 200; i++) machine.do(make.put(`k${i % 7}`, "x".repeat(500)));
  restore(machine);
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 40_000 });
  for (let i = 0; i < 200; i++) machine.do(make.put(`k${i % 7}`, "y".repeat(500)));
  expectCounted(machine);
  expect(readMeta(machine.tables).compactRevision).toBeGreaterThan(start);
  expect(readMeta(machine.tables).usedBytes).toBeLessThan(40_000);
});

test("no lease, hold, wait, leased key or remembered grant survives", () => {
  const machine = machineAt(clusterVersionSupported);
  const { leaseId } = machine.do(make.lease(60_000));
  for (let i = 0; i < 150; i++) machine.do(make.put(`leased/${i}`, "1", { lease: leaseId }));
  machine.do(make.acquireWith(leaseId, "shared"));
  machine.do(make.acquireAll(["a", "b"]));
  machine.do({ ...make.acquire("delayed"), lockDelayMs: 5_000 });
  machine.request("first", make.acquire("job"));
  machine.request("second", make.acquire("job", { waitMs: 60_000 }));
  machine.do(make.acquireWith(leaseId, "job", 60_000));
  restore(machine);
  for (const table of ["leases", "holdings", "locks", "waiters", "deadlines", "requests", "config"])
    expect(rows(machine, table), table).toEqual([]);
  expectCounted(machine);
  expect(readMeta(machine.tables)).toMatchObject({ leaseCount: 0, delayCount: 0 });
  expect(machine.request("first", make.acquire("job"))).toMatchObject({
    ok: true,
    value: { fence: start + 1 },
  });
});

test("a delayed lock is granted only after its holder's TTL and lock-delay, and a free lock at once", () => {
  const machine = machineAt(clusterVersionSupported);
  // The holder with the longest delay is neither the first nor the last.
  for (const lockDelayMs of [500, 2_000, 1_000])
    machine.do({ ...make.acquire("job", { ttlMs: 10_000, limit: 3 }), lockDelayMs });
  machine.advance(9_000).tick();
  restore(machine, true);
  expect(machine.run(make.acquire("other")).ok).toBe(true);
  expect(machine.advance(12_000).run(make.acquire("job"))).toMatchObject({
    error: { kind: "lockHeld", delayed: true },
  });
  expect(machine.advance(1).do(make.acquire("job")).fence).toBeGreaterThan(start);
  expectCounted(machine);
});

test("a lock that is held with the lease of a wait is delayed too", () => {
  const machine = machineAt(clusterVersionSupported);
  machine.do(make.acquire("awaited"));
  const { leaseId } = machine.do(make.acquire("awaited", { ttlMs: 10_000, waitMs: 60_000 }));
  machine.do(make.acquireWith(leaseId, "held"));
  restore(machine, true);
  expect(machine.advance(10_000).run(make.acquire("held"))).toMatchObject({
    error: { kind: "lockHeld", delayed: true },
  });
  expect(machine.advance(1).do(make.acquire("held")).fence).toBeGreaterThan(start);
  expectCounted(machine);
});

test("a rollout continues with the time that its step had left", () => {
  const machine = machineAt(clusterVersionSupported);
  machine.do({ ...make.put("flag", "1"), contentType: "application/json" });
  machine.do(make.rollout("flag", "2", { steps: [{ percent: 10, forMs: 1_000 }] }));
  machine.advance(600).tick();
  restore(machine);
  machine.advance(300).tick();
  expect(text(machine.tables.get("config", "flag"))).toBe("1");
  machine.advance(200).tick();
  expect(text(machine.tables.get("config", "flag"))).toBe("2");
});

test.each([false, true])("no waiting set survives, with delaysLocks %s", (delaysLocks) => {
  const machine = new MachineFixture();
  for (const [name, ...others] of ["a", "b", "c", "bc", "ab", "ac", "cab", "b"])
    machine.do({ ...make.acquire(name, { waitMs: 60_000 }), ...(others.length > 0 && { others }) });
  for (const name of ["b", "a"]) machine.do(make.breakLock(name));
  restore(machine, delaysLocks);
  expectCounted(machine);
  for (const table of ["leases", "holdings", "waiters"]) expect(rows(machine, table)).toEqual([]);
  machine.advance(60_000).tick();
  for (const table of ["locks", "deadlines"]) expect(rows(machine, table)).toEqual([]);
});

test("a restored store names its own founders to a node that joins", () => {
  const machine = new MachineFixture();
  restore(machine);
  expect(clusterInfoOf(machine.tables)).toMatchObject({ membership, first: { m1: "i1" } });
});
