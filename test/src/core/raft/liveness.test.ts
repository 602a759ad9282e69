/** A liveness signal stands in for a peer's messages for 2.5 s, which is 125 ticks. */
import { expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  acceptedTo,
  createNodeFixture,
  heartbeatAt,
  messageFrom,
  n2,
  ticks,
} from "./node-fixture.ts";

const startMs = 7000;

/** Ticks with a signal from `peer` before each tick. Returns the tick that ends the leadership. */
function ticksWithLeader(
  { node, stepNode }: ReturnType<typeof createNodeFixture>,
  peer: string,
): number {
  let count = 0;
  for (; node.status.leaderId !== null && count < 1000; count++)
    stepNode(startMs + 20 * count, { kind: "peerStalled", peer: toNodeId(peer) }, { kind: "tick" });
  return count;
}

test("a follower postpones its election until 2.5 s after its leader's last message", () => {
  const [ofLeader, ofOther] = ["n2", "n3"].map((peer) => {
    const fixture = createNodeFixture();
    fixture.stepNode(startMs, messageFrom(n2, 1, heartbeatAt(0)));
    return ticksWithLeader(fixture, peer);
  });
  expect(ofOther).toBeLessThan(20);
  // The last signal that counts comes after 124 ticks.
  expect(ofLeader - ofOther).toBe(124);
});

test.each([
  ["a follower that responded at tick 5", 140, "n2", 5],
  ["a follower that responded at tick 6", 150, "n2", 6],
  ["a follower that never responded", 20, "n3", 5],
  ["a non-member", 20, "x1", 5],
])("a leader with signals from %s steps down at tick %i", (_, lastTick, peer, responseTick) => {
  const fixture = createNodeFixture();
  fixture.lead();
  for (const kind of ["preVoteResponse", "voteResponse"] as const)
    fixture.stepNode(0, messageFrom(n2, 1, { kind, voteGranted: true }));
  fixture.stepNode(0, ...ticks(responseTick), messageFrom(n2, 1, acceptedTo(1)));
  expect(responseTick + ticksWithLeader(fixture, peer)).toBe(lastTick);
});
