import { expect, test } from "vitest";
import { allPermissions } from "../../../../src/core/machine/caller.ts";
import { BrokenHolds } from "../../../../src/core/service/reads/broken-holds.ts";
import { MachineFixture } from "../machine/machine-fixture.ts";

function breakOne(machine: MachineFixture) {
  const lease = { kind: "own", ttlMs: 60_000 };
  const acquire = { kind: "lockAcquire", name: "l", lease, waitMs: 0, owner: null, limit: 1 };
  const { leaseId, fence } = machine.run(acquire).value;
  machine.run({ kind: "lockBreak", name: "l" });
  return { leaseId, fence };
}

test("the newest 1,000 breaks are found, also by a node that has just started", () => {
  const machine = new MachineFixture();
  const running = new BrokenHolds();
  const holds = Array.from({ length: 1_001 }, () => {
    const hold = breakOne(machine);
    running.find(machine.tables, hold, allPermissions);
    return hold;
  });
  for (const index of [running, new BrokenHolds()]) {
    const isFound = (at: number) => index.find(machine.tables, holds[at], allPermissions) !== null;
    expect([0, 1, 1_000].map(isFound)).toEqual([false, true, true]);
  }
});

test("a fence finds the break of its own lock only, also after a snapshot", () => {
  const machine = new MachineFixture();
  const index = new BrokenHolds();
  const { fence } = breakOne(machine);
  const isFound = (name: string) =>
    index.find(machine.tables, { name, fence }, allPermissions) !== null;
  expect(["l", "l2"].map(isFound)).toEqual([true, false]);
  index.stateReplaced();
  expect(isFound("l")).toBe(true);
});

test("at cluster version 7, the audit record of a break is that of the release", () => {
  const machine = MachineFixture.at(7);
  breakOne(machine);
  const [[, record]] = [...machine.tables.range("audit", { reverse: true })];
  expect([record.action, "hold" in record]).toEqual(["lockBroken", false]);
});
