/** Generates roles, and requests of every kind. */
import { at } from "../../../../../src/core/base/assert.ts";
import {
  type Grant,
  type ResourceKind,
  resourceKinds,
  verbs,
} from "../../../../../src/core/machine/caller.ts";
import type { WatchTarget } from "../../../../../src/core/machine/change.ts";
import type { CommandBody, Condition, Write } from "../../../../../src/core/machine/command.ts";
import { kindsByTag } from "../../../../../src/core/machine/commands/table.ts";
import type { Query } from "../../../../../src/core/machine/query.ts";
import { toFence } from "../../../../../src/core/machine/types.ts";
import { complete } from "../../../../kit/complete.ts";
import { bytes, make } from "../machine-fixture.ts";
import { queryKinds } from "../query-kinds.ts";
import {
  counter,
  healthy,
  names,
  prefixes,
  proposalOf,
  protectedPrefix,
  protections,
  rolling,
  token,
  type World,
} from "./world.ts";

/** What a principal tries. */
export type Attempt =
  | { readonly kind: "command"; readonly body: CommandBody }
  | { readonly kind: "query"; readonly query: Query }
  | { readonly kind: "watch"; readonly target: WatchTarget };

/** The fields whose values choose between cases. For other fields, only their presence does. */
const choices = ["kind", "state", "outcome"];

/** The kind of an attempt, and each case that it has, such as `rolloutStart.plan.healthKey=null`. */
export function variantsOf(attempt: Attempt): readonly string[] {
  const { kind, ...fields } = attempt.body ?? attempt.query ?? attempt;
  const variants = new Set([kind]);
  const visit = (path: string, value: unknown, isChoice = false): void => {
    if (isChoice || value === null || typeof value === "boolean") variants.add(`${path}=${value}`);
    else if (Array.isArray(value) && value.length > 0) for (const item of value) visit(path, item);
    else if (value?.constructor === Object)
      for (const name in value) visit(`${path}.${name}`, value[name], choices.includes(name));
    else variants.add(path);
  };
  visit(kind, fields);
  return [...variants];
}

/** They have the most cases, so they are drawn more often. */
const intricateKinds = ["transaction", "configPut", "lockAcquire", "reviewPropose", "reviewDecide"];

/** Draws by `random`, which gives 0 <= x < 1. */
export class Draws {
  readonly #random: () => number;
  readonly #world: World;

  constructor(random: () => number, world: World) {
    this.#random = random;
    this.#world = world;
  }

