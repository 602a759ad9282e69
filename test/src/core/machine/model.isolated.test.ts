/** Runs random histories on the machine and on the naive model, and compares them. */

import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { readChanges } from "../../../../src/core/machine/config/change-log.ts";
import { slideWindow } from "../../../../src/core/machine/config/compaction.ts";
import { newDraft } from "../../../../src/core/machine/state/draft.ts";
import { keptRows } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { writeAll } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { expectRisingFences, expectSameRun, expectSameState, expectTidy } from "./comparisons.ts";
import { lockSteps, newestTables, stepModel, steps } from "./histories.ts";
import { NaiveModel } from "./naive-model.ts";
import { answer } from "./questions.ts";
import { expectSame } from "./same.ts";
import { stateHash } from "./state-hash.ts";

// So small that these histories have many rows, many spans, and sets that yield.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  numbersPerRow: 3,
  revisionsPerSpan: 5,
  versionsPerRow: 3,
  setPatienceMs: 3,
}));

/** Shrinking a failure takes longer than finding it. */
const timeout = 120_000;

describe("random histories", () => {
  test("have the outcomes, changes, states and old states of the naive model", {
    timeout,
  }, async () => {
    await fc.assert(
      fc.property(steps(80), (plans) => {
        const model = new NaiveModel();
        const tables = newestTables();
        for (const [i, one] of plans.entries()) {
          const { entry, outcome, batches } = stepModel(model, one, i + 1);
          const applied = at(applyEntries(tables, [entry]), 0);
          expectSame(applied.outcome, outcome);
          expectSame(applied.batches, batches);
          for (const { changes } of batches)
            expectSame(changes.filter(({ kind }) => kind === "lockGranted").slice(1), []);
          expectSameState(tables, model, one.pick);
        }
        expectTidy(tables, model);
        expectRisingFences(model);
        const bounds = { after: toRevision(0), batchesMax: 1_000, bytesMax: 1_000_000 };
        expectSame(readChanges(tables, bounds), { ok: true, value: model.batches });
      }),
      { numRuns: sized(10, 100) },
    );
  });

  test("of contended locks have the outcomes and changes of the naive model", {
    timeout,
  }, async () => {
    await fc.assert(
      fc.property(lockSteps(100), (plans) => expectSameRun(new NaiveModel(), plans)),
      { numRuns: sized(40, 400) },
    );
  });

  test("read the same after compaction, at every revision that it left", async () => {
    await fc.assert(
      fc.property(steps(60), fc.nat(), (plans, pick) => {
        const model = new NaiveModel();
        const tables = newestTables();
        applyEntries(
          tables,
          plans.map((one, i) => stepModel(model, one, i + 1).entry),
        );
        const oldest = pick % (model.revision + 1);
        const draft = newDraft(tables);
        for (let i = 0; i < oldest; i++) slideWindow(draft);
        tables.put("meta", "state", draft.meta);
        for (let revision = oldest; revision <= model.revision; revision++) {
          const all = {
            kind: "configList",
            prefix: "",
            after: null,
            limit: 100,
            bytesMax: 1_000_000,
          } as const;
          const list = answer(tables, { ...all, revision: toRevision(revision) });
          expectSame(list, {
            ok: true,
            value: { items: at(model.keysAt, revision), next: null, revision },
          });
          const bounds = { after: toRevision(revision), batchesMax: 1_000, bytesMax: 1_000_000 };
          expectSame(readChanges(tables, bounds), {
            ok: true,
            value: model.batches.slice(revision),
          });
        }
        const current = at(model.keysAt, model.revision);
        if (oldest === model.revision) {
          expect([...tables.range("history", { below: keptRows.from })]).toEqual([]);
          expect(readMeta(tables).historyBytes).toBe(0);
          expect([...tables.range("config", {})].length).toBe(current.length);
        }
      }),
      { numRuns: sized(10, 60) },
    );
  });

  test("end in the same state however they are batched and whatever of them is on disk", async () => {
    const cuts = fc.array(fc.record({ length: fc.integer({ min: 1, max: 9 }), disk: fc.nat(2) }), {
      minLength: 80,
      maxLength: 80,
    });
    await fc.assert(
      fc.property(steps(80), cuts, (plans, batchCuts) => {
        const model = new NaiveModel();
        const steps = plans.map((one, i) => stepModel(model, one, i + 1));
        const entries = steps.map((step) => step.entry);
        const whole = newestTables();
        const outcomes = applyEntries(whole, entries);
        const base = newestTables();
        const staged = new StagedTables(base);
        const stagedOutcomes: unknown[] = [];
        for (let done = 0, i = 0; done < entries.length; i++) {
          const { length, disk } = at(batchCuts, i % batchCuts.length);
          stagedOutcomes.push(...applyEntries(staged, entries.slice(done, done + length)));
          done += length;
          if (staged.writing) {
            if (disk > 0) staged.settle();
          } else if (disk > 0) writeAll(base, staged.freeze());
        }
        expectSame(stagedOutcomes, outcomes);
        expect(stateHash(staged)).toBe(stateHash(whole));
        if (staged.writing) staged.settle();
        writeAll(base, staged.freeze());
        expect(stateHash(base)).toBe(stateHash(whole));
      }),
      { numRuns: sized(10, 60) },
    );
  });
});
