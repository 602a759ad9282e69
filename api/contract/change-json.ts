import { unreachable } from "../../src/base/assert.ts";
import type { Change, ChangeBatch } from "../../src/service/service.ts";
import { configFieldsPieces, type JsonPiece, joinPieces } from "./wire-format.ts";

/** Serializes the changes of one revision as a `WatchBatch`, into a new buffer. */
export function batchJson(batch: ChangeBatch): Buffer {
  return joinPieces(batchPieces(batch));
}

/** As `batchJson`, without joining. `hasMore` marks a fragment that is not the last. */
export function batchPieces(batch: ChangeBatch, { hasMore } = { hasMore: false }): readonly JsonPiece[] {
  const { revision, wallTimeMs, changes } = batch;
  return [
    `{"revision":${revision},"wallTimeMs":${Math.trunc(wallTimeMs)},${hasMore ? '"more":true,' : ""}"events":[`,
    ...separated(changes.map(changePieces)),
    "]}",
  ];
}

/** Puts commas between the items. */
export function separated(items: readonly (readonly JsonPiece[])[]): JsonPiece[] {
  return items.flatMap((pieces, index) => (index === 0 ? pieces : [",", ...pieces]));
}

/** Serializes a `WatchEvent`. */
function changePieces(change: Change): readonly JsonPiece[] {
  switch (change.kind) {
    case "configPut":
      return ['{"kind":"configPut",', ...configFieldsPieces(change), ...previousPieces(change), "}"];
    case "configDeleted": {
      const { previous: _, ...deletion } = change;
      return [JSON.stringify(deletion).slice(0, -1), ...previousPieces(change), "}"];
    }
    case "memberAdded": {
      const { kind, id, address, learner } = change;
      return [JSON.stringify({ kind, id, apiUrl: address.apiUrl, peerUrl: address.peerUrl, learner })];
    }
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
      return [JSON.stringify(change)];
    default:
      return unreachable(change);
  }
}

function previousPieces({ key, previous }: Extract<Change, { readonly key: string }>): readonly JsonPiece[] {
  if (previous === undefined) return [];
  if (previous === null || previous === "omitted") return [`,"previous":${JSON.stringify(previous)}`];
  return [',"previous":{', ...configFieldsPieces({ key, record: previous }), "}"];
}
