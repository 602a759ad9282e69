/**
 * The durable state of one node: its log and vote in segment files, and the state machine's tables
 * in LMDB.
 */
import { join } from "node:path";
import { assert, messageOf, violated } from "../../core/base/assert.ts";
import type { Histogram } from "../../core/base/histogram.ts";
import type { TableName, TableReader, TableWrite } from "../../core/machine/state/tables.ts";
import type { Entry, HardState, LogReader, SnapshotMeta } from "../../core/raft/types.ts";
import { type Damage, damageOf, markDamage, readMarker, removeMarker } from "./damage.ts";
import { checkDataFile } from "./data-file.ts";
import {
  currentState,
  damagedPath,
  discardState,
  ensureDirectory,
  isDiverged,
  logDirectory,
  markDiverged,
  publishState,
  removeOldStates,
  removeUnfinishedStates,
  type StateDirectory,
  setAside,
} from "./directory.ts";
import { withPath } from "./disk-errors.ts";
import { Environment, mapSlackBytes } from "./environment.ts";
import {
  asCorruptRecord,
  CommitFailure,
  CorruptRecord,
  isKeyOverrun,
  StorageError,
  StorageFailure,
} from "./errors.ts";
import { endIn, HighWater } from "./high-water.ts";
import { checkTableWrites, commitTableWrites, LmdbTables } from "./lmdb-tables.ts";
import { checkLogWrite, createLog, type LogWrite, SegmentedLog } from "./log/segmented-log.ts";
import { createState, emptyLog, firstHardState, logSettingsOf } from "./node-records.ts";
import type { LmdbStorageOptions } from "./options.ts";
import { type Ownership, takeOwnership } from "./ownership.ts";
import { quarantine } from "./quarantine.ts";
import { tablesFormat } from "./rows.ts";
import { SnapshotSink } from "./snapshot-sink.ts";
import { SnapshotSource } from "./snapshot-source.ts";
import { checkIdentity, checkLayout, checkTables } from "./state-checks.ts";

/** What belongs to the data directory and outlives each of its states. */
type Held = { readonly ownership: Ownership; readonly highWater: HighWater };
type Current = { readonly environment: Environment; readonly state: StateDirectory };
type Opened = Current & { readonly log: SegmentedLog; readonly tables: LmdbTables };

const slowCheckpointMs = 3_000;

