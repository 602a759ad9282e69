import { beforeEach, expect, test, vi } from "vitest";
import { toFormat9 } from "../../../../src/core/codec/format-9.ts";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import {
  isCompactionPending,
  slideWindow,
} from "../../../../src/core/machine/config/compaction.ts";
import { numbersPerRow } from "../../../../src/core/machine/limits.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { deletionType } from "../../../../src/core/machine/rule-keys.ts";
import { addDelete, begin, newDraft } from "../../../../src/core/machine/state/draft.ts";
import { keptRows } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { chunkBytesMax } from "../../../../src/node/transport/snapshot-chunks.ts";
import { sentChunkBytesMax } from "../../../../src/server/limit-relations.ts";
import { sized } from "../../../kit/size.ts";
import { newestTables } from "./histories.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer } from "./questions.ts";

let machine: MachineFixture;
beforeEach(() => {
  machine = new MachineFixture(newestTables());
});

const keys = () => [...machine.tables.range("config", {})].map(([key]) => key);

function fill(prefix: string, count: number, value = "") {
  for (let from = 0; from < count; from += 50) {
    const names = Array.from(
      { length: Math.min(50, count - from) },
      (_, i) => `${prefix}${from + i}`,
    );
    machine.do(make.transaction([], Object.fromEntries(names.map((name) => [name, value]))));
  }
}

function finishCompaction() {
  for (let entries = 0; isCompactionPending(readMeta(machine.tables)); entries++) {
    expect(entries).toBeLessThan(2_000);
    machine.tick();
  }
}

test("1,000 keys are deleted in one revision, and 1,001 are all kept", () => {
  fill("a/", 1_001);
  expect(machine.run(make.removeRange("a/"))).toEqual({
    ok: false,
    error: { kind: "rangeTooLarge", keysMax: 1_000, bytesMax: 8_388_608, keyBytesMax: 131_072 },
  });
  expect(keys()).toHaveLength(1_001);
  expect(machine.do(make.removeRange("a/", { from: "a/1" }))).toEqual({
    deleted: 1_000,
    revision: 22,
  });
  expect(machine.told(22)).toEqual(Array(1_000).fill("22 configDeleted"));
  expect(keys()).toEqual(["a/0"]);
});

test("the byte limit applies only to more keys than a transaction can delete", () => {
  fill("a/", 65, "x".repeat(140_000));
  expect(machine.run(make.removeRange("a/"))).toMatchObject({ error: { kind: "rangeTooLarge" } });
  expect(machine.do(make.removeRange("a/", { from: "a/1" })).deleted).toBe(64);
});

test.each([
  { clusterVersion: 8, parts: [128, 128, 944] },
  { clusterVersion: 7, parts: [1_000, 200] },
])(
  "at cluster version $clusterVersion, a delete in parts takes 1,200 keys as $parts",
  ({ clusterVersion, parts }) => {
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), clusterVersion });
    fill("a/", 1_200);
    const results = parts.map(() => machine.do(make.removeRange("a/", { inParts: true })));
    expect(results.map(({ deleted }) => deleted)).toEqual(parts);
    expect(results.findIndex(({ more }) => more === undefined)).toBe(parts.length - 1);
  },
);

// JSON, in which the row is stored, doubles the size of a quote.
test.each([
  [127, true],
  [476, false],
])(
  "a row full of range deletes fits a snapshot chunk when keys have %i quotes",
  (quotes, isDeleted) => {
    fill('"'.repeat(quotes), 1_000);
    const { ok } = machine.run(make.removeRange('"'));
    const records = [...machine.tables.range("changes", {})].flatMap(([, row]) =>
      toFormat9("changes", row),
    );
    const rowBytes = numbersPerRow * Buffer.byteLength(JSON.stringify(records.at(-1)));
    expect(sentChunkBytesMax + rowBytes).toBeLessThan(chunkBytesMax);
    expect(ok).toBe(isDeleted);
  },
);

