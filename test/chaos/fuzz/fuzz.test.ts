/** A short fuzz run against live nodes for CI. `make fuzz` sends a million frames. */
import { expect, test } from "vitest";
import { runFaultyPeers } from "./faulty-peers.ts";
import { runUnauthenticatedPeers } from "./unauthenticated-peers.ts";

test("20,000 mutated frames from members and unknown nodes crash no node", {
  timeout: 120_000,
}, () => {
  const counts = runFaultyPeers({ frames: 20_000, seed: 1 });
  expect([...counts.crashes]).toEqual([]);
  // No livelock: nodes never exchange messages endlessly without time passing.
  expect(counts.livelocks).toBe(0);
  expect(counts.frames).toBe(20_000);
  expect(counts.accepted).toBeGreaterThan(1000);
  expect(counts.undecodable).toBeGreaterThan(1000);
});

test("the same seed sends the same frames", () => {
  expect(runFaultyPeers({ frames: 1000, seed: 7 })).toEqual(
    runFaultyPeers({ frames: 1000, seed: 7 }),
  );
});

test("every node rejects callers without the secret, whatever they send", {
  timeout: 60_000,
}, async () => {
  const counts = await runUnauthenticatedPeers({ calls: 300, seed: 1 });
  expect(counts).toMatchObject({ calls: 300, messagesReceived: 0 });
  expect(counts.answered).toBeGreaterThan(200);
});
