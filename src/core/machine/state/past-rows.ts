/**
 * Copy-on-write views, which let a watch snapshot read locks and leases as of one moment while
 * apply continues. Config has a history, but locks and leases do not, so while a view is open the
 * first write to a row saves the old row. The cost grows with the changes, not with the size of the
 * state. Past a limit the oldest view is abandoned: apply never waits for one.
 */
import { assert, at } from "../../base/assert.ts";
import { OrderedMap } from "./ordered-map.ts";
import { scan } from "./scans.ts";
import {
  compareKeys,
  type KeyRange,
  type TableName,
  type TableReader,
  type Tables,
} from "./tables.ts";

/** The tables that a view shows. */
type ViewedName = "leases" | "holdings" | "locks" | "waiters";
const viewedNames: ReadonlySet<TableName> = new Set([
  "leases",
  "holdings",
  "locks",
  "waiters",
] satisfies readonly ViewedName[]);

/**
 * A row as seen by all views numbered up to `until`. `record` is undefined if the row did not
 * exist.
 */
type Past = { readonly until: number; readonly record: unknown };
type Saved = { readonly until: number; readonly table: ViewedName; readonly key: string };

/** Saved rows that are read at a time. */
const pageRows = 64;

/** Locks and leases as they were when the view was opened. */
export interface PastView extends TableReader {
  /** The view was abandoned and must not be read. */
  readonly lost: boolean;
  /** The opener must call it once, even if the view is lost. */
  close(): void;
}

/** The old versions of rows that open views need. */
export class PastRows {
  readonly #current: TableReader;
  readonly #rowsMax: number;
  /** In the order of their numbers. */
  readonly #views = new Set<View>();
  /** The number of the newest view. Views without a write between them share one. */
  #newest = 0;
  #writtenSince = false;
  #rows = emptyRows();
  /** Saved rows in the order of `until`. Those before `#savedFrom` are already dropped. */
  #saved: Saved[] = [];
  #savedFrom = 0;

  /** `current` receives the writes. About `rowsMax` rows are saved at most. */
  constructor(current: TableReader, rowsMax: number) {
    this.#current = current;
    this.#rowsMax = rowsMax;
  }

  get count(): number {
    return this.#saved.length - this.#savedFrom;
  }

