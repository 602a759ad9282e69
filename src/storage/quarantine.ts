/**
 * This file replaces a damaged state by an empty one that remembers only the vote, how far the lost log reached, and in which
 * term. The algorithm keeps such a node out of elections until the leader has brought all of it back. Nothing of
 * the log or the tables is taken over, because records beside a bad one cannot be trusted to be complete.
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
 * Makes an empty state the present one, in place of `damaged`, which stays where it is. Throws StorageError
 * `beyondRepair` when the vote is not certain; then nothing was changed.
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
  // As a new node begins: if the leader still holds the whole log, this node applies it anew from the first entry, and
  // must start from the same state as all others did. From a later membership the revisions would come out different.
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
