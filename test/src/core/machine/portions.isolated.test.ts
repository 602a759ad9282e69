/**
 * Compares the machine with the naive model on histories in which so much is due at once that
 * expiry takes several entries. Expired items must have no effect, and must end exactly once.
 */
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { leaseKey } from "../../../../src/core/machine/state/keys.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { toFence } from "../../../../src/core/machine/types.ts";
import { writeAll } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { expectRisingFences, expectSameRun, expectSameState, expectTidy } from "./comparisons.ts";
import { lockSteps, newestTables, plan, stepModel } from "./histories.ts";
import { leaseId, MachineFixture, make } from "./machine-fixture.ts";
import { NaiveModel } from "./naive-model.ts";
import { expectSame } from "./same.ts";

const portions = { endedPerEntry: 1, holdingsPerEnding: 1 };

vi.mock(import("../../../../src/core/machine/limits.ts"), async (importOriginal) => ({
  ...(await importOriginal()),
  endedPerEntryMax: 1 as 128,
  holdingsPerEndingMax: 1 as 64,
  setPatienceMs: 3 as 1_000,
}));

/** Steps that now and then let half of everything run out. */
const steps = fc.array(
  fc
    .tuple(plan, fc.nat(12))
    .map(([step, draw]) => (draw === 0 ? { ...step, elapsedMs: 15 + step.elapsedMs } : step)),
  { minLength: 1, maxLength: 80, size: "max" },
);

/** Shrinking a failure takes longer than finding it. */
const timeout = 120_000;

describe("what is due and not ended yet", () => {
  test("has no lock under which it could write", () => {
    const machine = new MachineFixture();
    const granted = ["a", "b"].map((name) => machine.do(make.acquire(name, { ttlMs: 1_000 })));
    machine.advance(1_001);
    const fence = granted[1]?.kind === "granted" ? granted[1].fence : toFence(1);
    // The entry ends one of the two.
    expect(
      machine.do(make.transaction([{ kind: "fence", name: "b", fence }], { late: "1" })).unmet,
    ).toBe(0);
    expect(machine.told(3)).toEqual(expect.arrayContaining([expect.stringMatching(/leaseEnded/)]));
    expect(machine.tables.get("leases", leaseKey(leaseId("l2")))).toBeDefined();
  });

  test("has no effect, and ends in order, once", { timeout }, async () => {
    await fc.assert(
      fc.property(steps, (plans) => {
        const model = new NaiveModel(portions);
        const tables = newestTables();
        for (const [i, one] of plans.entries()) {
          const { entry, outcome, batches } = stepModel(model, one, i + 1);
          const applied = at(applyEntries(tables, [entry]), 0);
          expectSame(applied.outcome, outcome);
          expectSame(applied.batches, batches);
          expectSameState(tables, model, one.pick);
        }
        expectTidy(tables, model);
        expectRisingFences(model);
      }),
      { numRuns: sized(12, 100) },
    );
  });

  test("is found over rows that are deleted and still on disk", { timeout }, async () => {
    await fc.assert(
      fc.property(steps, (plans) => {
        const model = new NaiveModel(portions);
        const base = newestTables();
        const tables = new StagedTables(base);
        for (const [i, one] of plans.entries()) {
          const { entry, outcome, batches } = stepModel(model, one, i + 1);
          const applied = at(applyEntries(tables, [entry]), 0);
          expectSame(applied, { outcome, batches });
          if (tables.writing) tables.settle();
          else if (i % 3 === 0) writeAll(base, tables.freeze());
        }
        expectSameState(tables, model, 0);
        expectTidy(tables, model);
      }),
      { numRuns: sized(10, 60) },
    );
  });
});

test("contended locks change as in the naive model while expiry lags", { timeout }, async () => {
  await fc.assert(
    fc.property(lockSteps(100), (plans) => expectSameRun(new NaiveModel(portions), plans)),
    { numRuns: sized(40, 400) },
  );
});

