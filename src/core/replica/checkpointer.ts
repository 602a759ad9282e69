/**
 * Writes applied changes to disk periodically, in one transaction. No request waits for it, because
 * after a crash the log is replayed from the state on disk. This requires that the state on disk is
 * never ahead of the durable log, and that the log is kept from the second-newest state on.
 */
import { readMeta } from "../machine/state/meta.ts";
import type { StagedTables } from "../machine/state/staged-tables.ts";
import type { TableWrite } from "../machine/state/tables.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import type { Disk } from "./ports.ts";

/** How long changes accumulate before they are written. */
export type CheckpointLimits = {
  /** A change waits at most this long, plus one tick, unless many leases wait with it. */
  readonly changeAgeMsMax: number;
  /** Changes are written immediately once they reach this many rows or value bytes. */
  readonly rowsMax: number;
  readonly valueBytesMax: number;
};
/**
 * Changes are also written after this many entries, because the log can be compacted only up to a
 * state on disk.
 */
export type CheckpointEntriesMax = { readonly entriesMax: number };

/** The production limits. */
export const checkpointLimits: CheckpointLimits = {
  changeAgeMsMax: 3_000,
  rowsMax: 12_000,
  valueBytesMax: 8 * 1024 * 1024,
};

/**
 * Renewals rewrite the same rows again and again, and the log already holds them. So changes wait
 * `changeAgeMsMax` for each this many rows of leases, up to 48 seconds. Renewals alone wait longer,
 * because a row that has not reached the disk is also cheaper to replace: its deletion needs no seek.
 */
const leaseRowsPerAge = { withRevisions: 3_000, alone: 100 };
const agesMax = 16;
/** Limits the work that a restart repeats, to about a second. */
const writesMax = 400_000;

/** The state up to an entry, as it goes to disk. */
type FrozenState = {
  readonly writes: readonly TableWrite[];
  readonly appliedIndex: LogIndex;
  readonly appliedTerm: Term;
};

/** Writes the state, one transaction at a time. */
export class Checkpointer {
  readonly #disk: Disk;
  readonly #tables: StagedTables;
  readonly #limits: CheckpointLimits & CheckpointEntriesMax;
  /** Waits until the log is durable up to its index. */
  #frozen: FrozenState | undefined;
  #writing = false;
  /** When a tick first saw changes that are not frozen yet. */
  #changedAtMs: number | undefined;
  #isDue = false;
  #frozenRevision: number;
  #durableAppliedIndex: LogIndex;
  #compactableIndex: LogIndex;
  /** Totals since startup. */
  readonly written = { checkpoints: 0, checkpointRows: 0 };

  constructor(
    { disk, tables }: { readonly disk: Disk; readonly tables: StagedTables },
    limits: CheckpointLimits & CheckpointEntriesMax,
  ) {
    this.#disk = disk;
    this.#tables = tables;
    this.#limits = limits;
    this.#durableAppliedIndex = readMeta(disk.tables).appliedIndex;
    this.#frozenRevision = readMeta(disk.tables).revision;
    // The previous state on disk is unknown, but the log was long enough for it.
    this.#compactableIndex = disk.log.base.lastIncludedIndex;
  }

  /** The applied index of the state on disk. */
  get durableAppliedIndex(): LogIndex {
    return this.#durableAppliedIndex;
  }

  /**
   * The applied index of the second-newest state on disk. LMDB may lose its newest transaction, so
   * the log after this index is needed.
   */
  get compactableIndex(): LogIndex {
    return this.#compactableIndex;
  }

  get isWriting(): boolean {
    return this.#writing;
  }

  /** Call it once per tick. */
  tick(nowMs: number): void {
    if (!this.#tables.dirty) return;
    const { leaseRows, accumulatedWrites } = this.#tables;
    const hasRevisions = readMeta(this.#tables).revision !== this.#frozenRevision;
    const rowsPerAge = hasRevisions ? leaseRowsPerAge.withRevisions : leaseRowsPerAge.alone;
    const ages = Math.min(agesMax, Math.max(1, leaseRows / rowsPerAge));
    const ageMsMax = this.#limits.changeAgeMsMax * ages;
    this.#changedAtMs ??= nowMs;
    if (nowMs - this.#changedAtMs >= ageMsMax || accumulatedWrites >= writesMax) this.#isDue = true;
  }

  /** Makes the pending changes due now. */
  request(): void {
    this.#isDue ||= this.#tables.dirty;
  }

  /**
   * Starts a write if one is due and the log is durable up to it. Calls `done` when it has
   * completed.
   */
  write(done: () => void): void {
    if (this.#writing) return;
    const { accumulatedRows, accumulatedBytes } = this.#tables;
    const { rowsMax, valueBytesMax, entriesMax } = this.#limits;
    const entries = readMeta(this.#tables).appliedIndex - this.#durableAppliedIndex;
    const isMuch =
      accumulatedRows >= rowsMax || accumulatedBytes >= valueBytesMax || entries >= entriesMax;
    if (this.#isDue || isMuch) this.#frozen ??= this.#freeze();
    const frozen = this.#frozen;
    // An entry can be committed and applied before it is on this node's disk.
    if (frozen === undefined || this.#disk.log.term(frozen.appliedIndex) !== frozen.appliedTerm)
      return;
    this.#frozen = undefined;
    this.#writing = true;
    this.written.checkpoints += 1;
    this.written.checkpointRows += frozen.writes.length;
    this.#disk.writeTables(frozen.writes, () => {
      this.#writing = false;
      this.#tables.settle();
      this.#compactableIndex = this.#durableAppliedIndex;
      this.#durableAppliedIndex = frozen.appliedIndex;
      done();
    });
  }

  /**
   * Call it when a snapshot has replaced the state on disk. Changes staged over the old state are
   * discarded.
   */
  replaced(lastIncludedIndex: LogIndex): void {
    this.#tables.reset();
    this.#frozen = undefined;
    this.#durableAppliedIndex = lastIncludedIndex;
    this.#compactableIndex = lastIncludedIndex;
  }

  #freeze(): FrozenState {
    this.#isDue = false;
    this.#changedAtMs = undefined;
    const { appliedIndex, appliedTerm, revision } = readMeta(this.#tables);
    this.#frozenRevision = revision;
    return { writes: this.#tables.freeze(), appliedIndex, appliedTerm };
  }
}
