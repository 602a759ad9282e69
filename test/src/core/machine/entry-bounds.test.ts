import { expect, test } from "vitest";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import type { Change } from "../../../../src/core/machine/change.ts";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const longMs = 1_000_000;
const names = Array.from({ length: 10 }, (_, number) => `n${number}`);

/** A hundred readers wait for each of the locks. */
function queueReaders(machine: MachineFixture): void {
  for (const name of names)
    for (let reader = 0; reader < 100; reader++)
      machine.do(make.acquire(name, { ttlMs: longMs, waitMs: longMs, limit: 100 }));
}

/**
 * How many changes of a kind each entry makes: the first one, and those after it that carry only
 * the time, until one changes nothing.
 */
function perEntry(
  machine: MachineFixture,
  kind: Change["kind"],
  first: () => unknown,
): readonly number[] {
  const counts: number[] = [];
  for (let entry = first; ; entry = () => machine.tick()) {
    const before = machine.batches.length;
    entry();
    const changes = machine.batches.slice(before).flatMap((batch) => batch.changes);
    if (changes.length === 0) return counts;
    counts.push(changes.filter((change) => change.kind === kind).length);
  }
}

test("a lease with many locks that readers wait for hands over a few of them with each entry", () => {
  const machine = new MachineFixture();
  const { leaseId } = machine.do(make.lease(longMs));
  for (const name of names) machine.do(make.acquireWith(leaseId, name));
  queueReaders(machine);
  expect(perEntry(machine, "lockGranted", () => machine.do(make.revoke(leaseId)))).toEqual([
    200, 200, 200, 200, 200,
  ]);
});

test("writers that expire together grant the lock to a bounded number of readers with each entry", () => {
  const machine = new MachineFixture();
  for (const name of names) machine.do(make.acquire(name, { ttlMs: 1_000 }));
  queueReaders(machine);
  expect(perEntry(machine, "lockGranted", () => machine.advance(2_000).tick())).toEqual([
    200, 200, 200, 200, 200,
  ]);
});

test("a command that meets many expired holders ends their holds, and leaves what else is on their leases to later entries", () => {
  const machine = new MachineFixture();
  for (let holder = 0; holder < 20; holder++) {
    const { leaseId } = machine.do(make.acquire("shared", { ttlMs: 1_000, limit: 100 }));
    for (let key = 0; key < 63; key++)
      machine.do(make.put(`${holder}/${key}`, "x", { lease: leaseId }));
  }
  const deleted = perEntry(machine, "configDeleted", () => {
    expect(machine.advance(2_000).do(make.acquire("shared"))).toMatchObject({ kind: "granted" });
  });
  expect(Math.max(...deleted)).toBeLessThanOrEqual(3 * 63);
  expect([...machine.tables.range("config", {})]).toEqual([]);
  expect([...machine.tables.range("leases", {})]).toHaveLength(1);
});

test.each([
  { expired: "a hundred holders", holders: 100, keys: 0, kind: "lockReleased", most: 328 },
  { expired: "a holder with many keys", holders: 1, keys: 63, kind: "configDeleted", most: 378 },
] as const)(
  "locks that are acquired together, each with $expired, are freed over several entries",
  (each) => {
    const machine = new MachineFixture();
    const all = Array.from({ length: 32 }, (_, number) => `n${number}`);
    // The holds that expire first are on the locks that the command checks last.
    for (const name of all.toReversed())
      for (let holder = 0; holder < each.holders; holder++) {
        const { leaseId } = machine.do(make.acquire(name, { ttlMs: 1_000, limit: 100 }));
        for (let key = 0; key < each.keys; key++)
          machine.do(make.put(`${name}/${key}`, "x", { lease: leaseId }));
      }
    let outcome: unknown;
    const ended = perEntry(machine, each.kind, () => {
      outcome = machine.advance(2_000).run(make.acquireAll(all));
    });
    expect(Math.max(...ended)).toBe(each.most);
    expect(outcome).toMatchObject({ error: { kind: "lockHeld", remainingMs: 0 } });
    expect(machine.run(make.acquireAll(all)).ok).toBe(true);
  },
);

