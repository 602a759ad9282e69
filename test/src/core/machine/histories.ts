/** Generates random histories, and runs them on the naive model. */

import * as fc from "fast-check";
import { at } from "../../../../src/core/base/assert.ts";
import type { AppliedEntry } from "../../../../src/core/machine/apply.ts";
import { type Grant, type PrincipalCaller, verbs } from "../../../../src/core/machine/caller.ts";
import type { Command, CommandBody, Precondition } from "../../../../src/core/machine/command.ts";
import { deletionType, stagedRoot } from "../../../../src/core/machine/rule-keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { leaseIdAt, toFence, toRevision, toTicket } from "../../../../src/core/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { toClusterTimeMs, toLogIndex, toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { bytes, make } from "./machine-fixture.ts";
import type { NaiveModel } from "./naive-model.ts";

/** The locks of all histories. */
export const names = ["a", "b", "c"];
const digest = "x".repeat(43);
/** Their keys. */
export const keys = ["k", "k/1", "k/2", "m"];

/** An abstract step. `pick` chooses among the objects that exist when it runs. */
export type Plan = {
  readonly verb: string;
  readonly name: string;
  readonly key: string;
  readonly pick: number;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly existing: boolean;
  readonly stale: boolean;
  readonly elapsedMs: number;
  readonly requestId: string | null;
  /** Whose token is sent, or null if authentication is off. */
  readonly who: string | null;
  readonly grants: readonly Grant[];
};

// One name starts with the other, so that a lookup by prefix would confuse them.
const principals = ["ann", "anna"];
const roles = ["r1", "r2", "admin"];
const scope = fc.oneof(
  fc.constantFrom("", "a", "b", "k", "k/", "k/1").map((prefix) => ({ prefix })),
  fc.constantFrom("a", "c", "k", "k/2", "m").map((exact) => ({ exact })),
);
const grant: fc.Arbitrary<Grant> = fc
  .record({
    kind: fc.constantFrom("config", "config", "lock", "lock", "lease", "identity"),
    verbs: fc.subarray([...verbs], { minLength: 1 }),
    scope,
  })
  .map(
    ({ scope: found, ...rest }) =>
      ({
        ...rest,
        ...(rest.kind === "config" || rest.kind === "lock" ? found : { prefix: "" }),
      }) as Grant,
  );

const planFields = {
  verb: fc.constantFrom(
    ...[
      "put",
      "put",
      "add",
      "add",
      "delete",
      "deleteRange",
      "transact",
      "transact",
      "grant",
      "grant",
      "revoke",
      "renew",
    ],
    ...Array.from({ length: 12 }, () => "acquire"),
    ...Array.from({ length: 5 }, () => "acquireSet"),
    ...["release", "release", "release", "cancel", "break", "ask", "tick"],
    ...[
      "acquireAll",
      "acquireAll",
      "proclaim",
      "break",
      "health",
      "health",
      "health",
      "rollout",
      "rollout",
      "rollout",
      "raiseRollout",
      "raiseRollout",
      "endRollout",
    ],
    ...["role", "role", "principal", "token", "unrole", "unprincipal", "revokeToken"],
  ),
  // Two of them are contended, which exercises the queues.
  name: fc.constantFrom("a", "a", "b", "b", "b", "c"),
  key: fc.constantFrom(...keys),
  pick: fc.nat(20),
  ttlMs: fc.integer({ min: 1, max: 60 }),
  waitMs: fc.oneof(
    { weight: 1, arbitrary: fc.constant(0) },
    { weight: 4, arbitrary: fc.integer({ min: 1, max: 60 }) },
  ),
  existing: fc.boolean(),
  stale: fc.nat(5).map((n) => n === 0),
  elapsedMs: fc.oneof({ weight: 6, arbitrary: fc.nat(2) }, { weight: 1, arbitrary: fc.nat(20) }),
  requestId: fc.option(
    fc.nat(60).map((n) => `r${n}`),
    { nil: null, freq: 2 },
  ),
  who: fc.oneof(
    { weight: 5, arbitrary: fc.constant(null) },
    { weight: 1, arbitrary: fc.constantFrom("t1", "t2", "t3") },
  ),
  grants: fc.array(grant, { maxLength: 3 }),
};

/** Any step. */
export const plan: fc.Arbitrary<Plan> = fc.record(planFields);

/** Up to `length` steps, before which two principals with a role each have their tokens. */
export function steps(length: number): fc.Arbitrary<readonly Plan[]> {
  return fc
    .tuple(plan, plan, fc.array(plan, { minLength: 1, maxLength: length, size: "max" }))
    .map(([first, second, rest]) => {
      const by = { ...first, who: null, stale: false, elapsedMs: 0, requestId: null };
      const beginning = [
        ...[
          { ...by, verb: "role", pick: 0 },
          { ...by, verb: "role", pick: 1, grants: second.grants },
        ],
        ...[
          { ...by, verb: "principal", pick: 2 },
          { ...by, verb: "principal", pick: 1 },
        ],
        ...[0, 1].map((pick) => ({ ...by, verb: "token", pick })),
      ];
      return [...beginning, ...rest];
    });
}

/**
 * Up to `length` steps on keys, their policies and their history, most of them by one of two
 * admins.
 */
export function ruledSteps(length: number): fc.Arbitrary<readonly Plan[]> {
  const verb = fc.constantFrom(
    ...[
      "put",
      "put",
      "add",
      "delete",
      "deleteRange",
      "transact",
      "grant",
      "acquire",
      "health",
      "rollout",
      "rollout",
      "raiseRollout",
      "endRollout",
    ],
    ...["policy", "policy", "stage", "stage", "approve", "approve", "approve", "pin", "compact"],
  );
  const step = fc
    .tuple(plan, verb, fc.constantFrom(null, "t1", "t1", "t2", "t2"))
    .map(([one, verb, who]) => ({ ...one, verb, who: verb === "pin" ? null : who }));
  return fc.tuple(plan, fc.array(step, { maxLength: length, size: "max" })).map(([first, rest]) => {
    const by = { ...first, who: null, stale: false, requestId: null };
    return [
      ...["admin", "token"].flatMap((verb) => [0, 1].map((pick) => ({ ...by, verb, pick }))),
      ...rest,
    ];
  });
}

/** Up to `length` steps on locks and leases alone, so that queues grow and sets move between them. */
export function lockSteps(length: number): fc.Arbitrary<readonly Plan[]> {
  const weights = {
    acquire: 8,
    acquireSet: 5,
    release: 5,
    acquireAll: 2,
    break: 1,
    cancel: 1,
    grant: 1,
    revoke: 1,
    renew: 1,
    put: 1,
  };
  const verb = fc.constantFrom(
    ...Object.entries(weights).flatMap(([one, weight]) => Array(weight).fill(one)),
  );
  const step = fc.record({ ...planFields, verb, who: fc.constant(null), grants: fc.constant([]) });
  return fc.noBias(fc.array(step, { maxLength: length }));
}

function picked<T>(items: readonly T[], pick: number): T | undefined {
  return items[pick % Math.max(items.length, 1)];
}

export function bodyOf(plan: Plan, model: NaiveModel): CommandBody | undefined {
  const { name, key, pick, ttlMs, waitMs, stale } = plan;
  const leaseId =
    (stale ? undefined : picked(model.leases, pick)?.id) ?? leaseIdAt(toRevision(999));
  const some = picked(model.holds, pick);
  const held = { name: some?.name ?? name, fence: toFence(stale ? pick : (some?.fence ?? 1)) };
  const guard = ttlMs % 4 === 0 ? { guard: held } : {};
  const lease =
    plan.existing && model.leases.length > 0
      ? ({ kind: "existing", leaseId } as const)
      : ({ kind: "own", ttlMs } as const);
  switch (plan.verb) {
    case "health":
      return make.put("m", String(!stale), pick % 3 === 0 ? { lease: leaseId } : {});
    case "rollout": {
      const steps = [
        { percent: 10, forMs: 1 + (ttlMs % 9) },
        { percent: pick === 7 ? 5 : 50, forMs: waitMs === 0 ? null : 1 + (waitMs % 9) },
      ];
      const asked = make.rollout(picked(model.keys, pick)?.key ?? key, `${ttlMs}`, {
        steps,
        healthKey: plan.existing ? "m" : null,
      });
      return stale ? { ...asked, precondition: preconditionOf(plan, model) } : asked;
    }
    case "raiseRollout": {
      const percent = plan.existing ? null : 10 * (ttlMs % 11);
      const asked = make.raiseRollout(picked(model.rollouts, pick)?.key ?? key, percent);
      return stale ? { ...asked, precondition: preconditionOf(plan, model) } : asked;
    }
    case "endRollout":
      return make.endRollout(
        picked(model.rollouts, pick)?.key ?? key,
        plan.existing ? "promoted" : "aborted",
      );
    case "acquireAll":
      return {
        kind: "lockAcquireAll",
        names: [...new Set(["c", name, at(names, pick % 3)])],
        lease,
        owner: "all",
      };
    case "proclaim":
      return {
        kind: "lockProclaim",
        ...held,
        leaseId: some?.leaseId ?? leaseId,
        owner: `o${ttlMs}`,
      };
    case "put":
      return {
        ...guard,
        kind: "configPut",
        key,
        value: bytes(`${ttlMs}`),
        contentType: "text/plain",
        precondition: preconditionOf(plan, model),
        leaseId: plan.existing ? leaseId : null,
        author: null,
        comment: null,
      };
    case "add": {
      const sum = { by: pick - 10, min: stale ? 0 : -20, max: waitMs };
      return {
        kind: "configAdd",
        key,
        ...sum,
        precondition: preconditionOf(plan, model),
        leaseId: plan.existing ? leaseId : null,
        comment: "counted",
        ...guard,
      };
    }
    case "delete":
      return { kind: "configDelete", key, precondition: preconditionOf(plan, model), ...guard };
    case "deleteRange":
      return make.removeRange(at(["k", "k/", "", "k/1"], pick % 4), {
        from: stale ? key : "",
        below: waitMs === 0 ? key : null,
        unchangedSince: plan.existing
          ? toRevision(Math.max(0, model.revision + 1 - (ttlMs % 7)))
          : null,
        ...guard,
      });
    case "transact": {
      const { version = 0, value = bytes("") } = picked(model.keys, ttlMs)?.record ?? {};
      const put = {
        kind: "put",
        value: bytes(`${ttlMs}`),
        contentType: "text/plain",
        comment: "together",
      } as const;
      const other = at(keys, pick % keys.length);
      return {
        kind: "transaction",
        ...guard,
        conditions: [
          { kind: "fence" as const, ...held },
          { kind: "key" as const, key, precondition: preconditionOf(plan, model) },
          plan.existing
            ? { kind: "version" as const, key, version }
            : { kind: "value" as const, key, value },
        ].slice(pick % 4, (pick % 4) + 2),
        writes: [
          { ...put, key, leaseId: plan.existing ? leaseId : null },
          ...(other === key ? [] : [{ kind: "delete" as const, key: other }]),
        ],
        otherwise: waitMs === 0 ? [] : [{ ...put, key: other, leaseId: null }],
      };
    }
    case "grant":
      return { kind: "leaseGrant", ttlMs, owner: "me" };
    case "revoke":
      return { kind: "leaseRevoke", leaseId };
    case "renew":
      return {
        kind: "leaseRenew",
        leaseIds: [leaseId, picked(model.leases, pick + 1)?.id ?? leaseId],
      };
    case "acquireSet": {
      const others = names.filter((_, place) => ((1 + (pick % 7)) >> place) % 2 === 1);
      return { ...make.acquire(name, { ttlMs, waitMs }), others, ...(stale && { lease }) };
    }
    case "acquire": {
      const terms = {
        ...(ttlMs % 3 === 0 && { reentryKey: `e${ttlMs % 2}` }),
        ...(pick % 4 === 0 && { lockDelayMs: 1 + (ttlMs % 15) }),
      };
      // One name is never shared; on the others some are alone, and some with one or two more.
      return {
        kind: "lockAcquire",
        name,
        lease,
        waitMs,
        owner: null,
        limit: name === "a" ? 1 : 1 + (pick % 3),
        ...terms,
      };
    }
    case "release":
      return { kind: "lockRelease", ...held, leaseId: some?.leaseId ?? leaseId };
    case "cancel": {
      const wait = picked(model.waits, pick);
      return {
        kind: "lockCancel",
        name: wait?.set?.names[0] ?? wait?.name ?? name,
        ticket: toTicket(stale ? pick : (wait?.ticket ?? 1)),
      };
    }
    case "break":
      if (ttlMs % 2 === 0) return { kind: "lockBreak", ...held };
      return { kind: "lockBreak", name, ...(plan.existing && { reason: "why" }) };
    case "ask":
      return { kind: "lockAsk", name, by: "cy", reason: stale ? null : "why" };
    case "role":
      return { kind: "rolePut", name: at(roles, pick % 3), grants: plan.grants };
    case "unrole":
      return { kind: "roleDelete", name: at(roles, pick % 3) };
    case "principal":
      return {
        kind: "principalPut",
        name: at(principals, pick % 2),
        roles: roles.filter((_, i) => (pick >> i) % 2 === 1),
      };
    case "unprincipal":
      return { kind: "principalDelete", name: at(principals, pick % 2) };
    case "token": {
      const expiresAtMs = stale ? 1_000_000 + ttlMs : null;
      return {
        kind: "tokenCreate",
        id: `t${1 + (pick % 3)}`,
        principal: at(principals, pick % 2),
        digest,
        expiresAtMs,
        label: null,
      };
    }
    case "revokeToken":
      return { kind: "tokenRevoke", id: `t${1 + (pick % 3)}` };
    default:
      return ruleBodyOf(plan, model);
  }
}

function ruleBodyOf(
  { verb, key, pick, ttlMs, waitMs, existing, stale }: Plan,
  model: NaiveModel,
): CommandBody | undefined {
  const revision = toRevision(Math.max(0, model.revision + 1 - pick));
  switch (verb) {
    case "admin":
      return { kind: "principalPut", name: at(principals, pick), roles: ["admin"] };
    case "policy": {
      const place = `_policies/${existing ? "k" : "k/"}`;
      const demands = [
        { preconditionRequired: true },
        { commentRequired: true },
        { keysMax: ttlMs % 3 },
        { bytesMax: ttlMs % 7 },
      ];
      const revision = model.keys.find(({ key }) => key === place)?.record.modRevision;
      return stale
        ? make.remove(place)
        : make.put(place, JSON.stringify(demands[pick % 7] ?? { approvalRequired: true }), {
            // Only a put that names the revision can remove a rule.
            precondition: revision ? { kind: "modRevision", revision } : { kind: "none" },
          });
    }
    case "stage":
      return {
        ...make.put(stagedRoot + key, `${ttlMs}`),
        contentType: stale ? deletionType : existing ? "text/plain" : "text/csv",
      };
    case "approve": {
      const staged = picked(
        model.keys.filter((one) => one.key.startsWith(stagedRoot)),
        pick,
      );
      if (staged === undefined) return undefined;
      const asStaged =
        staged.record.contentType === deletionType
          ? null
          : Buffer.from(staged.record.value).toString();
      const value = stale ? (existing ? "other" : null) : asStaged;
      return make.transaction([], {
        [staged.key.slice(stagedRoot.length)]: value,
        ...(waitMs > 0 && { [staged.key]: null }),
      });
    }
    case "pin":
      return { kind: "historyPin", member: toNodeId(existing ? "n1" : "n2"), revision };
    case "compact":
      return { kind: "historyCompact", revision };
    default:
      return undefined;
  }
}

function preconditionOf(plan: Plan, model: NaiveModel): Precondition {
  const current =
    model.keys.find((one) => one.key === plan.key)?.record.modRevision ?? toRevision(1);
  switch (plan.pick % 6) {
    case 0:
      return { kind: "absent" };
    case 1:
      return { kind: "exists" };
    case 2:
    case 3:
      return { kind: "modRevision", revision: plan.stale ? toRevision(current + 1) : current };
    default:
      return { kind: "none" };
  }
}

/** The token's principal, or an arbitrary one if the token does not exist. */
export function callerOf(token: string | null, model: NaiveModel): PrincipalCaller | null {
  if (token === null) return null;
  const name = model.identity.tokens.find(({ id }) => id === token)?.principal ?? "ann";
  return { kind: "principal", name, credential: { kind: "token", id: token } };
}

/** Runs a plan on the model, and makes the entry that it is. */
export function stepModel(model: NaiveModel, plan: Plan, index: number) {
  const body = bodyOf(plan, model);
  // A retry must name the same lock, because the machine trusts the fingerprint.
  const caller = callerOf(plan.who, model);
  const fingerprint = `${caller?.name} ${plan.verb} ${plan.name}`;
  const request = plan.requestId === null ? null : { id: plan.requestId, fingerprint, since: null };
  const command: Command | undefined = body === undefined ? undefined : { request, caller, body };
  const nowMs = model.nowMs + plan.elapsedMs;
  const wallTimeMs = 1_000_000 + index;
  const toldBefore = model.batches.length;
  const outcome = model.step({ nowMs, wallTimeMs, command });
  const entry: AppliedEntry = {
    index: toLogIndex(index),
    term: toTerm(1),
    clusterTimeMs: toClusterTimeMs(nowMs),
    wallTimeMs,
    payload: command === undefined ? { kind: "clock" } : { kind: "command", command },
  };
  return { entry, outcome, batches: model.batches.slice(toldBefore) };
}

/** Empty tables of a cluster at the newest version, whose rules the model has. */
export function newestTables(): MemoryTables {
  const tables = new MemoryTables();
  tables.put("meta", "state", { ...readMeta(tables), clusterVersion: clusterVersionSupported });
  return tables;
}
