/**
 * Tables on which a command can be tried and undone: writes stay in a layer over unchanged rows.
 */

import { Identities } from "../../../../../src/core/machine/state/identities.ts";
import {
  compareKeys,
  type KeyRange,
  type TableName,
  type TableReader,
  type Tables,
  type TableWriter,
} from "../../../../../src/core/machine/state/tables.ts";
import type { MemoryTables } from "../../../../contracts/memory-tables.ts";

/** Rows of `base`, but for what was written since the last `reset`. */
export class LayeredTables implements TableWriter {
  readonly requestIds: TableWriter["requestIds"];
  readonly #base: TableReader;
  readonly #written = new Map<TableName, Map<string, unknown>>();

  constructor(base: MemoryTables) {
    this.#base = base;
    this.requestIds = base.requestIds;
  }

  /** Takes back every write. Commands under a request id would leave traces: try none. */
  reset(): void {
    this.#written.clear();
  }

  /** The keys that were put or deleted since the last `reset`. */
  writtenIn(table: TableName): readonly string[] {
    return [...(this.#written.get(table)?.keys() ?? [])];
  }

  /** Derived anew for each use, so it cannot be stale. */
  get identities(): Identities {
    return new Identities(this);
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    const written = this.#written.get(table);
    return written?.has(key) === true
      ? (written.get(key) as Tables[Name] | undefined)
      : this.#base.get(table, key);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    const written = this.#written.get(table);
    if (written === undefined) return this.#base.range(table, range);
    const { from = "", below, reverse = false, limit = Number.POSITIVE_INFINITY } = range;
    const rows = new Map<string, unknown>(this.#base.range(table, {}));
    for (const [key, record] of written) rows.set(key, record);
    const inside = [...rows]
      .filter(([key, record]) => record !== undefined && compareKeys(key, from) >= 0)
      .filter(([key]) => below === undefined || compareKeys(key, below) < 0)
      .sort(([a], [b]) => (reverse ? compareKeys(b, a) : compareKeys(a, b)));
    return inside.slice(0, limit) as [string, Tables[Name]][];
  }

  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#write(table, key, record);
  }

  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#write(table, key, record);
  }

  delete(table: TableName, key: string): void {
    this.#write(table, key, undefined);
  }

  #write(table: TableName, key: string, record: unknown): void {
    const written = this.#written.get(table) ?? new Map<string, unknown>();
    this.#written.set(table, written.set(key, record));
  }
}
