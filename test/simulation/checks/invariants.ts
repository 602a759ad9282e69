import { assert, at, unreachable } from "../../../src/core/base/assert.ts";
import type { TableWrite } from "../../../src/core/machine/state/tables.ts";
import type { Entry, HardState, Message, SnapshotMeta } from "../../../src/core/raft/types.ts";
import type { LogWrite } from "../../../src/core/replica/ports.ts";
import type { InvariantWorld, NodeView } from "../world/node-view.ts";
import { claimOf } from "./claims.ts";
import type { CheckName } from "./finding.ts";
import { type NodeObservations, newObservations } from "./node-observations.ts";
import { Preconditions } from "./preconditions.ts";
import { SeenEntries } from "./seen-entries.ts";
import { StateHashes } from "./state-hashes.ts";

/**
 * The invariants that are checked after every event: election safety, leader append-only, log
 * matching, leader completeness and state machine safety (dissertation, figure 3.2). Terms, votes,
 * commit indexes and applied indexes never regress, even across crashes, and no message is sent
 * before the state it relies on is durable. Each check is incremental, so that it is cheap enough
 * to run after every event.
 */
export class Invariants {
  readonly counts = {
    elections: 0,
    truncations: 0,
    entriesWritten: 0,
    hashesCompared: 0,
    installs: 0,
    quarantinesEnded: 0,
  };
  /** The first virtual time at which each index was known to be committed. 0 for index 0. */
  readonly committedAtMs: number[] = [0];
  /** When its leader appended each entry, by index and term. */
  readonly #appendedAtMs = new Map<string, number>();
  readonly #world: InvariantWorld;
  readonly #observations: NodeObservations[] = [];
  readonly #leaderOf = new Map<number, number>();
  readonly #entries = new SeenEntries();
  /** The term of each committed entry, by index. */
  readonly #committedTerms: number[] = [0];
  /** The term of the node that first knew each index to be committed. */
  readonly #committedIn: number[] = [0];
  /** Terms that had a candidate. */
  readonly #termsBegun = new Set<number>();
  /**
   * False once a disk has lost acknowledged entries, because durable replicas can then no longer be
   * counted.
   */
  #countsDurable = true;
  readonly #hashes = new StateHashes(this.counts);
  readonly #preconditions: Preconditions;

  constructor(world: InvariantWorld) {
    this.#world = world;
    this.#preconditions = new Preconditions({ ...world, committedTerms: this.#committedTerms });
  }

  /** The highest index that any node ever knew to be committed. */
  get committedIndex(): number {
    return this.#committedTerms.length - 1;
  }

  /** The cluster starts from a restored state. `committedEntries` is then unavailable. */
  beginAt(base: Pick<SnapshotMeta, "lastIncludedIndex" | "lastIncludedTerm">): void {
    this.#termsBegun.add(base.lastIncludedTerm);
    while (this.committedIndex < base.lastIncludedIndex) {
      this.#committedTerms.push(base.lastIncludedTerm);
      this.#committedIn.push(base.lastIncludedTerm);
      this.committedAtMs.push(0);
    }
  }

