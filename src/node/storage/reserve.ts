/**
 * Preallocates disk space for LMDB, so that a full disk is an ordinary error. Inside a commit, LMDB
 * may crash while reporting it, and on a write to a memory-mapped file the kernel kills the
 * process.
 */
import { closeSync, fstatSync, openSync, statSync, write } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { flush } from "./durable-writes.ts";
import { DiskFull } from "./errors.ts";

/**
 * Space is preallocated ahead so that few writes wait for it: an eighth of the file, within these
 * limits.
 */
const aheadBytesMin = 256 * 1024;
const aheadBytesMax = 8 * 1024 * 1024;
const zeros = Buffer.alloc(256 * 1024);

/** The size of LMDB's memory-mapped reader table: 126 slots of 64 bytes, and a header. */
const lockFileBytes = 8272;
/**
 * The size of a new data file: two meta pages, and about twenty empty trees, each created by its
 * own write.
 */
const newFileBytes = 256 * 1024;

/** Keeps the end of one data file ahead of what LMDB needs. Must be closed. */
export class Reserve {
  readonly #fd: number;
  readonly #file: string;
  #bytes: number;

  constructor(file: string) {
    this.#file = file;
    this.#fd = openSync(file, "r+");
    this.#bytes = fstatSync(this.#fd).size;
  }

  /**
   * Extends the file to at least `bytes`, which LMDB then overwrites. LMDB must not be writing
   * meanwhile. Rejects with DiskFull.
   */
  async upTo(bytes: number): Promise<void> {
    if (bytes <= this.#bytes) return;
    // LMDB may have extended the file itself. Zeros may only be written after its last byte.
    this.#bytes = fstatSync(this.#fd).size;
    if (bytes <= this.#bytes) return;
    const wanted = bytes + Math.min(Math.max(bytes / 8, aheadBytesMin), aheadBytesMax);
    try {
      while (this.#bytes < wanted) {
        const { bytesWritten } = await writeAt(this.#fd, zeros, 0, zeros.byteLength, this.#bytes);
        this.#bytes += bytesWritten;
      }
    } catch (cause) {
      // The extra space is optional: this write needs only `bytes`.
      if (bytes <= this.#bytes) return;
      throw new DiskFull(this.#file, { now: this.#bytes, needed: bytes }, cause);
    }
  }

  /** `upTo` for a newly created file, without extra space. */
  async forNewFile(): Promise<void> {
    this.#bytes = await fillWithZeros(this.#fd, this.#file, newFileBytes);
  }

  /**
   * LMDB syncs its data pages fully on every system, but writes the meta page that commits them
   * with O_DSYNC only.
   */
  flushCommit(): Promise<void> {
    return flush(this.#fd);
  }

  close(): void {
    closeSync(this.#fd);
  }
}

/**
 * Call it before LMDB opens an environment in `directory`, which no process may have open.
 * Allocates the reader table if it is missing or sparse. Rejects with DiskFull if that fails, or if
 * a new data file would not fit.
 */
export async function makeSpaceToOpen(directory: string): Promise<{ readonly isNew: boolean }> {
  const lock = join(directory, "lock.mdb");
  // A sparse file gets its blocks on a write to mapped memory, where an error cannot be reported.
  const found = statSync(lock, { throwIfNoEntry: false });
  if (found === undefined || found.size < lockFileBytes || found.blocks * 512 < found.size)
    await writeZeros(lock, lockFileBytes);
  const isNew = (statSync(join(directory, "data.mdb"), { throwIfNoEntry: false })?.size ?? 0) === 0;
  if (isNew) {
    const probe = join(directory, "PROBE");
    await writeZeros(probe, newFileBytes);
    await rm(probe);
  }
  return { isNew };
}

/** Creates `file` with all its blocks allocated. Rejects with DiskFull. */
async function writeZeros(file: string, bytes: number): Promise<void> {
  const handle = await open(file, "w", 0o600);
  await fillWithZeros(handle.fd, file, bytes).finally(() => handle.close());
}

/**
 * Appends zeros to an open file until it has at least `bytes`, and returns its length. Rejects with
 * DiskFull.
 */
async function fillWithZeros(fd: number, file: string, bytes: number): Promise<number> {
  let now = fstatSync(fd).size;
  try {
    while (now < bytes)
      now += (await writeAt(fd, zeros, 0, Math.min(zeros.byteLength, bytes - now), now))
        .bytesWritten;
  } catch (cause) {
    throw new DiskFull(file, { now, needed: bytes }, cause);
  }
  return now;
}
const writeAt = promisify(write);
