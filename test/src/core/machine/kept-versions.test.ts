import * as fc from "fast-check";
import { beforeEach, expect, test } from "vitest";
import type { Result } from "../../../../src/core/base/result.ts";
import { readChanges } from "../../../../src/core/machine/config/change-log.ts";
import type { PastVersion } from "../../../../src/core/machine/config/history.ts";
import { historyBytesMax } from "../../../../src/core/machine/limits.ts";
import type { Policy } from "../../../../src/core/machine/policies.ts";
import type { Page, QueryError } from "../../../../src/core/machine/query.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { type Revision, toRevision } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState } from "./questions.ts";

let machine: MachineFixture;
beforeEach(() => {
  machine = newMachine();
});

function newMachine(): MachineFixture {
  const fixture = MachineFixture.at(5);
  return fixture;
}

const setPolicy = (prefix: string, policy: Policy) =>
  machine.do(make.put(`_policies/${prefix}`, JSON.stringify(policy)));

/** Makes history look too large, so that every revision leaves the window. */
function passAll(fixture = machine): void {
  for (;;) {
    const meta = readMeta(fixture.tables);
    if (meta.compactRevision === meta.revision) break;
    fixture.tables.put("meta", "state", { ...meta, historyBytes: historyBytesMax + 2 ** 30 });
    fixture.tick();
  }
  fixture.tables.put("meta", "state", { ...readMeta(fixture.tables), historyBytes: 0 });
}

/** The values of a key's versions, the newest first, read in pages of two. */
function historyOf(key: string, fixture = machine): readonly string[] {
  const values: string[] = [];
  let before: Revision | null = null;
  do {
    const page: Result<Page<PastVersion>, QueryError> = answer(fixture.tables, {
      kind: "configHistory",
      key,
      before,
      limit: 2,
      bytesMax: 1_000_000,
    });
    if (!page.ok) throw new Error(page.error.kind);
    const { items, next }: Page<PastVersion> = page.value;
    values.push(...items.map(({ record }) => new TextDecoder().decode(record.value)));
    before = next === null ? null : toRevision(Number(next));
  } while (before !== null);
  return values;
}

/** Enough entries to review all of a few versions twice. */
function review(fixture = machine): void {
  for (let i = 0; i < 100; i++) fixture.tick();
}

const write = (key: string, ...values: readonly string[]) => {
  for (const value of values) machine.do(make.put(key, value));
};

test("the configured number of versions stays below the window, only for keys under the prefix", () => {
  setPolicy("a/", { keptVersionsMax: 3 });
  write("a/1", "1", "2", "3", "4", "5", "6");
  write("a/2", "x", "y");
  write("b", "1", "2");
  passAll();
  review();
  expect(historyOf("a/1")).toEqual(["6", "5", "4", "3"]);
  expect(historyOf("a/2")).toEqual(["y", "x"]);
  expect(historyOf("b")).toEqual(["2"]);
});

test("versions from before a deletion stay as well, and those still in the window follow without a gap", () => {
  setPolicy("a/", { keptVersionsMax: 9 });
  write("a/1", "1", "2");
  machine.do(make.remove("a/1"));
  passAll();
  write("a/1", "3", "4", "5");
  expect(historyOf("a/1")).toEqual(["5", "4", "3", "2", "1"]);
});

test("reads and watches have the same window, and fail as compacted exactly below it", () => {
  setPolicy("a/", { keptVersionsMax: 9 });
  write("a/1", "1", "2");
  passAll();
  const { compactRevision } = readMeta(machine.tables);
  const readAt = (revision: number) =>
    answer(machine.tables, { kind: "config", key: "a/1", revision: toRevision(revision) });
  const watchFrom = (after: number) =>
    readChanges(machine.tables, { after: toRevision(after), batchesMax: 9, bytesMax: 99 });
  expect(compactRevision).toBe(3);
  expect([readAt(2), watchFrom(2)]).toMatchObject([
    { error: { kind: "compacted" } },
    { error: { kind: "compacted" } },
  ]);
  expect([readAt(3), watchFrom(3)]).toMatchObject([{ ok: true }, { ok: true, value: [] }]);
});

test("versions stay for the configured time in the log, and then nothing is left to review", () => {
  setPolicy("a/", { keptMsMax: 1_000 });
  write("a/1", "1", "2", "3");
  passAll();
  machine.advance(1_000);
  review();
  expect(historyOf("a/1")).toEqual(["3", "2", "1"]);
  machine.advance(1);
  review();
  expect(historyOf("a/1")).toEqual(["3"]);
  expect(readMeta(machine.tables).kept).toBeNull();
});

test("a policy that changes or goes takes with it what it kept, unless another one keeps it", () => {
  setPolicy("a/", { keptVersionsMax: 9 });
  setPolicy("a/b/", { keptVersionsMax: 1 });
  write("a/b/1", "1", "2", "3");
  write("a/c", "1", "2", "3");
  passAll();
  setPolicy("a/", { keptVersionsMax: 2 });
  review();
  expect([historyOf("a/b/1"), historyOf("a/c")]).toEqual([
    ["3", "2", "1"],
    ["3", "2", "1"],
  ]);
  machine.do(make.remove("_policies/a/"));
  review();
  expect([historyOf("a/b/1"), historyOf("a/c")]).toEqual([["3", "2"], ["3"]]);
});

