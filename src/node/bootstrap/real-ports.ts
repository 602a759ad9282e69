import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../core/base/assert.ts";
import { err, ok, type Result } from "../../core/base/result.ts";
import { toNodeId } from "../../core/raft/types.ts";
import { urlHost } from "../settings/discovery.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { tracesOfState } from "../storage/directory.ts";
import { setMemberAside } from "../storage/former-member.ts";
import { lookups } from "../system/lookup.ts";
import { accessOf } from "../transport/authentication.ts";
import { type ClusterInfo, requestClusterInfo } from "../transport/cluster-info.ts";
import { type ForeignCaller, formingClusterId } from "../transport/handshake.ts";
import { PeerAgents, type PeerCredentials } from "../transport/peer-connection.ts";
import { PeerServer } from "../transport/peer-server.ts";
import { type BootstrapLog, type BootstrapPorts, type LookupError, recordsIn } from "./ports.ts";
import { offersState, restoringMark } from "./restoring-founder.ts";

export type RealPortsOptions = Pick<BootstrapPorts, "clusterSize"> & {
  /** Undefined unless peers use TLS. */
  readonly credentials: PeerCredentials | undefined;
  readonly log: BootstrapLog;
};

function queryTimeoutMs({ tickMs, electionTicks }: NodeSettings): number {
  return Math.max(1000, tickMs * electionTicks);
}

/**
 * A round of discovery fails if one query does, so each gets time for a TLS handshake with a node
 * that is busy starting.
 */
export function discoveryTimeoutMs(settings: NodeSettings): number {
  return 3 * queryTimeoutMs(settings);
}

/** Lock the data directory before using `records` or `setAside`. */
export function realPorts(
  settings: NodeSettings,
  { credentials, clusterSize, log }: RealPortsOptions,
): BootstrapPorts {
  const { nodeId, dataDir } = settings;
  const ownUrl = settings.discovery?.self.peerUrl;
  const caller = {
    nodeId: toNodeId(nodeId),
    access: accessOf(settings),
    agents: new PeerAgents(credentials),
    timeoutMs: queryTimeoutMs(settings),
  };
  return {
    records: recordsIn(dataDir),
    setAside: (former) => {
      if (former.standing.kind !== "refused" && tracesOfState(dataDir).length === 0) return;
      const path = setMemberAside(dataDir, former);
      log.warn(
        { path, member: former.nodeId },
        "moved a former member's files to this path; delete it when you no longer need them",
      );
    },
    clusterSize,
    resolve,
    discover: (peerUrl, discovery) =>
      requestClusterInfo(peerUrl, {
        ...caller,
        timeoutMs: discoveryTimeoutMs(settings),
        ownUrl,
        expected: null,
        discovery,
      }),
    newInstanceId: () => randomUUID() + (offersState(settings) ? restoringMark : ""),
    // 128 random bits in few characters: each call carries many incarnation ids.
    newIncarnationId: () => randomBytes(16).toString("base64url"),
    monotonicMs: () => performance.now(),
    pause: (delayMs, end) => delay(delayMs, undefined, { signal: end }).catch(() => undefined),
    queryPeer: (peerUrl, expected) => requestClusterInfo(peerUrl, { ...caller, expected }),
    serveFormation: async (respond, options) => {
      const server = await openFormationPort(settings, { ...options, respond, credentials });
      return () => server.close();
    },
  };
}

/**
 * Uses one address family, because a node may listen on only one of the two that its name has. An
 * earlier answer would not do, because it may lack the node that holds the cluster.
 */
async function resolve(peerUrl: string): Promise<Result<readonly string[], LookupError>> {
  const { protocol, hostname, port } = new URL(peerUrl);
  try {
    const all = await lookups.currentAddressesOf(hostname.replace(/^\[|\]$/g, ""));
    const family = Math.min(...all.map((one) => one.family));
    const hosts = all.filter((one) => one.family === family).map(({ address }) => urlHost(address));
    return ok(hosts.map((host) => `${protocol}//${host}${port === "" ? "" : `:${port}`}`));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return err({ code, detail: `${hostname} does not resolve: ${messageOf(error)}` });
  }
}

/** Opens the peer port for formation queries only. */
function openFormationPort(
  settings: NodeSettings,
  {
    respond,
    instanceId,
    onCaller,
    credentials,
  }: {
    readonly respond: () => ClusterInfo;
    readonly instanceId: string;
    readonly onCaller: (caller: ForeignCaller) => void;
    readonly credentials: PeerCredentials | undefined;
  },
): Promise<PeerServer> {
  return PeerServer.open({
    identity: {
      // No cluster has this id, so every Raft stream is rejected with a retryable error.
      clusterId: formingClusterId,
      nodeId: toNodeId(settings.nodeId),
      access: accessOf(settings),
      credentials,
      self: {
        instanceId,
        incarnationNumber: 1,
        incarnationId: "forming",
        ancestors: [],
        forgotten: 0,
      },
    },
    listen: { host: settings.peerHost, port: settings.peerPort },
    peerTimeoutMs: settings.tickMs * settings.electionTicks,
    ownUrl: () => settings.members.find(({ id }) => id === settings.nodeId)?.peerUrl ?? null,
    onMessage: () => null,
    onSnapshotChunk: () => Promise.resolve({ kind: "refused", reason: "starting" }),
    isRemoved: () => false,
    checkPeer: () => ({
      kind: "refused",
      isPermanent: false,
      code: "starting",
      detail: "this node has no cluster yet",
    }),
    onClusterInfo: respond,
    onForeignCaller: onCaller,
    onOpened: () => undefined,
    onClosed: () => undefined,
    onRejected: () => undefined,
  });
}
