import { expect, test } from "vitest";
import { at } from "../../../src/core/base/assert.ts";
import {
  type Entry,
  type LostLog,
  type Membership,
  type Message,
  type Payload,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../src/core/raft/types.ts";
import { Preconditions } from "./preconditions.ts";

const voters = ["n0", "n1", "n2"].map(toNodeId);
const [leader, follower] = [at(voters, 0), at(voters, 1)];
const membership = {
  voters,
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};
const [term, none] = [toTerm(2), toLogIndex(0)];
const up = { from: follower, to: leader, term };
const down = { from: leader, to: follower, term };

function entry(index: number, payload: Payload, timeMs = 0): Entry {
  return {
    index: toLogIndex(index),
    term,
    clusterTimeMs: toClusterTimeMs(timeMs),
    wallTimeMs: 0,
    payload,
  };
}

type Known = {
  readonly lostLog: LostLog | null;
  readonly committedTerms: number[];
  readonly memberships: readonly Membership[];
};

/**
 * The checks that fail for `acts` on a node with an empty log. An act is a message, a log write, or
 * a delay in milliseconds.
 */
function findingsOf(
  acts: readonly (Message | readonly Entry[] | number)[],
  { lostLog = null, committedTerms = [0], memberships = [membership] }: Partial<Known> = {},
): readonly string[] {
  const found: string[] = [];
  let nowMs = 0;
  const preconditions = new Preconditions({
    report: (check) => void found.push(check),
    nowMs: () => nowMs,
    committedTerms,
  });
  const base = {
    lastIncludedIndex: none,
    lastIncludedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    membership,
  };
  const hardState = { currentTerm: term, votedFor: null, lostLog };
  const disk = {
    bare: { base, lastIndex: none, term: () => undefined, entries: () => [] },
    hardState,
    stateHash: 0,
  };
  const node = { id: leader, commitIndex: 0, memberships, termAt: () => term, disk };
  for (const act of acts) {
    if (typeof act === "number") nowMs += act;
    else if ("kind" in act) preconditions.onSend(node, act);
    else
      preconditions.beforeLogWrite(node, {
        entries: act,
        hardState: { ...hardState, lostLog: null },
        compactTo: undefined,
      });
  }
  return found;
}

const learner = toNodeId("n9");
const asked: Message = { ...up, from: learner, kind: "readIndexRequest", readId: 7 };
const answered: Message = {
  ...down,
  to: learner,
  kind: "readIndexResponse",
  readId: 7,
  index: none,
};
const heartbeatResponse = (promiseMs: number): Message => ({
  ...up,
  kind: "heartbeatResponse",
  round: 1,
  promiseMs,
});

test("a read needs a unique id and responses from a quorum that follow its request", () => {
  expect(findingsOf([asked, heartbeatResponse(0), answered])).toEqual([]);
  expect(findingsOf([heartbeatResponse(0), asked, answered])).toEqual(["reads are confirmed"]);
  expect(findingsOf([asked, { ...heartbeatResponse(0), term: toTerm(1) }, answered])).toEqual([
    "reads are confirmed",
  ]);
  expect(findingsOf([asked, asked])).toEqual(["reads are confirmed"]);
});

test("a voter confirms its own read, if it asked in the leader's term", () => {
  const [request, response] = [
    { ...asked, ...up },
    { ...answered, ...down },
  ];
  expect(findingsOf([request, response])).toEqual([]);
  expect(findingsOf([{ ...request, term: toTerm(1) }, response])).toEqual(["reads are confirmed"]);
  expect(findingsOf([response])).toEqual(["reads are confirmed"]);
});

test("a quorum of the previous membership does not confirm a read", () => {
  const five = { ...membership, voters: [...voters, ...["n3", "n4"].map(toNodeId)] };
  const memberships = [membership, { ...five, votersOutgoing: voters }, five];
  expect(findingsOf([asked, heartbeatResponse(0), answered], { memberships })).toEqual([
    "reads are confirmed",
  ]);
  expect(
    findingsOf(
      [asked, heartbeatResponse(0), { ...heartbeatResponse(0), from: at(voters, 2) }, answered],
      { memberships },
    ),
  ).toEqual([]);
});

test("a read lease promise replaces those responses until it expires or leadership is transferred", () => {
  expect(findingsOf([heartbeatResponse(100), 99, asked, answered])).toEqual([]);
  expect(findingsOf([heartbeatResponse(100), 100, asked, answered])).toEqual([
    "reads are confirmed",
  ]);
  expect(
    findingsOf([heartbeatResponse(100), { ...down, kind: "timeoutNow" }, asked, answered]),
  ).toEqual(["reads are confirmed"]);
});

test("a quarantined node does not vote, and leaves quarantine only with all committed entries", () => {
  const lost = { lostLog: { lastIndex: toLogIndex(3), term }, committedTerms: [0, 2, 2] };
  const vote: Message = { ...down, kind: "voteResponse", voteGranted: true };
  const entries = [1, 2].map((index) => entry(index, { kind: "noop" }));
  expect([findingsOf([vote]), findingsOf([vote], lost)]).toEqual([[], ["quarantine"]]);
  expect([findingsOf([entries], lost), findingsOf([entries.slice(0, 1)], lost)]).toEqual([
    [],
    ["quarantine"],
  ]);
});

test("a membership change waits until the previous one is committed", () => {
  const entries = [1, 2].map((index) => entry(index, { kind: "membership", membership }));
  const sent: Message = {
    ...down,
    kind: "appendEntries",
    prevLogIndex: none,
    prevLogTerm: term,
    entries,
    leaderCommit: none,
  };
  expect([findingsOf([sent], { committedTerms: [0, 2] }), findingsOf([sent])]).toEqual([
    [],
    ["changes of members"],
  ]);
});

test("a proposal is appended in the term in which it was forwarded", () => {
  const proposal = { id: { incarnationId: "run", sequence: 1 }, command: new Uint8Array() };
  const forwarded: Message = { ...up, kind: "proposeRequest", epoch: 0, proposals: [proposal] };
  const written = [entry(1, { kind: "command", ...proposal })];
  expect(findingsOf([forwarded, written])).toEqual([]);
  expect(findingsOf([{ ...forwarded, term: toTerm(1) }, written])).toEqual(["each request once"]);
});

test("a term starts at the cluster time of the previous entry", () => {
  expect([0, 1].map((timeMs) => findingsOf([[entry(1, { kind: "noop" }, timeMs)]]))).toEqual([
    [],
    ["leases"],
  ]);
});
