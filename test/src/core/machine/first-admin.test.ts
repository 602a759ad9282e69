import { describe, expect, test } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { hadAdmin } from "../../../../src/core/machine/identity/first-admin.ts";
import { auditRecordsMax } from "../../../../src/core/machine/limits.ts";
import { membersKey } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture } from "./machine-fixture.ts";
import { NaiveIdentity } from "./naive-identity.ts";

const digest = "x".repeat(43);
const token = (id: string, principal: string, expiresAtMs: number | null = null): CommandBody => ({
  kind: "tokenCreate",
  id,
  principal,
  digest,
  expiresAtMs,
  label: id,
});
const begin = (id: string): CommandBody => ({ kind: "identityBegin", id, digest, label: id });

/**
 * Runs the commands on both, which agree, and returns the last outcome with the tokens that are
 * left.
 */
function after(commands: readonly CommandBody[]) {
  const [fixture, naive] = [new MachineFixture(), new NaiveIdentity()];
  const outcomes = commands.map((body) => {
    const outcome = fixture.run(body);
    expect(naive.change(body, fixture.entry({ kind: "clock" }).wallTimeMs)).toEqual(outcome);
    return outcome;
  });
  const left = [...fixture.tables.range("tokens", {})].map(([id]) => id);
  expect(naive.tokens.map(({ id }) => id).sort()).toEqual(left);
  return { outcome: outcomes.at(-1), left };
}

test("the tokens of a non-admin principal named admin do not become admin tokens", () => {
  const made: readonly CommandBody[] = [
    { kind: "rolePut", name: "reader", grants: [] },
    { kind: "principalPut", name: "admin", roles: ["reader"] },
    { kind: "principalPut", name: "ada", roles: ["reader"] },
  ];
  const { outcome, left } = after([
    ...made,
    token("low", "admin"),
    token("other", "ada"),
    begin("new"),
  ]);
  expect(outcome).toEqual({ ok: true, value: { id: "new", label: "new" } });
  expect(left).toEqual(["new", "other"]);
});

test("a valid admin token stays in force, and an expired one gets no successor", () => {
  const ada: CommandBody = { kind: "principalPut", name: "ada", roles: ["admin"] };
  expect(after([ada, token("valid", "ada"), begin("new")])).toEqual({
    outcome: { ok: true, value: { id: "valid", label: "valid" } },
    left: ["valid"],
  });
  const expired = [ada, token("expired", "ada", 1)];
  const outcome = { ok: true, value: { id: null, label: null } };
  expect(after([...expired, begin("new")])).toEqual({ outcome, left: ["expired"] });
  const removal = { kind: "principalDelete", name: "ada" } as const;
  expect(after([...expired, removal, begin("new")])).toEqual({ outcome, left: [] });
});

test("an administrator that never had a token does not prevent the first one", () => {
  const group: CommandBody = { kind: "principalPut", name: "group:ops", roles: ["admin"] };
  expect(after([group, begin("new")]).left).toEqual(["new"]);
});

describe("a store of cluster version 14", () => {
  const ada: CommandBody = { kind: "principalPut", name: "ada", roles: ["admin"] };
  const deleted = [ada, token("old", "ada", 1), { kind: "principalDelete", name: "ada" }];

  test("still replaces an expired token when it applies a command", () => {
    const fixture = MachineFixture.at(14);
    for (const body of [ada, token("old", "ada", 1)]) fixture.do(body);
    expect(fixture.do(begin("new")).id).toBe("new");
    expect(readMeta(fixture.tables)).not.toHaveProperty("hadAdmin");
  });

  test.each([
    ["an expired token", [ada, token("old", "ada", 1)], true],
    ["a deleted administrator", deleted, true],
    ["a demoted administrator", [ada, token("old", "ada", 1), { ...ada, roles: [] }], true],
    ["a full audit log", Array.from({ length: auditRecordsMax }, () => ada), true],
    ["no principal", [], false],
    ["a role", [{ kind: "rolePut", name: "billing", grants: [] }], false],
    ["an administrator without a token", [ada], false],
    ["only the token of a service", [{ ...ada, roles: [] }, token("t", "ada")], false],
  ])("with %s is judged the same before and after the raise", (_, bodies, had) => {
    const fixture = MachineFixture.at(14);
    const { tables } = fixture;
    const protections = ["authentication"];
    tables.put("members", membersKey, { voters: ["n1"], votersOutgoing: [], learners: [] });
    tables.put("nodes", "n1", { instanceId: "i", version: 15, stateBytesMax: 1, protections });
    for (const body of bodies) fixture.do(body);
    expect(hadAdmin(tables, readMeta(tables))).toBe(had);
    fixture.apply({ kind: "clusterVersion", version: 15 });
    expect(fixture.do(begin("new")).id).toBe(had ? null : "new");
  });
});
