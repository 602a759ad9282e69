import type { BackupStatus, ClusterStatus, KeyholdClient, Result } from "../../openapi/client/index.ts";

/** `own` is the member's own status, or undefined if it did not respond. */
export type MemberView = ClusterStatus["members"][number] & {
  readonly own: ClusterStatus | undefined;
  /** What the member is waiting for, if it is running but has not formed or joined the cluster yet. */
  readonly waiting?: string | undefined;
};

type StatusError = Extract<Awaited<ReturnType<KeyholdClient["cluster"]["status"]>>, { ok: false }>["error"];

export type WaitingNode = { readonly name: string; readonly cause: string };

export type ClusterView = {
  /** The status that lists the members: the leader's, if it responded. */
  readonly reported: ClusterStatus;
  readonly members: readonly MemberView[];
  readonly leaderId: string | null;
  /** The number of voters that responded. */
  readonly votersUp: number;
  readonly voters: number;
  /** As the leader sees them. Undefined without a leader, or if its release has no scheduled backups. */
  readonly backups?: BackupStatus | undefined;
};

/** The timeout for one member, so that a dead one does not delay the result. */
const memberMsMax = 1_500;

/** Gets the member list from one node, then each member's own status. Fails if no endpoint responds. */
export async function viewOf(client: KeyholdClient): Promise<Result<ClusterView, StatusError>> {
  const first = await client.cluster.status();
  if (!first.ok) return first;
  const statuses: ClusterStatus[] = [];
  const waiting = new Map<string, string | undefined>();
  await Promise.all(
    first.value.members.map(async ({ id, apiUrl, kind, version }) => {
      // A learner's address is unverified until it has joined, so no token is sent there.
      if (kind === "learner" && version === null) return;
      const status = await client.cluster.status({ endpoint: apiUrl, timeoutMs: memberMsMax });
      if (!status.ok) waiting.set(id, waitingCause(status.error));
      // Another node may have taken the address of a dead one.
      if (status.ok && status.value.nodeId === id && status.value.clusterId === first.value.clusterId)
        statuses.push(status.value);
    }),
  );
  const view = viewFrom(first.value, statuses, waiting);
  const leader = view.members.find(({ id }) => id === view.leaderId);
  // The node may wait a second for its destination.
  const backups = leader && (await client.cluster.backups({ endpoint: leader.apiUrl, timeoutMs: 2 * memberMsMax }));
  return { ok: true, value: { ...view, backups: backups?.ok === true ? backups.value : undefined } };
}

/** Combines the statuses of the members that responded. `fallback` lists the members if none of them is the leader. */
export function viewFrom(
  fallback: ClusterStatus,
  statuses: readonly ClusterStatus[],
  waiting?: ReadonlyMap<string, string | undefined>,
): ClusterView {
  const [leader] = statuses.filter(({ role }) => role === "leader").toSorted((a, b) => b.term - a.term);
  const reported = leader ?? fallback;
  const members = reported.members.map((member) => ({
    ...member,
    own: statuses.find(({ nodeId }) => nodeId === member.id),
    waiting: waiting?.get(member.id),
  }));
  const voters = members.filter(({ kind }) => kind !== "learner");
  return {
    reported,
    members,
    leaderId: leader?.nodeId ?? null,
    voters: voters.length,
    votersUp: voters.filter(({ own }) => own !== undefined).length,
  };
}

/** The endpoints whose nodes are running but have not formed or joined a cluster yet, and what they are waiting for. */
export async function waitingNodes(client: KeyholdClient, endpoints: readonly string[]): Promise<readonly WaitingNode[]> {
  const found = await Promise.all(
    endpoints.map(async (endpoint) => {
      const status = await client.cluster.status({ endpoint, timeoutMs: memberMsMax });
      const cause = status.ok ? undefined : waitingCause(status.error);
      return cause === undefined ? [] : [{ name: endpoint, cause }];
    }),
  );
  return found.flat();
}

/** A status request needs no leader, so only a node without a cluster responds with `no_leader`. */
function waitingCause({ code, detail }: { readonly code: string; readonly detail: string }): string | undefined {
  return code === "no_leader" ? detail : undefined;
}

/** How many more voters can fail before the quorum is lost. Negative if it is lost already. */
export function failuresLeft({ voters, votersUp }: Pick<ClusterView, "voters" | "votersUp">): number {
  return votersUp - (Math.floor(voters / 2) + 1);
}

/** Describes the cluster's fault tolerance in one sentence. */
export function healthOf(view: ClusterView): string {
  const { leaderId, voters, votersUp } = view;
  const up = `${votersUp} of ${voters} voters are reachable`;
  const left = failuresLeft(view);
  if (left < 0) return `${up}: there is no quorum, so writes fail`;
  if (leaderId === null) return `${up}, but no leader is elected yet`;
  if (left === 0) return `${up}: one more failure will lose the quorum`;
  return `${up}: the cluster can tolerate ${left} ${left === 1 ? "failure" : "failures"}`;
}
