import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { readChanges } from "../../../../src/core/machine/config/change-log.ts";
import { endedVersions } from "../../../../src/core/machine/config/history.ts";
import { purgeableVersions } from "../../../../src/core/machine/config/purge.ts";
import { nameBytesMax } from "../../../../src/core/machine/limits.ts";
import { keptRows } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { rowBytes } from "../../../../src/core/machine/state/usage.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { seed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState, storedVersions } from "./questions.ts";

// Small enough that short runs slide the window, clean chunks, and need many pages.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  revisionsKeptMax: 12,
  numbersPerRow: 4,
  revisionsPerSpan: 8,
  versionsPerRow: 4,
  versionsKeptDefault: 5,
  packedBytesMax: 6_000,
  packedBytesPerKeptByte: 0,
}));

function machineAt(version: number): MachineFixture {
  const machine = MachineFixture.at(version);
  return machine;
}

const pastValues = ({ tables }: MachineFixture) =>
  storedVersions(tables).map(({ record }) => new TextDecoder().decode(record.value));

function expectExactCounts({ tables }: MachineFixture): void {
  const meta = readMeta(tables);
  expect({ used: meta.usedBytes, past: meta.pastBytes }).toEqual(countState(tables));
  expect(meta.packedBytes ?? 0).toBe(countState(tables, ["versions"]).used);
  let kept = countState(tables, ["deletions"]).used;
  for (const [row, record] of tables.range("history", keptRows))
    kept += rowBytes("history", row, record);
  expect(meta.keptBytes ?? 0).toBe(kept);
  const limits = { after: meta.compactRevision, batchesMax: 100, bytesMax: 1e9 };
  expect(readChanges(tables, limits).ok).toBe(true);
}

test("a purge leaves no stored version of the key, while compaction moves versions between its pages", async () => {
  const step = fc.record({
    key: fc.constantFrom("k", "k", "k", "_staged/k", "kk"),
    // A deletion, a packed version, or one that needs a row.
    size: fc.constantFrom(null, 1, 1, 1, 1, 1, 2_000),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 120, size: "max" }), (steps) => {
      const machine = machineAt(clusterVersionSupported);
      for (const { key, size } of steps) {
        const value = (key === "kk" ? "other" : "secret") + "x".repeat(size ?? 0);
        machine.advance(1).run(size === null ? make.remove(key) : make.put(key, value));
      }
      for (const key of ["k", "_staged/k"]) machine.do(make.put(key, "rotated"));

      let after: string | null = null;
      do {
        const query = { kind: "purgePlan", key: "k", values: null, after } as const;
        // Only the first candidate is taken, as from the shortest possible page.
        const [first] = purgeableVersions(machine.tables, query, readMeta(machine.tables));
        after = first?.cursor ?? null;
        machine.do(make.put("traffic", "1"));
        machine.tick();
        machine.do({ kind: "configPurge", key: "k", versions: first?.read() ?? [] });
        expectExactCounts(machine);
      } while (after !== null);

      expect(pastValues(machine).filter((value) => value.startsWith("secret"))).toEqual([]);
      for (const { record } of endedVersions(machine.tables, "kk", null))
        expect(record.metadata).toBeUndefined();
      for (let i = 0; i < 40; i++) machine.do(make.put("traffic", "1"));
      expectExactCounts(machine);
    }),
    { numRuns: sized(4, 8), seed: 39 + seed, endOnFailure: true },
  );
});

test("a purge finds a packed version that the key's history no longer reaches", () => {
  const machine = machineAt(clusterVersionSupported);
  machine.do(make.put("k", "secret"));
  for (let i = 0; i < 18; i++) machine.do(make.put("k", "1"));
  const query = {
    kind: "configHistory",
    key: "k",
    before: null,
    limit: 99,
    bytesMax: 1e6,
  } as const;
  expect(answer(machine.tables, query).value.items.at(-1).record.version).toBeGreaterThan(1);
  expect(pastValues(machine)).toContain("secret");

  const values = [new TextEncoder().encode("secret")];
  const plan = answer(machine.tables, { kind: "purgePlan", key: "k", values, after: null });
  const versions = plan.value.items.flat();
  expect(machine.do({ kind: "configPurge", key: "k", versions })).toEqual({ purged: 1 });
  expect(pastValues(machine)).not.toContain("secret");
});

