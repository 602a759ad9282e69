import { expect, test } from "vitest";
import { isNamed, nameOf } from "../../../../src/core/machine/caller.ts";

const ann = "Ann@example.org (jwt:1207)";

test("an author is shown under the display name, or else as it is", () => {
  expect([ann, "deploy-bot", "Ann Lee (on call)"].map(nameOf)).toEqual([
    "Ann@example.org",
    "deploy-bot",
    "Ann Lee (on call)",
  ]);
});

test.each([
  [ann, ann, true],
  [ann, "jwt:1207", true],
  [ann, "ann@example.org", true],
  [ann, "ann", false],
  [ann, "jwt:120", false],
  ["bob", "bob", true],
  ["bob", "Bob", false],
  [null, "null", false],
])("whether the author %s is selected by %s: %s", (author, text, expected) => {
  expect(isNamed(author, text)).toBe(expected);
});
