/** Finds the keys that a prefix rollback skips because of a lease. The node does not list them. */
import { type ConfigItem, type KeyholdClient, pagesOf } from "../../../../openapi/client/index.ts";
import { excludes } from "../../../core/base/exclusions.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { isRestorable } from "../../../core/machine/config/rollbacks.ts";
import type { Failure } from "../changes/left-out.ts";
import type { RollbackPlan } from "../changes/rollback.ts";
import { lookup, namesText } from "./common.ts";
import type { KeyLease } from "./leases.ts";

export type SkippedLeases = {
  /** With their current leases. */
  readonly keys: readonly KeyLease[];
  /** Empty only if no key was skipped. */
  readonly notices: readonly string[];
};

export async function skippedLeases(
  client: KeyholdClient,
  prefix: string,
  { fromRevision, toRevision, restored, deleted, leftOut }: RollbackPlan,
  exclude: readonly string[] = [],
): Promise<SkippedLeases> {
  const [current, old] = await Promise.all([
    keysAt(client, prefix, fromRevision),
    keysAt(client, prefix, toRevision),
  ]);
  if (!current.ok)
    return {
      keys: [],
      notices: [`A rollback skips keys on a lease. Listing them failed (${current.error.code}).`],
    };

  // The target revision may have left the history window.
  const before = old.ok ? old.value : undefined;
  const planned = new Set([...restored, ...deleted, ...leftOut.map(({ key }) => key)]);
  const changed = [...new Set([...current.value.keys(), ...(before?.keys() ?? [])])]
    .filter((key) => (current.value.get(key)?.modRevision ?? fromRevision) > toRevision)
    .filter((key) => isRestorable(prefix, key) && !planned.has(key))
    .filter((key) => !exclude.some((exclusion) => excludes(exclusion, key)))
    .map((key) => ({ key, leaseId: current.value.get(key)?.leaseId }));
  const keys = changed.filter(({ key, leaseId }) => leaseId ?? before?.get(key)?.leaseId);
  const unknown = before === undefined ? changed.filter(({ leaseId }) => !leaseId) : [];
  const notice = (some: readonly KeyLease[], why: string): readonly string[] =>
    some.length === 0
      ? []
      : [`The rollback skips keys that ${why}: ${namesText(some.map(({ key }) => key))}.`];
  const notices = [
    ...notice(keys, `are on a lease, or were at revision ${toRevision}`),
    ...notice(unknown, `had a lease or the same value at revision ${toRevision}`),
  ];
  return { keys, notices };
}

async function keysAt(
  client: KeyholdClient,
  prefix: string,
  revision: number,
): Promise<Result<ReadonlyMap<string, ConfigItem>, Failure>> {
  const items = new Map<string, ConfigItem>();
  const options = { prefix, keysOnly: true, limit: 1000, ...lookup };
  for await (const page of pagesOf((next) =>
    client.config.list({ ...options, ...(next.cursor === undefined ? { revision } : next) }),
  )) {
    if (!page.ok) return page;
    for (const item of page.value.items) items.set(item.key, item);
  }
  return ok(items);
}
