// `GET /v1/clients`. Each member lists its own connections, and the node that was called merges them.
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import { Semaphore } from "../../../src/core/flow/limits.ts";
import { type MemberStatus, type Scope, toRevision } from "../../../src/core/service/service.ts";
import { forwardedCredentials } from "../../auth/authenticate.ts";
import type { Schemas } from "../../contract/contract.ts";
import { decodeCursor, encodeCursor } from "../../contract/cursor.ts";
import { invalidRequest } from "../../contract/problem.ts";
import { responseBytesMax } from "../../http/node-call.ts";
import { timeoutHeader } from "../../limits/request-timeout.ts";
import { fail, json, pageLimitOf, type RouteResult, timeLeft } from "../../operations/handler.ts";
import type { ListedConnection } from "../../watch/connected-clients.ts";
import type { WatchContext } from "../../watch/context.ts";
import type { WatchReports } from "../../watch/watch-reports.ts";
import type { Exchange, Router } from "../router.ts";
import { namesOf, type Row, Viewer } from "./client-rows.ts";

/** How long a node waits for the clients that it has asked, and how often it checks on them. */
const answerMsMax = 250;
const answerCheckMs = 10;
/** A member that takes longer is reported as unreachable. */
const memberMsMax = 1_500;
/** A member's page ends with the row that passes this size, so that it fits a response. */
const pageBytesMax = responseBytesMax - 64 * 1024;
/** For the lists of the whole cluster, and again for those of this node alone. */
export const clientListsMax = 32;

type Listing = {
  readonly viewer: Viewer;
  readonly revision: number;
  /** The position of the last row of the previous page. */
  readonly after: string;
  readonly limit: number;
  readonly leftMs: () => number;
};

/** The rows of one member. Unless `end` is null, it has more rows after that position. */
type Part = { readonly items: readonly Row[]; readonly end: string | null };
type MemberPart = Part & { readonly replicating?: readonly string[] };
type Missing = Schemas["ClientPage"]["missing"][number];

export function bindClientRoute(router: Router, context: WatchContext): void {
  const lists = new Semaphore({ countPerKey: { max: clientListsMax } });
  router.bind("listClients", async (exchange) => {
    const slot = lists.tryAcquire({ key: String(exchange.query.local) });
    if (!slot.ok)
      return fail({ kind: "overloaded", limit: "clientLists", max: clientListsMax }, context);
    try {
      return await listClients(exchange, context);
    } finally {
      slot.value();
    }
  });
}

async function listClients(
  exchange: Exchange<"listClients">,
  context: WatchContext,
): Promise<RouteResult<"listClients">> {
  const { query, caller } = exchange;
  const { service } = context;
  if (query.key !== undefined && query.prefix !== undefined)
    return err(invalidRequest("Pass either key or prefix, but not both.", "query/key"));
  const cursor = decodeCursor("listClients", query.cursor);
  if (!cursor.ok) return cursor;

  // A member that lags still answers for a given revision, so that its clients are listed as behind.
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const given = cursor.value?.revision ?? query.revision;
  if (query.local !== true || given === undefined) {
    const confirmed = await service.confirmCurrent({ timeoutMs: leftMs() });
    if (!confirmed.ok) return fail(confirmed.error, context);
  }
  const permissions = service.permissionsOf(caller);
  const viewer = permissions.ok ? Viewer.of(permissions.value, filterOf(query)) : permissions;
  if (!viewer.ok) return fail(viewer.error, context);

  const { storeId, nodeId, revision: latest } = service.position();
  const revision = given ?? latest;
  const after = cursor.value?.after ?? "";
  const listing = { viewer: viewer.value, revision, after, limit: pageLimitOf(query), leftMs };
  const others = query.local === true ? [] : service.status().members;
  const answers = await Promise.all([
    listOwn(listing, context).then(ok),
    ...others
      .filter(({ id }) => id !== nodeId)
      .map((member) => listMember(member, { listing, exchange }, context)),
  ]);
  const parts: MemberPart[] = answers.flatMap((answer) => (answer.ok ? [answer.value] : []));
  const { items, end } = merged(parts, listing.limit);
  // Only the leader knows which members respond to it. A learner has no clients before it has joined.
  const { members, leaderId } = service.status();
  const replicating = members
    .filter(
      ({ id, isResponding, version }) =>
        (id === leaderId && query.local !== true) ||
        (isResponding && version !== null) ||
        parts.some((part) => part.replicating?.includes(id)),
    )
    .map(({ id }) => id);
  return json({
    storeId,
    node: nodeId,
    revision,
    items: items.filter(({ departure }) => departure === undefined),
    departed: items.filter(({ departure }) => departure !== undefined),
    cursor: end && encodeCursor("listClients", { after: end, revision: toRevision(revision) }),
    missing: answers.flatMap((answer) => (answer.ok ? [] : [answer.error])),
    replicating,
  });
}

function filterOf({ key, prefix }: Exchange<"listClients">["query"]): Scope | null {
  if (key !== undefined) return { exact: key };
  return prefix === undefined ? null : { prefix };
}

/** Rows are ordered by client and not by node, so one that moves between two pages is not missed. */
function positionOf({ id, connection }: Pick<Row, "id" | "connection">): string {
  return `${id} ${connection}`;
}

function byPosition(a: { readonly position: string }, b: { readonly position: string }): number {
  return a.position < b.position ? -1 : 1;
}

