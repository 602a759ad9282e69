/**
 * This file is what a node reports to others of the starts that it has seen, what they report, and when its own run may send messages: once
 * enough others have let it in. Starts are sent on each stream before anything else, and to all as soon as more is known.
 */
import type { NodeId } from "../raft/types.ts";
import type { Admission, Claim, Quorum, SelfClaim, StartNews, Welcome } from "./claim.ts";
import type { StartsReport } from "./starts-frame.ts";

/** What a node reports to another one: `counts` is about the start of that one, if it is among them. */
type StartsToSend = { readonly starts: ReadonlyMap<NodeId, SelfClaim>; readonly counts: boolean };

type StartExchangeOptions = {
  readonly nodeId: NodeId;
  /** The present run of this node. */
  readonly self: SelfClaim;
  /** What is sent and received; undefined: nothing is. */
  readonly starts: StartNews | undefined;
  /** This run begins to send messages, and others have let it in: to be kept durably before that. */
  readonly onAdmitted: () => void;
  /** Before so many other nodes have let this run in, nothing is sent. */
  readonly admissionsWanted: () => number;
  /** How far this node knows its log to be committed. */
  readonly commitIndex: () => number;
  /** All members, as far as this node knows. */
  readonly members: () => readonly NodeId[];
  /** Those to whom a stream is kept. */
  readonly peers: () => Iterable<NodeId>;
  /** Sends it on the stream to `peer`, in order; lost while none is open, since it is sent again when one opens. */
  readonly send: (peer: NodeId, report: StartsToSend) => void;
  /** A later start of that node was seen elsewhere: an earlier run is not listened to any more. */
  readonly cut: (news: Claim) => void;
};

/** Of one run, from its start to its end. */
export class StartExchange {
  readonly #options: StartExchangeOptions;
  /** The nodes that have let this run in, and remember its start durably. */
  readonly #admittedBy = new Set<NodeId>();
  /** The starts that were sent last. */
  #sent: ReadonlyMap<NodeId, SelfClaim> = new Map();
  /** That of the peer which knew the most of the log when it let this run in. */
  #told: Quorum = { admissions: 0, commitIndex: 0, members: [] };
  #speaks = false;
  #isKept = false;

  constructor(options: StartExchangeOptions) {
    this.#options = options;
  }

  /** Whether messages may be sent. */
  maySpeak(): boolean {
    // For good: a leader that adds a member must be heard by it before that one can have let it in.
    this.#speaks ||= this.#admittedBy.size >= this.#options.admissionsWanted() || this.#hasToldQuorum();
    this.#keep();
    return this.#speaks;
  }

  /** What a run that was judged so is answered. To be called for each one, so that all peers hear of its start first. */
  answer(admission: Admission): Admission {
    this.sendNews();
    if (admission.kind === "refused") return admission;
    const { admissionsWanted, commitIndex, members } = this.#options;
    return { ...admission, quorum: { admissions: admissionsWanted(), commitIndex: commitIndex(), members: members() } };
  }

  /** A stream to `peer` is open, which has let this run in. To be called before any message on it. */
  opened(peer: NodeId, { counts, quorum }: Welcome): void {
    if (quorum !== undefined && quorum.commitIndex > this.#told.commitIndex) this.#told = quorum;
    if (counts) this.#countAdmission(peer);
    this.#sendTo(peer);
  }

  /** `from`, whose stream was admitted, reports which starts it knows. */
  receive(from: NodeId, { starts, counts }: StartsReport): void {
    const { nodeId, self } = this.#options;
    const isOurs = (named: Claim) =>
      named.nodeId === nodeId && named.instanceId === self.instanceId && named.runId === self.runId;
    // A node that let this run in earlier, without counting, counts now.
    if (counts && starts.some(isOurs)) this.#countAdmission(from);
    for (const news of this.#options.starts?.receive(from, starts) ?? []) this.#options.cut(news);
    this.sendNews();
  }

  /** To all, before anything else is said, when more is known than was sent. */
  sendNews(): void {
    const known = this.#options.starts?.known();
    if (known === undefined || known === this.#sent) return;
    this.#sent = known;
    this.sendAll();
  }

  /** To all, as it is: a receiver that did not know yet that this node is a member has ignored it. */
  sendAll(): void {
    for (const peer of this.#options.peers()) this.#sendTo(peer);
  }

  /** A cluster may have shrunk while this node was away, and only a node that speaks is sent that part of the log. */
  #hasToldQuorum(): boolean {
    if (this.#told.commitIndex <= this.#options.commitIndex()) return false;
    // This run still calls those that were removed, and they have not heard of the runs since.
    const admittedBy = [...this.#admittedBy].filter((id) => this.#told.members.includes(id));
    return admittedBy.length >= Math.max(1, this.#told.admissions);
  }

  #countAdmission(by: NodeId): void {
    this.#admittedBy.add(by);
    this.#keep();
  }

  /** A run that has sent nothing has promised nothing, so the next one of its folder need not be told from it. */
  #keep(): void {
    if (this.#isKept || !this.#speaks || this.#admittedBy.size === 0) return;
    this.#isKept = true;
    this.#options.onAdmitted();
  }

  #sendTo(peer: NodeId): void {
    const { starts, send } = this.#options;
    if (starts !== undefined) send(peer, { starts: starts.known(), counts: starts.counts(peer) });
  }
}
