/**
 * Errors of the device or the file system. They may pass, so they never lead to quarantine, which
 * would give up data that is perhaps intact.
 */
import { constants } from "node:os";
import { resolve, sep } from "node:path";
import { StorageError, singleNodeAdvice } from "./errors.ts";

/** On Linux, ext4 and XFS report their own corruption as EBADMSG, or as EUCLEAN, which is 117. */
const errorNumbers: readonly unknown[] = [constants.errno.EIO, constants.errno.EBADMSG, 117];

/** Node.js negates the number, and lmdb has it as the code. */
function isDiskError(error: unknown): error is NodeJS.ErrnoException {
  if (!(error instanceof Error)) return false;
  const { code, errno = 0 }: NodeJS.ErrnoException = error;
  return errorNumbers.includes(-errno) || errorNumbers.includes(code);
}

/** Adds the path to a disk error that lacks one, as that of a call with a descriptor does. */
export function withPath(error: unknown, path: string): unknown {
  if (isDiskError(error)) error.path ??= path;
  return error;
}

/** Adds the file and the remedy to a disk error in `directory`. Returns other errors unchanged. */
export function explainDiskError(error: unknown, directory: string): unknown {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (!isDiskError(cause) || cause.path === undefined) continue;
    if (!(resolve(cause.path) + sep).startsWith(resolve(directory) + sep)) continue;
    return new StorageError(
      "diskError",
      `a disk error occurred in ${cause.path} (${cause.message}). Check the disk and restart the node, because the error may pass. If it stays, replace this node with one that has an empty data directory on another disk. ${singleNodeAdvice}.`,
      { cause },
    );
  }
  return error;
}
