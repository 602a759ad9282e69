/**
 * Checks that the log continues from the tables. The tables are written later than the log, and LMDB may lose its newest
 * transaction. That is harmless as long as the log still has the following entries.
 */
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { LogReader } from "../raft/types.ts";

/**
 * `tablesBehind`: the tables lack entries that were compacted. `logBehind`: the log ends before the applied index, so it has lost
 * a synced write and perhaps a vote.
 */
export type StateMismatch = { readonly kind: "tablesBehind" | "logBehind"; readonly why: string };

/** Returns undefined if replaying the log can bring the tables up to date. */
export function findMismatch({
  tables,
  log,
}: {
  readonly tables: TableReader;
  readonly log: LogReader;
}): StateMismatch | undefined {
  const { appliedIndex, appliedTerm } = readMeta(tables);
  if (appliedIndex > log.lastIndex) {
    return { kind: "logBehind", why: `it ends at ${log.lastIndex}, and entries up to ${appliedIndex} were applied` };
  }
  if (log.term(appliedIndex) === appliedTerm) return undefined;
  const why = `they end with entry ${appliedIndex} of term ${appliedTerm}, and the log begins after ${log.base.lastIncludedIndex}`;
  return { kind: "tablesBehind", why };
}
