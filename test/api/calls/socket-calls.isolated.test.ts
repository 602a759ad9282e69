import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CallClient, outcomes, ownApi } from "../../kit/api/call-client.ts";
import { sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { type StartOptions, send, type TestApi } from "../../kit/api/harness.ts";
import { testLimits } from "../../kit/api/limits.ts";
import { atEachPosition } from "../../kit/api/positions.ts";
import { until } from "../../kit/until.ts";
import { certificateOf, lab, replaceable } from "../../src/node/security/tls/lab.ts";
import { useWatchApi } from "../watch/watch-fixture.ts";

const shared = useWatchApi();

const get = (key: string) => ({ operation: "getConfig", key });
const put = (key: string, value: unknown = 1) => ({ operation: "putConfig", key, value });
const transaction = (key: string, value: unknown = 1) => ({
  operation: "runTransaction",
  writes: [{ key, value }],
});
const acquire = (name: string) => ({ operation: "acquireLock", name, ttlMs: 60_000 });
const wait = (name: string) => ({ ...acquire(name), waitMs: 600_000 });
type Grant = { readonly body: Record<string, unknown> };
const renew = ({ body: { leaseId } }: Grant) => ({ operation: "keepAliveLease", leaseId });
const release = ({ body: { name, leaseId, fence } }: Grant) => ({
  operation: "releaseLock",
  name,
  leaseId,
  fence,
});
const callsOf = (...operations: object[]) => operations.map((operation) => ({ operation }));
/** A read that stays in flight until the next write. */
const nextRead = ({ service }: TestApi) => ({
  ...get("absent"),
  minRevision: service.position().revision + 1,
});
const longPoll = { holdMs: 59_000 };

async function untilQueued(api: TestApi, name: string, length: number): Promise<void> {
  while ((await send(api, "GET", `/v1/locks/${name}`)).body["queueLength"] !== length);
}

describe("calls", () => {
  test("of one message start in order, and share one message with the node's position", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const add = { operation: "addConfig", key: "sum", by: 1 };
    const answers = await client.all(callsOf(add, add, add));
    expect(answers.map(({ body }) => body["value"])).toEqual([1, 2, 3]);
    const { storeId } = shared.api.service.position();
    const position = expect.stringMatching(`^${storeId}\\.\\d+$`);
    expect(client.of("answers")).toMatchObject([{ position }]);
    expect(client.greeting).toMatchObject({ position, inFlightMax: 512, revision: 2 });
  });

  test("keep the spelling of numbers, and share idempotency keys with REST", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const value = "[1.10,12345678901234567890]";
    const operation = `{"operation":"putConfig","key":"spelled","value":${value},"idempotencyKey":"once"}`;
    client.socket.emit("calls", `{"calls":[{"id":0,"timeoutMs":9000,"operation":${operation}}]}`);
    const { body } = await client.answerTo(0);
    expect((await send(shared.api, "GET", "/v1/config/spelled")).text).toContain(value);
    const headers = { "content-type": "application/json", "idempotency-key": "once" };
    expect(
      (await send(shared.api, "PUT", "/v1/config/spelled", { headers, body: value })).body,
    ).toEqual(body);
  });

  test("write under a guard only while its hold has the lock", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const held = await client.call(acquire("guarding"));
    const guard = { lock: "guarding", fence: held.body["fence"] };
    const writes = [
      put("guarded"),
      { operation: "addConfig", key: "guarded" },
      { operation: "deleteConfig", key: "guarded" },
    ].map((operation) => ({ ...operation, guard }));
    const calls = callsOf(...writes, { ...transaction("guarded-too"), guard });
    expect(outcomes(await client.all(calls))).toEqual([201, 200, 200, 200]);
    await client.call(release(held));
    expect(outcomes(await client.all(calls))).toEqual(Array(4).fill("not_holder"));
    const batch = await send(shared.api, "POST", "/v1/batch", { body: { operations: writes } });
    expect(outcomes(batch.body["answers"])).toEqual(Array(3).fill("not_holder"));
  });

  test("run a guarded transaction that a retry over REST recalls, whatever is beside it", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const { fence } = (await client.call(acquire("t"))).body;
    const fields =
      '"conditions":[{"key":"t","expect":"absent"}],"writes":[{"key":"t","value":1.10}]';
    const operation = `{"operation":"runTransaction",${fields},"guard":{"lock":"t","fence":${fence}},"idempotencyKey":"t"}`;
    const beside = JSON.stringify(put("t-beside", Array(4_200).fill({ value: 1 })));
    const calls = [operation, beside].map(
      (one, at) => `{"id":${100 + at},"timeoutMs":9000,"operation":${one}}`,
    );
    client.socket.emit("calls", `{"calls":[${calls}]}`);
    const { body } = await client.answerTo(100);
    expect(body).toEqual({ succeeded: true, unmet: null, revision: expect.any(Number) });
    expect((await send(shared.api, "GET", "/v1/config/t")).text).toContain('"value":1.10');
    const headers = { "content-type": "application/json", "idempotency-key": "t" };
    const path = `/v1/txn?lock=t&fence=${fence}`;
    const retry = await send(shared.api, "POST", path, { headers, body: `{${fields}}` });
    expect(retry.body).toEqual(body);
  });

  test("acquire a set of locks without the batch route, and get its notices", async () => {
    const client = await CallClient.open(shared.api);
    const set = { operation: "acquireLocks", names: ["set/a", "set/b"], ttlMs: 60_000 };
    const [granted, refused] = await client.all(callsOf(set, set));
    expect(granted).toMatchObject({
      notifies: true,
      body: { locks: [{ name: "set/a" }, { name: "set/b" }] },
    });
    expect(refused.body).toMatchObject({ code: "lock_held", name: "set/a" });
    await send(shared.api, "DELETE", "/v1/locks/set/b/holder");
    await client.until(() => client.of("lock:lost").length === 2);
  });

  test("that are malformed, or meant for another store, fail alone", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const nested = (levels: number): unknown => JSON.parse("[".repeat(levels) + "]".repeat(levels));
    const operation = get("absent");
    const malformed = [
      {},
      ...callsOf({ operation: "breakLock" }, put("k", "\ud800"), put("k", nested(101))),
      ...callsOf(transaction("k", nested(101)), { ...transaction("k"), reads: ["k"] }),
      ...callsOf({ ...put("k"), guard: { lock: "é".repeat(300), fence: 1 } }),
      ...[{ timeoutMs: 0 }, { holdMs: 1 }, { storeId: 1 }, { traceparent: 1 }, { other: 1 }].map(
        (fields) => ({ operation, ...fields }),
      ),
      { operation: wait("l"), holdMs: 60_001 },
    ];
    const answers = await client.all([
      ...malformed,
      { operation, storeId: "other" },
      ...callsOf(put("deep", nested(100)), transaction("deeper", nested(100))),
    ]);
    expect(outcomes(answers)).toEqual([
      ...malformed.map(() => "invalid_request"),
      "store_changed",
      201,
      200,
    ]);
    for (const message of [{ token: 1 }, { cancel: ["1"] }, { other: 1 }])
      expect((await client.call(operation, {}, message)).status).toBe(400);
  });

  test("with a value that would overflow the parser's stack fail alone", async () => {
    const client = await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const call = (id: number, value: string) =>
      `{"id":${id},"timeoutMs":9000,"operation":{"operation":"putConfig","key":"beside","value":${value}}}`;
    const deep = `${"[".repeat(30_000)}12345678901234567890${"]".repeat(30_000)}`;
    client.socket.emit("calls", `{"calls":[${call(1, deep)},${call(2, "[1.10]")}]}`);
    await client.until(() => client.answers.length === 2 || client.socket.disconnected);
    expect(outcomes(client.answers)).toEqual(["invalid_request", 201]);
    expect((await send(shared.api, "GET", "/v1/config/beside")).text).toContain("[1.10]");
  });

  test.each([
    { calls: [] },
    "{",
    "null",
    '{"calls":[{}]}',
    ...atEachPosition({}, [{ id: 1 }, { id: 2 }]).map((calls) => JSON.stringify({ calls })),
  ])("without readable ids close the connection: %j", async (message) => {
    const client = await CallClient.open(shared.api);
    client.socket.emit("calls", message);
    await client.until(() => client.socket.disconnected);
    expect(shared.api.logged.filter(({ level }) => level === "error")).toEqual([]);
  });

  test("write config only after the batch route was reached with this connection's id", async () => {
    const client = await CallClient.open(shared.api);
    await (await CallClient.open(shared.api)).allowWrites(shared.api);
    const batch = (body: object) =>
      send(shared.api, "POST", "/v1/batch", { body: { operations: [], ...body } });
    expect(await batch({ connectionId: "unknown" })).toMatchObject({
      status: 200,
      text: '{"answers":[]}',
    });
    expect([(await batch({})).status, (await batch({ connectionId: 1 })).status]).toEqual([
      400, 400,
    ]);
    const { leaseId } = (await client.call(acquire("gated"))).body;
    const writes = callsOf(
      put("gated"),
      { operation: "addConfig", key: "gated", by: 1 },
      { operation: "deleteConfig", key: "gated" },
      { operation: "grantLease", ttlMs: 60_000 },
      { operation: "revokeLease", leaseId },
      transaction("gated-too"),
    );
    expect(outcomes(await client.all(writes))).toEqual(Array(6).fill("invalid_request"));
    await client.allowWrites(shared.api);
    expect(outcomes(await client.all(writes))).toEqual([201, 200, 200, 201, 200, 200]);
  });

  test("are counted and logged under their REST routes, with the call's or the handshake's trace", async () => {
    const api = await ownApi();
    const trace = (digit: string) => ({
      traceparent: `00-${digit.repeat(32)}-${"1".repeat(16)}-01`,
    });
    const client = await CallClient.open(api, { extraHeaders: trace("a") });
    api.service.failNext(new Error("injected"));
    await client.call(get("k"));
    await client.call(nextRead(api), { timeoutMs: 400, ...trace("b") });
    const lines = api.logged.filter(({ message }) => message === "request not served");
    expect(lines.map(({ fields }) => fields)).toMatchObject([
      { route: "/v1/config/{key}", status: 500, traceId: "a".repeat(32) },
      { route: "/v1/config/{key}", status: 504, traceId: "b".repeat(32) },
    ]);
    const { text } = await api.api.metrics.render();
    expect(text).toContain('_count{method="GET",route="/v1/config/{key}",status="504"} 1\n');
    expect(text).toContain("keyhold_socket_calls_total 2\n");
  });
});

