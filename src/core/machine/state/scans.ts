// Scans a table in pages, so that a long scan neither copies the whole table nor reads rows that
// are not needed.

import { assert } from "../../base/assert.ts";
import type { Scope } from "../caller.ts";
import { keyAfter, prefixEnd } from "./keys.ts";
import { compareKeys, seekKey, type TableName, type TableReader, type Tables } from "./tables.ts";

/** The first read is small, because most results are. */
const pageRowsMin = 32;
const pageRowsMax = 256;
/** Config rows hold values of up to 1 MiB, and a page may be read as a whole. */
const configPageRows = 16;

/**
 * Yields the rows from the key `from` on, up to `below` if there is one. The tables must not be
 * written during the scan.
 */
export function* scan<Name extends TableName>(
  tables: TableReader,
  table: Name,
  from: string,
  below?: string,
): Generator<readonly [key: string, record: Tables[Name]], void> {
  let next: string | undefined = from;
  const [least, most] =
    table === "config" ? [configPageRows, configPageRows] : [pageRowsMin, pageRowsMax];
  for (let limit = least; next !== undefined; limit = Math.min(2 * limit, most)) {
    let count = 0;
    let last: string = next;
    const page = below === undefined ? { from: next, limit } : { from: next, below, limit };
    for (const row of tables.range(table, page)) {
      yield row;
      last = row[0];
      count += 1;
    }
    next = count < limit ? undefined : keyAfter(last);
  }
}

/** Decoding a value of this size costs more than an extra seek. */
const largeValueBytesMin = 16 * 1024;

/**
 * Yields the same config rows as `scan`. It gets them by key for as long as their values are large,
 * because only such reads are cached. A delete reads each value several times: to size its part, to
 * weigh the command, and to apply it.
 */
export function* scanCached(
  tables: TableReader,
  from: string,
  below?: string,
): Generator<readonly [key: string, record: Tables["config"]], void> {
  let next = from;
  for (let isLarge = true; isLarge;) {
    const key = seekKey(tables, "config", { from: next, ...(below !== undefined && { below }) });
    if (key === undefined) return;
    const record = tables.get("config", key);
    assert(record !== undefined, "a listed config key has no row");
    yield [key, record];
    isLarge = record.value.byteLength >= largeValueBytesMin;
    next = keyAfter(key);
  }
  yield* scan(tables, "config", next, below);
}

/** The keys in `scopes` that follow `after`. The scopes are disjoint and in key order. */
export type Selection = { readonly scopes: readonly Scope[]; readonly after: string | null };

/** Yields the selected rows in key order. The tables must not be written during the scan. */
export function* scanSelected<Name extends TableName>(
  tables: TableReader,
  table: Name,
  selection: Selection,
): Generator<readonly [key: string, record: Tables[Name]], void> {
  const { scopes, after } = selection;
  for (const scope of scopes) {
    if ("exact" in scope) {
      const record = isPassed(scope.exact, after) ? undefined : tables.get(table, scope.exact);
      if (record !== undefined) yield [scope.exact, record];
    } else yield* scanPrefix(tables, table, { prefix: scope.prefix, after });
  }
}

/** Whether a scan that continues after `after` skips `key`. */
export function isPassed(key: string, after: string | null): boolean {
  return after !== null && compareKeys(key, after) <= 0;
}

function* scanPrefix<Name extends TableName>(
  tables: TableReader,
  table: Name,
  { prefix, after }: { readonly prefix: string; readonly after: string | null },
): Generator<readonly [key: string, record: Tables[Name]], void> {
  const from = after === null || compareKeys(after, prefix) < 0 ? prefix : keyAfter(after);
  yield* scan(tables, table, from, prefixEnd(prefix));
}
