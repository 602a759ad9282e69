/**
 * This file makes the rows of a store that goes on from a saved one in a new cluster: config as it was, without history, leases
 * and locks, and with every revision moved up by as much.
 */

import { type Membership, toLogIndex, toTerm } from "../../raft/types.ts";
import { restoredRecord, ringOf } from "../audit.ts";
import type { PolicyRecord } from "../policies.ts";
import { type ConfigRecord, type Revision, toRevision } from "../types.ts";
import { auditSinceVersion, schemasSinceVersion } from "../versions.ts";
import { auditKey, genesisKey, membersKey, metaKey } from "./keys.ts";
import { beforeHello, initialMeta } from "./meta.ts";
import type { TableWrite } from "./tables.ts";
import { rowBytes } from "./usage.ts";

/**
 * The revision from which a store goes on that is restored at `wallTimeMs`: the microseconds since 1970. No store makes a million revisions a
 * second, so it is higher than all that its line of stores has given out, however often one of them was restored.
 */
export function revisionAtRestore(wallTimeMs: number): Revision {
  return toRevision(Math.floor(wallTimeMs) * 1_000);
}

/** A key as it was saved. */
export type SavedEntry = Omit<ConfigRecord, "createRevision" | "modRevision" | "leaseId"> & {
  readonly key: string;
  readonly createRevision: number;
  readonly modRevision: number;
};

/** The row of a key, its revisions `moved` up, and the bytes that it counts for. */
export function restoredEntry(saved: SavedEntry, moved: number): { readonly write: TableWrite; readonly bytes: number } {
  const { key, createRevision, modRevision, ...version } = saved;
  const record: ConfigRecord = {
    ...version,
    createRevision: toRevision(createRevision + moved),
    modRevision: toRevision(modRevision + moved),
    leaseId: null,
  };
  return { write: { table: "config", key, record }, bytes: rowBytes("config", key, record) };
}

/** The position in the log that the state of a restored store stands for. It is not 0: a node that joins later must be sent this state. */
export const restoredPosition = { index: toLogIndex(1), term: toTerm(1) } as const;

/** Everything but the keys: the same on every node. `usedBytes` is what they count for together. */
export function restoredCounters(store: {
  readonly storeId: string;
  /** The id of the saved one, and when the new one goes on: for the audit trail. */
  readonly saved: string;
  readonly wallTimeMs: number;
  readonly revision: Revision;
  readonly usedBytes: number;
  readonly clusterVersion: number;
  /** Whether there are schemas among the keys. */
  readonly hasSchemas?: boolean;
  /** Those among the keys; they begin to count anew. */
  readonly policies?: readonly PolicyRecord[];
  /** The saved one, moved up like the revisions of the keys. */
  readonly migratedRevision?: Revision;
  readonly membership: Membership;
  /** By node id: the data folders of the members. */
  readonly instances: Readonly<Record<string, string>>;
}): readonly TableWrite[] {
  const { storeId, revision, clusterVersion, hasSchemas = false, policies = [], migratedRevision, membership, instances } = store;
  const record = restoredRecord(store);
  const recordKey = auditKey(ringOf("storeRestored"), { number: 1, place: 1 });
  const isTold = clusterVersion >= auditSinceVersion;
  const usedBytes = store.usedBytes + (isTold ? rowBytes("audit", recordKey, record) : 0);
  const { index: appliedIndex, term: appliedTerm } = restoredPosition;
  // Older revisions count as compacted: whoever asks for one is told to begin with the present.
  const counters = {
    ...{ appliedIndex, appliedTerm, revision, compactRevision: revision, usedBytes, clusterVersion },
    ...(hasSchemas && clusterVersion >= schemasSinceVersion ? { schemasRevision: revision } : {}),
    ...(policies.length > 0 && clusterVersion >= schemasSinceVersion ? { policies } : {}),
    ...(migratedRevision === undefined ? {} : { migratedRevision }),
  };
  return [
    { table: "meta", key: metaKey, record: { ...initialMeta({ storeId }), ...counters } },
    { table: "members", key: membersKey, record: membership },
    { table: "members", key: genesisKey, record: membership },
    ...(isTold ? [{ table: "audit", key: recordKey, record } as const] : []),
    ...Object.entries(instances).map(
      ([id, instanceId]): TableWrite => ({ table: "nodes", key: id, record: beforeHello(instanceId) }),
    ),
  ];
}
