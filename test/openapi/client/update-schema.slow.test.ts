/** What `config.update` says when its schema, and not its function, alters the stored value. */
import { expect, test } from "vitest";
import { z } from "zod";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

// biome-ignore lint/suspicious/noExplicitAny: each case has its own schema
type Compute = (value: any) => unknown;
type Case = [name: string, stored: unknown, schema: z.ZodType, compute: Compute];

function setUp() {
  const warnings: string[] = [];
  const { config } = connect({ environment: { warn: (text) => warnings.push(text) } });
  const update = async (stored: unknown, schema: z.ZodType, compute: Compute, options = {}) => {
    await must(config.put("pool", stored));
    return config.update("pool", (current) => compute(current?.value), { schema, ...options });
  };
  return { config, warnings, update };
}

const pool = { size: 20, host: "db-1", tls: true };
const sized = z.object({ size: z.number() });
const list = [{ size: 1, host: "db-1" }, { size: 2 }];
const resize: Compute = (value) => ({ ...value, size: 24 });

test("an update that strips fields names them once, without values", async () => {
  const { config, warnings, update } = setUp();
  for (const _ of [1, 2]) await must(update(pool, sized, resize));
  expect((await must(config.get("pool"))).value).toEqual({ size: 24 });
  expect(warnings).toEqual([expect.stringContaining('"pool" removed or changed "host", "tls",')]);
  expect(warnings[0]).not.toContain("db-1");
});

test.each<[...Case, string]>([
  ["a value modified in place", pool, sized, (v) => Object.assign(v, { size: 1 }), '"host", "tls"'],
  ["a nested field", { db: list[0] }, z.object({ db: sized }), resize, '"db.host"'],
  ["a conversion", { port: "80" }, z.object({ port: z.coerce.number() }), resize, '"port"'],
  ["a fallback", { mode: "new" }, z.object({ mode: z.enum(["a"]).catch("a") }), resize, '"mode"'],
  ["a moved item", list, z.array(sized), (v) => [{ size: 0 }, ...v], '"*.host"'],
  ["a cloned item", list, z.array(sized), (v) => [structuredClone(v[0])], '"*.host"'],
  ["an edited item", list, z.array(sized), (v) => v.map(resize), '"*.host"'],
  ["edited and added items", list, z.array(sized), (v) => [...v, {}].map(resize), '"*.host"'],
  ["a whole value", " a ", z.string().trim(), (v) => v, "the value"],
])("an update warns of %s", async (_, stored, schema, compute, fields) => {
  const { warnings, update } = setUp();
  await must(update(stored, schema, compute));
  expect(warnings).toEqual([expect.stringContaining(`changed ${fields}, because`)]);
});

test.each<Case>([
  ["a loose schema", pool, sized.loose(), resize],
  ["fields that its function removes", pool, sized.loose(), ({ size }) => ({ size })],
  ["fields that its function sets", pool, sized, () => ({ size: 1, host: "b", tls: false })],
  ["a removed object", { db: pool }, z.object({ db: sized.optional() }), () => ({})],
  ["a removed item", list, z.array(sized), (v) => [{ size: 3 }, v[1]].reverse()],
  ["a default", {}, z.object({ tls: z.boolean().default(true) }), resize],
  ["a date", { at: "2021-03-01T00:00:00Z" }, z.object({ at: z.coerce.date() }), resize],
  ["a conversion that its function undoes", "7", z.coerce.bigint(), String],
  ["a converted field that it sets", { size: "1" }, z.object({ size: z.coerce.number() }), resize],
])("an update does not warn of %s", async (_, stored, schema, compute) => {
  const { warnings, update } = setUp();
  await must(update(stored, schema, compute));
  expect(warnings).toEqual([]);
});

test("an update that writes nothing does not warn", async () => {
  const { warnings, update } = setUp();
  const updated = await update(pool, sized, resize, { guard: { name: "free", fence: 1 } });
  expect(updated).toMatchObject({ error: { code: "not_holder" } });
  expect(warnings).toEqual([]);
});
