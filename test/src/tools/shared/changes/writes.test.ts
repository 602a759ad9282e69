import { expect, test } from "vitest";
import {
  partsOf,
  proposedChangeOf,
  transactionOf,
} from "../../../../../src/tools/shared/changes/writes.ts";

const stored = { value: 1, contentType: "application/json", modRevision: 7, leaseId: "l4" };

test("a transaction requires each key to be unchanged, and keeps its lease and its own comment", () => {
  const changes = [
    { key: "new", before: undefined, after: { value: 2 }, comment: "" },
    { key: "leased", before: stored, after: { ...stored, leaseId: "l9" }, comment: "own" },
    { key: "gone", before: stored, after: undefined },
  ];
  expect(transactionOf(changes, "shared")).toStrictEqual({
    conditions: [
      { key: "new", expect: "absent" },
      { key: "leased", expect: { revision: 7 } },
      { key: "gone", expect: { revision: 7 } },
    ],
    writes: [
      { key: "new", value: 2, comment: "shared" },
      { key: "leased", value: 1, contentType: "application/json", comment: "own", leaseId: "l4" },
      { key: "gone", delete: true },
    ],
  });
});

test("a proposed change has a precondition unless it is blind", () => {
  const change = { key: "k", before: stored, after: undefined };
  expect(proposedChangeOf(change)).toStrictEqual({
    key: "k",
    expect: { revision: 7 },
    delete: true,
  });
  expect(proposedChangeOf(change, { isBlind: true })).toStrictEqual({ key: "k", delete: true });
});

test("parts end at either limit, and an item above the size limit stands alone", () => {
  const limits = { countMax: 3, bytesMax: 10, bytesOf: (bytes: number) => bytes };
  expect(partsOf([1, 1, 1, 4, 6, 1, 11, 0], limits)).toEqual([[1, 1, 1], [4, 6], [1], [11], [0]]);
});