  /** A role grants little, so that most attempts are near the edge of its permissions. */
  grants(): readonly Grant[] {
    return this.#some(3, () => {
      const kind = this.#one<ResourceKind>(["config", "config", "lock", "lock", ...resourceKinds]);
      const granted = verbs.filter(() => this.#random() < 0.4);
      const grant = { kind, verbs: granted.length === 0 ? [this.#one(verbs)] : granted };
      if (kind !== "config" && kind !== "lock") return { ...grant, prefix: "" };
      return this.#random() < 0.5
        ? { ...grant, exact: this.#name() }
        : { ...grant, prefix: this.#one(prefixes) };
    });
  }

  attempt(): Attempt {
    const drawn = this.#random();
    if (drawn < 0.05) return { kind: "command", body: this.#override() };
    if (drawn < 0.1) return { kind: "command", body: this.#policyChange() };
    if (drawn < 0.55) return { kind: "command", body: this.#command() };
    if (drawn < 0.9) return { kind: "query", query: this.#query() };
    const kind = this.#one(["config", "lock"] as const);
    const scope = this.#random() < 0.3 ? { key: this.#name() } : { prefix: this.#one(prefixes) };
    const rules = kind === "config" && this.#random() < 0.5 ? { rulesUnder: "" } : {};
    return { kind: "watch", target: { kind, ...scope, ...rules } };
  }

  #override(): CommandBody {
    const key = this.#one([`${protectedPrefix}a`, this.#name()]);
    const write = this.#one([
      make.put(key, "new"),
      make.remove(key),
      make.transaction([], { [key]: "new" }),
      make.removeRange(this.#one([protectedPrefix, ...prefixes])),
      make.rollout(key, "1"),
      make.endRollout(this.#often(rolling), "promoted"),
      make.add(this.#often(`${protectedPrefix}0`), 1),
    ]);
    return { ...write, override: "an incident" };
  }

  #policyChange(): CommandBody {
    const [key, policy] = this.#one(Object.entries(protections));
    const text = JSON.stringify(this.#one([{}, { ...policy, keysMax: 99 }]));
    const revision = this.#world.fixture.tables.get("config", key).modRevision;
    const precondition = { kind: "modRevision", revision } as const;
    return this.#one([
      { ...make.put(key, text, { precondition }), ...this.#terms() },
      make.remove(key),
      make.removeRange("_policies/"),
      make.transaction(this.#one([[], [{ kind: "key", key, precondition }]]), {
        [key]: this.#one([text, null]),
      }),
    ]);
  }

  #command(): CommandBody {
    const kind = this.#one(this.#random() < 0.8 ? kindsByTag : intricateKinds);
    return { ...this.#commands[kind](), kind };
  }

  /** Draw each name of a command separately, so that a permission on the wrong one is noticed. */
  readonly #commands = complete(kindsByTag, {
    configPut: () => ({ ...make.put(this.#name(), "new"), ...this.#terms(), author: "me?" }),
    configDelete: () => ({ ...make.remove(this.#name()), ...this.#guard() }),
    configAdd: () => ({ ...make.add(this.#often(counter), 1), ...this.#terms() }),
    configDeleteRange: () =>
      make.removeRange(this.#one(prefixes), {
        from: this.#often(""),
        ...this.#one([{}, { inParts: true }]),
        ...this.#guard(),
      }),
    configPurge: () => {
      const key = this.#name();
      const endRevision = this.#world.fixture.tables.get("config", key)?.modRevision ?? 1;
      return { key, versions: [{ isStaged: false, endRevision }] };
    },
    transaction: () => ({ ...this.#transaction(), ...this.#guard() }),
    rolloutStart: () =>
      make.rollout(this.#often(counter), "1", {
        healthKey: this.#often(this.#one([null, healthy])),
      }),
    rolloutRaise: () => make.raiseRollout(this.#often(rolling), this.#one([null, 60, 60])),
    rolloutEnd: () => make.endRollout(this.#often(rolling), this.#one(["promoted", "aborted"])),
    reviewPropose: () => {
      const { key, revision } = this.#one(this.#world.proposals);
      const precondition = { kind: this.#one(["none", "exists"]) };
      const target = this.#often(key).replace("_staged/", "");
      const amends = { revision, keys: [key] };
      const rollout = make.rollout(target, "1", { healthKey: healthy }).plan;
      const more = this.#one([{}, { amends }, { amends, seen: [] }, { rollout }]);
      return { ...proposalOf([make.put(target, "new", { precondition })]), ...more };
    },
    reviewDecide: () => {
      const { key, value, revision } = this.#one(this.#world.proposals);
      const state = this.#one(["approved", "rejected", "withdrawn"]);
      const changes = [{ key, value: this.#one([value, value, null]) }];
      return { state, revision, size: 1, reason: null, changes, ...this.#one([{}, { seen: [] }]) };
    },
    leaseGrant: () => make.lease(1_000),
    leaseRevoke: () => make.revoke(this.#one(this.#world.leases)),
    leaseRenew: () => make.renew(...this.#world.leases),
    lockAcquire: () => ({
      ...make.acquire(this.#name(), { waitMs: this.#one([0, 1_000]) }),
      ...this.#one([
        {},
        { others: [this.#name(), ...this.#some(2, () => this.#name())] },
        { limit: 2, reentryKey: "again", lockDelayMs: 1 },
      ]),
      lease: this.#lease(),
    }),
    lockAcquireAll: () => ({
      ...make.acquireAll([...new Set(["a/0", "b/0", healthy].map((free) => this.#often(free)))]),
      lease: this.#lease(),
    }),
    lockRelease: () => this.#hold(),
    lockProclaim: () => ({ ...this.#hold(), owner: "new" }),
    lockCancel: () => this.#one(this.#world.tickets),
    lockBreak: () => this.#one([{ name: this.#name() }, this.#hold()]),
    lockAsk: () => make.ask(this.#name(), { by: "me?" }),
    jobPut: () => ({ name: this.#name(), schedule: { cron: "c", timeZone: "z", nextTick: 9 } }),
    jobStart: () => make.startJob(this.#name(), this.#one([1, 2])),
    jobFinish: () => {
      const { name, fence } = this.#one(this.#world.runs);
      return make.finishJob(this.#often(name), fence, "succeeded");
    },
    jobRetry: () => ({ name: this.#name(), tick: null }),
    jobDelete: () => ({ name: this.#name() }),
    jobPause: () => ({ name: this.#name(), by: null, reason: null }),
    jobResume: () => ({ name: this.#name(), reason: null }),
    jobTrigger: () => ({ name: this.#name(), by: null, reason: null }),
    jobCancel: () => ({ name: this.#name(), by: null, reason: null, tick: null }),
    historyCompact: () => ({ revision: this.#world.oldRevision }),
    historyPin: () => ({ member: "n1", revision: this.#world.oldRevision }),
    stateCheck: () => ({ member: "n1", previous: null, slice: null }),
    stateReport: () => ({ member: "n1", hashed: null }),
    memberHello: () => ({ id: "n1", instanceId: "i", version: 1, stateBytesMax: 1e9 }),
    membershipAsk: () => ({ ids: ["n1"] }),
    rolePut: () => ({ name: "spare", grants: [], ...this.#expected([]) }),
    roleDelete: () => ({ name: "spare" }),
    principalPut: () => ({ name: "me", roles: ["admin"], ...this.#expected(["tried"]) }),
    principalLimit: () => ({ name: "me", leasesMax: 1_000 }),
    principalDelete: () => ({ name: "spare" }),
    tokenCreate: () => ({ ...token, id: "new", ...this.#expected([]) }),
    tokenRevoke: () => ({ id: token.id }),
    identityBegin: () => ({ id: "new", digest: token.digest, label: "first" }),
    identityRecover: () => ({ member: "n1", principal: "me", id: "new", digest: token.digest }),
  });

  /** Sometimes under another name, so that a permission on the name does not decide alone. */
  #hold() {
    const hold = this.#one(this.#world.holds);
    return { ...hold, name: this.#often(hold.name) };
  }

  #expected(expected: readonly string[]) {
    return this.#one([{}, { expected }]);
  }

  #guard() {
    return this.#random() < 0.7 ? {} : { guard: this.#hold() };
  }

  #terms() {
    return { leaseId: this.#lease().leaseId ?? null, ...this.#guard() };
  }

  #lease() {
    return this.#random() < 0.5
      ? { kind: "own", ttlMs: 1_000 }
      : { kind: "existing", leaseId: this.#one(this.#world.leases) };
  }

  /** `usual`, or else any name. */
  #often<Usual>(usual: Usual): Usual | string {
    return this.#random() < 0.6 ? usual : this.#name();
  }

  #transaction(): CommandBody {
    const used = new Set<string>();
    const write = (): Write => {
      const key = this.#name();
      used.add(key);
      if (this.#random() < 0.4) return { kind: "delete", key };
      const leaseId = this.#random() < 0.8 ? null : this.#one(this.#world.leases);
      return {
        kind: "put",
        key,
        value: bytes("new"),
        contentType: "text/plain",
        leaseId,
        comment: null,
      };
    };
    const unique = (writes: readonly Write[]) =>
      writes.filter(({ key }, i) => writes.findIndex((one) => one.key === key) === i);
    const conditions = this.#some(3, (): Condition => {
      if (this.#random() < 0.2) return { kind: "version", key: this.#name(), version: 2 };
      if (this.#random() < 0.2) return { kind: "value", key: this.#name(), value: bytes("guess") };
      if (this.#random() < 0.5)
        return {
          kind: "key",
          key: this.#name(),
          precondition: { kind: this.#one(["absent", "exists"]) },
        };
      const { name, fence } = this.#one(this.#world.holds);
      return { kind: "fence", name, fence: toFence(fence) };
    });
    return {
      kind: "transaction",
      conditions,
      writes: unique(this.#some(3, write)),
      otherwise: unique(this.#some(3, write)),
    };
  }

  #query(): Query {
    const revision = this.#random() < 0.7 ? null : this.#world.oldRevision;
    const page = {
      prefix: this.#one(prefixes),
      after: this.#random() < 0.7 ? null : this.#name(),
      limit: 100,
    };
    const all = { after: null, limit: 100 };
    const draws = complete(queryKinds, {
      config: () => ({ kind: "config", key: this.#name(), revision }),
      configVersion: () => ({
        kind: "configVersion",
        key: this.#name(),
        revision: this.#world.oldRevision,
      }),
      configHistory: () => ({
        kind: "configHistory",
        key: this.#name(),
        before: null,
        limit: 100,
        bytesMax: 100_000,
      }),
      configChanges: () => {
        const since = { revision: this.#world.oldRevision, wallTimeMs: 0 };
        const after = page.after === null ? null : { key: page.after, revision };
        const choice = this.#random();
        const filter = { rules: choice < 0.5, sample: choice % 0.5 < 0.1 };
        return { kind: "configChanges", ...page, since, after, bytesMax: 100_000, filter };
      },
      configList: () => ({ kind: "configList", ...page, revision, bytesMax: 100_000 }),
      rollbackPlan: () => {
        const revisions = { toRevision: this.#world.oldRevision, fromRevision: null };
        return { kind: "rollbackPlan", ...page, ...revisions, bytesMax: 100_000 };
      },
      restorableKeys: () => ({
        kind: "restorableKeys",
        ...page,
        revision: this.#world.oldRevision,
      }),
      rangeDeletePlan: () => ({
        kind: "rangeDeletePlan",
        command: make.removeRange(page.prefix, this.#guard()),
      }),
      deletePartEnd: () => ({ kind: "deletePartEnd", prefix: page.prefix, bytesMax: 1 }),
      purgePlan: () => ({ kind: "purgePlan", key: this.#name(), values: null, after: null }),
      changeRequestList: () => {
        const id = this.#one([null, this.#one(this.#world.proposals).revision]);
        return { kind: "changeRequestList", id, before: null, limit: 100 };
      },
      job: () => ({ kind: "job", name: this.#name() }),
      jobList: () => ({ kind: "jobList", ...page }),
      oldestChanges: () => ({ kind: "oldestChanges" }),
      policies: () => ({ kind: "policies" }),
      lock: () => ({ kind: "lock", name: this.#name(), queueLimit: 10 }),
      fence: () => ({
        kind: "fence",
        name: this.#name(),
        fence: toFence(this.#one(this.#world.holds).fence),
      }),
      lockList: () => ({ kind: "lockList", ...page }),
      lease: () => ({ kind: "lease", leaseId: this.#one(this.#world.leases) }),
      leaseList: () => ({ kind: "leaseList", ...all }),
      roleList: () => ({ kind: "roleList", ...all }),
      principalList: () => ({ kind: "principalList", ...all }),
      tokenList: () => ({ kind: "tokenList", ...all }),
      adminToken: () => ({ kind: "adminToken" }),
      auditList: () => ({ kind: "auditList", before: null, principal: null, action: null, ...all }),
      self: () => ({ kind: "self" }),
      permission: () => ({
        kind: "permission",
        required: { kind: "config", verb: this.#one(verbs), exact: this.#name() },
      }),
    });
    return this.#one(Object.values(draws))();
  }

  #name(): string {
    return this.#one(names);
  }

  #one<Item>(items: readonly Item[]): Item {
    return at(items, Math.floor(this.#random() * items.length));
  }

  #some<Item>(max: number, make: () => Item): readonly Item[] {
    return Array.from({ length: Math.floor(this.#random() * (max + 1)) }, make);
  }
}
