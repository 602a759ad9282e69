/**
 * Runs random requests under random roles, and compares what is returned and changed with what the
 * role grants. It inspects only results and changes, so it catches a leak by any path.
 */
import { at, messageOf } from "../../../../src/base/assert.ts";
import { applyEntries } from "../../../../src/machine/apply.ts";
import {
  nameOfScope,
  type PrincipalCaller,
  type ResourceKind,
  type Verb,
} from "../../../../src/machine/caller.ts";
import type { Change, WatchTarget } from "../../../../src/machine/change.ts";
import type { CommandBody, Outcome } from "../../../../src/machine/command.ts";
import { authorize, visibleTargets } from "../../../../src/machine/identity/authorize.ts";
import { watchPermissions } from "../../../../src/machine/identity/permissions.ts";
import type { Query, QueryResults } from "../../../../src/machine/query.ts";
import { runQuery } from "../../../../src/machine/reads/run-query.ts";
import { leaseKey, metaKey } from "../../../../src/machine/state/keys.ts";
import { readMeta } from "../../../../src/machine/state/meta.ts";
import type { TableReader } from "../../../../src/machine/state/tables.ts";
import { type LeaseId, type LeaseRecord, toRevision } from "../../../../src/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/machine/versions.ts";
import { selectorOf } from "../../../../src/service/watches/selections.ts";
import type { MemoryTables } from "../../../contracts/memory-tables.ts";
import { MachineFixture, make } from "../machine-fixture.ts";
import { NaiveIdentity } from "../naive-identity.ts";
import { type Attempt, Draws, type Held, names, prefixes, protectedPrefix } from "./attempts.ts";
import { LayeredTables } from "./layered-tables.ts";

/** The number of pairs tried, and how many were denied for a missing permission. */
export type Tried = { readonly pairs: number; readonly denied: number };

const me: PrincipalCaller = { kind: "principal", name: "me", credential: { kind: "certificate" } };
const other: PrincipalCaller = { ...me, name: "other" };

/**
 * Tries `pairs` random pairs. Throws at the first that sees or changes more than is granted, or is
 * wrongly denied.
 */
export function tryAccess(pairs: number, random: () => number): Tried {
  const { fixture, held } = world();
  const tables = new LayeredTables(fixture.tables as MemoryTables);
  const draws = new Draws(random, held);
  let denied = 0;
  for (let pair = 0; pair < pairs; pair++) {
    const grants = draws.grants();
    const attempt = draws.attempt();
    tables.reset();
    tables.put("roles", "tried", { grants });
    const identity = new NaiveIdentity();
    identity.roles = [{ name: "tried", grants }];
    identity.principals = [{ name: "me", roles: ["tried"] }];
    const judge = new Judge(identity, fixture.tables);
    try {
      if (!judge.holds(attempt, tables, fixture)) denied += 1;
    } catch (cause) {
      const text = JSON.stringify({ grants, attempt }, (_, value) =>
        value instanceof Uint8Array ? "bytes" : value,
      );
      throw new Error(`pair ${pair}: ${text}: ${messageOf(cause)}`, { cause });
    }
  }
  return { pairs, denied };
}

/** Keys, locks and leases of two principals; every name has a value that says whose it is. */
function world(): { readonly fixture: MachineFixture; readonly held: Held } {
  const fixture = MachineFixture.at(1);
  for (const key of names) fixture.do(make.put(key, `old value of ${key}`));
  const oldRevision = toRevision(fixture.revision);
  fixture.do({ kind: "rolePut", name: "tried", grants: [] });
  for (const { name } of [me, other]) fixture.do({ kind: "principalPut", name, roles: ["admin"] });
  const held = {
    leases: [] as LeaseId[],
    holds: [] as Held["holds"][number][],
    tickets: [] as Held["tickets"][number][],
  };
  for (const [i, name] of names.entries()) {
    fixture.caller = i % 2 === 0 ? me : other;
    const granted = fixture.do(
      make.acquire(name, { ttlMs: 1_000_000, owner: `holder of ${name}` }),
    );
    if (granted.kind === "queued") throw new Error("held already");
    held.leases.push(granted.leaseId);
    held.holds.push({ name, leaseId: granted.leaseId, fence: granted.fence });
    fixture.caller = i % 3 === 0 ? me : other;
    const { leaseId } = fixture.do(make.lease(1_000_000));
    held.leases.push(leaseId);
    fixture.do(make.put(name, `value of ${name}`, i % 4 === 0 ? { lease: leaseId } : {}));
    const queued = fixture.do(
      make.acquire(name, { ttlMs: 1_000_000, waitMs: 1_000_000, owner: `waiter for ${name}` }),
    );
    if (queued.kind === "queued") held.tickets.push({ name, ticket: queued.ticket });
  }
  // Identity becomes what each attempt says.
  fixture.caller = null;
  fixture.do({ kind: "principalPut", name: "me", roles: ["tried"] });
  // Only now, or the values above would have had to be checked against the one that is named like a
  // schema.
  fixture.apply({ kind: "clusterVersion", version: clusterVersionSupported });
  // They have no keys of their own that lists would show.
  const policies = prefixes.map((prefix) => ({
    prefix,
    policy: prefix === protectedPrefix ? { approvalRequired: true } : {},
    keys: 1,
    bytes: 1,
    countedTo: null,
  }));
  const changes = names
    .slice(-1)
    .map((key) => ({ kind: "configPut", key, superseded: null }) as const);
  const oldestChanges = { revision: oldRevision, wallTimeMs: 0, changes };
  fixture.tables.put("meta", metaKey, { ...readMeta(fixture.tables), policies, oldestChanges });
  return { fixture, held: { ...held, oldRevision } };
}

