import { Ajv2020 } from "ajv/dist/2020.js";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { compileSchema } from "../../../../src/node/schemas/validator.ts";
import { sized } from "../../../kit/size.ts";

const draft07 = "http://json-schema.org/draft-07/schema#";
const textOf = (schema: unknown) => (typeof schema === "string" ? schema : JSON.stringify(schema));
const violation = (schema: unknown, json: string) =>
  compileSchema(textOf(schema))(Buffer.from(json));

/** Each row has a schema, a JSON text that it accepts, and one that it rejects. */
function verdicts(
  rows: readonly (readonly [name: string, schema: unknown, valid: string, invalid: string])[],
) {
  test.each(rows)("%s", (_name, schema, valid, invalid) => {
    expect(violation(schema, valid)).toBeNull();
    expect(violation(schema, invalid)).not.toBeNull();
  });
}

describe("numbers are compared with every digit", () => {
  verdicts([
    ["multipleOf a fraction", '{"multipleOf":0.01}', "0.07", "0.075"],
    ["multipleOf, beyond 2^53", '{"multipleOf":3}', "90071992547409930", "90071992547409931"],
    ["multipleOf, with a huge exponent", '{"multipleOf":1024}', "1e999999999", "1e-999999999"],
    ["maximum", '{"maximum":18446744073709551615}', "18446744073709551615", "18446744073709551616"],
    ["minimum", '{"minimum":-9007199254740992}', "-9007199254740992", "-9007199254740993"],
    ["exclusiveMinimum, below the smallest double", '{"exclusiveMinimum":0}', "1e-400", "-0.0"],
    ["exclusiveMaximum, above the largest double", '{"exclusiveMaximum":1e401}', "9e400", "10e400"],
    ["integer", '{"type":"integer"}', "12345678901234567891.0", "1.00000000000000000001"],
    [
      "const",
      '{"const":{"id":[9007199254740993]}}',
      '{"id":[9.007199254740993e15]}',
      '{"id":[9007199254740992]}',
    ],
    ["uniqueItems", '{"uniqueItems":true}', "[9007199254740993,9007199254740992]", "[1.0,1]"],
    [
      "a long number is not an object",
      '{"not":{"type":"object"}}',
      "9007199254740993",
      '{"text":"1"}',
    ],
  ]);

  test("the verdicts agree with integer arithmetic", async () => {
    const units = fc.bigInt({ min: -(10n ** 22n), max: 10n ** 22n });
    const property = fc.property(
      units,
      fc.bigInt(-2n, 2n),
      fc.bigInt(1n, 40n),
      fc.nat(25),
      (limit, offset, step, scale) => {
        const value = limit + offset;
        const accepts = (keyword: string, argument: bigint) =>
          violation(`{"${keyword}":${argument}e-${scale}}`, `${value}.0e-${scale}`) === null;
        expect([
          accepts("maximum", limit),
          accepts("const", limit),
          accepts("multipleOf", step),
        ]).toEqual([offset <= 0n, offset === 0n, value % step === 0n]);
      },
    );
    await fc.assert(property, { numRuns: 150 });
  });
});

describe("references", () => {
  const list = {
    $id: "list",
    items: { $dynamicRef: "#entry" },
    $defs: { entry: { $dynamicAnchor: "entry" } },
  };
  const ports = {
    $ref: "list",
    $defs: { list, port: { $dynamicAnchor: "entry", type: "integer" } },
  };
  verdicts([
    ["to the root", { type: "array", items: { $ref: "#" } }, "[[[]]]", "[[1]]"],
    [
      "to the root by a URN",
      { $id: "urn:acme:a", type: "array", items: { $ref: "urn:acme:a" } },
      "[[]]",
      "[1]",
    ],
    ["to an anchor", { $ref: "#n", $defs: { a: { $anchor: "n", type: "null" } } }, "null", "1"],
    [
      "by an escaped pointer",
      { $ref: "#/$defs/a~1b%20c", $defs: { "a/b c": { type: "null" } } },
      "null",
      "1",
    ],
    [
      "into an annotation",
      { $ref: "#/x-types/a", "x-types": { a: { type: "null" } } },
      "null",
      "1",
    ],
    ["to a meta-schema", { $ref: draft07 }, '{"type":"null"}', '{"type":"nil"}'],
    ["to the outermost dynamic anchor", ports, "[80]", '["80"]'],
  ]);
});

