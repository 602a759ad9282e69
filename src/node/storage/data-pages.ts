/**
 * Walks the B-trees of an LMDB file with plain reads, and checks every field on which LMDB relies.
 * The layouts are the structs of the same names in `mdb.c`, on a 64-bit system.
 *
 * Each rule must hold for every file that LMDB can write, because a false alarm would put all nodes
 * into quarantine. For example, LMDB can leak a page, so one that is neither used nor free is valid.
 */
import { readSync } from "node:fs";
import { endianness } from "node:os";
import { CorruptRecord } from "./errors.ts";

export const littleEndian = endianness() === "LE";
export const pageFlags = { branch: 0x01, leaf: 0x02, overflow: 0x04, meta: 0x08 } as const;
const nodeFlags = { plain: 0x00, large: 0x01, tree: 0x02 } as const;
/** `MDB_page_header` */
const pageHeaderBytes = 24;
/** `MDB_node` */
const nodeHeaderBytes = 8;
/** `MDB_ovpage`, which a node has in place of a large value. */
const overflowLinkBytes = 24;
/** `MDB_db` */
export const treeBytes = 48;
/** The size of the stack of LMDB's cursors. */
const depthMax = 32;
/** A compacting copy gives this number to every branch, leaf and link to a large value. */
const compactedTransaction = 1;

const countNames = ["branches", "leaves", "overflows", "rows"] as const;
type Counts = Record<(typeof countNames)[number], number>;

/** What LMDB records about a tree. */
export type Tree = Readonly<Counts> & {
  readonly flags: number;
  readonly depth: number;
  /** Undefined if the tree is empty. */
  readonly root: number | undefined;
};

export function treeAt(view: DataView, at: number): Tree {
  return {
    flags: view.getUint16(at + 4, littleEndian),
    depth: view.getUint16(at + 6, littleEndian),
    branches: longAt(view, at + 8),
    leaves: longAt(view, at + 16),
    overflows: longAt(view, at + 24),
    rows: longAt(view, at + 32),
    root: view.getBigInt64(at + 40) === -1n ? undefined : longAt(view, at + 40),
  };
}

export function longAt(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, littleEndian));
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function damaged(why: string): CorruptRecord {
  return new CorruptRecord("tables", "file", why);
}

export type Walk = {
  /** The rows of `names` are trees, and the keys of `free` are transaction numbers. */
  readonly kind: "table" | "names" | "free";
  readonly tree: Tree;
  /** The transaction that wrote the reference to the tree. */
  readonly transaction: number;
  /** Skips the order of the keys, because the scan itself checks that of the rows. */
  readonly isOnlyScanned?: boolean;
  /** The bytes are valid during the call. `transaction` wrote the row's page. */
  readonly onRow?: ((key: Buffer, value: Buffer, transaction: number) => void) | undefined;
};

type Key = { readonly page: DataView; readonly at: number; readonly bytes: number };

/** What its parent says about a page. Its keys are in `from <= key < below`. */
type Link = {
  readonly number: number;
  readonly level: number;
  readonly transaction: number;
  readonly from: Key | undefined;
  readonly below: Key | undefined;
};

/** `whyMissing` is reported for a reference beyond the last page. */
type Extent = {
  readonly pageBytes: number;
  readonly pages: number;
  readonly transaction: number;
  readonly whyMissing: string;
};

/** The pages of one transaction. Each method throws CorruptRecord if it finds damage. */
export class DataPages {
  readonly #fd: number;
  readonly #pageBytes: number;
  readonly #transaction: number;
  readonly #whyMissing: string;
  /** One byte for each page, which is set once a tree or the free list has claimed it. */
  readonly #claimed: Uint8Array;
  /** A buffer for each level of a tree, so that a parent's keys stay readable. */
  readonly #levels: DataView[] = [];
  readonly #discarded = new Uint8Array(256 * 1024);

  constructor(fd: number, { pageBytes, pages, transaction, whyMissing }: Extent) {
    this.#transaction = transaction;
    this.#whyMissing = whyMissing;
    this.#fd = fd;
    this.#pageBytes = pageBytes;
    this.#claimed = new Uint8Array(pages).fill(1, 0, 2);
  }

