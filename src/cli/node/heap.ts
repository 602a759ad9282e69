/**
 * Keeps the heap of a node close to what is live. V8 sizes it by the machine's memory instead: on
 * Node.js 24 the young generation grows to 128 MiB, and the old one to four times its live data.
 * V8 reads the flags for those sizes only at its start, but the two growth factors at each use.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

const MIB = 1024 * 1024;
/** The young generation consists of two semi-spaces. */
const semiSpaceBytesMax = 16 * MIB;
/**
 * A node with a large old generation has many clients or a backlog, and then needs its CPU time
 * more than the memory.
 */
const growthPercentMin = { small: 25, large: 60 };
const largeFromBytes = 96 * MIB;
const growthPercentMax = 200;
/** Under heavy writes, the smallest growth would cost more than one full collection a second. */
const fullCollectionEveryMs = 3_000;

/** Does nothing if the operator has tuned the same with V8's flags. */
export function limitHeapGrowth(): void {
  const given = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (/semi[-_]space|heap[-_]growing/.test(given)) return;

  let current: string | undefined;
  let paced = growthPercentMin.small;
  let collectedAtMs = Number.NEGATIVE_INFINITY;
  new PerformanceObserver((list) => {
    for (const { detail, startTime } of list.getEntries() as Collection[]) {
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      paced = pacedGrowth(paced, startTime - collectedAtMs);
      collectedAtMs = startTime;
    }
    const { isYoungFull, isOldLarge } = inspectHeap();
    // A changed flag disables cached code, so none is set before the node has had some load.
    if (current === undefined && !isYoungFull) return;
    const percent = isOldLarge ? Math.max(paced, growthPercentMin.large) : paced;
    const flags = `--semi-space-growth-factor=${isYoungFull ? 1 : 2} --heap-growing-percent=${percent}`;
    if (flags !== current) setFlagsFromString(flags);
    current = flags;
  }).observe({ type: "gc" });
}

/** The old generation's next growth in percent, after full collections `intervalMs` apart. */
export function pacedGrowth(percent: number, intervalMs: number): number {
  const wanted = Math.round(percent * Math.min(2, fullCollectionEveryMs / intervalMs));
  return Math.min(growthPercentMax, Math.max(growthPercentMin.small, wanted));
}

function inspectHeap(): { readonly isYoungFull: boolean; readonly isOldLarge: boolean } {
  const spaces = getHeapSpaceStatistics();
  const young = spaces.find(({ space_name }) => space_name === "new_space");
  const old = spaces.find(({ space_name }) => space_name === "old_space");
  const semiSpaceBytes = young ? young.space_used_size + young.space_available_size : 0;
  return {
    // A semi-space doubles when it grows, and shrinks again while the node is idle.
    isYoungFull: 2 * semiSpaceBytes > 1.25 * semiSpaceBytesMax,
    isOldLarge: (old?.space_used_size ?? 0) >= largeFromBytes,
  };
}
