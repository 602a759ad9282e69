/**
 * Reads the changes after a revision, as watchers received them when they happened. A stored put
 * holds only its key. Its value is found in `config`, or in history if it was replaced since.
 */

import { assert, unreachable, violated } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { ChunkReader } from "../../bytes/chunks.ts";
import type { Change, ChangeBatch } from "../change.ts";
import { numbersPerRow } from "../limits.ts";
import type { QueryError } from "../query.ts";
import { changesKey } from "../state/keys.ts";
import { type ChangeHead, takeChange, takeChangedKeys, takeChangeHead } from "../state/layouts.ts";
import { readMeta } from "../state/meta.ts";
import type { ChangeRecord, StoredChange } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { type ConfigRecord, isPurged, type Revision, toRevision, valueBytesOf } from "../types.ts";
import { configAt } from "./reads.ts";

/** Limits on a read. The batch that reaches `bytesMax` bytes of values is the last. */
export type ChangeLimits = {
  readonly after: Revision;
  readonly batchesMax: number;
  readonly bytesMax: number;
  /** Other changes are omitted and their values are not read. Default: all changes. */
  readonly wants?: (change: StoredChange) => boolean;
};

/**
 * The batches that follow revision `after`, in order and without a gap; none when it is the newest.
 */
export function readChanges(
  tables: TableReader,
  limits: ChangeLimits,
): Result<readonly ChangeBatch[], QueryError> {
  const { after, batchesMax, bytesMax, wants = () => true } = limits;
  const { revision: newest, compactRevision } = readMeta(tables);
  if (after > newest) return err({ kind: "futureRevision", revision: newest });
  if (after < compactRevision) return err({ kind: "compacted", compactRevision });
  const batches: ChangeBatch[] = [];
  let bytes = 0;
  const records = recordsAfter(tables, after, newest, takeChange);
  for (const { revision, wallTimeMs, changes: stored } of records) {
    if (batches.length >= batchesMax || bytes >= bytesMax) break;
    const changes = restoreAll(tables, stored.filter(wants), revision);
    for (const change of changes)
      if (change.kind === "configPut") bytes += valueBytesOf(change.record);
    batches.push({ revision, wallTimeMs, changes });
  }
  return ok(batches);
}

/**
 * The changes of the oldest readable revision, or null if they are gone. Only a requested
 * compaction keeps them.
 */
export function readOldestChanges(
  tables: TableReader,
  wants: (change: StoredChange) => boolean,
): ChangeBatch | null {
  const { oldestChanges: record } = readMeta(tables);
  if (record === undefined) return null;
  return {
    ...record,
    changes: restoreAll(tables, record.changes.filter(wants), record.revision),
  };
}

/** Revisions that `keysChangedSince` scans at most. Beyond that, rechecking all keys is cheaper. */
const scannedMax = 1_024;

/**
 * The keys that were put or deleted after `after`, up to `newest`. Undefined if that reaches too
 * far back.
 */
export function keysChangedSince(
  tables: TableReader,
  after: Revision,
  { newest, compactRevision }: { readonly newest: Revision; readonly compactRevision: Revision },
): readonly string[] | undefined {
  if (after < compactRevision || newest - after > scannedMax) return undefined;
  return [...recordsAfter(tables, after, newest, takeChangedKeys)].flatMap(({ keys }) => keys);
}

/** Yields what `take` reads of each revision after `after`, up to `newest`. */
export function* recordsAfter<Taken>(
  tables: TableReader,
  after: Revision,
  newest: Revision,
  take: (reader: ChunkReader, head: ChangeHead) => Taken,
): Generator<Taken, void> {
  let reader: ChunkReader | undefined;
  for (let next = after + 1; next <= newest; next++) {
    if (reader === undefined || next % numbersPerRow === 0)
      reader = rowOf(tables, toRevision(next));
    yield take(reader, seekChange(reader, next) ?? violated(`change ${next} is missing`));
  }
}

/** Yields the stored records from `newest` down to the one after `after`. */
export function* recordsBackFrom(
  tables: TableReader,
  newest: Revision,
  after: number,
): Generator<ChangeRecord, void> {
  for (let last: number = newest; last > after;) {
    const first = Math.max(after + 1, last - (last % numbersPerRow));
    yield* [...recordsAfter(tables, toRevision(first - 1), toRevision(last), takeChange)].reverse();
    last = first - 1;
  }
}

/** The stored changes of one revision; undefined outside the window. */
export function changeAt(tables: TableReader, revision: Revision): ChangeRecord | undefined {
  const reader = rowOf(tables, revision);
  const head = seekChange(reader, revision);
  return head && takeChange(reader, head);
}

function rowOf(tables: TableReader, revision: Revision): ChunkReader {
  return new ChunkReader(tables.get("changes", changesKey(revision)) ?? new Uint8Array());
}

function seekChange(reader: ChunkReader, revision: number): ChangeHead | undefined {
  while (reader.next()) {
    const head = takeChangeHead(reader);
    if (head.revision === revision) return head;
  }
  return undefined;
}

/** Omits a purged put, so that no watcher adopts its stub. A later change of the key follows. */
function restoreAll(
  tables: TableReader,
  stored: readonly StoredChange[],
  revision: Revision,
): readonly Change[] {
  return stored
    .map((change) => restore(tables, change, revision))
    .filter((change) => change.kind !== "configPut" || !isPurged(change.record));
}

function restore(tables: TableReader, stored: StoredChange, revision: Revision): Change {
  switch (stored.kind) {
    case "configPut":
      return {
        kind: "configPut",
        key: stored.key,
        record: versionWrittenAt(tables, stored.key, revision),
      };
    case "configDeleted": {
      const { superseded: _, ...change } = stored;
      return change;
    }
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
    case "leaseGranted":
    case "leaseEnded":
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return stored;
    default:
      return unreachable(stored);
  }
}

function versionWrittenAt(tables: TableReader, key: string, revision: Revision): ConfigRecord {
  const version = configAt(tables, key, revision);
  assert(
    version?.modRevision === revision,
    `${JSON.stringify(key)} lacks its version of revision ${revision}`,
  );
  return version;
}
