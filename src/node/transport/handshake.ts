/**
 * The handshake headers: sender, receiver, cluster and protocol version. The server rejects a
 * request that is meant for another node or cluster. The client rejects a response from any other
 * node than the one it called, so that a process on a reused port cannot swallow messages.
 * Authentication comes before these checks (`authentication.ts`).
 */

import type { IncomingHttpHeaders } from "node:http";
import { err, ok, type Result } from "../../core/base/result.ts";
import { isNodeId, type NodeId } from "../../core/raft/types.ts";
import type { PeerAccess } from "./authentication.ts";
import {
  type Incarnation,
  incarnationHeaders,
  type PeerDecision,
  type PeerIncarnation,
  parseIncarnation,
} from "./incarnation.ts";
import type { PeerCredentials } from "./peer-connection.ts";
import type { Rejection } from "./rejection.ts";

/** Raise it when `codec/message-codec.ts` can produce a frame that the last version cannot read. */
export const protocolVersion = 3;

export const streamPath = "/raft/v1/stream";

/** This node's identity and its means of authentication. */
export type Identity = {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly access: PeerAccess;
  /** Required for TLS connections. */
  readonly credentials?: PeerCredentials | undefined;
  readonly self: Incarnation;
};

export const memberRemovedCode = "member_removed";
/** The rejected node must stop. No other response uses this status. */
export const permanentRejectionStatus = 410;
/** The cluster id of a node that has no cluster yet. No cluster has it. */
export const formingClusterId = "forming";
/** The rejected node may retry. */
const temporaryRejectionStatus = 403;

const header = {
  cluster: "keyhold-cluster",
  from: "keyhold-from",
  to: "keyhold-to",
  protocol: "keyhold-protocol",
  peerUrl: "keyhold-peer-url",
} as const;

/**
 * `ownUrl` tells the receiver where to reach this node. It is null while this node does not know
 * its address.
 */
export function requestHeaders(
  identity: Identity,
  to: NodeId,
  ownUrl: string | null = null,
): Record<string, string> {
  return {
    ...identityHeaders(identity),
    [header.to]: to,
    ...(ownUrl === null ? {} : { [header.peerUrl]: ownUrl }),
  };
}

/**
 * The headers of a node that knows neither the receiver's id nor the cluster id yet. `ownUrl` is
 * the URL that it advertises.
 */
export function joinHeaders({
  nodeId,
  ownUrl,
}: {
  readonly nodeId: NodeId;
  readonly ownUrl?: string | undefined;
}): Record<string, string> {
  return {
    [header.from]: nodeId,
    [header.protocol]: String(protocolVersion),
    ...(ownUrl === undefined ? {} : { [header.peerUrl]: ownUrl }),
  };
}

/** The sender's peer URL, or undefined if it is missing or invalid. */
export function callerUrl(headers: IncomingHttpHeaders): string | undefined {
  const url = headers[header.peerUrl];
  return typeof url === "string" && url.length <= 256 && URL.canParse(url) && /^https?:/.test(url)
    ? url
    : undefined;
}

/** An authenticated caller that presents a cluster id which this node does not have. */
export type ForeignCaller = {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly peerUrl: string;
  /** The member that it meant to call. A response names none. */
  readonly to?: string;
};

/**
 * Undefined when the headers lack the caller's id, cluster or URL. A response states no URL, so
 * pass the one that was called.
 */
export function foreignCallerIn(
  headers: IncomingHttpHeaders,
  peerUrl = callerUrl(headers),
): ForeignCaller | undefined {
  const { clusterId, nodeId: id } = statedIdentity(headers);
  if (clusterId === undefined || peerUrl === undefined || id === undefined || !isNodeId(id))
    return undefined;
  const to = headers[header.to];
  return { id, clusterId, peerUrl, ...(typeof to === "string" && isNodeId(to) && { to }) };
}

export function identityHeaders(identity: Identity): Record<string, string> {
  return {
    [header.cluster]: identity.clusterId,
    [header.from]: identity.nodeId,
    [header.protocol]: String(protocolVersion),
    ...incarnationHeaders(identity.self),
  };
}

/**
 * Returns why the connection's certificate does not identify `sender`. The text follows "the
 * certificate".
 */
export type CheckCertificate = (sender: NodeId) => string | undefined;

