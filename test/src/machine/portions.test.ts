/**
 * Compares the machine with the naive model on histories in which so much is due at once that
 * expiry takes several entries. Expired items must have no effect, and must end exactly once.
 */
import fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { at } from "../../../src/base/assert.ts";
import { applyEntries } from "../../../src/machine/apply.ts";
import { leaseKey } from "../../../src/machine/state/keys.ts";
import { StagedTables } from "../../../src/machine/state/staged-tables.ts";
import { toFence } from "../../../src/machine/types.ts";
import { writeAll } from "../../contracts/memory-tables.ts";
import { sized } from "../../kit/size.ts";
import { expectRisingFences, expectSameState, expectTidy } from "./comparisons.ts";
import { newestTables, plan, stepModel } from "./histories.ts";
import { leaseId, MachineFixture, make } from "./machine-fixture.ts";
import { NaiveModel } from "./naive-model.ts";
import { expectSame } from "./same.ts";

const portions = { endedPerEntry: 1, holdingsPerEnding: 1 };

vi.mock(import("../../../src/machine/limits.ts"), async (importOriginal) => ({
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

  test("has no effect, and ends in order, once", { timeout }, () => {
    fc.assert(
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
      { numRuns: sized(20, 100) },
    );
  });

  test("is found over rows that are deleted and still on disk", { timeout }, () => {
    fc.assert(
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
      { numRuns: sized(20, 60) },
    );
  });
});
