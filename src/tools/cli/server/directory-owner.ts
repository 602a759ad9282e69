import { existsSync, openSync, type Stats, statSync } from "node:fs";
import { resolve } from "node:path";
import { hasCode } from "../../../node/storage/errors.ts";

export type OwnedDirectories = {
  /** A path to each directory that this process can use. */
  readonly paths: readonly string[];
  /** Replaces those paths in a message with the ones that the operator knows. */
  readonly named: (message: string) => string;
};

/**
 * Makes this process the user that owns the data directories, because a node could not read files
 * that another user creates there. Root gives up its privileges permanently, so load modules and
 * read key files first. Throws if the process is neither root nor the owner.
 */
export function becomeOwner(directories: readonly string[]): OwnedDirectories {
  const unchanged = { paths: directories, named: (message: string) => message };
  const user = process.getuid?.();
  const found = directories.flatMap(statusOf);
  const [owner] = found;
  if (user === undefined || owner === undefined) return unchanged;

  const other = found.find(({ uid }) => uid !== (user === 0 ? owner.uid : user));
  if (other !== undefined && user !== 0) throw notOwner(other.directory);
  if (other !== undefined)
    throw new Error(
      `${owner.directory} and ${other.directory} belong to different users: run this command for one at a time`,
    );
  if (owner.uid === user) return unchanged;

  // The owner may be unable to reach its directory: systemd's DynamicUser= puts it below
  // /var/lib/private, which only root can enter. An open descriptor leads past the parents, on
  // systems that have /proc.
  const procPaths = new Map(
    found.map(({ directory }) => [directory, `/proc/self/fd/${openSync(directory, "r")}`]),
  );
  const names = new Map(
    [...procPaths].map(([directory, procPath]) => [procPath, resolve(directory)]),
  );
  process.setgroups?.([]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);

  return {
    paths: directories.map((directory) => {
      const procPath = procPaths.get(directory);
      return procPath !== undefined && existsSync(procPath) ? procPath : directory;
    }),
    named: (message) =>
      message.replace(/\/proc\/self\/fd\/\d+/g, (path) => names.get(path) ?? path),
  };
}

/** Empty for a missing directory, which the command reports itself. */
function statusOf(
  directory: string,
): readonly (Pick<Stats, "uid" | "gid"> & { readonly directory: string })[] {
  try {
    const { uid, gid } = statSync(directory);
    return [{ directory, uid, gid }];
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw hasCode(error, "EACCES")
      ? new Error(
          `${directory} is below a directory that this user cannot enter: run this command as root`,
        )
      : error;
  }
}

function notOwner(directory: string): Error {
  return new Error(
    `${directory} belongs to another user: run this command as root, or as the user that runs the node`,
  );
}