  /** A page may have only one use. Otherwise a write would overwrite data. */
  claim(first: number, count: number): void {
    if (first + count > this.#claimed.length) throw damaged(this.#whyMissing);
    for (let number = first; number < first + count; number++) {
      if (this.#claimed[number] === 1) throw damaged(`page ${number} has two uses`);
      this.#claimed[number] = 1;
    }
  }

  /** Checks and claims the pages of a tree. `onRow` must not start another walk. */
  walk(walk: Walk): void {
    const { tree, transaction } = walk;
    const found: Counts = { branches: 0, leaves: 0, overflows: 0, rows: 0 };
    if (tree.depth > (tree.root === undefined ? 0 : depthMax))
      throw damaged(`a tree claims to have ${tree.depth} levels`);
    if (tree.root !== undefined) {
      const root = { number: tree.root, level: 1, transaction, from: undefined, below: undefined };
      this.#visit(walk, root, found);
    }
    for (const name of countNames)
      if (found[name] !== tree[name])
        throw damaged(`a tree has ${found[name]} ${name}, but claims to have ${tree[name]}`);
  }

  #visit(walk: Walk, link: Link, found: Counts): void {
    const { number, level } = link;
    const isLeaf = level >= walk.tree.depth;
    const page = this.#levels[level] ?? new DataView(new ArrayBuffer(this.#pageBytes));
    this.#levels[level] = page;
    this.claim(number, 1);
    const transaction = this.#read(page, link, isLeaf ? pageFlags.leaf : pageFlags.branch);
    const keys = keysOf(page, isLeaf);
    if (keys === undefined || level > walk.tree.depth)
      throw damaged(`page ${number} has an invalid layout`);
    // LMDB ignores the first key of a branch page.
    const compared = isLeaf ? keys : keys.slice(1);
    if (!walk.isOnlyScanned && !isSorted(compared, link, walk.kind === "free" ? byNumber : byBytes))
      throw damaged(`the keys of page ${number} are out of order`);

    found[isLeaf ? "leaves" : "branches"] += 1;
    if (isLeaf) {
      const leaf = { number, transaction };
      for (const key of keys) this.#visitRow(walk, key, leaf, found);
      return;
    }
    for (const [index, key] of keys.entries()) {
      // A branch's node has a page number in place of the size and the flags.
      const child = sizeOf(key) + flagsOf(key) * 2 ** 32;
      const [from, below] = [index === 0 ? link.from : key, keys[index + 1] ?? link.below];
      this.#visit(walk, { number: child, level: level + 1, transaction, from, below }, found);
    }
  }

  #visitRow(walk: Walk, key: Key, leaf: Pick<Link, "number" | "transaction">, found: Counts): void {
    const { page, at, bytes } = key;
    const flags = flagsOf(key);
    const size = sizeOf(key);
    const isValid =
      walk.kind === "names"
        ? flags === nodeFlags.tree && size === treeBytes
        : flags === nodeFlags.plain || flags === nodeFlags.large;
    if (!isValid) throw damaged(`page ${leaf.number} has a row of the wrong kind`);
    found.rows += 1;
    if (flags === nodeFlags.large) found.overflows += this.#visitOverflow(key, leaf.transaction);
    if (walk.onRow === undefined) return;

    const value =
      flags === nodeFlags.large ? Buffer.alloc(size) : Buffer.from(page.buffer, at + bytes, size);
    if (flags === nodeFlags.large) {
      const position = longAt(page, at + bytes) * this.#pageBytes + pageHeaderBytes;
      readSync(this.#fd, value, 0, size, position);
    }
    walk.onRow(Buffer.from(page.buffer, at, bytes), value, leaf.transaction);
  }

  /** Returns the number of pages of a large value. Only the first has a header. */
  #visitOverflow(key: Key, leafTransaction: number): number {
    const { page } = key;
    const at = key.at + key.bytes;
    const [number, count] = [longAt(page, at), longAt(page, at + 16)];
    this.claim(number, Math.max(count, 1));
    const header = new DataView(new ArrayBuffer(pageHeaderBytes));
    // In such a copy, the value's own page keeps its number (`mdb_env_cwalk`). It must still not be
    // newer than the file, or LMDB would take it for a page that it may change in place.
    const linked = longAt(page, at + 8);
    const isCompacted = linked === compactedTransaction;
    const transaction = isCompacted ? this.#transaction : leafTransaction;
    const written = this.#read(header, { number, transaction }, pageFlags.overflow);
    if (
      (written !== linked && !isCompacted) ||
      header.getUint32(20, littleEndian) !== count ||
      pageHeaderBytes + sizeOf(key) > count * this.#pageBytes
    )
      throw damaged(`page ${number} does not match the row that refers to it`);
    this.#readThrough(number * this.#pageBytes + pageHeaderBytes, sizeOf(key));
    return count;
  }

