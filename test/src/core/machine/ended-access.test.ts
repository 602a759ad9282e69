import { describe, expect, test } from "vitest";
import { hasBacklog } from "../../../../src/core/machine/reads/lookups.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { proposalOf } from "./access/world.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";

const grants = [
  { kind: "config", verbs: ["read", "write", "delete"], prefix: "" },
  { kind: "lock", verbs: ["acquire"], prefix: "" },
  { kind: "lease", verbs: ["write"], prefix: "" },
] as const;
const long = { ttlMs: 600_000, waitMs: 600_000 };
const steps = [{ percent: 10, forMs: 1_000 }];
const deletion = { kind: "principalDelete", name: "ann" } as const;
const creation = { kind: "principalPut", name: "ann", roles: ["ann"] } as const;

/** `ann` and `anna` each have a role of their own name. */
class Store extends MachineFixture {
  constructor(clusterVersion?: number) {
    super(undefined, clusterVersion);
    for (const name of ["ann", "anna"]) {
      this.do({ kind: "rolePut", name, grants });
      this.do({ kind: "principalPut", name, roles: [name] });
    }
  }

  /** Runs a command as a principal, and returns its result or its error. */
  as(caller, body) {
    this.caller = typeof caller === "string" ? certified(caller) : caller;
    const outcome = this.run(body);
    this.caller = null;
    return outcome.ok ? outcome.value : outcome.error;
  }

  /** Adds waits that sort first, so that a sweep reaches the others only after several entries. */
  delaySweeps(): void {
    for (let i = 0; i <= 3_000; i++) this.do(make.acquire("!", long));
  }

  /** Returns the number of entries that the leader would append. */
  settle(): number {
    let entries = 0;
    for (; hasBacklog(this.tables); entries++) this.tick();
    return entries;
  }

  owners(name: string) {
    return this.tables.get("locks", name)?.holders.map(({ owner }) => owner);
  }

  text(key: string) {
    const record = this.tables.get("config", key);
    return record && new TextDecoder().decode(record.value);
  }
}

function approvalOf({ revision }, ...puts) {
  const changes = puts.map(({ key, value }) => ({ key, value }));
  const size = changes.length;
  return { kind: "reviewDecide", state: "approved", revision, size, reason: null, changes };
}

