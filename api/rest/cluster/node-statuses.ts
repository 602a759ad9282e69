/**
 * This file asks all members how each sees itself, for people who want to see the cluster and can reach one node of it.
 */
import type { MemberStatus } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { Schemas } from "../../contract/contract.ts";
import { clusterShape, type NodeFacts } from "../../contract/wire-format.ts";

type NodeView = Schemas["ClusterNodes"]["nodes"][number];

/** Milliseconds that another node may take; one that takes longer serves nobody. */
const answerMsMax = 1_000;
/** Milliseconds for which an answer is given again, so that many pages cost the cluster no more than one. */
const freshMs = 500;

/** The headers by which the other nodes recognize who asks. */
type Credentials = Readonly<Record<string, string>>;

/** Makes the question: it resolves with all members, those that do not answer without a status. */
export function createStatusCollector(
  context: RouteContext,
  facts: NodeFacts,
): (credentials: Credentials) => Promise<readonly NodeView[]> {
  const { clock } = context.ports;
  let last: { readonly askedAtMs: number; readonly views: Promise<readonly NodeView[]> } | undefined;
  return (credentials) => {
    const nowMs = clock.monotonicMs();
    if (last !== undefined && nowMs - last.askedAtMs < freshMs) return last.views;
    const asked = { askedAtMs: nowMs, views: askAll(context, facts, credentials) };
    last = asked;
    asked.views.catch(() => {
      // An error of ours, which the one who asked is told; the next one asks anew.
      if (last === asked) last = undefined;
    });
    return asked.views;
  };
}

async function askAll(context: RouteContext, facts: NodeFacts, credentials: Credentials): Promise<readonly NodeView[]> {
  const own = clusterShape(context.service.status(), facts);
  const views = context.service.status().members.map(async (member): Promise<NodeView> => {
    const { id, kind, address } = member;
    const status = id === own.nodeId ? own : await ask(context, member, { clusterId: own.clusterId, credentials });
    return { id, kind, apiUrl: address.apiUrl, status };
  });
  return (await Promise.all(views)).sort((a, b) => (a.id < b.id ? -1 : 1));
}

async function ask(
  { ports }: RouteContext,
  { id, address, kind, version }: MemberStatus,
  { clusterId, credentials }: { readonly clusterId: string; readonly credentials: Credentials },
): Promise<Schemas["ClusterStatus"] | null> {
  // A learner's address is unverified until it has joined, so no token is sent there.
  if (kind === "learner" && version === null) return null;
  const call = { url: address.apiUrl, method: "GET", path: "/v1/cluster", headers: credentials, bytes: Buffer.alloc(0) };
  const answer = await ports.callNode({ ...call, timeoutMs: answerMsMax });
  if (!answer.ok || answer.value.status !== 200) return null;
  try {
    const status = JSON.parse(answer.value.body) as Schemas["ClusterStatus"];
    return status.nodeId === id && status.clusterId === clusterId ? status : null;
  } catch {
    // Whatever answers there, it is no node.
    return null;
  }
}
