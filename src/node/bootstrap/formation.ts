/**
 * Decides when the initial members of a cluster may start Raft. It is pure, so that the simulator
 * and a model checker can run it.
 *
 * An instance is one data directory, identified by a random id. A set maps each initial member to
 * an instance. A node has three phases:
 *
 *     new     The directory has only its instance id.
 *     locked  The node has durably chosen one set, and never chooses another.
 *     open    The node runs Raft: it votes and acknowledges entries.
 *
 * A new node locks when every other initial member reports that it is new, or when one reports a
 * locked set that contains this instance. A locked node opens when every member reports that it is
 * locked on the same set, or when any member of the cluster is open.
 *
 * Why a majority is not enough: A and B form a cluster while C is down, and commit a write. B's
 * disk is wiped. B and C, both new, would form a second cluster beside A, without that write. With
 * unanimity, A and B cannot open until C has locked on their set. The wiped B then finds C locked
 * on a set with B's old instance, and never opens.
 *
 * Why a wiped member never returns: its new instance is in no open set, because all instances of
 * that set locked before it opened. A new directory whose instance is in an open set must be a
 * backup from before it locked. It has lost its votes, and is rejected too.
 *
 * Why two sets never run together: suppose that all instances of S locked on S, and all of T on T.
 * They share no instance, because an instance locks once. Let x in S still exist. T's instance for
 * the same node is then older, and was wiped at some time t before x was created. The first node to
 * lock on T had responses from all of T, so all of T existed before t. The first to lock on S had a
 * response from x, and the rest of S locked later, so all of S existed after t. A node has one
 * instance at a time, so every instance of T has been replaced. This assumes that a response
 * reaches only the process that sent the request, which HTTP guarantees.
 *
 * Why it terminates if no directory is wiped: each node has one instance, so there is only one
 * possible set. All nodes lock on it after one round of responses, and open after a second.
 */
import { createHash } from "node:crypto";
import { unreachable } from "../../core/base/assert.ts";
import { own } from "../../core/base/objects.ts";
import type { NodeId } from "../../core/raft/types.ts";
import type {
  ClusterInfo,
  FirstMember,
  FormedCluster,
  InstanceSet,
} from "../transport/cluster-info.ts";

export type FormationPlan = {
  readonly self: NodeId;
  readonly instanceId: string;
  readonly clusterName: string;
  /** Sorted by id; `self` is one of them. */
  readonly members: readonly FirstMember[];
};

/** The durable phase of a node that has not opened yet. */
export type FormationPhase =
  | { readonly kind: "new" }
  | {
      readonly kind: "locked";
      readonly set: InstanceSet;
      readonly members?: readonly FirstMember[];
    };

/** One node's formation state. It is immutable. */
export type Formation = {
  readonly plan: FormationPlan;
  readonly standing: FormationPhase;
  /** Each other member's latest response to this process. */
  readonly responses: ReadonlyMap<NodeId, ClusterInfo>;
};

/** Why a node still waits for member `id`. */
export type Blocker = {
  readonly id: NodeId;
  /**
   * - `silent`: it does not respond.
   * - `notYet`: it is still waiting for other members.
   * - `otherInstance`: its instance differs from the one in this node's set.
   * - `otherSet`: it is locked on a different set.
   * - `otherSecret`: it rejects this node's peer secret. Only `form-cluster.ts` can detect that.
   */
  readonly why: "silent" | "notYet" | "otherInstance" | "otherSet" | "otherSecret";
};

export type FormationAction =
  | { readonly kind: "wait"; readonly blockers: readonly Blocker[] }
  /**
   * Persist `set`, then call `lockedOn`. The node must not report that it is locked before then.
   */
  | { readonly kind: "lock"; readonly set: InstanceSet }
  | { readonly kind: "open"; readonly set: InstanceSet }
  /** This data directory must never take part. `message` gives the cause and the fix. */
  | { readonly kind: "refuse"; readonly message: string };

export function beginFormation(plan: FormationPlan, standing: FormationPhase): Formation {
  return { plan, standing, responses: new Map() };
}

export function clusterInfoResponseOf({
  plan,
  standing,
}: Formation): Exclude<ClusterInfo, FormedCluster> {
  const { clusterName, members, instanceId } = plan;
  if (standing.kind === "new") return { kind: "new", instanceId, clusterName, members };
  return { kind: "locked", instanceId, clusterName, members, set: standing.set };
}

export function withResponse(formation: Formation, id: NodeId, response: ClusterInfo): Formation {
  return { ...formation, responses: new Map(formation.responses).set(id, response) };
}

