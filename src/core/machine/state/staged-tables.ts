/**
 * A write buffer in front of the tables on disk, like the two memtables of an LSM tree. It holds the
 * rows that apply has written and that no checkpoint has stored yet. A read takes a key from the
 * first of these layers that has it:
 *
 * 1. `young`: recently inserted rows, in no order. No later layer has a row under their keys.
 * 2. `accumulating`: the other writes since the last checkpoint began.
 * 3. `inFlight`: the writes that the running checkpoint is storing.
 * 4. `base`: the tables on disk, behind a cache.
 *
 * A deletion is a tombstone, which hides the key in the later layers. Range reads skip runs of
 * tombstones (`gaps.ts`), so their cost does not depend on how many rows were deleted.
 *
 * Most holds end within milliseconds. Their rows are deleted while they are young, which leaves no
 * trace in the order or the gaps. A range read or a checkpoint first moves the young rows to
 * `accumulating`.
 */
import { assert } from "../../base/assert.ts";
import { valueBytesOf } from "../types.ts";
import { CachedTables } from "./cached-tables.ts";
import { Gaps } from "./gaps.ts";
import { Identities } from "./identities.ts";
import { keyAfter } from "./keys.ts";
import { OrderedMap } from "./ordered-map.ts";
import { PastRows, type PastView } from "./past-rows.ts";
import { RequestIds } from "./request-ids.ts";
import {
  compareKeys,
  type KeyRange,
  type TableName,
  type TableReader,
  type Tables,
  type TableWrite,
  type TableWriter,
  tableNames,
} from "./tables.ts";
import { YoungRows } from "./young-rows.ts";

/** The last write of a key in one layer. Without a `record`, it is a tombstone. */
type StagedRow<Name extends TableName> = {
  readonly key: string;
  record: Tables[Name] | undefined;
  /** The key did not exist when this layer began, so deleting it needs no tombstone. */
  readonly isNew: boolean;
};
/**
 * The limit on the replaced rows that `openView` keeps. That many take about 20 MB, and let a view
 * stay open for some seconds at 5,000 changes of locks and leases a second.
 */
export const pastRowsMaxDefault = 50_000;
/**
 * Leases and deadlines are small and change next to each other, so a checkpoint writes many of them
 * for the cost of one other row.
 */
const leaseRowWeight = 1 / 4;
type YoungLayer = { readonly [Name in TableName]: YoungRows<Tables[Name]> };
type Layer = { readonly [Name in TableName]: OrderedMap<StagedRow<Name>> };
type Row<Name extends TableName> = readonly [key: string, record: Tables[Name]];
/** A part of a range between two gaps, and the rows that were staged in it when the read began. */
type Part<Name extends TableName> = {
  readonly range: KeyRange;
  readonly staged: readonly Row<Name>[];
};

/**
 * A checkpoint calls `freeze`, writes the returned rows to the base, and then calls `settle`. After
 * any other change of the base, such as the installation of a snapshot, call `reset`.
 */
export class StagedTables implements TableWriter {
  readonly requestIds: RequestIds;
  readonly identities: Identities = new Identities(this);
  readonly #base: CachedTables;
  #young = noYoungRows();
  #accumulating: Layer = emptyLayer();
  #accumulatedRows = 0;
  #accumulatedBytes = 0;
  #accumulatedWrites = 0;
  #inFlight: Layer | undefined = undefined;
  #gaps = this.#noGaps();
  readonly #past: PastRows;

  constructor(base: TableReader, { pastRowsMax = pastRowsMaxDefault, hashSeed = 0 } = {}) {
    this.requestIds = new RequestIds(hashSeed);
    this.#base = new CachedTables(base);
    this.#past = new PastRows(this, pastRowsMax);
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    const young = this.#young[table].find(key);
    if (young !== undefined) return young.record;
    const row = this.#accumulating[table].get(key) ?? this.#inFlight?.[table].get(key);
    return row === undefined ? this.#base.get(table, key) : row.record;
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    this.#moveYoung(table);
    const parts: Part<Name>[] = [];
    let rowsLeft = range.limit ?? Number.POSITIVE_INFINITY;
    for (const part of this.#gaps[table].partsOf(range)) {
      const staged = this.#stagedRows(table, part, rowsLeft);
      rowsLeft -= staged.length;
      const last = rowsLeft === 0 ? staged.at(-1) : undefined;
      parts.push({ range: last === undefined ? part : upTo(part, last[0]), staged });
      if (rowsLeft <= 0) break;
    }
    return parts.length === 1 && parts[0]?.staged.length === 0
      ? this.#base.range(table, parts[0].range)
      : this.#rowsIn(table, parts, range.limit);
  }