test("a retry returns the first result and spares keys that were written since", () => {
  machine.do(make.put("a/1", ""));
  const first = machine.request("r", make.removeRange("a/"));
  machine.do(make.put("a/2", ""));
  expect([first, machine.request("r", make.removeRange("a/"))]).toEqual(
    Array(2).fill({ ok: true, value: { deleted: 1, revision: 2 } }),
  );
  expect(keys()).toEqual(["a/2"]);
});

test("a range that contains a policy cannot use its own deletion to escape that policy", () => {
  machine.do(make.put("p/k", ""));
  machine.do(make.put("_policies/p/", '{"approvalRequired":true}'));
  machine.do({ ...make.put("_staged/p/k", "null"), contentType: deletionType });
  const error = { kind: "approvalRequired", prefix: "p/" };
  expect(machine.run(make.removeRange(""))).toEqual({ ok: false, error });
  expect(
    answer(machine.tables, { kind: "rangeDeletePlan", command: make.removeRange("") }),
  ).toEqual({
    ok: true,
    value: { ok: false, error },
  });
  expect(keys()).toHaveLength(3);
});

test("deleting the schemas invalidates checks that were made against them", () => {
  const checked = { revision: toRevision(0), finding: "forced" } as const;
  machine.apply({
    kind: "command",
    command: { request: null, caller: null, checked, body: make.put("_schemas/a/", "{}") },
  });
  machine.do(make.removeRange("_schemas/"));
  expect(readMeta(machine.tables).schemasRevision).toBe(2);
});

test("a range delete passes a full quota", () => {
  fill("a/", 100);
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 1 });
  expect(machine.run(make.put("b", ""))).toMatchObject({ error: { kind: "quotaExceeded" } });
  expect(machine.do(make.removeRange("a/")).deleted).toBe(100);
});

test.each([
  { compacted: 1, keptVersionsMax: 20, clusterVersion: 8 },
  { compacted: 1, keptVersionsMax: 0, clusterVersion: 8 },
  { compacted: 8, keptVersionsMax: 0, clusterVersion: 7 },
])(
  "at cluster version $clusterVersion, one entry compacts $compacted of the largest range deletes if a policy keeps $keptVersionsMax versions",
  (row) => {
    const { clusterVersion } = row;
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), clusterVersion });
    machine.do(make.put("_policies/", JSON.stringify({ keptVersionsMax: row.keptVersionsMax })));
    const prefixes = Array.from({ length: sized(row.compacted + 1, 10) }, (_, i) => `${i}/`);
    for (const prefix of prefixes) fill(prefix, 1_000);
    const filled = machine.revision;
    const emptied = filled + prefixes.length;
    machine.do({ kind: "historyCompact", revision: toRevision(filled) });
    finishCompaction();
    for (const prefix of prefixes) machine.do(make.removeRange(prefix));
    machine.do({ kind: "historyCompact", revision: toRevision(emptied) });
    expect(readMeta(machine.tables).compactRevision).toBe(filled + row.compacted);
    finishCompaction();
    expect(readMeta(machine.tables).compactRevision).toBe(emptied);
    expect([...machine.tables.range("history", { below: keptRows.from })]).toEqual([]);
  },
);

test("compaction pauses for several entries after a large range delete", () => {
  fill("a/", 1_000);
  fill("b/", 1_000);
  machine.do({ kind: "historyCompact", revision: toRevision(40) });
  finishCompaction();
  for (const prefix of ["a/", "b/"]) machine.do(make.removeRange(prefix));
  machine.do({ kind: "historyCompact", revision: toRevision(42) });
  const compacted = Array.from({ length: 9 }, () => {
    machine.tick();
    return readMeta(machine.tables).compactRevision;
  });
  expect(compacted).toEqual([...Array(8).fill(41), 42]);
});

test("history that deletes have overfilled is dropped without further writes", () => {
  fill("a/", 4_000, "x".repeat(1_000));
  const full = readMeta(machine.tables);
  const quotaBytes = full.usedBytes - full.pastBytes;
  machine.tables.put("meta", "state", { ...full, quotaBytes });
  for (const prefix of ["a/1", "a/2", "a/3", "a/"])
    while (machine.do(make.removeRange(prefix, { inParts: true })).more);
  expect(readMeta(machine.tables).pastBytes).toBeGreaterThan(quotaBytes / 2);
  finishCompaction();
  expect(readMeta(machine.tables).pastBytes).toBeLessThan(quotaBytes / 2);
});

