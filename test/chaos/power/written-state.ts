/**
 * Describes a storage's expected and actual state as one line of text. The content of each entry
 * and row is derived from its number, so that corruption is detectable.
 */
import { isDeepStrictEqual } from "node:util";
import { assert } from "../../../src/core/base/assert.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { TableWrite } from "../../../src/core/machine/state/tables.ts";
import { type Entry, type HardState, toLogIndex, toTerm } from "../../../src/core/raft/types.ts";
import type { LogWrite } from "../../../src/core/replica/ports.ts";
import type { LmdbStorage } from "../../../src/node/storage/lmdb-storage.ts";
import { appliedAt, baseAt, command } from "../../contracts/entries.ts";

/** The vote, and the terms of the entries after `base`. */
export type LogState = {
  readonly hardState: HardState;
  readonly base: readonly [index: number, term: number];
  readonly terms: readonly number[];
};

/**
 * The entry for this index and term. Some span several disk pages, and a few overflow a segment.
 */
export function entryOf(index: number, term: number): Entry {
  const number = index * 31 + term;
  return command(index, term, number % 23 === 0 ? 60_000 : (number * 97) % 3000);
}

/** What the log holds. Throws when an entry is not the one that was written. */
export function logStateOf({ log, hardState }: Pick<LmdbStorage, "log" | "hardState">): LogState {
  const { lastIncludedIndex, lastIncludedTerm } = log.base;
  const range = {
    from: toLogIndex(lastIncludedIndex + 1),
    to: log.lastIndex,
    bytesMax: Number.MAX_SAFE_INTEGER,
  };
  const entries = log.lastIndex === lastIncludedIndex ? [] : log.entries(range);
  assert(
    entries.length === log.lastIndex - lastIncludedIndex,
    `${entries.length} entries after ${lastIncludedIndex}, up to ${log.lastIndex}`,
  );
  for (const entry of entries) {
    const { index, term } = entry;
    assert(
      isDeepStrictEqual(entry, entryOf(index, term)),
      `entry ${index} of term ${term} has another content`,
    );
    assert(
      log.term(index) === term,
      `entry ${index} is of term ${term}, and the log says ${log.term(index)}`,
    );
  }
  return {
    hardState,
    base: [lastIncludedIndex, lastIncludedTerm],
    terms: entries.map(({ term }) => term),
  };
}

/** What the log must hold after `write`. */
export function logStateAfter(before: LogState, write: LogWrite): LogState {
  const [base] = before.base;
  const first = write.entries[0]?.index ?? base + before.terms.length + 1;
  const terms = [
    ...before.terms.slice(0, first - base - 1),
    ...write.entries.map(({ term }) => term),
  ];
  const hardState = write.hardState ?? before.hardState;
  if (write.compactTo === undefined) return { hardState, base: before.base, terms };
  const { lastIncludedIndex: index, lastIncludedTerm: term } = write.compactTo;
  return { hardState, base: [index, term], terms: terms.slice(index - base) };
}

/** The last applied entry, and the number of the transaction that last wrote each row. */
export type TablesState = {
  readonly applied: readonly [index: number, term: number];
  readonly rows: Readonly<Record<string, number>>;
};

/** The rows that transaction `number` writes. Either all or none must survive. */
export function rowsOf(number: number): readonly TableWrite[] {
  return [number % 7, 7 + (number % 11), 18 + (number % 13)].map((row) => ({
    table: "requestOrder",
    key: `row${String(row).padStart(2, "0")}`,
    record: recordOf(number),
  }));
}

function recordOf(number: number): string {
  return `${number} ${"x".repeat((number * 89) % 6000)}`;
}

/** What the tables hold. Throws when a row is not one that was written. */
export function tablesStateOf({ tables }: Pick<LmdbStorage, "tables">): TablesState {
  const { appliedIndex, appliedTerm } = readMeta(tables);
  const rows: Record<string, number> = {};
  for (const [key, record] of tables.range("requestOrder", {})) {
    const number = Number.parseInt(String(record), 10);
    assert(record === recordOf(number), `row ${key} of transaction ${number} has another content`);
    rows[key] = number;
  }
  return { applied: [appliedIndex, appliedTerm], rows };
}

/**
 * Transaction `number`, which marks entries up to `applied` as applied, and the resulting state.
 */
export function tablesWrite(
  before: TablesState,
  number: number,
  applied: readonly [index: number, term: number],
) {
  const writes: readonly TableWrite[] = [appliedAt(baseAt(...applied)), ...rowsOf(number)];
  const rows = {
    ...before.rows,
    ...Object.fromEntries(rowsOf(number).map(({ key }) => [key, number])),
  };
  const after: TablesState = {
    applied,
    rows: Object.fromEntries(Object.entries(rows).sort(([a], [b]) => (a < b ? -1 : 1))),
  };
  return { writes, after };
}

/** The vote of a new term. */
export function nextVote({ currentTerm }: HardState, votedFor: HardState["votedFor"]): HardState {
  return { currentTerm: toTerm(currentTerm + 1), votedFor, lostLog: null };
}
