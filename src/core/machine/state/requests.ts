/**
 * Remembers the outcomes of named requests, so that a retry does nothing and gets the same result.
 * The memory is limited by count and by cluster time, and forgets in the order of use. A request
 * that still waits in a queue is not forgotten: its retry would wait twice.
 */
import { err } from "../../base/result.ts";
import { ChunkAppender, type ChunkReader } from "../../bytes/chunks.ts";
import type { Command, CommandBody, Outcome } from "../command.ts";
import { forgottenPerEntryMax, numbersPerRow, requestAgeMsMax, requestsMax } from "../limits.ts";
import type { Ticket } from "../types.ts";
import { withdrawnAcquiresSinceVersion } from "../versions.ts";
import type { Draft } from "./draft.ts";
import { requestsKey } from "./keys.ts";
import { packRequest, takeRequest, takeRequestHead, waitingTicket } from "./layouts.ts";
import type { RequestRecord } from "./records.ts";
import { seekRequest } from "./request-ids.ts";
import type { TableWriter } from "./tables.ts";
import { requestShareBytes } from "./usage.ts";

type Request = NonNullable<Command["request"]>;

/** Between a principal and an id. Neither has a control character. */
const principalEnd = "\u0002";

/**
 * The current command's request as it is remembered: under its id, prefixed by its principal's name
 * if another principal has used that id first.
 */
export function scopedRequest(draft: Draft, request: Request): Request {
  const principal = draft.requester.caller?.name;
  if (principal === undefined) return request;
  const { tables } = draft;
  const id = principal + principalEnd + request.id;
  const first = rememberedRequest(tables, request.id)?.principal ?? principal;
  // The request of the first principal may have been forgotten since.
  return first !== principal || rememberedRequest(tables, id) !== undefined
    ? { ...request, id }
    : request;
}

/**
 * Returns the request's earlier outcome, or undefined if it must be executed. Fails with
 * `requestMismatch` if the body differs, and with `requestForgotten` if it may have been executed
 * and forgotten since the client's first attempt.
 */
export function recallRequest(
  draft: Draft,
  request: Request,
  kind: CommandBody["kind"],
): Outcome | undefined {
  const record = rememberedRequest(draft.tables, request.id);
  if (record === undefined) {
    if (!mayBeForgotten(draft.meta, request.since)) return undefined;
    const forgotten = err({ kind: "requestForgotten", requestId: request.id } as const);
    // A stalled node may still propose an earlier attempt, whose grant no client would release.
    if (isWithdrawal(draft, request, kind)) rememberRequest(draft, request, forgotten);
    return forgotten;
  }
  const isRetry =
    record.fingerprint === request.fingerprint || matchesMigrated(record.fingerprint, kind);
  return isRetry ? record.outcome : err({ kind: "requestMismatch", requestId: request.id });
}

/** The store of the position with which a client only asks for the outcome of a request. */
const noStoreId = "0000000000000000";

/** Other stale positions do not count, because a client refreshes those and sends the same id again. */
function isWithdrawal({ meta }: Draft, { since }: Request, kind: CommandBody["kind"]): boolean {
  return (
    since?.storeId === noStoreId &&
    (kind === "lockAcquire" || kind === "lockAcquireAll") &&
    meta.clusterVersion >= withdrawnAcquiresSinceVersion
  );
}

/** No digest starts with it. */
const migratedMark = "~";

/**
 * The fingerprint of a request from storage format 2, whose digest covered another encoding of the
 * body. A retry matches it if its command is one of `kinds`, or always if `kinds` is empty.
 */
export function migratedFingerprint(kinds: readonly CommandBody["kind"][]): string {
  return migratedMark + kinds.join();
}

function matchesMigrated(fingerprint: string, kind: CommandBody["kind"]): boolean {
  return (
    fingerprint === migratedMark ||
    (fingerprint.startsWith(migratedMark) && fingerprint.slice(1).split(",").includes(kind))
  );
}

/** Whether this principal's request is remembered, under either of the ids of `scopedRequest`. */
export function hasOutcome(
  tables: TableWriter,
  principal: string | undefined,
  id: string,
): boolean {
  const first = rememberedRequest(tables, id);
  if (principal === undefined) return first !== undefined;
  if (first !== undefined && (first.principal ?? principal) === principal) return true;
  return rememberedRequest(tables, principal + principalEnd + id) !== undefined;
}

