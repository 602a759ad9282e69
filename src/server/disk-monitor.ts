import { statfs } from "node:fs/promises";
import { messageOf } from "../core/base/assert.ts";
import { type DiskSpace, isNearlyFull } from "../core/base/disk-space.ts";
import type { Logger } from "../core/base/logger.ts";

const intervalMs = 5_000;

/**
 * Measures the data directory's file system until `signal` is aborted, and logs when it becomes
 * nearly full. The returned function gives the last measurement, or undefined if there is none.
 *
 * Requests never wait for the disk, and a call that hangs is not followed by another, because each
 * would hold one of the threads that write the log.
 */
export function monitorDisk(
  dataDir: string,
  logger: Logger,
  signal: AbortSignal,
): () => DiskSpace | undefined {
  let space: DiskSpace | undefined;
  let lastWarning: string | undefined;
  const measure = async (): Promise<void> => {
    if (signal.aborted) return;
    let warning: string | undefined;
    try {
      const { bavail, blocks, bsize } = await statfs(dataDir);
      // A file system without a size limit reports no blocks.
      space = blocks === 0 ? undefined : { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
      if (space !== undefined && isNearlyFull(space))
        warning = "the data disk is nearly full; the node exits when it is full";
    } catch (error) {
      space = undefined;
      warning = `cannot measure the free space of the data disk: ${messageOf(error)}`;
    }

    if (warning !== undefined && warning !== lastWarning)
      logger.warn({ dataDir, ...space }, warning);
    lastWarning = warning;
    setTimeout(measure, intervalMs).unref();
  };
  void measure();
  return () => space;
}