/** Drops the last response of a member that has stopped responding, because it may be stale. */
export function withoutResponse(formation: Formation, id: NodeId): Formation {
  const responses = new Map(formation.responses);
  responses.delete(id);
  return { ...formation, responses };
}

/** Call once `set` is durable. */
export function lockedOn(formation: Formation, set: InstanceSet): Formation {
  return { ...formation, standing: { kind: "locked", set } };
}

export function decide(formation: Formation): FormationAction {
  const rejection = rejectionIn(formation);
  if (rejection !== undefined) return { kind: "refuse", message: rejection };
  const { standing } = formation;
  switch (standing.kind) {
    case "new":
      return decideNew(formation);
    case "locked":
      return decideLocked(formation, standing.set);
    default:
      return unreachable(standing);
  }
}

/**
 * Hashes the cluster name and the initial instances. All members compute the same id without
 * agreeing on one, and a cluster that is recreated from new data directories gets a different id.
 */
export function clusterIdOf(clusterName: string, set: InstanceSet): string {
  const instances = Object.keys(set)
    .sort()
    .map((id) => `${id}=${own(set, id)}`);
  return createHash("sha256")
    .update(JSON.stringify([clusterName, instances]))
    .digest("hex")
    .slice(0, 32);
}

/**
 * Derived from the cluster id, so that a member knows it before it has any state, even after a
 * restore.
 */
export function storeIdOf(clusterId: string): string {
  return createHash("sha256").update(`store of ${clusterId}`).digest("hex").slice(0, 16);
}

function decideNew({ plan, responses }: Formation): FormationAction {
  const blockers: Blocker[] = [];
  const set: Record<string, string> = { [plan.self]: plan.instanceId };
  for (const { id } of othersOf(plan)) {
    const response = responses.get(id);
    if (response?.kind === "locked" && own(response.set, plan.self) === plan.instanceId)
      return { kind: "lock", set: response.set };
    if (response?.kind === "new") set[id] = response.instanceId;
    else blockers.push({ id, why: response?.kind === "locked" ? "otherSet" : "silent" });
  }
  return blockers.length === 0 ? { kind: "lock", set } : { kind: "wait", blockers };
}

function decideLocked({ plan, responses }: Formation, set: InstanceSet): FormationAction {
  // Any open member, initial or not, proves that all initial members have locked.
  if ([...responses.values()].some(({ kind }) => kind === "established"))
    return { kind: "open", set };
  const blockers: Blocker[] = [];
  for (const { id } of othersOf(plan)) {
    const response = responses.get(id);
    if (response === undefined || response.kind === "established")
      blockers.push({ id, why: "silent" });
    else if (response.instanceId !== own(set, id)) blockers.push({ id, why: "otherInstance" });
    else if (response.kind === "new") blockers.push({ id, why: "notYet" });
    else if (!sameSet(response.set, set)) blockers.push({ id, why: "otherSet" });
  }
  return blockers.length === 0 ? { kind: "open", set } : { kind: "wait", blockers };
}

