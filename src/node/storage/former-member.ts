import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readChecksummed, writeChecksummed } from "./checksummed-file.ts";
import { tracesOfState } from "./directory.ts";
import { syncDirectory } from "./durable-writes.ts";
import { type IdentityRecord, readIdentity, writeIdentity } from "./identity-file.ts";

/** Tokens and other files that an operator may keep in the data directory stay where they are. */
const records = ["PEERS", "KEYS", "HIGH-WATER", "RECOVERY", "LINEAGE"];
const movingSuffix = ".moving";
/**
 * In a store's directory that was set aside, this file says where its log ends. It stays until a
 * cluster is known to have started from at least that much.
 */
const unrecoveredFile = "UNRECOVERED";

/** The last entry of a log. */
export type LogEnd = { readonly term: number; readonly index: number };

/**
 * Moves a former member's files into a subdirectory, and returns the subdirectory's path. It
 * deletes nothing. `IDENTITY` is copied, and stays until the caller replaces it. So the next start
 * completes a move that a crash interrupted, and never mistakes the directory for one that has not
 * seen a cluster.
 */
export function setMemberAside(directory: string, former: IdentityRecord): string {
  const first = join(directory, `removed-${former.nodeId}`);
  let path = first;
  for (let number = 2; existsSync(join(path, "IDENTITY")); number++) path = `${first}-${number}`;
  mkdirSync(path, { recursive: true, mode: 0o700 });
  moveFiles(directory, path);
  writeIdentity(path, former);
  return path;
}

/**
 * Where a node keeps the files of a store that it has left in a recovery. It is a complete data
 * directory.
 */
export function formerStorePath(directory: string, storeId: string): string {
  return join(directory, `store-${storeId}`);
}

/**
 * Moves a member's files to `formerStorePath`, and gives the directory the identity `next`. Writing
 * that identity is the commit point: after a crash, `finishSettingStoreAside` undoes what came
 * before it, or completes what comes after it.
 */
export function setStoreAside(
  directory: string,
  storeId: string,
  {
    former,
    next,
    end,
  }: {
    readonly former: IdentityRecord;
    readonly next: IdentityRecord;
    readonly end?: LogEnd | undefined;
  },
): string {
  const path = formerStorePath(directory, storeId);
  mkdirSync(path + movingSuffix, { mode: 0o700 });
  if (end !== undefined) writeChecksummed(join(path + movingSuffix, unrecoveredFile), end);
  writeIdentity(path + movingSuffix, former);
  syncDirectory(directory);
  writeIdentity(directory, next);
  finishSettingStoreAside(directory);
  return path;
}

/** Call it at every start, before the directory is used. */
export function finishSettingStoreAside(directory: string): void {
  const name = readdirSync(directory).find(
    (each) => each.startsWith("store-") && each.endsWith(movingSuffix),
  );
  if (name === undefined) return;
  const moving = join(directory, name);
  if (readIdentity(directory)?.standing.kind === "established") {
    // It holds none of the member's own files.
    rmSync(moving, { recursive: true });
  } else {
    moveFiles(directory, moving);
    const path = moving.slice(0, -movingSuffix.length);
    // The node has left this store before, and joined it again when that recovery was called off.
    let number = 1;
    while (existsSync(`${path}.${number}`)) number++;
    if (existsSync(path)) renameSync(path, `${path}.${number}`);
    renameSync(moving, path);
  }
  syncDirectory(directory);
}

/**
 * Names the subdirectories with a store whose log may have entries that no recovery has kept. Once
 * `isRecovered` has accepted one, it is never named again, whichever store the node has by then.
 */
export function unrecoveredStores(
  directory: string,
  isRecovered: (storeId: string, end: LogEnd) => boolean,
): readonly string[] {
  return readdirSync(directory).filter((name) => {
    const storeId = /^store-([^.]+)/.exec(name)?.[1];
    if (storeId === undefined || !isUnrecovered(directory, name)) return false;
    const file = join(directory, name, unrecoveredFile);
    const content = readChecksummed(file);
    if (content.kind !== "present" || !isRecovered(storeId, content.body as LogEnd)) return true;
    rmSync(file);
    syncDirectory(join(directory, name));
    return false;
  });
}

/** False also once an operator has moved the subdirectory away. */
export function isUnrecovered(directory: string, name: string): boolean {
  return existsSync(join(directory, name, unrecoveredFile));
}

function moveFiles(directory: string, path: string): void {
  for (const name of [...tracesOfState(directory), ...records])
    if (existsSync(join(directory, name))) renameSync(join(directory, name), join(path, name));
  syncDirectory(path);
  syncDirectory(directory);
}
