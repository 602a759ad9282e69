// The rows of a store that is restored from a snapshot with keys only. The keys keep their values,
// and all their revisions are shifted by the same amount. `restore.ts` restores a full snapshot.

import { type Membership, toLogIndex, toTerm } from "../raft/types.ts";
import { restoredRecord, ringOf } from "./audit.ts";
import type { PolicyRecord } from "./policies.ts";
import { auditKey, initialMembersKey, membersKey, metaKey } from "./state/keys.ts";
import { beforeHello, initialMeta } from "./state/meta.ts";
import type { TableWrite } from "./state/tables.ts";
import { rowBytes } from "./state/usage.ts";
import { type ConfigRecord, type Revision, toRevision } from "./types.ts";
import { clusterVersionSupported } from "./versions.ts";

/** A key as it was saved. */
export type SavedEntry = Omit<ConfigRecord, "createRevision" | "modRevision" | "leaseId"> & {
  readonly key: string;
  readonly createRevision: number;
  readonly modRevision: number;
};

/**
 * The row of a key with its revisions shifted by `moved`, and the bytes that it counts toward the
 * quota.
 */
export function restoredEntry(
  saved: SavedEntry,
  moved: number,
): { readonly write: TableWrite; readonly bytes: number } {
  const { key, createRevision, modRevision, ...version } = saved;
  const record: ConfigRecord = {
    ...version,
    createRevision: toRevision(createRevision + moved),
    modRevision: toRevision(modRevision + moved),
    leaseId: null,
  };
  return { write: { table: "config", key, record }, bytes: rowBytes("config", key, record) };
}

/**
 * The log position of a restored state. It is not 0, so that a node that joins later must be sent a
 * snapshot.
 */
const restoredPosition = { index: toLogIndex(1), term: toTerm(1) } as const;

/** All rows except the keys, identical on every node. `usedBytes` is the keys' total size. */
export function restoredCounters(store: {
  readonly storeId: string;
  /** The id of the saved store. It and `wallTimeMs` go into the audit log. */
  readonly saved: string;
  readonly wallTimeMs: number;
  readonly revision: Revision;
  readonly usedBytes: number;
  /** Whether there are schemas among the keys. */
  readonly hasSchemas?: boolean;
  /** The policies among the keys. Their counts start from zero. */
  readonly policies?: readonly PolicyRecord[];
  /** The saved value, shifted like the revisions of the keys. */
  readonly migratedRevision?: Revision;
  readonly membership: Membership;
  /** The members' instance ids by node id. */
  readonly instances: Readonly<Record<string, string>>;
}): readonly TableWrite[] {
  const {
    storeId,
    revision,
    hasSchemas = false,
    policies = [],
    migratedRevision,
    membership,
    instances,
  } = store;
  const record = restoredRecord(store);
  const recordKey = auditKey(ringOf("storeRestored"), { number: 1, numberInRing: 1 });
  const usedBytes = store.usedBytes + rowBytes("audit", recordKey, record);
  const { index: appliedIndex, term: appliedTerm } = restoredPosition;
  // Older revisions count as compacted, so a client that requests one must restart from the current
  // state.
  const counters = {
    appliedIndex,
    appliedTerm,
    revision,
    compactRevision: revision,
    usedBytes,
    clusterVersion: clusterVersionSupported,
    ...(hasSchemas ? { schemasRevision: revision } : {}),
    ...(policies.length > 0 ? { policies } : {}),
    ...(migratedRevision === undefined ? {} : { migratedRevision }),
    horizons: [{ prefix: "", revision, wallTimeMs: store.wallTimeMs }],
  };
  return [
    { table: "meta", key: metaKey, record: { ...initialMeta({ storeId }), ...counters } },
    { table: "members", key: membersKey, record: membership },
    { table: "members", key: initialMembersKey, record: membership },
    { table: "audit", key: recordKey, record },
    ...Object.entries(instances).map(
      ([id, instanceId]): TableWrite => ({
        table: "nodes",
        key: id,
        record: beforeHello(instanceId),
      }),
    ),
  ];
}
