import type { Input, LogIndex, NodeId } from "../../raft/types.ts";
import type { Snapshots } from "../ports.ts";

type Transfer = Parameters<Snapshots["send"]>[0];

/** Tracks the snapshot in flight to each follower, so that compaction keeps the entries that come after it. */
export class SnapshotSends {
  readonly #sending = new Map<NodeId, Transfer>();

  /** Starts a transfer. `report` receives its result unless a newer transfer to the same node has replaced it. */
  begin(transfer: Transfer, snapshots: Pick<Snapshots, "send">, report: (input: Input) => void): void {
    const { to, meta } = transfer;
    this.#sending.set(to, transfer);
    snapshots.send(transfer, (delivered) => {
      // Compare by identity. A re-elected leader may send the same snapshot again, and the old result must not end the new
      // transfer.
      if (this.#sending.get(to) !== transfer) return;
      report({ kind: "snapshotSent", to, index: meta.lastIncludedIndex, delivered });
    });
  }

  /** Drops the transfers whose result the core has received. The follower's progress protects the log from then on. */
  forget(inputs: readonly Input[]): void {
    for (const input of inputs) if (input.kind === "snapshotSent") this.#sending.delete(input.to);
  }

  /** The last index of each snapshot in flight. */
  get indexes(): readonly LogIndex[] {
    return [...this.#sending.values()].map(({ meta }) => meta.lastIncludedIndex);
  }
}
