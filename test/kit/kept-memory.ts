/** Measures retained memory in the test's process. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * The heap bytes that `fill` retains. The caller must use the filled data afterwards, to keep it
 * reachable.
 */
export function heapKeptBy(fill: () => void): number {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  collect();
  const before = process.memoryUsage().heapUsed;
  fill();
  collect();
  return process.memoryUsage().heapUsed - before;
}

/** Reachable heap and buffer bytes. Unlike process size, this does not depend on GC timing. */
export function bytesKept(): number {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  collect();
  // Another thread frees buffers, and the next collection waits for it.
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/**
 * Returns `part` as a slice of a 16 KiB header. V8 retains the whole string while a slice lives.
 */
export function cutFromHead(part: string): string {
  return Buffer.from(part.padEnd(16 * 1024))
    .toString("latin1")
    .slice(0, part.length);
}
