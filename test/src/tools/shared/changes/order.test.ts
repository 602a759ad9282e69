import { expect, test } from "vitest";
import { mergeOf } from "../../../../../src/tools/shared/changes/merge.ts";
import { readDocument } from "../../../../../src/tools/shared/documents/document.ts";

test.each([
  ["your move", { a: 1, z: 1 }, { a: 2, z: 1 }, { z: 1, a: 1 }, { z: 1, a: 2 }],
  ["their move", { a: 1, z: 1 }, { z: 1, a: 1 }, { a: 2, z: 1 }, { z: 1, a: 2 }],
  ["the place of your new name", { z: 1 }, { a: 1, z: 1 }, { b: 1, z: 1 }, { a: 1, b: 1, z: 1 }],
  ["a move in a list", [{ a: 1, z: 1 }], [{ a: 1, z: 1 }], [{ z: 1, a: 1 }], [{ z: 1, a: 1 }]],
  ["their list, if you only moved a name", [{ a: 1, z: 1 }], [2], [{ z: 1, a: 1 }], [2]],
])("a merge keeps %s", (_, ...values) => {
  const [base, movedTo, proposed, expected] = values.map((value) => ({ entry: { value } }));
  const { request } = mergeOf({
    size: 1,
    changes: [{ state: "pending", base, movedTo, proposed }],
  });
  expect(JSON.stringify(request.changes[0].proposed)).toBe(JSON.stringify(expected));
});

test.each(["a.yaml", "a.json"])(
  "%s gets a warning only if a number moves inside a value",
  (name) => {
    const warnings = [];
    const text = '{"kept": {"200": 1, "x": 1}, "7": {"x": 1, "404": 1}}';
    readDocument(Buffer.from(text), { name, warn: (warning) => warnings.push(warning) });
    expect(warnings).toEqual([expect.stringContaining("404 moves up")]);
  },
);
