import { afterAll, describe, expect, test } from "vitest";
import { defaultApiLimits } from "../../../../api/limits/defaults.ts";
import { parseLeaseId, toRevision } from "../../../../src/core/service/service.ts";
import { checkSchema } from "../../../kit/api/contract-recorder.ts";
import type { Fault } from "../../../kit/api/faulty-service.ts";
import {
  type Answer,
  type Method,
  type RequestOptions,
  send,
  sendRaw,
  startApi,
  type TestApi,
} from "../../../kit/api/harness.ts";

type Operation = { readonly operation: string } & Record<string, unknown>;
type Answered = { readonly status: number; readonly body: Record<string, unknown> };

/** The results of an accepted batch. */
async function run(
  api: TestApi,
  operations: readonly unknown[],
  more: object = {},
): Promise<readonly Answered[]> {
  const answer = await send(api, "POST", "/v1/batch", { body: { operations, ...more } });
  expect(answer.status, answer.text).toBe(200);
  return answer.body["answers"] as readonly Answered[];
}

const put = (key: string, value: unknown, more: object = {}): Operation => ({
  operation: "putConfig",
  key,
  value,
  ...more,
});
const get = (key: string): Operation => ({ operation: "getConfig", key });
const statusesOf = (answers: readonly Answered[]) => answers.map(({ status }) => status);

/** A batch operation and the equivalent single request. */
type Pair = {
  readonly operation: Operation;
  readonly method: Method;
  readonly path: string;
  readonly body?: object;
};
const pairs = {
  getConfig: { operation: get("k"), method: "GET", path: "/v1/config/k" },
  putConfig: { operation: put("k", {}), method: "PUT", path: "/v1/config/k", body: {} },
  deleteConfig: {
    operation: { operation: "deleteConfig", key: "k" },
    method: "DELETE",
    path: "/v1/config/k",
  },
  addConfig: {
    operation: { operation: "addConfig", key: "n", by: 2 },
    method: "POST",
    path: "/v1/add/n",
    body: { by: 2 },
  },
  acquireLock: {
    operation: { operation: "acquireLock", name: "n", ttlMs: 1000 },
    method: "POST",
    path: "/v1/locks/n/acquire",
    body: { ttlMs: 1000 },
  },
  releaseLock: {
    operation: { operation: "releaseLock", name: "n", leaseId: "l1", fence: 1 },
    method: "POST",
    path: "/v1/locks/n/release",
    body: { leaseId: "l1", fence: 1 },
  },
  verifyLock: {
    operation: { operation: "verifyLock", name: "n", fence: 1 },
    method: "POST",
    path: "/v1/locks/n/verify",
    body: { fence: 1 },
  },
  grantLease: {
    operation: { operation: "grantLease", ttlMs: 1000 },
    method: "POST",
    path: "/v1/leases",
    body: { ttlMs: 1000 },
  },
  keepAliveLease: {
    operation: { operation: "keepAliveLease", leaseId: "l1" },
    method: "POST",
    path: "/v1/leases/l1/keepalive",
  },
  revokeLease: {
    operation: { operation: "revokeLease", leaseId: "l1" },
    method: "DELETE",
    path: "/v1/leases/l1",
  },
} as const satisfies Record<string, Pair>;
type Name = keyof typeof pairs;

