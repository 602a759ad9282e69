import { expect, test } from "vitest";
import { certified, leaseId, MachineFixture, make } from "./machine-fixture.ts";

test("every holder is notified with each renewal, and keeps the lock and its TTL", () => {
  const fixture = new MachineFixture();
  fixture.do(make.acquire("a", { limit: 3 }));
  fixture.do(make.acquire("a", { limit: 3 }));
  const before = [...fixture.tables.range("deadlines", {})];
  fixture.advance(100);
  const asked = { name: "a", by: "ann", reason: "why", revision: 3 };
  expect(fixture.do(make.ask("a", { by: "ann", reason: "why" }))).toEqual({
    revision: 3,
    fences: [1, 2],
  });
  expect(fixture.batches.at(-1)?.changes).toEqual([
    { kind: "lockReleaseAsked", name: "a", fence: 1, leaseId: "l1", by: "ann", reason: "why" },
    { kind: "lockReleaseAsked", name: "a", fence: 2, leaseId: "l2", by: "ann", reason: "why" },
  ]);
  expect([...fixture.tables.range("deadlines", {})]).toEqual(before);
  for (let time = 0; time < 2; time++)
    expect(fixture.do(make.renew("l1", "l2")).renewals).toEqual([
      { leaseId: "l1", ttlMs: 10_000, releaseAsked: { ...asked, fence: 1 } },
      { leaseId: "l2", ttlMs: 10_000, releaseAsked: { ...asked, fence: 2 } },
    ]);
  expect(fixture.run(make.release("a", "l1", 1)).ok).toBe(true);
});

test("the newest request applies, and the next holder does not see a request to the previous one", () => {
  const fixture = new MachineFixture();
  fixture.do(make.acquire("a"));
  fixture.do(make.acquire("a", { waitMs: 5_000 }));
  fixture.do(make.ask("a", { reason: "first" }));
  fixture.do(make.ask("a", { reason: "second" }));
  expect(fixture.do(make.renew("l1")).renewals).toMatchObject([
    { releaseAsked: { reason: "second", by: null } },
  ]);
  fixture.do(make.release("a", "l1", 1));
  expect(fixture.do(make.renew("l2")).renewals).toEqual([
    { leaseId: leaseId("l2"), ttlMs: 10_000 },
  ]);
});

test("a request for a free lock, or for a hold that has ended, notifies no holder", () => {
  const fixture = new MachineFixture();
  const free = { ok: false, error: { kind: "notHolder", fence: null } };
  expect(fixture.run(make.ask("a"))).toEqual(free);
  fixture.do(make.acquire("a", { ttlMs: 500 }));
  fixture.advance(600);
  expect(fixture.run(make.ask("a"))).toEqual(free);
});

test.each([
  { name: "holder", scope: "other", isShown: true },
  { name: "keeper", scope: "a", isShown: true },
  { name: "keeper", scope: "other", isShown: false },
])(
  "a renewal by the $name, who may read $scope, shows a request for a: $isShown",
  ({ name, scope, isShown }) => {
    const fixture = new MachineFixture();
    const grants = [
      { kind: "lease", verbs: ["manage"], prefix: "" },
      { kind: "lock", verbs: ["read"], exact: scope },
    ] as const;
    fixture.do({ kind: "rolePut", name: "r", grants });
    fixture.do({ kind: "principalPut", name: "holder", roles: ["admin"] });
    fixture.caller = certified("holder");
    fixture.do(make.acquire("a"));
    fixture.do(make.ask("a"));
    fixture.do({ kind: "principalPut", name, roles: ["r"] });
    fixture.caller = certified(name);
    expect(
      fixture.do(make.renew("l1")).renewals.map((one) => [one.ttlMs, "releaseAsked" in one]),
    ).toEqual([[10_000, isShown]]);
  },
);
