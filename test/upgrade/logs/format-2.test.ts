import { expect, test } from "vitest";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { Converter } from "../../../src/node/migration/converter.ts";
import { applyFormat2, writeInitialRows } from "../../../src/node/migration/format-2/machine.ts";
import { Overlay } from "../../../src/node/migration/format-2/overlay.ts";
import { type RowChange, tables } from "../../../src/node/migration/format-2/types.ts";
import { membership } from "../../contracts/entries.ts";
import { MemoryTables, writeAll } from "../../contracts/memory-tables.ts";
import { stateHash } from "../../src/core/machine/state-hash.ts";
import { readRecording } from "../recordings.ts";

const everything = { from: "", below: "\u{10ffff}" };

test("a random log of af68e87 leads to the rows of that release, and both ways to convert them agree", () => {
  const recorded = readRecording("af68e87-log");
  const rows = new Overlay({ get: () => undefined, keys: () => [] });
  writeInitialRows(rows, "s", membership);
  // The data directories never compact. With the history almost at its limit, this log always does.
  rows.set("meta", "state", { ...rows.must("meta", "state"), historyBytes: recorded.historyBytes });
  const stepwise = new MemoryTables();
  const converter = new Converter(rows, stepwise);
  for (const entry of recorded.entries) {
    applyFormat2(rows, entry);
    for (const change of rows.takeChanges()) converter.convert(change);
    writeAll(stepwise, converter.takeWrites());
    converter.savedTo(stepwise);
  }

  const atOnce = new MemoryTables();
  const fresh = new Converter(rows, atOnce);
  for (const table of tables) {
    const stored = recorded.rows[table];
    expect(rows.keys(table, everything).length, table).toBe(stored.length);
    for (const [key, after] of stored) {
      expect(rows.get(table, key), `${table} ${key}`).toEqual(after);
      fresh.convert({ table, key, before: undefined, after } as RowChange);
    }
  }
  writeAll(atOnce, fresh.takeWrites());
  expect(readMeta(atOnce).compactRevision).toBeGreaterThan(0);
  expect(readMeta(atOnce).requestFirst).toBeGreaterThan(0);
  expect(stateHash(stepwise)).toBe(stateHash(atOnce));
});
