/** How a live config combines keys: rules on the whole object, nested schemas and layers. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import type { LiveCache, LiveConfig } from "../../../openapi/client/index.ts";
import { RejectionLog } from "../../../openapi/client/live/rejection-log.ts";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

/** Writes the values one by one, where undefined deletes, and waits until `live` has them. */
async function write(
  prefix: string,
  values: Readonly<Record<string, unknown>>,
  live?: Pick<LiveConfig<unknown>, "revision">,
): Promise<void> {
  const { config } = connect();
  for (const [name, value] of Object.entries(values)) {
    const key = prefix + name;
    const writes = [value === undefined ? { key, delete: true as const } : { key, value }];
    const { revision } = await must(config.transact({ writes }));
    if (live !== undefined) await until(() => (live.revision ?? 0) >= revision);
  }
}

function listening() {
  const warnings: string[] = [];
  const { config } = connect({ environment: { warn: (message) => warnings.push(message) } });
  return { config, warnings };
}

const rejectedIn = ({ status }: Pick<LiveConfig<unknown>, "status">) =>
  status.rejected.map(({ name }) => name).sort();

describe("a rule on the whole object", () => {
  const shape = { min: z.number(), max: z.number(), theme: z.string() };
  const defaults = { min: 1, max: 10, theme: "plain" };
  const isOrdered = ({ min, max }: typeof defaults) => min <= max;

  test.each([
    ["names no key", "whole/", z.object(shape).refine(isOrdered)],
    ["names another key", "other/", z.object(shape).refine(isOrdered, { path: ["max"] })],
  ])("that %s rejects only the value at fault, also after a restart", async (_, prefix, schema) => {
    const { config } = listening();
    const running = config.live(prefix, { schema, defaults });
    await write(prefix, { max: 20, min: 50, theme: "dark" }, running);
    const restarted = config.live(prefix, { schema, defaults });
    await must(restarted.ready());
    for (const live of [running, restarted])
      expect([live.value, rejectedIn(live)]).toEqual([{ min: 1, max: 20, theme: "dark" }, ["min"]]);
    await write(prefix, { max: 60 }, running);
    expect([running.value, rejectedIn(running)]).toEqual([{ min: 50, max: 60, theme: "dark" }, []]);
  });

  test("blames the later of two writes that are valid alone", async () => {
    await write("later/", { min: 8, max: 5 });
    const schema = z.object(shape).refine(isOrdered);
    const live = listening().config.live("later/", { schema, defaults });
    expect(await must(live.ready())).toEqual({ min: 8, max: 10, theme: "plain" });
  });

  test("keeps values that are valid only together, beside two that break rules", async () => {
    const text = z.string().optional();
    const schema = z
      .object({ cert: text, key: text, a: text, b: text })
      .refine(({ cert, key }) => (cert === undefined) === (key === undefined))
      .refine(({ a }) => a !== "bad")
      .refine(({ b }) => b !== "bad");
    await write("pair/", { a: "bad", cert: "c", b: "bad", key: "k" });
    const live = listening().config.live("pair/", { schema });
    expect(await must(live.ready())).toEqual({ cert: "c", key: "k" });
  });

  test("rejects only the unknown keys of a strict object", async () => {
    await write("strict/", { ...defaults, typo: 1, stray: 2 });
    const live = listening().config.live("strict/", { schema: z.strictObject(shape) });
    expect([await must(live.ready()), rejectedIn(live)]).toEqual([defaults, ["stray", "typo"]]);
  });
});

test("a default in place of a rejected value fails a strict ready(), and warns otherwise", async () => {
  const { config, warnings } = listening();
  await write("ready/", { size: "many" });
  const schema = z.object({ size: z.number() });
  const live = config.live("ready/", { schema, defaults: { size: 1 } });
  expect(await live.ready({ strict: true })).toMatchObject({
    error: { code: "invalid_value", issues: [{ path: ["size"] }] },
  });
  expect([await must(live.ready()), await must(live.ready())]).toEqual([{ size: 1 }, { size: 1 }]);
  expect(warnings).toEqual([expect.stringContaining('ignores the value of "ready/size"')]);
  await write("ready/", { size: 2 }, live);
  await write("ready/", { size: "many" }, live);
  expect(await must(live.ready({ strict: true }))).toEqual({ size: 2 });
});

