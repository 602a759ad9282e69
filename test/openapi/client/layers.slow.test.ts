/** The merge of layers, and that all of its readers agree. */
import { parseEnv } from "node:util";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { Layers, type MergeRule, originsOf } from "../../../openapi/client/live/layers.ts";
import { LiveValues } from "../../../openapi/client/live/values.ts";
import { environmentOf } from "../../../src/tools/cli/documents/environment.ts";
import { exportText } from "../../../src/tools/cli/documents/export-text.ts";
import { parseTemplate, render } from "../../../src/tools/cli/documents/template.ts";
import { sized } from "../../kit/size.ts";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const runs = { numRuns: sized(30, 300) };
const prefixes = ["a/", "b/", "c/"];

const namesIn = (stored: object, rule?: MergeRule) =>
  new Layers(prefixes, rule).merge(Object.entries(stored)).names;
const valuesIn = (stored: object, rule?: MergeRule) =>
  Object.fromEntries([...namesIn(stored, rule)].map(([name, { value }]) => [name, value]));

function exported(stored: object, rule: MergeRule | undefined, format, layout = "flat") {
  const items = [...namesIn(stored, rule).values()];
  const text = exportText({ storeId: "", revision: 1, prefix: "" }, items, { format, layout });
  if (!text.ok) throw new Error(text.error);
  return text.value;
}

const conflictsIn = (stored: object) =>
  new Layers(prefixes).merge(Object.entries(stored)).conflicts;

test.each([
  [{ "a/db": { h: 1, p: 1 }, "b/db": { h: 2 } }, "b/db", ["db/p"]],
  [{ "a/db/p": 1, "a/db/q": 1, "b/db": {} }, "b/db", ["db/p", "db/q"]],
  [{ "a/db": { pool: { min: 1, max: 1 } }, "c/db/pool": { max: 2 } }, "c/db/pool", ["db/pool/min"]],
])("without a rule, %j is a conflict", (stored, key, fields) => {
  expect(conflictsIn(stored)).toEqual([{ key, fields }]);
});

test.each([
  { "a/db": { h: 1 }, "b/db": { h: 2, p: 2 } },
  { "a/db": { h: 1 }, "b/db": null },
  { "a/db": [1, 2], "b/db": [3] },
  { "a/db": { h: 1, p: 1 }, "b/db/p": 2, "b/db/x": 2 },
  { "a/db": { h: 1, p: 1 }, "b/db": { h: 2 }, "b/db/p": 2 },
  { "a/db": { h: 1, p: 1 }, "b/db": { h: 2 }, "c/db": "off" },
  { "a/db": { h: 1 }, "a/db/p": 1 },
])("%j needs no rule", (stored) => {
  expect(conflictsIn(stored)).toEqual([]);
});

test.each([
  [{ h: 1, p: 1 }, { h: 2 }, { h: 2, p: 1 }],
  [{ h: 1 }, {}, { h: 1 }],
  [{ l: [1, 2] }, { l: [3] }, { l: [3] }],
  [{ h: { x: 1 }, p: 1 }, { h: null }, { h: null, p: 1 }],
  [{ h: [1] }, { h: { x: 1 } }, { h: { x: 1 } }],
  [{ h: 1 }, { $ref: "keyhold:x" }, { $ref: "keyhold:x" }],
  [{ $ref: "keyhold:x" }, { h: 1 }, { h: 1 }],
])("a deep merge of %j and %j is %j", (base, override, db) => {
  expect(valuesIn({ "a/db": base, "b/db": override }, "deep")).toEqual({ db });
});

test("by default, a later key updates a field of an earlier map, but adds or hides nothing", () => {
  const stored = { "a/db": { port: 1 }, "b/db/port": 2, "b/db/x": 3, "a/on": true, "b/on/y": 4 };
  expect(valuesIn(stored)).toEqual({
    db: { port: 2 },
    "db/port": 2,
    "db/x": 3,
    on: true,
    "on/y": 4,
  });
});

test("by default, a key of the same layer does not update a map's field", () => {
  const stored = { "a/db": { port: 1, host: 1 }, "a/db/port": 2, "b/db/host": 2 };
  expect(valuesIn(stored).db).toEqual({ port: 1, host: 2 });
});

