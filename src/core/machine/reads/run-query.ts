/** Authorizes a query, and runs it against a state. */

import { unreachable } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import { involves } from "../activity.ts";
import type { Caller, Permissions } from "../caller.ts";
import { deletePartEnd, planRangeDelete } from "../commands/range-delete.ts";
import { readOldestChanges } from "../config/change-log.ts";
import { changeRequestViews } from "../config/change-request-records.ts";
import { changedScopes } from "../config/change-summary.ts";
import { discardedUpTo, endedVersions, type PastVersion } from "../config/history.ts";
import { historyHorizon } from "../config/horizons.ts";
import { parseChangesCursor, prefixChanges } from "../config/prefix-changes.ts";
import { purgeableVersions } from "../config/purge.ts";
import { configAt, configKeysAt, keysSince, retainedAt } from "../config/reads.ts";
import { isRestorable, isRolledBack } from "../config/rollbacks.ts";
import { rollbackHorizon } from "../config/running-rollbacks.ts";
import {
  authorize,
  covers,
  disjoint,
  findAdminToken,
  intersection,
  maySeeLease,
  readable,
} from "../identity/authorize.ts";
import { hadAdmin } from "../identity/first-admin.ts";
import { queryPermissions } from "../identity/permissions.ts";
import { viewJob } from "../jobs/health.ts";
import type { JobState } from "../jobs/runs.ts";
import type { JobView } from "../jobs/types.ts";
import { isDue, liveLease } from "../leases/due.ts";
import type {
  ConfigEntry,
  LeaseView,
  LockView,
  MissingHistory,
  Query,
  QueryError,
  QueryResults,
  RollbackStep,
} from "../query.ts";
import { policyRoot, schemaRoot } from "../rule-keys.ts";
import { keyAfter, leaseKey, parseLeaseKey } from "../state/keys.ts";
import { readMeta } from "../state/meta.ts";
import { type ReadCost, ReadMeter } from "../state/read-meter.ts";
import type { MetaRecord } from "../state/records.ts";
import { type Selection, scan, scanSelected } from "../state/scans.ts";
import type { TableReader } from "../state/tables.ts";
import { detached } from "../text.ts";
import { type ConfigRecord, isPurged, type Revision, toRevision } from "../types.ts";
import { filteredChanges, marksOf, ruleScopes } from "./activity-views.ts";
import { auditViews } from "./audit-views.ts";
import { principalViews, roleViews, tokenViews, viewSelf } from "./identity-views.ts";
import { type Candidate, pageBytesMax, pageOf } from "./pages.ts";
import { type Moment, viewFence, viewLease, viewLock } from "./views.ts";

type QueryOf<Kind extends Query["kind"]> = Extract<Query, { readonly kind: Kind }>;

/** The caller, the Unix time, and the real time since the state's last entry. */
export type QueryContext = {
  readonly caller: Caller;
  readonly wallTimeMs: number;
  readonly elapsedMs: number;
};

/**
 * Runs a query and returns its result and cost. It fails if the caller lacks permission, or if the
 * revision is compacted or in the future. The remaining time of leases is reduced by the time since
 * the last entry.
 */
export function runQuery<Kind extends Query["kind"]>(
  tables: TableReader,
  query: QueryOf<Kind>,
  context: QueryContext,
): { readonly result: Result<QueryResults[Kind], QueryError>; readonly cost: ReadCost } {
  const cost = new ReadMeter(tables);
  const { caller, wallTimeMs } = context;
  const granted = authorize(tables, { caller, wallTimeMs, required: queryPermissions(query) });
  if (!granted.ok) return { result: granted, cost };
  const result = dispatchQuery(cost, query as Query, granted.value, context);
  // Each case returns the result of its own kind, but tsc cannot track that through the switch.
  return { result: result as Result<QueryResults[Kind], QueryError>, cost };
}

