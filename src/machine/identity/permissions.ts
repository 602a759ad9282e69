/**
 * This file lists what everything that can be asked for touches: each key, lock and range, with the verb that it takes. A command, a query or a
 * target of a new kind does not compile until it has its line here.
 *
 * Leases are not listed. Whose lease it is belongs to the state, so commands and queries ask `mayUseLease` and `maySeeLease` where they find
 * one, and go on as if there were none. Whether a put on a lease takes `delete` depends on the state as well (`checkTie`).
 * What a write says of the value before it, or an acquire of the present holder, is part of the right
 * to write or to acquire.
 */
import { unreachable } from "../../base/assert.ts";
import type { Permission, ResourceKind, Verb } from "../caller.ts";
import type { WatchTarget } from "../change.ts";
import type { CommandBody, Condition, Guard, Write } from "../command.ts";
import type { Query } from "../query.ts";
import { schemaScope } from "../rule-keys.ts";

const nothing: readonly Permission[] = [];

/** What a command changes, or says of what is there. */
export function commandPermissions(body: CommandBody): readonly Permission[] {
  switch (body.kind) {
    case "configPut":
      return guarded(putTouches(body.key), body.guard);
    case "configDelete":
      return guarded(one("config", "delete", body.key), body.guard);
    case "configDeleteRange":
      return guarded([{ kind: "config", verb: "delete", prefix: body.prefix }], body.guard ?? undefined);
    // The fate of a rollout tells what its health key says.
    case "rolloutStart": {
      const { healthKey } = body.plan;
      return [...one("config", "write", body.key), ...(healthKey === null ? nothing : one("config", "read", healthKey))];
    }
    case "rolloutEnd":
      return one("config", "write", body.key);
    // The sum tells what was there.
    case "configAdd":
      return [...one("config", "read", body.key), ...putTouches(body.key)];
    // Both ways: which one is taken must not depend on who asks.
    case "transaction":
      return [...body.conditions.map(conditionTouch), ...[...body.writes, ...body.otherwise].flatMap(writeTouches)];
    case "leaseGrant":
      return all("lease", "write");
    case "leaseRevoke":
    case "leaseRenew":
      return nothing;
    case "lockAcquireAll":
      return body.names.flatMap((name) => one("lock", "acquire", name));
    case "lockAcquire":
    case "lockProclaim":
    case "lockRelease":
    case "lockCancel":
      return one("lock", "acquire", body.name);
    case "lockBreak":
    case "lockAsk":
      return one("lock", "break", body.name);
    case "historyCompact":
    case "historyPin":
    case "memberHello":
    case "membershipAsk":
      return all("cluster", "manage");
    case "rolePut":
    case "roleDelete":
    case "principalPut":
    case "principalLimit":
    case "principalDelete":
    case "tokenCreate":
    case "tokenRevoke":
    case "identityBegin":
    case "identityRecover":
      return all("identity", "manage");
    default:
      return unreachable(body);
  }
}

/** What a query reads. Lists of keys and locks read what `readable` leaves of them. */
export function queryPermissions(query: Query): readonly Permission[] {
  switch (query.kind) {
    case "config":
    case "configVersion":
    case "configHistory":
      return one("config", "read", query.key);
    // A dry run also lists the keys.
    case "rangeDeletePlan":
      return [...commandPermissions(query.command), { kind: "config", verb: "read", prefix: query.command.prefix }];
    case "lock":
    case "fence":
      return one("lock", "read", query.name);
    case "configList":
    case "oldestChanges":
    case "policies":
    case "lockList":
    case "lease":
    case "leaseList":
    // About the caller itself.
    case "self":
    case "permission":
      return nothing;
    case "roleList":
    case "principalList":
    case "tokenList":
    case "wayIn":
      return all("identity", "read");
    case "auditList":
      return all("audit", "read");
    default:
      return unreachable(query);
  }
}

/** What a watch, or a snapshot, of a target shows. */
export function watchPermissions(target: WatchTarget): readonly Permission[] {
  switch (target.kind) {
    case "config":
    case "lock":
      return "key" in target
        ? one(target.kind, "read", target.key)
        : [{ kind: target.kind, verb: "read", prefix: target.prefix }];
    // The changes of a lease do not say whose it is.
    case "lease":
      return all("lease", "read");
    case "member":
      return all("cluster", "read");
    default:
      return unreachable(target);
  }
}

/** What an operation on the cluster itself takes. */
export function clusterPermissions(operation: "look" | "change"): readonly Permission[] {
  switch (operation) {
    case "look":
      return all("cluster", "read");
    case "change":
      return all("cluster", "manage");
    default:
      return unreachable(operation);
  }
}

/** Whether a condition holds is told, and so is a version to whoever tries enough of them. */
function conditionTouch(condition: Condition): Permission {
  return condition.kind !== "fence"
    ? { kind: "config", verb: "read", exact: condition.key }
    : { kind: "lock", verb: "read", exact: condition.name };
}

function guarded(touches: readonly Permission[], guard: Guard | undefined): readonly Permission[] {
  return guard === undefined ? touches : [...touches, ...one("lock", "read", guard.name)];
}

function writeTouches({ kind, key }: Write): readonly Permission[] {
  return kind === "put" ? putTouches(key) : one("config", "delete", key);
}

/** Whoever sets a schema is told which values break it, and what is wrong with them. */
function putTouches(key: string): readonly Permission[] {
  const touches = one("config", "write", key);
  const prefix = schemaScope(key);
  return prefix === undefined ? touches : [...touches, { kind: "config", verb: "read", prefix }];
}

function one(kind: ResourceKind, verb: Verb, exact: string): readonly Permission[] {
  return [{ kind, verb, exact }];
}

function all(kind: ResourceKind, verb: Verb): readonly Permission[] {
  return [{ kind, verb, prefix: "" }];
}
