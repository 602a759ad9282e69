// An instance ID identifies a data directory. A node ID belongs permanently to the first instance
// that is published under it.
import { type Protection, protectionsIn } from "../../base/protections.ts";
import { decodeCommand, mayBeOfKind } from "../../codec/command-codec.ts";
import { initialMembersKey, membersKey } from "../../machine/state/keys.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import { membersOf, type RaftView } from "../../raft/index.ts";
import {
  type MemberAddress,
  type Membership,
  type NodeId,
  toLogIndex,
  toNodeId,
} from "../../raft/types.ts";

/**
 * What a joining node needs to build the initial state and to recognize a replaced data directory.
 */
export type ClusterInfoView = {
  /** The membership before the first entry. */
  readonly membership: Membership;
  /** The instance ID of each initial member, by node ID. */
  readonly first: Readonly<Record<string, string>>;
  /** The instance ID of every current or former member, by node ID. */
  readonly instances: Readonly<Record<string, string>>;
  readonly removed: readonly NodeId[];
};

/** Returns undefined if the state is empty. */
export function clusterInfoOf(tables: TableReader): ClusterInfoView | undefined {
  const membership = tables.get("members", initialMembersKey);
  if (membership === undefined) return undefined;
  const instances: Record<string, string> = {};
  for (const [id, { instanceId }] of tables.range("nodes", {})) instances[id] = instanceId;
  // Some founders of a restored cluster start as learners.
  const founders: readonly string[] = membersOf(membership);
  const first = Object.fromEntries(
    Object.entries(instances).filter(([id]) => founders.includes(id)),
  );
  return {
    membership,
    first,
    instances,
    removed: tables.get("members", membersKey)?.removed ?? [],
  };
}

/**
 * What a new node needs: every protection that a member has. This node's `own` protections are
 * included before it has published them, so that a cluster is never open to a weaker node just
 * after it has formed.
 */
export function requiredProtections(
  tables: TableReader,
  own: readonly Protection[],
): readonly Protection[] {
  const members = appliedMembers(tables);
  const published = members.flatMap(({ id }) => tables.get("nodes", id)?.protections ?? []);
  return protectionsIn([...own, ...published]);
}

export type NamedAddress = MemberAddress & { readonly id: NodeId };

export function appliedMembers(tables: TableReader): readonly NamedAddress[] {
  const addresses = tables.get("members", membersKey)?.addresses ?? {};
  return Object.entries(addresses).map(([id, { peerUrl, apiUrl }]) => ({
    id: toNodeId(id),
    peerUrl,
    apiUrl,
  }));
}

/** Whether the removal of `id` has been applied on this node, and is therefore committed. */
export function isRemoved(tables: TableReader, id: NodeId): boolean {
  const membership = tables.get("members", membersKey);
  return membership?.removed.includes(id) === true && !membersOf(membership).includes(id);
}

const readBytesMax = 1024 * 1024;

/**
 * Finds the first instance ID that the unapplied entries publish for each node.
 *
 * A membership takes effect when it is appended, before it is applied. A learner is promoted only
 * after it has published its instance. So the instance of every voter is either in the applied
 * state or in these entries.
 */
export function loggedInstances(node: {
  readonly raft: RaftView;
  readonly appliedIndex: number;
}): ReadonlyMap<NodeId, string> {
  const instances = new Map<NodeId, string>();
  const { baseIndex, lastIndex } = node.raft.status;
  for (let from = Math.max(node.appliedIndex, baseIndex) + 1; from <= lastIndex;) {
    const entries = node.raft.entries({
      from: toLogIndex(from),
      to: lastIndex,
      bytesMax: readBytesMax,
    });
    from += entries.length;
    for (const { payload } of entries) {
      if (payload.kind !== "command" || !mayBeOfKind(payload.command, "memberHello")) continue;
      try {
        const { body } = decodeCommand(payload.command);
        if (body.kind === "memberHello" && !instances.has(body.id))
          instances.set(body.id, body.instanceId);
      } catch {
        // Apply will skip this malformed command too.
      }
    }
  }
  return instances;
}
