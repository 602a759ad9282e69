/**
 * This file is the disk of one node: what is durable, and the writes that are under way: one of the log, and one of the tables. Each is
 * atomic, takes its time, may stall, may fail (then the node must die), and at a crash is there or not, whatever became of the other. An entry can rot; reading it then
 * throws, as the production store does. The image outlives every process that used it.
 */
import { assert } from "../../../src/base/assert.ts";
import type { TableReader, TableWrite } from "../../../src/machine/state/tables.ts";
import { type Entry, type HardState, type LogReader, type SnapshotMeta, toLogIndex, toTerm } from "../../../src/raft/types.ts";
import type { Disk, LogWrite } from "../../../src/replica/ports.ts";
import { bytesOf } from "../../contracts/memory-storage.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { ImageLog } from "./image-log.ts";
import type { RandomStream } from "./random.ts";
import type { Scheduler, Timer } from "./scheduler.ts";
import { StateHash } from "./state-hash.ts";

/** Rates are per write; durations in ms. */
export type DiskRates = {
  readonly latencyMsMin: number;
  readonly latencyMsMean: number;
  readonly slow: number;
  readonly slowMsMax: number;
  /** The write fails, and with it the process. It may be on disk all the same. */
  readonly failure: number;
};

/** A disk without faults. */
export const calmDisk: DiskRates = { latencyMsMin: 0.3, latencyMsMean: 0.7, slow: 0, slowMsMax: 1, failure: 0 };

/** What a disk uses of its run, and whom it calls. */
export type DiskWorld = {
  readonly scheduler: Scheduler;
  readonly random: RandomStream;
  /** Called right before a write of the log becomes durable, while the image still is what it was. */
  readonly beforeLogWrite: (write: LogWrite) => void;
  /** Called right after, before the writer is told. */
  readonly afterLogWrite: (write: LogWrite) => void;
  /** Called right after a transaction of the tables became durable, before the writer is told. */
  readonly afterTablesWrite: (writes: readonly TableWrite[]) => void;
  /** Called right after a snapshot, and the entries after it, took the place of everything. */
  readonly afterInstall: (snapshot: SnapshotMeta, batch: InstallBatch) => void;
  /** A write failed: the process that asked for it must end now. */
  readonly failed: (why: string) => void;
};

/** A whole state, as it travels between nodes. */
export type StateImage = { readonly meta: SnapshotMeta; readonly tables: MemoryTables; readonly hash: StateHash };

/** Everything that is on a disk, as a backup holds it. */
export type DiskImage = {
  readonly base: SnapshotMeta;
  readonly entries: readonly Entry[];
  readonly tables: MemoryTables;
  readonly hash: StateHash;
  readonly hardState: HardState;
};

/** The batch of `Disk.installSnapshot`. */
export type InstallBatch = Parameters<Disk["installSnapshot"]>[0];

/** What a new node starts from. */
export type DiskStart = { readonly base: SnapshotMeta };

type Slot = "log" | "tables";
type Underway = { readonly carryOut: () => void; readonly timer: Timer | null; readonly end: () => void };

const slots: readonly Slot[] = ["log", "tables"];

/** The disk of one machine, over all its runs. */
export class DiskModel implements Disk {
  readonly log: LogReader;
  readonly bare: LogReader;
  readonly counts = { installs: 0, writes: 0, slow: 0, failed: 0, keptAtCrash: 0, lostAtCrash: 0 };
  readonly #world: DiskWorld;
  readonly #image: ImageLog;
  readonly #start: SnapshotMeta;
  #tables = new MemoryTables();
  #hash = new StateHash();
  #received: StateImage | null = null;
  #isInstalling = false;
  #rates: DiskRates;
  #hardState: HardState = { currentTerm: toTerm(0), votedFor: null, lostLog: null };
  readonly #underway: Record<Slot, Underway | null> = { log: null, tables: null };
  #stalledUntilMs = 0;
  /** What `work` has under way: how each ends, and when. */
  readonly #working = new Map<() => void, Timer>();
  /** The tables before their last transaction, while they are kept. */
  #before: Pick<StateImage, "tables" | "hash"> | null = null;
  #keepsBefore = false;
  #willTakeBack = false;

