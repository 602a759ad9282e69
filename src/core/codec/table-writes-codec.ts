// The rows that a migrated log entry writes: a count, then for each row its table, its key, its
// record as JSON (null for a deletion), and the bytes of its value if it is a version of a key.

import {
  createReader,
  createWriter,
  integerBytesMax,
  MalformedBytes,
  putBytes,
  putInteger,
  takeBytes,
  takeInteger,
  writtenBytes,
} from "../bytes/cursor.ts";
import { MalformedCommand } from "../machine/commands/fields.ts";
import { type TableName, type TableWrite, tableNames } from "../machine/state/tables.ts";
import { fromFormat9, toFormat9 } from "./format-9.ts";

export function encodeTableWrites(writes: readonly TableWrite[]): Uint8Array {
  const parts = writes.flatMap(({ table, key, record: row }) => {
    const record = row === undefined ? undefined : toFormat9(table, row);
    const hasValue = typeof record === "object" && "value" in record;
    const head = JSON.stringify([
      table,
      key,
      hasValue ? { ...record, value: null } : (record ?? null),
    ]);
    return hasValue ? [Buffer.from(head), record.value] : [Buffer.from(head)];
  });
  const writer = createWriter(
    parts.reduce((bytes, part) => bytes + integerBytesMax + part.byteLength, integerBytesMax),
  );
  putInteger(writer, writes.length);
  for (const part of parts) putBytes(writer, part);
  return writtenBytes(writer);
}

/**
 * Throws MalformedCommand. The records are not validated: only a member's own migration creates
 * these bytes.
 */
export function decodeTableWrites(bytes: Uint8Array): readonly TableWrite[] {
  try {
    return takeTableWrites(bytes);
  } catch (error) {
    if (error instanceof MalformedBytes || error instanceof SyntaxError)
      throw new MalformedCommand("migrated", "a list of rows");
    throw error;
  }
}

function takeTableWrites(bytes: Uint8Array): readonly TableWrite[] {
  const reader = createReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  const writes: TableWrite[] = [];
  for (let left = takeInteger(reader); left > 0; left--) {
    const [table, key, record] = parseHead(takeBytes(reader));
    const hasValue = typeof record === "object" && record !== null && "value" in record;
    const whole = hasValue
      ? { ...record, value: Uint8Array.from(takeBytes(reader)) }
      : (record ?? undefined);
    writes.push({
      table,
      key,
      record: fromFormat9(table as TableName, whole as never),
    } as TableWrite);
  }
  return writes;
}

function parseHead(bytes: Uint8Array): readonly unknown[] {
  const head: unknown = JSON.parse(Buffer.from(bytes).toString());
  if (Array.isArray(head) && tableNames.includes(head[0]) && typeof head[1] === "string")
    return head;
  throw new MalformedBytes("a migrated row has no table or no key");
}
