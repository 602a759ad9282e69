/**
 * Builds the first state of a cluster that replaces another: from a survivor's log, from a backup,
 * or empty.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { LocationReport } from "../../core/base/backup-report.ts";
import type { Logger } from "../../core/base/logger.ts";
import type { Wait } from "../../core/base/waiting.ts";
import type { NewStore } from "../../core/machine/restore.ts";
import { restoredCounters } from "../../core/machine/restore-keys.ts";
import { clusterVersionSupported } from "../../core/machine/versions.ts";
import type { Membership } from "../../core/raft/types.ts";
import type { KeyholdNode } from "../../core/service/node.ts";
import { thisNode } from "../../core/service/service.ts";
import type { Bootstrapped } from "../bootstrap/bootstrap.ts";
import { SettingContradicted } from "../bootstrap/errors.ts";
import { storeIdOf } from "../bootstrap/formation.ts";
import { restoringFounder, survivingLogOf } from "../bootstrap/restoring-founder.ts";
import type { Cipher, Keyring } from "../security/encryption.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { currentState, removeUnfinishedStates } from "../storage/directory.ts";
import { formerStorePath } from "../storage/former-member.ts";
import type { Owner } from "../storage/node-records.ts";
import { reserveFirstRevision, type SnapshotSource } from "./catalog.ts";
import {
  cannotRestore,
  type EarlierBackups,
  type FirstState,
  whyUnusable,
} from "./earlier-backups.ts";
import { firstRevision } from "./first-revision.ts";
import { loadSnapshot } from "./load-snapshot.ts";
import { whenAvailable } from "./location.ts";
import { NewState } from "./new-state.ts";
import { admitOfflineStore, awaitOwnership, isFounder } from "./new-store.ts";
import { ownershipOf, takeOverCommand } from "./ownership.ts";
import { loadSurvivor } from "./recover-cluster.ts";
import { checkProtections } from "./required-protections.ts";
import { highestRevision, laterBackup, type Origin, pathOf } from "./restore-check.ts";
import { checkSnapshot } from "./snapshot-reader.ts";
import { withOwnedNode } from "./stopped-node.ts";

type Host = {
  readonly masterKeys: {
    readonly unlock: (directory: string) => Promise<Cipher | undefined>;
    readonly current: () => Keyring | undefined;
  };
  readonly storage: Omit<Owner, "clusterId" | "nodeId" | "cipher">;
  readonly earlier: EarlierBackups;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Keeps the probes responding meanwhile. */
  readonly onWaiting: (cause: Wait) => void;
};

type Builder = Host & {
  readonly settings: NodeSettings;
  readonly peerBackups: readonly LocationReport[];
  /** Starts the node's first state, and discards one that was started before. */
  readonly begin: () => Promise<NewState>;
};

type Source = Pick<FirstState, "origin" | "listings" | "snapshot"> & {
  /** A path or URL, for the log. */
  readonly from?: string;
  readonly load: (store: NewStore) => Promise<NewState>;
};

const pollMs = 200;
const waitingLogMs = 5_000;

/**
 * Completes the founding of a store, and does nothing for a node that restarts or joins. The founder
 * that must build the first state does so. It waits while a backup location is unavailable, or
 * belongs to another store. After another failure it unlocks the data directory and rejects, and
 * the next start tries again: the cluster never starts empty instead.
 */
export async function restoreIfFounder(
  settings: NodeSettings,
  established: Bootstrapped,
  host: Host,
): Promise<Bootstrapped> {
  const restoring = restoringFounder(established.first);
  if (restoring !== established.nodeId || currentState(settings.dataDir) !== undefined) {
    const storeId = storeIdOf(established.clusterId);
    const founder = { ...host, location: host.earlier.location };
    const admitting =
      isFounder(settings.dataDir) && restoring === undefined
        ? awaitOwnership({ storeId, takeOverFrom: "" }, founder)
        : admitOfflineStore(storeId, settings, founder);
    await admitting.catch(async (error: unknown) => {
      await established.ownership.release();
      host.signal.throwIfAborted();
      throw error;
    });
    return established;
  }
  try {
    await whenAvailable(() => restore(settings, established, host), {
      signal: host.signal,
      onWaiting(why) {
        host.logger.warn({ why }, "cannot read the backup now; retrying");
        host.onWaiting({
          reason: "backups_unavailable",
          detail: `waiting until the backup can be read: ${why}`,
        });
      },
    });
    return established;
  } catch (error) {
    await established.ownership.release();
    host.signal.throwIfAborted();
    if (error instanceof SettingContradicted) throw error;
    const why = whyUnusable(error);
    // Supervisors do not restart a node after exit code 78, but a restart helps once the disk has
    // space again.
    if (isLocalFailure(error))
      throw new Error(`cannot build the restored store: ${why}`, { cause: error });
    const lost = survivingLogOf(established.instanceId)?.storeId;
    const toStartOver =
      ". To turn encryption on or off, or to start without the backup, stop all nodes and empty their data directories first";
    if (lost === undefined) throw cannotRestore(settings.restoreFrom, error, toStartOver);
    const message =
      `cannot recover store ${lost}: ${why}. Correct that and start this node again. Its old files are unchanged in ` +
      `${formerStorePath(settings.dataDir, lost)}. To ignore a later backup, set KEYHOLD_ABANDON_STORE=${lost}`;
    throw new SettingContradicted({ message, exitCode: 78 });
  }
}

