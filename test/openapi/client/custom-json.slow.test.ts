import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import jsonBigint from "json-bigint";
import * as lossless from "lossless-json";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { parse as parseYaml } from "yaml";
import { wireJsonOf } from "../../../openapi/client/connection/json.ts";
import { createClient, type KeyholdClient, type LiveCache } from "../../../openapi/client/index.ts";
import { KeyholdProvider } from "../../../openapi/openfeature/provider.ts";
import { ExactNumber, exactJson } from "../../../src/core/base/exact-json.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { must } from "./test-cluster-clients.ts";

let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints, json: exactJson });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

const text = '{"id":12345678901234567890}';
const value = { id: new ExactNumber("12345678901234567890") };
const stored = async (key: string) =>
  (await fetch(`${cluster.endpoints[0]}/v1/config/${key}?raw=true`)).text();

test("a put, batched puts, a transaction and an update write every digit", async () => {
  await client.config.put("written/alone", value);
  await Promise.all(["a", "b", "c"].map((name) => client.config.put(`written/${name}`, value)));
  await client.config.transact({ writes: [{ key: "written/txn", value }] });
  await client.config.update("written/alone", (current) => ({
    ...(current?.value as object),
    size: 1,
  }));
  expect(await stored("written/alone")).toBe('{"id":12345678901234567890,"size":1}');
  for (const name of ["a", "b", "c", "txn"])
    expect(await stored(`written/${name}`), name).toBe(text);
});

test("a get, batched gets, a list, a history and a watch read every digit", async () => {
  await client.config.put("read/a", value);
  const read = await Promise.all([
    client.config.get("read/a"),
    client.config.get("read/a"),
    client.config.get("read/a"),
  ]);
  const [list, history] = [
    await client.config.list({ prefix: "read/" }),
    await client.config.history("read/a"),
  ];
  const found = [...read, list, history].map((result) => {
    if (!result.ok) return result.error;
    return "items" in result.value ? result.value.items[0]?.value : result.value.value;
  });
  expect(found).toEqual(Array(5).fill(value));
  const watched: unknown[] = [];
  for await (const item of client.watch({ prefix: "read/" })) {
    if (item.kind === "snapshot") watched.push(item.config[0]?.value);
    if (item.kind === "synced") await client.config.put("read/a", [value]);
    if (item.kind !== "events") continue;
    watched.push(...item.events.map((event) => "value" in event && event.value));
    break;
  }
  expect(watched).toEqual([value, [value]]);
});

test("a live config notices a change in the last digit, and its cache keeps it", async () => {
  let kept: string | null = null;
  const cache: LiveCache = {
    read: async () => kept,
    write: async (next) => {
      kept = next;
    },
  };
  await client.config.put("live/a", value);
  const live = client.config.live("live/", { cache });
  expect(await live.ready()).toEqual({ ok: true, value: { a: value } });
  const after = { id: new ExactNumber("12345678901234567891") };
  await client.config.put("live/a", after);
  await expect.poll(() => live.value, { timeout: 10_000 }).toEqual({ a: after });
  await live[Symbol.asyncDispose]();
  expect(kept).toContain('"value":{"id":12345678901234567891}');
});

const silentSocket = { emit() {}, on() {}, onClose() {}, close() {} };

