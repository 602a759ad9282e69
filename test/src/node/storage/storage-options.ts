import { toNodeId } from "../../../../src/core/raft/types.ts";
import type { LmdbStorageOptions } from "../../../../src/node/storage/options.ts";
import { membership } from "../../../contracts/entries.ts";

/** Options for a storage in `directory`, with small limits. */
export function optionsFor(directory: string): LmdbStorageOptions {
  return {
    directory,
    clusterId: "cluster-1",
    nodeId: toNodeId("a"),
    initialMembership: membership,
    mapSizeBytes: 64 * 1024 * 1024,
    logSegmentBytes: 256 * 1024,
    pinnedFileBytesMax: 40 * 1024 * 1024,
    logCacheBytesMax: 1024 * 1024,
    onFatal: (error) => {
      throw error;
    },
    onEvent: () => undefined,
  };
}
