import { unreachable } from "../../../src/core/base/assert.ts";
import type { Message } from "../../../src/core/raft/types.ts";

/**
 * What must be durable on the sender's disk before a message is sent (§3.8). `vote`: the vote that
 * it grants. `term`: its term. `candidacy`: the sender's vote for itself.
 */
export type Claim = "vote" | "term" | "candidacy" | "nothing";

export function claimOf(message: Message): Claim {
  switch (message.kind) {
    case "voteResponse":
      return message.voteGranted ? "vote" : "nothing";
    case "heartbeatResponse":
      // Round 0 confirms nothing. It only informs an old leader of the newer term.
      return message.round > 0 ? "term" : "nothing";
    case "appendEntriesAccepted":
    case "appendEntriesRejected":
      return "term";
    case "voteRequest":
      return "candidacy";
    case "preVoteRequest":
    case "preVoteResponse":
    case "appendEntries":
    case "heartbeat":
    case "readIndexRequest":
    case "readIndexResponse":
    case "proposeRequest":
    case "proposeRefused":
    case "flushRequest":
    case "flushResponse":
    case "timeoutNow":
      return "nothing";
    default:
      return unreachable(message);
  }
}
