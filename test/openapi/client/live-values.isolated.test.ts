/** How a live config combines keys: rules on the whole object, nested schemas and layers. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { withMovedReferences } from "../../../openapi/client/config/references.ts";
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

/** Starts a live config of an empty prefix, and then writes all values in one revision. */
async function runningWith(prefix: string, values: object, options: object) {
  const { config } = listening();
  const live = config.live(prefix, options);
  await must(live.ready());
  const writes = Object.entries(values).map(([name, value]) => ({ key: prefix + name, value }));
  const { revision } = await must(config.transact({ writes }));
  await until(() => (live.revision ?? 0) >= revision);
  return live;
}

/** The endpoint of a server that drops every connection. */
async function unreachable(): Promise<string> {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function memoryCache() {
  let text: string | null = null;
  const cache: LiveCache = {
    read: async () => text,
    write: async (written) => {
      text = written;
    },
  };
  return cache;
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
  ])("that %s rejects only the value at fault, and stops a restart", async (_, prefix, schema) => {
    const { config } = listening();
    const running = config.live(prefix, { schema, defaults });
    await must(running.ready());
    await write(prefix, { max: 20, min: 50, theme: "dark" }, running);
    const restarted = config.live(prefix, { schema, defaults });
    expect(await restarted.ready()).toMatchObject({ error: { code: "invalid_value" } });
    expect([running.value, rejectedIn(running)]).toEqual([
      { min: 1, max: 20, theme: "dark" },
      ["min"],
    ]);
    await write(prefix, { max: 60 }, running);
    expect([running.value, rejectedIn(running)]).toEqual([{ min: 50, max: 60, theme: "dark" }, []]);
  });

  test("blames the later of two writes that are valid alone", async () => {
    const options = { schema: z.object(shape).refine(isOrdered), defaults, cache: memoryCache() };
    const earlier = listening().config.live("later/", options);
    await write("later/", { min: 2, max: 9 }, earlier);
    await earlier[Symbol.asyncDispose]();
    await write("later/", { min: 8, max: 5 });
    const live = listening().config.live("later/", options);
    expect(await must(live.ready())).toEqual({ min: 8, max: 9, theme: "plain" });
  });

  test("keeps values that are valid only together, beside two that break rules", async () => {
    const text = z.string().optional();
    const schema = z
      .object({ cert: text, key: text, a: text, b: text })
      .refine(({ cert, key }) => (cert === undefined) === (key === undefined))
      .refine(({ a }) => a !== "bad")
      .refine(({ b }) => b !== "bad");
    const live = await runningWith(
      "pair/",
      { a: "bad", cert: "c", b: "bad", key: "k" },
      { schema },
    );
    expect(live.value).toEqual({ cert: "c", key: "k" });
  });

  test("rejects only the unknown keys of a strict object", async () => {
    const options = { schema: z.strictObject(shape), defaults };
    const live = await runningWith("strict/", { min: 2, typo: 1, stray: 2 }, options);
    expect([live.value, rejectedIn(live)]).toEqual([{ ...defaults, min: 2 }, ["stray", "typo"]]);
  });
});

describe("a rejected value", () => {
  const schema = z.object({ size: z.number(), theme: z.string() });
  const defaults = { size: 1, theme: "plain" };
  const failure = { error: { code: "invalid_value", issues: [{ path: ["size"] }] } };

  test("fails ready() until its key has had a valid value, and no part is used", async () => {
    const { config, warnings } = listening();
    await write("ready/", { size: "many", theme: "dark" });
    const live = config.live("ready/", { schema, defaults });
    const seen: unknown[] = [];
    live.onChange(({ value }) => seen.push(value));
    expect(await live.ready()).toMatchObject(failure);
    expect([live.status.source, seen]).toEqual(["nothing", []]);
    expect(warnings).toEqual([expect.stringContaining('ignores the value of "ready/size"')]);
    await write("ready/", { size: 2 }, live);
    await write("ready/", { size: "many" }, live);
    expect(await must(live.ready())).toEqual({ size: 2, theme: "dark" });
  });

  test("is replaced by the cached value of its key, but not by a default that a cache implies", async () => {
    const [empty, full] = [memoryCache(), memoryCache()];
    const restart = async (cache: LiveCache) => {
      await using live = listening().config.live("restart/", { schema, defaults, cache });
      return await live.ready();
    };
    await must(restart(empty));
    await write("restart/", { size: 2 });
    await must(restart(full));
    await write("restart/", { size: "many" });
    expect(await must(restart(full))).toEqual({ size: 2, theme: "plain" });
    expect(await restart(empty)).toMatchObject(failure);

    const fresh = memoryCache();
    expect(await restart(fresh)).toMatchObject(failure);
    expect(await fresh.read()).toBeNull();
  });

  test.each([
    ["invalid", "many", 2],
    ["dangling", { $ref: "keyhold:nowhere" }, undefined],
  ])("of a new key (%s) also fails a restart without the cluster", async (title, bad, size) => {
    const [prefix, cache] = [`offline-${title}/`, memoryCache()];
    const endpoint = await unreachable();
    const restart = async () => {
      const { config } = connect({ endpoints: [endpoint], environment: { warn() {} } });
      await using live = config.live(prefix, { schema, defaults, cache });
      await until(() => live.status.source === "cache");
      return await live.ready({ timeoutMs: 1 });
    };
    const runWhile = async (values: Readonly<Record<string, unknown>>) => {
      await using live = listening().config.live(prefix, { schema, defaults, cache });
      await live.ready();
      await write(prefix, values, live);
    };
    await runWhile({ theme: "dark", size: bad });
    expect(await restart()).toMatchObject(failure);
    await runWhile({ size, theme: 7 });
    expect(await must(restart())).toEqual({ size: size ?? 1, theme: "dark" });
  });
});