describe("a long poll", () => {
  test("ends with the grant, or with 202 after holdMs or a cancellation", async () => {
    const client = await CallClient.open(shared.api);
    const held = await client.call(acquire("polled"));
    const granted = client.call(wait("polled"), longPoll);
    const cancelled = client.call(wait("polled"), longPoll);
    expect((await client.call(wait("polled"), { holdMs: 1 })).status).toBe(202);
    await client.all([], { cancel: [3, 99] });
    const { status, body } = await cancelled;
    expect(status).toBe(202);
    const cancel = { operation: "cancelWait", name: "polled", ticket: body["ticket"] };
    expect((await client.call(cancel)).status).toBe(400);
    await client.allowWrites(shared.api);
    expect(outcomes(await client.all(callsOf(cancel, release(held))))).toEqual([200, 200]);
    expect(await granted).toMatchObject({ status: 200, notifies: true });
  });

  test("takes a waiter's slot until its socket closes", async () => {
    const api = await ownApi({ limits: { waitersMax: 1 } });
    const [first, second] = [await CallClient.open(api), await CallClient.open(api)];
    await first.call(acquire("l"));
    void first.call(wait("l"), longPoll);
    await untilQueued(api, "l", 1);
    const poll = () => second.call(wait("l"), { holdMs: 1 });
    expect(outcomes([await poll()])).toEqual(["limit_reached waitersPerNode"]);
    first.close();
    while ((await poll()).status !== 202);
  });
});

