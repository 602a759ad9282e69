import { setImmediate as nextIteration } from "node:timers/promises";
import { assert } from "../../core/base/assert.ts";
import {
  compareKeys,
  type KeyRange,
  type TableName,
  type TableReader,
  type Tables,
  type TableWrite,
  tableNames,
} from "../../core/machine/state/tables.ts";
import { storedNameOf } from "./data-file.ts";
import { treeAt, treeBytes, viewOf } from "./data-pages.ts";
import type { Environment, Reading } from "./environment.ts";
import { asCorruptRecord, CorruptRecord } from "./errors.ts";
import { decodedIn, encodedIn, RecordEncoder, verifyChecksum } from "./records.ts";
import { decodeRow, encodeRow } from "./rows.ts";

/** Sorts before every key; LMDB has no empty keys. */
const lowestKey = "\u0000";

/** Rows that are read ahead with one cursor: a page of small rows, or one large value. */
const rangePageRowsMax = 128;
const rangePageBytesMax = 64 * 1024;

type Readable = Pick<Environment, "root" | "tables" | "pin" | "cipher" | "beginReading">;

type RangeOptions = {
  readonly start?: string;
  readonly end?: string;
  readonly exclusiveStart?: boolean;
  readonly inclusiveEnd?: boolean;
  readonly reverse?: boolean;
};

/**
 * The tables as the last completed write left them. Reads throw CorruptRecord when a row is not
 * what was written.
 */
export class LmdbTables implements TableReader {
  #environment: Readable;
  /** Called with every error of a read, before it is thrown. */
  readonly #onFailedRead: (error: unknown) => void;

  constructor(environment: Readable, onFailedRead: (error: unknown) => void) {
    this.#environment = environment;
    this.#onFailedRead = onFailedRead;
  }

  /** Reads from `environment` from now on. */
  attach(environment: Environment): void {
    this.#environment = environment;
  }

  /**
   * Reads every row. Throws CorruptRecord if rows are missing or a checksum, which covers the key,
   * is wrong. Call it before any other read: a row whose key is corrupt is never found under its
   * real key, so this node would report it as absent and diverge from the others.
   */
  checkAll(): void {
    const { tables, pin } = this.#environment;
    for (const table of tableNames) {
      let [rows, lastKey] = [0, "start"];
      try {
        for (const { key, value } of tables[table].getRange({ start: lowestKey, ...pin })) {
          lastKey = key;
          verifyChecksum(value, table, key);
          rows += 1;
        }
      } catch (error) {
        throw this.#failed(error, table, lastKey);
      }
      this.checkCount(table, rows);
    }
  }

  /**
   * Throws CorruptRecord if a table has lost its name while it was open. LMDB then finds no row in
   * it without reporting an error, and a put crashes the process.
   */
  checkNames(): void {
    for (const table of tableNames) this.#claimedRows(table);
  }

  /**
   * Throws CorruptRecord unless `key` sorts after `previous`. A file can change while it is open, so
   * a copy calls this for each row, and `checkCount` at the end of each table.
   */
  checkOrder(table: TableName, previous: string, key: string): void {
    if (compareKeys(previous, key) >= 0)
      throw this.#failed(new CorruptRecord(table, key, "it is out of order"), table, key);
  }

  /** Throws CorruptRecord unless LMDB's own count of the table's rows is `rows`. */
  checkCount(table: TableName, rows: number): void {
    const claimed = this.#claimedRows(table);
    if (rows === claimed) return;
    const error = new CorruptRecord(table, "end", `found ${rows} rows, expected ${claimed}`);
    throw this.#failed(error, table, "end");
  }

  /** `getStats` would not do: it ignores the pin, and does not report a missing table. */
  #claimedRows(table: TableName): number {
    const { root, pin } = this.#environment;
    try {
      const tree = (root as FastReads).getBinaryFast(storedNameOf(table), pin);
      if (tree?.length !== treeBytes)
        throw new CorruptRecord(table, "start", "the table is missing");
      return treeAt(viewOf(tree), 0).rows;
    } catch (error) {
      throw this.#failed(error, table, "start");
    }
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    if (!isKey(key)) return undefined;
    const database = this.#environment.tables[table];
    try {
      // The bytes are LMDB's own, and valid until the next read.
      const bytes = (database as FastReads).getBinaryFast(key, this.#environment.pin);
      return bytes && this.#decode(table, key, bytes);
    } catch (error) {
      throw this.#failed(error, table, key);
    }
  }