describe("a key that misses the field that it names", () => {
  const db = z.object({ host: z.string(), hosts: z.array(z.string()).optional() });
  const schema = z.object({
    db: db.default({ host: "d" }),
    hosts: z.array(z.string()).min(1).default(["d"]),
    tenants: z.record(z.string(), db).default({}),
    limits: z.record(z.string(), z.record(z.string(), z.number())).default({}),
    "pool.size": z.coerce.number().default(1),
    password: z.string().min(1).default("p"),
  });
  const defaults = { db: { host: "d" }, hosts: ["d"] };

  test.each([
    ["miss1:", "db:host", "db/host", { schema }],
    ["miss2.", "db.host", "db/host", { schema }],
    ["miss3_", "db_host", "db/host", { schema }],
    ["miss4/", "db.host", "db/host", { schema }],
    ["miss5/", "hosts/0", "hosts", { schema }],
    ["miss6/", "db/hosts/0", "db/hosts", { schema }],
    ["miss7:", "tenants:a:host", "tenants/a/host", { schema }],
    ["miss8/", "pool/size", "pool.size", { schema }],
    ["miss9:", "db:host", "db", { defaults }],
    ["miss10/", "hosts/1", "hosts", { defaults }],
  ])("%s%s is rejected in favor of %s", async (prefix, name, right, options) => {
    const running = await runningWith(prefix, { [name]: "x", password: "new" }, options);
    expect([running.value, rejectedIn(running)]).toMatchObject([
      { ...defaults, password: "new" },
      [name],
    ]);
    expect(await listening().config.live(prefix, options).ready()).toMatchObject({
      error: { code: "invalid_value", detail: expect.stringContaining(`"${prefix}${right}"`) },
    });
  });

  test("is not assumed for a declared name, a record's name or an unrelated key", async () => {
    const unrelated = [
      "db.other",
      "db_host",
      "hosts/note",
      "pool.size/0",
      "password.length",
      "a.b",
    ];
    await write("hit/", {
      ...Object.fromEntries(unrelated.map((name) => [name, "x"])),
      "pool.size": 2,
      "limits/example.com": { a: 1 },
    });
    expect(await must(connect().config.live("hit/", { schema }).ready())).toMatchObject({
      ...defaults,
      "pool.size": 2,
      limits: { "example.com": { a: 1 } },
    });
  });
});

describe("references", () => {
  const reference = { $ref: "keyhold:refs-host" };

  test("resolve unless the program says otherwise, and never come raw from a cache", async () => {
    await write("refs", { "-host": "h", "/url": reference });
    const cache = memoryCache();
    const raw = connect().config.live("refs/", { resolve: false, cache });
    expect(await must(raw.ready())).toEqual({ url: reference });
    await raw[Symbol.asyncDispose]();

    const live = listening().config.live("refs/", { cache });
    const seen: unknown[] = [];
    live.onChange(({ value }) => seen.push(value));
    await must(live.ready());
    expect(seen).toEqual([{ url: "h" }]);
  });

  test("with other fields are broken, unlike a $ref of another scheme", async () => {
    const other = { $ref: "#/base", port: 2 };
    await write("beside/", { base: { port: 1 }, other });
    const live = listening().config.live("beside/");
    await must(live.ready());
    await write("beside/", { db: { $ref: "keyhold:beside/base", port: 2 } }, live);
    expect(live.value).toEqual({ base: { port: 1 }, other });
    expect(await live.ready()).toMatchObject({
      error: { detail: expect.stringContaining("other fields next to $ref") },
    });
  });

  test("keep their other fields in a copy", () => {
    const under = (top: string) => ({ $ref: `keyhold:${top}x`, tls: { $ref: `keyhold:${top}y` } });
    expect(withMovedReferences(under("a/"), { source: "a/", target: "b/" })).toEqual(under("b/"));
  });
});

