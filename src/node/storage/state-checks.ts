/** Checks that this node may use an existing state, and that its log continues from its tables. */
import { existsSync } from "node:fs";
import { readMeta } from "../../core/machine/state/meta.ts";
import type { TableReader } from "../../core/machine/state/tables.ts";
import type { LogReader } from "../../core/raft/types.ts";
import { logDirectory, type StateDirectory } from "./directory.ts";
import { CorruptRecord, StorageError, singleNodeAdvice } from "./errors.ts";
import type { LmdbTables } from "./lmdb-tables.ts";
import { beyondRepair, type Owner } from "./node-records.ts";
import { encryptedFormatVersion, formatVersion, type Identity } from "./records.ts";

/** The advice for a format that this version neither reads nor migrates. */
const startAfresh = `and migrates format 2. Start the version of Keyhold that wrote it, or remove this node from its cluster, and add a node with a new id and an empty data directory. ${singleNodeAdvice}.`;

/**
 * Throws StorageError if a state has no log directory. Only the unreleased format 4 kept the log in
 * the tables' file.
 */
export function checkLayout(state: StateDirectory): void {
  if (existsSync(logDirectory(state))) return;
  throw new StorageError(
    "unknownFormat",
    `${state.path} has no log directory, so it is incomplete or has an unsupported format; this version reads format ${formatVersion} ${startAfresh}`,
  );
}

/** Throws StorageError unless the state is this node's own. */
export function checkIdentity(
  found: Identity,
  { directory, clusterId, nodeId, cipher }: Owner,
): void {
  const advice = "Check the configured data directory; never copy one between nodes.";
  const isEncrypted = found.formatVersion === encryptedFormatVersion;
  if (found.formatVersion !== formatVersion && !isEncrypted) {
    const message = `${directory} has format ${found.formatVersion}; this version reads format ${formatVersion} ${startAfresh}`;
    throw new StorageError("unknownFormat", message);
  }
  if (isEncrypted !== (cipher !== undefined)) {
    const why = isEncrypted
      ? "is encrypted, but its KEYS file is missing"
      : "is not encrypted, but has the KEYS file of another data directory";
    throw new StorageError(
      "wrongKey",
      `${directory} ${why}. Restore its original files, or replace this node with one that has a new id and an empty data directory. ${singleNodeAdvice}.`,
    );
  }
  if (found.clusterId !== clusterId) {
    const message = `${directory} belongs to cluster ${found.clusterId}, this node is configured for ${clusterId}. ${advice}`;
    throw new StorageError("foreignCluster", message);
  }
  if (found.nodeId !== nodeId) {
    throw new StorageError(
      "foreignNode",
      `${directory} belongs to node ${found.nodeId}, this is node ${nodeId}. ${advice}`,
    );
  }
}

/**
 * Throws CorruptRecord if the tables are damaged or lack compacted entries, and StorageError if the
 * log has lost a synced write.
 */
export function checkTables(
  owner: Owner,
  state: { readonly tables: LmdbTables; readonly log: LogReader },
): void {
  state.tables.checkAll();
  const mismatch = findMismatch(state);
  if (mismatch?.kind === "logBehind")
    throw beyondRepair(owner, new CorruptRecord("log", "end", mismatch.why));
  if (mismatch !== undefined) throw new CorruptRecord("tables", "appliedIndex", mismatch.why);
}

/**
 * `tablesBehind`: the tables lack entries that were compacted. `logBehind`: the log ends before the
 * applied index, so it has lost a synced write and perhaps a vote.
 */
export type StateMismatch = { readonly kind: "tablesBehind" | "logBehind"; readonly why: string };

/**
 * Returns undefined if replaying the log can bring the tables up to date. The tables are written
 * later than the log, and LMDB may lose its newest transaction. That is harmless as long as the log
 * still has the following entries.
 */
export function findMismatch({
  tables,
  log,
}: {
  readonly tables: TableReader;
  readonly log: LogReader;
}): StateMismatch | undefined {
  const { appliedIndex, appliedTerm } = readMeta(tables);
  if (appliedIndex > log.lastIndex) {
    return {
      kind: "logBehind",
      why: `it ends at ${log.lastIndex}, and entries up to ${appliedIndex} were applied`,
    };
  }
  if (log.term(appliedIndex) === appliedTerm) return undefined;
  const why = `they end with entry ${appliedIndex} of term ${appliedTerm}, and the log begins after ${log.base.lastIncludedIndex}`;
  return { kind: "tablesBehind", why };
}
