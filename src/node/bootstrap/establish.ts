import type { LocationReport } from "../../core/base/backup-report.ts";
import { memberName } from "../../core/base/member-name.ts";
import { own } from "../../core/base/objects.ts";
import { type NodeId, toNodeId } from "../../core/raft/types.ts";
import { lacksSecret, leasePromiseMsOf, noSecret } from "../settings/settings.ts";
import { StorageError } from "../storage/errors.ts";
import type { IdentityRecord, IdentityStanding } from "../storage/identity-file.ts";
import {
  currentIncarnation,
  emptyHistory,
  withIncarnation,
  withPeerContact,
} from "../storage/incarnation-history.ts";
import { type Cluster, foundedCluster, joinedCluster } from "./cluster.ts";
import { discoverCluster } from "./discovery.ts";
import { NotAdmitted, SettingContradicted } from "./errors.ts";
import { formCluster } from "./form-cluster.ts";
import { admissionError, clusterIdOf } from "./formation.ts";
import { findCluster } from "./join.ts";
import { checkLoneFounder } from "./lone-founder.ts";
import type { BootstrapOptions, BootstrapSettings } from "./ports.ts";
import { checkingProtections, checkRestart } from "./protections.ts";
import {
  offersState,
  restoringFounder,
  restoringMark,
  survivingLogOf,
  warnOfIgnoredRestore,
  withRestoringFounder,
} from "./restoring-founder.ts";

/** The identity of a node that may start Raft, and callbacks that update its `IDENTITY` file. */
export type Established = Cluster & {
  /** The member id. It differs from the configured name if the node registered itself. */
  readonly nodeId: NodeId;
  /** The random id of this data directory. */
  readonly instanceId: string;
  /** The backups that the other nodes had, if this node has yet to build the first state. */
  readonly peerBackups: readonly LocationReport[];
  /** This incarnation, as peers see it after `begin`. See `transport/incarnation.ts`. */
  readonly incarnationNumber: number;
  readonly incarnationId: string;
  readonly ancestors: readonly string[];
  readonly forgotten: number;
  /**
   * How much longer an earlier incarnation's promise not to vote may last; 0 if it made none.
   * Example: B grants leader A a read lease and restarts at once. If B then voted for C, A would
   * serve stale reads until its lease expired.
   */
  readonly earlierPromiseMs: number;
  /**
   * The duration of each promise that this incarnation makes; 0 without read leases. It is already
   * durable.
   */
  readonly leasePromiseMs: number;
  /**
   * Call after the state exists and before the node votes. From then on, the node does not start
   * without its state.
   */
  readonly begin: () => void;
  /**
   * Call when the first peer has accepted this incarnation: the next one then gets a higher number.
   */
  readonly reachedPeer: () => void;
  /**
   * Call when `earlierPromiseMs` has passed. The next incarnation then keeps only this one's
   * promises.
   */
  readonly promiseEnded: () => void;
  /**
   * Call when a peer rejects this data directory permanently. The next start then rejoins, or fails
   * with `why`.
   */
  readonly refuse: (why: string) => void;
};

/**
 * Records this incarnation and, on the first start, forms or joins a cluster. Forming waits for the
 * other initial members without a timeout. The caller must hold the lock on the data directory.
 *
 * Rejects with NotAdmitted, StorageError or SettingContradicted if the node must not start, and
 * with the signal's reason on abort.
 */
