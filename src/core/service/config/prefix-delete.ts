/**
 * Deletes a prefix, or its next part. Apply limits the keys of a part, and this node limits its
 * bytes by shortening the range. Apply does not know that keys follow a shortened range, so this
 * node also adds `more` to the result.
 */
import { ok, type Result } from "../../base/result.ts";
import { thisNode } from "../../machine/caller.ts";
import type { CommandResults, RangeDelete } from "../../machine/command.ts";
import type { ServiceError } from "../types.ts";
import { movedPerOwnByte, windowBytesDefault } from "../writes/write-window.ts";
import type { CompoundCall } from "./compound-call.ts";

export type PrefixDelete = RangeDelete & { readonly from: ""; readonly below: null };
type Deleted = CommandResults["configDeleteRange"];

/**
 * By prefix, this node's latest part that had `more`. A request does not say that it
 * continues a clean-up, so without this the last 64 values would be deleted at once.
 */
export type LastParts = Map<string, LastPart>;
type LastPart = { readonly revision: number; readonly below: string | null };
const lastPartsMax = 1_024;
/** A part fills one write window. Each further part would cost two round trips. */
export const partBytesMax = movedPerOwnByte * windowBytesDefault;

function remember(lastParts: LastParts, prefix: string, part: LastPart): void {
  // A retry gets the result of an earlier range.
  if (part.revision <= (lastParts.get(prefix)?.revision ?? 0)) return;
  lastParts.delete(prefix);
  lastParts.set(prefix, part);
  const [oldest = prefix] = lastParts.keys();
  if (lastParts.size > lastPartsMax) lastParts.delete(oldest);
}

export async function executePrefixDelete(
  call: CompoundCall,
  command: PrefixDelete,
  lastParts: LastParts,
): Promise<Result<Deleted, ServiceError>> {
  const execute = async (below: string | null) => {
    const part = { ...command, below };
    const done = await call.service.execute<"configDeleteRange">(part, call.writes());
    if (!done.ok) return done;
    const result = withMore(done.value, below);
    if (result.more) remember(lastParts, command.prefix, { revision: result.revision, below });
    return ok(result);
  };
  const end = await endOfPart(call, command, lastParts);
  if (!end.ok) return end;
  const done = await execute(end.value);
  if (done.ok || done.error.kind !== "requestMismatch" || !command.inParts) return done;

  // All shortened ranges of a request have one fingerprint, and its whole range has another. An
  // earlier attempt saw other keys, so it may have used the other form. The form that matches
  // returns the remembered result, and shows whether that had `more`.
  return execute(end.value === null ? "" : null);
}

/** The dry run of `executePrefixDelete`. */
export async function planPrefixDelete(
  call: CompoundCall,
  command: PrefixDelete,
  lastParts: LastParts,
): Promise<Result<Deleted & { readonly keys: readonly string[] }, ServiceError>> {
  const end = await endOfPart(call, command, lastParts);
  if (!end.ok) return end;
  const planBelow = async (below: string | null) => {
    const part = { ...command, below };
    const read = await call.service.read({ kind: "rangeDeletePlan", command: part }, call.reads());
    return read.ok ? read.value : read;
  };
  // The size of the values must not limit how many keys a dry run checks.
  const whole = await planBelow(null);
  const plan = whole.ok && end.value !== null ? await planBelow(end.value) : whole;
  if (!plan.ok) return plan;
  return ok(withMore({ deleted: plan.value.keys.length, ...plan.value }, end.value));
}

function withMore<Part extends Deleted>(part: Part, below: string | null): Part {
  return below === null ? part : { ...part, more: true };
}

/** Where the range must end to fit a part, or null if it stays whole. */
async function endOfPart(
  call: CompoundCall,
  { prefix, inParts }: PrefixDelete,
  lastParts: LastParts,
): Promise<Result<string | null, ServiceError>> {
  if (!inParts) return ok(null);
  const lastPart = lastParts.get(prefix);
  const read = (consistency: "stale" | "linearizable") =>
    call.service.read(
      { kind: "deletePartEnd", prefix, bytesMax: partBytesMax, lastPart },
      // A caller may delete keys that it may not read.
      { caller: thisNode, consistency, minRevision: null, timeoutMs: call.remainingMs() },
    );
  // A whole range is always correct, so most deletes need no round trip for this.
  const local = await read("stale");
  return local.ok && local.value === null ? local : read("linearizable");
}
