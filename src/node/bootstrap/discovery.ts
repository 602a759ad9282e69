/**
 * Finds the cluster of a node that has no state and the same settings as all others. The node joins
 * if any peer belongs to a cluster. Otherwise the nodes choose founders, and `formation.ts` takes
 * over.
 *
 * Silence never counts as emptiness. Suppose that B and C lose their disks while A is unreachable
 * or missing from DNS. They would found a second cluster if two empty nodes were enough, or if a
 * timeout could write A off. So a node proposes founders only after a round in which every name
 * resolved, every address responded, and as many empty nodes as the cluster size took part.
 */

import { memberName } from "../../core/base/member-name.ts";
import { own } from "../../core/base/objects.ts";
import { err, ok, type Result } from "../../core/base/result.ts";
import type { Wait } from "../../core/base/waiting.ts";
import { registeredId } from "../../core/raft/registered-ids.ts";
import type { Discovery } from "../settings/discovery.ts";
import type { IdentityRecord, IdentityStanding } from "../storage/identity-file.ts";
import type { ClusterInfo, FirstMember, FormedCluster } from "../transport/cluster-info.ts";
import { type Cluster, foundedCluster, joinedCluster } from "./cluster.ts";
import { SettingContradicted } from "./errors.ts";
import {
  beginFormation,
  clusterInfoResponseOf,
  decide,
  type Formation,
  planText,
  sameSet,
  storeIdOf,
  waitingMessage,
  withResponse,
} from "./formation.ts";
import { cloneBlocker } from "./misdirected-clone.ts";
import { lockIfBackupsAgree } from "./peer-backups.ts";
import type { BootstrapOptions, BootstrapPorts, BootstrapSettings } from "./ports.ts";
import {
  bestSurvivor,
  restoringMark,
  survivingLogOf,
  warnOfIgnoredRestore,
} from "./restoring-founder.ts";
import { membersIn, type Survey, survey } from "./survey.ts";

type DiscoveryConfig = Pick<BootstrapSettings, "clusterName" | "dataDir" | "recoverStore"> & {
  readonly discovery: Discovery;
};
type DiscoveryOptions = BootstrapOptions & {
  readonly write: (change: Partial<IdentityRecord>) => void;
};
type Directory = Pick<IdentityRecord, "instanceId"> & {
  readonly standing: Extract<IdentityStanding, { readonly kind: "new" | "locked" }>;
};

const pollMs = 200;
/** Longer than it takes to start a few processes, so that a normal start logs no warning. */
const firstLogMs = 3000;
const waitingLogMs = 5000;

/**
 * Resolves once this node is a founder or a learner, and has written its member ID and instance ID.
 * It has no timeout. Rejects with the signal's reason.
 */
export async function discoverCluster(
  settings: DiscoveryConfig & Pick<BootstrapSettings, "restoreFrom" | "abandonStore">,
  directory: Directory,
  options: DiscoveryOptions,
): Promise<Cluster> {
  const wait = waiter(options);
  const onlyJoins = hasSeenCluster(directory) && !settings.recoverStore;
  const founded = onlyJoins
    ? undefined
    : await foundUnlessRunning(settings, directory, { ...options, wait });
  if (founded !== undefined) return founded;
  const blocker = settings.restoreFrom ? await cloneBlocker(settings, options.ports) : undefined;
  if (blocker !== undefined) return waitForOperator(blocker, options);
  warnOfIgnoredRestore(settings, options.log);
  return register(settings, directory, { ...options, wait });
}

function hasSeenCluster({ standing }: Pick<Directory, "standing">): boolean {
  return standing.kind === "new" && standing.hasSeenCluster === true;
}

type Waiting = DiscoveryOptions & { readonly wait: (cause: Wait) => Promise<void> };

