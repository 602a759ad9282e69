import { describe, expect, test } from "vitest";
import type { Input } from "../../../../src/core/raft/types.ts";
import { stalenessMs } from "../../../../src/core/service/cluster/status.ts";
import { createNodeFixture, index, messageFrom, n2 } from "../raft/node-fixture.ts";

describe("the staleness of a node", () => {
  test("is unknown before the first contact with a leader, and then counts from the last contact", () => {
    const { node, stepNode } = createNodeFixture({ term: 1 });
    expect(stalenessMs(node.status, 500)).toBeNull();
    const beat: Input = messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 0 });
    stepNode(600, beat);
    expect(stalenessMs(node.status, 600)).toBe(0);
    stepNode(900, { kind: "tick" });
    expect(stalenessMs(node.status, 1000.4)).toBe(400);
    stepNode(1100, beat);
    expect(stalenessMs(node.status, 1100)).toBe(0);
  });

  test("is zero on the leader", () => {
    const { node, lead } = createNodeFixture({ voters: ["n1"] });
    lead();
    expect(stalenessMs(node.status, 12_345)).toBe(0);
  });
});
