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
  [60_000, "held"],
  [1, "lost"],
])("a hold with the renewForMs %o is %s after its TTL", async (given, state) => {
  const { name } = setUp();
  const url = String(connect.endpoints()[0]);
  const replicas = new Replicas("2021-03-01T12:00Z", { url, name });
  const { locks } = replicas.connect().client;
  const hold = await must(locks.acquire(name, { ttlMs, renewForMs: given as number }));
  await replicas.pass(ttlMs);
  expect(hold.state).toBe(state);
});

test("a limit that is NaN or a string throws", async () => {
  const { client, name } = setUp();
  const { locks, barriers, identity } = client;
  const waitMs = "30000" as never;
  for (const [call, message] of [
    [() => barriers.arrive(name, { parties: 2, waitMs }), "waitMs is a string"],
    [() => locks.acquireAll([name], { ttlMs, waitMs }), "waitMs is a string"],
    [() => locks.acquire(name, { ttlMs, renewForMs: Number.NaN }), "renewForMs is NaN"],
    [() => identity.limitPrincipal(name, { leasesMax: Number.NaN }), "with a number or null"],
  ] as const)
    await expect(call()).rejects.toThrow(message);
});

test.each([
  ["a fractional TTL", { ttlMs: 15_000.5 }],
  ["a fractional time limit", { timeLimitMs: 15_000.5 }],
  ["an empty owner", { owner: "" }],
  ["an overlong owner", { owner: "€".repeat(100) }],
])("a schedule with %s runs", async (_, options) => {
  const url = String(connect.endpoints()[0]);
  const replicas = new Replicas("2021-03-01T11:59:59Z", { url, name: setUp().name });
  await replicas.start("ada", { ...options, rerun: true });
  await replicas.pass(1_000);
  expect([...replicas.starts, ...replicas.reported()]).toEqual(["ada 01T12:00"]);
});

test.each([
  [new Set(["secret"]), "the value is of the type Set, which JSON cannot represent"],
  [{ a: [new Map([["secret", 1]])] }, '"a.0" in the value is of the type Map'],
  [{ a: /secret/ }, "type RegExp"],
  [{ a: Object.assign(new Error("secret"), { code: 1 }) }, "type Error"],
  [Promise.resolve(), "type Promise"],
  [new ArrayBuffer(1), "type ArrayBuffer"],
  [{ a: new Uint8Array(1) }, "type Uint8Array"],
  [undefined, "is undefined"],
  [Number.NaN, "is NaN"],
  [{ a: Number.POSITIVE_INFINITY }, "is Infinity"],
  [{ a: new Date(Number.NaN) }, "is an invalid Date"],
  [{ a: Date.now }, "is a function"],
  [[1, undefined], '"1" in the value is undefined'],
])("a put of %o throws, and writes nothing", async (value, message) => {
  const { config, name } = setUp();
  const thrown = await config.put(name, value).catch(String);
  expect(thrown).toEqual(expect.stringContaining(message));
  expect(thrown).not.toContain("secret");
  expect(await config.get(name)).toMatchObject({ error: { code: "key_not_found" } });
});

type Write = (config: KeyholdClient["config"], key: string, value: unknown) => Promise<unknown>;

test.each(
  Object.entries<Write>({
    update: (c, key, value) => c.update(key, () => value),
    patch: (c, key, value) => c.patch(key, value),
    transact: (c, key, value) => c.transact({ writes: [{ key, value }] }),
    condition: (c, key, value) => c.transact({ conditions: [{ key, value }], writes: [] }),
    check: (c, key, value) => c.check(key, value),
    propose: (c, key, value) => c.requests.propose([{ key, value }]),
    "rollouts.start": (c, key, value) => c.rollouts.start(key, value, { steps: [{ percent: 5 }] }),
  }),
)("%s throws for a Set", async (_, write) => {
  const { config, name } = setUp();
  await must(config.put(name, {}));
  await expect(write(config, name, { tags: new Set([1]) })).rejects.toThrow(/"tags" in .* Set/);
  expect(await must(config.get(name))).toMatchObject({ version: 1 });
});

test("a write that has both a value and delete throws", async () => {
  const { config, name: key } = setUp();
  await must(config.put(key, 1));
  const writes = [{ key, value: 3, delete: true }];
  await expect(config.transact({ writes })).rejects.toThrow("both a value and delete");
  await expect(config.requests.propose(writes)).rejects.toThrow("both a value and delete");
  expect(await must(config.get(key))).toMatchObject({ value: 1 });
  await must(config.transact({ writes: [{ key, value: undefined, delete: true }] }));
});

test("a lock call with a timeoutMs of 0 tries once", async () => {
  const { client, name } = setUp();
  const options = { timeoutMs: 0 };
  const inner = () => client.locks.acquire(name, options).then(({ error }) => error?.code);
  expect(await client.locks.using(name, options, inner)).toEqual({ ok: true, value: "lock_held" });
});

test("work that returns its own ok: false is told to wrap it", async () => {
  const { client, name } = setUp();
  const { error } = await client.locks.using(name, {}, () => ({ ok: false, reason: "sold out" }));
  expect(error).toMatchObject({ code: "work_failed", detail: expect.stringContaining("wrap it") });
});

test("a call after a shutdown names it", async () => {
  const { client, name } = setUp();
  await client.shutdown();
  for (const call of [
    client.config.get(name),
    client.config.put(name, 1),
    client.locks.acquire(name),
  ])
    expect((await call).error?.detail).toContain("shut down");
});

test.each([['{"size":2}'], [[{ op: "remove", path: "/size" }]], [null], [false]])(
  "a patch of %j throws, because it would replace the value",
  async (patch) => {
    const { config, name } = setUp();
    await must(config.put(name, { size: 1 }));
    await expect(config.patch(name, patch)).rejects.toThrow("a patch must be an object");
    expect((await must(config.get(name))).value).toEqual({ size: 1 });
  },
);

test("values that the client's JSON preserves are written", async () => {
  const stringify = (value: unknown) =>
    JSON.stringify(value, (_, part) => (part instanceof Set ? [...part] : part));
  const { config } = setUp({ json: { parse: JSON.parse, stringify } });
  class Pool {
    size = 1;
    grow = () => this.size++;
  }
  const tagged = { [Symbol.toStringTag]: "Module", a: 1 };
  const own = { inner: new Map(), toJSON: () => 1 };
  await must(
    config.put("k", [
      null,
      {},
      { 0: 1, a: undefined },
      new Date(0),
      own,
      new Set([1]),
      new Pool(),
      tagged,
    ]),
  );
  expect((await must(config.getText("k"))).text).toBe(
    '[null,{},{"0":1},"1970-01-01T00:00:00.000Z",1,[1],{"size":1},{"a":1}]',
  );
  await must(config.transact({ writes: [{ key: "k", value: new Uint8Array(1) }] }));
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

test.each([{}, { resolve: false }, { merge: "deep" as const }])(
  "a live config with %o rejects only the key that is nested too deeply",
  async (options) => {
    const { config, warnings, name } = setUp();
    const prefixes = [`${name}/base/`, `${name}/prod/`];
    for (const prefix of prefixes) await putNested(`${prefix}fine`, 1_000);
    await putNested(`${name}/prod/deep`, 100_000);
    const live = config.live(prefixes, options);
    expect(await live.ready()).toMatchObject({ error: { code: "invalid_value" } });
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
  const live = config.live(`${name}/`);
  expect(await live.ready()).toMatchObject({ error: { code: "invalid_value" } });
  expect(live.status.rejected).toMatchObject([{ name: "a" }]);
});