test("kept versions go first when the quota is short, and never cause a write to be rejected", () => {
  const voters = [toNodeId("n1")];
  const membership = {
    voters,
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: {},
    removed: [],
  };
  machine = MachineFixture.at(5);
  machine.initialize({ storeId: "s", membership });
  setPolicy("", { keptVersionsMax: 1_000 });
  machine.do({
    kind: "memberHello",
    id: toNodeId("n1"),
    instanceId: "1",
    version: 4,
    stateBytesMax: 1_000_000,
  });
  const large = "x".repeat(50_000);
  for (let i = 0; i < 6; i++) write("old", large);
  passAll();
  const kept = () => historyOf("old").length;
  expect(kept()).toBe(6);
  for (let i = 0; i < 12; i++) write(`k${i}`, large);
  expect(kept()).toBeLessThan(4);
  const { usedBytes: used, pastBytes: past } = readMeta(machine.tables);
  expect(countState(machine.tables)).toEqual({ used, past });
});

test("whatever is written, deleted and compacted, the last versions of each key are there in the end", async () => {
  const step = fc.record({
    key: fc.nat(3),
    kind: fc.constantFrom("put", "put", "put", "remove", "pass"),
  });
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 60 }),
      fc.integer({ min: 1, max: 5 }),
      (steps, keptVersionsMax) => {
        const fixture = newMachine();
        fixture.do(make.put("_policies/k", JSON.stringify({ keptVersionsMax })));
        const written = new Map<string, string[]>();
        const present = new Set<string>();
        for (const [i, { key: number, kind }] of steps.entries()) {
          const key = `k${number}`;
          if (kind === "put") {
            fixture.do(make.put(key, String(i)));
            written.set(key, [String(i), ...(written.get(key) ?? [])]);
            present.add(key);
          } else if (kind === "remove") {
            fixture.run(make.remove(key));
            present.delete(key);
          } else passAll(fixture);
        }
        passAll(fixture);
        review(fixture);
        for (const [key, values] of written)
          expect(historyOf(key, fixture)).toEqual(
            values.slice(0, keptVersionsMax + (present.has(key) ? 1 : 0)),
          );
      },
    ),
    { numRuns: sized(15, 50) },
  );
});

test("a policy that keeps no versions drops proposed values from cluster version 9 on, earlier ones too", () => {
  machine = MachineFixture.at(8);
  setPolicy("a/", { keptVersionsMax: 0 });
  const proposeAndEnd = () => {
    write("_staged/a/password", "first", "amended");
    machine.do(make.remove("_staged/a/password"));
    // Versions are cleaned a whole chunk at a time.
    for (let i = 0; i < 200; i++) write("other", "1");
    passAll();
    review();
    return historyOf("_staged/a/password");
  };
  expect(proposeAndEnd()).toEqual(["amended", "first"]);
  machine.apply({ kind: "clusterVersion", version: 9 });
  review();
  expect(historyOf("_staged/a/password")).toEqual([]);
  expect(proposeAndEnd()).toEqual([]);
});

test.each([
  [8, []],
  [9, ["proposed"]],
])(
  "at cluster version %i, a requested compaction leaves the proposals %j of a key whose versions are kept",
  (version, kept) => {
    machine = MachineFixture.at(version);
    setPolicy("a/", { keptVersionsMax: 9 });
    write("_staged/a/k", "proposed");
    machine.do(make.remove("_staged/a/k"));
    write("other", "1");
    machine.do({ kind: "historyCompact", revision: readMeta(machine.tables).revision });
    review();
    expect(historyOf("_staged/a/k")).toEqual(kept);
  },
);

/** Lowers the quota until history is one byte too large. */
function runShortOfSpace(): void {
  const { usedBytes, pastBytes } = readMeta(machine.tables);
  machine.setMeta({ quotaBytes: usedBytes + pastBytes - 2 });
  machine.tick();
}

test("before kept bytes are counted, a lack of space drops kept versions and spares the window", () => {
  setPolicy("a/", { keptVersionsMax: 3 });
  write("a/k", "1", "2");
  passAll();
  write("b", "1", "2");
  expect(historyOf("a/k")).toContain("1");
  runShortOfSpace();
  expect([historyOf("a/k"), historyOf("b")]).toEqual([["2"], ["2", "1"]]);
});

test("versions that were kept before an upgrade count when the largest folder must give up space", () => {
  machine = MachineFixture.at(6);
  const large = (count) => Array.from({ length: count }, (_, i) => String(i).repeat(50_000));
  write("old/k", ...large(8));
  passAll();
  machine.apply({ kind: "clusterVersion", version: 7 });
  review();
  write("new/k", ...large(4));
  passAll();
  runShortOfSpace();
  expect([historyOf("old/k").length, historyOf("new/k").length]).toEqual([7, 4]);
});
