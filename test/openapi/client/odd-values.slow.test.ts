/** Numbers and values that JSON or the wire format cannot carry as they are. */
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import type { ClientOptions, KeyholdClient } from "../../../openapi/client/index.ts";
import { Replicas } from "./job-replicas.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 15_000;
let count = 0;

function setUp(options: Partial<ClientOptions> = {}) {
  const warnings: string[] = [];
  const client = connect({ environment: { warn: (text) => warnings.push(text) }, ...options });
  onTestFinished(client.close);
  return { client, config: client.config, warnings, name: `odd${++count}` };
}

test.each(["a lock", "a set"])("%s with a fractional waitMs waits in the queue", async (what) => {
  const codes = new Set<string | null>();
  const { client, name } = setUp({ hooks: { call: () => (end) => codes.add(end.code) } });
  const first = await must(client.locks.acquire(name, { ttlMs }));
  const options = { ttlMs, waitMs: 30_000.5 };
  const second =
    what === "a set"
      ? client.locks.acquireAll([name, `${name}/b`], options)
      : client.locks.acquire(name, options);
  await expect.poll(() => waitersOf(client, name)).toBe(1);
  await must(first.release());
  await must(second);
  expect([...codes]).toEqual([null]);
});

test.each<[unknown, string]>([
  [null, "held"],
  [60_000n, "held"],
  [1n, "lost"],
])("a hold with the renewForMs %o is %s after its TTL", async (given, state) => {
  const { name } = setUp();
  const url = String(connect.endpoints()[0]);
  const replicas = new Replicas("2021-03-01T12:00Z", { url, name });
  const { locks } = replicas.connect().client;
  const hold = await must(locks.acquire(name, { ttlMs, renewForMs: given as number }));
  await replicas.pass(ttlMs);
  expect(hold.state).toBe(state);
});

test("a barrier waits for a waitMs that is a string", async () => {
  const { client, config, name } = setUp();
  const first = client.barriers.arrive(name, { parties: 2, waitMs: "30000" as never });
  await expect.poll(async () => (await config.get(name)).ok).toBe(true);
  await must(client.barriers.arrive(name, { parties: 2 }));
  expect(await must(first)).toMatchObject({ passed: true });
});

test("a set is acquired with a waitMs that is a string", async () => {
  const { client, name } = setUp();
  const acquired = await client.locks.acquireAll([name], { ttlMs, waitMs: "30000" as never });
  expect(acquired).toMatchObject({ ok: true });
});

test("NaN warns where it means no limit", async () => {
  const { client, warnings, name } = setUp();
  await must(client.locks.acquire(name, { ttlMs, renewForMs: Number.NaN }));
  for (const leasesMax of [null, 1, Number.NaN])
    await client.identity.limitPrincipal(name, { leasesMax });
  expect(warnings).toEqual([
    expect.stringContaining("options.renewForMs is NaN"),
    expect.stringContaining("limits.leasesMax is NaN"),
  ]);
});

test.each([
  ["a fractional TTL", { ttlMs: 15_000.5 }],
  ["a fractional time limit", { timeLimitMs: 15_000.5 }],
  ["an empty owner", { owner: "" }],
  ["an overlong owner", { owner: "€".repeat(100) }],
])("a schedule with %s runs", async (_, options) => {
  const url = String(connect.endpoints()[0]);
  const replicas = new Replicas("2021-03-01T11:59:59Z", { url, name: setUp().name });
  await replicas.start("ada", options);
  await replicas.pass(1_000);
  expect([...replicas.starts, ...replicas.reported()]).toEqual(["ada 01T12:00"]);
});

test.each([
  [new Set(["secret"]), 'the value for "k" has the type Set, which is written as {}'],
  [{ a: [new Map([["secret", 1]])] }, '"a.0" in the value for "k" has the type Map'],
  [{ a: /secret/ }, "type RegExp"],
  [{ a: new Error("secret") }, "type Error"],
  [{ a: Promise.resolve() }, "type Promise"],
  [new ArrayBuffer(1), "type ArrayBuffer"],
  [{ a: new Uint8Array(1) }, "a field for each item"],
  [Number.NaN, "written as null"],
  [{ a: Number.POSITIVE_INFINITY }, "written as null"],
  [{ a: new Date(Number.NaN) }, "written as null"],
])("a put of %o succeeds, and warns once", async (value, message) => {
  const { config, warnings } = setUp();
  for (const _ of [1, 2]) await must(config.put("k", value));
  expect(warnings).toEqual([expect.stringContaining(message)]);
  expect(warnings[0]).not.toContain("secret");
});

type Write = (config: KeyholdClient["config"], key: string, value: unknown) => Promise<unknown>;

