/**
 * A simulated data directory: an incarnation history, as in IDENTITY, that grows with each start
 * and can be copied.
 */

import type { NodeId } from "../../../../src/core/raft/types.ts";
import {
  currentIncarnation,
  emptyHistory,
  type IncarnationHistory,
  withIncarnation,
  withPeerContact,
} from "../../../../src/node/storage/incarnation-history.ts";
import type { PeerIncarnation } from "../../../../src/node/transport/incarnation.ts";

let runs = 0;

/** One data directory of `nodeId`. */
export class DirectoryHistory {
  history: IncarnationHistory;
  readonly #nodeId: NodeId;

  constructor(nodeId: NodeId, history: IncarnationHistory = emptyHistory) {
    this.#nodeId = nodeId;
    this.history = history;
  }

  /** Starts the next incarnation and returns its claim, which is first recorded in the history. */
  start(): PeerIncarnation {
    runs += 1;
    this.history = withIncarnation(this.history, `run${runs}`);
    return { nodeId: this.#nodeId, instanceId: "folder", ...currentIncarnation(this.history) };
  }

  /** The current incarnation learns that a peer accepted it. */
  met(): void {
    this.history = withPeerContact(this.history);
  }

  /** Starts this many incarnations, all accepted, and returns the claim of the last. */
  startAndMeet(times: number): PeerIncarnation {
    let claim = this.start();
    this.met();
    for (let more = 1; more < times; more += 1) {
      claim = this.start();
      this.met();
    }
    return claim;
  }

  copy(): DirectoryHistory {
    return new DirectoryHistory(this.#nodeId, this.history);
  }
}
