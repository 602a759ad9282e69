import { statSync } from "node:fs";
import { join } from "node:path";
import type { LogReader } from "../../core/raft/types.ts";
import type { Cipher, Keyring } from "../security/encryption.ts";
import { checkDataFile } from "../storage/data-file.ts";
import { openDataKeys } from "../storage/data-keys.ts";
import { currentState, isDiverged, logDirectory } from "../storage/directory.ts";
import { Environment } from "../storage/environment.ts";
import { isDamage, StorageError } from "../storage/errors.ts";
import { type IdentityRecord, readIdentity } from "../storage/identity-file.ts";
import { LmdbTables } from "../storage/lmdb-tables.ts";
import { SegmentedLog } from "../storage/log/segmented-log.ts";
import { takeOwnership } from "../storage/ownership.ts";
import { checkIdentity, checkLayout, checkTables } from "../storage/state-checks.ts";
import { offlineStorage } from "./restore.ts";

export type StoppedNode = {
  readonly identity: IdentityRecord;
  readonly cipher: Cipher | undefined;
  /**
   * The last checkpoint. The log has the entries after it. Its index is not checked, so read a table
   * with more than one row only through `pagesOf`.
   */
  readonly tables: LmdbTables;
  readonly log: LogReader;
  /** It has lost its log to corruption, and no leader has sent all of it again. */
  readonly isQuarantined: boolean;
};

/**
 * Locks a data directory, checks every row of its state and passes it to `use`. Unlike a node's
 * start, it rejects a damaged state instead of quarantining it, because this may be the last copy.
 */
export async function withStoppedNode<Value>(
  directory: string,
  masterKeys: Keyring | undefined,
  use: (node: StoppedNode) => Promise<Value>,
): Promise<Value> {
  const unusable = (why: string) => new StorageError("cannotUse", `${directory} ${why}`);
  const user = statSync(directory, { throwIfNoEntry: false })?.uid;
  if (user === undefined || currentState(directory) === undefined)
    throw unusable("is not a member's data directory");
  // The node could not read files that another user creates.
  if (user !== (process.getuid?.() ?? user))
    throw unusable("belongs to another user: run this command as the user that runs the node");
  const ownership = await takeOwnership(directory);
  return withOwnedNode(directory, masterKeys, use)
    .catch((error: unknown) => {
      throw isDamage(error)
        ? unusable(`is damaged (${error.message}): use another node or a backup`)
        : error;
    })
    .finally(() => ownership.release());
}

/** `withStoppedNode` for a directory that the caller has locked. */
export async function withOwnedNode<Value>(
  directory: string,
  masterKeys: Keyring | undefined,
  use: (node: StoppedNode) => Promise<Value>,
): Promise<Value> {
  const opened: { close(): Promise<void> }[] = [];
  try {
    const [identity, state] = [readIdentity(directory), currentState(directory)];
    if (identity === undefined || state === undefined)
      throw new StorageError("cannotUse", `${directory} is not a member's data directory`);
    checkLayout(state);
    const cipher = openDataKeys(directory, masterKeys, { rotates: false });
    const owner = { ...offlineStorage, directory, nodeId: identity.nodeId, cipher, clusterId: "" };
    const log = new SegmentedLog(logDirectory(state), {
      segmentBytes: owner.logSegmentBytes,
      cacheBytesMax: 1024 * 1024,
      cipher,
      // After an interrupted recovery, the state has a newer cluster id than IDENTITY.
      accept: (found) => checkIdentity(found, { ...owner, clusterId: found.clusterId }),
      onFailedRead: () => undefined,
    });
    opened.push(log);
    if (isDiverged(state)) {
      throw new StorageError(
        "cannotUse",
        `${directory} has a state that a majority of the replicas contradicted, but its log is intact and ends at term ` +
          `${log.term(log.lastIndex) ?? 0}, index ${log.lastIndex}. Compare that with keyhold recover-cluster --dry-run on the ` +
          "other survivors. If none has a higher term, or that term and at least that index, a recovery without this node may lose " +
          `acknowledged writes. To use it with its wrong values, move the file ${join(state.path, "DIVERGED")} out of the directory`,
      );
    }
    checkDataFile(join(state.path, "data.mdb"), "scan");
    const environment = await Environment.open(state.path, owner);
    opened.push(environment);
    const tables = new LmdbTables(environment, () => undefined);
    checkTables(owner, { tables, log });
    return await use({
      identity,
      cipher,
      tables,
      log,
      isQuarantined: log.hardState.lostLog !== null,
    });
  } finally {
    for (const each of opened) await each.close();
  }
}