function dispatchQuery(
  tables: ReadMeter,
  query: Query,
  granted: Permissions,
  { caller, wallTimeMs, elapsedMs }: QueryContext,
): Result<QueryResults[Query["kind"]], QueryError> {
  const applied = readMeta(tables);
  // Only the log's time decides what has expired. The remaining time shown also counts the real
  // time since.
  const moment = {
    appliedMs: applied.clusterTimeMs,
    shownMs: toClusterTimeMs(applied.clusterTimeMs + Math.floor(elapsedMs)),
  };
  switch (query.kind) {
    case "config":
      return queryConfig(tables, query, applied);
    case "configVersion":
      return queryVersion(tables, query, applied);
    case "configList":
      return queryConfigList(tables, query, { granted, meta: applied });
    case "configHistory":
      return ok(
        pageOf(pastVersions(tables, query, applied), {
          ...query,
          cost: tables,
          revision: applied.revision,
        }),
      );
    case "configChanges":
      return queryChanges(tables, query, { granted, meta: applied });
    case "rollbackPlan":
      return queryRollback(tables, query, applied);
    case "purgePlan":
      return ok(
        pageOf(
          purgeableVersions(tables, query, applied),
          smallPage(tables, { limit: 256 }, applied),
        ),
      );
    case "restorableKeys":
      return ok(pageOf(restorableKeys(tables, query), smallPage(tables, query, applied)));
    case "rangeDeletePlan": {
      const plan = planRangeDelete({ tables, meta: applied, granted }, query.command);
      return ok(
        plan.ok
          ? ok({
              keys: plan.value.deletions.map(({ key }) => key),
              revision: applied.revision,
              ...(plan.value.more ? { more: true } : {}),
            })
          : plan,
      );
    }
    case "deletePartEnd":
      return ok(deletePartEnd(tables, query));
    case "oldestChanges":
      return ok(
        readOldestChanges(
          tables,
          (change) =>
            "key" in change && covers(granted, { kind: "config", verb: "read", exact: change.key }),
        ),
      );
    case "policies": {
      const scopes = readable(granted, { kind: "config", prefix: "" });
      if (!scopes.ok) return scopes;
      const { policies = [] } = applied;
      return ok(
        policies.filter(({ prefix }) => covers(granted, { kind: "config", verb: "read", prefix })),
      );
    }
    case "lease": {
      const { leaseId } = query;
      const record = liveLease(tables, leaseId, moment.appliedMs);
      const isShown = record !== undefined && maySeeLease(granted, record);
      return ok(isShown ? viewLease(tables, { leaseId, record, granted }, moment) : null);
    }
    case "leaseList":
      return ok(
        pageOf(
          leaseViews(tables, query, { ...moment, granted }),
          smallPage(tables, query, applied),
        ),
      );
    case "lock": {
      const { name, queueLimit } = query;
      const record = tables.get("locks", name);
      const view =
        record === undefined ? null : viewLock(tables, { name, record, queueLimit }, moment);
      return ok(view ?? { name, holders: [], queueLength: 0, queue: [] });
    }
    case "fence":
      return ok(viewFence(tables, query, moment));
    case "lockList": {
      const scopes = readable(granted, { kind: "lock", prefix: query.prefix });
      if (!scopes.ok) return scopes;
      return ok(
        pageOf(
          lockViews(tables, { ...query, scopes: scopes.value }, moment),
          smallPage(tables, query, applied),
        ),
      );
    }
    case "job": {
      const { name } = query;
      const job = tables.get("jobs", name);
      if (job === undefined) return ok(null);
      return ok(viewJob({ tables, meta: applied }, { name, job, nowMs: wallTimeMs }));
    }
    case "jobList": {
      const scopes = readable(granted, { kind: "lock", prefix: query.prefix });
      if (!scopes.ok) return scopes;
      const selection = { ...query, scopes: scopes.value };
      const limit = Math.min(query.limit, jobsPerPageMax);
      return ok(
        pageOf(
          jobViews({ tables, meta: applied }, selection, wallTimeMs),
          smallPage(tables, { limit }, applied),
        ),
      );
    }
    case "changeRequestList":
      return ok(pageOf(changeRequestViews(tables, query), smallPage(tables, query, applied)));
    case "roleList":
      return ok(pageOf(roleViews(tables, query.after), smallPage(tables, query, applied)));
    case "principalList":
      return ok(pageOf(principalViews(tables, query.after), smallPage(tables, query, applied)));
    case "tokenList":
      return ok(pageOf(tokenViews(tables, query.after), smallPage(tables, query, applied)));
    case "auditList":
      return ok(pageOf(auditViews(tables, query), smallPage(tables, query, applied)));
    case "adminToken":
      return ok(
        findAdminToken(tables, { wallTimeMs }) ??
          (hadAdmin(tables, readMeta(tables)) ? { id: null, label: null } : null),
      );
    case "self":
      return ok(viewSelf(tables, caller, granted));
    case "permission":
      return ok({ allowed: covers(granted, query.required) });
    default:
      return unreachable(query);
  }
}

