import { assert } from "../base/assert.ts";
import type { StagedTables } from "../machine/state/staged-tables.ts";
import {
  type Effect,
  type Entry,
  entryBytes,
  type HardState,
  type LogIndex,
  type SnapshotMeta,
} from "../raft/types.ts";
import { type CheckpointEntriesMax, Checkpointer, type CheckpointLimits } from "./checkpointer.ts";
import type { Disk, LogWrite } from "./ports.ts";

/** Listeners run inside the completion callback of a write. */
export type LogWriterEvents = {
  readonly onCheckpointed: () => void;
  /** All persist effects up to `sequence` are durable. */
  readonly onPersisted: (sequence: number) => void;
  /** A snapshot has replaced the state. Called before the corresponding `onPersisted`. */
  readonly onInstalled: (snapshot: SnapshotMeta) => void;
};

/** Counters since startup. Entries per log write show how well group commit works. */
export type WriteStats = {
  readonly logWrites: number;
  readonly logEntries: number;
  readonly checkpoints: number;
  readonly checkpointRows: number;
};

type Persist = Extract<Effect, { readonly kind: "persist" }>;

/**
 * Executes the core's persist effects with group commit: one log write is in flight at a time, and
 * the effects that arrive meanwhile share the next. Checkpoints run concurrently with log writes.
 * Installing a snapshot excludes both.
 */
export class LogWriter {
  readonly #disk: Disk;
  readonly #events: LogWriterEvents;
  readonly #state: Checkpointer;
  readonly #groupCommitBytesMax: number;
  #queued: Persist[] = [];
  /** The newest snapshot in `#queued`. */
  #snapshot: SnapshotMeta | undefined;
  #compactTo: SnapshotMeta | undefined;
  #writing = false;
  #installing = false;
  #stopped = false;
  #logWrites = 0;
  #logEntries = 0;

  constructor(
    ports: { readonly disk: Disk; readonly tables: StagedTables },
    options: {
      readonly checkpoints: CheckpointLimits & CheckpointEntriesMax;
      readonly groupCommitBytesMax: number;
      readonly events: LogWriterEvents;
    },
  ) {
    const { checkpoints, events } = options;
    this.#disk = ports.disk;
    this.#state = new Checkpointer(ports, checkpoints);
    this.#events = events;
    this.#groupCommitBytesMax = options.groupCommitBytesMax;
  }

  /** The applied index of the newest checkpoint. */
  get durableAppliedIndex(): LogIndex {
    return this.#state.durableAppliedIndex;
  }

  /** The highest index up to which the log can be compacted safely. */
  get compactableIndex(): LogIndex {
    return this.#state.compactableIndex;
  }

  /** The number of the checkpoint in flight, if there is one. */
  get checkpointInFlight(): number | undefined {
    return this.#state.isWriting ? this.#state.written.checkpoints : undefined;
  }

