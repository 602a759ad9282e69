import { expect, test } from "vitest";
import type { Change } from "../../../src/core/machine/change.ts";
import { toRevision } from "../../../src/core/machine/types.ts";
import type { CommittedFact } from "./committed-log.ts";
import { checkCurrentCopies, checkSdkCopies } from "./sdk-copy-checks.ts";
import type { SdkCopy } from "./sdk-records.ts";

function fact(revision: number, change: Change): CommittedFact {
  const batches = [{ revision, changes: [change] }];
  return {
    index: revision,
    clusterTimeMs: 1,
    committedAtMs: 1,
    batches,
    request: null,
    renewed: [],
    rowsWritten: 1,
  };
}

function put(key: string, value: string, at: number): Change {
  const revision = toRevision(at);
  const written = { version: 1, createRevision: revision, modRevision: revision, wallTimeMs: 0 };
  const record = { ...written, value: new TextEncoder().encode(value), contentType: "text/plain" };
  return {
    kind: "configPut",
    key,
    record: { ...record, leaseId: null, author: null, comment: null },
  };
}

const facts = [
  fact(5, put("k1", "a", 5)),
  fact(6, put("other", "x", 6)),
  fact(7, { kind: "configDeleted", key: "k1", reason: "deleted" }),
  fact(8, put("k2", '[{"$ref":"keyhold:k3"}]', 8)),
  fact(9, put("k3", "1", 9)),
];
const findingsOf = (
  ...states: readonly (readonly [number, Readonly<Record<string, unknown>>, string?])[]
) => {
  const copy: SdkCopy = {
    machine: 0,
    prefix: "k",
    states: states.map(([revision, value, storeId = "s1"]) => ({ revision, value, storeId })),
  };
  return checkSdkCopies(facts, [copy], { storeId: "s1", findingsMax: 5 }).map(
    ({ detail }) => detail.split(": ")[1],
  );
};

test("a live copy that matches its prefix at each revision passes", () =>
  expect(
    findingsOf([5, { "1": "a" }], [6, { "1": "a" }], [7, {}], [2, { "1": "b" }, "s2"]),
  ).toEqual([]));
test("a live copy that misses a change fails", () =>
  expect(findingsOf([7, { "1": "a" }])).toEqual(["at 7 it shows 1=a; there is "]));
test("a live copy with an extra key fails", () =>
  expect(findingsOf([5, { "1": "a", "2": "b" }])).toHaveLength(1));
test("a live copy must resolve a reference, once its key exists", () => {
  expect(findingsOf([8, {}], [9, { "2": [1], "3": 1 }])).toEqual([]);
  expect(findingsOf([9, { "2": [{ $ref: "keyhold:k3" }], "3": 1 }])).toHaveLength(1);
});
test("a live copy that goes back to an older revision fails", () =>
  expect(findingsOf([7, {}], [5, { "1": "a" }])).toEqual(["it shows 5 after 7"]));

test.each([
  { listedAt: 6, revision: 5, value: { "1": "a" }, findings: 0 },
  { listedAt: 5, revision: 7, value: {}, findings: 0 },
  { listedAt: 7, revision: 5, value: { "1": "a" }, findings: 1 },
  { listedAt: 5, revision: 5, value: {}, findings: 1 },
  { listedAt: 4, revision: 6, value: {}, rejected: ["1"], findings: 0 },
  { listedAt: 5, revision: 6, value: {}, rejected: ["1"], findings: 1 },
])(
  "a client that is current at $listedAt and shows $value at $revision has $findings findings",
  ({ findings, ...seen }) => {
    const copy = { rejected: [], ...seen, program: "p", prefix: "k", storeId: "s1" };
    expect(checkCurrentCopies(facts, [copy], { storeId: "s1", findingsMax: 5 })).toHaveLength(
      findings,
    );
  },
);
