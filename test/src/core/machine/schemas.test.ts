/**
 * Apply does not read schemas. It accepts a proposer's validation only if nothing has changed
 * since.
 */
import { beforeEach, expect, test } from "vitest";
import type { Checked, CommandBody, Outcome } from "../../../../src/core/machine/command.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

let machine: MachineFixture;
beforeEach(() => {
  machine = new MachineFixture();
});

/** Runs a body that was validated at a revision, by default the current one. */
function run(
  body: CommandBody,
  {
    finding = "kept",
    at = machine.revision,
    id = null,
  }: { finding?: Checked["finding"]; at?: number; id?: string | null } = {},
): Outcome | undefined {
  const request = id === null ? null : { id, fingerprint: body.kind, since: null };
  const checked = { revision: toRevision(at), finding };
  return machine.apply({ kind: "command", command: { request, caller: null, checked, body } })
    .outcome;
}

const outdated = { ok: false, error: { kind: "checkOutdated" } };
const violation = { ok: false, error: { kind: "schemaViolation", violations: [] } };

test("an unvalidated put succeeds only while there has never been a schema", () => {
  expect(machine.run(make.put("a/1", "x")).ok).toBe(true);
  run(make.put("_schemas/a/", "{}"));
  expect(machine.run(make.put("b", "x"))).toEqual(outdated);
  expect(machine.run(make.remove("a/1")).ok).toBe(true);
});

test("a validation holds until a schema is changed or deleted", () => {
  run(make.put("_schemas/a/", "{}"));
  const at = machine.revision;
  expect(run(make.put("a/1", "x"), { at })?.ok).toBe(true);
  expect(run(make.put("a/1", "y"), { at })?.ok).toBe(true);
  run(make.remove("_schemas/a/"));
  expect(run(make.put("a/1", "z"), { at })).toEqual(outdated);
});

test("a value that violates a schema is rejected, and so is its retry, whatever the schema is by then", () => {
  run(make.put("_schemas/a/", "{}"));
  const put = make.put("a/1", "x");
  expect(run(put, { finding: "broken", id: "r-1" })).toEqual(violation);
  run(make.remove("_schemas/a/"));
  expect(run(put, { id: "r-1" })).toEqual(violation);
});

test("a successful request returns the same result after a schema was added that its value violates", () => {
  const written = run(make.put("a/1", "x"), { id: "r-1" });
  run(make.put("_schemas/a/", "{}"), { finding: "forced" });
  expect(run(make.put("a/1", "x"), { finding: "broken", id: "r-1" })).toEqual(written);
});

test("an outdated validation is not remembered: the same request succeeds once it is validated again", () => {
  run(make.put("_schemas/a/", "{}"));
  expect(run(make.put("a/1", "x"), { at: 0, id: "r-1" })).toEqual(outdated);
  expect(run(make.put("a/1", "x"), { id: "r-1" })?.ok).toBe(true);
});

test("a schema is set only if no value under it has changed since they were checked, unless that does not matter", () => {
  const at = machine.revision;
  machine.do(make.put("b/1", "x"));
  expect(run(make.put("_schemas/b/", "{}"), { at })).toEqual(outdated);
  expect(run(make.put("_schemas/b/", "{}"), { at, finding: "broken" })).toEqual(outdated);
  expect(run(make.put("_schemas/a/", "{}"), { at })?.ok).toBe(true);
  const since = machine.revision;
  expect(run(make.put("_schemas/b/", "{}"), { at: since, finding: "forced" })?.ok).toBe(true);
});

test("a transaction is rejected for an invalid value in either branch", () => {
  run(make.put("_schemas/a/", "{}"));
  expect(run(make.transaction([], { "a/1": "x" }), { finding: "broken" })).toEqual(violation);
  expect(run(make.transaction([], { "a/1": null }), { at: 0 })?.ok).toBe(true);
  expect(run(make.transaction([], { "a/1": "x" }), { at: 0 })).toEqual(outdated);
});

test("before the cluster version that brought schemas their keys are like others", () => {
  machine = MachineFixture.at(1);
  machine.do(make.put("_schemas/a/", "{}"));
  expect(readMeta(machine.tables).schemasRevision).toBeUndefined();
  expect(machine.run(make.put("a/1", "x")).ok).toBe(true);
});

test("a schema is not set if the changes since its check have been compacted", () => {
  const at = machine.revision;
  machine.do(make.put("b/1", "x"));
  for (let i = 0; i < 40; i++) machine.do(make.put("other", "x"));
  machine.do({ kind: "historyCompact", revision: machine.revision });
  expect(run(make.put("_schemas/b/", "{}"), { at })).toEqual(outdated);
});
