/** One node of the exploration: the real `step` and a disk, as an immutable value. */

import { snapshotMetaAt, termAt } from "../../../src/core/raft/log.ts";
import { membersOf } from "../../../src/core/raft/members.ts";
import type { RaftOptions } from "../../../src/core/raft/options.ts";
import { createRaft, membershipOf, type Raft } from "../../../src/core/raft/raft.ts";
import { step } from "../../../src/core/raft/step.ts";
import {
  type Effect,
  type Input,
  type Membership,
  type NodeId,
  toLogIndex,
  toNodeId,
} from "../../../src/core/raft/types.ts";
import {
  createMemoryDisk,
  executeWrite,
  lastIndexOf,
  type MemoryDisk,
  readerOf,
} from "../../src/core/raft/memory-disk.ts";
import { membershipWith, n1, n2, n3 } from "../../src/core/raft/node-fixture.ts";
import { defaultOptions } from "../../src/core/raft/scripted-cluster.ts";
import type { Invariants } from "../checks/invariants.ts";
import type { NodeView } from "../world/node-view.ts";

const n4 = toNodeId("n4");
export const ids = [n1, n2, n3, n4];
const timing = { electionTicks: 10, heartbeatTicks: 1, leasePromiseMs: 0, earlierPromiseMs: 0 };

/** `raft` has no log reader between steps. `writes` are not durable yet. */
export type Replica = {
  readonly raft: Raft;
  readonly disk: MemoryDisk;
  readonly writes: readonly Extract<Effect, { kind: "persist" }>[];
};
/** A message or a snapshot in the network. */
export type Packet = { readonly to: NodeId; readonly input: Input };
export type Event =
  | "times out"
  | "sends heartbeats"
  | "appends"
  | "sends a snapshot"
  | "restarts"
  | "loses its log"
  | "diverges"
  | "reads"
  | "transfers to n2"
  | "replaces n3 by n4"
  | "removes n1";
export type Action = Event | "syncs" | Packet;

/** The events that are one input of the core. A node reads at most once in a scenario. */
const inputs: Partial<Record<Event, Input>> = {
  appends: { kind: "clockEntryWanted" },
  diverges: { kind: "stateDiverged" },
  reads: { kind: "readIndexWanted", readId: 1 },
  "transfers to n2": { kind: "transferWanted", to: n2 },
  "replaces n3 by n4": {
    kind: "membershipProposed",
    changeId: 1,
    change: { kind: "replace", id: n3, by: n4 },
  },
  "removes n1": { kind: "membershipProposed", changeId: 1, change: { kind: "remove", id: n1 } },
};

