/** Opens logs in temporary directories, with segments so small that a few writes fill one. */
import { join } from "node:path";
import {
  type Entry,
  type HardState,
  type SnapshotMeta,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../../src/core/raft/types.ts";
import {
  createLog,
  type LogWrite,
  SegmentedLog,
} from "../../../../../src/node/storage/log/segmented-log.ts";
import { baseAt } from "../../../../contracts/entries.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";

/** Whose log it is. */
export const identity = { formatVersion: 5, clusterId: "cluster-1", nodeId: "a" };
/** So few that some writes fill a segment. */
export const segmentBytes = 16 * 512;

/** All that a log says. */
export type Content = {
  readonly hardState: HardState;
  readonly base: SnapshotMeta;
  readonly entries: readonly Entry[];
};

/** The directory of a new log that begins after index 0. */
export async function newLog(): Promise<string> {
  const folder = join(memoryDirectory(), "log");
  await createLog(folder, {
    identity,
    segmentBytes,
    hardState: vote(0),
    base: baseAt(0, 0),
    entries: [],
  });
  return folder;
}

/** The log in `folder`, caching almost nothing. */
export function openLog(folder: string, options: Partial<LogOptions> = {}): SegmentedLog {
  const fixed = { cacheBytesMax: 100, accept: () => undefined, onFailedRead: () => undefined };
  return new SegmentedLog(folder, { segmentBytes, ...fixed, ...options });
}

/** Resolves when the write is on disk and reads see it. */
export async function write(log: SegmentedLog, parts: Partial<LogWrite>): Promise<void> {
  log.completed(
    await log.write({ hardState: undefined, entries: [], compactTo: undefined, ...parts }),
  );
}

/** A vote for b, or no vote, in that term. */
export function vote(term: number): HardState {
  return {
    currentTerm: toTerm(term),
    votedFor: term % 2 === 0 ? null : toNodeId("b"),
    lostLog: null,
  };
}

/** All that an open log holds. */
export function contentOf(log: SegmentedLog): Content {
  const { hardState, base, lastIndex } = log;
  const from = toLogIndex(base.lastIncludedIndex + 1);
  const entries =
    from > lastIndex
      ? []
      : log.entries({ from, to: lastIndex, bytesMax: Number.POSITIVE_INFINITY });
  return { hardState, base, entries };
}

/** What is in `folder` now. */
export async function contentIn(folder: string): Promise<Content> {
  const log = openLog(folder);
  try {
    return contentOf(log);
  } finally {
    await log.close();
  }
}