describe.each([
  ["at once", false],
  ["over several entries", true],
])("if a principal is deleted and created again, and the sweep ends %s", (_, isDelayed) => {
  function prepared() {
    const store = new Store();
    if (isDelayed) store.delaySweeps();
    const replaceAnn = () => {
      store.do(deletion);
      store.do(creation);
      expect(hasBacklog(store.tables)).toBe(isDelayed);
    };
    return { store, replaceAnn };
  }

  test("the lock goes to the next waiter, and the new principal can wait", () => {
    const { store, replaceAnn } = prepared();
    const { leaseId, fence } = store.do(make.acquire("l"));
    store.as("ann", make.acquire("l", { ...long, owner: "own lease" }));
    store.as("ann", make.acquireWith(store.as("ann", make.lease(600_000)).leaseId, "l", 600_000));
    store.as("ann", { ...make.acquire("l", { ...long, owner: "set" }), others: ["m"] });
    store.as("anna", make.acquire("l", { ...long, owner: "anna" }));
    replaceAnn();
    store.as("ann", make.acquire("l", { ...long, owner: "new" }));
    store.do(make.release("l", leaseId, fence));
    expect(store.owners("l")).toEqual(["anna"]);
    store.settle();
    expect(store.tables.get("locks", "l").queueLength).toBe(1);
    store.do(make.breakLock("l"));
    expect(store.owners("l")).toEqual(["new"]);
  });

  test("a retry of its acquire finds the wait cancelled", () => {
    const { store, replaceAnn } = prepared();
    store.do(make.acquire("l"));
    const wait = () => {
      store.caller = certified("ann");
      const outcome = store.request("r", make.acquire("l", long));
      store.caller = null;
      return outcome;
    };
    const { ticket } = wait().value;
    replaceAnn();
    expect(wait().error).toEqual({ kind: "waitCancelled", ticket });
  });

  test("its hold lasts for its TTL, and cannot be renewed, reentered or added to", () => {
    const { store, replaceAnn } = prepared();
    const acquire = { ...make.acquire("l", { owner: "ann" }), reentryKey: "k" };
    const { leaseId } = store.as("ann", acquire);
    const other = store.as("anna", make.acquire("m")).leaseId;
    replaceAnn();
    const own = store.as("ann", make.lease(10_000)).leaseId;
    for (const _ of ["during the sweep", "after it"]) {
      store.advance(5_000);
      expect(store.as("ann", make.renew(leaseId, own)).renewals).toMatchObject([
        { ttlMs: null },
        { ttlMs: 10_000 },
      ]);
      expect(store.as("ann", acquire).kind).toBe("lockHeld");
      expect(store.as("ann", make.put("k", "", { lease: leaseId })).kind).toBe("leaseNotFound");
      expect(store.as("anna", make.renew(other)).renewals[0].ttlMs).toBe(10_000);
      store.settle();
    }
    expect(store.owners("l")).toEqual(["ann"]);
    store.advance(1).tick();
    expect(store.owners("l")).toBeUndefined();
  });

  test("an operator can still revoke its lease", () => {
    const { store, replaceAnn } = prepared();
    const { leaseId } = store.as("ann", make.acquire("l"));
    replaceAnn();
    store.do(make.revoke(leaseId));
    expect(store.owners("l")).toBeUndefined();
  });

  test("its rollouts are aborted, and those of others continue", () => {
    const { store, replaceAnn } = prepared();
    for (const key of ["due", "manual", "other", "new"]) store.do(make.put(key, "1"));
    store.as("ann", make.rollout("due", "2", { steps }));
    store.as("ann", make.rollout("manual", "2"));
    store.as("anna", make.rollout("other", "2", { steps }));
    replaceAnn();
    store.as("ann", make.rollout("new", "2", { steps }));
    store.advance(1_000).tick();
    store.settle();
    expect(["due", "manual", "other", "new"].map((key) => store.text(key))).toEqual([..."1122"]);
    expect(readMeta(store.tables).rollouts).toEqual([]);
  });

  test("no one can raise its rollout, and one that another principal has raised continues", () => {
    const { store, replaceAnn } = prepared();
    for (const key of ["left", "raised"]) {
      store.do(make.put(key, "1"));
      store.as("ann", make.rollout(key, "2", { steps }));
    }
    store.as("anna", make.raiseRollout("raised", 50));
    replaceAnn();
    expect(store.as("anna", make.raiseRollout("left", 50))).toEqual({ kind: "rolloutNotFound" });
    store.advance(1_000).tick();
    store.settle();
    expect([store.text("left"), store.text("raised")]).toEqual(["1", "2"]);
  });

  test("its change requests cannot be approved, and each is withdrawn in one revision", () => {
    const { store, replaceAnn } = prepared();
    store.do(make.put("_policies/p/", '{"approvalRequired":true}'));
    const [a, z, other] = ["p/a", "p/z", "p/other"].map((key) => make.put(key, "1"));
    const proposed = store.as("ann", proposalOf([a, z]));
    store.as("ann", make.put("_staged/p/plain", "1"));
    const kept = store.as("anna", proposalOf([other]));
    const from = store.revision;
    replaceAnn();
    expect(store.as("anna", approvalOf(proposed, a, z))).toMatchObject({ cause: "outdated" });
    const byHand = make.transaction([], { "p/plain": "1", "_staged/p/plain": null });
    expect(store.as("anna", byHand).kind).toBe("approvalRequired");
    store.settle();
    const review = { state: "withdrawn", reason: "its proposer was deleted" };
    expect(store.batches.filter(({ revision }) => revision > from)).toMatchObject([
      { changes: ["_staged/p/a", "_staged/p/z"].map((key) => ({ key, review })) },
      { changes: [{ key: "_staged/p/plain", review }] },
    ]);
    store.as("ann", approvalOf(kept, other));
    expect(store.text("p/other")).toBe("1");
  });
});

test("no entry ends more than a share of a principal's waits", () => {
  const store = new Store();
  store.do(make.acquire("l"));
  for (let i = 0; i < 1_000; i++) store.as("ann", make.acquire("l", long));
  store.do(deletion);
  expect(store.tables.get("locks", "l").queueLength).toBeGreaterThan(950);
  expect(store.settle()).toBeLessThan(100);
  expect(store.tables.get("locks", "l").queueLength).toBe(0);
  expect(readMeta(store.tables)).not.toHaveProperty("accessSweep");
});

test.each([
  ["a deletion", { ...deletion, name: "anna" }],
  ["a change of a role", { kind: "rolePut", name: "anna", grants: [] }],
  ["the loss of a role", { kind: "principalPut", name: "anna", roles: [] }],
])("%s during a sweep also ends the waits that the sweep has passed", (_, change) => {
  const store = new Store();
  const queueLength = (name: string) => store.tables.get("locks", name).queueLength;
  store.do(make.acquire(" "));
  store.as("anna", make.acquire(" ", long));
  store.delaySweeps();
  store.do(deletion);
  expect([queueLength(" "), hasBacklog(store.tables)]).toEqual([1, true]);
  store.do(change);
  store.settle();
  expect([queueLength(" "), queueLength("!")]).toEqual([0, 3_000]);
});

