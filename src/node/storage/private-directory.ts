/**
 * Keeps a data directory from the other users of the machine.
 */
import { chmodSync, lstatSync, readdirSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "./errors.ts";

const groupAndOthers = 0o077;
const others = 0o007;
const othersWrite = 0o002;
const setGroupId = 0o2000;

/**
 * Throws StorageError `notPrivate` if the group or others have any permission on `directory` or its
 * content. An empty directory, such as a new volume, is changed to mode 0700 instead.
 *
 * The exception is a set-group-ID directory that belongs to one of the node's groups. Kubernetes
 * makes a volume so for `fsGroup`, and opens all files to that group again at every mount. The root
 * of such a volume stays root's, and others can list it.
 */
export function ensurePrivate(directory: string): void {
  // Windows uses access control lists, which modes do not reflect.
  if (process.platform === "win32") return;
  if (namesIn(directory).length === 0 && statSync(directory).uid === process.geteuid?.())
    chmodSync(directory, 0o700);
  const top = statSync(directory);
  const isGroupVolume =
    (top.mode & setGroupId) !== 0 && process.getgroups?.().includes(top.gid) === true;
  for (const { path, mode, gid } of sharedPaths(directory)) {
    if (
      isGroupVolume &&
      gid === top.gid &&
      (mode & (path === directory ? othersWrite : others)) === 0
    )
      continue;
    const why = `${path} has mode ${(mode & 0o777).toString(8)}, but only the node's user may have access to its data`;
    throw new StorageError(
      "notPrivate",
      `${why}. Make that user the owner, and run: chmod -R go-rwx ${directory}`,
    );
  }
}

/**
 * Removes the permissions of the group and others from `directory` and its content, as far as this
 * user owns them.
 */
export function makePrivate(directory: string): void {
  for (const { path, mode, uid } of sharedPaths(directory)) {
    if (uid === process.geteuid?.()) chmodSync(path, mode & 0o700);
  }
}

/** The files and directories at and below `path` on which the group or others have a permission. */
function* sharedPaths(
  path: string,
  found: Stats = statSync(path),
): Generator<Pick<Stats, "mode" | "uid" | "gid"> & { readonly path: string }> {
  if ((found.mode & groupAndOthers) !== 0)
    yield { path, mode: found.mode, uid: found.uid, gid: found.gid };
  for (const name of found.isDirectory() ? namesIn(path) : []) {
    const child = lstatSync(join(path, name), { throwIfNoEntry: false });
    if (child?.isFile() || child?.isDirectory()) yield* sharedPaths(join(path, name), child);
  }
}

/** Ignores the directory that a file system keeps at its root. */
function namesIn(directory: string): readonly string[] {
  return readdirSync(directory).filter((name) => name !== "lost+found");
}
