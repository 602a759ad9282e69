import * as fc from "fast-check";
import { expect, test } from "vitest";
import { invisible } from "../../../../src/core/base/invisible.ts";
import {
  folded,
  isShort,
  piecesOf,
  rowsOf,
} from "../../../../src/tools/console/changes/line-diff.ts";

const lines = (length: number, changed: (index: number) => boolean) =>
  Array.from({ length }, (_, n) => `line${n}: ${changed(n) ? "new" : "old"}\n`).join("");
const changesOf = (before?: string, after?: string) =>
  rowsOf(before, after)
    .filter(({ isChanged }) => isChanged)
    .map((row) => [row.before?.text, row.after?.text]);

test("only changed lines are marked, and lines far from them are folded", () => {
  const rows = rowsOf(
    lines(160, () => false),
    lines(160, (n) => [2, 70, 158].includes(n)),
  );
  const shape = folded(rows).map((part) =>
    "rows" in part ? `(${part.rows.length})` : part.isChanged ? "x" : ".",
  );
  expect(shape.join("")).toBe("..x...(61)...x...(81)...x.");
});

test("a line ending or a final line break alone is a change", () => {
  expect(changesOf("a\nb\n", "a\r\nb\n")).toEqual([["a", "a\r"]]);
  expect(changesOf("a", "a\n")).toEqual([[undefined, ""]]);
  expect(changesOf(undefined, "")).toEqual([[undefined, ""]]);
});

test("a change takes one line only if that shows all of it", () => {
  expect([isShort("1", "2"), isShort(undefined, "2"), isShort("1", undefined)]).not.toContain(
    false,
  );
  for (const after of ["1", "1\n", "", " ", "x".repeat(61)])
    expect([isShort("1", after), isShort(after, "1")], after).toEqual([false, false]);
});

test("the changed words of a line are marked", () => {
  const marked = piecesOf("host: db-1, port: 5432", "host: db-2, port: 5433").map((side) =>
    side.map(({ text, isChanged }) => (isChanged ? `[${text}]` : text)).join(""),
  );
  expect(marked).toEqual(["host: db-[1], port: [5432]", "host: db-[2], port: [5433]"]);
});

test("with too many edits, everything between the first and the last is marked", () => {
  const after = lines(5_000, (n) => n % 2 === 1 && n < 4_000);
  expect(
    changesOf(
      lines(5_000, () => false),
      after,
    ),
  ).toHaveLength(3_999);
});

test("a diff holds every line of both texts, and marks every pair that differs", async () => {
  const text = fc
    .array(fc.constantFrom("a", "b", "", "a\r"), { size: "medium" })
    .map((all) => `${all.join("\n")}\n`);
  // Unrelated texts rarely share enough lines in a row for a fold.
  const edited = fc
    .tuple(text, text, text, text)
    .map(([head, old, fresh, tail]) => [head + old + tail, head + fresh + tail]);
  await fc.assert(
    fc.property(fc.oneof(fc.tuple(text, text), edited), ([before, after]) => {
      const rows = folded(rowsOf(before, after)).flatMap((part) =>
        "rows" in part ? part.rows : part,
      );
      const side = (name) => rows.map((row) => (row[name] ? `${row[name].text}\n` : "")).join("");
      expect([side("before"), side("after")]).toEqual([before, after]);
      expect(rows.filter((row) => !row.isChanged && row.before.text !== row.after.text)).toEqual(
        [],
      );
    }),
    { numRuns: 200 },
  );
});

test("control, zero-width, direction and unusual space characters count as invisible", () => {
  const isInvisible = (char: string) => invisible.test(char);
  const hidden = [
    ..."\r\0\u00a0\u00ad\u200b\u200f\u2028\u202e\u2067\u3164\ufeff\u{e0041}",
    "\ud800",
  ];
  expect(hidden.filter((char) => !isInvisible(char))).toEqual([]);
  expect([..." \t\na0éא日😀"].filter(isInvisible)).toEqual([]);
});
