/** What a JavaScript program without types is told about its mistakes. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { must } from "./test-cluster-clients.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

// biome-ignore lint/suspicious/noExplicitAny: these calls are wrong on purpose
type Untyped = any;
type Case = [call: (client: Untyped) => unknown, message: string];

function connect(options: object = {}) {
  const warnings: string[] = [];
  const client: Untyped = createClient({
    endpoints: [api.url],
    environment: { warn: (message) => warnings.push(message) },
    ...options,
  });
  onTestFinished(() => client.shutdown());
  return { client, warnings };
}

const named = (cases: Case[]) => cases.map(([call, message]) => ({ call, message }));
const ttlMs = 15_000;
const work = () => "done";

test.each(
  named([
    [(c) => c.locks.acquire("a", { ttl: 5 }), 'option "ttl". It supports ttlMs,'],
    [(c) => c.identity.createToken({ principal: "p", ttl: 5 }), '"ttl" in token. It supports'],
    [(c) => c.config.delete("k", { dryRun: true }), '"dryRun". It supports expect, guard,'],
    [(c) => c.config.live("w/", { default: {} }), 'option "default"'],
    [(c) => c.config.live("w/", { cache: "a.json" }), "such as cacheFile(path)"],
    [(c) => c.config.live("w/").ready(2_000), "in live.ready(options), options is 2000"],
    [(c) => c.config.put("w", 1, "text/plain"), "options is a string: it must be an object"],
    [(c) => c.config.put("w", 1, AbortSignal.abort()), "options is an AbortSignal"],
    [(c) => c.config.put("w", 1, {}, work), "the next argument is a function"],
    [(c) => c.config.put("k", 1, { leaseId: { leaseId: "l1" } }), "options.leaseId is an object"],
    [(c) => c.config.put("k", 1, { comment: 5 }), "options.comment is 5"],
    [(c) => c.config.deletePrefix("w/", { dryRun: "true" }), "options.dryRun is a string"],
    [(c) => c.config.rollouts.start("k", 1, { steps: [], labels: new Map() }), "is a collection"],
    [(c) => c.leases.grant({}), "ttlMs is missing: it must be a number from 500 to 86400000"],
    [(c) => c.locks.acquire("a", { ttlMs: "15s" }), "options.ttlMs is a string: it must be a"],
    [(c) => c.locks.acquire("a", { ttlMs, waitMs: "5000" }), "options.waitMs is a string"],
    [(c) => c.locks.acquire("a", 5_000), "options is 5000: it must be an object such as { ttlMs,"],
    [
      (c) => c.locks.using("a", work, { ttlMs }),
      "in locks.using(name, options, work), options is a function",
    ],
    [(c) => c.locks.using("a", { ttlMs }, Promise.resolve()), "work is a promise"],
    [(c) => c.locks.acquireAll("abc", { ttlMs }), "names is a string: it must be an array"],
    [(c) => c.locks.resume({ ok: true, value: {} }), "token is a Result (pass its value)"],
    [(c) => c.locks.list("orders/"), "options is a string: it must be an object such as { prefix"],
    [(c) => c.config.list("shop/"), "options is a string: it must be an object such as { prefix"],
    [(c) => c.watch("shop/"), "options is a string: it must be an object such as { prefix"],
    [(c) => c.watch({ prefix: "a", from: 7 }), 'from is 7: it must be "snapshot", "now" or'],
    [(c) => c.cluster.transfer("n2"), "options is a string: it must be an object such as { to"],
    [(c) => c.elections.lead("e", { ttlMs }), "work is missing: it must be a function"],
    [
      (c) => c.jobs.schedule("j", { cron: "@daily", rerun: true, timezone: "UTC" }, work),
      'option "timezone"',
    ],
    [
      (c) => c.jobs.run("j", { tick: 1, rerun: true, tz: "UTC" }, work),
      '"tz". It supports cron, timeZone,',
    ],
    [(c) => c.jobs.run("j", { tick: 1, rerun: null }, work), "options.rerun is null"],
    [(c) => c.config.update("k", 5), "compute is 5: it must be a function"],
    [(c) => c.config.transact([{ key: "k", value: 1 }]), "transaction is an array"],
    [(c) => c.config.transact({ writes: ["k"] }), "transaction.writes[0] is a string"],
    [(c) => c.config.transact({ conditions: [{ lock: "a" }], writes: [] }), "[0].lock is a string"],
    [(c) => c.config.put("k", 1, { guard: { ok: true, value: {} } }), "guard is a Result"],
    [(c) => c.config.get("k", { signal: new AbortController() }), "it must be an AbortSignal"],
    [(c) => c.config.get("k", { schema: { type: "object" } }), "it must be a Standard Schema"],
    [(c) => c.config.live("p/").onChange("theme", work), "listener is a string"],
    [(c) => c.config.requests.approve(7), "request is 7: it must be a change request"],
    [(c) => c.identity.putPrincipal("ann", "admin"), "roles is a string: it must be an array"],
  ]),
)("a call that cannot work throws: $message", async ({ call, message }) => {
  const thrown = (async () => call(connect().client))();
  await expect(thrown).rejects.toThrow(message);
  await expect(thrown).rejects.toBeInstanceOf(TypeError);
});

test("a method that returns no promise throws at once", () => {
  expect(() => connect().client.watch("shop/")).toThrow(TypeError);
});

test.each(
  named([
    [(c) => c.config.put(undefined, 1), "key is missing: it must be a string"],
    [(c) => c.config.get({ key: "k" }), "key is an object: it must be a string"],
    [(c) => c.locks.acquire(["a", "b"], { ttlMs }), "name is an array"],
    [(c) => c.leases.revoke({ ok: true, value: {} }), "leaseId is a Result"],
    [(c) => c.groups.join("g", { ttlMs }, work), "options.member is missing"],
    [(c) => c.locks.acquire("a", { ttlMs: 499 }), "500"],
    [(c) => c.leases.grant({ ttlMs: 499 }), "500"],
  ]),
)("wrong data is an error result: $message", async ({ call, message }) => {
  expect(await call(connect().client)).toMatchObject({
    error: { code: "invalid_request", detail: expect.stringContaining(message) },
  });
});

test("no message quotes a string", async () => {
  const thrown = await connect().client.config.put("k", 1, "hunter2").catch(String);
  expect(thrown).toMatch(/^TypeError: \D*$/);
});

test("loose arguments work", async () => {
  const { client, warnings } = connect({ requestTimeoutMs: "9000", region: undefined });
  await must(client.config.put(42, 1, { comment: null, signal: null, timeoutMs: "9000" }));
  await must(client.config.get(42, null));
  await must(client.config.list({ limit: "10" }));
  await must(client.config.changes());
  await must(client.config.live("loose/", { signal: null }).ready());
  await must(client.locks.acquireAll(new Set(["set/a", "set/b"]), { ttlMs }));
  client.close(work);
  expect(warnings).toEqual([]);
});

test.each([
  [{ tokn: "x" }, 'createClient does not support the option "tokn". It supports endpoints,'],
  [{ retry: 3 }, "options.retry is 3: it must be an object such as { attempts"],
  [{ ca: "ca.pem" }, "options.ca is a string: it must be the text of a PEM file"],
  [{ hooks: { setback() {} } }, 'the option "setback" in options.hooks. It supports call, retry.'],
])("createClient throws for %o", (options, message) => {
  expect(() => connect(options)).toThrow(message);
});

test("hooks may be the instance of a class with fields of its own", async () => {
  class Counter {
    calls = 0;
    call = () => void this.calls++;
  }
  const hooks = new Counter();
  await must(connect({ hooks }).client.config.put("hooked", 1));
  expect(hooks.calls).toBe(1);
});

test("shutdown can be the listener of a process signal", async () => {
  const { client } = connect();
  await expect(client.shutdown("soon")).rejects.toThrow("options is a string");
  await expect(client.shutdown({ timeout: 5 })).rejects.toThrow('option "timeout"');
  await client.shutdown("SIGTERM", 15);
  expect(await client.config.get("k")).toMatchObject({ error: { code: "aborted" } });
});

test("a transaction's write with delete: false stores its value", async () => {
  const { config } = connect().client;
  await must(config.transact({ writes: [{ key: "kept", value: 1, delete: false }] }));
  expect(await config.get("kept")).toMatchObject({ value: { value: 1 } });
});

test("a patch takes the same forms of expect as a put", async () => {
  const { config } = connect().client;
  const { modRevision } = await must<Untyped>(config.put("patched", { a: 1 }));
  await must(config.patch("patched", { a: 2 }, { expect: modRevision }));
  await must(config.patch("patched", { a: 3 }, { expect: "exists" }));
  await expect(config.patch("patched", {}, { expect: { modRevision } })).rejects.toThrow(/^expect/);
});
