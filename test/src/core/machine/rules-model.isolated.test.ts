/**
 * Runs random histories with policies, approvals, pins and compactions on the machine and on the
 * naive model.
 */
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { seed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { newestTables, ruledSteps, stepModel } from "./histories.ts";
import { NaiveModel } from "./naive-model.ts";
import { protectedBy } from "./naive-rules.ts";
import { answer } from "./questions.ts";
import { expectSame } from "./same.ts";

// So small that these histories reach each of them.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  revisionsKeptMax: 6,
  revisionsPinnedMax: 14,
  compactedPerEntryMax: 3,
  pinMs: 40,
}));

const all = {
  kind: "configList",
  prefix: "",
  after: null,
  limit: 100,
  bytesMax: 1_000_000,
} as const;

test("under policies and pins the machine rejects, writes and forgets what the naive model does", async () => {
  const met = new Set<string>();
  const property = fc.property(ruledSteps(120), (plans) => {
    const [model, tables] = [new NaiveModel(), newestTables()];
    for (const [i, plan] of plans.entries()) {
      const { entry, outcome, batches } = stepModel(model, plan, i + 1);
      expectSame(at(applyEntries(tables, [entry]), 0), { outcome, batches });
      const { floor, isHeld } = model.retention;
      const listAt = (revision: number) =>
        answer(tables, { ...all, revision: toRevision(revision) });
      expectSame(listAt(floor), {
        ok: true,
        value: { items: at(model.keysAt, floor), next: null, revision: floor },
      });
      if (floor > 0)
        expectSame(listAt(floor - 1), {
          ok: false,
          error: { kind: "compacted", compactRevision: floor },
        });
      if (outcome?.ok === false) met.add(outcome.error.kind);
      if (isHeld) met.add("pinned");
      const [change] = batches.at(-1)?.changes ?? [];
      if (
        plan.verb === "approve" &&
        change?.kind === "configPut" &&
        protectedBy(model.keys, change.key)
      )
        met.add("approved");
    }
  });
  const cases = [
    "preconditionRequired",
    "commentRequired",
    "prefixFull",
    "approvalRequired",
    "futureRevision",
    "pinned",
    "approved",
  ];
  const missing = () => cases.filter((one) => !met.has(one));
  await fc.assert(property, { numRuns: sized(20, 200) });
  // Some seeds need further histories to reach every case.
  for (let round = 1; round <= 100 && missing().length > 0; round++)
    await fc.assert(property, { numRuns: 5, seed: seed + 1_000 * round });
  expect(missing()).toEqual([]);
});
