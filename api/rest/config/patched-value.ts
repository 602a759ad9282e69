/**
 * This file makes the value that a patch leads to. A short patch may make the node parse and write a MiB, and a long one does so several
 * times, so the work takes turns with batches.
 */
import { exactJson, jsonAsWritten } from "../../../src/base/exact-json.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import type { ConfigRecord } from "../../../src/service/service.ts";
import { mergePatch } from "../../contract/json-patches.ts";
import { parseJson, parseParts } from "../../contract/json-text.ts";
import { invalidRequest, type Problem, tooLarge } from "../../contract/problem.ts";
import { spelledBytesMax } from "../../contract/spelling.ts";
import { valueKindOf } from "../../contract/wire-format.ts";
import type { BodySize } from "../../http/request-body.ts";
import { type BulkTurns, plainBytesMax } from "../bulk-turns.ts";
import type { FewAtOnce } from "../few-at-once.ts";

/** The turns that one request takes, and the milliseconds that it has left. */
export type Pace = { readonly bulkTurns: BulkTurns; readonly largeMerges: FewAtOnce; readonly leftMs: () => number };

type Change = { readonly patch: Buffer; readonly size: BodySize; readonly mayKeepSpelling: boolean };

/** The new value as bytes, null when it is the old one; or why there is none. `patch` is JSON, and `size` bounds the result. */
export async function mergedInto(
  { value, contentType }: ConfigRecord,
  change: Change,
  pace: Pace,
): Promise<Result<Uint8Array | null, Problem>> {
  if (valueKindOf(contentType) !== "json")
    return err(invalidRequest(`Only JSON values can be patched, but this value is ${contentType}.`, "path/key"));
  const { patch, size } = change;
  const bytes = value.byteLength + patch.length;
  const takeTurn = () => pace.bulkTurns({ bytes, timeoutMs: pace.leftMs() });
  const isLarge = bytes > plainBytesMax;
  const merge = async (): Promise<Result<Buffer | null, Problem>> => {
    const steps = mergeSteps(value, change);
    for (let turn = await takeTurn(); ; turn = isLarge ? await takeTurn() : turn) {
      if (!turn.ok) return turn;
      const step = steps.next();
      if (step.done) return step.value;
    }
  };
  // What is parsed is kept from turn to turn, and takes twenty times its bytes.
  const merged = await (isLarge ? pace.largeMerges(pace.leftMs(), merge) : merge());
  if (!merged.ok || merged.value === null) return merged;
  if (merged.value.length > size.bytesMax) return err(tooLarge(size));
  const checked = await checkInTurn(merged.value, pace);
  if (checked.ok) return merged;
  if (checked.error.code !== "invalid_request") return checked;
  return err(invalidRequest(`The patched value is invalid: ${checked.error.detail}`, "body"));
}

/** Whether `bytes` are JSON within the limits of a patch. Keeps nothing of what it parses, for many patches may wait. */
export async function checkInTurn(bytes: Buffer, { bulkTurns, leftMs }: Pace): Promise<Result<null, Problem>> {
  const turn = await bulkTurns({ bytes: bytes.length, timeoutMs: leftMs() });
  const parsed = turn.ok ? parseJson(bytes) : turn;
  return parsed.ok ? ok(null) : parsed;
}

/** Yields between steps, each of which may take as long as to check a put of these bytes. */
function* mergeSteps(
  value: Uint8Array,
  { patch, size, mayKeepSpelling }: Change,
): Generator<void, Result<Buffer | null, Problem>> {
  const keepsSpelling = mayKeepSpelling && value.byteLength + patch.length <= spelledBytesMax;
  const before = parseParts(Buffer.from(value.buffer, value.byteOffset, value.byteLength), 0, { keepsSpelling });
  if (!before.ok)
    return err(invalidRequest("The stored value is too deeply nested, or has too many items, to patch. Use PUT.", "path/key"));
  yield;
  const changes = (keepsSpelling ? jsonAsWritten : exactJson).parse(patch.toString());
  yield;
  const merged = mergePatch(before.value.value, changes);
  if (merged === undefined) return ok(null);
  yield;
  const bytes = Buffer.from(exactJson.stringify(merged));
  // A result that fits only when it is respelled is respelled, not rejected.
  const isTooLong = keepsSpelling && bytes.length > size.bytesMax;
  return ok(isTooLong ? Buffer.from(exactJson.stringify(exactJson.parse(bytes.toString()))) : bytes);
}
