/**
 * Measures the time from killing the leader until the first write sent afterwards is acknowledged.
 * Writes to the other nodes continue throughout.
 */
import { at } from "../../../src/core/base/assert.ts";
import { until } from "../../kit/until.ts";
import { percentile } from "../closed-loop.ts";
import { plainClient } from "./plain-client.ts";
import type { Measured } from "./rows.ts";
import type { System } from "./systems.ts";

type Ack = { readonly sentAtMs: number; readonly ackedAtMs: number };

const times = 3;
const writers = 8;
/** Short, so that a writer quickly retries a write that was lost with the leader. */
const writeMsMax = 200;

/** Kills the leader three times, and returns the median and maximum gap. */
export async function measureWriteGaps(system: System): Promise<Measured> {
  const gaps: number[] = [];
  for (let time = 0; time < times; time += 1) gaps.push(await measureWriteGap(system));
  const sorted = Float64Array.from(gaps).sort();
  return { gapMs: percentile(sorted, 0.5), longestGapMs: percentile(sorted, 1) };
}

/** Returns the gap in milliseconds, once the killed node is back. */
async function measureWriteGap(system: System): Promise<number> {
  const leader = await system.leader();
  const survivors = system.nodes.filter((node) => node !== leader);
  const acks: Ack[] = [];
  let stopped = false;
  const write = async (writer: number): Promise<void> => {
    const client = plainClient(system.name, at(survivors, writer % survivors.length).url);
    while (!stopped) {
      const sentAtMs = performance.now();
      const acknowledged = await within(
        writeMsMax,
        client.put(`gap/${writer}`, String(acks.length)),
      );
      if (acknowledged) acks.push({ sentAtMs, ackedAtMs: performance.now() });
    }
    client.close();
  };
  const writing = Array.from({ length: writers }, (_, writer) => write(writer));
  await until("writes are under way", 10_000, () => acks.length > 20 * writers || undefined);
  const killedAtMs = performance.now();
  await leader.kill();
  const first = await until("a write after it", 30_000, () =>
    acks.find((ack) => ack.sentAtMs > killedAtMs + 1),
  );
  stopped = true;
  await Promise.all(writing);
  await leader.start();
  return first.ackedAtMs - killedAtMs;
}

/**
 * Whether `work` succeeds in time. An immediate failure waits 1 ms, so that other tasks can run.
 */
function within(ms: number, work: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), ms);
    const settle = (succeeded: boolean) => {
      clearTimeout(timer);
      resolve(succeeded);
    };
    work.then(
      () => settle(true),
      () => setTimeout(settle, 1, false),
    );
  });
}