describe("without a merge rule, a stored map", () => {
  const schema = z.object({ db: z.object({ host: z.string(), port: z.number().optional() }) });
  const defaults = { db: { host: "localhost", port: 1 } };

  test.each([
    ["bare-map/", { defaults }],
    ["typed-map/", { defaults, schema }],
  ])("under %s must have all fields of its default", async (prefix, options) => {
    const ready = (more = {}) =>
      listening()
        .config.live(prefix, { ...options, ...more })
        .ready();
    await write(prefix, { db: { host: "h" } });
    expect((await ready()).error.detail).toMatch(
      /lacks "db\/port".*merge: "deep".*merge: "replace"/,
    );
    expect(await must(ready({ merge: "deep" }))).toEqual({ db: { host: "h", port: 1 } });
    expect(await must(ready({ merge: "replace" }))).toEqual({ db: { host: "h" } });
    await write(prefix, { db: { host: "h", port: 2 } });
    expect(await must(ready())).toEqual({ db: { host: "h", port: 2 } });
  });

  test("may leave a field to a key of its own, as long as that key exists", async () => {
    const live = await runningWith(
      "split/",
      { db: { host: "h" }, "db/port": 2 },
      { schema, defaults },
    );
    expect([live.value, rejectedIn(live)]).toEqual([{ db: { host: "h", port: 2 } }, []]);
    await write("split/", { "db/port": undefined }, live);
    expect([live.value, rejectedIn(live)]).toEqual([{ db: { host: "h", port: 2 } }, ["db/port"]]);
  });

  test("may lack what the schema strips", async () => {
    await write("stripped/", {
      "a/db": { host: "a", legacy: true },
      "b/db": { host: "b" },
      "a/other": { x: 1 },
      "b/other": { y: 1 },
    });
    const live = connect().config.live(["stripped/a/", "stripped/b/"], { schema });
    expect(await must(live.ready())).toEqual({ db: { host: "b" } });
  });

  test("names both rules if it drops a required field", async () => {
    await write("required/", { "a/db": { host: "a", port: 1 }, "b/db": { port: 2 } });
    const live = listening().config.live(["required/a/", "required/b/"], { schema });
    expect((await live.ready()).error.detail).toMatch(/"required\/b\/db" lacks "db\/host".*"deep"/);
  });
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
    expect((await live.ready()).ok).toBe(false);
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
    await must(live.ready());
    await write("leak/", { url: "hunter2", users: { hunter2: "x" } }, live);
    expect(live.status.rejected.map(({ detail }) => /hunter2/.test(detail))).toEqual([true, true]);
    expect(warnings.map((line) => /hunter2/.test(line))).toEqual([false, false]);
  });

  test("a broken reference, without its text", async () => {
    const { config, warnings } = listening();
    await write("dangling/", { url: { $ref: "keyhold:hunter2" } });
    expect(await config.live("dangling/").ready()).toMatchObject({
      error: { code: "invalid_value" },
    });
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
    await must(live.ready());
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
    expect(await must(live.ready())).toEqual([1, 2, "h"]);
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
    expect(await live.ready()).toMatchObject({
      error: { detail: expect.stringContaining("pass a nested schema") },
    });
  });
});

test("a later layer may set a field of a map that also has a nested default", async () => {
  await write("patch/", { "a/db": { port: 2 }, "b/db/port": 3 });
  const live = connect().config.live(["patch/a/", "patch/b/"], { defaults: { db: { port: 1 } } });
  expect((await must(live.ready()))["db"]).toEqual({ port: 3 });
});

describe("a prefix", () => {
  test.each(
    ["shop", "shop/theme", "shop/*", "shop/*/", "shop/ ", " shop/", [["shop/", "prod"]]]
      .flat()
      .map((one) => [one]),
  )("such as %j throws", (prefix) => {
    expect(() => connect().config.live(prefix)).toThrow(/ends with a separator.*but got "/);
  });

  test.each(["colon:", "dot.", "UNDERSCORE_", "dash-", "/etcd/"])(
    "such as %s gives its keys",
    async (prefix) => {
      await write(prefix, { theme: "dark" });
      const live = connect().config.live([prefix, `${prefix}empty/`]);
      expect(await must(live.ready())).toEqual({ theme: "dark" });
    },
  );

  test("may have no keys, unless it starts with a slash", async () => {
    const { config } = listening();
    const options = { defaults: { theme: "plain" } };
    expect(await must(config.live("none/", options).ready())).toEqual({ theme: "plain" });
    expect(await config.live("/none/", options).ready()).toMatchObject({
      error: {
        code: "invalid_value",
        detail: 'no key starts with "/none/"; did you mean "none/"?',
      },
    });
  });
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

  test("never fall back to an earlier one for a rejected value, and name its key", async () => {
    await write("bad/", { "a/size": 1, "b/size": "many" });
    const schema = z.object({ size: z.number() });
    const live = listening().config.live(["bad/a/", "bad/b/"], { schema });
    expect(await live.ready()).toMatchObject({
      error: { detail: expect.stringMatching(/\(in bad\/b\/size\)$/) },
    });
    await write("bad/", { "a/size": 2 }, live);
    expect(live.value).toBeUndefined();
    await write("bad/", { "b/size": undefined }, live);
    expect(await must(live.ready())).toEqual({ size: 2 });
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
    const cache = memoryCache();
    const layers = ["ref/a/", "ref/b/"];
    await must(connect().config.live(layers, { cache }).ready());
    await until(async () => (await cache.read()) !== null);
    const { config } = connect({ endpoints: [await unreachable()] });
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
