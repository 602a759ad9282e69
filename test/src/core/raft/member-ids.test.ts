import { expect, test } from "vitest";
import { registeredId, wantedRole } from "../../../../src/core/raft/registered-ids.ts";
import { isNodeId, toNodeId } from "../../../../src/core/raft/types.ts";

test.each(["a", "0", "web-2.eu_1", "a".repeat(64)])("%j is a member ID", (id) => {
  expect(isNodeId(id)).toBe(true);
});

test.each(["", "-a", "Abc", "aBc", "abC", "a".repeat(65)])("%j is not a member ID", (id) => {
  expect(isNodeId(id)).toBe(false);
  expect(() => toNodeId(id)).toThrow("is not 1 to 64");
});

test.each([
  ["voter", "web-2.i3f9a1c07"],
  ["learner", "web-2.r3f9a1c07"],
] as const)("a node that registers as a %s gets the ID %s, which shows that role", (role, id) => {
  expect(registeredId("web-2", role, "3f9a1c07-55aa")).toBe(id);
  expect(wantedRole(id)).toBe(role);
});

test("the ID of a member that did not register itself shows no role", () => {
  expect(wantedRole("web-2")).toBeUndefined();
});