test("a variable has one value and origin, however the layers spell its name", () => {
  const stored = { "a/POOL_SIZE": 1, "a/db/port": 1, "b/pool-size": 2, "b/DB_PORT": 2 };
  const { variables, origins } = environmentOf(namesIn(stored).values()).value;
  const expected = { POOL_SIZE: "2", "pool-size": "2", DB_PORT: "2" };
  expect([variables, { ...parseEnv(exported(stored, undefined, "env")) }]).toEqual([
    expected,
    expected,
  ]);
  expect(exported(stored, undefined, "sh")).toMatch(/POOL_SIZE='?2/);
  expect(Object.fromEntries(origins)).toEqual({
    POOL_SIZE: "b/pool-size",
    "pool-size": "b/pool-size",
    DB_PORT: "b/DB_PORT",
  });
});

test("an override does not move a line of a .env file", () => {
  expect(exported({ "a/A": 1, "a/B": 1, "b/A": 2 }, undefined, "env")).toBe("A=2\nB=1\n");
});

test("a binary key that is merged into a map is reported, not printed as numbers", () => {
  const stored = { "a/db": {}, "b/db/key": Uint8Array.of(0) };
  expect(() => exported(stored, "deep", "json")).toThrow("has a binary value");
});

describe("random documents in three layers", () => {
  const isMap = (value: unknown) => value?.constructor === Object;
  const field = fc.constantFrom("x", "y", "7", "__proto__");
  const leaf = fc.constantFrom(null, 1, 2, "secret", [], [1], [{ x: 1 }]);
  const mapOf = (value: fc.Arbitrary<unknown>) =>
    fc.array(fc.tuple(field, value), { maxLength: 3 }).map(Object.fromEntries);
  const document = fc
    .array(fc.tuple(fc.constantFrom("x", "y"), fc.oneof(leaf, mapOf(fc.oneof(leaf, mapOf(leaf))))))
    .map(Object.fromEntries);
  /** Each document is stored whole, or flattened to a depth of its own. */
  const cases = fc.array(fc.tuple(document, fc.integer({ min: 1, max: 3 })), {
    minLength: 2,
    maxLength: 3,
  });

  const keysOf = (key: string, value, depth: number) =>
    depth > 0 && isMap(value) && Object.keys(value).length > 0
      ? Object.entries(value).flatMap(([name, inner]) => keysOf(`${key}/${name}`, inner, depth - 1))
      : [[key, value]];
  /** In the order in which a node lists them. */
  const storedOf = (layers) =>
    Object.fromEntries(
      layers
        .flatMap(([one, depth], at) => keysOf("abc"[at], one, depth))
        .filter(([key]) => key[1])
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    );
  const leavesOf = (value): [string, unknown][] =>
    keysOf("", value, 9)
      .filter(([name]) => name !== "")
      .map(([name, inner]) => [name.slice(1), inner]);
  const at = (value, name: string) =>
    name
      .split("/")
      .reduce((map, one) => (isMap(map) && Object.hasOwn(map, one) ? map[one] : undefined), value);
  const naive = (base, over) =>
    isMap(base) && isMap(over)
      ? Object.fromEntries([
          ...Object.entries(base),
          ...Object.entries(over).map(([name, inner]) => [name, naive(at(base, name), inner)]),
        ])
      : over;
  const nestedOf = (stored, rule) => JSON.parse(exported(stored, rule, "json", "nested"));
  const check = (property) => fc.assert(fc.property(cases, property), runs);

  test("merge deeply as whole documents do, however they are split into keys", () =>
    check((layers) => {
      const expected = layers.map(([one]) => one).reduce(naive);
      const stored = storedOf(layers);
      expect(new Map(leavesOf(nestedOf(stored, "deep")))).toEqual(new Map(leavesOf(expected)));
      for (const [name, value] of Object.entries(valuesIn(stored, "deep")))
        expect(new Map(keysOf("", value, 9)), name).toEqual(
          new Map(keysOf("", at(expected, name), 9)),
        );
    }));

  test.each(["deep", undefined] as const)(
    "have the last key that sets a value as its origin (%s)",
    (rule) =>
      check((layers) => {
        const stored = storedOf(layers);
        const origins = originsOf(namesIn(stored, rule).values());
        for (const [name, value] of leavesOf(nestedOf(stored, rule))) {
          const path = name.split("/");
          const key = path
            .map((_, last) => origins.get(path.slice(0, last + 1).join("/")))
            .findLast(Boolean);
          const layer = layers.findLastIndex(([one]) => at(one, name) !== undefined);
          expect([key[0], at(layers[layer][0], name)], name).toEqual(["abc"[layer], value]);
          expect(`${name}/`.startsWith(`${key.slice(2)}/`)).toBe(true);
        }
      }),
  );

  test.each(["deep", "replace"] as const)(
    "give every reader and format the same values (%s)",
    (rule) =>
      check((layers) => {
        const stored = storedOf(layers);
        const live = new LiveValues({ prefixes, merge: rule, json: JSON });
        live.take(Object.entries(stored), true);
        const value = live.accept().published.read();
        expect(JSON.parse(exported(stored, rule, "json"))).toEqual(value);
        expect(parse(exported(stored, rule, "yaml"))).toEqual(value);

        const { variables } = environmentOf(namesIn(stored, rule).values()).value;
        const file = parseEnv(exported(stored, rule, "env"));
        const nested = nestedOf(stored, rule);
        for (const [name, one] of Object.entries(value)) {
          const text = typeof one === "string" ? one : JSON.stringify(one);
          const variable = name.replaceAll(/[/_]+/g, "_").toUpperCase();
          const rendered = render(
            parseTemplate(`{{ ${name} | null }}`).value,
            new Map(Object.entries(value)),
          );
          expect([variables[variable], file[variable] ?? file[name], rendered.value]).toEqual([
            one === null ? "" : text,
            one === null ? "" : text,
            text,
          ]);
          // Only a nested view lets later keys turn a value into a map.
          for (const [path, inner] of keysOf(name, one, 9))
            if (!isMap(at(nested, path))) expect(at(nested, path), path).toEqual(inner);
        }
      }),
  );

  test.each(["deep", "replace"] as const)(
    "are nested alike by a schema and an export (%s)",
    async (rule) => {
      const schemaOf = (value) =>
        isMap(value) && Object.keys(value).length > 0
          ? z.strictObject(
              Object.fromEntries(
                Object.entries(value).map(([name, inner]) => [name, schemaOf(inner)]),
              ),
            )
          : z.any();
      await check((layers) => {
        // zod does not support a property named __proto__.
        const stored = JSON.parse(JSON.stringify(storedOf(layers)).replaceAll("__proto__", "z"));
        const nested = nestedOf(stored, rule);
        const live = new LiveValues({
          prefixes,
          merge: rule,
          schema: schemaOf(nested),
          json: JSON,
        });
        live.take(Object.entries(stored), true);
        const { published, rejected } = live.accept();
        expect([published?.read(), rejected]).toEqual([nested, []]);
      });
    },
  );

  test("have a conflict for exactly the fields that merging keeps and replacing drops", () =>
    check((layers) => {
      const stored = storedOf(layers);
      const [deep, kept] = [nestedOf(stored, "deep"), nestedOf(stored, "replace")];
      const named = conflictsIn(stored).flatMap(({ fields }) => fields);
      for (const name of named)
        expect([at(deep, name) === undefined, at(kept, name)], name).toEqual([false, undefined]);
      for (const [name] of leavesOf(deep))
        if (at(kept, name) === undefined)
          expect(
            named.some((one) => `${name}/`.startsWith(`${one}/`)),
            name,
          ).toBe(true);
    }));

  test.each(["deep", undefined] as const)(
    "merge after a change as they do from scratch (%s)",
    async (rule) => {
      const running = new Layers(prefixes, rule);
      await check((layers) => {
        for (const count of [1, 2, 3, 2]) {
          const stored = storedOf(layers.slice(0, count));
          expect(running.merge(Object.entries(stored)).names).toEqual(namesIn(stored, rule));
        }
      });
    },
  );
});

describe("a live config", () => {
  const connect = withTestCluster();

  async function open(root: string, stored: object, options = {}) {
    const warnings: string[] = [];
    const { config } = connect({ environment: { warn: (message) => warnings.push(message) } });
    for (const [key, value] of Object.entries(stored)) await must(config.put(root + key, value));
    const live = config.live([`${root}a/`, `${root}b/`], options);
    await must(live.ready());
    const put = async (key: string, value: unknown) => {
      const { modRevision } = await must(config.put(root + key, value));
      await until(() => (live.revision ?? 0) >= modRevision);
    };
    return { live, warnings, put };
  }

  const files = { "a/db": { host: "a", port: 1 }, "b/db": { host: "b" } };

  test("follows a change of a merged field in an earlier layer, and rebuilds no other map", async () => {
    const stored = { ...files, "a/log": { x: 1 }, "b/log": { y: 1 } };
    const { live, warnings, put } = await open("follow/", stored, { merge: "deep" });
    const { log } = live.value;
    const changes: unknown[] = [];
    live.onChange(({ differences }) => changes.push(...differences.map(({ after }) => after)));
    await put("a/db", { host: "hidden", port: 1 });
    await put("a/db", { host: "hidden", port: 2 });
    await put("b/db/host", "c");
    expect(changes).toEqual([{ host: "b", port: 2 }, "c", { host: "c", port: 2 }]);
    expect(live.value.log).toBe(log);
    expect([live.origins.get("db/port"), warnings]).toEqual(["follow/a/db", []]);
  });

  test("merges deeply into the defaults, and gives a strict schema each value once", async () => {
    const schema = z.strictObject({ db: z.any() });
    const options = { merge: "deep", schema, defaults: { db: { tls: true } } };
    const { live } = await open("strict/", { ...files, "b/db/pool/max": 3 }, options);
    expect(live.value).toEqual({ db: { tls: true, host: "b", port: 1, pool: { max: 3 } } });
  });

  test("rejects only the key that supplied an invalid field", async () => {
    const schema = z.object({ db: z.object({ host: z.string(), port: z.number() }) });
    const { config } = connect({ environment: { warn: () => {} } });
    await must(config.put("blame/a/db", { host: "a", port: "many" }));
    await must(config.put("blame/b/db", { host: "b" }));
    const ready = await config.live(["blame/a/", "blame/b/"], { merge: "deep", schema }).ready();
    expect(ready.error.detail).toMatch(/^db.port: [^;]*\(in blame\/a\/db\)$/);
  });

  test("without a rule, does not start if a layer drops a field", async () => {
    await expect(open("drop/", files)).rejects.toThrow(/drop\/b\/db.* lacks .*db\/port/);
  });

  test("without a rule, keeps its values while the base has a field that the override lacks", async () => {
    const { live, warnings, put } = await open("grow/", { ...files, "a/db": { host: "a" } });
    await put("a/db", { host: "a", secretName: 1 });
    expect([live.value, live.status.rejected]).toMatchObject([
      { db: { host: "b" } },
      [{ name: "db" }],
    ]);
    expect(warnings).toEqual([expect.stringMatching(/"grow\/a\/db".*"deep".*"replace"/)]);
    expect(warnings[0]).not.toContain("secretName");
    await put("b/db", { host: "b", secretName: 2 });
    expect([live.value, live.status.rejected]).toEqual([{ db: { host: "b", secretName: 2 } }, []]);
  });

  test("does not warn if it was told to replace, and rejects an unknown rule", async () => {
    const { live, warnings } = await open("told/", files, { merge: "replace" });
    expect([live.value, warnings]).toEqual([{ db: { host: "b" } }, []]);
    expect(() => connect().config.live("x/", { merge: "shallow" })).toThrow(/"deep" or "replace"/);
  });
});

test("a deep merge keeps a key below a name to which a later layer gives a map", () => {
  const stored = { "a/db": 0, "a/db/port": 1, "b/db": { host: "h" } };
  expect(valuesIn(stored, "deep")["db"]).toEqual({ port: 1, host: "h" });
});

test("a deep merge lists no origins inside a map that one key supplies", () => {
  const names = namesIn({ "a/db": { host: 1 }, "b/db/pool": { size: 2 } }, "deep");
  expect([...originsOf(names.values()).keys()].sort()).toEqual(["db", "db/host", "db/pool"]);
});

test("every key that a strict schema does not know is rejected by name", () => {
  const live = new LiveValues({ prefixes, schema: z.strictObject({ db: z.string() }), json: JSON });
  live.take(Object.entries({ "a/p": 1, "a/q": 1 }), true);
  expect(live.accept().rejected.map(({ name }) => name)).toEqual(["p", "q", "db"]);
});
