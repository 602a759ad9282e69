import { expect, test } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { type Membership, toNodeId } from "../../../../src/core/raft/types.ts";
import { MachineFixture } from "./machine-fixture.ts";

const digest = "x".repeat(43);
const ids = (text: string) => text.split(" ").filter(Boolean).map(toNodeId);

/**
 * A machine whose members are these; those of the first list vote, together with those of the
 * second while that is not empty.
 */
function machine(voters: string, { outgoing = "", learners = "" } = {}): MachineFixture {
  const fixture = new MachineFixture();
  const [votersOutgoing, others] = [ids(outgoing), ids(learners)];
  const membership: Membership = {
    voters: ids(voters),
    votersOutgoing,
    learners: others,
    learnersNext: [],
    removed: [],
    addresses: Object.fromEntries(
      [...ids(voters), ...votersOutgoing, ...others].map((id) => [id, { peerUrl: id, apiUrl: id }]),
    ),
  };
  fixture.apply({ kind: "membership", membership });
  return fixture;
}

const approval = (member: string, id = "t1", principal = "ann"): CommandBody => ({
  kind: "identityRecover",
  member: toNodeId(member),
  principal,
  id,
  digest,
});

/** The member whose approval makes the token valid, if `members` approve in this order. */
function decisive(fixture: MachineFixture, members: string): string | undefined {
  return members.split(" ").find((member) => {
    const outcome = fixture.run(approval(member));
    return outcome.ok && "recovered" in outcome.value && outcome.value.recovered;
  });
}

for (const { name, fixture, members, by } of [
  {
    name: "the second of three voters",
    fixture: machine("n1 n2 n3"),
    members: "n1 n1 n3 n2",
    by: "n3",
  },
  { name: "the third of four", fixture: machine("n1 n2 n3 n4"), members: "n1 n2 n3 n4", by: "n3" },
  { name: "the only one", fixture: machine("n1"), members: "n1", by: "n1" },
  {
    name: "no learner, and nobody who is no member",
    fixture: machine("n1 n2 n3", { learners: "n4 n5" }),
    members: "n1 n4 n5 n6",
    by: undefined,
  },
  {
    name: "a majority of both lists while members change",
    fixture: machine("n1 n2 n3", { outgoing: "n3 n4 n5" }),
    members: "n1 n2 n3 n4",
    by: "n4",
  },
])
  test(`a token counts by ${name}`, () => {
    expect(decisive(fixture, members)).toBe(by);
    expect(fixture.tables.get("tokens", "t1")?.principal).toBe(
      by === undefined ? undefined : "ann",
    );
  });

test("approvals of different tokens do not add up, and the last one of a member counts", () => {
  const fixture = machine("n1 n2 n3");
  const outcomes = [
    approval("n1", "a"),
    approval("n2", "b"),
    approval("n3", "a", "ben"),
    approval("n1", "b"),
  ].map((body) => fixture.run(body));
  expect(
    outcomes.map(
      (outcome) => outcome.ok && "recovered" in outcome.value && outcome.value.recovered,
    ),
  ).toEqual([false, false, false, true]);
  expect([...fixture.tables.range("tokens", {})].map(([id]) => id)).toEqual(["b"]);
});

test("a recovery is audited once and consumes its approvals, so a later member changes nothing", () => {
  const fixture = machine("n1 n2 n3");
  for (const member of ["n1", "n2", "n3"]) fixture.run(approval(member));
  const told = [...fixture.tables.range("audit", {})].flatMap(([, { action, target, about }]) =>
    action === "identityRecovered" ? [[target, ...about]] : [],
  );
  expect(told).toEqual([["ann", "n1", "n2"]]);
  expect(readMeta(fixture.tables).recoveryApprovals).toEqual([]);
});

test("the tokens of a non-admin principal do not become admin tokens; an admin's tokens stay", () => {
  const token = (id: string, principal: string): CommandBody => ({
    kind: "tokenCreate",
    id,
    principal,
    digest,
    expiresAtMs: null,
    label: null,
  });
  for (const { roles, left } of [
    { roles: [], left: ["t1"] },
    { roles: ["admin"], left: ["old", "t1"] },
  ]) {
    const fixture = machine("n1");
    fixture.do({ kind: "principalPut", name: "ann", roles });
    fixture.do(token("old", "ann"));
    fixture.run(approval("n1"));
    expect([...fixture.tables.range("tokens", {})].map(([id]) => id)).toEqual(left);
    expect(fixture.tables.get("principals", "ann")).toEqual({ roles: ["admin"] });
  }
});