/** The limits of a page whose items are small. */
function smallPage(
  cost: ReadMeter,
  { limit }: { readonly limit: number },
  { revision }: MetaRecord,
) {
  return { limit, bytesMax: pageBytesMax, cost, revision };
}

function queryConfig(
  tables: TableReader,
  query: QueryOf<"config">,
  meta: MetaRecord,
): Result<ConfigEntry | null, QueryError> {
  const revision = query.revision ?? meta.revision;
  const rejection = checkRevision(revision, meta);
  if (rejection !== undefined) return err(rejection);
  const record = configAt(tables, query.key, revision);
  if (record === undefined || (query.revision === null && hasExpiredLease(tables, record, meta)))
    return ok(null);
  if (isPurged(record)) return purged(meta, { key: query.key, record });
  // The node keeps entries that are read.
  return ok({ key: detached(query.key), record });
}

function queryVersion(
  tables: TableReader,
  query: QueryOf<"configVersion">,
  meta: MetaRecord,
): Result<ConfigEntry | null, QueryError> {
  const { key, revision } = query;
  if (revision >= meta.compactRevision)
    return queryConfig(tables, { kind: "config", key, revision }, meta);
  const record = retainedAt(tables, key, revision);
  if (typeof record === "object")
    return isPurged(record) ? purged(meta, { key, record }) : ok({ key, record });
  const isUnknown =
    record === "lost" || revision < historyHorizon(tables, meta, { exact: key }).revision;
  return isUnknown ? compacted(meta, { key }) : ok(null);
}

function compacted(
  { compactRevision }: MetaRecord,
  missing: MissingHistory,
): Result<never, QueryError> {
  return err({ kind: "compacted", compactRevision, missing });
}

function purged(meta: MetaRecord, { key, record }: ConfigEntry): Result<never, QueryError> {
  return compacted(meta, { key, purged: record.modRevision });
}

function queryChanges(
  tables: ReadMeter,
  query: QueryOf<"configChanges">,
  { granted, meta }: { readonly granted: Permissions; readonly meta: MetaRecord },
): Result<QueryResults["configChanges"], QueryError> {
  const { prefix, since, filter = {} } = query;
  const scopes = readable(granted, { kind: "config", prefix });
  if (!scopes.ok) return scopes;
  if (since.revision > meta.revision)
    return err({ kind: "futureRevision", revision: meta.revision });
  const hasRules = filter.rules === true;
  const isSample = filter.sample === true;
  const horizon = (hasRules ? ["", policyRoot, schemaRoot] : [""])
    .map((root) => historyHorizon(tables, meta, { prefix: root + prefix }))
    .reduce((latest, next) => (next.revision > latest.revision ? next : latest));
  let isPastHorizon = since.revision >= horizon.revision || since.wallTimeMs >= horizon.wallTimeMs;
  let hasGap = false;
  const onGap = () => {
    hasGap = true;
  };
  // The time of a horizon from before long history is only an upper limit. A version written at its
  // revision has the exact time.
  const onEarlier = (revision: Revision) => {
    isPastHorizon ||= revision >= horizon.revision;
  };
  const changed = changedScopes(tables, meta, { prefix, scopes: scopes.value, since, isSample });
  onEarlier(changed.earlier);
  // The keys of all rules start with an underscore.
  const rules = hasRules
    ? changedScopes(tables, meta, {
        prefix: "_",
        scopes: ruleScopes(granted, prefix, scopes.value),
        since,
        isSample,
      })
    : undefined;
  const changes = prefixChanges(tables, {
    scopes: rules === undefined ? changed.scopes : disjoint([...changed.scopes, ...rules.scopes]),
    after: query.after,
    since,
    isSample,
    onGap,
    onEarlier,
  });
  const { next, ...page } = pageOf(filteredChanges(tables, changes, filter), {
    ...query,
    cost: tables,
    revision: meta.revision,
  });
  return ok({
    ...page,
    next: next === null ? null : parseChangesCursor(next),
    isComplete: isPastHorizon && !hasGap && !isSample,
    horizon: isPastHorizon ? null : horizon.revision,
  });
}