  /** A bad sector gives an error here. In LMDB's memory map, it would kill the process with SIGBUS. */
  #readThrough(position: number, bytes: number): void {
    const { length } = this.#discarded;
    for (let done = 0; done < bytes; done += length)
      readSync(this.#fd, this.#discarded, 0, Math.min(length, bytes - done), position + done);
  }

  /**
   * Reads the start of a page, and returns the transaction that wrote it. LMDB copies the whole
   * path to each page that it changes, so no page is newer than its parent.
   */
  #read(into: DataView, link: Pick<Link, "number" | "transaction">, flags: number): number {
    const { number } = link;
    readSync(this.#fd, into, 0, into.byteLength, number * this.#pageBytes);
    const transaction = longAt(into, 8);
    if (
      longAt(into, 0) !== number ||
      into.getUint16(18, littleEndian) !== flags ||
      transaction > link.transaction
    )
      throw damaged(`page ${number} has the wrong header`);
    return transaction;
  }
}

/**
 * The keys of a page, or undefined unless its nodes fill exactly the space after its gap. A write
 * moves nodes by their sizes, and adds new ones in the gap.
 */
function keysOf(page: DataView, isLeaf: boolean): readonly Key[] | undefined {
  const gapStart = pageHeaderBytes + page.getUint16(20, littleEndian);
  const gapEnd = pageHeaderBytes + page.getUint16(22, littleEndian);
  const pageBytes = page.byteLength;
  if (gapStart % 2 === 1 || gapStart > gapEnd || gapEnd > pageBytes) return undefined;
  const keys: Key[] = [];
  let filled = gapEnd;
  for (let slot = pageHeaderBytes; slot < gapStart; slot += 2) {
    const node = pageHeaderBytes + page.getUint16(slot, littleEndian);
    if (node < gapEnd || node + nodeHeaderBytes > pageBytes) return undefined;
    const key = { page, at: node + nodeHeaderBytes, bytes: page.getUint16(node + 6, littleEndian) };
    const valueBytes = flagsOf(key) === nodeFlags.large ? overflowLinkBytes : sizeOf(key);
    const nodeBytes = nodeHeaderBytes + key.bytes + (isLeaf ? valueBytes : 0);
    if (node + nodeBytes > pageBytes) return undefined;
    filled += nodeBytes + (nodeBytes % 2);
    keys.push(key);
  }
  return filled === pageBytes ? keys : undefined;
}

function sizeOf({ page, at }: Key): number {
  return page.getUint32(at - nodeHeaderBytes, littleEndian);
}

function flagsOf({ page, at }: Key): number {
  return page.getUint16(at - nodeHeaderBytes + 4, littleEndian);
}

/** If this holds for every page, a lookup finds each row that a scan finds. */
function isSorted(
  keys: readonly Key[],
  { from, below }: Link,
  compare: (a: Key, b: Key) => number,
): boolean {
  const [first] = keys;
  if (from !== undefined && first !== undefined && !(compare(from, first) <= 0)) return false;
  return keys.every((key, index) => {
    const next = keys[index + 1] ?? below;
    return next === undefined || compare(key, next) < 0;
  });
}

/** A loop, because a call of `Buffer.compare` costs more than it saves on short keys. */
function byBytes(a: Key, b: Key): number {
  const common = Math.min(a.bytes, b.bytes);
  for (let i = 0; i < common; i++) {
    const difference = a.page.getUint8(a.at + i) - b.page.getUint8(b.at + i);
    if (difference !== 0) return difference;
  }
  return a.bytes - b.bytes;
}

/** NaN if a key is not a number. */
function byNumber(a: Key, b: Key): number {
  return a.bytes === 8 && b.bytes === 8 ? longAt(a.page, a.at) - longAt(b.page, b.at) : Number.NaN;
}
