import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { Config } from "../config/config.ts";
import { toNodeId } from "../raft/types.ts";
import { accessOf } from "../transport/authentication.ts";
import { type GenesisResponse, requestGenesis } from "../transport/genesis.ts";
import type { ForeignCaller } from "../transport/handshake.ts";
import { PeerAgents, type PeerCredentials } from "../transport/peer-connection.ts";
import { PeerServer } from "../transport/peer-server.ts";
import { recordsIn } from "./directory-records.ts";
import type { BootstrapPorts } from "./ports.ts";

/** Lock the data directory before using `records`. */
export function realPorts(config: Config, credentials: PeerCredentials | undefined): BootstrapPorts {
  const { nodeId, tickMs, electionTicks } = config;
  const caller = {
    nodeId: toNodeId(nodeId),
    access: accessOf(config),
    agents: new PeerAgents(credentials),
    timeoutMs: Math.max(1000, tickMs * electionTicks),
  };
  return {
    records: recordsIn(config.dataDir),
    newInstanceId: () => randomUUID(),
    // 128 random bits in few characters: each call carries many run ids.
    newRunId: () => randomBytes(16).toString("base64url"),
    monotonicMs: () => performance.now(),
    pause: (delayMs, end) => delay(delayMs, undefined, { signal: end }).catch(() => undefined),
    queryPeer: (peerUrl, expected) => requestGenesis(peerUrl, { ...caller, expected }),
    serveFormation: async (respond, options) => {
      const server = await openFormationPort(config, { ...options, respond, credentials });
      return () => server.close();
    },
  };
}

/** Opens the peer port for formation queries only. */
function openFormationPort(
  config: Config,
  {
    respond,
    instanceId,
    onCaller,
    credentials,
  }: {
    readonly respond: () => GenesisResponse;
    readonly instanceId: string;
    readonly onCaller: (caller: ForeignCaller) => void;
    readonly credentials: PeerCredentials | undefined;
  },
): Promise<PeerServer> {
  return PeerServer.open({
    identity: {
      // No cluster has this id, so every Raft stream is rejected with a retryable error.
      clusterId: "forming",
      nodeId: toNodeId(config.nodeId),
      access: accessOf(config),
      credentials,
      self: { instanceId, start: 1, runId: "forming", ancestors: [], forgotten: 0 },
    },
    listen: { host: config.peerHost, port: config.peerPort },
    peerTimeoutMs: config.tickMs * config.electionTicks,
    ownUrl: () => config.members.find(({ id }) => id === config.nodeId)?.peerUrl ?? null,
    onMessage: () => null,
    onSnapshotChunk: () => Promise.resolve({ kind: "refused", reason: "starting" }),
    isRemoved: () => false,
    admit: () => ({ kind: "refused", isPermanent: false, code: "starting", detail: "this node has no cluster yet" }),
    onGenesis: respond,
    onForeignCaller: onCaller,
    onOpened: () => undefined,
    onClosed: () => undefined,
    onRefused: () => undefined,
  });
}