  get written(): WriteStats {
    return { logWrites: this.#logWrites, logEntries: this.#logEntries, ...this.#state.written };
  }

  enqueue(persist: Persist): void {
    this.#queued.push(persist);
    if (persist.snapshot === undefined) return;
    this.#snapshot = persist.snapshot;
    // A snapshot replaces the whole log, so there is nothing left to compact.
    this.#compactTo = undefined;
  }

  /** Compacts the log with the next write. The core must no longer read entries up to `base`. */
  compact(base: SnapshotMeta): void {
    const { lastIncludedIndex: index } = base;
    assert(
      index <= this.compactableIndex,
      `a cut at ${index}, but the state may go back to ${this.compactableIndex}`,
    );
    this.#compactTo = base;
  }

  /** Call once per tick, so that changes are checkpointed when they reach their age limit. */
  tick(nowMs: number): void {
    this.#state.tick(nowMs);
  }

  requestCheckpoint(): void {
    this.#state.request();
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Starts the next log write, or the installation of a snapshot, if it can start now. */
  writeLog(): void {
    if (this.#stopped || this.#writing) return;
    if (this.#snapshot !== undefined) {
      // If a checkpoint is in flight, its completion calls this method again.
      if (!this.#state.isWriting) this.#install(this.#snapshot);
    } else if (this.#queued.length > 0 || this.#compactTo !== undefined) this.#append();
  }

  /** Starts a checkpoint if one is due and can start now. */
  checkpoint(): void {
    if (this.#stopped || this.#installing || this.#snapshot !== undefined) return;
    this.#state.write(() => {
      if (this.#stopped) return;
      this.#events.onCheckpointed();
      this.#writeNext();
    });
  }

  #append(): void {
    const pending = this.#take(this.#groupCommitBytesMax);
    const { write, sequence } = pending;
    this.#logWrites += 1;
    this.#logEntries += write.entries.length;
    this.#disk.writeLog(write, () => {
      this.#writing = false;
      if (this.#stopped) return;
      if (sequence !== undefined) this.#events.onPersisted(sequence);
      this.#writeNext();
    });
  }

  #install(snapshot: SnapshotMeta): void {
    const pending = this.#take(Number.POSITIVE_INFINITY);
    this.#snapshot = undefined;
    this.#installing = true;
    const { hardState, entries } = pending.write;
    this.#disk.installSnapshot({ hardState, entries }, () => {
      this.#writing = false;
      this.#installing = false;
      if (this.#stopped) return;
      this.#state.replaced(snapshot.lastIncludedIndex);
      this.#events.onInstalled(snapshot);
      if (pending.sequence !== undefined) this.#events.onPersisted(pending.sequence);
      this.#writeNext();
    });
  }

  /**
   * Merges the first queued effect, and the following ones that fit into `bytesMax`, into one
   * write.
   */
  #take(bytesMax: number): PendingWrite {
    const pending = new PendingWrite();
    let bytes = 0;
    let taken = 0;
    for (const persist of this.#queued) {
      for (const entry of persist.entries) bytes += entryBytes(entry);
      if (taken > 0 && bytes > bytesMax) break;
      pending.add(persist);
      taken += 1;
    }
    this.#queued = this.#queued.slice(taken);
    if (this.#compactTo !== undefined) pending.compact(this.#compactTo);
    this.#compactTo = undefined;
    this.#writing = true;
    return pending;
  }

  /** Does not wait for the next step, because the disk would be idle until then. */
  #writeNext(): void {
    this.checkpoint();
    this.writeLog();
  }
}

/** Merges persist effects into one log write. */
export class PendingWrite {
  #sequence: number | undefined;
  #hardState: HardState | undefined;
  #entries: Entry[] = [];
  #compactTo: SnapshotMeta | undefined;
  #snapshot: SnapshotMeta | undefined;

  /** The sequence of the newest effect in this write, if there is one. */
  get sequence(): number | undefined {
    return this.#sequence;
  }

  /** The snapshot that this write installs, if any. */
  get snapshot(): SnapshotMeta | undefined {
    return this.#snapshot;
  }

  /** A later effect overrides the parts of earlier ones that it conflicts with. */
  add(persist: Persist): void {
    this.#sequence = persist.sequence;
    this.#hardState = persist.hardState ?? this.#hardState;
    if (persist.snapshot !== undefined) {
      this.#snapshot = persist.snapshot;
      this.#entries = [];
      this.#compactTo = undefined;
    }
    const first = persist.entries[0];
    if (first === undefined) return;
    while ((this.#entries.at(-1)?.index ?? -1) >= first.index) this.#entries.pop();
    for (const entry of persist.entries) this.#entries.push(entry);
  }

  compact(base: SnapshotMeta): void {
    this.#compactTo = base;
  }

  get write(): LogWrite {
    return { hardState: this.#hardState, entries: this.#entries, compactTo: this.#compactTo };
  }
}
