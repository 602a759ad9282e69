/**
 * While the state has a backlog, the leader appends empty entries without a pause. So every backlog
 * must end, whatever order the clean-ups came in. `SEED` and `RUNS` try other orders.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hasBacklog } from "../../../../src/core/machine/reads/lookups.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const steps = {
  fill(machine: MachineFixture, folder: string, count: number) {
    for (let from = 0; from < count; from += 50) {
      const length = Math.min(50, count - from);
      const writes = Array.from({ length }, (_, i) => [`${folder}${from + i}`, "v"]);
      machine.run(make.transaction([], Object.fromEntries(writes)));
    }
  },
  remove(machine: MachineFixture, folder: string) {
    machine.do(make.removeRange(folder));
  },
  churn(machine: MachineFixture, folder: string, count: number) {
    steps.fill(machine, folder, count);
    steps.remove(machine, folder);
  },
  compact(machine: MachineFixture) {
    machine.run({ kind: "historyCompact", revision: toRevision(machine.revision) });
  },
  setPolicy(machine: MachineFixture, folder: string, count: number) {
    machine.run(make.put(`_policies/${folder}`, JSON.stringify({ keptVersionsMax: count % 3 })));
  },
  limitQuota({ tables }: MachineFixture) {
    const meta = readMeta(tables);
    tables.put("meta", "state", { ...meta, quotaBytes: meta.usedBytes - meta.pastBytes + 20_000 });
  },
  wait(machine: MachineFixture, _folder: string, count: number) {
    for (let entry = 0; entry < count % 8; entry++) machine.advance(300).tick();
  },
};

function expectBacklogToEnd(machine: MachineFixture): void {
  for (let entry = 0; entry < 500 && hasBacklog(machine.tables); entry++) machine.tick();
  expect(hasBacklog(machine.tables)).toBe(false);
}

test("a review that must be repeated ends if no kept version is left", () => {
  const machine = new MachineFixture();
  const folders = Object.entries({ "c/": 40, "b/": 40, "a/": 1 });
  for (const [folder, count] of folders) steps.fill(machine, folder, count);
  for (const [folder] of folders) steps.remove(machine, folder);
  steps.compact(machine);
  expectBacklogToEnd(machine);
});

test("after any deletes, compactions and policies, an idle store stops asking for entries", async () => {
  const folders = ["a/", "b/", "c/", "d/"];
  const count = fc.oneof(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 9, max: 150 }));
  const step = fc.tuple(fc.constantFrom(...Object.keys(steps)), fc.constantFrom(...folders), count);
  const scenario = fc.record({
    counts: fc.tuple(...folders.map(() => count)),
    removed: fc.shuffledSubarray(folders, { minLength: 3 }),
    before: fc.array(step, { maxLength: 2 }),
    after: fc.array(step, { maxLength: 4 }),
  });
  const property = fc.property(fc.noBias(scenario), ({ counts, removed, before, after }) => {
    const machine = new MachineFixture();
    for (const [place, folder] of folders.entries()) steps.fill(machine, folder, counts[place]);
    for (const [name, folder, count] of before) steps[name](machine, folder, count);
    for (const folder of removed) steps.remove(machine, folder);
    steps.compact(machine);
    for (const [name, folder, count] of after) steps[name](machine, folder, count);
    expectBacklogToEnd(machine);
  });
  await fc.assert(property, {
    numRuns: Number(process.env.RUNS ?? sized(10, 60)),
    endOnFailure: true,
  });
});

test("an idle store goes on to drop history that exceeds its space", () => {
  const machine = new MachineFixture();
  machine.do(make.put("k", "1"));
  expect(hasBacklog(machine.tables)).toBe(false);
  machine.setMeta({ quotaBytes: 1_000, usedBytes: 1_000, pastBytes: 900 });
  expect(hasBacklog(machine.tables)).toBe(true);
});
