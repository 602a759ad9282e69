/**
 * This file holds both ways to check values to the same answers: the checker of a node, and what tests have in its place.
 */
import { afterAll, describe, expect, test } from "vitest";
import { SchemaProcess } from "../../src/schemas/schema-process.ts";
import { memorySchemaChecks } from "./memory-schema-checks.ts";

const checker = new SchemaProcess();
afterAll(() => checker.close());

const bytes = (text: string) => new TextEncoder().encode(text);
const pool = {
  type: "object",
  required: ["size"],
  additionalProperties: false,
  properties: { size: { type: "integer", minimum: 1 }, mode: { enum: ["fast", "safe"] } },
};

describe.each([
  ["the checker", checker],
  ["the checks of tests", memorySchemaChecks()],
])("%s", (_, checks) => {
  const cases = [
    ["a value that keeps it", '{"size":20}', null],
    ["another type", '{"size":"many"}', { path: "/size", message: "must be integer" }],
    ["a bound", '{"size":0}', { path: "/size", message: "must be >= 1" }],
    ["a missing property", "{}", { path: "", message: "must have required property 'size'" }],
  ] as const;
  test.each(cases)("finds %s", async (_name, value, fault) => {
    expect(await checks.check(JSON.stringify(pool), [bytes(value)])).toEqual({ ok: true, value: [fault] });
  });

  test("answers for each value in its place", async () => {
    const answer = await checks.check(JSON.stringify({ type: "number" }), ["1", "{", "2", '"a"'].map(bytes));
    expect(answer.ok && answer.value.map((fault) => fault === null)).toEqual([true, false, true, false]);
  });

  test.each([
    ["no JSON", "{"],
    ["a keyword that there is not", '{"tpye":"object"}'],
    ["a reference that leads out", '{"$ref":"http://127.0.0.1/x.json"}'],
    ["another kind of value", "[]"],
  ])("refuses as a schema: %s", async (_name, schema) => {
    expect((await checks.check(schema, [])).ok).toBe(false);
  });

  test("takes a schema that names a property only as required, and lists without an end", async () => {
    const schema = { required: ["size"], properties: { list: { prefixItems: [{ type: "string" }] } } };
    const answer = await checks.check(JSON.stringify(schema), ['{"size":1,"list":["a",1]}', "{}"].map(bytes));
    expect(answer.ok && answer.value.map((fault) => fault === null)).toEqual([true, false]);
  });

  test("makes no check that nobody waits for any more", async () => {
    const putOff = { ok: false, error: { kind: "putOff", retryMs: 0 } };
    expect(await checks.check('{"type":"number"}', [bytes("1")], () => false)).toEqual(putOff);
  });

  test("takes schemas with the same $id for different ones", async () => {
    for (const type of ["string", "number", "string"]) {
      const answer = await checks.check(JSON.stringify({ $id: "same", type }), [bytes("1")]);
      expect(answer.ok && answer.value[0] === null).toBe(type === "number");
    }
  });
});

test("the checker says which property nobody knows, and which values are allowed", async () => {
  const answer = await checker.check(JSON.stringify(pool), ['{"size":1,"siez":2}', '{"size":1,"mode":"slow"}', "{"].map(bytes));
  expect(answer).toEqual({
    ok: true,
    value: [
      { path: "/siez", message: "is not a known property" },
      { path: "/mode", message: 'must be equal to one of the allowed values: "fast","safe"' },
      { path: "", message: "is no JSON" },
    ],
  });
});

test("a schema cannot ask for a check that answers later", async () => {
  const later = { $async: true, type: "object" };
  for (const schema of [later, { $defs: { later }, $ref: "#/$defs/later" }])
    expect(await checker.check(JSON.stringify(schema), [bytes("1")])).toMatchObject({ ok: false, error: { kind: "unusable" } });
});

test("a schema that refers to itself refuses what is written, and ends nothing", async () => {
  const endless = { $defs: { a: { $ref: "#/$defs/b" }, b: { $ref: "#/$defs/a" } }, $ref: "#/$defs/a" };
  expect((await checker.check(JSON.stringify(endless), [bytes("1")])).ok).toBe(false);
  expect(await checker.check('{"type":"number"}', [bytes("1")])).toEqual({ ok: true, value: [null] });
});

test("a closed checker ends the check under way, begins no other, and says nothing against their values", async () => {
  const closed = new SchemaProcess();
  const [schema, values] = ['{"type":"number"}', [bytes("1")]];
  expect((await closed.check(schema, values)).ok).toBe(true);
  const underWay = closed.check('{"pattern":"^(a+)+$"}', [bytes(`"${"a".repeat(60)}!"`)]);
  const waiting = closed.check(schema, values);
  // By then it is sent.
  await new Promise(setImmediate);
  await closed.close();
  for (const answer of [underWay, waiting]) expect(await answer).toMatchObject({ ok: false, error: { kind: "putOff" } });
});
