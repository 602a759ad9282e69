import { assert, at } from "../../core/base/assert.ts";
import { type NewStore, restoreState } from "../../core/machine/restore.ts";
import { membersKey } from "../../core/machine/state/keys.ts";
import { readMeta } from "../../core/machine/state/meta.ts";
import { StagedTables } from "../../core/machine/state/staged-tables.ts";
import type { TableReader, TableWrite } from "../../core/machine/state/tables.ts";
import type { Owner } from "../storage/node-records.ts";
import { PreparedState } from "../storage/prepared-state.ts";
import { bytesOf } from "./snapshot-writer.ts";

/** One transaction holds about this much, which limits the memory of a restore. */
const transactionRowsMax = 5_000;
const transactionBytesMax = 4 * 1024 * 1024;

/**
 * Builds the same state in one or more data directories. None of them uses it before `finish`.
 * Always call `close`.
 */
export class NewState {
  readonly #states: PreparedState[] = [];
  #pending: TableWrite[] = [];
  #pendingBytes = 0;

  /** Call it for every directory before the first write. Rejects with DiskFull. */
  async begin(owner: Owner): Promise<void> {
    this.#states.push(await PreparedState.begin(owner));
  }

  /** The rows up to the last `flush`. */
  get tables(): TableReader {
    return at(this.#states, 0).tables;
  }

  /** Await one write before the next. Rejects with DiskFull when the disk is full. */
  async write(rows: readonly TableWrite[]): Promise<void> {
    for (const row of rows) this.#pending.push(row);
    this.#pendingBytes += bytesOf(rows);
    if (this.#pending.length >= transactionRowsMax || this.#pendingBytes >= transactionBytesMax)
      await this.flush();
  }

  async flush(): Promise<void> {
    const rows = this.#pending;
    [this.#pending, this.#pendingBytes] = [[], 0];
    if (rows.length > 0) for (const state of this.#states) await state.write(rows);
  }

  /**
   * Runs steps that change the state, and writes their changes to disk whenever a transaction is
   * full.
   */
  async change(steps: (tables: StagedTables) => Iterable<unknown>): Promise<void> {
    await this.flush();
    const staged = new StagedTables(this.tables);
    const writeStaged = async () => {
      await this.write(staged.freeze());
      await this.flush();
      staged.settle();
    };
    for (const _ of steps(staged))
      if (
        staged.accumulatedRows >= transactionRowsMax ||
        staged.accumulatedBytes >= transactionBytesMax
      )
        await writeStaged();
    await writeStaged();
  }

  /** Turns the lost cluster's state, which has been written, into that of the new one. */
  convertTo(store: NewStore): Promise<void> {
    return this.change((tables) => restoreState(tables, store));
  }

  /** Makes the states current, with an empty log after them. Resolves when that is durable. */
  async finish(): Promise<void> {
    await this.flush();
    const {
      appliedIndex: lastIncludedIndex,
      appliedTerm: lastIncludedTerm,
      clusterTimeMs,
    } = readMeta(this.tables);
    const membership = this.tables.get("members", membersKey);
    assert(membership !== undefined, "a restored state has no membership");
    for (const state of this.#states)
      await state.finish({ lastIncludedIndex, lastIncludedTerm, clusterTimeMs, membership });
  }

  async close(): Promise<void> {
    for (const state of this.#states) await state.close();
  }
}
