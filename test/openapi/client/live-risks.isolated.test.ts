/** An application keeps its last good config, and says when it is at risk. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { createClient } from "../../../openapi/client/index.ts";
import { liveKeys } from "../../../src/tools/cli/cluster/live-keys.ts";
import { say } from "../../../src/tools/cli/terminal/messages.ts";
import { ScriptedNode } from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";

vi.mock("../../../src/tools/cli/terminal/messages.ts", () => ({ say: vi.fn() }));

const entries = Object.entries;
const layers = { "base/host": "localhost", "prod/host": "db1", "prod/pool": 5 };

function connect(node: ScriptedNode) {
  const clock = new ManualClock();
  const warnings: string[] = [];
  const client = createClient({
    endpoints: ["http://127.0.0.1:1"],
    environment: { ...node.environment, clock, warn: (text) => warnings.push(text) },
  });
  onTestFinished(client.close);
  const pass = async (ms = 1_000) => {
    for (let passed = 0; passed < ms; passed += 50) {
      await nextIteration();
      clock.advance(50);
    }
  };
  return { client, warnings, pass };
}

async function follow(node: ScriptedNode, options = {}) {
  const { client, warnings, pass } = connect(node);
  const live = client.config.live(["base/", "prod/"], { merge: "deep", ...options });
  await pass(200);
  const restart = (storeId: string, keys = {}) => {
    node.restart(storeId, entries(keys));
    return pass();
  };
  const rejected = () => live.status.rejected.map(({ name }) => name);
  return { live, warnings, pass, restart, rejected };
}

function memoryCache(text: string | null = null) {
  const cache = {
    text,
    isFull: false,
    read: async () => cache.text,
    write: async (next: string) => {
      if (cache.isFull) throw new Error("disk full");
      cache.text = next;
    },
  };
  return cache;
}

describe.each([false, true])("in another store, with resolve: %s", (resolve) => {
  test("each empty layer keeps its values until it gets a key", async () => {
    const [node, cache] = [new ScriptedNode(entries(layers)), memoryCache()];
    const { live, warnings, restart, rejected } = await follow(node, { cache, resolve });
    const saved = cache.text;
    await restart("s2");
    expect([live.value, cache.text]).toEqual([{ host: "db1", pool: 5 }, saved]);
    expect(rejected()).toEqual(["base/", "prod/"]);

    await node.commit(live, [entries({ "base/host": "localhost", "base/port": 1 })]);
    expect([live.value, rejected()]).toEqual([{ host: "db1", pool: 5, port: 1 }, ["prod/"]]);
    await node.commit(live, [[["base/port", 1]]]);
    expect(live.value).toEqual({ host: "db1", pool: 5, port: 1 });
    await node.commit(live, [[["prod/host", "db2"]]]);
    expect([live.value, rejected()]).toEqual([{ host: "db2", port: 1 }, []]);
    expect(JSON.parse(cache.text).storeId).toBe("s2");
    expect(warnings).toEqual([expect.stringMatching(/from s1 to s2.*"base\/", "prod\/"/)]);
  });

  test("a program keeps its cached values however often it restarts", async () => {
    const cache = memoryCache();
    (await follow(new ScriptedNode(entries(layers)), { cache, resolve })).live.close();
    for (const port of [1, 2]) {
      const node = new ScriptedNode(entries({ "base/host": "localhost", "base/port": port }));
      node.storeId = "s2";
      const { live, warnings } = await follow(node, { cache, resolve });
      expect(await live.ready()).toEqual({ ok: true, value: { host: "db1", pool: 5, port } });
      expect([live.status.source, warnings.length]).toEqual(["cache", 1]);
      live.close();
    }
  });

  test("the cache names the new store, although no value has changed", async () => {
    const cache = memoryCache();
    const { restart } = await follow(new ScriptedNode(entries(layers)), { cache, resolve });
    await restart("s2", layers);
    expect(JSON.parse(cache.text).storeId).toBe("s2");
  });

  test("an unusable value is forgotten when its key is replaced, deleted or gone", async () => {
    const tooDeep = JSON.parse(`${"[".repeat(1_100)}${"]".repeat(1_100)}`);
    const node = new ScriptedNode(["a", "b", "c"].map((name) => [`prod/${name}`, tooDeep]));
    const { live, restart, rejected } = await follow(node, { resolve });
    expect(rejected()).toEqual(["a", "b", "c"]);
    await node.commit(live, [entries({ "prod/a": 1, "prod/b": undefined })]);
    expect(rejected()).toEqual(["c"]);
    await restart("s2", { "prod/a": 2 });
    expect([live.value, rejected()]).toEqual([{ a: 2 }, []]);
  });

  test("restored keys apply, and so does a deletion in the store that had them", async () => {
    const { live, warnings, restart } = await follow(new ScriptedNode(entries(layers)), {
      resolve,
    });
    await restart("s2", { "base/host": "localhost", "prod/host": "db0" });
    expect([live.value, warnings.length]).toEqual([{ host: "db0" }, 1]);
    await restart("s3");
    expect(live.value).toEqual({ host: "db0" });
    await restart("s2");
    expect(live.value).toEqual({});
  });

  test("env and render keep their keys, and name the stores", async () => {
    vi.mocked(say).mockClear();
    const node = new ScriptedNode([["prod/host", "db1"]]);
    const { client, pass } = connect(node);
    const targets = [{ kind: "config", prefix: "prod/" }];
    const { signal } = new AbortController();
    const updates = liveKeys(client, { targets, firstMsMax: 60_000, signal, resolve });
    const next = async () => {
      const [{ value: update }] = await Promise.all([updates.next(), pass()]);
      return [...update.value.keys()];
    };
    expect(await next()).toEqual(["prod/host"]);
    node.restart("s2", []);
    expect(await next()).toEqual(["prod/host"]);
    expect(say).toHaveBeenCalledWith(expect.stringContaining("from s1 to s2"));
    node.send([[["prod/port", 1]]]);
    expect(await next()).toEqual(["prod/port"]);
  });
});

describe.each([
  { "base/db": { host: "localhost", port: 1 }, "prod/db": { host: "db1" } },
  { "base/db": { host: "localhost", port: 1 }, "prod/db/host": "db1" },
  { "base/db/host": "localhost", "base/db/port": 1, "prod/db": { host: "db1" } },
  { "base/db/host": "localhost", "base/db/port": 1, "prod/db/host": "db1" },
])("with the required layers %j", (keys) => {
  const schema = z.object({ db: z.object({ host: z.string(), port: z.number() }) });
  const deletions = Object.keys(keys).map((key) => [key, undefined] as const);

  test.each([
    ["at once", [deletions]],
    ["from the base up", deletions.map((one) => [one])],
  ])("deleting all %s keeps the value that was in effect", async (_, revisions) => {
    const node = new ScriptedNode(entries(keys));
    const { live, rejected } = await follow(node, { schema });
    await node.commit(live, revisions);
    expect(live.value).toEqual({ db: { host: "db1", port: 1 } });
    await node.commit(live, [[["prod/db/host", "db2"]]]);
    expect(live.value).toEqual({ db: { host: "db2", port: 1 } });
    await node.commit(live, [[["prod/db/host", undefined], ...entries(keys).slice(0, -1)]]);
    expect([live.value, rejected()]).toEqual([{ db: { host: "localhost", port: 1 } }, []]);
  });
});

describe("one warning reports", () => {
  const cached = {
    keyhold: 1,
    prefix: ["base/", "prod/"],
    storeId: "s1",
    revision: 1,
    values: [{ name: "prod/pool", value: "secret" }],
  };

  test("cached values that the schema rejects", async () => {
    const options = {
      cache: memoryCache(JSON.stringify(cached)),
      schema: z.object({ pool: z.number().default(1) }),
    };
    const { warnings } = await follow(new ScriptedNode([]), options);
    expect(warnings).toEqual([expect.stringContaining("cached values are rejected")]);
  });

  test.each([
    "secret",
    "null",
    ...Object.keys(cached).map((field) => JSON.stringify({ ...cached, [field]: null })),
  ])("the damaged cache %s, without its content", async (text) => {
    const { warnings } = await follow(new ScriptedNode([]), { cache: memoryCache(text) });
    expect(warnings).toEqual([expect.stringContaining("cannot be read")]);
    expect(warnings[0]).not.toContain("secret");
  });

  test("each series of failed cache writes", async () => {
    const [node, cache] = [new ScriptedNode([]), memoryCache()];
    const { live, warnings } = await follow(node, { cache });
    for (const [pool, isFull] of [true, true, false, true, true].entries()) {
      cache.isFull = isFull;
      await node.commit(live, [[["prod/pool", pool]]]);
    }
    expect(warnings).toEqual(Array(2).fill(expect.stringContaining("disk full")));
  });

  test.each([
    ["a watch that is denied again and again", "permission_denied", 1],
    ["an outage, but not a failover", "recovering", 0],
  ])("%s", async (_, code, atOnce) => {
    const node = new ScriptedNode([]);
    const { warnings, restart, pass } = await follow(node);
    node.rejection = code;
    await restart("s1");
    expect(warnings).toHaveLength(atOnce);
    await pass(30_000);
    expect(warnings).toEqual([expect.stringContaining("the live config of base/, prod/")]);
  });
});

test("a misplaced key is no longer reported once a snapshot lacks it", async () => {
  const node = new ScriptedNode([["prod/db/port", 2]]);
  const { restart, rejected } = await follow(node, { defaults: { db: { port: 1 } } });
  expect(rejected()).toHaveLength(1);
  await restart("s2", { "prod/db": { port: 2 } });
  expect(rejected()).toEqual([]);
});

test("a rule on the whole object does not uncover a deleted base value", async () => {
  const node = new ScriptedNode(
    entries({ "base/db": { host: "localhost", port: 1 }, "prod/db/host": "db1" }),
  );
  const schema = z.looseObject({}).refine(({ db }) => db?.port !== undefined);
  const { live } = await follow(node, { schema });
  await node.commit(live, [entries({ "base/db": undefined, "prod/db/host": undefined })]);
  expect(live.value).toEqual({ db: { host: "db1", port: 1 } });
});

test("a schema's frozen output may contain itself", async () => {
  const schema = z
    .object({})
    .transform((value) => Object.freeze(Object.assign(value, { self: value, inner: {} })));
  const { live } = await follow(new ScriptedNode([]), { schema });
  expect([live.value.self === live.value, Object.isFrozen(live.value.inner)]).toEqual([true, true]);
});
