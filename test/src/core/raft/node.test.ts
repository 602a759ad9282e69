import { describe, expect, test } from "vitest";
import { toClusterTimeMs, toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { createNodeFixture, index, messageFrom, n1, n2 } from "./node-fixture.ts";

describe("a status", () => {
  test("reflects the last step and is not changed by the next one", () => {
    const { node, stepNode } = createNodeFixture({ term: 1, log: [1, 1] });
    const before = node.status;
    expect(before).toMatchObject({
      role: "follower",
      currentTerm: 1,
      leaderId: null,
      lastIndex: 2,
      durableIndex: 2,
      baseIndex: 0,
    });
    expect(node.status).toBe(before);
    stepNode(50, messageFrom(n2, 3, { kind: "heartbeat", leaderCommit: index(1), round: 0 }));
    expect(node.status).toMatchObject({
      currentTerm: 3,
      leaderId: n2,
      leaderContactMs: 50,
      monotonicMs: 50,
    });
    expect(before).toMatchObject({ currentTerm: 1, leaderId: null, leaderContactMs: null });
  });

  test("is frozen, including its lists", () => {
    const { status } = createNodeFixture().node;
    expect(() => Object.assign(status, { role: "leader" })).toThrow(TypeError);
    expect(() => (status.memberships as unknown[]).pop()).toThrow(TypeError);
  });

  test("lists every membership that may still apply, with the current one last", () => {
    const { node, stepNode, lead } = createNodeFixture({ voters: ["n1"] });
    lead();
    const before = node.status;
    const address = { peerUrl: "http://n4:1", apiUrl: "http://n4:2" };
    stepNode(1, {
      kind: "membershipProposed",
      changeId: 1,
      change: { kind: "addLearner", id: toNodeId("n4"), address },
    });
    expect(node.status.memberships.map(({ membership }) => membership.learners)).toEqual([
      [],
      ["n4"],
    ]);
    expect(node.status.membership.learners).toEqual(["n4"]);
    expect(before.memberships).toHaveLength(1);
  });
});

describe("a node that does not lead", () => {
  test("has no progress, cluster time or opinion on a promotion", () => {
    const { node } = createNodeFixture({ term: 1, log: [1] });
    expect(node.progress()).toEqual([]);
    expect(node.clusterTimeMs(10)).toBeNull();
    expect(node.promotionError(n2)).toBeNull();
  });
});

describe("a leader", () => {
  test("reports every member's progress, including its own, and its cluster time", () => {
    const { node, lead } = createNodeFixture({ voters: ["n1"], log: [1, 1] });
    lead();
    expect(node.status).toMatchObject({
      role: "leader",
      currentTerm: 2,
      lastIndex: 3,
      commitIndex: 3,
    });
    expect(node.progress()).toMatchObject([{ id: n1, matchIndex: 3, nextIndex: 4 }]);
    expect(node.clusterTimeMs(700)).toBe(toClusterTimeMs(700));
    expect(node.termAt(index(3))).toBe(toTerm(2));
    expect(node.termAt(index(4))).toBeUndefined();
    expect(node.promotionError(n1)).toMatchObject({ kind: "alreadyMember", as: "voter" });
  });
});

test("a view shows the log and the cluster time of a leader that was elected at 500 ms", () => {
  const { node, stepNode } = createNodeFixture({ voters: ["n1"] });
  stepNode(500, { kind: "campaignWanted" });
  stepNode(530, { kind: "clockEntryWanted" });
  expect([node.lastClusterTimeMs(), node.clusterTimeMs(600)]).toEqual([30, 100]);
  expect(node.entries({ from: index(1), to: index(2), bytesMax: 1000 })).toMatchObject([
    { clusterTimeMs: 0 },
    { clusterTimeMs: 30 },
  ]);
  expect(node.snapshotMetaAt(index(2))).toMatchObject({ lastIncludedIndex: 2, clusterTimeMs: 30 });
  expect(node.voteWithheld()).toBeNull();
});

test("a status names the target of a leadership transfer", () => {
  const { node, stepNode } = createNodeFixture();
  expect(node.status.transferTo).toBeNull();
  stepNode(0, messageFrom(n2, 0, { kind: "timeoutNow" }));
  stepNode(0, messageFrom(n2, 1, { kind: "voteResponse", voteGranted: true }));
  stepNode(0, { kind: "transferWanted", to: n2 });
  expect(node.status.transferTo).toBe("n2");
});
