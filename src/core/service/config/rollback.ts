import { excludes } from "../../base/exclusions.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Precondition, Write } from "../../machine/command.ts";
import { isRestorable } from "../../machine/config/rollbacks.ts";
import { denied } from "../../machine/identity/authorize.ts";
import {
  commentBytesMax,
  historyReserveShare,
  labelBytesMax,
  nameBytesMax,
  transactionWritesMax,
} from "../../machine/limits.ts";
import type {
  ChangesCursor,
  ConfigEntry,
  Page,
  QueryResults,
  RollbackStep,
} from "../../machine/query.ts";
import { currentBytes, putGrowth } from "../../machine/state/usage.ts";
import { type ConfigRecord, type Revision, toRevision, valueBytesOf } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import {
  type CompoundCall,
  checkBlindWrites,
  checkWritePermission,
  commitIfUnchanged,
  readNext,
  unlessExecuted,
} from "./compound-call.ts";

/** Reads the version to which a rollback of one key returns. */
export async function versionToRestore(
  call: CompoundCall,
  key: string,
  revision: Revision,
): Promise<Result<ConfigRecord, ServiceError>> {
  const allowed = await checkWritePermission(call, key);
  if (!allowed.ok) return allowed;
  const found = await call.service.read({ kind: "configVersion", key, revision }, call.reads());
  if (!found.ok)
    return found.error.kind === "compacted" ? unlessExecuted(call, found.error) : found;
  return found.value === null
    ? unlessExecuted(call, { kind: "keyNotFound" })
    : ok(found.value.record);
}

/**
 * The last revision at which the keys under `prefix` were as they were at `wallTimeMs`, by the
 * leader's clock. It is at most `latest`, so a retry that fixes `latest` finds the same revision.
 *
 * It is the revision before the first known change after that time. A key may have lost some of its
 * changes. They matter only if it also lost its version at that revision, and then the rollback
 * fails and names the key.
 *
 * A time at which the prefix had no keys is rejected. It is most likely a typing error, and the
 * rollback would delete every key.
 */
export async function revisionAtTime(
  call: CompoundCall,
  {
    prefix,
    wallTimeMs,
    latest,
  }: { readonly prefix: string; readonly wallTimeMs: number; readonly latest: Revision | null },
): Promise<Result<Revision, ServiceError | { readonly kind: "emptyAtTime" }>> {
  const required = { kind: "config", verb: "read", prefix } as const;
  const permission = await call.service.read({ kind: "permission", required }, call.reads());
  if (!permission.ok) return permission;
  if (!permission.value.allowed) return err(denied(required));
  const query = {
    kind: "configChanges",
    prefix,
    since: { revision: toRevision(0), wallTimeMs },
    ...pageLimits,
  } as const;
  let found = latest ?? Number.POSITIVE_INFINITY;
  let after: ChangesCursor | null = null;
  let horizon: Revision | null | undefined;
  do {
    const page: Result<QueryResults["configChanges"], ServiceError> = await readNext(call, {
      ...query,
      after,
    });
    if (!page.ok) return page;
    const { items, revision } = page.value;
    if (horizon !== null) horizon = page.value.horizon;
    found = Math.min(
      found,
      revision,
      ...items.map(
        (item) => (item.kind === "configPut" ? item.record.modRevision : item.revision) - 1,
      ),
    );
    after = page.value.next;
  } while (after !== null);
  if (horizon !== null)
    return unlessExecuted(call, {
      kind: "compacted",
      compactRevision: call.service.status().compactRevision,
      missing: { horizon },
    });
  const hadKeys = await hadKeysAt(call, prefix, toRevision(found));
  if (!hadKeys.ok) return hadKeys;
  return hadKeys.value ? ok(toRevision(found)) : err({ kind: "emptyAtTime" });
}

/** Whether a rollback to `revision` leaves any key under the prefix. */
async function hadKeysAt(
  call: CompoundCall,
  prefix: string,
  revision: Revision,
): Promise<Result<boolean, ServiceError>> {
  // Usually a current key is old enough, and the search need not pass the deleted ones.
  const current = await readNext(call, {
    kind: "configList",
    prefix,
    after: null,
    revision: null,
    ...pageLimits,
    limit: transactionWritesMax + 1,
  });
  if (!current.ok) return current;
  const isOld = ({ key, record }: ConfigEntry) =>
    record.createRevision <= revision && record.leaseId === null && isRestorable(prefix, key);
  if (current.value.items.some(isOld)) return ok(true);
  const query = { kind: "restorableKeys", prefix, revision, limit: 1 } as const;
  for (let after: string | null = null; ;) {
    const page: Result<Page<string>, ServiceError> = await readNext(call, { ...query, after });
    if (!page.ok) return page;
    if (page.value.items.length > 0 || page.value.next === null)
      return ok(page.value.items.length > 0);
    after = page.value.next;
  }
}

