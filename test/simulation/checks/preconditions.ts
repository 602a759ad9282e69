import {
  type Entry,
  type LostLog,
  type Message,
  toLogIndex,
} from "../../../src/core/raft/types.ts";
import type { LogWrite } from "../../../src/core/replica/ports.ts";
import type { NodeView } from "../world/node-view.ts";
import type { CheckName, Report } from "./finding.ts";

type Actor = Pick<NodeView, "id" | "commitIndex" | "memberships" | "termAt" | "disk">;

type PreconditionsWorld = {
  readonly report: Report;
  readonly nowMs: () => number;
  /** The term of each entry that is known to be committed, by index. */
  readonly committedTerms: readonly number[];
};

type MessageOf<Kind extends Message["kind"]> = Extract<Message, { readonly kind: Kind }>;
/**
 * A member's last heartbeat response in a term, as a message count, and when its read lease promise
 * expires.
 */
type HeartbeatRecord = { readonly answered: number; readonly promisedUntilMs: number };

/**
 * Checks the protocol's preconditions on every sent message and log write. Some violations cause
 * harm only if a rare fault follows at once: an unconfirmed read is stale only if another leader
 * has just committed. Here the violation itself is a finding.
 *
 * Not covered: the leader's own reads, which send no message, and a quarantine that a snapshot
 * ends.
 */
export class Preconditions {
  readonly #world: PreconditionsWorld;
  #messages = 0;
  /** When each read was requested, as a message count and a term, by node and read id. */
  readonly #reads = new Map<string, { readonly asked: number; readonly term: number }>();
  /** By member and term. */
  readonly #heartbeats = new Map<string, HeartbeatRecord>();
  /** Terms whose leader has sent TimeoutNow. */
  readonly #handedOver = new Set<number>();
  /** The term in which each proposal was forwarded, by incarnation and sequence number. */
  readonly #forwardedIn = new Map<string, number>();
  readonly #changes: Entry[] = [];

  constructor(world: PreconditionsWorld) {
    this.#world = world;
  }

