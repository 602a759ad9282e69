// A full snapshot extends the JSON Lines of `GET /v1/snapshot` by the rows of every table, so a new
// table or field needs no code here. Keys, locks and leases keep their readable lines, which
// scripts rely on.
import { createHash } from "node:crypto";
import type { Protection } from "../../core/base/protections.ts";
import { allPermissions } from "../../core/machine/caller.ts";
import { viewLease, viewLock } from "../../core/machine/reads/views.ts";
import { keyAfter, parseLeaseKey } from "../../core/machine/state/keys.ts";
import { readMeta } from "../../core/machine/state/meta.ts";
import {
  type TableName,
  type TableReader,
  type Tables,
  type TableWrite,
  tableNames,
} from "../../core/machine/state/tables.ts";
import { rowBytes } from "../../core/machine/state/usage.ts";
import { requiredProtections } from "../../core/service/cluster/instances.ts";
import { endLine, headLine, keyShape, lineOf, pageLines } from "../../core/wire/snapshot-lines.ts";
import type { LmdbTables } from "../storage/lmdb-tables.ts";
import { encodeRow, tablesFormat } from "../storage/rows.ts";

/** The fields of a version that its readable line has. */
const readableFields: ReadonlySet<string> = new Set(
  "value contentType version createRevision modRevision leaseId author comment wallTimeMs metadata".split(
    " ",
  ),
);

/** Tables in a file also check that a copy reads exactly their rows. */
type CopiedTables = TableReader & Partial<Pick<LmdbTables, "checkOrder" | "checkCount">>;

/** Yields the text of a full snapshot of `tables`, which must not change, one page at a time. */
export function* writeSnapshot(
  tables: CopiedTables,
  node: {
    readonly clusterId: string;
    readonly nodeId: string;
    readonly protections?: readonly Protection[];
  },
): Generator<string, void> {
  const meta = readMeta(tables);
  const requires = requiredProtections(tables, node.protections ?? []);
  const head = headLine({ ...meta, ...node, requires }, meta.revision, {
    rowFormat: tablesFormat,
    logIndex: meta.appliedIndex,
  });
  const hash = createHash("sha256").update(head);
  let lines = 1;
  yield head;
  for (const page of pagesOf(tables)) {
    const texts = page.flatMap((row) => linesOf(tables, row));
    const text = texts.join("");
    hash.update(text);
    lines += texts.length;
    yield text;
  }
  yield endLine({ lines, sha256: hash.digest("hex") });
}

function linesOf(tables: TableReader, row: Row): readonly string[] {
  if (row.table === "config") {
    const isReadable = Object.keys(row.record).every((field) => readableFields.has(field));
    return [lineOf({ ...keyShape(row), ...(isReadable ? {} : { row: encoded(row) }) })];
  }
  return [
    ...readableLines(tables, row),
    lineOf({ kind: "row", table: row.table, key: row.key, row: encoded(row) }),
  ];
}

function readableLines(tables: TableReader, { table, key, record }: Row): readonly string[] {
  if (table !== "locks" && table !== "leases") return [];
  const { clusterTimeMs } = readMeta(tables);
  const moment = { appliedMs: clusterTimeMs, shownMs: clusterTimeMs };
  const lock =
    table === "locks" ? viewLock(tables, { name: key, record, queueLimit: 0 }, moment) : null;
  const leases =
    table === "leases"
      ? [
          viewLease(
            tables,
            { leaseId: parseLeaseKey(key), record, granted: allPermissions },
            moment,
          ),
        ]
      : [];
  return pageLines({ locks: lock === null ? [] : [lock], leases, config: [] });
}

function encoded({ table, record }: Row): string {
  return encodeRow(table, record).toBase64();
}

export type Row = {
  [Name in TableName]: {
    readonly table: Name;
    readonly key: string;
    readonly record: Tables[Name];
  };
}[TableName];

/**
 * A page ends with the row that takes it past one of these. It takes a few milliseconds to
 * serialize.
 */
const pageRowsMax = 256;
const pageBytesMax = 128 * 1024;

/**
 * All rows of a state that does not change, the counters first. No range is open between two pages.
 */
export function* pagesOf(tables: CopiedTables): Generator<readonly Row[], void> {
  // The storage derives `requestOrder` from `requests`.
  for (const table of tableNames.filter((name) => name !== "requestOrder")) {
    let [lastKey, rows] = ["", 0];
    while (true) {
      const from = rows === 0 ? "" : keyAfter(lastKey);
      const page: Row[] = [];
      let bytes = 0;
      for (const [key, record] of tables.range(table, { from, limit: pageRowsMax })) {
        tables.checkOrder?.(table, lastKey, key);
        page.push({ table, key, record } as Row);
        lastKey = key;
        bytes += rowBytes(table, key, record);
        if (bytes >= pageBytesMax) break;
      }
      if (page.length === 0) break;
      rows += page.length;
      yield page;
    }
    tables.checkCount?.(table, rows);
  }
}

/** What the rows count toward the quota. */
export function bytesOf(rows: readonly TableWrite[]): number {
  return rows.reduce(
    (sum, { table, key, record }) =>
      sum + (record === undefined ? 0 : rowBytes(table, key, record)),
    0,
  );
}
