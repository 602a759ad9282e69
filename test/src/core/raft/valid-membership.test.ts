import { describe, expect, test } from "vitest";
import { validateMembership } from "../../../../src/core/raft/limits.ts";
import { membersOf } from "../../../../src/core/raft/members.ts";
import { type Membership, toNodeId } from "../../../../src/core/raft/types.ts";
import { membershipWith, n1, n2, n3 } from "./node-fixture.ts";

const ids = (prefix: string, length = 3) =>
  Array.from({ length }, (_, i) => toNodeId(`${prefix}${i}`));
const valid = membershipWith({
  voters: ids("v"),
  votersOutgoing: ids("o"),
  learners: ids("l"),
  learnersNext: ids("n"),
  removed: ids("r"),
});
const lists = ["voters", "votersOutgoing", "learners", "learnersNext"] as const;
const errorWith = (given: Partial<Membership>) => validateMembership({ ...valid, ...given });

test.each([...lists.map((list) => [list, 64] as const), ["removed", 8192] as const])(
  "%s may have %i IDs and no more",
  (list, max) => {
    expect(errorWith({ [list]: ids("x", max) })).toBeNull();
    expect(errorWith({ [list]: ids("x", max + 1) })).toContain(`${max + 1} ${list}`);
  },
);

describe.each([0, 1, 2])("a membership is invalid if item %i of three", (position) => {
  test.each([...lists, "removed"] as const)("in %s is repeated", (list) => {
    expect(errorWith({ [list]: [...valid[list], valid[list][position]] })).toContain("twice");
  });

  test.each(["voters", "votersOutgoing"] as const)("in learners is also in %s", (list) => {
    const learners = valid.learners.with(position, valid[list][position]);
    expect(errorWith({ learners })).toContain("both votes and learns");
  });

  test.each(lists)("in %s is also removed", (list) => {
    const removed = valid.removed.with(position, valid[list][position]);
    expect(errorWith({ removed })).toContain("is a member and removed");
  });

  test.each(["peerUrl", "apiUrl"])("in addresses has a bad %s", (field) => {
    const good = { peerUrl: "!~", apiUrl: "u".repeat(320) };
    for (const bad of [" ab", "a b", "ab\x7f", "u".repeat(321)]) {
      const addresses = {
        v0: good,
        v1: good,
        v2: good,
        [`v${position}`]: { ...good, [field]: bad },
      };
      expect(errorWith({ addresses })).toContain(`the address of v${position}`);
    }
  });
});

test.each(["votersOutgoing", "learnersNext"])("the members include learners and %s", (list) => {
  const membership = membershipWith({ voters: [n1], learners: [n2], [list]: [n3] });
  expect(membersOf(membership).toSorted()).toEqual(["n1", "n2", "n3"]);
});
