import { afterEach, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import type { ClientOptions } from "../../../openapi/client/options.ts";
import { until } from "../../kit/until.ts";
import { ManualClock } from "./manual-clock.ts";

type Operation = { readonly operation: string; readonly key: string } & Record<string, unknown>;
type ReceivedRequest = {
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
  body: {
    type: `urn:keyhold:problem:${code}`,
    title: code,
    status,
    code,
    detail: code,
    retryAfterMs: 0,
    ...more,
  },
});
const jsonOf = ({ status, body }: Answered) => new Response(JSON.stringify(body), { status });

const clients: KeyholdClient[] = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

/** Creates a client whose requests go to a handler. */
function scripted(
  reply: (received: ReceivedRequest, count: number) => Promise<Response> | Response,
  options: Partial<ClientOptions> = {},
) {
  const received: ReceivedRequest[] = [];
  const fetch = async (request: Request): Promise<Response> => {
    const path = new URL(request.url).pathname;
    if (path === "/livez")
      return new Response('{"status":"ok"}', { headers: { "keyhold-position": "s1.7" } });
    const text = await request.text();
    const operations =
      path === "/v1/batch" ? (JSON.parse(text) as { operations: Operation[] }).operations : [];
    received.push({ path, operations, headers: request.headers, signal: request.signal });
    return reply(received.at(-1) as ReceivedRequest, received.length);
  };
  const client = createClient({
    endpoints: ["http://n1"],
    ...options,
    environment: { random: () => 0, fetch, ...options.environment },
  });
  clients.push(client);
  return { client, received };
}

/** Responds to every operation with `of`, batched or not. */
const each =
  (of: (key: string, received: ReceivedRequest) => Answered) =>
  (received: ReceivedRequest): Response => {
    if (received.path !== "/v1/batch")
      return jsonOf(of(decodeURIComponent(received.path.split("/").at(-1) ?? ""), received));
    return jsonOf({
      status: 200,
      body: { answers: received.operations.map(({ key }) => of(key, received)) },
    });
  };

/** A request whose response the test releases. */
function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

const pathsOf = (received: readonly ReceivedRequest[]) => received.map(({ path }) => path);
const keysOf = ({ operations }: ReceivedRequest) => operations.map(({ key }) => key);

test("concurrent calls share a batch, and a lone call is sent unbatched", async () => {
  const { client, received } = scripted(each(written), {
    environment: { clock: new ManualClock() },
  });
  await client.config.put("first", 1);
  const results = await Promise.all(
    ["a", "b", "c"].map((key) => client.config.put(key, { key }, { expect: "absent" })),
  );
  expect(results.map((result) => result.ok && result.value.key)).toEqual(["a", "b", "c"]);
  expect(pathsOf(received)).toEqual(["/v1/config/first", "/v1/batch"]);
  const [a, b] = received[1]?.operations ?? [];
  expect(a).toEqual({
    operation: "putConfig",
    key: "a",
    expect: "absent",
    value: { key: "a" },
    idempotencyKey: expect.any(String),
    requestSince: "s1.7",
  });
  expect(b?.["idempotencyKey"]).not.toBe(a?.["idempotencyKey"]);
  expect(received[1]?.headers.get("keyhold-timeout-ms")).toBe("3000");
});

test("concurrent acquires share a batch, even if they would wait", async () => {
  const body = {
    name: "own",
    fence: 44,
    storeId: "s1",
    leaseId: "l44",
    ttlMs: 15_000,
    ticket: null,
  };
  const { client, received } = scripted(
    each((key) => (key === "first" ? written(key) : { status: 200, body })),
  );
  await client.config.put("first", 1);
  const options = { ttlMs: 15_000, waitMs: 60_000 };
  const holds = await Promise.all(["a", "b"].map((name) => client.locks.acquire(name, options)));
  expect(holds.map((result) => result.ok && result.value.fence)).toEqual([44, 44]);
  expect(pathsOf(received)).toEqual(["/v1/config/first", "/v1/batch"]);
  expect(received[1]?.operations).toMatchObject(
    ["a", "b"].map((name) => ({ operation: "acquireLock", name, ...options })),
  );
});

