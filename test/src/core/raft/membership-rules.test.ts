/** What a leader requires of a membership change, and the membership that results. */
import { describe, expect, test } from "vitest";
import { isAlready } from "../../../../src/core/raft/membership.ts";
import { membershipOf } from "../../../../src/core/raft/raft.ts";
import {
  type Input,
  type MembershipChange,
  type NodeId,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import {
  acceptedTo,
  appendAfter,
  createFixture,
  type Fixture,
  type Given,
  index,
  lead,
  membershipEntry,
  membershipWith,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
  ticks,
} from "./node-fixture.ts";

const [l1, l2, l3, gone] = ["l1", "l2", "l3", "gone"].map(toNodeId);
const addressOf = (id: string) => ({ peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` });
const membership = membershipWith({
  voters: [n1, n2, n3],
  learners: [l1, l2, l3],
  removed: [gone],
  addresses: Object.fromEntries([n1, n2, n3, l1, l2, l3].map((id) => [id, addressOf(id)])),
});
const wants = (change: MembershipChange): Input => ({
  kind: "membershipProposed",
  changeId: 1,
  change,
});

function acknowledge(fixture: Fixture, ...members: NodeId[]): string[] {
  const { currentTerm, log } = fixture.raft;
  return stepDurably(
    fixture,
    ...members.map((id) => messageFrom(id, currentTerm, acceptedTo(log.lastIndex))),
  );
}

/** A leader to which only n2 has responded. */
function leader(given: Given = {}): Fixture {
  const fixture = createFixture({ membership, ...given });
  lead(fixture);
  acknowledge(fixture, n2);
  return fixture;
}

/** Null if the change is accepted. */
function errorOf(fixture: Fixture, change: MembershipChange) {
  return (
    stepNode(fixture, wants(change)).find((effect) => effect.kind === "membershipRefused")
      ?.refusal ?? null
  );
}

describe("a removal", () => {
  test.each([
    [l1, "n1 n2 n3", "l2 l3"],
    [l2, "n1 n2 n3", "l1 l3"],
    [l3, "n1 n2 n3", "l1 l2"],
    [n1, "n2 n3", "l1 l2 l3"],
    [n2, "n1 n3", "l1 l2 l3"],
    [n3, "n1 n2", "l1 l2 l3"],
  ])("of %s leaves %s and %s, with their addresses", (id, voters, learners) => {
    const fixture = leader();
    acknowledge(fixture, n3);
    stepDurably(fixture, wants({ kind: "remove", id }));
    acknowledge(fixture, n2, n3);
    const after = membershipOf(fixture.raft);
    expect(after).toMatchObject({
      voters: voters.split(" "),
      learners: learners.split(" "),
      removed: [gone, id],
    });
    expect(Object.keys(after.addresses).join(" ")).toBe(`${voters} ${learners}`);
  });

  test.each<[MembershipChange, string]>([
    [{ kind: "remove", id: l1 }, "gone l1 by-operator.l1"],
    [{ kind: "remove", id: n3 }, "gone by-operator.n3 n3"],
    [{ kind: "replace", id: n3, by: l1 }, "gone by-operator.n3 n3"],
    [{ kind: "remove", id: gone }, "gone by-operator.gone"],
  ])("by an operator is marked once: %j", (change, removed) => {
    const fixture = leader();
    acknowledge(fixture, l1);
    for (const _ of ["request", "retry"]) {
      stepDurably(fixture, wants({ ...change, byOperator: true }));
      acknowledge(fixture, n2);
      acknowledge(fixture, n2);
      expect(membershipOf(fixture.raft).removed.join(" ")).toBe(removed);
    }
  });

  test("by an operator is possible with the longest ID, and without room for its mark", () => {
    const id = toNodeId("x".repeat(64));
    const removedAfter = (count: number) => {
      const removed = Array.from({ length: count }, (_, number) => toNodeId(`r${number}`));
      const fixture = leader({ membership: { learners: [id], removed } });
      stepDurably(fixture, wants({ kind: "remove", id, byOperator: true }));
      return membershipOf(fixture.raft).removed.slice(count);
    };
    expect(removedAfter(8187)).toEqual([id, `by-operator.${"x".repeat(52)}`]);
    expect(removedAfter(8188)).toEqual([id]);
  });

  test("ends the heartbeats to the member once it is committed", () => {
    const fixture = leader();
    const receivers = () => stepDurably(fixture, ...ticks(2)).map((line) => line.slice(3, 5));
    stepDurably(fixture, { kind: "clockEntryWanted" }, wants({ kind: "remove", id: l2 }));
    stepDurably(fixture, messageFrom(n2, 1, acceptedTo(2)));
    expect(receivers()).toEqual(["n2", "n3", "l1", "l2", "l3"]);
    acknowledge(fixture, n2);
    expect(receivers()).toEqual(["n2", "n3", "l1", "l3"]);
    expect(acknowledge(fixture, l2)).toEqual([
      "does not hear appendEntriesAccepted of l2: removed",
    ]);
  });

  test("stays joint while only earlier entries commit", () => {
    const fixture = leader();
    stepDurably(fixture, { kind: "clockEntryWanted" }, wants({ kind: "remove", id: n3 }));
    stepDurably(fixture, messageFrom(n2, 1, acceptedTo(2)));
    expect(fixture.raft.commitIndex).toBe(2);
    expect(membershipOf(fixture.raft).votersOutgoing).toEqual(["n1", "n2", "n3"]);
  });

  test("that an earlier leader began makes the new one ignore the member", () => {
    const fixture = createFixture();
    const removal = membershipEntry(1, 1, { voters: [n1, n2], removed: [n3] });
    stepDurably(fixture, messageFrom(n2, 1, appendAfter(0, 0, [removal])));
    lead(fixture);
    const hint = { prevLogIndex: index(1), hintIndex: index(0), hintTerm: term(0) };
    const output = stepDurably(
      fixture,
      messageFrom(n3, 2, acceptedTo(2)),
      messageFrom(n3, 2, { kind: "appendEntriesRejected", ...hint, quarantined: false }),
      messageFrom(n3, 2, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
      { kind: "peerUnreachable", peer: n3 },
      { kind: "snapshotSent", to: n3, index: index(1), delivered: true },
    );
    expect(output).toEqual([]);
  });
});

describe("a live majority", () => {
  const withoutN3 = { kind: "noLiveMajority", voters: ["n1", "n3"], unreachable: ["n3"] };

  test.each([
    [10, null],
    [11, withoutN3],
  ])("with a voter that is silent for %i ticks gives the error %j", (count, error) => {
    const fixture = leader();
    acknowledge(fixture, n3);
    stepDurably(fixture, ...ticks(count));
    expect(errorOf(fixture, { kind: "remove", id: n2 })).toEqual(error);
  });

  test("is undecided for one election timeout if any voter has yet to respond", () => {
    const fixture = leader();
    stepDurably(fixture, { kind: "peerUnreachable", peer: n2 }, ...ticks(9));
    expect(errorOf(fixture, { kind: "remove", id: n1 })).toEqual({ kind: "changeInProgress" });
    stepDurably(fixture, ...ticks(1));
    expect(errorOf(fixture, { kind: "remove", id: n2 })).toEqual(withoutN3);
  });

  test("is not required for a change that leaves the voters alone", () => {
    const fixture = leader();
    stepDurably(fixture, { kind: "peerUnreachable", peer: n2 });
    expect(errorOf(fixture, { kind: "remove", id: l1 })).toBeNull();
  });
});

// CheckQuorum runs at tick 10, and a heartbeat interval has 2 ticks.
test.each([
  { lag: 6, respondsAt: 0, now: 9, is: "promoted" },
  { lag: 1, respondsAt: 11, now: 11, is: "promoted" },
  { lag: 1, respondsAt: 12, now: 12, is: "not promoted" },
  { lag: 0, respondsAt: 9, now: 11, is: "promoted" },
  { lag: 0, respondsAt: 9, now: 12, is: "not promoted" },
])(
  "a learner that lagged by $lag at tick $respondsAt is $is at tick $now",
  ({ lag, respondsAt, now, is }) => {
    const fixture = leader({ log: [1, 1, 1, 1, 1, 1, 1] });
    stepDurably(fixture, ...ticks(respondsAt), messageFrom(l1, 2, acceptedTo(8 - lag)));
    stepDurably(fixture, ...ticks(now - respondsAt));
    expect(errorOf(fixture, { kind: "promote", id: l1, force: true })).toEqual(
      is === "promoted" ? null : { kind: "notCaughtUp", lagEntries: lag },
    );
  },
);

test("a learner whose last catch-up round was slow is promoted only after a quick one", () => {
  const fixture = leader();
  stepDurably(fixture, ...ticks(12));
  acknowledge(fixture, l1, n2);
  stepDurably(fixture, ...ticks(1));
  expect(errorOf(fixture, { kind: "promote", id: l1 })).toMatchObject({ kind: "notCaughtUp" });
  stepDurably(fixture, ...ticks(1));
  expect(errorOf(fixture, { kind: "promote", id: l1 })).toBeNull();
});

test("a learner that has not responded for an election timeout since its addition is not promoted", () => {
  const fixture = leader();
  stepDurably(fixture, ...ticks(10));
  expect(errorOf(fixture, { kind: "promote", id: l1 })).toEqual({
    kind: "notCaughtUp",
    lagEntries: 1,
  });
});

describe("an address", () => {
  const add = (id: string, address = addressOf("x1")) =>
    ({ kind: "addLearner", id: toNodeId(id), address }) as const;

  test.each([n1, n3, l3])("of %s is taken, except for another instance of that node", (by) => {
    expect(errorOf(leader(), add("x1", addressOf(by)))).toEqual({ kind: "addressTaken", by });
    expect(errorOf(leader(), add(`${by}.i3f9a1c07`, addressOf(by)))).toBeNull();
  });

  test("is reported when its member is added again", () => {
    expect(errorOf(leader(), add("l1"))).toEqual({
      kind: "alreadyMember",
      as: "learner",
      address: addressOf("l1"),
    });
  });

  test("that is unknown is reported as empty, and cannot be updated", () => {
    const fixture = leader({ membership: { learners: [l1] } });
    expect(errorOf(fixture, add("l1"))).toMatchObject({ address: { peerUrl: "", apiUrl: "" } });
    expect(errorOf(fixture, { kind: "update", id: l1, address: {} })).toEqual({
      kind: "notMember",
    });
  });

  test("keeps its peer URL when only the API URL is updated", () => {
    const addresses = { n2: addressOf("n2"), n3: { peerUrl: "", apiUrl: "" } };
    const fixture = leader({ membership: { addresses } });
    stepDurably(fixture, wants({ kind: "update", id: n2, address: { apiUrl: "https://n2" } }));
    expect(membershipOf(fixture.raft).addresses["n2"]).toEqual({
      peerUrl: "http://n2:1",
      apiUrl: "https://n2",
    });
  });
});

describe("whether a change is already made", () => {
  test.each<[boolean, MembershipChange]>([
    [true, { kind: "addLearner", id: l1, address: addressOf("l1") }],
    [false, { kind: "addLearner", id: l1, address: { ...addressOf("l1"), peerUrl: "other" } }],
    [false, { kind: "addLearner", id: n2, address: addressOf("n2") }],
    [true, { kind: "update", id: l1, address: { apiUrl: "http://l1:2" } }],
    [true, { kind: "remove", id: gone }],
    [true, { kind: "replace", id: gone, by: n2 }],
    [false, { kind: "replace", id: gone, by: l1 }],
  ])("is %s for %j", (expected, change) => {
    expect(isAlready(membership, change)).toBe(expected);
  });

  test("is false for a promotion that is still joint", () => {
    expect(
      isAlready({ ...membership, votersOutgoing: [n1, n2] }, { kind: "promote", id: n3 }),
    ).toBe(false);
  });

  test("is not confirmed during a leadership transfer", () => {
    const fixture = leader();
    stepDurably(fixture, { kind: "transferWanted", to: n3 });
    expect(errorOf(fixture, { kind: "remove", id: gone })).toEqual({ kind: "leadershipTransfer" });
  });
});
