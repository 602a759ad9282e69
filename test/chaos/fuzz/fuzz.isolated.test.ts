/** A short fuzz run against live nodes for CI. `make fuzz` sends a million frames. */
import { expect, test } from "vitest";
import { seed } from "../../kit/replay.ts";
import { sized } from "../../kit/size.ts";
import { runFaultyPeers } from "./faulty-peers.ts";
import { runUnauthenticatedPeers } from "./unauthenticated-peers.ts";

const frames = sized(2_000, 20_000);
const calls = sized(60, 300);

test(`${frames} mutated frames from members and unknown nodes crash no node`, {
  timeout: 120_000,
}, () => {
  const counts = runFaultyPeers({ frames, seed });
  expect([...counts.crashes]).toEqual([]);
  // No livelock: nodes never exchange messages endlessly without time passing.
  expect(counts.livelocks).toBe(0);
  expect(counts.frames).toBe(frames);
  expect(counts.accepted).toBeGreaterThan(sized(100, 1000));
  expect(counts.undecodable).toBeGreaterThan(sized(100, 1000));
});

test("the same seed sends the same frames", () => {
  expect(runFaultyPeers({ frames: 1000, seed: 7 })).toEqual(
    runFaultyPeers({ frames: 1000, seed: 7 }),
  );
});

test("every node rejects callers without the secret, whatever they send", {
  timeout: 60_000,
}, async () => {
  const counts = await runUnauthenticatedPeers({ calls, seed });
  expect(counts).toMatchObject({ calls, messagesReceived: 0 });
  expect(counts.answered).toBeGreaterThan(sized(40, 200));
});
