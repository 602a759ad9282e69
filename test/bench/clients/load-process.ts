/** Keeps the clients of one library open. Reads a turn from each line, and prints its `Outcome`. */
import { createInterface } from "node:readline";
import { at, messageOf } from "../../../src/core/base/assert.ts";
import { libraries } from "./libraries.ts";
import { shape } from "./rows.ts";

const { library, zones, root, way, hasDelay } = JSON.parse(at(process.argv, 2));
const opened = await Promise.all(
  Array.from({ length: shape.clients }, (_, index) => {
    const zone = index % zones.length;
    const home = hasDelay ? Math.floor(index / zones.length) % zones.length : undefined;
    return libraries[library]({ urls: zones[zone], url: zones[zone][zone], root, way, home });
  }),
);

for await (const line of createInterface({ input: process.stdin })) {
  const { work, callers, clients, seconds, isBalanced } = JSON.parse(line);
  const latenciesMs: number[] = [];
  const errors: string[] = [];
  const beganMs = performance.now();
  const continues = (next: number): boolean =>
    performance.now() < beganMs + seconds * 1000 || (isBalanced && next % clients !== 0);
  const loop = async (caller: number): Promise<void> => {
    for (let next = caller; continues(next); next += callers) {
      const startedMs = performance.now();
      await opened[next % clients][work](caller);
      latenciesMs.push(performance.now() - startedMs);
    }
  };
  const onError = (error: unknown) => errors.push(messageOf(error));
  await Promise.all(Array.from({ length: callers }, (_, caller) => loop(caller).catch(onError)));
  const outcome = { seconds: (performance.now() - beganMs) / 1000, latenciesMs, errors };
  process.stdout.write(`${JSON.stringify(outcome)}\n`);
}
process.exit();
