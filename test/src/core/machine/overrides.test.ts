/** The emergency override, and the audit records of overrides and of changed rules. */
import { describe, expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { thisNode, type Verb, verbs } from "../../../../src/core/machine/caller.ts";
import { auditRecordsMax } from "../../../../src/core/machine/limits.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const override = "INC-42";
const [key, policyKey] = ["prod/pool", "_policies/prod/"];
const as = (name: string) =>
  ({ kind: "principal", name, credential: { kind: "certificate" } }) as const;
const ordinary = verbs.filter((verb) => verb !== "override");

/** The caller has every other action on all keys, and `override` under `scope`. */
function protectedStore(scope: string | null = "prod/", policy = {}): MachineFixture {
  const machine = new MachineFixture();
  const grant = (granted: readonly Verb[], prefix: string) =>
    ({ kind: "config", verbs: granted, prefix }) as const;
  const grants = [grant(ordinary, ""), ...(scope === null ? [] : [grant(["override"], scope)])];
  machine.do({ kind: "rolePut", name: "oncall", grants });
  machine.do({ kind: "principalPut", name: "ann", roles: ["oncall"] });
  machine.do({ ...make.put(key, "1"), contentType: "application/json" });
  machine.do(make.put(policyKey, JSON.stringify({ approvalRequired: true, ...policy })));
  machine.caller = as("ann");
  return machine;
}

/** Oldest first. */
function recordsOf(machine: MachineFixture, action: string | null = null) {
  const records = [];
  const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
  for (let before: number | null = null; ;) {
    const query = { kind: "auditList", before, after: null, principal: null, action, limit: 1000 };
    const { items, next } = runQuery(machine.tables, query, context).result.value;
    records.push(...items);
    if (next === null) return records.toReversed();
    before = Number(next);
  }
}
const overridesOf = (machine: MachineFixture) => recordsOf(machine, "approvalOverridden");
const lastChanges = (machine: MachineFixture) => machine.batches.at(-1).changes;

const writes = [
  make.put(key, "2"),
  make.remove(key),
  make.add(key, 1),
  make.transaction([], { [key]: "2" }),
  make.transaction([], { [key]: null }),
  make.removeRange("prod/"),
  make.rollout(key, "2"),
];

describe.each(writes)("$kind with an override", (write) => {
  const body = { ...write, override };

  test("is made, marked and audited", () => {
    const machine = protectedStore();
    expect(machine.run(write)).toMatchObject({ error: { kind: "approvalRequired" } });
    machine.do(body);
    const [change] = lastChanges(machine);
    expect(change.record?.metadata.override ?? change.override).toEqual({ reason: override });
    expect(change.record?.author ?? change.author).toBe("ann");
    expect(overridesOf(machine)).toMatchObject([
      { principal: "ann", target: "prod/", about: [override, "revision 3", key] },
    ]);
  });

  test.each([null, "prod/other", "staging/"])("is denied with the permission on %s", (scope) => {
    const machine = protectedStore(scope);
    expect(machine.run(body)).toEqual({
      ok: false,
      error: { kind: "permissionDenied", verb: "override", resource: "config", name: key },
    });
    expect([machine.revision, overridesOf(machine)]).toEqual([2, []]);
  });

  test("keeps its reason and origin in the log", () => {
    const origin = { address: "10.0.0.7", requestId: "r1" };
    const command = { caller: null, request: null, body, origin };
    expect(decodeCommand(encodeCommand(command))).toEqual(command);
  });
});

test("the permission to override does not replace the permission to write", () => {
  const machine = protectedStore();
  machine.caller = null;
  const grants = [{ kind: "config", verbs: ["override"], prefix: "" }] as const;
  machine.do({ kind: "rolePut", name: "oncall", grants });
  machine.caller = as("ann");
  for (const write of writes)
    expect(machine.run({ ...write, override })).toMatchObject({
      error: { kind: "permissionDenied" },
    });
});

test.each([
  [{ commentRequired: true }, "commentRequired"],
  [{ preconditionRequired: true }, "preconditionRequired"],
  [{ keysMax: 1 }, "prefixFull"],
])("an override does not lift %o, and a rejected one is not audited", (policy, kind) => {
  const machine = protectedStore("prod/", policy);
  expect(machine.run({ ...make.put("prod/new", "2"), override })).toMatchObject({
    error: { kind },
  });
  expect(overridesOf(machine)).toEqual([]);
});

test("a key that needs no approval is written as usual, without the permission or a mark", () => {
  const machine = protectedStore("prod/");
  machine.do({ ...make.put("open", "1"), override });
  expect(overridesOf(machine)).toEqual([]);
  machine.do({ ...make.transaction([], { open: "2", [key]: "2" }), override });
  expect(lastChanges(machine).map(({ record }) => record.metadata)).toEqual([
    undefined,
    { override: { reason: override } },
  ]);
  expect(overridesOf(machine)).toMatchObject([{ about: [override, "revision 4", key] }]);
});

test("an override allows one write: its retry is not audited again, and the next needs approval", () => {
  const machine = protectedStore();
  const body = { ...make.put(key, "2"), override };
  expect(machine.request("r1", body)).toEqual(machine.request("r1", body));
  expect(overridesOf(machine)).toHaveLength(1);
  for (const write of writes)
    expect(machine.run(write)).toMatchObject({ error: { kind: "approvalRequired" } });
});

test("the record of a large override names its first keys and counts the rest", () => {
  const machine = protectedStore();
  const keys = Array.from({ length: 9 }, (_, number) => [`prod/${number}`, "1"]);
  machine.do({ ...make.transaction([], Object.fromEntries(keys)), override });
  expect(overridesOf(machine).map(({ about }) => about)).toEqual([
    [override, "revision 3", "prod/0", "prod/1", "prod/2", "prod/3", "and 5 more"],
  ]);
});

test("every overridden deletion is marked, however much its revision has recorded before", () => {
  const machine = protectedStore();
  for (let i = 0; i < 40; i++)
    machine.do({ ...make.put(`_staged/${i}`, "1"), comment: "x".repeat(1_000) });
  machine.do({ ...make.removeRange("", { from: "_staged/" }), override });
  expect(lastChanges(machine).at(-1)).toMatchObject({ key, override: { reason: "…" } });
  expect(overridesOf(machine)[0].about[0]).toBe(override);
});

describe("a rollout that an override has started", () => {
  const steps = [10, 50].map((percent) => ({ percent, forMs: 1_000 }));
  const started = () => {
    const machine = protectedStore();
    machine.do({ ...make.rollout(key, "2", { steps }), override });
    return machine;
  };
  const valueIn = (machine: MachineFixture) =>
    String(Buffer.from(machine.tables.get("config", key).value));

  test("runs to its end with one audit record", () => {
    const machine = started();
    for (const _ of steps) machine.advance(1_000).tick();
    expect([valueIn(machine), overridesOf(machine).length]).toEqual(["2", 1]);
  });

  test("needs another override to skip a step", () => {
    const machine = started();
    const promote = make.endRollout(key, "promoted");
    expect(machine.run(promote)).toMatchObject({ error: { kind: "approvalRequired" } });
    machine.do({ ...promote, override: "faster" });
    expect(valueIn(machine)).toBe("2");
    expect(overridesOf(machine).map(({ about }) => about[0])).toEqual([override, "faster"]);
  });
});

describe("the audit log has a record of a policy", () => {
  const lastRecord = (machine: MachineFixture) => recordsOf(machine).at(-1);

  test("that a put or a transaction changes, with the rules that differ", () => {
    const machine = protectedStore();
    machine.do(
      make.put(policyKey, '{"keptVersionsMax":50,"sensitive":false}', {
        precondition: {
          kind: "modRevision",
          revision: machine.tables.get("config", policyKey).modRevision,
        },
      }),
    );
    expect(lastRecord(machine)).toMatchObject({
      action: "policyPut",
      target: "prod/",
      principal: "ann",
      about: ["revision 3", "approvalRequired: true -> unset", "keptVersionsMax: unset -> 50"],
    });
    machine.do(make.transaction([], { [policyKey]: '{"keptVersionsMax":5}' }));
    expect(lastRecord(machine).about).toEqual(["revision 4", "keptVersionsMax: 50 -> 5"]);
  });

  test.each([
    make.remove(policyKey),
    make.removeRange("_"),
    make.transaction([], { [policyKey]: null }),
  ])("that $kind deletes", (body) => {
    const machine = protectedStore();
    machine.do(body);
    expect(lastRecord(machine)).toMatchObject({
      action: "policyDeleted",
      principal: "ann",
      about: ["revision 3", "approvalRequired: true -> unset"],
    });
    expect(lastChanges(machine)).toMatchObject([{ key: policyKey, author: "ann" }]);
  });

  test("that ends with its lease, and blames no later caller", () => {
    const machine = protectedStore();
    machine.caller = null;
    const { leaseId } = machine.do(make.lease(1_000));
    machine.do(make.put("_policies/other/", '{"keysMax":1}', { lease: leaseId }));
    expect(lastRecord(machine).about).toEqual([
      "revision 4",
      `until lease ${leaseId} ends`,
      "keysMax: unset -> 1",
    ]);
    machine.caller = as("ann");
    machine.advance(2_000).do(make.put("open", "1"));
    expect(lastRecord(machine)).toMatchObject({
      action: "policyDeleted",
      principal: null,
      about: ["revision 5", "its lease ended", "keysMax: 1 -> unset"],
    });
  });

  test("only from cluster version 8 on", () => {
    const machine = MachineFixture.at(7);
    machine.do(make.put(policyKey, "{}"));
    machine.do(make.remove(policyKey));
    expect(recordsOf(machine)).toEqual([]);
    expect(lastChanges(machine)).toEqual([
      { kind: "configDeleted", key: policyKey, reason: "deleted" },
    ]);
  });
});

test("a flood of changed rules displaces only the oldest records of rules", () => {
  const machine = protectedStore();
  machine.do({ ...make.put(key, "2"), override });
  const keys = Array.from({ length: 50 }, (_, number) => [`_policies/t${number}/`, "{}"]);
  for (let written = 0; written <= auditRecordsMax; written += keys.length)
    machine.do(make.transaction([], Object.fromEntries(keys)));
  const actions = recordsOf(machine).map(({ action }) => action);
  expect(actions.slice(0, 3)).toEqual(["rolePut", "principalPut", "approvalOverridden"]);
  expect(actions).toHaveLength(3 + auditRecordsMax);
});

test.each([
  [8, key],
  [9, `${key} until lease l3 ends`],
])("at cluster version %i, a leased override is recorded as %j", (clusterVersion, text) => {
  const machine = protectedStore();
  machine.caller = null;
  machine.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  machine.caller = as("ann");
  machine.setMeta({ clusterVersion });
  const { leaseId } = machine.do(make.lease(1_000));
  machine.do({ ...make.put(key, "2", { lease: leaseId }), override });
  expect(overridesOf(machine)[0].about.at(-1)).toBe(text);
});
