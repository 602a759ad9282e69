import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { coreFilesOf, coreModules, moduleOf } from "./core.ts";
import { batchesOf, changedLines, named, overlaps, sample } from "./selection.ts";

const at = (line, column, endLine, endColumn) => ({
  fileName: "src/a.ts",
  location: { start: { line, column }, end: { line: endLine, column: endColumn } },
  replacement: "true",
});

test("every file that is listed as the core exists", () => {
  const files = coreModules.flatMap(coreFilesOf);
  expect(files).toContain("src/node/storage/log/segment.ts");
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
  expect(new Set(files).size).toBe(files.length);
});

test.each([
  ["src/core/replica/snapshots/compaction.ts", "test/src/core/replica/*.test.ts"],
  ["src/core/flow/semaphore.ts", "test/src/core/flow/**/*.test.ts"],
  ["api/authors.ts", "test/api/**/*.test.ts"],
  ["openapi/client/locks/hold.ts", "test/openapi/client/*.test.ts"],
  ["api/server.ts", "test/api/**/*.test.ts"],
])("the mutants of %s run against %s", (file, tests) => {
  expect(moduleOf(file).tests).toEqual([tests]);
});

test("a mutant shows the source that it replaces, on one line or several", () => {
  const mutants = named([at(0, 4, 0, 5), at(0, 4, 1, 3)], "if (a &&\n  b) c();");
  expect(mutants.map(({ original }) => original)).toEqual(["a", "a &&\n  b"]);
});

test("equal lines give different names, which stay when the lines move", () => {
  const before = named([at(0, 4, 0, 5), at(1, 4, 1, 5)], "if (a) b();\nif (a) b();");
  const after = named([at(1, 6, 1, 7), at(2, 6, 2, 7)], "{\n  if (a) b();\n  if (a) b();\n}");
  expect(before[0].name).not.toBe(before[1].name);
  expect(after.map(({ name }) => name)).toEqual(before.map(({ name }) => name));
});

test("a sample has the requested size, and depends only on its seed", () => {
  const mutants = Array.from({ length: 100 }, (_, index) => ({ name: `${index}` }));
  const drawn = sample(mutants, 10, "1");
  expect(new Set(drawn).size).toBe(10);
  expect(sample([...mutants].reverse(), 10, "1").reverse()).toEqual(drawn);
  expect(sample(mutants, 10, "2")).not.toEqual(drawn);
  expect(sample(mutants, 101, "1")).toEqual(mutants);
});

test("a diff's added and changed lines count, and its deleted lines do not", () => {
  const diff = "@@ -3 +3 @@ f\n-a\n+b\n@@ -8,2 +7,0 @@\n-c\n-d\n@@ -20,0 +19,2 @@\n+e\n+f\n";
  expect(changedLines(diff)).toEqual([
    [3, 3],
    [19, 20],
  ]);
});

test("a mutant belongs to a change of any of its lines", () => {
  const lines = [1, 2, 3, 4, 5].filter((line) => overlaps(at(1, 0, 3, 1), [line, line]));
  expect(lines).toEqual([2, 3, 4]);
});

test("each test is in one batch, and cheap, related or successful batches come first", () => {
  const durationsMs = new Map(
    Object.entries({ "a#slow": 3_000, "a#1": 1, "a#2": 1, "b#1": 100, "job#1": 300 }),
  );
  const order = (catches) =>
    batchesOf("src/jobs.ts", [...durationsMs.keys()], durationsMs, catches).map(({ tests }) =>
      tests.join(),
    );
  expect(order([])).toEqual(["job#1", "a#1,a#2", "b#1", "a#slow"]);
  expect(order(["b#quick"])[0]).toBe("b#1");
});
