/** The real schema checker and its in-memory substitute must return the same results. */
import { afterAll, describe, expect, test } from "vitest";
import { SchemaProcess } from "../../src/node/schemas/schema-process.ts";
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
  ["the in-memory checker", memorySchemaChecks()],
])("%s", (_, checks) => {
  const cases = [
    ["a valid value", '{"size":20}', null],
    ["another type", '{"size":"many"}', { path: "/size", message: "must be integer" }],
    ["a bound", '{"size":0}', { path: "/size", message: "must be >= 1" }],
    ["a missing property", "{}", { path: "", message: "must have required property 'size'" }],
  ] as const;
  test.each(cases)("finds %s", async (_name, value, fault) => {
    expect(await checks.check(JSON.stringify(pool), [bytes(value)])).toEqual({
      ok: true,
      value: [fault],
    });
  });

  test("returns one result per value, in order", async () => {
    const result = await checks.check(
      JSON.stringify({ type: "number" }),
      ["1", "{", "2", '"a"'].map(bytes),
    );
    expect(result.ok && result.value.map((fault) => fault === null)).toEqual([
      true,
      false,
      true,
      false,
    ]);
  });

  test.each([
    ["no JSON", "{"],
    ["an unknown keyword", '{"tpye":"object"}'],
    ["an external reference", '{"$ref":"http://127.0.0.1/x.json"}'],
    ["another kind of value", "[]"],
  ])("rejects as a schema: %s", async (_name, schema) => {
    expect((await checks.check(schema, [])).error?.kind).toBe("unusable");
  });

  const draft07 = "http://json-schema.org/draft-07/schema#";
  const count = { $ref: "#/definitions/n", definitions: { n: { type: "integer" } } };

  test.each([
    ['"emial" is unknown', { type: "integer", items: { format: "emial" } }],
    ['ignores "maximum"', { $schema: draft07, ...count, maximum: 5 }],
  ])("rejects a new schema in which %s, and still applies a stored one", async (why, schema) => {
    const text = JSON.stringify(schema);
    const values = [bytes("7"), bytes('"7"')];
    expect((await checks.check(text, values)).value).toMatchObject([null, { path: "" }]);
    expect((await checks.check(text, [])).error?.why).toContain(why);
  });

  test.each([
    { format: "cuid", pattern: "^c" },
    { format: "email" },
    { format: "int64" },
    { ...count, maximum: 5 },
    { $schema: draft07, ...count, description: "a count", default: 1 },
  ])("accepts the new schema %j", async (schema) => {
    expect(await checks.check(JSON.stringify(schema), [])).toEqual({ ok: true, value: [] });
  });

  test("accepts a schema with a property that is only required, and open-ended arrays", async () => {
    const schema = {
      required: ["size"],
      properties: { list: { prefixItems: [{ type: "string" }] } },
    };
    const result = await checks.check(
      JSON.stringify(schema),
      ['{"size":1,"list":["a",1]}', "{}"].map(bytes),
    );
    expect(result.ok && result.value.map((fault) => fault === null)).toEqual([true, false]);
  });

  test("skips a check that its caller has abandoned", async () => {
    const putOff = { ok: false, error: { kind: "putOff", retryMs: 0 } };
    expect(await checks.check('{"type":"number"}', [bytes("1")], () => false)).toEqual(putOff);
  });

  test("keeps schemas with the same $id separate", async () => {
    for (const type of ["string", "number", "string"]) {
      const result = await checks.check(JSON.stringify({ $id: "same", type }), [bytes("1")]);
      expect(result.ok && result.value[0] === null).toBe(type === "number");
    }
  });
});

test("the checker names an unknown property, and lists the allowed values", async () => {
  const result = await checker.check(
    JSON.stringify(pool),
    ['{"size":1,"siez":2}', '{"size":1,"mode":"slow"}', "{"].map(bytes),
  );
  expect(result).toEqual({
    ok: true,
    value: [
      { path: "/siez", message: "is not a known property" },
      { path: "/mode", message: 'must be equal to one of the allowed values: "fast","safe"' },
      { path: "", message: "is not valid JSON" },
    ],
  });
});

test("a schema cannot request asynchronous validation", async () => {
  const later = { $async: true, type: "object" };
  for (const schema of [later, { $defs: { later }, $ref: "#/$defs/later" }])
    expect(await checker.check(JSON.stringify(schema), [bytes("1")])).toMatchObject({
      ok: false,
      error: { kind: "unusable" },
    });
});

test("a self-referencing schema rejects the write and crashes nothing", async () => {
  const endless = {
    $defs: { a: { $ref: "#/$defs/b" }, b: { $ref: "#/$defs/a" } },
    $ref: "#/$defs/a",
  };
  expect((await checker.check(JSON.stringify(endless), [bytes("1")])).error?.why).toContain(
    "leads back to itself",
  );
  expect(await checker.check('{"type":"number"}', [bytes("1")])).toEqual({
    ok: true,
    value: [null],
  });
});

test("a closed checker aborts the check in flight, starts no other, and does not blame their values", async () => {
  const closed = new SchemaProcess();
  const [schema, values] = ['{"type":"number"}', [bytes("1")]];
  expect((await closed.check(schema, values)).ok).toBe(true);
  const inFlight = closed.check('{"pattern":"^(a+)+$"}', [bytes(`"${"a".repeat(60)}!"`)]);
  const waiting = closed.check(schema, values);
  // After this, the check has been sent.
  await new Promise(setImmediate);
  await closed.close();
  for (const result of [inFlight, waiting])
    expect(await result).toMatchObject({ ok: false, error: { kind: "putOff" } });
});
