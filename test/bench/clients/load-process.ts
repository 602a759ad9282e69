/** Keeps the clients of one library open. Reads a turn from each line, and prints its `Outcome`. */
import { createInterface } from "node:readline";
import { at, messageOf } from "../../../src/base/assert.ts";
import { libraries } from "./libraries.ts";
import { shape } from "./rows.ts";

const { library, urls, root } = JSON.parse(at(process.argv, 2));
const opened = await Promise.all(
  Array.from({ length: shape.clients }, (_, index) =>
    libraries[library]({ urls, url: urls[index % urls.length], root }),
  ),
);

for await (const line of createInterface({ input: process.stdin })) {
  const { work, callers, clients, seconds } = JSON.parse(line);
  const latenciesMs: number[] = [];
  const errors: string[] = [];
  const beganMs = performance.now();
  const loop = async (caller: number): Promise<void> => {
    for (let next = caller; performance.now() < beganMs + seconds * 1000; next += callers) {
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