test("sweeps finish, and forget a deleted principal, while every entry changes a role", () => {
  const store = new Store();
  store.delaySweeps();
  store.do(make.acquire("l"));
  store.as("ann", make.acquire("l", long));
  store.do(deletion);
  for (let i = 0; i < 50; i++) store.do({ kind: "rolePut", name: "anna", grants });
  expect(store.tables.get("locks", "l").queueLength).toBe(0);
  expect(readMeta(store.tables).accessSweep.deleted).toEqual([]);
});

test("a sweep aborts the rollouts of a deleted principal in whatever order they began", () => {
  const store = new Store();
  for (const key of ["m", "z", "a"]) {
    store.do(make.put(key, "1"));
    store.as("ann", make.rollout(key, "2"));
  }
  store.do(deletion);
  expect(readMeta(store.tables).rollouts).toEqual([]);
});

test("a sweep withdraws what is left of a change request that has lost a key", () => {
  const store = new Store();
  store.do(make.put("_policies/p/", '{"approvalRequired":true}'));
  store.as("ann", proposalOf([make.put("p/a", "1"), make.put("p/z", "1")]));
  store.do(make.remove("_staged/p/z"));
  store.do(deletion);
  expect(store.text("_staged/p/a")).toBeUndefined();
});

test("at cluster version 14, a deleted principal is still granted its lock", () => {
  const store = new Store(14);
  store.do(make.acquire("l"));
  store.as("ann", make.acquire("l", { ...long, owner: "ann" }));
  expect([...store.tables.range("waiters", {})][0][1]).not.toHaveProperty("grantors");
  store.do(deletion);
  store.do(make.breakLock("l"));
  expect(store.owners("l")).toEqual(["ann"]);
});

const credential = { kind: "signOn", groups: ["anna", "ann"], displayName: "eve@example.org" };
const person = { kind: "principal", name: "jwt:7", credential };
const narrowed = grants.map((grant) => ({
  ...grant,
  prefix: grant.kind === "lease" ? "" : "kept",
}));

test.each([
  ["a principal whose role is narrowed", "ann", { kind: "rolePut", name: "ann", grants: narrowed }],
  ["a principal that loses its role", "ann", { ...creation, roles: ["narrow"] }],
  ["a person whose group is narrowed", person, { ...creation, roles: ["narrow"] }],
])("%s loses the waits and rollouts that it could not begin now", (_, caller, change) => {
  const store = new Store();
  store.do({ kind: "rolePut", name: "narrow", grants: narrowed });
  store.do({ kind: "rolePut", name: "anna", grants: [] });
  for (const name of ["lost", "kept"]) {
    store.do(make.acquire(name));
    store.as(caller, make.acquire(name, long));
    store.do(make.put(name, "1"));
    store.as(caller, make.rollout(name, "2", { steps: [...steps, ...steps] }));
  }
  const { leaseId } = store.as(caller, make.acquire("held"));
  store.advance(1_000).tick();
  store.do(change);
  store.advance(1_000).tick();
  const stateOf = (name: string) => [store.tables.get("locks", name).queueLength, store.text(name)];
  expect([stateOf("lost"), stateOf("kept")]).toEqual([
    [0, "1"],
    [1, "2"],
  ]);
  expect(store.as(caller, make.renew(leaseId)).renewals[0].ttlMs).toBe(10_000);
});

test.each([
  ["a principal ends", "ann", [0, "1"]],
  ["a person continues", { ...person, credential: { ...credential, displayName: null } }, [1, "2"]],
])("with the permission, what began at cluster version 14 for %s", (_, caller, expected) => {
  const store = new Store(14);
  store.do({ kind: "principalPut", name: person.name, roles: [] });
  for (const [name, by] of [
    ["lost", caller],
    ["kept", "anna"],
  ]) {
    store.do(make.acquire(name));
    store.as(by, make.acquire(name, long));
    store.do(make.put(name, "1"));
    store.as(by, make.rollout(name, "2", { steps }));
  }
  store.apply({ kind: "clusterVersion", version: 15 });
  store.do({ ...creation, roles: [] });
  store.advance(1_000).tick();
  const stateOf = (name: string) => [store.tables.get("locks", name).queueLength, store.text(name)];
  expect([stateOf("lost"), stateOf("kept")]).toEqual([expected, [1, "2"]]);
});

test.each([1, 600])(
  "%i waits without the permission are passed over before the sweep reaches them",
  (count) => {
    const store = new Store();
    store.delaySweeps();
    const { leaseId, fence } = store.do(make.acquire("l"));
    for (let i = 0; i < count; i++) store.as("ann", make.acquire("l", { ...long, owner: "ann" }));
    store.as("anna", make.acquire("l", { ...long, owner: "anna" }));
    store.do({ ...creation, roles: [] });
    store.do(make.release("l", leaseId, fence));
    expect([store.owners("l"), hasBacklog(store.tables)]).toEqual([["anna"], true]);
    // A wait that was passed over ends, even if the permission returns.
    if (count === 1) store.do(creation);
    store.settle();
    expect(store.tables.get("locks", "l").queueLength).toBe(0);
  },
);

