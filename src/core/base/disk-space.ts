/** The file system of a data directory. `freeBytes` excludes the blocks reserved for root. */
export type DiskSpace = { readonly freeBytes: number; readonly totalBytes: number };

/** A tenth of a small disk may be too little for the log and the data file to grow once more. */
const marginBytesMin = 256 * 2 ** 20;
/** On a large disk, a tenth is more than a node with default settings can fill. */
const marginBytesMax = 10 * 2 ** 30;

/** The alert `KeyholdDiskNearlyFull` has the same rule. */
export function isNearlyFull({ freeBytes, totalBytes }: DiskSpace): boolean {
  const margin = Math.min(Math.max(totalBytes / 10, marginBytesMin), marginBytesMax);
  return freeBytes < margin && freeBytes < totalBytes / 2;
}
