/**
 * This file counts the bytes of change batches, for the limits on them.
 */

import { unreachable } from "../../base/assert.ts";
import type { Change, ChangeBatch } from "../../machine/change.ts";
import { valueBytesOf } from "../../machine/types.ts";

/** Bytes of a change without its value and its longest texts. */
const changeBytes = 256;

/** About the bytes that a batch takes: those of its values, and of names and comments, which can be longer than a value. */
export function batchBytes(batch: ChangeBatch): number {
  let bytes = 0;
  for (const change of batch.changes) bytes += bytesOfChange(change);
  return bytes;
}

/** As `batchBytes`, of one change. */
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
