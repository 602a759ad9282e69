import { type Revision, toRevision } from "../../core/machine/types.ts";

/**
 * How many revisions a lost cluster may have issued after the last one that a restore knows of:
 * nine hours at 30,000 writes per second. It is not larger, because it can put a store ahead of the
 * clock by as many microseconds.
 */
export const revisionMargin = 1_000_000_000;

/** Leaves 10^15 safe integers for the restored store. The clock reaches it in the year 2223. */
export const firstRevisionMax = 8_000_000_000_000_000;

export type RevisionFloors = {
  /**
   * The highest revision that is known to have existed: in the snapshot, in a later backup, or at
   * an earlier restore.
   */
  readonly known: number;
  /** The operator's own floor. */
  readonly above?: number | undefined;
  readonly wallTimeMs: number;
};

/**
 * The first revision of a restored store: the highest of three floors, so that one correct floor is
 * enough. The clock's floor is the microseconds since 1970, which a store cannot catch up with,
 * because it never creates a million revisions per second.
 */
export function firstRevision({ known, above = 0, wallTimeMs }: RevisionFloors): Revision {
  const first = Math.max(Math.floor(wallTimeMs) * 1_000, known + revisionMargin, above + 1);
  if (first <= firstRevisionMax) return toRevision(first);
  throw new RangeError(
    `the first revision would be ${first}, but the limit is ${firstRevisionMax}. ` +
      `Check this machine's clock (${new Date(wallTimeMs).toISOString()}) and the highest known revision (${known})`,
  );
}