function queryConfigList(
  tables: ReadMeter,
  query: QueryOf<"configList">,
  { granted, meta }: { readonly granted: Permissions; readonly meta: MetaRecord },
): Result<QueryResults["configList"], QueryError> {
  const scopes = readable(granted, { kind: "config", prefix: query.prefix });
  if (!scopes.ok) return scopes;
  const revision = query.revision ?? meta.revision;
  const rejection = checkRevision(revision, meta);
  if (rejection !== undefined) return err(rejection);
  const { prefix, delimiter, limit, bytesMax, rolloutsOnly = false } = query;
  const listed = rolloutsOnly
    ? intersection(scopes.value, meta.rollouts?.map(({ key }) => ({ exact: key })) ?? [])
    : scopes.value;

  /**
   * Yields the keys up to the first one in a folder, and returns the position after that folder.
   */
  function* untilFolder(after: string | null): Generator<Candidate<ConfigEntry>, string | null> {
    const selection = { scopes: listed, after, revision, newest: meta.revision };
    for (const { key, record } of configKeysAt(tables, selection)) {
      const isShown =
        record !== undefined && !(query.revision === null && hasExpiredLease(tables, record, meta));
      yield { cursor: key, rowsAhead: 1, read: () => (isShown ? { key, record } : null) };
      const at = delimiter === undefined || !isShown ? -1 : key.indexOf(delimiter, prefix.length);
      if (at < 0) continue;
      const end = `${key.slice(0, at)}${delimiter}\u{10FFFF}`;
      if (!key.startsWith(end)) return end;
    }
    return null;
  }
  function* candidates(): Generator<Candidate<ConfigEntry>, void> {
    let after = yield* untilFolder(query.after);
    while (after !== null) after = yield* untilFolder(after);
  }
  const page = pageOf(candidates(), { limit, bytesMax, cost: tables, revision });
  const stub = page.items.find(({ record }) => isPurged(record));
  if (stub !== undefined) return purged(meta, stub);
  const isWhole = scopes.value.some((scope) => "prefix" in scope && scope.prefix === prefix);
  return ok(isWhole ? page : { ...page, narrowed: true });
}

function queryRollback(
  tables: ReadMeter,
  query: QueryOf<"rollbackPlan">,
  meta: MetaRecord,
): Result<QueryResults["rollbackPlan"], QueryError> {
  const { prefix, after } = query;
  const [to, from] = [query.toRevision, query.fromRevision ?? meta.revision];
  if (Math.max(to, from) > meta.revision)
    return err({ kind: "futureRevision", revision: meta.revision });
  const revision = toRevision(Math.min(to, from));
  if (revision < meta.compactRevision) {
    const horizon = rollbackHorizon(tables, meta, query);
    if (revision < horizon) return compacted(meta, { horizon });
  }
  const since = { revision, wallTimeMs: Number.NEGATIVE_INFINITY };
  const { scopes } = changedScopes(tables, meta, { prefix, scopes: [{ prefix }], since });
  const stepOf = (key: string): RollbackStep | null => {
    const [old, current] = [retainedAt(tables, key, to), retainedAt(tables, key, from)];
    if (old === "leased" || current === "leased") return null;
    const unknown = { key, old: undefined, current: undefined };
    if (old === "lost" || current === "lost") {
      const isLeased = typeof current === "object" && current.leaseId !== null;
      return !isLeased && isRestorable(prefix, key) ? { ...unknown, missing: { key } } : null;
    }
    if (!isRolledBack(prefix, { key, old, current })) return null;
    return old !== undefined && isPurged(old)
      ? { ...unknown, missing: { key, purged: old.modRevision } }
      : { key, old, current };
  };
  function* candidates(): Generator<Candidate<RollbackStep>, void> {
    for (const [key, current] of keysSince(tables, { scopes, after, revision })) {
      const isUnchanged = current !== undefined && current.modRevision <= revision;
      yield { cursor: key, rowsAhead: 1, read: () => (isUnchanged ? null : stepOf(key)) };
    }
  }
  const page = pageOf(candidates(), { ...query, cost: tables, revision: from });
  const missing = page.items.find((step) => step.missing !== undefined)?.missing;
  return missing === undefined || query.listsMissing === true ? ok(page) : compacted(meta, missing);
}

