import { describe, expect, test, vi } from "vitest";
import { hasUsableTarget, nextDeadline } from "../../../../src/core/machine/reads/lookups.ts";
import { certified, leaseId, MachineFixture, make } from "./machine-fixture.ts";
import { answer } from "./questions.ts";

describe("a lease", () => {
  test("is named after the revision of its grant and ends once its stamps are more than a TTL apart", () => {
    const fixture = new MachineFixture().advance(100);
    expect(fixture.do(make.lease(1_000))).toEqual({ leaseId: "l1", ttlMs: 1_000, revision: 1 });
    expect(nextDeadline(fixture.tables)).toBe(1_101);
    expect(fixture.advance(1_000).tick()).toEqual([]);
    expect(fixture.advance(1).tick()).toEqual([
      { kind: "leaseEnded", leaseId: "l1", reason: "expired" },
    ]);
    expect(nextDeadline(fixture.tables)).toBeUndefined();
  });

  test("gets its whole TTL again when it is renewed, and no revision", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.advance(600);
    expect(fixture.do(make.renew("l1", "l7"))).toEqual({
      renewals: [
        { leaseId: "l1", ttlMs: 1_000 },
        { leaseId: "l7", ttlMs: null },
      ],
    });
    expect(fixture.revision).toBe(1);
    expect(nextDeadline(fixture.tables)).toBe(1_601);
  });

  test("that is the first to end, though it is granted last, ends in time", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(60_000));
    // Finds nothing due, and nothing for long.
    fixture.advance(10).tick();
    fixture.advance(10).do(make.lease(500));
    expect(fixture.advance(500).tick()).toEqual([]);
    expect(fixture.advance(1).tick()).toEqual([
      { kind: "leaseEnded", leaseId: "l2", reason: "expired" },
    ]);
  });

  test("that ends much later is not searched for with each entry", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(60_000));
    const range = vi.spyOn(fixture.tables, "range");
    for (let ms = 0; ms < 1_000; ms += 10) fixture.advance(10).tick();
    const looks = range.mock.calls.filter(([table]) => table === "deadlines");
    expect(looks).toHaveLength(2);
  });

  test("is not revived by a renewal that comes at its deadline", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.advance(1_001);
    expect(fixture.do(make.renew("l1"))).toEqual({ renewals: [{ leaseId: "l1", ttlMs: null }] });
  });

  // A stamp is the leader's clock in whole milliseconds, rounded down: 100 for 100.9 and 1,100 for
  // 1,100.1.
  test("granted late in a millisecond does not end before its whole TTL has passed in real time", () => {
    const fixture = new MachineFixture();
    fixture.advance(100).do(make.lease(1_000)); // at 100.9
    expect(fixture.advance(1_000).tick()).toEqual([]); // at 1,100.1: 999.2 ms have passed
    expect(fixture.advance(1).tick()).toEqual([
      { kind: "leaseEnded", leaseId: "l1", reason: "expired" },
    ]); // at 1,101.0: 1,000.1 ms
  });

  test("renewed late in a millisecond does not end before its whole TTL has passed in real time", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.advance(100).do(make.renew("l1")); // at 100.9
    expect(fixture.advance(1_000).tick()).toEqual([]); // at 1,100.1
    expect(fixture.advance(1).tick()).toEqual([
      { kind: "leaseEnded", leaseId: "l1", reason: "expired" },
    ]); // at 1,101.0
  });

  test("is never shown with more left than its TTL", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a", { ttlMs: 1_000 }));
    const lease = () => answer(fixture.tables, { kind: "lease", leaseId: leaseId("l1") });
    const lock = () => answer(fixture.tables, { kind: "lock", name: "a", queueLimit: 0 });
    for (const { elapsedMs, left } of [
      { elapsedMs: 0, left: 1_000 },
      { elapsedMs: 1, left: 1_000 },
      { elapsedMs: 1, left: 999 },
      { elapsedMs: 998, left: 1 },
    ]) {
      fixture.advance(elapsedMs).tick();
      expect(lease()).toMatchObject({ ok: true, value: { remainingMs: left } });
      expect(lock()).toMatchObject({ ok: true, value: { holders: [{ remainingMs: left }] } });
      expect(fixture.run(make.acquire("a"))).toMatchObject({
        ok: false,
        error: { kind: "lockHeld", remainingMs: left },
      });
    }
  });

  test("shows the time left at the read, not at the last applied entry", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a", { ttlMs: 1_000 }));
    const left = (elapsedMs: number) =>
      answer(fixture.tables, { kind: "lease", leaseId: leaseId("l1") }, { elapsedMs });
    expect(left(400.9)).toMatchObject({ ok: true, value: { remainingMs: 601 } });
    expect(left(5_000)).toMatchObject({ ok: true, value: { remainingMs: 0 } });
  });

  test("that is revoked takes its keys along, once", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.do(make.put("k", "1", { lease: "l1" }));
    expect(fixture.do(make.revoke("l1"))).toEqual({ revision: 3 });
    expect(fixture.batches[2]?.changes).toEqual([
      { kind: "configDeleted", key: "k", reason: "leaseEnded" },
      { kind: "leaseEnded", leaseId: "l1", reason: "revoked" },
    ]);
    expect(fixture.run(make.revoke("l1"))).toEqual({
      ok: false,
      error: { kind: "leaseNotFound", leaseId: "l1" },
    });
  });

  test("whose hold owns it takes the hold along when it is revoked", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a"));
    fixture.do(make.revoke("l1"));
    expect(fixture.batches[1]?.changes).toEqual([
      { kind: "lockReleased", name: "a", fence: 1, leaseId: "l1", reason: "leaseEnded" },
      { kind: "leaseEnded", leaseId: "l1", reason: "revoked" },
    ]);
  });

  test("ends before others that are due later, each at a revision of its own, and before the command of the entry", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(3_000));
    fixture.do(make.lease(1_000));
    fixture.do(make.lease(1_000));
    fixture.advance(5_000);
    expect(fixture.do(make.put("k", "1"))).toMatchObject({ modRevision: 7 });
    expect(fixture.batches.slice(3).map((batch) => batch.changes[0])).toMatchObject([
      { kind: "leaseEnded", leaseId: "l2" },
      { kind: "leaseEnded", leaseId: "l3" },
      { kind: "leaseEnded", leaseId: "l1" },
      { kind: "configPut", key: "k" },
    ]);
  });

  test("with a later revision sorts after one with fewer digits", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i < 11; i++) fixture.do(make.lease(1_000));
    expect(fixture.advance(1_001).tick().slice(8)).toMatchObject([
      { leaseId: "l9" },
      { leaseId: "l10" },
      { leaseId: "l11" },
    ]);
  });

  test("is promised to a waiter that will own one, so that time does not stand still", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.do(make.acquireWith("l1", "a"));
    fixture.do(make.acquire("a", { waitMs: 5_000 }));
    expect(fixture.tables.get("meta", "state")).toMatchObject({ leaseCount: 2 });
    fixture.advance(1_001).tick();
    expect(fixture.tables.get("meta", "state")).toMatchObject({ leaseCount: 1 });
    fixture.advance(10_001).tick();
    expect(fixture.tables.get("meta", "state")).toMatchObject({ leaseCount: 0 });
  });

  test("is shown with what is attached to it and what is left of its time", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("own", { ttlMs: 9_000 }));
    fixture.do(make.acquire("other"));
    fixture.do(make.acquireWith("l1", "held"));
    fixture.do(make.acquireWith("l1", "other", 5_000));
    fixture.do(make.put("k", "1", { lease: "l1" }));
    fixture.advance(2_000).tick();
    expect(answer(fixture.tables, { kind: "lease", leaseId: leaseId("l1") })).toMatchObject({
      ok: true,
      value: {
        leaseId: "l1",
        remainingMs: 7_001,
        holdings: [
          { kind: "lock", name: "own" },
          { kind: "config", key: "k" },
          { kind: "lock", name: "held" },
          { kind: "waiter", name: "other", ticket: 4 },
        ],
      },
    });
    expect(answer(fixture.tables, { kind: "lease", leaseId: leaseId("l5") })).toEqual({
      ok: true,
      value: null,
    });
  });

  test("is listed in the order of grants, in pages", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i < 11; i++) fixture.do(make.lease(1_000));
    const page = answer(fixture.tables, { kind: "leaseList", after: leaseId("l8"), limit: 2 });
    expect(page).toMatchObject({
      ok: true,
      value: { items: [{ leaseId: "l9" }, { leaseId: "l10" }], next: "l10" },
    });
    const last = answer(fixture.tables, { kind: "leaseList", after: leaseId("l10"), limit: 2 });
    expect(last).toMatchObject({ ok: true, value: { items: [{ leaseId: "l11" }], next: null } });
  });
});

