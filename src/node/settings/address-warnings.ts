/**
 * Compares where a node listens with the addresses that its cluster has for it. A node that
 * restarts on other ones is unreachable, and receives nothing that would show why.
 */
import { isIP } from "node:net";
import { own } from "../../core/base/objects.ts";
import type { MemberAddress, Membership } from "../../core/raft/types.ts";
import { isLoopback, type NodeSettings, plaintextWarning } from "./settings.ts";

type Settings = Pick<
  NodeSettings,
  "nodeId" | "initialCluster" | "members" | "peerHost" | "peerPort" | "apiHost" | "apiPort"
>;

/**
 * Describes how the settings differ from `known`, the node's address in the membership. A wildcard
 * or a host name may be reachable from anywhere, so only certain or likely mismatches are reported.
 */
export function addressMismatch(settings: Settings, known: MemberAddress): string | undefined {
  const { nodeId, initialCluster, members } = settings;
  const named = initialCluster === "" ? undefined : members.find(({ id }) => id === nodeId);
  const differs =
    named === undefined ? listensElsewhere(settings, known) : namedElsewhere(named, known);
  if (differs === undefined) return undefined;
  const { what, text } = differs;
  return (
    `the cluster knows ${nodeId} at the ${what} address ${text}: ${consequences[what]}. ` +
    "Start this node with the old addresses, or give the cluster the new ones (keyhold member update)"
  );
}

type Difference = { readonly what: keyof typeof consequences; readonly text: string };

/** The consequence of each wrong address. */
const consequences = {
  peer: "other nodes cannot reach it, and it may never find a leader",
  API: "other nodes cannot forward membership changes to it while it is the leader",
} as const;

function namedElsewhere(named: MemberAddress, known: MemberAddress): Difference | undefined {
  for (const [what, url, old] of [
    ["peer", named.peerUrl, known.peerUrl],
    ["API", named.apiUrl, known.apiUrl],
  ] as const) {
    if (originOf(url) !== originOf(old))
      return { what, text: `${old}, but initialCluster names ${url}` };
  }
  return undefined;
}

function listensElsewhere(
  { peerHost, peerPort, apiHost, apiPort }: Settings,
  known: MemberAddress,
): Difference | undefined {
  for (const [what, host, port, old] of [
    ["peer", peerHost, peerPort, known.peerUrl],
    ["API", apiHost, apiPort, known.apiUrl],
  ] as const) {
    if (isUnreachable({ host, port }, old))
      return { what, text: `${old}, but it listens on ${host}, port ${port}` };
  }
  return undefined;
}

/** Whether a connection to `url` certainly or probably misses a listener on `host` and `port`. */
export function isUnreachable(
  { host, port }: { readonly host: string; readonly port: number },
  url: string,
): boolean {
  if (!URL.canParse(url)) return false;
  const target = new URL(url);
  const targetHost = hostOf(url);
  if (isLoopback(host) !== isLoopback(targetHost)) return isLoopback(host);
  // With port 0 the system chose the port.
  const isSameHost = isLoopback(host) || host === targetHost;
  if (isSameHost)
    return port !== 0 && port !== Number(target.port || (target.protocol === "https:" ? 443 : 80));
  return isIP(host) !== 0 && isIP(targetHost) !== 0 && !wildcards.includes(host);
}

const wildcards: readonly string[] = ["0.0.0.0", "::"];

/** Strips the brackets from an IPv6 address. */
function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, "") : "";
}

function originOf(url: string): string {
  return URL.canParse(url) ? new URL(url).origin : url;
}

/**
 * Warns before the start that other nodes may be unable to reach this one. It is not an error,
 * because a proxy may forward them.
 */
export function reachabilityWarning(
  settings: Settings & Pick<NodeSettings, "joinUrls" | "discovery">,
): string | undefined {
  const { nodeId, members, joinUrls, peerHost, peerPort, apiHost, apiPort } = settings;
  const named =
    members.length > 1 ? members.find(({ id }) => id === nodeId) : settings.discovery?.self;
  for (const [what, variable, host, port, url] of [
    ["peer", "KEYHOLD_PEER_HOST", peerHost, peerPort, named?.peerUrl],
    ["API", "KEYHOLD_API_HOST", apiHost, apiPort, named?.apiUrl],
  ] as const) {
    if (url !== undefined && isUnreachable({ host, port }, url)) {
      return (
        `${nodeId} advertises the ${what} address ${url}, but it listens on ${host}, port ${port}. Unless a proxy forwards that ` +
        `address, other nodes cannot reach it. Set ${variable} and the port to match`
      );
    }
    if (isLoopback(host) && joinUrls.some((join) => !isLoopback(hostOf(join)))) {
      return (
        `${nodeId} joins members on other machines, but its ${what} port listens on ${host} only. Unless a proxy forwards ` +
        `their connections, they cannot reach it. Set ${variable} to this machine's address`
      );
    }
  }
  return undefined;
}

/** `addressMismatch` for the node's address in a membership. */
export function membershipWarning(
  settings: Settings,
  { addresses }: Pick<Membership, "addresses">,
): string | undefined {
  const known = own(addresses, settings.nodeId);
  // No peer connects to the only member.
  return known !== undefined && Object.keys(addresses).length > 1
    ? addressMismatch(settings, known)
    : undefined;
}

/** Returns a check of the membership's addresses that calls `warn` once for each new problem. */
export function addressChecker(
  settings: Settings & Pick<NodeSettings, "peerCertFile">,
  warn: (message: string) => void,
): (membership: Pick<Membership, "addresses">) => void {
  let last: readonly (string | undefined)[] = [];
  return ({ addresses }) => {
    const peerUrls = Object.values(addresses).map(({ peerUrl }) => peerUrl);
    const current = [
      membershipWarning(settings, { addresses }),
      plaintextWarning(settings, peerUrls),
    ];
    for (const message of current)
      if (message !== undefined && !last.includes(message)) warn(message);
    last = current;
  };
}