function* restorableKeys(
  tables: TableReader,
  { prefix, revision, after }: QueryOf<"restorableKeys">,
): Generator<Candidate<string>, void> {
  for (const [key] of keysSince(tables, { scopes: [{ prefix }], after, revision })) {
    const old = isRestorable(prefix, key) ? retainedAt(tables, key, revision) : undefined;
    const isShown = old === "lost" || (typeof old === "object" && old.leaseId === null);
    yield { cursor: key, rowsAhead: 1, read: () => (isShown ? key : null) };
  }
}

/**
 * A version's cursor is its modRevision. A version whose lease is due is hidden until the revision
 * that ends it.
 */
function* pastVersions(
  tables: TableReader,
  { key, before, author }: QueryOf<"configHistory">,
  meta: MetaRecord,
): Generator<Candidate<PastVersion>, void> {
  const candidate = (version: PastVersion, cursor: number) => ({
    cursor: String(cursor),
    rowsAhead: 1,
    read: () =>
      author === undefined || involves(marksOf(version.record), author) ? version : null,
  });
  const record = before === null ? tables.get("config", key) : undefined;
  if (record !== undefined && !hasExpiredLease(tables, record, meta))
    yield candidate({ record, endRevision: null }, record.modRevision);
  for (const { record, endRevision } of endedVersions(tables, key, before)) {
    if (endRevision <= discardedUpTo(meta, key)) return;
    yield candidate({ record, endRevision }, record.modRevision);
  }
}

/**
 * Whether the key counts as deleted because its lease is due. This applies only to current reads:
 * at a given revision the key exists until the revision that deletes it.
 */
function hasExpiredLease(tables: TableReader, record: ConfigRecord, meta: MetaRecord): boolean {
  return (
    record.leaseId !== null && liveLease(tables, record.leaseId, meta.clusterTimeMs) === undefined
  );
}

function checkRevision(revision: Revision, meta: MetaRecord): QueryError | undefined {
  if (revision > meta.revision) return { kind: "futureRevision", revision: meta.revision };
  if (revision < meta.compactRevision)
    return { kind: "compacted", compactRevision: meta.compactRevision };
  return undefined;
}

/**
 * A hidden lease may be a page's cursor. That reveals nothing, because a lease id is only a
 * revision number.
 */
function* leaseViews(
  tables: TableReader,
  query: QueryOf<"leaseList">,
  { granted, ...moment }: Moment & { readonly granted: Permissions },
): Generator<Candidate<LeaseView>, void> {
  const from = query.after === null ? "" : keyAfter(leaseKey(query.after));
  for (const [key, record] of scan(tables, "leases", from)) {
    const leaseId = parseLeaseKey(key);
    const isShown =
      !isDue(record, moment.appliedMs) &&
      maySeeLease(granted, record) &&
      (query.owner ?? record.owner) === record.owner;
    const read = () => (isShown ? viewLease(tables, { leaseId, record, granted }, moment) : null);
    // Besides its attachments: one row for its own hold or wait, and one to start the range read.
    yield { cursor: leaseId, rowsAhead: 2 + record.holdingCount, read };
  }
}

function* lockViews(
  tables: TableReader,
  selection: Selection,
  moment: Moment,
): Generator<Candidate<LockView>, void> {
  for (const [name, record] of scanSelected(tables, "locks", selection)) {
    const read = () => viewLock(tables, { name, record, queueLimit: 0 }, moment);
    yield { cursor: name, rowsAhead: 1, read };
  }
}

/** A job is one row, but it holds several runs. */
const jobsPerPageMax = 100;

function* jobViews(
  state: JobState,
  selection: Selection,
  nowMs: number,
): Generator<Candidate<JobView>, void> {
  for (const [name, job] of scanSelected(state.tables, "jobs", selection))
    yield { cursor: name, rowsAhead: 1, read: () => viewJob(state, { name, job, nowMs }) };
}
