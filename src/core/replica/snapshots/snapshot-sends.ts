import type { Input, LogIndex, NodeId } from "../../raft/types.ts";
import type { Snapshots } from "../ports.ts";

type Transfer = Parameters<Snapshots["send"]>[0];

/**
 * Tracks the snapshot in flight to each follower, so that compaction keeps the entries that come
 * after it.
 */
export class SnapshotSends {
  readonly #sending = new Map<NodeId, Transfer>();
  /** The members that have requested a snapshot, and the index that it must include. */
  readonly #requests = new Map<NodeId, LogIndex>();

  /** Ignored while a snapshot is on its way to `to`. */
  request(to: NodeId, index: LogIndex): void {
    if (!this.#sending.has(to) && !this.#requests.has(to)) this.#requests.set(to, index);
  }

  dropRequests(): void {
    this.#requests.clear();
  }

  /** Removes and returns the members whose request a checkpoint at `index` satisfies. */
  takeRequests(index: LogIndex): readonly NodeId[] {
    const due = [...this.#requests].flatMap(([to, wanted]) => (wanted <= index ? [to] : []));
    for (const to of due) this.#requests.delete(to);
    return due;
  }

  /**
   * Starts a transfer. `report` receives its result unless a newer transfer to the same node has
   * replaced it.
   */
  begin(
    transfer: Transfer,
    snapshots: Pick<Snapshots, "send">,
    report: (input: Input) => void,
  ): void {
    const { to, meta } = transfer;
    this.#sending.set(to, transfer);
    snapshots.send(transfer, (delivered) => {
      // Compare by identity. A re-elected leader may send the same snapshot again, and the old
      // result must not end the new transfer.
      if (this.#sending.get(to) !== transfer) return;
      report({ kind: "snapshotSent", to, index: meta.lastIncludedIndex, delivered });
    });
  }

  /**
   * Drops the transfers whose result the core has received. The follower's progress protects the
   * log from then on.
   */
  forget(inputs: readonly Input[]): void {
    for (const input of inputs) if (input.kind === "snapshotSent") this.#sending.delete(input.to);
  }

  /** The last index of each snapshot in flight. */
  get indexes(): readonly LogIndex[] {
    return [...this.#sending.values()].map(({ meta }) => meta.lastIncludedIndex);
  }
}
