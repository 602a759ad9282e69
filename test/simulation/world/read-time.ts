import { ReadMeter } from "../../../src/core/machine/state/read-meter.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";

/** About what it takes to find and decode a row in LMDB, and to copy a byte. */
const msPerRow = 0.01;
const msPerByte = 1e-6;
/** Less work than this is carried over, because a block for each event would double the events. */
const blockMsMin = 5;

/**
 * The virtual time that a process spends reading its checkpointed tables. `tables` lies beneath the
 * staged changes, so a row that a seek skips as deleted costs as much as one that it returns.
 */
export class ReadTime {
  readonly tables: ReadMeter;
  #busyUntilMs = 0;

  constructor(checkpointed: TableReader) {
    this.tables = new ReadMeter(checkpointed);
  }

  /** Charges the reads since the last call. Returns how long the main thread must block, or 0. */
  charge(nowMs: number): number {
    const { tables } = this;
    this.#busyUntilMs =
      Math.max(this.#busyUntilMs, nowMs) + tables.rows * msPerRow + tables.bytes * msPerByte;
    tables.rows = 0;
    tables.bytes = 0;
    const busyMs = this.#busyUntilMs - nowMs;
    return busyMs < blockMsMin ? 0 : busyMs;
  }
}