function isLocalFailure(error: unknown): boolean {
  const codes: readonly unknown[] = [
    "noRoom",
    "ENOSPC",
    "EDQUOT",
    "EFBIG",
    "EIO",
    "EMFILE",
    "ENFILE",
    "ENOMEM",
  ];
  return (
    error instanceof Error &&
    (("code" in error && codes.includes(error.code)) || isLocalFailure(error.cause))
  );
}

async function restore(
  settings: NodeSettings,
  established: Bootstrapped,
  host: Host,
): Promise<void> {
  const { clusterId, nodeId, genesis: membership, first: instances } = established;
  const { masterKeys, earlier, logger } = host;
  let state: NewState | undefined;
  const begin = async () => {
    await state?.close();
    removeUnfinishedStates(settings.dataDir);
    state = new NewState();
    await state.begin({
      ...host.storage,
      clusterId,
      nodeId,
      cipher: await masterKeys.unlock(settings.dataDir),
    });
    return state;
  };
  try {
    const builder = { ...host, settings, peerBackups: established.peerBackups, begin };
    const lostStore = survivingLogOf(established.instanceId)?.storeId;
    const source = await (lostStore === undefined
      ? configuredSource(builder)
      : survivorSource(lostStore, builder));
    const { from, origin, listings, snapshot } = source;
    warnOfWritesLeftOut(source, logger);

    const location = snapshot?.location ?? earlier.location;
    const wallTimeMs = Date.now();
    const floors = {
      known: Math.max(origin?.revision ?? 0, highestRevision(listings)),
      wallTimeMs,
    };
    const revision =
      location === undefined
        ? firstRevision(floors)
        : await reserveFirstRevision(location, floors, (text) => logger.warn({}, text));
    const storeId = storeIdOf(clusterId);
    const loaded = await source.load({
      storeId,
      membership,
      instances,
      revision,
      wallTimeMs,
      delaysLocks: true,
    });
    // After loading, so that an invalid backup stops no cluster, and before the store can serve.
    const { takeOverFrom, abandonStore } = settings;
    await awaitOwnership(
      { storeId, from: { storeId: origin?.storeId ?? abandonStore, revision }, takeOverFrom },
      { ...host, location: earlier.location },
    );
    const target = listings.find(
      ({ node, url }) => node === nodeId && url === earlier.location?.url,
    );
    if (takeOverFrom !== "" && !(target && ownershipOf(target.catalog).users.has(takeOverFrom)))
      logger.warn(
        { from: takeOverFrom },
        "the nodes of the old store do not use this KEYHOLD_BACKUP_TO, so the takeover cannot stop them. " +
          `If they may still run, stop them with: ${takeOverCommand("OLD_LOCATION", storeId, takeOverFrom)}`,
      );
    await loaded.finish();
    if (origin === undefined)
      logger.warn(
        { abandoned: settings.abandonStore, revision, storeId },
        "started an empty store",
      );
    else
      logger.info({ from, savedRevision: origin.revision, revision, storeId }, "restored a backup");
  } finally {
    await state?.close();
  }
}

async function awaitFirstState(
  { earlier, peerBackups, logger, signal, onWaiting }: Builder,
  log?: Origin,
): Promise<FirstState> {
  for (let round = 1; ; round++) {
    const first = earlier.firstState(peerBackups, log);
    if (first.ok) return first.value;
    onWaiting(first.error);
    if (round % (waitingLogMs / pollMs) === 0) logger.warn({}, first.error.detail);
    await delay(pollMs, undefined, { signal });
  }
}

