/**
 * This file asks every member of a cluster how it is, and makes one picture of the answers.
 */
import type { ClusterStatus, KeyholdClient, Result } from "../../../openapi/client/index.ts";
import type { Failure } from "../terminal/messages.ts";

/** One member, as it shows itself; `own` is undefined when it does not answer. */
export type MemberView = ClusterStatus["members"][number] & {
  readonly own: ClusterStatus | undefined;
  /** What the member is waiting for, if it is running but has not formed or joined the cluster yet. */
  readonly waiting?: string | undefined;
};

export type WaitingNode = { readonly name: string; readonly cause: string };

/** A cluster at about one moment. */
export type ClusterView = {
  /** The answer that names the members: the leader's, if one answers. */
  readonly reported: ClusterStatus;
  readonly members: readonly MemberView[];
  readonly leaderId: string | null;
  /** Voters that answer, of all voters. */
  readonly votersUp: number;
  readonly voters: number;
};

/** Milliseconds for which one member is waited for: a dead one must not hold up the picture. */
const memberMsMax = 1_500;

/** Asks one node for the members, and then each of them. Fails when no endpoint answers. */
export async function viewOf(client: KeyholdClient): Promise<Result<ClusterView, Failure>> {
  const first = await client.cluster.status();
  if (!first.ok) return first;
  const answers = new Map<string, ClusterStatus>();
  const waiting = new Map<string, string | undefined>();
  await Promise.all(
    first.value.members.map(async ({ id, apiUrl, kind, version }) => {
      // A learner's address is unverified until it has joined, so no token is sent there.
      if (kind === "learner" && version === null) return;
      const answer = await client.cluster.status({ endpoint: apiUrl, timeoutMs: memberMsMax });
      if (!answer.ok) waiting.set(id, waitingCause(answer.error));
      // Another node may have taken the address of a dead one.
      if (answer.ok && answer.value.nodeId === id && answer.value.clusterId === first.value.clusterId)
        answers.set(id, answer.value);
    }),
  );
  const leaders = [...answers.values()].filter(({ role }) => role === "leader").toSorted((a, b) => b.term - a.term);
  const reported = leaders[0] ?? first.value;
  const members = reported.members.map((member) => ({ ...member, own: answers.get(member.id), waiting: waiting.get(member.id) }));
  const voters = members.filter(({ kind }) => kind !== "learner");
  return {
    ok: true,
    value: {
      reported,
      members,
      leaderId: leaders[0]?.nodeId ?? null,
      voters: voters.length,
      votersUp: voters.filter(({ own }) => own !== undefined).length,
    },
  };
}

/** The endpoints whose nodes are running but have not formed or joined a cluster yet, and what they are waiting for. */
export async function waitingNodes(client: KeyholdClient, endpoints: readonly string[]): Promise<readonly WaitingNode[]> {
  const found = await Promise.all(
    endpoints.map(async (endpoint) => {
      const answer = await client.cluster.status({ endpoint, timeoutMs: memberMsMax });
      const cause = answer.ok ? undefined : waitingCause(answer.error);
      return cause === undefined ? [] : [{ name: endpoint, cause }];
    }),
  );
  return found.flat();
}

/** A status request needs no leader, so only a node without a cluster responds with `no_leader`. */
function waitingCause({ code, detail }: Failure): string | undefined {
  return code === "no_leader" ? detail : undefined;
}

/** How many more voters may fail before nothing can be written; negative when it cannot be now. */
export function failuresLeft({ voters, votersUp }: Pick<ClusterView, "voters" | "votersUp">): number {
  return votersUp - (Math.floor(voters / 2) + 1);
}

/** One sentence about what the cluster can still bear. */
export function healthOf(view: ClusterView): string {
  const { leaderId, voters, votersUp } = view;
  const up = `${votersUp} of ${voters} voters are reachable`;
  const left = failuresLeft(view);
  if (left < 0) return `${up}: there is no quorum, so writes fail`;
  if (leaderId === null) return `${up}, but no leader is elected yet`;
  if (left === 0) return `${up}: one more failure will lose the quorum`;
  return `${up}: the cluster can tolerate ${left} ${left === 1 ? "failure" : "failures"}`;
}