  /** Called when `node` sends `message`. */
  onSend(node: Actor, message: Message): void {
    this.#messages++;
    const { kind, from, term } = message;
    if (kind === "heartbeatResponse" && message.round > 0) this.#recordResult(message);
    if (kind === "timeoutNow") this.#handedOver.add(term);
    if (kind === "proposeRequest")
      for (const { id } of message.proposals)
        this.#forwardedIn.set(`${id.incarnationId}/${id.sequence}`, term);
    if (kind === "readIndexRequest") this.#checkReadId(node, `${from}/${message.readId}`, term);
    if (kind === "readIndexResponse" && message.index !== null) this.#checkRead(node, message);
    if (kind === "appendEntries")
      for (const entry of message.entries) this.#checkChange(node, entry);
    if (kind === "voteResponse" && message.voteGranted && node.disk.hardState.lostLog !== null)
      this.#report(
        node,
        "quarantine",
        `votes for ${message.to} in term ${term} without what it lost`,
      );
  }

  /** Called before `write` reaches the node's log. */
  beforeLogWrite(node: Actor, { entries, hardState }: LogWrite): void {
    const { bare: log, hardState: before } = node.disk;
    if (before.lostLog !== null && hardState?.lostLog === null)
      this.#checkRecovered(node, before.lostLog, entries.at(-1)?.index ?? log.lastIndex);
    for (const [index, entry] of entries.entries()) {
      const { payload, term } = entry;
      if (payload.kind === "noop") this.#checkClock(node, entry, entries[index - 1]);
      if (payload.kind !== "command") continue;
      const forwardedIn =
        this.#forwardedIn.get(`${payload.id.incarnationId}/${payload.id.sequence}`) ?? term;
      if (forwardedIn !== term)
        this.#report(
          node,
          "each request once",
          `entry ${entry.index} of term ${term} was forwarded in term ${forwardedIn}`,
        );
    }
  }

  #recordResult({ from, term, promiseMs }: MessageOf<"heartbeatResponse">): void {
    const key = `${from}/${term}`;
    const promisedUntilMs = Math.max(
      this.#heartbeats.get(key)?.promisedUntilMs ?? 0,
      this.#world.nowMs() + promiseMs,
    );
    this.#heartbeats.set(key, { answered: this.#messages, promisedUntilMs });
  }

  /**
   * Read ids must be unique, because the response to an earlier request may still be in flight,
   * even across a restart.
   */
  #checkReadId(node: Actor, key: string, term: number): void {
    if (this.#reads.has(key))
      this.#report(node, "reads are confirmed", `asks for read ${key} a second time`);
    this.#reads.set(key, { asked: this.#messages, term });
  }

  /**
   * A quorum has responded to this leader since the read was requested (§6.4), or its read lease
   * promises still hold (§6.4.1). A request in the leader's term counts as its sender's response.
   */
  #checkRead(node: Actor, { to, term, readId }: MessageOf<"readIndexResponse">): void {
    const request = this.#reads.get(`${to}/${readId}`);
    const asked = request?.asked ?? 0;
    const confirms = (id: string): boolean => {
      if (id === to && request?.term === term) return true;
      const heartbeat = this.#heartbeats.get(`${id}/${term}`);
      if (id === node.id || heartbeat === undefined) return id === node.id;
      return (
        heartbeat.answered > asked ||
        (this.#world.nowMs() < heartbeat.promisedUntilMs && !this.#handedOver.has(term))
      );
    };
    const isMajority = (half: readonly string[]): boolean =>
      half.length === 0 || half.filter(confirms).length * 2 > half.length;
    // One step may respond under one membership and append the next.
    if (
      !node.memberships
        .slice(-2)
        .some(({ voters, votersOutgoing }) => isMajority(voters) && isMajority(votersOutgoing))
    )
      this.#report(
        node,
        "reads are confirmed",
        `answers read ${readId} of ${to} in term ${term} without a majority`,
      );
  }

  /** A membership change is appended only after the previous one is committed (§4.1). */
  #checkChange(node: Actor, entry: Entry): void {
    if (entry.payload.kind !== "membership") return;
    if (this.#changes.some(({ index, term }) => index === entry.index && term === entry.term))
      return;
    const committed = Math.max(node.commitIndex, this.#world.committedTerms.length - 1);
    const open = this.#changes.find(
      ({ index, term }) => index > committed && index < entry.index && node.termAt(index) === term,
    );
    if (open !== undefined)
      this.#report(
        node,
        "changes of members",
        `appends ${entry.index} before ${open.index} is committed`,
      );
    this.#changes.push(entry);
  }

  /**
   * A node leaves quarantine only with every entry that may have been committed with its
   * acknowledgement.
   */
  #checkRecovered(node: Actor, lost: LostLog, lastIndex: number): void {
    const needed = this.#world.committedTerms.findLastIndex(
      (term, index) => index <= lost.lastIndex && term <= lost.term,
    );
    if (lastIndex < needed)
      this.#report(node, "quarantine", `takes part again with ${lastIndex} of ${needed} entries`);
  }

  /**
   * Cluster time does not advance between terms: a leader's first entry has the time of the
   * previous entry.
   */
  #checkClock(node: Actor, first: Entry, before: Entry | undefined): void {
    const { bare: log } = node.disk;
    const index = toLogIndex(first.index - 1);
    const previous =
      before ??
      (index === log.base.lastIncludedIndex
        ? log.base
        : log.entries({ from: index, to: index, bytesMax: 1 })[0]);
    if (previous !== undefined && first.clusterTimeMs !== previous.clusterTimeMs)
      this.#report(
        node,
        "leases",
        `term ${first.term} begins at ${first.clusterTimeMs} ms, the log ended at ${previous.clusterTimeMs}`,
      );
  }

  #report(node: Actor, check: CheckName, finding: string): void {
    this.#world.report(check, `${node.id} ${finding}`);
  }
}
