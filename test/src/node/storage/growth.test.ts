/**
 * Compares the growth bound with LMDB's actual growth for random writes of all sizes, with and
 * without readers that pin old pages.
 */
import * as fc from "fast-check";
import { open } from "lmdb";
import { expect, test } from "vitest";
import type { TableName } from "../../../../src/core/machine/state/tables.ts";
import { Environment, type Reading } from "../../../../src/node/storage/environment.ts";
import { sized } from "../../../kit/size.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";

const key = (index: number, length: number) =>
  `${String((index * 7919) % 1_000).padStart(4, "0")}${"k".repeat(length)}`;
const bytes = fc.oneof(
  fc.nat(60),
  fc.nat(2_100),
  fc.constantFrom(2_020, 2_030, 4_080, 4_081),
  fc.nat(40_000),
);
/** Some rows side by side, or scattered, are put or removed. */
const rows = fc.record({
  from: fc.nat(1_000),
  count: fc.oneof(fc.nat(5), fc.nat(400)),
  bytes,
  keyLength: fc.constantFrom(0, 0, 30, 900),
  table: fc.constantFrom<TableName>("config", "history", "requestOrder"),
  remove: fc.boolean(),
});
const write = fc.record({
  rows: fc.array(rows, { maxLength: 3 }),
  /** A reader comes, or the oldest goes. */
  reader: fc.constantFrom("comes", "goes", "none", "none"),
});

/** Readers pin every page, so each write grows the file by all that it touches. */
const pinnedRewrites = [
  { count: 20, bytes: 40_000 },
  { count: 200, bytes: 4_081, table: "requestOrder" },
  { count: 1_000, bytes: 900 },
  { count: 1_000, bytes: 0 },
  { count: 400, bytes: 2_000 },
  { count: 200, bytes: 0, remove: true },
  { count: 1_000, bytes: 0, keyLength: 900, table: "history" },
].map((each) => ({
  rows: [{ from: 0, keyLength: 0, table: "config", remove: false, ...each }],
  reader: "comes",
}));

test.each([4096, 16_384, 32_768])(
  "no write grows a file with pages of %i bytes by more than was computed",
  async (pageSize) => {
    let closest = 0;
    await fc.assert(
      fc.property(fc.array(write, { minLength: 5, maxLength: 12 }), async (writes) => {
        const directory = memoryDirectory();
        await open(directory, { pageSize, overlappingSync: false, noSubdir: false }).close();
        const environment = await Environment.open(directory, {
          mapSizeBytes: 512 * 1024 * 1024,
        });
        const readings: Reading[] = [];
        for (const { rows: changed, reader } of writes) {
          if (reader === "comes") readings.push(environment.beginReading());
          if (reader === "goes") readings.shift()?.end();
          const plan = environment.plan();
          for (const { from, count, bytes: size, keyLength, table, remove } of changed) {
            // As much as a write may bring in production.
            const limit = Math.min(count, 1 + Math.floor(1_000_000 / (size + 1)));
            for (let i = from; i < from + limit; i++) {
              if (remove) plan.table(table).remove(key(i, keyLength));
              else plan.table(table).put(key(i, keyLength), new Uint8Array(size).fill(i));
            }
          }
          const before = environment.size().bytes;
          const reach = environment.reachOf(plan);
          await environment.commit(plan);
          environment.advance();
          const { bytes: after } = environment.size();
          expect(after).toBeLessThanOrEqual(reach);
          closest = Math.max(closest, (after - before) / (reach - before));
        }
        for (const reading of readings) reading.end();
        await environment.close();
      }),
      { numRuns: 1 + sized(3, 15), examples: [[pinnedRewrites]] },
    );
    // A bound that is too loose would reject writes that fit.
    expect(closest).toBeGreaterThan(0.4);
  },
  120_000,
);
