/**
 * This file makes the state of a node that has never run and is to begin with content: rows first, then a log that begins after them.
 */
import type { TableReader, TableWrite } from "../machine/state/tables.ts";
import type { HardState, SnapshotMeta } from "../raft/types.ts";
import { beginState, logDirectory, publishState, type StateDirectory } from "./directory.ts";
import { Environment } from "./environment.ts";
import { LmdbTables } from "./lmdb-tables.ts";
import { createLog } from "./log/segmented-log.ts";
import { firstHardState, logSettingsOf, type Owner } from "./node-records.ts";
import { planTableWrites } from "./table-plan.ts";

/** A state under construction, which no node sees before `finish`. End it with that or with `close`. */
export class PreparedState {
  /** The rows written so far. */
  readonly tables: TableReader;
  readonly #owner: Owner;
  readonly #folder: StateDirectory;
  readonly #environment: Environment;

  /** Begins it in the folder of `owner`, which must exist and hold no state. Rejects with NoRoom when the disk is full. */
  static async begin(owner: Owner): Promise<PreparedState> {
    const folder = await beginState(owner.directory);
    return new PreparedState(owner, folder, await Environment.open(folder.path, owner));
  }

  private constructor(owner: Owner, folder: StateDirectory, environment: Environment) {
    this.#owner = owner;
    this.#folder = folder;
    this.#environment = environment;
    this.tables = new LmdbTables(this.#environment, () => undefined);
  }

  /** Resolves when the rows are on disk; await one write before the next. Rejects with NoRoom when the disk is full. */
  async write(writes: readonly TableWrite[]): Promise<void> {
    await this.#environment.commit(await planTableWrites(this.#environment, writes));
    this.#environment.advance();
  }

  /** Makes it the state of the folder, with a log that goes on after `base`, which describes the rows. Resolves when that is durable. */
  async finish(
    base: SnapshotMeta,
    hardState: HardState = { ...firstHardState, currentTerm: base.lastIncludedTerm },
  ): Promise<void> {
    await this.#environment.close();
    await createLog(logDirectory(this.#folder), { ...logSettingsOf(this.#owner), hardState, base, entries: [] });
    await publishState(this.#owner.directory, this.#folder);
  }

  /** Closes its file. What was not finished is of no use to anybody. */
  async close(): Promise<void> {
    await this.#environment.close();
  }
}
