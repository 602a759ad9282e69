/** The exports in these tests were made at revision 10. */
import { describe, expect, test } from "vitest";
import type { ConfigItem } from "../../../../../openapi/client/index.ts";
import { ExactNumber } from "../../../../../src/core/base/exact-json.ts";
import { isSameAsInFile } from "../../../../../src/tools/cli/documents/values.ts";
import {
  type Base,
  keysToCompare,
  planOf,
  prefixToRead,
} from "../../../../../src/tools/shared/changes/plan.ts";
import { expectationOf } from "../../../../../src/tools/shared/changes/writes.ts";

const item = (value: unknown, modRevision: number, leaseId: string | null = null): ConfigItem => ({
  key: "k",
  value,
  contentType: "application/json",
  version: 1,
  createRevision: 1,
  modRevision,
  leaseId,
  author: null,
  comment: null,
  updatedAt: "2026-12-18T00:00:00.000Z",
});

/** Summarizes the plan for the key `k` in one word. */
function fateOf(
  given: {
    readonly file?: unknown;
    readonly now?: ConfigItem;
    readonly base?: Base;
    readonly isHandWritten?: true;
  },
  options: { readonly prune?: true; readonly force?: true } = {},
): string {
  const document = {
    isSameValue: isSameAsInFile,
    baseRevisionOf: given.isHandWritten === true || options.force === true ? undefined : () => 10,
    prunePrefix: options.prune === true ? "" : undefined,
    entries: new Map("file" in given ? [["k", { value: given.file }]] : []),
  };
  const present = new Map(given.now === undefined ? [] : [["k", given.now]]);
  const bases = new Map(keysToCompare(document, present).map((key) => [key, given.base]));
  const plan = planOf(document, present, bases);
  const [step] = plan.steps;
  if (plan.conflicts.length > 0) return "conflict";
  if (plan.kept.length > 0) return "kept";
  if (step === undefined) return "nothing";
  return `${step.after === undefined ? "delete" : "write"} if ${JSON.stringify(expectationOf(step.before))}`;
}

describe("a key of an export", () => {
  test.each([
    ["is as the file says", { file: 1, now: item(1, 5) }, "nothing"],
    ["was changed in the file only", { file: 2, now: item(1, 5) }, 'write if {"revision":5}'],
    ["was changed by others only", { file: 1, now: item(3, 12), base: { value: 1 } }, "kept"],
    ["was changed by both", { file: 2, now: item(3, 12), base: { value: 1 } }, "conflict"],
    [
      "was changed by both to the same",
      { file: 3, now: item(3, 12), base: { value: 1 } },
      "nothing",
    ],
    [
      "was changed by others, and what it was is no longer kept",
      { file: 1, now: item(3, 12) },
      "conflict",
    ],
    ["is new in the file", { file: 1, base: null }, 'write if "absent"'],
    [
      "is new in the file, and others created it too",
      { file: 1, now: item(2, 12), base: null },
      "conflict",
    ],
    [
      "was deleted by others, and the file did not change it",
      { file: 1, base: { value: 1 } },
      "kept",
    ],
    ["was deleted by others, and the file changed it", { file: 2, base: { value: 1 } }, "conflict"],
    ["is not in the file", { now: item(1, 5) }, "nothing"],
  ] as const)("that %s", (_, given, fate) => {
    expect(fateOf(given)).toBe(fate);
  });
});

test("--prune deletes keys missing from the file, except newer and leased ones", () => {
  expect(fateOf({ now: item(1, 5) }, { prune: true })).toBe('delete if {"revision":5}');
  expect(fateOf({ now: item(1, 12) }, { prune: true })).toBe("kept");
  expect(fateOf({ now: item(1, 5, "l4") }, { prune: true })).toBe("nothing");
});

test("--prune deletes only what is under the prefix of the export", () => {
  const document = {
    isSameValue: isSameAsInFile,
    prunePrefix: "a/",
    baseRevisionOf: () => 10,
    entries: new Map([["b", { value: 1 }]]),
  };
  const present = new Map(["a/x", "b", "c"].map((key) => [key, { ...item(1, 5), key }]));
  const { steps } = planOf(document, present, new Map());
  expect(steps.map(({ key }) => key)).toEqual(["a/x"]);
});

test("a comparison of prefixes also deletes a key on a lease", () => {
  const desired = {
    entries: new Map(),
    isSameValue: Object.is,
    prunePrefix: "",
    prunesLeased: true,
  };
  const { steps } = planOf(desired, new Map([["k", item(1, 5, "l4")]]));
  expect(steps).toMatchObject([{ key: "k", after: undefined }]);
});

test("the prefix to read covers the file's keys and its own prefix, in whole characters", () => {
  const prefixOf = (keys: readonly string[], prefix?: string) =>
    prefixToRead({
      prunePrefix: prefix,
      entries: new Map(keys.map((key) => [key, { value: 1 }])),
    });
  expect(prefixOf(["app/pool", "app/port"])).toBe("app/po");
  expect(prefixOf(["app/pool"], "app/")).toBe("app/");
  expect(prefixOf(["app/pool", "api/pool"], "app/")).toBe("ap");
  expect(prefixOf(["e/😀", "e/😁"])).toBe("e/");
  expect(prefixOf([])).toBe("");
});

test("1.1 differs from a stored 1.10, except in an export that did not keep the spelling of numbers", () => {
  const desired = {
    entries: new Map([["k", { value: 1.1 }]]),
    isSameValue: isSameAsInFile,
  };
  const present = new Map([["k", item(new ExactNumber("1.10"), 5)]]);
  expect(planOf(desired, present, new Map()).steps).toHaveLength(1);
  const isSameValue = (a: unknown, b: unknown) =>
    isSameAsInFile(a, b, { hasRespelledNumbers: true });
  expect(planOf({ ...desired, isSameValue }, present, new Map()).steps).toEqual([]);
});

test("--force overwrites other changes, but only the revision that it compared", () => {
  expect(fateOf({ file: 2, now: item(3, 12), base: { value: 1 } }, { force: true })).toBe(
    'write if {"revision":12}',
  );
});

test("a handwritten file has no base revision, and overwrites the revision that it compared", () => {
  expect(fateOf({ file: 2, now: item(3, 12), isHandWritten: true })).toBe(
    'write if {"revision":12}',
  );
});
