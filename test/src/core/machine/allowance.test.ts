import { expect, test } from "vitest";
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const as = (name: string): PrincipalCaller => ({
  kind: "principal",
  name,
  credential: { kind: "certificate" },
});

/** Two principals that may do everything with leases and locks. */
function withTwo(): MachineFixture {
  const machine = new MachineFixture();
  for (const name of ["ann", "bob"]) machine.do({ kind: "principalPut", name, roles: ["admin"] });
  return machine;
}

function by<Body extends CommandBody>(machine: MachineFixture, name: string, body: Body) {
  machine.caller = as(name);
  const outcome = machine.run(body);
  machine.caller = null;
  return outcome;
}

const limit = (leasesMax: number | null) =>
  ({ kind: "principalLimit", name: "ann", leasesMax }) as const;
const full = (max: number) => ({
  ok: false,
  error: { kind: "limitReached", limit: "leasesPerPrincipal", max },
});

function countOf(machine: MachineFixture): object | undefined {
  const { max, count } = machine.tables.get("principals", "ann")?.leases ?? {};
  return max === undefined ? undefined : { max, count };
}

test("a principal's holds, waits and leases count toward its limit, and other principals are unaffected", () => {
  const machine = withTwo();
  machine.do(limit(3));
  expect(by(machine, "bob", make.acquire("n"))).toMatchObject({ ok: true });
  const own = by(machine, "ann", make.lease(10_000));
  expect(by(machine, "ann", make.acquire("m"))).toMatchObject({ ok: true });
  expect(by(machine, "ann", make.acquire("n", { waitMs: 5_000 }))).toMatchObject({
    ok: true,
    value: { kind: "queued" },
  });
  expect(countOf(machine)).toEqual({ max: 3, count: 3 });
  for (const body of [make.lease(10_000), make.acquire("o"), make.acquire("n", { waitMs: 5_000 })])
    expect(by(machine, "ann", body)).toEqual(full(3));
  expect(by(machine, "bob", make.lease(10_000))).toMatchObject({ ok: true });
  // It can still keep, use and release what it has.
  const { leaseId } = own.ok ? own.value : expect.unreachable();
  machine.advance(10);
  expect(by(machine, "ann", make.renew(leaseId))).toMatchObject({
    value: { renewals: [{ ttlMs: 10_000 }] },
  });
  expect(by(machine, "ann", make.acquireWith(leaseId, "o"))).toMatchObject({ ok: true });
  expect(by(machine, "ann", make.revoke(leaseId))).toMatchObject({ ok: true });
  expect(countOf(machine)).toEqual({ max: 3, count: 2 });
  expect(by(machine, "ann", make.lease(10_000))).toMatchObject({ ok: true });
});

test("expired leases free capacity, even if one entry could not end all of them", () => {
  const machine = withTwo();
  machine.do(limit(1));
  for (let i = 0; i < 300; i++) machine.do(make.lease(1_000));
  expect(by(machine, "ann", make.lease(1_500))).toMatchObject({ ok: true });
  machine.advance(2_000);
  // 300 others fall due first.
  expect(by(machine, "ann", make.lease(1_000))).toEqual(full(1));
  expect(by(machine, "ann", make.lease(1_000))).toMatchObject({ ok: true });
  expect(countOf(machine)).toEqual({ max: 1, count: 1 });
});

/**
 * Ann holds `n` under the lease of a wait that has timed out. So much else is due that only the
 * extra expiry for her next lease ends it.
 */
function withHoldOnDueWait(terms: {
  readonly limit?: number;
  readonly lockDelayMs?: number;
}): MachineFixture {
  const machine = withTwo();
  machine.do(limit(1));
  machine.do(make.acquire("other"));
  const wait = by(machine, "ann", make.acquire("other", { waitMs: 1_500 }));
  const { leaseId } = wait.ok ? wait.value : expect.unreachable();
  expect(by(machine, "ann", { ...make.acquireWith(leaseId, "n"), ...terms })).toMatchObject({
    ok: true,
  });
  for (let i = 0; i < 200; i++) machine.do(make.lease(1_000));
  return machine.advance(2_000);
}

test("an acquire sees a lock-delay that began when leases were expired for its own", () => {
  const machine = withHoldOnDueWait({ limit: 2, lockDelayMs: 5_000 });
  expect(by(machine, "ann", make.acquire("n", { limit: 2 }))).toMatchObject({
    error: { kind: "lockHeld", delayed: true },
  });
});

test("an acquire does not queue for a lock that became free when leases were expired for its own", () => {
  const machine = withHoldOnDueWait({});
  expect(by(machine, "ann", make.acquire("n", { waitMs: 5_000 }))).toMatchObject({
    value: { kind: "granted" },
  });
});

test("a limit counts an older lease from its renewal on, keeps its count when it changes, and restarts after it was lifted", () => {
  const machine = withTwo();
  const before = by(machine, "ann", make.lease(10_000));
  const { leaseId } = before.ok ? before.value : expect.unreachable();
  machine.do(limit(1));
  expect(countOf(machine)).toEqual({ max: 1, count: 0 });
  for (let i = 0; i < 2; i++) {
    machine.advance(10);
    by(machine, "ann", make.renew(leaseId));
    expect(countOf(machine)).toEqual({ max: 1, count: 1 });
  }
  machine.do(limit(2));
  machine.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  expect(countOf(machine)).toEqual({ max: 2, count: 1 });
  machine.do(limit(null));
  expect(countOf(machine)).toBe(undefined);
  machine.do(limit(0));
  expect(by(machine, "ann", make.lease(10_000))).toEqual(full(0));
  // It was part of the count before, and not of this one.
  expect(by(machine, "ann", make.revoke(leaseId))).toMatchObject({ ok: true });
  expect(countOf(machine)).toEqual({ max: 0, count: 0 });
  machine.do({ kind: "principalDelete", name: "ann" });
  expect(machine.run(limit(1))).toEqual({
    ok: false,
    error: { kind: "principalNotFound", principal: "ann" },
  });
});

test.each([limit(null), { kind: "principalDelete", name: "ann" }])(
  "a counted lease still expires after $kind has removed its count",
  (removal) => {
    const machine = withTwo();
    machine.do(limit(1));
    by(machine, "ann", make.lease(1_000));
    machine.do(removal);
    expect(machine.advance(1_001).tick()).toMatchObject([{ kind: "leaseEnded" }]);
    expect(countOf(machine)).toBeUndefined();
  },
);
