/**
 * Chooses the one recovery procedure that fits what is left. A procedure that loses data is chosen
 * only on evidence. Silence is none: a node that does not respond may still have its data, and a
 * location that cannot be listed may hold a later store. Each counts as lost only if the operator
 * names it.
 */
import type { BackupStatus, ClusterStatus } from "../../../../openapi/client/index.ts";
import { at } from "../../../core/base/assert.ts";
import { memberName } from "../../../core/base/member-name.ts";
import type { Result } from "../../../core/base/result.ts";
import type { WaitReason } from "../../../core/base/waiting.ts";
import {
  backupFor,
  backupsLeftOut,
  type Catalog,
  type ListedBackup,
  mayWrite,
  type Ownership,
  ownershipOf,
} from "../../../node/backup/ownership.ts";
import type { FailedNode, RunningNode, Store, Survey, WaitingNode } from "./survey.ts";

export type Listing = Catalog & { readonly location: string };

export type Situation = Omit<Survey, "error"> & {
  /** Undefined if no location was given. */
  readonly listing: Result<Listing, string> | undefined;
  /** What a node says about its backups. While its location hangs, its list is out of date. */
  readonly reported: BackupStatus | undefined;
  /** What the operator has declared lost: member ids, API URLs and `lostBackups`. */
  readonly lost: readonly string[];
};

export const lostBackups = "backups";

/** Nodes are named by member id, or by URL if no member has that address. */
type Nodes = readonly string[];

export type Procedure =
  /** Something responds that may hold a store, but does not show its status. */
  | { readonly kind: "examine-nodes"; readonly urls: readonly string[] }
  /** These empty nodes are in contact with a member that the survey has not reached. */
  | { readonly kind: "find-nodes"; readonly urls: readonly string[] }
  | {
      readonly kind: "choose-a-store";
      readonly storeIds: readonly string[];
      readonly location: string | undefined;
    }
  | {
      readonly kind: "stop-replaced-store";
      readonly nodes: Nodes;
      readonly storeId: string;
      readonly laterId: string;
      readonly location: string | undefined;
    }
  | {
      readonly kind: "retire-old-nodes";
      /** These join the current store. */
      readonly nodes: Nodes;
      /** These stay stopped, because a member has their name. */
      readonly surplus: Nodes;
      readonly storeId: string;
    }
  | {
      readonly kind: "start-nodes";
      readonly nodes: Nodes;
      /** A node of another store responds at their address, perhaps from a wrong volume. */
      readonly misplaced: Nodes;
      /** These run, but do not show whether they have data. */
      readonly waiting: Nodes;
      /** If all of `lost` is declared lost, `ifLost` applies instead. */
      readonly lost: readonly string[];
      readonly ifLost: Procedure | undefined;
    }
  | { readonly kind: "restore-contact"; readonly isJoint: boolean }
  | { readonly kind: "let-nodes-finish" }
  | { readonly kind: "replace-a-node"; readonly nodes: Nodes }
  | {
      readonly kind: "quorum-loss";
      readonly storeId: string;
      readonly survivors: Nodes;
      /** Their data directories would stop the recovery. */
      readonly unusable: Nodes;
      readonly backup: ListedBackup | undefined;
      /** Undefined if the store has no location to take over. */
      readonly takeOverFrom: string | undefined;
    }
  | {
      readonly kind: "find-backups";
      readonly why: "unknown" | "unlisted" | "incomplete" | "empty";
      /** The location that a node names. */
      readonly location: string | undefined;
      /** What to declare lost if there are no backups. */
      readonly lost: readonly string[];
    }
  | {
      readonly kind: "restore";
      readonly location: string;
      readonly backup: ListedBackup;
      readonly takeOverFrom: string;
      readonly unusable: Nodes;
    }
  | {
      readonly kind: "start-empty";
      readonly storeId: string | undefined;
      readonly takeOverFrom: string | undefined;
      readonly unusable: Nodes;
    };

/**
 * A store starts at least 10^9 revisions above the last known one of the store that it replaces.
 * The other half allows for what the old store has written since.
 */
const successorGapMin = 500_000_000;

// A survivor in the middle of a recovery waits too, so any reason but these, or an unknown one,
// leads to no procedure that loses data.

