import type { RaftView } from "../raft/index.ts";
import type { LogIndex, NodeId } from "../raft/types.ts";

/**
 * How many election timeouts a leader waits for one checkpoint. It waits less once the checkpoint
 * keeps it from applying. A diverged leader waits only between two attempts, because each blocks
 * writes.
 */
const timeoutsMax = { applying: 10, paused: 3, diverged: 1 };

/**
 * What keeps the leader from applying, now or soon: divergence, or the number of the checkpoint in
 * flight.
 */
type Cause = "diverged" | number;

/**
 * Decides when a leader that has diverged, or whose checkpoint hangs, transfers its leadership. Its
 * log still works, so it would lead forever, but apply nothing: its clients would get no responses,
 * and no lease would expire.
 *
 * It never just steps down. Without a voter that can take over it keeps leading, because its
 * followers still commit through it.
 */
export class Handover {
  readonly #raft: RaftView;
  #wait: { readonly cause: Cause; readonly commitIndex: LogIndex; ticks: number } | undefined;
  /** The target of the last attempt in this leadership. */
  #tried: NodeId | undefined;

  constructor(raft: RaftView) {
    this.#raft = raft;
  }

  /** Call when the role or the term changes. */
  reset(): void {
    this.#wait = undefined;
    this.#tried = undefined;
  }

  /** Call on each tick of a leader. Returns the voter to transfer to now, if any. */
  tick(ticks: number, cause: Cause | undefined, isApplyPaused: boolean): NodeId | undefined {
    const { commitIndex, transferTo } = this.#raft.status;
    // Each leadership and each attempt waits anew, which limits the rate of transfers if every disk
    // hangs.
    if (transferTo !== null || cause === undefined) {
      this.#wait = undefined;
      return undefined;
    }
    if (this.#wait?.cause !== cause) this.#wait = { cause, commitIndex, ticks: 0 };
    this.#wait.ticks += ticks;
    if (this.#wait.ticks < this.#raft.options.electionTicks * this.#timeouts(cause, isApplyPaused))
      return undefined;
    const to = this.#successor(this.#wait.commitIndex);
    this.#wait = undefined;
    this.#tried = to ?? this.#tried;
    return to;
  }

  #timeouts(cause: Cause, isApplyPaused: boolean): number {
    if (cause === "diverged") return this.#tried === undefined ? 0 : timeoutsMax.diverged;
    return isApplyPaused ? timeoutsMax.paused : timeoutsMax.applying;
  }

  /**
   * The next voter in the order of IDs that responds and keeps up. They take turns, because one
   * that has diverged or is quarantined declines. Choosing by the longest log could pass the
   * leadership back and forth between two nodes that both hang.
   */
  #successor(committed: LogIndex): NodeId | undefined {
    const { id: self, electionTicks } = this.#raft.options;
    const { voters } = this.#raft.status.membership;
    const able = this.#raft
      .progress()
      .filter(({ id, matchIndex }) => id !== self && voters.includes(id) && matchIndex >= committed)
      .filter(({ silentTicks }) => silentTicks !== null && silentTicks <= electionTicks)
      .map(({ id }) => id)
      .sort();
    return able.find((id) => id > (this.#tried ?? self)) ?? able[0];
  }
}
