import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  DeepJson,
  ExactNumber,
  exactJson,
  jsonAsWritten,
  spelledValues,
} from "../../../../src/core/base/exact-json.ts";
import { sized } from "../../../kit/size.ts";

const inexact = [
  "12345678901234567890",
  "9007199254740993",
  "1e400",
  "-1e400",
  "0.12345678901234567890",
  "1e-400",
  "1.5e+999",
];

test("values without inexact numbers parse and serialize as with JSON", async () => {
  const isSame = (value: unknown) => {
    const text = JSON.stringify(value);
    expect(exactJson.parse(text)).toEqual(JSON.parse(text));
    expect(exactJson.stringify(value)).toBe(text);
    expect(exactJson.stringify(value, (_, same) => same, 2)).toBe(JSON.stringify(value, null, 2));
  };
  await fc.assert(fc.property(fc.jsonValue(), isSame));
  await fc.assert(fc.property(fc.double({ noDefaultInfinity: true, noNaN: true }), isSame));
  for (const text of [
    "1.50",
    "-0.25e2",
    "1E+300",
    "0.0000000000000000",
    "1000000000000000000000",
    "100.00000000000000000",
  ])
    expect(exactJson.parse(`[${text}]`), text).toEqual([Number(text)]);
});

test("an inexact number survives a round trip in any surrounding JSON", async () => {
  for (const text of inexact) expect(exactJson.parse(text), text).toEqual(new ExactNumber(text));
  const name = fc.constantFrom(
    "a",
    "__proto__",
    "1",
    "\u0001",
    "exact number",
    '"exact number',
    '\\"exact number"',
    "\u00011",
    '"1e400"',
  );
  const number = fc.constantFrom(...inexact).map((text) => new ExactNumber(text));
  const { json } = fc.letrec((tie) => ({
    json: fc.oneof(
      { maxDepth: 3 },
      number,
      name,
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      tie("list"),
      tie("object"),
    ),
    list: fc.array(tie("json"), { maxLength: 4 }),
    object: fc
      .array(fc.tuple(name, tie("json")), { maxLength: 4 })
      .map((fields) => Object.fromEntries(fields)),
  }));
  await fc.assert(
    fc.property(json, (value) => {
      const text = exactJson.stringify(value);
      expect(exactJson.stringify(exactJson.parse(text))).toBe(text);
      expect(exactJson.parse(exactJson.stringify(value, undefined, 1))).toEqual(
        exactJson.parse(text),
      );
    }),
  );
});

test.each([
  ["zeros within a number", `1.${"0".repeat(1e6)}1`],
  ["a long power", `1e${"9".repeat(1e6)}`],
  ["many such numbers", `[${Array(170_000).fill("1e999")}]`],
  ["many escapes", `["${'\\"'.repeat(500_000)}",1e999]`],
  ["a string that ends as the place of a number does", '["\\"exact number",1e999]'],
])("%s survives a round trip", (_, text) => {
  expect(exactJson.stringify(exactJson.parse(text)) === text).toBe(true);
});

test("invalid JSON is rejected as by JSON.parse", () => {
  for (const text of [
    "",
    "1.2.3456789012345678",
    "{1234567890123456789:1}",
    "[12345678901234567890",
    '"\u0001"',
    "01234567890123456789",
  ])
    expect(() => exactJson.parse(text), text).toThrow(SyntaxError);
  expect(exactJson.stringify(undefined)).toBeUndefined();
  expect(() => exactJson.stringify(1n)).toThrow(TypeError);
});

test("a value is found exactly if JavaScript would respell its number", async () => {
  const number = fc.stringMatching(
    /^-?(0|[19][015]{0,23})(\.0{0,8}[015]{1,8})?([eE][+-]?[0-9]{1,2})?$/,
  );
  const isFound = (text: string) => {
    const body = `{"value":${text}}`;
    const stored = spelledValues(body, 1, 1)[0]?.text ?? exactJson.stringify(exactJson.parse(text));
    expect([stored, jsonAsWritten.stringify(jsonAsWritten.parse(text))]).toEqual([text, text]);
  };
  await fc.assert(fc.property(number, isFound), { numRuns: sized(500, 2_000) });
});

test("spelled values are found by their path, and the last of two members with one name wins", () => {
  const items = [
    '{"value":"1.0 ","n":1.0}',
    '{"a":[{"value":1.0}], "v\\u0061lue" : { "a b,}": [ 1.10 ] } }',
    '{"value":1.0,"value":2}',
    '{"value":2,"value":-0}',
  ];
  const body = `{"list":[${items}]}`;
  expect(spelledValues(body, 3, 6)).toEqual([
    { path: ["list", 1], text: '{"a b,}":[1.10]}' },
    { path: ["list", 3], text: "-0" },
  ]);
  expect(spelledValues(body, 3, 5)).toEqual([]);
});

test.each([
  ['{ "a ]\\"" :\n[1.10, {}] }', '{"a ]\\"":[1.10,{}]}'],
  ['[ "\\u0001", [] ]', '["\\u0001",[]]'],
])("%j stays text only if it lies inside 128 arrays and objects", (inner, compact) => {
  const within = (text: string) => `[{},[],${"[".repeat(127)}${text}${"]".repeat(127)},2]`;
  const parsed = jsonAsWritten.parse(within(inner)) as unknown[];
  expect(parsed.flat(200)).toStrictEqual([{}, new DeepJson(compact), 2]);
  expect(jsonAsWritten.stringify(parsed)).toBe(within(compact));
  expect(jsonAsWritten.parse("1.10")).not.toBeInstanceOf(DeepJson);
});
