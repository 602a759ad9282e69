import { expect, test, vi } from "vitest";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { Checkpointer, checkpointLimits } from "../../../../src/core/replica/checkpointer.ts";
import { baseAt, membership } from "../../../contracts/entries.ts";
import { emptyImage, MemoryStorage } from "../../../contracts/memory-storage.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

/**
 * Renews each of `count` leases every `periodMs`, after they have reached the disk. Returns the time
 * and the rows of the next checkpoint.
 */
function nextCheckpoint(count: number, periodMs: number, ...changes) {
  const stored = new MemoryTables();
  const tables = new StagedTables(stored);
  const machine = new MachineFixture(tables);
  const ids = Array.from({ length: count }, () => machine.do(make.lease(10_000)).leaseId);
  for (const { table, key, record } of tables.freeze()) stored.put(table, key, record);
  tables.settle();

  let rows: number | undefined;
  const disk = {
    tables: stored,
    log: { base: baseAt(0, 0), term: () => tables.get("meta", "state").appliedTerm },
    writeTables: (writes) => {
      rows = writes.length;
    },
  };
  const writer = new Checkpointer({ disk, tables }, { ...checkpointLimits, entriesMax: 50_000 });
  for (const change of changes) machine.do(change);
  const perTick = (count * 100) / periodMs;
  for (let nowMs = 0, next = 0; ; nowMs += 100, next = (next + perTick) % count) {
    machine.advance(100).do(make.renew(...ids.slice(next, next + perTick)));
    writer.tick(nowMs);
    writer.write(() => undefined);
    if (rows !== undefined) return { nowMs, rows };
  }
}

test("the renewals of a few leases are checkpointed after 3 seconds", () => {
  expect(nextCheckpoint(20, 2_000)).toEqual({ nowMs: 3_000, rows: 61 });
});

test("1,000 idle leases are rewritten once in 48 seconds, however often they are renewed", () => {
  expect(nextCheckpoint(1_000, 2_500)).toEqual({ nowMs: 48_000, rows: 3_001 });
});

test.each(sized([[1_250, 3_800]], [[5_000, 15_000]]))(
  "beside a change that has a revision, %i leases are rewritten after %i ms",
  (count, afterMs) => {
    expect(nextCheckpoint(count, 2_500, make.put("a", "1")).nowMs).toBe(afterMs);
  },
);

test.each(sized([], [5_000]))(
  "a flood of renewals of %i leases brings the checkpoint forward, which limits the replay",
  (count) => {
    expect(nextCheckpoint(count, 500)).toEqual({ nowMs: 13_300, rows: 15_001 });
  },
);

test.each([
  ["accumulatedWrites", 400_000],
  ["accumulatedRows", 12_000],
  ["accumulatedBytes", 8 * 1024 * 1024],
] as const)("changes are checkpointed at once when %s reaches %i", (measure, limit) => {
  const disk = new MemoryStorage({ image: emptyImage(membership), schedule: () => undefined });
  const tables = new StagedTables(disk.tables);
  const writer = new Checkpointer({ disk, tables }, { ...checkpointLimits, entriesMax: 50_000 });
  tables.put("requestOrder", "a", "1");
  const isWritingAt = (value: number) => {
    vi.spyOn(tables, measure, "get").mockReturnValue(value);
    writer.tick(0);
    writer.write(() => undefined);
    return writer.isWriting;
  };
  expect([isWritingAt(limit - 1), isWritingAt(limit)]).toEqual([false, true]);
});
