/** `config.update` stores what its function returns, with the undeclared fields, or nothing. */
import { expect, test } from "vitest";
import { z } from "zod";
import type { ClientOptions } from "../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../src/core/base/exact-json.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

// biome-ignore lint/suspicious/noExplicitAny: each case has its own schema
type Compute = (value: any) => unknown;
type Case = [name: string, stored: unknown, schema: z.ZodType, compute: Compute];

/** Returns the error of an update, and the text that is stored after it. */
async function update(
  text: string,
  compute: Compute,
  { schema, ...options }: Partial<ClientOptions> & { schema?: z.ZodType } = {},
) {
  const { config } = connect(options);
  await must(config.put("pool", Buffer.from(text), { contentType: "application/json" }));
  const { error } = await config.update("pool", (current) => compute(current?.value), { schema });
  return { error, text: (await must(config.getText("pool"))).text };
}

const sized = z.object({ size: z.number() });
const [a, b] = [
  { host: "a", size: 1 },
  { host: "b", size: 1 },
];
const pair = z.object({ main: sized, spare: sized });
const withDefault = sized.extend({ tls: z.boolean().default(true) });
const resize: Compute = (value) => ({ ...value, size: 24 });
const resized = { host: "a", size: 24 };
const withHost = (host: z.ZodType) => sized.extend({ host });
const upper = z.string().toUpperCase();
const pools = z.record(z.string(), sized);
const toMs = z.number().transform((secs) => secs * 1_000);
const toList = z.string().transform((text) => text.split(","));
const toSet = z.string().transform((text) => new Set(text));

class Pool {
  size = 24;
}

const swap: Compute = (value) => ({ main: value.spare, spare: value.main });
const dated = z.object({ at: z.coerce.date().optional() });
const epoch = new Date(0).toJSON();

test.each<[...Case, unknown]>([
  ["spreads the value", a, sized, resize, resized],
  ["returns only declared fields", a, sized, () => ({ size: 24 }), resized],
  ["returns an instance", a, sized, () => new Pool(), resized],
  ["works in place", a, sized, (v) => Object.assign(v, { size: 24 }), resized],
  [
    "rebuilds an inner object",
    { main: a, spare: b },
    pair,
    (v) => ({ ...v, main: { size: 24 } }),
    { main: resized, spare: b },
  ],
  [
    "sets a field to its default",
    a,
    withDefault,
    () => ({ size: 1, tls: true }),
    { ...a, tls: true },
  ],
  ["changes a default", a, withDefault, (v) => ({ ...v, tls: !v.tls }), { ...a, tls: false }],
  ["leaves out a default", a, withDefault, () => ({ size: 24 }), resized],
  ["swaps objects", { main: a, spare: b }, pair, swap, { main: b, spare: a }],
  [
    "swaps clones",
    { main: a, spare: b },
    pair,
    (v) => swap(structuredClone(v)),
    { main: b, spare: a },
  ],
  [
    "swaps objects of which one has an undeclared field",
    { main: a, spare: { size: 2 } },
    pair,
    swap,
    { main: { size: 2 }, spare: a },
  ],
  ["renames a copy", { a }, pools, (v) => ({ b: resize(v.a) }), { b: resized }],
  [
    "copies one object over another",
    { a, b },
    pools,
    (v) => ({ ...v, a: { ...v.b } }),
    { a: b, b },
  ],
  ["maps items", [a], z.array(sized), (v) => v.map(resize), [resized]],
  [
    "adds an item in front",
    [a, b],
    z.array(sized),
    (v) => [{ size: 0 }, ...v],
    [{ size: 0 }, a, b],
  ],
  ["removes an item", [a, b], z.array(sized), (v) => v.slice(1), [b]],
  ["removes a declared field", a, sized.loose(), ({ size }) => ({ size }), { size: 1 }],
  ["removes an object", { main: a }, z.object({ main: sized.optional() }), () => ({}), {}],
  ["sets an undeclared field", a, sized, () => b, b],
  [
    "sets an undeclared field to undefined",
    a,
    sized,
    (v) => ({ ...v, host: undefined }),
    { size: 1 },
  ],
  ["deletes an undeclared field", a, sized, (v) => delete v.host && v, { size: 1 }],
  ["has a conversion that changes nothing", a, withHost(z.string().trim()), resize, resized],
  [
    "sets a flag as text",
    { host: "yes", size: 1 },
    withHost(z.stringbool()),
    (v) => ({ ...v, host: String(!v.host) }),
    { host: "false", size: 1 },
  ],
  ["undoes a conversion", "7", z.coerce.bigint(), (v) => String(v + 1n), "8"],
  ["sets a Date", {}, dated, () => ({ at: new Date(0) }), { at: epoch }],
  ["passes a Date on", { at: epoch }, dated, resize, { at: epoch, size: 24 }],
])("an update that %s is written", async (_, stored, schema, compute, expected) => {
  const { error, text } = await update(JSON.stringify(stored), compute, { schema });
  expect([error, JSON.parse(text)]).toEqual([undefined, expected]);
});