const allAreEmpty: readonly WaitReason[] = ["empty_beside_backups", "no_surviving_log"];
const nodeIsEmpty: readonly WaitReason[] = ["not_added", "members_unreachable"];

function waitsFor({ reason }: WaitingNode, reasons: readonly WaitReason[]): boolean {
  return reasons.some((one) => one === reason);
}

/** Returns undefined if no procedure is needed. */
export function chooseProcedure(situation: Situation): Procedure | undefined {
  const [store, ...others] = situation.stores;
  if (store === undefined) return withoutStore(situation);
  if (store.replacedBy !== undefined)
    return stopReplaced(situation.stores, store.replacedBy, situation);
  if (others.length === 0 && isBeingBuilt(store, situation)) return { kind: "let-nodes-finish" };

  const contenders = contendersOf(store, situation);
  if (contenders.length > 0)
    return {
      kind: "choose-a-store",
      storeIds: [store.id, ...contenders],
      location: locationOf(situation),
    };
  if (!store.hasLeader) return withoutLeader(store, situation);

  // The majority may only be out of this machine's reach, but the leader may also be stale.
  if (!hasQuorum(store))
    return others.length > 0 ? stopReplaced(others, store.id, situation) : undefined;
  if (others.length > 0) return retireOldNodes(store, situation);
  const absent = absentMembers(store, situation).filter(({ kind }) => kind !== "learner");
  if (absent.length === 0) return undefined;
  const lost = absent.filter((member) => isLost(member, situation));
  return lost.length > 0
    ? { kind: "replace-a-node", nodes: lost.map(({ id }) => id) }
    : startNodes(situation, { nodes: absent.map(({ id }) => id), waiting: [] });
}

/** The other founders run without any state while one node builds it, or waits to do so. */
function isBeingBuilt({ hasLeader, best }: Store, { waiting }: Situation): boolean {
  const [founder, ...voters] = best.members.filter(({ kind }) => kind === "voter");
  return (
    !hasLeader &&
    best.appliedIndex === 0 &&
    voters.length === 0 &&
    waiting.some((node) => node.url === founder?.apiUrl && !waitsFor(node, nodeIsEmpty))
  );
}

function retireOldNodes(store: Store, situation: Situation): Procedure {
  const misplaced = misplacedMembers(situation);
  if (misplaced.length > 0) return startNodes(situation, { nodes: misplaced, waiting: [] });

  const lost = absentMembers(store, situation).filter((member) => isLost(member, situation));
  const taken = store.best.members.filter((member) => !lost.includes(member)).map(({ id }) => id);
  const old = oldNodes(situation);
  return {
    kind: "retire-old-nodes",
    nodes: namesOf({ nodes: old.filter((node) => !isNamesake(node, taken)) }),
    surplus: namesOf({ nodes: old.filter((node) => isNamesake(node, taken)) }),
    storeId: store.id,
  };
}

function oldNodes({ stores }: Situation): readonly RunningNode[] {
  return stores.slice(1).flatMap(({ nodes }) => nodes);
}

function isNamesake({ status }: RunningNode, ids: Nodes): boolean {
  return ids.some((id) => memberName(id) === memberName(status.nodeId));
}

/** The members that are not declared lost, and at whose address another store responds. */
function misplacedMembers(situation: Situation): Nodes {
  const [store] = situation.stores;
  const urls = oldNodes(situation).map(({ url }) => url);
  return (store === undefined ? [] : absentMembers(store, situation))
    .filter((member) => urls.includes(member.apiUrl) && !isLost(member, situation))
    .map(({ id }) => id);
}

function stopReplaced(stores: readonly Store[], laterId: string, situation: Situation): Procedure {
  return {
    kind: "stop-replaced-store",
    nodes: stores.flatMap(namesOf),
    storeId: at(stores, 0).id,
    laterId,
    location: locationOf(situation),
  };
}

function startNodes(
  situation: Situation,
  missing: { readonly nodes: Nodes; readonly waiting: Nodes },
): Procedure {
  const lost = [...new Set([...situation.lost, ...missing.nodes, ...missing.waiting])];
  const misplaced = misplacedMembers(situation);
  const ifLost = chooseProcedure({ ...situation, lost });
  return { kind: "start-nodes", ...missing, misplaced, lost, ifLost };
}

