/**
 * Decides which nodes may stop without costing the cluster its quorum. A supervisor may stop
 * several nodes at once, and each of them would see that the others still run. So they ask the
 * leader, which counts a node as down from the moment that it may stop.
 *
 * A permit covers only the time until the node begins to stop. From then on, the node itself says
 * that it is stopping, to whichever leader queries it, and only a restart clears that. So a voter
 * counts only if it had no permit when the leader queried it, and responded that it is running.
 *
 * That all voters ask says nothing about why: machines that were started together expire together.
 */
import { memberName } from "../../base/member-name.ts";
import type { Membership, NodeId } from "../../raft/types.ts";

export type MemberState = "running" | "stopping" | "unreachable";

/** What the leader knows about the members. */
type VoterHealth = Pick<Membership, "voters" | "votersOutgoing"> & {
  /** The members that have caught up, and have responded that they are running. */
  readonly healthy: readonly NodeId[];
  /** When the leader queried them. A permit that has expired since may have been used. */
  readonly queriedAtMs: number;
};

/**
 * The time that a supervisor has to signal the node. A permit expires, because an operator may ask
 * and then leave the node running.
 */
const signalWithinMs = 10_000;

/**
 * The permits of one leader in one term. They are not replicated, so a new leader first lets its
 * predecessor's expire.
 */
export class StopPermits {
  readonly #permitMs: number;
  readonly #sinceMs: number;
  /** By member name, so the limit on member IDs also limits this map. */
  readonly #expiriesMs = new Map<string, number>();
  /** When each member last asked to stop or was offered the leadership, also by name. */
  readonly #passedOverAtMs = new Map<string, number>();

  constructor(electionMs: number, nowMs: number) {
    // The election timeout allows for the response to reach the supervisor.
    this.#permitMs = signalWithinMs + electionMs;
    this.#sinceMs = nowMs;
  }

  has(id: string, nowMs: number): boolean {
    return nowMs < (this.#expiriesMs.get(memberName(id)) ?? Number.NEGATIVE_INFINITY);
  }

  /** Whether a permit of an earlier leader may still be valid. */
  mayHaveUnknown(nowMs: number): boolean {
    return nowMs < this.#sinceMs + this.#permitMs;
  }

  /** Grants a permit to a member, or returns why it must wait and ask again. */
  request(name: string, health: VoterHealth, nowMs: number): string | undefined {
    this.#passedOverAtMs.set(name, nowMs);
    const blocker = this.#blocker(name, health);
    if (blocker === undefined) this.#expiriesMs.set(name, nowMs + this.#permitMs);
    return blocker;
  }

  /**
   * Chooses a voter that has not asked to stop lately, so that voters that all wait do not pass the
   * leadership around. A new leader does not know yet who asks. A voter may decline, so the next
   * call chooses another.
   */
  chooseSuccessor(healthy: readonly NodeId[], nowMs: number): NodeId | undefined {
    const successor = healthy.find(
      (id) => nowMs >= (this.#passedOverAtMs.get(memberName(id)) ?? this.#sinceMs) + this.#permitMs,
    );
    if (successor !== undefined) this.#passedOverAtMs.set(memberName(successor), nowMs);
    return successor;
  }

  #blocker(
    name: string,
    { voters, votersOutgoing, healthy, queriedAtMs }: VoterHealth,
  ): string | undefined {
    const all = [...new Set([...voters, ...votersOutgoing])];
    const others = all.filter((id) => memberName(id) !== name);
    const isLearner = others.length === all.length;
    // A cluster of one has no other voter to wait for.
    if (isLearner || others.length === 0) return undefined;
    if (this.mayHaveUnknown(queriedAtMs))
      return "the leader is new, and its predecessor may have let another voter stop";
    const staying = others.filter((id) => healthy.includes(id) && !this.has(id, queriedAtMs));
    const hasQuorum = (set: readonly NodeId[]) =>
      set.length === 0 || 2 * set.filter((id) => staying.includes(id)).length > set.length;
    if (hasQuorum(voters) && hasQuorum(votersOutgoing)) return undefined;
    const missing = others.filter((id) => !staying.includes(id));
    if (missing.length === 0)
      return `the cluster has only ${voters.length} voters, and needs both. Add one, or remove ${name}`;
    return `the cluster would lose its quorum, because these voters are down, behind or stopping: ${missing.join(", ")}`;
  }
}
