import { expect, test } from "vitest";
import { type Input, toLogIndex, toTerm } from "../../../../src/core/raft/types.ts";
import { SnapshotSends } from "../../../../src/core/replica/snapshots/snapshot-sends.ts";
import { meta, n1, n2, n3 } from "./snapshot-peers.ts";

test("a superseded transfer's result is not reported, even if the new one sends the same snapshot", () => {
  const sends = new SnapshotSends();
  const ends: ((delivered: boolean) => void)[] = [];
  const told: Input[] = [];
  const snapshots = {
    send: (_order: unknown, done: (delivered: boolean) => void) => void ends.push(done),
  };
  sends.begin({ to: n2, term: toTerm(5), meta }, snapshots, (input) => told.push(input));
  sends.begin({ to: n2, term: toTerm(7), meta }, snapshots, (input) => told.push(input));
  ends[0]?.(false);
  expect(told).toEqual([]);
  sends.forget([{ kind: "transferWanted", to: n2 }]);
  expect(sends.indexes).toEqual([40]);
  ends[1]?.(true);
  expect(told).toEqual([{ kind: "snapshotSent", to: n2, index: 40, delivered: true }]);
  sends.forget(told);
  expect(sends.indexes).toEqual([]);
});

test("each request is taken once, by a checkpoint that has the index that was first requested", () => {
  const sends = new SnapshotSends();
  for (const [to, index] of [
    [n1, 6],
    [n2, 5],
    [n3, 6],
    [n2, 9],
  ] as const)
    sends.request(to, toLogIndex(index));
  const taken = [4, 5, 6, 9].map((index) => sends.takeRequests(toLogIndex(index)));
  expect(taken).toEqual([[], ["n2"], ["n1", "n3"], []]);
});
