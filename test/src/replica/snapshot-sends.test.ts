import { expect, test } from "vitest";
import { type Input, toTerm } from "../../../src/raft/types.ts";
import { SnapshotSends } from "../../../src/replica/snapshots/snapshot-sends.ts";
import { meta, n2 } from "./snapshot-peers.ts";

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
  expect(sends.indexes).toEqual([40]);
  ends[1]?.(true);
  expect(told).toEqual([{ kind: "snapshotSent", to: n2, index: 40, delivered: true }]);
  sends.forget(told);
  expect(sends.indexes).toEqual([]);
});
