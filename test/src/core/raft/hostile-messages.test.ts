/**
 * Sends arbitrary decodable messages, from members and non-members and in any order, to nodes in
 * reachable states. No assertion may fail, no term may get a second leader, and cluster time may
 * not decrease. HOSTILE_RUNS sets the least number of runs, and SEED changes the seed.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MalformedBytes } from "../../../../src/core/bytes/cursor.ts";
import { decodeMessage, messageKinds } from "../../../../src/core/codec/message-codec.ts";
import { logIndexMax, receivedIndexMax, termMax } from "../../../../src/core/raft/limits.ts";
import { clusterTimeAt, lastTerm, snapshotMetaAt } from "../../../../src/core/raft/log.ts";
import type { Raft } from "../../../../src/core/raft/raft.ts";
import {
  type Entry,
  type Input,
  type Message,
  type NodeId,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { encodeMessage, frameHeaderBytes } from "../../../../src/node/transport/frame.ts";
import { complete } from "../../../kit/complete.ts";
import { seed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { executeWrite, type MemoryDisk } from "./memory-disk.ts";
import {
  appendAfter,
  createFixture,
  entry,
  membershipWith,
  messageFrom,
  n1,
  stepNode,
} from "./node-fixture.ts";

const runs = Number(process.env["HOSTILE_RUNS"] ?? sized(300, 6000));

const id = fc.constantFrom("n1", "n2", "n2", "n3", "n3", "x1", "x9").map(toNodeId);
/** Mostly small values that a short run can reach, and sometimes the upper limit. */
const number = (max: number) =>
  fc.oneof(
    { weight: 9, arbitrary: fc.nat(9) },
    { weight: 1, arbitrary: fc.constantFrom(max - 1, max) },
  );
const term = number(termMax).map(toTerm);
const index = fc.oneof(number(logIndexMax), number(receivedIndexMax)).map(toLogIndex);
const incarnationId = fc.constantFrom("run-1", "run-9");
const sequences = fc.array(fc.integer({ min: 1, max: 5 }), { maxLength: 3 });
const command = fc.uint8Array({ maxLength: 3 });
const membership = fc
  .record({ voters: fc.uniqueArray(id, { maxLength: 4 }), joint: fc.boolean(), gone: fc.boolean() })
  .map(({ voters, joint, gone }) =>
    membershipWith({
      voters,
      votersOutgoing: joint ? [n1, toNodeId("n2")] : [],
      removed: gone ? [toNodeId("n3")] : [],
    }),
  );
const payload: fc.Arbitrary<Entry["payload"]> = fc.oneof(
  fc.constant({ kind: "noop" } as const),
  fc
    .record({ incarnationId, sequence: fc.nat(5), command })
    .map(({ command: bytes, ...proposal }) => ({
      kind: "command" as const,
      id: proposal,
      command: bytes,
    })),
  membership.map((made) => ({ kind: "membership" as const, membership: made })),
  number(2 ** 31).map((version) => ({ kind: "clusterVersion" as const, version })),
);
const piece = fc.record({ payload, terms: fc.nat(1), ms: fc.nat(3) });

/** Entries that a leader of a later term could have, after any position. */
function entriesAfter(
  prevLogIndex: number,
  prevLogTerm: number,
  pieces: readonly { payload: Entry["payload"]; terms: number; ms: number }[],
) {
  let at = { term: prevLogTerm, ms: 0 };
  return pieces.map(({ payload: carried, terms, ms }, position): Entry => {
    at = { term: at.term + terms, ms: at.ms + ms };
    return {
      index: toLogIndex(prevLogIndex + position + 1),
      term: toTerm(at.term),
      clusterTimeMs: toClusterTimeMs(at.ms),
      wallTimeMs: 0,
      payload: carried,
    };
  });
}