  /** Called after each event at `node`. */
  afterEvent(node: NodeView): void {
    if (!node.alive) return;
    const observed = this.#observationsOf(node.index);
    if (node.term < observed.term)
      this.#report(node, "commit and apply", `term fell from ${observed.term} to ${node.term}`);
    if (node.term > observed.term) this.#checkBegun(node);
    const termBefore = observed.term;
    observed.term = node.term;
    this.#checkLeader(node, observed);
    this.#checkCommit(node, observed);
    this.#checkHeld(node, observed, termBefore);
    if (node.appliedIndex > node.commitIndex)
      this.#report(
        node,
        "commit and apply",
        `applied ${node.appliedIndex} beyond commit ${node.commitIndex}`,
      );
  }

  /** The node's process has crashed and lost its volatile state. */
  afterCrash(node: NodeView): void {
    const observed = this.#observationsOf(node.index);
    observed.commitIndex = 0;
    observed.heldTo = 0;
    observed.leads = -1;
    observed.term = observed.durableTerm;
    observed.wroteState = false;
  }

  /** The node has detected corruption and discarded its log and state. */
  afterQuarantine(node: NodeView): void {
    const observed = this.#observationsOf(node.index);
    observed.durableApplied = 0;
    observed.quarantined = true;
    this.#countsDurable = false;
  }

  /** Called before `write` reaches the node's log. */
  beforeLogWrite(node: NodeView, write: LogWrite): void {
    this.#preconditions.beforeLogWrite(node, write);
    const { entries } = write;
    const first = entries[0];
    if (first === undefined) return;
    const { bare: log } = node.disk;
    this.counts.entriesWritten += entries.length;
    if (first.index <= log.lastIndex) {
      this.counts.truncations++;
      this.#checkOverwrite(node, entries);
    }
    let previousTerm = log.term((first.index - 1) as Entry["index"]);
    for (const entry of entries) {
      if (previousTerm === undefined)
        this.#report(node, "commit and apply", `entry ${entry.index} written after nothing`);
      else this.#checkMatching(node, entry, previousTerm);
      previousTerm = entry.term;
    }
  }

  /** Called after a write has reached the node's log. */
  afterLogWrite(node: NodeView, { hardState, compactTo }: LogWrite): void {
    const observed = this.#observationsOf(node.index);
    if (hardState !== undefined) this.#checkHardState(node, observed, hardState);
    if (compactTo !== undefined && compactTo.lastIncludedIndex > observed.durableApplied)
      this.#report(
        node,
        "commit and apply",
        `cut at ${compactTo.lastIncludedIndex}, its state is of ${observed.durableApplied}`,
      );
  }

  /** Called after a table transaction has become durable at `node`. */
  afterTablesWrite(node: NodeView, writes: readonly TableWrite[]): void {
    const observed = this.#observationsOf(node.index);
    const meta = writes.findLast((write) => write.table === "meta");
    if (meta?.record === undefined || meta.table !== "meta") return;
    const { appliedIndex, appliedTerm } = meta.record;
    if (node.disk.bare.term(appliedIndex) !== appliedTerm)
      this.#report(
        node,
        "commit and apply",
        `its state on disk has entry ${appliedIndex} of term ${appliedTerm}, its log has not`,
      );
    // A crash may lose the newest table transaction.
    if (observed.wroteState && appliedIndex < observed.durableApplied)
      this.#report(
        node,
        "commit and apply",
        `durable applied index fell from ${observed.durableApplied} to ${appliedIndex}`,
      );
    observed.durableApplied = appliedIndex;
    observed.wroteState = true;
    if (appliedIndex > this.committedIndex)
      this.#report(
        node,
        "commit and apply",
        `applied ${appliedIndex}, but only ${this.committedIndex} is committed`,
      );
    this.#checkState(node, appliedIndex);
  }

  /** Called after a snapshot and the entries that follow it have replaced the node's data. */
  afterInstall(
    node: NodeView,
    snapshot: SnapshotMeta,
    batch: { readonly hardState: HardState | undefined; readonly entries: readonly Entry[] },
  ): void {
    const observed = this.#observationsOf(node.index);
    const { lastIncludedIndex, lastIncludedTerm } = snapshot;
    this.counts.installs++;
    if (batch.hardState !== undefined) this.#checkHardState(node, observed, batch.hardState);
    if (this.#committedTerms[lastIncludedIndex] !== lastIncludedTerm)
      this.#report(
        node,
        "commit and apply",
        `installed a snapshot of ${lastIncludedIndex}, which is not committed`,
      );
    if (lastIncludedIndex < observed.durableApplied)
      this.#report(
        node,
        "commit and apply",
        `installed ${lastIncludedIndex} over applied ${observed.durableApplied}`,
      );
    observed.durableApplied = lastIncludedIndex;
    this.#checkState(node, lastIncludedIndex);
    let previousTerm: number = lastIncludedTerm;
    for (const entry of batch.entries) {
      this.#checkMatching(node, entry, previousTerm);
      previousTerm = entry.term;
    }
  }

  /** All committed entries from index 1 on, as they were written. */
  committedEntries(): readonly Entry[] {
    return this.#committedTerms.slice(1).map((term, i) => {
      const entry = this.#entries.at(i + 1, term);
      assert(entry !== undefined, `nobody wrote committed entry ${i + 1} of term ${term}`);
      return entry;
    });
  }

  /**
   * When its leader appended a committed entry. If the leader crashed in that same event, the time of
   * the commit stands in.
   */
  appendedAtMs({ index, term }: Entry): number {
    return this.#appendedAtMs.get(`${index} ${term}`) ?? at(this.committedAtMs, index);
  }

  /**
   * Called when `node` sends `message`. The state that the message relies on must be durable by
   * now.
   */
  onSend(node: NodeView, message: Message): void {
    this.#preconditions.onSend(node, message);
    const { hardState, bare: log } = node.disk;
    if (
      message.kind === "appendEntriesAccepted" &&
      hardState.currentTerm === message.term &&
      log.lastIndex < message.matchIndex
    )
      this.#report(
        node,
        "durable before said",
        `accepted ${message.matchIndex}, but its disk ends at ${log.lastIndex}`,
      );
    const claim = claimOf(message);
    switch (claim) {
      case "vote":
        // A later term on disk prevents a second vote in this term as well as the vote itself does.
        if (
          hardState.currentTerm < message.term ||
          (hardState.currentTerm === message.term && hardState.votedFor !== message.to)
        ) {
          this.#report(
            node,
            "one durable vote a term",
            `granted ${message.to} a vote in term ${message.term} that is not on disk`,
          );
        }
        this.#noteVote(node, message.term, message.to);
        return;
      case "term":
        this.#requireDurableTerm(node, message);
        return;
      case "candidacy":
        this.#noteVote(node, message.term, node.id);
        return;
      case "nothing":
        return;
      default:
        unreachable(claim);
    }
  }

  /**
   * Checks that all nodes have the same applied index and state. Call it only when nothing is in
   * flight.
   */
  atRest(nodes: readonly NodeView[]): void {
    const first = nodes[0];
    if (first === undefined) return;
    for (const node of nodes) {
      if (
        node.appliedIndex !== first.appliedIndex ||
        node.disk.stateHash !== first.disk.stateHash
      ) {
        this.#report(
          node,
          "commit and apply",
          `at rest with ${node.appliedIndex}/${node.disk.stateHash}, node ${first.index} with ${first.appliedIndex}/${first.disk.stateHash}`,
        );
      }
    }
  }

  #checkLeader(node: NodeView, observed: NodeObservations): void {
    if (node.role !== "leader") {
      observed.leads = -1;
      return;
    }
    observed.ledBefore = observed.leads === node.term;
    if (!observed.ledBefore) {
      this.counts.elections++;
      observed.leads = node.term;
      const other = this.#leaderOf.get(node.term);
      if (other !== undefined)
        this.#report(node, "election safety", `leads term ${node.term}, which node ${other} led`);
      this.#leaderOf.set(node.term, node.index);
      this.#checkCompleteness(node);
    } else if (node.lastIndex < observed.leaderLastIndex) {
      this.#report(
        node,
        "leader append-only",
        `the log of the leader shrank from ${observed.leaderLastIndex} to ${node.lastIndex}`,
      );
    }
    const firstNew = observed.ledBefore ? observed.leaderLastIndex + 1 : node.lastIndex;
    for (let index = firstNew; index <= node.lastIndex; index++)
      this.#appendedAtMs.set(`${index} ${node.term}`, this.#world.nowMs());
    observed.leaderLastIndex = node.lastIndex;
  }

  /**
   * Only a candidate starts a term, never a pre-candidate (§9.6). The exception is a quarantined
   * node that its leader can no longer repair.
   */
  #checkBegun(node: NodeView): void {
    if (this.#termsBegun.has(node.term)) return;
    const { lostLog } = node.disk.hardState;
    if (["candidate", "leader"].includes(node.role) || lostLog?.term === node.term - 1)
      this.#termsBegun.add(node.term);
    else
      this.#report(node, "terms begin with a candidate", `term ${node.term} was begun by nobody`);
  }

  /** By log matching, holding the last committed entry means holding all of them. */
  #checkCompleteness(node: NodeView): void {
    const last = this.committedIndex;
    const term = at(this.#committedTerms, last);
    // A deposed leader may learn late that it won an older term. It need not hold entries that were
    // committed later.
    if (term > node.term) return;
    const held = node.termAt(last);
    if (held !== term && !(held === undefined && node.disk.bare.base.lastIncludedIndex > last)) {
      this.#report(
        node,
        "leader completeness",
        `leads term ${node.term} without committed entry ${last} of term ${term}`,
      );
    }
  }

  #checkCommit(node: NodeView, observed: NodeObservations): void {
    const { commitIndex } = node;
    if (commitIndex === observed.commitIndex) return;
    if (commitIndex < observed.commitIndex)
      this.#report(
        node,
        "commit and apply",
        `commit index fell from ${observed.commitIndex} to ${commitIndex}`,
      );
    // A leader commits only entries of its own term by counting replicas. Older entries commit with
    // them (§3.6.2).
    if (
      node.role === "leader" &&
      observed.leads === node.term &&
      observed.ledBefore &&
      node.termAt(commitIndex) !== node.term
    )
      this.#report(
        node,
        "own term by counting",
        `the leader of term ${node.term} committed ${commitIndex} of term ${node.termAt(commitIndex)} by counting`,
      );
    if (commitIndex > node.lastIndex)
      this.#report(
        node,
        "commit and apply",
        `commit ${commitIndex} beyond the end of the log ${node.lastIndex}`,
      );
    for (let index = Math.max(observed.commitIndex + 1, 1); index <= commitIndex; index++) {
      const term = node.termAt(index);
      if (term === undefined) continue;
      const known = this.#committedTerms[index];
      if (known === undefined) {
        this.#checkDurable(node, index, term);
        this.#noteCommitted(node, index, term);
      } else if (known !== term)
        this.#report(
          node,
          "state machine safety",
          `committed ${index} with term ${term}, before with ${known}`,
        );
    }
    observed.commitIndex = commitIndex;
  }

  /**
   * A committed entry is durable on a majority, and on both majorities of a joint membership
   * (§4.3).
   */
  #checkDurable(node: NodeView, index: number, term: number): void {
    if (!this.#countsDurable) return;
    const { voters, votersOutgoing } = node.membership;
    for (const half of [voters, votersOutgoing]) {
      const held = half.filter((id) => {
        const { bare: log } = at(this.#world.nodes, this.#world.numberOf(id)).disk;
        return log.base.lastIncludedIndex > index || log.term(index as Entry["index"]) === term;
      });
      if (held.length * 2 > half.length || half.length === 0) continue;
      this.#report(
        node,
        "durable before said",
        `committed ${index} of term ${term} without a durable majority: ${held.join(" ")} of ${half.join(" ")}`,
      );
    }
  }

  #noteCommitted(node: NodeView, index: number, term: number): void {
    if (index !== this.#committedTerms.length) {
      this.#report(
        node,
        "commit and apply",
        `committed ${index} before ${this.#committedTerms.length}`,
      );
      return;
    }
    this.#committedTerms.push(term);
    this.#committedIn.push(node.term);
    this.committedAtMs.push(this.#world.nowMs());
  }

  /** An applied entry is never overwritten. */
  #checkOverwrite(node: NodeView, entries: readonly Entry[]): void {
    const { bare: log } = node.disk;
    const observed = this.#observationsOf(node.index);
    const first = at(entries, 0);
    // The first index whose entry is removed or changed.
    let changed: number = first.index;
    for (const entry of entries) {
      if (log.term(entry.index) !== entry.term) break;
      changed = entry.index + 1;
    }
    if (changed > log.lastIndex) return;
    if (changed <= observed.durableApplied)
      this.#report(
        node,
        "commit and apply",
        `entry ${changed} was applied here and is overwritten`,
      );
  }

  /**
   * A log that holds a committed entry keeps it. Only a node that has not seen the term of the
   * commit may still replace the entry at an older leader's request. One event can step that request
   * and then a message of a later term, so the node's term after the event does not count.
   */
  #checkHeld(node: NodeView, observed: NodeObservations, termBefore: number): void {
    const first = node.disk.bare.base.lastIncludedIndex;
    const { heldTo } = observed;
    const heldTerm = heldTo > first ? node.termAt(heldTo) : undefined;
    const changedAt = Math.min(heldTo, node.lastIndex);
    const newTerm = node.termAt(changedAt) ?? node.term;
    // An older leader leaves an entry of its own, so nothing excuses a log that is only shorter.
    const isReplaced = changedAt > first && newTerm !== this.#committedTerms[changedAt];
    const termOfChange = isReplaced ? Math.max(termBefore, newTerm) : node.term;
    if (heldTerm !== undefined && heldTerm !== this.#committedTerms[heldTo]) {
      if (termOfChange >= at(this.#committedIn, heldTo))
        this.#report(node, "commit and apply", `committed entry ${heldTo} is overwritten`);
      observed.heldTo = 0;
    } else if (heldTo > node.lastIndex) {
      if (termOfChange >= at(this.#committedIn, heldTo))
        this.#report(
          node,
          "commit and apply",
          `committed entry ${heldTo} is overwritten or cut off`,
        );
      observed.heldTo = 0;
    }
    let next = Math.max(observed.heldTo, first) + 1;
    while (next <= this.committedIndex && node.termAt(next) === this.#committedTerms[next])
      observed.heldTo = next++;
  }

  #checkMatching(node: NodeView, entry: Entry, previousTerm: number): void {
    if (entry.term < previousTerm)
      this.#report(
        node,
        "commit and apply",
        `entry ${entry.index} of term ${entry.term} after term ${previousTerm}`,
      );
    const mismatch = this.#entries.add({ entry, previousTerm, by: node.index });
    if (mismatch !== undefined) this.#report(node, "log matching", mismatch);
  }

  #checkState(node: NodeView, index: number): void {
    const other = this.#hashes.otherThan(index, { hash: node.disk.stateHash, by: node.index });
    if (other !== undefined)
      this.#report(
        node,
        "state machine safety",
        `its state at ${index} differs from node ${other}'s`,
      );
  }

  #checkHardState(node: NodeView, observed: NodeObservations, hardState: HardState): void {
    const { currentTerm, votedFor } = hardState;
    if (currentTerm < observed.durableTerm)
      this.#report(
        node,
        "commit and apply",
        `durable term fell from ${observed.durableTerm} to ${currentTerm}`,
      );
    observed.durableTerm = currentTerm;
    if (observed.quarantined && hardState.lostLog === null) this.counts.quarantinesEnded++;
    observed.quarantined = hardState.lostLog !== null;
    if (votedFor !== null) this.#noteVote(node, currentTerm, votedFor);
    else if (observed.votes.has(currentTerm))
      this.#report(node, "one durable vote a term", `forgot its vote in term ${currentTerm}`);
  }

  #noteVote(node: NodeView, term: number, candidate: string): void {
    const { votes } = this.#observationsOf(node.index);
    const before = votes.get(term);
    if (before !== undefined && before !== candidate)
      this.#report(
        node,
        "one durable vote a term",
        `voted for ${before} and ${candidate} in term ${term}`,
      );
    votes.set(term, candidate);
  }

  #requireDurableTerm(node: NodeView, message: Message): void {
    const { currentTerm: durable } = node.disk.hardState;
    if (durable < message.term)
      this.#report(
        node,
        "durable before said",
        `sent ${message.kind} of term ${message.term}, its disk knows ${durable}`,
      );
  }

  #observationsOf(index: number): NodeObservations {
    let observed = this.#observations[index];
    if (observed === undefined) {
      observed = newObservations();
      this.#observations[index] = observed;
    }
    return observed;
  }

  #report(node: NodeView, check: CheckName, finding: string): void {
    this.#world.report(check, `node ${node.index}: ${finding}`);
  }
}