test.each(["rewrite the same keys", "fill and empty a queue"])(
  "compaction keeps up with full transactions that %s",
  (load) => {
    const write = (from: number, value: string | null) => {
      const writes = Array.from({ length: 64 }, (_, i) => [`a/${100_000 + from + i}/state`, value]);
      machine.do(make.transaction([], Object.fromEntries(writes)));
    };
    const value = "x".repeat(100);
    for (let tail = 0; tail < 1_024; tail += 64) write(tail, value);
    const meta = readMeta(machine.tables);
    const quotaBytes = 4 * meta.usedBytes;
    machine.tables.put("meta", "state", { ...meta, quotaBytes });
    for (let head = 0; head < sized(4_096, 12_800); head += 64) {
      if (load.endsWith("queue")) {
        write(head, null);
        write(head + 1_024, value);
      } else write(head % 1_024, value);
      expect(readMeta(machine.tables).pastBytes).toBeLessThan(0.6 * quotaBytes);
    }
  },
);

test("a compaction forgets a large range delete over several entries, and hides it from the first", () => {
  fill("a/", 1_000);
  const before = toRevision(machine.revision);
  machine.do(make.removeRange("a/"));
  machine.do({ kind: "historyCompact", revision: toRevision(machine.revision) });
  const page = { after: null, limit: 10, bytesMax: 1_000 };
  const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
  const read = (query) => runQuery(machine.tables, query, context).result;
  const keys = machine.batches.at(-1).changes.map(({ key }) => key);

  let entries = 1;
  for (; ; machine.tick(), entries++) {
    for (const key of [keys[0], keys[500], keys[999]]) {
      expect(read({ kind: "configHistory", key, before: null, ...page }).value.items).toEqual([]);
      expect(read({ kind: "configVersion", key, revision: before }).error?.kind).toBe("compacted");
    }
    const rollback = { prefix: "a/", toRevision: before, fromRevision: null, ...page };
    expect(read({ kind: "rollbackPlan", ...rollback }).error?.kind).toBe("compacted");
    if (!isCompactionPending(readMeta(machine.tables))) break;
  }
  expect(entries).toBeGreaterThan(5);
  for (const table of ["history", "deletions", "shares"])
    expect([...machine.tables.range(table, {})], table).toEqual([]);
});

test("deletions that are left to a review are dropped without further writes, wherever it stands", () => {
  machine.do(make.put("_policies/z/", JSON.stringify({ keptVersionsMax: 0 })));
  fill("a/", 1_000);
  machine.do(make.removeRange("a/"));
  fill("z/", 1_000);
  machine.do(make.removeRange("z/"));
  /** Moves one revision out of the window, as a write that needs space does. */
  const pass = () => {
    const draft = newDraft(machine.tables);
    slideWindow(draft);
    machine.tables.put("meta", "state", draft.meta);
  };
  while (readMeta(machine.tables).compactRevision < machine.revision - 1) pass();
  // The review goes backwards, and is now past the place of the keys under `z/`.
  for (let entry = 0; entry < 10; entry++) machine.advance(1_000).tick();
  expect(readMeta(machine.tables).kept?.row).toContain("a/");
  const keptUnder = (prefix: string) =>
    [...machine.tables.range("history", keptRows)].filter(([row]) => row.includes(prefix)).length;

  pass();
  expect(keptUnder("z/")).toBeGreaterThan(500);
  while (isCompactionPending(readMeta(machine.tables))) machine.tick();
  expect([keptUnder("a/"), keptUnder("z/")]).toEqual([1_000, 0]);
});

test("a range delete that leaves the window in its own entry writes five rows for each key", () => {
  fill("queue/", 1_000, "x".repeat(100));
  const { tables } = machine;
  const meta = readMeta(tables);
  tables.put("meta", "state", { ...meta, quotaBytes: meta.usedBytes });
  const writes = (["put", "delete"] as const).map((method) => vi.spyOn(tables, method));

  machine.do(make.removeRange("queue/"));
  const written = writes.flatMap(({ mock }) => mock.calls.map(([table]) => table));
  expect(readMeta(tables).compactRevision).toBe(machine.revision);
  // `queue/` and the keys directly in it each have a share and a rank.
  expect(written.filter((table) => table === "shares")).toHaveLength(4);
  expect(written.length).toBeLessThan(5_100);
});