/** Validates a request's handshake and returns the sender. */
export function checkCaller(
  headers: IncomingHttpHeaders,
  identity: Identity,
  checkCertificate?: CheckCertificate,
): Result<PeerIncarnation, Rejection> {
  const known = checkProtocol(headers);
  if (!known.ok) return known;
  const cluster = headers[header.cluster];
  if (cluster !== identity.clusterId) {
    const detail = `caller belongs to cluster ${quoted(cluster)}, this node to ${quoted(identity.clusterId)}`;
    return err({ status: 409, code: "cluster_mismatch", detail });
  }
  const to = headers[header.to];
  if (to !== identity.nodeId) {
    return err({
      status: 421,
      code: "wrong_receiver",
      detail: `the request is for node ${quoted(to)}, but this is ${identity.nodeId}`,
    });
  }
  const sender = checkSender(headers, identity.nodeId, checkCertificate);
  if (!sender.ok) return sender;
  const incarnation = parseIncarnation(headers, sender.value);
  return incarnation === undefined
    ? err(senderInvalid(`${sender.value} sent no valid instance id and incarnation`))
    : ok(incarnation);
}

/**
 * As `checkCaller`, for a node that has not joined a cluster yet. The sender must differ from
 * `receiver`, if one is given.
 */
export function checkJoiner(
  headers: IncomingHttpHeaders,
  receiver: NodeId | undefined,
  checkCertificate?: CheckCertificate,
): Result<NodeId, Rejection> {
  const known = checkProtocol(headers);
  return known.ok ? checkSender(headers, receiver, checkCertificate) : known;
}

/** A removed node may not know of its removal. */
export function memberRemoved(caller: NodeId): Extract<PeerDecision, { kind: "refused" }> {
  const detail = `${caller} was removed from the cluster; its id cannot be reused`;
  return { kind: "refused", isPermanent: true, code: memberRemovedCode, detail };
}

export function rejectionOf({
  isPermanent,
  code,
  detail,
}: Extract<PeerDecision, { kind: "refused" }>) {
  return {
    status: isPermanent ? permanentRejectionStatus : temporaryRejectionStatus,
    code,
    detail,
  };
}

/**
 * The error for a request that has neither TLS nor a valid signature. It reveals nothing about the
 * cluster.
 */
export function unauthorized(access: PeerAccess): Rejection {
  const unset =
    "this node has no peer secret and accepts no peer connections: set KEYHOLD_PEER_SECRET (or KEYHOLD_PEER_SECRET_FILE)";
  const failed = `peer authentication failed (peer protocol ${protocolVersion}): set the same peer secret on every node`;
  return { status: 401, code: "unauthorized", detail: access.kind === "closed" ? unset : failed };
}

function checkProtocol(headers: IncomingHttpHeaders): Result<null, Rejection> {
  const protocol = headers[header.protocol];
  if (protocol !== String(protocolVersion)) {
    const detail = `peer protocol is ${quoted(protocol)}, but this node requires ${protocolVersion}`;
    return err({ status: 400, code: "protocol_version_unsupported", detail });
  }
  return ok(null);
}

function checkSender(
  headers: IncomingHttpHeaders,
  receiver: NodeId | undefined,
  checkCertificate?: CheckCertificate,
): Result<NodeId, Rejection> {
  const from = headers[header.from];
  if (typeof from !== "string" || !isNodeId(from) || from === receiver) {
    return err(senderInvalid(`invalid sender id ${quoted(from)}`));
  }
  const mismatch = checkCertificate?.(from);
  if (mismatch !== undefined) {
    const detail = `the caller claims to be ${from}, but its certificate ${mismatch}`;
    return err({ status: 403, code: "certificate_mismatch", detail });
  }
  return ok(from);
}

function senderInvalid(detail: string): Rejection {
  return { status: 400, code: "sender_invalid", detail };
}

/** Validates that a response comes from node `to` of this cluster, and returns its incarnation. */
export function checkResponder(
  headers: IncomingHttpHeaders,
  { clusterId, to }: { readonly clusterId: string; readonly to: NodeId },
): Result<PeerIncarnation, string> {
  const cluster = headers[header.cluster];
  if (cluster !== clusterId)
    return err(`response from cluster ${quoted(cluster)} instead of ${quoted(clusterId)}`);
  const from = headers[header.from];
  if (from !== to) return err(`response from node ${quoted(from)} instead of ${to}`);
  const incarnation = parseIncarnation(headers, to);
  return incarnation === undefined
    ? err(`${to} sent no valid instance id and incarnation`)
    : ok(incarnation);
}

/** The node id and cluster id that the headers state, not validated. */
export function statedIdentity(headers: IncomingHttpHeaders): {
  readonly clusterId: string | undefined;
  readonly nodeId: string | undefined;
} {
  const text = (value: string | string[] | undefined) =>
    typeof value === "string" ? value : undefined;
  return { clusterId: text(headers[header.cluster]), nodeId: text(headers[header.from]) };
}

function quoted(value: string | string[] | undefined): string {
  return value === undefined ? "(none)" : JSON.stringify(String(value).slice(0, 80));
}
