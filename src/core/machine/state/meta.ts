import { type Membership, toClusterTimeMs, toLogIndex, toTerm } from "../../raft/types.ts";
import { quotaBytesDefault } from "../limits.ts";
import { toRevision } from "../types.ts";
import { initialMembersKey, membersKey, metaKey } from "./keys.ts";
import type { MetaRecord, NodeRecord } from "./records.ts";
import type { TableReader, TableWriter } from "./tables.ts";

/** The counters before the first entry. */
export function initialMeta(options: { readonly storeId: string }): MetaRecord {
  return {
    appliedIndex: toLogIndex(0),
    appliedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    revision: toRevision(0),
    compactRevision: toRevision(0),
    historyBytes: 0,
    usedBytes: 0,
    pastBytes: 0,
    quotaBytes: quotaBytesDefault,
    requestFirst: 0,
    requestNext: 0,
    requestOldestMs: toClusterTimeMs(0),
    requestForgottenIndex: toLogIndex(0),
    leaseCount: 0,
    dueFrom: "",
    storeId: options.storeId,
    clusterVersion: 1,
    identityIndex: toLogIndex(0),
  };
}

/**
 * Returns the state machine's counters, or those of an empty store with an empty id if nothing was
 * ever written.
 */
export function readMeta(tables: TableReader): MetaRecord {
  return tables.get("meta", metaKey) ?? initialMeta({ storeId: "" });
}

/** Whether `deadlines` has any row. A wait has a lease, too. */
export function hasDeadlines({ leaseCount, delayCount = 0 }: MetaRecord): boolean {
  return leaseCount + delayCount > 0;
}

/**
 * Writes the state before the first entry, without creating a revision. It must be identical on
 * every node of a cluster.
 */
export function writeInitialState(
  tables: TableWriter,
  state: {
    readonly storeId: string;
    readonly membership: Membership;
    /**
     * The instance ids of the initial members by node id, so that a replaced data directory is
     * detected from the start. Default: none is known.
     */
    readonly instances?: Readonly<Record<string, string>>;
  },
): void {
  tables.put("meta", metaKey, initialMeta(state));
  tables.put("members", membersKey, state.membership);
  // A node that joins later starts from this membership, so that it reaches the same state.
  tables.put("members", initialMembersKey, state.membership);
  for (const [id, instanceId] of Object.entries(state.instances ?? {}))
    tables.put("nodes", id, beforeHello(instanceId));
}

/**
 * The record of a node whose instance id is known but which has not yet published its version and
 * capacity.
 */
export function beforeHello(instanceId: string): NodeRecord {
  return { instanceId, version: 0, stateBytesMax: 0 };
}