const reads: readonly Name[] = ["getConfig", "verifyLock"];
const writes: readonly Name[] = [
  "putConfig",
  "addConfig",
  "deleteConfig",
  "acquireLock",
  "releaseLock",
  "grantLease",
  "revokeLease",
];
const all: readonly Name[] = [...reads, ...writes, "keepAliveLease"];
const leaseId = parseLeaseId("l1") ?? ("l1" as never);
const faults: readonly { readonly fault: Fault; readonly of: readonly Name[] }[] = [
  { fault: { kind: "noLeader" }, of: all },
  { fault: { kind: "overloaded", limit: "pendingProposalsMax", max: 9 }, of: all },
  { fault: { kind: "shuttingDown" }, of: all },
  { fault: { kind: "recovering" }, of: reads },
  {
    fault: { kind: "revisionNotReached", wanted: toRevision(9), actual: toRevision(1) },
    of: ["getConfig"],
  },
  { fault: { kind: "compacted", compactRevision: toRevision(7) }, of: ["getConfig"] },
  { fault: { kind: "upgradeInProgress", needs: 2, clusterVersion: 1 }, of: writes },
  { fault: { kind: "outcomeUnknown" }, of: writes },
  { fault: { kind: "requestForgotten", requestId: "r" }, of: writes },
  { fault: { kind: "requestMismatch", requestId: "r" }, of: writes },
  {
    fault: { kind: "limitReached", limit: "leases", max: 9 },
    of: ["putConfig", "acquireLock", "grantLease"],
  },
  {
    fault: { kind: "quotaExceeded", used: 99, limit: 100 },
    of: ["putConfig", "acquireLock", "grantLease"],
  },
  { fault: { kind: "leaseNotFound", leaseId }, of: ["putConfig", "acquireLock", "revokeLease"] },
  { fault: { kind: "revisionMismatch", actual: toRevision(7) }, of: ["putConfig", "deleteConfig"] },
  { fault: { kind: "alreadyHeld", leaseId }, of: ["acquireLock"] },
  { fault: new Error("secret detail"), of: all },
];

const sendPair = (api: TestApi, { method, path, body }: Pair): Promise<Answer> => {
  const options: RequestOptions = body === undefined ? {} : { body };
  return send(api, method, path, options);
};