function warnOfWritesLeftOut({ origin, listings }: Source, logger: Logger): void {
  if (origin === undefined) return;
  const { revision } = origin;
  const later = laterBackup(origin, listings);
  if (later !== undefined)
    logger.warn(
      { backup: later.backup.name, destination: later.listing.url, revision },
      "a later backup of this store exists, and the settings leave its writes out",
    );
  const unverified = laterBackup(later?.backup ?? origin, listings, { isVerified: false });
  if (unverified !== undefined)
    logger.warn(
      { path: pathOf(unverified), node: unverified.listing.node, revision },
      "a later backup of this store has no .verified file, and is left out. It is incomplete or was withdrawn, unless that file was lost",
    );
}

async function configuredSource(builder: Builder): Promise<Source> {
  const { settings, logger, begin, onWaiting } = builder;
  if (settings.restoreFrom === "" && settings.abandonStore === "")
    throw new Error("it is no longer set, although the cluster was founded with it");
  const first = await awaitFirstState(builder);
  const { snapshot, warning } = first;
  if (snapshot !== undefined) {
    if (settings.abandonStore !== "")
      logger.warn(
        {},
        "KEYHOLD_RESTORE_FROM is set, so KEYHOLD_ABANDON_STORE does not start an empty store: a backup is restored",
      );
    if (warning !== undefined) logger.warn({ chosen: snapshot.name }, warning);
    onWaiting({ reason: "restoring", detail: "restoring a backup from KEYHOLD_RESTORE_FROM" });
    return { ...first, ...(await snapshotSource(snapshot, builder)) };
  }
  return {
    ...first,
    async load(store) {
      const state = await begin();
      const empty = {
        saved: settings.abandonStore,
        usedBytes: 0,
        clusterVersion: clusterVersionSupported,
      };
      await state.write(restoredCounters({ ...store, ...empty }));
      return state;
    },
  };
}

async function survivorSource(storeId: string, builder: Builder): Promise<Source> {
  const { settings, masterKeys, logger, begin, onWaiting } = builder;
  const from = formerStorePath(settings.dataDir, storeId);
  const recovering = () =>
    onWaiting({ reason: "recovering", detail: `recovering store ${storeId} from this node's log` });
  recovering();
  logger.info({ from }, "recovering from this node's log");
  const state = await begin();
  const log = await withOwnedNode(from, masterKeys.current(), async (node) => ({
    storeId,
    revision: await loadSurvivor(state, node),
    logIndex: node.log.lastIndex,
  }));

  const first = await awaitFirstState(builder, log);
  recovering();
  if (first.snapshot === undefined)
    return { ...first, from, load: (store) => state.convertTo(store).then(() => state) };
  logger.warn(
    { backup: first.snapshot.name, revision: log.revision },
    "a backup is ahead of the best surviving log, and is used instead",
  );
  return { ...first, ...(await snapshotSource(first.snapshot, builder)) };
}

async function snapshotSource(
  { location, name }: Required<SnapshotSource>,
  { settings, masterKeys, logger, signal, begin }: Builder,
): Promise<Pick<Source, "from" | "origin" | "load">> {
  const from = `${location.url}/${name}`;
  logger.info({ from }, "restoring a backup");
  const file = {
    masterKeys: masterKeys.current(),
    async *read() {
      for await (const chunk of location.read(name)) {
        signal.throwIfAborted();
        yield chunk;
      }
    },
  };
  const { head, isEncrypted } = await checkSnapshot(file);
  await checkProtections(file, settings);
  if (file.masterKeys !== undefined && !isEncrypted)
    logger.warn(
      { from },
      "the backup is not encrypted, so the encryption key cannot verify its origin",
    );
  return {
    from,
    origin: head,
    async load(store) {
      const state = await begin();
      await loadSnapshot(state, { ...file, head }, store);
      return state;
    },
  };
}

/**
 * Promotes each founder that started as a learner once it has caught up. Resolves when none is
 * left, or on abort.
 */
export async function promoteFounders(
  service: KeyholdNode,
  genesis: Membership,
  signal: AbortSignal,
): Promise<void> {
  const pending = () => service.membership().learners.filter((id) => genesis.learners.includes(id));
  while (!signal.aborted && pending().length > 0) {
    const ready = pending().find(
      (id) => service.status().role === "leader" && service.inside.raft.promotionError(id) === null,
    );
    if (ready !== undefined)
      await service.changeMembership(
        { kind: "promote", id: ready },
        { caller: thisNode, timeoutMs: 5_000 },
      );
    await delay(200, undefined, { signal }).catch(() => undefined);
  }
}
