/**
 * This file is the composition root: it opens disk and network, puts the node between them and the API in front, and closes
 * all of it in the order that loses nothing. It is also how another program embeds a node.
 */

import { setTimeout as delay } from "node:timers/promises";
import { createContract } from "../../api/contract/contract.ts";
import { createWaitingServer } from "../../api/http/waiting-server.ts";
import { createApiServer } from "../../api/server.ts";
import { document } from "../../openapi/generated/document.ts";
import { type Bootstrapped, bootstrap } from "../bootstrap/bootstrap.ts";
import type { Established } from "../bootstrap/establish.ts";
import { recordsIn } from "../bootstrap/folder-records.ts";
import { type IncarnationErrorCode, rejectedIncarnationAdvice } from "../bootstrap/incarnations.ts";
import { createPeerChecker } from "../bootstrap/peer-checker.ts";
import { addressChecker, membershipWarning, reachabilityWarning } from "../config/address-warnings.ts";
import type { Config } from "../config/config.ts";
import { migrateDataDirectory } from "../migration/migrate.ts";
import type { Network } from "../replica/ports.ts";
import { type SnapshotChannel, SnapshotTransfer } from "../replica/snapshots/snapshot-transfer.ts";
import { SchemaProcess } from "../schemas/schema-process.ts";
import { unrecoverableLogAdvice } from "../service/cluster/readiness.ts";
import { KeyholdNode } from "../service/node.ts";
import { thisNode } from "../service/service.ts";
import { BackgroundWriter } from "../storage/checksummed-file.ts";
import { LmdbStorage } from "../storage/lmdb-storage.ts";
import { accessOf } from "../transport/authentication.ts";
import { HttpTransport } from "../transport/transport.ts";
import { apiLimits, apiTlsOf, hostNamesOf } from "./api-options.ts";
import { realApiPorts } from "./api-ports.ts";
import { daysLeftGauge } from "./certificates.ts";
import { logStorage, voteLog } from "./event-log.ts";
import { createFirstAdmin } from "./first-admin.ts";
import type { NodeHost } from "./host.ts";
import { withLocalSecret } from "./local-secret.ts";
import { withLoopDelay } from "./loop-delay.ts";
import { gaugesOf, type NodeGauge } from "./node-gauges.ts";
import { type NodeKeys, openKeys } from "./node-keys.ts";
import { migrationOptions, nodeOptions, storageOptions, transferOptions } from "./node-options.ts";
import { readPages } from "./page-files.ts";
import { protocolErrorLog } from "./protocol-errors.ts";
import { realTime } from "./real-time.ts";
import { proposeApproval } from "./recovery.ts";
import { type Retire, retirement, retirementKindOf } from "./retirement.ts";
import { transportLog } from "./stream-log.ts";

/** Milliseconds for requests under way to end by themselves at a stop, before those that only wait are ended. */
const drainMs = 500;

/** A started node. */
export type RunningNode = {
  readonly apiUrl: string;
  /**
   * Refuses new requests, ends watches with `shutting_down`, answers requests under way within the grace, closes the disk. Resolves
   * when ports and folder are free. Call once.
   */
  stop(): Promise<void>;
  /** Uses certificates and keys that were replaced now, instead of at the next regular look. */
  reloadKeys(): Promise<void>;
};

/** Resolves when the API listens; /readyz says whether a leader is known. Rejects when a port, the folder, a certificate or a key cannot be used. */
export async function startNode(configured: Config, host: NodeHost): Promise<RunningNode> {
  for (const warning of configured.warnings) host.logger.warn({}, warning);
  const config = withLocalSecret(configured, host.logger);
  const keys = await openKeys(config, host.logger);
  return startWith(config, { ...host, keys }).catch((error: unknown) => {
    keys.close();
    throw error;
  });
}

type KeyedHost = NodeHost & { readonly keys: NodeKeys };

