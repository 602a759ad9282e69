/**
 * The settings of a node that finds its cluster by itself: `peers`, or `initialCluster` together
 * with `join`.
 */
import { messageOf } from "../../core/base/assert.ts";
import { memberName } from "../../core/base/member-name.ts";
import { err, ok, type Result } from "../../core/base/result.ts";
import { addressLengthMax, membersMax } from "../../core/raft/limits.ts";
import { nameLengthMax, type WantedRole } from "../../core/raft/registered-ids.ts";
import { type MemberAddress, type NodeId, toNodeId } from "../../core/raft/types.ts";
import type { OptionName } from "./options.ts";
import { quotedPart } from "./quoted.ts";

export type Discovery = {
  /** A host name may resolve to many nodes. */
  readonly peerUrls: readonly string[];
  /** This node's name and the URLs that it advertises. */
  readonly self: MemberAddress & { readonly id: NodeId };
  /** At the start. The size file may change it later. */
  readonly clusterSize: number;
  readonly role: WantedRole;
  readonly mayFound: boolean;
};

type Settings = Readonly<
  Record<"nodeId" | "peers" | "clusterSizeFile" | "advertisePeerUrl" | "advertiseApiUrl", string> &
    Record<"peerHost" | "apiHost" | "peerCertFile" | "apiCertFile", string> &
    Record<"peerPort" | "apiPort" | "clusterSize", number> & { role: WantedRole }
>;

type Context = {
  /** `initialCluster` and `join`, parsed. Both are empty if `peers` is set. */
  readonly members: readonly (MemberAddress & { readonly id: string })[];
  readonly joinUrls: readonly string[];
  readonly hostName: string | undefined;
  readonly readText: (path: string) => string;
};

/** The message follows the option's name. */
type Invalid = readonly [option: OptionName, message: string];

export function discoveryOf(settings: Settings, context: Context): Result<Discovery, Invalid> {
  const { nodeId, role } = settings;
  const { members, joinUrls } = context;
  if (nodeId.length > nameLengthMax)
    return err([
      "nodeId",
      `has ${nodeId.length} characters; the limit for a name is ${nameLengthMax}`,
    ]);
  if (memberName(nodeId) !== nodeId)
    return err(["nodeId", `${nodeId} is a member ID. Use the node's name, ${memberName(nodeId)}`]);
  const peers =
    settings.peers === ""
      ? ok([...members.map(({ peerUrl }) => peerUrl), ...joinUrls])
      : parsePeers(settings);
  if (!peers.ok) return peers;
  const peerUrls = [...new Set(peers.value)];
  const clusterSize = sizeOf(
    settings,
    context,
    members.length || (peerUrls.length > 1 ? peerUrls.length : 0),
  );
  if (!clusterSize.ok) return clusterSize;
  const listed = members.find(({ id }) => id === nodeId);
  const named = peerUrls
    .map((url) => new URL(url).hostname)
    .find((host) => host === nodeId || host.startsWith(`${nodeId}.`));
  const defaultUrl = (certFile: string, listenHost: string, port: number) => {
    const host =
      named ??
      (listenHost === "0.0.0.0" || listenHost === "::" ? context.hostName : urlHost(listenHost));
    return host === undefined || port === 0 ? "" : `${schemeOf(certFile)}://${host}:${port}`;
  };
  const {
    advertisePeerUrl,
    advertiseApiUrl,
    peerCertFile,
    peerHost,
    peerPort,
    apiCertFile,
    apiHost,
    apiPort,
  } = settings;
  const peerUrl = originOf(
    advertisePeerUrl || (listed?.peerUrl ?? defaultUrl(peerCertFile, peerHost, peerPort)),
  );
  const apiUrl = originOf(
    advertiseApiUrl || (listed?.apiUrl ?? defaultUrl(apiCertFile, apiHost, apiPort)),
  );
  const wanted =
    "must be the URL at which other nodes reach this one, of the form http(s)://host:port";
  if (peerUrl === undefined) return err(["advertisePeerUrl", wanted]);
  if (apiUrl === undefined) return err(["advertiseApiUrl", wanted]);
  const mayFound = role === "voter" && (members.length === 0 || listed !== undefined);
  return ok({
    peerUrls,
    self: { id: toNodeId(nodeId), peerUrl, apiUrl },
    clusterSize: clusterSize.value,
    role,
    mayFound,
  });
}

function parsePeers({
  peers,
  peerCertFile,
  peerPort,
}: Settings): Result<readonly string[], Invalid> {
  const urls: string[] = [];
  for (const part of peers.split(",").map((one) => one.trim())) {
    const port = /:\d+$/.test(part) ? "" : `:${peerPort}`;
    const url = originOf(
      part.includes("://") ? part : `${schemeOf(peerCertFile)}://${part}${port}`,
    );
    if (url === undefined)
      return err([
        "peers",
        `${quotedPart(part, peers)} is not host, host:port or http(s)://host:port`,
      ]);
    urls.push(url);
  }
  return urls.length > membersMax
    ? err(["peers", `has ${urls.length} entries; the limit is ${membersMax}`])
    : ok(urls);
}

function sizeOf(
  { clusterSize, clusterSizeFile }: Settings,
  { readText }: Context,
  listed: number,
): Result<number, Invalid> {
  if (clusterSizeFile === "") {
    const size = clusterSize || listed;
    return size > 0
      ? ok(size)
      : err(["clusterSize", "is required because peers has one entry. Set KEYHOLD_CLUSTER_SIZE"]);
  }
  if (clusterSize !== 0)
    return err(["clusterSizeFile", "cannot be combined with clusterSize. Set only one"]);
  try {
    const size = parseClusterSize(readText(clusterSizeFile));
    return size.ok ? size : err(["clusterSizeFile", `${clusterSizeFile} ${size.error}`]);
  } catch (error) {
    return err(["clusterSizeFile", `${clusterSizeFile} cannot be read: ${messageOf(error)}`]);
  }
}

export function parseClusterSize(text: string): Result<number, string> {
  const size = /^\d+$/.test(text.trim()) ? Number(text) : 0;
  return size >= 1 && size <= membersMax
    ? ok(size)
    : err(`must contain a number from 1 to ${membersMax}`);
}

export function schemeOf(certFile: string): "http" | "https" {
  return certFile === "" ? "http" : "https";
}

/** A host as part of a URL: IPv6 addresses in brackets. */
export function urlHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

/** `http://host:port` or `https://host:port` of a URL that has nothing else in it. */
export function originOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const url = new URL(text);
  const bare =
    url.pathname === "/" &&
    url.search === "" &&
    url.hash === "" &&
    url.username === "" &&
    url.password === "";
  if (url.origin.length > addressLengthMax) return undefined;
  if (!bare || (url.protocol !== "http:" && url.protocol !== "https:")) return undefined;
  return url.origin;
}
