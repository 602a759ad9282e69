/**
 * This file writes the state that applied entries changed, after a while and in one transaction: nobody waits for it, because
 * after a crash the log is applied on from the state on disk. Therefore that state is never ahead of the log on disk, and the
 * log is kept from the last but one state on.
 */
import { readMeta } from "../machine/state/meta.ts";
import type { StagedTables } from "../machine/state/staged-tables.ts";
import type { TableWrite } from "../machine/state/tables.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import type { Disk } from "./ports.ts";

/** How long changes of the state wait for others, so that one transaction takes them all. */
export type StateWriteLimits = {
  /** A change waits so long at most, and a tick. */
  readonly changeAgeMsMax: number;
  /** Changes are written at once when they are so many rows, or bytes of values. */
  readonly rowsMax: number;
  readonly valueBytesMax: number;
};
/** And when so many entries led to them: the log can be cut only up to a state on disk. */
export type StateEntriesMax = { readonly entriesMax: number };

/** Of production. */
export const stateWriteLimits: StateWriteLimits = { changeAgeMsMax: 3_000, rowsMax: 12_000, valueBytesMax: 8 * 1024 * 1024 };

/** The state up to an entry, as it goes to disk. */
type FrozenState = { readonly writes: readonly TableWrite[]; readonly appliedIndex: LogIndex; readonly appliedTerm: Term };

/** Writes the state, one transaction at a time. */
export class StateWriter {
  readonly #disk: Disk;
  readonly #tables: StagedTables;
  readonly #limits: StateWriteLimits & StateEntriesMax;
  /** Waits for the log. */
  #sealed: FrozenState | undefined;
  #writing = false;
  /** When a tick first saw changes that are not sealed. */
  #changedAtMs: number | undefined;
  #isDue = false;
  #durableAppliedIndex: LogIndex;
  #cuttableIndex: LogIndex;
  /** Since the start. */
  readonly written = { stateWrites: 0, stateRows: 0 };

  constructor(
    { disk, tables }: { readonly disk: Disk; readonly tables: StagedTables },
    limits: StateWriteLimits & StateEntriesMax,
  ) {
    this.#disk = disk;
    this.#tables = tables;
    this.#limits = limits;
    this.#durableAppliedIndex = readMeta(disk.tables).appliedIndex;
    // Which state was on disk before is not known; the log was enough for it.
    this.#cuttableIndex = disk.log.base.lastIncludedIndex;
  }

  /** The applied index of the state on disk. */
  get durableAppliedIndex(): LogIndex {
    return this.#durableAppliedIndex;
  }

  /** The applied index of the last but one state on disk: the disk may lose the newest transaction, and the log after it is still needed. */
  get cuttableIndex(): LogIndex {
    return this.#cuttableIndex;
  }

  get isWriting(): boolean {
    return this.#writing;
  }

  /** To be called once a tick. */
  tick(nowMs: number): void {
    if (!this.#tables.dirty) return;
    this.#changedAtMs ??= nowMs;
    if (nowMs - this.#changedAtMs >= this.#limits.changeAgeMsMax) this.#isDue = true;
  }

  /** Begins a write when one is due and the disk is ready for it. Calls `done` once it has ended. */
  write(done: () => void): void {
    if (this.#writing) return;
    const { accumulatedRows, accumulatedBytes } = this.#tables;
    const { rowsMax, valueBytesMax, entriesMax } = this.#limits;
    const entries = readMeta(this.#tables).appliedIndex - this.#durableAppliedIndex;
    const isMuch = accumulatedRows >= rowsMax || accumulatedBytes >= valueBytesMax || entries >= entriesMax;
    if (this.#isDue || isMuch) this.#sealed ??= this.#seal();
    const sealed = this.#sealed;
    // An entry can be committed, and applied, before it is on the disk of this node.
    if (sealed === undefined || this.#disk.log.term(sealed.appliedIndex) !== sealed.appliedTerm) return;
    this.#sealed = undefined;
    this.#writing = true;
    this.written.stateWrites += 1;
    this.written.stateRows += sealed.writes.length;
    this.#disk.writeTables(sealed.writes, () => {
      this.#writing = false;
      this.#tables.settle();
      this.#cuttableIndex = this.#durableAppliedIndex;
      this.#durableAppliedIndex = sealed.appliedIndex;
      done();
    });
  }

  /** A snapshot is the whole state on disk now: what was staged over the old one does not belong to it. */
  replaced(lastIncludedIndex: LogIndex): void {
    this.#tables.reset();
    this.#sealed = undefined;
    this.#durableAppliedIndex = lastIncludedIndex;
    this.#cuttableIndex = lastIncludedIndex;
  }

  #seal(): FrozenState {
    this.#isDue = false;
    this.#changedAtMs = undefined;
    const { appliedIndex, appliedTerm } = readMeta(this.#tables);
    return { writes: this.#tables.seal(), appliedIndex, appliedTerm };
  }
}
