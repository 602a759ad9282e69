import { describe, expect, test } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture } from "./machine-fixture.ts";

const digest = "x".repeat(43);
const nowMs = 1_700_000_000_000;
const role = (name: string) => ({ kind: "rolePut", name, grants: [] }) as const;
const principal = (name: string, roles: readonly string[] = []) =>
  ({ kind: "principalPut", name, roles }) as const;
const token = (id: string, name = "ann", expiresAtMs: number | null = null) =>
  ({ kind: "tokenCreate", id, principal: name, digest, expiresAtMs, label: null }) as const;
const names = ["a", "b", "c"];

function machineAfter(...commands: readonly CommandBody[]): MachineFixture {
  const machine = new MachineFixture();
  for (const command of commands) machine.do(command);
  return machine;
}
const tokensOf = ({ tables }: MachineFixture) => [...tables.range("tokens", {})].map(([id]) => id);

test.each([
  [["rolePut", "new"], role("new"), { created: true }],
  [["rolePut", "r"], role("r"), { created: false }],
  [["roleDeleted", "r"], { kind: "roleDelete", name: "r" }, { created: false }],
  [["principalPut", "new", "r"], principal("new", ["r"]), { created: true }],
  [["principalPut", "ann"], principal("ann"), { created: false }],
  [
    ["principalLimited", "ann", "5"],
    { kind: "principalLimit", name: "ann", leasesMax: 5 },
    { created: false },
  ],
  [
    ["principalLimited", "ann"],
    { kind: "principalLimit", name: "ann", leasesMax: null },
    { created: false },
  ],
  [["principalDeleted", "ann"], { kind: "principalDelete", name: "ann" }, { created: false }],
  [["tokenCreated", "new", "ann"], token("new"), { created: true }],
  [["tokenRevoked", "t", "ann"], { kind: "tokenRevoke", id: "t" }, { created: false }],
  [
    ["adminCreated", "admin", "first"],
    { kind: "identityBegin", id: "new", digest, label: "first" },
    { id: "new", label: "first" },
  ],
])(
  "the change %j is audited, and marks its entry as a change of identity",
  ([action, target, ...about], command, result) => {
    const machine = machineAfter(role("r"), principal("ann"), token("t"));
    expect(machine.do(command)).toEqual(result);
    expect([...machine.tables.range("audit", {})].at(-1)[1]).toMatchObject({
      action,
      target,
      about,
    });
    expect(readMeta(machine.tables)).toMatchObject({ identityIndex: 4, revision: 0 });
  },
);

test("a deleted role and a deleted principal cannot be deleted again", () => {
  const deletes = [
    { kind: "roleDelete", name: "r" },
    { kind: "principalDelete", name: "ann" },
  ] as const;
  const machine = machineAfter(role("r"), principal("ann"), ...deletes);
  expect(deletes.map((command) => machine.run(command).error)).toEqual([
    { kind: "roleNotFound", role: "r" },
    { kind: "principalNotFound", principal: "ann" },
  ]);
});

test("a principal keeps its roles when its lease limit is lifted", () => {
  const limits = [1, null].map((leasesMax) => ({ kind: "principalLimit", name: "ann", leasesMax }));
  const { tables } = machineAfter(principal("ann", ["admin"]), ...limits);
  expect(tables.get("principals", "ann")).toStrictEqual({ roles: ["admin"] });
});

test.each([
  { table: "roles", max: 1_000, row: { grants: [] }, put: role },
  { table: "principals", max: 10_000, row: { roles: [] }, put: principal },
  { table: "tokens", max: 10_000, row: { principal: "ann", expiresAtMs: null }, put: token },
])("a store takes $max $table, and then only those that it has", ({ table, max, row, put }) => {
  const machine = machineAfter(role("r"), principal("ann"), token("t"));
  for (let i = 2; i < max; i++) machine.tables.put(table, String(max + i), row);
  expect(machine.do(put("last"))).toEqual({ created: true });
  expect(machine.run(put("more")).error).toEqual({ kind: "limitReached", limit: table, max });
  expect(machine.do(put("last"))).toEqual({ created: false });
});

test("expired tokens stay until a new one needs their space", () => {
  const machine = machineAfter(
    principal("ann"),
    token("expired", "ann", nowMs),
    token("valid", "ann", nowMs + 1),
  );
  expect(tokensOf(machine)).toEqual(["expired", "valid"]);
  for (let i = 2; i < 10_000; i++)
    machine.tables.put("tokens", String(10_000 + i), { principal: "ann", expiresAtMs: null });
  machine.do(token("new"));
  expect(tokensOf(machine).slice(9_998)).toEqual(["new", "valid"]);
});

describe.each(names)("among a, b and c, with %s as the exception,", (one) => {
  const others = names.filter((name) => name !== one);

  test("a role that does not exist is not given to a principal", () => {
    expect(machineAfter(...others.map(role)).run(principal("ann", names)).error).toEqual({
      kind: "roleNotFound",
      role: one,
    });
  });

  test("a role that one principal has is not deleted", () => {
    const machine = machineAfter(
      ...names.map(role),
      ...names.map((name) => principal(name, name === one ? names : others)),
    );
    expect(machine.run({ kind: "roleDelete", name: one }).error).toEqual({
      kind: "roleInUse",
      role: one,
      principal: one,
    });
  });

  test("a deleted principal loses only its own token", () => {
    const machine = machineAfter(...names.flatMap((name) => [principal(name), token(name, name)]), {
      kind: "principalDelete",
      name: one,
    });
    expect(tokensOf(machine)).toEqual(others);
  });

  test.each([
    { kind: "tokenRevoke", id: one },
    { kind: "principalDelete", name: one },
    principal(one),
  ])("$kind spares the only admin with a valid token", (removal) => {
    const machine = machineAfter(
      ...names.flatMap((name) => [
        principal(name, ["admin"]),
        token(name, name, name === one ? null : nowMs),
      ]),
      principal("ann"),
      token("t"),
    );
    expect(machine.run(removal).error).toEqual({ kind: "lastAdmin" });
    machine.do(principal(one, ["admin"]));
    machine.do(principal("ann", ["admin"]));
    expect(machine.run(removal).ok).toBe(true);
  });
});