test("an update keeps the order of the stored fields, and an undeclared __proto__", async () => {
  const text = '{"z":1,"__proto__":{"a":1},"size":1,"a":2}';
  expect(await update(text, resize, { schema: sized })).toEqual({
    text: text.replace('"size":1', '"size":24'),
  });
});

const sorted = z.array(z.string()).transform((items) => items.toSorted());
const known = z.array(z.string()).transform((items) => items.filter((item) => item === "a"));
const renamed = z.object({ host: z.string() }).transform(({ host }) => ({ name: host }));
const flags = z.array(z.stringbool());

test.each<[...Case, string]>([
  ["a text", a, withHost(upper), resize, '"host" in "pool"'],
  [
    "a text in an object that moves",
    { a },
    z.record(z.string(), withHost(upper)),
    (v) => ({ b: v.a }),
    '"a.host"',
  ],
  ["a text to a list", a, withHost(toList), resize, '"host"'],
  ["a text to a Set", a, withHost(toSet), resize, '"host"'],
  ["a text to a number", { size: "1" }, z.object({ size: z.coerce.number() }), (v) => v, '"size"'],
  ["a text to its fallback", a, withHost(z.enum(["z"]).catch("z")), resize, '"host"'],
  ["a text to nothing", a, withHost(z.number().optional().catch(undefined)), resize, '"host"'],
  ["the spelling of a date", { at: "2021-03-01" }, dated, resize, '"at"'],
  ["the whole value", " a ", z.string().trim(), (v) => v, 'converts "pool"'],
  ["the unit of the old value", { host: 5, size: 1 }, withHost(toMs), resize, '"host"'],
  ["the unit of the new value", { size: 0 }, z.object({ size: toMs }), resize, '"size"'],
  ["the order of items", ["b", "a"], sorted, (v) => v.slice(1), '"0"'],
  ["the number of items", ["a", "b"], known, (v) => [...v, "a"], 'converts "pool"'],
  ["the type of items", ["yes"], flags, (v) => v.map(String), '"0"'],
  ["the name of a field", a, renamed, () => ({ name: "b" }), '"name"'],
])("an update whose schema converts %s writes nothing", async (_, stored, schema, compute, at) => {
  const text = JSON.stringify(stored);
  const error = { code: "invalid_request", detail: expect.stringContaining(at) };
  expect(await update(text, compute, { schema })).toMatchObject({ error, text });
});

test.each<Case>([
  ["reads an invalid value", { size: "1" }, sized, resize],
  ["sets NaN", a, sized, () => ({ size: Number.NaN })],
  [
    "sets what JSON makes invalid",
    {},
    z.object({ at: z.date().optional() }),
    () => ({ at: new Date(0) }),
  ],
])("an update that %s fails with invalid_value", async (_, stored, schema, compute) => {
  const text = JSON.stringify(stored);
  const error = { code: "invalid_value" };
  expect(await update(text, compute, { schema })).toMatchObject({ error, text });
});

test("an update throws if its function returns the entry or nothing", async () => {
  const { config } = connect();
  await must(config.put("entry", a));
  await expect(config.update("entry", (entry) => ({ ...entry, x: 2 }))).rejects.toThrow(
    "current.value",
  );
  await expect(config.update("entry", () => {})).rejects.toThrow("returned undefined");
  expect(await must(config.get("entry"))).toMatchObject({ version: 1 });
  await must(
    config.update("entry", (entry) => ({ key: entry?.key, modRevision: entry?.modRevision })),
  );
});

test.each([
  ["1234567890123456789", "bad_response"],
  ["-9007199254740993", "bad_response"],
  ["0.12345678901234567891", "invalid_request"],
])("an update does not round %s", async (id, code) => {
  const text = `{"note":"\\"","ids":[${id}]}`;
  for (const options of [{}, { schema: z.object({}) }]) {
    const refused = await update(text, resize, options);
    expect(refused).toMatchObject({ error: { code }, text });
    expect(refused.error.detail).toContain("json option");
    expect(refused.error.detail).not.toContain(id);
  }
  expect(await update(text, resize, { json: jsonAsWritten })).toEqual({
    text: `${text.slice(0, -1)},"size":24}`,
  });
});

test("an update accepts the long numbers that JavaScript keeps, and long IDs in strings", async () => {
  const text =
    '{"a":[9007199254740991,0.30000000000000004,0.10000000000000001,1E21,1.50,0.0],"b":"1234567890123456789"}';
  const { error, text: stored } = await update(text, resize);
  expect([error, JSON.parse(stored)]).toEqual([undefined, { ...JSON.parse(text), size: 24 }]);
});
