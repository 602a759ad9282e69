import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { err } from "../core/base/result.ts";
import { parseClusterSize } from "../node/settings/discovery.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { readText } from "../node/system/files.ts";

const rereadMs = 1000;

/**
 * Returns a function that gives the number of voters wanted. A call never waits for the disk: it
 * starts to read the size file, if that is due, for later calls. An invalid file leaves the last
 * size in effect.
 */
export function clusterSizeOf(
  { discovery, clusterSizeFile: file }: NodeSettings,
  logger: Logger,
): () => number {
  let size = discovery?.clusterSize ?? 0;
  let readAtMs = 0;
  let lastError = "";
  const read = async () => {
    readAtMs = Infinity;
    const parsed = await readText(file).then(parseClusterSize, (error: unknown) =>
      err(messageOf(error)),
    );
    readAtMs = performance.now() + rereadMs;
    if (parsed.ok && parsed.value !== size)
      logger.info({ from: size, to: parsed.value }, "the cluster size has changed");
    if (parsed.ok) size = parsed.value;
    else if (parsed.error !== lastError)
      logger.warn({ file, size, why: parsed.error }, "cannot use the cluster size file");
    lastError = parsed.ok ? "" : parsed.error;
  };
  if (file !== "") void read();
  return () => {
    if (file !== "" && performance.now() >= readAtMs) void read();
    return size;
  };
}
