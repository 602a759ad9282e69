/**
 * The past of one key. An ended version is in a chunk, in a row of the span in which it ended, or,
 * once it has left the window of revisions, in a kept row (`kept-versions.ts`).
 *
 * A chunk holds versions under the revision that ended them. A version's `modRevision` thus leads
 * to the version before it, and a key's past is a chain. The rows of `history` are ordered by key,
 * so they are the index: a read finds the nearest row and follows the chain from there.
 */

import { ChunkAppender, ChunkReader } from "../../bytes/chunks.ts";
import { chunkBytesMax, numbersPerRow, packedVersionBytesMax, versionsPerRow } from "../limits.ts";
import { retentionPolicyOf } from "../policies.ts";
import type { Draft } from "../state/draft.ts";
import {
  endedAfter,
  endedUpTo,
  historyAreas,
  historyKey,
  keptKeyBytes,
  parseHistoryEnd,
  versionsKey,
} from "../state/keys.ts";
import { packEndedVersion, takeVersion, withOwnBytes } from "../state/layouts.ts";
import { readMeta } from "../state/meta.ts";
import { ReadMeter } from "../state/read-meter.ts";
import type { Ending, HistoryRecord, MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { versionBytes } from "../state/usage.ts";
import { type ConfigRecord, type Revision, toRevision, valueBytesOf } from "../types.ts";

/** A version of a key, and the revision that replaced or deleted it; null for the current one. */
export type PastVersion = { readonly record: ConfigRecord; readonly endRevision: Revision | null };
type EndedVersion = {
  readonly record: ConfigRecord;
  readonly endRevision: Revision;
  readonly ending?: Ending;
};

type Window = Pick<MetaRecord, "revision" | "compactRevision">;

/** Values may be 1 MiB each, and a page may be read as a whole. */
const pageRows = 16;

/**
 * A requested compaction has discarded the versions of `key` that ended at or before this revision,
 * unless a policy decides for the key. Dropping their chunks and kept rows takes many entries, so
 * reads hide them as soon as they are below the window.
 */
export function discardedUpTo(meta: MetaRecord, key: string): Revision {
  const { compactTo, compactRevision } = meta;
  const isSpared = compactTo === undefined || retentionPolicyOf(meta, key) !== undefined;
  return toRevision(isSpared ? 0 : Math.min(compactTo, compactRevision));
}

/**
 * The retained versions of a key that ended at `before` or earlier, or all of them, the newest
 * first.
 */
export function* endedVersions(
  tables: TableReader,
  key: string,
  before: Revision | null,
): Generator<EndedVersion, void> {
  const { revision, compactRevision } = readMeta(tables);
  // `before` comes from a client's cursor and may be any number; the walk has a step for each span
  // up to it.
  const newest = before !== null && before < revision ? before : revision;
  const start = before ?? tables.get("config", key)?.modRevision;
  if (start !== undefined) yield* chain(tables, key, start);
  for (const area of historyAreas(toRevision(0), { revision: newest, compactRevision }).reverse()) {
    let range = endedUpTo(area, key, newest);
    for (let found = pageRows; found === pageRows;) {
      found = 0;
      for (const [row, { ending, ...record }] of tables.range("history", {
        ...range,
        reverse: true,
        limit: pageRows,
      })) {
        yield { record, endRevision: parseHistoryEnd(row), ...(ending && { ending }) };
        if (record.version > 1) yield* chain(tables, key, record.modRevision);
        range = { ...range, below: row };
        found += 1;
      }
    }
  }
}

/** The packed version that ended at `start`, and the packed ones that directly precede it. */
function* chain(tables: TableReader, key: string, start: Revision): Generator<EndedVersion, void> {
  for (let endRevision = start; ;) {
    const record = packedVersion(tables, key, endRevision);
    if (record === undefined) return;
    yield { record, endRevision };
    if (record.version === 1) return;
    endRevision = record.modRevision;
  }
}

/**
 * The version of a key at a revision if it is retained. Otherwise the oldest retained one after
 * that revision, if there is one.
 */
export function nearestVersion(
  tables: TableReader,
  key: string,
  revision: Revision,
): ConfigRecord | undefined {
  const current = tables.get("config", key);
  if (current !== undefined && current.modRevision <= revision) return current;
  const meta = readMeta(tables);
  if (revision === meta.revision) return undefined;
  const recent = current && followChain(tables, key, current, revision);
  if (recent !== undefined && recent.modRevision <= revision) return recent;
  const row = firstRowAfter(tables, key, revision, meta);
  return row === undefined ? recent : followChain(tables, key, withoutEnding(row), revision);
}

function followChain(
  tables: TableReader,
  key: string,
  from: ConfigRecord,
  revision: Revision,
): ConfigRecord {
  let version = from;
  while (version.modRevision > revision && version.version > 1) {
    const older = packedVersion(tables, key, version.modRevision);
    if (older === undefined) break;
    version = older;
  }
  return version;
}

/** The first row of a key's versions that ended after `revision`. */
export function firstRowAfter(
  tables: TableReader,
  key: string,
  revision: Revision,
  window: Window,
): HistoryRecord | undefined {
  for (const area of historyAreas(revision, window))
    for (const [, row] of tables.range("history", { ...endedAfter(area, key, revision), limit: 1 }))
      return row;
  return undefined;
}

/**
 * The version of a key that the change at `revision`, which is not compacted, ended; null when it
 * created the key.
 */
export function versionEndedAt(
  tables: TableReader,
  key: string,
  revision: Revision,
): ConfigRecord | null {
  const row = tables.get("history", historyKey(key, revision));
  return row === undefined ? (packedVersion(tables, key, revision) ?? null) : withoutEnding(row);
}

function withoutEnding(row: HistoryRecord): ConfigRecord {
  if (row.ending === undefined) return row;
  const { ending: _, ...record } = row;
  return record;
}

const appender = new ChunkAppender();

/**
 * Appends a version that a put replaces to its chunk. Returns false if the version needs a row
 * instead.
 */
export function packReplaced(
  { tables, meta }: Draft,
  key: string,
  record: ConfigRecord,
  endRevision: Revision,
): boolean {
  // It counts as the row that it may become, so that cleaning never adds to the usage.
  const bytes = versionBytes(key, record, keptKeyBytes);
  if (record.version % versionsPerRow === 0 || bytes > packedVersionBytesMax) return false;
  // A policy sets an upper limit too, and a chunk may stay for any time.
  if (retentionPolicyOf(meta, key) !== undefined) return false;
  const row = versionsKey(endRevision);
  // Avoids a disk read for a chunk that cannot exist yet.
  const isBegun = (meta.packedRevision ?? -1) >= endRevision - (endRevision % numbersPerRow);
  const chunk = isBegun ? tables.get("versions", row) : undefined;
  if (chunk !== undefined && chunk.length >= chunkBytesMax) return false;
  const longer = appender.append(chunk, packEndedVersion(endRevision, bytes, key, record));
  tables.replace("versions", row, { record: longer, growth: bytes });
  meta.packedBytes = (meta.packedBytes ?? 0) + bytes;
  meta.packedRevision = endRevision;
  return true;
}

/** The version of a key that `endRevision` ended, if it is in a chunk. */
function packedVersion(
  tables: TableReader,
  key: string,
  endRevision: Revision,
): ConfigRecord | undefined {
  const chunk = tables.get("versions", versionsKey(endRevision));
  if (chunk === undefined) return undefined;
  for (const reader = new ChunkReader(chunk); reader.next();) {
    if (reader.integer() !== endRevision) continue;
    reader.integer();
    if (reader.text() !== key) continue;
    const record = withOwnBytes(takeVersion(reader));
    if (tables instanceof ReadMeter) tables.bytes += valueBytesOf(record);
    return record;
  }
  return undefined;
}
