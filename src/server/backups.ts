import { setTimeout as delay } from "node:timers/promises";
import type { MetricSource } from "../../api/metrics/registry.ts";
import type { BackupPort } from "../../api/ports.ts";
import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { ringOf } from "../core/machine/audit.ts";
import { auditRange, parseAuditKey } from "../core/machine/state/keys.ts";
import { readMeta } from "../core/machine/state/meta.ts";
import type { TableReader } from "../core/machine/state/tables.ts";
import type { KeyholdNode } from "../core/service/node.ts";
import { thisNode } from "../core/service/service.ts";
import { backupKeys, isKeyAgreed } from "../node/backup/backup-keys.ts";
import { openLocation } from "../node/backup/catalog.ts";
import { type Lineage, readLineage, writeLineage } from "../node/backup/lineage-file.ts";
import { LocationCheck } from "../node/backup/location-check.ts";
import { takeOverCommand } from "../node/backup/ownership.ts";
import type { S3Settings } from "../node/backup/s3-location.ts";
import { type OpenSnapshot, ScheduledBackups } from "../node/backup/scheduled-backups.ts";
import { writeSnapshot } from "../node/backup/snapshot-writer.ts";
import { turnedOff } from "../node/settings/protections.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import type { LmdbStorage } from "../node/storage/lmdb-storage.ts";
import type { MasterKeys } from "./master-keys.ts";

type Node = {
  readonly service: KeyholdNode;
  readonly storage: LmdbStorage;
  readonly masterKeys: MasterKeys;
  readonly logger: Logger;
  /** Whether this is the first start of one of the cluster's founders. */
  readonly isFounding: boolean;
};

export type NodeBackups = {
  readonly port: BackupPort;
  readonly metrics: readonly MetricSource[];
  /**
   * Finds out whether a later store has replaced this one. Await it before serving clients. If the
   * location is slow, it resolves without a result, and the check continues.
   */
  checkStore(aborted: AbortSignal | undefined): Promise<void>;
  /** Starts the schedule and the later checks, if there is a location. */
  start(): void;
  /** Aborts a backup in progress. Await it before closing the storage. */
  stop(): Promise<void>;
};

/** For a quorum to confirm the state, and for the disk to take the checkpoint. */
const timeoutMs = 30_000;
/**
 * How long a shutdown waits for a destination that hangs, such as an unreachable network file
 * system.
 */
const stopMs = 2_000;
const checkIntervalMs = 10_000;
/** How long a silent location delays a start. */
const firstCheckMsMax = 5_000;
/** How long a node's first backup waits for the voters of a new cluster to publish their keys. */
const publicationMsMax = 5_000;

export function s3SettingsOf(settings: NodeSettings, signal: AbortSignal | undefined): S3Settings {
  return {
    endpoint: settings.backupS3Endpoint,
    region: settings.backupS3Region,
    addressing: settings.backupS3Addressing,
    accessKeyId: settings.awsAccessKeyId,
    secretAccessKey: settings.awsSecretAccessKey,
    sessionToken: settings.awsSessionToken,
    variables: settings.awsVariables,
    instanceRole: settings.backupS3InstanceRole,
    signal,
  };
}

