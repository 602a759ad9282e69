import type { PartsOptions } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import type { LeftOut } from "../../shared/changes/left-out.ts";
import {
  changesOf,
  optionsOf,
  planRollback as planPrefixRollback,
  type RollbackPlan,
} from "../../shared/changes/rollback.ts";
import { expectationOf } from "../../shared/changes/writes.ts";
import { type SkippedLeases, skippedLeases } from "../../shared/notices/skipped-leases.ts";
import { type Change, type Failure, failureOf, type Override } from "../changes/changes.ts";
import { isSame } from "../changes/content.ts";
import { proposeOthers } from "../changes/left-out.tsx";
import { client } from "../cluster.ts";
import { changesOfKey, versionAt } from "./versions.ts";

/** `restore` is a key's rollback to the revision before its deletion. */
export type Rollback = {
  readonly scope: "key" | "restore" | "prefix";
  readonly path: string;
  readonly to: { readonly toRevision: number } | { readonly toTimeMs: number };
};

/** The writes of a rollback, as of `fromRevision`. */
export type Plan = RollbackPlan & {
  /** If the plan needs parts, only the first. */
  readonly changes: readonly Change[];
  readonly leased?: SkippedLeases;
};

const previewedMax = 10;

export function planRollback(rollback: Rollback): Promise<Result<Plan, string>> {
  return rollback.scope === "prefix" ? planPrefix(rollback) : planKey(rollback);
}

/** The plan without the keys of `leftOut`. */
export function without(plan: Plan, leftOut: readonly LeftOut[]): Plan {
  const isKept = (key: string) => !leftOut.some((one) => one.key === key);
  return {
    ...plan,
    restored: plan.restored.filter(isKept),
    deleted: plan.deleted.filter(isKept),
    changes: plan.changes.filter(({ key }) => isKept(key)),
    leftOut: [...plan.leftOut, ...leftOut],
  };
}

async function planPrefix({ path, to }: Rollback): Promise<Result<Plan, string>> {
  const planned = await planPrefixRollback(client, path, { to });
  // The API's advice to send a DELETE request is of no use in a form.
  if (!planned.ok)
    return err(
      `Cannot roll back ${path}: ${planned.error.subcode === "empty_at_time" ? "The prefix had no keys at that time, so the rollback would delete all of them. Check the time." : planned.error.detail}`,
    );
  const plan = planned.value;
  const changes = await changesOf(client, plan, plan.needsParts ? previewedMax : undefined);
  return changes.ok
    ? ok({ ...plan, changes: changes.value, leased: await skippedLeases(client, path, plan) })
    : err(`Cannot roll back ${path}: ${changes.error.detail}`);
}

async function planKey({ path: key, to }: Rollback): Promise<Result<Plan, string>> {
  const head = await client.config.history(key, { limit: 1 });
  if (!head.ok) return err(`Cannot read the history of ${key}: ${head.error.detail}`);
  const fromRevision = head.value.revision;
  const later = "toTimeMs" in to ? await changesOfKey(key, { sinceMs: to.toTimeMs }) : ok([]);
  if (!later.ok) return later;
  const toRevision =
    "toRevision" in to ? to.toRevision : (later.value.at(-1)?.revision ?? fromRevision + 1) - 1;
  const [current, old] = await Promise.all([
    versionAt(key, fromRevision),
    versionAt(key, toRevision),
  ]);
  if (!current.ok) return current;
  if (!old.ok) return old;
  if (old.value === null)
    return err(
      `${key} was not set then, or that version is no longer in the history. A prefix must end with a slash.`,
    );
  const before = current.value ?? undefined;
  const cancelsRollout =
    before?.rollout !== undefined && before.modRevision !== old.value.modRevision;
  const dropsLease = Boolean(before?.leaseId) && old.value.leaseId === null;
  const isUnchanged =
    before !== undefined && isSame(before, old.value) && !cancelsRollout && !dropsLease;
  return ok({
    changes: isUnchanged ? [] : [{ key, before, after: old.value }],
    restored: isUnchanged ? [] : [key],
    deleted: [],
    leftOut: [],
    needsParts: false,
    toRevision,
    fromRevision,
  });
}

/**
 * Applies exactly `plan` or proposes its changes, and returns the keys that it left out. Unless it
 * is in parts, that is all or nothing.
 */
export async function applyRollback(
  { scope, path }: Rollback,
  plan: Plan,
  options: {
    readonly comment: string;
    readonly isChangeRequest: boolean;
    readonly override: Override | undefined;
    readonly parts: PartsOptions & { readonly signal: AbortSignal };
  },
): Promise<Result<readonly LeftOut[], Failure & { readonly code?: string }>> {
  const { changes, toRevision, leftOut } = plan;
  const comment = options.comment || `rollback to revision ${toRevision}`;
  if (options.isChangeRequest) return proposeOthers(changes, { comment, leftOut });
  const write = { comment, ...options.override };
  if (plan.needsParts) {
    const request = { ...options.parts, ...optionsOf(plan), ...write, inParts: true };
    const done = await client.config.rollbackPrefix(path, request);
    return done.ok ? ok(leftOut) : err({ ...failureOf(done.error), code: done.error.code });
  }
  const done = await (scope === "prefix"
    ? client.config.rollbackPrefix(path, { ...optionsOf(plan), ...write })
    : client.config.rollback(path, {
        toRevision,
        ...write,
        expect: expectationOf(changes[0]?.before),
      }));
  if (done.ok) return ok(leftOut);
  if (done.error.code !== "revision_mismatch") return err(failureOf(done.error));
  const text = `Nothing was written: ${scope === "prefix" ? "a" : "the"} key changed after the preview. Review the new preview.`;
  return err({ text, needsApproval: false });
}
