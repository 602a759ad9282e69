import { own } from "../../base/objects.ts";
import { protections } from "../../base/protections.ts";
import { ok } from "../../base/result.ts";
import type { MemberAddress, Membership, NodeId } from "../../raft/types.ts";
import type { Change } from "../change.ts";
import type { BodyOf, OutcomeOf } from "../command.ts";
import { auditMemberChange, recordMembershipRequest } from "../identity/audit-trail.ts";
import { all } from "../identity/permissions.ts";
import { labelBytesMax } from "../limits.ts";
import { agreedQuota } from "../quota.ts";
import { addChange, begin, commit, type Draft } from "../state/draft.ts";
import { membersKey } from "../state/keys.ts";
import { beforeHello } from "../state/meta.ts";
import { masterKeyIdsSinceVersion, memberUpdateSinceVersion } from "../versions.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { movesNothing } from "./moved-bytes.ts";

/** A member publishes only the first keys of a longer key file. */
export const masterKeyIdsMax = 16;

export const memberCommands = {
  memberHello: {
    tag: 9,
    fields: field.fields({
      id: field.nodeId,
      instanceId: field.identifier(labelBytesMax),
      version: field.integer(1),
      stateBytesMax: field.integer(1),
    }),
    taggedFields: field.taggedFields({
      protections: {
        tag: 1,
        codec: field.list(field.oneOf(protections), 1, protections.length),
      },
      masterKeyIds: {
        tag: 2,
        sinceVersion: masterKeyIdsSinceVersion,
        codec: field.list(field.text(8, 8), 1, masterKeyIdsMax),
      },
    }),
    permissions: () => all("cluster", "manage"),
    sender: "id",
    movedBytes: movesNothing,
    apply: memberHello,
  },
  membershipAsk: {
    tag: 18,
    // A replacement names two members.
    fields: field.fields({ ids: field.list(field.nodeId, 1, 2) }),
    permissions: () => all("cluster", "manage"),
    audited: true,
    movedBytes: movesNothing,
    apply: membershipAsk,
  },
} satisfies Partial<Definitions>;

type MemberChange = Extract<
  Change,
  { readonly kind: "memberAdded" | "memberPromoted" | "memberRemoved" }
>;
type Member = { readonly id: NodeId; readonly address: MemberAddress; readonly learner: boolean };

/**
 * Stores the membership, and reports its changes in one revision, if there are any. The instance id
 * of a removed member is kept, because a node that joins later starts from the instance ids of the
 * initial members.
 */
export function changeMembership(draft: Draft, membership: Membership): void {
  const before = membersOf(draft.tables.get("members", membersKey));
  const after = membersOf(membership);
  draft.tables.put("members", membersKey, membership);
  // The published version, disk size and protections of a removed member no longer apply.
  for (const id of before.keys()) {
    const node = draft.tables.get("nodes", id);
    if (!after.has(id) && node !== undefined)
      draft.tables.put("nodes", id, beforeHello(node.instanceId));
  }
  draft.meta.quotaBytes = agreedQuota(draft.tables);
  const changes = differences(before, after);
  if (changes.length === 0) return;
  const transaction = begin(draft);
  for (const change of changes) {
    addChange(transaction, change);
    const isUpdate =
      change.kind === "memberAdded" && before.get(change.id)?.learner === change.learner;
    if (isUpdate && draft.meta.clusterVersion >= memberUpdateSinceVersion) {
      auditMemberChange(draft, "memberUpdated", change.id, [
        change.address.peerUrl,
        change.address.apiUrl,
      ]);
    } else auditMemberChange(draft, change.kind, change.id);
  }
  commit(draft, transaction);
}

function membershipAsk(draft: Draft, { ids }: BodyOf<"membershipAsk">): OutcomeOf<"membershipAsk"> {
  recordMembershipRequest(draft, ids);
  return ok({ noted: true });
}

/**
 * A node id belongs permanently to the first instance that publishes it. Watchers receive nothing.
 */
function memberHello(
  draft: Draft,
  { id, instanceId, version, stateBytesMax, protections: has, masterKeyIds }: BodyOf<"memberHello">,
): OutcomeOf<"memberHello"> {
  const published = draft.tables.get("nodes", id);
  if (published !== undefined && published.instanceId !== instanceId) return ok(published);
  const record = { instanceId, version, stateBytesMax };
  // The member may have been removed while its command was in flight.
  if (membersOf(draft.tables.get("members", membersKey)).has(id))
    draft.tables.put("nodes", id, {
      ...record,
      ...(has && { protections: has }),
      ...(masterKeyIds && { masterKeyIds }),
    });
  draft.meta.quotaBytes = agreedQuota(draft.tables);
  return ok(record);
}

/**
 * In the order of ids. A new address, or a change of role other than a promotion, is reported as
 * `memberAdded`.
 */
function differences(
  before: ReadonlyMap<NodeId, Member>,
  after: ReadonlyMap<NodeId, Member>,
): MemberChange[] {
  const ids = [...new Set([...before.keys(), ...after.keys()])].sort();
  const changes: MemberChange[] = [];
  for (const id of ids) {
    const was = before.get(id);
    const is = after.get(id);
    if (is === undefined) changes.push({ kind: "memberRemoved", id });
    else if (
      was === undefined ||
      !sameAddress(was.address, is.address) ||
      (!was.learner && is.learner)
    ) {
      changes.push({ kind: "memberAdded", ...is });
    } else if (was.learner && !is.learner) changes.push({ kind: "memberPromoted", id });
  }
  return changes;
}

/**
 * All members. A node that votes only in the outgoing half of a joint membership is a voter until
 * that ends (§4.3).
 */
function membersOf(membership: Membership | undefined): Map<NodeId, Member> {
  const members = new Map<NodeId, Member>();
  if (membership === undefined) return members;
  const add = (ids: readonly NodeId[], learner: boolean) => {
    for (const id of ids) {
      const address = own(membership.addresses, id) ?? { peerUrl: "", apiUrl: "" };
      if (!members.has(id)) members.set(id, { id, address, learner });
    }
  };
  add(membership.voters, false);
  add(membership.votersOutgoing, false);
  add(membership.learners, true);
  add(membership.learnersNext, true);
  return members;
}

function sameAddress(a: MemberAddress, b: MemberAddress): boolean {
  return a.peerUrl === b.peerUrl && a.apiUrl === b.apiUrl;
}
