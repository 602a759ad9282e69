import { expect, test } from "vitest";
import {
  Attempts,
  heldMs,
  lanesOf,
  waitedMs,
} from "../../../../src/tools/console/locks/attempts.ts";

const queued = (ticket, owner) => ({
  kind: "lockQueued",
  name: "a",
  ticket,
  owner,
  leaseId: `l${ticket}`,
});
const granted = (fence, ticket, owner) => ({
  kind: "lockGranted",
  name: "a",
  fence,
  ticket,
  owner,
  leaseId: `l${fence}`,
});
const released = (fence, more = {}) => ({
  kind: "lockReleased",
  name: "a",
  fence,
  reason: "released",
  ...more,
});

function replay(events) {
  const attempts = new Attempts();
  for (const [atMs, event] of events) attempts.apply(event, atMs);
  return attempts.list();
}

test("an attempt has the length of its wait and of its hold, and the way it ended", () => {
  const attempts = replay([
    [0, granted(1, null, "first")],
    [10, queued(2, "second")],
    [20, queued(3, null)],
    [50, { kind: "lockDequeued", name: "a", ticket: 3, reason: "waitTimeout" }],
    [100, released(1, { reason: "leaseEnded", expired: true })],
    [100, granted(6, 2, "second")],
    [110, { kind: "lockUpdated", name: "a", fence: 6, owner: "renamed" }],
  ]);
  expect(
    attempts.map((each) => [each.owner, waitedMs(each, 500), heldMs(each, 500), each.end?.outcome]),
  ).toEqual([
    ["l3", 30, undefined, "Wait timed out"],
    ["first", 0, 100, "Lease expired"],
    ["renamed", 90, 400, undefined],
  ]);
});

test("a wait that began before the first event has no length", () => {
  const attempts = replay([
    [5, released(1)],
    [5, granted(9, 2, "late")],
  ]);
  expect(attempts.map((each) => [each.owner, waitedMs(each, 10)])).toEqual([["late", undefined]]);
});

test("only the latest 30 ended attempts are kept, and every open one", () => {
  const turns = Array.from({ length: 100 }, (_, n) => [
    [n, granted(n + 2, null, "busy")],
    [n, released(n + 2)],
  ]);
  const attempts = replay([[0, queued(1, "patient")], ...turns.flat()]);
  expect([attempts.length, attempts[0].hold.fence, attempts.at(-1).owner]).toEqual([
    31,
    72,
    "patient",
  ]);
});

test("an owner gets a second lane only while its attempts overlap", () => {
  const attempts = replay([
    [0, granted(1, null, "pool")],
    [5, queued(2, "pool")],
    [10, released(1)],
    [10, granted(4, 2, "pool")],
    [15, queued(5, "pool")],
  ]);
  expect(
    lanesOf(attempts, ({ owner }) => owner).map((lane) =>
      lane.attempts.map(({ ticket }) => ticket),
    ),
  ).toEqual([[null, 5], [2]]);
});
