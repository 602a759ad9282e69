import * as fc from "fast-check";
import widthOf from "string-width";
import { expect, test } from "vitest";
import { layOut } from "../../../../../src/tools/cli/terminal/layout.ts";
import { column, type Table } from "../../../../../src/tools/cli/terminal/table.ts";
import { sized } from "../../../../kit/size.ts";

const nowMs = Date.parse("2027-01-10T12:00:00Z");
const linesAt = (width: number, headers: Table["headers"], ...rows: Table["rows"]) =>
  layOut(
    { headers, rows },
    { width, nowMs, style: (format, text) => (format === "bold" ? text : `<${format}>${text}`) },
  );

test("wide characters, emoji and combining marks keep the columns, and numbers are right-aligned", () => {
  expect(linesAt(80, ["KEY", "COUNT"], ["挨拶", 1], ["🎉", 20], ["e\u0301", null])).toEqual([
    "KEY   COUNT",
    "挨拶      1",
    "🎉       20",
    "e\u0301         -",
  ]);
});

test("a value is shortened between characters, and only if it does not fit", () => {
  const rows = ["a".repeat(17), "a".repeat(18), "👍🏽".repeat(9), `a${"挨".repeat(9)}a`].map(
    (one) => [one],
  );
  expect(linesAt(17, [column.shortened("VALUE")], ...rows)).toEqual([
    "VALUE",
    "aaaaaaaaaaaaaaaaa",
    "aaaaaaaaaaaaaa...",
    "👍🏽👍🏽👍🏽👍🏽👍🏽👍🏽👍🏽...",
    "a挨挨挨挨挨挨...",
  ]);
});

test("spare width goes first to text that would wrap, and then evenly to values", () => {
  const headers = [column.shortened("A"), column.shortened("B"), column.wrapped("C")];
  expect(
    linesAt(70, headers, ["a".repeat(40), "b".repeat(40), "waiter jobs/render-invoices 76"])[1],
  ).toBe("aaaaaaaaaaaaaaa...  bbbbbbbbbbbbbbb...  waiter jobs/render-invoices 76");
});

test("text wraps at words in its column, but not inside a command", () => {
  expect(
    linesAt(
      28,
      ["ID", column.wrapped("ADVICE")],
      ["a", "fix the cause and run `keyhold job ls` to look at it"],
    ),
  ).toEqual([
    "ID  ADVICE",
    "a   fix the cause and run",
    "    `keyhold job ls` to look",
    "    at it",
  ]);
});

test.each([
  [36, ["NODE  TERM  SIZE  URL", "n1       1     2  http://example.org"]],
  [35, ["NODE  TERM  URL", "n1       1  http://example.org"]],
  [24, ["NODE  URL", "n1    http://example.org"]],
  [23, ["NODE  TERM  SIZE", "n1       1     2", "    url: http://example.org"]],
])("at %i columns, a table gives up no more than it must", (width, lines) => {
  const headers = [
    "NODE",
    column.whole("TERM", "omit"),
    column.whole("SIZE", "omit"),
    column.whole("URL", "below"),
  ];
  expect(linesAt(width, headers, ["n1", 1, 2, "http://example.org"])).toEqual(lines);
});

test("cells below a row share a line if they fit, and empty ones are left out", () => {
  const headers = ["ID", column.shortened("BY", "below"), column.wrapped("WHY", "below")];
  const long = "the disk was full again";
  expect(linesAt(24, headers, [1, "ann", "a typo"], [2, null, ""], [3, long, long])).toEqual([
    "ID",
    " 1",
    "    by: ann  why: a typo",
    " 2",
    " 3",
    "    by: the disk was ...",
    "    why: the disk was",
    "    full again",
  ]);
});

test("a very long key stays whole, and does not move the other rows", () => {
  const key = "k".repeat(480);
  expect(
    linesAt(
      40,
      ["KEY", column.shortened("VALUE")],
      [key, "1"],
      ["short", "a value of 24 characters"],
    ),
  ).toEqual(["KEY    VALUE", key, "       1", "short  a value of 24 characters"]);
});

test.each([
  ["2027-01-10T12:00:00.900Z", "just now"],
  ["2027-01-10T11:59:01Z", "59 s ago"],
  ["2027-01-10T11:59:00Z", "1 min ago"],
  ["2027-01-10T11:00:00Z", "1 h ago"],
  ["2027-01-09T12:00:00Z", "1 day ago"],
  ["2027-01-13T13:00:00Z", "in 3 days"],
  ["never", "never"],
  ["2001", "2001"],
])("%s is shown as %s", (time, age) => {
  expect(linesAt(80, ["TIME", column.age("AGE")], [time, time])[1]).toBe(`${time}  ${age}`);
});

test.each([
  ["leader", "<green>"],
  ["waiting (learner)", "<yellow>"],
  ["timed out", "<red>"],
  ["follower", ""],
])("%s has the color %j as a state, and none as a key", (word, color) => {
  expect(linesAt(80, ["KEY", column.state("STATE")], [word, word])[1]).toBe(
    `${word}  ${color}${word}`,
  );
});

test("a table of short words fits any terminal, keeps its keys, and has no control character", async () => {
  const word = fc.string({ unit: fc.constantFrom("a", "挨", "🎉"), minLength: 1, maxLength: 9 });
  const text = fc
    .array(fc.oneof(word, fc.constantFrom("\u001b[2J", "\n", "\u009b")))
    .map((words) => words.join(" "));
  const headers = [
    "A",
    column.shortened("B"),
    "C",
    column.wrapped("D"),
    column.shortened("E", "below"),
  ];
  const rows = fc.array(fc.tuple(word, text, word, text, text));
  await fc.assert(
    fc.property(fc.integer({ min: 36, max: 140 }), rows, (width, rows) => {
      const lines = linesAt(width, headers, ...rows);
      expect(lines.filter((line) => widthOf(line) > width || /\p{Cc}/u.test(line))).toEqual([]);
      expect(lines.join(" ").split(" ")).toEqual(
        expect.arrayContaining(rows.flatMap(([a, , c]) => [a, c])),
      );
    }),
    { numRuns: sized(10, 100) },
  );
});

test("text that can wrap in its column does not move below its row", () => {
  const headers = ["ID", column.wrapped("WHY", "below")];
  expect(linesAt(28, headers, ["a", "the disk of the second node was full"])).toEqual([
    "ID  WHY",
    "a   the disk of the second",
    "    node was full",
  ]);
});
