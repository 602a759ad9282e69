/**
 * Apart from its revisions, a restored store must be indistinguishable from one that wrote its keys
 * itself.
 */

import { expect, test } from "vitest";
import { configAt } from "../../../../src/core/machine/config/reads.ts";
import { newPolicy } from "../../../../src/core/machine/policies.ts";
import { restoredCounters, restoredEntry } from "../../../../src/core/machine/restore-keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import type { Membership } from "../../../../src/core/raft/types.ts";
import { firstRevision } from "../../../../src/node/backup/first-revision.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState } from "./questions.ts";

const membership: Membership = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};

/** The first revision of the restored stores. */
const start = 1_800_000_000_000_000;

/** A store made of the keys of `saved`. */
function restore(saved: MachineFixture, clusterVersion = clusterVersionSupported): MachineFixture {
  const tables = new MemoryTables();
  const revision = firstRevision({ known: saved.revision, wallTimeMs: 1_800_000_000_000 });
  let usedBytes = 0;
  const rows = [...saved.tables.range("config", {})].map(([key, record]) => {
    const { write, bytes } = restoredEntry({ key, ...record }, revision - saved.revision);
    usedBytes += bytes;
    return write;
  });
  const counters = restoredCounters({
    storeId: "new",
    saved: "old",
    wallTimeMs: 1_800_000_000_000,
    revision,
    usedBytes,
    clusterVersion,
    policies: [...saved.tables.range("config", {})].flatMap(([key, { value }]) =>
      key.startsWith("_policies/") ? [newPolicy(key.slice("_policies/".length), value)] : [],
    ),
    hasSchemas: rows.some(({ key }) => key.startsWith("_schemas/")),
    membership,
    instances: { n1: "i1" },
  });
  for (const { table, key, record } of [...rows, ...counters])
    if (record !== undefined) tables.put(table, key, record as never);
  return new MachineFixture(tables);
}

test("its keys keep their versions, its revisions and fences continue from the time in microseconds, and its usage is correct", () => {
  const saved = new MachineFixture();
  saved.do(make.put("a", "1"));
  saved.do(make.put("b", "x".repeat(5_000)));
  saved.do(make.put("a", "2"));
  const restored = restore(saved);
  const counted = () => {
    const { usedBytes: used, pastBytes: past } = readMeta(restored.tables);
    return { used, past };
  };
  expect(counted()).toEqual(countState(restored.tables));
  expect(restored.do(make.acquire("lock"))).toMatchObject({ fence: start + 1 });
  expect(restored.do(make.put("a", "3"))).toMatchObject({
    version: 3,
    createRevision: start - 2,
    modRevision: start + 2,
  });
  expect(configAt(restored.tables, "a", toRevision(start + 1))?.version).toBe(2);
  restored.do(make.remove("b"));
  expect(counted()).toEqual(countState(restored.tables));
});

test("what it superseded is compacted like any other history", () => {
  const saved = new MachineFixture();
  for (let i = 0; i < 20; i++) saved.do(make.put(`k${i}`, "x".repeat(1_000)));
  const restored = restore(saved);
  // With little space, each write compacts the previous one.
  restored.tables.put("meta", "state", {
    ...readMeta(restored.tables),
    quotaBytes: 2 * readMeta(restored.tables).usedBytes,
  });
  for (let i = 0; i < 100; i++) restored.do(make.put(`k${i % 20}`, "y".repeat(1_000)));
  const { compactRevision, usedBytes: used, pastBytes: past } = readMeta(restored.tables);
  expect(compactRevision).toBeGreaterThan(start);
  expect({ used, past }).toEqual(countState(restored.tables));
});

test("policies that it was saved with count what is there", () => {
  const saved = new MachineFixture();
  saved.do(make.put("_policies/a/", '{"keysMax":1}'));
  saved.do(make.put("a/1", "1"));
  const restored = restore(saved);
  restored.tick();
  expect(restored.run(make.put("a/2", "1"))).toMatchObject({
    ok: false,
    error: { kind: "prefixFull", used: 1 },
  });
});

test("saved schemas apply from the start", () => {
  const saved = new MachineFixture();
  saved.do(make.put("_schemas/a/", "{}"));
  const restored = restore(saved);
  expect(restored.run(make.put("a/1", "1"))).toMatchObject({
    ok: false,
    error: { kind: "checkOutdated" },
  });
});

test("its changes are complete from the time of the restore", () => {
  const { tables } = restore(new MachineFixture());
  const query = { kind: "configChanges", prefix: "", after: null, limit: 9, bytesMax: 1e6 };
  const isCompleteSince = (wallTimeMs) =>
    answer(tables, { ...query, since: { revision: 0, wallTimeMs } }).value.isComplete;
  expect([1_799_999_999_999, 1_800_000_000_000].map(isCompleteSince)).toEqual([false, true]);
});
