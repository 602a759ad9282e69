import { beforeEach, describe, expect, test } from "vitest";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type { CommandBody, OutcomeOf, Precondition } from "../../../../src/core/machine/command.ts";
import type { Policy } from "../../../../src/core/machine/policies.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

let machine: MachineFixture;
beforeEach(() => {
  machine = new MachineFixture();
});

const setPolicy = (prefix: string, policy: Policy) =>
  machine.do(make.put(`_policies/${prefix}`, JSON.stringify(policy)));
const errorOf = (outcome: OutcomeOf<CommandBody["kind"]>) =>
  outcome.ok ? undefined : outcome.error;
const exists: Precondition = { kind: "exists" };

/** What a policy has counted; it must be what is there once it has counted all. */
function counted(prefix: string): readonly number[] {
  const found = readMeta(machine.tables).policies?.find((policy) => policy.prefix === prefix);
  return found === undefined || found.countedTo !== null ? [] : [found.keys, found.bytes];
}

describe("a policy that requires a precondition", () => {
  const refusal = { kind: "preconditionRequired", prefix: "a/" };
  beforeEach(() => {
    machine.do(make.put("a/1", "x"));
    setPolicy("a/", { preconditionRequired: true });
  });

  test("rejects unconditional puts and deletes, under its prefix only", () => {
    expect(errorOf(machine.run(make.put("a/1", "y")))).toEqual(refusal);
    expect(errorOf(machine.run(make.remove("a/1")))).toEqual(refusal);
    expect(errorOf(machine.run(make.put("a/1", "y", { precondition: exists })))).toBeUndefined();
    expect(errorOf(machine.run(make.put("a", "y")))).toBeUndefined();
    expect(errorOf(machine.run(make.remove("a/1", exists)))).toBeUndefined();
  });

  test("takes a condition on the key, or on a lock, in a transaction", () => {
    const write = { "a/1": "y" };
    expect(errorOf(machine.run(make.transaction([], write)))).toEqual(refusal);
    const other = { kind: "key", key: "a/2", precondition: { kind: "absent" } } as const;
    expect(errorOf(machine.run(make.transaction([other], write)))).toEqual(refusal);
    expect(
      errorOf(machine.run(make.transaction([{ ...other, key: "a/1" }], write))),
    ).toBeUndefined();
    const granted = machine.do(make.acquire("lock"));
    if (granted.kind !== "granted") throw new Error("the lock is free");
    const { fence } = granted;
    expect(
      errorOf(machine.run(make.transaction([{ kind: "fence", name: "lock", fence }], write))),
    ).toBeUndefined();
  });

  test("rejects the writes of a transaction whose condition fails", () => {
    const isNew = { kind: "key", key: "a/1", precondition: { kind: "absent" } } as const;
    const otherwise = make.transaction([], { "a/1": "y" }).writes;
    expect(errorOf(machine.run({ ...make.transaction([isNew], {}), otherwise }))).toEqual(refusal);
  });

  test("requires nothing once it is deleted", () => {
    machine.do(make.remove("_policies/a/"));
    expect(errorOf(machine.run(make.put("a/1", "y")))).toBeUndefined();
  });
});

test("a policy that requires a comment rejects puts without one, but not deletes", () => {
  setPolicy("a/", { commentRequired: true });
  const refusal = { kind: "commentRequired", prefix: "a/" };
  expect(errorOf(machine.run(make.put("a/1", "x")))).toEqual(refusal);
  expect(errorOf(machine.run({ ...make.put("a/1", "x"), comment: "" }))).toEqual(refusal);
  expect(errorOf(machine.run({ ...make.put("a/1", "x"), comment: "why" }))).toBeUndefined();
  expect(errorOf(machine.run(make.remove("a/1")))).toBeUndefined();
});

