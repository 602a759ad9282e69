/**
 * This file refuses a data folder that other users of the machine may look into.
 */
import { chmodSync, lstatSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "./errors.ts";

const groupAndOthers = 0o077;

/**
 * Throws StorageError `notPrivate` when the group or others have any permission on `directory`, or on a file or folder in it. An empty one, as
 * a new volume is, gets mode 0700 instead.
 */
export function ensurePrivate(directory: string): void {
  // Windows has access lists, which modes say nothing about.
  if (process.platform === "win32") return;
  if (namesIn(directory).length === 0 && statSync(directory).uid === process.geteuid?.()) chmodSync(directory, 0o700);
  const check = (path: string, { mode }: { readonly mode: number }): void => {
    if ((mode & groupAndOthers) === 0) return;
    const why = `${path} has mode ${(mode & 0o777).toString(8)}, and only the user of the node may have access to its data`;
    throw new StorageError("notPrivate", `${why}. Make that user the owner, and run: chmod -R go-rwx ${directory}`);
  };
  const checkContent = (folder: string): void => {
    for (const name of namesIn(folder)) {
      const path = join(folder, name);
      const found = lstatSync(path, { throwIfNoEntry: false });
      if (found?.isFile() || found?.isDirectory()) check(path, found);
      if (found?.isDirectory()) checkContent(path);
    }
  };
  check(directory, statSync(directory));
  checkContent(directory);
}

/** Without the folder that a file system keeps at its top. */
function namesIn(folder: string): readonly string[] {
  return readdirSync(folder).filter((name) => name !== "lost+found");
}
