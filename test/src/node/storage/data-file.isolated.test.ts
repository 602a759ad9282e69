/** The check of LMDB's file, with one chosen damage for each rule. `damage/` draws it at random. */

import { execFileSync } from "node:child_process";
import fs, { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { open } from "lmdb";
import { expect, test } from "vitest";
import { checkDataFile } from "../../../../src/node/storage/data-file.ts";
import { CorruptRecord } from "../../../../src/node/storage/errors.ts";
import { RecordEncoder } from "../../../../src/node/storage/records.ts";
import { baseAt } from "../../../contracts/entries.ts";
import { runbooksOf } from "../../../docs/pages.ts";
import { intercept, systemError } from "../../../kit/file-calls.ts";
import { seed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { randomStreams } from "../../../simulation/world/random.ts";
import { type Page, pageBytesOf, pagesIn } from "./damage/pages.ts";
import {
  checkpoint,
  createSample,
  dataFileIn,
  openSample,
  sortedRows,
} from "./damage/sample-store.ts";

function verdictOn(bytes: Buffer, use = "write"): string {
  const path = join(memoryDirectory(), "data.mdb");
  writeFileSync(path, bytes);
  try {
    checkDataFile(path, use);
    return "valid";
  } catch (error) {
    if (!(error instanceof CorruptRecord)) throw error;
    return error.why;
  }
}

let sample: Promise<{ files: Buffer[] }> | undefined;

/** A copy of a sound file, with one page of each kind and the means to change its numbers. */
async function soundFile() {
  sample ??= createSample(memoryDirectory(), false, randomStreams(1).workload);
  const file = Buffer.from((await sample).files.at(-1));
  const pages = pagesIn(file);
  const [meta, olderMeta] = pages;
  const find = (kind: string, tree: string) =>
    pages.find((page) => page.kind === kind && page.tree === tree);
  const [names, size] = [find("names", "names"), pageBytesOf(file)];
  const rows = pages.flatMap(({ kind, nodes }) => (kind === "leaf" ? nodes : []));
  const large = rows.find(({ at }) => file[at + 4] === 1);
  return {
    file,
    size,
    pages,
    meta: meta.at,
    olderMeta: olderMeta.at,
    branch: find("branch", "locks"),
    leaf: find("leaf", "locks"),
    /** The root of a tree with three levels. */
    deepRoot: find("branch", "holdings"),
    childOf: ({ nodes }: Page, index: number) =>
      pages.find(({ at }) => at === file.readUInt32LE(nodes.at(index).at) * size),
    free: find("free", "free").nodes.at(-1),
    table: (name: string) => names.nodes.find(({ key }) => key === `table.${name}\0`),
    large,
    overflow: file.readUInt32LE(large.dataAt) * size,
    set: (at: number, value: number) => file.writeUInt16LE(value, at),
    add: (at: number, by: number) => file.writeUInt16LE(file.readUInt16LE(at) + by, at),
  };
}

test.each([
  ["nothing", /^valid$/, () => undefined],
  ["the roots in the older meta page", /^valid$/, (f) => f.set(f.olderMeta + 136, 1)],
  ["the name of an empty table", /^valid$/, (f) => f.add(f.table("audit").keyAt + 9, 1)],
  [
    "the name of a table with rows",
    /locks has lost its name/,
    (f) => f.add(f.table("locks").keyAt + 9, 1),
  ],
  [
    "the end of a table's name",
    /locks has lost its name/,
    (f) => f.add(f.table("locks").dataAt - 1, 1),
  ],
  ["the order of the names", /out of order/, (f) => f.add(f.table("audit").keyAt, 1)],
  ["the flags of a table's row", /wrong kind/, (f) => f.set(f.table("locks").at + 4, 0)],
  ["the size of a table's row", /wrong kind/, (f) => f.set(f.table("locks").at, 47)],
  ["a table's flags", /flags 4/, (f) => f.set(f.table("locks").dataAt + 4, 4)],
  ["a table's depth", /wrong header/, (f) => f.add(f.table("locks").dataAt + 6, 1)],
  ["the depth of a table with one page", /layout/, (f) => f.set(f.table("meta").dataAt + 6, 0)],
  ["an empty table's depth", /1 levels/, (f) => f.set(f.table("audit").dataAt + 6, 1)],
  ...["branches", "leaves", "overflows", "rows"].map((name, i) => [
    `a table's count of ${name}`,
    new RegExp(`${name}, but claims`),
    (f) => f.add(f.table("locks").dataAt + 8 * (i + 1), 1),
  ]),
  ["a table's root", /missing page/, (f) => f.set(f.table("locks").dataAt + 42, 1)],
  ["a meta page's flags", /wrong flags/, (f) => f.set(18, 0)],
  ["the free list's flags", /wrong flags/, (f) => f.add(f.meta + 52, 4)],
  ["the flag for LMDB's encryption", /wrong flags/, (f) => f.add(52, 0x2000)],
  ["the second page size", /differ in the page size/, (f) => f.set(f.size + 48, 512)],
  ["the transaction", /its transaction is/, (f) => f.set(f.meta + 158, 0x100)],
  ["the last page, upward", /^it has \d+ bytes of \d+$/, (f) => f.set(f.meta + 146, 1)],
  ["the last page, downward", /missing page/, (f) => f.add(f.meta + 144, -1)],
  ["a page's number", /wrong header/, (f) => f.add(f.leaf.at, 1)],
  ["a page's transaction", /wrong header/, (f) => f.add(f.leaf.at + 8, 100)],
  [
    "a branch's transaction, to before its leaves'",
    /wrong header/,
    (f) => f.set(f.branch.at + 8, 2),
  ],
  ["a page's flags", /wrong header/, (f) => f.add(f.leaf.at + 18, 0x20)],
  ...[-2, -1, 2, 0x8000].flatMap((by) => [
    [`the start of a page's gap, by ${by}`, /layout/, (f) => f.add(f.leaf.at + 20, by)],
    [`the end of a page's gap, by ${by}`, /layout/, (f) => f.add(f.leaf.at + 22, by)],
  ]),
  ["a node's offset", /layout/, (f) => f.set(f.leaf.at + 24, f.size - 26)],
  ["a large row's size", /does not match/, (f) => f.add(f.large.at + 2, 1)],
  ["a large row's length in pages", /missing page/, (f) => f.add(f.large.dataAt + 18, 1)],
  ["an overflow page's transaction", /does not match/, (f) => f.add(f.overflow + 8, -1)],
  ["an overflow page's length", /does not match/, (f) => f.add(f.overflow + 20, 1)],
  ["a free row's transaction", /invalid row/, (f) => f.add(f.free.keyAt, 1)],
  ["a free row's length", /invalid row/, (f) => f.add(f.free.dataAt, 1)],
  ["a free page, to a used one", /two uses/, (f) => f.set(f.free.dataAt + 8, f.leaf.at / f.size)],
  ["a free page, to a meta page", /two uses/, (f) => f.set(f.free.dataAt + 8, 1)],
  ["a free page, to a missing one", /missing page/, (f) => f.set(f.free.dataAt + 10, 1)],
  [
    "a free page, to a run",
    /two uses|missing page/,
    (f) => f.file.writeBigInt64LE(-99n, f.free.dataAt + 8),
  ],
  ["a free page, to none", /^valid$/, (f) => f.set(f.free.dataAt + 8, 0)],
])("after a change of %s, the verdict is %s", async (_, verdict, change) => {
  const sound = await soundFile();
  change(sound);
  expect(verdictOn(sound.file)).toMatch(verdict);
});

test.each([
  ["a child beyond the file", "branch", /missing page/, (f, { at }) => f.set(at + 2, 1)],
  ["a child far beyond the file", "branch", /missing page/, (f, { at }) => f.set(at + 4, 1)],
  ["a cycle", "branch", /two uses/, (f, { at }) => f.set(at, f.branch.at / f.size)],
  [
    "a separator that is too high",
    "branch",
    /out of order/,
    (f, { dataAt }) => f.file[dataAt - 1]++,
  ],
  ["a separator that is too low", "branch", /out of order/, (f, { keyAt }) => f.set(keyAt, 1)],
  ["a key out of order", "leaf", /out of order/, (f, { keyAt }) => f.set(keyAt, 0xff)],
  ["a row that overlaps another", "leaf", /layout/, (f, { at }) => f.add(at + 6, 2)],
  ["a row with duplicates", "leaf", /wrong kind|layout/, (f, { at }) => f.add(at + 4, 4)],
])("%s is found in each node of a %s page", async (_, kind, verdict, change) => {
  for (const node of (await soundFile())[kind].nodes.filter(({ key }) => key !== "")) {
    const sound = await soundFile();
    change(sound, node);
    expect(verdictOn(sound.file)).toMatch(verdict);
  }
});

test.each([
  ["a first key that is too low", 1, 0, (f, { nodes }) => f.set(nodes[0].keyAt, 1)],
  ["a last key that is too high", 0, -1, (f, { nodes }) => f.set(nodes.at(-1).keyAt, 0xff)],
])("%s is found by a separator two levels up", async (_, branch, leaf, change) => {
  const sound = await soundFile();
  const page = sound.childOf(sound.childOf(sound.deepRoot, branch), leaf);
  expect(page.kind).toBe("leaf");
  change(sound, page);
  expect(verdictOn(sound.file)).toMatch("out of order");
});

test.each([0, 256, 768, 131_072])("a page size of %i is damage", async (size) => {
  const { file } = await soundFile();
  file.writeUInt32LE(size, 48);
  expect(verdictOn(file)).toBe(`its page size is ${size}`);
});

test("a file may end after its last used page, and not a byte earlier", async () => {
  const { file, pages, size, meta, free, set, add } = await soundFile();
  add(meta + 144, 1);
  set(free.dataAt + 8, file.readUInt16LE(meta + 144));
  const end = Math.max(...pages.map(({ at }) => at)) + size;
  expect(verdictOn(file.subarray(0, end))).toBe("valid");
  expect(verdictOn(file.subarray(0, end - 1))).toMatch(`it has ${end - 1} bytes of`);
});

test("a damaged index rules out lookups, but no scan", async () => {
  const { file, branch, set } = await soundFile();
  set(branch.nodes[1].keyAt, 1);
  expect(verdictOn(file, "scan")).toBe("valid");
  expect(verdictOn(file, "read")).toMatch("out of order");
});

test("a recovery may read a file with a damaged free list, but none that is too large to map", async () => {
  const { file, free, meta, set } = await soundFile();
  set(free.dataAt + 8, 1);
  expect(verdictOn(file, "read")).toBe("valid");
  set(meta + 148, 0x100);
  expect(verdictOn(file, "read")).not.toBe("valid");
});

test.each([
  { ahead: -1, verdict: "valid" },
  { ahead: 0, verdict: "valid" },
  { ahead: 1, verdict: "page 1 has two uses" },
  { ahead: 2, verdict: "valid" },
])(
  "the tree that LMDB will use is checked if the other meta page is $ahead ahead",
  async ({ ahead, verdict }) => {
    const { file, meta, olderMeta, set } = await soundFile();
    set(olderMeta + 152, file.readUInt16LE(meta + 152) + ahead);
    set(olderMeta + 136, 1);
    expect(verdictOn(file)).toBe(verdict);
  },
);

test.each([4096, 16_384, 32_768])(
  "a file with pages of %i bytes, without most tables and with those of a later release, is valid",
  async (pageSize) => {
    const directory = memoryDirectory();
    const root = open(directory, { pageSize, overlappingSync: false, noSubdir: false });
    const binary = { encoding: "binary", keyEncoding: "binary" };
    root.openDB("table.unused", binary);
    await root.openDB("table.short", binary).put(Buffer.from("k"), Buffer.of(1));
    for (const table of ["locks", "later"]) {
      const row = new RecordEncoder().encode("x".repeat(40_000), table, "k");
      await root.openDB(`table.${table}`, binary).put(Buffer.from("k"), row);
    }
    await root.close();
    const file = readFileSync(join(directory, "data.mdb"));
    expect([pageBytesOf(file), verdictOn(file)]).toEqual([pageSize, "valid"]);
    const renamed = file.toString("latin1").replaceAll("table.locks", "table.lockz");
    expect(verdictOn(Buffer.from(renamed, "latin1"))).toBe("the table locks has lost its name");
  },
);

test("every file that LMDB writes is valid, as it grows and shrinks under readers and restarts", async () => {
  const random = randomStreams(seed).workload;
  const directory = memoryDirectory();
  const limits = { mapSizeBytes: 2 ** 30, pinnedFileBytesMax: 2 ** 30 };
  let rows = {};
  for (let start = 0; start < sized(2, 10); start++) {
    await using storage = await openSample(directory, false, limits);
    const deleteShare = start % 2 === 0 ? 0.1 : 0.95;
    let reader: { close(): void } | undefined;
    for (let round = 0; round < sized(20, 80); round++) {
      if (random.chance(0.1)) {
        reader?.close();
        reader = reader
          ? undefined
          : storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1 });
      }
      const changes = Math.round(random.magnitude(1, 4_000));
      rows = await checkpoint(storage, rows, random, { changes, deleteShare, scale: 10 });
      expect(() => checkDataFile(dataFileIn(directory), "write")).not.toThrow();
    }
  }
}, 240_000);

