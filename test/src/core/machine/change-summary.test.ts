import { expect, test } from "vitest";
import { changedScopes, summarize } from "../../../../src/core/machine/config/change-summary.ts";
import { marksMax } from "../../../../src/core/machine/limits.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

function sampleSince({ tables }, revision, scopes) {
  const since = { revision, wallTimeMs: 0 };
  return changedScopes(tables, readMeta(tables), { prefix: "", scopes, since, isSample: true })
    .scopes;
}

test("a sample under a merged mark has the one key that its caller may read", () => {
  const machine = MachineFixture.at(6);
  machine.do(make.transaction([], { a: "1", b: "1" }));
  machine.apply({ kind: "clusterVersion", version: 7 });
  machine.tick();
  expect(sampleSince(machine, 0, [{ exact: "b" }])).toEqual([{ exact: "b" }]);
});

test("a sample has the key that changed last, although it also changed before many others", () => {
  const machine = new MachineFixture();
  machine.do(make.put("最", "1"));
  for (let from = 0; from < 2 * marksMax; from += 64) {
    const writes = Array.from({ length: 64 }, (_, i) => [
      String.fromCodePoint(0x4e00 + from + i),
      "1",
    ]);
    machine.do(make.transaction([], Object.fromEntries(writes)));
  }
  machine.do(make.put("最", "2"));
  const { tables } = machine;
  const meta = { ...readMeta(tables), summarizedRevision: 0, unsummarizedChanges: 1 };
  summarize({ tables, meta, work: 0 });
  machine.setMeta(meta);
  expect(sampleSince(machine, machine.revision - 1, [{ prefix: "" }])).toEqual([{ exact: "最" }]);
});
