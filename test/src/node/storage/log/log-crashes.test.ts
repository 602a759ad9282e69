/**
 * Crashes a log at random moments. All acknowledged writes must survive, and the write in flight
 * must be atomic, whichever of its sectors reached the disk. Later corruption must always be
 * detected.
 */

import { deepStrictEqual } from "node:assert";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { CorruptRecord } from "../../../../../src/node/storage/errors.ts";
import type { LogWrite } from "../../../../../src/node/storage/log/segmented-log.ts";
import { salvageLog } from "../../../../../src/node/storage/quarantine.ts";
import { baseAt, command } from "../../../../contracts/entries.ts";
import { sized } from "../../../../kit/size.ts";
import { type Content, contentIn, newLog, openLog, vote, write } from "./log-rig.ts";

const sector = 512;

/** One write, as differences to what is there, so that every list of them makes sense. */
const step = fc.record({
  back: fc.oneof(fc.constant(0), fc.nat(6)),
  sizes: fc.array(fc.nat(900), { maxLength: 5 }),
  cut: fc.option(fc.nat(8), { freq: 4 }),
  votes: fc.boolean(),
  // Zeros look like what was never written.
  blank: fc.boolean(),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Writes of four sectors each. The fourth begins the second segment. */
function appends(count: number): Step[] {
  return Array(count).fill({ back: 0, sizes: [800, 800], cut: null, votes: true, blank: false });
}

/** The write of a step after `before`, in `term`, and what the log holds then. */
function plan(
  before: Content,
  { back, sizes, cut, votes, blank }: Step,
  term: number,
): { parts: LogWrite; after: Content } {
  const first = before.base.lastIncludedIndex + 1;
  const kept =
    sizes.length === 0
      ? before.entries
      : before.entries.slice(0, Math.max(0, before.entries.length - back));
  const entries = sizes.map((bytes, i) => {
    const entry = command(first + kept.length + i, term, bytes);
    return blank
      ? { ...entry, payload: { ...entry.payload, command: new Uint8Array(bytes) } }
      : entry;
  }) as typeof kept;
  const all = [...kept, ...entries];
  const last = cut === null ? undefined : all[Math.min(cut, all.length - 1)];
  const compactTo = last && baseAt(last.index, last.term);
  const hardState = votes ? vote(term) : undefined;
  const after = {
    hardState: hardState ?? before.hardState,
    base: compactTo ?? before.base,
    entries: last === undefined ? all : all.slice(last.index - first + 1),
  };
  return { parts: { hardState, entries, compactTo }, after };
}

/** Writes all steps; returns what is there, before the last one and after it. */
async function writeAll(
  folder: string,
  steps: readonly Step[],
  beforeLast: () => void,
): Promise<readonly [Content, Content]> {
  let log = openLog(folder);
  let contents: readonly [Content, Content] | undefined;
  let now: Content = { hardState: vote(0), base: baseAt(0, 0), entries: [] };
  for (const [position, each] of steps.entries()) {
    const { parts, after } = plan(now, each, position + 1);
    if (position === steps.length - 1) {
      // Nothing is made or removed while it is copied.
      await log.close();
      beforeLast();
      log = openLog(folder);
    }
    await write(log, parts);
    contents = [now, after];
    now = after;
  }
  await log.close();
  return contents ?? [now, now];
}

const files = (folder: string) => readdirSync(folder).filter((name) => name.endsWith(".log"));

test("after a crash the log holds every acknowledged write, and all or nothing of the write in flight", async () => {
  const seen = { whole: 0, nothing: 0 };
  const examples = [1, 2, 3, 4, 5, 6].flatMap((count) => [
    [appends(count), [true]],
    [appends(count), [0, 1, 2].map((at) => at !== count % 3)],
  ]);
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 1, maxLength: 14 }),
      fc.array(fc.boolean(), { minLength: 1, maxLength: 8 }),
      async (steps, arrives) => {
        const folder = await newLog();
        const copy = `${folder}-before`;
        const [before, after] = await writeAll(folder, steps, () =>
          cpSync(folder, copy, { recursive: true }),
        );
        // The sectors of the last write reach the disk or do not, in any order.
        let changed = 0;
        for (const name of files(folder)) {
          const now = readFileSync(join(folder, name));
          const was = files(copy).includes(name) ? readFileSync(join(copy, name)) : undefined;
          for (let start = sector; start < now.length; start += sector) {
            const old = was?.subarray(start, start + sector) ?? Buffer.alloc(sector);
            if (now.subarray(start, start + sector).equals(old)) continue;
            if (arrives[changed++ % arrives.length] === false) old.copy(now, start);
          }
          writeFileSync(join(folder, name), now);
        }
        // Segments are removed only after the write that allows it.
        for (const name of files(copy))
          if (!files(folder).includes(name)) cpSync(join(copy, name), join(folder, name));
        const found = await contentIn(folder);
        const isWhole = arrives.slice(0, changed).every(Boolean);
        seen[isWhole ? "whole" : "nothing"]++;
        deepStrictEqual(found, isWhole ? after : before);
        // Nothing is left of it, and the log continues.
        const log = openLog(folder);
        const { parts, after: next } = plan(
          found,
          { back: 0, sizes: [10], cut: null, votes: true, blank: false },
          99,
        );
        await write(log, parts);
        await log.close();
        deepStrictEqual(await contentIn(folder), next);
        for (const path of [folder, copy]) rmSync(path, { recursive: true });
      },
    ),
    { numRuns: examples.length + sized(15, 100), examples },
  );
  expect(seen.whole).toBeGreaterThan(5);
  expect(seen.nothing).toBeGreaterThan(5);
}, 120_000);

