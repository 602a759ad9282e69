/**
 * Runs random requests under random roles, and compares what is returned and changed with what the
 * role grants. It inspects only results and changes, so it catches a leak by any path.
 */
import { at, messageOf } from "../../../../../src/core/base/assert.ts";
import { applyEntries } from "../../../../../src/core/machine/apply.ts";
import {
  type Grant,
  nameOfScope,
  type ResourceKind,
  type Verb,
} from "../../../../../src/core/machine/caller.ts";
import type { Change, ChangeBatch, WatchTarget } from "../../../../../src/core/machine/change.ts";
import type { CommandBody, Outcome } from "../../../../../src/core/machine/command.ts";
import { definitionOf, keysPut, writesOf } from "../../../../../src/core/machine/commands/table.ts";
import { authorize, visibleTargets } from "../../../../../src/core/machine/identity/authorize.ts";
import { watchPermissions } from "../../../../../src/core/machine/identity/permissions.ts";
import type { Query, QueryResults } from "../../../../../src/core/machine/query.ts";
import { runQuery } from "../../../../../src/core/machine/reads/run-query.ts";
import { leaseKey } from "../../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import type { TableReader } from "../../../../../src/core/machine/state/tables.ts";
import type { LeaseId, LeaseRecord } from "../../../../../src/core/machine/types.ts";
import { selectorOf } from "../../../../../src/core/service/watches/selections.ts";
import type { MemoryTables } from "../../../../contracts/memory-tables.ts";
import { NaiveIdentity } from "../naive-identity.ts";
import { answer } from "../questions.ts";
import { type Attempt, Draws, variantsOf } from "./attempts.ts";
import { LayeredTables } from "./layered-tables.ts";
import {
  createWorld,
  me,
  names,
  prefixes,
  protectedPrefix,
  protections,
  retainedPrefix,
  spareAwaited,
  spareRolling,
  spareStaged,
  usedNames,
  type World,
} from "./world.ts";

/**
 * Tries `pairs` random pairs. Throws at the first that sees or changes more than is granted, or is
 * wrongly denied. Returns how many were denied for a missing permission.
 *
 * A denied request is usually tried again with the one permission that its error names. It so comes
 * to run with the least that the product requires, and any effect beyond that is found.
 */
export function tryAccess(pairs: number, random: () => number): number {
  const world = createWorld();
  const tables = new LayeredTables(world.fixture.tables as MemoryTables);
  const draws = new Draws(random, world);
  let denied = 0;
  let retry: { grants: readonly Grant[]; attempt: Attempt } | undefined;
  for (let pair = 0; pair < pairs; pair++) {
    const { grants, attempt } = retry ?? { grants: draws.grants(), attempt: draws.attempt() };
    retry = undefined;
    const result = judged(new Judge(grants, world, tables), { pair, grants, attempt });
    if (!result.ok && result.error.kind === "permissionDenied") {
      denied += 1;
      if (random() < 0.8) retry = { grants: widened(grants, result.error), attempt };
    }
  }
  return denied;
}

/**
 * Draws `count` requests, and tries each that has a variant with fewer than `times` successes. Its
 * role starts empty and gains each permission that is denied. Returns the successes of each variant.
 */
export function tryVariants(count: number, times: number, random: () => number) {
  const world = createWorld();
  const tables = new LayeredTables(world.fixture.tables as MemoryTables);
  const draws = new Draws(random, world);
  const successes = new Map<string, number>();
  const isRare = () => [...successes.values()].some((successCount) => successCount < times);
  // Some seeds need further draws for the rarest variants.
  for (let pair = 0; pair < count || (pair < 200_000 && isRare()); pair++) {
    const attempt = draws.attempt();
    const variants = variantsOf(attempt);
    if (variants.every((variant) => successes.get(variant) >= times)) continue;

    let grants: readonly Grant[] = [];
    const run = () => judged(new Judge(grants, world, tables), { pair, grants, attempt });
    let result = run();
    for (; result.error?.kind === "permissionDenied" && grants.length < 32; result = run())
      grants = widened(grants, result.error);
    for (const variant of variants)
      successes.set(variant, (successes.get(variant) ?? 0) + (result.ok ? 1 : 0));
  }
  return successes;
}

type Pair = { readonly pair: number; readonly grants: readonly Grant[]; readonly attempt: Attempt };

