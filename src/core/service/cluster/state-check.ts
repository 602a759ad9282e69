import { hash as hashText } from "node:crypto";
import type { BodyOf } from "../../machine/command.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import { clusterVersionMin } from "../../machine/versions.ts";
import { hasQuorum, membersOf, type RaftStatus } from "../../raft/index.ts";
import type { LogIndex, NodeId } from "../../raft/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { StateMismatch, StateVerdict } from "../types.ts";
import { firstSlice, hashSlice, type SliceHash } from "./state-hash.ts";

export type StateCommand = BodyOf<"stateCheck"> | BodyOf<"stateReport">;

/** What the check needs from its node. */
type Replica = {
  readonly tables: TableReader;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly status: () => Pick<
    RaftStatus,
    "id" | "role" | "currentTerm" | "membership" | "diverged"
  >;
  readonly propose: (command: StateCommand, deadlineMs: number, settle?: () => void) => void;
  /** A majority has contradicted this node's state. */
  readonly diverge: () => void;
  readonly sendSnapshot: (to: NodeId) => void;
};

/** The hashes of one slice, or of a whole pass. */
type Comparison = {
  readonly own: string;
  readonly reported: Map<NodeId, string>;
  /** The index at which the pass began, or null for a slice. */
  readonly passFrom: LogIndex | null;
  isReported: boolean;
};

/** `hashes` covers the slices so far. */
type Pass = { readonly from: LogIndex; hashes: string; isEqual: boolean };

/** The pause between two slices of a pass, which keeps the cost near 1 % of a core. */
const slicePauseMs = 1_000;
const proposalTimeoutMs = 10_000;
/** How often a diverged node requests a snapshot while none is arriving. */
const requestPauseMs = 5_000;
/**
 * A report that comes later than this many slices is ignored. The next pass finds the difference
 * again.
 */
const comparisonsMax = 64;

/**
 * Detects a replica whose state differs from that of a majority, and has it repaired.
 *
 * The leader walks through the state with a series of `stateCheck` commands, called a pass. Each
 * names a slice of rows, which every node hashes right after it has applied that entry, and so at
 * the same index. Each also carries the leader's hash of the previous slice, which every node
 * compares with its own. No old state is kept, and the work of each step is limited.
 *
 * A node that sees another hash than its own publishes its own in a `stateReport`, so a dispute
 * soon has every node's. A node whose hash differs from that of a quorum has diverged
 * (`raft/divergence.ts`). Each node also reports one hash for the whole pass. A quorum that agrees
 * on it confirms the state.
 *
 * The results are local to the node, and never influence the replicated state. Only divergence
 * survives a restart.
 */
export class StateCheck {
  /**
   * The first difference from a leader since the last pass that matched completely, unless a quorum
   * has sided with this node.
   */
  mismatch: StateMismatch | null = null;
  /** Passes in which this node compared every slice, whatever the result. */
  completedPasses = 0;
  readonly #replica: Replica;
  readonly #intervalMs: number;
  /** This node's hash of the latest slice. A new leader continues the pass from it. */
  #last: (SliceHash & { readonly index: LogIndex }) | null = null;
  /** Null between passes, and if this node has missed a slice. */
  #pass: Pass | null = null;
  /** By log index, oldest first. */
  readonly #comparisons = new Map<LogIndex, Comparison>();
  /** Each waits for a pass that begins after its index. */
  #awaited: { readonly index: LogIndex; readonly settle: (verdict: StateVerdict) => void }[] = [];
  /** The members that a quorum has contradicted, until one confirms a whole pass of theirs. */
  readonly #contradicted = new Set<NodeId>();
  #isPassWanted = false;
  /** The latest entry that this node has skipped, until a whole pass has followed it. */
  #skippedIndex: LogIndex | null = null;
  #lastActiveMs: number;
  #nextRequestMs = 0;
  #isProposing = false;

  /**
   * `intervalMs` is the pause between two passes. With 0, this node starts none, but still takes
   * part in those of other leaders.
   */
  constructor(replica: Replica, intervalMs: number) {
    this.#replica = replica;
    this.#intervalMs = intervalMs;
    this.#lastActiveMs = replica.clock.monotonicMs();
  }

