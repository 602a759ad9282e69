/**
 * This file decides when the first members of a cluster may begin: pure, synchronous, without I/O, so that the simulator and
 * a model checker can play it.
 *
 *     new      the folder has a random instance and nothing else
 *     locked   the folder has chosen, durably and for ever, the set of all first folders (node id -> instance)
 *     open     the node takes part in Raft: it votes and acknowledges
 *
 * new -> locked: when every other first member has answered that it is new, or one has answered that it is locked on a set that holds this
 * folder. locked -> open: when every member of the set is known to be locked on that set (one that is open knows it).
 *
 *   Why two sets are never both open. Let all folders of S have locked on S, all of T on T, and let x, a folder of S, live; then no
 *   folder of T lives. They share none, because a folder locks once. The folder that T has for the id of x is older than x, else x
 *   were wiped; so it ended before some moment t, and x was made after t. The first to lock on T had heard all folders of T before
 *   that one locked, so before t: all of T were there before t. The first to lock on S had heard x, so after t, and the others of S
 *   locked after it: all of S were there after t. An id has one folder at a time, so each folder of T was replaced by that of S. This
 *   relies on one property of HTTP: only the run that asked receives the answer, after it asked.
 *
 *   Why a wiped member is not let in. Its folder is in no set that is open: to be in one it would have to lock on it, and every
 *   living member of the open set is locked on another one for ever. A folder that is new and yet in an open set is an older copy
 *   of itself, and is refused, too.
 *
 *   Why it ends when no member is wiped. Then each id has one instance, so there is only one set to lock on. As soon
 *   as all have heard of each other all are locked on it, and as soon as they have heard of each other again all are open.
 */
import { createHash } from "node:crypto";
import { unreachable } from "../base/assert.ts";
import { own } from "../base/own.ts";
import type { NodeId } from "../raft/types.ts";
import type { FirstMember, GenesisAnswer, InstanceSet } from "../transport/genesis.ts";

/** The settings of a first member, and the instance of its folder. */
export type FormationPlan = {
  readonly self: NodeId;
  readonly instanceId: string;
  readonly clusterName: string;
  /** Sorted by id; `self` is one of them. */
  readonly members: readonly FirstMember[];
};

/** How far the folder has come, as it is recorded durably. */
export type FormationPhase = { readonly kind: "new" } | { readonly kind: "locked"; readonly set: InstanceSet };

/** The whole state of one node's formation; every function here returns a new one. */
export type Formation = {
  readonly plan: FormationPlan;
  readonly standing: FormationPhase;
  /** The last answer of each other member to a question of this run. */
  readonly responses: ReadonlyMap<NodeId, GenesisAnswer>;
};

/** Why a node still waits for member `id`. */
export type Obstacle = {
  readonly id: NodeId;
  /**
   * `silent`: it does not answer. `notYet`: it answers, but still waits for other members itself. `otherFolder`: it came with another
   * folder than the one in the set of this node. `otherSet`: it is locked on a set without this folder. `otherSecret`: it refuses calls
   * of this node; only `form.ts`, which asked it, finds that out.
   */
  readonly why: "silent" | "notYet" | "otherFolder" | "otherSet" | "otherSecret";
};

/** What the node must do now. */
export type FormationAction =
  | { readonly kind: "wait"; readonly obstacles: readonly Obstacle[] }
  /** Write `set` durably, then continue with `lockedOn`; only then may this node answer that it is locked. */
  | { readonly kind: "lock"; readonly set: InstanceSet }
  | { readonly kind: "open"; readonly set: InstanceSet }
  /** This folder must never take part. `message` says why, and what to do. */
  | { readonly kind: "refuse"; readonly message: string };

/** The formation at the start of a run, without any answers. */
export function beginFormation(plan: FormationPlan, standing: FormationPhase): Formation {
  return { plan, standing, responses: new Map() };
}

/** The answer of this node to other members. */
export function genesisResponseOf({ plan, standing }: Formation): GenesisAnswer {
  const { clusterName, members, instanceId } = plan;
  if (standing.kind === "new") return { kind: "new", instanceId, clusterName, members };
  return { kind: "locked", instanceId, clusterName, members, set: standing.set };
}

/** Notes the answer of another first member to a question of this run. */
export function withResponse(formation: Formation, id: NodeId, answer: GenesisAnswer): Formation {
  return { ...formation, responses: new Map(formation.responses).set(id, answer) };
}