test("a lease from before authentication belongs to the first principal with manage:lease that renews it", () => {
  const machine = new MachineFixture();
  const grants = [{ kind: "lease", verbs: ["manage"], prefix: "" }] as const;
  machine.do({ kind: "rolePut", name: "keeper", grants });
  for (const name of ["ada", "bob"])
    machine.do({ kind: "principalPut", name, roles: name === "ada" ? ["keeper"] : [] });
  const { leaseId } = machine.do(make.lease(10_000));
  const renewBy = (name: string) => {
    machine.caller = { kind: "principal", name, credential: { kind: "certificate" } };
    return machine.do(make.renew(leaseId)).renewals;
  };
  expect(renewBy("bob")).toEqual([{ leaseId, ttlMs: null }]);
  expect(renewBy("ada")).toEqual([{ leaseId, ttlMs: 10_000 }]);
  machine.caller = null;
  machine.do({ kind: "rolePut", name: "keeper", grants: [] });
  expect(renewBy("bob")).toEqual([{ leaseId, ttlMs: null }]);
  expect(renewBy("ada")).toEqual([{ leaseId, ttlMs: 10_000 }]);
});

describe.each([0, 1, 2])("a renewal of three leases skips only the one at index %i", (index) => {
  test.each(["revoked", "expired", "another principal's"])("if that is %s", (cause) => {
    const machine = new MachineFixture();
    machine.do({
      kind: "rolePut",
      name: "r",
      grants: [{ kind: "lease", verbs: ["write"], prefix: "" }],
    });
    for (const name of ["ann", "bob"]) machine.do({ kind: "principalPut", name, roles: ["r"] });
    const ids = [null, null, null].with(index, cause).map((own) => {
      machine.caller = certified(own === "another principal's" ? "bob" : "ann");
      return machine.do(make.lease(own === "expired" ? 500 : 1_000)).leaseId;
    });
    machine.caller = certified("ann");
    if (cause === "revoked") machine.do(make.revoke(ids[index]));

    const { renewals } = machine.advance(600).do(make.renew(...ids));
    expect(renewals.map(({ ttlMs }) => ttlMs)).toEqual([1_000, 1_000, 1_000].with(index, null));
    machine.advance(1_000).tick();
    expect(
      machine
        .advance(1)
        .tick()
        .map((ended) => ended.leaseId),
    ).toEqual(ids.toSpliced(index, 1));
  });
});

