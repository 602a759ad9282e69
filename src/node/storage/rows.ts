/**
 * Encodes the rows of the tables. A row's first byte says whether it is packed, so rows of all
 * storage formats can be read side by side. A row changes its format when it is next written.
 *
 * Format 11 only adds metadata after a packed version, so every row of format 10 is also one of
 * format 11.
 */
import { Unpacker } from "../../core/bytes/packing.ts";
import { type Format9Tables, fromFormat9 } from "../../core/codec/format-9.ts";
import { packVersion, takeVersion, withOwnBytes } from "../../core/machine/state/layouts.ts";
import type { TableName, Tables } from "../../core/machine/state/tables.ts";
import { decodeRecord, encodeRecord } from "./records.ts";

export const tablesFormats = [9, 10, 11] as const;
export type TablesFormat = (typeof tablesFormats)[number];
/** The format in which rows are written. */
export const tablesFormat = 11;

/** Starts a packed row. MessagePack never uses this byte, and JSON cannot start with it. */
const packedMark = 0xc1;

/** The result is valid until the next call. */
export function encodeRow<Name extends TableName>(table: Name, record: Tables[Name]): Uint8Array {
  if (table === "config" || table === "history")
    return marked(packVersion(record as Tables["history"]));
  if (isListed(table)) return encodeRecord([record]);
  return record instanceof Uint8Array ? marked(record) : encodeRecord(record);
}

/** The rows of these tables are stored as JSON, in a list of one. */
function isListed(table: TableName): boolean {
  return table === "summary" || table === "shares";
}

let scratch = new Uint8Array(0);

function marked(bytes: Uint8Array): Uint8Array {
  if (scratch.length <= bytes.length) scratch = new Uint8Array(2 * bytes.length + 1);
  scratch[0] = packedMark;
  scratch.set(bytes, 1);
  return scratch.subarray(0, bytes.length + 1);
}

/**
 * Keeps nothing of `body`, which may be LMDB's own memory. Its checksum has proved that `encodeRow`
 * wrote it for this table.
 */
export function decodeRow<Name extends TableName>(table: Name, body: Uint8Array): Tables[Name] {
  if (isListed(table)) return (decodeRecord(body) as [Tables[Name]])[0];
  if (body[0] !== packedMark) return fromFormat9(table, decodeRecord(body) as Format9Tables[Name]);
  if (table !== "config" && table !== "history") return body.slice(1) as Tables[Name];
  const reader = new Unpacker(body);
  reader.offset = 1;
  return withOwnBytes(takeVersion(reader)) as Tables[Name];
}
