import { assert } from "../../../src/core/base/assert.ts";
import type { TableReader, TableWrite } from "../../../src/core/machine/state/tables.ts";
import {
  type Entry,
  entryBytes,
  type HardState,
  type LogReader,
  type SnapshotMeta,
  toLogIndex,
  toTerm,
} from "../../../src/core/raft/types.ts";
import type { Disk, LogWrite } from "../../../src/core/replica/ports.ts";
import { checkTableWrites } from "../../../src/node/storage/lmdb-tables.ts";
import { checkLogWrite } from "../../../src/node/storage/log/segmented-log.ts";
import { bytesOf } from "../../contracts/memory-storage.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { ImageLog } from "./image-log.ts";
import type { RandomStream } from "./random.ts";
import type { Scheduler, Timer } from "./scheduler.ts";
import { Slowdown } from "./slowdown.ts";
import { StateHash } from "./state-hash.ts";

/** Rates are probabilities per write. */
export type DiskRates = {
  readonly latencyMsMin: number;
  readonly latencyMsMean: number;
  readonly slow: number;
  readonly slowMsMax: number;
  /** The write fails and the process crashes. The data may still have reached the disk. */
  readonly failure: number;
};

export const calmDisk: DiskRates = {
  latencyMsMin: 0.3,
  latencyMsMean: 0.7,
  slow: 0,
  slowMsMax: 1,
  failure: 0,
};

export type DiskWorld = {
  readonly scheduler: Scheduler;
  readonly random: RandomStream;
  /** Called just before a log write becomes durable, while the log is still unchanged. */
  readonly beforeLogWrite: (write: LogWrite) => void;
  /** Called just after a log write becomes durable, before the writer's callback. */
  readonly afterLogWrite: (write: LogWrite) => void;
  /** Called just after a table transaction becomes durable, before the writer's callback. */
  readonly afterTablesWrite: (writes: readonly TableWrite[]) => void;
  /**
   * Called just after a snapshot and the entries that follow it have replaced the disk's contents.
   */
  readonly afterInstall: (snapshot: SnapshotMeta, batch: InstallBatch) => void;
  /** Called when the process marks its state as diverged. */
  readonly afterMark?: () => void;
  /** Called after a snapshot has replaced a state, with whether that state was marked. */
  readonly afterReplace?: (wasMarked: boolean) => void;
  /** A write failed. The process that issued it must crash now. */
  readonly failed: (why: string) => void;
};

/** A state machine snapshot, as it is sent between nodes. */
export type StateImage = {
  readonly meta: SnapshotMeta;
  readonly tables: MemoryTables;
  readonly hash: StateHash;
};

/** The complete contents of a disk, as a backup holds them. */
export type DiskImage = {
  readonly base: SnapshotMeta;
  readonly entries: readonly Entry[];
  readonly tables: MemoryTables;
  readonly hash: StateHash;
  readonly hardState: HardState;
};

/** The batch argument of `Disk.installSnapshot`. */
export type InstallBatch = Parameters<Disk["installSnapshot"]>[0];

export type DiskStart = { readonly base: SnapshotMeta };

type Slot = "log" | "tables";
type WriteInFlight = {
  readonly execute: () => void;
  readonly timer: Timer | null;
  readonly end: () => void;
};

const slots: readonly Slot[] = ["log", "tables"];

/**
 * A machine's disk, which outlives its processes. At most one log write and one table write are in
 * flight. Each is atomic, has a latency, and may stall or fail. A crash keeps or loses each of the
 * two independently. Reading a corrupted entry throws, as in the production store.
 */
