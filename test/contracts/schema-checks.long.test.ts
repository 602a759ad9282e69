// The schema checker's limits on CPU time and memory.
import { afterAll, expect, onTestFinished, test } from "vitest";
import { SchemaProcess } from "../../src/schemas/schema-process.ts";

const checker = new SchemaProcess();
afterAll(() => checker.close());

const bytes = (text: string) => new TextEncoder().encode(text);

const doubling = Object.fromEntries(
  Array.from({ length: 60 }, (_, i) => [
    `s${i}`,
    i === 0 ? { type: "string" } : { anyOf: [{ $ref: `#/$defs/s${i - 1}` }, { $ref: `#/$defs/s${i - 1}` }] },
  ]),
);
/** The name is in the code of each of the alternatives, nine characters for each of its own. */
const longCode = (alternatives: number) => ({
  properties: { ["€".repeat(20_000)]: { properties: { a: { anyOf: Array(alternatives).fill(false) } } } },
});
const endless = [
  ["a pattern that tries everything", { pattern: "^(a+)+$" }, JSON.stringify(`${"a".repeat(60)}!`)],
  ["schemas that double with each step", { $defs: doubling, $ref: "#/$defs/s59" }, "1"],
  ["a schema whose code is one piece of more memory than there is", longCode(700), "1"],
] as const;

test.each(endless)(
  "the checker ends %s, lets that schema rest, and goes on with others",
  { timeout: 60_000 },
  async (_, schema, value) => {
    const text = JSON.stringify(schema);
    expect(await checker.check(text, [bytes(value)])).toMatchObject({ ok: false, error: { kind: "unusable" } });
    // Nothing is wrong with this value, and nothing is said against it.
    expect(await checker.check(text, [bytes("2")])).toEqual({
      ok: false,
      error: { kind: "putOff", retryMs: expect.any(Number) },
    });
    expect(await checker.check('{"type":"number"}', [bytes("1")])).toEqual({ ok: true, value: [null] });
  },
);

test("the checker ends a check also while the event loop of the node is never idle", async () => {
  // Busy without a processor, as where both share one, or the loop waits for a disk.
  const holding = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50));
  onTestFinished(() => clearInterval(holding));
  const answer = await checker.check('{"pattern":"^(b+)+$"}', [bytes(`"${"b".repeat(60)}!"`)]);
  expect(answer).toMatchObject({ ok: false, error: { kind: "unusable" } });
});

test("the checker has room for others, however many texts were no schemas", { timeout: 120_000 }, async () => {
  const text = "x".repeat(1024 * 1024);
  for (let i = 0; i < 300; i++)
    expect(await checker.check(JSON.stringify({ [`tpye${i}`]: text }), [])).toMatchObject({
      ok: false,
      error: { kind: "unusable", why: expect.stringContaining("unknown keyword") },
    });
});

test("schemas that were compiled before leave room for the next check, however short their texts were", async () => {
  for (let i = 0; i < 24; i++)
    expect(await checker.check(JSON.stringify({ title: `${i}`, ...longCode(40) }), [bytes("1")])).toEqual({
      ok: true,
      value: [null],
    });
});
