/**
 * `make fuzz`: sends mutated frames to live nodes until a frame count or a time limit is reached.
 * Prints the outcomes, and fails if a node crashed or accepted an unauthenticated message.
 */
import { runFaultyPeers } from "./faulty-peers.ts";
import { runUnauthenticatedPeers } from "./unauthenticated-peers.ts";

const [frames = "1000000", minutes = "10", seed = "1"] = process.argv.slice(2);
const unauthenticated = await runUnauthenticatedPeers({
  calls: Math.ceil(Number(frames) / 200),
  seed: Number(seed),
});
process.stdout.write(`unauthenticated ${JSON.stringify(unauthenticated)}\n`);
const untilMs = performance.now() + Number(minutes) * 60_000;
const { crashes, ...faultyPeers } = runFaultyPeers({
  frames: Number(frames),
  seed: Number(seed),
  untilMs,
});
process.stdout.write(
  `faultyPeers ${JSON.stringify({ ...faultyPeers, crashes: Object.fromEntries(crashes) })}\n`,
);
if (crashes.size > 0 || unauthenticated.messagesReceived > 0) process.exitCode = 1;
