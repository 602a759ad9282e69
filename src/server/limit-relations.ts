// Checks that the limits of different modules fit together: data that one module accepts must fit
// into the messages and rows of the next. A node whose limits conflict does not start.

import { responseBytesMax as forwardedBytesMax } from "../../api/http/node-call.ts";
import type { ApiLimits } from "../../api/limits/defaults.ts";
import { narrowedTargetsMax, targetsMax } from "../../api/watch/watch-opening.ts";
import { assert } from "../core/base/assert.ts";
import { itemsMax } from "../core/codec/entry-codec.ts";
import * as machine from "../core/machine/limits.ts";
import { rowsPerPageMax } from "../core/machine/reads/pages.ts";
import { waitersScannedMax, waitersShownMax } from "../core/machine/reads/views.ts";
import {
  addressLengthMax,
  memberIdsMax,
  membersMax,
  receivedMembersMax,
} from "../core/raft/limits.ts";
import { proposalsPerMessageMax } from "../core/service/writes/commands.ts";
import { historyLengthMax } from "../node/storage/incarnation-history.ts";
import { keyBytesMax } from "../node/storage/lmdb-tables.ts";
import { clusterInfoBytesMax } from "../node/transport/cluster-info.ts";
import { frameBytesMax } from "../node/transport/frame.ts";
import { ancestorsLengthMax, ancestorsMax } from "../node/transport/incarnation.ts";
import { reportedMax } from "../node/transport/incarnation-report.ts";
import { chunkBytesMax } from "../node/transport/snapshot-chunks.ts";

const MIB = 1024 * 1024;

/**
 * Target size of an append message: enough for a fast link, without delaying what follows it. One
 * entry may exceed it.
 */
export const messageBytesMax = MIB;
/** Target size of one message of forwarded commands. */
export const forwardBytesMax = MIB;
/**
 * Target size of a snapshot chunk: large enough to hide the round trip, and small enough to write
 * in one step. The last row may exceed it.
 */
export const sentChunkBytesMax = MIB;

/** The largest value in the log or in a row, with its key, labels, comment and field names. */
const largestEntryBytes = machine.valueBytesMax + 64 * 1024;
/** A node, instance or incarnation id, with its JSON punctuation. */
const idBytes = 64 + 3;
/** Everything that is sent about one member. */
const memberBytes = idBytes + 2 * addressLengthMax + 256;
/** A lease id as JSON, with its comma. */
const leaseIdBytes = "l1234567890123456".length + 3;

type Limit = readonly [name: string, value: number];
type Relation = readonly [lesser: Limit, greater: Limit];

/** Throws at the first pair of limits that conflict, with their names and values. */
export function assertLimitsFit(api: ApiLimits): void {
  for (const [[name, value], [limit, max]] of [
    ...peerRelations(),
    ...stateRelations(),
    ...clientRelations(api),
  ]) {
    assert(value <= max, `${name} (${value}) exceeds ${limit} (${max})`);
  }
}

function peerRelations(): readonly Relation[] {
  const frame: Limit = ["a frame", frameBytesMax];
  const message: Limit = ["a message", messageBytesMax];
  return [
    [["a message and the entry that exceeds it", messageBytesMax + largestEntryBytes], frame],
    [
      ["forwarded commands and the one that exceeds them", forwardBytesMax + largestEntryBytes],
      frame,
    ],
    [
      [
        "a membership with every id that was ever used",
        memberIdsMax * idBytes + membersMax * memberBytes,
      ],
      message,
    ],
    [
      ["a snapshot chunk and its last row", sentChunkBytesMax + largestEntryBytes],
      ["the chunk limit", chunkBytesMax],
    ],
    [
      [
        "a snapshot chunk and a row of changes",
        sentChunkBytesMax +
          machine.numbersPerRow * (machine.rangeDeleteKeyBytesMax + machine.deletionNotesBytesMax),
      ],
      ["the chunk limit", chunkBytesMax],
    ],
    [
      ["commands of a forwarded message", proposalsPerMessageMax],
      ["a list in a message", itemsMax],
    ],
    [
      ["members", membersMax],
      ["the members accepted in a message", receivedMembersMax],
    ],
    [
      ["members", membersMax],
      ["an incarnation report", reportedMax],
    ],
    [
      ["the incarnation history", historyLengthMax],
      ["ancestors in a handshake", ancestorsMax],
    ],
    [
      ["the incarnation history as text", historyLengthMax * idBytes],
      ["the header that carries it", ancestorsLengthMax],
    ],
    // Each id that was ever used has an instance id and a removal mark.
    [
      ["the response to a joining node", memberIdsMax * 3 * idBytes + membersMax * memberBytes],
      ["that node's response limit", clusterInfoBytesMax],
    ],
    [
      ["the members of a cluster", membersMax * memberBytes],
      ["a forwarded response", forwardedBytesMax],
    ],
  ];
}