test("a stopping node answers the calls in flight, rejects later ones, and then closes the socket", async () => {
  const api = await ownApi();
  const client = await CallClient.open(api);
  await client.call(acquire("l"));
  const polls = client.all([
    { operation: wait("l"), ...longPoll },
    { operation: { ...wait("l"), idempotencyKey: "full" }, holdMs: 60_000 },
  ]);
  await untilQueued(api, "l", 2);
  const read = client.call({ ...get("absent"), minRevision: api.service.position().revision + 2 });
  await client.call(get("absent"));
  const closed = api.api.close(30_000);
  expect(outcomes(await polls)).toEqual([202, "wait_cancelled"]);
  expect(outcomes([await client.call(get("absent"))])).toEqual(["shutting_down"]);
  await api.service.execute(
    { kind: "leaseGrant", ttlMs: 60_000, owner: null },
    { caller: { kind: "node" }, requestId: null, timeoutMs: 5_000 },
  );
  expect(outcomes([await read])).toEqual(["key_not_found"]);
  await client.until(() => client.socket.disconnected);
  await closed;
});

describe("limits", () => {
  test("sockets are told their share of half the backlog only while others have calls waiting", async () => {
    let nowMs = 0;
    const shedding = { ...testLimits.shedding, backlogMax: 24 };
    const api = await ownApi({
      limits: { shedding },
      monotonicMs: () => nowMs,
      untimedSlices: true,
    });
    const reads = [];
    /** A new socket has `count` calls in flight: until the next write, or else only briefly. */
    const windowAfter = async (count: number, operation: object = get("k")) => {
      const client = await CallClient.open(api);
      reads.push(client.all(callsOf(...Array(count - 1).fill(operation), get("k"))));
      await client.until(() => client.of("answers").length > 0);
      return client.of("answers")[0].window;
    };
    expect([await windowAfter(5), await windowAfter(5)]).toEqual([undefined, undefined]);

    const windows = [];
    for (const count of [5, 3, 5, 5, 5]) windows.push(await windowAfter(count, nextRead(api)));
    await send(api, "POST", "/v1/locks/l/acquire", { body: { ttlMs: 60_000 } });
    await Promise.all(reads);
    windows.push(await windowAfter(50));
    expect(windows).toEqual([undefined, undefined, 6, 4, 4, undefined]);

    // The peak of four busy sockets sets the share for one more period.
    const later = [await windowAfter(5, nextRead(api))];
    for (nowMs of [1_000, 2_000]) later.push(await windowAfter(5));
    await send(api, "POST", "/v1/locks/m/acquire", { body: { ttlMs: 60_000 } });
    await Promise.all(reads);
    expect(later).toEqual([undefined, 4, 6]);
  });

  test("inFlightMax does not apply to long polls, renewals and releases", async () => {
    const api = await ownApi({
      limits: { calls: { ...testLimits.calls, inFlightMax: 1, exemptMax: 2 } },
    });
    const client = await CallClient.open(api);
    const held = await client.call(acquire("l"));
    const answers = await client.all([
      ...callsOf(get("k"), get("k"), renew(held), renew(held), renew(held)),
      { operation: wait("l"), holdMs: 1 },
    ]);
    const full = "overloaded callsInFlight";
    expect(outcomes(answers)).toEqual(["key_not_found", full, 200, 200, full, 202]);
    expect(outcomes(await client.all(callsOf(get("k"), release(held))))).toEqual([
      "key_not_found",
      200,
    ]);
  });

  test("calls count as load, and renewals and releases are served while others are shed", async () => {
    const shedding = { backlogMax: 1, standingMs: 0, servedMax: 1, refusalDelayMsMax: 10 };
    const api = await ownApi({ limits: { shedding }, monotonicMs: () => 0 });
    const client = await CallClient.open(api);
    const held = await client.call(acquire("l"));
    const load = client.all(callsOf(...Array(8).fill(nextRead(api))));
    expect(outcomes(await client.all(callsOf(get("k"), renew(held))))).toEqual([
      "overloaded backlogMax",
      200,
    ]);
    expect((await send(api, "GET", "/v1/config/k")).status).toBe(503);
    expect((await client.call(release(held))).status).toBe(200);
    await load;
    expect((await client.call(get("k"))).status).toBe(404);
  });

  test("a TLS client that sends while its answers are being written stays connected", async () => {
    const api = await ownApi({
      tls: { credentials: replaceable(await certificateOf("n1")), certificates: "unasked" },
      watch: { inbound: { connectionBytesMax: 4_096, allBytesMax: 0 } },
    });
    const client = await CallClient.open(api, { ca: lab.cert });
    for (let sent = 0; sent < 100; sent++) {
      void client.call(get("k"), { traceparent: "x".repeat(20_000) });
      await new Promise(setImmediate);
    }
    await client.until(() => client.answers.length === 100 || client.socket.disconnected);
    expect(client.answers).toHaveLength(100);
  });

  test("no message of answers exceeds 64 KiB", async () => {
    const api = await ownApi();
    await shared.put("small", JSON.stringify("é".repeat(500)), api);
    await shared.put("edge", JSON.stringify("x".repeat(64_200)), api);
    await shared.put("beyond", JSON.stringify("x".repeat(65_250)), api);
    const client = await CallClient.open(api);
    const sizes: number[] = [];
    // Engine.IO's own framing is one byte.
    client.socket.io.engine.on("message", (text) => sizes.push(Buffer.byteLength(text) + 1));
    const reads = [...Array(100).fill(get("small")), get("edge"), get("beyond")];
    expect(outcomes(await client.all(callsOf(...reads)))).toEqual([
      ...Array(101).fill(200),
      "overloaded batchAnswerBytes",
    ]);
    await client.all(Array(1_000).fill({}));
    expect(Math.max(...sizes)).toBeLessThanOrEqual(65_536);
  });

  test("a large result is left to REST, and many results do not disconnect a client", async () => {
    const api = await ownApi({ watch: { smallBytesMax: 1_000 }, untimedSlices: true });
    await shared.put("large", JSON.stringify("é".repeat(33_000)), api);
    await shared.put("medium", JSON.stringify("x".repeat(60_000)), api);
    const client = await CallClient.open(api);
    expect(outcomes([await client.call(get("large"))])).toEqual(["overloaded batchAnswerBytes"]);
    const answers = await client.all(callsOf(...Array(200).fill(get("medium"))));
    expect(new Set(outcomes(answers))).toEqual(new Set([200, "overloaded batchAnswerBytes"]));
    expect((await client.call(get("medium"))).status).toBe(200);
  });
});

