/**
 * Scenarios of change requests, range deletes, overrides, purges and identity commands.
 * `checks/bulk-change-checks.ts` checks the first two in the log.
 */
import type { RangeDelete } from "../../../src/core/machine/command.ts";
import { rangeDeleteKeysMax, transactionWritesMax } from "../../../src/core/machine/limits.ts";
import { deletionType, policyRoot } from "../../../src/core/machine/rule-keys.ts";
import type { Revision } from "../../../src/core/machine/types.ts";
import { bytes, make } from "../../src/core/machine/machine-fixture.ts";
import { openPrefix, reviewedPrefix } from "../checks/bulk-change-checks.ts";
import { incidentPrefix, overrider } from "../checks/incident-checks.ts";
import type { RandomStream } from "../world/random.ts";
import { type Answer, type Scenario, sentBy } from "./scenario.ts";

/** A valid SHA-256 digest as base64url. */
export const tokenDigest = "A".repeat(43);

function revisionOf(answer: Answer): Revision | undefined {
  if (answer === undefined) return undefined;
  if ("modRevision" in answer) return answer.modRevision;
  return "revision" in answer ? answer.revision : undefined;
}

/** Proposes changes to up to three keys and may amend them. Any principal then tries to decide. */
export function* withChangeRequest(random: RandomStream): Scenario {
  const principals = ["ann", "bob"];
  for (const name of principals) yield { kind: "principalPut", name, roles: ["admin"] };
  const policy = make.put(policyRoot + reviewedPrefix, '{"approvalRequired":true}');
  yield { ...policy, contentType: "application/json" };

  const proposer = random.pick(principals);
  const names = Array.from({ length: 12 }, (_, number) => reviewedPrefix + number);
  const draw = () =>
    random.sample(names, random.integer(1, 3)).map((key) => ({
      key,
      precondition: { kind: "none" } as const,
      value: bytes(String(random.integer(0, 999))),
      contentType: random.chance(0.2) ? deletionType : "text/plain",
      comment: null,
    }));
  const proposal = { kind: "reviewPropose", comment: null, rollout: null } as const;
  let changes = draw();
  let revision = revisionOf(yield sentBy(proposer, { ...proposal, changes, amends: null }));
  if (revision === undefined) return;
  if (random.chance(0.4)) {
    const amends = { revision, keys: changes.map(({ key }) => key) };
    const amended = draw();
    const at = revisionOf(yield sentBy(proposer, { ...proposal, changes: amended, amends }));
    if (at !== undefined) [changes, revision] = [amended, at];
  }

  for (const state of [
    "approved",
    "approved",
    random.pick(["rejected", "withdrawn"] as const),
  ] as const) {
    // An approval of only some of the keys must fail.
    const named = random.chance(0.2) ? changes.slice(0, 1) : changes;
    const decided = yield sentBy(random.pick(principals), {
      kind: "reviewDecide",
      state,
      revision,
      size: named.length,
      reason: null,
      changes: named.map(({ key, value, contentType }) => ({
        key,
        value: state === "approved" && contentType !== deletionType ? value : null,
      })),
    });
    if (decided !== undefined) return;
  }
}

/** Proposes a change, which a write overtakes. It is then approved, with or without a refresh. */
export function* withOvertakenRequest(random: RandomStream): Scenario {
  const key = `${openPrefix}overtaken/${random.integer(0, 5)}`;
  const change = { key, value: bytes(String(random.integer(0, 999))) };
  const proposal = {
    kind: "reviewPropose",
    changes: [
      { ...change, precondition: { kind: "none" }, contentType: "text/plain", comment: null },
    ],
    comment: null,
    rollout: null,
  } as const;
  let revision = revisionOf(yield { ...proposal, amends: null });
  if (revision === undefined) return;
  const deletes = random.chance(0.4);
  const written = revisionOf(yield deletes ? make.remove(key) : make.put(key, "hotfix"));
  const seen = [{ key, revision: deletes ? null : (written ?? null) }];
  if (random.chance(0.3)) yield make.put(key, "another hotfix");
  if (random.chance(0.3)) {
    const amends = { revision, keys: [key] };
    revision = revisionOf(yield { ...proposal, amends, seen }) ?? revision;
  }

  const decision = { kind: "reviewDecide", revision, size: 1, reason: null } as const;
  const approval = { ...decision, state: "approved", changes: [change] } as const;
  const rejection = { ...decision, state: "rejected", changes: [{ key, value: null }] } as const;
  for (const body of [approval, { ...approval, seen }, rejection])
    if ((yield body) !== undefined) return;
}

/**
 * Fills a folder that other clients use too, deletes it, and may compact its history. A large folder
 * may need more than one part.
 */
export function* withRangeDelete(random: RandomStream, isLarge: boolean): Scenario {
  const prefix = isLarge ? "queue/" : "folder/";
  const count = isLarge ? random.pick([300, 300, rangeDeleteKeysMax + 50]) : random.integer(1, 6);
  // With long names, 300 keys exceed the bytes of one part.
  const padding =
    isLarge && count <= rangeDeleteKeysMax && random.chance(0.6) ? "x".repeat(460) : "";
  let revision: Revision | undefined;
  for (let first = 0; first < count; first += transactionWritesMax) {
    const length = Math.min(transactionWritesMax, count - first);
    const writes = Array.from({ length }, (_, i) => [prefix + (first + i) + padding, "1"]);
    revision = revisionOf(yield make.transaction([], Object.fromEntries(writes)));
  }

  const range: RangeDelete = {
    kind: "configDeleteRange",
    prefix,
    from: random.chance(0.2) ? `${prefix}1` : "",
    below: !isLarge && random.chance(0.2) ? `${prefix}4` : null,
    unchangedSince: random.chance(0.3) ? (revision ?? null) : null,
    guard: null,
  };
  let answer = random.chance(0.5) ? yield range : undefined;
  if (answer === undefined) {
    do answer = yield { ...range, inParts: true };
    while (answer !== undefined && "more" in answer);
  }
  if (revisionOf(answer) === undefined || !(isLarge || random.chance(0.2))) return;
  // Compaction drops a deletion only once a later revision is the oldest.
  revision = revisionOf(yield make.put("emptied", prefix));
  if (revision !== undefined) yield { kind: "historyCompact", revision };
}

