// Measures the cost of a query. Pagination and the node's time slicing are based on these counts.

import { type ConfigRecord, valueBytesOf } from "../types.ts";
import type { KeyRange, TableName, TableReader, Tables } from "./tables.ts";

/**
 * A chunk counts as one more row for each disk page that it fills. A page of a list thus opens
 * about 4 MiB of chunks at most.
 */
const chunkBytesPerRow = 4_096;

/** Rows scanned (a miss counts as one), and bytes of their keys and values. */
export type ReadCost = { readonly rows: number; readonly bytes: number };

/** A reader that counts what is read through it. Each query has its own. */
export class ReadMeter implements TableReader {
  rows = 0;
  bytes = 0;
  readonly #tables: TableReader;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    const record = this.#tables.get(table, key);
    this.#count(key, record);
    return record;
  }

  *range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    this.rows += 1;
    for (const row of this.#tables.range(table, range)) {
      this.#count(row[0], range.isKeysOnly ? undefined : row[1]);
      yield row;
    }
  }

  #count(key: string, record: unknown): void {
    this.rows += 1;
    this.bytes += key.length;
    // A chunk is searched and not returned. As bytes, it would use up a limit that callers choose
    // for the size of the result.
    if (record instanceof Uint8Array) this.rows += Math.floor(record.length / chunkBytesPerRow);
    if (typeof record !== "object" || record === null || !("value" in record)) return;
    if (record.value instanceof Uint8Array) this.bytes += valueBytesOf(record as ConfigRecord);
  }
}
