/**
 * This file is a data folder for the tests of starts: a line of runs that goes on with each start and can be copied, as `IDENTITY`
 * holds it.
 */

import type { NodeId } from "../../src/raft/types.ts";
import {
  currentIncarnation,
  emptyHistory,
  type IncarnationHistory,
  withIncarnation,
  withPeerContact,
} from "../../src/storage/incarnation-history.ts";
import type { PeerIncarnation } from "../../src/transport/incarnation.ts";

let runs = 0;

/** One folder of `nodeId` and its line of runs. */
export class LineOfRuns {
  line: IncarnationHistory;
  readonly #nodeId: NodeId;

  constructor(nodeId: NodeId, line: IncarnationHistory = emptyHistory) {
    this.#nodeId = nodeId;
    this.line = line;
  }

  /** What the next run says of itself; it is in the line before it says so. */
  start(): PeerIncarnation {
    runs += 1;
    this.line = withIncarnation(this.line, `run${runs}`);
    return { nodeId: this.#nodeId, instanceId: "folder", ...currentIncarnation(this.line) };
  }

  /** The present run hears that it was let in. */
  met(): void {
    this.line = withPeerContact(this.line);
  }

  /** As many runs as that, all of which were let in. The claim of the last one. */
  startAndMeet(times: number): PeerIncarnation {
    let claim = this.start();
    this.met();
    for (let more = 1; more < times; more += 1) {
      claim = this.start();
      this.met();
    }
    return claim;
  }

  copy(): LineOfRuns {
    return new LineOfRuns(this.#nodeId, this.line);
  }
}
