/** A log whose newest entries are not durable yet. Each entry has 64 bytes. */
import { expect, test } from "vitest";
import { entriesBetween } from "../../../../src/core/raft/log.ts";
import { formatEffect } from "./format.ts";
import {
  appendAfter,
  createFixture,
  entry,
  index,
  messageFrom,
  n2,
  n3,
  stepDurably,
  stepNode,
  termsOnDisk,
} from "./node-fixture.ts";

const threeEntries = messageFrom(n2, 1, appendAfter(0, 0, [entry(1, 1), entry(2, 1), entry(3, 1)]));

test.each([
  [64, [1]],
  [65, [1, 2]],
  [128, [1, 2]],
  [129, [1, 2, 3]],
  [192, [1, 2, 3]],
  [1000, [1, 2, 3, 4]],
])("a read of %i bytes across the disk and memory returns the entries %j", (bytesMax, indexes) => {
  const fixture = createFixture({ log: [1, 1] });
  stepNode(fixture, messageFrom(n2, 1, appendAfter(2, 1, [entry(3, 1), entry(4, 1), entry(5, 1)])));
  const entries = entriesBetween(fixture.raft, { from: index(1), to: index(4), bytesMax });
  expect(entries.map((held) => held.index)).toEqual(indexes);
});

test.each([
  [1, [2]],
  [2, [1, 2]],
  [3, [1, 1, 2]],
])(
  "if entry %i is replaced in the step that appended 2 and 3, the disk gets the terms %j",
  (at, terms) => {
    const fixture = createFixture({ log: [1] });
    const replacement = appendAfter(at - 1, at === 1 ? 0 : 1, [entry(at, 2)]);
    stepDurably(fixture, threeEntries, messageFrom(n3, 2, replacement));
    expect(termsOnDisk(fixture)).toEqual(terms);
  },
);

test("a truncation makes no entry durable before its own write completes", () => {
  const fixture = createFixture();
  stepNode(fixture, messageFrom(n2, 1, appendAfter(0, 0, [entry(1, 1)])));
  stepNode(fixture, threeEntries);
  stepNode(fixture, messageFrom(n3, 2, appendAfter(2, 1, [entry(3, 2)])));
  const durable = [1, 2, 3].map((sequence) => {
    stepNode(fixture, { kind: "persisted", sequence });
    return fixture.raft.log.durableIndex;
  });
  expect(durable).toEqual([1, 2, 3]);
});

test.each([
  [
    "a lower index",
    messageFrom(n2, 1, appendAfter(1, 1, [])),
    "to n2: term 1 appendEntriesAccepted to 1",
  ],
  [
    "a later term",
    messageFrom(n2, 2, appendAfter(3, 1, [])),
    "to n2: term 2 appendEntriesAccepted to 3",
  ],
])("an acknowledgement is not replaced by one with %s", (_, next, response) => {
  const fixture = createFixture();
  stepNode(fixture, threeEntries, next);
  expect(stepNode(fixture, { kind: "persisted", sequence: 1 }).map(formatEffect)).toEqual([
    "to n2: term 1 appendEntriesAccepted to 3",
    response,
  ]);
});
