/** A single node with a given log, for tests that need no cluster. */
import { assert } from "../../../../src/core/base/assert.ts";
import { createRaftNode } from "../../../../src/core/raft/node.ts";
import { createRaft, type Raft } from "../../../../src/core/raft/raft.ts";
import { step } from "../../../../src/core/raft/step.ts";
import {
  type Effect,
  type Entry,
  type Input,
  type LogIndex,
  type Membership,
  type Message,
  type NodeId,
  type Term,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import { createMemoryDisk, executeWrite, type MemoryDisk, readerOf } from "./memory-disk.ts";
import { type Cluster, defaultOptions } from "./scripted-cluster.ts";

/** One node and its disk. */
export type Fixture = { readonly raft: Raft; readonly disk: MemoryDisk };

/** Overrides for the node's initial state. */
export type Given = {
  readonly id?: string;
  readonly voters?: readonly string[];
  readonly membership?: Partial<Membership>;
  readonly term?: number;
  readonly votedFor?: string;
  /** The terms of the entries from index 1 on. */
  readonly log?: readonly number[];
  readonly committed?: number;
  readonly seed?: number;
  readonly options?: Partial<Cluster["options"]>;
};

/** The node under test, by default. */
export const n1 = toNodeId("n1");
export const n2 = toNodeId("n2");
export const n3 = toNodeId("n3");

/** An empty membership with the overrides in `given`. */
export function membershipWith(given: Partial<Membership>): Membership {
  return {
    voters: [],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: {},
    removed: [],
    ...given,
  };
}

/** A no-op entry. */
export function entry(index: number, term: number): Entry {
  const payload = { kind: "noop" } as const;
  return {
    index: toLogIndex(index),
    term: toTerm(term),
    clusterTimeMs: toClusterTimeMs(0),
    wallTimeMs: 0,
    payload,
  };
}

/** Starts a follower from the given persisted state. */
export function createFixture(given: Given = {}): Fixture {
  const { options, persisted, disk } = settingOf(given);
  return { raft: createRaft(options, persisted), disk };
}

/** Like `createFixture`, but behind the `RaftNode` interface that other modules use. */
export function createNodeFixture(given: Given = {}) {
  const { options, persisted, disk } = settingOf(given);
  const node = createRaftNode(options, persisted);
  /** Runs one step at `monotonicMs` and completes its writes. */
  const stepNode = (monotonicMs: number, ...inputs: Input[]): void => {
    for (let next = inputs; next.length > 0;) {
      const effects = node.step(
        [{ kind: "clock", monotonicMs, wallTimeMs: 0 }, ...next],
        readerOf(disk),
      );
      next = [];
      for (const effect of effects) {
        if (effect.kind === "persist" || effect.kind === "apply") executeWrite(disk, effect);
        if (effect.kind === "persist") next.push({ kind: "persisted", sequence: effect.sequence });
        if (effect.kind === "apply") next.push({ kind: "applied", index: disk.appliedIndex });
      }
    }
  };
  return { node, disk, stepNode, lead: () => stepNode(0, { kind: "campaignWanted" }) };
}

function settingOf(given: Given) {
  const voters = (given.voters ?? ["n1", "n2", "n3"]).map(toNodeId);
  const log = given.log ?? [];
  const disk = createMemoryDisk(membershipWith({ voters, ...given.membership }));
  disk.entries = log.map((term, position) => entry(position + 1, term));
  disk.appliedIndex = toLogIndex(given.committed ?? 0);
  const votedFor = given.votedFor === undefined ? null : toNodeId(given.votedFor);
  disk.hardState = {
    currentTerm: toTerm(given.term ?? log[log.length - 1] ?? 0),
    votedFor,
    lostLog: null,
  };
  const options = {
    ...defaultOptions,
    ...given.options,
    id: toNodeId(given.id ?? "n1"),
    incarnationId: "run-1",
    seed: given.seed ?? 1,
  };
  return {
    options,
    persisted: { hardState: disk.hardState, log: readerOf(disk), appliedIndex: disk.appliedIndex },
    disk,
  };
}

/** Runs one step at time 0 and leaves its writes in flight. */
export function stepNode({ raft, disk }: Fixture, ...inputs: Input[]): readonly Effect[] {
  return step(raft, [{ kind: "clock", monotonicMs: 0, wallTimeMs: 0 }, ...inputs], readerOf(disk));
}

/** Runs one step and completes all resulting writes. Returns the formatted effects. */
export function stepDurably(fixture: Fixture, ...inputs: Input[]): string[] {
  const output: string[] = [];
  let effects = stepNode(fixture, ...inputs);
  for (let round = 0; effects.length > 0; round++) {
    assert(round < 20, "one turn leads to another without end");
    const next: Input[] = [];
    for (const effect of effects) {
      output.push(formatEffect(effect));
      if (effect.kind === "persist" || effect.kind === "apply") executeWrite(fixture.disk, effect);
      if (effect.kind === "persist") next.push({ kind: "persisted", sequence: effect.sequence });
      if (effect.kind === "apply")
        next.push({ kind: "applied", index: toLogIndex(fixture.disk.appliedIndex) });
    }
    effects = next.length > 0 ? stepNode(fixture, ...next) : [];
  }
  return output;
}

type Without<M> = M extends Message ? Omit<M, "from" | "to" | "term"> : never;

/** A message to the fixture, as an input. */
export function messageFrom(from: NodeId, term: number, body: Without<Message>): Input {
  const message = { from, to: n1, term: toTerm(term), ...body } as Message;
  return { kind: "messageReceived", message };
}

export function appendAfter(at: number, inTerm: number, entries: readonly Entry[], commit = 0) {
  const position = { prevLogIndex: index(at), prevLogTerm: term(inTerm) };
  return { kind: "appendEntries", ...position, entries, leaderCommit: index(commit) } as const;
}

export function acceptedTo(at: number) {
  return { kind: "appendEntriesAccepted", matchIndex: index(at) } as const;
}

export function heartbeatAt(commit: number) {
  return { kind: "heartbeat", leaderCommit: index(commit), round: 0 } as const;
}

export function membershipEntry(at: number, inTerm: number, given: Partial<Membership>): Entry {
  return {
    ...entry(at, inTerm),
    payload: { kind: "membership", membership: membershipWith(given) },
  };
}

export function ticks(count: number): Input[] {
  return Array.from({ length: count }, () => ({ kind: "tick" }));
}

/** Ticks until the node requests PreVotes, and returns how often. Null if it does not. */
export function ticksToCampaign(fixture: Fixture): number | null {
  for (let count = 1; count <= 100; count++)
    if (stepDurably(fixture, { kind: "tick" }).join().includes("preVoteRequest")) return count;
  return null;
}

/** The least and the most ticks until a campaign, over many draws of the random timeout. */
export function campaignRange(given: Given, prepare: (fixture: Fixture) => void): number[] {
  const counts = Array.from({ length: 60 }, (_, seed) => {
    const fixture = createFixture({ ...given, seed });
    prepare(fixture);
    return ticksToCampaign(fixture) ?? Number.POSITIVE_INFINITY;
  });
  return [Math.min(...counts), Math.max(...counts)];
}

/** Elects the fixture in its next term with n2's vote, and makes its no-op durable locally. */
export function lead(fixture: Fixture): void {
  const term = fixture.raft.currentTerm + 1;
  stepDurably(fixture, { kind: "campaignWanted" });
  stepDurably(fixture, messageFrom(n2, term, { kind: "preVoteResponse", voteGranted: true }));
  stepDurably(fixture, messageFrom(n2, term, { kind: "voteResponse", voteGranted: true }));
  assert(fixture.raft.role.kind === "leader", `the fixture is ${fixture.raft.role.kind}`);
}

/** The terms of the log on the fixture's disk. */
export function termsOnDisk({ disk }: Fixture): readonly Term[] {
  return disk.entries.map((held) => held.term);
}

export function index(value: number): LogIndex {
  return toLogIndex(value);
}

export function term(value: number): Term {
  return toTerm(value);
}