function judged(judge: Judge, pair: Pair) {
  try {
    return judge.run(pair.attempt);
  } catch (cause) {
    const text = JSON.stringify(pair, (_, value) =>
      value instanceof Uint8Array ? "bytes" : value,
    );
    throw new Error(`${messageOf(cause)}: ${text}`, { cause });
  }
}

/** Adds the denied permission for the exact name, or for the prefix if that was not enough. */
function widened(grants: readonly Grant[], { verb, resource: kind, name }): readonly Grant[] {
  const hasExact = grants.some(
    (one) => one.kind === kind && one.exact === name && one.verbs.includes(verb),
  );
  const scope = hasExact || name === "" ? { prefix: name } : { exact: name };
  return [...grants, { kind, verbs: [verb], ...scope }];
}

const listed = { configList: "config", lockList: "locks", jobList: "jobs" } as const;

class Judge {
  readonly #identity = new NaiveIdentity();
  readonly #grants: readonly Grant[];
  readonly #world: World;
  readonly #before: TableReader;
  readonly #after: LayeredTables;

  constructor(grants: readonly Grant[], world: World, tables: LayeredTables) {
    this.#identity.roles = [{ name: "tried", grants }];
    this.#identity.principals = [{ name: "me", roles: ["tried"] }];
    this.#grants = grants;
    this.#world = world;
    this.#before = world.fixture.tables;
    this.#after = tables;
  }

  /** Returns the result of the attempt, and throws if it is wrong. */
  run(attempt: Attempt) {
    const tables = this.#after;
    tables.reset();
    tables.put("roles", "tried", { grants: this.#grants });
    if (attempt.kind === "watch") return this.#watch(attempt.target, tables);
    if (attempt.kind === "query") {
      const { result } = runQuery(tables, attempt.query, {
        caller: me,
        wallTimeMs: 0,
        elapsedMs: 0,
      });
      this.#query(attempt.query, result);
      return result;
    }
    const command = { request: null, caller: me, body: attempt.body };
    const entry = this.#world.fixture.entry({ kind: "command", command });
    const { outcome, batches: all } = at(applyEntries(tables, [entry]), 0);
    const batches = outcome.ok ? this.#withoutEndedAccess(attempt.body, all) : all;
    this.#command(
      attempt.body,
      outcome,
      batches.flatMap((batch) => batch.changes),
    );
    this.#checkRows();
    for (const { changes } of batches)
      for (const change of changes) checkDeclared(attempt.body, change);
    return outcome;
  }

  /** A change of identity must end what `spare` may no longer do, and nothing else. */
  #withoutEndedAccess(body: CommandBody, batches: readonly ChangeBatch[]): readonly ChangeBatch[] {
    if (!/^(rolePut|principalPut|principalDelete)$/.test(body.kind)) return batches;
    const ended = batches
      .flatMap(({ changes }) => changes)
      .map(
        ({ kind, key, name, leaseId }) =>
          `${kind} ${key ?? name ?? this.#leaseOf(leaseId).principal}`,
      );
    const expected = [`lockDequeued ${spareAwaited}`, "leaseEnded spare"];
    if (body.kind === "principalDelete")
      expected.push(`configPut ${spareRolling}`, `configDeleted ${spareStaged}`);
    check(`${ended}` === `${expected}`, `a change of identity made ${ended}`);
    return [];
  }

