import type { CommandBody, RangeDelete } from "../../machine/command.ts";
import { rangeDeletePartKeysMax } from "../../machine/limits.ts";
import { prefixEnd } from "../../machine/state/keys.ts";
import { scanCached } from "../../machine/state/scans.ts";
import { compareKeys, type TableReader } from "../../machine/state/tables.ts";
import { valueBytesOf } from "../../machine/types.ts";

/**
 * Estimates the bytes of the values that a command deletes or replaces. Every node copies them to
 * history, so a short command can cost as much as a large put. Reading stops at `bytesMax`.
 *
 * It counts only the commands that can be a part of a clean-up.
 */
export function movedBytesOf(tables: TableReader, body: CommandBody, bytesMax: number): number {
  if (body.kind === "configDeleteRange" && body.inParts)
    return bytesInRange(tables, body, bytesMax);
  if (body.kind !== "transaction") return 0;

  let most = 0;
  for (const branch of [body.writes, body.otherwise]) {
    let bytes = 0;
    for (const { key } of branch) {
      bytes += bytesAt(tables, key);
      if (bytes >= bytesMax) return bytes;
    }
    most = Math.max(most, bytes);
  }
  return most;
}

function bytesAt(tables: TableReader, key: string): number {
  const record = tables.get("config", key);
  return record === undefined ? 0 : valueBytesOf(record);
}

function bytesInRange(tables: TableReader, range: RangeDelete, bytesMax: number): number {
  const { prefix, from, below } = range;
  const start = compareKeys(from, prefix) > 0 ? from : prefix;
  if (below !== null && compareKeys(start, below) >= 0) return 0;

  let keysLeft = rangeDeletePartKeysMax;
  let bytes = 0;
  for (const [key, record] of scanCached(tables, start, below ?? prefixEnd(prefix))) {
    if (!key.startsWith(prefix)) break;
    bytes += valueBytesOf(record);
    if (bytes >= bytesMax || --keysLeft === 0) break;
  }
  return bytes;
}