  /**
   * Locks and leases as they are now, unaffected by later writes. The caller must close the view.
   */
  openView(): PastView {
    return this.#past.open();
  }

  /** The number of replaced rows that open views still need. */
  get keptRows(): number {
    return this.#past.count;
  }

  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#write(table, key, record, false);
  }

  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#write(table, key, record, true);
  }

  delete(table: TableName, key: string): void {
    this.#write(table, key, undefined, false);
  }

  /** Whether `freeze` would return any writes. */
  get dirty(): boolean {
    return this.#accumulatedRows > 0;
  }

  /**
   * The rows that `freeze` would return, with each lease or deadline weighted by `leaseRowWeight`. A
   * young row and the tombstone under it count as two.
   */
  get accumulatedRows(): number {
    return this.#accumulatedRows;
  }

  /** How many of those rows are leases and deadlines, which every renewal rewrites. */
  get leaseRows(): number {
    const [young, older] = [this.#young, this.#accumulating];
    return young.leases.size + young.deadlines.size + older.leases.size + older.deadlines.size;
  }

  /** Puts and deletions since the last `freeze`. A restart would have to repeat them. */
  get accumulatedWrites(): number {
    return this.#accumulatedWrites;
  }

  /**
   * Bytes of the config values that were put since the last `freeze`, also of those that were
   * replaced since.
   */
  get accumulatedBytes(): number {
    return this.#accumulatedBytes;
  }

  /** Whether a frozen layer is being written. */
  get writing(): boolean {
    return this.#inFlight !== undefined;
  }

  /**
   * Freezes the accumulating layer and returns the last write of each key. Only one layer may be
   * frozen at a time.
   */
  freeze(): readonly TableWrite[] {
    assert(this.#inFlight === undefined, "frozen while a layer is in flight");
    for (const table of tableNames) this.#moveYoung(table);
    const layer = this.#accumulating;
    this.#inFlight = layer;
    this.#beginLayer();
    const writes: TableWrite[] = [];
    for (const table of tableNames)
      for (const { key, record } of layer[table].values())
        writes.push({ table, key, record } as TableWrite);
    return writes;
  }

  /** Drops the frozen layer. Call it once the base has its rows. */
  settle(): void {
    const layer = this.#inFlight;
    assert(layer !== undefined, "settled without a layer in flight");
    this.#inFlight = undefined;
    for (const table of tableNames) {
      this.#base.written(table, layer[table].values());
      const staged = this.#accumulating[table];
      this.#gaps[table].keepOnly((gap) => staged.range({ ...gap, limit: 1 }).length > 0);
    }
  }

  /**
   * Drops all staged writes: the base was replaced by another state, to which they do not belong.
   */
  reset(): void {
    this.#young = noYoungRows();
    this.#beginLayer();
    this.#inFlight = undefined;
    this.#gaps = this.#noGaps();
    this.#base.forget();
    this.#past.reset();
    this.requestIds.forget();
    this.identities.forget();
  }

  #noGaps(): Readonly<Record<TableName, Gaps>> {
    const gapsOf = (table: TableName) => new Gaps((from) => this.#firstKey(table, from));
    const entries = tableNames.map((table) => [table, gapsOf(table)]);
    return Object.fromEntries(entries) as Record<TableName, Gaps>;
  }

  /** The first key of any ordered layer, whether or not its row is deleted. */
  #firstKey(table: TableName, from: string): string | undefined {
    const staged = smallerKey(
      this.#accumulating[table].firstKey(from),
      this.#inFlight?.[table].firstKey(from),
    );
    return smallerKey(staged, this.#base.firstKey(table, from));
  }

  #beginLayer(): void {
    this.#accumulating = emptyLayer();
    this.#accumulatedRows = 0;
    this.#accumulatedBytes = 0;
    this.#accumulatedWrites = 0;
  }

  #write<Name extends TableName>(
    table: Name,
    key: string,
    record: Tables[Name] | undefined,
    isNew: boolean,
  ): void {
    this.#past.beforeWrite(table, key);
    this.identities.written(table, key, record);
    this.#accumulatedWrites += 1;
    // Other records have no part that could be large.
    if (record !== undefined && (table === "config" || table === "history"))
      this.#accumulatedBytes += valueBytesOf(record as Tables["config"]);

    const young: YoungRows<Tables[Name]> = this.#young[table];
    const row = young.find(key);
    if (row === undefined) {
      if (record !== undefined && isNew && young.add(key, record))
        this.#accumulatedRows += weightOf(table);
      else this.#accumulate(table, key, record, isNew);
    } else if (record === undefined) {
      young.remove(row);
      this.#accumulatedRows -= weightOf(table);
    } else row.record = record;
  }

  #moveYoung<Name extends TableName>(table: Name): void {
    const young: YoungRows<Tables[Name]> = this.#young[table];
    if (young.size === 0) return;
    this.#accumulatedRows -= young.size * weightOf(table);
    for (const { key, record } of young.take()) this.#accumulate(table, key, record, true);
  }

  #accumulate<Name extends TableName>(
    table: Name,
    key: string,
    record: Tables[Name] | undefined,
    isNew: boolean,
  ): void {
    const rows = this.#accumulating[table];
    const before = rows.get(key);
    const mayBeInGap = before?.record === undefined;
    const weight = weightOf(table);
    if (before === undefined) {
      rows.set(key, { key, record, isNew });
      this.#accumulatedRows += weight;
    } else if (before.isNew && record === undefined) {
      rows.delete(key);
      this.#accumulatedRows -= weight;
    } else {
      // Only the key's first write in this layer knows whether the key existed before.
      before.record = record;
    }
    if (record === undefined) {
      const hidesRow = before?.isNew !== true || this.#inFlight?.[table].get(key) !== undefined;
      this.#gaps[table].deleted(key, { hidesRow });
    } else if (mayBeInGap) this.#gaps[table].inserted(key);
  }

  /** The first staged rows of a range that has no gap, in its direction, both layers merged. */
  #stagedRows<Name extends TableName>(
    table: Name,
    part: KeyRange,
    limit: number,
  ): readonly Row<Name>[] {
    const range = { ...part, limit };
    const newer = rowsOf(this.#accumulating[table], range);
    const older = rowsOf(this.#inFlight?.[table], range);
    // No tombstone remains: a key that is deleted in `older` lies in a gap, unless `newer` has put it.
    return (older.length === 0 ? newer : [...mergeRows(newer, older, range)]) as Row<Name>[];
  }

  /** Reads the base only as far as the caller iterates. */
  *#rowsIn<Name extends TableName>(
    table: Name,
    parts: readonly Part<Name>[],
    rowsMax = Number.POSITIVE_INFINITY,
  ): Iterable<Row<Name>> {
    let limit = rowsMax;
    for (const part of parts) {
      if (limit === 0) return;
      const range = limit === Number.POSITIVE_INFINITY ? part.range : { ...part.range, limit };
      for (const row of mergeRows(part.staged, this.#base.range(table, range), range)) {
        yield row;
        limit -= 1;
      }
    }
  }
}

function weightOf(table: TableName): number {
  return table === "leases" || table === "deadlines" ? leaseRowWeight : 1;
}

function smallerKey(a: string | undefined, b: string | undefined): string | undefined {
  return a === undefined || (b !== undefined && compareKeys(b, a) < 0) ? b : a;
}

/** Ends a range at `key`, so that the row after it, which may be large, is not read. */
function upTo(range: KeyRange, key: string): KeyRange {
  return { ...range, ...(range.reverse === true ? { from: key } : { below: keyAfter(key) }) };
}

function rowsOf<Name extends TableName>(
  layer: OrderedMap<StagedRow<Name>> | undefined,
  range: KeyRange,
): readonly (readonly [key: string, record: Tables[Name] | undefined])[] {
  if (layer === undefined || layer.size === 0) return [];
  return layer.range(range).map(([key, { record }]) => [key, record]);
}

/** Merges two sorted series of rows, up to the limit of the range. For equal keys, `newer` wins. */
function* mergeRows<Entry extends readonly [key: string, record: unknown]>(
  newer: readonly Entry[],
  older: Iterable<Entry>,
  range: KeyRange,
): Iterable<Entry> {
  let rowsLeft = range.limit ?? Number.POSITIVE_INFINITY;
  let i = 0;
  for (const old of older) {
    let row = newer[i];
    for (; row !== undefined && precedes(row[0], old[0], range); row = newer[++i]) {
      yield row;
      if (--rowsLeft === 0) return;
    }
    if (row?.[0] === old[0]) i += 1;
    yield row?.[0] === old[0] ? row : old;
    if (--rowsLeft === 0) return;
  }
  yield* newer.slice(i, i + rowsLeft);
}

/** Whether key `a` comes before key `b` in the direction of the range. */
function precedes(a: string, b: string, range: KeyRange): boolean {
  const order = compareKeys(a, b);
  return range.reverse === true ? order > 0 : order < 0;
}

function noYoungRows(): YoungLayer {
  return Object.fromEntries(tableNames.map((table) => [table, new YoungRows()])) as YoungLayer;
}

function emptyLayer(): Layer {
  return Object.fromEntries(tableNames.map((table) => [table, new OrderedMap()])) as Layer;
}