describe.each([
  ["lossless-json", lossless, '{"a":1,"a":2}'],
  ["json-bigint", jsonBigint({ alwaysParseAsBig: true }), '{"constructor":"Acme"}'],
])("with %s", (name, json, rejected) => {
  const connect = (options = {}) => {
    const own = createClient({ endpoints: cluster.endpoints, json, ...options });
    onTestFinished(() => own.close());
    return own;
  };
  const store = (key: string, body: string) =>
    fetch(`${cluster.endpoints[0]}/v1/config/${key}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body,
    });

  test("locks, counters, transactions and jobs have plain numbers, and values keep their digits", async () => {
    const { locks, config, jobs } = connect();
    const key = `${name}/plain`;
    const work = async (hold) => {
      const writes = [{ key, value: json.parse(text) }];
      await must(config.transact({ conditions: [{ lock: hold }], writes }));
      return [typeof hold.fence, (await must(config.add(`${name}/count`, 2))).value];
    };
    expect(await must(locks.using(name, { ttlMs: 60_000 }, work))).toEqual(["number", 2]);
    expect((await must(locks.inspect(name))).holders).toEqual([]);
    const entry = await must(config.get(key));
    expect([json.stringify(entry.value), entry.version]).toEqual([text, 1]);

    let runs = 0;
    for (const _ of [1, 2])
      await must(jobs.run(`${name}/job`, { tick: 1, rerun: true }, () => void runs++));
    expect(runs).toBe(1);
  });

  test("flags have plain numbers and rollouts, also from the cache", async () => {
    const own = connect();
    const prefix = `${name}/flags/`;
    await store(`${prefix}limit`, "5");
    await must(own.config.rollouts.start(`${prefix}limit`, 6, { steps: [{ percent: 100 }] }));
    const { modRevision } = await must(own.config.get(`${prefix}limit`));
    const kept = [];
    const cache = { read: async () => kept.at(-1) ?? null, write: async (next) => kept.push(next) };
    const offline = connect({ environment: { openSocket: () => silentSocket } });

    for (const [client, timeoutMs] of [
      [own, 30_000],
      [offline, 20],
    ]) {
      const provider = new KeyholdProvider(client, { prefix, cache, timeoutMs });
      await provider.initialize();
      const flag = await provider.resolveNumberEvaluation("limit", 0, { targetingKey: "a" });
      await provider.onClose();
      expect([flag.value, flag.flagMetadata]).toEqual([6, { modRevision, rolloutPercent: 100 }]);
    }
  });

  test("a live config's values are frozen", async () => {
    await store(`${name}/frozen/db`, '{"pool":{}}');
    const { db } = await must(connect().config.live(`${name}/frozen/`).ready());
    expect(Object.isFrozen(db.pool)).toBe(true);
  });

  test("a value that it rejects fails only the call that has it", async () => {
    const { config } = connect();
    const [bad, good] = [`${name}/calls/bad`, `${name}/calls/good`];
    await Promise.all([store(bad, rejected), store(good, "true")]);
    const error = { code: "bad_response", detail: expect.stringContaining(JSON.stringify(bad)) };
    const results = [{ error }, { value: { value: true } }];
    expect(await Promise.all([config.get(bad), config.get(good)])).toMatchObject(results);
    expect(await config.list({ prefix: `${name}/calls/` })).toMatchObject({ error });
    const { reads } = await must(config.transact({ writes: [], reads: [bad, good] }));
    expect(reads).toMatchObject(results);
  });

  test.each([false, true])(
    "it ends a watch without a gap, and a live config (resolve: %s) rejects only its key",
    async (resolve) => {
      const warnings = [];
      const own = connect({ environment: { warn: (line) => warnings.push(line) } });
      const prefix = `${name}/watched-${resolve}/`;
      await store(`${prefix}team`, '"before"');
      const live = own.config.live(prefix, { resolve });
      await must(live.ready());
      const kinds = [];
      for await (const item of own.watch({ prefix })) {
        if (item.kind !== "progress") kinds.push(item.error?.detail ?? item.kind);
        if (item.kind !== "synced") continue;
        await store(`${prefix}team`, rejected);
        await store(`${prefix}open`, "true");
      }
      expect(kinds).toEqual(["snapshot", "synced", expect.stringContaining(`"${prefix}team"`)]);
      await expect.poll(() => live.value).toEqual({ team: "before", open: true });
      expect(live.status).toMatchObject({ state: "live", rejected: [{ name: "team" }] });
      expect(warnings).toContainEqual(expect.stringContaining('team": it cannot be parsed. '));

      await store(`${prefix}team`, '"after"');
      await expect.poll(() => [live.value.team, live.status.rejected]).toEqual(["after", []]);
    },
  );
});

test("the option sees values and schemas, and nothing of policies, labels or deletions", async () => {
  const seen = new Set();
  const json = {
    parse: (own) => JSON.parse(seen.add(own) && own),
    stringify: (own) => seen.add(JSON.stringify(own)) && JSON.stringify(own),
  };
  const own = createClient({ endpoints: cluster.endpoints, json });
  onTestFinished(() => own.close());
  const { config } = own;
  await must(config.policies.set("seen/", { keysMax: 9 }));
  await must(config.policies.update("seen/", { keysMax: 10 }));
  await must(config.policies.list());
  await must(config.policies.usage());
  await must(config.schemas.set("seen/", { type: "number" }));
  const first = await must(config.put("seen/a", 1));
  await must(config.put("seen/a", 2));
  await must(config.diff("seen/a", { from: first.modRevision }));
  const labels = { op: "x", value: "y", before: "z" };
  await must(config.rollouts.start("seen/a", 3, { steps: [{ percent: 10 }], labels }));
  expect((await must(config.get("seen/a"))).rollout.labels).toEqual(labels);
  await must(config.rollouts.abort("seen/a"));
  await must(config.requests.propose([{ key: "seen/a", delete: true }]));
  const rollout = { steps: [{ percent: 10 }], labels };
  await must(config.put("seen/b", 1));
  const { id } = await must(config.requests.propose([{ key: "seen/b", value: 4 }], { rollout }));
  await must(config.requests.get(id));
  await must(config.requests.list({ prefix: "seen/" }));
  await must(config.changes("seen/"));
  await must(config.resolve("seen/a"));
  expect([...seen].sort()).toEqual(["1", "2", "3", "4", '{"type":"number"}']);
});

const marking = wireJsonOf({
  parse: (own) => ({ own: JSON.parse(own) }),
  stringify: JSON.stringify,
});

test("in any message, the user's parser gets exactly the text of each value", async () => {
  const awkward = fc.constantFrom('"value":', '\\"', "\\", "},", "value");
  const anyValue = fc.oneof(fc.jsonValue(), fc.dictionary(awkward, awkward), awkward);
  await fc.assert(
    fc.property(anyValue, awkward, fc.constantFrom(0, 2), (one, key, indent) => {
      const value = JSON.parse(JSON.stringify(one));
      const entry = { key, value, contentType: "application/json", version: 1 };
      const parsed = marking.parse(JSON.stringify({ items: [entry, entry] }, null, indent));
      const expected = { ...entry, value: { own: value } };
      expect(parsed).toEqual({ items: [expected, expected] });
    }),
  );
});

test("of the spec's responses with a member named value, exactly those that hold JSON are the user's", () => {
  const { schemas } = parseYaml(readFileSync("openapi/keyhold.yaml", "utf8")).components;
  const withValue = Object.entries(schemas).flatMap(([name, schema]) => {
    const properties = Object.assign(
      {},
      ...[schema, ...(schema.allOf ?? [])].map(
        (part) => (schemas[part.$ref?.split("/").at(-1)] ?? part).properties,
      ),
    );
    const isRequest = /Request$|Operation$|Message$|^Transaction|^ProposedChange$|^Snapshot/.test(
      name,
    );
    return "value" in properties && !isRequest ? [[name, properties]] : [];
  });
  const users = withValue.filter(([, properties]) => {
    const sample = Object.fromEntries(Object.keys(properties).map((field) => [field, 1]));
    const typed = "contentType" in sample ? { contentType: "application/json" } : {};
    return marking.parse(JSON.stringify({ ...sample, ...typed, encoding: undefined })).value !== 1;
  });
  const names = (list) => list.map(([name]) => name).sort();
  expect(names(users)).toEqual([
    "ConfigEntry",
    "ConfigItem",
    "ConfigResolved",
    "Rollout",
    "ValueChange",
  ]);
  expect(names(withValue.filter((one) => !users.includes(one)))).toEqual([
    "ConfigAdded",
    "OutOfRangeProblem",
    "Participant",
  ]);
});