test("each call has its own result, and a retry keeps its idempotency key", async () => {
  const tries = new Map<string, number>();
  const { client, received } = scripted(
    each((key) => {
      tries.set(key, (tries.get(key) ?? 0) + 1);
      if (key === "taken") return refused(412, "revision_mismatch", { actual: 9 });
      return key === "late" && tries.get(key) === 1
        ? refused(504, "outcome_unknown")
        : written(key);
    }),
  );
  const [good, taken, late] = await Promise.all(
    ["good", "taken", "late"].map((key) => client.config.put(key, 1)),
  );
  expect(good?.ok).toBe(true);
  expect(taken).toMatchObject({ ok: false, error: { code: "revision_mismatch", actual: 9 } });
  expect(late?.ok).toBe(true);
  expect(pathsOf(received)).toEqual(["/v1/batch", "/v1/config/late"]);
  expect(received[1]?.headers.get("idempotency-key")).toBe(
    received[0]?.operations[2]?.["idempotencyKey"],
  );
});

test("while two requests are in flight, further calls accumulate and are sent when one completes", async () => {
  const gates = [gate(), gate()] as const;
  const reply = each(written);
  const { client, received } = scripted(async (one, count) => {
    await gates[count - 1]?.opened;
    return reply(one);
  });
  const calls: Promise<unknown>[] = [];
  for (const key of ["1", "2", "3", "4", "5"]) {
    calls.push(client.config.get(key));
    if (Number(key) <= 2) await until(`request ${key}`, () => received.length === Number(key));
    else await new Promise((resolve) => setImmediate(resolve));
  }
  expect(pathsOf(received)).toEqual(["/v1/config/1", "/v1/config/2"]);
  gates[1].open();
  await Promise.all(calls.slice(1));
  expect(received.slice(2).map(keysOf)).toEqual([["3", "4", "5"]]);
  gates[0].open();
  await Promise.all(calls);
});

test("a text value is batched as text", async () => {
  const { client, received } = scripted(each(written));
  await Promise.all([
    client.config.put("a", 'a "b"', { contentType: "text/plain" }),
    client.config.put("b", null),
  ]);
  expect(received[0]?.operations).toMatchObject([
    { value: 'a "b"', contentType: "text/plain" },
    { value: null },
  ]);
});

test("a value is batched only if that does not change it", async () => {
  const { client, received } = scripted(each(written));
  await Promise.all([
    client.config.put("json", { a: 1 }, { contentType: "text/x+json" }),
    client.config.put("pair", "\u{1f511}", { contentType: "text/plain" }),
    client.config.put("half", "\ud83d", { contentType: "text/plain" }),
  ]);
  expect(received.flatMap(({ operations }) => operations.map(({ value }) => value))).toEqual([
    { a: 1 },
    "\u{1f511}",
  ]);
  expect(pathsOf(received)).toContain("/v1/config/half");
});

test("a queued call has a whole attempt from when it is sent", async () => {
  const [clock, held] = [new ManualClock(), gate()];
  const reply = each(written);
  const { client, received } = scripted((one) => held.opened.then(() => reply(one)), {
    environment: { clock },
  });
  const calls: Promise<unknown>[] = [];
  for (const key of ["1", "2"]) {
    calls.push(client.config.put(key, 1));
    await until(`request ${key}`, () => received.length === Number(key));
  }
  calls.push(client.config.put("3", 1));
  await new Promise((resolve) => setImmediate(resolve));
  clock.advance(2_300);
  held.open();
  await Promise.all(calls);
  expect(received.map(({ headers }) => headers.get("keyhold-timeout-ms"))).toEqual([
    "3000",
    "3000",
    "3000",
  ]);
});

