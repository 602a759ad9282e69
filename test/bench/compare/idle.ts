/** Measures a system's idle resource use. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { cpuSecondsOf } from "../../cluster/cpu-time.ts";
import type { Measured } from "./rows.ts";
import type { System } from "./systems.ts";

/** Time for startup activity to finish. */
const settleMs = 3_000;

/** The average per node: percent of a core, and resident memory. */
export async function measureIdle({ nodes }: System, seconds: number): Promise<Measured> {
  await delay(settleMs);
  const processorTime = () => nodes.reduce((sum, node) => sum + cpuSecondsOf(node.processId()), 0);
  const before = processorTime();
  const startedMs = performance.now();
  await delay(seconds * 1000);
  const share = (processorTime() - before) / ((performance.now() - startedMs) / 1000);
  const memory = nodes.reduce((sum, node) => sum + residentMib(node.processId()), 0);
  return { corePercent: (share * 100) / nodes.length, memoryMib: memory / nodes.length };
}

function residentMib(pid: number): number {
  const text = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^VmRSS:\s+(\d+) kB$/m.exec(text)?.[1]) / 1024;
}
