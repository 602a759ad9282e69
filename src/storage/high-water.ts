/**
 * This file keeps, beside the states, how far the log has come at least (`HIGH-WATER`). A log that has lost its newest segment, or
 * is an older copy of itself, is a sound log, and nothing in it says that there was more.
 */
import { constants, existsSync, readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { type StateDirectory, syncDirectory, writePrivate } from "./directory.ts";
import { flush, writeThroughFlag } from "./durable-writes.ts";
import { CorruptRecord } from "./errors.ts";
import type { RecordPosition } from "./log/record-positions.ts";
import { beyondRepair, type Owner } from "./node-records.ts";
import { isOutOfSpace, NoRoom } from "./reserve.ts";

/** Where the next record of a log goes, and the number of its state. It only grows, in the order of state, segment and sector. */
type LogEnd = RecordPosition & { readonly state: number };

const fileName = "HIGH-WATER";
/** Every mark has this many bytes, less than a sector: it is overwritten in place, which needs no room and is not torn. */
const markBytes = 64;
const nowhere: LogEnd = { state: 0, segment: 0, sector: 0 };

/** The end of the log of `state`. */
export function endIn(state: StateDirectory, { segment, sector }: RecordPosition): LogEnd {
  return { state: state.number, segment, sector };
}

/** The mark of one directory, which must be owned. */
export class HighWater {
  readonly #owner: Owner;
  readonly #path: string;
  readonly #found: LogEnd | undefined;
  /** Where the last write of this run ended. */
  #written: LogEnd | undefined;

  /** Reads the mark. One that is missing, as in a folder of an earlier version, or damaged, says nothing. */
  constructor(owner: Owner) {
    this.#owner = owner;
    this.#path = join(owner.directory, fileName);
    this.#found = existsSync(this.#path) ? markIn(readFileSync(this.#path, "latin1")) : undefined;
  }

  /** Moves the mark to the end of the log that a run begins with, and makes the file where there is no sound one. Rejects with NoRoom. */
  async begin(end: LogEnd): Promise<void> {
    if (this.#found !== undefined) return this.#write(end);
    try {
      writePrivate(this.#path, textOf(end));
    } catch (error) {
      throw isOutOfSpace(error) ? new NoRoom(this.#path, { now: 0, needed: markBytes }, error) : error;
    }
    syncDirectory(this.#owner.directory);
  }

  /** Throws StorageError `beyondRepair` when a log that ends at `end` has lost writes that were synced. */
  check(end: LogEnd): void {
    const mark = this.#found ?? nowhere;
    if ((end.state - mark.state || end.segment - mark.segment || end.sector - mark.sector) >= 0) return;
    const why = `it ends at ${positionText(end)} but had reached ${positionText(mark)}: a file is missing, or was replaced by an older copy`;
    throw beyondRepair(this.#owner, new CorruptRecord("log", "end", why));
  }

  /** To be awaited between the sync of a write and its acknowledgement. Only the first write of a run, and of each segment, moves the mark. */
  async passed(end: LogEnd): Promise<void> {
    if (end.state !== this.#written?.state || end.segment !== this.#written.segment) await this.#write(end);
    this.#written = end;
  }

  /** Moves the mark to the very end of a log that this run wrote to. */
  async close(end: LogEnd): Promise<void> {
    if (this.#written !== undefined) await this.#write(end);
  }

  async #write(end: LogEnd): Promise<void> {
    // Not truncated. It is made where somebody has removed it meanwhile.
    const file = await open(this.#path, constants.O_WRONLY | constants.O_CREAT | writeThroughFlag(), 0o600);
    try {
      await file.writeFile(textOf(end));
      await flush(file.fd);
    } finally {
      await file.close();
    }
  }
}

function positionText({ state, segment, sector }: LogEnd): string {
  return `state ${state}, segment ${segment}, sector ${sector}`;
}

function textOf({ state, segment, sector }: LogEnd): string {
  const numbers = `${state} ${segment} ${sector}`;
  return `${`${numbers} ${crc32(numbers)}`.padEnd(markBytes - 1)}\n`;
}

function markIn(text: string): LogEnd | undefined {
  const [state = 0, segment = 0, sector = 0] = text.split(" ", 3).map(Number);
  const mark = { state, segment, sector };
  return textOf(mark) === text ? mark : undefined;
}
