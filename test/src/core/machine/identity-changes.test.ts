import { expect, test } from "vitest";
import type { Grant } from "../../../../src/core/machine/caller.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture } from "./machine-fixture.ts";

const grant = (prefix: string, ...verbs: Grant["verbs"]): Grant => ({
  kind: "config",
  verbs,
  prefix,
});
const role = (grants: readonly Grant[]) => ({ kind: "rolePut", name: "r", grants }) as const;
const principal = (...roles: string[]) => ({ kind: "principalPut", name: "p", roles }) as const;
const mismatch = (name: string, exists: boolean) => ({ kind: "identityMismatch", name, exists });
const differences = ({ tables }: MachineFixture) =>
  [...tables.range("audit", {})].map(([, { action, added, removed }]) => [action, added, removed]);

test("a role changes only if it has the expected permissions, in any order and grouping", () => {
  const machine = new MachineFixture();
  const first = [grant("a/", "read", "write"), grant("b/", "read")];
  expect(machine.run({ ...role(first), expected: [] }).error).toEqual(mismatch("r", false));
  machine.do({ ...role(first), expected: null });
  const exact = { kind: "config", verbs: ["read"], exact: "b/" } as const;
  for (const expected of [null, [], [first[0]], [first[0], exact], [...first, grant("c/", "read")]])
    expect(machine.run({ ...role([]), expected }).error).toEqual(mismatch("r", true));
  expect(machine.tables.get("roles", "r")).toEqual({ grants: first });

  const expected = [grant("b/", "read"), grant("a/", "write"), grant("a/", "read")];
  expect(machine.do({ ...role([]), expected })).toEqual({ created: false });
});

test("a stale write neither recreates a principal nor gives a token other roles", () => {
  const machine = new MachineFixture();
  const token = { kind: "tokenCreate", id: "t", principal: "p", digest: "x".repeat(43) } as const;
  const create = { ...token, expiresAtMs: null, label: null, expected: ["r"] };
  machine.do(role([]));
  machine.do({ ...principal("r"), expected: null });
  expect(machine.run({ ...principal("admin"), expected: null }).error).toEqual(mismatch("p", true));
  machine.do({ kind: "principalDelete", name: "p" });
  expect(machine.run({ ...principal("r"), expected: ["r"] }).error).toEqual(mismatch("p", false));

  machine.do(principal("admin", "r"));
  expect(machine.run(create).error).toEqual(mismatch("p", true));
  machine.do({ ...principal("r"), expected: ["r", "admin"] });
  machine.do(create);
  expect(machine.tables.get("tokens", "t")).not.toHaveProperty("expected");
});

test("from version 15, the audit log lists what a role or a principal has gained and lost", () => {
  const [machine, older] = [MachineFixture.at(15), MachineFixture.at(14)];
  for (const one of [machine, older]) {
    one.do(role([grant("a/", "read", "write")]));
    one.do(role([grant("a/", "read", "delete"), grant("", "read")]));
    one.do(principal("admin"));
    one.do(principal("r"));
    one.do({ kind: "principalDelete", name: "p" });
    one.do({ kind: "roleDelete", name: "r" });
  }
  expect(differences(machine)).toEqual([
    ["rolePut", ["read,write:config:a/*"], []],
    ["rolePut", ["read:config", "delete:config:a/*"], ["write:config:a/*"]],
    ["principalPut", ["admin"], []],
    ["principalPut", ["r"], ["admin"]],
    ["principalDeleted", [], ["r"]],
    ["roleDeleted", [], ["read:config", "read,delete:config:a/*"]],
  ]);
  expect(differences(older)).toEqual(
    differences(machine).map(([action]) => [action, undefined, undefined]),
  );
});

test("the audit record of a large role counts the permissions that it does not list", () => {
  const machine = new MachineFixture();
  machine.do(role(Array.from({ length: 64 }, (_, i) => grant(`${i}`.padEnd(480, "x"), "read"))));
  const [[, added]] = differences(machine);
  expect([added.length, added.at(-1)]).toEqual([3, "and 62 more"]);
});

test("the audit record of a large change lists the widest permissions, and counts as a page", () => {
  const machine = new MachineFixture();
  const narrow = (start: string) =>
    Array.from({ length: 60 }, (_, i) => grant(`${start}${i}`.padEnd(60, "x"), "read"));
  const change = (start: string, ...more) => machine.do(role([...narrow(start), ...more]));
  change("a");
  const before = readMeta(machine.tables).usedBytes;
  change("b");
  expect(readMeta(machine.tables).usedBytes - before).toBe(4_096);
  change("c", grant("p/", "write"), { kind: "identity", verbs: ["manage"], prefix: "" });
  const [, added] = differences(machine).at(-1);
  expect(added.slice(0, 2)).toEqual(["manage:identity", "write:config:p/*"]);
});
