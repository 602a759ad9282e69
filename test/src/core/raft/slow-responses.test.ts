import { describe, expect, test } from "vitest";
import { newProgress, noteRoundTrip } from "../../../../src/core/raft/progress.ts";
import type { Input } from "../../../../src/core/raft/types.ts";
import {
  acceptedTo,
  createFixture,
  heartbeatAt,
  index,
  lead,
  messageFrom,
  n2,
  stepDurably,
  ticks,
} from "./node-fixture.ts";

const read = (readId: number): Input => ({ kind: "readIndexWanted", readId });

describe("a follower's ReadIndex request", () => {
  const heartbeat = messageFrom(n2, 1, heartbeatAt(0));
  const response = (readId: number, at: number | null = 0) =>
    messageFrom(n2, 1, { kind: "readIndexResponse", readId, index: at === null ? at : index(at) });

  /** Sends the requests 1 to `count`, and returns a function that shows how inputs end them. */
  function requested(count: number) {
    const fixture = createFixture();
    stepDurably(fixture, heartbeat, ...Array.from({ length: count }, (_, i) => read(i + 1)));
    return (...inputs: Input[]) =>
      stepDurably(fixture, ...inputs).filter((line) => line.startsWith("read"));
  }

  test("is completed once by a response that takes ten election timeouts", () => {
    const endsAfter = requested(1);
    for (const tick of ticks(100)) expect(endsAfter(tick, heartbeat)).toEqual([]);
    expect(endsAfter(response(1), response(1))).toEqual(["read 1 is ready at 0"]);
  });

  test("that succeeds ends the earlier ones, and no later one", () => {
    const endsAfter = requested(3);
    expect(endsAfter(response(2))).toEqual(["read 2 is ready at 0", "read 1 is dropped"]);
    expect(endsAfter(response(1), response(4))).toEqual([]);
    expect(endsAfter(response(3))).toEqual(["read 3 is ready at 0"]);
  });

  test("that is rejected ends no other", () => {
    expect(requested(3)(response(2, null))).toEqual(["read 2 is dropped"]);
  });

  test("is dropped once 1,000 later ones are in flight", () => {
    expect(requested(1000)(read(1001))).toEqual(["read 1 is dropped"]);
  });
});

test("a periodic heartbeat confirms the reads that arrived before it, and no later one", () => {
  const fixture = createFixture();
  lead(fixture);
  stepDurably(fixture, messageFrom(n2, 1, acceptedTo(1)));
  stepDurably(fixture, read(1));
  stepDurably(fixture, read(2), ...ticks(fixture.raft.options.heartbeatTicks), read(3));
  const confirm = (round: number) =>
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeatResponse", round, promiseMs: 0 }),
    ).filter((line) => line.startsWith("read"));
  expect(confirm(2)).toEqual(["read 1 is ready at 1", "read 2 is ready at 1"]);
  expect(confirm(3)).toEqual(["read 3 is ready at 1"]);
});

test.each([
  { round: 4, roundTripMs: null, timedRound: { round: 5, sentMs: 100 } },
  { round: 5, roundTripMs: 400, timedRound: null },
  { round: 6, roundTripMs: null, timedRound: null },
])(
  "while round 5 is timed, a response to round $round gives $roundTripMs",
  ({ round, ...after }) => {
    const progress = { ...newProgress(index(0)), timedRound: { round: 5, sentMs: 100 } };
    noteRoundTrip(progress, round, 500);
    expect(progress).toMatchObject(after);
  },
);
