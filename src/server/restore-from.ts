/**
 * Builds the first state of a cluster that replaces another: from a survivor's log, from a backup,
 * or empty.
 */
import { setTimeout as delay } from "node:timers/promises";
import { findSnapshot, reserveFirstRevision } from "../backup/catalog.ts";
import { firstRevision } from "../backup/first-revision.ts";
import type { StoreOrigin } from "../backup/lineage.ts";
import { loadSnapshot } from "../backup/load-snapshot.ts";
import { type Location, whenAvailable } from "../backup/location.ts";
import { NewState } from "../backup/new-state.ts";
import { loadSurvivor } from "../backup/recover-cluster.ts";
import { checkSnapshot, InvalidSnapshot } from "../backup/snapshot-reader.ts";
import { withOwnedNode } from "../backup/stopped-node.ts";
import { takeOverAsFounder } from "../backup/takeover.ts";
import { messageOf } from "../base/assert.ts";
import type { Wait } from "../base/waiting.ts";
import type { Bootstrapped } from "../bootstrap/bootstrap.ts";
import { SettingContradicted } from "../bootstrap/errors.ts";
import { storeIdOf } from "../bootstrap/formation.ts";
import { restoringFounder, survivingLogOf } from "../bootstrap/restoring-founder.ts";
import type { NewStore } from "../machine/restore.ts";
import { restoredCounters } from "../machine/restore-keys.ts";
import { clusterVersionSupported } from "../machine/versions.ts";
import type { Membership } from "../raft/types.ts";
import type { KeyholdNode } from "../service/node.ts";
import { thisNode } from "../service/service.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { currentState, removeUnfinishedStates } from "../storage/directory.ts";
import { formerStorePath } from "../storage/former-member.ts";
import { s3SettingsOf } from "./backups.ts";
import type { EarlierBackups, Origin } from "./earlier-backups.ts";
import type { NodeLogger } from "./host.ts";
import type { MasterKeys } from "./master-keys.ts";
import { storageOptions } from "./node-options.ts";

type Host = {
  readonly masterKeys: MasterKeys;
  readonly earlier: EarlierBackups;
  readonly logger: NodeLogger;
  readonly signal: AbortSignal;
  /** Keeps the probes responding meanwhile. */
  readonly onWaiting: (cause: Wait) => void;
};

type Builder = Host & {
  readonly settings: NodeSettings;
  /** Starts the node's first state, and discards one that was started before. */
  readonly begin: () => Promise<NewState>;
};

type Source = {
  /** A path or URL, for the log. */
  readonly from?: string;
  /** Undefined for an empty store. */
  readonly origin?: Origin;
  /** Where the snapshot is. */
  readonly location?: Location;
  readonly load: (store: NewStore) => Promise<NewState>;
};

const pollMs = 200;
const waitingLogMs = 5_000;

/**
 * Builds the first state if this node is the founder that must do so and has no state yet. It waits
 * while a backup location is unavailable. After another failure it unlocks the data directory and
 * rejects, and the next start tries again: the cluster never starts empty instead.
 */