/** Implements the node's `Disk`. */
export class LmdbStorage {
  readonly #options: LmdbStorageOptions;
  readonly #held: Held;
  #environment: Environment;
  #state: StateDirectory;
  readonly #log: SegmentedLog;
  readonly #tables: LmdbTables;
  readonly #writes = new InFlightWrites({
    hasFailed: () => this.#failed,
    onFailed: (error) => this.#fail(error),
  });
  #sink: SnapshotSink | undefined;
  /** Settles when no replaced environment is open any more, and no mark is being written. */
  #retired: Promise<void> = Promise.resolve();
  readonly #sources = new Set<SnapshotSource>();
  #lacksSnapshotSpace = false;
  #failed = false;
  #closed = false;
  /** The largest file size seen at a write. */
  #fileBytes = 0;

  /**
   * Opens the state in `directory`, or creates one with an empty log, term 0 and empty tables. A
   * state with a corrupt record in its log or its counters is replaced by an empty one in
   * quarantine (`quarantine.ts`). Rejects with StorageError if the directory must not be used, for
   * example because its vote is uncertain.
   */
  static async open(options: LmdbStorageOptions): Promise<LmdbStorage> {
    ensureDirectory(options.directory);
    const ownership = options.ownership ?? (await takeOwnership(options.directory));
    try {
      return await LmdbStorage.#open(options, ownership);
    } catch (error) {
      await ownership.release();
      throw withPath(error, options.directory);
    }
  }

  static async #open(options: LmdbStorageOptions, ownership: Ownership): Promise<LmdbStorage> {
    const { directory, initialMembership: membership } = options;
    removeUnfinishedStates(directory);
    const held = { ownership, highWater: new HighWater(options) };
    const current =
      currentState(directory) ??
      (await createState(options, { hardState: firstHardState, membership }));
    const marker = readMarker(directory, current.number);
    const opened =
      marker?.state === current.number
        ? marker
        : await LmdbStorage.#tryState(options, held, current);
    if (opened instanceof LmdbStorage) {
      // A crash may have interrupted an earlier replacement.
      if (marker !== undefined) setAside(directory, marker.state);
      return await opened.#ready(marker);
    }
    const { state, lostLog } = await quarantine(
      options,
      { state: current, damage: opened },
      held.highWater,
    );
    const fresh = await LmdbStorage.#tryState(options, held, state);
    assert(fresh instanceof LmdbStorage, `the new state ${state.path} is damaged, too`);
    setAside(directory, current.number);
    const path = damagedPath(directory, current.number);
    options.onEvent({ kind: "quarantineBegan", lostLog, path, damage: opened });
    return await fresh.#ready(opened);
  }

  /** Opens one state; returns the damage if it finds any. */
  static async #tryState(
    options: LmdbStorageOptions,
    held: Held,
    state: StateDirectory,
  ): Promise<LmdbStorage | Damage> {
    checkLayout(state);
    let storage: LmdbStorage | undefined;
    // Damage that is found before the storage is open is handled here.
    const onFailedRead = (error: unknown) => {
      if (storage !== undefined) storage.#onFailedRead(error);
    };
    const opened: { close(): Promise<void> }[] = [];
    try {
      const log = new SegmentedLog(logDirectory(state), {
        segmentBytes: options.logSegmentBytes,
        cacheBytesMax: options.logCacheBytesMax,
        cipher: options.cipher,
        accept: (identity) => checkIdentity(identity, options),
        onFailedRead,
      });
      opened.push(log);
      held.highWater.check(endIn(state, log.end));
      checkDataFile(join(state.path, "data.mdb"), "write");
      const environment = await Environment.open(state.path, options);
      opened.push(environment);
      const tables = new LmdbTables(environment, onFailedRead);
      checkTables(options, { tables, log });
      await held.highWater.begin(endIn(state, log.end));
      storage = new LmdbStorage(options, held, { state, log, environment, tables });
      return storage;
    } catch (cause) {
      for (const each of opened) await each.close();
      const error = asCorruptRecord(cause, "tables", "file");
      if (error instanceof CorruptRecord) return damageOf(error, state.number);
      throw error;
    }
  }

  private constructor(options: LmdbStorageOptions, held: Held, opened: Opened) {
    this.#options = options;
    this.#held = held;
    this.#environment = opened.environment;
    this.#state = opened.state;
    this.#log = opened.log;
    this.#tables = opened.tables;
  }

  async #ready(marker: Damage | undefined): Promise<this> {
    const { directory, onEvent } = this.#options;
    if (marker !== undefined) removeMarker(directory);
    const { lostLog } = this.hardState;
    if (lostLog !== null && marker === undefined) onEvent({ kind: "quarantineGoesOn", lostLog });
    await removeOldStates(directory);
    return this;
  }

  /** The log as the last completed write left it. */
  get log(): LogReader {
    return this.#log;
  }

  /** Bytes of the log when it was opened, by `entryBytes`. */
  get logBytes(): number {
    return this.#log.bytesLoaded;
  }

  /** How long the disk took for each write of the log, including its sync. */
  get logWriteSeconds(): Histogram {
    return this.#log.writeSeconds;
  }

  /** The rows of a table on disk. LMDB keeps this count, so no row is read. */
  rowCount(table: TableName): number {
    // lmdb's types do not describe its statistics.
    return (this.#environment.tables[table].getStats() as { readonly entryCount: number })
      .entryCount;
  }

  /** As the last completed write left it. */
  get hardState(): HardState {
    return this.#log.hardState;
  }

  /** As the last completed write left them. */
  get tables(): TableReader {
    return this.#tables;
  }

  /** Whether a snapshot did not fit on the disk, and none has been received since. */
  get lacksSnapshotSpace(): boolean {
    return this.#lacksSnapshotSpace;
  }

  get isDiverged(): boolean {
    return isDiverged(this.#state);
  }

  /**
   * See `Disk.markDiverged`. A failure must not stop the node, because the cluster may need its
   * vote.
   */
  markDiverged(): void {
    const state = this.#state;
    this.#retired = this.#retired
      .then(() => markDiverged(state))
      .catch((error: unknown) =>
        this.#options.onEvent({ kind: "divergenceUnrecorded", why: messageOf(error) }),
      );
  }

  /**
   * Bytes of the file of the tables, how many of them are in use, and the address space reserved
   * for it.
   */
  usage(): { readonly bytes: number; readonly usedBytes: number; readonly mapBytes: number } {
    return this.#environment.usage();
  }

  /**
   * Calls `done` once, after the write is durable and visible to reads. Only one log write may be
   * in flight. On failure, `onFatal` is called instead.
   */
  writeLog(write: LogWrite, done: () => void): void {
    assert(!this.#closed, "write after close");
    checkLogWrite(write, this.#log);
    this.#writes.begin("log", {
      commit: async () => {
        const made = await this.#log.write(write);
        await this.#held.highWater.passed(endIn(this.#state, made.end));
        return made;
      },
      completed: (made) => {
        const { lostLog } = this.hardState;
        this.#log.completed(made);
        this.#reportQuarantineEnd(lostLog);
        done();
      },
    });
  }

  /** `writeLog` for the tables: one transaction at a time, concurrently with a log write. */
  writeTables(writes: readonly TableWrite[], done: () => void): void {
    assert(!this.#closed, "write after close");
    checkTableWrites(writes);
    this.#writes.begin("tables", {
      commit: () => {
        const warn = () =>
          this.#options.onEvent({ kind: "checkpointSlow", waitedMs: slowCheckpointMs });
        const timer = setTimeout(warn, slowCheckpointMs).unref();
        return this.#commit(writes).finally(() => clearTimeout(timer));
      },
      completed: () => {
        this.#environment.advance();
        done();
      },
    });
  }

  /**
   * Opens a snapshot of the current state, which the caller must close. `meta` describes the
   * tables: the last applied entry and the membership in force there. Writes continue meanwhile.
   */
  openSnapshot(options: {
    readonly meta: SnapshotMeta;
    readonly chunkBytesMax: number;
  }): SnapshotSource {
    assert(!this.#closed, "snapshot after close");
    for (const source of this.#sources) if (source.closed) this.#sources.delete(source);
    const { clusterId } = this.#options;
    const onFailedRead = (error: unknown) => this.#onFailedRead(error);
    const source = new SnapshotSource(this.#environment, {
      ...options,
      clusterId,
      formatVersion: tablesFormat,
      onFailedRead,
    });
    this.#sources.add(source);
    return source;
  }

  /** Starts receiving a snapshot beside the current state. There is one sink at a time. */
  beginSnapshot(): SnapshotSink {
    assert(!this.#closed, "snapshot after close");
    assert(this.#sink === undefined, "a snapshot is being received");
    this.#sink = new SnapshotSink(this.#options, (hasFit) => {
      // The leader keeps trying, so only the first failure is reported.
      if (!hasFit && !this.#lacksSnapshotSpace)
        this.#options.onEvent({ kind: "snapshotLacksSpace", directory: this.#options.directory });
      this.#lacksSnapshotSpace = !hasFit;
    });
    return this.#sink;
  }

  /** Aborts the snapshot that is being received. Resolves when its files are removed. */
  async discardSnapshot(): Promise<void> {
    const sink = this.#sink;
    if (sink === undefined) return;
    this.#sink = undefined;
    const stateDirectory = await sink.close();
    if (stateDirectory !== undefined) await discardState(stateDirectory);
  }

  /**
   * Atomically makes the received snapshot the current state, with `hardState`, and with `entries`
   * as the whole log after it. No other write may be in flight. Calls `done` once that is durable
   * and visible to reads. Open snapshot sources are closed.
   */
  installSnapshot(batch: Pick<LogWrite, "hardState" | "entries">, done: () => void): void {
    const sink = this.#sink;
    assert(!this.#closed, "write after close");
    assert(sink?.complete === true && sink.meta !== undefined, "no complete snapshot to install");
    const base = sink.meta;
    const hardState = batch.hardState ?? this.hardState;
    checkLogWrite({ ...batch, hardState, compactTo: undefined }, emptyLog(base));
    this.#writes.checkFree("tables");
    this.#writes.begin("log", {
      commit: () => this.#swap({ sink, base, hardState, entries: batch.entries }),
      completed: (current) => {
        // Together with `done`: staged writes over the old state must not be read over the new one.
        this.#adopt(current);
        done();
      },
    });
  }

  async #swap(next: {
    readonly sink: SnapshotSink;
    readonly base: SnapshotMeta;
    readonly hardState: HardState;
    readonly entries: readonly Entry[];
  }): Promise<Current> {
    const { sink, ...content } = next;
    const stateDirectory = await sink.close();
    assert(stateDirectory !== undefined, "a complete snapshot has no directory");
    await createLog(logDirectory(stateDirectory), { ...content, ...logSettingsOf(this.#options) });
    const state = await publishState(this.#options.directory, stateDirectory);
    await this.#held.highWater.passed(endIn(state, { segment: 0, sector: 0 }));
    return { state, environment: await Environment.open(state.path, this.#options) };
  }

  /** Reads go to `current` from here on. */
  #adopt(current: Current): void {
    const before = this.#environment;
    const { lostLog } = this.hardState;
    this.#state = current.state;
    this.#environment = current.environment;
    this.#fileBytes = 0;
    const logClosed = this.#log.attach(logDirectory(this.#state));
    this.#tables.attach(this.#environment);
    this.#reportQuarantineEnd(lostLog);
    this.#sink = undefined;
    for (const source of this.#sources) source.close();
    this.#sources.clear();
    // Iterations over the old state may still be running. Its directory is removed when they have
    // ended.
    this.#retired = this.#retired
      .then(() => Promise.all([logClosed, before.close({ readings: "wait" })]))
      .then(() => removeOldStates(this.#options.directory, current.state))
      .catch((error: unknown) => this.#fail(error));
  }

  /** Waits for the writes in flight, closes LMDB and releases the directory. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#writes.ended();
    for (const source of this.#sources) source.close();
    await this.discardSnapshot();
    await this.#retired;
    await this.#environment.close();
    await this.#log.close();
    try {
      if (!this.#failed) await this.#held.highWater.close(endIn(this.#state, this.#log.end));
    } finally {
      await this.#held.ownership.release();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #commit(writes: readonly TableWrite[]): Promise<void> {
    const { bytes } = this.#environment.size();
    this.#endPins(bytes);
    const limit = this.#options.mapSizeBytes + mapSlackBytes / 2;
    if (bytes > limit)
      throw new StorageError(
        "full",
        `the database has ${bytes} bytes, and its limit is ${limit}. Raise KEYHOLD_MAP_BYTES_MAX.`,
      );
    this.#tables.checkNames();
    await commitTableWrites(this.#environment, writes);
  }

  /**
   * Ends readers of old states when the file grows beyond its plan: it grows because their pages
   * cannot be reused.
   */
  #endPins(bytes: number): void {
    const grown = bytes > this.#fileBytes;
    this.#fileBytes = bytes;
    if (!grown || bytes <= this.#options.pinnedFileBytesMax) return;
    // This also ends an iteration that is paused between two pages.
    this.#environment.endReadings();
    const open = [...this.#sources].filter((source) => !source.closed);
    if (open.length === 0) return;
    for (const source of open)
      source.abort(`it kept old pages from being reused, and the file grew to ${bytes} bytes`);
    this.#options.onEvent({ kind: "snapshotsGivenUp", snapshots: open.length, fileBytes: bytes });
  }

  /** `before` is the lost log as of the previous write. */
  #reportQuarantineEnd(before: HardState["lostLog"]): void {
    if (before !== null && this.hardState.lostLog === null)
      this.#options.onEvent({ kind: "quarantineEnded", lostLog: before });
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    const cause = error instanceof Error ? error : new Error(String(error));
    this.#options.onFatal(
      new StorageFailure(`writing to ${this.#options.directory} failed: ${cause.message}`, {
        cause,
        atOnce: cause instanceof CommitFailure,
      }),
    );
  }

  /**
   * A record was damaged while the node ran: marks the state for the next start, and stops all
   * writes.
   */
  #onFailedRead(error: unknown): void {
    if (this.#failed || !(error instanceof CorruptRecord)) return;
    this.#failed = true;
    const { directory, onFatal } = this.#options;
    const unmarked = markDamage(directory, damageOf(error, this.#state.number));
    const next =
      "At its next start the node quarantines this data and fetches a new copy from the leader. If it is the only node, restore a backup.";
    const message = `${directory} is damaged: ${error.message}. ${unmarked ?? next}`;
    onFatal(new StorageFailure(message, { cause: error, atOnce: isKeyOverrun(error.cause) }));
  }
}

export type WriteKind = "log" | "tables";

/** `commit` makes the write durable, and `completed` then receives its result. */
export type Write<Made> = {
  readonly commit: () => Promise<Made>;
  readonly completed: (made: Made) => void;
};

/** Runs at most one log write and one table write at a time. They use separate files. */
class InFlightWrites {
  readonly #inFlight = new Map<WriteKind, Promise<void>>();
  readonly #options: {
    readonly hasFailed: () => boolean;
    readonly onFailed: (error: unknown) => void;
  };

  /** `onFailed` receives the error of a commit. No write starts while `hasFailed` is true. */
  constructor(options: {
    readonly hasFailed: () => boolean;
    readonly onFailed: (error: unknown) => void;
  }) {
    this.#options = options;
  }

  /** Resolves when the writes in flight have settled. */
  async ended(): Promise<void> {
    await Promise.all(this.#inFlight.values());
  }

  /** Throws InvariantViolation if a write of this kind is in flight. */
  checkFree(kind: WriteKind): void {
    if (this.#inFlight.has(kind)) violated(`a write of the ${kind} is in flight`);
  }

  /** Starts the write, unless an earlier one has failed. */
  begin<Made>(kind: WriteKind, { commit, completed }: Write<Made>): void {
    this.checkFree(kind);
    // The page cache is in an unknown state after a failed write, so no write or retry may follow.
    if (this.#options.hasFailed()) return;
    const ended = commit().then(
      (made) => {
        this.#inFlight.delete(kind);
        // If the other kind has failed meanwhile, nothing more is acknowledged.
        if (!this.#options.hasFailed()) completed(made);
      },
      (error: unknown) => {
        this.#inFlight.delete(kind);
        this.#options.onFailed(error);
      },
    );
    this.#inFlight.set(kind, ended);
  }
}
