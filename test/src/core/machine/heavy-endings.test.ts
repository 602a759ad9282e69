import { expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const value = "x".repeat(256 * KIB);

/** Two leases with 12 MiB of values on each. */
function heavy(): MachineFixture {
  const fixture = new MachineFixture();
  fixture.tables.put("meta", "state", { ...readMeta(fixture.tables), quotaBytes: 1_000 * MIB });
  for (let lease = 0; lease < 2; lease++) {
    const { leaseId } = fixture.do(make.lease(60_000));
    for (let key = 0; key < 48; key++)
      fixture.do(make.put(`${lease}/${key}`, value, { lease: leaseId }));
  }
  return fixture;
}

/** Entries until nothing changes any more; the most that one moved. */
function settle(fixture: MachineFixture): { readonly entries: number; readonly bytesMost: number } {
  let bytesMost = 0;
  for (let entries = 0; ; entries++) {
    const before = readMeta(fixture.tables);
    fixture.do(make.renew("l999"));
    const after = readMeta(fixture.tables);
    bytesMost = Math.max(bytesMost, Math.abs(after.historyBytes - before.historyBytes));
    if (after.revision === before.revision && after.historyBytes === before.historyBytes)
      return { entries, bytesMost };
  }
}

test("leases with large values end a few MiB with each entry, but count as ended at once", () => {
  const fixture = heavy();
  fixture.advance(70_000);
  const { entries, bytesMost } = settle(fixture);
  expect(entries).toBeGreaterThan(5);
  expect(bytesMost).toBeLessThanOrEqual(4 * MIB + 256 * KIB);
  expect([...fixture.tables.range("config", {})]).toEqual([]);
  expect([...fixture.tables.range("leases", {})]).toEqual([]);
  expect([...fixture.tables.range("deadlines", {})]).toEqual([]);
  const ended = fixture.batches
    .flatMap(({ changes }) => changes)
    .filter(({ kind }) => kind === "leaseEnded");
  expect(ended).toMatchObject([{ leaseId: "l1" }, { leaseId: "l50" }]);
});

test("a lease that is revoked begins to end, and the rest of it follows", () => {
  const fixture = heavy();
  const before = readMeta(fixture.tables).historyBytes;
  fixture.do(make.revoke("l1"));
  expect(readMeta(fixture.tables).historyBytes - before).toBeLessThanOrEqual(2 * MIB + 256 * KIB);
  expect(settle(fixture).bytesMost).toBeLessThanOrEqual(4 * MIB + 256 * KIB);
  expect([...fixture.tables.range("config", {})]).toHaveLength(48);
});

test("large values of the past are compacted a few MiB with each entry", () => {
  const fixture = heavy();
  fixture.advance(70_000);
  settle(fixture);
  const { usedBytes, historyBytes } = readMeta(fixture.tables);
  expect(historyBytes).toBe(24 * MIB);
  fixture.tables.put("meta", "state", { ...readMeta(fixture.tables), quotaBytes: usedBytes / 4 });
  const { entries, bytesMost } = settle(fixture);
  expect(entries).toBeGreaterThan(1);
  expect(bytesMost).toBeLessThanOrEqual(10 * MIB + 256 * KIB);
});

const timeouts = [
  { name: "in the millisecond of the entry", waitsMs: [1_000] },
  { name: "before another wait that ends in the millisecond of the entry", waitsMs: [900, 1_000] },
];
for (const { name, waitsMs } of timeouts) {
  test(`all of a lease ends with the wait that owns it, when that times out ${name}`, () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("awaited", { ttlMs: 60_000 }));
    const [waiter] = waitsMs.map((waitMs) =>
      fixture.do(make.acquire("awaited", { ttlMs: 60_000, waitMs })),
    );
    const lease = waiter?.leaseId ?? "";
    // More than ends in one revision, and the lock comes last.
    for (let key = 0; key < 64; key++) fixture.do(make.put(`${key}`, "1", { lease }));
    fixture.do(make.acquireWith(lease, "held"));
    const next = fixture.do(make.acquire("held", { ttlMs: 60_000, waitMs: 60_000 }));
    fixture.advance(1_000).tick();
    fixture.advance(1_000).tick();
    expect(fixture.tables.get("locks", "held")?.holders).toMatchObject([{ leaseId: next.leaseId }]);
    expect([...fixture.tables.range("leases", {})]).toHaveLength(2);
  });
}
