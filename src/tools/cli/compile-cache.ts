/**
 * Keeps V8's compiled code between runs of the CLI.
 *
 * Node.js runs what it finds in the cache, which has a checksum but no signature. Its default
 * directory is in the system's temporary one, where another user can create it first and put code
 * into a process that has tokens. So the CLI uses a directory that only its own user can change.
 */

/** A node, and what its service manager runs beside it, writes only to the node's directories. */
const besideNode: readonly string[] = ["server", "healthcheck", "ok-to-stop"];

/** Call it before main.js loads. It changes no environment variable, and never fails. */
export function useCompileCache(args: readonly string[]): void {
  const { env } = process;
  if (env["NODE_COMPILE_CACHE"] || env["NODE_DISABLE_COMPILE_CACHE"] !== undefined) return;
  if (args.some((arg) => besideNode.includes(arg))) return;
  // An import would keep an old Node.js from loading keyhold.js, which tells its user to upgrade.
  const { isAbsolute, join } = process.getBuiltinModule("node:path");
  try {
    const given = env["XDG_CACHE_HOME"] ?? "";
    const caches = isAbsolute(given)
      ? given
      : join(process.getBuiltinModule("node:os").homedir(), ".cache");
    const directory = privateDirectory(join(privateDirectory(caches), "keyhold"));
    process.getBuiltinModule("node:module").enableCompileCache(directory);
  } catch {
    // Without a safe directory, the CLI only starts more slowly.
  }
}

/** Creates the directory if it is missing, and returns its real path. Throws if others can change it. */
function privateDirectory(path: string): string {
  const { existsSync, mkdirSync, realpathSync, statSync } = process.getBuiltinModule("node:fs");
  const { dirname } = process.getBuiltinModule("node:path");
  const check = (directory: string, isParent: boolean): void => {
    const { uid, mode } = statSync(directory);
    // In a sticky directory such as /tmp, others can add entries but cannot replace ours.
    const isOpen = (mode & 0o022) !== 0 && !(isParent && (mode & 0o1000) !== 0);
    if (isOpen || (uid !== 0 && uid !== process.geteuid?.()))
      throw new Error(`another user can change ${directory}`);
    if (directory !== dirname(directory)) check(dirname(directory), true);
  };
  if (!existsSync(path)) {
    // Under sudo, HOME may be that of another user, who must not get a directory of root.
    check(realpathSync(dirname(path)), true);
    mkdirSync(path, { recursive: true, mode: 0o700 });
  }
  const real = realpathSync(path);
  check(real, false);
  return real;
}
