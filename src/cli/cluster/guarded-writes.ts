/** Writes under `--if-held`. A put or a delete takes one guard, so several need a transaction. */
import { Option } from "commander";
import type { Guard, KeyholdClient, PutOptions } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { guard } from "../terminal/flag-values.ts";
import { type Failure, say } from "../terminal/messages.ts";

type Guarded = { readonly guards?: readonly Guard[] };
type Put = Guarded & Pick<PutOptions, "expect" | "contentType" | "leaseId" | "comment">;
/** `created` is unknown if the key could not be read after a transaction. */
type Written = { readonly key: string; readonly modRevision: number; readonly created?: boolean };

/**
 * With these codes, a transaction has changed nothing, and a single write may still succeed: it has
 * higher limits, and its condition needs no permission to read the key.
 */
const refusals: ReadonlySet<string> = new Set([
  "permission_denied",
  "too_large",
  "invalid_request",
]);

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
  const put = () => config.put(key, value, { ...options, ...defined({ guard: guards.at(-1) }) });
  if (guards.length <= 1) return put();
  const { expect, ...fields } = options;
  const done = await config.transact({
    conditions: [...conditionsOf(guards), ...(expect === undefined ? [] : [{ key, expect }])],
    writes: [{ key, ...fields, value }],
    reads: [key],
  });
  if (!done.ok)
    return refusals.has(done.error.code) ? afterEarlierGuards(client, guards, put) : done;
  const { unmet, revision: modRevision, reads: [read] = [] } = done.value;
  if (unmet !== null) return err(failureOf(guards[unmet], read));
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
  const del = () => config.delete(key, defined({ expect, guard: guards.at(-1) }));
  if (guards.length <= 1) return del();
  const done = await config.transact({
    conditions: [...conditionsOf(guards), { key, expect: expect ?? "exists" }],
    writes: [{ key, delete: true }],
    reads: [key],
  });
  if (!done.ok)
    return refusals.has(done.error.code) ? afterEarlierGuards(client, guards, del) : done;
  const { unmet, revision, reads: [read] = [] } = done.value;
  if (unmet === guards.length && expect === undefined)
    return err({ code: "key_not_found", detail: "The key does not exist." });
  return unmet === null ? ok({ key, revision }) : err(failureOf(guards[unmet], read));
}

/** Makes a write that a transaction has refused. `write` itself checks the last guard. */
async function afterEarlierGuards<Value>(
  client: KeyholdClient,
  guards: readonly Guard[],
  write: () => Promise<Result<Value, Failure>>,
): Promise<Result<Value, Failure>> {
  const lost = await lostEarlierGuard(client, guards);
  if (lost !== undefined) return err(lost);
  const written = await write();
  if (written.ok)
    warnOfEarlierGuards("without read:config on the key, or beyond the limits of a transaction");
  return written;
}

/** A transaction cannot delete a prefix, so all guards but the last can only be checked before. */
export async function checkEarlierGuards(
  client: KeyholdClient,
  guards: readonly Guard[] = [],
): Promise<Failure | undefined> {
  if (guards.length <= 1) return undefined;
  const lost = await lostEarlierGuard(client, guards);
  if (lost === undefined) warnOfEarlierGuards("with --prefix");
  return lost;
}

async function lostEarlierGuard(
  { config }: KeyholdClient,
  guards: readonly Guard[],
): Promise<Failure | undefined> {
  const done = await config.transact({ conditions: conditionsOf(guards.slice(0, -1)), writes: [] });
  if (!done.ok) return done.error;
  return done.value.unmet === null ? undefined : failureOf(guards[done.value.unmet]);
}

function warnOfEarlierGuards(when: string): void {
  say(
    `Warning: ${when}, only the last --if-held is checked atomically with the change. The others were checked just before it.`,
  );
}

function conditionsOf(guards: readonly Guard[]): readonly { readonly lock: Guard }[] {
  return guards.map((lock) => ({ lock }));
}

/** If no guard is `lost`, the condition on the key was false, and `read` tells why. */
function failureOf(lost: Guard | undefined, read?: Result<Written, Failure>): Failure {
  if (lost !== undefined)
    return {
      code: "not_holder",
      detail: `The lock ${lost.name} is not held with fence ${lost.fence}.`,
    };
  const code = "revision_mismatch";
  if (read?.ok === false && read.error.code === "key_not_found") return { ...read.error, code };
  const actual = read?.ok ? `: the key's current modRevision is ${read.value.modRevision}` : "";
  return { code, detail: `The precondition failed${actual}.` };
}