async function startWith(config: Config, host: KeyedHost): Promise<RunningNode> {
  const { logger, keys } = host;
  const { certificates } = keys;
  const contract = createContract(document);
  const { service, close, established, gauges } = await openNode(config, host);
  const closeAll = async () => {
    service.stop();
    await close();
  };
  const api = await createApiServer({
    service,
    ports: { ...realApiPorts(certificates.calls), verifyJwt: keys.jwt?.verify },
    document,
    contract,
    logger,
    limits: apiLimits(config, logger),
    pages: readPages(),
    listen: { host: config.apiHost, port: config.apiPort },
    auth: config.auth,
    etcdFace: config.etcdFace,
    tls: apiTlsOf(config, certificates),
    hostNames: hostNamesOf(config),
    certificateDaysLeft: certificates.daysLeft,
    hasPeerCertificate: certificates.peers !== undefined,
    noLeaderAdvice: () => membershipWarning(config, service.membership()),
  }).catch(async (error: unknown) => {
    await closeAll();
    throw error;
  });
  // No step after this one waits: from here on the host stops the node.
  await endIfAborted(host.signal, async () => {
    await api.close(0);
    await closeAll();
  });
  for (const gauge of [...gauges, daysLeftGauge(certificates)]) api.metrics.add(gauge);
  logger.info({ apiUrl: api.url, dataDir: config.dataDir, clusterId: established.clusterId }, "started");
  const lostForGood = unrecoverableLogAdvice(service.status());
  if (lostForGood !== undefined) logger.error({ dataDir: config.dataDir }, lostForGood);
  const stopping = new AbortController();
  const start = { service, nodeId: established.nodeId, dataDir: config.dataDir, logger, signal: stopping.signal };
  proposeApproval(start).catch((error: unknown) =>
    logger.error({ err: error }, "failed to commit the admin recovery approval written by keyhold recover"),
  );
  if (config.auth === "required") {
    createFirstAdmin(start).catch((error: unknown) =>
      logger.error({ err: error }, "failed to create the first administrator; no client can authenticate"),
    );
  }
  return {
    apiUrl: api.url,
    reloadKeys: keys.reload,
    async stop() {
      stopping.abort();
      const closed = api.close(config.shutdownGraceMs);
      // With a transfer the successor takes over at once; otherwise the others need an election timeout.
      if (service.status().role === "leader") await service.transferLeadership(null, { caller: thisNode, timeoutMs: drainMs });
      // Requests that wait for a lock may wait for a minute; stopping the node ends them with an answer.
      await Promise.race([closed, delay(Math.min(drainMs, config.shutdownGraceMs))]);
      service.stop();
      await closed;
      // Before the folder is given up: a new master key would be written into it.
      keys.close();
      await close();
    },
  };
}

/** A started node with its disk and its network, which `close` closes; stop the node first. */
async function openNode(config: Config, host: KeyedHost): Promise<OpenNode> {
  const { logger } = host;
  const signal = host.signal ?? new AbortController().signal;
  const unreached = reachabilityWarning(config);
  if (unreached !== undefined) logger.warn({}, unreached);
  await migrateDataDirectory({ ...migrationOptions(config), unlock: host.keys.master.unlock, log: logger });
  const waiting = createWaitingServer({
    listen: { host: config.apiHost, port: config.apiPort },
    tls: apiTlsOf(config, host.keys.certificates),
    onListenFailed: (error) => logger.warn({ err: error }, "cannot open the API port while waiting for the cluster"),
  });
  const writer = new BackgroundWriter(host.onFatal);
  const established = await bootstrap(config, {
    backgroundRecords: recordsIn(config.dataDir, writer),
    onWaiting: waiting.show,
    log: logger,
    signal,
    credentials: host.keys.certificates.peers,
  }).finally(waiting.close);
  await endIfAborted(signal, () => established.ownership.release());
  const { nodeId } = established;
  const peerTimeoutMs = config.tickMs * config.electionTicks;
  const storage = await openStorage(config, host, established);
  await endIfAborted(signal, () => storage.close());
  const retire = retirement(nodeId, {
    ...host,
    onRetired: (retirement) => {
      // `stop` waits for this write, so that a restart knows it.
      if (retirement.kind === "copied" || retirement.kind === "dataLost") established.refuse(retirement.message);
      host.onRetired(retirement);
    },
  });
  const faults = protocolErrorLog({ logger, retire: () => retire("foreignHistory") });
  const checkAddress = addressChecker(config, (advice) => logger.warn({}, advice));
  // Everything is made before the peer port is opened, so whatever comes in finds all of it; nothing is sent before the node starts.
  const network: Network & SnapshotChannel = {
    send: (message) => transport.send(message),
    setPeers: (peers) => transport.setPeers(peers),
    sendChunk: (...chunk) => transport.sendChunk(...chunk),
  };
  const ports = { store: storage, channel: network, ...realTime };
  const snapshots: SnapshotTransfer = new SnapshotTransfer(transferOptions(config, peerTimeoutMs), ports, {
    currentTerm: () => service.position().term,
    leaderId: () => service.status().leaderId,
    onReceived: (received) => service.snapshotReceived(received),
    onEvent: ({ kind, ...fields }) => logger.info({ ...fields, transfer: kind }, "snapshot transfer"),
  });
  const schemas = new SchemaProcess((why) => logger.warn({ why }, "the schema validation process failed"));
  const loop = withLoopDelay(realTime);
  const service: KeyholdNode = new KeyholdNode(
    nodeOptions(config, established),
    { ...realTime, timers: loop.timers, disk: storage, network, snapshots, schemas },
    {
      onRoleChanged: ({ role, term, leaderId }) => {
        logger.info({ role, term, leaderId }, "role changed");
        checkAddress(service.membership());
      },
      onRemoved: () => retire("removed"),
      onForeignInstance: () => retire("dataLost"),
      onProtocolError: (fault) => faults.record(fault, performance.now()),
      onRequestFailed: (error) => logger.error({ err: error }, "a request failed without a response to its client"),
      onFatal: host.onFatal,
    },
  );
  const transport: HttpTransport = await openTransport(config, host, { established, retire, service, snapshots, writer }).catch(
    async (error: unknown) => {
      await storage.close();
      throw error;
    },
  );
  const closePorts = async () => {
    await snapshots.close();
    await transport.close();
    await schemas.close();
    await writer.close();
    await storage.close();
  };
  await endIfAborted(signal, closePorts);
  service.start();
  checkAddress(service.membership());
  const promiseEnd = setTimeout(established.promiseEnded, established.earlierPromiseMs);
  const logVote = voteLog(logger);
  const voteCheck = setInterval(() => logVote(service.status().voteWithheld), peerTimeoutMs);
  if (service.isRemoved(nodeId)) retire("removed");
  const close = async () => {
    clearTimeout(promiseEnd);
    clearInterval(voteCheck);
    await closePorts();
  };
  return { service, close, established, gauges: [...loop.gauges, ...gaugesOf({ service, storage, transport, faults })] };
}

