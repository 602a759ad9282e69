/**
 * An in-memory disk for unit tests. A write waits for its scheduler, then becomes durable and
 * visible atomically, as in LMDB. A crash returns the state that a restart would find.
 */
import { assert } from "../../src/core/base/assert.ts";
import {
  type TableReader,
  type TableWrite,
  tableNames,
} from "../../src/core/machine/state/tables.ts";
import {
  type Entry,
  entryBytes,
  type HardState,
  type LogIndex,
  type LogReader,
  type Membership,
  type SnapshotMeta,
  type Term,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../src/core/raft/types.ts";
import type { Disk, LogWrite } from "../../src/core/replica/ports.ts";
import { checkTableWrites } from "../../src/node/storage/lmdb-tables.ts";
import { checkLogWrite } from "../../src/node/storage/log/segmented-log.ts";
import { MemoryTables, writeAll } from "./memory-tables.ts";

/** The state that survives a crash. One storage at a time owns and mutates it. */
export type DurableImage = {
  hardState: HardState;
  readonly log: MemoryLog;
  readonly tables: MemoryTables;
  isDiverged?: boolean;
};

/** A new node's initial state. */
export function emptyImage(initialMembership: Membership): DurableImage {
  const base: SnapshotMeta = {
    lastIncludedIndex: toLogIndex(0),
    lastIncludedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    membership: initialMembership,
  };
  return {
    hardState: { currentTerm: toTerm(0), votedFor: null, lostLog: null },
    log: new MemoryLog(base),
    tables: new MemoryTables(),
  };
}

/** A snapshot in transit between nodes. */
export type MemorySnapshot = { readonly meta: SnapshotMeta; readonly tables: MemoryTables };

/** One incarnation's disk. Successive incarnations can share an `image`. */
export class MemoryStorage implements Disk {
  readonly #image: DurableImage;
  readonly #schedule: (complete: () => void) => void;
  /** The function that makes each in-flight write durable. */
  readonly #inFlight = new Map<"log" | "tables", () => void>();
  #received: MemorySnapshot | undefined;
  #crashed = false;

  /**
   * `schedule` receives each write's completion, and calls it to finish the write or never to
   * stall.
   */
  constructor(options: {
    readonly image: DurableImage;
    readonly schedule: (complete: () => void) => void;
  }) {
    this.#image = options.image;
    this.#schedule = options.schedule;
  }

  get log(): LogReader {
    return this.#image.log;
  }

  get logBytes(): number {
    return bytesOf(this.#image.log);
  }

  get hardState(): HardState {
    return this.#image.hardState;
  }

  get tables(): TableReader {
    return this.#image.tables;
  }

  get isDiverged(): boolean {
    return this.#image.isDiverged === true;
  }

  markDiverged(): void {
    this.#image.isDiverged = true;
  }

  writeLog(write: LogWrite, done: () => void): void {
    checkLogWrite(write, this.#image.log);
    const { hardState, entries, compactTo } = write;
    const execute = () => {
      if (hardState !== undefined) this.#image.hardState = hardState;
      this.#image.log.append(entries);
      if (compactTo !== undefined) this.#image.log.compact(compactTo);
    };
    this.#begin("log", { execute, done });
  }

  writeTables(writes: readonly TableWrite[], done: () => void): void {
    checkTableWrites(writes);
    this.#begin("tables", { execute: () => writeAll(this.#image.tables, writes), done });
  }

  /** A snapshot of the current tables, which `meta` must describe. */
  snapshot(meta: SnapshotMeta): MemorySnapshot {
    return { meta, tables: this.#image.tables.copy() };
  }

  /** Stages a complete snapshot, replacing any earlier one. It is not durable until installed. */
  receiveSnapshot(snapshot: MemorySnapshot): void {
    this.#received = snapshot;
  }

  discardSnapshot(): void {
    this.#received = undefined;
  }

  installSnapshot(batch: Pick<LogWrite, "hardState" | "entries">, done: () => void): void {
    const snapshot = this.#received;
    assert(snapshot !== undefined, "no complete snapshot to install");
    checkLogWrite({ ...batch, compactTo: undefined }, new MemoryLog(snapshot.meta));
    assert(!this.#inFlight.has("tables"), "a write of the tables is in flight");
    const execute = () => {
      if (batch.hardState !== undefined) this.#image.hardState = batch.hardState;
      this.#image.log.restart(snapshot.meta);
      this.#image.log.append(batch.entries);
      replaceRows(this.#image.tables, snapshot.tables);
      this.#image.isDiverged = false;
      this.#received = undefined;
    };
    this.#begin("log", { execute, done });
  }

  #begin(
    kind: "log" | "tables",
    { execute, done }: { readonly execute: () => void; readonly done: () => void },
  ): void {
    assert(!this.#crashed, "write after a crash");
    assert(!this.#inFlight.has(kind), `a write of the ${kind} is in flight`);
    this.#inFlight.set(kind, execute);
    this.#schedule(() => {
      if (this.#crashed) return;
      assert(this.#inFlight.get(kind) === execute, "a write was completed twice");
      this.#inFlight.delete(kind);
      execute();
      done();
    });
  }

  /**
   * Stops this storage, so no write calls back. In-flight writes are lost or kept, each atomically.
   * Restart from the returned image.
   */
  crash(options: { readonly writesUnderWay: "lost" | "kept" }): DurableImage {
    assert(!this.#crashed, "crashed twice");
    this.#crashed = true;
    if (options.writesUnderWay === "kept") for (const execute of this.#inFlight.values()) execute();
    return this.#image;
  }
}

/** Copies `from` into `tables` in place, because readers keep a reference to it. */
function replaceRows(tables: MemoryTables, from: MemoryTables): void {
  for (const table of tableNames) {
    for (const [key] of [...tables.range(table, {})]) tables.delete(table, key);
    for (const [key, record] of from.range(table, {}))
      writeAll(tables, [{ table, key, record } as TableWrite]);
  }
}

/** A log's size in bytes. */
export function bytesOf(log: LogReader): number {
  const from = toLogIndex(log.base.lastIncludedIndex + 1);
  if (log.lastIndex < from) return 0;
  const entries = log.entries({ from, to: log.lastIndex, bytesMax: Number.POSITIVE_INFINITY });
  return entries.reduce((bytes, entry) => bytes + entryBytes(entry), 0);
}

/** A log as a plain list. */
export class MemoryLog implements LogReader {
  #base: SnapshotMeta;
  #entries: Entry[] = [];

  constructor(base: SnapshotMeta) {
    this.#base = base;
  }

  get base(): SnapshotMeta {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return toLogIndex(this.#base.lastIncludedIndex + this.#entries.length);
  }

  term(index: LogIndex): Term | undefined {
    if (index === this.#base.lastIncludedIndex) return this.#base.lastIncludedTerm;
    return index < this.#base.lastIncludedIndex
      ? undefined
      : this.#entries[this.#slot(index)]?.term;
  }

  entries(range: {
    readonly from: LogIndex;
    readonly to: LogIndex;
    readonly bytesMax: number;
  }): readonly Entry[] {
    const { from, to, bytesMax } = range;
    assert(
      from > this.#base.lastIncludedIndex,
      `entry ${from} was cut at ${this.#base.lastIncludedIndex}`,
    );
    assert(from <= to, `entries from ${from} to ${to}`);
    assert(to <= this.lastIndex, `entry ${to} beyond last ${this.lastIndex}`);
    const found: Entry[] = [];
    let bytes = 0;
    for (const entry of this.#entries.slice(this.#slot(from), this.#slot(to) + 1)) {
      found.push(entry);
      bytes += entryBytes(entry);
      if (bytes >= bytesMax) break;
    }
    return found;
  }

  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    this.#entries.length = this.#slot(first.index);
    this.#entries.push(...entries);
  }

  /** Empties the log and sets its base. */
  restart(base: SnapshotMeta): void {
    this.#base = base;
    this.#entries = [];
  }

  compact(base: SnapshotMeta): void {
    this.#entries.splice(0, base.lastIncludedIndex - this.#base.lastIncludedIndex);
    this.#base = base;
  }

  #slot(index: LogIndex): number {
    return index - this.#base.lastIncludedIndex - 1;
  }
}
