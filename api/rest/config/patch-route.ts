/**
 * This file answers PATCH /v1/config/{key}: a merge patch (RFC 7396), written only over the version that it was merged with.
 */

import { exactJson } from "../../../src/base/exact-json.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import type { ConfigRecord, Precondition, ReadOptions, WriteOptions } from "../../../src/node/service.ts";
import type { ApiContext } from "../../context.ts";
import { mergePatch } from "../../contract/json-patches.ts";
import { parseJson } from "../../contract/json-text.ts";
import { invalidRequest, type Problem, tooLarge, unsupportedMediaType } from "../../contract/problem.ts";
import { mediaTypeOf, valueKindOf } from "../../contract/wire-format.ts";
import { checkBlindWrites } from "../blind-writes.ts";
import type { BulkTurns } from "../bulk-turns.ts";
import { readOptionsOf, refuse, timeLeft, writeOptionsOf } from "../exchange-options.ts";
import type { Answer, Exchange, Router } from "../routing.ts";
import {
  checkWrite,
  decodeComment,
  preconditionOf,
  readEntry,
  refuseAsChanged,
  valueSize,
  writeEntry,
  writtenJson,
} from "./config-routes.ts";

/** The second is what most programs send with any JSON. */
const patchTypes: ReadonlySet<string> = new Set(["application/merge-patch+json", "application/json"]);
/** How often others may write meanwhile, before the client is told. */
const roundsMax = 8;

/** Binds the operation. */
export function bindPatchRoute(router: Router, context: ApiContext): void {
  const turns = new Map<string, Promise<unknown>>();
  const patch = (exchange: Exchange<"patchConfig">) => {
    const leftMs = timeLeft(exchange.timeoutMs, context);
    return inTurn(turns, exchange.path.key, () => patchConfig(exchange, leftMs, context));
  };
  router.bind("patchConfig", patch, { rawBody: valueSize(context) });
}

/** Patches of one key wait for each other here: at the same time, all but one of them would write in vain. */
async function inTurn(turns: Map<string, Promise<unknown>>, key: string, work: () => Promise<Answer>): Promise<Answer> {
  const before = turns.get(key);
  const answer = before === undefined ? work() : before.then(work);
  const settled = answer.catch(() => undefined);
  turns.set(key, settled);
  try {
    return await answer;
  } finally {
    if (turns.get(key) === settled) turns.delete(key);
  }
}