function merged(parts: readonly Part[], limit: number): Part {
  const [firstEnd = null] = parts.flatMap(({ end }) => end ?? []).sort();
  const rows = parts
    .flatMap(({ items }) => items.map((row) => ({ row, position: positionOf(row) })))
    .filter(({ position }) => firstEnd === null || position <= firstEnd)
    .sort(byPosition);
  // Departed clients do not count, so that they cannot push a connected one off the only page.
  const excess = rows.filter(({ row }) => row.departure === undefined)[limit];
  const kept = excess === undefined ? rows : rows.slice(0, rows.indexOf(excess));
  const end = excess === undefined ? firstEnd : (kept.at(-1)?.position ?? null);
  return { items: kept.map(({ row }) => row), end };
}

async function listOwn(listing: Listing, context: WatchContext): Promise<Part> {
  const { viewer, revision, after, limit } = listing;
  const { connected, service, ports } = context;
  const { nodeId } = service.position();
  const selected: { readonly listed: ListedConnection; readonly position: string }[] = [];
  const reports: WatchReports[] = [];
  for (const listed of [...connected.all, ...connected.departed]) {
    if (!ports.scheduler.hasTime()) await ports.scheduler.yield("request");
    const position = positionOf(namesOf(listed, nodeId));
    if (position <= after) continue;
    const watches = listed.connection.watches().filter(viewer.selects);
    if (watches.length > 0 || viewer.seesAll) selected.push({ listed, position });
    reports.push(...watches.flatMap((watch) => watch.reports ?? []));
  }
  await askForReports(reports, listing, context);

  const items: Row[] = [];
  let count = 0;
  let bytes = 0;
  let last = after;
  // A client may have left while it was asked, and must then be listed as departed.
  const departed = new Map(connected.departed.map((listed) => [listed.number, listed]));
  for (const { listed: found, position } of selected.sort(byPosition)) {
    const isFull = count === limit && found.departure === undefined;
    if (isFull || bytes > pageBytesMax) return { items, end: last };
    if (!ports.scheduler.hasTime()) await ports.scheduler.yield("request");
    last = position;
    const listed = connected.all.has(found) ? found : departed.get(found.number);
    if (!listed || !(viewer.seesAll || listed.connection.watches().some(viewer.selects))) continue;
    const row = viewer.rowOf(listed, nodeId, revision);
    items.push(row);
    if (row.departure === undefined) count += 1;
    bytes += Buffer.byteLength(JSON.stringify(row)) + 1;
  }
  return { items, end: null };
}

/**
 * The SDK sends a report with its next `watch:confirm`, so a change costs the node no further
 * message. A list does not wait those seconds: it asks each client that seems to be behind. A client
 * that has left an earlier request unanswered for too long delays no further list.
 */
async function askForReports(
  all: readonly WatchReports[],
  { revision, leftMs }: Listing,
  { ports: { clock, timers, scheduler } }: WatchContext,
): Promise<void> {
  const endMs = clock.monotonicMs() + Math.min(answerMsMax, leftMs() / 2);
  const pending = new Set(all);
  const asked = new Set<WatchReports>();
  for (;;) {
    for (const reports of pending) {
      if (!scheduler.hasTime()) await scheduler.yield("request");
      const nowMs = clock.monotonicMs();
      const isBehind = reports.revision < revision;
      if (isBehind && !asked.has(reports) && reports.ask(revision, nowMs)) asked.add(reports);
      const isAwaited = nowMs < (reports.askedAtMs ?? Number.NEGATIVE_INFINITY) + answerMsMax;
      if (!isBehind || (asked.has(reports) && !isAwaited)) pending.delete(reports);
    }
    if (pending.size === 0 || clock.monotonicMs() >= endMs) return;
    await new Promise<void>((resolve) => timers.after(answerCheckMs, resolve));
  }
}

/** The member authenticates the caller itself, and never calls a further member. */
async function listMember(
  { id: node, address, kind, version }: MemberStatus,
  { listing, exchange }: { readonly listing: Listing; readonly exchange: Exchange<"listClients"> },
  context: WatchContext,
): Promise<Result<MemberPart, Missing>> {
  const unreachable = err({ node, reason: "unreachable" } as const);
  // A learner's address is unverified until it has joined, so no token is sent there.
  if (kind === "learner" && version === null) return unreachable;
  const timeoutMs = Math.min(memberMsMax, listing.leftMs());
  const query = Object.entries({ ...exchange.query, revision: listing.revision, local: true })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const response = await context.ports.callNode({
    url: address.apiUrl,
    method: "GET",
    path: `/v1/clients?${query.join("&")}`,
    headers: {
      ...forwardedCredentials(exchange.request, context),
      [timeoutHeader]: `${timeoutMs}`,
    },
    bytes: Buffer.alloc(0),
    timeoutMs,
  });
  if (!response.ok) return unreachable;

  const body = parsed(response.value.body);
  if (response.value.status !== 200) {
    if (typeof body?.["code"] !== "string") return unreachable;
    return err({ node, reason: "refused" });
  }
  // Behind an address that several members share, another one may have answered.
  const page = context.contract.part("ClientPage")(body);
  const { storeId } = context.service.position();
  if (!page.ok || page.value.node !== node || page.value.storeId !== storeId) return unreachable;
  const cursor = decodeCursor("listClients", page.value.cursor ?? undefined);
  if (!cursor.ok) return unreachable;
  const rows = [...page.value.items, ...page.value.departed];
  const items = rows.flatMap((row) => listing.viewer.narrow(row));
  return ok({ items, end: cursor.value?.after ?? null, replicating: page.value.replicating ?? [] });
}

function parsed(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
