/**
 * Replaces a damaged state by an empty one that keeps only the vote, the lost log's last index, and
 * the term. Raft excludes such a node from elections until the leader has restored that much.
 * Nothing else is kept, because the records around a corrupt one may be incomplete.
 */
import {
  type HardState,
  type LostLog,
  type Membership,
  toLogIndex,
} from "../../core/raft/types.ts";
import { type Damage, writeMarker } from "./damage.ts";
import { logDirectory, type StateDirectory } from "./directory.ts";
import { CorruptRecord } from "./errors.ts";
import { endIn, type HighWater } from "./high-water.ts";
import type { RecordPosition } from "./log/record-positions.ts";
import { RecordReader } from "./log/record-reader.ts";
import { firstSector } from "./log/segment.ts";
import { openSegments } from "./log/segment-files.ts";
import { beyondRepair, createState, type Owner } from "./node-records.ts";
import type { Identity } from "./records.ts";
import { checkIdentity } from "./state-checks.ts";

/** The new, empty state, and the log that it has lost. */
export type Quarantine = { readonly state: StateDirectory; readonly lostLog: LostLog };

/**
 * Makes an empty state current, and leaves `damaged` on disk. Throws StorageError `beyondRepair`,
 * without changing anything, if the vote is uncertain.
 */
export async function quarantine(
  owner: Owner & { readonly initialMembership: Membership },
  { state: damaged, damage }: { readonly state: StateDirectory; readonly damage: Damage },
  highWater: HighWater,
): Promise<Quarantine> {
  const { hardState: before, lastIndex, end } = salvage(owner, damaged);
  highWater.check(endIn(damaged, end));
  writeMarker(owner.directory, damage);
  const lostLog = {
    lastIndex: toLogIndex(Math.max(lastIndex, before.lostLog?.lastIndex ?? 0)),
    term: before.currentTerm,
  };
  // Start like a new node. If the leader still has the whole log, this node replays it from the
  // first entry and must begin with the same state as the others did. A later membership would
  // produce different revisions.
  const begin = { hardState: { ...before, lostLog }, membership: owner.initialMembership };
  return { state: await createState(owner, begin), lostLog };
}

function salvage(owner: Owner, damaged: StateDirectory): Salvaged {
  try {
    return salvageLog(logDirectory(damaged), (identity) => checkIdentity(identity, owner));
  } catch (error) {
    throw error instanceof CorruptRecord ? beyondRepair(owner, error) : error;
  }
}

const sectorsAhead = 256;

/** What is certain of a log, whatever else is damaged. */
export type Salvaged = {
  readonly hardState: HardState;
  readonly lastIndex: number;
  readonly end: RecordPosition;
};

/**
 * Recovers the vote and the last index from a damaged log. Every record header has both, so the
 * newest header is enough, provided that it is certainly the newest.
 *
 * Throws CorruptRecord if that header is unreadable or may be missing, and whatever `accept`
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
    if (newest === undefined || isMissing)
      throw new CorruptRecord("log", "end", "its newest record cannot be read");
    return newest;
  } finally {
    for (const segment of segments) segment.close();
  }
}