describe("while expiry lags", () => {
  /** At 501 ms, the next entries are busy with the leases l1 to l3. */
  function lagging(): MachineFixture {
    const machine = new MachineFixture();
    for (let i = 0; i < 3; i++) machine.do(make.lease(100));
    return machine;
  }

  test.each([make.release("a", "l4", 4), make.breakLock("a"), make.ask("a")])(
    "$kind ends an expired hold, and finds no holder",
    (command) => {
      const machine = lagging();
      machine.do(make.acquire("a", { ttlMs: 500 }));
      expect(machine.advance(501).run(command).error).toEqual({ kind: "notHolder", fence: null });
    },
  );

  test.each([0, 1, 2])("an acquire replaces the expired holder at index %i of three", (index) => {
    const machine = lagging();
    for (const ttlMs of [900, 900, 900].with(index, 500))
      machine.do(make.acquire("a", { ttlMs, limit: 3 }));
    expect(machine.advance(501).do(make.acquire("a", { limit: 3 })).kind).toBe("granted");
  });

  test.each(["a", "b", "c"])(
    "a set of a, b and c ends the lock-delay of %s that is over",
    (name) => {
      const machine = lagging();
      machine.do({ ...make.acquire(name), lockDelayMs: 501 });
      machine.do(make.breakLock(name));
      expect(machine.advance(501).do(make.acquireAll(["a", "b", "c"])).fences).toEqual([7, 8, 9]);
    },
  );

  test.each([
    ["its holder", { ttlMs: 500 }, {}, "granted"],
    ["its wait", {}, { waitMs: 501 }, "waitTimeout"],
    ["its lease", {}, { ttlMs: 500 }, "leaseGone"],
  ])("a retried wait learns that %s has expired", (_, holder, waiter, kind) => {
    const machine = lagging();
    machine.do(make.acquire("a", holder));
    const wait = make.acquire("a", { waitMs: 900, ...waiter });
    machine.request("r", wait);
    const { value, error } = machine.advance(501).request("r", wait);
    expect((value ?? error).kind).toBe(kind);
  });

  test.each([make.acquire("a"), make.acquireAll(["a"])])(
    "a wait that has timed out cannot be cancelled, and does not prevent its lease's $kind",
    (command) => {
      const machine = lagging();
      machine.do(make.acquire("a"));
      const { leaseId } = machine.do(make.lease(900));
      const { ticket } = machine.do(make.acquireWith(leaseId, "a", 501));
      expect(machine.advance(501).run(make.cancel("a", ticket)).error.kind).toBe("ticketNotFound");
      expect(machine.run({ ...command, lease: { kind: "existing", leaseId } }).error).toMatchObject(
        { kind: "lockHeld", queueLength: 0 },
      );
    },
  );

  test.each([1, 64, 65, 66, 130])(
    "a release finds the live waiter behind %i expired ones",
    (count) => {
      const machine = lagging();
      machine.do(make.acquire("a"));
      for (let i = 0; i < count; i++) machine.do(make.acquire("a", { waitMs: 501 }));
      machine.do(make.acquire("a", { waitMs: 900, owner: "live" }));
      machine.advance(501).do(make.release("a", "l4", 4));
      expect(machine.tables.get("locks", "a").holders).toMatchObject([{ owner: "live" }]);
    },
  );
});

test.each([
  ["expired", (machine) => machine.advance(10_001).tick()],
  ["revoked", (machine) => machine.do(make.revoke("l1"))],
  ["holdEnded", (machine) => machine.do(make.release("a", "l1", 1))],
])("a lease that ends over several entries keeps its reason: %s", (reason, end) => {
  const machine = new MachineFixture();
  machine.do(make.acquire("a"));
  for (const key of ["x", "y"]) machine.do(make.put(key, "", { lease: "l1" }));
  end(machine);
  expect(machine.tick()).toEqual([
    {
      kind: "configDeleted",
      key: "y",
      reason: "leaseEnded",
      expired: reason === "expired" || undefined,
    },
    { kind: "leaseEnded", leaseId: "l1", reason },
  ]);
});
