/**
 * Preloaded into the node whose memory is checked. Resident memory alone mostly shows when the
 * garbage collector last ran, so this also reports what remains after a full collection, as lines
 * on file descriptor 3.
 */
import { readdirSync, readFileSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { isMainThread } from "node:worker_threads";
import type { MemorySample } from "./history.ts";

const mib = 1024 * 1024;

function report(mallocStatistics: () => { usedBytes: number; freeBytes: number }): void {
  globalThis.gc?.();
  // `external` counts dead buffers until a background thread has freed them. This waits for it.
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  const { usedBytes, freeBytes } = mallocStatistics();
  const residentKib = Number(
    /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1],
  );
  const sample: MemorySample = {
    heapMib: heapUsed / mib,
    buffersMib: external / mib,
    mallocUsedMib: usedBytes / mib,
    mallocFreeMib: freeBytes / mib,
    residentMib: residentKib / 1024,
    files: readdirSync("/proc/self/fd").length,
  };
  writeSync(3, `${JSON.stringify(sample)}\n`);
}

// The node's worker threads and child processes inherit the preload.
if (isMainThread && process.argv.includes("server")) {
  const { addon, intervalMs } = JSON.parse(process.env["MEMORY_SAMPLER"] ?? "");
  setInterval(report, intervalMs, createRequire(import.meta.url)(addon)).unref();
}
