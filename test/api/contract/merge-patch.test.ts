// Compares the in-place merge with the algorithm of RFC 7396.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { mergePatch } from "../../../src/core/base/merge-patch.ts";

const isObject = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function byTheBook(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const merged = new Map(isObject(target) ? Object.entries(target) : []);
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) merged.delete(name);
    else merged.set(name, byTheBook(merged.get(name), value));
  }
  return Object.fromEntries(merged);
}

/** JSON with few property names, so that the value and the patch overlap. */
function jsonOf(depth: number): fc.Arbitrary<string> {
  const leaf = fc.constantFrom("null", "0", "1", '"a"', "[]", "[null]", "{}");
  if (depth === 0) return leaf;
  const member = fc.tuple(
    fc.constantFrom("a", "b", "1", "__proto__", "constructor"),
    jsonOf(depth - 1),
  );
  const object = fc
    .array(member, { maxLength: 3 })
    .map((all) => `{${all.map(([name, text]) => `"${name}":${text}`).join()}}`);
  return fc.oneof(leaf, { weight: 3, arbitrary: object });
}

test("a merge matches RFC 7396, and reports when nothing changed", async () => {
  await fc.assert(
    fc.property(jsonOf(3), jsonOf(3), (value, patch) => {
      const wanted = JSON.stringify(byTheBook(JSON.parse(value), JSON.parse(patch)));
      const merged = mergePatch(JSON.parse(value), JSON.parse(patch));
      expect(JSON.stringify(merged)).toBe(
        wanted === JSON.stringify(JSON.parse(value)) ? undefined : wanted,
      );
    }),
    { numRuns: 2_000 },
  );
});

test("a merge does not visit members that the patch does not name", () => {
  const value = Object.defineProperty({ a: 1 }, "large", {
    enumerable: true,
    get: () => expect.unreachable(),
  });
  expect(mergePatch(value, { a: 1 })).toBeUndefined();
  expect(mergePatch(value, { a: 2 }) === value).toBe(true);
});