/** Resolves with undefined if a cluster runs that this data directory is not a founder of. */
async function foundUnlessRunning(
  settings: DiscoveryConfig,
  directory: Directory,
  options: Waiting,
): Promise<Cluster | undefined> {
  const { clusterName, discovery, recoverStore } = settings;
  const { self, mayFound } = discovery;
  const { ports } = options;
  const { instanceId } = directory;
  let { standing } = directory;
  if (standing.kind === "locked" && standing.members === undefined) {
    const message = `${settings.dataDir} began to form a cluster with KEYHOLD_INITIAL_CLUSTER alone. Keep that setting until it has formed`;
    throw new SettingContradicted({ message, exitCode: 2 });
  }
  let members = standing.kind === "locked" ? (standing.members ?? []) : [];
  const formation = () =>
    beginFormation({ self: self.id, instanceId, clusterName, members }, standing);
  // A node that has seen a cluster helps to found another only from a survivor's log. Until then,
  // it keeps the others from founding.
  let applies = !hasSeenCluster(directory);
  const respond = () => ({
    ...clusterInfoResponseOf(formation()),
    backups: options.backups?.report(),
    ...(applies ? { applicant: { ...self, mayFound } } : { name: self.id }),
  });
  const closePort = await ports.serveFormation(respond, { instanceId, onCaller: () => undefined });
  try {
    for (;;) {
      const locked = standing.kind === "locked" ? members.map(({ peerUrl }) => peerUrl) : [];
      const found = await survey([...discovery.peerUrls, ...locked], {}, ports);
      options.signal.throwIfAborted();
      const running = membersIn(found, clusterName).find(
        ({ clusterId }) => !isStore(clusterId, recoverStore),
      );
      if (running !== undefined) {
        const isFounder =
          standing.kind === "locked" &&
          sameSet(standing.set, running.first) &&
          !running.removed.includes(self.id);
        return isFounder ? joinedCluster(running) : undefined;
      }
      if (standing.kind === "new") {
        applies =
          !hasSeenCluster(directory) ||
          found.responses.some((one) => offeredStore(one) === recoverStore);
        const blocker =
          stillRunning(found, recoverStore) ?? (applies ? undefined : noSurvivor(recoverStore));
        const founders =
          blocker === undefined
            ? foundersIn(found, { self, instanceId, clusterSize: ports.clusterSize() })
            : err<Wait>({ reason: "recovering", detail: blocker });
        members = founders.ok ? founders.value : [];
        if (!founders.ok) {
          await options.wait(founders.error);
          continue;
        }
      }
      const { agreed, dissent } = withAgreeing(formation(), found);
      const action = decide(agreed);
      if (action.kind === "open") return foundedCluster(clusterName, members, action.set);
      if (action.kind === "lock") {
        const next = lockIfBackupsAgree(action.set, otherApplicants(found, self.id), options);
        const blocker = next.ok ? awaitedFounders(agreed) : next.error;
        if (blocker !== undefined) await options.wait(blocker);
        if (blocker !== undefined || !next.ok) continue;
        standing = { ...next.value, members };
        // Persist before any peer sees it. The port cannot respond in between, because this write
        // is synchronous.
        options.write({ nodeId: self.id, standing });
      } else {
        const cause =
          dissent ??
          (action.kind === "wait" ? waitingMessage(agreed, action.blockers) : action.message);
        const keep = `. Before you delete a data directory, move its subdirectory store-${recoverStore} out: it has a surviving log`;
        await options.wait({ reason: "forming", detail: recoverStore ? cause + keep : cause });
      }
    }
  } finally {
    await closePort();
  }
}

/** They include the nodes that will not be founders, because any node may have a backup. */
function otherApplicants({ responses }: Survey, self: string): ReadonlyMap<string, ClusterInfo> {
  return new Map(
    responses.flatMap((one) => {
      const id = applicantOf(one);
      return id === undefined || id === self ? [] : [[id, one]];
    }),
  );
}

/**
 * A node that offers a backup locks after those that offer none. Until one of them has locked, a
 * restart with the same setting changes its instance id, and a set with the old id can never open.
 */
function awaitedFounders({ plan, responses }: Formation): Wait | undefined {
  if (!plan.instanceId.endsWith(restoringMark) || survivingLogOf(plan.instanceId)) return undefined;
  const ids = [...responses]
    .filter(([, one]) => one.kind === "new" && !one.instanceId.endsWith(restoringMark))
    .map(([id]) => id);
  if (ids.length === 0) return undefined;
  const detail = `waiting for ${ids.join(", ")} to agree, or to restart with this node's settings`;
  return { reason: "forming", detail };
}

