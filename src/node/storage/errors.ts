/**
 * Storage errors, with messages that an operator can act on. Neither an unusable directory nor a
 * corrupt record is repaired silently.
 */
import { dirname } from "node:path";
import { messageOf } from "../../core/base/assert.ts";

/** Why a data directory was rejected. `beyondRepair` means that its node must be replaced. */
export type StorageErrorCode =
  | "cannotUse"
  | "notPrivate"
  | "wrongKey"
  | "inUse"
  | "foreignCluster"
  | "foreignNode"
  | "unknownFormat"
  | "full"
  | "pathTooLong"
  | "badSnapshot"
  | "cannotMigrate"
  | "unreadable"
  | "diskError"
  | "beyondRepair";

/** Follows any advice to replace a node. One that cannot read its data does not know the members. */
export const singleNodeAdvice =
  "If it is the only node, do not replace it: move its data directory away, and restore a backup with KEYHOLD_RESTORE_FROM";

/**
 * The data directory cannot be used; the message says what was found and what to do. Nothing was
 * changed on disk.
 */
export class StorageError extends Error {
  override readonly name = "StorageError";
  readonly code: StorageErrorCode;
  constructor(code: StorageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/**
 * Bytes on disk differ from what was written. This is never a torn tail, so the log must not be
 * truncated and the node must not vote with what is left. The state has to come from another
 * member.
 */
export class CorruptRecord extends Error {
  override readonly name = "CorruptRecord";
  /** `log`, `tables`, or a table name. */
  readonly table: string;
  /** A log segment and sector, or a table key. */
  readonly key: number | string;
  readonly why: string;
  constructor(table: string, key: number | string, why: string, options?: ErrorOptions) {
    // A key with a damaged length runs on into its row, whose value must not be logged. A row with
    // a value has a header that is not valid UTF-8.
    const shown = typeof key === "string" ? key.replace(/\ufffd.*/s, "\ufffd") : key;
    super(`corrupt record in ${table} at ${JSON.stringify(shown)}: ${why}`, options);
    this.table = table;
    this.key = shown;
    this.why = why;
  }
}

/** An LMDB write failed although there was enough space: a device failure, or a bug. */
export class CommitFailure extends Error {
  override readonly name = "CommitFailure";
}

/**
 * The storage has stopped permanently after a failed write or a corrupt record, and the process
 * must exit. After a failure inside LMDB (`atOnce`) it must skip even the exit handlers: LMDB
 * writes the reason, or a damaged key, into a buffer that may be too small, so the C library's
 * cleanup may crash or hang.
 */
export class StorageFailure extends Error {
  override readonly name = "StorageFailure";
  readonly atOnce: boolean;
  constructor(message: string, options: ErrorOptions & { readonly atOnce: boolean }) {
    super(message, options);
    this.atOnce = options.atOnce;
  }
}

/** Whether `error` is a system error with this code. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && "code" in error && error.code === code;
}

/** MDB_PAGE_NOTFOUND, MDB_CORRUPTED, MDB_INVALID, MDB_CURSOR_FULL, MDB_INCOMPATIBLE, MDB_PROBLEM */
const lmdbDamageCodes: readonly unknown[] = [-30797, -30796, -30793, -30787, -30784, -30779];

/** How lmdb's error about an impossible key begins. It has no code. */
export const invalidKeySize = "Invalid key size";

/** lmdb copies a key into a buffer of 4 KiB before any check, so the heap may now be corrupted. */
export function isKeyOverrun(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith(invalidKeySize);
}

/** Whether an error indicates corruption on disk. */
export function isDamage(error: unknown): error is Error {
  if (error instanceof CorruptRecord || isKeyOverrun(error)) return true;
  if (!(error instanceof Error && "code" in error)) return false;
  // A row with invalid flags gives MDB_BAD_TXN, which also has causes other than damage.
  return lmdbDamageCodes.includes(error.code) || error.message.includes("Invalid dupdata flag");
}

/**
 * Converts an LMDB corruption error into a CorruptRecord with its location. Returns other errors
 * unchanged.
 */
export function asCorruptRecord(error: unknown, table: string, key: number | string): unknown {
  if (!isDamage(error) || error instanceof CorruptRecord) return error;
  return new CorruptRecord(table, key, `LMDB cannot read it (${error.message})`, { cause: error });
}

/**
 * The disk, or this process's quota on it, is full. Only zeros after the end of the data were
 * written. Logs show `name` and `code`, so those keep their spelling.
 */
export class DiskFull extends Error {
  override readonly name = "NoRoom";
  readonly code = "noRoom";

  constructor(
    file: string,
    bytes: { readonly now: number; readonly needed: number },
    cause: unknown,
  ) {
    const why = messageOf(cause);
    const advice = `Free at least ${bytes.needed - bytes.now} bytes of disk space for ${dirname(file)} and restart the node. No acknowledged write is lost.`;
    super(
      `${file} cannot grow beyond ${bytes.now} bytes, and this write may need ${bytes.needed} (${why}). ${advice}`,
      {
        cause,
      },
    );
  }
}

/** Whether an error means that the disk, or this process's quota on it, is full. */
export function isOutOfSpace(error: unknown): boolean {
  return error instanceof DiskFull || outOfSpaceCodes.some((code) => hasCode(error, code));
}

const outOfSpaceCodes = ["ENOSPC", "EDQUOT", "EFBIG"];
