import type { BatchOperation } from "./batch-operations.ts";

/**
 * Orders the operations of one batch: each waits for earlier ones on the same key, lock or lease. Operations that merely attach
 * keys or locks to the same lease do not wait for each other, or each would need a commit of its own.
 */
export class BatchOrder {
  /** The last operation on each key, lock name or lease. */
  readonly #last = new Map<string, Promise<string>>();
  /** For each lease, the key and lock operations that named it since the last operation on the lease itself. */
  readonly #users = new Map<string, Promise<string>[]>();

  /** Calls `begin` once the operation's predecessors have completed, synchronously if it has none, and returns its result. */
  add(operation: BatchOperation, begin: (hasWaited: boolean) => Promise<string>): Promise<string> {
    const lease = "leaseId" in operation ? `lease ${operation.leaseId}` : null;
    const resource = "key" in operation ? `config ${operation.key}` : "name" in operation ? `lock ${operation.name}` : lease;
    if (resource === null) return begin(false);
    const earlier = [
      this.#last.get(resource),
      lease === null ? undefined : this.#last.get(lease),
      ...(this.#users.get(resource) ?? []),
    ];
    const result = earlier.some((one) => one !== undefined) ? Promise.all(earlier).then(() => begin(true)) : begin(false);
    this.#last.set(resource, result);
    if (resource === lease) this.#users.delete(lease);
    else if (lease !== null) this.#users.set(lease, [...(this.#users.get(lease) ?? []), result]);
    return result;
  }
}
