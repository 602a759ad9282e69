import type { SnapshotHead, SnapshotKey, SnapshotLine } from "../../../openapi/client/index.ts";
import { newPolicy, type PolicyRecord } from "../../core/machine/policies.ts";
import { type NewStore, restoreDelays } from "../../core/machine/restore.ts";
import { restoredCounters, restoredEntry } from "../../core/machine/restore-keys.ts";
import { policyScope, schemaScope } from "../../core/machine/rule-keys.ts";
import { readMeta } from "../../core/machine/state/meta.ts";
import { type TableName, type TableWrite, tableNames } from "../../core/machine/state/tables.ts";
import {
  type ConfigRecord,
  type Fence,
  type LeaseId,
  type LockDelay,
  leaseIdAt,
  toRevision,
} from "../../core/machine/types.ts";
import { toClusterTimeMs } from "../../core/raft/types.ts";
import { decodeRow } from "../storage/rows.ts";
import type { NewState } from "./new-state.ts";
import { InvalidSnapshot, linesIn, type SnapshotFile } from "./snapshot-reader.ts";
import { bytesOf } from "./snapshot-writer.ts";

/** A file that `checkSnapshot` has accepted, and its first line. */
export type CheckedSnapshot = SnapshotFile & { readonly head: SnapshotHead };

/** Writes the first state of `store` from a snapshot of either kind. */
export function loadSnapshot(
  state: NewState,
  snapshot: CheckedSnapshot,
  store: NewStore,
): Promise<void> {
  return snapshot.head.rowFormat === undefined
    ? loadKeys(state, snapshot, store)
    : loadTables(state, snapshot, store);
}

async function loadTables(
  state: NewState,
  snapshot: CheckedSnapshot,
  store: NewStore,
): Promise<void> {
  let bytes = 0;
  for await (const lines of linesIn(snapshot)) {
    const rows = lines.flatMap(rowsIn);
    bytes += bytesOf(rows);
    await state.write(rows);
  }
  await state.flush();
  const { storeId, revision, usedBytes } = readMeta(state.tables);
  if (storeId !== snapshot.head.storeId || revision !== snapshot.head.revision)
    throw new InvalidSnapshot("changed while it was read");
  if (bytes !== usedBytes)
    throw new InvalidSnapshot(
      `is inconsistent: its rows have ${bytes} bytes, but it counts ${usedBytes}`,
    );
  await state.convertTo(store);
}

function rowsIn(line: SnapshotLine): readonly TableWrite[] {
  if (line.kind === "row") return [decoded(line.table, line.key, line.row)];
  if (line.kind !== "config") return [];
  return [
    line.row === undefined
      ? { table: "config", key: line.key, record: versionOf(line) }
      : decoded("config", line.key, line.row),
  ];
}

function decoded(name: string, key: string, base64: string): TableWrite {
  const table: TableName | undefined = tableNames.find((known) => known === name);
  if (table === undefined)
    throw new InvalidSnapshot(`has the unknown table ${JSON.stringify(name)}: upgrade Keyhold`);
  return {
    table,
    key,
    record: decodeRow(table, new Uint8Array(Buffer.from(base64, "base64"))),
  } as TableWrite;
}

function versionOf(line: SnapshotKey): ConfigRecord {
  const { contentType, version, author, comment, metadata } = line;
  return {
    value: new Uint8Array(Buffer.from(line.value, line.encoding ?? "utf8")),
    contentType,
    version,
    createRevision: toRevision(line.createRevision),
    modRevision: toRevision(line.modRevision),
    leaseId: line.leaseId as LeaseId | null,
    author,
    comment,
    wallTimeMs: Date.parse(line.updatedAt),
    ...(metadata && { metadata }),
  };
}

/** A snapshot with keys only lacks the counters, so they are derived from the keys. */
async function loadKeys(
  state: NewState,
  snapshot: CheckedSnapshot,
  store: NewStore,
): Promise<void> {
  const { storeId: saved, revision, migratedRevision } = snapshot.head;
  const moved = store.revision - revision;
  const policies: PolicyRecord[] = [];
  const delays = new Map<string, LockDelay>();
  let [usedBytes, hasSchemas] = [0, false];
  for await (const lines of linesIn(snapshot)) {
    const rows: TableWrite[] = [];
    for (const line of lines) {
      if (line.kind === "lock" && store.delaysLocks) {
        const delay = delayOf(line, snapshot.head);
        if (delay !== undefined) delays.set(line.name, delay);
      }
      if (line.kind !== "config" || line.leaseId !== null) continue;
      const entry = { key: line.key, ...versionOf(line) };
      const { write, bytes } = restoredEntry(entry, moved);
      rows.push(write);
      usedBytes += bytes;
      // Storage format 2 reserved no prefix, so its values are not rules.
      if (line.modRevision <= (migratedRevision ?? 0)) continue;
      hasSchemas ||= schemaScope(line.key) !== undefined;
      const scope = policyScope(line.key);
      if (scope !== undefined) policies.push(newPolicy(scope, entry.value));
    }
    await state.write(rows);
  }
  const migrated =
    migratedRevision === undefined
      ? {}
      : { migratedRevision: toRevision(migratedRevision + moved) };
  await state.write(
    restoredCounters({
      ...store,
      saved,
      usedBytes,
      hasSchemas,
      policies,
      ...migrated,
    }),
  );
  await state.change((tables) => restoreDelays(tables, delays));
}

/**
 * Outlasts the lease of every holder, and a lock-delay that was running. The line does not have
 * the holders' own lock-delays. The new store's clock starts at 0.
 */
function delayOf(
  { holders, delayMs = 0 }: Extract<SnapshotLine, { readonly kind: "lock" }>,
  { revision }: SnapshotHead,
): LockDelay | undefined {
  const longestMs = Math.max(delayMs, ...holders.map(({ ttlMs }) => ttlMs));
  if (longestMs === 0) return undefined;
  // The line of a lock that was only delayed does not name the hold that was lost.
  const [holder] = holders;
  const hold = {
    fence: (holder?.fence ?? revision) as Fence,
    leaseId: (holder?.leaseId ?? leaseIdAt(toRevision(revision))) as LeaseId,
    ticket: null,
    owner: holder?.owner ?? null,
    grantedAtWallMs: holder === undefined ? 0 : Date.parse(holder.grantedAt),
  };
  return { deadlineMs: toClusterTimeMs(longestMs + 1), hold };
}