describe("a policy that limits", () => {
  test("keys rejects one more, and accepts it once another is deleted", () => {
    setPolicy("a/", { keysMax: 2 });
    machine.do(make.transaction([], { "a/1": "x", "a/2": "x" }));
    const refusal = { kind: "prefixFull", prefix: "a/", unit: "keys", used: 2, limit: 2 };
    expect(errorOf(machine.run(make.put("a/3", "x")))).toEqual(refusal);
    expect(errorOf(machine.run(make.put("a/2", "larger")))).toBeUndefined();
    expect(errorOf(machine.run(make.transaction([], { "a/2": null, "a/3": "x" })))).toBeUndefined();
    expect(errorOf(machine.run(make.transaction([], { "a/4": "x", "a/3": "x" })))).toEqual(refusal);
  });

  test("bytes rejects growth and accepts other writes, even when already over the limit", () => {
    machine.do(make.put("a/1", "12345678"));
    setPolicy("a/", { bytesMax: 5 });
    machine.tick();
    expect(errorOf(machine.run(make.put("a/1", "123456789")))).toMatchObject({
      unit: "bytes",
      used: 8,
      limit: 5,
    });
    expect(errorOf(machine.run(make.put("a/1", "1234567")))).toBeUndefined();
    expect(errorOf(machine.run(make.put("a/2", "1")))).toMatchObject({ unit: "bytes", used: 7 });
    expect(errorOf(machine.run(make.remove("a/1")))).toBeUndefined();
    expect(errorOf(machine.run(make.put("a/2", "12345")))).toBeUndefined();
  });
});

test("existing keys are counted a few with each entry, whatever changes meanwhile, and rules are not counted", () => {
  const key = (i: number) => `a/${String(i).padStart(4, "0")}`;
  for (let i = 0; i < 700; i++) machine.do(make.put(key(i), "xx"));
  setPolicy("", { keysMax: 10_000 });
  expect(counted("")).toEqual([]);
  // Before and after the position that counting has reached.
  machine.do(make.remove(key(3)));
  machine.do(make.remove(key(690)));
  machine.do(make.put(key(5), "xxx"));
  machine.do(make.put(key(695), "x"));
  machine.do(make.put("b", "x"));
  expect(counted("")).toEqual([699, 698 * 2 + 1 - 1 + 1]);
});

test("a step that counts keys applies fewer entries", () => {
  for (let i = 0; i < 700; i++) machine.do(make.put(`a/${i}`, "x"));
  setPolicy("a/", { keysMax: 1_000 });
  const first = machine.entry({ kind: "clock" });
  const entries = Array.from({ length: 10 }, (_, i) => ({
    ...first,
    index: toLogIndex(first.index + i),
  }));
  expect(applyEntries(machine.tables, entries, 256)).toHaveLength(1);
  expect(applyEntries(machine.tables, entries.slice(1), 256)).toHaveLength(9);
  expect(counted("a/")).toEqual([700, 700]);
});

test("a modified policy keeps its counts", () => {
  for (let i = 0; i < 300; i++) machine.do(make.put(`a/${i}`, "x"));
  setPolicy("a/", { keysMax: 1_000 });
  machine.tick();
  machine.tick();
  setPolicy("a/", { keysMax: 300 });
  expect(counted("a/")).toEqual([300, 300]);
  expect(machine.run(make.put("a/new", "x")).error?.kind).toBe("prefixFull");
});

test("a key that ends with its lease is subtracted from the counts", () => {
  setPolicy("a/", { keysMax: 1 });
  const { leaseId } = machine.do(make.lease(1_000));
  machine.do(make.put("a/1", "x", { lease: leaseId }));
  expect(machine.run(make.put("a/2", "x")).error?.kind).toBe("prefixFull");
  machine.advance(2_000);
  expect(machine.run(make.put("a/2", "x")).ok).toBe(true);
  expect(counted("a/")).toEqual([1, 1]);
});

test("an invalid policy requires nothing", () => {
  for (const value of [
    "{",
    "7",
    "null",
    `{"preconditionRequired":"yes"}`,
    `{"x":"${"y".repeat(2_000)}"}`,
  ])
    machine.do(make.put("_policies/a/", value));
  expect(machine.run(make.put("a/1", "x")).ok).toBe(true);
});

test("a policy is shown to callers that may read its whole prefix", () => {
  for (const prefix of ["", "a/", "b/"]) setPolicy(prefix, {});
  machine.do({
    kind: "rolePut",
    name: "reader",
    grants: [{ kind: "config", verbs: ["read"], prefix: "a" }],
  });
  machine.do({ kind: "principalPut", name: "ann", roles: ["reader"] });
  const caller: PrincipalCaller = {
    kind: "principal",
    name: "ann",
    credential: { kind: "certificate" },
  };
  const { result } = runQuery<"policies">(
    machine.tables,
    { kind: "policies" },
    { caller, wallTimeMs: 0, elapsedMs: 0 },
  );
  expect(result.ok && result.value.map(({ prefix }) => prefix)).toEqual(["a/"]);
});
