/**
 * Keeps the heap of a node close to what is live. V8 sizes it by the machine's memory instead: on
 * Node.js 24 the young generation grows to 128 MiB, and the old one to four times its live data.
 * V8 reads the flags for those sizes only at its start, but the two growth factors at each use.
 */
import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

const MIB = 1024 * 1024;
/**
 * The young generation consists of two semi-spaces. A node with a large old generation has many
 * clients or a backlog, and then needs its CPU time more than the memory.
 */
const semiSpaceBytesMax = { small: 8 * MIB, large: 16 * MIB };
const largeFromBytes = 64 * MIB;
const oldGrowthPercent = 60;

/** Does nothing if the operator has tuned the same with V8's flags. */
export function limitHeapGrowth(): void {
  const flags = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (/semi[-_]space|heap[-_]growing/.test(flags)) return;

  // A changed flag disables cached code, so none is set before the node has had some load.
  let wasFull = false;
  new PerformanceObserver(() => {
    const isFull = isSemiSpaceFull();
    if (isFull === wasFull) return;
    wasFull = isFull;
    setFlagsFromString(`--semi-space-growth-factor=${isFull ? 1 : 2}`);
    setFlagsFromString(`--heap-growing-percent=${oldGrowthPercent}`);
  }).observe({ type: "gc" });
}

/** A semi-space doubles when it grows, and shrinks again while the node is idle. */
function isSemiSpaceFull(): boolean {
  const spaces = getHeapSpaceStatistics();
  const young = spaces.find(({ space_name }) => space_name === "new_space");
  const old = spaces.find(({ space_name }) => space_name === "old_space");
  if (young === undefined || old === undefined) return false;
  const bytesMax = semiSpaceBytesMax[old.space_used_size < largeFromBytes ? "small" : "large"];
  return 2 * (young.space_used_size + young.space_available_size) > 1.25 * bytesMax;
}