test.each([
  ["continues while its author has that permission", false, "2"],
  ["ends when its author loses that permission", true, "1"],
])("a rollout that an override has started %s", (_, isLost, expected) => {
  const store = new Store();
  const more = { kind: "config", verbs: ["override"], prefix: "" };
  store.do({ kind: "rolePut", name: "ann", grants: [...grants, more] });
  for (const key of ["p/timed", "p/manual"]) store.do(make.put(key, "1"));
  store.do(make.put("_policies/p/", '{"approvalRequired":true}'));
  const override = "an incident";
  store.as("ann", { ...make.rollout("p/timed", "2", { steps: [...steps, ...steps] }), override });
  store.as("ann", { ...make.rollout("p/manual", "2"), override });
  store.advance(1_000).tick();
  if (isLost) store.do({ kind: "rolePut", name: "ann", grants });
  store.advance(1_000).tick();
  const precondition = { kind: "none" };
  store.as("ann", { kind: "rolloutEnd", key: "p/manual", outcome: "promoted", precondition });
  expect([store.text("p/timed"), store.text("p/manual")]).toEqual([expected, expected]);
});

describe("a lease without a principal", () => {
  const renewed = (store: Store, caller: string, ...ids: string[]) =>
    store.as(caller, make.renew(...ids)).renewals.map(({ ttlMs }) => ttlMs !== null);
  function leaseWith(store: Store, keys: readonly string[], locks: readonly string[] = []) {
    const { leaseId } = store.do(make.lease(10_000));
    for (const key of keys) store.do(make.put(key, "", { lease: leaseId }));
    for (const name of locks) store.do(make.acquireWith(leaseId, name));
    return leaseId;
  }

  test.each([
    [["kept/1"], ["kept/2"], true],
    [["kept/1", "other"], ["kept/2"], false],
    [["kept/1"], ["kept/2", "other"], false],
    [[], [], false],
  ])("with the keys %j and the locks %j is renewed under kept: %s", (keys, locks, expected) => {
    const store = new Store();
    store.do({ kind: "rolePut", name: "ann", grants: narrowed });
    expect(renewed(store, "ann", leaseWith(store, keys, locks))).toEqual([expected]);
  });

  test("gives a renewer no way to end it, and does not keep others from renewing it", () => {
    const store = new Store();
    const { leaseId, fence } = store.do(make.acquire("l", { owner: "holder" }));
    expect(renewed(store, "ann", leaseId)).toEqual([true]);
    expect(store.as("ann", make.release("l", leaseId, fence)).kind).toBe("notHolder");
    expect(store.as("ann", make.revoke(leaseId)).kind).toBe("leaseNotFound");
    expect(renewed(store, "anna", leaseId)).toEqual([true]);
    expect(store.owners("l")).toEqual(["holder"]);
    store.advance(10_001).tick();
    expect(store.owners("l")).toBeUndefined();
  });

  test("is adopted by a renewer with manage:lease", () => {
    const store = new Store();
    const { leaseId, fence } = store.do(make.acquire("l"));
    store.do({ ...creation, roles: ["admin"] });
    renewed(store, "ann", leaseId);
    store.do(creation);
    expect(renewed(store, "anna", leaseId)).toEqual([false]);
    store.as("ann", make.release("l", leaseId, fence));
    expect(store.owners("l")).toBeUndefined();
  });

  test("has a run of a job that only manage:lease can finish", () => {
    const store = new Store();
    const { leaseId, fence } = store.do(make.startJob("j", 1));
    expect(renewed(store, "ann", leaseId)).toEqual([true]);
    const finish = make.finishJob("j", fence, "succeeded");
    expect(store.as("ann", finish).kind).toBe("runNotFound");
    store.do({ ...creation, roles: ["admin"] });
    expect(store.as("ann", finish)).toEqual({ tick: 1, attempt: 1 });
  });

  test("is not checked beyond the limit of one renewal", () => {
    const store = new Store();
    const ids = [..."abc"].map((name) =>
      leaseWith(
        store,
        Array.from({ length: 700 }, (_, i) => name + i),
      ),
    );
    expect(renewed(store, "ann", ...ids)).toEqual([true, true, false]);
    expect(renewed(store, "ann", ...ids.slice(1))).toEqual([true, true]);
  });

  test("needs manage:lease at cluster version 14", () => {
    const store = new Store(14);
    expect(renewed(store, "ann", store.do(make.acquire("l")).leaseId)).toEqual([false]);
  });
});