test("a purge names the person who signed on", () => {
  const machine = machineAt(clusterVersionSupported);
  const grants = [{ kind: "config", verbs: ["read", "manage"], prefix: "" }] as const;
  machine.do({ kind: "rolePut", name: "purger", grants });
  machine.do({ kind: "principalPut", name: "group:ops", roles: ["purger"] });
  machine.do(make.put("k", "secret"));
  const { modRevision: endRevision } = machine.do(make.put("k", "rotated"));
  const person = { groups: ["group:ops"], displayName: "ada@example.org" };
  const credential = { kind: "signOn", ...person, expiresAtMs: 1_800_000_000_000 } as const;
  machine.caller = { kind: "principal", name: "jwt:7", credential };
  machine.do({ kind: "configPurge", key: "k", versions: [{ isStaged: false, endRevision }] });
  const [stub] = endedVersions(machine.tables, "k", null);
  expect(stub.record.metadata.purged.by).toBe("ada@example.org (jwt:7)");
});

test.each([
  [6, []],
  [7, ["historyCompacted"]],
])("at cluster version %i, a requested compaction is audited as %j", (version, actions) => {
  const machine = machineAt(version);
  machine.do({ kind: "historyCompact", revision: toRevision(0) });
  expect([...machine.tables.range("audit", {})].map(([, { action }]) => action)).toEqual(actions);
});

test("a purge leaves the versions of similar keys that ended in the same revision", () => {
  const machine = machineAt(clusterVersionSupported);
  machine.do(make.transaction([], { k: "secret", kk: "longer", m: "other" }));
  machine.do(make.transaction([], { k: "new", kk: "new", m: "new" }));
  const versions = [{ isStaged: false, endRevision: machine.revision }];
  machine.do({ kind: "configPurge", key: "k", versions });
  expect(pastValues(machine).sort()).toEqual(["", "longer", "other"]);
});

test("a purge reaches the proposal of the longest key that can have one, inside the window", () => {
  const machine = new MachineFixture();
  const key = "k".repeat(nameBytesMax - "_staged/".length);
  for (const value of ["secret".repeat(400), "rotated"])
    machine.do(make.put(`_staged/${key}`, value));
  const found = purgeableVersions(
    machine.tables,
    { key, values: null, after: null },
    readMeta(machine.tables),
  );
  machine.do({
    kind: "configPurge",
    key,
    versions: [...found].flatMap(({ read }) => read() ?? []),
  });
  expect(pastValues(machine).join()).not.toContain("secret");
  expectExactCounts(machine);
});

test("a purge of a large recent version leaves the count of kept bytes alone", () => {
  const machine = machineAt(clusterVersionSupported);
  for (const value of ["x".repeat(20_000), "1"]) machine.do(make.put("k", value));
  const versions = [{ isStaged: false, endRevision: machine.revision }];
  expect(machine.do({ kind: "configPurge", key: "k", versions })).toEqual({ purged: 1 });
  expectExactCounts(machine);
});

test("a purge plan resumes after each of its positions, and repeats nothing", () => {
  const machine = machineAt(clusterVersionSupported);
  // The revisions of a restored store are as long as the names of chunks, and sort among them.
  const revision = toRevision(2e15);
  machine.setMeta({ revision, compactRevision: revision });
  for (const size of [2_000, 1, 2_000, 1, 1, 1, 1, 1, 1, 1])
    machine.do(make.put("k", "x".repeat(size)));
  const positionsAfter = (after) =>
    [
      ...purgeableVersions(
        machine.tables,
        { key: "k", values: null, after },
        readMeta(machine.tables),
      ),
    ].map(({ cursor }) => cursor);
  const all = positionsAfter(null);
  expect(new Set(all.map((position) => position.split(" ")[0]))).toEqual(new Set(["chunks", "0"]));
  expect(all.map(positionsAfter)).toEqual(all.map((_, index) => all.slice(index + 1)));
});

test("a requested compaction erases packed versions from the disk", () => {
  const machine = machineAt(clusterVersionSupported);
  for (let i = 0; i < 18; i++) machine.do(make.put("k", i === 0 ? "secret" : "1"));
  expect(pastValues(machine)).toContain("secret");
  machine.do({ kind: "historyCompact", revision: machine.revision });
  for (let i = 0; i < 20; i++) machine.tick();
  expect(pastValues(machine)).not.toContain("secret");
});

test("versions beyond the default number do not pile up under constant writes", () => {
  const machine = machineAt(clusterVersionSupported);
  for (let i = 0; i < 120; i++) {
    const writes = Array.from({ length: 8 }, (_, key) => [`${i % 4}/${key}`, "x".repeat(2_000)]);
    machine.do(make.transaction([], Object.fromEntries(writes)));
  }
  // Each of the 32 keys has had 30 versions, and keeps 5.
  expect(storedVersions(machine.tables).length).toBeLessThan(32 * 10);
});