type PrefixRollback = {
  readonly prefix: string;
  readonly toRevision: Revision;
  /**
   * The revision that the client reviewed. Null means the current one, and makes the writes blind.
   */
  readonly fromRevision: Revision | null;
  readonly comment: string | null;
  readonly dryRun: boolean;
  /** Keys, and prefixes that end with `/`, that stay as they are. */
  readonly exclude: readonly string[];
  /** Leave out the keys whose version was purged or compacted, instead of failing. */
  readonly skipUnavailable: boolean;
  /** Limits the size of the transaction, and the values that a part deletes or replaces. */
  readonly bytesMax: number;
  /** Roll back the first keys after `after` that fit a transaction, instead of all or none. */
  readonly part: { readonly after: string | null } | null;
};

/** For `excluded`, `key` is the entry of `exclude` that matched. */
type Skipped = { readonly key: string; readonly reason: "excluded" | "purged" | "compacted" };

type RolledBack = {
  readonly fromRevision: Revision;
  /** Null for a dry run. */
  readonly revision: Revision | null;
  readonly restored: readonly string[];
  readonly deleted: readonly string[];
  /** Absent if no key was left out. */
  readonly skipped?: readonly Skipped[];
  /** The last key of a part, if another part follows. */
  readonly cursor?: string;
};

type RollbackError = ServiceError | { readonly kind: "rollbackTooLarge" };

/** Limits the size of a response. It exceeds the number of exclusions that a request can have. */
const skippedMax = 1024;
const pageLimits = { limit: 256, bytesMax: 64 * 1024 };
/**
 * The most that a key adds to the command besides its value: its name twice, a comment, a content
 * type and some numbers.
 */
const fieldBytes = 2 * nameBytesMax + commentBytesMax + labelBytesMax + 60;

/**
 * Compares a prefix at two revisions and undoes the differences in one transaction. With both
 * revisions fixed, a retry builds the same transaction.
 */
export async function rollbackPrefix(
  call: CompoundCall,
  request: PrefixRollback,
): Promise<Result<RolledBack, RollbackError>> {
  // A rollback that fits one transaction stays atomic, even if the client allows parts.
  if (request.part === null || request.part.after === null) {
    const whole = await planAndCommit(call, { ...request, part: null });
    if (request.part === null || whole.ok || whole.error.kind !== "rollbackTooLarge") return whole;
  }
  return planAndCommit(call, request);
}

async function planAndCommit(
  call: CompoundCall,
  request: PrefixRollback,
): Promise<Result<RolledBack, RollbackError>> {
  const { prefix, toRevision, comment, part } = request;
  const found = await planRollback(call, request);
  if (!found.ok)
    return found.error.kind === "compacted" ? unlessExecuted(call, found.error) : found;
  const isTracked = part !== null;
  if (isTracked && part.after === null) {
    const shortage = await checkSpace(call, request, found.value);
    if (shortage !== undefined) return err(shortage);
  }
  const { fromRevision, steps, skipped, ...rest } = found.value;
  const writes = steps.map(({ key, old }): Write => {
    if (old === undefined) return { kind: "delete", key };
    return {
      kind: "put",
      key,
      value: old.value,
      contentType: old.contentType,
      leaseId: null,
      comment,
    };
  });
  const keysOf = (kind: Write["kind"]) =>
    writes.filter((write) => write.kind === kind).map(({ key }) => key);
  const plan = {
    restored: keysOf("put"),
    deleted: keysOf("delete"),
    ...(skipped.length > 0 && { skipped }),
    ...rest,
  };
  if (request.dryRun) return ok({ fromRevision, revision: null, ...plan });
  const blindKeys = request.fromRevision === null ? writes.map(({ key }) => key) : [];
  const permitted = await checkBlindWrites(call.service, blindKeys, call.remainingMs());
  if (!permitted.ok) return permitted;
  const expected = steps.map(({ key, current }) => {
    const precondition: Precondition =
      current === undefined
        ? { kind: "absent" }
        : { kind: "modRevision", revision: current.modRevision };
    return { key, precondition };
  });
  const rollback = { prefix, toRevision, fromRevision, isLast: rest.cursor === undefined };
  const committed = await commitIfUnchanged(call, expected, writes, isTracked ? { rollback } : {});
  return committed.ok ? ok({ fromRevision, revision: committed.value, ...plan }) : committed;
}

