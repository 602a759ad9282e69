import { describe, expect, test } from "vitest";
import type { Grant } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { deletionType } from "../../../../src/core/machine/rule-keys.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";

const key = "_policies/prod/";
const exists = { precondition: { kind: "exists" } } as const;
const seen = ({ tables }: MachineFixture) => ({
  precondition: { kind: "modRevision", revision: tables.get("config", key).modRevision } as const,
});
const manage: Grant = { kind: "config", verbs: ["manage"], exact: key };

/** The caller may write and delete every key, and may manage the keys that the policy governs. */
function editing(policy: object, { more = [] as Grant[], version = 15 } = {}) {
  const machine = MachineFixture.at(version);
  const grants: Grant[] = [
    { kind: "config", verbs: ["read", "write", "delete", "override"], prefix: "" },
    { kind: "config", verbs: ["manage"], prefix: "prod/" },
    { kind: "lease", verbs: ["write"], prefix: "" },
    ...more,
  ];
  machine.do({ kind: "rolePut", name: "editor", grants });
  machine.do({ kind: "principalPut", name: "ann", roles: ["editor"] });
  machine.do(make.put(key, JSON.stringify(policy)));
  machine.caller = certified("ann");
  return machine;
}

function approvalOf(machine: MachineFixture, contentType: string): CommandBody {
  const { caller } = machine;
  const change = { ...make.put(key, "{}"), contentType };
  machine.caller = null;
  const proposal = { changes: [change], comment: null, rollout: null, amends: null };
  const { revision } = machine.do({ kind: "reviewPropose", ...proposal });
  machine.caller = caller;
  const changes = [{ key, value: contentType === deletionType ? null : change.value }];
  return { kind: "reviewDecide", state: "approved", revision, size: 1, reason: null, changes };
}

const removals: Record<string, (machine: MachineFixture) => CommandBody> = {
  "a put": (machine) => make.put(key, "{}", seen(machine)),
  "a put of false": (machine) =>
    make.put(key, '{"approvalRequired":false,"sensitive":false}', seen(machine)),
  "an override": (machine) => ({ ...make.put(key, "{}", seen(machine)), override: "an incident" }),
  "a delete": () => make.remove(key),
  "a delete of a prefix": () => make.removeRange(""),
  "a transaction's put": (machine) =>
    make.transaction([{ kind: "key", key, ...seen(machine) }], { [key]: "{}" }),
  "a transaction's delete": () => make.transaction([], { [key]: null }),
  "an approved put": (machine) => approvalOf(machine, "application/json"),
  "an approved delete": (machine) => approvalOf(machine, deletionType),
};

describe.each(["approvalRequired", "sensitive"])("%s", (rule) => {
  const policy = { [rule]: true };

  test.each(Object.entries(removals))("%s removes it only with manage", (_, removal) => {
    const editor = editing(policy);
    expect(editor.run(removal(editor)).error).toEqual({
      kind: "permissionDenied",
      verb: "manage",
      resource: "config",
      name: key,
    });
    for (const machine of [editing(policy, { more: [manage] }), editing(policy, { version: 14 })])
      expect(machine.run(removal(machine)).ok).toBe(true);
  });

  test("an editor can add it, and change the other rules beside it", () => {
    const machine = editing({ keysMax: 1 });
    for (const next of [{ ...policy, keysMax: 2 }, policy])
      expect(machine.run(make.put(key, JSON.stringify(next), seen(machine))).ok).toBe(true);
  });

  test("no caller can put it on a lease, or add it to a policy that is on one", () => {
    const machine = editing({});
    const lease = machine.do(make.lease(1_000)).leaseId;
    const put = (target: string) => make.put(target, JSON.stringify(policy), { lease });
    machine.do(make.put(key, '{"keysMax":1}', { lease }));
    machine.caller = null;
    const conditions = [{ kind: "key", key, ...seen(machine) }];
    const inTransaction = {
      ...make.transaction(conditions, {}),
      writes: [{ ...put(key), kind: "put" }],
    };
    for (const body of [{ ...put(key), ...seen(machine) }, inTransaction])
      expect(machine.run(body).error).toEqual({ kind: "protectionOnLease", prefix: "prod/" });

    for (const [version, isAllowed] of [
      [14, true],
      [15, false],
    ] as const) {
      const first = MachineFixture.at(version);
      const { leaseId } = first.do(make.lease(1_000));
      expect(first.run({ ...put(key), leaseId }).ok).toBe(isAllowed);
    }
  });
});

test("the policy of a longer prefix does not lift an approval", () => {
  const machine = editing({ approvalRequired: true });
  machine.do(make.put(`${key}db/`, '{"approvalRequired":false}'));
  expect(machine.run(make.put("prod/db/host", "x")).error?.kind).toBe("approvalRequired");
});

test("an editor can set a schema, and delete a policy without a protection", () => {
  const machine = editing({ keysMax: 1, sensitive: false });
  const bodies = [make.remove(key), make.put("_schemas/prod/", "{}")];
  expect(bodies.map((body) => machine.run(body).ok)).toEqual([true, true]);
});

test("a put without a precondition can add and change rules, but removes none", () => {
  const machine = editing({ keysMax: 0, commentRequired: true, sensitive: false });
  expect(machine.run(make.put(key, '{"bytesMax":9}')).error).toEqual({
    kind: "rulesOmitted",
    prefix: "prod/",
    rules: ["keysMax", "commentRequired"],
  });
  machine.do(make.put(key, '{"keysMax":5,"commentRequired":true,"bytesMax":9}'));
  machine.do(make.put(key, "{}", seen(machine)));
  editing({ keysMax: 0 }, { version: 14 }).do(make.put(key, "{}"));
});

test.each<[string, (machine: MachineFixture) => CommandBody]>([
  ["a put if the key exists", () => make.put(key, "{}", exists)],
  ["a transaction without conditions", () => make.transaction([], { [key]: "{}" })],
  [
    "a transaction if the key exists",
    () => make.transaction([{ kind: "key", key, ...exists }], { [key]: "{}" }),
  ],
  [
    "the other branch of a transaction",
    (machine) => {
      const conditions = [
        { kind: "key", key, ...seen(machine) },
        { kind: "key", key: "missing", ...exists },
      ];
      const body = make.transaction(conditions, { [key]: "{}" });
      return { ...body, writes: [], otherwise: body.writes };
    },
  ],
])("%s removes no rule, even with manage", (_, write) => {
  const policy = { approvalRequired: true };
  const machine = editing(policy, { more: [manage] });
  expect(machine.run(write(machine)).error).toEqual({
    kind: "rulesOmitted",
    prefix: "prod/",
    rules: ["approvalRequired"],
  });
  const older = editing(policy, { version: 14 });
  expect(older.run(write(older)).ok).toBe(true);
});
