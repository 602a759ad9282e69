import { beforeEach, describe, expect, test, vi } from "vitest";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { definitionOf } from "../../../../src/core/machine/commands/table.ts";
import { checkSchemas } from "../../../../src/core/machine/config/schema-check.ts";
import { newDraft } from "../../../../src/core/machine/state/draft.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { SchemaValidator } from "../../../../src/core/service/writes/schema-validator.ts";
import { memorySchemaChecks } from "../../../contracts/memory-schema-checks.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

const checks = memorySchemaChecks();
const numbers = '{"type":"number"}';
let machine: MachineFixture;
beforeEach(() => {
  machine = new MachineFixture();
});

test("each branch of a transaction checks existing values against its own schema", async () => {
  machine.do(make.put("p/a", '"text"'));
  const { writes: otherwise } = make.transaction([], { "_schemas/p/": numbers });
  const body = { ...make.transaction([], { "_schemas/p/": '{"type":"string"}' }), otherwise };
  const examination = new SchemaValidator(machine.tables, checks);
  const examined = await examination.validate(body, { force: false, isWanted: () => true });
  expect(examined).toMatchObject({ violations: [{ key: "p/a", message: "must be number" }] });
});

describe.each(["p/a", "p/b", "p/c"])("among three values, a violation in %s", (key) => {
  const writes = make.transaction([], { "p/a": "1", "p/b": "1", "p/c": "1", [key]: '"text"' });
  const schema = make.put("_schemas/p/", numbers);

  test.each([
    ["the values", schema, writes],
    ["the schema", writes, schema],
  ])("is found by the write of %s", async (_, earlier, body) => {
    machine.do(earlier);
    const validator = new SchemaValidator(machine.tables, checks);
    expect(await validator.validate(body, { force: false, isWanted: () => true })).toMatchObject({
      violations: [{ key, message: "must be number" }],
    });
  });
});

test("unchecked values are not violations, and a value that times out is rejected with those after it", async () => {
  machine.do(make.put("_schemas/p/", numbers));
  const slow = '"slow"';
  let isResting = false;
  const resting: typeof checks = {
    async check(_, [value]) {
      if (isResting) return { ok: false, error: { kind: "putOff", retryMs: 9_000.5 } };
      isResting = Buffer.from(value ?? []).toString() === slow;
      return isResting
        ? { ok: false, error: { kind: "unusable", why: "too slow" } }
        : { ok: true, value: [null] };
    },
  };
  const examination = new SchemaValidator(machine.tables, resting);
  const examine = (writes: Record<string, string>) =>
    examination.validate(make.transaction([], writes), { force: false, isWanted: () => true });
  expect(await examine({ "p/a": "1", "p/b": slow, "p/c": "1" })).toMatchObject({
    checked: { finding: "broken" },
    violations: [{ key: "p/b", message: "cannot be validated: too slow" }],
  });
  expect(await examine({ "p/a": "1" })).toEqual({
    kind: "overloaded",
    limit: "schemaRestMs",
    max: 9_001,
    retryMs: 9_001,
  });
});

test("the scan of changing values stops once its client has gone", async () => {
  machine.do(make.put("p/a", "1"));
  let begun = 0;
  const busy: typeof checks = {
    check: (...asked) => {
      begun += 1;
      // Other clients write as fast as the values are checked.
      if (begun < 100) machine.do(make.put("p/a", "1"));
      return checks.check(...asked);
    },
  };
  const examination = new SchemaValidator(machine.tables, busy);
  await examination.validate(make.put("_schemas/p/", numbers), {
    force: false,
    isWanted: () => begun < 5,
  });
  expect(begun).toBe(5);
});

describe("a value that a definition computes from another key", () => {
  const body = { kind: "configAdd" };
  const put = (key: string, value: string) => {
    const checked = { revision: readMeta(machine.tables).revision, finding: "kept" };
    const command = { request: null, caller: null, checked, body: make.put(key, value) };
    applyEntries(machine.tables, [machine.entry({ kind: "command", command })]);
  };
  const validate = () =>
    new SchemaValidator(machine.tables, checks).validate(body, {
      force: false,
      isWanted: () => true,
    });
  beforeEach(() => {
    machine.do(make.put("_schemas/p/", numbers));
    const copy = { key: "p/a", from: "source", value: (current) => current };
    const spy = vi.spyOn(definitionOf(body), "computed").mockReturnValue(copy);
    return () => spy.mockRestore();
  });

  test("must match the schema of the key that gets it", async () => {
    put("source", '"text"');
    expect(await validate()).toMatchObject({
      violations: [{ key: "p/a", message: "must be number" }],
    });
  });

  test.each(["created", "changed"])(
    "is validated again if its source is %s meanwhile",
    async (how) => {
      if (how === "changed") put("source", "1");
      const { checked } = await validate();
      const rejection = () => checkSchemas(newDraft(machine.tables), { body, checked });
      put("other", "1");
      expect(rejection()).toBeUndefined();
      put("source", '"text"');
      expect(rejection()).toEqual({ kind: "checkOutdated" });
    },
  );
});
