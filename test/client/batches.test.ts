/**
 * This file tests how calls travel together: which share a request, and that each of them ends as if it had travelled alone.
 */
import { afterEach, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../openapi/client/index.ts";
import type { ClientOptions } from "../../openapi/client/options.ts";
import { until } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

type Operation = { readonly operation: string; readonly key: string } & Record<string, unknown>;
type Asked = {
  readonly path: string;
  readonly operations: readonly Operation[];
  readonly headers: Headers;
  readonly signal: AbortSignal;
};
type Answered = { readonly status: number; readonly body: object };

const written = (key: string): Answered => ({
  status: 201,
  body: { key, created: true, version: 1, createRevision: 7, modRevision: 7 },
});
const refused = (status: number, code: string, more: object = {}): Answered => ({
  status,
  body: { type: `urn:keyhold:problem:${code}`, title: code, status, code, detail: code, retryAfterMs: 0, ...more },
});
const jsonOf = ({ status, body }: Answered) => new Response(JSON.stringify(body), { status });

const clients: KeyholdClient[] = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

/** A client whose requests `answer` gets; what it answers for each operation comes back in one body. */
function scripted(answer: (asked: Asked, count: number) => Promise<Response> | Response, options: Partial<ClientOptions> = {}) {
  const asked: Asked[] = [];
  const fetch = async (request: Request): Promise<Response> => {
    const path = new URL(request.url).pathname;
    if (path === "/livez") return new Response('{"status":"ok"}', { headers: { "keyhold-position": "s1.7" } });
    const text = await request.text();
    const operations = path === "/v1/batch" ? (JSON.parse(text) as { operations: Operation[] }).operations : [];
    asked.push({ path, operations, headers: request.headers, signal: request.signal });
    return answer(asked.at(-1) as Asked, asked.length);
  };
  const client = createClient({
    endpoints: ["http://n1"],
    ...options,
    environment: { random: () => 0, fetch, ...options.environment },
  });
  clients.push(client);
  return { client, asked };
}

/** Answers every operation with `of`, in a batch or alone. */
const each =
  (of: (key: string, asked: Asked) => Answered) =>
  (asked: Asked): Response => {
    if (asked.path !== "/v1/batch") return jsonOf(of(decodeURIComponent(asked.path.split("/").at(-1) ?? ""), asked));
    return jsonOf({ status: 200, body: { answers: asked.operations.map(({ key }) => of(key, asked)) } });
  };

/** A request that is answered when the test says so. */
function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

const pathsOf = (asked: readonly Asked[]) => asked.map(({ path }) => path);
const keysOf = ({ operations }: Asked) => operations.map(({ key }) => key);

test("calls that begin together travel together, and one that is alone goes alone", async () => {
  const { client, asked } = scripted(each(written), { environment: { clock: new ManualClock() } });
  await client.config.put("first", 1);
  const results = await Promise.all(["a", "b", "c"].map((key) => client.config.put(key, { key }, { expect: "absent" })));
  expect(results.map((result) => result.ok && result.value.key)).toEqual(["a", "b", "c"]);
  expect(pathsOf(asked)).toEqual(["/v1/config/first", "/v1/batch"]);
  const [a, b] = asked[1]?.operations ?? [];
  expect(a).toEqual({
    operation: "putConfig",
    key: "a",
    expect: "absent",
    value: { key: "a" },
    idempotencyKey: expect.any(String),
    requestSince: "s1.7",
  });
  expect(b?.["idempotencyKey"]).not.toBe(a?.["idempotencyKey"]);
  expect(asked[1]?.headers.get("keyhold-timeout-ms")).toBe("3000");
});

test("acquires that begin together travel together, also when they would wait", async () => {
  const body = { name: "own", fence: 44, storeId: "s1", leaseId: "l44", ttlMs: 15_000, ticket: null };
  const { client, asked } = scripted(each((key) => (key === "first" ? written(key) : { status: 200, body })));
  await client.config.put("first", 1);
  const options = { ttlMs: 15_000, waitMs: 60_000 };
  const holds = await Promise.all(["a", "b"].map((name) => client.locks.acquire(name, options)));
  expect(holds.map((result) => result.ok && result.value.fence)).toEqual([44, 44]);
  expect(pathsOf(asked)).toEqual(["/v1/config/first", "/v1/batch"]);
  expect(asked[1]?.operations).toMatchObject(["a", "b"].map((name) => ({ operation: "acquireLock", name, ...options })));
});

test("each call has its own result, and what can be repeated is repeated under the same name", async () => {
  const tries = new Map<string, number>();
  const { client, asked } = scripted(
    each((key) => {
      tries.set(key, (tries.get(key) ?? 0) + 1);
      if (key === "taken") return refused(412, "revision_mismatch", { actual: 9 });
      return key === "late" && tries.get(key) === 1 ? refused(504, "outcome_unknown") : written(key);
    }),
  );
  const [good, taken, late] = await Promise.all(["good", "taken", "late"].map((key) => client.config.put(key, 1)));
  expect(good?.ok).toBe(true);
  expect(taken).toMatchObject({ ok: false, error: { code: "revision_mismatch", actual: 9 } });
  expect(late?.ok).toBe(true);
  expect(pathsOf(asked)).toEqual(["/v1/batch", "/v1/config/late"]);
  expect(asked[1]?.headers.get("idempotency-key")).toBe(asked[0]?.operations[2]?.["idempotencyKey"]);
});

test("while two requests are under way the next calls gather, and leave together when one is answered", async () => {
  const gates = [gate(), gate()] as const;
  const answer = each(written);
  const { client, asked } = scripted(async (one, count) => {
    await gates[count - 1]?.opened;
    return answer(one);
  });
  const calls: Promise<unknown>[] = [];
  for (const key of ["1", "2", "3", "4", "5"]) {
    calls.push(client.config.get(key));
    if (Number(key) <= 2) await until(`request ${key}`, () => asked.length === Number(key));
    else await new Promise((resolve) => setImmediate(resolve));
  }
  expect(pathsOf(asked)).toEqual(["/v1/config/1", "/v1/config/2"]);
  gates[1].open();
  await Promise.all(calls.slice(1));
  expect(asked.slice(2).map(keysOf)).toEqual([["3", "4", "5"]]);
  gates[0].open();
  await Promise.all(calls);
});

test("beside a batch no smaller one leaves", async () => {
  const gates = [gate(), gate()] as const;
  const answer = each(written);
  const { client, asked } = scripted(async (one, count) => {
    await gates[count - 1]?.opened;
    return answer(one);
  });
  const call = (keys: readonly string[]) => keys.map((key) => client.config.get(key));
  const calls = call(["1", "2", "3"]);
  await until("the first batch", () => asked.length === 1);
  calls.push(...call(["4", "5"]));
  await new Promise((resolve) => setImmediate(resolve));
  expect(asked).toHaveLength(1);
  calls.push(...call(["6"]));
  await until("another of its size", () => asked.length === 2);
  expect(asked.map(keysOf)).toEqual([
    ["1", "2", "3"],
    ["4", "5", "6"],
  ]);
  for (const { open } of gates) open();
  await Promise.all(calls);
});

test("text travels as text", async () => {
  const { client, asked } = scripted(each(written));
  await Promise.all([client.config.put("a", 'a "b"', { contentType: "text/plain" }), client.config.put("b", null)]);
  expect(asked[0]?.operations).toMatchObject([{ value: 'a "b"', contentType: "text/plain" }, { value: null }]);
});

test("a value is the same in a batch as alone, or it goes alone", async () => {
  const { client, asked } = scripted(each(written));
  await Promise.all([
    client.config.put("json", { a: 1 }, { contentType: "text/x+json" }),
    client.config.put("pair", "\u{1f511}", { contentType: "text/plain" }),
    client.config.put("half", "\ud83d", { contentType: "text/plain" }),
  ]);
  expect(asked.flatMap(({ operations }) => operations.map(({ value }) => value))).toEqual([{ a: 1 }, "\u{1f511}"]);
  expect(pathsOf(asked)).toContain("/v1/config/half");
});

test("a call that waited for others tells its node only the time that it has left", async () => {
  const [clock, held] = [new ManualClock(), gate()];
  const answer = each(written);
  const { client, asked } = scripted((one) => held.opened.then(() => answer(one)), { environment: { clock } });
  const calls: Promise<unknown>[] = [];
  for (const key of ["1", "2"]) {
    calls.push(client.config.put(key, 1));
    await until(`request ${key}`, () => asked.length === Number(key));
  }
  calls.push(client.config.put("3", 1));
  await new Promise((resolve) => setImmediate(resolve));
  clock.advance(2_300);
  held.open();
  await Promise.all(calls);
  expect(asked.map(({ headers }) => headers.get("keyhold-timeout-ms"))).toEqual(["3000", "3000", "700"]);
});

test("stale reads and renewals wait for no write", async () => {
  const answer = each(written);
  const stuck = new Promise<Response>(() => undefined);
  const { client, asked } = scripted((one, count) => (count <= 2 ? stuck : answer(one)), {
    environment: { clock: new ManualClock() },
  });
  for (const key of ["1", "2"]) {
    void client.config.put(key, 1);
    await until(`request ${key}`, () => asked.length === Number(key));
  }
  void client.config.put("3", 1);
  void client.config.get("a", { consistency: "stale" });
  void client.config.get("b", { consistency: "stale" });
  void client.leases.keepAlive("l1");
  await until("both", () => asked.length === 4);
  expect(pathsOf(asked.slice(2)).toSorted()).toEqual(["/v1/batch", "/v1/leases/l1/keepalive"]);
  expect(asked.flatMap(keysOf)).toEqual(["a", "b"]);
});

test("a waiter whose node holds no answer back asks again after a pause, within a quarter of its TTL", async () => {
  const clock = new ManualClock();
  const body = { name: "l", ticket: 46, position: 1, leaseId: "l46", ttlMs: 2_000, idempotencyKey: "x" };
  const { client, asked } = scripted(() => jsonOf({ status: 202, body }), {
    retry: { delayMsMin: 200, delayMsMax: 5_000 },
    environment: { clock, random: () => 1 },
  });
  void client.locks.acquire("l", { ttlMs: 2_000, waitMs: 60_000 });
  for (const [index, pauseMs] of [200, 400, 500, 500].entries()) {
    await until(`a pause of ${pauseMs} ms`, () => clock.dueInMs()[0] === pauseMs);
    expect(asked).toHaveLength(index + 2);
    clock.advance(pauseMs);
  }
});

test("a call that is given up does not end the others, and the last one ends the request", async () => {
  const held = gate();
  const answer = each(written);
  const { client, asked } = scripted(async (one) => {
    await held.opened;
    return answer(one);
  });
  const callers = [new AbortController(), new AbortController()] as const;
  const [given, kept] = [
    client.config.put("given", 1, { signal: callers[0].signal }),
    client.config.put("kept", 1, { signal: callers[1].signal }),
  ];
  await until("the batch", () => asked.length === 1);
  callers[0].abort();
  expect(await given).toMatchObject({
    ok: false,
    error: { code: "aborted", detail: "aborted; the write may or may not take effect" },
  });
  expect(asked[0]?.signal.aborted).toBe(false);
  callers[1].abort();
  expect(await kept).toMatchObject({ ok: false, error: { code: "aborted" } });
  expect(asked[0]?.signal.aborted).toBe(true);
  held.open();
});

test("a call that was given up is not sent alone when its batch is refused", async () => {
  const held = gate();
  const alone = each(written);
  const { client, asked } = scripted(async (one) => {
    await held.opened;
    return one.path === "/v1/batch" ? jsonOf(refused(400, "invalid_request")) : alone(one);
  });
  const caller = new AbortController();
  const [given, kept] = [client.config.put("given", 1, { signal: caller.signal }), client.config.put("kept", 1)];
  await until("the batch", () => asked.length === 1);
  caller.abort();
  expect(await given).toMatchObject({ ok: false, error: { code: "aborted" } });
  held.open();
  expect(await kept).toMatchObject({ ok: true });
  expect(pathsOf(asked)).toEqual(["/v1/batch", "/v1/config/kept"]);
});

test("what only JSON can say is an invalid request, also when its batch is refused as a whole", async () => {
  const alone = each(written);
  const { client, asked } = scripted((one) => (one.path === "/v1/batch" ? jsonOf(refused(400, "invalid_request")) : alone(one)));
  const [odd, plain] = await Promise.all([
    client.config.put("odd", "x", { contentType: "text/plain; name=\u{1f511}" }),
    client.config.put("plain", "x"),
  ]);
  expect(odd).toMatchObject({ ok: false, error: { code: "invalid_request" } });
  expect(plain).toMatchObject({ ok: true });
  expect(pathsOf(asked)).toEqual(["/v1/batch", "/v1/config/plain"]);
});

test("a call that never left has not happened, when its time is over or it is given up", async () => {
  const clock = new ManualClock();
  const { client, asked } = scripted(() => new Promise(() => undefined), { environment: { clock } });
  const under: Promise<unknown>[] = [];
  for (const key of ["1", "2"]) {
    under.push(client.config.put(key, 1));
    await until(`request ${key}`, () => asked.length === Number(key));
  }
  const caller = new AbortController();
  const [late, given] = [
    client.config.put("late", 1, { timeoutMs: 2_000 }),
    client.config.put("given", 1, { signal: caller.signal }),
  ];
  await new Promise((resolve) => setImmediate(resolve));
  caller.abort();
  expect(await given).toMatchObject({ ok: false, error: { code: "aborted", detail: "aborted" } });
  clock.advance(2_000);
  expect(await late).toMatchObject({ ok: false, error: { code: "unreachable" } });
  expect(asked).toHaveLength(2);
  client.close();
  await Promise.all(under);
});

test("a node that knows no batches gets single requests from then on", async () => {
  const alone = each(written);
  const { client, asked } = scripted((one) => (one.path === "/v1/batch" ? jsonOf(refused(404, "not_found")) : alone(one)));
  for (let round = 0; round < 2; round++) {
    const results = await Promise.all(["a", "b"].map((key) => client.config.put(key, 1)));
    expect(results.every(({ ok }) => ok)).toBe(true);
  }
  expect(pathsOf(asked).filter((path) => path === "/v1/batch")).toHaveLength(1);
  expect(asked).toHaveLength(5);
});

test("what does not fit into a batch goes alone: large values, bytes, waits, and reads that found no room", async () => {
  const { client, asked } = scripted(
    each((key, { path }) =>
      key === "wide" && path === "/v1/batch" ? refused(503, "overloaded", { limit: "batchAnswerBytes" }) : written(key),
    ),
  );
  await Promise.all([
    client.config.put("large", "x".repeat(20_000)),
    client.config.put("bytes", new Uint8Array(3)),
    client.config.get("later", { minRevision: 9 }),
    client.config.get("hasty", { timeoutMs: 1_000 }),
    client.config.get("wide"),
    client.config.get("narrow"),
  ]);
  expect(pathsOf(asked).toSorted()).toEqual([
    "/v1/batch",
    "/v1/config/bytes",
    "/v1/config/hasty",
    "/v1/config/large",
    "/v1/config/later",
    "/v1/config/wide",
  ]);
  expect(asked.flatMap(keysOf)).toEqual(["wide", "narrow"]);
});

test("a connection that breaks under a batch is one attempt of each call", async () => {
  const answer = each(written);
  const { client, asked } = scripted((one, count) => {
    if (count === 1) throw Object.assign(new TypeError("fetch failed"), { cause: { code: "ECONNRESET" } });
    return answer(one);
  });
  const results = await Promise.all(["a", "b"].map((key) => client.config.put(key, 1)));
  expect(results.every(({ ok }) => ok)).toBe(true);
  const names = asked.flatMap(({ operations }) => operations.map((operation) => operation["idempotencyKey"]));
  expect(new Set(names.slice(0, 2)).size).toBe(2);
  expect(names.slice(2).every((name) => names.slice(0, 2).includes(name))).toBe(true);
});
