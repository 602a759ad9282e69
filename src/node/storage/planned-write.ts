/**
 * Collects the encoded puts and removals of one write before LMDB is called, so that the file's
 * maximum growth is known in advance. It is the only way to write to an environment.
 */
import { assert } from "../../core/base/assert.ts";
import { rowSpace, type TreeChange, type TreeShape } from "./growth.ts";

/** One of LMDB's databases, as far as a write needs it. */
export type Tree = {
  put(key: string, value: Uint8Array): unknown;
  remove(key: string): unknown;
  getStats(): unknown;
};

/** What a write does to one tree, in order. */
class TreeWrite {
  readonly #tree: Tree;
  readonly #pageBytes: number;
  readonly #rows: { readonly key: string; readonly checksummed: Uint8Array | undefined }[] = [];
  #scattered = 0;
  #bytesInPages = 0;
  #ownPages = 0;

  constructor(tree: Tree, pageBytes: number) {
    this.#tree = tree;
    this.#pageBytes = pageBytes;
  }

  /** Inserts or replaces a row. */
  put(key: string, checksummed: Uint8Array): void {
    this.#scattered += 1;
    const { bytesInPages, ownPages } = rowSpace(
      keyBytes(key),
      checksummed.byteLength,
      this.#pageBytes,
    );
    this.#bytesInPages += bytesInPages;
    this.#ownPages += ownPages;
    this.#rows.push({ key, checksummed });
  }

  remove(key: string): void {
    this.#scattered += 1;
    this.#rows.push({ key, checksummed: undefined });
  }

  change(): TreeChange {
    return {
      shape: shapeOf(this.#tree),
      scattered: this.#scattered,
      bytesInPages: this.#bytesInPages,
      ownPages: this.#ownPages,
    };
  }

  /** Call it within an LMDB transaction. */
  execute(): void {
    for (const { key, checksummed } of this.#rows) {
      if (checksummed === undefined) void this.#tree.remove(key);
      else void this.#tree.put(key, checksummed);
    }
  }
}

/** One LMDB transaction across several trees. */
export class PlannedWrite<TableName extends string> {
  readonly #trees: { readonly [Name in TableName]: Tree };
  readonly #pageBytes: number;
  readonly #tables = new Map<TableName, TreeWrite>();

  constructor(trees: { readonly [Name in TableName]: Tree }, pageBytes: number) {
    this.#trees = trees;
    this.#pageBytes = pageBytes;
  }

  table(name: TableName): TreeWrite {
    const known = this.#tables.get(name);
    if (known !== undefined) return known;
    const made = new TreeWrite(this.#trees[name], this.#pageBytes);
    this.#tables.set(name, made);
    return made;
  }

  changes(): readonly TreeChange[] {
    return [...this.#tables.values()].map((table) => table.change());
  }

  /** Call it within an LMDB transaction. */
  execute(): void {
    for (const table of this.#tables.values()) table.execute();
  }
}

/** An upper bound: UTF-8 takes at most three bytes per UTF-16 unit. */
function keyBytes(key: string): number {
  return 3 * key.length;
}

function shapeOf(tree: Tree): TreeShape {
  // lmdb's types do not describe its statistics.
  const shape = tree.getStats() as TreeShape;
  assert(Number.isSafeInteger(shape.treeDepth), "LMDB's statistics have no treeDepth");
  return shape;
}