  constructor(world: DiskWorld, options: { readonly start: DiskStart; readonly rates: DiskRates }) {
    this.#world = world;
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

  /** One object for good: what it reads changes when a snapshot takes the place of everything. */
  readonly tables: TableReader = {
    get: (table, key) => this.#tables.get(table, key),
    range: (table, range) => this.#tables.range(table, range),
  };

  /** Equal for equal tables. */
  get stateHash(): number {
    return this.#hash.value();
  }

  get isWriting(): boolean {
    return this.#underway.log !== null || this.#underway.tables !== null;
  }

  setRates(rates: DiskRates): void {
    this.#rates = rates;
  }

  /** Rows that are there before the first process starts, such as the membership of a new cluster. */
  seed(write: LogWrite & { readonly tableWrites?: readonly TableWrite[] }): void {
    this.#writeLog(write);
    if (write.tableWrites !== undefined) this.#writeTables(write.tableWrites);
  }

  /** No write ends before `durationMs` from now. */
  stall(durationMs: number): void {
    this.#stalledUntilMs = this.#world.scheduler.nowMs + durationMs;
  }

  /** Calls `done` after the time of a write that is none of the log's: one beside it, into another state. */
  work(done: () => void): void {
    const { scheduler, random } = this.#world;
    const { latencyMsMin, latencyMsMean } = this.#rates;
    const latencyMs = latencyMsMin + random.exponential(latencyMsMean);
    const end = (): void => {
      this.#working.delete(end);
      done();
    };
    this.#working.set(end, scheduler.after(Math.max(latencyMs, this.#stalledUntilMs - scheduler.nowMs), end));
  }

  /** Whether there is no room for more beside the state that there is: more often than a write fails. */
  isFull(): boolean {
    return this.#world.random.chance(20 * this.#rates.failure);
  }

  /** Ends a stall now, also for the writes that it holds. */
  endStall(): void {
    const { scheduler } = this.#world;
    this.#stalledUntilMs = scheduler.nowMs;
    for (const [end, timer] of this.#working) {
      scheduler.cancel(timer);
      this.#working.set(end, scheduler.after(1, end));
    }
    for (const slot of slots) {
      const underway = this.#underway[slot];
      if (underway === null || underway.timer === null) continue;
      scheduler.cancel(underway.timer);
      this.#underway[slot] = { ...underway, timer: scheduler.after(1, underway.end) };
    }
  }

  /** The entry at `index`, if held, can no longer be read. */
  rot(index: number): void {
    this.#image.rotten.add(index);
  }

  /**
   * What the production store does when it finds damage: an empty state takes the place of this one, as a new node has it;
   * the vote is kept, and how far the lost log reached, and in which term.
   */
  quarantine(): void {
    const { lostLog, currentTerm: term } = this.#hardState;
    const lastIndex = toLogIndex(Math.max(this.#image.lastIndex, lostLog?.lastIndex ?? 0));
    this.#image.replaceAll(this.#start);
    this.#tables = new MemoryTables();
    this.#hash = new StateHash();
    this.#hardState = { ...this.#hardState, lostLog: { lastIndex, term } };
  }

  /** Whether what is here is not what was written, noticed or not. */
  get isRotten(): boolean {
    return this.#image.rotten.size > 0;
  }

  /** From now until the next start, what a transaction of the tables replaces is kept. */
  keepBefore(): void {
    this.#keepsBefore = true;
  }

  /**
   * The process is gone; its next start does not see the last transaction of the tables. False when there is none that could be taken
   * back.
   */
  takeBackLast(): boolean {
    this.#willTakeBack = this.#before !== null;
    return this.#willTakeBack;
  }

  /** A start, before anything is read: takes back what it may, and says whether it did. */
  open(): boolean {
    const before = this.#willTakeBack ? this.#before : null;
    this.#keepsBefore = false;
    this.#willTakeBack = false;
    this.#before = null;
    if (before === null) return false;
    this.#tables = before.tables;
    this.#hash = before.hash;
    return true;
  }

  writeLog(write: LogWrite, done: () => void): void {
    this.#begin("log", () => this.#writeLog(write), done);
  }

  writeTables(writes: readonly TableWrite[], done: () => void): void {
    this.#begin("tables", () => this.#writeTables(writes), done);
  }

  installSnapshot(batch: InstallBatch, done: () => void): void {
    const image = this.#received;
    assert(image !== null, "no snapshot was received");
    assert(this.#underway.tables === null, "a snapshot is installed while the tables are written");
    this.#isInstalling = true;
    this.#begin("log", () => this.#install(image, batch), done);
  }

  /** The state on disk, to be sent to another node. */
  image(meta: SnapshotMeta): StateImage {
    return { meta, tables: this.#tables.copy(), hash: this.#hash.copy() };
  }

  /** A copy of everything; what is being written is not in it. */
  wholeImage(): DiskImage {
    const { base, entriesHeld } = this.#image;
    const entries = entriesHeld.slice();
    return { base, entries, tables: this.#tables.copy(), hash: this.#hash.copy(), hardState: this.#hardState };
  }

  /** Puts a copy in the place of everything. Nobody may use the disk meanwhile. */
  load(image: DiskImage): void {
    this.#image.replaceAll(image.base);
    if (image.entries.length > 0) this.#image.replaceFrom(image.entries);
    this.#tables = image.tables.copy();
    this.#hash = image.hash.copy();
    this.#hardState = image.hardState;
  }

  /** What waits to be installed, or is being installed. */
  get received(): StateImage | null {
    return this.#received;
  }

  /** A whole state has arrived and waits to be installed; null when it is not wanted. Nobody may use it elsewhere from here on. */
  receive(image: StateImage | null): void {
    assert(!this.#isInstalling, "a state is taken away while it is installed");
    this.#received = image;
  }

  /** The process is gone. Each write under way is on disk or it is not; a snapshot that was not installed is lost. */
  crash(): void {
    for (const slot of slots) {
      const underway = this.#underway[slot];
      this.#underway[slot] = null;
      if (underway === null) continue;
      if (underway.timer !== null) this.#world.scheduler.cancel(underway.timer);
      if (this.#world.random.chance(0.5)) {
        this.counts.keptAtCrash++;
        underway.carryOut();
      } else this.counts.lostAtCrash++;
    }
    this.#isInstalling = false;
    this.#received = null;
  }

  #begin(slot: Slot, carryOut: () => void, done: () => void): void {
    assert(this.#underway[slot] === null, `one write of the ${slot} at a time`);
    assert(!this.#isInstalling || slot === "log", "the tables are written while a snapshot is installed");
    const { scheduler, random } = this.#world;
    const rates = this.#rates;
    this.counts.writes++;
    let latencyMs = rates.latencyMsMin + random.exponential(rates.latencyMsMean);
    if (random.chance(rates.slow)) {
      latencyMs += random.magnitude(1, rates.slowMsMax);
      this.counts.slow++;
    }
    const fails = random.chance(rates.failure);
    const endsAtMs = Math.max(scheduler.nowMs + latencyMs, this.#stalledUntilMs);
    const end = (): void => this.#end(slot, carryOut, fails ? null : done);
    this.#underway[slot] = { carryOut, timer: scheduler.after(endsAtMs - scheduler.nowMs, end), end };
  }

  #end(slot: Slot, carryOut: () => void, done: (() => void) | null): void {
    // A stall that began meanwhile holds this write, too.
    const { scheduler } = this.#world;
    if (this.#stalledUntilMs > scheduler.nowMs) {
      const end = (): void => this.#end(slot, carryOut, done);
      this.#underway[slot] = { carryOut, timer: scheduler.after(this.#stalledUntilMs - scheduler.nowMs, end), end };
      return;
    }
    if (done === null) {
      this.counts.failed++;
      this.#underway[slot] = { carryOut, timer: null, end: () => undefined };
      this.#world.failed("write failed: EIO");
      return;
    }
    this.#underway[slot] = null;
    carryOut();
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
    this.#world.afterInstall(image.meta, batch);
  }

  #writeLog(write: LogWrite): void {
    this.#world.beforeLogWrite(write);
    if (write.hardState !== undefined) this.#hardState = write.hardState;
    if (write.entries.length > 0) this.#image.replaceFrom(write.entries);
    if (write.compactTo !== undefined) this.#image.cutTo(write.compactTo);
    this.#world.afterLogWrite(write);
  }

  #writeTables(writes: readonly TableWrite[]): void {
    if (this.#keepsBefore) this.#before = { tables: this.#tables.copy(), hash: this.#hash.copy() };
    for (const write of writes) {
      if (write.record === undefined) this.#tables.delete(write.table, write.key);
      else this.#tables.put(write.table, write.key, write.record);
      this.#hash.update(write);
    }
    this.#world.afterTablesWrite(writes);
  }
}