test("locks that are acquired together are granted at once when each has one expired holder", () => {
  const machine = new MachineFixture();
  const all = Array.from({ length: 32 }, (_, number) => `n${number}`);
  // These keep expiry busy.
  for (let lease = 0; lease < 200; lease++) machine.do(make.lease(1_000));
  for (const name of all) machine.do(make.acquire(name, { ttlMs: 1_000 }));
  expect(machine.advance(2_000).do(make.acquireAll(all)).fences).toHaveLength(32);
});

test("tokens that a command deletes in bulk count toward the step's work", () => {
  const machine = new MachineFixture();
  machine.do({ kind: "principalPut", name: "a", roles: [] });
  const token = { principal: "a", digest: "d".repeat(43), expiresAtMs: null, label: null };
  for (let id = 0; id < 300; id++) machine.do({ kind: "tokenCreate", id: `t${id}`, ...token });
  const entries = ["a", "b", "c"].map((name, place) => {
    const entry = machine.entry({
      kind: "command",
      command: { request: null, caller: null, body: { kind: "principalDelete", name } },
    });
    return { ...entry, index: toLogIndex(entry.index + place) };
  });
  expect(applyEntries(machine.tables, entries, 256)).toHaveLength(1);
});

test.each([
  { version: 1, readers: 64, granted: [320] },
  { version: 5, readers: 64, granted: [128, 128, 64] },
  { version: 9, readers: 1, granted: [5] },
  { version: 10, readers: 1, granted: [4, 1] },
])(
  "at cluster version $version, a revoked lease hands five locks to $readers readers each as $granted",
  ({ version, readers, granted }) => {
    const machine = MachineFixture.at(version);
    machine.do(make.lease(longMs));
    // Neither a lock without waiters nor a key with the name of a lock counts.
    machine.do(make.acquireWith("l1", "free"));
    machine.do(make.put("n0", "", { lease: "l1" }));
    for (const name of names.slice(0, 5)) {
      machine.do(make.acquireWith("l1", name));
      for (let i = 0; i < readers; i++)
        machine.do(make.acquire(name, { waitMs: longMs, limit: 100 }));
    }
    expect(perEntry(machine, "lockGranted", () => machine.do(make.revoke("l1")))).toEqual(granted);
  },
);

test.each([
  { version: 1, granted: [132] },
  { version: 5, granted: [128, 4] },
])(
  "at cluster version $version, 33 expired writers make way for four readers each as $granted",
  ({ version, granted }) => {
    const machine = MachineFixture.at(version);
    for (let lock = 0; lock < 33; lock++) {
      machine.do(make.acquire(`n${lock}`, { ttlMs: 1_000 }));
      for (let i = 0; i < 4; i++)
        machine.do(make.acquire(`n${lock}`, { waitMs: longMs, limit: 100 }));
    }
    expect(perEntry(machine, "lockGranted", () => machine.advance(2_000).tick())).toEqual(granted);
  },
);

test("an entry stops ending a lease's keys with the value that reaches 2 MiB", () => {
  const machine = new MachineFixture();
  machine.do(make.lease(1_000));
  for (const key of "abcde")
    machine.do({ ...make.put(key, "", { lease: "l1" }), value: new Uint8Array(1024 * 1024) });
  expect(perEntry(machine, "configDeleted", () => machine.advance(2_000).tick())).toEqual([
    2, 2, 1,
  ]);
});

// Replicas of different releases compare hashes of their state, which includes this cursor.
test.each([
  { version: 1, nowMs: 501, isPassed: true },
  { version: 5, nowMs: 501, isPassed: false },
  { version: 5, nowMs: 502, isPassed: true },
])(
  "at cluster version $version and $nowMs ms, expiry resumes after the ended deadlines of 501 ms: $isPassed",
  ({ version, nowMs, isPassed }) => {
    const machine = MachineFixture.at(version);
    for (let i = 0; i < 129; i++) machine.do(make.lease(500));
    expect(machine.advance(nowMs).tick()).toHaveLength(128);
    const { dueFrom } = machine.tables.get("meta", "state");
    expect(dueFrom === "0000000000000501\u0001l0000000000000128\u0000").toBe(isPassed);
  },
);