async function patchConfig(exchange: Exchange<"patchConfig">, leftMs: () => number, context: ApiContext): Promise<Answer> {
  const { path, headers, bytes, caller, request, response } = exchange;
  if (!patchTypes.has(mediaTypeOf(request.headers["content-type"] ?? "")))
    return err(unsupportedMediaType("A patch is a JSON merge patch: send it with Content-Type: application/merge-patch+json."));
  const takeTurn: TakeTurn = (size) => context.bulkTurns({ bytes: size, timeoutMs: leftMs() });
  const isJson = await checkInTurn(bytes, takeTurn);
  if (!isJson.ok) return isJson;
  const comment = decodeComment(headers["Keyhold-Comment"]);
  if (!comment.ok) return comment;
  const asked = preconditionOf(headers["If-Match"], undefined);
  if (!asked.ok) return asked;
  const wanted = asked.value.kind === "modRevision" ? asked.value : null;
  const write = writeOptionsOf(exchange);
  if (write.requestId !== null && wanted === null) return err(nameWithoutVersion);
  const mayWrite = await checkWrite({ ...exchange, timeoutMs: leftMs() }, context);
  if (!mayWrite.ok) return mayWrite;
  for (let round = 1; ; round++) {
    const reads = readOptionsOf({ caller, response, query: {}, timeoutMs: leftMs() });
    const newest = await readEntry({ key: path.key, revision: undefined }, reads, context);
    const isAskedFor = wanted === null || (newest.ok && newest.value.record.modRevision === wanted.revision);
    const isRepeat = write.requestId !== null && wanted !== null && !isAskedFor;
    const found = isRepeat ? await versionOrNewest({ key: path.key, revision: wanted.revision, newest }, reads, context) : newest;
    if (!found.ok) return found;
    const mayBeBlind = await checkBlindWrites(asked.value.kind === "none" ? [path.key] : [], leftMs(), context);
    if (!mayBeBlind.ok) return refuse(mayBeBlind.error, context);
    const { record } = found.value;
    const merged = await mergedInto(record, bytes, takeTurn);
    if (!merged.ok) return merged;
    // What says nothing new is not written, and has no version of its own.
    const isUnchanged = merged.value === null && record.rollout === undefined;
    if (isUnchanged && write.requestId !== null && wanted !== null)
      return confirmUnchanged({ key: path.key, record, wanted }, { ...write, timeoutMs: leftMs() }, context);
    if (isUnchanged && isAskedFor) return writtenJson(path.key, { ...record, created: false });
    const size = valueSize(context);
    if (merged.value !== null && merged.value.length > size.bytesMax) return err(tooLarge(size));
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
  context: ApiContext,
): Promise<Answer> {
  const conditions = [{ kind: "key", key, precondition: wanted }] as const;
  const asked = { kind: "transaction", conditions, writes: [], otherwise: [] } as const;
  const done = await context.service.execute<"transaction">(asked, options);
  if (!done.ok) return refuse(done.error, context);
  if (done.value.unmet === null) return writtenJson(key, { ...record, created: false });
  const { caller, timeoutMs } = options;
  const reads = { caller, consistency: "linearizable", minRevision: null, timeoutMs } as const;
  return refuseAsChanged(key, reads, context);
}

const nameWithoutVersion = invalidRequest(
  "A repeat is merged with the version that the first attempt met: with an Idempotency-Key, send its ETag in If-Match.",
  "header/Idempotency-Key",
);

/**
 * What a repeat is merged with, though others have written since: the version that the first attempt met. So both write the same, and the
 * second is answered as the first. The newest when there never was such a version.
 */
async function versionOrNewest(
  { key, revision, newest }: { readonly key: string; readonly revision: number; readonly newest: Found },
  reads: ReadOptions,
  context: ApiContext,
): Promise<Found> {
  const found = await readEntry({ key, revision }, reads, context);
  if (found.ok && found.value.record.modRevision === revision) return found;
  const isGone = !found.ok && found.error.code === "compacted";
  return isGone ? refuse({ kind: "requestForgotten", requestId: "" }, context) : newest;
}

type TakeTurn = (bytes: number) => ReturnType<BulkTurns>;
type Found = Awaited<ReturnType<typeof readEntry>>;

/** The new value as bytes, null when it is the old one; or why there is none. */
async function mergedInto(
  { value, contentType }: ConfigRecord,
  patch: Buffer,
  takeTurn: TakeTurn,
): Promise<Result<Uint8Array | null, Problem>> {
  if (valueKindOf(contentType) !== "json")
    return err(invalidRequest(`The value is ${contentType}, and only JSON can be patched.`, "path/key"));
  // A short patch may make the node parse and write a MiB (DECISIONS 150).
  const toMerge = await takeTurn(value.byteLength + patch.length);
  if (!toMerge.ok) return toMerge;
  const merged = mergedBytes(value, patch);
  if (merged === null) return ok(null);
  const checked = await checkInTurn(merged, takeTurn);
  if (checked.ok) return ok(merged);
  if (checked.error.code !== "invalid_request") return checked;
  return err(invalidRequest(`A put of the patched value would be refused: ${checked.error.detail}`, "body"));
}

/** Keeps nothing of what it parses: that takes twenty times its bytes, and many patches may wait. */
async function checkInTurn(bytes: Buffer, takeTurn: TakeTurn): Promise<Result<null, Problem>> {
  const turn = await takeTurn(bytes.length);
  const parsed = turn.ok ? parseJson(bytes) : turn;
  return parsed.ok ? ok(null) : parsed;
}

/** Apart, so that what was parsed is not kept while the next turn is waited for. */
function mergedBytes(value: Uint8Array, patch: Buffer): Buffer | null {
  const before = exactJson.parse(Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString());
  const merged = mergePatch(before, exactJson.parse(patch.toString()));
  return merged === undefined ? null : Buffer.from(exactJson.stringify(merged));
}
