import { expect, test } from "vitest";
import type { CommandBody } from "../../../src/machine/command.ts";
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

test("a valid admin token stays in force; an expired one does not", () => {
  const ada: CommandBody = { kind: "principalPut", name: "ada", roles: ["admin"] };
  expect(after([ada, token("valid", "ada"), begin("new")])).toEqual({
    outcome: { ok: true, value: { id: "valid", label: "valid" } },
    left: ["valid"],
  });
  expect(after([ada, token("expired", "ada", 1), begin("new")]).outcome).toEqual({
    ok: true,
    value: { id: "new", label: "new" },
  });
});