test.each(
  Object.entries<Write>({
    update: (c, key, value) => c.update(key, () => value),
    patch: (c, key, value) => c.patch(key, value),
    transact: (c, key, value) => c.transact({ writes: [{ key, value }] }),
    propose: (c, key, value) => c.requests.propose([{ key, value }]),
    "rollouts.start": (c, key, value) => c.rollouts.start(key, value, { steps: [{ percent: 5 }] }),
  }),
)("%s warns of a Set", async (_, write) => {
  const { config, warnings, name } = setUp();
  await must(config.put(name, {}));
  await write(config, name, { tags: new Set([1]) });
  expect(warnings).toEqual([expect.stringMatching(/tags" in .* has the type Set/)]);
});

test("values that the client's JSON preserves get no warning", async () => {
  const stringify = (value: unknown) =>
    JSON.stringify(value, (_, part) => (part instanceof Set ? [...part] : part));
  const { config, warnings } = setUp({ json: { parse: JSON.parse, stringify } });
  const own = { inner: new Map(), toJSON: () => 1 };
  await must(config.put("k", [null, {}, { 0: 1, a: undefined }, new Date(), own, new Set([1])]));
  await must(config.transact({ writes: [{ key: "k", value: new Uint8Array(1) }] }));
  expect(warnings).toEqual([]);
});

test.each(
  [undefined, z.object({ a: z.unknown() })].flatMap((schema) => [
    { schema, initial: 0n, stored: "7" },
    { schema, initial: { id: 0n }, stored: { id: 7 } },
    { schema, initial: Number.POSITIVE_INFINITY, stored: null },
    { schema, initial: new Set([1]), stored: {} },
  ]),
)("a live config goes from the default $initial to $stored and back (%#)", async (given) => {
  const { schema, initial, stored } = given;
  const { config, name } = setUp();
  const live = config.live(`${name}/`, { defaults: { a: initial }, ...(schema && { schema }) });
  await must(live.ready());
  const seen: unknown[] = [];
  live.onChange(({ value }) => seen.push(value.a));
  await must(config.put(`${name}/a`, stored));
  await must(config.delete(`${name}/a`));
  await expect.poll(() => seen).toEqual([stored, initial]);
});

async function putNested(key: string, levels: number, leaf = "1"): Promise<void> {
  const bytes = new TextEncoder().encode('{"a":'.repeat(levels) + leaf + "}".repeat(levels));
  await must(connect().config.put(key, bytes, { contentType: "application/json" }));
}

test.each<Partial<ClientOptions>>([
  { callsOver: "socket" },
  { callsOver: "rest" },
  { json: { parse: JSON.parse, stringify: JSON.stringify } },
])("a list and a watch return a value that is nested 100,000 deep (%#)", async (options) => {
  const { client, name } = setUp(options);
  const [prefix, key] = [`${name}/`, `${name}/deep`];
  await putNested(key, 100_000);
  expect((await must(client.config.list({ prefix }))).items.map((one) => one.key)).toEqual([key]);
  const counts: number[] = [];
  for await (const item of client.watch({ prefix })) {
    if (item.kind === "snapshot") {
      counts.push(item.config.length);
      await putNested(key, 100_000, "2");
    } else if (item.kind === "events") {
      counts.push(item.events.length);
      break;
    }
  }
  expect(counts).toEqual([1, 1]);
});

test.each([{}, { resolve: true }, { merge: "deep" as const }])(
  "a live config with %o rejects only the key that is nested too deeply",
  async (options) => {
    const { config, warnings, name } = setUp();
    const prefixes = [`${name}/base/`, `${name}/prod/`];
    for (const prefix of prefixes) await putNested(`${prefix}fine`, 1_000);
    await putNested(`${name}/prod/deep`, 100_000);
    const live = config.live(prefixes, options);
    expect(Object.keys(await must(live.ready({ timeoutMs: 3_000 })))).toEqual(["fine"]);
    expect(live.status.rejected).toEqual([
      { name: "deep", detail: expect.stringContaining("more than 1000 levels") },
    ]);
    expect(warnings).toEqual([expect.stringContaining(`${name}/prod/deep`)]);
    await must(config.put(`${name}/prod/deep`, 1));
    await expect.poll(() => live.value?.["deep"]).toBe(1);
  },
);

test.each([900, 100_000])("a reference that adds %i levels to 900 is rejected", async (levels) => {
  const { config, name } = setUp();
  await putNested(name, levels);
  await putNested(`${name}/a`, 900, `{"$ref":"keyhold:${name}"}`);
  const live = config.live(`${name}/`, { resolve: true });
  await must(live.ready({ timeoutMs: 3_000 }));
  expect(live.status.rejected).toMatchObject([{ name: "a" }]);
});
