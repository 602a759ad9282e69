/**
 * Storage format 9 kept changes and requests as lists of objects, in the same rows that hold chunks
 * now. Such rows are still read from disk, from snapshots and from migrated log entries, and they
 * are written while the cluster may have members that use that format.
 */

import { type Chunk, ChunkAppender, mapChunk } from "../bytes/chunks.ts";
import { packChange, packRequest, takeChange, takeRequest } from "../machine/state/layouts.ts";
import type { ChangeRecord, RequestRecord } from "../machine/state/records.ts";
import type { TableName, Tables } from "../machine/state/tables.ts";
import { changeRecordBytes } from "../machine/state/usage.ts";

export type Format9Tables = Omit<Tables, "changes" | "requests"> & {
  readonly changes: readonly ChangeRecord[];
  readonly requests: readonly RequestRecord[];
};

const appender = new ChunkAppender();

export function fromFormat9<Name extends TableName>(
  table: Name,
  row: Format9Tables[Name],
): Tables[Name] {
  if (!Array.isArray(row)) return row as unknown as Tables[Name];
  let chunk: Chunk | undefined;
  for (const record of row)
    chunk = appender.append(
      chunk,
      table === "changes" ? packChange(record, changeRecordBytes(record)) : packRequest(record),
    );
  // A copy does not keep the appender's slab alive.
  return chunk?.slice() as Tables[Name];
}

export function toFormat9<Name extends TableName>(
  table: Name,
  row: Tables[Name],
): Format9Tables[Name] {
  if (table === "changes")
    return mapChunk(row as Chunk, (reader) => takeChange(reader)) as unknown as Format9Tables[Name];
  if (table === "requests")
    return mapChunk(row as Chunk, (reader) =>
      takeRequest(reader),
    ) as unknown as Format9Tables[Name];
  return row as unknown as Format9Tables[Name];
}

/** The row of `requestOrder` that format 9 has beside each row of `requests`. */
export function requestOrderOf(requests: Format9Tables["requests"]): string {
  return requests.map(({ id }) => id).join("\u0001");
}
