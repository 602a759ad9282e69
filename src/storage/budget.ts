/**
 * This file says how much of a map the state may take. The quota leaves room for what LMDB needs beside the rows: pages of a
 * B-tree are half full at worst, except shortly after deletes, and large values leave gaps; and pages that were replaced are used
 * again only when no reader and no earlier transaction needs them.
 */
import { requestsMax } from "../machine/limits.ts";
import { requestShareBytes } from "../machine/state/usage.ts";

const MIB = 1024 * 1024;

/**
 * Bytes of the smallest map. Below it, remembered requests (some 100 MiB of pages at worst, whatever the map) would leave
 * too little for anything else.
 */
export const mapBytesMin = 512 * MIB;

/** Pages for a byte of records, at worst. */
const pagesPerByte = 2;

/** Encryption adds 32 bytes to each row, which the quota does not count: less than a third of what the smallest records count for. */
const encryptedShare = 3 / 4;

/** What one node's map holds, in bytes. */
export type Budget = {
  /** Bytes of state, as `machine/state/usage.ts` counts them. The cluster's quota is the smallest of its members'. */
  readonly stateBytesMax: number;
  /** A file longer than this does not grow for readers of old pages: they are ended. */
  readonly pinnedFileBytesMax: number;
};

/** Divides a map. */
export function planBudget(mapBytesMax: number, { isEncrypted } = { isEncrypted: false }): Budget {
  const replaced = mapBytesMax / 4;
  const recordBytes = ((mapBytesMax - replaced) / pagesPerByte) * (isEncrypted ? encryptedShare : 1);
  return {
    // The quota counts remembered requests, but answers that are refusals are remembered beyond it.
    stateBytesMax: Math.floor(recordBytes) - requestsMax * requestShareBytes,
    pinnedFileBytesMax: Math.floor((mapBytesMax / 8) * 7),
  };
}
