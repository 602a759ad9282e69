/** Writes under `--if-held`. A put or a delete takes one guard, so several need a transaction. */
import { Option } from "commander";
import type { Guard, KeyholdClient, PutOptions } from "../../../../openapi/client/index.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import type { Failure } from "../terminal/failure.ts";
import { guard } from "../terminal/flag-values.ts";

type Guarded = { readonly guards?: readonly Guard[] };
type Put = Guarded & Pick<PutOptions, "expect" | "contentType" | "leaseId" | "comment">;
/** `created` is unknown if the key could not be read after a transaction. */
type Written = { readonly key: string; readonly modRevision: number; readonly created?: boolean };

/** With these codes, a write under one guard may succeed where a transaction cannot. */
const transactionLimits: Readonly<Record<string, string>> = {
  too_large: "which has lower limits than a single write",
  invalid_request: "which has lower limits than a single write",
  permission_denied: "which needs read:lock on each lock, and read:config on a key that it tests",
};

export function ifHeldOption(action: "write" | "delete"): Option {
  return new Option(
    "--if-held <lock@fence>",
    `${action} only while the lock is held with this fencing token; under lock run, pass "$KEYHOLD_LOCK@$KEYHOLD_FENCE"; repeatable`,
  ).argParser((text, earlier: readonly Guard[] = []) => {
    const next = guard(text);
    const isKnown = earlier.some(({ name, fence }) => name === next.name && fence === next.fence);
    return isKnown ? earlier : [...earlier, next];
  });
}

export async function guardedPut(
  client: KeyholdClient,
  key: string,
  value: unknown,
  { guards = [], ...options }: Put,
): Promise<Result<Written, Failure>> {
  const { config } = client;
  if (guards.length <= 1)
    return config.put(key, value, { ...options, ...defined({ guard: guards[0] }) });
  const { expect, ...fields } = options;
  const done = await config.transact({
    conditions: [...conditionsOf(guards), ...(expect === undefined ? [] : [{ key, expect }])],
    writes: [{ key, ...fields, value }],
    reads: [key],
  });
  if (!done.ok) return err(explained(done.error));
  const { unmet, revision: modRevision, reads: [read] = [] } = done.value;
  if (unmet !== null) return err(mismatchOf(read));
  if (!read?.ok) return ok({ key, modRevision });
  const { version, createRevision } = read.value;
  return ok({ key, created: createRevision === modRevision, version, createRevision, modRevision });
}

export async function guardedDelete(
  client: KeyholdClient,
  key: string,
  { guards = [], expect }: Guarded & { readonly expect?: { readonly revision: number } },
): Promise<Result<{ readonly key: string; readonly revision: number }, Failure>> {
  const { config } = client;
  if (guards.length <= 1) return config.delete(key, defined({ expect, guard: guards[0] }));
  const done = await config.transact({
    conditions: [...conditionsOf(guards), { key, expect: expect ?? "exists" }],
    writes: [{ key, delete: true }],
    reads: [key],
  });
  if (!done.ok) return err(explained(done.error));
  const { unmet, revision, reads: [read] = [] } = done.value;
  if (unmet !== null && expect === undefined)
    return err({ code: "key_not_found", detail: "The key does not exist." });
  return unmet === null ? ok({ key, revision }) : err(mismatchOf(read));
}

function explained(error: Failure): Failure {
  const limit = transactionLimits[error.code];
  if (limit === undefined) return error;
  const detail = `${error.detail} Several --if-held are checked in a transaction, ${limit}.`;
  return { ...error, detail };
}

function conditionsOf(guards: readonly Guard[]): readonly { readonly lock: Guard }[] {
  return guards.map((lock) => ({ lock }));
}

/** The condition on the key was false, and `read` tells why. */
function mismatchOf(read?: Result<Written, Failure>): Failure {
  const code = "revision_mismatch";
  if (read?.ok === false && read.error.code === "key_not_found") return { ...read.error, code };
  const actual = read?.ok ? `: the key's current modRevision is ${read.value.modRevision}` : "";
  return { code, detail: `The precondition failed${actual}.` };
}
