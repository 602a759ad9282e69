import { assert, unreachable } from "../../../src/core/base/assert.ts";
import type { RaftView } from "../../../src/core/raft/node.ts";
import {
  type LogIndex,
  type Message,
  type NodeId,
  toClusterTimeMs,
  toLogIndex,
} from "../../../src/core/raft/types.ts";
import { CorruptRecord } from "../../../src/node/storage/errors.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";

const violationKinds = [
  "heartbeat",
  "appendEntries",
  "timeoutNow",
  "snapshot",
  "fallingTime",
  "beyondTheLog",
] as const;
type Violation = {
  readonly to: SimNode;
  readonly raft: RaftView;
  readonly leaderId: NodeId;
  readonly faultyPeer: SimNode;
};

/**
 * Sends the protocol violations that nodes promise to tolerate: a member claims another leader's
 * term, transfers leadership that it does not have, acknowledges entries that do not exist or
 * replays an old snapshot, or a leader's entries go back in time. The receiver must reject all of
 * them. It can do so only if it knows its leader, so only such nodes are targeted.
 */
export class FaultyPeers {
  readonly counts: Record<string, number> = {};
  readonly #nodes: () => readonly SimNode[];
  readonly #log: (line: string) => void;

  constructor(nodes: () => readonly SimNode[], log: (line: string) => void) {
    this.#nodes = nodes;
    this.#log = log;
  }

  /** Whether any faulty message has been sent. */
  get hasSent(): boolean {
    return Object.keys(this.counts).length > 0;
  }

  /** Sends `times` faulty messages, each to a random node that knows its leader. */
  send(fault: { readonly times: number; readonly salt: number }): void {
    const random = randomStreams(fault.salt).directories;
    const nodes = this.#nodes().filter((node) => node.alive && !node.paused);
    for (let left = fault.times; left > 0 && nodes.length > 0; left--)
      this.#sendViolationTo(random.pick(nodes), random);
  }

  #sendViolationTo(to: SimNode, random: RandomStream): void {
    const raft = to.process?.service.inside.raft;
    const leaderId = raft?.status.leaderId ?? null;
    const others = this.#nodes().filter(
      (node) => node !== to && node.id !== leaderId && node.alive,
    );
    if (raft === undefined || leaderId === null || others.length === 0) return;
    const kind = random.pick(violationKinds);
    const violation = { to, raft, leaderId, faultyPeer: random.pick(others) };
    if (!unlessCorrupted(() => this.#sendViolation(kind, violation))) return;
    this.counts[`lies.${kind}`] = (this.counts[`lies.${kind}`] ?? 0) + 1;
    this.#log(`${to.id} is lied to: ${kind}`);
  }

  #sendViolation(kind: (typeof violationKinds)[number], violation: Violation): boolean {
    const { to, raft, leaderId, faultyPeer } = violation;
    const { currentTerm: term, role, lastIndex: prevLogIndex } = raft.status;
    const header = { from: faultyPeer.id, to: to.id, term };
    const deliver = (message: Message): boolean => {
      to.receive(message, null);
      return true;
    };
    const prevLogTerm = raft.termAt(prevLogIndex);
    assert(prevLogTerm !== undefined, `no term at the last index ${prevLogIndex}`);
    const end = { prevLogIndex, prevLogTerm };
    switch (kind) {
      case "heartbeat":
        return deliver({ ...header, kind, leaderCommit: toLogIndex(0), round: 0 });
      case "appendEntries":
        return deliver({ ...header, kind, ...end, entries: [], leaderCommit: toLogIndex(0) });
      case "timeoutNow":
        // Only followers are targeted, because a leader does not campaign in its own term.
        return role === "follower" && deliver({ ...header, kind });
      case "beyondTheLog":
        if (role !== "leader") return false;
        return deliver({
          ...header,
          kind: "appendEntriesAccepted",
          matchIndex: toLogIndex(end.prevLogIndex + 1),
        });
      case "snapshot":
        return this.#repeatState(violation);
      case "fallingTime": {
        const beforeMs = raft.lastClusterTimeMs();
        if (role === "leader" || beforeMs === 0) return false;
        const entry = { index: toLogIndex(end.prevLogIndex + 1), term, wallTimeMs: 0 };
        const entries = [
          {
            ...entry,
            clusterTimeMs: toClusterTimeMs(beforeMs - 1),
            payload: { kind: "noop" } as const,
          },
        ];
        return deliver({
          ...header,
          from: leaderId,
          kind: "appendEntries",
          ...end,
          entries,
          leaderCommit: toLogIndex(0),
        });
      }
      default:
        return unreachable(kind);
    }
  }

  /** Offers a non-leader's snapshot, as if a transfer had delivered it. */
  #repeatState({ to, raft, faultyPeer }: Violation): boolean {
    const faultyRaft = faultyPeer.process?.service.inside.raft;
    const index = faultyPeer.durableAppliedIndex as LogIndex;
    if (faultyRaft === undefined || index < faultyRaft.status.baseIndex || index === 0)
      return false;
    const { process, disk } = to;
    if (process === null || to.paused || process.transfer.isReceiving) return false;
    const snapshot = faultyRaft.snapshotMetaAt(index);
    to.enter(process, () => {
      disk.receive(faultyPeer.disk.image(snapshot));
      process.transfer.markInjected();
      process.service.snapshotReceived({
        from: faultyPeer.id,
        term: raft.status.currentTerm,
        snapshot,
      });
    });
    return true;
  }
}

/**
 * A faulty message is built from the receiver's log. If that log is corrupted, the receiver must
 * detect it itself.
 */
function unlessCorrupted(log: () => boolean): boolean {
  try {
    return log();
  } catch (error) {
    if (error instanceof CorruptRecord) return false;
    throw error;
  }
}