test("stale reads and renewals do not wait for writes", async () => {
  const reply = each(written);
  const stuck = new Promise<Response>(() => undefined);
  const { client, received } = scripted((one, count) => (count <= 2 ? stuck : reply(one)), {
    environment: { clock: new ManualClock() },
  });
  for (const key of ["1", "2"]) {
    void client.config.put(key, 1);
    await until(`request ${key}`, () => received.length === Number(key));
  }
  void client.config.put("3", 1);
  void client.config.get("a", { consistency: "stale" });
  void client.config.get("b", { consistency: "stale" });
  void client.leases.keepAlive("l1");
  await until("both", () => received.length === 4);
  expect(pathsOf(received.slice(2)).toSorted()).toEqual(["/v1/batch", "/v1/leases/l1/keepalive"]);
  expect(received.flatMap(keysOf)).toEqual(["a", "b"]);
});

test("a waiter whose node does not long-poll retries after a backoff of at most a quarter of its TTL", async () => {
  const clock = new ManualClock();
  const body = {
    name: "l",
    ticket: 46,
    position: 1,
    leaseId: "l46",
    ttlMs: 2_000,
    idempotencyKey: "x",
  };
  const { client, received } = scripted(() => jsonOf({ status: 202, body }), {
    retry: { delayMsMin: 200, delayMsMax: 5_000 },
    environment: { clock, random: () => 1 },
  });
  void client.locks.acquire("l", { ttlMs: 2_000, waitMs: 60_000 });
  for (const [index, pauseMs] of [200, 400, 500, 500].entries()) {
    await until(`a pause of ${pauseMs} ms`, () => clock.dueInMs()[0] === pauseMs);
    expect(received).toHaveLength(index + 2);
    clock.advance(pauseMs);
  }
});

test("a batch of aborted writes stays in flight until the client is closed", async () => {
  const held = gate();
  const reply = each(written);
  const { client, received } = scripted(async (one) => {
    await held.opened;
    return reply(one);
  });
  const callers = [new AbortController(), new AbortController()] as const;
  const [given, kept] = [
    client.config.put("given", 1, { signal: callers[0].signal }),
    client.config.put("kept", 1, { signal: callers[1].signal }),
  ];
  await until("the batch", () => received.length === 1);
  callers[0].abort();
  expect(await given).toMatchObject({
    ok: false,
    error: { code: "aborted", detail: "aborted; the write may or may not take effect" },
  });
  expect(received[0]?.signal.aborted).toBe(false);
  callers[1].abort();
  expect(await kept).toMatchObject({ ok: false, error: { code: "aborted" } });
  expect(received[0]?.signal.aborted).toBe(false);
  client.close();
  expect(received[0]?.signal.aborted).toBe(true);
  held.open();
});

test("aborting one read does not affect the others, and aborting the last cancels the request", async () => {
  const { client, received } = scripted(() => new Promise(() => {}));
  const callers = [new AbortController(), new AbortController()];
  for (const { signal } of callers) void client.config.get("k", { signal });
  await until("the batch", () => received.length === 1);
  const cancelled = callers.map((caller) => {
    caller.abort();
    return received[0]?.signal.aborted;
  });
  expect(cancelled).toEqual([false, true]);
});

test("an aborted call is not resent when its batch is rejected", async () => {
  const held = gate();
  const alone = each(written);
  const { client, received } = scripted(async (one) => {
    await held.opened;
    return one.path === "/v1/batch" ? jsonOf(refused(400, "invalid_request")) : alone(one);
  });
  const caller = new AbortController();
  const [given, kept] = [
    client.config.put("given", 1, { signal: caller.signal }),
    client.config.put("kept", 1),
  ];
  await until("the batch", () => received.length === 1);
  caller.abort();
  expect(await given).toMatchObject({ ok: false, error: { code: "aborted" } });
  held.open();
  expect(await kept).toMatchObject({ ok: true });
  expect(pathsOf(received)).toEqual(["/v1/batch", "/v1/config/kept"]);
});