export class DiskModel implements Disk {
  readonly log: LogReader;
  readonly bare: LogReader;
  readonly counts = { installs: 0, writes: 0, slow: 0, failed: 0, keptAtCrash: 0, lostAtCrash: 0 };
  /** Delays every write. Only log entries count toward its bandwidth. */
  readonly slowdown: Slowdown;
  readonly #world: DiskWorld;
  readonly #image: ImageLog;
  readonly #start: SnapshotMeta;
  #tables = new MemoryTables();
  #hash = new StateHash();
  #received: StateImage | null = null;
  #isInstalling = false;
  #isDiverged = false;
  #rates: DiskRates;
  #hardState: HardState = { currentTerm: toTerm(0), votedFor: null, lostLog: null };
  readonly #inFlight: Record<Slot, WriteInFlight | null> = { log: null, tables: null };
  #stalledUntilMs = 0;
  /** Pending `work` calls: the completion callback and timer of each. */
  readonly #working = new Map<() => void, Timer>();
  /** The tables before their last transaction. Kept only after `keepBefore`. */
  #before: Pick<StateImage, "tables" | "hash"> | null = null;
  #keepsBefore = false;
  /** The rows as they were before a transaction that the process has not seen complete. */
  #hidden: readonly TableWrite[] = [];
  #willRollBack = false;

  constructor(world: DiskWorld, options: { readonly start: DiskStart; readonly rates: DiskRates }) {
    this.#world = world;
    this.slowdown = new Slowdown(world.scheduler);
    this.#start = options.start.base;
    this.#image = new ImageLog(this.#start);
    this.log = this.#image;
    this.bare = this.#image.bare;
    this.#rates = options.rates;
  }

