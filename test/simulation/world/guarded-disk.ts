/**
 * This file is a disk as one process sees it: the same disk, but the end of a write reaches that process only.
 */
import type { Disk } from "../../../src/replica/ports.ts";

/** Begins a write and passes its end on to those who may still hear it. */
type Guard = (begin: (done: () => void) => void, done: () => void) => void;

/** The disk of a machine, for one of its processes. */
export class GuardedDisk implements Disk {
  readonly #disk: Disk;
  readonly #guard: Guard;

  constructor(disk: Disk, guard: Guard) {
    this.#disk = disk;
    this.#guard = guard;
  }

  get log() {
    return this.#disk.log;
  }
  get logBytes() {
    return this.#disk.logBytes;
  }
  get hardState() {
    return this.#disk.hardState;
  }
  get tables() {
    return this.#disk.tables;
  }

  readonly writeLog: Disk["writeLog"] = (write, done) => this.#guard((end) => this.#disk.writeLog(write, end), done);
  readonly writeTables: Disk["writeTables"] = (writes, done) => this.#guard((end) => this.#disk.writeTables(writes, end), done);
  readonly installSnapshot: Disk["installSnapshot"] = (batch, done) =>
    this.#guard((end) => this.#disk.installSnapshot(batch, end), done);
}
