import { isNearlyFull } from "../../../core/base/disk-space.ts";
import { memberName } from "../../../core/base/member-name.ts";
import { limitText } from "../../../core/base/reached-limit.ts";
import { memberIdsMax, membersMax } from "../../../core/raft/limits.ts";
import { backupFindings, lineageFindings } from "./backup-findings.ts";
import type { Finding } from "./finding.ts";
import { fullMax, nearLimitFindings } from "./limits.ts";
import { isBehind, notReadyAmong, notReadyText } from "./readiness.ts";
import {
  type ClusterView,
  canServe,
  failuresLeft,
  healthOf,
  type MemberView,
  requirementsOf,
  responds,
} from "./view.ts";

/** The same threshold as in the node's own warning. */
const certificateDaysMin = 14;

/** Diagnoses a cluster. The most urgent checks come first. */
export function findingsOf(view: ClusterView, endpoints: readonly string[]): readonly Finding[] {
  const { reported, members, leaderId, voters } = view;
  const left = failuresLeft(view);
  const full = reported.stateBytes / reported.stateBytesMax;
  const foreign = foreignNodes(view);
  const responding = [...foreign.flatMap(({ urls }) => urls), ...(view.denying ?? [])];
  const unreachable = members.filter(
    ({ own, limit, waiting, apiUrl, peerUrl }) =>
      own === undefined &&
      limit === undefined &&
      waiting === undefined &&
      !responding.includes(apiUrl) &&
      !responding.includes(peerUrl),
  );
  const recovering = members.filter(({ own }) => own?.quarantined === true);
  const namesakes = namesakesIn(members);
  const learners = members.filter(
    (member) => member.kind === "learner" && !namesakes.flat().includes(member),
  );
  const expiring = members.filter(
    ({ own }) => (own?.certificateDaysLeft ?? certificateDaysMin) < certificateDaysMin,
  );
  const plaintext = members.filter(({ peerUrl }) => peerUrl.startsWith("http:"));
  const open = members.filter(({ own }) => own?.requiresAuthentication === false);
  const unencrypted = members.filter(({ own }) => own?.encryptsAtRest === false);
  const requires = requirementsOf(view);
  const names = (some: readonly { readonly id: string }[]) => some.map(({ id }) => id).join(", ");
  const urls = members.map(({ apiUrl }) => apiUrl);
  const unknownEndpoints = endpoints.filter(
    (endpoint) => !urls.includes(endpoint) && !responding.includes(endpoint),
  );
  // A membership change needs a quorum.
  const ifLost =
    left < 0
      ? "regain a quorum first"
      : "start it empty with KEYHOLD_PEERS, or use `keyhold member replace`";
  const isOnlyUnready = leaderId !== null && left >= 0 && !canServe(view);
  const repair =
    unreachable.length > 0
      ? "check whether the unreachable nodes are running"
      : left === 0 && voters === 2 && leaderId !== null
        ? "add a third voter"
        : "check the peer network and the nodes' logs";
  return [
    {
      level: !canServe(view) ? "wrong" : left === 0 && voters > 1 ? "warning" : "ok",
      what: healthOf(view),
      help: isOnlyUnready ? "see the findings below" : voters === 1 ? "" : repair,
    },
    ...foreignFindings(view),
    ...lineageFindings(view),
    ...members.flatMap(({ id, own }) => (own?.diverged === true ? [divergedFinding(id)] : [])),
    ...mismatchFindings(view),
    ...members.flatMap(({ id, own }) =>
      warnIf(
        (own?.skippedEntries ?? 0) > 0,
        `${id} has skipped committed entries that it could not read: ${own?.skippedEntries}`,
        "its state may differ; see docs/operations/troubleshooting.md#replicas-differ",
      ),
    ),
    ...readinessFindings(view),
    ...limitFindings(view),
    ...namesakes.flatMap(namesakeFindings),
    ...unreachable
      .filter((member) => !namesakes.flat().includes(member) || member.kind !== "learner")
      .map(({ id, apiUrl }) => ({
        level: "warning" as const,
        what: `${id} is unreachable at ${apiUrl}`,
        help: `if the node is running, check the route to that URL; otherwise start the node${requires.length === 0 ? "" : `, which needs ${requires.join(" and ")}`}; if its data directory is lost, ${ifLost}`,
      })),
    ...proxyFindings(view),
    ...members.flatMap(({ id, waiting }) =>
      waiting === undefined ? [] : [waitingFinding(id, waiting)],
    ),
    ...members.flatMap(({ id, own }) =>
      warnIf(
        typeof own?.voteWithheld === "string" && !own.quarantined,
        `${id} does not vote: ${own?.voteWithheld}`,
        "check the node's log and disk",
      ),
    ),
    ...warnIf(
      voters % 2 === 0,
      `${voters} voters tolerate no more failures than ${voters - 1}`,
      "add or remove a voter to get an odd number",
    ),
    ...warnIf(
      voters === 1,
      "the cluster has a single voter and no fault tolerance",
      "run three voters in production",
    ),
    ...warnIf(
      recovering.length > 0,
      `quarantined and not voting after losing part of the log: ${names(recovering)}`,
      "check the disk; the node recovers from the leader automatically",
    ),
    ...members.flatMap(({ id, own, behind }) =>
      warnIf(
        // These two have findings of their own.
        behind !== undefined && (own === undefined || !(own.quarantined || isBehind(own))),
        `${id} responds to clients, but ${behind}`,
        "check the node's connections to its peers, its disk and its log",
      ),
    ),
    ...warnIf(
      plaintext.length > 0 && members.some(({ own }) => own?.hasPeerCertificate === true),
      `peer traffic is NOT ENCRYPTED despite peer certificates; members with an http:// peer URL: ${names(plaintext)}`,
      "give each an https:// peer URL with `keyhold member update ID --peer-url URL`",
    ),
    ...warnIf(
      open.length > 0 && requires.includes("authentication"),
      `authentication is OFF on ${names(open)} but required on other members, so clients can bypass it`,
      "restart each with KEYHOLD_AUTH=required",
    ),
    ...warnIf(
      unencrypted.length > 0 && requires.includes("encryption"),
      `encryption at rest is OFF on ${names(unencrypted)} but on for other members, so values are in clear text there, and such a leader writes no backups`,
      "replace each, one at a time, with a node that has KEYHOLD_ENCRYPTION_KEY_FILE and an empty data directory",
    ),
    ...expiring.map(({ id, own }) => ({
      level: "warning" as const,
      what: `a certificate of ${id} ${(own?.certificateDaysLeft ?? 0) < 0 ? "has expired" : `expires in ${own?.certificateDaysLeft} days`}`,
      help: "replace the certificate files; no restart is needed",
    })),
    ...tokenFindings(members),
    ...durabilityFindings(view),
    ...warnIf(
      learners.length > 0,
      `learners that do not vote yet: ${names(learners)}`,
      "run `keyhold member promote ID` once they have caught up",
    ),
    ...warnIf(
      reported.joint,
      "a membership change is in progress (joint consensus)",
      "it completes once both the old and the new voters have a quorum",
    ),
    ...warnIf(
      full >= fullMax,
      `the store is ${Math.round(100 * full)}% full`,
      "delete unused keys, or raise KEYHOLD_MAP_BYTES_MAX on every node; deletes displace history, so finish any rollback first",
    ),
    ...memberLimitFindings(view),
    ...warnIf(
      unknownEndpoints.length > 0,
      `not the API URL of any member: ${unknownEndpoints.join(", ")}`,
      `expected behind a proxy; otherwise use ${urls.join(", ")}`,
    ),
  ];
}

