/**
 * Keeps the heap of a node close to what is live. V8 sizes it by the machine's memory instead: on
 * Node.js 24 the young generation grows to 128 MiB, and the old one to four times its live data.
 * V8 reads the flags for those sizes only at its start, but the two growth factors at each use.
 */
import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

/** The young generation consists of two semi-spaces. */
const semiSpaceBytesMax = 16 * 1024 * 1024;
const oldGrowthPercent = 60;

/** Does nothing if the operator has tuned the same with V8's flags. */
export function limitHeapGrowth(): void {
  const flags = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (/semi[-_]space|heap[-_]growing/.test(flags)) return;

  // A changed flag disables cached code, so none is set before the node has had some load.
  let wasFull = false;
  new PerformanceObserver(() => {
    // A semi-space doubles when it grows, and shrinks again while the node is idle.
    const isFull = 2 * semiSpaceBytes() > 1.25 * semiSpaceBytesMax;
    if (isFull === wasFull) return;
    wasFull = isFull;
    setFlagsFromString(`--semi-space-growth-factor=${isFull ? 1 : 2}`);
    setFlagsFromString(`--heap-growing-percent=${oldGrowthPercent}`);
  }).observe({ type: "gc" });
}

function semiSpaceBytes(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}