const flag = fc.boolean();
const bodies = complete(messageKinds, {
  preVoteRequest: fc.record({ lastLogIndex: index, lastLogTerm: term }),
  preVoteResponse: fc.record({ voteGranted: flag }),
  voteRequest: fc.record({ lastLogIndex: index, lastLogTerm: term, leadershipTransfer: flag }),
  voteResponse: fc.record({ voteGranted: flag }),
  appendEntries: fc
    .tuple(index, term, fc.array(piece, { maxLength: 4 }), index)
    .map(([prevLogIndex, prevLogTerm, pieces, leaderCommit]) => ({
      prevLogIndex,
      prevLogTerm,
      entries: entriesAfter(prevLogIndex, prevLogTerm, pieces),
      leaderCommit,
    })),
  appendEntriesAccepted: fc.record({ matchIndex: index }),
  appendEntriesRejected: fc.record({
    prevLogIndex: index,
    hintIndex: index,
    hintTerm: term,
    quarantined: flag,
  }),
  heartbeat: fc.record({ leaderCommit: index, round: number(2 ** 50) }),
  heartbeatResponse: fc.record({ round: number(2 ** 50), promiseMs: number(2 ** 50) }),
  readIndexRequest: fc.record({ readId: fc.nat(9) }),
  readIndexResponse: fc.record({ readId: fc.nat(9), index: fc.option(index) }),
  proposeRequest: fc
    .tuple(incarnationId, number(2 ** 50), sequences, command)
    .map(([run, epoch, numbers, bytes]) => ({
      epoch,
      proposals: numbers.map((sequence) => ({
        id: { incarnationId: run, sequence },
        command: bytes,
      })),
    })),
  proposeRefused: fc.record({
    incarnationId,
    sequences,
    reason: fc.constantFrom("noLeader", "applyLag"),
  }),
  flushRequest: fc.record({ incarnationId, epoch: number(2 ** 50) }),
  flushResponse: fc.record({ incarnationId, epoch: number(2 ** 50), index }),
  timeoutNow: fc.record({}),
});

/** A message that the codec accepts, or null. */
const message: fc.Arbitrary<Message | null> = fc
  .constantFrom(...(Object.keys(bodies) as Message["kind"][]))
  .chain((kind) => fc.tuple(fc.constant(kind), id, term, bodies[kind]))
  .map(([kind, from, inTerm, body]) =>
    throughTheCodec({ kind, from, to: n1, term: inTerm, ...body } as Message),
  );

function throughTheCodec(made: Message): Message | null {
  // Skip messages that the wire format cannot express. The codec's tests cover malformed bytes.
  if (made.kind === "appendEntries" && made.entries.some((entry) => entry.term > made.term))
    return null;
  if (made.kind === "appendEntries" && made.prevLogTerm > made.term) return null;
  try {
    return decodeMessage(encodeMessage(made).subarray(frameHeaderBytes));
  } catch (error) {
    if (error instanceof MalformedBytes) return null;
    throw error;
  }
}

/** Moves `made` to the node's term and log end, which random messages rarely hit. */
function aimed(made: Message, raft: Raft): Message | null {
  const header = { ...made, term: raft.currentTerm };
  if (header.kind !== "appendEntries") return throughTheCodec(header);
  const prevLogIndex = raft.log.lastIndex;
  const entries = header.entries.map((entry, position) => ({
    ...entry,
    index: toLogIndex(prevLogIndex + position + 1),
    term: raft.currentTerm,
  }));
  return throughTheCodec({ ...header, prevLogIndex, prevLogTerm: lastTerm(raft), entries });
}

type Act =
  | Input
  | { readonly kind: "aimed"; readonly message: Message }
  | { readonly kind: "compact" }
  | { readonly kind: "write" }
  | { readonly kind: "grant" }
  | { readonly kind: "acknowledge" };