test("a large value of a compacted file may be newer than its row, but not than the file", async () => {
  const { file, large, overflow, meta, set, add } = await soundFile();
  set(large.dataAt + 8, 1);
  set(overflow + 8, file.readUInt16LE(meta + 152));
  expect(verdictOn(file)).toBe("valid");
  add(overflow + 8, 1);
  expect(verdictOn(file)).toMatch("wrong header");
});

function compactAsDocumented(directory: string): void {
  const steps = runbooksOf("docs/operations/sizing.md").get("compact-file");
  // A real `sync` would wait for the files of every other test.
  const script = `sync() { :; }\n${steps.replace("/var/lib/keyhold", directory)}`;
  execFileSync("sh", ["-c", script], { stdio: "pipe" });
}

test("the steps for a compacting copy leave the file of a running node alone", async () => {
  const directory = memoryDirectory();
  await using _running = await openSample(directory, false);
  const { ino } = fs.statSync(dataFileIn(directory));
  expect(() => compactAsDocumented(directory)).toThrow(/^Stop the node/m);
  expect(fs.statSync(dataFileIn(directory)).ino).toBe(ino);
});

test("a compacting copy opens with all its rows, also after later writes and another copy", async () => {
  const random = randomStreams(seed).workload;
  const { directory, states } = await createSample(memoryDirectory(), false, random);
  let rows = states.at(-1);
  for (const compacts of [true, false, true, false]) {
    if (compacts) {
      const { size } = fs.statSync(dataFileIn(directory));
      compactAsDocumented(directory);
      expect(fs.statSync(dataFileIn(directory)).size).toBeLessThan(size);
    }
    await using storage = await openSample(directory, false);
    expect([...storage.tables.range("locks", {})]).toEqual(sortedRows(rows, "locks"));
    rows = await checkpoint(storage, rows, random);
  }
});

test("a bad sector at the end of a large value fails the check, before LMDB maps it", async () => {
  const { file, large, overflow } = await soundFile();
  const last = overflow + 24 + file.readUInt32LE(large.at) - 1;
  intercept(fs, "readSync", (real, fd, buffer, offset, length, position) => {
    if (position <= last && last < position + length) throw systemError("EIO");
    return real(fd, buffer, offset, length, position);
  });
  expect(() => verdictOn(file)).toThrow("EIO");
});