/**
 * The other stores that may be the current one. Neither a leader nor a higher revision settles it
 * alone: old nodes can have a quorum, so can nodes that have founded an empty store by accident,
 * and a drill has the highest revision.
 */
function contendersOf(store: Store, situation: Situation): readonly string[] {
  const addresses = store.best.members.map(({ apiUrl }) => apiUrl);
  const isPredecessor = ({ hasLeader, best }: Store) =>
    store.hasLeader &&
    hasQuorum(store) &&
    !hasLeader &&
    store.best.revision - best.revision >= successorGapMin &&
    best.members.some(({ apiUrl }) => addresses.includes(apiUrl));
  const running = situation.stores.slice(1).flatMap((other) => {
    if (other.replacedBy === store.id || isPredecessor(other)) return [];
    return [other.replacedBy ?? other.id];
  });
  return [...new Set([...running, ...contendersInLocation(store, situation)])];
}

function contendersInLocation(store: Store, situation: Situation): readonly string[] {
  const { listing, stores } = situation;
  const names = listing?.ok === true ? listing.value.names : [];
  const ownership = ownershipOf({ backups: knownBackups(situation), names });
  if (ownership.replaced.includes(store.id)) return ownership.candidates;
  // The nodes of a store that serves report its rivals themselves.
  if (store.hasLeader && (listing?.ok !== true || mayWrite(ownership, store.id))) return [];
  // Only a listing shows a takeover, and a node that reports an owner has made one.
  if (listing?.ok !== true && situation.reported?.owner === store.id) return [];

  const stopped = stores.filter(({ replacedBy }) => replacedBy !== undefined).map(({ id }) => id);
  const candidates = ownership.candidates.filter((id) => id !== store.id && !stopped.includes(id));
  return backupsLeftOut({ ...ownership, candidates }, store.id).map(({ storeId }) => storeId);
}

function withoutLeader(store: Store, situation: Situation): Procedure {
  const hidden = hiddenNodes(situation);
  if (hidden.length > 0) return { kind: "examine-nodes", urls: hidden };
  if (hasQuorum(store)) return { kind: "restore-contact", isJoint: store.best.joint };

  // A learner has a log too, and an endpoint that is no member may belong to a later store.
  const absent = absentMembers(store, situation);
  const otherUrls = situation.failed
    .map(({ url }) => url)
    .filter((url) => !store.best.members.some(({ apiUrl }) => apiUrl === url));
  const nodes = [
    ...absent.filter((member) => !isLost(member, situation)).map(({ id }) => id),
    ...otherUrls.filter((url) => !situation.lost.includes(url)),
  ];
  if (nodes.length > 0) return startNodes(situation, { nodes, waiting: [] });
  if (situation.waiting.some((node) => !waitsFor(node, nodeIsEmpty)))
    return { kind: "let-nodes-finish" };

  const idsWhere = (test: (status: ClusterStatus) => boolean) => [
    ...new Set(store.nodes.filter(({ status }) => test(status)).map(({ status }) => status.nodeId)),
  ];
  // The procedures below start every node, which would give two nodes one name.
  const running = idsWhere(() => true);
  const surplus = oldNodes(situation).filter((node) => isNamesake(node, running));
  if (surplus.length > 0)
    return {
      kind: "retire-old-nodes",
      nodes: [],
      surplus: namesOf({ nodes: surplus }),
      storeId: store.id,
    };

  const replaced = namesOf({ nodes: oldNodes(situation) });
  const survivors = idsWhere((one) => one.lastIndex > 0 && !one.quarantined && !one.diverged);
  if (survivors.length === 0) {
    const waiting = situation.waiting.map(({ url }) => url);
    const lost = [...absent.map(({ id }) => id), ...otherUrls];
    return fromBackups(situation, [...running, ...replaced, ...waiting, ...lost]);
  }

  const makesNoBackups = situation.listing === undefined && situation.reported?.enabled === false;
  return (
    (makesNoBackups ? undefined : findBackups(situation)) ?? {
      kind: "quorum-loss",
      storeId: store.id,
      survivors,
      unusable: [...idsWhere(({ diverged }) => diverged === true), ...replaced],
      backup: listed(situation).find((one) => one.isVerified && one.storeId === store.id),
      takeOverFrom: takeOverFrom(store.id, situation),
    }
  );
}

