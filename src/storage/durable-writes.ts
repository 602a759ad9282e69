// On Linux a write to a file opened with O_DSYNC returns once the drive has flushed it, which saves a system call.
// On macOS O_DSYNC leaves the bytes in the drive's cache, and only F_FULLFSYNC flushes that. libuv passes the flag
// through unchanged, but its fdatasync uses F_FULLFSYNC there. So every system but Linux gets an explicit sync.
import { constants, fdatasync, fdatasyncSync } from "node:fs";
import { promisify } from "node:util";

function writesThrough(): boolean {
  return process.platform === "linux";
}

/** The flag with which to open a file whose writes are followed by `flush`. */
export function writeThroughFlag(): number {
  return writesThrough() ? constants.O_DSYNC : 0;
}

/** Resolves when the completed writes to a file that was opened with `writeThroughFlag` survive a power failure. */
export async function flush(fd: number): Promise<void> {
  if (!writesThrough()) await promisify(fdatasync)(fd);
}

export function flushSync(fd: number): void {
  if (!writesThrough()) fdatasyncSync(fd);
}
