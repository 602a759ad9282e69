/** Converts the log's changes and items to their wire form, for comparison with watch messages. */
import { configEntryJson } from "../../../api/contract/wire-format.ts";
import { unreachable } from "../../../src/core/base/assert.ts";
import type { Change } from "../../../src/core/machine/change.ts";
import { leaseShape, lockShape } from "../../../src/core/wire/shapes.ts";
import type { SnapshotItems } from "../clients/snapshot-reading.ts";

/** A change or item in wire form: parsed JSON. */
export type WireItem = Readonly<Record<string, unknown>>;

/** One change as a `WatchEvent`. */
export function wireChange(change: Change): WireItem {
  switch (change.kind) {
    case "configPut":
      return { kind: change.kind, ...parsed(configEntryJson(change)) };
    case "memberAdded": {
      const { kind, id, address, learner } = change;
      return { kind, id, apiUrl: address.apiUrl, peerUrl: address.peerUrl, learner };
    }
    case "configDeleted":
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
    case "leaseGranted":
    case "leaseEnded":
    case "memberPromoted":
    case "memberRemoved":
      return change;
    default:
      return unreachable(change);
  }
}

/** A snapshot's items in wire form. */
export function wireItems({
  config,
  locks,
  leases,
}: SnapshotItems): Record<keyof SnapshotItems, readonly WireItem[]> {
  return {
    config: config.map((entry) => parsed(configEntryJson(entry))),
    locks: locks.map((lock) => parsed(JSON.stringify(lockShape(lock)))),
    leases: leases.map((lease) => parsed(JSON.stringify(leaseShape(lease)))),
  };
}

function parsed(json: string): WireItem {
  return JSON.parse(json) as WireItem;
}
