/**
 * Reads a whole state as a numbered sequence of checksummed chunks. All of them show the moment at
 * which the source was opened. Any chunk can be read again, so that a transfer can resume. It holds
 * one chunk in memory, and one key for each chunk.
 */
import { assert, at } from "../../core/base/assert.ts";
import { type TableName, tableNames } from "../../core/machine/state/tables.ts";
import type { SnapshotMeta } from "../../core/raft/types.ts";
import type { Environment } from "./environment.ts";
import { asCorruptRecord } from "./errors.ts";
import { LmdbTables } from "./lmdb-tables.ts";
import { encodedIn, RecordEncoder } from "./records.ts";
import type { TablesFormat } from "./rows.ts";
import type { SnapshotChunk } from "./snapshot-format.ts";

/** The row after `after` in a table. `rows` precede it, of which `tableRows` are in that table. */
type RowPosition = {
  readonly table: number;
  readonly after: string;
  readonly tableRows: number;
  readonly rows: number;
};

/** Where a chunk starts: at the head, at a row, or after the last table. */
type ReadPosition =
  | { readonly kind: "head" }
  | ({ readonly kind: "rows" } & RowPosition)
  | { readonly kind: "end"; readonly rows: number };

export type SnapshotSourceOptions = {
  readonly clusterId: string;
  /** The newest format that a row may have. */
  readonly formatVersion: TablesFormat;
  /**
   * Describes the tables at this moment: the last applied entry and the membership in force there.
   */
  readonly meta: SnapshotMeta;
  /** Bytes; a chunk ends with the row that takes it past this. */
  readonly chunkBytesMax: number;
  /** Called with every error of a read, before it is thrown. */
  readonly onFailedRead: (error: unknown) => void;
};

/** A state at the moment of its opening. It pins pages of the file, so it must be closed. */
export class SnapshotSource {
  readonly meta: SnapshotMeta;
  readonly #options: SnapshotSourceOptions;
  readonly #environment: Environment;
  readonly #pin: Environment["pin"];
  readonly #positions: ReadPosition[] = [{ kind: "head" }];
  #closed = false;
  #abortReason: string | undefined;

  /**
   * Pins the current state of `environment` until `close`. Its pages cannot be reused meanwhile.
   */
  constructor(environment: Environment, options: SnapshotSourceOptions) {
    this.meta = options.meta;
    this.#options = options;
    this.#environment = environment;
    environment.retain();
    this.#pin = environment.pin;
    this.#pin.transaction.use();
  }

  /**
   * Returns chunk `sequence` (from 0) for a SnapshotSink, or null after the last. Read chunks in
   * order, or reread them. Throws an Error if the snapshot was aborted, and CorruptRecord rather
   * than send a corrupt row or an incomplete table.
   */
  read(sequence: number): Uint8Array | null {
    this.#throwIfAborted();
    assert(!this.#closed, "read of a closed snapshot");
    assert(
      sequence <= this.#positions.length,
      `chunk ${sequence} before ${this.#positions.length}`,
    );
    if (sequence === this.#positions.length) return null;
    const { chunk, next } = this.#checkedChunk(at(this.#positions, sequence));
    if (sequence + 1 === this.#positions.length && next !== undefined) this.#positions.push(next);
    return new RecordEncoder().encode(chunk, "snapshot", sequence);
  }

  /**
   * The same state, decoded. A read throws once the source is closed, and no range may be open at
   * that time.
   */
  get tables(): LmdbTables {
    const { root, tables, cipher } = this.#environment;
    const pinned = () => {
      this.#throwIfAborted();
      if (this.#closed) throw new Error("the state was closed or replaced while it was read");
      return this.#pin;
    };
    const environment = {
      root,
      tables,
      cipher,
      get pin() {
        return pinned();
      },
      beginReading: () => ({
        pin: pinned(),
        untilMs: Number.POSITIVE_INFINITY,
        ended: false,
        end: () => undefined,
      }),
    };
    return new LmdbTables(environment, this.#options.onFailedRead);
  }

  #throwIfAborted(): void {
    if (this.#abortReason !== undefined)
      throw new Error(`the snapshot transfer was aborted: ${this.#abortReason}`);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Closes it; the reader's next `read` throws with the reason. */
  abort(reason: string): void {
    if (this.#closed) return;
    this.#abortReason = reason;
    this.close();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#pin.transaction.done();
    this.#environment.release();
  }

  #checkedChunk(position: ReadPosition): {
    readonly chunk: SnapshotChunk;
    readonly next: ReadPosition | undefined;
  } {
    try {
      return this.#chunk(position);
    } catch (error) {
      const failure = asCorruptRecord(error, "tables", position.kind);
      this.#options.onFailedRead(failure);
      throw failure;
    }
  }

  #chunk(position: ReadPosition): {
    readonly chunk: SnapshotChunk;
    readonly next: ReadPosition | undefined;
  } {
    if (position.kind === "head") {
      const { clusterId, formatVersion, meta } = this.#options;
      return {
        chunk: { kind: "head", formatVersion, clusterId, meta },
        next: this.#positionFrom({ table: 0, after: "", tableRows: 0, rows: 0 }),
      };
    }
    if (position.kind === "end")
      return { chunk: { kind: "end", rows: position.rows }, next: undefined };
    const table = at(tableNames, position.table);
    const rows: [string, Uint8Array][] = [];
    const { cipher } = this.#environment;
    const encoder = new RecordEncoder();
    const { tables } = this;
    let { after } = position;
    let bytes = 0;
    for (const [key, checksummed] of this.#rows(table, position.after)) {
      const encoded = encodedIn(checksummed, table, key, cipher);
      tables.checkOrder(table, after, key);
      after = key;
      rows.push([key, cipher === undefined ? checksummed : encoder.wrap(encoded, table, key)]);
      bytes += key.length + checksummed.byteLength;
      if (bytes >= this.#options.chunkBytesMax) break;
    }
    return {
      chunk: { kind: "rows", table, rows },
      next: this.#positionFrom({
        table: position.table,
        after,
        tableRows: position.tableRows + rows.length,
        rows: position.rows + rows.length,
      }),
    };
  }

  /** The first position at or after `start` where there is something to read. */
  #positionFrom(start: RowPosition): ReadPosition {
    let { table, after, tableRows } = start;
    for (; table < tableNames.length; table++) {
      const name = at(tableNames, table);
      for (const _ of this.#rows(name, after))
        return { kind: "rows", table, after, tableRows, rows: start.rows };
      this.tables.checkCount(name, tableRows);
      [after, tableRows] = ["", 0];
    }
    return { kind: "end", rows: start.rows };
  }

  *#rows(
    table: TableName,
    after: string,
  ): Iterable<readonly [key: string, checksummed: Uint8Array]> {
    const bounds = after === "" ? { start: "\u0000" } : { start: after, exclusiveStart: true };
    for (const { key, value } of this.#environment.tables[table].getRange({
      ...bounds,
      ...this.#pin,
    }))
      yield [key, value];
  }
}
