/**
 * Keeps mutants off the network. A mutant of the S3 code can ignore a test's endpoint, and then
 * calls AWS or the metadata address of a cloud machine.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { root } from "./core.ts";

const withLoopback = ["sh", "-c", 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"', "sh"];
const launchers = [
  ["unshare", "--net", ...withLoopback],
  // Other users than root need capabilities to set the namespace up. The tests must not keep them,
  // because some rely on file permissions.
  [
    ...["unshare", "--net", "--map-current-user", "--keep-caps", ...withLoopback],
    ...["setpriv", "--inh-caps=-all", "--ambient-caps=-all"],
  ],
];

/**
 * Returns the words that run a command in a new network namespace with only loopback. If the system
 * cannot create one, returns none, or throws if a mutant of `files` could reach an object store.
 */
export function offlineLauncher(
  files: readonly string[],
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
): readonly string[] {
  const launcher = launchers.find(
    ([file, ...args]) => spawnSync(file, [...args, "true"]).status === 0,
  );
  if (launcher !== undefined) return launcher;

  const isOffline = Object.values(interfaces)
    .flat()
    .every(({ internal }) => internal);
  const refused = isOffline ? [] : [...new Set(files)].filter(handlesObjectStores);
  if (refused.length === 0) return [];
  throw new Error(
    `A mutant of ${refused.join(", ")} could send requests to AWS, and no network namespace ` +
      "could be created to prevent that. One needs Linux with unshare, setpriv and ip, and either " +
      "root or user namespaces. Choose other FILES=, or use a container without a network.",
  );
}

/** Whether a file chooses an object store's address, or passes on the settings that do. */
function handlesObjectStores(file: string): boolean {
  return (
    /^src\/(node\/(backup|settings)|tools\/cli\/snapshot)\//.test(file) ||
    /\b(s3|aws)|S3|Aws|AWS|\/backup\//.test(readFileSync(join(root, file), "utf8"))
  );
}
