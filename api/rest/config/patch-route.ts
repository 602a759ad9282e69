/**
 * This file answers PATCH /v1/config/{key}: a merge patch (RFC 7396), written only over the version that it was merged with.
 */

import { err } from "../../../src/base/result.ts";
import type { ConfigRecord, Precondition, ReadOptions, WriteOptions } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { invalidRequest, unsupportedMediaType } from "../../contract/problem.ts";
import { allKeepSpelling } from "../../contract/spelling.ts";
import { mediaTypeOf } from "../../contract/wire-format.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { checkBlindWrites } from "../blind-writes.ts";
import { type FewAtOnce, fewAtOnce } from "../few-at-once.ts";
import { fail, readOptionsOf, timeLeft, writeOptionsOf } from "../handler.ts";
import { writeConditionally } from "../preconditions.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { checkWrite, failWithCurrentRevision, readEntry, writeEntry, writtenJson } from "./config-routes.ts";
import { checkInTurn, mergedInto, type Pace } from "./patched-value.ts";
import { decodeComment, valueSize } from "./values.ts";

type Context = RouteContext & Pick<FlowControl, "bulkTurns">;

/** The second is what most programs send with any JSON. */
const patchTypes: ReadonlySet<string> = new Set(["application/merge-patch+json", "application/json"]);
/** How often others may write meanwhile, before the client is told. */
const roundsMax = 8;

/** Binds the operation. */
export function bindPatchRoute(router: Router, context: Context): void {
  const largeMerges = fewAtOnce(context.ports);
  const queues = new Map<string, { readonly inTurn: FewAtOnce; patches: number }>();
  // Patches of one key wait for each other here: at the same time, all but one of them would write in vain.
  const patch = async (exchange: Exchange<"patchConfig">) => {
    const { key } = exchange.path;
    const queue = queues.get(key) ?? { inTurn: fewAtOnce(context.ports, 1), patches: 0 };
    queues.set(key, queue);
    queue.patches += 1;
    const pace = { bulkTurns: context.bulkTurns, largeMerges, leftMs: timeLeft(exchange.timeoutMs, context) };
    try {
      return await queue.inTurn(exchange.timeoutMs, () =>
        writeConditionally(exchange, (asked) => patchConfig({ ...exchange, asked }, pace, context)),
      );
    } finally {
      queue.patches -= 1;
      if (queue.patches === 0) queues.delete(key);
    }
  };
  router.bind("patchConfig", patch, { rawBody: valueSize(context) });
}

async function patchConfig(
  exchange: Exchange<"patchConfig"> & { readonly asked: Precondition },
  pace: Pace,
  context: Context,
): Promise<RouteResult> {
  const { leftMs } = pace;
  const { asked, path, headers, bytes, caller, request, response } = exchange;
  if (!patchTypes.has(mediaTypeOf(request.headers["content-type"] ?? "")))
    return err(
      unsupportedMediaType("The body must be a JSON merge patch. Send it with Content-Type: application/merge-patch+json."),
    );
  const isJson = await checkInTurn(bytes, pace);
  if (!isJson.ok) return isJson;
  const comment = decodeComment(headers["Keyhold-Comment"]);
  if (!comment.ok) return comment;
  const wanted = asked.kind === "modRevision" ? asked : null;
  const write = writeOptionsOf(exchange);
  if (write.requestId !== null && wanted === null) return err(nameWithoutVersion);
  const mayWrite = await checkWrite({ ...exchange, timeoutMs: leftMs() }, context);
  if (!mayWrite.ok) return mayWrite;
  const change = { patch: bytes, size: valueSize(context), mayKeepSpelling: allKeepSpelling(context.service) };
  for (let round = 1; ; round++) {
    const reads = readOptionsOf({ caller, response, query: {}, timeoutMs: leftMs() });
    const newest = await readEntry({ key: path.key, revision: undefined }, reads, context);
    const isAskedFor = wanted === null || (newest.ok && newest.value.record.modRevision === wanted.revision);
    const isRepeat = write.requestId !== null && wanted !== null && !isAskedFor;
    const found = isRepeat ? await versionOrNewest({ key: path.key, revision: wanted.revision, newest }, reads, context) : newest;
    if (!found.ok) return found;
    if (asked.kind === "absent") return fail({ kind: "revisionMismatch", actual: found.value.record.modRevision }, context);
    const mayBeBlind = await checkBlindWrites(asked.kind === "none" ? [path.key] : [], leftMs(), context);
    if (!mayBeBlind.ok) return fail(mayBeBlind.error, context);
    const { record } = found.value;
    const merged = await mergedInto(record, change, pace);
    if (!merged.ok) return merged;
    // What says nothing new is not written, and has no version of its own.
    const isUnchanged = merged.value === null && record.rollout === undefined;
    if (isUnchanged && write.requestId !== null && wanted !== null)
      return confirmUnchanged({ key: path.key, record, wanted }, { ...write, timeoutMs: leftMs() }, context);
    if (isUnchanged && isAskedFor) return writtenJson(path.key, { ...record, created: false });
    const { contentType, leaseId, modRevision } = record;
    const precondition = wanted ?? ({ kind: "modRevision", revision: modRevision } as const);
    const entry = {
      key: path.key,
      value: merged.value ?? record.value,
      contentType,
      precondition,
      leaseId,
      comment: comment.value,
    };
    const written = await writeEntry(entry, { ...write, timeoutMs: leftMs() }, context);
    const wasChanged = !written.ok && written.error.code === "revision_mismatch";
    if (!wasChanged || wanted !== null || round >= roundsMax) return written;
  }
}

/** Writes nothing, but goes through the log: so the answer is remembered, and a repeat gets it whatever others wrote since. */
async function confirmUnchanged(
  { key, record, wanted }: { readonly key: string; readonly record: ConfigRecord; readonly wanted: Precondition },
  options: WriteOptions,
  context: Context,
): Promise<RouteResult> {
  const conditions = [{ kind: "key", key, precondition: wanted }] as const;
  const asked = { kind: "transaction", conditions, writes: [], otherwise: [] } as const;
  const done = await context.service.execute<"transaction">(asked, options);
  if (!done.ok) return fail(done.error, context);
  if (done.value.unmet === null) return writtenJson(key, { ...record, created: false });
  const { caller, timeoutMs } = options;
  const reads = { caller, consistency: "linearizable", minRevision: null, timeoutMs } as const;
  return failWithCurrentRevision(key, reads, context);
}

const nameWithoutVersion = invalidRequest(
  "A patch with an Idempotency-Key requires the key's ETag in If-Match, so that a retry merges with the same version.",
  "header/Idempotency-Key",
);

/**
 * What a repeat is merged with, though others have written since: the version that the first attempt met. So both write the same, and the
 * second is answered as the first. The newest when there never was such a version.
 */
async function versionOrNewest(
  { key, revision, newest }: { readonly key: string; readonly revision: number; readonly newest: Found },
  reads: ReadOptions,
  context: Context,
): Promise<Found> {
  const found = await readEntry({ key, revision }, reads, context);
  if (found.ok && found.value.record.modRevision === revision) return found;
  const isGone = !found.ok && found.error.code === "compacted";
  return isGone ? fail({ kind: "requestForgotten", requestId: "" }, context) : newest;
}

type Found = Awaited<ReturnType<typeof readEntry>>;
