/**
 * Generates roles and requests over a few names that are prefixes of each other, which exposes
 * prefix mistakes.
 */
import { at } from "../../../../src/base/assert.ts";
import {
  type Grant,
  type ResourceKind,
  resourceKinds,
  verbs,
} from "../../../../src/machine/caller.ts";
import type { WatchTarget } from "../../../../src/machine/change.ts";
import type { CommandBody, Condition, Write } from "../../../../src/machine/command.ts";
import type { Query } from "../../../../src/machine/query.ts";
import {
  type LeaseChoice,
  type LeaseId,
  type Revision,
  toFence,
  toTicket,
} from "../../../../src/machine/types.ts";
import { toNodeId } from "../../../../src/raft/types.ts";
import { bytes, make } from "../machine-fixture.ts";

/** Names of keys and of locks. */
export const names = [
  "a",
  "a/",
  "a/b",
  "a/b/c",
  "a/bc",
  "ab",
  "b",
  "b/a",
  "_schemas/a/",
  "ä",
  "\u{10ffff}",
];
/** Of grants, of lists and of policies. */
export const prefixes = ["", "_schemas/", "a", "a/", "a/b", "a/b/", "b", "b/", "z", "ä"];

/** Its policy requires approval. */
export const protectedPrefix = "b/";

/** What a principal tries. */
export type Attempt =
  | { readonly kind: "command"; readonly body: CommandBody }
  | { readonly kind: "query"; readonly query: Query }
  | { readonly kind: "watch"; readonly target: WatchTarget };

/** The existing leases, holds and queue positions of all principals. */
export type Held = {
  readonly leases: readonly LeaseId[];
  readonly holds: readonly {
    readonly name: string;
    readonly leaseId: LeaseId;
    readonly fence: number;
  }[];
  readonly tickets: readonly { readonly name: string; readonly ticket: number }[];
  /** At which every key had another value. */
  readonly oldRevision: Revision;
};

/** Draws by `random`, which gives 0 <= x < 1. */
export class Draws {
  readonly #random: () => number;
  readonly #held: Held;

  constructor(random: () => number, held: Held) {
    this.#random = random;
    this.#held = held;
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
    if (drawn < 0.1) return { kind: "command", body: this.#override() };
    if (drawn < 0.5) return { kind: "command", body: this.#command() };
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
    ]);
    return { ...write, override: "an incident" };
  }

