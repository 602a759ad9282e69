/**
 * Hashes a slice of the state. Replicas compare these hashes, so a change to what is hashed, or
 * how, requires a new cluster version.
 */
import { createHash, type Hash } from "node:crypto";
import { at } from "../../base/assert.ts";
import { mapChunk } from "../../bytes/chunks.ts";
import type { Unpacker } from "../../bytes/packing.ts";
import type { SliceStart } from "../../machine/command.ts";
import { initialMembersKey } from "../../machine/state/keys.ts";
import { takeChange, takeRequest, takeVersion } from "../../machine/state/layouts.ts";
import { type TableName, type TableReader, tableNames } from "../../machine/state/tables.ts";

/** `next` is null if the slice reached the end of the state. */
export type SliceHash = { readonly hash: string; readonly next: SliceStart | null };

/**
 * Healthy replicas can differ in two tables. `requestOrder` is written only to disk, and only in
 * storage format 9. A node that joins starts with rows in `nodes` that the others may write later.
 */
const comparedTables: readonly TableName[] = tableNames.filter(
  (table) => table !== "requestOrder" && table !== "nodes",
);

export const firstSlice: SliceStart = { table: "meta", below: null };

/** A slice ends with the row that brings it to this cost: about 500 keys with small values. */
const sliceCostMax = 512 * 1024;
/** The cost of decoding one record, in bytes hashed. */
const recordCost = 512;
/** A row can hold 1 MiB, and a page may be read as a whole. */
const pageRows = 16;

/**
 * Chunks are decoded, because their bytes depend on the order of fields in the release that first
 * wrote a record.
 */
const chunkReaders: { readonly [Name in TableName]?: (reader: Unpacker) => unknown } = {
  changes: takeChange,
  requests: takeRequest,
  versions: (reader) => [reader.integer(), reader.integer(), reader.text(), takeVersion(reader)],
};

/**
 * Hashes a limited number of rows from `start` on. It hashes decoded records, so the result does
 * not depend on the storage format, on encryption, or on which rows have been checkpointed.
 *
 * Each table is read in descending order. History grows at the upper end, so an ascending pass
 * might never catch up with it.
 */
export function hashSlice(tables: TableReader, start: SliceStart): SliceHash {
  const digest = new Digest();
  const first = comparedTables.indexOf(start.table as TableName);
  for (let position = Math.max(0, first); position < comparedTables.length; position++) {
    const table = at(comparedTables, position);
    for (const [key, row] of descending(tables, table, position === first ? start.below : null)) {
      // A node that was migrated or that joined may have learned the initial membership from its
      // own settings.
      if (table === "members" && key === initialMembersKey) continue;
      const read = chunkReaders[table];
      digest.addRow(
        table,
        key,
        read === undefined ? [row] : mapChunk(row as Uint8Array, (reader) => read(reader)),
      );
      if (digest.cost >= sliceCostMax)
        return { hash: digest.finish(), next: { table, below: key } };
    }
  }
  return { hash: digest.finish(), next: null };
}

function* descending(
  tables: TableReader,
  table: TableName,
  start: string | null,
): Generator<readonly [string, unknown], void> {
  let below = start;
  for (let count = pageRows; count === pageRows;) {
    count = 0;
    for (const row of tables.range(table, {
      reverse: true,
      limit: pageRows,
      ...(below === null ? {} : { below }),
    })) {
      yield row;
      below = row[0];
      count += 1;
    }
  }
}

class Digest {
  cost = 0;
  readonly #hash: Hash = createHash("sha256");

  addRow(table: TableName, key: string, records: readonly unknown[]): void {
    const text = table + this.#textOf(key) + this.#textOf(records);
    this.#hash.update(text);
    this.cost += text.length + records.length * recordCost;
  }

  finish(): string {
    return this.#hash.digest("base64url");
  }

  /**
   * An unambiguous text for a value. Bytes go straight into the hash, and the text has only their
   * length.
   */
  #textOf(value: unknown): string {
    if (typeof value === "string") return `${value.length}"${value}`;
    if (typeof value !== "object" || value === null) return `${value};`;
    if (value instanceof Uint8Array) {
      this.#hash.update(value);
      this.cost += value.length;
      return `${value.length}#`;
    }
    if (Array.isArray(value)) return `[${value.map((item) => this.#textOf(item)).join("")}]`;
    let text = "{";
    // Decoding may change the order of fields, and drops those that are undefined.
    for (const name of Object.keys(value).sort()) {
      const field: unknown = Reflect.get(value, name);
      if (field !== undefined) text += `${name}:${this.#textOf(field)}`;
    }
    return `${text}}`;
  }
}
