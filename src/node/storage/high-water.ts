/**
 * The HIGH-WATER file, outside the states, is a lower bound on the end of the log. Without it, a
 * log that has lost its newest segment, or was replaced by an older copy, would look valid.
 */
import { constants, existsSync, readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { writeNew } from "../system/write-file.ts";
import type { StateDirectory } from "./directory.ts";
import { withPath } from "./disk-errors.ts";
import { flush, syncDirectory, writeThroughFlag } from "./durable-writes.ts";
import { CorruptRecord, DiskFull, isOutOfSpace } from "./errors.ts";
import type { RecordPosition } from "./log/record-positions.ts";
import { beyondRepair, type Owner } from "./node-records.ts";

/** The position of the next log record. It only increases, ordered by state, segment and sector. */
type LogEnd = RecordPosition & { readonly state: number };

const fileName = "HIGH-WATER";
/**
 * The mark has a fixed size below one sector, so overwriting it in place needs no free space and
 * cannot be torn.
 */
const markBytes = 64;
const nowhere: LogEnd = { state: 0, segment: 0, sector: 0 };

export function endIn(state: StateDirectory, { segment, sector }: RecordPosition): LogEnd {
  return { state: state.number, segment, sector };
}

/** The mark of one data directory, which the caller must own. */
export class HighWater {
  readonly #owner: Owner;
  readonly #path: string;
  readonly #found: LogEnd | undefined;
  /** Where this process's last write ended. */
  #written: LogEnd | undefined;

  /**
   * Reads the mark. A missing mark, as in a directory of an earlier version, or a damaged one
   * imposes no bound.
   */
  constructor(owner: Owner) {
    this.#owner = owner;
    this.#path = join(owner.directory, fileName);
    try {
      this.#found = existsSync(this.#path) ? markIn(readFileSync(this.#path, "latin1")) : undefined;
    } catch (error) {
      throw withPath(error, this.#path);
    }
  }

  /**
   * Moves the mark to the end of the log at startup, creating the file if there is no valid one.
   * Rejects with DiskFull.
   */
  async begin(end: LogEnd): Promise<void> {
    if (this.#found !== undefined) return this.#write(end);
    try {
      writeNew(this.#path, textOf(end));
    } catch (error) {
      throw isOutOfSpace(error)
        ? new DiskFull(this.#path, { now: 0, needed: markBytes }, error)
        : error;
    }
    syncDirectory(this.#owner.directory);
  }

  /**
   * Throws StorageError `beyondRepair` when a log that ends at `end` has lost writes that were
   * synced.
   */
  check(end: LogEnd): void {
    const mark = this.#found ?? nowhere;
    if ((end.state - mark.state || end.segment - mark.segment || end.sector - mark.sector) >= 0)
      return;
    const why = `it ends at ${positionText(end)} but had reached ${positionText(mark)}: a file is missing, or was replaced by an older copy`;
    throw beyondRepair(this.#owner, new CorruptRecord("log", "end", why));
  }

  /**
   * Await it between syncing a write and acknowledging it. Only the first write after startup and
   * the first of each segment move the mark.
   */
  async passed(end: LogEnd): Promise<void> {
    if (end.state !== this.#written?.state || end.segment !== this.#written.segment)
      await this.#write(end);
    this.#written = end;
  }

  /** Moves the mark to the exact end of the log, if this process has written to it. */
  async close(end: LogEnd): Promise<void> {
    if (this.#written !== undefined) await this.#write(end);
  }

  async #write(end: LogEnd): Promise<void> {
    // The file is not truncated. It is recreated if it has been removed.
    const file = await open(
      this.#path,
      constants.O_WRONLY | constants.O_CREAT | writeThroughFlag(),
      0o600,
    );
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
