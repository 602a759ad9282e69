// A ReadIndex request counts as its sender's confirmation of the leader.
import { expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  acceptedTo,
  createFixture,
  type Fixture,
  type Given,
  lead,
  messageFrom,
  n2,
  n3,
  stepDurably,
} from "./node-fixture.ts";

const n4 = toNodeId("n4");

/** n1 leads term 2. Entry 2 is committed, and entry 3 is only on its own disk. */
function leader(given: Given = {}): Fixture {
  const fixture = createFixture({ log: [1], ...given });
  stepDurably(fixture, { kind: "campaignWanted" });
  for (const body of [
    { kind: "preVoteResponse", voteGranted: true },
    { kind: "voteResponse", voteGranted: true },
    acceptedTo(2),
  ] as const)
    stepDurably(fixture, ...[n2, n3, n4].map((from) => messageFrom(from, 2, body)));
  stepDurably(fixture, { kind: "clockEntryWanted" });
  return fixture;
}

function asks(fixture: Fixture, from: string, term = 2): string[] {
  const request = { kind: "readIndexRequest", readId: 7 } as const;
  return stepDurably(fixture, messageFrom(toNodeId(from), term, request));
}

function responses(output: string[]): string[] {
  return output.filter((line) => line.includes("readIndexResponse"));
}

function voters(count: number): Given {
  return { voters: ["n1", "n2", "n3", "n4", "n5"].slice(0, count) };
}

test.each([2, 3])("one of %i voters gets the commit index without a round", (count) => {
  expect(asks(leader(voters(count)), "n2")).toEqual(["to n2: term 2 readIndexResponse 7 at 2"]);
});

test.each([
  ["one of four voters", voters(4)],
  ["one of five voters", voters(5)],
  ["a learner", { membership: { learners: [n4] } }],
])("%s waits for a round", (_, given) => {
  const fixture = leader(given);
  expect(responses(asks(fixture, "n4"))).toEqual([]);
  const confirmations = [n2, n3].map((from) =>
    messageFrom(from, 2, { kind: "heartbeatResponse", round: 1, promiseMs: 0 }),
  );
  expect(responses(stepDurably(fixture, ...confirmations))).toEqual([
    "to n4: term 2 readIndexResponse 7 at 2",
  ]);
});

test.each([
  ["n3", ["n2"]],
  ["n1", []],
])("while n4 replaces %s, only a majority of both halves needs no round", (id, answered) => {
  const fixture = leader({ membership: { learners: [n4], addresses: {} } });
  const change = { kind: "replace", id: toNodeId(id), by: n4 } as const;
  stepDurably(fixture, { kind: "membershipProposed", changeId: 1, change });
  expect([n2, n3, n4].filter((from) => responses(asks(fixture, from)).length > 0)).toEqual(
    answered,
  );
});

test("a request of an earlier term confirms nothing", () => {
  expect(asks(leader(), "n2", 1)).toEqual(["to n2: term 2 readIndexResponse 7 cannot"]);
});

test("a request of a later term deposes the leader", () => {
  expect(responses(asks(leader(), "n2", 3))).toEqual(["to n2: term 3 readIndexResponse 7 cannot"]);
});

test("a leader that has not committed in its term gives no index", () => {
  const fixture = createFixture({ log: [1, 1], committed: 1 });
  lead(fixture);
  expect(asks(fixture, "n2")).toEqual([]);
});

test("a request confirms no other read, which may have begun after it was sent", () => {
  const fixture = leader();
  stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
  expect(asks(fixture, "n2")).toEqual(["to n2: term 2 readIndexResponse 7 at 2"]);
});

test("after a lost message, a read starts the round that repeats the commit index", () => {
  const fixture = leader();
  stepDurably(fixture, { kind: "peerUnreachable", peer: n2 });
  expect(asks(fixture, "n2")).toContain("to n2: term 2 heartbeat commit 2 round 1");
});
