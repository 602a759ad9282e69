/**
 * This file carries out writes: one of the log and one of the tables may be under way at a time, each in files of its own.
 */
import { assert } from "../base/assert.ts";

/** What is written. */
export type WriteKind = "log" | "tables";

/** A write: `commit` makes it durable, then `completed` is called with what it made. */
export type Write<Made> = { readonly commit: () => Promise<Made>; readonly completed: (made: Made) => void };

/** The writes under way of one storage. */
export class InFlightWrites {
  readonly #underWay = new Map<WriteKind, Promise<void>>();
  readonly #world: { readonly hasFailed: () => boolean; readonly onFailed: (error: unknown) => void };

  /** `onFailed` gets the error of a commit. While `hasFailed`, nothing is carried out. */
  constructor(world: { readonly hasFailed: () => boolean; readonly onFailed: (error: unknown) => void }) {
    this.#world = world;
  }

  /** Resolves when the writes under way have ended. */
  async ended(): Promise<void> {
    await Promise.all(this.#underWay.values());
  }

  /** Throws InvariantViolation when a write of this kind is under way. */
  checkFree(kind: WriteKind): void {
    assert(!this.#underWay.has(kind), `a write of the ${kind} is under way`);
  }

  /** Carries out `write`, unless one failed before. */
  begin<Made>(kind: WriteKind, { commit, completed }: Write<Made>): void {
    this.checkFree(kind);
    // What a failed write left in the page cache is unknown, so nothing may follow it (and nothing is retried).
    if (this.#world.hasFailed()) return;
    const ended = commit().then(
      (made) => {
        this.#underWay.delete(kind);
        // The other kind may have failed meanwhile, and then nobody is told of anything any more.
        if (!this.#world.hasFailed()) completed(made);
      },
      (error: unknown) => {
        this.#underWay.delete(kind);
        this.#world.onFailed(error);
      },
    );
    this.#underWay.set(kind, ended);
  }
}
