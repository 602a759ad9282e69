/** The state in which every attempt is made. Each kind of request must be able to succeed in it. */
import type { PrincipalCaller } from "../../../../../src/core/machine/caller.ts";
import { leaseKey, metaKey } from "../../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { clusterVersionSupported } from "../../../../../src/core/machine/versions.ts";
import { MachineFixture, make } from "../machine-fixture.ts";

export const me: PrincipalCaller = {
  kind: "principal",
  name: "me",
  credential: { kind: "certificate" },
};
const other: PrincipalCaller = { ...me, name: "other" };

/**
 * Each is a key with an old version, a held lock with a waiter, and a job that has failed. They are
 * prefixes of each other, which exposes prefix mistakes.
 */
export const usedNames = [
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
/** A number, a key with a rollout, and the staged changes of `me` and of `other`. */
export const [counter, rolling, ...staged] = ["a/1", "a/2", "_staged/a/b", "_staged/b/a"];
/** A key that lets a rollout start. */
export const healthy = "a/4";
/** Jobs that `me` and `other` are running. */
const running = ["a/3", "b/3"];
/** The keys of the policies that have a protection, and their rules. */
export const protections = {
  "_policies/b/": { approvalRequired: true },
  "_policies/z": { sensitive: true },
};
/** A change request by `other` would remove the masking. */
const stagedPolicy = "_staged/_policies/z";
/** Locks and a key on leases that have no principal. */
const [unownedKey, ...unowned] = ["ab/5", "a/5", "a/b/5"];
/** A lock that an earlier principal named `me` holds. */
const orphaned = "a/6";
/** The lock that `spare` waits for, the key with its rollout, and its staged change. */
export const [spareAwaited, spareRolling, spareStaged] = [unowned[0], "a/7", "_staged/a/7"];
/** Names of keys, locks and jobs. Nothing has the last two. */
export const names = [
  ...usedNames,
  counter,
  rolling,
  healthy,
  ...staged,
  ...running,
  ...Object.keys(protections),
  stagedPolicy,
  unownedKey,
  ...unowned,
  orphaned,
  spareRolling,
  spareStaged,
  "a/0",
  "b/0",
];
/** Of grants, of lists and of policies. */
export const prefixes = [
  "",
  "_policies/",
  "_schemas/",
  "a",
  "a/",
  "a/b",
  "a/b/",
  "b",
  "b/",
  "z",
  "ä",
];

/** Its policy requires approval. */
export const protectedPrefix = "b/";
/** Its policy keeps versions. */
export const retainedPrefix = "a/b/";

export const token = {
  id: "t",
  principal: "spare",
  digest: "x".repeat(43),
  expiresAtMs: null,
  label: null,
};

export type World = ReturnType<typeof createWorld>;

/** Every value, owner and error text says which name it belongs to. */
export function createWorld() {
  const fixture = MachineFixture.at(1);
  const ttlMs = 1_000_000;
  for (const key of usedNames) fixture.do(make.put(key, `old value of ${key}`));
  const oldRevision = fixture.revision;
  for (const name of ["tried", "spare"]) fixture.do({ kind: "rolePut", name, grants: [] });
  for (const { name } of [me, other]) fixture.do({ kind: "principalPut", name, roles: ["admin"] });
  fixture.do({ kind: "principalPut", name: "spare", roles: [] });
  fixture.do({ kind: "tokenCreate", ...token });

  const [leases, holds, tickets, runs, proposals] = [[], [], [], [], []];
  for (const name of [...usedNames, counter]) {
    const { fence } = fixture.do(make.startJob(name, 1, { owner: `holder of ${name}` }));
    fixture.do(make.finishJob(name, fence, "failed", `error of ${name}`));
  }
  for (const [i, name] of usedNames.entries()) {
    fixture.caller = i % 2 === 0 ? me : other;
    const granted = fixture.do(make.acquire(name, { ttlMs, owner: `holder of ${name}` }));
    holds.push({ name, leaseId: granted.leaseId, fence: granted.fence });
    fixture.caller = i % 3 === 0 ? me : other;
    const { leaseId } = fixture.do(make.lease(ttlMs));
    leases.push(granted.leaseId, leaseId);
    fixture.do(make.put(name, `value of ${name}`, i % 4 === 0 ? { lease: leaseId } : {}));
    const wait = make.acquire(name, { ttlMs, waitMs: ttlMs, owner: `waiter for ${name}` });
    tickets.push({ name, ticket: fixture.do(wait).ticket });
  }
  // The waits must last whatever role `me` has, so they rest on that of `other`.
  for (const [row, waiter] of [...fixture.tables.range("waiters", {})])
    fixture.tables.put("waiters", row, { ...waiter, grantors: [other.name] });

  // Only now, or the values above would have had to be checked against the one that is named like a
  // schema.
  fixture.apply({ kind: "clusterVersion", version: clusterVersionSupported });
  for (const key of [counter, rolling]) fixture.do(make.add(key, 1));
  fixture.do(make.put(healthy, "true"));
  const steps = [
    { percent: 10, forMs: 86_400_000 },
    { percent: 50, forMs: null },
  ];
  fixture.do(make.rollout(rolling, "2", { steps }));
  for (const [i, caller] of [me, other].entries()) {
    fixture.caller = caller;
    const name = running[i];
    const { fence } = fixture.do(make.startJob(name, 1, { ttlMs, owner: `holder of ${name}` }));
    runs.push({ name, fence });
    const change = make.put(staged[i].replace("_staged/", ""), `value of ${staged[i]}`);
    const { revision } = fixture.do(proposalOf([change]));
    proposals.push({ key: change.key, value: change.value, revision });
  }

  const weakening = make.put("_policies/z", `value of ${stagedPolicy}`);
  const { revision } = fixture.do(proposalOf([weakening]));
  proposals.push({ key: weakening.key, value: weakening.value, revision });
  for (const [key, policy] of Object.entries(protections))
    fixture.do(make.put(key, JSON.stringify(policy)));

  // Leases from before authentication was on: with nothing, with a lock, and with a lock and a key.
  fixture.caller = null;
  leases.push(fixture.do(make.lease(ttlMs)).leaseId);
  for (const name of unowned) {
    const { leaseId } = fixture.do(make.acquire(name, { ttlMs, owner: `holder of ${name}` }));
    leases.push(leaseId);
  }
  fixture.do(make.put(unownedKey, `value of ${unownedKey}`, { lease: leases.at(-1) }));

  // What the deletion of `spare` ends.
  fixture.tables.put("principals", "spare", { roles: ["admin"] });
  fixture.caller = { ...me, name: "spare" };
  fixture.do(
    make.acquire(spareAwaited, { ttlMs, waitMs: ttlMs, owner: `waiter for ${spareAwaited}` }),
  );
  fixture.do(make.add(spareRolling, 1));
  fixture.do(make.rollout(spareRolling, "2"));
  fixture.do(make.put(spareStaged, `value of ${spareStaged}`));

  // Deleting `me` would end its other leases too, so this one is marked as a sweep would mark it.
  fixture.caller = me;
  const orphan = fixture.do(make.acquire(orphaned, { ttlMs, owner: `holder of ${orphaned}` }));
  const row = leaseKey(orphan.leaseId);
  fixture.tables.put("leases", row, { ...fixture.tables.get("leases", row), orphaned: true });
  leases.push(orphan.leaseId);

  // Each attempt sets the grants of this role.
  fixture.caller = null;
  fixture.do({ kind: "principalPut", name: "me", roles: ["tried"] });
  // No command takes the role away, so the wait of `spare` lasts until an attempt changes a role.
  fixture.tables.put("principals", "spare", { roles: [] });
  // The other policies have no keys of their own that lists would show.
  const rules = {
    [protectedPrefix]: protections["_policies/b/"],
    z: protections["_policies/z"],
    [retainedPrefix]: { keptVersionsMax: 9 },
  };
  const usage = { keys: 1, bytes: 1, countedTo: null };
  const policies = prefixes.map((prefix) => ({ prefix, policy: rules[prefix] ?? {}, ...usage }));
  const changes = [{ kind: "configPut", key: usedNames.at(-1), superseded: null }];
  const oldestChanges = { revision: oldRevision, wallTimeMs: 0, changes };
  fixture.tables.put("meta", metaKey, { ...readMeta(fixture.tables), policies, oldestChanges });
  return { fixture, oldRevision, leases, holds, tickets, runs, proposals };
}

export function proposalOf(changes: readonly object[]) {
  return { kind: "reviewPropose", changes, comment: null, rollout: null, amends: null } as const;
}
