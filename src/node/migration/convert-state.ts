import { encodeTableWrites } from "../../core/codec/table-writes-codec.ts";
import { readMeta } from "../../core/machine/state/meta.ts";
import type { TableReader } from "../../core/machine/state/tables.ts";
import {
  type Entry,
  entryBytes,
  type Membership,
  type SnapshotMeta,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../core/raft/types.ts";
import { CorruptRecord, StorageError } from "../storage/errors.ts";
import { LmdbStorage } from "../storage/lmdb-storage.ts";
import type { LmdbStorageOptions } from "../storage/options.ts";
import { PreparedState } from "../storage/prepared-state.ts";
import { Converter } from "./converter.ts";
import type { Format2State } from "./format-2/files.ts";
import { applyFormat2, writeInitialRows } from "./format-2/machine.ts";
import { Overlay } from "./format-2/overlay.ts";
import { type LogEntry, type RowChange, tables } from "./format-2/types.ts";

const MIB = 1024 * 1024;
/** Bytes that are converted in memory between two writes to disk. */
const chunkBytes = 4 * MIB;
/** Leaves space in a peer frame of 16 MiB for the entries that are sent before it. */
const entryBytesMax = 14 * MIB;

/** An empty directory to fill, and how its node will open it. */
export type Target = Omit<LmdbStorageOptions, "onFatal" | "onEvent"> & {
  readonly storeId: string;
  /** The node's storage quota. */
  readonly stateBytesMax: number;
};

/**
 * Writes the old state into `target` in the current format, and opens the result once to verify it.
 *
 * Applied entries are committed, so they become the snapshot that the new log starts after. Whether
 * a later entry is committed is for Raft to find out: each keeps its index and term, and so can
 * still be committed or truncated.
 */
export async function convertState(source: Format2State, target: Target): Promise<void> {
  const rows = new Overlay(source);
  const state = await PreparedState.begin(target);
  const converter = new Converter(rows, state.tables);
  const base = appliedPosition(source, target.initialMembership);
  try {
    // Before the first entry a node writes its own initial state, the same one as a node that
    // joins.
    if (base.lastIncludedIndex > 0) await copyRows(source, converter, state);
    checkFits(state.tables, target);
    await state.finish(base, source.hardState);
  } finally {
    await state.close();
  }
  if (base.lastIncludedIndex === 0)
    writeInitialRows(rows, target.storeId, target.initialMembership);

  let fail: (error: unknown) => void = () => undefined;
  const storage = await LmdbStorage.open({
    ...target,
    onFatal: (error) => fail(error),
    onEvent: () => undefined,
  });
  try {
    converter.savedTo(storage.tables);
    for (const entries of inChunks(unappliedEntries(source, base), (entry) =>
      convertEntry(entry, rows, converter),
    )) {
      await new Promise<void>((resolve, reject) => {
        fail = reject;
        storage.writeLog({ hardState: undefined, entries, compactTo: undefined }, resolve);
      });
    }
  } finally {
    await storage.close();
  }
}

/**
 * Replays an entry by the old rules, and returns an entry that carries the resulting writes instead
 * of its command.
 */
export function convertEntry(entry: LogEntry, rows: Overlay, converter: Converter): Entry {
  applyFormat2(rows, entry);
  for (const change of rows.takeChanges()) converter.convert(change);
  const migrated = encodeTableWrites(converter.takeWrites());
  if (migrated.byteLength > entryBytesMax) {
    throw new StorageError(
      "cannotMigrate",
      `unapplied log entry ${entry.index} changes ${migrated.byteLength} bytes, and the limit is ${entryBytesMax}. ` +
        "Run this node with the previous release until it has applied its log, stop it with SIGTERM, and upgrade again.",
    );
  }
  const { payload } = entry;
  return {
    ...entry,
    payload: payload.kind === "membership" ? { ...payload, migrated } : { kind: "noop", migrated },
  };
}

function appliedPosition(source: Format2State, genesis: Membership): SnapshotMeta {
  const meta = source.get("meta", "state");
  return {
    lastIncludedIndex: meta?.appliedIndex ?? toLogIndex(0),
    lastIncludedTerm: meta?.appliedTerm ?? toTerm(0),
    clusterTimeMs: meta?.clusterTimeMs ?? toClusterTimeMs(0),
    membership: source.get("members", "current") ?? genesis,
  };
}

async function copyRows(
  source: Format2State,
  converter: Converter,
  state: PreparedState,
): Promise<void> {
  const flush = async () => {
    await state.write(converter.takeWrites());
    converter.savedTo(state.tables);
  };
  for (const table of tables) {
    for (const [key, after] of source.rows(table)) {
      converter.convert({ table, key, before: undefined, after } as RowChange);
      if (converter.pendingBytes >= chunkBytes) await flush();
    }
  }
  await flush();
}

/**
 * History is compacted once it takes more than half of the space that current data leaves, which
 * would lose old revisions.
 */
function checkFits(converted: TableReader, { stateBytesMax, mapSizeBytes }: Target): void {
  const { usedBytes, pastBytes } = readMeta(converted);
  const neededBytes = usedBytes + pastBytes;
  if (neededBytes <= stateBytesMax) return;
  const suggested = mapSizeBytes + 4 * (neededBytes - stateBytesMax);
  throw new StorageError(
    "cannotMigrate",
    `its data and history need a storage quota of ${neededBytes} bytes, and this node's quota is ${stateBytesMax}. ` +
      `Set KEYHOLD_MAP_BYTES_MAX to at least ${suggested} on every node.`,
  );
}

function* unappliedEntries(source: Format2State, applied: SnapshotMeta): Generator<LogEntry, void> {
  let last = source.base.lastIncludedIndex;
  if (last > applied.lastIncludedIndex)
    throw new CorruptRecord("meta", "state", `the tables end before entry ${last}`);
  for (const entry of source.entries()) {
    last = entry.index;
    if (entry.index > applied.lastIncludedIndex) yield entry;
  }
  if (last < applied.lastIncludedIndex)
    throw new CorruptRecord("log", last + 1, "an applied entry is missing");
}

function* inChunks(
  entries: Iterable<LogEntry>,
  convert: (entry: LogEntry) => Entry,
): Generator<readonly Entry[], void> {
  let chunk: Entry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const converted = convert(entry);
    chunk.push(converted);
    bytes += entryBytes(converted);
    if (bytes < chunkBytes) continue;
    yield chunk;
    [chunk, bytes] = [[], 0];
  }
  if (chunk.length > 0) yield chunk;
}
