/**
 * Recovers the vote and the last index from a damaged log. Every record header has both, so the newest header is enough, provided
 * that it is certainly the newest.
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
 * Reads all headers in `directory`. Throws CorruptRecord if the newest one is unreadable or may be missing, and whatever `accept`
 * throws.
 */
export function salvageLog(directory: string, accept: (identity: Identity) => void): Salvaged {
  const segments = openSegments(directory);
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
      // An unreadable header matters only if no later segment has a valid one.
      if (!reader.isEmpty(next)) newest = undefined;
    }
    // A segment is created only after the previous one has a record.
    const isMissing = segments.some(({ number }) => number > foundIn + 1);
    if (newest === undefined || isMissing) throw new CorruptRecord("log", "end", "its newest record cannot be read");
    return newest;
  } finally {
    for (const segment of segments) segment.close();
  }
}
