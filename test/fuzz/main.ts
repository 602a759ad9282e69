/**
 * `make fuzz`: sends mutated frames to live nodes until a frame count or a time limit is reached.
 * Prints the outcomes, and fails if a node crashed or accepted an unauthenticated message.
 */
import { runLiars } from "./faulty-peers.ts";
import { runStrangers } from "./unauthenticated-peers.ts";

const [frames = "1000000", minutes = "10", seed = "1"] = process.argv.slice(2);
const strangers = await runStrangers({ calls: Math.ceil(Number(frames) / 200), seed: Number(seed) });
process.stdout.write(`strangers ${JSON.stringify(strangers)}\n`);
const untilMs = performance.now() + Number(minutes) * 60_000;
const { deaths, ...liars } = runLiars({ frames: Number(frames), seed: Number(seed), untilMs });
process.stdout.write(`liars ${JSON.stringify({ ...liars, deaths: Object.fromEntries(deaths) })}\n`);
if (deaths.size > 0 || strangers.messagesHeard > 0) process.exitCode = 1;