  #command(): CommandBody {
    const { leases, holds, tickets } = this.#held;
    const precondition = { kind: "none" } as const;
    const put = { value: bytes("new"), contentType: "text/plain", comment: null };
    const hold = this.#one(holds);
    const wait = this.#one(tickets);
    // So that a permission on the name does not decide the outcome alone.
    const name = this.#random() < 0.7 ? hold.name : this.#name();
    const own: LeaseChoice = { kind: "own", ttlMs: 1_000 };
    const lease: LeaseChoice =
      this.#random() < 0.5 ? own : { kind: "existing", leaseId: this.#one(leases) };
    const leaseId = this.#random() < 0.5 ? null : this.#one(leases);
    return this.#one<() => CommandBody>([
      () => ({
        kind: "configPut",
        key: this.#name(),
        ...put,
        precondition,
        leaseId,
        author: "me?",
      }),
      () => ({ kind: "configDelete", key: this.#name(), precondition }),
      () => ({
        kind: "configAdd",
        key: this.#name(),
        by: 1,
        min: 0,
        max: 9,
        precondition,
        leaseId,
        comment: null,
      }),
      () => make.removeRange(this.#one(prefixes), { from: this.#one(["", this.#name()]) }),
      () => make.removeRange(this.#one(prefixes), { guard: { name, fence: toFence(hold.fence) } }),
      () => this.#transaction(),
      () => this.#transaction(),
      () => ({ kind: "leaseGrant", ttlMs: 1_000, owner: null }),
      () => ({ kind: "leaseRevoke", leaseId: this.#one(leases) }),
      () => ({ kind: "leaseRenew", leaseIds: leases }),
      () => ({
        kind: "lockAcquire",
        name: this.#name(),
        lease,
        waitMs: this.#one([0, 1_000]),
        owner: null,
        limit: 1,
      }),
      () => ({ kind: "lockRelease", name, leaseId: hold.leaseId, fence: toFence(hold.fence) }),
      () => ({ kind: "lockCancel", name: wait.name, ticket: toTicket(wait.ticket) }),
      () => ({
        kind: "lockAcquireAll",
        names: [...new Set([this.#name(), this.#name()])],
        lease,
        owner: null,
      }),
      () => ({
        kind: "lockProclaim",
        name,
        leaseId: hold.leaseId,
        fence: toFence(hold.fence),
        owner: "new",
      }),
      () => ({
        kind: "configDelete",
        key: this.#name(),
        precondition,
        guard: { name, fence: toFence(hold.fence) },
      }),
      () => make.rollout(this.#name(), "1", { healthKey: this.#one([null, this.#name()]) }),
      () => make.endRollout(this.#name(), "promoted"),
      () => ({ kind: "historyCompact", revision: this.#held.oldRevision }),
      () => ({ kind: "lockBreak", name: this.#name() }),
      () => ({ kind: "lockAsk", name: this.#name(), by: "me?", reason: null }),
      () => ({ kind: "rolePut", name: "tried", grants: [] }),
      () => ({ kind: "membershipAsk", ids: [toNodeId("n1")] }),
    ])();
  }

  #transaction(): CommandBody {
    const used = new Set<string>();
    const write = (): Write => {
      const key = this.#name();
      used.add(key);
      if (this.#random() < 0.4) return { kind: "delete", key };
      const leaseId = this.#random() < 0.8 ? null : this.#one(this.#held.leases);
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
    const conditions = this.#some(2, (): Condition => {
      if (this.#random() < 0.2) return { kind: "value", key: this.#name(), value: bytes("guess") };
      if (this.#random() < 0.5)
        return {
          kind: "key",
          key: this.#name(),
          precondition: { kind: this.#one(["absent", "exists"]) },
        };
      const { name, fence } = this.#one(this.#held.holds);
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
    const revision = this.#random() < 0.7 ? null : this.#held.oldRevision;
    const page = {
      prefix: this.#one(prefixes),
      after: this.#random() < 0.7 ? null : this.#name(),
      limit: 100,
    };
    const all = { after: null, limit: 100 };
    // A new kind of query does not compile until it is drawn here.
    const draws: Record<Query["kind"], () => Query> = {
      config: () => ({ kind: "config", key: this.#name(), revision }),
      configVersion: () => ({
        kind: "configVersion",
        key: this.#name(),
        revision: this.#held.oldRevision,
      }),
      configHistory: () => ({
        kind: "configHistory",
        key: this.#name(),
        before: null,
        limit: 100,
        bytesMax: 100_000,
      }),
      configChanges: () => {
        const since = { revision: this.#held.oldRevision, wallTimeMs: 0 };
        const after = page.after === null ? null : { key: page.after, revision };
        const choice = this.#random();
        const filter = { rules: choice < 0.5, sample: choice % 0.5 < 0.1 };
        return { kind: "configChanges", ...page, since, after, bytesMax: 100_000, filter };
      },
      configList: () => ({ kind: "configList", ...page, revision, bytesMax: 100_000 }),
      rollbackPlan: () => {
        const revisions = { toRevision: this.#held.oldRevision, fromRevision: null };
        return { kind: "rollbackPlan", ...page, ...revisions, bytesMax: 100_000 };
      },
      restorableKeys: () => ({ kind: "restorableKeys", ...page, revision: this.#held.oldRevision }),
      rangeDeletePlan: () => ({ kind: "rangeDeletePlan", command: make.removeRange(page.prefix) }),
      oldestChanges: () => ({ kind: "oldestChanges" }),
      policies: () => ({ kind: "policies" }),
      lock: () => ({ kind: "lock", name: this.#name(), queueLimit: 10 }),
      fence: () => ({
        kind: "fence",
        name: this.#name(),
        fence: toFence(this.#one(this.#held.holds).fence),
      }),
      lockList: () => ({ kind: "lockList", ...page }),
      lease: () => ({ kind: "lease", leaseId: this.#one(this.#held.leases) }),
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
    };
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
