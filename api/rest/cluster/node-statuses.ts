// Collects the status of every member, for `GET /v1/cluster/nodes`.

import { limitIn } from "../../../src/core/base/reached-limit.ts";
import type { MemberStatus } from "../../../src/core/service/service.ts";
import type { Schemas } from "../../contract/contract.ts";
import { clusterShape, expiringTokensShape, type NodeFacts } from "../../contract/wire-format.ts";
import type { RouteContext } from "../../http/context.ts";

type MemberReport = Schemas["ClusterNodes"]["nodes"][number];

/** A node that takes longer than this for one round trip is reported as unreachable. */
const timeoutMs = 1_000;
/**
 * The result is cached for this long, so that many open dashboards cost the cluster no more than
 * one.
 */
const cacheMs = 500;

/** The headers that authenticate the caller to the other nodes. */
type Credentials = Readonly<Record<string, string>>;

/**
 * Returns a function that collects every member's own status, for a client that can reach only one
 * node. The status of an unreachable member is null.
 */
export function createStatusCollector(
  context: RouteContext,
  facts: NodeFacts,
): (credentials: Credentials) => Promise<readonly MemberReport[]> {
  const { clock } = context.ports;
  let last:
    | { readonly startedAtMs: number; readonly reports: Promise<readonly MemberReport[]> }
    | undefined;
  return (credentials) => {
    const nowMs = clock.monotonicMs();
    if (last !== undefined && nowMs - last.startedAtMs < cacheMs) return last.reports;
    const started = { startedAtMs: nowMs, reports: fetchAll(context, facts, credentials) };
    last = started;
    started.reports.catch(() => {
      // Do not cache an exception.
      if (last === started) last = undefined;
    });
    return started.reports;
  };
}

async function fetchAll(
  context: RouteContext,
  facts: NodeFacts,
  credentials: Credentials,
): Promise<readonly MemberReport[]> {
  const own = {
    ...clusterShape(context.service.status(), facts),
    ...expiringTokensShape(context.service.expiringTokens(), { showsNames: false }),
  };
  const reports = context.service.status().members.map(async (member): Promise<MemberReport> => {
    const { id, kind, address } = member;
    const found =
      id === own.nodeId
        ? { status: own }
        : await fetchStatus(context, member, { clusterId: own.clusterId, credentials });
    // An address that several members share says nothing about any one of them.
    const isShared = own.members.some(
      (other) => other.id !== id && other.apiUrl === address.apiUrl,
    );
    return { id, kind, apiUrl: address.apiUrl, ...(isShared ? { status: found.status } : found) };
  });
  return (await Promise.all(reports)).sort((a, b) => (a.id < b.id ? -1 : 1));
}

async function fetchStatus(
  { ports }: RouteContext,
  { id, address, kind, version }: MemberStatus,
  { clusterId, credentials }: { readonly clusterId: string; readonly credentials: Credentials },
): Promise<Pick<MemberReport, "status" | "limit">> {
  // A learner's address is unverified until it has joined, so no token is sent there.
  if (kind === "learner" && version === null) return { status: null };
  const call = {
    url: address.apiUrl,
    method: "GET",
    path: "/v1/cluster",
    headers: credentials,
    bytes: Buffer.alloc(0),
  };
  const response = await ports.callNode({ ...call, timeoutMs, isTimeoutPerRoundTrip: true });
  if (!response.ok) return { status: null };
  try {
    const body: unknown = JSON.parse(response.value.body);
    const limit = limitIn(body);
    if (response.value.status !== 200) return { status: null, ...(limit && { limit }) };
    const status = body as Schemas["ClusterStatus"];
    if (status.nodeId !== id || status.clusterId !== clusterId) return { status: null };
    // Other callers get this result from the cache, and may lack `read:identity`.
    const expiringTokens = status.expiringTokens?.map(({ expiresAt }) => ({ expiresAt }));
    return { status: { ...status, ...(expiringTokens && { expiringTokens }) } };
  } catch {
    // The server at that address is not a Keyhold node.
    return { status: null };
  }
}