test.each([
  ["author", "x".repeat(16_384), {}],
  ["review", { reason: "x".repeat(16_371) }, {}],
  ["override", { reason: "x".repeat(16_384) }, { override: { reason: "…" } }],
])("the deletions of one revision carry their %s only up to 32 KiB", (field, note, short) => {
  const transaction = begin(newDraft(machine.tables));
  const deletion = { key: "k", reason: "deleted" };
  const full = { [field]: note };
  for (let i = 0; i < 3; i++) addDelete(transaction, { ...deletion, ...full });
  const expected = [full, full, short].map((more) => ({
    kind: "configDeleted",
    ...deletion,
    ...more,
  }));
  expect([transaction.changes, transaction.stored]).toEqual([expected, expected]);
});

test.each([
  [
    "a condition on its absence",
    make.transaction([{ kind: "key", key: "due/a", precondition: { kind: "absent" } }], { b: "1" }),
  ],
  [
    "a condition on its version",
    make.transaction([{ kind: "version", key: "due/a", version: 0 }], { b: "1" }),
  ],
  ["a range that must be unchanged", make.removeRange("due/", { unchangedSince: 1 })],
])("a key whose lease is due, behind many others, is gone for %s", (_, body) => {
  const machine = new MachineFixture();
  for (let i = 0; i < 400; i++) machine.do(make.lease(1_000));
  machine.do(make.put("due/a", "1", { lease: machine.do(make.lease(1_001)).leaseId }));
  machine.advance(2_000).do(body);
  const keys = [...machine.tables.range("config", {})].map(([key]) => key);
  expect(keys).toEqual(body.kind === "transaction" ? ["b", "due/a"] : []);
});

test.each([
  [{}, "preconditionRequired"],
  [{ unchangedSince: 3 }, undefined],
  [{ guard: { name: "l", fence: 1 } }, undefined],
])("under a policy that requires preconditions, a range with %j fails with %s", (more, kind) => {
  const machine = new MachineFixture();
  for (const body of [
    make.acquire("l"),
    make.put("p/a", "1"),
    make.put("_policies/p/", '{"preconditionRequired":true}'),
  ])
    machine.do(body);
  expect(machine.run(make.removeRange("p/", more)).error?.kind).toBe(kind);
});

test("a prefix that fits one delete is not split, however small the parts are", () => {
  fill("a/", 100, "value");
  const query = { kind: "deletePartEnd", prefix: "a/", bytesMax: 1 } as const;
  expect(answer(machine.tables, query)).toEqual({ ok: true, value: null });
});

test("a part ends before the value that brings its total above the limit", () => {
  fill("a/", 4, "x".repeat(100));
  const lastPart = { below: null, revision: machine.revision };
  const query = { kind: "deletePartEnd", prefix: "a/", bytesMax: 250, lastPart } as const;
  machine.do(make.removeRange("a/", { below: answer(machine.tables, query).value }));
  expect(keys()).toEqual(["a/2", "a/3"]);
});

test.each([make.removeRange("a/"), make.put("a/k", "1")])(
  "any holder of a shared lock can guard a $kind, but not once its lease is due",
  (body) => {
    // They expire first, so the holder below is still recorded when it is due.
    for (let i = 0; i < 400; i++) machine.do(make.lease(1_000));
    machine.do(make.acquire("l", { limit: 2 }));
    const { fence } = machine.do(make.acquire("l", { limit: 2, ttlMs: 1_001 }));
    const guarded = { ...body, guard: { name: "l", fence } };
    expect(machine.run(guarded).ok).toBe(true);
    expect(machine.advance(2_000).run(guarded).error?.kind).toBe("notHolder");
    expect(machine.tables.get("locks", "l").holders).toHaveLength(2);
  },
);