  *range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    const { from, below, reverse, limit } = range;
    if (limit !== undefined && limit <= 0) return;
    assert(
      from === undefined || from === "" || isKey(from),
      `${JSON.stringify(from)} cannot begin a range`,
    );
    if (below === "") return;
    assert(below === undefined || isKey(below), `${JSON.stringify(below)} cannot end a range`);
    const lowest = from === undefined || from === "" ? lowestKey : from;
    let bounds: RangeOptions = reverse
      ? {
          reverse: true,
          ...(below === undefined ? {} : { start: below, exclusiveStart: true }),
          end: lowest,
          inclusiveEnd: true,
        }
      : { start: lowest, ...(below === undefined ? {} : { end: below }) };
    if (range.isKeysOnly && limit !== undefined) {
      for (const key of this.#readKeys(table, bounds, limit)) yield [key, undefined as never];
      return;
    }
    let rowsLeft = limit ?? Number.POSITIVE_INFINITY;
    const environment = this.#environment;
    const reading = environment.beginReading();
    try {
      while (true) {
        if (reading.ended) throw new Error(`an iteration over ${table} exceeded its time limit`);
        const { rows, complete } = this.#readPage({
          environment,
          reading,
          table,
          bounds,
          rowsLeft,
        });
        // No cursor is open while the caller handles the rows, and nothing is pinned after the last
        // page, so a caller may stop at any time.
        if (complete) reading.end();
        for (const [key, checksummed] of rows) yield [key, this.#readRow(table, key, checksummed)];
        const last = rows.at(-1);
        if (complete || last === undefined) return;
        rowsLeft -= rows.length;
        bounds = { ...bounds, start: last[0], exclusiveStart: true };
      }
    } finally {
      reading.end();
    }
  }

  #readKeys(table: TableName, bounds: RangeOptions, limit: number): readonly string[] {
    const { tables, pin } = this.#environment;
    try {
      return [...tables[table].getKeys({ limit, ...bounds, ...pin })];
    } catch (error) {
      throw this.#failed(error, table, bounds.start ?? "");
    }
  }

  /** The next rows, not decoded, as many as are read ahead. */
  #readPage(options: {
    readonly environment: Readable;
    readonly reading: Reading;
    readonly table: TableName;
    readonly bounds: RangeOptions;
    readonly rowsLeft: number;
  }): {
    readonly rows: readonly (readonly [key: string, checksummed: Uint8Array])[];
    readonly complete: boolean;
  } {
    const { environment, reading, table, bounds, rowsLeft } = options;
    const limit = Math.min(rowsLeft, rangePageRowsMax);
    const rows: [string, Uint8Array][] = [];
    let bytes = 0;
    try {
      for (const { key, value } of environment.tables[table].getRange({
        limit,
        ...bounds,
        ...reading.pin,
      })) {
        rows.push([key, value]);
        bytes += value.byteLength;
        if (bytes >= rangePageBytesMax) return { rows, complete: rows.length === rowsLeft };
      }
    } catch (error) {
      throw this.#failed(error, table, bounds.start ?? "");
    }
    return { rows, complete: rows.length < limit || limit === rowsLeft };
  }

  #readRow<Name extends TableName>(
    table: Name,
    key: string,
    checksummed: Uint8Array,
  ): Tables[Name] {
    try {
      return this.#decode(table, key, checksummed);
    } catch (error) {
      throw this.#failed(error, table, key);
    }
  }

  #decode<Name extends TableName>(table: Name, key: string, checksummed: Uint8Array): Tables[Name] {
    return decodedIn(
      encodedIn(checksummed, table, key, this.#environment.cipher),
      { table, key },
      (body) => decodeRow(table, body),
    );
  }

  #failed(error: unknown, table: TableName, key: string): unknown {
    const failure = asCorruptRecord(error, table, key);
    this.#onFailedRead(failure);
    return failure;
  }
}

/** `getBinaryFast` takes the options of `get`; lmdb's types do not say so. */
type FastReads = {
  getBinaryFast(key: string, options: Environment["pin"]): Uint8Array | undefined;
};

/** LMDB's limit on the bytes of a key, with pages of 4096 bytes. */
export const keyBytesMax = 1978;

/** Whether `key` can be stored: 1 to 1978 bytes of UTF-8, which excludes lone surrogates. */
function isKey(key: string): boolean {
  if (key.length === 0 || key.length > keyBytesMax || !key.isWellFormed()) return false;
  // A UTF-16 unit takes at most three bytes.
  return key.length * 3 <= keyBytesMax || Buffer.byteLength(key) <= keyBytesMax;
}

/** Throws InvariantViolation, before anything is written, unless every row can be stored. */
export function checkTableWrites(writes: readonly TableWrite[]): void {
  for (const { table, key } of writes)
    if (!isKey(key)) assert(false, `${JSON.stringify(key)} cannot be a key of ${table}`);
}

/** Rows, and bytes of them, that are encoded in one event-loop iteration: about 2 ms. */
const rowsPerIteration = 500;
const bytesPerIteration = 1024 * 1024;

/**
 * Writes the rows in one transaction, encoding a slice in each event-loop iteration. The counters
 * among them decide the storage format. Without counters it is format 9, which every cluster
 * version reads.
 */
export async function commitTableWrites(
  environment: Environment,
  writes: readonly TableWrite[],
): Promise<void> {
  const plan = environment.plan();
  const encoder = new RecordEncoder(environment.cipher);
  const add = ({ table, key, record }: TableWrite): void => {
    if (record === undefined) plan.table(table).remove(key);
    else plan.table(table).put(key, encoder.wrap(encodeRow(table, record), table, key));
  };
  let [rows, bytesEnd] = [0, bytesPerIteration];
  for (const write of writes) {
    rows += 1;
    if (rows >= rowsPerIteration || encoder.bytes >= bytesEnd) {
      await nextIteration();
      [rows, bytesEnd] = [0, encoder.bytes + bytesPerIteration];
    }
    add(write);
    // Format 9 kept a row of `requestOrder` beside each of these.
    if (write.table === "requests")
      add({ table: "requestOrder", key: write.key, record: undefined });
  }
  await environment.commit(plan);
  encoder.release();
}
