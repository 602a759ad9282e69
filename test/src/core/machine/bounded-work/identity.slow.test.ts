import { expect, test } from "vitest";
import { identityCommands } from "../../../../../src/core/machine/commands/identity-commands.ts";
import { principalsMax, rolesMax, tokensMax } from "../../../../../src/core/machine/limits.ts";
import { membersKey } from "../../../../../src/core/machine/state/keys.ts";
import { measuredMachine } from "./measured-machine.ts";

const digest = "d".repeat(43);
const timeout = 120_000;
const token = (id: string, principal = "p1", expiresAtMs: number | null = null) =>
  ({ kind: "tokenCreate", id, principal, digest, expiresAtMs, label: null }) as const;
const recover = (principal: string) =>
  ({ kind: "identityRecover", member: "n1", principal, id: "recovered", digest }) as const;

/** All three tables are full. `admin` has every token but that of `root`, which sorts last. */
async function fullTables(expiresAtMs: number | null) {
  const { machine, measure, checkpoint } = await measuredMachine();
  const { tables } = machine;
  tables.put("members", membersKey, { voters: ["n1"], votersOutgoing: [], learners: [] });
  for (let i = 0; i < rolesMax; i++) tables.put("roles", `r${i}`, { grants: [] });
  for (let i = 2; i < principalsMax; i++) tables.put("principals", `p${i - 1}`, { roles: ["r0"] });
  tables.put("principals", "admin", { roles: [] });
  tables.put("principals", "root", { roles: ["admin", "r1"] });
  const record = { principal: "admin", digest, expiresAtMs, label: null, createdAtMs: 0 };
  for (let i = 1; i < tokensMax; i++) tables.put("tokens", `t${i}`, record);
  tables.put("tokens", "z", { ...record, principal: "root", expiresAtMs: 1_700_000_001_000 });
  await checkpoint();
  const run = (body): { result: string; rows: number } => {
    let result = "";
    const { rows } = measure(() => {
      const outcome = machine.run(body);
      result = outcome.ok ? "ok" : outcome.error.kind;
    });
    return { result, rows };
  };

  // The first use of each table builds its index.
  expect(run({ kind: "tokenRevoke", id: "z" }).rows).toBeLessThan(21_000);
  expect(run({ kind: "rolePut", name: "new", grants: [] }).rows).toBeLessThan(3_000);
  return { machine, run };
}

test.each([
  ["valid", null],
  ["expired", 1],
])(
  "with full tables and %s tokens, every identity command touches few rows",
  { timeout },
  async (_, expiresAtMs) => {
    const { run } = await fullTables(expiresAtMs);
    const script = [
      [{ kind: "rolePut", name: "new", grants: [] }, "limitReached"],
      [{ kind: "roleDelete", name: "r1" }, "roleInUse"],
      [{ kind: "roleDelete", name: "r2" }, "ok"],
      [{ kind: "rolePut", name: "new", grants: [] }, "ok"],
      [{ kind: "rolePut", name: "newer", grants: [] }, "limitReached"],
      [{ kind: "principalPut", name: "new", roles: [] }, "limitReached"],
      [{ kind: "principalPut", name: "root", roles: [] }, "lastAdmin"],
      [{ kind: "principalDelete", name: "root" }, "lastAdmin"],
      [{ kind: "principalDelete", name: "p2" }, "ok"],
      [{ kind: "principalPut", name: "new", roles: [] }, "ok"],
      [{ kind: "principalLimit", name: "new", leasesMax: 1 }, "ok"],
      [{ kind: "tokenRevoke", id: "z" }, "lastAdmin"],
      [{ kind: "tokenRevoke", id: "t1" }, "ok"],
      [token("new"), "ok"],
      ...(expiresAtMs === null ? [[token("newer"), "limitReached"]] : []),
      [{ kind: "identityBegin", id: "first", digest, label: "" }, "ok"],
      [recover("p1"), "ok"],
    ];
    for (const [body, expected] of script) {
      const { result, rows } = run(body);
      expect(result, body.kind).toBe(expected);
      expect(rows, body.kind).toBeLessThan(100);
    }
    expect(script.map(([{ kind }]) => kind)).toEqual(
      expect.arrayContaining(Object.keys(identityCommands)),
    );
  },
);

test.each([
  token("new"),
  { kind: "principalDelete", name: "admin" },
  { kind: "identityBegin", id: "first", digest, label: "" },
  recover("admin"),
])(
  "$kind stays within the limit of an entry when it deletes all tokens",
  { timeout },
  async (body) => {
    const { machine, run } = await fullTables(1);
    machine.advance(1_000);
    expect(run(body).rows).toBeLessThan(40_000);
    expect([...machine.tables.range("tokens", {})].length).toBeLessThan(3);
    expect(run(token("next")).rows).toBeLessThan(100);
  },
);
