/**
 * This file logs what the core refused: messages, and a log that is not of the cluster's history, which ends the
 * node.
 */
import { unreachable } from "../base/assert.ts";
import { Repeats } from "../intake/repeats.ts";
import type { ProtocolError } from "../replica/driver-options.ts";
import type { NodeLogger } from "./host.ts";

/** Milliseconds in which the same refusal of the same sender is logged once; all are counted. */
const quietMs = 10_000;
/** Senders that are remembered; a stranger may invent ids. */
const keysMax = 256;

/** Logs and counts what the core refuses. */
export type ProtocolErrorLog = {
  /** Logs and counts `fault`; `nowMs` is of any clock that never falls. */
  readonly record: (fault: ProtocolError, nowMs: number) => void;
  /** Messages refused since the start. */
  readonly rejectedCount: () => number;
};

/** `retire` is called when this node's log is not of the cluster's history. */
export function protocolErrorLog(to: { readonly logger: NodeLogger; readonly retire: () => void }): ProtocolErrorLog {
  const repeats = new Repeats({ quietMs, keysMax });
  let refused = 0;
  const messageRefused = (fields: object, suppressed: number | undefined) => {
    refused += 1;
    if (suppressed !== undefined) to.logger.warn({ ...fields, suppressed }, "rejected an invalid Raft message from a peer");
  };
  return {
    rejectedCount: () => refused,
    record: ({ kind, ...fields }, nowMs) => {
      switch (kind) {
        case "messageRefused":
          messageRefused(fields, repeats.note(JSON.stringify(fields), nowMs));
          return;
        case "ceilingReached":
          if (repeats.note(kind, nowMs) !== undefined)
            to.logger.error(fields, "the term or the log index has reached its maximum; this node will not start elections");
          return;
        case "logConflict":
          to.logger.error(fields, "the committed log conflicts with the log of the leader");
          to.retire();
          return;
        default:
          unreachable(kind);
      }
    },
  };
}

/** Advice for the operator of a node whose log is not of its cluster's history. */
export function foreignHistoryAdvice(nodeId: string): string {
  return (
    `${nodeId} is stopping: its committed log conflicts with the cluster's. Its data directory belongs to another history, or was ` +
    `restored from an older copy. Keep the directory for inspection, remove ${nodeId} from the cluster, and add a node with a new ID`
  );
}
