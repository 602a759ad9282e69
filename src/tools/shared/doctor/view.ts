import type {
  BackupStatus,
  ClusterStatus,
  KeyholdClient,
  Result,
} from "../../../../openapi/client/index.ts";
import { assert } from "../../../core/base/assert.ts";
import { type Protection, protectionsIn } from "../../../core/base/protections.ts";
import { limitIn, type ReachedLimit } from "../../../core/base/reached-limit.ts";
import { confirmedLeader, namedLeader } from "./leader.ts";
import { isBehind, isReady, type NotReady, notReadyAmong } from "./readiness.ts";
import {
  limitTextsOf,
  memberMsMax,
  type RunningNode,
  type StatusError,
  type Survey,
  surveyOf,
} from "./survey.ts";

/** `own` is the member's own status, or undefined if it did not show it. */
export type MemberView = ClusterStatus["members"][number] & {
  readonly own: ClusterStatus | undefined;
  /** Whether the member showed its status only at an endpoint, and not at its API URL. */
  readonly isProxied?: boolean;
  /**
   * What the member is waiting for, if it is running but has not formed or joined the cluster yet.
   */
  readonly waiting?: string | undefined;
  /** The limit at which the member rejected the request for its status. */
  readonly limit?: ReachedLimit | undefined;
  /** Why the member is not current, although it responded and there is a leader. */
  readonly behind?: string | undefined;
};

export type ClusterView = {
  /** The status that lists the members: the leader's, if it responded. */
  readonly reported: ClusterStatus;
  readonly members: readonly MemberView[];
  readonly leaderId: string | null;
  /**
   * At least this many voters are up: those that responded and are not behind, or the quorum that
   * the leader has confirmed.
   */
  readonly votersUp: number;
  readonly voters: number;
  /** It includes the nodes at the endpoints that are no members yet. */
  readonly notReady: readonly NotReady[];
  /** As the leader sees them, or another node if there is none. Undefined if they cannot be read. */
  readonly backups?: BackupStatus | undefined;
  /** The nodes of other clusters or stores. */
  readonly foreign?: readonly RunningNode[];
  /**
   * The URLs that rejected the credentials which this cluster accepts, so that their cluster is
   * unknown.
   */
  readonly denying?: readonly string[];
};

/** Why no member showed its status. `atLimit` has a sentence for each node that is at a limit. */
export type NoView = StatusError &
  Pick<ClusterView, "notReady"> & { readonly atLimit: readonly string[] };

/** Surveys the nodes, and views the store that they serve. Fails if no member responds. */
export async function viewOf(
  client: KeyholdClient,
  endpoints: readonly string[] = [],
): Promise<Result<ClusterView, NoView>> {
  const survey = await surveyOf(client, endpoints);
  const view = await viewIn(survey, client);
  if (view !== undefined) return { ok: true, value: view };
  assert(survey.error !== undefined, "a survey without a store has an error");
  const notReady = notReadyAmong([], survey.waiting);
  return { ok: false, error: { ...survey.error, notReady, atLimit: limitTextsOf(survey.failed) } };
}

/** Views the survey's first store, and requests its backups. */
export async function viewIn(
  { stores: [store, ...others], waiting, failed }: Omit<Survey, "error">,
  client: KeyholdClient,
): Promise<ClusterView | undefined> {
  if (store === undefined) return undefined;
  const idsAt = (url: string) =>
    store.best.members.filter(({ apiUrl }) => apiUrl === url).map(({ id }) => id);
  // Another member may have taken the address of a dead one.
  const own = store.nodes.filter(({ url, status }) => idsAt(url).includes(status.nodeId));
  const isProxied = (id: string) => !own.some(({ status }) => status.nodeId === id);
  const proxied = store.nodes.filter(({ status }) => isProxied(status.nodeId));
  const statuses = [...own, ...proxied].map(({ status }) => status);
  const evidence = {
    waiting: new Map(waiting.flatMap(({ url, cause }) => idsAt(url).map((id) => [id, cause]))),
    // An address that several members share says nothing about any one of them.
    limits: new Map(
      failed.filter(({ url }) => idsAt(url).length === 1).map((node) => [node.url, limitIn(node)]),
    ),
  };
  let view = viewFrom(store.best, statuses, evidence);
  if (!canServe(view) && !view.members.every(responds)) {
    const confirmedId = await confirmedLeader(client, statuses);
    view = viewFrom(store.best, statuses, { ...evidence, confirmedId });
  }

  // A load balancer's URL may lead to another node with each request.
  const source =
    view.leaderId === null ? own[0] : own.find(({ status }) => status.nodeId === view.leaderId);
  // The node may wait a second for its destination.
  const backups =
    source && (await client.cluster.backups({ endpoint: source.url, timeoutMs: 2 * memberMsMax }));
  return {
    ...view,
    members: view.members.map((one) =>
      one.own && isProxied(one.id) ? { ...one, isProxied: true } : one,
    ),
    notReady: notReadyAmong(
      store.nodes.map(({ status }) => status),
      waiting,
    ),
    foreign: others.flatMap(({ nodes }) => nodes),
    denying: failed.filter(({ code }) => code === "unauthenticated").map(({ url }) => url),
    backups: backups?.ok === true ? backups.value : undefined,
  };
}

/** What is known besides the members' statuses. */
type Evidence = {
  /** By member id. */
  readonly waiting?: ReadonlyMap<string, string | undefined>;
  /** By API URL. */
  readonly limits?: ReadonlyMap<string, ReachedLimit | undefined>;
  /** The result of `confirmedLeader`. */
  readonly confirmedId?: string | null;
};