export async function restoreIfFounder(
  settings: NodeSettings,
  established: Bootstrapped,
  host: Host,
): Promise<Bootstrapped> {
  if (
    restoringFounder(established.first) !== established.nodeId ||
    currentState(settings.dataDir) !== undefined
  )
    return established;
  try {
    await whenAvailable(() => restore(settings, established, host), {
      signal: host.signal,
      onWaiting(why) {
        host.logger.warn({ why }, "cannot read the backup now; retrying");
        host.onWaiting({
          reason: "backups_unavailable",
          detail: "waiting until the backup can be read",
        });
      },
    });
    return established;
  } catch (error) {
    await established.ownership.release();
    host.signal.throwIfAborted();
    const why =
      error instanceof InvalidSnapshot ? `the snapshot ${error.message}` : messageOf(error);
    // Supervisors do not restart a node after exit code 78, but a restart helps once the disk has
    // space again.
    if (isLocalFailure(error))
      throw new Error(`cannot build the restored store: ${why}`, { cause: error });
    const lost = survivingLogOf(established.instanceId)?.storeId;
    const message =
      lost === undefined
        ? `cannot restore from KEYHOLD_RESTORE_FROM=${settings.restoreFrom}: ${why}. Correct that and start this node again. ` +
          "To turn encryption on or off, or to start without the backup, stop all nodes and empty their data directories first"
        : `cannot recover store ${lost}: ${why}. Correct that and start this node again. Its old files are unchanged in ` +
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
      ...storageOptions(settings),
      clusterId,
      nodeId,
      cipher: await masterKeys.unlock(settings.dataDir),
    });
    return state;
  };
  try {
    const source = await chooseSource(survivingLogOf(established.instanceId)?.storeId, {
      ...host,
      settings,
      begin,
    });
    const { from, origin, location = earlier.location } = source;
    const wallTimeMs = Date.now();
    const floors = {
      known: Math.max(origin?.revision ?? 0, earlier.backups[0]?.revision ?? 0),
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
    await takeOverIfAsked(
      settings,
      { storeId, from: origin?.storeId ?? settings.abandonStore, revision },
      host,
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

async function takeOverIfAsked(
  { takeOverFrom: from }: NodeSettings,
  store: StoreOrigin,
  { earlier: { location }, logger }: Host,
): Promise<void> {
  if (from === "") return;
  if (location === undefined)
    logger.warn({ from }, "KEYHOLD_TAKE_OVER_FROM has no effect without KEYHOLD_BACKUP_TO");
  else if (await takeOverAsFounder(location, store, { from, wallTimeMs: Date.now() }))
    logger.info({ destination: location.url, from }, "took the backup location over");
  else
    logger.warn(
      { from },
      "KEYHOLD_TAKE_OVER_FROM has no effect, because that store is already replaced, or has no file in the location",
    );
}

/** Resolves once the backups are known to hold no later store than the source's. */
async function chooseSource(lostStore: string | undefined, builder: Builder): Promise<Source> {
  const { settings, earlier, logger } = builder;
  const source = await (lostStore === undefined
    ? configuredSource(builder)
    : survivorSource(lostStore, builder));
  const { origin } = source;
  await awaitNoBlocker(origin, builder);
  const later = earlier.backups.find(
    ({ storeId, revision, isVerified }) =>
      isVerified && storeId === origin?.storeId && revision > origin.revision,
  );
  if (later === undefined || earlier.location === undefined) return source;
  const fields = { backup: later.name, revision: origin?.revision };
  if (lostStore === undefined || lostStore === settings.abandonStore) {
    logger.warn(
      fields,
      "a later backup of this store exists, and the settings leave its writes out",
    );
    return source;
  }
  logger.warn(fields, "a backup is ahead of the best surviving log, and is used instead");
  return snapshotSource({ location: earlier.location, name: later.name }, builder);
}

async function awaitNoBlocker(
  origin: Origin | undefined,
  { earlier, logger, signal, onWaiting }: Host,
): Promise<void> {
  for (let round = 1; ; round++) {
    const blocker = earlier.blockerFor(origin);
    if (blocker === undefined) return;
    onWaiting(blocker);
    if (round % (waitingLogMs / pollMs) === 0) logger.warn({}, blocker.detail);
    await delay(pollMs, undefined, { signal });
  }
}

async function configuredSource(builder: Builder): Promise<Source> {
  const { settings, logger, signal, begin, onWaiting } = builder;
  if (settings.restoreFrom !== "") {
    if (settings.abandonStore !== "")
      logger.warn(
        {},
        "KEYHOLD_RESTORE_FROM is set, so KEYHOLD_ABANDON_STORE does not start an empty store: a backup is restored",
      );
    onWaiting({ reason: "restoring", detail: "restoring a backup from KEYHOLD_RESTORE_FROM" });
    const found = await findSnapshot(
      settings.restoreFrom,
      s3SettingsOf(settings, signal),
      settings.takeOverFrom,
    );
    if (found.choice !== undefined) logger.warn({ chosen: found.name }, found.choice);
    return snapshotSource(found, builder);
  }
  if (settings.abandonStore === "")
    throw new Error("it is no longer set, although the cluster was founded with it");
  return {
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

async function survivorSource(
  storeId: string,
  { settings, masterKeys, logger, begin, onWaiting }: Builder,
): Promise<Source> {
  const from = formerStorePath(settings.dataDir, storeId);
  onWaiting({ reason: "recovering", detail: `recovering store ${storeId} from this node's log` });
  logger.info({ from }, "recovering from this node's log");
  const state = await begin();
  const revision = await withOwnedNode(from, masterKeys.current(), (node) =>
    loadSurvivor(state, node),
  );
  return {
    from,
    origin: { storeId, revision },
    load: (store) => state.convertTo(store).then(() => state),
  };
}

async function snapshotSource(
  { location, name }: { readonly location: Location; readonly name: string },
  { masterKeys, logger, signal, begin }: Builder,
): Promise<Source> {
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
  if (file.masterKeys !== undefined && !isEncrypted)
    logger.warn(
      { from },
      "the backup is not encrypted, so the encryption key cannot verify its origin",
    );
  return {
    from,
    origin: head,
    location,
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
