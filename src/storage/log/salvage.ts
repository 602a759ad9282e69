/**
 * This file finds out what a damaged log still says for certain: the vote of its node, and how far it reached. Both are in the head of each
 * record, so the newest head is enough, if it is the newest for certain.
 */
import type { HardState } from "../../raft/types.ts";
import { CorruptRecord } from "../errors.ts";
import type { Identity } from "../records.ts";
import type { RecordPosition } from "./record-positions.ts";
import { RecordReader } from "./record-reader.ts";
import { firstSector } from "./segment.ts";
import { openSegments } from "./segment-files.ts";

const sectorsAhead = 256;

/** What is certain of a log, whatever else is damaged. */
export type Salvaged = { readonly hardState: HardState; readonly lastIndex: number; readonly end: RecordPosition };

/**
 * Reads all heads in `folder`. Throws CorruptRecord when the newest one cannot be read, or may be missing; and what `accept` throws when the
 * log is not one that may be used here.
 */
export function salvageLog(folder: string, accept: (identity: Identity) => void): Salvaged {
  const segments = openSegments(folder);
  try {
    let newest: Salvaged | undefined;
    let foundIn = 0;
    for (const segment of segments) {
      accept(segment.identity);
      const reader = new RecordReader(segment, { sectorsAhead });
      let next = firstSector;
      for (const { sector, sectors, hardState, lastIndex } of reader.headsFrom(firstSector)) {
        next = sector + sectors;
        newest = { hardState, lastIndex, end: { segment: segment.number, sector: next } };
        foundIn = segment.number;
      }
      // In a segment before the last, a later head tells more than the one that is unreadable here.
      if (!reader.isEmpty(next)) newest = undefined;
    }
    // Another segment is made only when the one before it has a record.
    const isMissing = segments.some(({ number }) => number > foundIn + 1);
    if (newest === undefined || isMissing) throw new CorruptRecord("log", "end", "its newest record cannot be read");
    return newest;
  } finally {
    for (const segment of segments) segment.close();
  }
}