/** The founders that this node proposes, sorted by ID, or why it proposes none. */
function foundersIn(
  { responses, failures }: Survey,
  {
    self,
    instanceId,
    clusterSize,
  }: { readonly self: FirstMember; readonly instanceId: string; readonly clusterSize: number },
): Result<readonly FirstMember[], Wait> {
  const forming = (detail: string) => err<Wait>({ reason: "forming", detail });
  for (const one of responses)
    if (one.kind === "locked" && own(one.set, self.id) === instanceId) return ok(one.members);
  if (failures.length > 0) {
    return err({
      reason: "peers_unreachable",
      detail: `waiting for a member of the cluster, or for all peers if there is no cluster yet: ${failures.join("; ")}`,
    });
  }
  const applicants = new Map<string, FirstMember & { readonly instanceId: string }>();
  const replicas: typeof applicants = new Map();
  const instances: Record<string, string> = {};
  for (const one of responses) {
    if (one.kind === "established" || one.applicant === undefined) {
      return forming(
        "a peer is not ready to found a cluster, and its log says why. It may have another KEYHOLD_CLUSTER_NAME, run an earlier " +
          "release, form a cluster without KEYHOLD_PEERS, or wait for a recovery",
      );
    }
    const { mayFound, ...member } = one.applicant;
    if ((applicants.get(member.id)?.instanceId ?? one.instanceId) !== one.instanceId) {
      return forming(`two nodes are named ${member.id}. Give each its own KEYHOLD_NODE_ID`);
    }
    instances[member.id] = one.instanceId;
    if (mayFound) applicants.set(member.id, { ...member, instanceId: one.instanceId });
    else replicas.set(member.id, { ...member, instanceId: one.instanceId });
  }
  if (new Set(responses.flatMap((one) => offeredStore(one) ?? [])).size > 1) {
    return forming(
      "the nodes offer the logs of different stores. Empty the data directories of those with the wrong one",
    );
  }
  // The best log must be among the founders, even if a spare node or a read replica has it.
  const survivor = bestSurvivor(instances)?.id;
  const replica = replicas.get(survivor ?? "");
  if (replica !== undefined) applicants.set(replica.id, replica);
  const names = [...applicants.keys()]
    .sort()
    .sort((a, b) => Number(b === survivor) - Number(a === survivor));
  if (names.length < clusterSize) {
    return forming(
      `a new cluster needs ${clusterSize} voters, but KEYHOLD_PEERS leads to ${names.length} so far: ${names.join(", ")}`,
    );
  }
  const founders = names.slice(0, clusterSize);
  if (!founders.includes(self.id))
    return forming(`waiting for ${founders.join(", ")} to form the cluster`);
  const chosen = [...applicants.values()].filter(({ id }) => founders.includes(id));
  return ok(
    chosen
      .map(({ id, peerUrl, apiUrl }) => ({ id, peerUrl, apiUrl }))
      .sort((a, b) => (a.id < b.id ? -1 : 1)),
  );
}

/**
 * Adds the responses of the founders that propose the same founders. Views of DNS differ for a
 * while, so dissent is no error.
 */
function withAgreeing(
  formation: Formation,
  { responses }: Survey,
): { readonly agreed: Formation; readonly dissent: string | undefined } {
  const { plan } = formation;
  let agreed = formation;
  let dissent: string | undefined;
  for (const one of responses) {
    if (one.kind === "established") continue;
    const id = one.applicant?.id;
    if (id === undefined || id === plan.self || !plan.members.some((member) => member.id === id))
      continue;
    if (planText(one) === planText(plan)) agreed = withResponse(agreed, id, one);
    else dissent = dissentOf(id, one, formation);
  }
  return { agreed, dissent };
}

function dissentOf(
  id: string,
  theirs: Exclude<ClusterInfo, FormedCluster>,
  { plan }: Formation,
): string {
  if (theirs.members.length === 0) return `waiting for ${id} to find its peers. Its log says why`;
  return (
    `${id} proposes the cluster ${planText(theirs)}, and this node ${planText(plan)}. ` +
    "Give all nodes the same KEYHOLD_PEERS, KEYHOLD_CLUSTER_SIZE and KEYHOLD_CLUSTER_NAME"
  );
}

/**
 * Asks the leader to add this node as a learner, until a member has applied that. A node that has
 * seen a cluster never returns to founding one, even after a restart, and its closed peer port
 * keeps the others from doing so.
 */
