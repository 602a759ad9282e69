import type { Disk } from "../../../src/core/replica/ports.ts";
import type { DiskModel } from "./disk-model.ts";

/** Starts a write, and calls `done` only if the process that issued it is still alive. */
type Guard = (begin: (done: () => void) => void, done: () => void) => void;

/** One process's view of the machine's disk. Write completions reach that process only. */
export class GuardedDisk implements Disk {
  readonly tables: Disk["tables"];
  readonly #disk: DiskModel;
  readonly #guard: Guard;

  constructor(disk: DiskModel, guard: Guard, tables = disk.tables) {
    this.tables = tables;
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
  get isDiverged() {
    return this.#disk.isDiverged === true;
  }

  readonly markDiverged = (): void => this.#disk.markDiverged?.();
  readonly writeLog: Disk["writeLog"] = (write, done) =>
    this.#guard((end) => this.#disk.writeLog(write, end), done);
  readonly writeTables: Disk["writeTables"] = (writes, done) => {
    const reveal = this.#disk.hide(writes);
    this.#guard(
      (end) => this.#disk.writeTables(writes, end),
      () => {
        reveal();
        done();
      },
    );
  };
  readonly installSnapshot: Disk["installSnapshot"] = (batch, done) =>
    this.#guard((end) => this.#disk.installSnapshot(batch, end), done);
}