/** These reasons have findings of their own, with more specific advice. */
const explainedReasons = ["no_leader", "replaced", "diverged", "quarantined"];

function readinessFindings({ members }: ClusterView): readonly Finding[] {
  return notReadyAmong(members.flatMap(({ own }) => own ?? []))
    .filter(({ reason }) => !explainedReasons.includes(reason))
    .map((one) => ({
      level: "warning",
      what: notReadyText(one),
      help: "if this lasts, see docs/operations/troubleshooting.md#a-node-is-not-ready",
    }));
}

export function proxyFindings({ members }: ClusterView): readonly Finding[] {
  return members.flatMap(({ id, apiUrl, isProxied, limit }) =>
    warnIf(
      isProxied === true && limit === undefined,
      `${id} is running, but is unreachable at ${apiUrl}`,
      "expected behind a proxy or a published port; to check its reads and backups, run this where that URL is reachable",
    ),
  );
}

export function limitFindings({ members }: ClusterView): readonly Finding[] {
  const help =
    "its own status was not checked; see docs/operations/troubleshooting.md#a-node-is-overloaded";
  return members.flatMap(({ id, limit }) =>
    limit === undefined ? [] : [{ level: "warning", what: limitText(id, limit), help }],
  );
}

/** Whether the cluster can keep storing data, and whether it could be restored. */
export function durabilityFindings(view: ClusterView): readonly Finding[] {
  return [
    ...view.members.flatMap(diskFindings),
    ...keyFindings(view),
    ...backupFindings(view.backups, Date.now()),
  ];
}

