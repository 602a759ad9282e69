// Caches decoded records of the tables on disk. Apply reads the current record of nearly every key
// that it writes, clients read what was written last, and an idle node reads its counters and
// members in each tick. The cache is limited by size, in two generations.
import { detached } from "../text.ts";
import { memoryBytesOf } from "../types.ts";
import { keyAfter } from "./keys.ts";
import {
  compareKeys,
  type KeyRange,
  type TableName,
  type TableReader,
  type Tables,
} from "./tables.ts";

/** The approximate bytes of records in each of the two generations. */
const generationBytesMax = 16 * 1024 * 1024;
/** The memory of a record beside its key, value and comment, and of each holder of a lock. */
const recordBytes = 256;

/** Tables whose rows are read again by their key. */
const cachedNames = [
  "meta",
  "config",
  "versions",
  "summary",
  "leases",
  "locks",
  "members",
  "nodes",
  "roles",
  "principals",
  "tokens",
] as const satisfies readonly TableName[];
type CachedName = (typeof cachedNames)[number];

/** `null` says that there is no such row. */
type Generation = { readonly [Name in CachedName]: Map<string, Tables[Name] | null> };

/** The first keys on disk at or after `from`. With `isAll`, there are no further ones. */
type Seek = { readonly from: string; readonly keys: readonly string[]; readonly isAll: boolean };
const keysPerSeekMax = 32;
/** Deadlines are added in one place for each TTL that is in use. */
const seeksPerTableMax = 4;

/** A caching reader. Every change of `base` must be reported to `written`. */
export class CachedTables implements TableReader {
  readonly #base: TableReader;
  #young = emptyGeneration();
  #youngBytes = 0;
  #old = emptyGeneration();
  /** Newest first. */
  readonly #seeks = new Map<TableName, readonly Seek[]>();

  constructor(base: TableReader) {
    this.#base = base;
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    if (!isCached(table)) return this.#base.get(table, key);
    const young = this.#young[table].get(key);
    if (young !== undefined) return asRead<Name>(young);
    const old = this.#old[table].get(key);
    const record = old === undefined ? (this.#base.get(table, key) ?? null) : old;
    this.#cache(table, detached(key), record);
    return asRead<Name>(record);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    return this.#base.range(table, range);
  }

  /**
   * The first key at or after `from`. The rows of short locks come and go between the same two rows
   * on disk, so one seek serves them all. A clean-up deletes rows in order, so a seek that continues
   * another reads twice as many keys.
   */
  firstKey(table: TableName, from: string): string | undefined {
    const seeks = this.#seeks.get(table) ?? [];
    const isAhead = (key: string): boolean => compareKeys(from, key) <= 0;
    let continued: Seek | undefined;
    for (const seek of seeks) {
      if (compareKeys(from, seek.from) < 0) continue;
      const last = seek.keys.at(-1) ?? "";
      if (seek.isAll || isAhead(last)) return seek.keys.find(isAhead);
      if (from === keyAfter(last)) continued = seek;
    }

    const limit = continued ? Math.min(2 * continued.keys.length, keysPerSeekMax) : 1;
    const rows = this.#base.range(table, { from, limit, isKeysOnly: true });
    const keys = Array.from(rows, ([key]) => key);
    const others = seeks.filter((seek) => seek !== continued).slice(0, seeksPerTableMax - 1);
    this.#seeks.set(table, [{ from, keys, isAll: keys.length < limit }, ...others]);
    return keys[0];
  }

  /** Reports rows that are now on disk. An undefined `record` is a deletion. */
  written(
    table: TableName,
    rows: Iterable<{ readonly key: string; readonly record: unknown }>,
  ): void {
    this.#seeks.delete(table);
    // Few chunks are ever read, and they would displace the current keys.
    if (table === "versions")
      for (const { key } of rows)
        for (const { versions } of [this.#young, this.#old]) versions.delete(key);
    else if (isCached(table))
      for (const { key, record } of rows) this.#cache(table, key, (record ?? null) as Cached);
  }

  /** Call it when another state has replaced the current one. */
  forget(): void {
    this.#seeks.clear();
    this.#young = emptyGeneration();
    this.#youngBytes = 0;
    this.#old = emptyGeneration();
  }

  #cache(table: CachedName, key: string, record: Cached): void {
    if (this.#youngBytes >= generationBytesMax) {
      this.#old = this.#young;
      this.#young = emptyGeneration();
      this.#youngBytes = 0;
    }
    const rows = this.#young[table] as Map<string, Cached>;
    const before = rows.get(key);
    rows.set(key, record);
    this.#youngBytes += bytesOf(record) + (before === undefined ? key.length : -bytesOf(before));
  }
}

function bytesOf(record: Cached): number {
  if (record === null) return recordBytes;
  if (record instanceof Uint8Array) return recordBytes + record.length;
  if ("value" in record) return recordBytes + memoryBytesOf(record);
  return "holders" in record ? recordBytes * (1 + record.holders.length) : recordBytes;
}

type Cached = Tables[CachedName] | null;

function isCached(table: TableName): table is CachedName {
  return (cachedNames as readonly TableName[]).includes(table);
}

/** A cached record as `get` returns it. */
function asRead<Name extends TableName>(record: Cached): Tables[Name] | undefined {
  return (record ?? undefined) as Tables[Name] | undefined;
}

function emptyGeneration(): Generation {
  return Object.fromEntries(cachedNames.map((table) => [table, new Map()])) as Generation;
}
