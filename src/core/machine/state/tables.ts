/**
 * The state machine's view of a store: named tables of records under string keys, ordered by code
 * point (the byte order of their UTF-8). Reads are synchronous. `src/node/storage` implements it on
 * LMDB, and the tests in memory.
 */

import type { Chunk } from "../../bytes/chunks.ts";
import type { Membership } from "../../raft/types.ts";
import type { AuditRecord } from "../audit.ts";
import type { PrincipalRecord, RoleRecord, TokenRecord } from "../caller.ts";
import type { JobRecord } from "../jobs/types.ts";
import type {
  ConfigRecord,
  HoldingRecord,
  LeaseRecord,
  LockRecord,
  WaiterRecord,
} from "../types.ts";
import type { ChangeRequestRow } from "./change-request-rows.ts";
import type {
  HistoryRecord,
  Mark,
  MetaRecord,
  NodeRecord,
  PointInHistory,
  RequestRecord,
  ShareRecord,
} from "./records.ts";

/** Every table with the shape of its records. `keys.ts` composes their keys. */
export type Tables = {
  readonly meta: MetaRecord;
  readonly config: ConfigRecord;
  /** Ended versions that have a row of their own. */
  readonly history: HistoryRecord;
  /** The other ended versions, in the order in which they ended. */
  readonly versions: Chunk;
  /** An index of the kept rows of `history` that record a deletion, oldest first. */
  readonly deletions: true;
  /** One row, which says what changed when (`change-summary.ts`). */
  readonly summary: { readonly marks: readonly Mark[] };
  /** The last forgotten deletion, by prefix (`horizons.ts`). */
  readonly horizons: PointInHistory;
  /** The bytes of kept rows, by folder (`shares.ts`). */
  readonly shares: ShareRecord;
  /** The changes of each revision in the window. */
  readonly changes: Chunk;
  readonly leases: LeaseRecord;
  /** What is attached to a lease: holds, waits and config keys. */
  readonly holdings: HoldingRecord;
  readonly locks: LockRecord;
  readonly waiters: WaiterRecord;
  /** Scheduled jobs, by the name of their lock. */
  readonly jobs: JobRecord;
  /** The records of change requests (`change-request-records.ts`). */
  readonly reviews: ChangeRequestRow;
  /** The deadlines of leases, waits and lock-delays, in the order in which they fall due. */
  readonly deadlines: true;
  /** Remembered requests, in the order of their use. */
  readonly requests: Chunk;
  /** Only storage format 9 uses it (`format-9.ts`). */
  readonly requestOrder: string;
  readonly members: Membership;
  readonly nodes: NodeRecord;
  readonly roles: RoleRecord;
  readonly principals: PrincipalRecord;
  readonly tokens: TokenRecord;
  readonly audit: AuditRecord;
};
/** The name of a table; storage has one LMDB database for each. */
export type TableName = keyof Tables;

/** All tables, in the order in which snapshots carry them. */
export const tableNames = [
  "meta",
  "config",
  "history",
  "changes",
  "leases",
  "holdings",
  "locks",
  "waiters",
  "deadlines",
  "requests",
  "requestOrder",
  "members",
  "nodes",
  "roles",
  "principals",
  "tokens",
  "audit",
  "versions",
  "deletions",
  "summary",
  "horizons",
  "shares",
  "jobs",
  "reviews",
] as const satisfies readonly TableName[];

/** `from` and `below` bound the keys (included, excluded); both default to no bound. */
export type KeyRange = {
  readonly from?: string;
  readonly below?: string;
  readonly reverse?: boolean;
  /** How many rows at most; default all. */
  readonly limit?: number;
  /** The reader may leave the records out. It needs a small `limit`. */
  readonly isKeysOnly?: true;
};

/** A consistent state. A returned record must not be changed. */
export interface TableReader {
  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined;
  /**
   * Rows in key order, or against it when `reverse`. The iteration sees the state of the moment it
   * began.
   */
  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]>;
}

/** The first key of a range. It does not read the record, which may hold a large value. */
export function seekKey(
  tables: TableReader,
  table: TableName,
  range: KeyRange,
): string | undefined {
  const [row] = tables.range(table, { ...range, limit: 1, isKeysOnly: true });
  return row?.[0];
}

/** One write; `record` undefined deletes. */
export type TableWrite = {
  [Name in TableName]: {
    readonly table: Name;
    readonly key: string;
    readonly record: Tables[Name] | undefined;
  };
}[TableName];

/** Finds remembered requests by id. `request-ids.ts` implements it. */
export interface RequestIndex {
  find(tables: TableReader, id: string): RequestRecord | undefined;
  /**
   * Call it for each request that is appended to the table. All positions before `first` are
   * forgotten.
   */
  add(id: string, order: number, first: number): void;
  /** Call it when the table has changed in any other way than by `add` and removals. */
  forget(): void;
}

export type IdentityTable = "roles" | "principals" | "tokens";

/**
 * Finds roles, principals and tokens without a scan. `identities.ts` implements it. The order of a
 * list may differ between replicas, so no result may depend on it.
 */
export interface IdentityIndex {
  count(table: IdentityTable): number;
  /** The first principal in key order that has the role. */
  firstWithRole(role: string): string | undefined;
  /** As `get`, without reading the disk. */
  token(id: string): TokenRecord | undefined;
  tokensOf(principal: string): readonly string[];
  expiredTokens(wallTimeMs: number): readonly string[];
  /** The valid tokens of the principals with the role `admin`. */
  adminTokens(wallTimeMs: number): Iterable<{ readonly id: string; readonly principal: string }>;
}

/** A state under change: its reads see its writes. */
export interface TableWriter extends TableReader {
  readonly requestIds: RequestIndex;
  readonly identities: IdentityIndex;
  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void;
  /**
   * `put` for a key that has no row. If the row is deleted again soon, it never reaches the disk.
   */
  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void;
  delete(table: TableName, key: string): void;
}

/**
 * Orders two keys by code point: negative, 0 or positive. JavaScript's `<` orders by UTF-16 unit,
 * which differs.
 */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const unitA = a.charCodeAt(i);
    const unitB = b.charCodeAt(i);
    if (unitA !== unitB) return rank(unitA) - rank(unitB);
  }
  return a.length - b.length;
}

const surrogateOrAbove = /[\ud800-\uffff]/;

/**
 * Whether `<`, which is faster, orders `key` against any other key as `compareKeys` does. The two
 * orders differ only among UTF-16 units from U+D800 on.
 */
export function comparesByUnit(key: string): boolean {
  return !surrogateOrAbove.test(key);
}

/** Surrogates stand for code points above all other units, so they are ranked above them. */
function rank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}
