import type { ChangeBatch } from "../../machine/change.ts";
import { jobOfLegacyKey } from "../../machine/jobs/legacy-key.ts";
import type { JobRecord } from "../../machine/jobs/types.ts";

type Watched = { readonly record: JobRecord | undefined; readonly listeners: Set<() => void> };

/**
 * Notifies each listener once, when a job's record or the holder of its lock changes. A record
 * changes without a revision, so an ordinary watch would not see that.
 */
export class JobWatches {
  readonly #read: (name: string) => JobRecord | undefined;
  readonly #byName = new Map<string, Watched>();

  constructor(read: (name: string) => JobRecord | undefined) {
    this.#read = read;
  }

  get count(): number {
    return this.#byName.size;
  }

  /** Returns a function that removes the listener. */
  add(name: string, listener: () => void): () => void {
    const watched = this.#byName.get(name) ?? { record: this.#read(name), listeners: new Set() };
    this.#byName.set(name, watched);
    watched.listeners.add(listener);
    return () => {
      watched.listeners.delete(listener);
      if (watched.listeners.size === 0 && this.#byName.get(name) === watched)
        this.#byName.delete(name);
    };
  }

  /**
   * Call it after a command that may have changed the record. One that changed nothing must not
   * notify, or schedulers would wake each other in a loop with their rejected starts.
   */
  check(name: string): void {
    const watched = this.#byName.get(name);
    if (watched === undefined) return;
    if (JSON.stringify(watched.record) !== JSON.stringify(this.#read(name))) this.#notify(name);
  }

  publish(batches: readonly ChangeBatch[]): void {
    if (this.#byName.size === 0) return;
    for (const { changes } of batches) {
      for (const change of changes) {
        if (change.kind === "lockGranted" || change.kind === "lockReleased")
          this.#notify(change.name);
        const name = change.kind === "configPut" ? jobOfLegacyKey(change.key) : undefined;
        if (name !== undefined) this.check(name);
      }
    }
  }

  /** For a node that has skipped changes, or may not learn of the next ones. */
  notifyAll(): void {
    for (const name of [...this.#byName.keys()]) this.#notify(name);
  }

  #notify(name: string): void {
    const watched = this.#byName.get(name);
    if (watched === undefined) return;
    this.#byName.delete(name);
    for (const listener of watched.listeners) listener();
  }
}