function withoutStore(situation: Situation): Procedure {
  const { waiting, failed, lost } = situation;
  const hidden = hiddenNodes(situation);
  if (hidden.length > 0) return { kind: "examine-nodes", urls: hidden };
  const urlsWaiting = (...reasons: readonly WaitReason[]) =>
    waiting.filter((node) => waitsFor(node, reasons)).map(({ url }) => url);
  const witnesses = urlsWaiting("not_added");
  if (witnesses.length > 0) return { kind: "find-nodes", urls: witnesses };
  const unproven = urlsWaiting(...nodeIsEmpty, "peers_unreachable");
  if (unproven.length + urlsWaiting(...allAreEmpty).length < waiting.length)
    return { kind: "let-nodes-finish" };

  const silent = failed.map(({ url }) => url);
  const undeclared = (urls: Nodes) => urls.filter((url) => !lost.includes(url));
  const missing = { nodes: undeclared(silent), waiting: undeclared(unproven) };
  return missing.nodes.length + missing.waiting.length > 0
    ? startNodes(situation, missing)
    : fromBackups(situation, [...silent, ...unproven]);
}

/**
 * Only the nodes in `unusable` are emptied. If the endpoints have left out a node that has data,
 * it keeps it, and the others found no cluster beside it.
 */
function fromBackups(situation: Situation, unusable: Nodes): Procedure {
  const { listing, stores } = situation;
  const search = findBackups(situation, { needsVerified: true });
  if (search !== undefined) return search;
  const ownership = listedOwnership(situation);
  const { owner, candidates, users } = ownership;
  const verified = listed(situation).filter(({ isVerified }) => isVerified);
  if (verified.length === 0 || listing?.ok !== true) {
    const storeId =
      owner ?? (seenByNodes(situation) ?? listed(situation)[0])?.storeId ?? stores[0]?.id;
    return {
      kind: "start-empty",
      storeId,
      takeOverFrom: takeOverFrom(storeId, situation),
      unusable,
    };
  }

  const { location } = listing.value;
  const backup = owner === undefined ? undefined : backupFor(ownership, owner);
  // The lost nodes of a store that has lost its backups must not come back as the owner's successor.
  const others = stores.filter(({ id }) => !ownership.replaced.includes(id)).map(({ id }) => id);
  const storeIds = [...new Set([...candidates, ...(backup ? others : users.keys())])];
  if (owner === undefined || backup === undefined || storeIds.length > 1)
    return { kind: "choose-a-store", storeIds, location };
  return { kind: "restore", location, backup, takeOverFrom: owner, unusable };
}

function listedOwnership({ listing }: Situation): Ownership {
  return ownershipOf(listing?.ok === true ? listing.value : { backups: [], names: [] });
}

/** Only the successor of a location's current store may take it over. */
function takeOverFrom(storeId: string | undefined, situation: Situation): string | undefined {
  const { candidates } = listedOwnership(situation);
  if (situation.reported?.enabled === false) return undefined;
  return candidates.length === 0 || candidates.includes(storeId ?? "") ? storeId : undefined;
}

function locationOf({ listing, reported }: Situation): string | undefined {
  return listing?.ok === true ? listing.value.location : reported?.destination;
}

/** Returns undefined if the backups are known, or declared lost. */
function findBackups(situation: Situation, { needsVerified = false } = {}): Procedure | undefined {
  const { listing, lost, reported } = situation;
  if (lost.includes(lostBackups)) return undefined;
  const seen = seenByNodes(situation);
  const search = {
    kind: "find-backups",
    location: reported?.destination ?? seen?.location,
    lost: [...lost, lostBackups],
  } as const;
  if (listing === undefined) return { ...search, why: "unknown" };
  if (!listing.ok) return { ...search, why: "unlisted" };

  const { backups } = listing.value;
  if (seen && !backups.some((one) => one.storeId === seen.storeId && one.revision >= seen.revision))
    return { ...search, why: "incomplete" };
  // A mount point without its file system lists as empty.
  const isUseful = backups.some(({ isVerified }) => isVerified || !needsVerified);
  return isUseful ? undefined : { ...search, why: "empty" };
}

