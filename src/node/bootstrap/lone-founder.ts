/**
 * Keeps a member that has lost its disk from founding a second cluster alone, at the address where
 * clients expect the first. A founder with other founders learns from them that its cluster exists.
 * A lone one has only its settings, and the calls of its former peers.
 */
import type { Wait } from "../../core/base/waiting.ts";
import { isLoopback } from "../settings/settings.ts";
import type { IdentityRecord, IdentityStanding } from "../storage/identity-file.ts";
import { type ForeignCaller, formingClusterId } from "../transport/handshake.ts";
import { waitForOperator } from "./discovery.ts";
import type { BootstrapOptions, BootstrapSettings } from "./ports.ts";

type NewStanding = Extract<IdentityStanding, { readonly kind: "new" }>;

const toRejoin =
  "If this node has lost its data, give it the KEYHOLD_PEERS of the other members. If they have none, " +
  "see docs/reference/manual-membership.md#replace-a-dead-node";

const unlisted: Wait = {
  reason: "cannot_join",
  detail:
    "this node is empty and set up for peers, but no setting names its cluster, so it founds none. " +
    `${toRejoin}. To found a cluster of one, set KEYHOLD_PEERS to this node's address and KEYHOLD_CLUSTER_SIZE=1`,
};

const called: Wait = {
  reason: "cannot_join",
  detail:
    "this empty node has heard from a member of an existing cluster, so it founds no other. " +
    `${toRejoin}. If that cluster is no longer in use, stop its nodes, and empty this node's data directory`,
};

/**
 * Resolves with the standing in which an empty node may go on to form or find its cluster. If only
 * other settings can help, it reports that until the signal is aborted.
 */
export async function checkLoneFounder(
  settings: BootstrapSettings,
  { standing, instanceId }: { readonly standing: NewStanding; readonly instanceId: string },
  options: BootstrapOptions & { readonly write: (change: Partial<IdentityRecord>) => void },
): Promise<NewStanding> {
  const { discovery, members, initialCluster, peerCertFile, recoverStore } = settings;
  // A recovery has its own wait for the former members.
  const isAlone =
    discovery === undefined
      ? members.length === 1
      : discovery.mayFound && options.ports.clusterSize() === 1 && !recoverStore;
  if (!isAlone) return standing;

  const isUnlisted = discovery === undefined && initialCluster === "";
  if (isUnlisted && isSetUpForPeers(settings)) return waitForOperator(unlisted, options);

  // A bare `keyhold server` starts at once.
  const listens = standing.hasSeenCluster !== true && !(isUnlisted && peerCertFile === "");
  const caller = listens ? await awaitCaller(settings, instanceId, options) : undefined;
  const next = caller === undefined ? standing : ({ kind: "new", hasSeenCluster: true } as const);
  if (caller !== undefined) {
    // Durable, because the callers may be silent at the next start.
    options.write({ standing: next });
    options.log.warn({ caller }, called.detail);
  }
  // With discovery, such a node only joins.
  return next.hasSeenCluster === true && discovery === undefined
    ? waitForOperator(called, options)
    : next;
}

/** A peer certificate does not count: `keyhold certs node` gives one to a single node too. */
function isSetUpForPeers({ peerHost, peerSecret, localSecretFile }: BootstrapSettings): boolean {
  return !isLoopback(peerHost) || (peerSecret !== "" && localSecretFile === undefined);
}

/** Listens for one election timeout, in which every member calls an absent peer at least twice. */
async function awaitCaller(
  { nodeId, clusterName, tickMs, electionTicks }: BootstrapSettings,
  instanceId: string,
  { ports, signal }: BootstrapOptions,
): Promise<ForeignCaller | undefined> {
  let caller: ForeignCaller | undefined;
  const closePort = await ports.serveFormation(
    () => ({ kind: "new", instanceId, clusterName, members: [], name: nodeId }),
    {
      instanceId,
      onCaller: (one) => {
        if (one.clusterId !== formingClusterId) caller ??= one;
      },
    },
  );
  try {
    // In steps, so that a process that was stalled for the whole time still reads its sockets.
    for (let step = 0; step < listenSteps && caller === undefined; step++) {
      await ports.pause((tickMs * electionTicks) / listenSteps, signal);
      signal.throwIfAborted();
    }
  } finally {
    await closePort();
  }
  return caller;
}

const listenSteps = 10;
