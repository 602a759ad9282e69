// The routes that read the records of change requests.
import { err } from "../../../src/core/base/result.ts";
import {
  type ChangeRequestDetail,
  listRecords,
  type RecordedVersion,
  type RecordSummary,
  readChangeRequestDetail,
  toRevision,
} from "../../../src/core/service/service.ts";
import { isoTime } from "../../../src/core/wire/shapes.ts";
import type { Schemas } from "../../contract/contract.ts";
import { badCursor, decodeCursor, encodeCursor } from "../../contract/cursor.ts";
import { configEntryJson } from "../../contract/wire-format.ts";
import type { RouteContext } from "../../http/context.ts";
import {
  compoundCallOf,
  fail,
  json,
  jsonText,
  limitConcurrency,
  pageLimitOf,
  type RouteResult,
  readHeaders,
} from "../../operations/handler.ts";
import type { Exchange, Router } from "../router.ts";
import { changeRequestWarnings } from "./change-request-warnings.ts";

export function bindRecordRoutes(router: Router, context: RouteContext): void {
  const options = { backpressure: "beforeHandler" } as const;
  router.bind("listChangeRecords", limitConcurrency(list, context), options);
  router.bind("getChangeRequest", limitConcurrency(get, context), options);
}

async function list(
  exchange: Exchange<"listChangeRecords">,
  context: RouteContext,
): Promise<RouteResult<"listChangeRecords">> {
  const { prefix = "", state, proposer } = exchange.query;
  const cursor = decodeCursor("changeRecords", exchange.query.cursor);
  if (!cursor.ok) return cursor;
  const last = Number(cursor.value?.after ?? 0);
  if (!Number.isSafeInteger(last) || last < 0) return err(badCursor);
  const before = cursor.value === null ? null : toRevision(last);
  const call = compoundCallOf({ ...exchange, headers: {} }, context);
  const limit = pageLimitOf(exchange.query);
  const page = await listRecords(call, { prefix, state, proposer, before, limit });
  if (!page.ok) return fail(page.error, context);

  const { items, hasMore, revision } = page.value;
  const next = { after: String(items.at(-1)?.id), revision: null };
  return json(
    {
      items: items.map(summaryOf),
      cursor: hasMore ? encodeCursor("changeRecords", next) : null,
      revision,
    },
    { headers: readHeaders(call.reads(), context) },
  );
}

async function get(
  exchange: Exchange<"getChangeRequest">,
  context: RouteContext,
): Promise<RouteResult<"getChangeRequest">> {
  const { id } = exchange.path;
  const call = compoundCallOf({ ...exchange, headers: {} }, context);
  const found = await readChangeRequestDetail(call, toRevision(id));
  if (!found.ok) return fail(found.error, context);
  if (found.value === null)
    return err({
      code: "change_request_not_found",
      detail: `There is no change request ${id} that you may read. A record is kept for up to 30 days after its decision.`,
    });

  const waiting = found.value.changes.flatMap(({ key, state, proposed: { record } }) =>
    state === "pending" && record !== undefined ? [{ key, ...record }] : [],
  );
  const warnings = await changeRequestWarnings(call, waiting);
  if (!warnings.ok) return fail(warnings.error, context);
  return jsonText(recordJson(found.value, warnings.value), {
    headers: readHeaders(call.reads(), context),
  });
}

function summaryOf({ id, head, keys, outdated }: RecordSummary): Schemas["ChangeRecordSummary"] {
  const { revision, size, proposer, comment, decision } = head;
  return {
    id,
    revision,
    size,
    state: decision?.state ?? "pending",
    outdated,
    proposer,
    comment,
    createdAt: isoTime(head.createdAtMs),
    updatedAt: isoTime(head.updatedAtMs),
    decidedBy: decision?.by ?? null,
    reason: decision?.reason ?? null,
    keys: keys.map(({ key }) => key),
  };
}

/** Built as text, because values keep the spelling with which they were written. */
function recordJson(record: ChangeRequestDetail, warnings: readonly string[]): string {
  const { head, complete, steps } = record;
  const changes = record.changes.map(({ key, deletes, state, proposed, base, movedTo }) =>
    withFields(
      { key, deletes, state },
      {
        proposed: versionJson(key, proposed),
        base: base && versionJson(key, base),
        movedTo: movedTo && versionJson(key, movedTo),
      },
    ),
  );
  const fields = {
    ...summaryOf(record),
    complete,
    rollout: steps.find(({ revision }) => revision === head.revision)?.rollout,
    warnings,
    steps: steps.map(({ action, revision, by, atMs, comment }) => ({
      action,
      revision,
      by,
      at: isoTime(atMs),
      comment,
    })),
  };
  return withFields(fields, { changes: `[${changes.join()}]` });
}

function versionJson(key: string, { record, ...version }: RecordedVersion): string {
  return withFields(version, { entry: record && configEntryJson({ key, record }) });
}

/** The JSON of an object that has a field, with more fields that are JSON already. */
function withFields(plain: object, texts: Readonly<Record<string, string | undefined>>): string {
  const more = Object.entries(texts).map(([name, text]) => (text ? `,"${name}":${text}` : ""));
  return `${JSON.stringify(plain).slice(0, -1)}${more.join("")}}`;
}
