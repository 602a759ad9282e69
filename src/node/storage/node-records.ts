/** The node that owns a state, and the empty state with which it begins. */
import {
  type HardState,
  type LogIndex,
  type LogReader,
  type Membership,
  type SnapshotMeta,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../core/raft/types.ts";
import type { Cipher } from "../security/encryption.ts";
import { beginState, logDirectory, publishState, type StateDirectory } from "./directory.ts";
import { Environment } from "./environment.ts";
import { StorageError, singleNodeAdvice } from "./errors.ts";
import { createLog, type LogSettings } from "./log/segmented-log.ts";
import { encryptedFormatVersion, formatVersion } from "./records.ts";

/** The owner and location of a state. */
export type Owner = {
  readonly directory: string;
  readonly clusterId: string;
  readonly nodeId: string;
  readonly mapSizeBytes: number;
  /** Bytes of a segment of the log. */
  readonly logSegmentBytes: number;
  /** Encrypts log and tables. Default: nothing is encrypted. */
  readonly cipher?: Cipher | undefined;
};

/** The vote of a node that has never voted. */
export const firstHardState: HardState = { currentTerm: toTerm(0), votedFor: null, lostLog: null };

export function logSettingsOf({ clusterId, nodeId, logSegmentBytes, cipher }: Owner): LogSettings {
  const identity = {
    formatVersion: cipher === undefined ? formatVersion : encryptedFormatVersion,
    clusterId,
    nodeId,
  };
  return { identity, segmentBytes: logSegmentBytes, cipher };
}

/**
 * Creates a state with an empty log and makes it current. After a crash before that, the next start
 * removes it.
 */
export async function createState(
  owner: Owner,
  begin: { readonly hardState: HardState; readonly membership: Membership },
): Promise<StateDirectory> {
  const state = await beginState(owner.directory);
  await (await Environment.open(state.path, owner)).close();
  const base: SnapshotMeta = {
    lastIncludedIndex: toLogIndex(0),
    lastIncludedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    membership: begin.membership,
  };
  await createLog(logDirectory(state), {
    ...logSettingsOf(owner),
    hardState: begin.hardState,
    base,
    entries: [],
  });
  return publishState(owner.directory, state);
}

/** The error for a data directory whose vote is lost, and which must never be used again. */
export function beyondRepair({ directory, nodeId }: Owner, cause: Error): StorageError {
  const advice = `${nodeId} could vote twice. Remove it from the cluster, and add a node with a new id and an empty data directory. ${singleNodeAdvice}.`;
  return new StorageError(
    "beyondRepair",
    `the vote in ${directory} is lost (${cause.message}): ${advice}`,
    { cause },
  );
}

/** A log without entries, as a snapshot leaves it. */
export function emptyLog(base: SnapshotMeta): LogReader {
  const term = (index: LogIndex) =>
    index === base.lastIncludedIndex ? base.lastIncludedTerm : undefined;
  return { base, lastIndex: base.lastIncludedIndex, term, entries: () => [] };
}