export function describeBatches(api: () => TestApi): void {
  describe("a batch operation", () => {
    for (const { fault, of } of faults) {
      const name = fault instanceof Error ? "an error that nobody expected" : fault.kind;
      test(`fails with ${name} like its single request, without affecting the others`, async () => {
        for (const one of of) {
          api().service.failNext(fault);
          const single = await sendPair(api(), pairs[one]);
          api().service.failNext(fault);
          const [failed, other] = await run(api(), [
            pairs[one].operation,
            put(`batch/beside/${one}`, 1),
          ]);
          expect(failed, one).toEqual({ status: single.status, body: single.body });
          expect(failed?.status).toBeGreaterThanOrEqual(400);
          expect(other?.status).toBeLessThan(300);
        }
      });
    }

    test("that succeeds returns the documented body of its single request", async () => {
      const [written, granted, held, missing] = await run(api(), [
        put("batch/all", { size: 20 }),
        { operation: "grantLease", ttlMs: 60_000, owner: "w" },
        { operation: "acquireLock", name: "batch/lock", ttlMs: 60_000, owner: "w" },
        get("batch/none"),
      ]);
      checkSchema("ConfigWritten", written?.body);
      checkSchema("LeaseGranted", granted?.body);
      checkSchema("LockGranted", held?.body);
      expect([written?.status, granted?.status, held?.status]).toEqual([201, 201, 200]);
      expect(missing).toMatchObject({ status: 404, body: { code: "key_not_found" } });
      const lease = granted?.body["leaseId"];
      const hold = {
        name: "batch/lock",
        leaseId: held?.body["leaseId"],
        fence: held?.body["fence"],
      };
      const [entry, renewed, verified, taken, released, revoked, deleted] = await run(api(), [
        get("batch/all"),
        { operation: "keepAliveLease", leaseId: lease },
        { operation: "verifyLock", name: hold.name, fence: hold.fence },
        { operation: "acquireLock", name: hold.name, ttlMs: 60_000 },
        { operation: "releaseLock", ...hold },
        { operation: "revokeLease", leaseId: lease },
        { operation: "deleteConfig", key: "batch/all", expect: written?.body["modRevision"] },
      ]);
      checkSchema("ConfigEntry", entry?.body);
      checkSchema("LeaseRenewed", renewed?.body);
      checkSchema("LockVerified", verified?.body);
      checkSchema("LockHeldProblem", taken?.body);
      checkSchema("LockReleased", released?.body);
      checkSchema("LeaseRevoked", revoked?.body);
      checkSchema("ConfigDeleted", deleted?.body);
      expect(entry?.body).toMatchObject({ key: "batch/all", value: { size: 20 } });
    });

    test("that queues for a lock returns its position at once, and a retry as a single request waits for the grant", async () => {
      const acquire = { name: "batch/queue", ttlMs: 60_000 };
      const [held] = await run(api(), [{ operation: "acquireLock", ...acquire }]);
      const idempotencyKey = "batch-waiter";
      const [place] = await run(api(), [
        { operation: "acquireLock", ...acquire, waitMs: 60_000, idempotencyKey },
      ]);
      expect(place).toMatchObject({ status: 202, body: { position: 1, idempotencyKey } });
      checkSchema("LockQueued", place?.body);
      const { leaseId, fence } = held?.body ?? {};
      await run(api(), [{ operation: "releaseLock", name: acquire.name, leaseId, fence }]);
      const [granted] = await run(api(), [
        { operation: "acquireLock", ...acquire, waitMs: 60_000, idempotencyKey },
      ]);
      expect(granted).toMatchObject({ status: 200, body: { ticket: place?.body["ticket"] } });
    });

    test("that is malformed fails at its index, and the others run", async () => {
      const malformed: readonly unknown[] = [
        7,
        null,
        {},
        { operation: "listConfig" },
        { operation: "constructor" },
        { operation: "getConfig" },
        { operation: "getConfig", key: "a/../b" },
        { operation: "getConfig", key: "é".repeat(300) },
        { operation: "getConfig", key: "a", colour: "red" },
        put("a", 1, { expect: "perhaps" }),
        put("a", 1, { expect: -1 }),
        put("a", 1, { leaseId: "l9999999999999999" }),
        put("a", 1, { comment: "é".repeat(1000) }),
        put("a", 1, { idempotencyKey: "a b" }),
        put("a", 1, { requestSince: "7" }),
        put("a", 1, { contentType: "text/plain" }),
        put("a", 1, { contentType: "image/png" }),
        put("a", "not base64!", { encoding: "base64" }),
        put("a", Buffer.from("{").toString("base64"), {
          encoding: "base64",
          contentType: "application/json",
        }),
        { operation: "acquireLock", name: "a" },
        { operation: "acquireLock", name: "a", ttlMs: 1000, leaseId: "l1" },
        { operation: "acquireLock", name: "a", ttlMs: 1000, waitMs: -1 },
        { operation: "acquireLock", name: "a", ttlMs: 1000, owner: "é".repeat(200) },
        { operation: "keepAliveLease", leaseId: "44" },
        put("a", { inner: "\ud800" }),
        put("\udc00", 1),
        { operation: "\ud800" },
        { "\ud800": 1 },
      ];
      const answers = await run(
        api(),
        malformed.flatMap((operation, i) => [operation, put(`batch/malformed/${i}`, i)]),
      );
      const refused = answers.filter((_, i) => i % 2 === 0).map(({ body }) => body["code"]);
      expect(refused).toEqual(malformed.map(() => "invalid_request"));
      expect(new Set(statusesOf(answers.filter((_, i) => i % 2 === 1)))).toEqual(new Set([201]));
      const [form] = await run(api(), [
        put("a", "YT0x", { contentType: "application/x-www-form-urlencoded", encoding: "base64" }),
      ]);
      expect(form?.body["code"]).toBe("unsupported_media_type");
    });

    test("runs once per idempotencyKey, across batches and single requests", async () => {
      const { headers } = await send(api(), "GET", "/livez");
      const name = {
        idempotencyKey: "batch-once",
        requestSince: String(headers["keyhold-position"]),
      };
      const [first, same] = await run(api(), [
        put("batch/once", 1, name),
        put("batch/once", 1, name),
      ]);
      expect(same).toEqual(first);
      const [again, other] = await run(api(), [
        put("batch/once", 1, name),
        put("batch/once", 2, name),
      ]);
      expect(again).toEqual(first);
      expect(other?.body["code"]).toBe("request_mismatch");
      const alone = await sendRaw(api(), "PUT", "/v1/config/batch/once", {
        headers: {
          "content-type": "application/json",
          "idempotency-key": name.idempotencyKey,
          "keyhold-request-since": name.requestSince,
        },
        body: "1",
      });
      expect({ status: alone.status, body: alone.body }).toEqual(first);
    });

    test("has its content type trimmed like a header, so a single retry matches and a raw read works", async () => {
      const type = { contentType: " text/plain\r\n" };
      const [first] = await run(api(), [
        put("batch/type", "v", { ...type, idempotencyKey: "batch-type" }),
      ]);
      const headers = { "content-type": " text/plain ", "idempotency-key": "batch-type" };
      const alone = await sendRaw(api(), "PUT", "/v1/config/batch/type", { headers, body: "v" });
      expect({ status: alone.status, body: alone.body }).toEqual(first);
      const raw = await send(api(), "GET", "/v1/config/batch/type?raw=true");
      expect([raw.status, raw.headers["content-type"], raw.text]).toEqual([200, "text/plain", "v"]);
    });
  });

  describe("values in a batch", () => {
    test("round-trip as JSON, text and bytes", async () => {
      const trap = JSON.parse('{"__proto__":{"a":[1.5,null,"\\u2028"]},"2":1,"1":2}') as unknown;
      const bytes = { contentType: "application/octet-stream", encoding: "base64" };
      await run(api(), [
        put("batch/v/json", trap),
        put("batch/v/text", "grüße\n", { contentType: "text/plain; charset=utf-8" }),
        put("batch/v/bytes", "AP8K", bytes),
        put("batch/v/exact", Buffer.from("[1.10, 1e400]").toString("base64"), {
          ...bytes,
          contentType: "application/json",
        }),
      ]);
      const raw = async (key: string) =>
        (await send(api(), "GET", `/v1/config/batch/v/${key}?raw=true`)).text;
      expect(await raw("json")).toBe(JSON.stringify(trap));
      expect(await raw("text")).toBe("grüße\n");
      expect(await raw("exact")).toBe("[1.10, 1e400]");
      const [binary] = await run(api(), [get("batch/v/bytes")]);
      expect(binary?.body).toMatchObject({ value: "AP8K", encoding: "base64" });
    });

    test("have the depth limit of a single request, and keep every digit of their numbers", async () => {
      const nested = (depth: number) => `${"[".repeat(depth)}${"]".repeat(depth)}`;
      const body = (value: string) => ({
        headers: { "content-type": "application/json" },
        body: `{"operations":[{"operation":"putConfig","key":"batch/deep","value":${value}}]}`,
      });
      const deep = await sendRaw(api(), "POST", "/v1/batch", body(nested(100)));
      expect((deep.body["answers"] as Answered[])[0]?.status).toBe(201);
      expect((await sendRaw(api(), "POST", "/v1/batch", body(nested(101)))).status).toBe(400);
      const exact = '{"a":[1e400,null,12345678901234567890]}';
      await sendRaw(api(), "POST", "/v1/batch", body(exact));
      expect((await send(api(), "GET", "/v1/config/batch/deep?raw=true")).text).toBe(exact);
    });
  });

  describe("a batch", () => {
    test("keeps the order of operations on one key, one lock and one lease", async () => {
      const key = "batch/order";
      const answers = await run(api(), [
        get(key),
        put(key, 1),
        get(key),
        put("batch/order/other", 1),
        put(key, 2, { expect: "exists" }),
        { operation: "deleteConfig", key },
        get(key),
        put(key, 3, { expect: "absent" }),
      ]);
      expect(statusesOf(answers)).toEqual([404, 201, 200, 201, 200, 200, 404, 201]);
      expect(answers[2]?.body["value"]).toBe(1);
    });

    test("orders operations that name a lease with the operations on that lease", async () => {
      const [granted] = await run(api(), [{ operation: "grantLease", ttlMs: 60_000 }]);
      const leaseId = granted?.body["leaseId"];
      const answers = await run(api(), [
        get("batch/leased"),
        put("batch/leased", 1, { leaseId }),
        { operation: "keepAliveLease", leaseId },
        { operation: "revokeLease", leaseId },
        { operation: "acquireLock", name: "batch/leased", leaseId },
      ]);
      expect(statusesOf(answers)).toEqual([404, 201, 200, 200, 404]);
    });

    test("orders a guarded write with the operations on its lock", async () => {
      const name = "batch/guarded";
      const [granted] = await run(api(), [{ operation: "acquireLock", name, ttlMs: 60_000 }]);
      const { fence, leaseId } = granted.body;
      const guarded = { guard: { lock: name, fence } };
      const answers = await run(api(), [
        put(name, 1, guarded),
        put(name, 2, guarded),
        { operation: "releaseLock", name, leaseId, fence },
        put(`${name}/late`, 3, guarded),
      ]);
      expect(statusesOf(answers)).toEqual([201, 200, 200, 409]);
    });

    test("starts no operation after its deadline", async () => {
      const key = "batch/late";
      const waits = { ...get(key), consistency: "stale", minRevision: 999_999 };
      const operations = [waits, put(key, 1), put("batch/late/other", 1)];
      const headers = { "keyhold-timeout-ms": "100" };
      using _ = api().service.giveTime();
      const answer = await send(api(), "POST", "/v1/batch", { body: { operations }, headers });
      const answers = answer.body["answers"] as readonly Answered[];
      expect(statusesOf(answers)).toEqual([504, 503, 201]);
      expect(answers[1]?.body).toMatchObject({ code: "overloaded", limit: "batchTimeoutMs" });
      expect(statusesOf(await run(api(), [get(key)]))).toEqual([404]);
    });

    test("of 512 independent operations returns its results in order", async () => {
      const operations = Array.from({ length: 512 }, (_, i) => put(`batch/many/${i % 300}`, i));
      const answers = await run(api(), operations, { inOrder: false });
      expect(answers.map(({ body }) => body["key"])).toEqual(
        operations.map((operation) => operation["key"]),
      );
      const { text } = await api().api.metrics.render();
      expect(
        Number(/^keyhold_batch_operations_total (\d+)$/m.exec(text)?.[1]),
      ).toBeGreaterThanOrEqual(512);
    });

    test("that is malformed is rejected as a whole", async () => {
      const shapes: readonly unknown[] = [
        [],
        {},
        { operations: [] },
        { operations: {} },
        { operations: Array.from({ length: 513 }, () => get("a")) },
        { operations: [get("a")], colour: "red" },
        { operations: [get("a")], inOrder: "yes" },
        { operations: [get("a")], "\ud800": 1 },
      ];
      for (const body of shapes) {
        const answer = await send(api(), "POST", "/v1/batch", { body: body as object });
        expect(answer.body["code"], JSON.stringify(body).slice(0, 80)).toBe("invalid_request");
      }
      const text = await send(api(), "POST", "/v1/batch", { body: "{}" });
      expect(text.status).toBe(415);
      const headers = { "content-type": "application/json" };
      const large = await sendRaw(api(), "POST", "/v1/batch", {
        headers,
        body: Buffer.alloc(1024 * 1024 + 1, 32),
      });
      expect(large.body).toMatchObject({ code: "too_large", bytesMax: 1_048_576 });
    });

    test("reads about a MiB, and marks the remaining reads for a retry", async () => {
      const large = "x".repeat(700_000);
      for (const name of ["a", "b", "c"])
        await send(api(), "PUT", `/v1/config/batch/large/${name}`, { body: { large } });
      const answers = await run(api(), [
        get("batch/large/a"),
        get("batch/large/b"),
        get("batch/large/c"),
        put("batch/small", 1),
      ]);
      expect(statusesOf(answers)).toEqual([200, 200, 503, 201]);
      expect(answers[2]?.body).toMatchObject({ code: "overloaded", limit: "batchAnswerBytes" });
    });
  });

  describe("a node with low limits", () => {
    const started: TestApi[] = [];
    afterAll(() => Promise.all(started.map((one) => one.stop())));

    test("rejects the batch operations that exceed them, and runs the others", async () => {
      const small = await startApi({ pending: { pendingProposalsMax: 3 } });
      started.push(small);
      const keys = ["a", "b", "c", "d", "e"];
      const answers = await run(
        small,
        keys.map((key) => put(key, key)),
      );
      expect(statusesOf(answers)).toEqual([201, 201, 201, 503, 503]);
      expect(answers[3]?.body).toMatchObject({
        code: "overloaded",
        limit: "pendingProposalsMax",
        max: 3,
      });
      expect(statusesOf(await run(small, keys.map(get)))).toEqual([200, 200, 200, 404, 404]);
    });

    test("rejects a batch whose body exceeds the body budget", async () => {
      const small = await startApi({
        limits: { bodies: { ...defaultApiLimits.bodies, unfinishedBytesMax: 1024 } },
      });
      started.push(small);
      const answer = await send(small, "POST", "/v1/batch", {
        body: { operations: [put("a", "x".repeat(300_000))] },
      });
      expect(answer.body).toMatchObject({ code: "overloaded", limit: "unfinishedBodyBytes" });
    });
  });
}