describe("unevaluated properties and items", () => {
  const either = {
    anyOf: [{ properties: { a: { type: "null" } } }, { properties: { b: { type: "null" } } }],
    unevaluatedProperties: false,
  };
  const sibling = {
    allOf: [{ properties: { a: true } }, { unevaluatedProperties: false }],
    unevaluatedProperties: true,
  };
  verdicts([
    ["only alternatives that match count", either, '{"a":null,"b":null}', '{"a":null,"b":1}'],
    ["a sibling's properties do not count", sibling, "{}", '{"a":1}'],
    [
      "items that contains matches count",
      { contains: { type: "null" }, unevaluatedItems: false },
      "[null,null]",
      "[null,1]",
    ],
    [
      "an if without then counts",
      { if: { prefixItems: [{ const: 1 }] }, unevaluatedItems: false },
      "[1]",
      "[2]",
    ],
  ]);
});

describe("draft-07", () => {
  const overridden = {
    $schema: draft07,
    $ref: "#n",
    maximum: 1,
    definitions: { n: { $id: "#n", type: "number" } },
  };
  verdicts([
    [
      "tuples",
      { $schema: draft07, items: [{ type: "null" }], additionalItems: false },
      "[null]",
      "[null,1]",
    ],
    [
      "dependencies",
      { $schema: draft07, dependencies: { key: ["cert"] } },
      '{"cert":1}',
      '{"key":1}',
    ],
    ["$ref replaces its siblings, and $id declares anchors", overridden, "2", "null"],
  ]);
});

describe("schemas as people write them", () => {
  verdicts([
    [
      "annotations",
      { type: "null", "x-owner": "billing", markdownDescription: "*a*", example: 1 },
      "null",
      "1",
    ],
    [
      "names that Object.prototype has",
      { required: ["constructor", "__proto__"] },
      '{"constructor":1,"__proto__":1}',
      "{}",
    ],
    ["a pattern that is invalid in Unicode mode", { pattern: "^[\\w-.]+\\_$" }, '"a-._"', '"a b_"'],
    ["lengths in code points", { maxLength: 1 }, '"😀"', '"ab"'],
  ]);

  const tree: z.ZodType = z.lazy(() => z.object({ children: z.array(tree) }));
  const variants = [
    z.object({ kind: z.literal("a"), n: z.int() }),
    z.object({ kind: z.literal("b") }),
  ] as const;
  const fromZod = [
    ["endsWith", z.string().endsWith(".pem"), '"a.pem"', '"a.key"'],
    ["includes", z.string().includes("@"), '"a@b"', '"ab"'],
    ["lowercase", z.string().lowercase(), '"a"', '"A"'],
    ["email", z.email(), '"a@example.org"', '"a"'],
    ["url", z.url(), '"postgres://db:5432/a"', '"db"'],
    ["cidrv6", z.cidrv6(), '"2001:db8::/32"', '"::"'],
    ["ulid", z.ulid(), '"01ARZ3NDEKTSV4RRFFQ69G5FAV"', '"0"'],
    ["emoji", z.emoji(), '"😀"', '"a"'],
    ["base64url", z.base64url(), '"YQ"', '"+"'],
    ["e164", z.e164(), '"+14155550100"', '"1"'],
    ["datetime", z.iso.datetime(), '"2026-01-01T00:00:00Z"', '"2026"'],
    ["time", z.iso.time(), '"03:15"', '"25:00"'],
    ["duration", z.iso.duration(), '"PT5M"', '"5m"'],
    ["tuple", z.tuple([z.string()], z.number()), '["a",1]', '["a","b"]'],
    ["record", z.record(z.string().min(2), z.number()), '{"ab":1}', '{"a":1}'],
    ["discriminated union", z.discriminatedUnion("kind", variants), '{"kind":"b"}', '{"kind":"a"}'],
    ["recursion", tree, '{"children":[{"children":[]}]}', '{"children":[{}]}'],
    ["registered id", z.object({ a: z.int().meta({ id: "Port" }) }), '{"a":1}', '{"a":1.5}'],
  ] as const;
  for (const target of ["draft-2020-12", "draft-7"] as const)
    verdicts(
      fromZod.map(([name, type, valid, invalid]) => [
        `Zod, ${target}: ${name}`,
        z.toJSONSchema(type, { target }),
        valid,
        invalid,
      ]),
    );

  test("a violation in a union names the variant that was meant", () => {
    const schema = z.toJSONSchema(z.discriminatedUnion("kind", [variants[1], variants[0]]));
    expect(violation(schema, '{"kind":"a","n":"1"}')).toEqual({
      path: "/n",
      message: "must be integer",
    });
  });
});

