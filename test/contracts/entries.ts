/** Small fixtures for storage tests. */
import { metaKey } from "../../src/core/machine/state/keys.ts";
import { initialMeta } from "../../src/core/machine/state/meta.ts";
import type { TableWrite } from "../../src/core/machine/state/tables.ts";
import {
  type Entry,
  type Membership,
  type SnapshotMeta,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../src/core/raft/types.ts";
import type { LogWrite } from "../../src/core/replica/ports.ts";

/** A joint membership with every list populated, since each must survive storage. */
export const membership: Membership = {
  voters: [toNodeId("a"), toNodeId("b")],
  votersOutgoing: [toNodeId("b"), toNodeId("d")],
  learners: [toNodeId("c")],
  learnersNext: [toNodeId("e")],
  addresses: {
    a: { peerUrl: "http://a:1", apiUrl: "http://a:2" },
    b: { peerUrl: "http://b:1", apiUrl: "http://b:2" },
  },
  removed: [toNodeId("z")],
};

/** A log write with only the given parts. */
export function logWrite(parts: Partial<LogWrite>): LogWrite {
  return { hardState: undefined, entries: [], compactTo: undefined, ...parts };
}

/** The row that marks the tables as applied up to `base`. Compaction requires it. */
export function appliedAt({
  lastIncludedIndex: appliedIndex,
  lastIncludedTerm: appliedTerm,
}: SnapshotMeta): TableWrite {
  return {
    table: "meta",
    key: metaKey,
    record: { ...initialMeta({ storeId: "s" }), appliedIndex, appliedTerm },
  };
}

/** An entry of 64 bytes. */
export function noop(index: number, term: number): Entry {
  return {
    index: toLogIndex(index),
    term: toTerm(term),
    clusterTimeMs: toClusterTimeMs(index * 10),
    wallTimeMs: 1_700_000_000_000.5,
    payload: { kind: "noop" },
  };
}

/** An entry of 64 bytes plus `bytes`. */
export function command(index: number, term: number, bytes: number): Entry {
  const id = { incarnationId: "run-1", sequence: index };
  return {
    ...noop(index, term),
    payload: { kind: "command", id, command: new Uint8Array(bytes).fill(index) },
  };
}

/** The base of a log that begins after `index`. */
export function baseAt(index: number, term: number): SnapshotMeta {
  return {
    lastIncludedIndex: toLogIndex(index),
    lastIncludedTerm: toTerm(term),
    clusterTimeMs: toClusterTimeMs(index * 10),
    membership,
  };
}