const proposal = { id: { incarnationId: "run-1", sequence: 1 }, command: new Uint8Array(1) };
const snapshot = fc.tuple(id, term, index, term, membership).map(
  ([from, inTerm, lastIncludedIndex, lastIncludedTerm, made]): Act => ({
    kind: "snapshotReceived",
    from,
    term: inTerm,
    snapshot: {
      lastIncludedIndex,
      lastIncludedTerm,
      clusterTimeMs: toClusterTimeMs(0),
      membership: made,
    },
  }),
);
const act: fc.Arbitrary<Act> = fc.oneof(
  {
    weight: 12,
    arbitrary: message.map(
      (made): Act =>
        made === null ? { kind: "tick" } : { kind: "messageReceived", message: made },
    ),
  },
  {
    weight: 12,
    arbitrary: message.map(
      (made): Act => (made === null ? { kind: "tick" } : { kind: "aimed", message: made }),
    ),
  },
  { weight: 1, arbitrary: snapshot },
  { weight: 1, arbitrary: fc.constant<Act>({ kind: "compact" }) },
  { weight: 6, arbitrary: fc.constant<Act>({ kind: "write" }) },
  { weight: 3, arbitrary: fc.constantFrom<Act>({ kind: "grant" }, { kind: "acknowledge" }) },
  {
    weight: 4,
    arbitrary: fc.constantFrom<Act>(
      { kind: "tick" },
      { kind: "campaignWanted" },
      { kind: "proposed", epoch: 0, proposals: [proposal] },
      { kind: "flushWanted", epoch: 1 },
      { kind: "readIndexWanted", readId: 1 },
      { kind: "clockEntryWanted" },
      { kind: "transferWanted", to: toNodeId("n2") },
      { kind: "peerUnreachable", peer: toNodeId("n2") },
      { kind: "membershipProposed", changeId: 1, change: { kind: "remove", id: toNodeId("n3") } },
    ),
  },
);

const seen = new Set<string>();

/** Checks that each term has one leader and that cluster time never decreases. */
class Invariants {
  #term = -1;
  /** The leader of that term, or null if none is known. */
  #leader: NodeId | null = null;