test("a lease stays with its principal when an administrator or a node renews it", () => {
  const machine = new MachineFixture();
  for (const name of ["ann", "bob"]) machine.do({ kind: "principalPut", name, roles: ["admin"] });
  machine.caller = certified("ann");
  machine.do(make.lease(1_000));
  for (const caller of [certified("bob"), null]) {
    machine.caller = caller;
    machine.advance(1).do(make.renew("l1"));
    expect(machine.tables.get("leases", "0000000000000001").principal).toBe("ann");
  }
});

test("only the lease of a migrated wait may be renewed to an earlier deadline", () => {
  const machine = new MachineFixture();
  machine.do(make.lease(60_000));
  const [[key, lease]] = machine.tables.range("leases", {});
  machine.tables.put("leases", key, { ...lease, ttlMs: 1_000 });
  expect(() => machine.do(make.renew("l1"))).toThrow("back from 60001 to 1001");
  machine.tables.put("leases", key, { ...lease, ttlMs: 1_000, migratedWait: true });
  machine.do(make.renew("l1"));
  expect(nextDeadline(machine.tables)).toBe(1_001);
});

test.each([
  [1, undefined],
  [5, true],
])("at cluster version %i, an expired hold has the mark %s", (version, expired) => {
  const machine = MachineFixture.at(version);
  machine.do(make.acquire("a", { ttlMs: 500 }));
  expect(machine.advance(501).tick()[0]).toEqual({
    kind: "lockReleased",
    name: "a",
    fence: 1,
    leaseId: "l1",
    reason: "leaseEnded",
    expired,
  });
});

// Replicas of different releases compare hashes of their state, which includes this cursor.
test.each([
  { version: 6, ttlsMs: [], dueFrom: "0000000000000601" },
  { version: 7, ttlsMs: [], dueFrom: "" },
  { version: 7, ttlsMs: [1_599], dueFrom: "0000000000001600\u0001l0000000000000001" },
  { version: 7, ttlsMs: [1_600], dueFrom: "0000000000001601" },
  { version: 7, ttlsMs: [500], dueFrom: "0000000000001601" },
])(
  "at cluster version $version, with leases of $ttlsMs ms, expiry resumes where released nodes do",
  ({ version, ttlsMs, dueFrom }) => {
    const machine = MachineFixture.at(version);
    for (const ttlMs of ttlsMs) machine.do(make.lease(ttlMs));
    machine.advance(600).tick();
    expect(machine.tables.get("meta", "state").dueFrom).toBe(dueFrom);
  },
);

test("only a command for one's own live lease counts as a holder's write", () => {
  const own = new MachineFixture();
  const { leaseId } = own.do(make.lease(10_000));
  for (const [key, lease] of [...own.tables.range("leases", {})])
    own.tables.put("leases", key, { ...lease, principal: "ann" });
  const isUsable = (principal: string, id = leaseId) =>
    hasUsableTarget(own.tables, make.renew(id), { principal, grants: [] });
  expect([isUsable("ann"), isUsable("bob"), isUsable("ann", "l999")]).toEqual([true, false, false]);
});
