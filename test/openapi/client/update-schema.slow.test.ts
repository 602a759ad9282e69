/** What the function of `config.update` does not change stays as stored, or nothing is written. */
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

test.each<[...Case, unknown]>([
  ["stripped fields", a, sized, resize, resized],
  ["stripped fields of a new object", a, sized, () => ({ size: 24 }), resized],
  ["stripped fields of an instance", a, sized, () => new Pool(), resized],
  ["stripped fields in place", a, sized, (v) => Object.assign(v, { size: 24 }), resized],
  ["a missing default", a, withDefault, resize, resized],
  ["a conversion", a, withHost(upper), resize, resized],
  ["a list in a string", a, withHost(toList), resize, resized],
  ["what becomes a Set", a, withHost(toSet), resize, resized],
  [
    "a flag in a string",
    { host: "yes", size: 1 },
    withHost(z.stringbool()),
    resize,
    { host: "yes", size: 24 },
  ],
  ["a unit", { host: 5, size: 1 }, withHost(toMs), resize, { host: 5, size: 24 }],
  [
    "a default that varies",
    { size: 1 },
    withHost(z.number().default(Math.random)),
    resize,
    { size: 24 },
  ],
  [
    "a renamed object",
    { a },
    pools,
    (v) => ({ b: Object.assign(v.a, { size: 24 }) }),
    { b: resized },
  ],
  [
    "the fields of an object that comes to look like another",
    { a, b: { ...b, size: 24 } },
    pools,
    (v) => ({ ...v, a: resize(v.a) }),
    { a: resized, b: { ...b, size: 24 } },
  ],
  ["a fallback", a, withHost(z.enum(["z"]).catch("z")), resize, resized],
  ["a bigint", { id: "7" }, z.object({ id: z.coerce.bigint() }), resize, { id: "7", size: 24 }],
  [
    "the spelling of a date",
    { at: "2021-03-01" },
    z.object({ at: z.coerce.date() }),
    resize,
    { at: "2021-03-01", size: 24 },
  ],
  ["a whole value", " a ", z.string().trim(), (v) => v, " a "],
  [
    "nested fields",
    { main: a, spare: b },
    pair,
    (v) => ({ ...v, main: resize(v.main) }),
    { main: resized, spare: b },
  ],
  [
    "the fields of objects that change places",
    { main: a, spare: b },
    pair,
    (v) => ({ main: v.spare, spare: v.main }),
    { main: b, spare: a },
  ],
  [
    "a converted array that it has only copied",
    { host: ["a"], size: 1 },
    withHost(z.array(upper)),
    (v) => resize(structuredClone(v)),
    { host: ["a"], size: 24 },
  ],
  [
    "items beside a new one",
    [a, b],
    z.array(sized),
    (v) => [{ size: 0 }, ...v],
    [{ size: 0 }, a, b],
  ],
  ["the item that remains", [a, b], z.array(sized), (v) => v.slice(1), [b]],
  ["items in place", [a], z.array(sized), (v) => [Object.assign(v[0], { size: 24 })], [resized]],
])("an update keeps %s", async (_, stored, schema, compute, expected) => {
  expect(await update(JSON.stringify(stored), compute, { schema })).toEqual({
    text: JSON.stringify(expected),
  });
});

test.each<[...Case, unknown]>([
  ["removes a field", a, sized.loose(), ({ size }) => ({ size }), { size: 1 }],
  ["removes a converted field", a, withHost(upper.optional()), () => ({ size: 1 }), { size: 1 }],
  ["removes an object", { main: a }, z.object({ main: sized.optional() }), () => ({}), {}],
  ["sets a stripped field", a, sized, () => b, b],
  ["sets a converted field", a, withHost(upper), () => b, b],
  ["sets an input", a, withHost(toList), () => b, b],
  [
    "sets a Date",
    {},
    z.object({ at: z.coerce.date().optional() }),
    () => ({ at: new Date(0) }),
    { at: new Date(0).toJSON() },
  ],
  [
    "copies a whole object",
    { a: { size: 1 }, b },
    pools,
    (v) => ({ c: resize(v.a) }),
    { c: { size: 24 } },
  ],
  [
    "replaces an object with an unrelated one",
    { a },
    pools,
    () => ({ c: { size: 2 } }),
    { c: { size: 2 } },
  ],
  [
    "adds an object like one that stays",
    { a },
    pools,
    (v) => ({ ...v, c: { size: v.a.size } }),
    { a, c: { size: 1 } },
  ],
  [
    "adds an object like an item that stays",
    { all: [a] },
    z.object({ all: z.array(sized), main: sized.optional() }),
    (v) => ({ ...v, main: { size: 1 } }),
    { all: [a], main: { size: 1 } },
  ],
  ["changes a default", a, withDefault, (v) => ({ ...v, tls: !v.tls }), { ...a, tls: false }],
  ["undoes a conversion", "7", z.coerce.bigint(), (v) => String(v + 1n), "8"],
  [
    "rebuilds items that are whole",
    [a],
    z.array(withHost(z.string())),
    (v) => v.map(resize),
    [resized],
  ],
  ["empties a converted array", ["a"], z.array(upper), () => [], []],
])("an update that %s is written", async (_, stored, schema, compute, expected) => {
  const { error, text } = await update(JSON.stringify(stored), compute, { schema });
  expect([error, JSON.parse(text)]).toEqual([undefined, expected]);
});

