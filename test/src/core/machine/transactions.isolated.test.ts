import { describe, expect, test, vi } from "vitest";
import type { Condition, LockAcquired } from "../../../../src/core/machine/command.ts";
import { toFence } from "../../../../src/core/machine/types.ts";
import { leaseId, MachineFixture, make } from "./machine-fixture.ts";

vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  holdingsPerLeaseMax: 2,
  quotaBytesDefault: 20_000,
}));

const fenceOf = (acquired: LockAcquired): number =>
  acquired.kind === "granted" ? acquired.fence : Number.NaN;
const holds = (name: string, fence: number): Condition => ({
  kind: "fence",
  name,
  fence: toFence(fence),
});
const key = (
  name: string,
  precondition: Extract<Condition, { kind: "key" }>["precondition"],
): Condition => ({
  kind: "key",
  key: name,
  precondition,
});

describe("a transaction", () => {
  test("writes all keys at one revision, which watchers get as one batch", () => {
    const fixture = new MachineFixture();
    fixture.do(make.put("gone", "1"));
    expect(fixture.do(make.transaction([], { a: "1", b: "2", gone: null }))).toEqual({
      unmet: null,
      revision: 2,
    });
    expect(fixture.told(2)).toEqual(["2 configPut", "2 configPut", "2 configDeleted"]);
  });

  test("names the first condition that does not hold, and makes the other writes", () => {
    const fixture = new MachineFixture();
    fixture.do(make.put("a", "1"));
    const conditions = [
      key("a", make.modRevision(1)),
      key("a", { kind: "absent" }),
      key("b", { kind: "exists" }),
    ];
    const asked = {
      ...make.transaction(conditions, { a: "2" }),
      otherwise: make.transaction([], { c: "3" }).writes,
    };
    expect(fixture.do(asked)).toEqual({ unmet: 1, revision: 2 });
    expect([
      fixture.tables.get("config", "a")?.version,
      fixture.tables.get("config", "c")?.version,
    ]).toEqual([1, 1]);
  });

  test("that writes nothing takes no revision, and returns the newest one", () => {
    const fixture = new MachineFixture();
    fixture.do(make.put("a", "1"));
    expect(fixture.do(make.transaction([key("a", { kind: "absent" })], { a: "2" }))).toEqual({
      unmet: 0,
      revision: 1,
    });
    expect(fixture.do(make.transaction([], { b: null }))).toEqual({ unmet: null, revision: 1 });
    expect(fixture.revision).toBe(1);
  });

  test("under a fence writes while its holder has the lock, and never after", () => {
    const fixture = new MachineFixture();
    const first = fenceOf(fixture.do(make.acquire("job", { ttlMs: 1_000 })));
    const write = (fence: number) =>
      fixture.do(make.transaction([holds("job", fence)], { state: `by ${fence}` })).unmet;
    expect(write(first)).toBeNull();
    expect([
      write(first + 1),
      fixture.do(make.transaction([holds("other", first)], { a: "1" })).unmet,
    ]).toEqual([0, 0]);
    // The lease ended, and no entry has said so.
    fixture.advance(1_001);
    expect(write(first)).toBe(0);
    const second = fenceOf(fixture.do(make.acquire("job")));
    expect([write(first), write(second)]).toEqual([0, null]);
    expect(Buffer.from(fixture.tables.get("config", "state")?.value ?? []).toString()).toBe(
      `by ${second}`,
    );
  });

  test("treats a key with an expired lease as absent", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.do(make.put("a", "1", { lease: "l1" }));
    const create = make.transaction([key("a", { kind: "absent" })], { a: "2" });
    expect(fixture.do(create).unmet).toBe(0);
    expect(fixture.advance(1_001).do(create).unmet).toBeNull();
  });

  test("changes nothing if one write is rejected for an unknown lease, a full lease or the quota", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(60_000));
    const tied = (lease: string, ...keys: readonly string[]) => {
      const { writes, ...rest } = make.transaction(
        [],
        Object.fromEntries(keys.map((name) => [name, "1"])),
      );
      return { ...rest, writes: writes.map((write) => ({ ...write, leaseId: leaseId(lease) })) };
    };
    expect(fixture.run(tied("l9", "a"))).toEqual({
      ok: false,
      error: { kind: "leaseNotFound", leaseId: "l9" },
    });
    const full = { kind: "limitReached", limit: "holdingsPerLease", max: 2 };
    expect(fixture.run(tied("l1", "a", "b", "c"))).toEqual({ ok: false, error: full });
    const large = "x".repeat(9_000);
    expect(fixture.run(make.transaction([], { a: large, b: large }))).toMatchObject({
      error: { kind: "quotaExceeded" },
    });
    expect(fixture.revision).toBe(1);
    expect(fixture.do(tied("l1", "a", "b")).revision).toBe(2);
    // Both are on it already.
    expect(fixture.do(tied("l1", "a", "b")).revision).toBe(3);
  });

  test("counts a key that is on its lease already once", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(60_000));
    fixture.do(make.put("a", "1", { lease: "l1" }));
    const { writes, ...rest } = make.transaction([], { a: "2", b: "2" });
    const tied = { ...rest, writes: writes.map((write) => ({ ...write, leaseId: leaseId("l1") })) };
    expect(fixture.run(tied)).toEqual({ ok: true, value: { unmet: null, revision: 3 } });
  });

  test("returns its first result to a retry", () => {
    const fixture = new MachineFixture();
    const create = make.transaction([key("a", { kind: "absent" })], { a: "1" });
    const answers = [fixture.request("r", create), fixture.request("r", create)];
    expect(answers).toEqual([1, 2].map(() => ({ ok: true, value: { unmet: null, revision: 1 } })));
  });
});

describe.each([0, 1, 2])("a transaction writes nothing if, at index %i of three,", (index) => {
  test.each([
    key("k", { kind: "absent" }),
    holds("job", 1),
    { kind: "version", key: "k", version: 2 },
    { kind: "value", key: "k", value: Buffer.from("2") },
  ])("a condition on a $kind does not hold", (unmet) => {
    const fixture = new MachineFixture();
    fixture.do(make.put("k", "1"));
    const conditions = Array(3)
      .fill(key("k", { kind: "exists" }))
      .with(index, unmet);
    expect(fixture.do(make.transaction(conditions, { a: "1" }))).toEqual({
      unmet: index,
      revision: 1,
    });
  });

  test.each([
    ["leaseNotFound", {}, { leaseId: "l9" }],
    ["quotaExceeded", {}, { value: new Uint8Array(9_000) }],
    ["commentRequired", { commentRequired: true }, {}],
    ["preconditionRequired", { preconditionRequired: true }, {}],
    ["approvalRequired", { approvalRequired: true }, {}],
    ["prefixFull", { keysMax: 0 }, {}],
  ])("a write of either branch fails with %s", (kind, policy, fields) => {
    const fixture = new MachineFixture();
    const valid = make.transaction([], { a: "1", b: "1", c: "1" });
    fixture.do(make.put("_policies/ruled", JSON.stringify(policy)));
    const writes = valid.writes.with(index, { ...valid.writes[index], key: "ruled", ...fields });
    for (const branch of [{ writes }, { conditions: [holds("job", 1)], otherwise: writes }])
      expect(fixture.run({ ...valid, ...branch }).error?.kind).toBe(kind);
    expect(fixture.do(valid).revision).toBe(2);
  });
});