export async function establish(
  settings: BootstrapSettings,
  options: BootstrapOptions,
): Promise<Established> {
  const { records, setAside, newInstanceId, newIncarnationId } = options.ports;
  let earlier = records.readIdentity();
  if (earlier !== undefined) {
    checkOwner(earlier, settings);
    checkRestart(earlier, settings);
  }
  // A node that has only waited for its cluster has protected nothing yet.
  const wasMember = earlier?.standing.kind === "established" || earlier?.hadAuthentication === true;
  const authentication = settings.auth === "required" ? ({ hadAuthentication: true } as const) : {};
  let standing: IdentityStanding = earlier?.standing ?? { kind: "new" };
  if (earlier?.standing.kind === "refused" && rejoins(settings)) {
    setAside(earlier);
    earlier = undefined;
    standing = { kind: "new", hasSeenCluster: true };
  }
  if (standing.kind === "refused") throw new NotAdmitted(standing.why);
  const ownPromiseMs = leasePromiseMsOf(settings);
  const earlierPromiseMs = earlier?.leasePromiseMs ?? 0;
  const earlierHistory = earlier?.history ?? emptyHistory;
  const history = withIncarnation(earlierHistory, newIncarnationId());
  let identity: IdentityRecord = {
    nodeId: earlier?.nodeId ?? toNodeId(settings.nodeId),
    instanceId:
      earlier !== undefined && keepsInstanceId(earlier, settings)
        ? earlier.instanceId
        : newInstanceId(),
    // The incarnation must be durable before a peer sees it. Otherwise B could record incarnation 5
    // of A, A could crash and lose it, and B would reject A's next start as a copy. Before the
    // cluster exists, peers record no incarnations.
    history: standing.kind === "established" ? history : earlierHistory,
    // If this incarnation exits before the earlier promise expires, the next one must still keep
    // that promise.
    leasePromiseMs: Math.max(ownPromiseMs, earlierPromiseMs),
    standing,
    ...(wasMember ? authentication : {}),
  };
  const write = (change: Partial<IdentityRecord>, to = records.writeIdentity) => {
    // A crash between creating the state and `begin` leaves a state that belongs to the old id.
    if ((change.nodeId ?? identity.nodeId) !== identity.nodeId) setAside(identity);
    identity = { ...identity, ...change };
    to(identity);
  };
  // A crash may lose these writes: the next start then reuses an incarnation number, keeps a longer
  // promise, or is rejected again.
  const writeInBackground = (change: Partial<IdentityRecord>) =>
    write(change, options.backgroundRecords?.writeIdentity);
  write({});
  const ports = checkingProtections(options.ports, settings);
  const cluster = withRestoringFounder(
    await clusterOf(settings, { ...identity, standing }, { ...options, ports, write }),
  );
  const isEstablished = identity.standing.kind === "established";
  return {
    ...cluster,
    nodeId: identity.nodeId,
    instanceId: identity.instanceId,
    peerBackups: (identity.standing.kind === "locked" && identity.standing.peerBackups) || [],
    ...currentIncarnation(history),
    earlierPromiseMs,
    leasePromiseMs: ownPromiseMs,
    begin: () => {
      if (!isEstablished)
        write({ history, standing: { kind: "established", ...cluster }, ...authentication });
    },
    reachedPeer: () => writeInBackground({ history: withPeerContact(identity.history) }),
    promiseEnded: () => {
      if (identity.leasePromiseMs !== ownPromiseMs)
        writeInBackground({ leasePromiseMs: ownPromiseMs });
    },
    refuse: (why) => writeInBackground({ standing: { kind: "refused", why } }),
  };
}

/**
 * Whether a node whose data directory its cluster rejects joins again as a new instance, instead of
 * exiting.
 */
export function rejoins({
  discovery,
  autopilot,
}: Pick<BootstrapSettings, "discovery" | "autopilot">): boolean {
  return discovery !== undefined && autopilot;
}

/**
 * The instance id tells the other founders whether to restore a backup, so it follows the setting
 * while the node may still become a founder. Throws SettingContradicted if the node has already
 * agreed to found an empty cluster, whose fences would start again.
 */
function keepsInstanceId(
  { instanceId, standing }: IdentityRecord,
  settings: BootstrapSettings,
): boolean {
  const { dataDir, restoreFrom } = settings;
  if (
    restoreFrom !== "" &&
    standing.kind === "locked" &&
    restoringFounder(standing.set) === undefined
  ) {
    const message =
      `restoreFrom (KEYHOLD_RESTORE_FROM): ${dataDir} has already agreed to found an empty cluster. ` +
      "To restore the backup, stop all nodes and empty their data directories. Otherwise remove the setting";
    throw new SettingContradicted({ message, exitCode: 2 });
  }
  if (
    standing.kind !== "new" ||
    standing.hasSeenCluster === true ||
    survivingLogOf(instanceId) !== undefined
  )
    return true;
  return instanceId.endsWith(restoringMark) === offersState(settings);
}

