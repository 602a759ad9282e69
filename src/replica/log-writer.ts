/**
 * This file writes to disk: one write of the log at a time, and what was ordered while it was under way goes into the next one, up to
 * some megabytes. The state follows on its own (`state-writer.ts`); a snapshot replaces both, and nothing else is written meanwhile.
 */
import { assert } from "../base/assert.ts";
import type { StagedTables } from "../machine/state/staged-tables.ts";
import { type Effect, type Entry, entryBytes, type HardState, type LogIndex, type SnapshotMeta } from "../raft/types.ts";
import { type StateEntriesMax, type StateWriteLimits, StateWriter } from "./checkpointer.ts";
import type { Disk, LogWrite } from "./ports.ts";

/** What the writer reports, each within the completion of a write. */
export type LogWriterEvents = {
  /** A write ended: what waited for the disk may go on. */
  readonly onWritten: () => void;
  /** All orders up to `sequence` are on disk. */
  readonly onPersisted: (sequence: number) => void;
  /** A snapshot is the whole state now. Called before its `onPersisted`. */
  readonly onInstalled: (snapshot: SnapshotMeta) => void;
};

/** What was written since the start: how much shares a write shows how well a node gathers. */
export type WriteStats = {
  readonly logWrites: number;
  readonly logEntries: number;
  readonly stateWrites: number;
  readonly stateRows: number;
};

type Persist = Extract<Effect, { readonly kind: "persist" }>;

/**
 * Bytes of the entries that orders may have to share a write. A disk from which nothing comes back for an election timeout costs a leader its place,
 * so however much is ordered, something must come back sooner.
 */
const groupCommitBytesMax = 2 * 1024 * 1024;

/** Writes log and state to the disk. */
export class LogWriter {
  readonly #disk: Disk;
  readonly #events: LogWriterEvents;
  readonly #state: StateWriter;
  /** In order. */
  #queued: Persist[] = [];
  #compactTo: SnapshotMeta | undefined;
  #writing = false;
  #installing = false;
  #stopped = false;
  #logWrites = 0;
  #logEntries = 0;

  constructor(
    ports: { readonly disk: Disk; readonly tables: StagedTables },
    options: { readonly stateWrites: StateWriteLimits & StateEntriesMax; readonly events: LogWriterEvents },
  ) {
    const { stateWrites, events } = options;
    this.#disk = ports.disk;
    this.#state = new StateWriter(ports, stateWrites);
    this.#events = events;
  }

  /** The applied index of the state on disk. */
  get durableAppliedIndex(): LogIndex {
    return this.#state.durableAppliedIndex;
  }

  /** The log may be cut up to here. */
  get cuttableIndex(): LogIndex {
    return this.#state.cuttableIndex;
  }

  get written(): WriteStats {
    return { logWrites: this.#logWrites, logEntries: this.#logEntries, ...this.#state.written };
  }

  /** Takes a persist effect of the core. */
  enqueue(persist: Persist): void {
    this.#queued.push(persist);
    // It replaces the log, which needs no cut then.
    if (persist.snapshot !== undefined) this.#compactTo = undefined;
  }

  /** Orders the log to be cut; the core must not read below any more. */
  compact(base: SnapshotMeta): void {
    const { lastIncludedIndex: index } = base;
    assert(index <= this.cuttableIndex, `a cut at ${index}, but the state may go back to ${this.cuttableIndex}`);
    this.#compactTo = base;
  }

  /** To be called once a tick: changed state is written when it has waited long enough. */
  tick(nowMs: number): void {
    this.#state.tick(nowMs);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Starts what waits and can be written now. */
  write(): void {
    if (this.#stopped || this.#installing) return;
    const snapshot = this.#queued.findLast((persist) => persist.snapshot !== undefined)?.snapshot;
    if (snapshot === undefined) this.#state.write(() => this.#written());
    if (this.#writing || (this.#queued.length === 0 && this.#compactTo === undefined)) return;
    if (snapshot === undefined) this.#writeLog();
    // Else the end of the state's write comes back here.
    else if (!this.#state.isWriting) this.#install(snapshot);
  }

  #writeLog(): void {
    const pending = this.#take(groupCommitBytesMax);
    const { write } = pending;
    this.#logWrites += 1;
    this.#logEntries += write.entries.length;
    this.#disk.writeLog(write, () => {
      this.#writing = false;
      if (this.#stopped) return;
      if (pending.sequence !== undefined) this.#events.onPersisted(pending.sequence);
      this.#written();
    });
  }

  #install(snapshot: SnapshotMeta): void {
    const pending = this.#take(Number.POSITIVE_INFINITY);
    this.#installing = true;
    const { hardState, entries } = pending.write;
    this.#disk.installSnapshot({ hardState, entries }, () => {
      this.#writing = false;
      this.#installing = false;
      if (this.#stopped) return;
      this.#state.replaced(snapshot.lastIncludedIndex);
      this.#events.onInstalled(snapshot);
      if (pending.sequence !== undefined) this.#events.onPersisted(pending.sequence);
      this.#written();
    });
  }

  /** One write of the next orders: the first one, and those that fit into `bytesMax` with it. */
  #take(bytesMax: number): PendingWrite {
    const pending = new PendingWrite();
    let bytes = 0;
    let taken = 0;
    for (const persist of this.#queued) {
      bytes += persist.entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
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

  #written(): void {
    if (this.#stopped) return;
    this.#events.onWritten();
    // At once, not with the next turn: the disk should never wait.
    this.write();
  }
}

/** The next write, as far as it is ordered. */
export class PendingWrite {
  #sequence: number | undefined;
  #hardState: HardState | undefined;
  #entries: Entry[] = [];
  #compactTo: SnapshotMeta | undefined;
  #snapshot: SnapshotMeta | undefined;

  /** The newest persist effect that the write completes; undefined when it completes none. */
  get sequence(): number | undefined {
    return this.#sequence;
  }

  /** Set when the write installs a snapshot. */
  get snapshot(): SnapshotMeta | undefined {
    return this.#snapshot;
  }

  /** Adds a persist effect of the core; a later one replaces what it contradicts. */
  add(persist: Persist): void {
    this.#sequence = persist.sequence;
    this.#hardState = persist.hardState ?? this.#hardState;
    if (persist.snapshot !== undefined) {
      // The snapshot replaces the whole log and state.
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

  /** What is to be written. */
  get write(): LogWrite {
    return { hardState: this.#hardState, entries: this.#entries, compactTo: this.#compactTo };
  }
}