/** Two principals write protected keys, mostly with a reason, while other clients change the policy. */
export function* withIncident(random: RandomStream): Scenario {
  const name = random.pick([overrider, "developer"]);
  const verbs = ["read", "write", "delete", name === overrider ? "override" : "manage"] as const;
  const policyKey = policyRoot + incidentPrefix;
  const grants = [
    { kind: "config", verbs, prefix: incidentPrefix },
    { kind: "config", verbs: ["delete"], exact: policyKey },
  ] as const;
  yield { kind: "rolePut", name, grants };
  yield { kind: "principalPut", name, roles: [name] };
  let policy = make.put(policyKey, '{"approvalRequired":true}');
  if (random.chance(0.2)) {
    const set = yield { ...policy, contentType: "application/json" };
    const precondition =
      set !== undefined && "modRevision" in set && random.chance(0.6)
        ? ({ kind: "modRevision", revision: set.modRevision } as const)
        : { kind: random.pick(["exists", "none"] as const) };
    policy = make.put(policyKey, "{}", { precondition });
  }
  yield { ...policy, contentType: "application/json" };

  for (let left = random.integer(1, 3); left > 0; left--) {
    const [key, other] = random.sample(["a", "b", "c"], 2).map((one) => incidentPrefix + one);
    const write = random.pick([
      make.put(key, "1"),
      make.add(key, 1),
      make.remove(key),
      make.transaction([], { [key]: "2", [other]: null }),
      make.removeRange(incidentPrefix),
    ]);
    const reason = random.chance(0.8) ? { override: `incident ${random.integer(0, 999)}` } : {};
    yield sentBy(name, { ...write, ...reason });
  }
  if (random.chance(0.3)) yield sentBy(name, make.remove(policyKey));
  const lease = random.chance(0.1) ? yield make.lease(1_000) : undefined;
  if (lease !== undefined && "leaseId" in lease) {
    const masking = make.put(`${policyRoot}masked/`, '{"sensitive":true}', {
      lease: lease.leaseId,
    });
    yield { ...masking, contentType: "application/json" };
  }
  if (random.chance(0.2)) yield make.remove(policyKey);
}

/** Writes `secret`, overwrites it and purges it. Calls `onPurged` if the purge erased it. */
export function* withPurge(
  key: string,
  secret: string,
  onPurged: (revision: Revision) => void,
): Scenario {
  const revision = revisionOf(yield make.put(key, secret));
  if (revision === undefined) return;
  const precondition = { kind: "modRevision", revision } as const;
  const endRevision = revisionOf(yield make.put(key, "rotated", { precondition }));
  if (endRevision === undefined) return;
  const answer = yield { kind: "configPurge", key, versions: [{ isStaged: false, endRevision }] };
  if (answer !== undefined && "purged" in answer && answer.purged > 0) onPurged(revision);
}

/** The life of a role, a principal and a token, whose names other clients use too. */
export function* withIdentity(random: RandomStream): Scenario {
  const name = random.pick(["app0", "app1"]);
  const token = { id: name, digest: tokenDigest, label: "test" };
  yield { kind: "identityBegin", ...token, id: "first" };
  yield { kind: "rolePut", name, grants: [{ kind: "config", verbs: ["read"], prefix: "k" }] };
  yield { kind: "principalPut", name, roles: [name] };
  yield { kind: "principalPut", name, roles: [name], expected: random.pick([null, [name]]) };
  yield { kind: "principalLimit", name, leasesMax: random.pick([null, 1]) };
  yield { kind: "tokenCreate", ...token, principal: name, expiresAtMs: null };
  if (random.chance(0.7)) yield { kind: "tokenRevoke", id: name };
  if (random.chance(0.7)) yield* withLostAccess(name, random);
  yield { kind: "principalDelete", name };
  yield { kind: "roleDelete", name };
}

/** The principal begins all that its deletion ends. It may lose its role before that. */
function* withLostAccess(name: string, random: RandomStream): Scenario {
  const key = `${name}/rolling`;
  yield { kind: "principalPut", name, roles: ["admin"] };
  const held = yield make.acquire(name, { ttlMs: 2_000 });
  yield make.put(key, "1");
  yield sentBy(name, make.acquire(name, { ttlMs: 2_000, waitMs: 2_000 }));
  yield sentBy(name, make.rollout(key, "2", { steps: [{ percent: 50, forMs: 200 }] }));
  yield sentBy(name, make.put(`_staged/${name}/proposed`, "1"));
  if (random.chance(0.5)) yield { kind: "principalPut", name, roles: [] };
  else if (held !== undefined && "leaseId" in held) {
    const grants = [{ kind: "lock", verbs: ["acquire"], exact: name }] as const;
    yield { kind: "rolePut", name, grants };
    yield { kind: "principalPut", name, roles: [name] };
    yield sentBy(name, make.renew(held.leaseId));
  }
}
