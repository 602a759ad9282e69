import { unreachable } from "../../base/assert.ts";
import type { Change, ChangeBatch } from "../../machine/change.ts";
import { valueBytesOf } from "../../machine/types.ts";

/** The approximate size of a change without its value, name and comment. */
const changeBytes = 256;

/** The approximate size of a batch. Names and comments are included, because they can be longer than the value. */
export function batchBytes(batch: ChangeBatch): number {
  let bytes = 0;
  for (const change of batch.changes) bytes += bytesOfChange(change);
  return bytes;
}

export function bytesOfChange(change: Change): number {
  const previous = "previous" in change && change.previous !== "omitted" ? change.previous : null;
  return changeBytes + variableBytes(change) + (previous === null ? 0 : changeBytes + valueBytesOf(previous));
}

function variableBytes(change: Change): number {
  switch (change.kind) {
    case "configPut":
      return change.key.length + valueBytesOf(change.record) + (change.record.comment?.length ?? 0);
    case "configDeleted":
      return change.key.length;
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
      return change.name.length;
    case "leaseGranted":
    case "leaseEnded":
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return 0;
    default:
      return unreachable(change);
  }
}