/** What is remembered under a request id. */
export function rememberedRequest(tables: TableWriter, id: string): RequestRecord | undefined {
  return tables.requestIds.find(tables, id);
}

/**
 * A request that its sender began after it saw index i is applied after i. It is forgotten only
 * when that index is at most `requestForgottenIndex`. So with i at or above that, an unknown
 * request is a new one.
 */
export function mayBeForgotten(meta: Draft["meta"], since: Request["since"]): boolean {
  if (since === null) return false;
  return since.storeId !== meta.storeId || since.index < meta.requestForgottenIndex;
}

/** Remembers the outcome, even an error: the same request must not succeed later. */
export function rememberRequest(draft: Draft, request: Request, outcome: Outcome): void {
  append(
    draft,
    { id: request.id, fingerprint: request.fingerprint, outcome },
    draft.requester.caller?.name,
  );
}

/**
 * Replaces "queued" by the outcome of the wait. Its retention restarts, because the client may
 * retry only now.
 */
export function amendRequest(
  draft: Draft,
  amendment: {
    readonly requestId: string | null;
    readonly ticket: Ticket;
    readonly outcome: Outcome;
  },
): void {
  const { requestId, ticket, outcome } = amendment;
  if (requestId === null) return;
  const record = rememberedRequest(draft.tables, requestId);
  if (record === undefined || waitingTicket(record.outcome) !== ticket) return;
  const reader = seekRequest(draft.tables, record.order);
  if (reader !== undefined) remove(draft, reader, record.order);
  append(draft, { ...record, outcome }, record.principal);
}

/** Forgets the oldest requests that exceed the limits, a few at a time. */
export function forgetRequests(draft: Draft): void {
  const { tables, meta } = draft;
  for (let work = 0; work < forgottenPerEntryMax && meta.requestFirst < meta.requestNext; work++) {
    const tooMany = meta.requestNext - meta.requestFirst > requestsMax;
    if (!tooMany && meta.clusterTimeMs - meta.requestOldestMs <= requestAgeMsMax) return;
    const reader = seekRequest(tables, meta.requestFirst);
    // A missing one was moved to the end of the order.
    if (reader !== undefined) {
      const head = takeRequestHead(reader, meta.requestFirst);
      meta.requestOldestMs = head.clusterTimeMs;
      if (!tooMany && meta.clusterTimeMs - head.clusterTimeMs <= requestAgeMsMax) return;
      remove(draft, reader, head.order);
      const waiting = head.isWaiting ? takeRequest(reader, head) : undefined;
      // The order of use is the order of the indexes.
      if (waiting === undefined) meta.requestForgottenIndex = head.index;
      else append(draft, waiting, waiting.principal);
    }
    meta.requestFirst += 1;
  }
}

const appender = new ChunkAppender();

function append(
  draft: Draft,
  request: Pick<RequestRecord, "id" | "fingerprint" | "outcome">,
  principal: string | undefined,
): void {
  const { tables, meta } = draft;
  const order = meta.requestNext;
  if (meta.requestFirst === order) meta.requestOldestMs = meta.clusterTimeMs;
  meta.requestNext += 1;
  const { id, fingerprint, outcome } = request;
  const { clusterTimeMs, appliedIndex: index } = meta;
  // Built field by field, because this runs on every node for every request with an id.
  const record: RequestRecord =
    principal === undefined
      ? { id, fingerprint, outcome, clusterTimeMs, index, order }
      : { id, fingerprint, principal, outcome, clusterTimeMs, index, order };
  const key = requestsKey(order);
  // The row does not exist before its first request, so no disk read is needed.
  const before = order % numbersPerRow === 0 ? undefined : tables.get("requests", key);
  tables.replace("requests", key, {
    record: appender.append(before, packRequest(record)),
    growth: requestShareBytes,
  });
  tables.requestIds.add(id, order, meta.requestFirst);
}

function remove({ tables }: Draft, reader: ChunkReader, order: number): void {
  tables.replace("requests", requestsKey(order), {
    record: reader.others(),
    growth: -requestShareBytes,
  });
}