function listed({ listing }: Situation): readonly ListedBackup[] {
  return listing?.ok === true ? listing.value.backups : [];
}

/** The backups in the listing and those that a node reports, with the highest revision first. */
function knownBackups(situation: Situation): readonly ListedBackup[] {
  const reported = situation.reported?.backups.map((one) => ({ ...one, isVerified: true })) ?? [];
  return [...listed(situation), ...reported].sort((a, b) => b.revision - a.revision);
}

type SeenBackup = {
  readonly location: string | undefined;
  readonly storeId: string;
  readonly revision: number;
};

/** The backup with the highest revision that a node has seen. */
function seenByNodes({ waiting, reported }: Situation): SeenBackup | undefined {
  const seen = waiting.flatMap(({ backup }) => backup ?? []);
  const known = reported?.backups.map((one) => ({ ...one, location: reported.destination })) ?? [];
  return [...seen, ...known].sort((a, b) => b.revision - a.revision)[0];
}

/** The addresses at which a node runs that may belong to a later store. */
function hiddenNodes({ stores, failed }: Situation): readonly string[] {
  const known = stores.map(({ best }) => best.clusterId);
  const peers = stores
    .flatMap(({ nodes }) => nodes.flatMap(({ status }) => status.foreignPeers))
    .filter(({ clusterId }) => !known.includes(clusterId));
  return [
    ...new Set([
      ...failed.filter((node) => !isSilent(node)).map(({ url }) => url),
      ...peers.map(({ peerUrl }) => peerUrl),
    ]),
  ];
}

const tlsFailures = ["certificate_rejected", "handshake_failed", "tls_failed"];

/** The SDK also calls a node unreachable if the TLS handshake with it fails. */
export function isSilent({ code, subcode = "" }: FailedNode): boolean {
  return code === "unreachable" && !tlsFailures.includes(subcode);
}

/** Whether a majority of the voters responded and can vote. Voters that are leaving do not count. */
/**
 * A membership change also needs a majority of the old voters. The status does not say which voter is
 * new, so that is certain only with a majority of the old and the new ones together.
 */
function hasQuorum({ best, nodes }: Store): boolean {
  const votes = ({ id }: Member) =>
    nodes.some(({ status }) => status.nodeId === id && !status.quarantined);
  return [["voter"], ["voter", "leaving"]].every((kinds) => {
    const voters = best.members.filter(({ kind }) => kinds.includes(kind));
    return 2 * voters.filter(votes).length > voters.length;
  });
}

type Member = ClusterStatus["members"][number];

/**
 * The members that did not respond, and whose place no other node has taken. A node of another
 * store takes no place, because the member's data may be on another volume. An address that several
 * members share, such as a proxy's, says nothing about any one of them.
 */
function absentMembers(store: Store, { waiting, failed }: Situation): readonly Member[] {
  const { members } = store.best;
  const occupied = [...waiting, ...failed.filter((node) => !isSilent(node)), ...store.nodes].map(
    ({ url }) => url,
  );
  return members.filter((member) => {
    if (store.nodes.some(({ status }) => status.nodeId === member.id)) return false;
    const isShared = members.some(
      (other) =>
        other !== member && other.apiUrl === member.apiUrl && other.peerUrl !== member.peerUrl,
    );
    return isShared || !occupied.includes(member.apiUrl);
  });
}

function isLost({ id, apiUrl }: Member, { lost }: Situation): boolean {
  return lost.includes(id) || lost.includes(apiUrl);
}

/** The names in `lost` that have no effect: those of nodes that show a status, and unknown ones. */
export function notLost(situation: Situation): readonly string[] {
  const { stores, waiting, failed, lost } = situation;
  const members = stores[0] === undefined ? [] : absentMembers(stores[0], situation);
  const names = [
    lostBackups,
    ...members.flatMap(({ id, apiUrl }) => [id, apiUrl]),
    ...[...waiting, ...failed].map(({ url }) => url),
  ];
  return lost.filter((name) => !names.includes(name));
}

/** The nodes of two stores can have the same ids, so these names include the address. */
function namesOf({ nodes }: Pick<Store, "nodes">): Nodes {
  return nodes.map(({ url, status }) => `${status.nodeId} at ${url}`);
}