  check(raft: Raft): void {
    if (raft.currentTerm !== this.#term) this.#leader = null;
    this.#term = raft.currentTerm;
    const leader = raft.role.kind === "leader" ? raft.options.id : raft.leaderId;
    if (leader !== null && this.#leader !== null)
      assert(
        leader === this.#leader,
        `term ${this.#term} has two leaders, ${this.#leader} and then ${leader}`,
      );
    // A broken connection clears the leader until its next message.
    this.#leader = leader;
    let beforeMs = raft.log.base.clusterTimeMs;
    for (let index = raft.log.base.lastIncludedIndex + 1; index <= raft.log.lastIndex; index++) {
      const ms = clusterTimeAt(raft, toLogIndex(index));
      assert(ms >= beforeMs, `the time of the log falls at ${index}, from ${beforeMs} to ${ms}`);
      beforeMs = ms;
    }
  }
}

/** One run of n1: inputs, writes, and occasional correct responses from n2 so that it can lead. */
function runNode(acts: readonly Act[], given: Parameters<typeof createFixture>[0]): void {
  const fixture = createFixture(given);
  const { raft } = fixture;
  let writes: Parameters<typeof executeWrite>[1][] = [];
  const invariants = new Invariants();
  const feed = (inputs: Input[]): void => {
    for (const effect of stepNode(fixture, ...inputs)) {
      if (effect.kind === "persist" || effect.kind === "apply") writes.push(effect);
      const what = effect.kind === "messageRefused" ? effect.reason : effect.kind;
      seen.add(what);
    }
    seen.add(`as ${raft.role.kind}`);
    invariants.check(raft);
  };
  const n2: NodeId = toNodeId("n2");
  const answer = (body: object): Input => ({
    kind: "messageReceived",
    message: { from: n2, to: n1, ...body } as Message,
  });
  for (const next of acts) {
    if (next.kind === "aimed") {
      const made = aimed(next.message, raft);
      if (made !== null) feed([{ kind: "messageReceived", message: made }]);
    } else if (next.kind === "compact") {
      const { appliedIndex } = fixture.disk;
      if (
        appliedIndex <= raft.log.base.lastIncludedIndex ||
        raft.appliedIndex !== appliedIndex ||
        writes.length > 0
      )
        continue;
      const base = snapshotMetaAt(raft, appliedIndex);
      feed([{ kind: "compacted", base }]);
      writes.push({ kind: "compact", base });
    } else if (next.kind === "write") {
      const [first, ...rest] = writes;
      writes = rest;
      if (first !== undefined) feed(finish(fixture.disk, first));
    } else if (next.kind === "grant") {
      if (raft.role.kind === "preCandidate")
        feed([answer({ kind: "preVoteResponse", term: raft.currentTerm + 1, voteGranted: true })]);
      if (raft.role.kind === "candidate")
        feed([answer({ kind: "voteResponse", term: raft.currentTerm, voteGranted: true })]);
    } else if (next.kind === "acknowledge") {
      const matchIndex = raft.log.durableIndex;
      feed([answer({ kind: "appendEntriesAccepted", term: raft.currentTerm, matchIndex })]);
    } else {
      feed([next]);
    }
  }
}

function finish(disk: MemoryDisk, write: Parameters<typeof executeWrite>[1]): Input[] {
  executeWrite(disk, write);
  if (write.kind === "persist") return [{ kind: "persisted", sequence: write.sequence }];
  if (write.kind === "apply") return [{ kind: "applied", index: disk.appliedIndex }];
  return [];
}

const givens: readonly NonNullable<Parameters<typeof createFixture>[0]>[] = [
  {},
  { log: [1, 1, 2], committed: 2, term: 3 },
  { log: [1, 1, 2], term: 3, options: { leasePromiseMs: 100, earlierPromiseMs: 30 } },
  { voters: ["n2", "n3"], membership: { learners: [n1] }, log: [1, 2], committed: 1 },
  { voters: ["n1"], membership: { votersOutgoing: [n1, toNodeId("n2")] }, log: [1], committed: 1 },
  { voters: [] },
];

const actsOf = (...kinds: Act["kind"][]) => kinds.map((kind) => ({ kind }) as Act);
const election = actsOf("campaignWanted", "grant", "write", "grant", "write");
const lateEntry = messageFrom(
  toNodeId("n2"),
  0,
  appendAfter(0, 0, [{ ...entry(1, 0), clusterTimeMs: toClusterTimeMs(3) }]),
);
/** Random acts rarely elect the node, compact its log as the leader, or advance its log's time. */
const opening = fc.constantFrom<Act[]>(
  [],
  election,
  [...election, ...actsOf("acknowledge", "write", "compact")],
  [{ ...lateEntry, kind: "aimed" } as Act],
);

const wanted = [
  "as leader",
  "as candidate",
  "as follower",
  "persist",
  "apply",
  "notMember",
  "secondLeader",
  "beyondOwnLog",
  "logConflict",
  "fallingTime",
  "notLeader",
  "malformed",
  "ceilingReached",
  "sendSnapshot",
];

test("no message makes a node fail an assertion, in runs that reach every role and rejection", {
  timeout: 600_000,
}, async () => {
  const property = fc.property(
    fc.constantFrom(...givens),
    opening,
    fc.array(act, { minLength: 5, maxLength: 80 }),
    (given, first, acts) => runNode([...first, ...acts], given),
  );
  const missing = () => wanted.filter((what) => !seen.has(what));
  await fc.assert(property, { numRuns: runs });
  // Some cases take hundreds of runs on average, so the search continues until it has met them.
  for (let batch = 1; batch <= 200 && missing().length > 0; batch++)
    await fc.assert(property, { numRuns: 50, seed: seed * 1000 + batch });
  expect(missing()).toEqual([]);
});
