import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hasLoneSurrogate } from "../../../api/contract/contract.ts";
import { checkJsonSyntax } from "../../../api/contract/json-syntax.ts";
import { checkParsable, jsonDepthMax, parseJson } from "../../../api/contract/json-text.ts";
import { sized } from "../../kit/size.ts";

/** Also checks that `checkParsable` agrees. */
function parse(text: string) {
  const parsed = parseJson(Buffer.from(text));
  expect(checkParsable(Buffer.from(text)) === null).toBe(parsed.ok);
  return parsed;
}

const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);

test("an unpaired surrogate is rejected in any string, even a shadowed one", () => {
  for (const text of [
    '"\\ud800"',
    '"\\udc00"',
    '"\\ud800\\ud800"',
    '"\\udc00\\ud800"',
    '"\\ud83da\\udd11"',
    '"\\ud83d\\n\\udd11"',
    '["\\uD83D","\\uDD11"]',
    '{"\\ud800":1}',
    '{"a":"\\ud800","a":"b"}',
    '"\\\\\\ud800"',
  ]) {
    expect(parse(text).error?.detail, text).toContain("unpaired surrogate");
  }
  for (const text of [
    '"\\ud83d\\udd11"',
    '"\\\\ud800"',
    '"\\\\\\ud83d\\udd11"',
    '"\\uD83D\\uDD11\\u0000"',
    '"🔑"',
  ]) {
    expect(parse(text).ok, text).toBe(true);
  }
});

test("a body is accepted exactly when it has no unpaired surrogate", async () => {
  await fc.assert(
    fc.property(
      fc.json({
        stringUnit: fc.oneof(
          fc.constantFrom("\ud800", "\udc00", "\\", '"', "u"),
          fc.string({ maxLength: 1 }),
        ),
      }),
      (text) => {
        // JSON.stringify escapes unpaired surrogates, so every value can be encoded as UTF-8.
        const value: unknown = JSON.parse(text);
        expect(parse(text).ok).toBe(!hasLoneSurrogate(value));
      },
    ),
    { numRuns: sized(500, 2_000) },
  );
});

test("nesting is limited, and brackets in strings do not count", () => {
  expect(parse(nested(jsonDepthMax)).ok).toBe(true);
  expect(parse(nested(jsonDepthMax + 1)).error?.detail).toContain("levels deep");
  expect(parse(JSON.stringify("[".repeat(1_000))).ok).toBe(true);
  expect(parse(JSON.stringify({ '\\"[': '"'.repeat(200), b: "[{\\".repeat(200) })).ok).toBe(true);
  expect(parse(`[${nested(2)},${nested(2)}${`,${nested(2)}`.repeat(500)}]`).ok).toBe(true);
});

test("half a million brackets are rejected", () => {
  for (const text of [
    nested(500_000),
    "[".repeat(1_000_000),
    '{"a":'.repeat(200_000),
    `"${"\\".repeat(1_000_000)}`,
  ]) {
    expect(parse(text).error?.detail).toMatch(
      text.startsWith('"') ? "not valid JSON" : "levels deep",
    );
  }
});

test("only a body with a number beyond double precision is limited to 50,000 items", () => {
  const list = (length: number, item: string) => Array(length).fill(item).join();
  expect(parse(`[${list(50_000, "12345678901234567890")}]`).ok).toBe(true);
  expect(parse(`[1e400,"${",".repeat(60_000)}"]`).ok).toBe(true);
  expect(parse(`[${list(60_000, "0.1234567890123456")}]`).ok).toBe(true);
  for (const text of [
    `[${list(50_001, "1e400")}]`,
    `[1e400,${list(25_000, "{}")}]`,
    `[${list(50_000, "0")},1e400]`,
  ])
    expect(parse(text)).toMatchObject({
      ok: false,
      error: { detail: expect.stringContaining("50000 items") },
    });
});

test("the syntax check accepts exactly what JSON.parse accepts", async () => {
  const pieces = [
    ...'[]{}",:\\/ubfnrtaAFgG019-+.eE \t\n\r\0\x1f\x7f\v\u00a0\ufeffé',
    "true",
    "false",
    "null",
    '"a"',
    '"a":',
    "\\u00e9",
  ];
  const piece = fc.constantFrom(...pieces);
  const edited = fc
    .tuple(fc.json({ maxDepth: 3 }), fc.nat(), fc.nat(2), fc.option(piece, { nil: "" }))
    .map(([json, at, removed, added]) => {
      const from = at % (json.length + 1);
      return json.slice(0, from) + added + json.slice(from + removed);
    });
  const check = (text: string): void => {
    const bytes = Buffer.from(text);
    let isJson = true;
    try {
      JSON.parse(bytes.toString());
    } catch {
      isJson = false;
    }
    if ((checkJsonSyntax(bytes) === null) !== isJson)
      expect.fail(`${JSON.stringify(text)} is ${isJson ? "rejected" : "accepted"}`);
  };
  await fc.assert(fc.property(edited, check), { numRuns: sized(500, 2_000) });
  for (const last of ["}]", "]}"]) check(`${'[{"a":'.repeat(100)}1${"}]".repeat(99)}${last}`);
  for (const frame of ["$", "1$", "-0.5e$", '"$"', '"\\u00$"', "[1$]", '{"a":1$}', '{"a"$}'])
    for (const first of ["", ...pieces])
      for (const second of pieces) check(frame.replace("$", first + second));
});

test("a syntax error names its place", () => {
  const details = ['{"é": 1,}', '[1, "a', "[é]"].map(
    (text) => checkJsonSyntax(Buffer.from(text))?.detail,
  );
  expect(details).toEqual([
    'The body is not valid JSON: unexpected "}" at byte offset 9.',
    "The body is not valid JSON: unexpected end at byte offset 6.",
    'The body is not valid JSON: unexpected "é" at byte offset 1.',
  ]);
});