async function clusterOf(
  settings: BootstrapSettings,
  identity: IdentityRecord & {
    readonly standing: Exclude<IdentityStanding, { readonly kind: "refused" }>;
  },
  options: BootstrapOptions & { readonly write: (change: Partial<IdentityRecord>) => void },
): Promise<Cluster> {
  const { standing: found, nodeId, instanceId } = identity;
  if (found.kind === "established") {
    const { clusterId, genesis, first } = found;
    return { clusterId, genesis, first };
  }
  const standing =
    found.kind === "new"
      ? await checkLoneFounder(settings, { standing: found, instanceId }, options)
      : found;
  const { discovery } = settings;
  if (discovery !== undefined)
    return discoverCluster({ ...settings, discovery }, { standing, instanceId }, options);
  if (settings.joinUrls.length > 0) {
    warnOfIgnoredRestore(settings, options.log);
    const running = await findCluster(settings, options);
    const reason = admissionError(running, nodeId, instanceId);
    if (reason !== undefined) throw new NotAdmitted(reason);
    return joinedCluster(running);
  }
  const first = await formCluster(settings, { standing, instanceId }, options);
  return foundedCluster(settings.clusterName, settings.members, first);
}

/**
 * Throws StorageError if the directory belongs to another node or cluster, and SettingContradicted
 * if the settings name other initial members than it has recorded. `initialCluster` may be omitted
 * once the cluster has formed, but not while it is forming.
 */
function checkOwner({ nodeId, standing }: IdentityRecord, settings: BootstrapSettings): void {
  const { dataDir, clusterName, members, initialCluster } = settings;
  const advice = "Check the configured data directory; never copy one between nodes.";
  // Only discovery can continue with a directory that has chosen an id and has not joined yet.
  const mayUseName = standing.kind !== "new" || settings.discovery !== undefined;
  if (nodeId !== settings.nodeId && !(mayUseName && memberName(nodeId) === settings.nodeId)) {
    throw new StorageError(
      "foreignNode",
      `${dataDir} belongs to node ${nodeId}, this is node ${settings.nodeId}. ${advice}`,
    );
  }
  if (standing.kind === "new" || standing.kind === "refused") return;
  const hasOthers =
    standing.kind === "established" &&
    Object.keys(standing.genesis.addresses).some((id) => id !== nodeId);
  // If `initialCluster` is omitted, `loadSettings` cannot know that this node has peers.
  if (hasOthers && lacksSecret(settings)) throw new SettingContradicted(noSecret);
  if (members.length === 0) return;
  const first = standing.kind === "locked" ? standing.set : standing.first;
  // A node that joined later need not list the initial members.
  if (own(first, nodeId) === undefined) return;
  const recorded = Object.keys(first).sort();
  const named = members.map(({ id }) => id);
  if (recorded.join() !== named.join() && (initialCluster !== "" || standing.kind === "locked")) {
    const hint =
      standing.kind === "locked"
        ? "List the same members"
        : "List the same members or remove the setting";
    const message =
      `initialCluster (KEYHOLD_INITIAL_CLUSTER): ${dataDir} was initialized with the members ${recorded.join()}, but the setting lists ${named.join()}. ` +
      `${hint}, and check that this is the node's own data directory`;
    throw new SettingContradicted({ message, exitCode: 2 });
  }
  if (standing.kind === "established" && standing.clusterId !== clusterIdOf(clusterName, first)) {
    const message = `${dataDir} belongs to a cluster whose name is not ${JSON.stringify(clusterName)}. ${advice}`;
    throw new StorageError("foreignCluster", message);
  }
}
