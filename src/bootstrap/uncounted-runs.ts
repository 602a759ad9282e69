/**
 * This file decides whether a node counts among those that have let in a run of another one. A node that has just
 * joined, or has lost `PEERS`, cannot distinguish a node from an older copy of its folder. It must not refuse the run, because it does
 * not know the leader that calls it either. So the run is let in, but does not count the newcomer among the nodes that let it in, and
 * the newcomer remembers nothing of it: otherwise an older copy that came first would cause the node itself to be refused. Pure.
 *
 * A node vouches for the runs of a folder as soon as so many members have reported the starts that they have seen that the remaining
 * ones are too few to let a run in: every run that had sent a message by then is known to one of the reporters, so the newcomer knows
 * as much as a member that was there all the time. That one member reports the run is not enough: its knowledge would count twice.
 * A node that let in the first run of a folder was there all the time. From then on it vouches for all later runs of the folder, also
 * after restarts.
 */
import { own } from "../base/own.ts";
import type { Membership, NodeId } from "../raft/types.ts";
import type { KnownStart, StartClaim, StartRegister } from "./starts.ts";

/** Runs that wait to count: more than any cluster has members. A run that is left out is let in again at its next call. */
const waitingMax = 256;

/** The membership as far as this node knows it now. */
export type MembersNow = {
  readonly members: Pick<Membership, "voters" | "votersOutgoing" | "learners" | "learnersNext">;
  /** Before so many other nodes have let a run in, it sends nothing (`admissionsWanted`). */
  readonly admissionsWanted: () => number;
  /** Nothing is remembered of nodes that are no members, which may use any id. */
  readonly isMember: (id: NodeId) => boolean;
  /** The instance that the replicated state has for a node; undefined when it has none. */
  readonly instanceOf: (id: NodeId) => string | undefined;
};

type Remembered = {
  /** The nodes for whose remembered folder this one already vouched before this start. */
  readonly vouched?: Iterable<NodeId>;
  /** This node was there when the cluster began, and has forgotten nothing since. */
  readonly remembersBeginning: boolean;
  /** The folders of the first members, if this is one of them and takes part for the first time. */
  readonly formedWith?: Readonly<Record<string, string>>;
};

/** What one node knows besides its register: which members have reported in its present run, and which runs it let in without counting. */
export class UncountedRuns {
  readonly #self: NodeId;
  readonly #register: StartRegister;
  readonly #remembersBeginning: boolean;
  readonly #formedWith: Readonly<Record<string, string>>;
  /** The folder of each node for whose runs this one vouches. */
  readonly #vouched: Map<NodeId, string>;
  /** The members that have reported the starts they have seen. */
  readonly #reportedBy = new Set<NodeId>();
  /** The last run of each node that was let in and does not count yet. */
  readonly #waiting = new Map<NodeId, KnownStart>();

  constructor(self: NodeId, register: StartRegister, { vouched = [], remembersBeginning, formedWith = {} }: Remembered) {
    this.#self = self;
    this.#register = register;
    this.#remembersBeginning = remembersBeginning;
    this.#formedWith = formedWith;
    this.#vouched = new Map();
    for (const id of vouched) {
      const known = register.known.get(id);
      if (known !== undefined) this.#vouched.set(id, known.instanceId);
    }
  }

  /** The member `from` has reported all starts that it has seen, possibly none; new ones are in the register already. */
  reportedBy(from: NodeId): void {
    this.#reportedBy.add(from);
  }

  /** To be called when this and the start are durable: see `admitRun` and `takeCountedRuns`. */
  vouch(nodeId: NodeId, { instanceId }: Pick<KnownStart, "instanceId">): void {
    this.#vouched.set(nodeId, instanceId);
    this.#waiting.delete(nodeId);
  }

  isVouched(nodeId: NodeId, { instanceId }: Pick<KnownStart, "instanceId">): boolean {
    return this.#vouched.get(nodeId) === instanceId;
  }

  /**
   * The register lets `claim` in. True: the run counts this node among those that did, and is answered so once the claim, and that this
   * node vouches for its folder, are durable. Nobody counts who remembers nothing: the next run of the folder would have a number
   * that no member has seen, and be taken for one of a copy.
   */
  admitRun(claim: StartClaim, now: MembersNow): boolean {
    const { nodeId, ...start } = claim;
    const isConclusive = this.isConclusive(claim, now);
    const keep = isConclusive && now.isMember(nodeId);
    this.#waiting.delete(nodeId);
    if (!keep) this.#add(nodeId, start);
    return keep;
  }

  /** Runs that count from now on, let in here or reported by others: to be made durable as `admitRun` says. */
  takeCountedRuns(now: MembersNow): readonly StartClaim[] {
    const found = new Map<NodeId, StartClaim>();
    for (const [nodeId, start] of this.#register.known) {
      const claim = { nodeId, ...start };
      if (!this.isVouched(nodeId, start) && now.isMember(nodeId) && this.#hasEnoughReports(nodeId, now)) found.set(nodeId, claim);
    }
    for (const [nodeId, start] of [...this.#waiting]) {
      const claim = { nodeId, ...start };
      // A member may have reported this very run before its node was known here as a member.
      const isReported = this.#register.known.get(nodeId)?.runId === start.runId;
      if (!isReported && !this.#register.isNews(claim, { instanceId: now.instanceOf(nodeId) })) this.#waiting.delete(nodeId);
      else if (now.isMember(nodeId) && this.isConclusive(claim, now)) found.set(nodeId, claim);
    }
    return [...found.values()];
  }

  /** Whether this node would know of a run later than the claim's if one had sent messages. */
  isConclusive(claim: StartClaim, now: MembersNow): boolean {
    if (own(this.#formedWith, claim.nodeId) === claim.instanceId) return true;
    return this.#isFirstToSpeak(claim, now) || this.isVouched(claim.nodeId, claim) || this.#hasEnoughReports(claim.nodeId, now);
  }

  /**
   * Whether no run of the folder has sent messages before this one, as when a cluster begins: then it has the number 1. So has a copy that
   * was made before the first message, but it names the run that sent it. It is let in by nobody who was there all the time, or hears of those
   * who were; and it is harmless when nobody knows the folder of its node, which then never was a voter.
   */
  #isFirstToSpeak({ nodeId, start, ancestors }: StartClaim, { instanceOf }: MembersNow): boolean {
    return start === 1 && (ancestors.length === 0 || this.#remembersBeginning || instanceOf(nodeId) === undefined);
  }

  /** A run sends messages once `admissionsWanted` others have let it in; so one of the reporters knows each run that has. */
  #hasEnoughReports(of: NodeId, { members, admissionsWanted }: MembersNow): boolean {
    const wanted = admissionsWanted();
    // In a cluster of one, runs need no other node, so there is none to report them; the second member is the first that can.
    if (wanted === 0) return true;
    const all = new Set([...members.voters, ...members.votersOutgoing, ...members.learners, ...members.learnersNext]);
    const others = [...all].filter((id) => id !== of && id !== this.#self);
    const reporters = others.filter((id) => this.#reportedBy.has(id)).length;
    return reporters > others.length - wanted;
  }

  #add(nodeId: NodeId, start: KnownStart): void {
    const [oldest] = this.#waiting.keys();
    if (this.#waiting.size >= waitingMax && oldest !== undefined) this.#waiting.delete(oldest);
    this.#waiting.set(nodeId, start);
  }
}