/** Why this data directory must not take part, or undefined if no response excludes it. */
function rejectionIn({ plan, standing, responses }: Formation): string | undefined {
  const sorted = [...responses]
    .map(([id, response]) => ({ id, response }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  for (const { id, response } of sorted) {
    if (response.kind === "established") {
      const rejection = rejectionBy({ plan, standing }, { id, response });
      if (rejection !== undefined) return rejection;
    } else if (planText(response) !== planText(plan)) {
      return (
        `this node and ${id} are configured to form different clusters. This node: ${planText(plan)}. ${id}: ${planText(response)}. ` +
        "Give all initial members the same --cluster-name and the same --initial-cluster"
      );
    }
  }
  const foreign = sorted.filter(
    ({ response }) =>
      response.kind === "locked" && own(response.set, plan.self) !== plan.instanceId,
  );
  // Wait for every response. Suppose that C is wiped, B is still locked, and A is open but slow to
  // respond. Advice based on B alone would tell the operator to start over, although the cluster
  // has formed.
  if (standing.kind !== "new" || foreign.length === 0 || sorted.length < plan.members.length - 1)
    return undefined;
  const ids = foreign.map(({ id }) => id).join(", ");
  return (
    `${ids} agreed to form the cluster with an earlier data directory of ${plan.self}. No member has served requests yet. ` +
    `To start over, stop all members, delete the data directories of ${ids}, and start all members again`
  );
}

/**
 * Why a running cluster does not accept this directory as an initial member, or undefined if it
 * does.
 */
function rejectionBy(
  { plan, standing }: Pick<Formation, "plan" | "standing">,
  {
    id,
    response,
  }: {
    readonly id: NodeId;
    readonly response: Extract<ClusterInfo, { readonly kind: "established" }>;
  },
): string | undefined {
  const { self, instanceId } = plan;
  const reason = admissionError(response, self, instanceId);
  if (reason !== undefined) return `${id} rejected this node: ${reason}`;
  const first = own(response.first, self);
  if (first === undefined) {
    return `${id} reports that the cluster was formed without ${self}: add it with keyhold member add, and start it with --join`;
  }
  if (standing.kind === "locked" && sameSet(standing.set, response.first)) {
    const { addresses } = response.membership;
    const same = plan.members.every(
      ({ id: one, peerUrl, apiUrl }) =>
        own(addresses, one)?.peerUrl === peerUrl && own(addresses, one)?.apiUrl === apiUrl,
    );
    if (same && response.clusterId === clusterIdOf(plan.clusterName, response.first))
      return undefined;
    return `${id} reports that the cluster's name or addresses differ from this node's settings: ${planText(plan)}`;
  }
  return (
    `${id} reports that ${self} has already been a member, but this data directory has no record of it, so it is an old copy. ` +
    `Remove ${self} from the cluster, and add this node under a new id with an empty data directory`
  );
}

/**
 * Why a running cluster rejects `self` with this instance, whether it is an initial member or
 * joins; undefined if it does not.
 */
export function admissionError(
  { removed, first, instances }: Extract<ClusterInfo, { readonly kind: "established" }>,
  self: NodeId,
  instanceId: string,
): string | undefined {
  if (removed.includes(self)) {
    return `${self} was removed from this cluster and its id cannot be reused: choose a new id`;
  }
  const known = own(instances, self) ?? own(first, self);
  return known === undefined || known === instanceId ? undefined : lostDataAdvice(self);
}

/** The error for a node whose id is registered with another data directory. */
export function lostDataAdvice(self: string): string {
  return (
    `${self} is registered with a different data directory. This one lacks the votes and writes that ${self} acknowledged. ` +
    `Remove ${self} from the cluster, and add this node under a new id`
  );
}

/**
 * Names the members that this node is waiting for, and what to do. No timeout ends the wait; only
 * an operator can.
 */
export function waitingMessage(
  { plan, standing }: Pick<Formation, "plan" | "standing">,
  blockers: readonly Blocker[],
): string {
  const idsWith = (why: Blocker["why"]) =>
    blockers
      .filter((blocker) => blocker.why === why)
      .map(({ id }) => id)
      .join(", ");
  const texts: string[] = [];
  const [silent, replaced, elsewhere] = [
    idsWith("silent"),
    idsWith("otherInstance"),
    idsWith("otherSet"),
  ];
  const unauthorized = idsWith("otherSecret");
  const startOver =
    `${plan.self} has never served requests. If no other member has either, stop all members, delete their data directories, ` +
    "and start them again";
  if (unauthorized !== "") {
    texts.push(
      `waiting for ${unauthorized}: peer authentication failed, because ${unauthorized} and ${plan.self} have different peer secrets. Give every node ` +
        "the same KEYHOLD_PEER_SECRET (or KEYHOLD_PEER_SECRET_FILE), and restart the nodes that you changed",
    );
  }
  if (silent !== "" && standing.kind === "new") {
    texts.push(
      `waiting for ${silent}, because a new cluster needs all of its initial members to form. Start ${silent}, or remove ${silent} from ` +
        "--initial-cluster on every node and add it later with keyhold member add",
    );
  } else if (silent !== "") {
    texts.push(
      `waiting for ${silent} to finish forming the cluster. If it is down, start ${silent} with its original data directory`,
    );
  }
  if (replaced !== "") {
    texts.push(
      `${replaced} changed its data directory while the cluster was forming. ${startOver}`,
    );
  }
  if (elsewhere !== "") {
    texts.push(
      `${elsewhere} agreed to form the cluster with a different set of data directories. ${startOver}`,
    );
  }
  return texts.length === 0
    ? "waiting for the other initial members to reach each other"
    : texts.join("; ");
}

export function sameSet(a: InstanceSet, b: InstanceSet): boolean {
  const ids = Object.keys(a);
  return ids.length === Object.keys(b).length && ids.every((id) => a[id] === own(b, id));
}

function othersOf({ self, members }: FormationPlan): readonly FirstMember[] {
  return members.filter(({ id }) => id !== self);
}

export function planText({
  clusterName,
  members,
}: Pick<FormationPlan, "clusterName" | "members">): string {
  return `${JSON.stringify(clusterName)} of ${members.map(({ id, peerUrl, apiUrl }) => `${id}=${peerUrl}|${apiUrl}`).join(",")}`;
}