async function register(
  { clusterName, discovery }: DiscoveryConfig,
  directory: Directory,
  options: Waiting,
): Promise<Cluster> {
  const { self, role } = discovery;
  const { ports } = options;
  let memberUrls: readonly string[] = [];
  let join: FirstMember | undefined;
  // An instance locks once, so a directory that has locked continues as another one.
  let instanceId = directory.standing.kind === "new" ? directory.instanceId : ports.newInstanceId();
  options.write({ instanceId, standing: { kind: "new", hasSeenCluster: true } });
  for (;;) {
    // The leader may be missing from the configured peers.
    const found = await survey(
      [...discovery.peerUrls, ...memberUrls],
      join === undefined ? {} : { join },
      ports,
    );
    options.signal.throwIfAborted();
    const running = membersIn(found, clusterName);
    const listed = running.flatMap(({ roster }) => roster?.members ?? []);
    if (running.length > 0) memberUrls = [...new Set(listed.map(({ peerUrl }) => peerUrl))];
    const isUsed = (id: string) =>
      running.some(
        ({ instances, removed }) => removed.includes(id) || own(instances, id) !== undefined,
      );
    if (running.length > 0 && (join === undefined || isUsed(join.id))) {
      // The ID was removed before this node could start, or this directory is a copy from before it
      // did.
      if (isUsed(registeredId(self.id, role, instanceId))) instanceId = ports.newInstanceId();
      // An operator has added this name, and no node has taken it yet.
      const isExpected = listed.some(({ id }) => id === self.id) && !isUsed(self.id);
      join = { ...self, id: isExpected ? self.id : registeredId(self.id, role, instanceId) };
      options.write({ nodeId: join.id, instanceId });
      continue;
    }
    const accepted = running.find(({ roster }) =>
      roster?.members.some(({ id }) => id === join?.id),
    );
    if (accepted !== undefined) return joinedCluster(accepted);
    const blocker = running.find(({ roster }) => roster?.obstacle !== undefined)?.roster?.obstacle;
    const advice =
      running.length > 0
        ? "If a majority of the voters has lost its data, recover from quorum loss"
        : "No member responds. Check that KEYHOLD_PEERS leads to one. If the cluster is permanently lost, empty this node's data directory so that it can found another";
    await options.wait(
      blocker === undefined
        ? {
            reason: running.length > 0 ? "not_added" : "members_unreachable",
            detail: `waiting for the leader to add this node. ${advice}${found.failures.map((failure) => `; ${failure}`).join("")}`,
          }
        : { reason: "cannot_join", detail: `cannot join: ${blocker}` },
    );
  }
}

/**
 * For a member of the store to recover. Resolves with `stopped` when no node runs that store any
 * more and each of its voters is accounted for, or with `recovered` if the others have recovered it
 * without this node. Meanwhile it responds to its peers as a node that is not ready to found a
 * cluster, so that none is founded without its log.
 */
export async function awaitStoreStopped(
  settings: DiscoveryConfig,
  {
    instanceId,
    voters,
  }: {
    readonly instanceId: string;
    readonly voters: readonly string[];
  },
  options: BootstrapOptions,
): Promise<"stopped" | "recovered"> {
  const { clusterName, discovery, recoverStore } = settings;
  const { ports, signal } = options;
  const wait = waiter(options);
  const respond = () =>
    ({ kind: "new", instanceId, clusterName, members: [], name: discovery.self.id }) as const;
  const closePort = await ports.serveFormation(respond, { instanceId, onCaller: () => undefined });
  try {
    for (;;) {
      const found = await survey(discovery.peerUrls, {}, ports);
      signal.throwIfAborted();
      const isRecovered = membersIn(found, clusterName).some(
        ({ first }) => bestSurvivor(first)?.storeId === recoverStore,
      );
      if (isRecovered) return "recovered";
      const blocker =
        stillRunning(found, recoverStore) ??
        missingForRecovery(found, ports.clusterSize()) ??
        missingVoters(found, voters);
      if (blocker === undefined) return "stopped";
      await wait({ reason: "recovering", detail: blocker });
    }
  } finally {
    await closePort();
  }
}

