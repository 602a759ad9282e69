/**
 * Replaces a damaged state by an empty one that keeps only the vote, the lost log's last index, and the term. Raft excludes such
 * a node from elections until the leader has restored that much. Nothing else is kept, because the records around a corrupt one
 * may be incomplete.
 */
import { type LostLog, type Membership, toLogIndex } from "../raft/types.ts";
import { type Damage, writeMarker } from "./damage.ts";
import { logDirectory, type StateDirectory } from "./directory.ts";
import { CorruptRecord } from "./errors.ts";
import { endIn, type HighWater } from "./high-water.ts";
import { type Salvaged, salvageLog } from "./log/salvage.ts";
import { beyondRepair, checkIdentity, createState, type Owner } from "./node-records.ts";

/** The new, empty state, and the log that it has lost. */
export type Quarantine = { readonly state: StateDirectory; readonly lostLog: LostLog };

/**
 * Makes an empty state current, and leaves `damaged` on disk. Throws StorageError `beyondRepair`, without changing anything, if
 * the vote is uncertain.
 */
export async function quarantine(
  owner: Owner & { readonly initialMembership: Membership },
  { state: damaged, damage }: { readonly state: StateDirectory; readonly damage: Damage },
  highWater: HighWater,
): Promise<Quarantine> {
  const { hardState: before, lastIndex, end } = salvage(owner, damaged);
  highWater.check(endIn(damaged, end));
  writeMarker(owner.directory, damage);
  const lostLog = { lastIndex: toLogIndex(Math.max(lastIndex, before.lostLog?.lastIndex ?? 0)), term: before.currentTerm };
  // Start like a new node. If the leader still has the whole log, this node replays it from the first entry and must begin with
  // the same state as the others did. A later membership would produce different revisions.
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