/** Another first member did not answer: drops its last answer, which may be outdated. */
export function withoutResponse(formation: Formation, id: NodeId): Formation {
  const responses = new Map(formation.responses);
  responses.delete(id);
  return { ...formation, responses };
}

/** The set is durable. */
export function lockedOn(formation: Formation, set: InstanceSet): Formation {
  return { ...formation, standing: { kind: "locked", set } };
}

/** Decides what to do with the answers so far. */
export function decide(formation: Formation): FormationAction {
  const refusal = refusalIn(formation);
  if (refusal !== undefined) return { kind: "refuse", message: refusal };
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
 * The id of a cluster: a hash of its name and of the random instances of its first folders. So it is the same on all of
 * them without a choice, and a cluster that is made again from other folders has another one.
 */
export function clusterIdOf(clusterName: string, set: InstanceSet): string {
  const folders = Object.keys(set)
    .sort()
    .map((id) => `${id}=${own(set, id)}`);
  return createHash("sha256")
    .update(JSON.stringify([clusterName, folders]))
    .digest("hex")
    .slice(0, 32);
}

/** The id of a cluster's store: every member knows it before it has any of the store's state, also of a store that was restored. */
export function storeIdOf(clusterId: string): string {
  return createHash("sha256").update(`store of ${clusterId}`).digest("hex").slice(0, 16);
}

function decideNew({ plan, responses }: Formation): FormationAction {
  const obstacles: Obstacle[] = [];
  const set: Record<string, string> = { [plan.self]: plan.instanceId };
  for (const { id } of othersOf(plan)) {
    const answer = responses.get(id);
    if (answer?.kind === "locked" && own(answer.set, plan.self) === plan.instanceId) return { kind: "lock", set: answer.set };
    if (answer?.kind === "new") set[id] = answer.instanceId;
    else obstacles.push({ id, why: answer?.kind === "locked" ? "otherSet" : "silent" });
  }
  return obstacles.length === 0 ? { kind: "lock", set } : { kind: "wait", obstacles };
}

function decideLocked({ plan, responses }: Formation, set: InstanceSet): FormationAction {
  // A member of the running cluster, whether an initial one or not, proves that all were locked.
  if ([...responses.values()].some(({ kind }) => kind === "established")) return { kind: "open", set };
  const obstacles: Obstacle[] = [];
  for (const { id } of othersOf(plan)) {
    const answer = responses.get(id);
    if (answer === undefined || answer.kind === "established") obstacles.push({ id, why: "silent" });
    else if (answer.instanceId !== own(set, id)) obstacles.push({ id, why: "otherFolder" });
    else if (answer.kind === "new") obstacles.push({ id, why: "notYet" });
    else if (!sameSet(answer.set, set)) obstacles.push({ id, why: "otherSet" });
  }
  return obstacles.length === 0 ? { kind: "open", set } : { kind: "wait", obstacles };
}

/** Why this folder must not take part; undefined when no answer speaks against it. */
function refusalIn({ plan, standing, responses }: Formation): string | undefined {
  const answers = [...responses].map(([id, answer]) => ({ id, answer })).sort((a, b) => (a.id < b.id ? -1 : 1));
  for (const { id, answer } of answers) {
    if (answer.kind === "established") {
      const refusal = refusedBy({ plan, standing }, { id, answer });
      if (refusal !== undefined) return refusal;
    } else if (planText(answer) !== planText(plan)) {
      return (
        `this node and ${id} are configured to form different clusters. This node: ${planText(plan)}. ${id}: ${planText(answer)}. ` +
        "Give all initial members the same --cluster-name and the same --initial-cluster"
      );
    }
  }
  const foreign = answers.filter(({ answer }) => answer.kind === "locked" && own(answer.set, plan.self) !== plan.instanceId);
  // Until all have answered, one of them may know that the cluster has begun, and then the advice is another one.
  if (standing.kind !== "new" || foreign.length === 0 || answers.length < plan.members.length - 1) return undefined;
  const ids = foreign.map(({ id }) => id).join(", ");
  return (
    `${ids} agreed to form the cluster with an earlier data directory of ${plan.self}. No member has served requests yet. ` +
    `To start over, stop all members, delete the data directories of ${ids}, and start all members again`
  );
}

/** Why a cluster that has begun does not accept this folder; undefined when it does. */
function refusedBy(
  { plan, standing }: Pick<Formation, "plan" | "standing">,
  { id, answer }: { readonly id: NodeId; readonly answer: Extract<GenesisAnswer, { readonly kind: "established" }> },
): string | undefined {
  const { self, instanceId } = plan;
  const reason = admissionError(answer, self, instanceId);
  if (reason !== undefined) return `${id} rejected this node: ${reason}`;
  const first = own(answer.first, self);
  if (first === undefined) {
    return `${id} reports that the cluster was formed without ${self}: add it with keyhold member add, and start it with --join`;
  }
  if (standing.kind === "locked" && sameSet(standing.set, answer.first)) {
    const { addresses } = answer.membership;
    const same = plan.members.every(
      ({ id: one, peerUrl, apiUrl }) => own(addresses, one)?.peerUrl === peerUrl && own(addresses, one)?.apiUrl === apiUrl,
    );
    if (same && answer.clusterId === clusterIdOf(plan.clusterName, answer.first)) return undefined;
    return `${id} reports that the cluster's name or addresses differ from this node's settings: ${planText(plan)}`;
  }
  return (
    `${id} reports that ${self} has already been a member, but this data directory has no record of it, so it is an old copy. ` +
    `Remove ${self} from the cluster, and add this node under a new id with an empty data directory`
  );
}

/** Why a cluster that has begun cannot accept `self` on this folder, whether it began with it or not; undefined when it can. */
export function admissionError(
  { removed, first, instances }: Extract<GenesisAnswer, { readonly kind: "established" }>,
  self: NodeId,
  instanceId: string,
): string | undefined {
  if (removed.includes(self)) {
    return `${self} was removed from this cluster and its id cannot be reused: choose a new id`;
  }
  const known = own(instances, self) ?? own(first, self);
  return known === undefined || known === instanceId ? undefined : lostDataAdvice(self);
}

/** Advice for the operator of a node whose id is known with another folder. */
export function lostDataAdvice(self: string): string {
  return (
    `${self} is registered with a different data directory. This one lacks the votes and writes that ${self} acknowledged. ` +
    `Remove ${self} from the cluster, and add this node under a new id`
  );
}

/** For the log, while a node waits: for which members, and what to do. No timeout ever decides this. */
export function waitingMessage({ plan, standing }: Pick<Formation, "plan" | "standing">, obstacles: readonly Obstacle[]): string {
  const those = (why: Obstacle["why"]) =>
    obstacles
      .filter((obstacle) => obstacle.why === why)
      .map(({ id }) => id)
      .join(", ");
  const texts: string[] = [];
  const [silent, replaced, elsewhere] = [those("silent"), those("otherFolder"), those("otherSet")];
  const strange = those("otherSecret");
  const startOver =
    `${plan.self} has never served requests. If no other member has either, stop all members, delete their data directories, ` +
    "and start them again";
  if (strange !== "") {
    texts.push(
      `waiting for ${strange}: peer authentication failed, because ${strange} and ${plan.self} have different peer secrets. Give every node ` +
        "the same KEYHOLD_PEER_SECRET (or KEYHOLD_PEER_SECRET_FILE), and restart the nodes that you changed",
    );
  }
  if (silent !== "" && standing.kind === "new") {
    texts.push(
      `waiting for ${silent}, because a new cluster needs all of its initial members to form. Start ${silent}, or remove ${silent} from ` +
        "--initial-cluster on every node and add it later with keyhold member add",
    );
  } else if (silent !== "") {
    texts.push(`waiting for ${silent} to finish forming the cluster. Start ${silent} with its original data directory`);
  }
  if (replaced !== "") {
    texts.push(`${replaced} changed its data directory while the cluster was forming. ${startOver}`);
  }
  if (elsewhere !== "") {
    texts.push(`${elsewhere} agreed to form the cluster with a different set of data directories. ${startOver}`);
  }
  return texts.length === 0 ? "waiting for the other initial members to reach each other" : texts.join("; ");
}

/** Whether two sets name the same folder for each of the same ids. */
export function sameSet(a: InstanceSet, b: InstanceSet): boolean {
  const ids = Object.keys(a);
  return ids.length === Object.keys(b).length && ids.every((id) => a[id] === own(b, id));
}

function othersOf({ self, members }: FormationPlan): readonly FirstMember[] {
  return members.filter(({ id }) => id !== self);
}

function planText({ clusterName, members }: Pick<FormationPlan, "clusterName" | "members">): string {
  return `${JSON.stringify(clusterName)} of ${members.map(({ id, peerUrl, apiUrl }) => `${id}=${peerUrl}|${apiUrl}`).join(",")}`;
}