function stateRelations(): readonly Relation[] {
  return [
    // Table keys add a kind prefix, numbers and separators to a name.
    [
      ["a name with the prefix and suffix of a table key", machine.nameBytesMax + 120],
      ["a key of a table", keyBytesMax],
    ],
    [
      ["waiters that are shown", waitersShownMax],
      ["waiters that are scanned", waitersScannedMax],
    ],
    [
      ["holds, waits and keys of one lease", machine.holdingsPerLeaseMax],
      ["rows scanned per page", rowsPerPageMax],
    ],
    [
      ["locks that are acquired together", machine.locksTogetherMax],
      ["holds, waits and keys that a lease releases in one revision", machine.holdingsPerEndingMax],
    ],
    [
      ["one value", machine.valueBytesMax],
      ["values that one entry deletes with their leases", machine.endedBytesMax],
    ],
    [
      ["values that one entry deletes with their leases", machine.endedBytesMax],
      ["values that one entry compacts", machine.compactedBytesPerEntryMax],
    ],
  ];
}

function clientRelations(api: ApiLimits): readonly Relation[] {
  const { watch, responses, bodies } = api;
  const socketMessage: Limit = ["a message of a socket", watch.messageBytesMax];
  return [
    // No node could apply a larger value from the log.
    [
      ["the API's value limit", api.valueBytesMax],
      ["the state machine's value limit", machine.valueBytesMax],
    ],
    [
      ["the API's value limit", api.valueBytesMax],
      ["the budget for incomplete bodies", bodies.unfinishedBytesMax],
    ],
    [
      [
        "a name and a comment, percent-encoded",
        3 * (machine.nameBytesMax + machine.commentBytesMax),
      ],
      ["the head of a request", api.headerBytesMax],
    ],
    [
      ["a page", api.pageBytesMax],
      ["the budget for unread responses", responses.sendingBytesMax],
    ],
    [["a watch with all its targets", targetsMax * (machine.nameBytesMax + 64)], socketMessage],
    [
      [
        "the targets of a watch and all grants of a principal",
        targetsMax + machine.rolesPerPrincipalMax * machine.grantsPerRoleMax,
      ],
      ["the narrowed targets of a watch", narrowedTargetsMax],
    ],
    [
      ["a keepalive of all leases of a socket", watch.leasesPerSocketMax * leaseIdBytes],
      socketMessage,
    ],
    [
      ["leases of a socket", watch.leasesPerSocketMax],
      ["renewals of one command", machine.renewalsMax],
    ],
    [socketMessage, ["the inbound backlog", watch.backlogBytesMax]],
    [
      ["a packet of events", watch.packetBytesMax],
      ["the window of a socket", watch.windowBytes],
    ],
    [
      ["the window of a socket", watch.windowBytes],
      ["the budget for unread watch output", watch.sendingBytesMax],
    ],
    [
      ["the contended slow-consumer timeout", watch.slowConsumerContendedMs],
      ["the normal timeout", watch.slowConsumerMs],
    ],
    [
      ["the contended slow-reader timeout", responses.slowReaderContendedMs],
      ["the normal timeout", responses.slowReaderMs],
    ],
  ];
}
