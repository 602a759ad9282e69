import { afterEach, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import type { ClientOptions } from "../../../openapi/client/options.ts";
import { until } from "../../kit/until.ts";
import { type FakeNode, type FakeResponse, json, problem, startFakeNode } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

const opened: { close: () => unknown }[] = [];
afterEach(async () => {
  for (const node of opened.splice(0)) await node.close();
});

async function startNodes(...answers: FakeNode["reply"][]): Promise<readonly FakeNode[]> {
  const nodes = await Promise.all(answers.map((reply) => startFakeNode(reply)));
  opened.push(...nodes);
  return nodes;
}

/** Starts at the first endpoint and never backs off, unless `environment` overrides that. */
function clientOf(nodes: readonly FakeNode[], options: Partial<ClientOptions> = {}) {
  const environment = { random: () => 0, ...options.environment };
  const client = createClient({
    endpoints: nodes.map((node) => node.url),
    ...options,
    environment,
  });
  opened.push(client);
  return client;
}

const written = json(201, {
  key: "k",
  created: true,
  version: 1,
  createRevision: 7,
  modRevision: 7,
});
const entry = {
  key: "k",
  value: 1,
  contentType: "application/json",
  version: 1,
  createRevision: 7,
  modRevision: 7,
  leaseId: null,
  author: null,
  comment: null,
  updatedAt: "2026-01-01T00:00:00.000Z",
};

describe("failover", () => {
  test("an attempt that is aborted is not reported as a timeout of its node", async () => {
    const nodes = await startNodes(() => ({ kind: "hang" }));
    const [retries, abort] = [[], new AbortController()];
    const client = clientOf(nodes, { hooks: { retry: (retry) => retries.push(retry) } });
    const read = client.config.get("k", { signal: abort.signal });
    await until(() => nodes[0].received.length === 1);
    abort.abort();
    expect([(await read).error.code, retries]).toEqual(["aborted", []]);
  });

  test("each timeout doubles the time of the next attempt, twice at most, until a node responds", async () => {
    const clock = new ManualClock();
    const timeouts: number[] = [];
    let isSilent = true;
    const fetch = async (request: Request) => {
      timeouts.push(Number(request.headers.get("keyhold-timeout-ms")));
      if (!isSilent) return Response.json(entry);
      return new Promise((_, reject) => request.signal.addEventListener("abort", reject));
    };
    const endpoints = ["http://a", "http://b", "http://c"];
    const client = createClient({ endpoints, environment: { clock, fetch, random: () => 0 } });
    opened.push(client);
    const read = client.config.get("k", { timeoutMs: 60_000 });
    const passUntil = (count: number) =>
      until(() => {
        clock.advance(timeouts.length < count ? (clock.dueInMs()[0] ?? 0) : 0);
        return timeouts.length === count;
      });
    await until(() => timeouts.length === 1);
    await passUntil(5);
    isSilent = false;
    await passUntil(6);
    expect((await read).ok).toBe(true);
    await client.config.get("k");
    expect(timeouts).toEqual([3_000, 6_000, 12_000, 12_000, 12_000, 12_000, 3_000]);
  });

  test("a call fails over when the first endpoint refuses connections, and later calls stay on the new one", async () => {
    const [gone, live] = await startNodes(
      () => written,
      () => written,
    );
    await gone?.close();
    const client = clientOf([gone as FakeNode, live as FakeNode]);
    expect((await client.config.put("k", 1)).ok).toBe(true);
    expect((await client.config.put("k", 2)).ok).toBe(true);
    expect(live?.received).toHaveLength(2);
    opened.splice(opened.indexOf(gone as FakeNode), 1);
  });

  for (const code of [
    "no_leader",
    "shutting_down",
    "overloaded",
    "outcome_unknown",
    "revision_not_reached",
  ]) {
    test(`a call that gets ${code} is retried on the next endpoint with the same idempotency key`, async () => {
      const [first, second] = await startNodes(
        () => problem(503, code, { retryAfterMs: 0 }),
        () => written,
      );
      const client = clientOf([first as FakeNode, second as FakeNode]);
      const result = await client.config.put("k", { size: 20 });
      expect(result).toEqual({
        ok: true,
        value: { key: "k", created: true, version: 1, createRevision: 7, modRevision: 7 },
      });
      const id = first?.received[0]?.headers["idempotency-key"];
      expect(id).toMatch(/^[0-9a-f-]{36}$/);
      expect(second?.received[0]?.headers["idempotency-key"]).toBe(id);
      expect(second?.received[0]?.json()).toEqual({ size: 20 });
    });
  }

  test("a dropped connection is retried with the same idempotency key", async () => {
    const [first, second] = await startNodes(
      () => ({ kind: "drop" }),
      () => written,
    );
    const client = clientOf([first as FakeNode, second as FakeNode]);
    expect((await client.config.put("k", 1)).ok).toBe(true);
    expect(second?.received[0]?.headers["idempotency-key"]).toBe(
      first?.received[0]?.headers["idempotency-key"],
    );
  });

  test("each call has its own idempotency key, and a caller's requestId is used unchanged", async () => {
    const [node] = await startNodes(() => written);
    const client = clientOf([node as FakeNode]);
    await client.config.put("k", 1);
    await client.config.put("k", 1);
    await client.config.put("k", 1, { requestId: "mine" });
    const ids = node?.received.map((received) => received.headers["idempotency-key"]);
    expect(new Set(ids).size).toBe(3);
    expect(ids?.[2]).toBe("mine");
  });

  test("a mutation sends the position seen before its first attempt in every retry, except with a caller's requestId", async () => {
    const [node] = await startNodes((_, count) =>
      count === 1
        ? problem(503, "no_leader", { retryAfterMs: 0 })
        : { ...written, headers: { "keyhold-position": `s1.${40 + count}` } },
    );
    const client = clientOf([node as FakeNode]);
    await client.config.put("k", 1);
    await client.config.put("k", 1);
    await client.config.put("k", 1, { requestId: "mine" });
    const since = node?.received.map((received) => received.headers["keyhold-request-since"]);
    expect(since).toEqual(["s1.7", "s1.7", "s1.42", undefined]);
  });

  test("an acquire's retries keep the position from before its first attempt", async () => {
    const [node] = await startNodes((_, count) => {
      const headers = { "keyhold-position": `s1.${40 + count}` };
      const queued = {
        name: "a",
        ticket: 46,
        position: 1,
        leaseId: "l46",
        ttlMs: 9_000,
        idempotencyKey: "x",
      };
      return count < 3
        ? json(202, queued, headers)
        : problem(409, "already_held", { leaseId: "l1" });
    });
    await clientOf([node as FakeNode]).locks.acquire("a", { ttlMs: 9_000, waitMs: 60_000 });
    const since = node?.received.map((received) => received.headers["keyhold-request-since"]);
    expect(since).toEqual(["s1.7", "s1.7", "s1.7"]);
  });

  test("a request that is reported as forgotten twice is not retried", async () => {
    const [node] = await startNodes(() => problem(504, "outcome_unknown", { forgotten: true }));
    const result = await clientOf([node as FakeNode]).config.put("k", 1);
    expect(result).toMatchObject({
      ok: false,
      error: { code: "outcome_unknown", forgotten: true },
    });
    expect(node?.received).toHaveLength(2);
  });

  test("a long-idle client refreshes its position once, if nothing can have been sent before", async () => {
    const [node] = await startNodes((_, count) =>
      count === 1
        ? {
            ...problem(504, "outcome_unknown", { forgotten: true }),
            headers: { "keyhold-position": "s1.500" },
          }
        : written,
    );
    const result = await clientOf([node as FakeNode]).config.put("k", 1);
    expect(result.ok).toBe(true);
    expect(node?.received.map((received) => received.headers["keyhold-request-since"])).toEqual([
      "s1.7",
      "s1.500",
    ]);
    expect(node?.received[1]?.headers["idempotency-key"]).toBe(
      node?.received[0]?.headers["idempotency-key"],
    );
  });

  test("a request reported as forgotten after a lost response is not retried", async () => {
    const [first, second] = await startNodes(
      () => ({ kind: "drop" }),
      () => problem(504, "outcome_unknown", { forgotten: true }),
    );
    const result = await clientOf([first as FakeNode, second as FakeNode]).config.put("k", 1);
    expect(result).toMatchObject({
      ok: false,
      error: { code: "outcome_unknown", forgotten: true },
    });
    expect(second?.received).toHaveLength(1);
  });

  test("a final error is not retried", async () => {
    const [first, second] = await startNodes(
      () => problem(412, "revision_mismatch", { actual: 9 }),
      () => written,
    );
    const result = await clientOf([first as FakeNode, second as FakeNode]).config.put("k", 1, {
      expect: { revision: 8 },
    });
    expect(result.ok ? undefined : result.error.code).toBe("revision_mismatch");
    if (!result.ok && result.error.code === "revision_mismatch")
      expect(result.error.actual).toBe(9);
    expect(second?.received).toEqual([]);
  });
});

describe("the outcome without a response", () => {
  const retry = { attemptsMax: 3 };

  test("a write that was sent and got no response is outcome_unknown", async () => {
    const [node] = await startNodes(() => ({ kind: "drop" }));
    const result = await clientOf([node as FakeNode], { retry }).config.put("k", 1);
    expect(result.ok ? undefined : result.error.code).toBe("outcome_unknown");
    expect(node?.received).toHaveLength(3);
  });

  test("one lost response keeps a write's outcome unknown, even if a later attempt is definitely rejected", async () => {
    const [node] = await startNodes((_received, count) =>
      count === 1 ? { kind: "drop" } : problem(503, "no_leader", { retryAfterMs: 0 }),
    );
    const result = await clientOf([node as FakeNode], { retry }).config.put("k", 1);
    expect(result.ok ? undefined : result.error.code).toBe("outcome_unknown");
  });

  test("a write that every node definitely rejected fails with that error", async () => {
    const [node] = await startNodes(() => problem(503, "no_leader", { retryAfterMs: 0 }));
    const result = await clientOf([node as FakeNode], { retry }).config.put("k", 1);
    expect(result.ok ? undefined : result.error.code).toBe("no_leader");
  });

  test("a write whose connection was refused is unreachable, not unknown: nothing was sent", async () => {
    const [node] = await startNodes(() => written);
    await node?.close();
    opened.splice(0);
    const result = await clientOf([node as FakeNode], { retry }).config.put("k", 1);
    expect(result).toEqual({
      ok: false,
      error: { code: "unreachable", detail: `${node?.url}: ECONNREFUSED`, attempts: 3 },
    });
  });

  test("a read that got no response is unreachable", async () => {
    const [node] = await startNodes(() => ({ kind: "drop" }));
    const result = await clientOf([node as FakeNode], { retry }).config.get("k");
    expect(result.ok ? undefined : result.error.code).toBe("unreachable");
  });

  test("a proxy's 502 is retried, and an HTML page instead of a node is bad_response", async () => {
    const page = (status: number): FakeResponse => ({
      kind: "raw",
      status,
      body: "<html>",
      contentType: "text/html",
    });
    const [first, second] = await startNodes(
      (_, count) => page(count === 1 ? 502 : 404),
      () => page(404),
    );
    const result = await clientOf([first as FakeNode, second as FakeNode]).config.get("k");
    expect(result.ok ? undefined : result.error).toEqual({
      code: "bad_response",
      status: 404,
      detail: expect.stringContaining("returned HTTP 404"),
    });
  });
});

describe("deadlines", () => {
  test("a hanging attempt fails over after attemptTimeoutMs", async () => {
    const clock = new ManualClock();
    const [first, second] = await startNodes(
      () => ({ kind: "hang" }),
      () => json(200, entry),
    );
    const client = clientOf([first as FakeNode, second as FakeNode], {
      attemptTimeoutMs: 2_000,
      environment: { clock, random: () => 0 },
    });
    const result = client.config.get("k");
    await until("the first attempt", () => first?.received.length === 1);
    clock.advance(1_999);
    expect(second?.received).toEqual([]);
    clock.advance(1);
    await until("the pause", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    expect((await result).ok).toBe(true);
  });

  test("the timeout sent to a node excludes the long poll", async () => {
    const clock = new ManualClock();
    const queued = json(202, {
      name: "l",
      ticket: 46,
      position: 1,
      leaseId: "l46",
      ttlMs: 60_000,
      idempotencyKey: "x",
    });
    const answers = [problem(503, "no_leader"), undefined, queued];
    const [node] = await startNodes((_, count) => answers[count - 1] ?? { kind: "hang" });
    const client = clientOf([node as FakeNode], { environment: { clock, random: () => 0 } });
    const caller = new AbortController();
    const reported = () => node?.received.map((received) => received.headers["keyhold-timeout-ms"]);
    const read = client.config.get("k", { timeoutMs: 1_234.5, signal: caller.signal });
    await until("the pause", () => clock.dueInMs()[0] === 0);
    clock.advance(0);
    await until("the second attempt", () => node?.received.length === 2);
    expect(reported()).toEqual(["1234", "1234"]);
    const acquired = client.locks.acquire("l", {
      ttlMs: 60_000,
      waitMs: 60_000,
      signal: caller.signal,
    });
    await until("the request that waits", () => node?.received.length === 4);
    expect([reported()?.[3], node?.received[3]?.query.get("holdMs")]).toEqual(["3000", "25000"]);
    // The limit of 28 s passes in two halves.
    expect(clock.dueInMs()).toContain(14_000);
    client.close();
    await until("the attempt to leave the queue", () => node?.received.length === 5);
    clock.advance(2_000);
    await Promise.all([read, acquired]);
  });

  test("a call ends at requestTimeoutMs even if no attempt has ended", async () => {
    const clock = new ManualClock();
    const [node] = await startNodes(() => ({ kind: "hang" }));
    const client = clientOf([node as FakeNode], {
      attemptTimeoutMs: 60_000,
      requestTimeoutMs: 5_000,
      environment: { clock },
    });
    const result = client.config.put("k", 1);
    await until("the attempt", () => node?.received.length === 1);
    expect(clock.dueInMs()).toEqual([5_000]);
    clock.advance(5_000);
    const { ok, error } = (await result) as { ok: boolean; error: { code: string } };
    expect([ok, error.code]).toEqual([false, "outcome_unknown"]);
  });

  test("the caller's signal aborts a call at once", async () => {
    const [node] = await startNodes(() => ({ kind: "hang" }));
    const caller = new AbortController();
    const result = clientOf([node as FakeNode]).config.get("k", { signal: caller.signal });
    await until("the attempt", () => node?.received.length === 1);
    caller.abort();
    expect(await result).toEqual({
      ok: false,
      error: {
        code: "aborted",
        detail: "the client was shut down or closed, or the call's signal aborted",
      },
    });
  });

  test("closing the client aborts pending calls, and later ones at once", async () => {
    const [node] = await startNodes(() => ({ kind: "hang" }));
    const client = clientOf([node as FakeNode]);
    const result = client.config.get("k");
    await until("the attempt", () => node?.received.length === 1);
    client.close();
    expect((await result).error?.code).toBe("aborted");
    expect((await client.config.get("k")).error?.code).toBe("aborted");
    expect(node?.received).toHaveLength(1);
  });
});

test("invalid endpoints are a TypeError", () => {
  expect(() => createClient({ endpoints: [] })).toThrow(TypeError);
  expect(() => createClient({ endpoints: ["127.0.0.1:7001"] })).toThrow(TypeError);
});

test("the URL of one node is enough", async () => {
  const node = await startFakeNode(() => json(200, entry));
  const client = createClient(node.url);
  opened.push(client, node);
  expect(await client.config.get("k")).toMatchObject({ ok: true });
  expect(() => createClient("127.0.0.1:7001")).toThrow(
    "endpoint 127.0.0.1:7001 is not an http(s) URL",
  );
});

test("a JavaScript caller that passes no endpoints gets an error that says what to pass", () => {
  const create = createClient as (...given: readonly unknown[]) => unknown;
  const messages =
    'createClient needs { endpoints: ["http://HOST:7001", ...] }, or the URL of one node';
  for (const given of [undefined, null, {}, { endpoints: "http://127.0.0.1:7001" }])
    expect(() => create(given)).toThrow(messages);
});

describe("arguments that cannot be encoded", () => {
  const half = "k\ud800";
  const calls: readonly (readonly [string, (client: KeyholdClient) => Promise<unknown>])[] = [
    ["a read of a key with half of a pair", (client) => client.config.get(half)],
    ["a write of it", (client) => client.config.put(half, 1)],
    [
      "a lock of that name",
      (client) => client.locks.acquire(half, { ttlMs: 15_000, waitMs: 1_000 }),
    ],
    ["a read of the key `.`, which a URL folds away", (client) => client.config.get(".")],
    ["a deletion of `..`", (client) => client.config.delete("..")],
    ["a break of the lock `.`", (client) => client.locks.break(".")],
    ["a lease without a name", (client) => client.leases.get("")],
    [
      "a request id that no header takes",
      (client) => client.config.put("k", 1, { requestId: "\u{1f511}" }),
    ],
  ];
  for (const [what, call] of calls) {
    test(`are an invalid request at once, and nothing is sent: ${what}`, async () => {
      const node = await startFakeNode(() => json(200, {}));
      const client = createClient({ endpoints: [node.url] });
      opened.push(client, node);
      const detail = expect.stringMatching(/^invalid arguments: /);
      expect(await call(client)).toMatchObject({
        ok: false,
        error: { code: "invalid_request", status: 400, detail },
      });
      expect(node.received).toEqual([]);
    });
  }
});

describe("durations out of range", () => {
  const options = [
    "requestTimeoutMs",
    "attemptTimeoutMs",
    "delayMsMin",
    "delayMsMax",
    "attemptsMax",
  ] as const;
  for (const name of options) {
    for (const value of [
      Number.NaN,
      -1,
      ...(name === "attemptsMax" ? [0] : [86_400_001, Number.POSITIVE_INFINITY]),
    ]) {
      test(`${name} ${value} is a TypeError that names it and its bounds`, () => {
        const make = () =>
          createClient({
            endpoints: ["http://127.0.0.1:1"],
            ...(name.endsWith("TimeoutMs") ? { [name]: value } : { retry: { [name]: value } }),
          });
        expect(make).toThrow(TypeError);
        expect(make).toThrow(
          new RegExp(`${name} is ${value}: it must be a number from [01] to (86400000|Infinity)$`),
        );
      });
    }
  }

  for (const value of [Number.NaN, Number.POSITIVE_INFINITY, -1, 86_400_001]) {
    test(`so is a call's own timeoutMs ${value}, a ttlMs or a waitMs`, async () => {
      const client = createClient({ endpoints: ["http://127.0.0.1:1"] });
      opened.push(client);
      const messages = (name: string) =>
        `${name} is ${value}: it must be a number from ${name === "ttlMs" ? 500 : 0} to 86400000`;
      await expect(client.config.get("k", { timeoutMs: value })).rejects.toThrow(
        messages("timeoutMs"),
      );
      await expect(client.config.update("k", () => 1, { timeoutMs: value })).rejects.toThrow(
        TypeError,
      );
      await expect(client.locks.acquire("k", { ttlMs: value })).rejects.toThrow(messages("ttlMs"));
      await expect(client.locks.acquire("k", { ttlMs: 15_000, waitMs: value })).rejects.toThrow(
        Number.isNaN(value) ? "waitMs is NaN: it must be a number" : messages("waitMs"),
      );
    });
  }
});

test("sixty-four calls at once share a client without a listener warning", async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error) => warnings.push(warning);
  process.on("warning", onWarning);
  const [node] = await startNodes(({ path, json: read }) => {
    if (path !== "/v1/batch") return json(200, entry);
    const { operations } = read() as { readonly operations: readonly unknown[] };
    return json(200, { answers: operations.map(() => ({ status: 200, body: entry })) });
  });
  const caller = new AbortController();
  const client = clientOf([node as FakeNode]);
  const results = await Promise.all(
    Array.from({ length: 64 }, () => client.config.get("k", { signal: caller.signal })),
  );
  await new Promise((resolve) => setImmediate(resolve));
  process.off("warning", onWarning);
  expect(results.every((result) => result.ok)).toBe(true);
  expect(warnings).toEqual([]);
});

test("a proxy that forwards only /v1 does not block a write", async () => {
  const received: string[] = [];
  const fetch = async ({ url, headers }: Request) => {
    const { pathname } = new URL(url);
    received.push(`${pathname} ${headers.get("keyhold-request-since")}`);
    return pathname === "/livez"
      ? new Response("<!doctype html>")
      : Response.json({ key: "k", modRevision: 1 });
  };
  const client = createClient({ endpoints: ["http://proxy"], environment: { fetch } });
  opened.push(client);
  expect((await client.config.put("k", 1)).ok).toBe(true);
  expect(received).toEqual(["/livez null", "/v1/config/k null"]);
});
