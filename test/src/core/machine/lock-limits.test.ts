import { describe, expect, test } from "vitest";
import { leaseKey } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const reached = (limit: string, max: number) => ({ kind: "limitReached", limit, max });
const wait = make.acquire("held", { waitMs: 1_000 });
const waitingSet = { ...wait, others: ["a"] };

/** The lease l1 has the lock `held`, and l2 has nothing. */
function start(): MachineFixture {
  const machine = new MachineFixture();
  machine.do({ ...make.acquire("held"), reentryKey: "again" });
  machine.do(make.lease(10_000));
  return machine;
}

function amend({ tables }: MachineFixture, table: "locks" | "leases", key: string, fields: object) {
  tables.put(table, key, { ...tables.get(table, key), ...fields });
}

describe.each([
  ["a lease", make.lease(1_000)],
  ["a hold", make.acquire("a")],
  ["a wait", wait],
  ["a free set", make.acquireAll(["a", "b"])],
  ["a waiting set", waitingSet],
])("%s", (_, command) => {
  test("may take the 100,000th lease, and no further one", () => {
    const machine = start();
    machine.setMeta({ leaseCount: 100_000 });
    expect(machine.run(command).error).toEqual(reached("leases", 100_000));
    machine.setMeta({ leaseCount: 99_999 });
    expect(machine.run(command).ok).toBe(true);
  });

  test("ends a second share of expired leases if the first leaves the store at the limit", () => {
    const machine = start();
    for (let i = 0; i < 129; i++) machine.do(make.lease(500));
    machine.setMeta({ leaseCount: 100_128 });
    expect(machine.advance(501).run(command).ok).toBe(true);
  });
});

const allWithLease = {
  ...make.acquireAll(["a", "b", "c"]),
  lease: { kind: "existing", leaseId: "l2" },
};

test.each([make.acquireWith("l2", "a"), allWithLease])(
  "$kind with an existing lease ignores the limit on leases",
  (command) => {
    const machine = start();
    for (let i = 0; i < 129; i++) machine.do(make.lease(500));
    machine.setMeta({ leaseCount: 100_128 });
    machine.advance(501).do(command);
    expect(readMeta(machine.tables).leaseCount).toBe(100_000);
  },
);

test.each([
  ["a hold", 999, make.acquireWith("l2", "a")],
  ["a wait", 999, make.acquireWith("l2", "held", 1_000)],
  ["three holds", 997, allWithLease],
])("a lease takes %s while it has at most %i holdings", (_, most, command) => {
  const machine = start();
  amend(machine, "leases", leaseKey("l2"), { holdingCount: most + 1 });
  expect(machine.run(command).error).toEqual(reached("holdingsPerLease", 1_000));
  amend(machine, "leases", leaseKey("l2"), { holdingCount: most });
  expect(machine.run(command).ok).toBe(true);
});

test.each([
  ["a waiter", wait],
  ["a set", waitingSet],
])("%s may be the 10,000th in a queue, and no later", (_, command) => {
  const machine = start();
  amend(machine, "locks", "held", { queueLength: 9_999 });
  expect(machine.do(command).position).toBe(10_000);
  expect(machine.run(command).error).toEqual(reached("queueLength", 10_000));
});

test("a hold is entered 1,000 times, and no more", () => {
  const machine = start();
  const [hold] = machine.tables.get("locks", "held").holders;
  amend(machine, "locks", "held", { holders: [{ ...hold, count: 999 }] });
  const again = { ...make.acquire("held"), reentryKey: "again" };
  expect(machine.do(again).count).toBe(1_000);
  expect(machine.run(again).error).toEqual(reached("holdCount", 1_000));
});

test.each([
  ["a lease", 1_968, make.lease(1_000)],
  ["a hold", 1_977, make.acquire("a")],
  ["a free set", 3_954, make.acquireAll(["a", "b"])],
  ["a waiting set", 3_981, waitingSet],
  ["a new owner", 2_018, { ...make.release("held", "l1", 1), kind: "lockProclaim", owner: "me" }],
  ["a release request", 4_472, make.ask("held")],
])("%s needs %i free bytes of the quota", (_, bytes, command) => {
  const machine = start();
  const leave = (freeBytes: number) => {
    const { quotaBytes, pastBytes } = readMeta(machine.tables);
    machine.setMeta({ usedBytes: quotaBytes + pastBytes - freeBytes });
  };
  leave(bytes - 1);
  expect(machine.run(command).error?.kind).toBe("quotaExceeded");
  leave(bytes);
  expect(machine.run(command).ok).toBe(true);
});