  get logBytes(): number {
    return bytesOf(this.bare);
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** A stable reader that follows the tables when a snapshot replaces them. */
  readonly tables: TableReader = {
    get: (table, key) => this.#tables.get(table, key),
    range: (table, range) => this.#tables.range(table, range),
  };

  /** Equal tables have equal hashes. */
  get stateHash(): number {
    return this.#hash.value();
  }

  get isWriting(): boolean {
    return this.#inFlight.log !== null || this.#inFlight.tables !== null;
  }

  get isDiverged(): boolean {
    return this.#isDiverged;
  }

  markDiverged(): void {
    this.#isDiverged = true;
    this.#world.afterMark?.();
  }

  setRates(rates: DiskRates): void {
    this.#rates = rates;
  }

  /** Writes data before the first process starts, such as a new cluster's membership. */
  seed(write: LogWrite & { readonly tableWrites?: readonly TableWrite[] }): void {
    this.#writeLog(write);
    if (write.tableWrites !== undefined) this.#writeTables(write.tableWrites);
  }

  /** Delays the completion of all writes until `durationMs` from now. */
  stall(durationMs: number): void {
    this.#stalledUntilMs = this.#world.scheduler.nowMs + durationMs;
  }

  /**
   * Calls `done` after the latency of one write outside the log, such as a received snapshot chunk.
   */
  work(done: () => void): void {
    const { scheduler, random } = this.#world;
    const { latencyMsMin, latencyMsMean } = this.#rates;
    const latencyMs = latencyMsMin + random.exponential(latencyMsMean);
    const end = (): void => {
      this.#working.delete(end);
      done();
    };
    this.#working.set(
      end,
      scheduler.after(Math.max(latencyMs, this.#stalledUntilMs - scheduler.nowMs), end),
    );
  }

  /**
   * Draws whether the disk lacks the space for a received snapshot. This is more likely than a
   * failed write.
   */
  isFull(): boolean {
    return this.#world.random.chance(20 * this.#rates.failure);
  }

  /** Ends a stall or a slowdown now, also for the writes that it has delayed. */
  endStall(): void {
    const { scheduler } = this.#world;
    this.#stalledUntilMs = scheduler.nowMs;
    this.slowdown.end();
    for (const [end, timer] of this.#working) {
      scheduler.cancel(timer);
      this.#working.set(end, scheduler.after(1, end));
    }
    for (const slot of slots) {
      const inFlight = this.#inFlight[slot];
      if (inFlight === null || inFlight.timer === null) continue;
      scheduler.cancel(inFlight.timer);
      this.#inFlight[slot] = { ...inFlight, timer: scheduler.after(1, inFlight.end) };
    }
  }

  /** Corrupts the entry at `index`, if the log has it. */
  corrupt(index: number): void {
    this.#image.corrupted.add(index);
  }

  /**
   * Does what the production store does when it detects corruption: resets to a new node's empty
   * state, but keeps the vote and records the lost log's last index and term.
   */
  quarantine(): void {
    const { lostLog, currentTerm: term } = this.#hardState;
    const lastIndex = toLogIndex(Math.max(this.#image.lastIndex, lostLog?.lastIndex ?? 0));
    this.#image.replaceAll(this.#start);
    this.#isDiverged = false;
    this.#tables = new MemoryTables();
    this.#hash = new StateHash();
    this.#hardState = { ...this.#hardState, lostLog: { lastIndex, term } };
  }

  /** Whether the log has a corrupted entry, detected or not. */
  get isCorrupted(): boolean {
    return this.#image.corrupted.size > 0;
  }

  /** Until the next start, keeps the tables as they were before each transaction. */
  keepBefore(): void {
    this.#keepsBefore = true;
  }

  /**
   * After a crash, makes the next start lose the last table transaction. Returns false if no
   * earlier version was kept.
   */
  rollBackLast(): boolean {
    this.#willRollBack = this.#before !== null;
    return this.#willRollBack;
  }

  /**
   * Called at startup, before any read. Applies a pending rollback and returns whether there was
   * one.
   */
  open(): boolean {
    const before = this.#willRollBack ? this.#before : null;
    this.#keepsBefore = false;
    this.#willRollBack = false;
    this.#before = null;
    if (before === null) return false;
    this.#tables = before.tables;
    this.#hash = before.hash;
    return true;
  }

  writeLog(write: LogWrite, done: () => void): void {
    checkLogWrite(write, this.bare);
    this.#begin("log", () => this.#writeLog(write), done, write.entries);
  }

  writeTables(writes: readonly TableWrite[], done: () => void): void {
    checkTableWrites(writes);
    this.#begin("tables", () => this.#writeTables(writes), done);
  }

  installSnapshot(batch: InstallBatch, done: () => void): void {
    const image = this.#received;
    assert(image !== null, "no complete snapshot to install");
    checkLogWrite({ ...batch, compactTo: undefined }, new ImageLog(image.meta));
    assert(this.#inFlight.tables === null, "a snapshot is installed while the tables are written");
    this.#isInstalling = true;
    this.#begin("log", () => this.#install(image, batch), done);
  }

  /** Copies the durable state, to be sent to another node. */
  image(meta: SnapshotMeta): StateImage {
    return { meta, tables: this.#tables.copy(), hash: this.#hash.copy() };
  }

  /** Copies the state that the process knows to be durable. */
  knownImage(meta: SnapshotMeta): StateImage {
    const image = this.image(meta);
    writeRows(image, this.#hidden);
    return image;
  }

  /**
   * Keeps `writes` out of `knownImage` until the returned function is called, or the process
   * crashes. A blocked process learns late that a checkpoint is durable, and production reads the
   * earlier state until then.
   */
  hide(writes: readonly TableWrite[]): () => void {
    this.#hidden = writes.map(
      ({ table, key }) => ({ table, key, record: this.#tables.get(table, key) }) as TableWrite,
    );
    return () => {
      this.#hidden = [];
    };
  }

  /** Copies the whole disk, without the writes in flight. */
  wholeImage(): DiskImage {
    const { base, entriesHeld } = this.#image;
    const entries = entriesHeld.slice();
    return {
      base,
      entries,
      tables: this.#tables.copy(),
      hash: this.#hash.copy(),
      hardState: this.#hardState,
    };
  }

  /** Replaces the disk's contents with a copy. No process may be using the disk. */
  load(image: DiskImage): void {
    this.#image.replaceAll(image.base);
    if (image.entries.length > 0) this.#image.replaceFrom(image.entries);
    this.#tables = image.tables.copy();
    this.#hash = image.hash.copy();
    this.#hardState = image.hardState;
  }

  /** The snapshot that is waiting to be installed, or is being installed. */
  get received(): StateImage | null {
    return this.#received;
  }

  /** Takes ownership of a received snapshot until it is installed. Null discards it. */
  receive(image: StateImage | null): void {
    assert(!this.#isInstalling, "a state is taken away while it is installed");
    this.#received = image;
  }

  /**
   * Keeps or loses each write in flight at random, and discards a snapshot that is not installed
   * yet.
   */
  crash(): void {
    this.#hidden = [];
    for (const slot of slots) {
      const inFlight = this.#inFlight[slot];
      this.#inFlight[slot] = null;
      if (inFlight === null) continue;
      if (inFlight.timer !== null) this.#world.scheduler.cancel(inFlight.timer);
      if (this.#world.random.chance(0.5)) {
        this.counts.keptAtCrash++;
        inFlight.execute();
      } else this.counts.lostAtCrash++;
    }
    this.#isInstalling = false;
    this.#received = null;
  }

  #begin(slot: Slot, execute: () => void, done: () => void, entries: readonly Entry[] = []): void {
    assert(this.#inFlight[slot] === null, `a write of the ${slot} is in flight`);
    assert(
      !this.#isInstalling || slot === "log",
      "the tables are written while a snapshot is installed",
    );
    const { scheduler, random } = this.#world;
    const rates = this.#rates;
    this.counts.writes++;
    let latencyMs = rates.latencyMsMin + random.exponential(rates.latencyMsMean);
    if (random.chance(rates.slow)) {
      latencyMs += random.magnitude(1, rates.slowMsMax);
      this.counts.slow++;
    }
    latencyMs += this.slowdown.addedMs(() =>
      entries.reduce((sum, entry) => sum + entryBytes(entry), 0),
    );
    const fails = random.chance(rates.failure);
    const endsAtMs = Math.max(scheduler.nowMs + latencyMs, this.#stalledUntilMs);
    const end = (): void => this.#end(slot, execute, fails ? null : done);
    this.#inFlight[slot] = {
      execute,
      timer: scheduler.after(endsAtMs - scheduler.nowMs, end),
      end,
    };
  }

  #end(slot: Slot, execute: () => void, done: (() => void) | null): void {
    // A stall that began after the write was issued delays it too.
    const { scheduler } = this.#world;
    if (this.#stalledUntilMs > scheduler.nowMs) {
      const end = (): void => this.#end(slot, execute, done);
      this.#inFlight[slot] = {
        execute,
        timer: scheduler.after(this.#stalledUntilMs - scheduler.nowMs, end),
        end,
      };
      return;
    }
    if (done === null) {
      this.counts.failed++;
      this.#inFlight[slot] = { execute, timer: null, end: () => undefined };
      this.#world.failed("write failed: EIO");
      return;
    }
    this.#inFlight[slot] = null;
    execute();
    done();
  }

  #install(image: StateImage, batch: InstallBatch): void {
    this.counts.installs++;
    this.#isInstalling = false;
    this.#received = null;
    this.#image.replaceAll(image.meta);
    this.#tables = image.tables;
    this.#hash = image.hash;
    if (batch.hardState !== undefined) this.#hardState = batch.hardState;
    if (batch.entries.length > 0) this.#image.replaceFrom(batch.entries);
    this.#before = null;
    this.#world.afterReplace?.(this.#isDiverged);
    this.#isDiverged = false;
    this.#world.afterInstall(image.meta, batch);
  }

  #writeLog(write: LogWrite): void {
    this.#world.beforeLogWrite(write);
    if (write.hardState !== undefined) this.#hardState = write.hardState;
    if (write.entries.length > 0) this.#image.replaceFrom(write.entries);
    if (write.compactTo !== undefined) this.#image.compactTo(write.compactTo);
    this.#world.afterLogWrite(write);
  }

  #writeTables(writes: readonly TableWrite[]): void {
    if (this.#keepsBefore) this.#before = { tables: this.#tables.copy(), hash: this.#hash.copy() };
    writeRows({ tables: this.#tables, hash: this.#hash }, writes);
    this.#world.afterTablesWrite(writes);
  }
}

function writeRows(
  { tables, hash }: Omit<StateImage, "meta">,
  writes: readonly TableWrite[],
): void {
  for (const write of writes) {
    if (write.record === undefined) tables.delete(write.table, write.key);
    else tables.put(write.table, write.key, write.record);
    hash.update(write);
  }
}
