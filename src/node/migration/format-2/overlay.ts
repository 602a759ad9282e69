import { assert } from "../../../core/base/assert.ts";
import { compareKeys } from "../../../core/machine/state/tables.ts";
import { type RowChange, type RowReader, type Rows, type Table, tables } from "./types.ts";

/**
 * Keeps writes in memory over the stored rows, so that replaying the log never changes the old
 * files.
 */
export class Overlay implements RowReader {
  readonly #stored: RowReader;
  /** An undefined value hides a stored row. */
  readonly #written = byTable();
  /** The earlier value of each row that was written since `takeChanges`. */
  readonly #before = byTable();

  constructor(stored: RowReader) {
    this.#stored = stored;
  }

  get<Name extends Table>(table: Name, key: string): Rows[Name] | undefined {
    const written = this.#written[table];
    return written.has(key)
      ? (written.get(key) as Rows[Name] | undefined)
      : this.#stored.get(table, key);
  }

  /** As `get`, for a row that another row refers to. */
  must<Name extends Table>(table: Name, key: string): Rows[Name] {
    const row = this.get(table, key);
    assert(row !== undefined, `row ${JSON.stringify(key)} of table ${table} is missing`);
    return row;
  }

  keys(table: Table, range: { readonly from: string; readonly below: string }): readonly string[] {
    const written = this.#written[table];
    const keys = [...this.#stored.keys(table, range)].filter((key) => !written.has(key));
    for (const [key, row] of written) {
      if (
        row !== undefined &&
        compareKeys(key, range.from) >= 0 &&
        compareKeys(key, range.below) < 0
      )
        keys.push(key);
    }
    return keys.sort(compareKeys);
  }

  /** Writes a row, or deletes it when `row` is undefined. */
  set<Name extends Table>(table: Name, key: string, row: Rows[Name] | undefined): void {
    if (!this.#before[table].has(key)) this.#before[table].set(key, this.get(table, key));
    if (row === undefined && this.#stored.get(table, key) === undefined)
      this.#written[table].delete(key);
    else this.#written[table].set(key, row);
  }

  /** The net effect of the writes since the last call, in the order of `tables`. */
  takeChanges(): readonly RowChange[] {
    const changes: RowChange[] = [];
    for (const table of tables) {
      for (const [key, before] of this.#before[table]) {
        const after = this.get(table, key);
        if (before !== undefined || after !== undefined)
          changes.push({ table, key, before, after } as RowChange);
      }
      this.#before[table].clear();
    }
    return changes;
  }
}

function byTable(): Readonly<Record<Table, Map<string, unknown>>> {
  return Object.fromEntries(tables.map((table) => [table, new Map()])) as Record<
    Table,
    Map<string, unknown>
  >;
}
