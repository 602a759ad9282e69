import { isLagging } from "../../raft/index.ts";
import type { LogIndex, NodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";

export type CatchUpParts = {
  readonly driver: Pick<Driver, "raft" | "isStopped">;
  /** Resolves at the node's next tick, or when it stops. */
  readonly nextTick: () => Promise<void>;
};

export type CatchUpGoal = {
  readonly ids: readonly NodeId[];
  readonly index: LogIndex;
  /** The wait also ends once this many of them have caught up. */
  readonly enough?: number;
};

/**
 * Waits until each of the members has stored the log up to `index`, or is known to lag. Right after
 * a burst of large writes, a member on a slow link has been behind for only a moment, although it
 * needs a minute to catch up. So a decision that relies on members first calls this, with the commit
 * index at which it was requested.
 *
 * It takes at most two catch-up rounds of an election timeout each. It resolves with false if
 * `isOver` ends it earlier, or if the node stops.
 */
export async function awaitCatchUp(
  { driver, nextTick }: CatchUpParts,
  { ids, index, enough = ids.length }: CatchUpGoal,
  isOver: () => boolean = () => false,
): Promise<boolean> {
  const { raft } = driver;
  const isUndecided = () => {
    const candidates = raft
      .progress()
      .filter((member) => ids.includes(member.id) && !isLagging(member, raft.options))
      // No decision relies on a member whose stream is broken.
      .filter(({ id, silentTicks }) => silentTicks !== null || id === raft.options.id);
    const caughtUp = candidates.filter(({ matchIndex }) => matchIndex >= index);
    return caughtUp.length < Math.min(enough, candidates.length);
  };
  while (isUndecided()) {
    if (driver.isStopped || isOver()) return false;
    await nextTick();
  }
  return true;
}
