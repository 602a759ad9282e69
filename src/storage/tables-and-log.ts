/**
 * This file says whether the log goes on from the tables. They are written apart: the tables later, and LMDB may lose its newest transaction.
 * That does no harm while the log still has what follows.
 */
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { LogReader } from "../raft/types.ts";

/**
 * What is wrong with a state. `tablesBehind`: they lack entries that were cut. `logBehind`: it ends before what was applied, so it has lost
 * a write that was synced, and with it perhaps a vote.
 */
export type StateMismatch = { readonly kind: "tablesBehind" | "logBehind"; readonly why: string };

/** Undefined when the tables can be brought up to the end of the log. */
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