function diskFindings({ id, own }: MemberView): readonly Finding[] {
  if (!own?.disk) return [];
  const mib = (bytes: number) => Math.floor(bytes / 2 ** 20).toLocaleString("en-US");
  return warnIf(
    isNearlyFull(own.disk),
    `the data disk of ${id} is nearly full: ${mib(own.disk.freeBytes)} of ${mib(own.disk.totalBytes)} MiB are free`,
    "free space or enlarge the disk; the node exits when it is full, and deleting data does not shrink its files",
  );
}

function memberLimitFindings({ members, reported }: ClusterView): readonly Finding[] {
  const count = members.length;
  const help = "a replacement node needs a free slot; remove a member with `keyhold member remove`";
  return [
    // An operator chooses the size, so it is only a note while a node can still join.
    ...nearLimitFindings("members", { count, max: membersMax, help }).map(
      (finding): Finding =>
        count < membersMax ? { ...finding, level: "ok", isNote: true } : finding,
    ),
    ...nearLimitFindings("IDs of current and removed members", {
      count: count + (reported.removed?.length ?? 0),
      max: memberIdsMax,
      help: "find out why nodes are replaced so often; only a restore from a snapshot frees the IDs",
    }),
  ];
}

/** Any member can become the leader, which needs the cluster's key for the backups. */
function keyFindings({ members }: ClusterView): readonly Finding[] {
  const keyIds = new Set(members.flatMap(({ own }) => own?.encryptionKeyId ?? []));
  const groups = [...keyIds].map((keyId) => {
    const holders = members.filter(({ own }) => own?.encryptionKeyId === keyId);
    return `${keyId} on ${holders.map(({ id }) => id).join(", ")}`;
  });
  return warnIf(
    groups.length > 1,
    `the members have different master keys (${groups.join("; ")}), and a leader without the key of most voters writes no backups`,
    "put the cluster's key on the first line of every key file, and keep the other key below it; see docs/operations/encryption.md#members-have-different-keys",
  );
}

/** The findings for nodes that belong to another cluster, or may. */
export function foreignFindings(view: ClusterView): readonly Finding[] {
  const { clusterId, storeId } = view.reported;
  return [
    ...foreignNodes(view).map(({ id, urls, owner }) => ({
      level: "wrong" as const,
      what: `${id} at ${urls.join(" and ")} belongs to another cluster: ${owner}, not ${clusterId} with store ${storeId}`,
      help:
        "two clusters can grant the same lock. Decide which one is current, stop the nodes of the other, " +
        "and move their data directories aside before they join",
    })),
    ...(view.denying ?? []).map((url) => ({
      level: "wrong" as const,
      what: `${url} rejects credentials that this cluster accepts, so it may belong to another cluster`,
      help: "compare the clusterId in its log with that of the other nodes, and check its authentication settings",
    })),
  ];
}

type Foreign = {
  readonly id: string;
  readonly clusterId: string;
  readonly urls: readonly string[];
  readonly owner: string;
};

/**
 * The nodes of other clusters that responded at an endpoint or a member's API URL, and those that
 * members meet on the peer port.
 */
function foreignNodes({ foreign = [], members, reported }: ClusterView): readonly Foreign[] {
  const sightings = [
    ...foreign.map(({ url, status: { nodeId, clusterId, storeId } }) => ({
      id: nodeId,
      clusterId,
      url,
      owner: `${clusterId} with store ${storeId}`,
    })),
    ...[reported, ...members.map(({ own }) => own)]
      .flatMap((status) => status?.foreignPeers ?? [])
      .map(({ id, clusterId, peerUrl }) => ({ id, clusterId, url: peerUrl, owner: clusterId })),
  ];
  const nodes = new Map<string, Foreign>();
  for (const { url, ...node } of sightings) {
    const key = `${node.id} ${node.clusterId}`;
    const known = nodes.get(key);
    nodes.set(key, { ...node, ...known, urls: [...new Set([...(known?.urls ?? []), url])] });
  }
  return [...nodes.values()];
}

