/**
 * Builds the initial state of a node that starts with content: first the rows, then a log that
 * begins after them.
 */
import type { TableReader, TableWrite } from "../../core/machine/state/tables.ts";
import type { HardState, SnapshotMeta } from "../../core/raft/types.ts";
import { beginState, logDirectory, publishState, type StateDirectory } from "./directory.ts";
import { Environment } from "./environment.ts";
import { commitTableWrites, LmdbTables } from "./lmdb-tables.ts";
import { createLog } from "./log/segmented-log.ts";
import { firstHardState, logSettingsOf, type Owner } from "./node-records.ts";

/** A state under construction, invisible until `finish`. Call either `finish` or `close`. */
export class PreparedState {
  /** The rows written so far. */
  readonly tables: TableReader;
  readonly #owner: Owner;
  readonly #stateDirectory: StateDirectory;
  readonly #environment: Environment;

  /**
   * The owner's data directory must exist and hold no state. Rejects with DiskFull if the disk is
   * full.
   */
  static async begin(owner: Owner): Promise<PreparedState> {
    const stateDirectory = await beginState(owner.directory);
    return new PreparedState(
      owner,
      stateDirectory,
      await Environment.open(stateDirectory.path, owner),
    );
  }

  private constructor(owner: Owner, stateDirectory: StateDirectory, environment: Environment) {
    this.#owner = owner;
    this.#stateDirectory = stateDirectory;
    this.#environment = environment;
    this.tables = new LmdbTables(this.#environment, () => undefined);
  }

  /**
   * Resolves when the rows are on disk; await one write before the next. Rejects with DiskFull when
   * the disk is full.
   */
  async write(writes: readonly TableWrite[]): Promise<void> {
    await commitTableWrites(this.#environment, writes);
    this.#environment.advance();
  }

  /**
   * Makes the state current, with a log that continues after `base`, which describes the rows.
   * Resolves when that is durable.
   */
  async finish(
    base: SnapshotMeta,
    hardState: HardState = { ...firstHardState, currentTerm: base.lastIncludedTerm },
  ): Promise<void> {
    await this.#environment.close();
    await createLog(logDirectory(this.#stateDirectory), {
      ...logSettingsOf(this.#owner),
      hardState,
      base,
      entries: [],
    });
    await publishState(this.#owner.directory, this.#stateDirectory);
  }

  /** Closes the file. An unfinished state is never used. */
  async close(): Promise<void> {
    await this.#environment.close();
  }
}