describe("ready() blames only what is wrong", () => {
  const db = z.object({ host: z.string(), port: z.number() });
  const schema = z.object({ theme: z.string(), size: z.number(), db });
  const valid = { "a/theme": "dark", "b/size": 1, "a/db/host": "h", "b/db/port": 1 };

  test.each([
    ["a missing key", { "b/size": undefined }, ["size"], /^size: [^;(]*$/],
    ["a missing nested key", { "b/db/port": undefined }, ["db/port"], /^db.port: [^;(]*$/],
    ["an invalid key", { "b/size": "ten" }, ["size"], /^size: [^;]*\(in \S*b\/size\)$/],
    [
      "one of each",
      { "b/size": "ten", "a/theme": undefined },
      ["size", "theme"],
      /^size: [^;]*b\/size\); theme: [^;(]*$/,
    ],
  ])("with %s", async (title, changes, names, detail) => {
    const prefix = `${title.replaceAll(" ", "-")}/`;
    await write(prefix, { ...valid, ...changes });
    const live = listening().config.live([`${prefix}a/`, `${prefix}b/`], { schema });
    expect(await live.ready()).toMatchObject({
      error: {
        detail: expect.stringMatching(detail),
        issues: names.map((name) => ({ path: [name] })),
      },
    });
    expect(rejectedIn(live)).toEqual(names);
  });

  test("with a broken rule on the whole object, and no defaults", async () => {
    await write("rule/", { min: 5, max: 1 });
    const range = z
      .object({ min: z.number(), max: z.number() })
      .refine(({ min, max }) => min <= max, "min is above max");
    const live = listening().config.live("rule/", { schema: range });
    expect(await live.ready()).toMatchObject({ error: { detail: "the value: min is above max" } });
  });

  test("and gives each rejected key only its own reason", async () => {
    await write("own/", { a: "x", b: "y" });
    const live = listening().config.live("own/", {
      schema: z.object({ a: z.number("not a"), b: z.number("not b") }),
      defaults: { a: 1, b: 1 },
    });
    await must(live.ready());
    expect(live.status.rejected).toEqual([
      { name: "a", detail: "a: not a" },
      { name: "b", detail: "b: not b" },
    ]);
  });
});

describe("a running live config logs", () => {
  test("a rejected write or deletion once, with its key and cause", async () => {
    const { config, warnings } = listening();
    await write("log/", { size: 1, theme: "dark" });
    const schema = z.object({ size: z.number().max(10), theme: z.string() });
    const live = config.live("log/", { schema });
    await must(live.ready());
    await write("log/", { size: 11, other: 1, theme: undefined }, live);
    expect(warnings).toEqual([
      'the live config of log/ ignores the value of "log/size": size does not match the schema (too_big, maximum 10). status.rejected has the details.',
      'the live config of log/ ignores the deletion of "log/theme": theme does not match the schema (invalid_type, expected string). status.rejected has the details.',
    ]);
  });

  test("no part of a value, even if the schema's message or path has it", async () => {
    const { config, warnings } = listening();
    const schema = z.object({
      url: z.string().refine((url) => url === "", { error: ({ input }) => `not ${input}` }),
      users: z.record(z.string(), z.number()),
    });
    const live = config.live("leak/", { schema, defaults: { url: "", users: {} } });
    await write("leak/", { url: "hunter2", users: { hunter2: "x" } }, live);
    expect(live.status.rejected.map(({ detail }) => /hunter2/.test(detail))).toEqual([true, true]);
    expect(warnings.map((line) => /hunter2/.test(line))).toEqual([false, false]);
  });

  test("a broken reference, without its text", async () => {
    const { config, warnings } = listening();
    await write("dangling/", { url: { $ref: "keyhold:hunter2" } });
    await must(config.live("dangling/", { resolve: true }).ready());
    expect(warnings).toEqual([
      expect.stringContaining('the value of "dangling/url": it has a broken reference. '),
    ]);
  });

  test("ten distinct lines a minute, and the rest at a later change", () => {
    const lines: string[] = [];
    let nowMs = 0;
    const clock = { ...hostEnvironment.clock, monotonicMs: () => nowMs };
    const warn = (line: string) => lines.push(line);
    const log = new RejectionLog({ ...hostEnvironment, clock, warn }, ["p/"]);
    const rejected = Array.from({ length: 12 }, (_, index) => {
      return { key: `p/${index}`, name: `${index}`, detail: "bad", cause: "bad" };
    });
    const at = (revision: number) => new Map(rejected.map(({ key }) => [key, revision]));
    for (const revision of [3, 2, 1]) log.note(rejected.slice(0, 1), at(revision));
    expect(lines).toHaveLength(1);

    log.note(rejected, at(4));
    expect([lines.length, lines.at(-1)]).toEqual([10, expect.stringContaining("not logged")]);
    nowMs = 60_000;
    log.note(rejected, at(4));
    expect(lines.slice(10).map((line) => line.split('"')[1])).toEqual(["p/0", "p/10", "p/11"]);
  });
});

describe("a nested schema", () => {
  test("gets its keys merged into the defaults, and rejects them one by one", async () => {
    const schema = z.strictObject({
      server: z.object({ host: z.string(), port: z.number(), tls: z.object({ on: z.boolean() }) }),
      "pool/size": z.number(),
    });
    const defaults = { server: { host: "a", port: 1, tls: { on: false } }, "pool/size": 1 };
    const live = listening().config.live("nested/", { schema, defaults });
    await write("nested/", { "server/tls/on": true, "pool/size": 5, "server/host": 7 }, live);
    const changes: unknown[] = [];
    live.onChange(({ differences }) => changes.push(differences));
    await write("nested/", { "server/port": 80 }, live);
    expect([live.value, rejectedIn(live), changes]).toEqual([
      { server: { host: "a", port: 80, tls: { on: true } }, "pool/size": 5 },
      ["server/host"],
      [[{ name: "server/port", before: 1, after: 80 }]],
    ]);
  });

  test("may have optional objects, records, unions and transforms", async () => {
    const schema = z
      .object({
        pool: z.object({ size: z.number() }).optional(),
        tenants: z.record(z.string(), z.object({ limit: z.number() })),
        db: z.discriminatedUnion("kind", [z.object({ kind: z.literal("pg"), host: z.string() })]),
      })
      .transform(({ pool, tenants, db }) => [pool?.size, tenants["a"]?.limit, db.host]);
    await write("kinds/", {
      "pool/size": 1,
      "tenants/a/limit": 2,
      "db/kind": "pg",
      "db/host": "h",
    });
    const live = connect().config.live("kinds/", { schema });
    expect(await must(live.ready({ strict: true }))).toEqual([1, 2, "h"]);
  });

  test("is not assumed for a record, or for a key below a string", async () => {
    const { config } = connect();
    await write("flat/", { theme: "dark", "theme/old": "light", "__proto__/x": "y" });
    const record = config.live("flat/", { schema: z.record(z.string(), z.string()) });
    const object = config.live("flat/", { schema: z.object({ theme: z.string().min(1) }) });
    expect(Object.keys(await must(record.ready()))).toEqual(["__proto__/x", "theme", "theme/old"]);
    expect([await must(object.ready()), rejectedIn(object)]).toEqual([{ theme: "dark" }, []]);
  });

  test("is asked for if only the defaults are nested", async () => {
    await write("bare/", { "server/port": 80 });
    const live = connect().config.live("bare/", { defaults: { server: { port: 1 } } });
    expect(await live.ready({ strict: true })).toMatchObject({
      error: { detail: expect.stringContaining("pass a nested schema") },
    });
  });
});

test("a prefix without its slash is reported", async () => {
  const { config, warnings } = listening();
  await write("slash/", { theme: "dark" });
  const live = config.live("slash", { defaults: { theme: "plain" } });
  expect(await live.ready({ strict: true })).toMatchObject({
    error: { detail: expect.stringMatching(/lacks its slash.*use "slash\/"$/) },
  });
  const raw = config.live("slash");
  expect(await must(raw.ready({ strict: true }))).toEqual({ "/theme": "dark" });
  expect(warnings).toEqual([
    expect.stringContaining('ignores the value of "slash/theme": the prefix "slash" lacks'),
    ...Array(2).fill(expect.stringContaining('did you mean "slash/"?')),
  ]);
});

describe("layers", () => {
  test("override each other in order, say where values come from, and change together", async () => {
    const { config } = connect();
    await write("l/", { "shared/a": 1, "shared/b": 1, "shop/b": 2, "shop/c": 2, "shop/prod/c": 3 });
    const live = config.live(["l/shared/", "l/shop/", "l/shop/prod/"], { defaults: { d: 0 } });
    expect(await must(live.ready())).toEqual({ a: 1, b: 2, c: 3, d: 0 });
    expect(Object.fromEntries(live.origins)).toEqual({
      a: "l/shared/a",
      b: "l/shop/b",
      c: "l/shop/prod/c",
    });

    const seen: unknown[] = [];
    live.onChange(({ value }) => seen.push(value));
    await write("l/", { "shop/c": 4 }, live);
    const writes = [
      { key: "l/shared/a", value: 5 },
      { key: "l/shop/prod/c", delete: true },
    ] as const;
    await must(config.transact({ writes }));
    await until(() => seen.length > 0);
    expect([seen, live.origins.get("c")]).toEqual([[{ a: 5, b: 2, c: 4, d: 0 }], "l/shop/c"]);
  });

  test("fall back to an earlier layer for a rejected value, and name its key", async () => {
    await write("bad/", { "a/size": 1, "b/size": "many" });
    const schema = z.object({ size: z.number() });
    const live = listening().config.live(["bad/a/", "bad/b/"], { schema });
    expect(await live.ready({ strict: true })).toMatchObject({
      error: { detail: expect.stringMatching(/\(in bad\/b\/size\)$/) },
    });
    await write("bad/", { "a/size": 2 }, live);
    expect(live.value).toEqual({ size: 2 });
  });

  test("merge nested keys, where a later whole object replaces earlier parts", async () => {
    await write("deep/", { "a/db": { host: "a", port: 1 }, "b/db/port": 2 });
    const schema = z.object({ db: z.object({ host: z.string(), port: z.number() }) });
    const live = connect().config.live(["deep/a/", "deep/b/", "deep/c/"], { schema });
    expect(await must(live.ready())).toEqual({ db: { host: "a", port: 2 } });
    await write("deep/", { "c/db": { host: "c", port: 3 } }, live);
    expect(live.value).toEqual({ db: { host: "c", port: 3 } });
  });

  test("hide the names below a later layer's value, also without a schema", async () => {
    await write("hide/", { "a/pool/max": 10, "a/pooled": 1 });
    const live = connect().config.live(["hide/a/", "hide/b/"]);
    await must(live.ready());
    const names: string[] = [];
    live.onChange(({ differences }) => names.push(...differences.map(({ name }) => name)));
    await write("hide/", { "b/pool": { max: 4 } }, live);
    expect(live.value).toEqual({ pool: { max: 4 }, pooled: 1 });
    expect([...live.origins.keys()].sort()).toEqual(["pool", "pooled"]);
    expect(names).toEqual(["pool", "pool/max"]);
  });

  test("resolve references, and start from a cache of the same layers only", async () => {
    await write("ref/", { host: "h", "a/url": "none", "b/url": { $ref: "keyhold:ref/host" } });
    let text: string | null = null;
    const cache: LiveCache = {
      read: async () => text,
      write: async (written) => {
        text = written;
      },
    };
    const layers = ["ref/a/", "ref/b/"];
    await must(connect().config.live(layers, { cache, resolve: true }).ready());
    await until(() => text !== null);
    const { config } = connect({ endpoints: ["http://127.0.0.1:1"] });
    const cached = config.live(layers, { cache });
    const other = config.live(layers.toReversed(), { cache });
    await until(() => cached.value !== undefined && other.status.cacheFailure !== null);
    expect([cached.value, cached.origins.get("url")]).toEqual([{ url: "h" }, "ref/b/url"]);
  });

  test("must not be empty", () => {
    expect(() => connect().config.live([])).toThrow(/^config.live needs a prefix/);
  });
});

test("a schema may return an object with a cycle, or with a getter that caches", async () => {
  await write("cycle/", { size: 1 });
  const schema = z.object({ size: z.number() }).transform(({ size }) => {
    const root = {
      children: [],
      nested: {
        get triple() {
          root.cachedByChild ??= 3 * size;
          return root.cachedByChild;
        },
      },
      get double() {
        this.cached ??= 2 * size;
        return this.cached;
      },
    };
    root.children.push({ parent: root });
    return root;
  });
  const live = listening().config.live("cycle/", { schema });
  expect((await must(live.ready())).double).toBe(2);
  await write("cycle/", { size: 2 }, live);
  const [child] = live.value.children;
  expect([child.parent.double, Object.isFrozen(child)]).toEqual([4, true]);
  expect(live.value.nested.triple).toBe(6);
});

test("the differences of one change are in the order of the defaults", async () => {
  const { config } = connect();
  const live = config.live("ranked/", { defaults: { b: 0, a: 0 } });
  await must(live.ready());
  const changed = new Promise((resolve) => live.onChange(resolve));
  const writes = ["a", "b"].map((name) => ({ key: `ranked/${name}`, value: 1 }));
  await must(config.transact({ writes }));
  expect(await changed).toMatchObject({ differences: [{ name: "b" }, { name: "a" }] });
});
