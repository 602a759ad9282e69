/**
 * Validates an LMDB data file before LMDB maps it. LMDB has no checksums and trusts its file, so a
 * damaged page can hide rows, let a write overwrite them, or kill the process. This checks the meta
 * pages, the table names, every tree (`data-pages.ts`) and the free list. Row contents are verified
 * by their checksums (`LmdbTables.checkAll`).
 */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { tableNames } from "../../core/machine/state/tables.ts";
import {
  DataPages,
  damaged,
  littleEndian,
  longAt,
  pageFlags,
  type Tree,
  treeAt,
  viewOf,
  type Walk,
} from "./data-pages.ts";
import { withPath } from "./disk-errors.ts";
import { hasCode } from "./errors.ts";
import { isRowOf } from "./records.ts";

const magic = 0xbeefc0de;
/** LMDB's data format, as the version that package.json pins writes it. */
const dataVersion = 2;
const metaBytes = 168;
/**
 * The free list shares its flags with the environment. Of those that LMDB reads back (the kinds of
 * keys, and its own encryption), only MDB_INTEGERKEY is set.
 */
const freeFlags = { mask: 0x207e, expected: 0x08 };

/** The key under which LMDB keeps a table's tree. */
export function storedNameOf(table: string): string {
  return `table.${table}\u0000`;
}

/**
 * A file may be the last copy of its rows, so damage counts only if it matters for the use. Only
 * `write` needs the free list. `scan` needs no index, and must itself check the order and the number
 * of the rows.
 */
type Use = "scan" | "read" | "write";

/** Throws CorruptRecord unless LMDB can safely use `file`. */
export function checkDataFile(file: string, use: Use): void {
  const fd = openDataFile(file);
  try {
    const meta = newestMeta(fd);
    const { pageBytes } = meta;
    const { size } = fstatSync(fd);
    const filePages = Math.floor(size / pageBytes);
    const whyMissing =
      filePages < meta.pages
        ? `it has ${size} bytes of ${meta.pages * pageBytes}`
        : "a page refers to a missing page";
    const pages = new DataPages(fd, {
      pageBytes,
      pages: Math.min(filePages, meta.pages),
      transaction: meta.transaction,
      whyMissing,
    });
    checkTrees(pages, meta, use);
    if (use !== "write" && meta.pages <= filePages) return;

    // A valid file may end before its last page: pages that are allocated and freed within one
    // transaction are never written.
    let freePages = 0;
    forEachFreeRun(pages, meta, (first, count) => {
      if (first + count > meta.pages) throw damaged("the free list has a missing page");
      if (first < filePages) pages.claim(first, Math.min(count, filePages - first));
      freePages += count;
    });
    if (meta.pages > filePages + freePages) throw damaged(whyMissing);
  } catch (error) {
    throw withPath(error, file);
  } finally {
    closeSync(fd);
  }
}

function openDataFile(file: string): number {
  try {
    return openSync(file, "r");
  } catch (error) {
    throw hasCode(error, "ENOENT") ? damaged("it is missing") : error;
  }
}

type Meta = {
  readonly pageBytes: number;
  /** The pages that were ever allocated. */
  readonly pages: number;
  readonly transaction: number;
  readonly free: Tree;
  readonly names: Tree;
};

function newestMeta(fd: number): Meta {
  const first = readMeta(fd, 0);
  const second = readMeta(fd, first.pageBytes);
  if (second.pageBytes !== first.pageBytes) throw damaged("its meta pages differ in the page size");
  const transaction = Math.max(first.transaction, second.transaction);
  if (!Number.isSafeInteger(transaction)) throw damaged(`its transaction is ${transaction}`);
  // LMDB finds a transaction's meta page by the lowest bit of its number.
  return { ...(transaction % 2 === 0 ? first : second), transaction };
}

function readMeta(fd: number, position: number): Meta {
  const view = new DataView(new ArrayBuffer(metaBytes));
  if (readSync(fd, view, 0, metaBytes, position) !== metaBytes)
    throw damaged("it is truncated within its meta pages");
  const found = view.getUint32(24, littleEndian);
  if (found !== magic) throw damaged(`its magic number is 0x${found.toString(16)}`);
  const version = view.getUint32(28, littleEndian) & 0xffff;
  if (version !== dataVersion) throw damaged(`it has data format ${version}, not ${dataVersion}`);
  const pageBytes = view.getUint32(48, littleEndian);
  const powerOfTwo = pageBytes >= 512 && pageBytes <= 65_536 && (pageBytes & (pageBytes - 1)) === 0;
  if (!powerOfTwo) throw damaged(`its page size is ${pageBytes}`);
  const [free, names] = [treeAt(view, 48), treeAt(view, 96)];
  const isMeta = (view.getUint16(18, littleEndian) & pageFlags.meta) !== 0;
  if (!isMeta || (free.flags & freeFlags.mask) !== freeFlags.expected)
    throw damaged("a meta page has the wrong flags");
  return { pageBytes, pages: longAt(view, 144) + 1, transaction: longAt(view, 152), free, names };
}

function checkTrees(pages: DataPages, { names, transaction }: Meta, use: Use): void {
  const known = new Set(tableNames.map(storedNameOf));
  const onRow = (name: Buffer, value: Buffer, writtenIn: number): void => {
    walks.push({
      kind: "table",
      tree: treeAt(viewOf(value), 0),
      transaction: writtenIn,
      isOnlyScanned: use === "scan",
      onRow: known.has(name.toString()) ? undefined : renamedTableCheck(),
    });
  };
  // The first walk adds the others.
  const walks: Walk[] = [{ kind: "names", tree: names, transaction, onRow }];
  for (const walk of walks) {
    if (walk.tree.flags !== 0) throw damaged(`a tree has the flags ${walk.tree.flags}`);
    pages.walk(walk);
  }
}

/**
 * A table with an unknown name may belong to another release, as after a downgrade. But a row's
 * checksum covers its table's name, so the first row shows whether a known table has lost its name.
 * LMDB would create that table again, empty.
 */
function renamedTableCheck(): Walk["onRow"] {
  let isFirst = true;
  return (key, value) => {
    if (!isFirst) return;
    isFirst = false;
    const table = tableNames.find((name) => isRowOf(value, name, key.toString()));
    if (table !== undefined) throw damaged(`the table ${table} has lost its name`);
  };
}

/**
 * A row of the free list has the number of its entries, and then the entries. An entry is a page,
 * 0 for none, or the negated length of a run whose first page follows.
 */
function forEachFreeRun(
  pages: DataPages,
  { free, transaction }: Meta,
  onRun: (first: number, count: number) => void,
): void {
  const invalid = () => damaged("the free list has an invalid row");
  const onRow = (key: Buffer, value: Buffer): void => {
    const freedIn = key.length === 8 ? longAt(viewOf(key), 0) : 0;
    if (freedIn === 0 || freedIn > transaction || value.length < 8) throw invalid();
    const view = viewOf(value);
    const offsetOf = (index: number): number => {
      if (8 * (index + 1) > value.length) throw invalid();
      return 8 * index;
    };
    for (let index = 1, entries = longAt(view, 0); index <= entries; index++) {
      const entry = Number(view.getBigInt64(offsetOf(index), littleEndian));
      if (entry > 0) onRun(entry, 1);
      if (entry < 0) onRun(longAt(view, offsetOf(++index)), -entry);
    }
  };
  pages.walk({ kind: "free", tree: free, transaction, onRow });
}