/**
 * Combines the statuses of the members that responded. `fallback` lists the members if none of them
 * is the leader.
 */
export function viewFrom(
  fallback: ClusterStatus,
  statuses: readonly ClusterStatus[],
  { waiting, limits, confirmedId }: Evidence = {},
): ClusterView {
  const namedId = namedLeader(statuses);
  const leader = statuses.find(({ nodeId, role }) => nodeId === namedId && role === "leader");
  const reported = leader ?? fallback;
  const isConfirmed = namedId !== null && namedId === confirmedId;
  const isAtLimit = reported.members.some(
    ({ id, apiUrl }) => id === namedId && limits?.get(apiUrl),
  );
  const leaderId = leader !== undefined || isAtLimit || isConfirmed ? namedId : null;
  const members = reported.members.map((member) => {
    const own = statuses.find(({ nodeId }) => nodeId === member.id);
    const limit = limits?.get(member.apiUrl);
    const behind =
      (own ?? limit) && leaderId !== null ? whyBehind(own, member, leaderId) : undefined;
    return {
      ...member,
      lagEntries: lagOf(member, own),
      own,
      limit,
      behind,
      waiting: waiting?.get(member.id),
    };
  });
  const voters = members.filter(({ kind }) => kind !== "learner");
  const up = voters.filter(isUp).length;
  // A voter that lags can confirm a read, but a write cannot rely on it.
  const upMax = up + voters.filter(isUnknown).length;
  return {
    reported,
    members,
    leaderId,
    notReady: notReadyAmong(statuses),
    voters: voters.length,
    votersUp: isConfirmed ? Math.max(up, Math.min(upMax, quorumOf(voters.length))) : up,
  };
}

export function responds({ own, limit }: MemberView): boolean {
  return own !== undefined || limit !== undefined;
}

/** Whether the member responds, and is not known to be behind. */
export function isUp(member: MemberView): boolean {
  return responds(member) && member.behind === undefined;
}

/**
 * Whether the member may be up although it does not respond. The leader notices a dead member only
 * once it has missed an entry.
 */
export function isUnknown(member: MemberView): boolean {
  return !responds(member) && member.waiting === undefined && member.lagging !== true;
}

function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * A leader that has had no response from a member in its term has a match index of 0 for it, whatever the
 * member's log holds.
 */
function lagOf(
  { matchIndex, lagEntries }: ClusterStatus["members"][number],
  own: ClusterStatus | undefined,
): number | null {
  if (matchIndex !== 0 || lagEntries === null) return lagEntries;
  return own === undefined ? null : Math.max(0, lagEntries - own.appliedIndex);
}

/**
 * A response to a client proves nothing about the peer network, so only a member that keeps up with
 * the leader counts.
 */
function whyBehind(
  own: ClusterStatus | undefined,
  { lagging }: ClusterStatus["members"][number],
  leaderId: string,
): string | undefined {
  if (own?.leaderId === null) return "follows no leader";
  if (own && own.leaderId !== leaderId) return `does not follow the leader ${leaderId}`;
  if (own?.quarantined) return "is quarantined";
  if (lagging !== undefined)
    return lagging ? "is too slow to store the leader's entries" : undefined;
  return own !== undefined && isBehind(own) ? "is behind the leader" : undefined;
}

/** What the cluster requires of a new node. */
export function requirementsOf({ reported, members }: ClusterView): readonly Protection[] {
  const statuses = [reported, ...members.flatMap(({ own }) => own ?? [])];
  return protectionsIn(statuses.flatMap(({ clusterRequires }) => clusterRequires));
}

/** How many more voters can certainly fail. Negative if there is no evidence of a quorum. */
export function failuresLeft({
  voters,
  votersUp,
}: Pick<ClusterView, "voters" | "votersUp">): number {
  return votersUp - quorumOf(voters);
}

/** A leader and a quorum are not enough: a replaced store has both, and rejects every write. */
export function canServe(view: ClusterView): boolean {
  const hasReadyNode = view.members.some(({ own }) => own !== undefined && isReady(own));
  return view.leaderId !== null && failuresLeft(view) >= 0 && hasReadyNode;
}

/** Describes the cluster's fault tolerance in one sentence. */
export function healthOf(view: ClusterView): string {
  const { leaderId, votersUp } = view;
  const voters = view.members.filter(({ kind }) => kind !== "learner");
  const reachable = voters.filter(isUp).length;
  const behind = voters.filter((member) => member.behind !== undefined);
  const except = behind.map((member) => `${member.id} ${member.behind}`).join(", ");
  const up = `${reachable} of ${voters.length} voters are reachable${except === "" ? "" : ` and current (${except})`}`;
  const left = failuresLeft(view);
  if (left < 0) return `${up}: there is no quorum, so writes fail`;
  if (leaderId === null && view.members.some(({ limit }) => limit !== undefined))
    return `${up}, but those that show their status know no leader`;
  if (leaderId === null) return `${up}, but no leader is elected yet`;
  if (!canServe(view)) return `${up}, but no node is ready to serve clients`;
  if (reachable < votersUp) return `${up}, but the leader ${leaderId} has a quorum, so writes work`;

  const isExact = !voters.some(isUnknown);
  if (left === 0) return `${up}: one more failure ${isExact ? "will" : "may"} lose the quorum`;
  return `${up}: the cluster can tolerate ${isExact ? "" : "at least "}${left} ${left === 1 ? "failure" : "failures"}`;
}
