/**
 * This file keeps the order within a batch: an operation waits for the earlier ones on its key, lock name or lease. Those that only
 * put a key or a lock on the same lease do not wait for each other, or each would be a commit of its own.
 */
import type { BatchOperation } from "./batch-operations.ts";

/** The operations of one batch that have been begun. */
export class BatchOrder {
  /** The last operation on each key, lock name or lease. */
  readonly #last = new Map<string, Promise<string>>();
  /** For each lease, the operations on keys and locks that named it since its own last one. */
  readonly #users = new Map<string, Promise<string>[]>();

  /** Calls `begin` when the turn of `operation` has come, at once if it waits for none, and settles with its answer. */
  add(operation: BatchOperation, begin: (hasWaited: boolean) => Promise<string>): Promise<string> {
    const lease = "leaseId" in operation ? `lease ${operation.leaseId}` : null;
    const place = "key" in operation ? `config ${operation.key}` : "name" in operation ? `lock ${operation.name}` : lease;
    if (place === null) return begin(false);
    const earlier = [
      this.#last.get(place),
      lease === null ? undefined : this.#last.get(lease),
      ...(this.#users.get(place) ?? []),
    ];
    const answer = earlier.some((one) => one !== undefined) ? Promise.all(earlier).then(() => begin(true)) : begin(false);
    this.#last.set(place, answer);
    if (place === lease) this.#users.delete(lease);
    else if (lease !== null) this.#users.set(lease, [...(this.#users.get(lease) ?? []), answer]);
    return answer;
  }
}