class Judge {
  readonly #identity: NaiveIdentity;
  readonly #before: TableReader;

  constructor(identity: NaiveIdentity, before: TableReader) {
    this.#identity = identity;
    this.#before = before;
  }

  /** Returns false if the attempt was rightly denied. */
  holds(attempt: Attempt, tables: LayeredTables, fixture: MachineFixture): boolean {
    switch (attempt.kind) {
      case "command": {
        const command = { request: null, caller: me, body: attempt.body };
        const { outcome, batches } = at(
          applyEntries(tables, [fixture.entry({ kind: "command", command })]),
          0,
        );
        if (outcome === undefined) throw new Error("no outcome");
        const changes = batches.flatMap((batch) => batch.changes);
        return this.#command(attempt.body, outcome, changes);
      }
      case "query":
        return this.#query(
          attempt.query,
          runQuery(tables, attempt.query, { caller: me, wallTimeMs: 0, elapsedMs: 0 }).result,
        );
      case "watch":
        return this.#watch(attempt.target, tables);
    }
  }

  #command(body: CommandBody, outcome: Outcome, changes: readonly Change[]): boolean {
    const isDenied = !outcome.ok && outcome.error.kind === "permissionDenied";
    // Whether a key would be attached depends on every other check of the command. An attached key
    // is checked through its change.
    const denial =
      this.#identity.denial(me, body, 0) ??
      (isDenied
        ? (this.#deniedOverride(body, outcome.error.name) ??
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
    for (const change of ended.length > 0 ? [] : changes)
      if ("key" in change && change.key.startsWith(protectedPrefix))
        check(
          "override" in body && this.#may("override", "config", change.key),
          `changed the protected key ${change.key}`,
        );
    for (const change of changes)
      check(
        this.#mayChange(change, { body, endsLease: ended.length > 0 }),
        `changed ${JSON.stringify(change)}`,
      );
    if (body.kind === "leaseRenew" && outcome.ok && "renewals" in outcome.value) {
      for (const { leaseId, ttlMs } of outcome.value.renewals)
        check(
          (ttlMs !== null) === this.#isMine(this.#leaseOf(leaseId)),
          `renewed ${leaseId}: ${ttlMs}`,
        );
    }
    this.#checkTold(outcome);
    return !isDenied;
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

  #deniedOverride(body: CommandBody, key: string): object | undefined {
    const isNeeded = "override" in body && key.startsWith(protectedPrefix);
    return isNeeded && !this.#may("override", "config", key)
      ? { kind: "permissionDenied", verb: "override", resource: "config", name: key }
      : undefined;
  }

  /** A rule is shown to a caller that may read its key, or all that it governs. */
  #maySeeRule(key: string): boolean {
    const name = key.replace(/^_(schemas|policies)\//, "");
    const whole = { verb: "read", kind: "config", name, toAll: true } as const;
    return this.#may("read", "config", key) || (name !== key && this.#identity.may(me, whole));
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
          stays || (this.#isMine(this.#leaseOf(leaseId)) && this.#mayEndKey(change.key));
        return (
          this.#may("write", "config", change.key) &&
          isTied &&
          (author === "me" || why.body.kind !== "configPut")
        );
      }
      case "configDeleted":
        return change.reason === "leaseEnded"
          ? why.endsLease
          : this.#may("delete", "config", change.key);
      case "lockGranted":
      case "lockQueued":
      case "lockDequeued":
        return why.endsLease || this.#mayUseLock(change.name);
      case "lockReleased": {
        const { name, leaseId, reason } = change;
        if (reason === "broken") return this.#may("break", "lock", name);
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
        return this.#may("write", "lease", "") || why.body.kind.startsWith("lockAcquire");
      case "leaseEnded":
        return true;
      default:
        return false;
    }
  }

  #query(query: Query, result: ReturnType<typeof runQuery>["result"]): boolean {
    const readable = (kind: "config" | "lock", prefix: string, after: string | null) =>
      names.filter(
        (name) =>
          name.startsWith(prefix) &&
          (after === null || codePointOrder(name, after) > 0) &&
          this.#may("read", kind, name),
      );
    const isDenied = !result.ok && result.error.kind === "permissionDenied";
    if (query.kind === "rangeDeletePlan") {
      const mayAll = (verb: Verb) =>
        this.#identity.may(me, { verb, kind: "config", name: query.command.prefix, toAll: true });
      check(isDenied !== (mayAll("delete") && mayAll("read")), `a dry run is denied: ${isDenied}`);
      return !isDenied;
    }
    if (query.kind === "rollbackPlan" || query.kind === "restorableKeys") {
      const whole = { verb: "read", kind: "config", name: query.prefix, toAll: true } as const;
      check(isDenied !== this.#identity.may(me, whole), `a rollback is denied: ${isDenied}`);
      return !isDenied;
    }
    if (isDenied) {
      const hidden =
        query.kind === "configChanges"
          ? readable("config", query.prefix, null).length === 0
          : "key" in query
            ? !this.#may("read", "config", query.key)
            : query.kind === "lock" || query.kind === "fence"
              ? !this.#may("read", "lock", query.name)
              : query.kind === "configList" || query.kind === "lockList"
                ? readable(
                    query.kind === "configList" ? "config" : "lock",
                    query.prefix,
                    query.after,
                  ).length === 0
                : query.kind === "auditList"
                  ? !this.#may("read", "audit", "")
                  : query.kind === "policies"
                    ? !this.#readsAnyKey()
                    : isOfIdentity(query) && !this.#may("read", "identity", "");
      check(hidden, "refused what may be read");
      return false;
    }
    if (!result.ok) throw new Error(result.error.kind);
    const { value } = result;
    if (query.kind === "configList" || query.kind === "lockList") {
      const kind = query.kind === "configList" ? "config" : "lock";
      const items = (
        value as { readonly items: readonly { readonly key?: string; readonly name?: string }[] }
      ).items;
      const listed = items.map(({ key, name }) => key ?? name);
      const expected = readable(kind, query.prefix, query.after).toSorted(codePointOrder);
      check(
        JSON.stringify(listed) === JSON.stringify(expected),
        `listed ${JSON.stringify(listed)}, not ${JSON.stringify(expected)}`,
      );
    }
    if (query.kind === "auditList") check(this.#may("read", "audit", ""), "showed the audit trail");
    if (isOfIdentity(query)) check(this.#may("read", "identity", ""), "showed identity");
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
    return true;
  }

  /**
   * A policy reveals the usage under its prefix, so only a caller that may read the whole prefix
   * sees it.
   */
  #checkPolicies(policies: QueryResults["policies"]): void {
    const shown = JSON.stringify(policies.map(({ prefix }) => prefix));
    const expected = prefixes.filter((name) =>
      this.#identity.may(me, { verb: "read", kind: "config", name, toAll: true }),
    );
    check(
      shown === JSON.stringify(expected),
      `showed the policies ${shown}, not ${JSON.stringify(expected)}`,
    );
  }

  /** Every grant that is drawn is for one of these. */
  #readsAnyKey(): boolean {
    return [...names, ...prefixes].some((name) => this.#may("read", "config", name));
  }

  #watch(target: WatchTarget, tables: TableReader): boolean {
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
    return visible.ok;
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
      /^(old value of|value of|holder of|waiter for) (.*)$/s.exec(text) ?? [];
    if (what.endsWith("value of")) check(this.#may("read", "config", name), `told the ${text}`);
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

  #isMine({ principal }: LeaseRecord): boolean {
    return principal === "me" || this.#may("manage", "lease", "");
  }

  #leaseOf(leaseId: LeaseId): LeaseRecord {
    // One that the command itself began is its caller's.
    const made = { principal: "me", ownedByLock: null } as LeaseRecord;
    return this.#before.get("leases", leaseKey(leaseId)) ?? made;
  }
}

function isOfIdentity({ kind }: Query): boolean {
  return ["roleList", "principalList", "tokenList", "adminToken"].includes(kind);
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