  /** Checks the effects that no change reports. */
  #checkRows(): void {
    const after = this.#after;
    for (const name of after.writtenIn("jobs"))
      check(this.#mayUseLock(name), `changed the job ${name}`);
    const identities = ["roles", "principals", "tokens"].flatMap((table) => after.writtenIn(table));
    check(
      `${identities}` === "tried" || this.#may("manage", "identity", ""),
      `changed ${identities}`,
    );
    for (const [key, policy] of Object.entries(protections)) {
      const record = after.get("config", key);
      const isKept = record !== undefined && keepsProtection(policy, record.value);
      check(isKept || this.#may("manage", "config", key), `removed the protection in ${key}`);
      check(!isKept || record.leaseId === null, `put the protection in ${key} on a lease`);
    }
    if (this.#may("manage", "cluster", "")) return;

    const { pins, compactTo } = readMeta(after);
    check(!pins && !compactTo && after.writtenIn("nodes").length === 0, "managed the cluster");
    if (after.writtenIn("history").length + after.writtenIn("versions").length === 0) return;
    for (const key of usedNames) {
      const old = answer(after, { kind: "config", key, revision: this.#world.oldRevision });
      check(Boolean(old.value) || this.#may("manage", "config", key), `erased the past of ${key}`);
    }
  }

  #command(body: CommandBody, outcome: Outcome, changes: readonly Change[]): void {
    const isDenied = !outcome.ok && outcome.error.kind === "permissionDenied";
    // Whether a key would be attached depends on every other check of the command. An attached key
    // is checked through its change.
    const denial =
      this.#identity.denial(me, body, 0) ??
      this.#deniedPurge(body) ??
      (isDenied
        ? (this.#deniedWeakening(body, outcome.error.name) ??
          this.#deniedOverride(body, outcome.error.name) ??
          this.#deniedTie(body, outcome.error.name))
        : undefined);
    check(
      isDenied === (denial !== undefined),
      `refused: ${isDenied}, granted: ${denial === undefined}`,
    );
    // An error names only what was requested.
    if (isDenied)
      check(
        JSON.stringify(outcome.error) === JSON.stringify(denial),
        "another refusal than the one for it",
      );
    if (!outcome.ok) check(changes.length === 0, "refused, and changed something");
    const ended = changes.flatMap((change) =>
      change.kind === "leaseEnded" ? [change.leaseId] : [],
    );
    for (const leaseId of ended)
      check(this.#mayEnd(this.#leaseOf(leaseId)), `ended the lease ${leaseId} of another`);
    for (const change of changes) if ("key" in change) this.#checkKeyChange(change, body, changes);
    for (const change of changes)
      check(
        this.#mayChange(change, { body, endsLease: ended.length > 0 }),
        `changed ${JSON.stringify(change)}`,
      );
    if (body.kind === "leaseRenew" && outcome.ok && "renewals" in outcome.value) {
      for (const { leaseId, ttlMs } of outcome.value.renewals)
        check((ttlMs !== null) === this.#mayRenew(leaseId), `renewed ${leaseId}: ${ttlMs}`);
      for (const [row, { principal }] of this.#before.range("leases", {}))
        check(
          this.#after.get("leases", row).principal === principal ||
            (principal === null && this.#may("manage", "lease", "")),
          `adopted the lease ${row}`,
        );
    }
    this.#checkTold(outcome);
  }

  /** A protected key needs an approval or an override, and a copied value must be readable. */
  #checkKeyChange(
    { key, reason, record }: Change,
    body: CommandBody,
    all: readonly Change[],
  ): void {
    const staged = `_staged/${key}`;
    const text = new TextDecoder().decode(record?.value);
    if (text !== `value of ${key}`) this.#checkText(text);
    if (reason === "leaseEnded" || !key.startsWith(protectedPrefix)) return;
    const isApproved = text === `value of ${staged}` && all.some((one) => one.key === staged);
    const isOverridden = "override" in body && this.#may("override", "config", key);
    check(isApproved || isOverridden, `changed the protected key ${key}`);
  }

  /** A purge of versions that a policy keeps also needs permission to change that policy. */
  #deniedPurge({ kind, key }: CommandBody): object | undefined {
    const name = `_policies/${retainedPrefix}`;
    return kind === "configPurge" &&
      key.startsWith(retainedPrefix) &&
      !this.#may("write", "config", name)
      ? { kind: "permissionDenied", verb: "write", resource: "config", name }
      : undefined;
  }

  #mayWithdraw(key: string): boolean {
    const isOwn = key.startsWith("_staged/") && this.#before.get("config", key).author === "me";
    return isOwn && this.#may("write", "config", key);
  }

  /**
   * The error for a command that attaches `key` to a lease, and so could delete it without
   * permission.
   */
  #deniedTie(body: CommandBody, key: string): object | undefined {
    const writes = body.kind === "transaction" ? [...body.writes, ...body.otherwise] : [body];
    const ties = writes.some(
      (one) => "key" in one && one.key === key && "leaseId" in one && one.leaseId !== null,
    );
    return ties && !this.#mayEndKey(key)
      ? { kind: "permissionDenied", verb: "delete", resource: "config", name: key }
      : undefined;
  }

  #deniedWeakening(body: CommandBody, key: string): object | undefined {
    const policy = protections[key];
    if (policy === undefined || this.#may("manage", "config", key)) return undefined;
    const writes = [
      body,
      ...(body.writes ?? []),
      ...(body.otherwise ?? []),
      ...(body.changes ?? []),
    ];
    const weakens =
      body.kind === "configDeleteRange" ||
      writes.some((one) => one.key === key && !keepsProtection(policy, one.value));
    return weakens
      ? { kind: "permissionDenied", verb: "manage", resource: "config", name: key }
      : undefined;
  }

  #deniedOverride(body: CommandBody, key: string): object | undefined {
    const isNeeded = "override" in body && key.startsWith(protectedPrefix);
    return isNeeded && !this.#may("override", "config", key)
      ? { kind: "permissionDenied", verb: "override", resource: "config", name: key }
      : undefined;
  }

  /** A rule is shown to a caller that may read its key, or all that it governs. */
  #maySeeRule(key: string): boolean {
    const name = key.replace(/^_(schemas|policies)\//, "");
    return this.#may("read", "config", key) || (name !== key && this.#readsAll(name));
  }

  #mayEndKey(key: string): boolean {
    const before = this.#before.get("config", key);
    if (before === undefined || this.#may("delete", "config", key)) return true;
    return before.leaseId !== null && this.#isMine(this.#leaseOf(before.leaseId));
  }

  #mayChange(
    change: Change,
    why: { readonly body: CommandBody; readonly endsLease: boolean },
  ): boolean {
    switch (change.kind) {
      case "configPut": {
        const { leaseId, author } = change.record;
        // A caller that may write a key may leave it on its current lease.
        const stays =
          leaseId === null || leaseId === this.#before.get("config", change.key)?.leaseId;
        const isTied =
          stays ||
          (this.#isMine(this.#leaseOf(leaseId)) &&
            !this.#leaseOf(leaseId).orphaned &&
            this.#mayEndKey(change.key));
        return (
          this.#may("write", "config", change.key) &&
          isTied &&
          (author === "me" || why.body.kind !== "configPut")
        );
      }
      case "configDeleted":
        return change.reason === "leaseEnded"
          ? why.endsLease
          : this.#may("delete", "config", change.key) || this.#mayWithdraw(change.key);
      case "lockGranted":
      case "lockQueued":
      case "lockDequeued":
        return why.endsLease || this.#mayUseLock(change.name);
      case "lockReleased": {
        const { name, leaseId, reason } = change;
        // To wake its schedulers, a job takes its free lock and releases it.
        if (reason === "broken" || /^job(Retry|Resume|Trigger)$/.test(why.body.kind))
          return this.#may("break", "lock", name);
        return reason === "leaseEnded"
          ? why.endsLease
          : this.#may("acquire", "lock", name) && this.#isMine(this.#leaseOf(leaseId));
      }
      case "lockUpdated":
        return (
          this.#may("acquire", "lock", change.name) && this.#isMine(this.#leaseOf(change.leaseId))
        );
      case "lockReleaseAsked":
        return this.#may("break", "lock", change.name) && change.by === "me";
      case "leaseGranted":
        return this.#may("write", "lease", "") || /^(lockAcquire|job)/.test(why.body.kind);
      case "leaseEnded":
        return true;
      default:
        return false;
    }
  }

  #mayQuery(query: Query): boolean {
    switch (query.kind) {
      case "config":
      case "configVersion":
      case "configHistory":
        return this.#may("read", "config", query.key);
      case "purgePlan":
        return this.#may("read", "config", query.key) && this.#may("manage", "config", query.key);
      case "rangeDeletePlan":
        return !this.#identity.denial(me, query.command, 0) && this.#readsAll(query.command.prefix);
      case "rollbackPlan":
      case "restorableKeys":
      case "deletePartEnd":
        return this.#readsAll(query.prefix);
      case "changeRequestList":
        return this.#readsAll("_staged/");
      case "configList":
      case "configChanges":
      case "policies":
        return this.#readsAny("config", query.prefix ?? "");
      case "lock":
      case "fence":
      case "job":
        return this.#may("read", "lock", query.name);
      case "lockList":
      case "jobList":
        return this.#readsAny("lock", query.prefix);
      case "auditList":
        return this.#may("read", "audit", "");
      case "roleList":
      case "principalList":
      case "tokenList":
      case "adminToken":
        return this.#may("read", "identity", "");
      case "oldestChanges":
      case "lease":
      case "leaseList":
      case "self":
      case "permission":
        return true;
      default:
        throw new Error(`add the permissions of ${query.kind} to the model in oracle.ts`);
    }
  }

  #checkList({ kind, prefix, after, revision }: Query, { items }): void {
    const isConfig = kind === "configList";
    const expected = (isConfig && revision !== null ? usedNames : names).filter(
      (name) =>
        this.#before.get(listed[kind], name) !== undefined &&
        name.startsWith(prefix) &&
        (after === null || codePointOrder(name, after) > 0) &&
        this.#may("read", isConfig ? "config" : "lock", name),
    );
    const shown = items.map(({ key, name }) => key ?? name);
    check(`${shown}` === `${expected.sort(codePointOrder)}`, `listed ${shown}, not ${expected}`);
  }

  #query(query: Query, result: ReturnType<typeof runQuery>["result"]): void {
    const isDenied = !result.ok && result.error.kind === "permissionDenied";
    check(isDenied !== this.#mayQuery(query), `denied: ${isDenied}`);
    if (isDenied) return;
    if (!result.ok) throw new Error(result.error.kind);
    const { value } = result;
    if (query.kind in listed) this.#checkList(query, value);
    if (query.kind === "policies") this.#checkPolicies(value as QueryResults["policies"]);
    if (query.kind === "permission") {
      const { verb, kind } = query.required;
      const { allowed } = value as QueryResults["permission"];
      check(
        allowed === this.#may(verb, kind, nameOfScope(query.required)),
        `told that it is allowed: ${allowed}`,
      );
    }
    if (query.kind === "lease") {
      const lease = this.#leaseOf(query.leaseId);
      check(
        (value !== null) === (lease.principal === "me" || this.#may("read", "lease", "")),
        "showed a lease, or hid it",
      );
    }
    if (query.kind === "configChanges" && query.filter?.rules === true) {
      for (const { key } of (value as QueryResults["configChanges"]).items)
        check(this.#maySeeRule(key), `listed ${key}`);
    } else this.#checkTold(value);
  }

  /**
   * A policy reveals the usage under its prefix, so only a caller that may read the whole prefix
   * sees it.
   */
  #checkPolicies(policies: QueryResults["policies"]): void {
    const shown = JSON.stringify(policies.map(({ prefix }) => prefix));
    const expected = prefixes.filter((name) => this.#readsAll(name));
    check(
      shown === JSON.stringify(expected),
      `showed the policies ${shown}, not ${JSON.stringify(expected)}`,
    );
  }

  #readsAny(kind: ResourceKind, prefix: string): boolean {
    const candidates = [prefix, ...this.#grants.map((one) => one.exact ?? one.prefix)];
    return candidates.some((name) => name.startsWith(prefix) && this.#may("read", kind, name));
  }

  #readsAll(name: string): boolean {
    return this.#identity.may(me, { verb: "read", kind: "config", name, toAll: true });
  }

  #watch(target: WatchTarget, tables: TableReader) {
    const granted = authorize(tables, { caller: me, wallTimeMs: 0, required: [] });
    const visible = granted.ok ? visibleTargets(granted.value, [target]) : granted;
    const [kind, isAsked] = [target.kind as "config" | "lock", selects(target)];
    const opens = authorize(tables, {
      caller: me,
      wallTimeMs: 0,
      required: watchPermissions(target),
    }).ok;
    for (const name of names) {
      check(
        !opens || !isAsked(name) || this.#may("read", kind, name),
        `a watch of it all opens without ${name}`,
      );
      const isShown =
        visible.ok && visible.value.some((one) => one.kind === kind && selects(one)(name));
      // A single name is authorized when the watch is opened.
      if ("key" in target) continue;
      check(
        isShown === (isAsked(name) && this.#may("read", kind, name)),
        `a watch shows ${name}: ${isShown}`,
      );
    }
    if (visible.ok && target.rulesUnder !== undefined) this.#checkRuleWatch(visible.value, tables);
    return visible;
  }

  #checkRuleWatch(targets: readonly WatchTarget[], tables: TableReader): void {
    const required = targets.flatMap(watchPermissions);
    if (!authorize(tables, { caller: me, wallTimeMs: 0, required }).ok) return;
    const wants = selectorOf(targets);
    for (const key of [...prefixes, ...names].map((prefix) => `_policies/${prefix}`))
      check(
        !wants({ kind: "configDeleted", key, reason: "deleted" }) || this.#maySeeRule(key),
        `a watch shows ${key}`,
      );
  }

  /** The caller must be allowed to know every value, owner and name that is returned. */
  #checkTold(told: unknown): void {
    const text = told instanceof Uint8Array ? new TextDecoder().decode(told) : told;
    if (typeof text === "string") this.#checkText(text);
    if (typeof text !== "object" || text === null || typeof told !== "object" || told === null)
      return;
    if ("kind" in told && told.kind === "config" && "key" in told)
      check(
        this.#identity.mayKnow(me, "config", String(told.key)),
        `told the name of the key ${String(told.key)}`,
      );
    if ("kind" in told && told.kind === "lock" && "name" in told)
      check(
        this.#identity.mayKnow(me, "lock", String(told.name)),
        `told the name of the lock ${String(told.name)}`,
      );
    for (const part of Object.values(told)) this.#checkTold(part);
  }

  #checkText(text: string): void {
    const [, what = "", name = ""] =
      /^(old value of|value of|holder of|waiter for|error of) (.*)$/s.exec(text) ?? [];
    if (what.endsWith("value of")) check(this.#may("read", "config", name), `told the ${text}`);
    else if (what === "error of") check(this.#may("read", "lock", name), `told the ${text}`);
    else if (what !== "")
      check(
        this.#may("read", "lock", name) || this.#mayUseLock(name) || this.#isOwnHold(name),
        `told the ${text}`,
      );
  }

  /** The owner of a lease is shown to the principal that began it. */
  #isOwnHold(name: string): boolean {
    const leases = [...this.#before.range("leases", {})];
    return (
      this.#may("read", "lease", "") ||
      leases.some(([, { principal, ownedByLock }]) => principal === "me" && ownedByLock === name)
    );
  }

  #may(verb: Verb, kind: ResourceKind, name: string): boolean {
    return this.#identity.may(me, { verb, kind, name });
  }

  #mayUseLock(name: string): boolean {
    return this.#may("acquire", "lock", name) || this.#may("break", "lock", name);
  }

  #mayEnd(lease: LeaseRecord): boolean {
    return (
      this.#isMine(lease) ||
      (lease.ownedByLock !== null && this.#may("break", "lock", lease.ownedByLock))
    );
  }

  /** A lease without a principal must have a lock or a key, and the caller must cover them all. */
  #mayRenew(leaseId: LeaseId): boolean {
    const lease = this.#leaseOf(leaseId);
    if (lease.orphaned) return false;
    if (this.#isMine(lease) || lease.principal !== null) return this.#isMine(lease);
    const keys = names.filter((key) => this.#before.get("config", key)?.leaseId === leaseId);
    const locks = names.filter((name) =>
      this.#before.get("locks", name)?.holders.some((hold) => hold.leaseId === leaseId),
    );
    return (
      keys.length + locks.length > 0 &&
      keys.every((key) => this.#may("write", "config", key)) &&
      locks.every((name) => this.#may("acquire", "lock", name))
    );
  }

  #isMine({ principal }: LeaseRecord): boolean {
    return principal === "me" || this.#may("manage", "lease", "");
  }

  #leaseOf(leaseId: LeaseId): LeaseRecord {
    // One that the command itself began is its caller's.
    const made = { principal: "me", ownedByLock: null } as LeaseRecord;
    return this.#before.get("leases", leaseKey(leaseId)) ?? made;
  }
}

/** Schemas and the audit log see only the keys that a command's definition declares. */
function checkDeclared(body: CommandBody, { kind, key, reason }: Change): void {
  // A raise or the end of a rollout writes a value that its start has declared.
  if (kind === "configPut" && body.kind !== "rolloutRaise" && body.kind !== "rolloutEnd")
    check(keysPut(body).includes(key), `wrote ${key}, which its definition does not declare`);
  if (kind !== "configDeleted" || reason !== "deleted" || key.startsWith("_staged/")) return;
  const { deletedKey, deletedPrefix } = definitionOf(body);
  const declared = [
    deletedKey?.(body),
    ...writesOf(body)
      .flat()
      .map((write) => write.key),
  ];
  check(
    deletedPrefix ? key.startsWith(deletedPrefix(body)) : declared.includes(key),
    `deleted ${key}, which its definition does not declare`,
  );
}

function keepsProtection(policy: object, value: Uint8Array | null | undefined): boolean {
  const text = value ? new TextDecoder().decode(value) : "";
  return Object.keys(policy).every((rule) => text.includes(`"${rule}":true`));
}

function selects(target: WatchTarget): (name: string) => boolean {
  if (target.kind === "member") return () => false;
  return (name) => ("key" in target ? target.key === name : name.startsWith(target.prefix));
}

/** By code point, as keys are ordered. */
function codePointOrder(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

function check(holds: boolean, problem: string): void {
  if (!holds) throw new Error(problem);
}
