// The schema checker's limits on CPU time and memory.
import { afterAll, expect, onTestFinished, test } from "vitest";
import { SchemaProcess } from "../../src/node/schemas/schema-process.ts";

const checker = new SchemaProcess();
afterAll(() => checker.close());

const bytes = (text: string) => new TextEncoder().encode(text);

const doubling = Object.fromEntries(
  Array.from({ length: 60 }, (_, i) => [
    `s${i}`,
    i === 0
      ? { type: "string" }
      : { anyOf: [{ $ref: `#/$defs/s${i - 1}` }, { $ref: `#/$defs/s${i - 1}` }] },
  ]),
);
const endless = [
  [
    "a catastrophically backtracking pattern",
    { pattern: "^(a+)+$" },
    JSON.stringify(`${"a".repeat(60)}!`),
  ],
  ["schemas that double with each step", { $defs: doubling, $ref: "#/$defs/s59" }, "1"],
  [
    "a value that needs more memory than there is",
    { type: "array" },
    `[${"{},".repeat(8_000_000)}{}]`,
  ],
] as const;

test.each(endless)(
  "the checker aborts %s, suspends that schema, and continues with others",
  { timeout: 60_000 },
  async (_, schema, value) => {
    const text = JSON.stringify(schema);
    expect(await checker.check(text, [bytes(value)])).toMatchObject({
      ok: false,
      error: { kind: "unusable" },
    });
    // The value is valid, so the error must not blame it.
    expect(await checker.check(text, [bytes("2")])).toEqual({
      ok: false,
      error: { kind: "putOff", retryMs: expect.any(Number) },
    });
    expect(await checker.check('{"type":"number"}', [bytes("1")])).toEqual({
      ok: true,
      value: [null],
    });
  },
);

test("the checker aborts a check even if the node's event loop is never idle", async () => {
  // Blocks without using CPU, as when both share a core or the loop waits for a disk.
  const holding = setInterval(() =>
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50),
  );
  onTestFinished(() => clearInterval(holding));
  const answer = await checker.check('{"pattern":"^(b+)+$"}', [bytes(`"${"b".repeat(60)}!"`)]);
  expect(answer).toMatchObject({ ok: false, error: { kind: "unusable" } });
});

test("invalid schemas do not use up the checker's capacity", { timeout: 120_000 }, async () => {
  const text = "x".repeat(1024 * 1024);
  for (let i = 0; i < 300; i++)
    expect(await checker.check(JSON.stringify({ [`tpye${i}`]: text }), [])).toMatchObject({
      ok: false,
      error: { kind: "unusable", why: expect.stringContaining("unknown keyword") },
    });
});

test("previously compiled schemas leave capacity for the next check", {
  timeout: 120_000,
}, async () => {
  const text = "x".repeat(1024 * 1024);
  for (let i = 0; i < 150; i++)
    expect(await checker.check(JSON.stringify({ const: `${i}${text}` }), [])).toEqual({
      ok: true,
      value: [],
    });
});

const integers = Array.from({ length: 140_000 }, (_, i) => i);
const rows = integers.slice(0, 30_000).map((id) => ({ id, price: 19.99 }));
const row = {
  properties: { id: { type: "integer" }, price: { multipleOf: 0.01 } },
  unevaluatedProperties: false,
};

test.each([
  [
    "many numbers",
    { items: { anyOf: [{ type: "null" }, { type: "integer", minimum: 0 }] } },
    JSON.stringify(Array(500_000).fill(1)),
  ],
  ["unique items", { uniqueItems: true }, JSON.stringify(integers)],
  ["many objects", { items: row }, JSON.stringify(rows)],
  ["deep nesting", { type: "array", items: { $ref: "#" } }, "[".repeat(5_000) + "]".repeat(5_000)],
])("a large value with %s is validated within the limits", async (_, schema, value) => {
  expect(await checker.check(JSON.stringify(schema), [bytes(value)])).toEqual({
    ok: true,
    value: [null],
  });
});