/** The groups of members that share a name, each with the member to keep first. */
function namesakesIn(members: readonly MemberView[]): readonly (readonly MemberView[])[] {
  const ranked = members.toSorted(
    (a, b) =>
      Number(a.kind === "learner") - Number(b.kind === "learner") ||
      Number(responds(b)) - Number(responds(a)) ||
      Number(a.behind !== undefined) - Number(b.behind !== undefined) ||
      a.id.length - b.id.length,
  );
  return [...new Set(members.map(({ id }) => memberName(id)))]
    .map((name) => ranked.filter(({ id }) => memberName(id) === name))
    .filter((group) => group.length > 1);
}

function namesakeFindings([kept, ...others]: readonly MemberView[]): readonly Finding[] {
  if (kept === undefined) return [];
  return others.map(({ id, apiUrl, own, limit }) => ({
    level: "warning",
    what: `${kept.id} and ${id} share the name ${memberName(id)}`,
    help:
      !responds(kept) && (own ?? limit) !== undefined
        ? `${id} replaces ${kept.id} once it has caught up; without the autopilot, run \`keyhold member replace ${kept.id} --by ${id}\``
        : `keep ${kept.id}; ${(own ?? limit) === undefined ? `keep ${id} stopped` : `stop ${id} at ${apiUrl}`}, and run \`keyhold member remove ${id}\``,
  }));
}

function divergedFinding(id: string): Finding {
  return {
    level: "wrong",
    what: `a majority contradicts the state of ${id}, so it votes but serves no client`,
    help: "it takes a snapshot from the leader automatically; if that does not finish, check its log and its free disk space",
  };
}

/**
 * A node knows only that it differs from a leader. If most members differ from that leader, the
 * leader is the suspect.
 */
function mismatchFindings({ members }: ClusterView): readonly Finding[] {
  const reports = members.flatMap(({ id, own }) =>
    own?.stateMismatch && own.diverged !== true ? [{ id, ...own.stateMismatch }] : [],
  );
  return [...new Set(reports.map(({ leaderId }) => leaderId))].map((leaderId) => {
    const differing = reports.filter((report) => report.leaderId === leaderId);
    const ids = differing.map(({ id }) => id).join(", ");
    const index = Math.min(...differing.map((report) => report.index));
    const suspects = 2 * differing.length > members.length ? leaderId : ids;
    return {
      level: "wrong",
      what: `the state of ${ids} differs from that of ${leaderId} at log index ${index}`,
      help:
        2 * differing.length === members.length
          ? "no majority shows which is corrupt; save a snapshot of each side with `keyhold snapshot save --stale` and compare them"
          : `${suspects} is probably corrupt; stop it, keep its data directory for analysis, and replace the member`,
    };
  });
}

/** The finding for a node that waits to form or join a cluster. */
export function waitingFinding(name: string, cause: string): Finding {
  return {
    level: "wrong",
    what: `${name} does not vote, because it is not part of a cluster yet`,
    help: cause,
  };
}

function warnIf(condition: boolean, what: string, help: string): readonly Finding[] {
  return condition ? [{ level: "warning", what, help }] : [];
}

/** One finding for each token, on however many nodes it is used. */
function tokenFindings(members: readonly MemberView[]): readonly Finding[] {
  const tokens = members.flatMap(({ own }) => own?.expiringTokens ?? []);
  const findings = tokens.map(({ id, principal, expiresAt }): Finding => {
    const name = id === undefined ? "a token" : `the token ${id} of ${principal}`;
    const tense = Date.parse(expiresAt) <= Date.now() ? "expired" : "expires";
    return {
      level: "warning",
      what: `${name} is in use, and ${tense} at ${expiresAt}`,
      help:
        id === undefined
          ? "find it with `keyhold token ls`, give its clients a new one, and revoke it"
          : `give its clients a new one from \`keyhold token create ${principal}\`, then run \`keyhold token revoke ${id}\``,
    };
  });
  return [...new Map(findings.map((one) => [one.what, one])).values()];
}