/** Unless it is the learner, n4 takes no part. */
export function firstMembership(hasLearner: boolean): Membership {
  const members = hasLearner ? ids : ids.slice(0, 3);
  const addresses = Object.fromEntries(
    members.map((id) => [id, { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` }]),
  );
  return membershipWith({ voters: members.slice(0, 3), learners: members.slice(3), addresses });
}

export function newReplica(
  id: NodeId,
  membership: Membership,
  given: Partial<RaftOptions> = {},
): Replica {
  const options = { ...defaultOptions, ...timing, ...given, id, incarnationId: id, seed: 1 };
  return started(options, createMemoryDisk(membership));
}

function started(options: RaftOptions, disk: MemoryDisk): Replica {
  const raft = createRaft(options, { ...disk, log: readerOf(disk) });
  raft.promisedUntilMs = 0;
  return { raft: withoutTimers(raft), disk, writes: [] };
}

/**
 * Erases the timers, since a timeout is an event that may happen at any moment. A follower never
 * sticks to its leader: that only ignores a request, as the network may do too.
 */
function withoutTimers(raft: Raft): Raft {
  Object.assign(raft, {
    disk: null,
    effects: [],
    diskElapsed: 0,
    leaderContactMs: null,
    campaignedEarly: false,
  });
  raft.random.state = 1;
  raft.electionTimeout = timing.electionTicks;
  raft.electionElapsed = raft.role.kind === "leader" ? 0 : timing.electionTicks;
  if (raft.recovery !== null) raft.recovery.completeTicks = 2 * timing.electionTicks;
  if (raft.role.kind === "leader") {
    for (const progress of raft.role.progress.values())
      Object.assign(progress, {
        silentTicks: 0,
        catchUp: { index: 0, ticks: 0, previousTicks: 0 },
        timedRound: null,
        roundTripMs: null,
      });
  }
  if (raft.persistPending.length === 0)
    Object.assign(raft, { persistSequence: 0, hardStateSequence: 0 });
  return raft;
}

export function viewOf({ raft, disk }: Replica): NodeView {
  const bare = readerOf(disk);
  const readable = { ...raft, disk: bare };
  return {
    index: ids.indexOf(raft.options.id),
    id: raft.options.id,
    alive: true,
    term: raft.currentTerm,
    role: raft.role.kind,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    lastIndex: raft.log.lastIndex,
    membership: membershipOf(raft),
    memberships: raft.memberships.map(({ membership }) => membership),
    termAt: (index) => termAt(readable, toLogIndex(index)),
    disk: { bare, hardState: disk.hardState, stateHash: 0 },
  };
}

/** What one action does to one node. It does not depend on the other nodes. */
export class Transition {
  readonly sent: Packet[] = [];
  /** The calls that show this transition to the invariants, each with the node at that moment. */
  readonly checks: { readonly view: NodeView; readonly run: (invariants: Invariants) => void }[] =
    [];
  /** What the invariants remember of it, beyond the state of the node. */
  readonly facts = new Set<string>();
  readonly reached = new Set<string>();
  replica: Replica;
  /** The index with which the node's read became ready. */
  readIndex: number | undefined;
  /** The core or the disk threw, and the last check repeats the error. */
  failed = false;

  constructor(replica: Replica, action: Action, isDiskSlow: boolean) {
    this.replica = replica;
    try {
      this.#act(action);
      while (!isDiskSlow && this.replica.writes.length > 0) this.#sync();
    } catch (error) {
      this.failed = true;
      this.#check(() => {
        throw error;
      });
    }
  }

  #act(action: Action): void {
    const { raft, disk } = this.replica;
    const { id } = raft.options;
    const leads = raft.role.kind === "leader";
    if (typeof action !== "string") this.#step(action.input);
    else if (action === "syncs") this.#sync();
    else if (inputs[action] !== undefined) this.#step(inputs[action]);
    else if (action === (leads ? "sends heartbeats" : "times out"))
      this.#step({ kind: "tick" }, raft.diverged && !leads);
    else if (action === "sends a snapshot" && leads && !raft.diverged) {
      const snapshot = snapshotMetaAt({ ...raft, disk: readerOf(disk) }, raft.appliedIndex);
      const input = {
        kind: "snapshotReceived",
        from: id,
        term: raft.currentTerm,
        snapshot,
      } as const;
      for (const to of membersOf(membershipOf(raft))) if (to !== id) this.sent.push({ to, input });
    } else if (action === "restarts") {
      this.replica = started(raft.options, disk);
      this.#check((invariants, view) => invariants.afterCrash(view));
      // The mark of a diverged state is on disk.
      if (raft.diverged) this.#step({ kind: "stateDiverged" });
    } else if (action === "loses its log") {
      const lostLog = { lastIndex: lastIndexOf(disk), term: disk.hardState.currentTerm };
      this.replica = started(raft.options, {
        ...createMemoryDisk(disk.base.membership),
        hardState: { ...disk.hardState, lostLog },
      });
      this.#check((invariants, view) => invariants.afterCrash(view));
      this.#check((invariants, view) => invariants.afterQuarantine(view));
      this.facts.add("a log was lost");
      this.reached.add("quarantine entered");
    }
  }

  /** With `isLate`, the extra election timeout of a diverged node has passed too. */
  #step(input: Input, isLate = false): void {
    const { raft: before, disk, writes } = this.replica;
    const raft = structuredClone(before);
    if (isLate) raft.electionElapsed += timing.electionTicks;
    const effects = step(
      raft,
      [{ kind: "clock", monotonicMs: 0, wallTimeMs: 0 }, input],
      readerOf(disk),
    );
    const persists = effects.filter((effect) => effect.kind === "persist");
    this.replica = { raft: withoutTimers(raft), disk, writes: [...writes, ...persists] };
    this.#check((invariants, view) => invariants.afterEvent(view));

    const { currentTerm: term, commitIndex } = raft;
    if (term > before.currentTerm) this.facts.add(`term ${term} has begun`);
    if (raft.role.kind === "leader") {
      this.facts.add(`${raft.options.id} leads ${term}`);
      this.facts.add(`${commitIndex} is committed in ${term}`);
      if (before.role.kind !== "leader") this.reached.add("leader elected");
    }
    if (input.kind === "tick" && raft.lostLog !== null && term > before.currentTerm)
      this.reached.add("election forced from quarantine");
    if (before.diverged && raft.role.kind === "leader") this.reached.add("diverged node leads");
    if (
      input.kind === "messageReceived" &&
      input.message.kind === "appendEntries" &&
      input.message.entries.length === 0 &&
      commitIndex > before.commitIndex
    )
      this.reached.add("commit learned from a notice");

    for (const effect of effects) {
      if (effect.kind === "readReady") {
        this.readIndex = effect.index;
        this.reached.add("read served");
      }
      if (effect.kind === "membershipChanged" && effect.membership.removed.length > 0)
        this.reached.add("voters changed");
      // A removed node may not know of its removal.
      if (effect.kind === "messageRefused" && effect.reason === "removed") continue;
      if (effect.kind === "messageRefused" || effect.kind === "logConflict")
        throw new Error(`an honest member caused ${JSON.stringify(effect)}`);
      if (effect.kind !== "send") continue;
      const { message } = effect;
      const isRequest =
        input.kind === "messageReceived" && input.message.kind === "readIndexRequest";
      if (isRequest && message.kind === "readIndexResponse" && message.index !== null)
        this.reached.add("read confirmed by its request");
      this.#check((invariants, view) => invariants.onSend(view, message));
      this.sent.push({ to: message.to, input: { kind: "messageReceived", message } });
    }
    if (!raft.diverged && raft.applyingIndex > raft.appliedIndex)
      this.#step({ kind: "applied", index: raft.applyingIndex });
  }

  #sync(): void {
    const [write, ...writes] = this.replica.writes;
    if (write === undefined) return;
    const { hardState, entries, snapshot, sequence } = write;
    const disk = { ...this.replica.disk };
    if (disk.hardState.lostLog !== null && hardState?.lostLog === null)
      this.reached.add("quarantine left");
    if (snapshot === undefined)
      this.#check((invariants, view) => invariants.beforeLogWrite(view, write));
    executeWrite(disk, write);
    if (hardState?.votedFor)
      this.facts.add(
        `${this.replica.raft.options.id} votes for ${hardState.votedFor} in ${hardState.currentTerm}`,
      );
    for (const { index, term } of entries)
      this.facts.add(
        `${index} of term ${term} follows term ${readerOf(disk).term(toLogIndex(index - 1))}`,
      );
    this.replica = { ...this.replica, disk, writes };
    this.#check((invariants, view) =>
      snapshot === undefined
        ? invariants.afterLogWrite(view, write)
        : invariants.afterInstall(view, snapshot, { hardState, entries }),
    );
    if (snapshot !== undefined && entries.length > 0)
      this.reached.add("repair installed with later entries");
    this.#step({ kind: "persisted", sequence });
  }

  #check(call: (invariants: Invariants, view: NodeView) => void): void {
    const view = viewOf(this.replica);
    this.checks.push({ view, run: (invariants) => call(invariants, view) });
  }
}
