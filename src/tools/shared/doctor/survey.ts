/** Queries every node that the endpoints lead to, and groups the nodes by store. */
import type { ClusterStatus, KeyholdClient } from "../../../../openapi/client/index.ts";
import { limitIn, limitText } from "../../../core/base/reached-limit.ts";
import type { Wait } from "../../../core/base/waiting.ts";

export type StatusError = Extract<
  Awaited<ReturnType<KeyholdClient["cluster"]["status"]>>,
  { ok: false }
>["error"];

export type RunningNode = { readonly url: string; readonly status: ClusterStatus };
export type WaitingNode = Pick<Wait, "backup"> & {
  readonly url: string;
  /** A `WaitReason`, or a code that this release does not know. */
  readonly reason: string;
  readonly cause: string;
};
export type FailedNode = {
  readonly url: string;
  readonly code: string;
  readonly subcode?: string;
  readonly detail: string;
};

/** The nodes of one store that responded. */
export type Store = {
  readonly id: string;
  /** The status of its leader, or else of its most advanced node. */
  readonly best: ClusterStatus;
  readonly nodes: readonly RunningNode[];
  /** Whether a node follows a leader, which may be out of this machine's reach. */
  readonly hasLeader: boolean;
  /** The later store that its nodes have found in their backup location. */
  readonly replacedBy: string | undefined;
};

export type Survey = {
  /** The store that is most likely to be the current one comes first. */
  readonly stores: readonly Store[];
  /** The nodes that run, but have not formed or joined a cluster yet. */
  readonly waiting: readonly WaitingNode[];
  readonly failed: readonly FailedNode[];
  /** Why the first request, which may go to any endpoint, has failed. */
  readonly error: StatusError | undefined;
};

/** The timeout for one member, so that a dead one does not delay the result. */
export const memberMsMax = 1_500;

/**
 * An old node leads to the addresses of its members, and a node of the new store at one of those
 * leads to the rest.
 */
const roundsMax = 3;

/** `timeoutMs` applies to each node. */
export async function surveyOf(
  client: KeyholdClient,
  endpoints: readonly string[],
  timeoutMs = memberMsMax,
): Promise<Survey> {
  const first = await client.cluster.status();
  const running: RunningNode[] = [];
  const waiting: WaitingNode[] = [];
  const failed: FailedNode[] = [];
  const queried = new Set<string>();
  let urls = [...(first.ok ? memberUrls(first.value) : []), ...endpoints];
  for (let round = 0; round < roundsMax; round++) {
    const fresh = [...new Set(urls)].filter((url) => !queried.has(url));
    const responses = await Promise.all(
      fresh.map(async (url) => ({
        url,
        result: await client.cluster.status({ endpoint: url, timeoutMs }),
      })),
    );
    for (const { url, result } of responses) {
      queried.add(url);
      if (result.ok) running.push({ url, status: result.value });
      else if (isWaiting(result.error)) waiting.push(waitingNode(url, result.error));
      else failed.push({ ...result.error, url });
    }
    urls = storesOf(running).flatMap(({ best }) => memberUrls(best));
  }

  // A slow node may have responded only to the first request, which has a longer timeout.
  if (first.ok && !running.some(({ status }) => isSameNode(status, first.value)))
    running.push({ url: endpoints.join(" or "), status: first.value });
  return { stores: storesOf(running), waiting, failed, error: first.ok ? undefined : first.error };
}

/** One sentence for each node that failed only because it is at a limit. */
export function limitTextsOf(failed: readonly FailedNode[]): readonly string[] {
  return failed.flatMap((node) => {
    const limit = limitIn(node);
    return limit === undefined ? [] : [limitText(node.url, limit)];
  });
}

/** A status request needs no leader, so only a node without a cluster responds with `no_leader`. */
function isWaiting({ code }: { readonly code: string }): boolean {
  return code === "no_leader";
}

function waitingNode(
  url: string,
  {
    detail,
    waiting,
  }: { readonly detail: string; readonly waiting?: Omit<WaitingNode, "url" | "cause"> },
): WaitingNode {
  return { ...(waiting ?? { reason: "unknown" }), url, cause: detail };
}

/** A learner's address is unverified until it has joined, so no token is sent there. */
function memberUrls({ members }: ClusterStatus): readonly string[] {
  return members
    .filter(({ kind, version }) => kind !== "learner" || version !== null)
    .map(({ apiUrl }) => apiUrl);
}

/**
 * Groups nodes by store. A store that is not replaced comes first, then one that has a leader, then
 * the one with the highest revision: a store starts above the one that it replaces.
 */
export function storesOf(running: readonly RunningNode[]): readonly Store[] {
  const groups: [RunningNode, ...RunningNode[]][] = [];
  for (const node of running.toSorted((a, b) => mostAdvancedFirst(a.status, b.status))) {
    const group = groups.find(([{ status }]) => isSameStore(status, node.status));
    if (group === undefined) groups.push([node]);
    else group.push(node);
  }
  return groups
    .map((nodes) => ({
      id: nodes[0].status.storeId,
      best: nodes[0].status,
      nodes,
      hasLeader: nodes.some(({ status }) => status.leaderId !== null),
      replacedBy: nodes.flatMap(({ status }) => status.replacedBy ?? [])[0],
    }))
    .sort(
      (a, b) =>
        Number(a.replacedBy !== undefined) - Number(b.replacedBy !== undefined) ||
        Number(b.hasLeader) - Number(a.hasLeader) ||
        b.best.revision - a.best.revision,
    );
}

function mostAdvancedFirst(a: ClusterStatus, b: ClusterStatus): number {
  const leaderTerm = ({ role, term }: ClusterStatus) => (role === "leader" ? term : -1);
  return (
    leaderTerm(b) - leaderTerm(a) || b.appliedIndex - a.appliedIndex || b.lastIndex - a.lastIndex
  );
}

/** A node that has applied nothing may not know its store yet. */
function isSameStore(one: ClusterStatus, other: ClusterStatus): boolean {
  return (
    one.clusterId === other.clusterId &&
    (one.storeId === other.storeId || one.appliedIndex === 0 || other.appliedIndex === 0)
  );
}

function isSameNode(one: ClusterStatus, other: ClusterStatus): boolean {
  return one.nodeId === other.nodeId && isSameStore(one, other);
}