export function createBackups(settings: NodeSettings, node: Node): NodeBackups {
  const { service, masterKeys, logger } = node;
  const stopping = new AbortController();
  const { signal } = stopping;
  const openSnapshot = () => openApplied(node, signal);
  const location =
    settings.backupTo === ""
      ? undefined
      : openLocation(settings.backupTo, s3SettingsOf(settings, signal));
  const { storeId } = service.position();
  const lineage = readLineage(settings.dataDir, storeId);
  applyLineage(lineage, settings, node);
  if (location === undefined) {
    return {
      port: { openSnapshot, status: async () => undefined },
      metrics: [],
      checkStore: async () => undefined,
      start: () => undefined,
      stop: async () => stopping.abort(),
    };
  }

  let writing = Promise.resolve();
  const ownership = new LocationCheck({
    location,
    storeId,
    hasState: () => service.position().appliedIndex > 0,
    takeOverFrom: node.isFounding ? settings.takeOverFrom : "",
    lineage,
    onLineage(next) {
      applyLineage(next, settings, node);
      writing = writing
        .then(() => writeLineage(settings.dataDir, storeId, next))
        .catch((error: unknown) =>
          logger.error(
            { why: messageOf(error) },
            "failed to store whether this node's store was replaced",
          ),
        );
      return writing;
    },
    logger,
    signal,
  });
  const self = () => ({
    id: service.position().nodeId,
    keys: masterKeys.current(),
    turnsEncryptionOff: turnedOff(settings).includes("encryption"),
  });
  const awaitPublication = async () => {
    const deadlineMs = performance.now() + publicationMsMax;
    while (!isKeyAgreed(service.inside.tables, self()) && performance.now() < deadlineMs)
      await delay(50, undefined, { signal });
  };
  let publication: Promise<void> | undefined;
  const schedule = new ScheduledBackups({
    location,
    intervalMs: settings.backupIntervalMs,
    keep: settings.backupKeep,
    storeId,
    isLeader() {
      const { role, diverged, replacedBy } = service.status();
      // A replaced store no longer changes, and new backups would only displace its earlier ones.
      return role === "leader" && !diverged && replacedBy === null;
    },
    async openSnapshot() {
      publication ??= awaitPublication();
      await publication;
      await ownership.permitBackup();
      const confirmed = await service.read(
        { kind: "leaseList", after: null, limit: 1 },
        { caller: thisNode, consistency: "linearizable", minRevision: null, timeoutMs },
      );
      if (!confirmed.ok)
        throw new Error(`a quorum did not confirm this node's state (${confirmed.error.kind})`);
      return openSnapshot();
    },
    confirmState: (settle) => service.confirmState(settle),
    masterKeys: () => backupKeys(service.inside.tables, self()),
    identityIndex: () => readMeta(service.inside.tables).identityIndex,
    purgedAtMs: latestPurge(service.inside.tables),
    extraPauseMs: 60_000,
    extraDelayMs: 5_000,
    logger,
    signal,
  });
  let firstCheck: Promise<void> = Promise.resolve();
  let running: Promise<unknown> | undefined;
  return {
    port: {
      openSnapshot,
      status: async () => ({ ...(await schedule.status()), ...ownership.status }),
    },
    metrics: [
      {
        name: "keyhold_backup_last_success_timestamp_seconds",
        value: () => (schedule.lastSuccessAtMs ?? 0) / 1000,
      },
      { name: "keyhold_backup_interval_seconds", value: () => settings.backupIntervalMs / 1000 },
      { name: "keyhold_backup_failures_total", value: () => schedule.failures },
      { name: "keyhold_backups_unconfirmed", value: () => schedule.unconfirmed },
      {
        name: "keyhold_backup_rival_stores",
        value: () => ownership.status.rivalStores?.length ?? 0,
      },
    ],
    checkStore(aborted) {
      firstCheck = ownership.check();
      return waitAtMost(firstCheck, firstCheckMsMax, aborted);
    },
    start() {
      const intervalMs = Math.min(settings.backupIntervalMs, checkIntervalMs);
      running = Promise.all([ownership.run(firstCheck, intervalMs), schedule.run()]);
    },
    stop() {
      stopping.abort();
      return waitAtMost(running ?? firstCheck, stopMs);
    },
  };
}

function applyLineage(
  { replacedBy }: Lineage,
  { backupTo }: NodeSettings,
  { service, logger }: Node,
): void {
  const { storeId, replacedBy: before } = service.status();
  service.setReplacedBy(replacedBy);
  if (replacedBy === before) return;
  if (replacedBy === null) logger.info({}, "this store is not replaced, and serves again");
  else
    logger.error(
      { replacedBy },
      `store ${replacedBy} has replaced this node's store, so the node grants no lock and accepts no write. ` +
        `Stop it, and use that store. If no client has used that store, run: ${takeOverCommand(backupTo || "LOCATION", storeId, replacedBy)}`,
    );
}

async function waitAtMost(
  work: Promise<unknown>,
  ms: number,
  aborted?: AbortSignal,
): Promise<void> {
  const done = new AbortController();
  const signal = aborted === undefined ? done.signal : AbortSignal.any([done.signal, aborted]);
  await Promise.race([work, delay(ms, undefined, { signal }).catch(() => undefined)]);
  done.abort();
}

/**
 * Returns a function that finds the time of the latest purge in the audit log, which outlasts
 * elections and restarts. Each call reads only the records that are new.
 */
function latestPurge(tables: TableReader): () => number {
  let [seen, atMs] = [0, 0];
  return () => {
    const range = { ...auditRange(ringOf("configPurged"), seen), reverse: true };
    for (const [key, { action, wallTimeMs }] of tables.range("audit", range)) {
      seen = Math.max(seen, parseAuditKey(key).number);
      if (action !== "configPurged") continue;
      atMs = wallTimeMs;
      break;
    }
    return atMs;
  };
}

/** Waits for a checkpoint with everything that the node has applied, and pins it. */
async function openApplied({ service, storage }: Node, signal: AbortSignal): Promise<OpenSnapshot> {
  const { appliedIndex, storeId, nodeId } = service.position();
  const deadlineMs = performance.now() + timeoutMs;
  for (
    let saved = readMeta(storage.tables);
    saved.appliedIndex < appliedIndex || saved.storeId !== storeId;
  ) {
    if (performance.now() > deadlineMs)
      throw new Error(`the state was not written to disk within ${timeoutMs / 1000} s`);
    service.inside.requestCheckpoint();
    await delay(20, undefined, { signal });
    saved = readMeta(storage.tables);
  }
  if (service.status().diverged) throw new Error("a majority contradicts this node's state");
  const pinned = storage.openSnapshot({ meta: storage.log.base, chunkBytesMax: 0 });
  const { tables } = pinned;
  const { clusterId, protections } = service.status();
  const text = writeSnapshot(tables, { clusterId, nodeId, protections });
  const { revision, appliedIndex: logIndex } = readMeta(tables);
  return { revision, logIndex, text, close: () => pinned.close() };
}