const sorted = z.array(z.string()).transform((items) => items.toSorted());
const known = z.array(z.string()).transform((items) => items.filter((item) => item === "a"));
const renamed = z.object({ host: z.string() }).transform(({ host }) => ({ name: host }));

test.each<[...Case, string]>([
  ["rebuilds stripped items", [a], z.array(sized), (v) => v.map(resize), "invalid_request"],
  ["changes a sorted array", ["b", "a"], sorted, (v) => v.slice(1), "invalid_request"],
  ["adds to a filtered array", ["a", "b"], known, (v) => [...v, "a"], "invalid_request"],
  ["sets a field that only the output has", a, renamed, () => ({ name: "b" }), "invalid_request"],
  ["renames a copy", { a }, pools, (v) => ({ b: resize(v.a) }), "invalid_request"],
  ["renames field by field", { a }, pools, (v) => ({ b: { size: v.a.size } }), "invalid_request"],
  ["renames a clone", { a }, pools, (v) => ({ b: structuredClone(v).a }), "invalid_request"],
  [
    "moves a clone into another array",
    { from: [a], to: [] },
    z.record(z.string(), z.array(sized)),
    (v) => ({ from: [], to: structuredClone(v.from) }),
    "invalid_request",
  ],
  [
    "copies one object over another",
    { a, b },
    pools,
    (v) => ({ ...v, a: { ...v.b } }),
    "invalid_request",
  ],
  ["changes a unit", { size: 0 }, z.object({ size: toMs }), resize, "invalid_request"],
  [
    "changes a Set in place",
    a,
    withHost(toSet),
    (v) => ({ ...v, host: v.host.add("b") }),
    "invalid_value",
  ],
  ["sets NaN", a, sized, () => ({ size: Number.NaN }), "invalid_value"],
  [
    "sets what JSON makes invalid",
    {},
    z.object({ at: z.date().optional() }),
    () => ({ at: new Date(0) }),
    "invalid_value",
  ],
])("an update that %s writes nothing", async (_, stored, schema, compute, code) => {
  const text = JSON.stringify(stored);
  expect(await update(text, compute, { schema })).toMatchObject({ error: { code }, text });
});

test("the refusal of rebuilt items offers a change in place", async () => {
  const { error } = await update(JSON.stringify([a]), (v) => v.map(resize), {
    schema: z.array(sized),
  });
  expect(error.detail).toContain("in place");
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

test.each(["1234567890123456789", "-9007199254740993", "0.12345678901234567891", "1".repeat(30)])(
  "an update does not round %s",
  async (id) => {
    const text = `{"note":"\\"","ids":[${id}]}`;
    for (const options of [{}, { schema: z.object({}) }]) {
      const refused = await update(text, resize, options);
      expect(refused).toMatchObject({ error: { code: "invalid_request" }, text });
      expect(refused.error.detail).toMatch(/^\D*64-bit ID\. Use config.patch\D*$/);
    }
    expect(await update(text, resize, { json: jsonAsWritten })).toEqual({
      text: `${text.slice(0, -1)},"size":24}`,
    });
  },
);

test("an update accepts the long numbers that JavaScript keeps, and long IDs in strings", async () => {
  const text =
    '{"a":[9007199254740991,0.30000000000000004,0.10000000000000001,1E21,1.50,0.0],"b":"1234567890123456789"}';
  const { error, text: stored } = await update(text, resize);
  expect([error, JSON.parse(stored)]).toEqual([undefined, { ...JSON.parse(text), size: 24 }]);
});
