/**
 * Stores replaced versions in chunks, under the revision that ended them. A version's `modRevision` thus leads to the version before
 * it, and a key's past is a chain. A version that is not packed has a row in `history`. Those rows are ordered by key, so they are the
 * index: a read finds the nearest row and follows the chain from there.
 */
import { chunkBytesMax, numbersPerRow, packedVersionBytesMax, versionsPerRow } from "../limits.ts";
import { retentionPolicyOf } from "../policies.ts";
import { ChunkAppender, ChunkReader } from "../state/chunks.ts";
import type { Draft } from "../state/draft.ts";
import { keptKeyBytes, versionsKey } from "../state/keys.ts";
import { packEndedVersion, takeVersion, withOwnBytes } from "../state/layouts.ts";
import { ReadMeter } from "../state/read-meter.ts";
import type { TableReader } from "../state/tables.ts";
import { versionBytes } from "../state/usage.ts";
import { type ConfigRecord, type Revision, valueBytesOf } from "../types.ts";

const appender = new ChunkAppender();

/** Appends a version that a put replaces to its chunk. Returns false if the version needs a row instead. */
export function packReplaced({ tables, meta }: Draft, key: string, record: ConfigRecord, endRevision: Revision): boolean {
  // It counts as the row that it may become, so that cleaning never adds to the usage.
  const bytes = versionBytes(key, record, keptKeyBytes);
  if (record.version % versionsPerRow === 0 || bytes > packedVersionBytesMax) return false;
  // A policy sets an upper limit too, and a chunk may stay for any time.
  if (retentionPolicyOf(meta.policies, key) !== undefined) return false;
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
export function packedVersion(tables: TableReader, key: string, endRevision: Revision): ConfigRecord | undefined {
  const chunk = tables.get("versions", versionsKey(endRevision));
  if (chunk === undefined) return undefined;
  for (const reader = new ChunkReader(chunk); reader.next(); ) {
    if (reader.integer() !== endRevision) continue;
    reader.integer();
    if (reader.text() !== key) continue;
    const record = withOwnBytes(takeVersion(reader));
    if (tables instanceof ReadMeter) tables.bytes += valueBytesOf(record);
    return record;
  }
  return undefined;
}