/**
 * Returns an error if the restored values would take current data past the quota in some part. They
 * come from history, so it reads later parts only while the free space is smaller than history.
 *
 * It gives up after a quarter of the timeout. Apply then still rejects the part that does not fit.
 */
async function checkSpace(
  call: CompoundCall,
  request: PrefixRollback,
  first: Plan,
): Promise<ServiceError | undefined> {
  const { stateBytes: used, stateBytesMax: limit, pastBytes } = call.service.status();
  let freeBytes = limit - (used - pastBytes);
  // The margin is for the comments of the new versions.
  const growthMax = pastBytes + historyReserveShare * limit;
  const { caller } = call.reads();
  const author = caller.kind === "principal" ? caller.name : null;
  const marks = { author, comment: request.comment, leaseId: null };
  for (let plan = first; freeBytes < growthMax;) {
    const { requiredBytes, growth } = spaceFor(plan.steps, marks);
    if (requiredBytes > Math.max(freeBytes, 0)) {
      // The state already includes a part that is retried.
      const isRetry = !request.dryRun && call.service.hasExecuted(call.writes());
      return isRetry ? undefined : { kind: "quotaExceeded", used, limit };
    }
    freeBytes -= growth;

    const { cursor: after, fromRevision } = plan;
    if (after === undefined || call.remainingMs() < (3 / 4) * call.timeoutMs) break;
    const next = await planRollback(call, { ...request, fromRevision, part: { after } });
    if (!next.ok) break;
    plan = next.value;
  }
  return undefined;
}

/** The free space that apply requires for a part, and the bytes by which current data then grows. */
function spaceFor(
  steps: readonly RollbackStep[],
  marks: Pick<ConfigRecord, "author" | "comment" | "leaseId">,
): { requiredBytes: number; growth: number } {
  const space = { requiredBytes: 0, growth: 0 };
  for (const { key, old, current } of steps) {
    const version = old && { value: old.value, contentType: old.contentType, ...marks };
    const growth =
      (version ? currentBytes(key, version) : 0) - (current ? currentBytes(key, current) : 0);
    if (version !== undefined && growth > 0) space.requiredBytes += putGrowth(key, version);
    space.growth += growth;
  }
  return space;
}

type Plan = {
  readonly fromRevision: Revision;
  readonly steps: readonly RollbackStep[];
  readonly skipped: readonly Skipped[];
  readonly cursor?: string;
};

/** Reads the plan until it ends or exceeds one transaction. */
async function planRollback(
  call: CompoundCall,
  attempt: PrefixRollback,
): Promise<Result<Plan, RollbackError>> {
  const { prefix, toRevision, fromRevision, bytesMax, part, exclude, skipUnavailable } = attempt;
  const query = {
    kind: "rollbackPlan",
    prefix,
    toRevision,
    listsMissing: true,
    ...pageLimits,
    limit: transactionWritesMax + 1,
  } as const;
  const steps: RollbackStep[] = [];
  const skipped = new Map<string, Skipped>();
  let bytes = 0;
  let movedBytes = 0;
  let lastKey: string | undefined;
  const after = part?.after ?? null;
  let page = await call.service.read({ ...query, fromRevision, after }, call.reads());
  for (;;) {
    if (!page.ok) return page;
    const { items, next, revision } = page.value;
    const plan = () => ({ fromRevision: revision, steps, skipped: [...skipped.values()] });
    for (const step of items) {
      const { key, old, current, missing } = step;
      const exclusions = exclude.filter((exclusion) => excludes(exclusion, key));
      for (const one of exclusions) skipped.set(one, { key: one, reason: "excluded" });
      if (exclusions.length > 0) continue;
      if (missing !== undefined && !skipUnavailable) {
        const { compactRevision } = call.service.status();
        return err({ kind: "compacted", compactRevision, missing });
      }

      if (missing === undefined) bytes += (old?.value.byteLength ?? 0) + fieldBytes;
      if (part !== null && current !== undefined) movedBytes += valueBytesOf(current);
      // One value of any size fits a command.
      const isHeavy = steps.length > 0 && Math.max(bytes, movedBytes) > bytesMax;
      const isFull =
        missing === undefined
          ? steps.length === transactionWritesMax || isHeavy
          : skipped.size >= skippedMax;
      if (isFull && lastKey !== undefined)
        return part === null
          ? err({ kind: "rollbackTooLarge" })
          : ok({ ...plan(), cursor: lastKey });
      if (missing === undefined) steps.push(step);
      else skipped.set(key, { key, reason: "purged" in missing ? "purged" : "compacted" });
      lastKey = key;
    }
    if (next === null) return ok(plan());
    page = await readNext(call, { ...query, fromRevision: revision, after: next });
  }
}