test.each([
  [{ properties: { a: { maximun: 1 } } }, 'unknown keyword: "maximun"'],
  [{ minimum: "1" }, "/minimum must be number"],
  [
    { $schema: "http://json-schema.org/draft-04/schema#" },
    'unsupported $schema "http://json-schema.org/draft-04/schema#"',
  ],
  [{ items: [true] }, `If this is a draft-07 schema, set $schema to "${draft07}"`],
  [
    { $schema: draft07, unevaluatedProperties: false },
    '"unevaluatedProperties" is not part of draft-07',
  ],
  [{ $ref: "http://127.0.0.1:1/a.json" }, "names another document"],
  [{ $ref: new URL("../../../../tsconfig.json", import.meta.url).href }, "names another document"],
  [{ $ref: "#/$defs/toString", $defs: {} }, "points to nothing"],
  [{ $ref: "#/default", default: { type: 1 } }, "/type must be equal to one of the allowed values"],
  [{ $ref: "#" }, "leads back to itself"],
  [
    { $defs: { a: { $anchor: "n" }, b: { $anchor: "n", type: "null" } } },
    'two different subschemas are named "#n"',
  ],
  [{ pattern: "\\Aabc\\z" }, "Invalid regular expression"],
])("the schema %j is rejected with its cause", (schema, cause) => {
  expect(() => compileSchema(JSON.stringify(schema))).toThrow(cause);
});

describe("schemas that earlier releases stored for Ajv keep their meaning", () => {
  verdicts([
    ["nullable", { type: "string", nullable: true }, "null", "1"],
    ["formats are enforced", { format: "ipv4" }, '"10.0.0.1"', '"10.0.0"'],
    ["numeric formats", { format: "int32" }, "2147483647", "2147483648"],
    [
      "formatMinimum",
      { format: "date", formatMinimum: "2026-01-01" },
      '"2026-01-01"',
      '"2025-12-31"',
    ],
    [
      "definitions and dependencies",
      { $ref: "#/definitions/a", definitions: { a: { dependencies: { a: ["b"] } } } },
      "{}",
      '{"a":1}',
    ],
    ["$recursiveRef", { type: "array", items: { $recursiveRef: "#" } }, "[[]]", "[1]"],
    [
      "a mistake in an unused definition",
      { type: "null", $defs: { a: { tpye: 1, $ref: "gone.json" } } },
      "null",
      "1",
    ],
  ]);

  test("random schemas give Ajv's verdicts", async () => {
    const name = fc.constantFrom("a", "b", "ab");
    const count = fc.nat(3);
    const { value, schema } = fc.letrec((tie) => {
      const some = fc.array(tie("schema"), { minLength: 1, maxLength: 2 });
      const named = fc.dictionary(name, tie("schema"), { maxKeys: 2, noNullPrototype: true });
      const single = (generators: Record<string, fc.Arbitrary<unknown>>) =>
        fc.oneof(
          ...Object.entries(generators).map(([key, given]) =>
            given.map((argument) => ({ [key]: argument })),
          ),
        );
      const each = (keys: string, given: fc.Arbitrary<unknown>) =>
        Object.fromEntries(keys.split(" ").map((key) => [key, given]));
      const assertion = single({
        ...each(
          "minimum exclusiveMaximum minLength maxLength minItems maxItems minProperties maxProperties",
          count,
        ),
        type: fc.constantFrom("null", "integer", "number", "string", "array", "object"),
        const: tie("value"),
        required: fc.uniqueArray(name, { maxLength: 2 }),
        pattern: name,
        uniqueItems: fc.boolean(),
      });
      const applicator = single({
        ...each("not if then else items additionalProperties propertyNames", tie("schema")),
        ...each("anyOf oneOf allOf", some),
        ...each("properties patternProperties dependentSchemas", named),
      });
      const merged = fc
        .array(fc.oneof(assertion, applicator), { maxLength: 3 })
        .map((parts) => Object.assign({}, ...parts));
      const scalar = fc.constantFrom(null, true, 0, 1, 2.5, 3, "", "a", "ab");
      const object = fc.dictionary(name, tie("value"), { maxKeys: 3, noNullPrototype: true });
      return {
        value: fc.oneof({ maxDepth: 2 }, scalar, fc.array(tie("value"), { maxLength: 3 }), object),
        schema: fc.oneof({ maxDepth: 3 }, assertion, merged, merged),
      };
    });
    const ajv = new Ajv2020({ strict: false });
    const property = fc.property(
      schema,
      fc.array(value, { minLength: 10, maxLength: 10 }),
      (given, values) => {
        const [ours, theirs] = [compileSchema(JSON.stringify(given)), ajv.compile(given as object)];
        for (const one of values)
          expect(ours(Buffer.from(JSON.stringify(one))) === null).toBe(theirs(one));
      },
    );
    await fc.assert(property, { numRuns: sized(60, 200) });
  });
});