describe("with authentication", () => {
  const grants = [
    { kind: "config", prefix: "own/", verbs: ["read"] },
    { kind: "lock", prefix: "own/", verbs: ["acquire"] },
  ] as const;
  const start = async (options: StartOptions = {}) => {
    const guarded = await startGuardedApi(options);
    onTestFinished(() => guarded.on.stop());
    const client = await CallClient.open(guarded.on, {
      auth: { token: await guarded.principal(grants, "app") },
    });
    const revoke = (id: string) =>
      sendAs(guarded.on, guarded.admin, { method: "DELETE", path: `/v1/identity/tokens/${id}` });
    return { ...guarded, client, revoke };
  };

  test("a token applies to its own message, and denials are logged", async () => {
    const { on, admin, client } = await start();
    const job = { operation: "getJob", name: "other" };
    const answers = [
      await client.call(get("other"), {}, { token: admin }),
      await client.call(get("other")),
      await client.call(get("own/k"), {}, { token: "wrong" }),
      await client.call(job),
      await client.call({ operation: "acquireLocks", names: ["own/l", "other"], ttlMs: 60_000 }),
    ];
    expect(outcomes(answers)).toEqual([
      "key_not_found",
      "permission_denied",
      "unauthenticated",
      "permission_denied",
      "permission_denied",
    ]);
    expect(answers[3]?.notifies).toBeUndefined();
    expect(
      on.logged.filter(({ message }) => message === "access denied").map(({ fields }) => fields),
    ).toMatchObject([
      { status: 403, principal: "app", route: "/v1/config/{key}", address: "127.0.0.1" },
      { status: 401, principal: null },
      { status: 403, route: "/v1/jobs/{name}" },
      { status: 403, route: "/v1/acquire" },
    ]);
  });

  test("writes take effect in order however long a token's check takes, and renewals and reads pass", async () => {
    const { on, admin } = await start();
    const client = await CallClient.open(on, { auth: { token: admin } });
    await client.allowWrites(on, { authorization: `Bearer ${admin}` });
    const held = await client.call(acquire("ordered"));
    const slowCheck = Promise.withResolvers();
    const { identify } = on.service;
    using _check = vi
      .spyOn(on.service, "identify")
      .mockImplementationOnce((...given) => slowCheck.promise.then(() => identify(...given)));
    const messages = [{ token: admin }, { token: "wrong" }, { token: admin }, {}];
    const answers = messages.map((message, i) => client.call(put("ordered", i), {}, message));
    for (const message of [{}, { token: admin }]) {
      const passed = await client.all(callsOf(renew(held), get("ordered")), message);
      expect(outcomes(passed)).toEqual([200, "key_not_found"]);
    }
    slowCheck.resolve();
    const written = (await Promise.all(answers)).map(({ body }) => body.version ?? body.code);
    expect(written).toEqual([1, "unauthenticated", 2, 3]);
  });

  test("a rotated token keeps the connection and its notices after the first is revoked", async () => {
    const { on, admin, client, principal, revoke } = await start({
      watch: { unauthenticatedMsMax: 1_500, progressIntervalMs: 50 },
    });
    const rotated = { token: await principal(grants, "next") };
    const control = await CallClient.open(on, { auth: client.socket.auth });
    await client.call(acquire("own/l"), {}, rotated);
    const passGrace = () => {
      // The first check of the connections starts the grace period.
      on.skip(50);
      on.skip(1_500);
    };
    await revoke("app");
    passGrace();
    await control.until(() => control.socket.disconnected);
    expect((await client.call(get("own/k"))).status).toBe(401);
    await sendAs(on, admin, { method: "DELETE", path: "/v1/locks/own/l/holder" });
    await client.until(() => client.of("lock:lost").length === 1);
    await revoke("next");
    passGrace();
    await until(() => client.socket.disconnected);
  });

  test("a valid token restarts the time that a connection may stay without one", async () => {
    let nowMs = 0;
    const { on, admin, client, principal, revoke } = await start({ monotonicMs: () => nowMs });
    for (const [old, next] of [
      ["app", "second"],
      ["second", "third"],
    ]) {
      await revoke(old);
      on.skip(1_000);
      await client.call(get("own/k"), {}, { token: await principal(grants, next) });
      nowMs += testLimits.watch.unauthenticatedMsMax;
      on.skip(1_000);
    }
    expect((await client.call(get("own/k"), {}, { token: admin })).status).toBe(404);
  });

  test("calls fail once the connection's JWT has expired, unless they carry a new one", async () => {
    let nowMs = Date.now();
    using _clock = vi.spyOn(Date, "now").mockImplementation(() => nowMs);
    const { on, principal } = await start({
      verifyJwt: async () => ({
        ok: true,
        value: { jwtPrincipal: "jwt:app", expiresAtMs: nowMs + 2_000 },
      }),
      watch: { unauthenticatedMsMax: 60_000 },
    });
    await principal(grants, "reader");
    await on.service.execute(
      { kind: "principalPut", name: "jwt:app", roles: ["reader"] },
      { caller: { kind: "node" }, requestId: null, timeoutMs: 5_000 },
    );
    const client = await CallClient.open(on, { auth: { token: "a.first.jwt" } });
    nowMs += 2_001;
    expect((await client.call(get("own/k"))).status).toBe(401);
    expect((await client.call(get("own/k"), {}, { token: "a.second.jwt" })).status).toBe(404);
  });

  test("each call counts toward the rate limit, which spares the holder's renewal", async () => {
    const principals = { ...testLimits.principals, requestsPerSecond: 2 };
    const { client } = await start({ limits: { principals }, monotonicMs: () => 0 });
    const held = await client.call(acquire("own/l"));
    const answers = await client.all(callsOf(get("own/k"), get("own/k"), renew(held)));
    expect(answers.map(({ status }) => status)).toEqual([404, 429, 200]);
  });

  test("the bytes of a message count for the principal of its token", async () => {
    const principals = { ...testLimits.principals, bytesPerSecond: 1_000 };
    const { client, principal } = await start({ limits: { principals }, monotonicMs: () => 0 });
    const message = { token: await principal(grants) };
    await client.call(get("own/k"), { traceparent: "x".repeat(5_000) }, message);
    expect((await client.call(get("own/k"), {}, message)).status).toBe(429);
  });

  test("an audited call records the client's address and an id of its own", async () => {
    const { on, admin, client } = await start();
    const { leaseId } = (await client.call(acquire("own/l"))).body;
    await client.allowWrites(on, { authorization: `Bearer ${admin}` });
    await client.call({ operation: "revokeLease", leaseId }, {}, { token: admin });
    const { body } = await sendAs(on, admin, { method: "GET", path: "/v1/audit" });
    expect(body["items"]).toContainEqual(
      expect.objectContaining({ address: "127.0.0.1", requestId: expect.stringMatching(/\.2$/) }),
    );
  });
});