test("an argument that no URL can hold is invalid_request, even when its whole batch is rejected", async () => {
  const alone = each(written);
  const { client, received } = scripted((one) =>
    one.path === "/v1/batch" ? jsonOf(refused(400, "invalid_request")) : alone(one),
  );
  const [odd, plain] = await Promise.all([
    client.config.put("odd", "x", { contentType: "text/plain; name=\u{1f511}" }),
    client.config.put("plain", "x"),
  ]);
  expect(odd).toMatchObject({ ok: false, error: { code: "invalid_request" } });
  expect(plain).toMatchObject({ ok: true });
  expect(pathsOf(received)).toEqual(["/v1/batch", "/v1/config/plain"]);
});

test("a call that times out or is aborted before it is sent has a definite outcome", async () => {
  const clock = new ManualClock();
  const { client, received } = scripted(() => new Promise(() => undefined), {
    environment: { clock },
  });
  const under: Promise<unknown>[] = [];
  for (const key of ["1", "2"]) {
    under.push(client.config.put(key, 1));
    await until(`request ${key}`, () => received.length === Number(key));
  }
  const caller = new AbortController();
  const [late, given] = [
    client.config.put("late", 1, { timeoutMs: 2_000 }),
    client.config.put("given", 1, { signal: caller.signal }),
  ];
  await new Promise((resolve) => setImmediate(resolve));
  caller.abort();
  expect(await given).toMatchObject({
    ok: false,
    error: {
      code: "aborted",
      detail: "the client was shut down or closed, or the call's signal aborted",
    },
  });
  clock.advance(2_000);
  expect(await late).toMatchObject({ ok: false, error: { code: "unreachable" } });
  expect(received).toHaveLength(2);
  client.close();
  await Promise.all(under);
});

test("a node without the batch route gets single requests from then on", async () => {
  const alone = each(written);
  const { client, received } = scripted((one) =>
    one.path === "/v1/batch" ? jsonOf(refused(404, "not_found")) : alone(one),
  );
  for (let round = 0; round < 2; round++) {
    const results = await Promise.all(["a", "b"].map((key) => client.config.put(key, 1)));
    expect(results.every(({ ok }) => ok)).toBe(true);
  }
  expect(pathsOf(received).filter((path) => path === "/v1/batch")).toHaveLength(1);
  expect(received).toHaveLength(5);
});

test("large values, bytes, waits, and reads that overflowed a batch response are sent unbatched", async () => {
  const { client, received } = scripted(
    each((key, { path }) =>
      key === "wide" && path === "/v1/batch"
        ? refused(503, "overloaded", { limit: "batchAnswerBytes" })
        : written(key),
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
  expect(pathsOf(received).toSorted()).toEqual([
    "/v1/batch",
    "/v1/config/bytes",
    "/v1/config/hasty",
    "/v1/config/large",
    "/v1/config/later",
    "/v1/config/wide",
  ]);
  expect(received.flatMap(keysOf)).toEqual(["wide", "narrow"]);
});

test("a broken connection during a batch counts as one attempt of each call", async () => {
  const reply = each(written);
  const { client, received } = scripted((one, count) => {
    if (count === 1)
      throw Object.assign(new TypeError("fetch failed"), { cause: { code: "ECONNRESET" } });
    return reply(one);
  });
  const results = await Promise.all(["a", "b"].map((key) => client.config.put(key, 1)));
  expect(results.every(({ ok }) => ok)).toBe(true);
  const names = received.flatMap(({ operations }) =>
    operations.map((operation) => operation["idempotencyKey"]),
  );
  expect(new Set(names.slice(0, 2)).size).toBe(2);
  expect(names.slice(2).every((name) => names.slice(0, 2).includes(name))).toBe(true);
});
