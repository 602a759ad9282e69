/**
 * How a write to the data directory is made to survive a power failure.
 *
 * On Linux, a write to a file opened with O_DSYNC returns once the drive has flushed it, which
 * saves a system call. On macOS O_DSYNC leaves the bytes in the drive's cache, and only F_FULLFSYNC
 * flushes that. libuv passes the flag through unchanged, but its fdatasync uses F_FULLFSYNC there.
 * So every system but Linux gets an explicit sync.
 */
import { closeSync, constants, fdatasync, fdatasyncSync, fsyncSync, openSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { withPath } from "./disk-errors.ts";
import { hasCode } from "./errors.ts";

function writesThrough(): boolean {
  return process.platform === "linux";
}

/** The flag with which to open a file whose writes are followed by `flush`. */
export function writeThroughFlag(): number {
  return writesThrough() ? constants.O_DSYNC : 0;
}

/**
 * Resolves when the completed writes to a file that was opened with `writeThroughFlag` survive a
 * power failure.
 */
export async function flush(fd: number): Promise<void> {
  if (!writesThrough()) await promisify(fdatasync)(fd);
}

export function flushSync(fd: number): void {
  if (!writesThrough()) fdatasyncSync(fd);
}

/** A new directory entry is durable only after the directory is synced. */
export function syncDirectory(path: string): void {
  const fd = openSync(path, "r");
  try {
    fsyncSync(fd);
  } catch (error) {
    throw withPath(error, path);
  } finally {
    closeSync(fd);
  }
}

/**
 * Makes the name of a new directory durable. An operator's directory may be writable but not
 * readable. It cannot be synced then, which is no reason to reject it.
 */
export function syncParent(path: string): void {
  try {
    syncDirectory(dirname(path));
  } catch (error) {
    if (!hasCode(error, "EACCES")) throw error;
  }
}

/** Syncs a file or a directory without blocking the event loop. */
export async function syncPath(path: string, flags: "r" | "r+" = "r"): Promise<void> {
  const handle = await open(path, flags);
  await handle.sync().finally(() => handle.close());
}
