/** The check of LMDB's file, on a small tree that is built here so that each reference is known. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { checkDataFile } from "../../../src/storage/data-file.ts";
import { CorruptRecord } from "../../../src/storage/errors.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";

const noPage = 2n ** 64n - 1n;
/** Where node 0, 1 or 2 of a page begins. Its data follows 8 bytes of header and 2 of key. */
const nodeAt = (page: number, node: number, pageBytes = 512) => page * pageBytes + 100 * (node + 1);

/**
 * Page 2 names three tables, of which the last has the branch page 3. Its leaves are 4 and 6, with
 * small rows, and 5, whose rows are on the last two pages. Page 7 is the free list.
 */
function validFile(pageBytes = 512): Buffer {
  const bytes = Buffer.alloc(10 * pageBytes);
  for (const meta of [0, pageBytes])
    for (const [at, value] of [
      [24, 0xbeefc0de],
      [28, 2],
      [48, pageBytes],
      [88, 7],
      [136, 2],
      [144, 9],
    ])
      bytes.writeUInt32LE(value, meta + at);
  for (let page = 2; page <= 7; page++) {
    const start = page * pageBytes;
    bytes.writeUInt16LE(page === 3 ? 1 : 2, start + 18);
    bytes.writeUInt16LE(6, start + 20);
    bytes.fill(0xff, start + 30, start + 40);
    for (const node of [0, 1, 2]) {
      const at = nodeAt(page, node, pageBytes);
      bytes.writeUInt16LE(at - start - 24, start + 24 + 2 * node);
      bytes.writeUInt32LE(page === 3 ? 4 + node : start + pageBytes - at - 10, at);
      bytes.writeUInt16LE({ 2: 2, 5: 1 }[page] ?? 0, at + 4);
      bytes.writeUInt16LE(2, at + 6);
      bytes.writeUInt32LE(8, at + 10);
      bytes.writeUInt32LE(2, at + 26);
      bytes.writeBigUInt64LE(node === 2 ? 3n : noPage, at + 50);
    }
  }
  return bytes;
}

/** The verdict on `bytes`, after 16-bit numbers were written at these offsets. */
function verdict(changes: Record<number, number>, bytes = validFile()): string {
  const path = join(memoryDirectory(), "data.mdb");
  for (const [at, value] of Object.entries(changes)) bytes.writeUInt16LE(value, Number(at));
  writeFileSync(path, bytes);
  try {
    checkDataFile(path);
    return "valid";
  } catch (error) {
    if (!(error instanceof CorruptRecord)) throw error;
    return error.why;
  }
}

const missing = "a page refers to a missing page";

test.each([512, 16_384, 65_536])("a file with pages of %i bytes is valid", (pageBytes) => {
  expect(verdict({}, validFile(pageBytes))).toBe("valid");
});

test.each([0, 256, 768, 131_072])("a page size of %i is damage", (size) => {
  expect(verdict({ 48: size % 65_536, 50: size >> 16 })).toBe(`its page size is ${size}`);
});

test("a file that lacks its last byte is damaged", () => {
  expect(verdict({}, validFile().subarray(0, -1))).toBe("it has 5119 bytes of 5120");
});

test.each([
  ["a table's root beyond the file", (node) => ({ [nodeAt(2, node) + 50]: 10 })],
  ["a child just beyond the file", (node) => ({ [nodeAt(3, node)]: 10 })],
  ["a child far beyond the file", (node) => ({ [nodeAt(3, node) + 4]: 1 })],
  ["a child that is no tree page", (node) => ({ [nodeAt(3, node)]: 8 })],
  ["a cycle", (node) => ({ [nodeAt(3, node)]: 3 })],
  ["a large row that ends beyond the file", (node) => ({ [nodeAt(5, node) + 26]: 3 })],
  ["a small row that ends beyond its page", (node) => ({ [nodeAt(4, node) + 6]: 3 })],
  [
    "a row of the free list that begins beyond its page",
    (node) => ({ [7 * 512 + 24 + 2 * node]: 500 }),
  ],
])("%s is found in the first, a middle and the last node", (_, change) => {
  expect([0, 1, 2].map((node) => verdict(change(node)))).toEqual([missing, missing, missing]);
});

test.each([
  { first: 2, second: 1, found: "valid" },
  { first: 1, second: 1, found: "valid" },
  { first: 1, second: 2, found: missing },
])(
  "of transactions $first and $second, the tree that LMDB will use is checked",
  ({ first, second, found }) => {
    expect(verdict({ 152: first, [512 + 152]: second, [512 + 136]: 10 })).toBe(found);
  },
);
