/**
 * This file measures how much memory something keeps alive in the process of a test.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** Bytes of the heap that cannot be collected after `fill`, and could before. The caller must use afterwards what `fill` has filled. */
export function heapKeptBy(fill: () => void): number {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  collect();
  const before = process.memoryUsage().heapUsed;
  fill();
  collect();
  return process.memoryUsage().heapUsed - before;
}

/** Bytes of the heap and of buffers that cannot be collected now. Unlike the size of the process, they do not depend on when garbage goes. */
export function bytesKept(): number {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  collect();
  // Buffers are freed by another thread, which the next collection waits for.
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** `part` as it is cut out of a head of 16 KiB: V8 keeps the whole for as long as the part. */
export function cutFromHead(part: string): string {
  return Buffer.from(part.padEnd(16 * 1024))
    .toString("latin1")
    .slice(0, part.length);
}