  /** Call it every few ticks. */
  tick({ isReceivingSnapshot }: { readonly isReceivingSnapshot: boolean }): void {
    const status = this.#replica.status();
    const nowMs = this.#replica.clock.monotonicMs();
    const isRequestDue = !isReceivingSnapshot && nowMs >= this.#nextRequestMs;
    if (status.diverged && status.role === "follower" && isRequestDue)
      this.#requestSnapshot(status.id, nowMs);
    if (status.diverged || this.#isProposing || !this.#isEnabled) return;
    if (this.#skippedIndex !== null && this.#pass === null)
      this.#proposeCheck({ member: status.id, previous: null, slice: firstSlice }, nowMs);
    else if (status.role === "leader") this.#continuePass(status.id, nowMs);
  }

  /**
   * Call it as soon as this node follows a new leader. That leader may not know of this node's
   * state, and must not leave it as the last voter.
   */
  leaderChanged(): void {
    const { id, diverged } = this.#replica.status();
    if (diverged) this.#requestSnapshot(id, this.#replica.clock.monotonicMs());
  }

  /**
   * This node could not read an entry that others may have applied. It starts a pass, whatever its
   * role, and the leader continues that. Further skips wait for the end of the pass, because a
   * series of them would otherwise keep it at its first slice.
   */
  skipped(index: LogIndex): void {
    if (this.#skippedIndex === null) this.#pass = null;
    this.#skippedIndex = index;
  }

  /**
   * Calls `settle` once a quorum has compared a state that is at least as new as the applied one.
   * That may never happen. Returns false, and never calls it, if this node starts no comparisons.
   */
  confirm(settle: (verdict: StateVerdict) => void): boolean {
    if (this.#intervalMs === 0 || membersOf(this.#replica.status().membership).length === 1)
      return false;
    this.#awaited.push({ index: readMeta(this.#replica.tables).appliedIndex, settle });
    this.startPass();
    return true;
  }

  /**
   * Whether a member may still need a repair. Another member's repair shows only in the next pass,
   * which `startPass` brings forward.
   */
  mayNeedRepair(member: NodeId): boolean {
    const { id, diverged } = this.#replica.status();
    return member === id ? diverged : this.#contradicted.has(member);
  }

  /** Makes a leader start the next pass without the usual pause. */
  startPass(): void {
    this.#isPassWanted = true;
  }

  /** Call it while the tables show exactly the entry that holds `command`. */
  applied(command: StateCommand): void {
    if (command.kind === "stateCheck") this.#check(command);
    else if (command.hashed !== null) this.#compare(command.member, command.hashed);
    else {
      this.#contradicted.add(command.member);
      this.#replica.sendSnapshot(command.member);
    }
  }

  /** A snapshot has replaced the state to which the results belong. */
  stateReplaced(): void {
    this.mismatch = null;
    this.#last = null;
    this.#pass = null;
    this.#skippedIndex = null;
    this.#comparisons.clear();
    this.#settle("unknown");
  }

  get #isEnabled(): boolean {
    const { tables, status } = this.#replica;
    if (this.#intervalMs === 0 || readMeta(tables).clusterVersion < clusterVersionMin) return false;
    return membersOf(status().membership).length > 1;
  }

  #continuePass(member: NodeId, nowMs: number): void {
    const last = this.#last;
    const pauseMs =
      last === null && !this.#isPassWanted
        ? this.#intervalMs
        : Math.min(slicePauseMs, this.#intervalMs);
    if (nowMs - this.#lastActiveMs < pauseMs) return;
    const previous = last && { index: last.index, hash: last.hash };
    const slice = last === null ? firstSlice : last.next;
    this.#proposeCheck({ member, previous, slice }, nowMs);
  }

  #proposeCheck(check: Omit<BodyOf<"stateCheck">, "kind">, nowMs: number): void {
    this.#isProposing = true;
    this.#replica.propose({ kind: "stateCheck", ...check }, nowMs + proposalTimeoutMs, () => {
      this.#isProposing = false;
    });
  }

  #requestSnapshot(member: NodeId, nowMs: number): void {
    this.#nextRequestMs = nowMs + requestPauseMs;
    this.#replica.propose({ kind: "stateReport", member, hashed: null }, this.#nextRequestMs);
  }

  #check({ member, previous, slice }: BodyOf<"stateCheck">): void {
    const { tables, clock } = this.#replica;
    const index = readMeta(tables).appliedIndex;
    const last = this.#last;
    if (previous === null) {
      this.#pass = { from: index, hashes: "", isEqual: true };
      this.#isPassWanted = false;
    } else if (previous.index !== last?.index) this.#pass = null;
    else {
      const isEqual = previous.hash === last.hash;
      // A difference from another leader is news, because that leader may be the one that is wrong.
      if (!isEqual && this.mismatch?.leaderId !== member)
        this.mismatch = { index: last.index, leaderId: member };
      if (this.#pass !== null) {
        this.#pass.hashes = hashText("sha256", this.#pass.hashes + last.hash, "base64url");
        this.#pass.isEqual &&= isEqual;
      }
      this.#compare(member, previous);
    }

    this.#lastActiveMs = clock.monotonicMs();
    this.#last = slice && { index, ...hashSlice(tables, slice) };
    if (this.#last !== null) this.#begin(index, this.#last.hash, null);
    else if (this.#pass !== null) this.#endPass(index, this.#pass);
  }

  #endPass(index: LogIndex, { from, hashes, isEqual }: Pass): void {
    this.#pass = null;
    this.completedPasses += 1;
    if (from > (this.#skippedIndex ?? 0)) this.#skippedIndex = null;
    if (isEqual) this.mismatch = null;
    if (hashes !== "") this.#report(index, this.#begin(index, hashes, from));
  }

  #begin(index: LogIndex, own: string, passFrom: LogIndex | null): Comparison {
    const comparison = { own, passFrom, reported: new Map(), isReported: false };
    this.#comparisons.set(index, comparison);
    const [oldest = index] = this.#comparisons.keys();
    if (this.#comparisons.size > comparisonsMax) this.#comparisons.delete(oldest);
    return comparison;
  }

  #report(index: LogIndex, comparison: Comparison): void {
    if (comparison.isReported) return;
    comparison.isReported = true;
    const { status, clock, propose } = this.#replica;
    const hashed = { index, hash: comparison.own };
    propose(
      { kind: "stateReport", member: status().id, hashed },
      clock.monotonicMs() + proposalTimeoutMs,
    );
  }

  #compare(
    member: NodeId,
    { index, hash }: { readonly index: LogIndex; readonly hash: string },
  ): void {
    const comparison = this.#comparisons.get(index);
    if (comparison === undefined) return;
    const { id, membership } = this.#replica.status();
    const { own, reported, passFrom } = comparison;
    reported.set(member, hash);
    if (member === id) comparison.isReported = true;
    if (hash !== own) this.#report(index, comparison);
    const agreed = [...reported.values()].find((each) =>
      hasQuorum(membership, (voter) => reported.get(voter) === each),
    );
    if (agreed === undefined) return;
    for (const [other, its] of reported) {
      if (its !== agreed) this.#contradicted.add(other);
      else if (passFrom !== null) this.#contradicted.delete(other);
    }
    if (hash !== agreed) return;

    if (hash !== own) {
      this.#settle("contradicted");
      this.#nextRequestMs = 0;
      this.#replica.diverge();
      return;
    }
    if (this.mismatch?.index === index) this.mismatch = null;
    if (passFrom !== null) this.#settle("confirmed", passFrom);
  }

  /** Settles the `confirm` calls that wait for a state before the index `before`. */
  #settle(verdict: StateVerdict, before = Number.POSITIVE_INFINITY): void {
    const settled = this.#awaited.filter(({ index }) => index < before);
    this.#awaited = this.#awaited.slice(settled.length);
    for (const { settle } of settled) settle(verdict);
  }
}