/** Releases the folder when it rejects. */
async function openStorage(
  config: Config,
  { keys, logger, onFatal }: KeyedHost,
  established: Bootstrapped,
): Promise<LmdbStorage> {
  const { ownership, clusterId, nodeId, genesis: initialMembership } = established;
  const cipher = await keys.master.unlock(config.dataDir).catch(async (error: unknown) => {
    await ownership.release();
    throw error;
  });
  const owner = { ownership, clusterId, nodeId, initialMembership, cipher };
  return LmdbStorage.open({ ...storageOptions(config), ...owner, onFatal, onEvent: (event) => logStorage(logger, event) });
}

/** To be awaited after each step of a start: rejects with the reason of `signal` when it was aborted meanwhile, after `giveBack`. */
async function endIfAborted(signal: AbortSignal | undefined, giveBack: () => Promise<void>): Promise<void> {
  if (signal?.aborted !== true) return;
  await giveBack();
  throw signal.reason;
}

/** Opens the peer port for good: from here on the folder has taken part. */
async function openTransport(
  config: Config,
  { logger, keys }: KeyedHost,
  node: {
    readonly established: Established;
    readonly retire: Retire;
    readonly service: KeyholdNode;
    readonly snapshots: SnapshotTransfer;
    readonly writer: BackgroundWriter;
  },
): Promise<HttpTransport> {
  const { established, retire, service, snapshots, writer } = node;
  const { clusterId, nodeId } = established;
  const peerTimeoutMs = config.tickMs * config.electionTicks;
  established.begin();
  const refusedForGood = (by: string, code: string, detail: string) =>
    retire(retirementKindOf(code), rejectedIncarnationAdvice(nodeId, by, detail));
  return HttpTransport.open({
    clusterId,
    nodeId,
    self: established,
    listen: { host: config.peerHost, port: config.peerPort },
    peerTimeoutMs,
    bufferBytesMax: config.peerBufferBytesMax,
    access: accessOf(config),
    credentials: keys.certificates.peers,
    onMessage: (message) => service.receive(message),
    onUnreachable: (peer) => service.unreachable(peer),
    onStalled: (peer) => service.stalled(peer),
    onSnapshotChunk: (from, header, chunk) => snapshots.receiveChunk(from, header, chunk),
    onEvent: transportLog(logger),
    ownUrl: () => service.ownAddress()?.peerUrl ?? null,
    isRemoved: (caller) => service.isRemoved(caller),
    ...createPeerChecker({
      nodeId,
      self: established,
      records: recordsIn(config.dataDir, writer),
      pendingWrite: writer.pendingWrite,
      peerTimeoutMs,
      instanceOf: (id) => service.instanceOf(id),
      memberIds: service.memberIds,
      warn: (fields, message) => logger.warn(fields, message),
      onOutdated: (by, detail) => refusedForGood(by, "start_outdated" satisfies IncarnationErrorCode, detail),
    }),
    onFirstContact: established.reachedPeer,
    onRefusedForGood: refusedForGood,
    onGenesis: () => {
      const view = service.genesis();
      return view === undefined ? undefined : { kind: "established", clusterId, ...view };
    },
  });
}

type OpenNode = {
  readonly service: KeyholdNode;
  readonly close: () => Promise<void>;
  readonly established: Established;
  readonly gauges: readonly NodeGauge[];
};