  open(): PastView {
    if (this.#writtenSince) this.#newest++;
    this.#writtenSince = false;
    const view = new View(this, this.#current, this.#newest);
    this.#views.add(view);
    return view;
  }

  /** Call it before a row is written. */
  beforeWrite(table: TableName, key: string): void {
    if (this.#views.size === 0 || !isViewed(table)) return;
    this.#writtenSince = true;
    const versions = this.#rows[table].get(key);
    if (versions !== undefined && at(versions, versions.length - 1).until === this.#newest) return;
    const past: Past = { until: this.#newest, record: this.#current.get(table, key) };
    if (versions === undefined) this.#rows[table].set(key, [past]);
    else versions.push(past);
    this.#saved.push({ until: this.#newest, table, key });
    while (this.count > this.#rowsMax) this.#giveUpOldest();
  }

  /** Abandons all views, because the state has been replaced. */
  reset(): void {
    for (const view of this.#views) view.lost = true;
    this.#views.clear();
    this.#dropUnneeded();
  }

  close(view: View): void {
    if (this.#views.delete(view)) this.#dropUnneeded();
  }

  /** The row as the view sees it, or undefined if it has not changed since. */
  pastOf(table: ViewedName, key: string, view: number): Past | undefined {
    return pastFor(this.#rows[table].get(key), view);
  }

  /**
   * The rows of a range that have changed since the view was opened, in order and as the view sees
   * them.
   */
  *pastRange(
    table: ViewedName,
    range: KeyRange,
    view: number,
  ): Generator<readonly [key: string, record: unknown], void> {
    let from = range.from;
    for (;;) {
      const rows = this.#rows[table].range({
        ...range,
        ...(from === undefined ? {} : { from }),
        limit: pageRows,
      });
      for (const [key, versions] of rows) {
        const past = pastFor(versions, view);
        if (past !== undefined) yield [key, past.record];
      }
      const last = rows.at(-1);
      if (last === undefined || rows.length < pageRows) return;
      from = `${last[0]}\u0000`;
    }
  }

  #giveUpOldest(): void {
    const [oldest] = this.#views;
    assert(oldest !== undefined, "rows are kept for no view");
    const { number } = oldest;
    for (const view of this.#views) {
      if (view.number !== number) break;
      view.lost = true;
      this.#views.delete(view);
    }
    this.#dropUnneeded();
  }

  #dropUnneeded(): void {
    const [oldest] = this.#views;
    if (oldest === undefined) {
      this.#rows = emptyRows();
      this.#saved = [];
      this.#savedFrom = 0;
      return;
    }
    for (
      let saved = this.#saved[this.#savedFrom];
      saved !== undefined;
      saved = this.#saved[this.#savedFrom]
    ) {
      if (saved.until >= oldest.number) break;
      this.#savedFrom++;
      const versions = this.#rows[saved.table].get(saved.key);
      // Versions of a row are dropped in the order in which they were saved.
      versions?.shift();
      if (versions?.length === 0) this.#rows[saved.table].delete(saved.key);
    }
    if (this.#savedFrom * 2 <= this.#saved.length) return;
    this.#saved = this.#saved.slice(this.#savedFrom);
    this.#savedFrom = 0;
  }
}

class View implements PastView {
  readonly number: number;
  lost = false;
  readonly #rows: PastRows;
  readonly #current: TableReader;

  constructor(rows: PastRows, current: TableReader, number: number) {
    this.#rows = rows;
    this.#current = current;
    this.number = number;
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    const past = this.#rows.pastOf(this.#viewed(table), key, this.number);
    // The saved record was read from this same table.
    return past === undefined
      ? this.#current.get(table, key)
      : (past.record as Tables[Name] | undefined);
  }

  *range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    assert(range.reverse !== true, "a view is read upwards");
    const limit = range.limit ?? Number.POSITIVE_INFINITY;
    let count = 0;
    for (const row of this.#rowsOf(table, range)) {
      if (count++ >= limit) return;
      yield row;
    }
  }

  close(): void {
    this.#rows.close(this);
  }

  /** Unchanged rows merged with the old versions of changed ones. */
  *#rowsOf<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Generator<readonly [key: string, record: Tables[Name]], void> {
    const past = this.#rows.pastRange(
      this.#viewed(table),
      { ...range, limit: pageRows },
      this.number,
    );
    let kept = past.next();
    for (const row of scan(this.#current, table, range.from ?? "")) {
      if (range.below !== undefined && compareKeys(row[0], range.below) >= 0) break;
      let isPast = false;
      for (; kept.done !== true && compareKeys(kept.value[0], row[0]) <= 0; kept = past.next()) {
        isPast = kept.value[0] === row[0];
        if (kept.value[1] !== undefined) yield kept.value as readonly [string, Tables[Name]];
      }
      if (!isPast) yield row;
    }
    for (; kept.done !== true; kept = past.next()) {
      if (kept.value[1] !== undefined) yield kept.value as readonly [string, Tables[Name]];
    }
  }

  #viewed(table: TableName): ViewedName {
    assert(!this.lost, "a view that was given up is read");
    assert(isViewed(table), `a view does not show ${table}`);
    return table;
  }
}

function pastFor(versions: readonly Past[] | undefined, view: number): Past | undefined {
  return versions?.find((past) => past.until >= view);
}

function isViewed(table: TableName): table is ViewedName {
  return viewedNames.has(table);
}

function emptyRows(): { readonly [Name in ViewedName]: OrderedMap<Past[]> } {
  return {
    leases: new OrderedMap(),
    holdings: new OrderedMap(),
    locks: new OrderedMap(),
    waiters: new OrderedMap(),
  };
}
