/**
 * This file answers POST /v1/rollback: it walks a prefix at two revisions, and undoes the differences in one transaction. Both revisions are
 * fixed, so a repeat comes to the same transaction.
 */

import { at } from "../../../src/base/at.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import {
  type ConfigEntry,
  type ConfigRecord,
  commentBytesMax,
  compareKeys,
  isRolledBack,
  labelBytesMax,
  nameBytesMax,
  type ReadOptions,
  toRevision,
  transactionWritesMax,
  type Write,
} from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { keyOf } from "../../contract/fields.ts";
import { invalidRequest, type Problem, tooLarge } from "../../contract/problem.ts";
import { checkBlindWrites } from "../blind-writes.ts";
import { batchBytesMax } from "../bulk-turns.ts";
import { fail, json, limitConcurrency, readOptionsOf, timeLeft, writeOptionsOf } from "../handler.ts";
import { preconditionOf } from "../preconditions.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { failWithCurrentRevision } from "./config-routes.ts";
import { rollbackComment } from "./history-routes.ts";

/** A page of each of the two walks, which is what a request holds in memory. */
const page = { limit: 256, bytesMax: 64 * 1024 };

/** What a key was, and the modRevision that it has now; undefined where it does not exist. */
type Difference = { readonly key: string; readonly old: ConfigRecord | undefined; readonly modRevision: number | undefined };
/** Yields the next entry, undefined after the last. */
type Walk = () => Promise<Result<ConfigEntry | undefined, Problem>>;

/** Binds the operation. */
export function bindPrefixRollback(router: Router, context: RouteContext): void {
  router.bind("rollbackPrefix", limitConcurrency(rollback, context));
}

async function rollback(exchange: Exchange<"rollbackPrefix">, context: RouteContext): Promise<RouteResult> {
  const { body } = exchange;
  const { prefix, dryRun = false } = body;
  const write = writeOptionsOf(exchange);
  if (write.requestId !== null && body.fromRevision === undefined && !dryRun)
    return err(
      invalidRequest(
        "A prefix rollback with an Idempotency-Key requires `fromRevision`. Take it from a dry run.",
        "body/fromRevision",
      ),
    );
  const comment = rollbackComment(body);
  if (!comment.ok) return comment;
  const named = prefix === "" ? ok(prefix) : keyOf(prefix, "body/prefix");
  if (!named.ok) return named;
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const reads = () => readOptionsOf({ ...exchange, query: {}, timeoutMs: leftMs() });
  const newest = await context.service.read(
    { kind: "configList", prefix, after: null, revision: null, limit: 1, bytesMax: 1 },
    reads(),
  );
  if (!newest.ok) return fail(newest.error, context);
  const fromRevision = body.fromRevision ?? newest.value.revision;
  const walkAt = (revision: number) => walk({ prefix, revision, reads, timeoutMs: exchange.timeoutMs }, context);
  const found = await differences(prefix, { past: walkAt(body.toRevision), now: walkAt(fromRevision) });
  if (!found.ok) return found;
  const writes = found.value.map((difference) => undoing(difference, comment.value));
  const keysOf = (kind: Write["kind"]) => writes.filter((one) => one.kind === kind).map(({ key }) => key);
  const plan = { restored: keysOf("put"), deleted: keysOf("delete") };
  if (dryRun) return json({ fromRevision, revision: null, ...plan });
  const unseen = body.fromRevision === undefined ? writes.map(({ key }) => key) : [];
  const mayBeBlind = await checkBlindWrites(unseen, leftMs(), context);
  if (!mayBeBlind.ok) return fail(mayBeBlind.error, context);
  const conditions = found.value.map(
    ({ key, modRevision }) => ({ kind: "key", key, precondition: preconditionOf(modRevision ?? "absent") }) as const,
  );
  const done = await context.service.execute<"transaction">(
    { kind: "transaction", conditions, writes, otherwise: [] },
    { ...write, timeoutMs: leftMs() },
  );
  if (!done.ok) return fail(done.error, context);
  const { unmet, revision } = done.value;
  return unmet === null
    ? json({ fromRevision, revision, ...plan })
    : failWithCurrentRevision(at(conditions, unmet).key, reads(), context);
}

function undoing({ key, old }: Difference, comment: string | null): Write {
  return old === undefined
    ? { kind: "delete", key }
    : { kind: "put", key, value: old.value, contentType: old.contentType, leaseId: null, comment };
}

/** Merges two walks by key. */
async function differences(
  prefix: string,
  walks: { readonly past: Walk; readonly now: Walk },
): Promise<Result<readonly Difference[], Problem>> {
  const found: Difference[] = [];
  let bytes = 0;
  for (let [past, now] = [await walks.past(), await walks.now()]; ; ) {
    if (!past.ok) return past;
    if (!now.ok) return now;
    const [key] = [past.value?.key ?? [], now.value?.key ?? []].flat().sort(compareKeys);
    if (key === undefined) return ok(found);
    const [old, present] = [past.value, now.value].map((entry) => (entry?.key === key ? entry.record : undefined));
    if (isRolledBack(prefix, { key, old, present })) {
      found.push({ key, old, modRevision: present?.modRevision });
      bytes += (old?.value.byteLength ?? 0) + fieldBytes;
    }
    if (found.length > transactionWritesMax || bytes > batchBytesMax) return err(tooMuch);
    if (old !== undefined) past = await walks.past();
    if (present !== undefined) now = await walks.now();
  }
}

/** What a key takes in the command at most besides its value: its name twice, a comment, a content type, and some numbers. */
const fieldBytes = 2 * nameBytesMax + commentBytesMax + labelBytesMax + 60;

const tooMuch = tooLarge({
  what: `The rollback changes more than ${transactionWritesMax} keys or`,
  bytesMax: batchBytesMax,
  hint: "Roll back narrower prefixes one at a time.",
});

function walk(
  asked: { readonly prefix: string; readonly revision: number; readonly reads: () => ReadOptions; readonly timeoutMs: number },
  context: RouteContext,
): Walk {
  const query = { kind: "configList", prefix: asked.prefix, revision: toRevision(asked.revision), ...page } as const;
  let entries: ConfigEntry[] = [];
  let next: string | null | undefined;
  return async () => {
    while (entries.length === 0 && next !== null) {
      const options = { ...asked.reads(), consistency: "stale" } as const;
      if (options.timeoutMs <= 1) return fail({ kind: "overloaded", limit: "requestTimeoutMs", max: asked.timeoutMs }, context);
      const found = await context.service.read({ ...query, after: next ?? null }, options);
      if (!found.ok) return fail(found.error, context);
      [entries, next] = [[...found.value.items].reverse(), found.value.next];
    }
    return ok(entries.pop());
  };
}
