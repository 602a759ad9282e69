import type { CommandBody, RangeDelete } from "../../machine/command.ts";
import {
  holdingsPerEndingMax,
  rangeDeleteKeysMax,
  rangeDeletePartKeysMax,
} from "../../machine/limits.ts";
import { stagedRoot } from "../../machine/rule-keys.ts";
import { holdingsOf, leaseKey, parseHoldingName, prefixEnd } from "../../machine/state/keys.ts";
import { scanCached } from "../../machine/state/scans.ts";
import { compareKeys, type TableReader } from "../../machine/state/tables.ts";
import { type LeaseId, valueBytesOf } from "../../machine/types.ts";

/**
 * Estimates the bytes of the values that a command deletes or replaces. Every node copies them to
 * history, so a short command can cost as much as a large put. Reading stops at `bytesMax`.
 */
export function movedBytesOf(tables: TableReader, body: CommandBody, bytesMax: number): number {
  const bytesOf = (keys: readonly string[]): number => {
    let bytes = 0;
    for (const key of keys) {
      bytes += bytesAt(tables, key);
      if (bytes >= bytesMax) break;
    }
    return bytes;
  };
  switch (body.kind) {
    case "configPut":
    case "configDelete":
    case "configAdd":
    case "rolloutStart":
    case "rolloutRaise":
    case "rolloutEnd":
      return bytesAt(tables, body.key);
    case "configDeleteRange":
      return bytesInRange(tables, body, bytesMax);
    case "transaction":
      return Math.max(bytesOf(body.writes.map(keyOf)), bytesOf(body.otherwise.map(keyOf)));
    case "reviewPropose": {
      const keys = new Set([...body.changes.map(keyOf), ...(body.amends?.keys ?? [])]);
      return bytesOf([...keys].map(stagedKeyOf));
    }
    case "reviewDecide": {
      const keys = body.changes.map(keyOf);
      return bytesOf([...keys.map(stagedKeyOf), ...(body.state === "approved" ? keys : [])]);
    }
    case "leaseRevoke":
      return bytesOf(keysOn(tables, body.leaseId));
    case "lockRelease": {
      const endsLease = tables.get("leases", leaseKey(body.leaseId))?.ownedByLock === body.name;
      return endsLease ? bytesOf(keysOn(tables, body.leaseId)) : 0;
    }
    default:
      return 0;
  }
}

const keyOf = ({ key }: { readonly key: string }): string => key;
const stagedKeyOf = (key: string): string => stagedRoot + key;

/** The keys that the end of a lease deletes in its own entry. Expiry deletes the rest. */
function keysOn(tables: TableReader, leaseId: LeaseId): readonly string[] {
  // Most leases have nothing attached, and a range costs many times what a point read does.
  if (!tables.get("leases", leaseKey(leaseId))?.holdingCount) return [];
  return [...tables.range("holdings", { ...holdingsOf(leaseId), limit: holdingsPerEndingMax })]
    .filter(([, { kind }]) => kind === "config")
    .map(([row]) => parseHoldingName(row));
}

function bytesAt(tables: TableReader, key: string): number {
  const record = tables.get("config", key);
  return record === undefined ? 0 : valueBytesOf(record);
}

function bytesInRange(tables: TableReader, range: RangeDelete, bytesMax: number): number {
  const { prefix, from, below } = range;
  const start = compareKeys(from, prefix) > 0 ? from : prefix;
  if (below !== null && compareKeys(start, below) >= 0) return 0;

  let keysLeft = range.inParts ? rangeDeletePartKeysMax : rangeDeleteKeysMax;
  let bytes = 0;
  for (const [key, record] of scanCached(tables, start, below ?? prefixEnd(prefix))) {
    if (!key.startsWith(prefix)) break;
    bytes += valueBytesOf(record);
    if (bytes >= bytesMax || --keysLeft === 0) break;
  }
  return bytes;
}
