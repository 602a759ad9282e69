import { expect, test } from "vitest";
import { type FieldChange, threeWay } from "../../../../../src/tools/shared/changes/three-way.ts";

const change = (path: string, [base, theirs, yours]: readonly unknown[], isConflict = false) => ({
  path,
  base,
  theirs,
  yours,
  isConflict,
});

const cases: readonly (readonly [string, readonly unknown[], readonly FieldChange[]])[] = [
  ["nobody changed it", [{ a: 1 }, { a: 1 }, { a: 1 }], []],
  [
    "each changed another field",
    [
      { a: 1, b: 1 },
      { a: 2, b: 1 },
      { a: 1, b: 2 },
    ],
    [change(".a", [1, 2, 1]), change(".b", [1, 1, 2])],
  ],
  [
    "both changed one field, deep inside",
    [{ a: { b: 1 } }, { a: { b: 2 } }, { a: { b: 3 } }],
    [change(".a.b", [1, 2, 3], true)],
  ],
  ["both changed it to the same", [{ a: 1 }, { a: 2 }, { a: 2 }], [change(".a", [1, 2, 2])]],
  [
    "one removed what the other changed",
    [{ a: 1 }, {}, { a: 2 }],
    [change(".a", [1, undefined, 2], true)],
  ],
  [
    "lists are compared as a whole",
    [{ a: [1] }, { a: [1, 2] }, { a: [0, 1] }],
    [change(".a", [[1], [1, 2], [0, 1]], true)],
  ],
  ["a field that both created", [undefined, "x", "y"], [change("", [undefined, "x", "y"], true)]],
  [
    "odd names are quoted",
    [{ "a b": 1 }, { "a b": 2 }, { "a b": 1 }],
    [change('["a b"]', [1, 2, 1])],
  ],
  [
    "a name that every object has",
    [{}, { toString: 1 }, {}],
    [change(".toString", [undefined, 1, undefined])],
  ],
];

test.each(cases)("%s", (_, [base, theirs, yours], changes) => {
  expect(threeWay({ base, theirs, yours })).toEqual(changes);
});

test.each([0, 1, 2])(
  "a change of item %i alone is found in a list, in bytes and in a map",
  (at) => {
    for (const form of [
      (items) => items,
      (items) => Uint8Array.from(items),
      ([a, b, c]) => [{ a, b, c }],
    ]) {
      const [base, theirs, yours] = [1, 2, 1].map((item) => form([1, 1, 1].with(at, item)));
      expect(threeWay({ base, theirs, yours })).toEqual([change("", [base, theirs, yours])]);
    }
  },
);
