/**
 * How much of the LMDB map the state may use. The quota leaves space for LMDB's overhead: B-tree
 * pages are half full at worst (except shortly after deletes), large values leave gaps, and
 * replaced pages are reused only when no reader or earlier transaction needs them.
 */
import { requestsMax } from "../../core/machine/limits.ts";
import { requestShareBytes } from "../../core/machine/state/usage.ts";

const MIB = 1024 * 1024;

/**
 * The smallest map. In a smaller one, remembered requests (up to about 100 MiB of pages, whatever
 * the map size) would leave too little for anything else.
 */
export const mapBytesMin = 512 * MIB;

/** Worst-case bytes of pages per byte of records. */
const pagesPerByte = 2;

/**
 * Encryption adds 32 bytes to each row, which the quota does not count: less than a third of what
 * the smallest records count for.
 */
const encryptedShare = 3 / 4;

/** What one node's map holds, in bytes. */
export type Budget = {
  /**
   * Bytes of state, as `machine/state/usage.ts` counts them. The cluster's quota is the minimum
   * over its members.
   */
  readonly stateBytesMax: number;
  /**
   * A file longer than this does not grow for readers that pin old pages: they are aborted instead.
   */
  readonly pinnedFileBytesMax: number;
};

export function planBudget(mapBytesMax: number, { isEncrypted } = { isEncrypted: false }): Budget {
  // The history that a full store keeps beyond its quota takes under a fifth of this, and twice
  // as much during a rollback.
  const replaced = mapBytesMax / 4;
  const recordBytes =
    ((mapBytesMax - replaced) / pagesPerByte) * (isEncrypted ? encryptedShare : 1);
  return {
    // The quota counts remembered requests, but rejected requests are remembered even beyond it.
    stateBytesMax: Math.floor(recordBytes) - requestsMax * requestShareBytes,
    pinnedFileBytesMax: Math.floor((mapBytesMax / 8) * 7),
  };
}