/** What a disk does to a stored sector by itself. */
const faults = {
  flip: (bytes: Buffer, start: number, random: number) => {
    const at = start + (random % sector);
    bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (random % 8)), at);
  },
  /** A write that was reported, and never made. */
  lost: (bytes: Buffer, start: number) => void bytes.fill(0, start, start + sector),
  /** Another sector's content. */
  misdirected: (bytes: Buffer, start: number, random: number) => {
    const from = (random % (bytes.length / sector)) * sector;
    bytes.copy(bytes, start, from, from + sector);
  },
};

for (const [name, damage] of Object.entries(faults)) {
  test(`a sector that is ${name} in any record but the last is noticed, and the vote is known all the same`, async () => {
    const seen = { noticed: 0, harmless: 0 };
    // The first record, a middle one, the end of the first segment and the start of the second.
    const examples = [0, 6, 12, 13].map((where) => [appends(5), where, 0]);
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 2, maxLength: 14 }),
        fc.nat(),
        fc.nat(),
        async (steps, where, random) => {
          const folder = await newLog();
          const copy = `${folder}-before`;
          const [, after] = await writeAll(folder, steps, () =>
            cpSync(folder, copy, { recursive: true }),
          );
          const stored = files(copy)
            .filter((file) => files(folder).includes(file))
            .flatMap((file) => {
              const bytes = readFileSync(join(copy, file));
              const last = Math.floor(bytes.findLastIndex((byte) => byte !== 0) / sector);
              return Array.from({ length: last }, (_, i) => ({
                file,
                start: (i + 1) * sector,
              }));
            });
          const place = stored[where % stored.length];
          if (place === undefined) return;
          const path = join(folder, place.file);
          const bytes = readFileSync(path);
          const intact = Buffer.from(bytes);
          damage(bytes, place.start, random);
          writeFileSync(path, bytes);
          const found = await contentIn(folder).catch((error: unknown) => error);
          if (found instanceof CorruptRecord) {
            seen.noticed++;
            const { hardState, lastIndex } = salvageLog(folder, () => undefined);
            expect(hardState).toEqual(after.hardState);
            expect(lastIndex).toBe(after.entries.at(-1)?.index ?? after.base.lastIncludedIndex);
          } else {
            // The segment was not needed any more, or the sector is as it was.
            seen.harmless++;
            deepStrictEqual(found, after);
            const isSame = intact.equals(bytes);
            expect(isSame || place.file !== files(folder).at(-1)).toBe(true);
          }
          for (const each of [folder, copy]) rmSync(each, { recursive: true });
        },
      ),
      { numRuns: examples.length + sized(10, 100), examples },
    );
    expect(seen.noticed).toBeGreaterThan(sized(3, 30));
  }, 120_000);
}

test("damage to the last record is distinguished from a torn write, and the vote is known unless its own bytes are wrong", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  await write(log, { hardState: vote(3), entries: [command(1, 1, 2000)] });
  await write(log, { hardState: vote(5), entries: [command(2, 1, 2000)] });
  await log.close();
  const path = join(folder, "00000001.log");
  const intact = readFileSync(path);
  const begin = intact.indexOf(Buffer.alloc(100, 2)) & -sector;
  for (const { at, votes } of [
    { at: begin + 25, votes: undefined },
    { at: begin + 300, votes: vote(5) },
    { at: begin + 3 * sector + 7, votes: vote(5) },
  ]) {
    const bytes = Buffer.from(intact);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
    writeFileSync(path, bytes);
    await expect(contentIn(folder)).rejects.toThrow(CorruptRecord);
    if (votes === undefined)
      expect(() => salvageLog(folder, () => undefined)).toThrow("its newest record cannot be read");
    else
      expect(salvageLog(folder, () => undefined)).toMatchObject({ hardState: votes, lastIndex: 2 });
  }
});

test("a segment that lost its only record is noticed when another one was made after it", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  for (const index of [1, 2, 3])
    await write(log, { hardState: vote(index), entries: [command(index, 1, 5_000)] });
  await expect.poll(() => files(folder), { interval: 1 }).toContain("00000004.log");
  await log.close();
  const path = join(folder, "00000003.log");
  const intact = readFileSync(path);
  for (const { lost, votes } of [
    { lost: [3], votes: vote(3) },
    { lost: Array.from({ length: intact.length / sector - 1 }, (_, i) => i + 1), votes: undefined },
  ]) {
    const bytes = Buffer.from(intact);
    for (const at of lost) faults.lost(bytes, at * sector);
    writeFileSync(path, bytes);
    await expect(contentIn(folder)).rejects.toThrow(CorruptRecord);
    if (votes === undefined)
      expect(() => salvageLog(folder, () => undefined)).toThrow("its newest record cannot be read");
    else
      expect(salvageLog(folder, () => undefined)).toMatchObject({ hardState: votes, lastIndex: 3 });
  }
});
