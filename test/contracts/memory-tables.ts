/** In-memory tables, used by the in-memory storage and the state machine's tests. */
import { assert } from "../../src/core/base/assert.ts";
import { Identities } from "../../src/core/machine/state/identities.ts";
import { OrderedMap } from "../../src/core/machine/state/ordered-map.ts";
import { RequestIds } from "../../src/core/machine/state/request-ids.ts";
import {
  type KeyRange,
  type TableName,
  type Tables,
  type TableWrite,
  type TableWriter,
  tableNames,
} from "../../src/core/machine/state/tables.ts";

/** Writes take effect immediately, and a range read returns a copy. */
export class MemoryTables implements TableWriter {
  readonly requestIds = new RequestIds();
  readonly #maps: ReadonlyMap<TableName, unknown> = new Map(
    tableNames.map((table) => [table, new OrderedMap<unknown>()]),
  );

  /** Derived anew for each use, so it cannot be stale. */
  get identities(): Identities {
    return new Identities(this);
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    return this.#rowsOf(table).get(key);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    return this.#rowsOf(table).range(range);
  }

  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#rowsOf(table).set(key, record);
  }

  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    assert(
      this.get(table, key) === undefined,
      `${JSON.stringify(key)} is inserted into ${table}, which has it`,
    );
    this.put(table, key, record);
  }

  delete(table: TableName, key: string): void {
    this.#rowsOf(table).delete(key);
  }

  /** How many rows a table has. */
  size(table: TableName): number {
    return this.#rowsOf(table).size;
  }

  /** An independent copy. */
  copy(): MemoryTables {
    const copy = new MemoryTables();
    for (const table of tableNames)
      for (const [key, record] of this.range(table, {})) copy.put(table, key, record);
    return copy;
  }

  #rowsOf<Name extends TableName>(table: Name): OrderedMap<Tables[Name]> {
    // Only `put` fills a table's map, with that table's records. TypeScript cannot track that here.
    return this.#maps.get(table) as OrderedMap<Tables[Name]>;
  }
}

/** Applies writes in order. */
export function writeAll(tables: TableWriter, writes: readonly TableWrite[]): void {
  for (const write of writes) {
    if (write.record === undefined) tables.delete(write.table, write.key);
    else tables.put(write.table, write.key, write.record);
  }
}