function missingForRecovery(
  { responses, failures }: Survey,
  clusterSize: number,
): string | undefined {
  const advice = "Start every node, with an empty data directory if its own is lost";
  if (failures.length > 0)
    return `a recovery waits for all peers, since any may have the best log: ${failures.join("; ")}. ${advice}`;
  const waiting = new Set<string>();
  for (const one of responses) {
    if (one.kind !== "established") waiting.add(one.instanceId);
    else
      return `a peer runs the unrelated store ${storeIdOf(one.clusterId)}. Check KEYHOLD_PEERS, or move its data directory away`;
  }
  if (waiting.size >= clusterSize) return undefined;
  return `a recovery needs ${clusterSize} nodes, but KEYHOLD_PEERS leads to ${waiting.size} so far. ${advice}`;
}

/**
 * A spare node makes up the number, but not for a voter that is absent from DNS: that one may have
 * the best log.
 */
function missingVoters({ responses }: Survey, voters: readonly string[]): string | undefined {
  const present = responses.map(
    (one) => (one.kind === "new" ? one.name : undefined) ?? applicantOf(one),
  );
  const missing = [...new Set(voters.map(memberName))].filter((name) => !present.includes(name));
  if (missing.length === 0) return undefined;
  return (
    `a recovery waits for all voters, since any may have the best log, but KEYHOLD_PEERS does not lead to ${missing.join(", ")}. ` +
    "Start each, and list it there on every node. If its data is permanently lost, start an empty node with its KEYHOLD_NODE_ID"
  );
}

function applicantOf(response: ClusterInfo): string | undefined {
  return response.kind === "established" ? undefined : response.applicant?.id;
}

/**
 * Why the recovery of a store must wait, if a peer still runs it. No node joins such a store
 * either.
 */
function stillRunning({ responses }: Survey, recoverStore: string | undefined): string | undefined {
  if (!responses.some((one) => one.kind === "established" && isStore(one.clusterId, recoverStore)))
    return undefined;
  return (
    `a peer still runs store ${recoverStore}. To recover it, restart every node with KEYHOLD_RECOVER_STORE. ` +
    "If it has a quorum, remove the setting instead"
  );
}

function noSurvivor(recoverStore: string | undefined): string {
  return (
    `waiting for a member of a running cluster, or for a node with a log of store ${recoverStore}, whose own log says what it ` +
    "waits for. If no data directory has survived, empty this node's too, and restore a backup"
  );
}

function isStore(clusterId: string, storeId: string | undefined): boolean {
  return Boolean(storeId) && storeIdOf(clusterId) === storeId;
}

function offeredStore(response: ClusterInfo): string | undefined {
  return response.kind === "established" ? undefined : survivingLogOf(response.instanceId)?.storeId;
}

/** Reports a cause that only a restart can remove, until the signal is aborted. */
export async function waitForOperator(cause: Wait, options: BootstrapOptions): Promise<never> {
  const wait = waiter(options, 0);
  for (;;) await wait(cause);
}

/** Returns a function that pauses between two rounds, and reports the cause from time to time. */
function waiter(
  { log, onWaiting, signal, ports }: BootstrapOptions,
  quietMs = firstLogMs,
): (cause: Wait) => Promise<void> {
  let reportAtMs = ports.monotonicMs() + quietMs;
  return async (cause) => {
    if (ports.monotonicMs() >= reportAtMs) {
      reportAtMs = ports.monotonicMs() + waitingLogMs;
      log.warn({}, cause.detail);
      onWaiting?.(cause);
    }
    await ports.pause(pollMs, signal);
    signal.throwIfAborted();
  };
}

/**
 * Resolves with true if a member reports that this node was removed, or with false on abort. A
 * removed node usually learns that from the members that it knows, but all of those may have been
 * replaced while it was down.
 */
export async function awaitRemoval(
  { clusterName, discovery }: DiscoveryConfig,
  node: { readonly clusterId: string; readonly nodeId: string; readonly hasLeader: () => boolean },
  {
    signal,
    ports,
  }: {
    readonly signal: AbortSignal;
    readonly ports: Pick<BootstrapPorts, "pause" | "resolve" | "discover">;
  },
): Promise<boolean> {
  for (;;) {
    await ports.pause(firstLogMs, signal);
    if (signal.aborted) return false;
    if (node.hasLeader()) continue;
    const running = membersIn(await survey(discovery.peerUrls, {}, ports), clusterName);
    if (signal.aborted) return false;
    if (
      running.some(
        ({ clusterId, removed }) => clusterId === node.clusterId && removed.includes(node.nodeId),
      )
    )
      return true;
  }
}
