import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { send, sendRaw, startApi, type TestApi } from "../../kit/api/harness.ts";
import { samples } from "../../kit/api/samples.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

function call(line: string, given: object | string = "", headers = {}) {
  const [method, path] = line.split(" ");
  const body = typeof given === "string" || Buffer.isBuffer(given) ? given : JSON.stringify(given);
  const length = "transfer-encoding" in headers ? {} : { "content-length": `${body.length}` };
  return sendRaw(api, method, `/v1/${path}`, {
    body,
    headers: { "content-type": "application/json", ...length, ...headers },
  });
}

const prefixDelete = "DELETE config?prefix=app/";
const form = { "content-type": "application/x-www-form-urlencoded" };
const write = { key: "app/a", value: 2 };
const put = { operation: "putConfig", ...write };
const ttlMs = 600_000;

test.each([
  [prefixDelete, "query parameter dryRun", { dryRun: true }],
  [prefixDelete, "query parameter dryRun", { dry_run: true }, form],
  [prefixDelete, "query parameter dryRun", "a=b&dryRun=true", form],
  [prefixDelete, "query parameter dryRun", "{'dryRun': True}"],
  [prefixDelete, "query parameter dryRun", JSON.stringify('{"dryRun":true}')],
  [prefixDelete, "query parameter dryRun", { dryRun: true }, { "transfer-encoding": "chunked" }],
  [prefixDelete, "query parameter dryRun", "", { "X-Dry-Run": "true" }],
  [`${prefixDelete}&dryRun=false`, "query parameter dryRun", { dryRun: true }],
  [prefixDelete, "query parameter unchangedSince", { unchangedSince: 0 }],
  [prefixDelete, "query parameter unchangedSince", "", { "If-Match": '"1"' }],
  [prefixDelete, "takes no body", { padding: "x".repeat(70_000), dryRun: true }],
  [prefixDelete, "takes no body", gzipSync('{"dryRun":true}'), { "content-encoding": "gzip" }],
  ["DELETE config/app/a", "header If-Match", { expect: 1 }],
  ["DELETE config/app/a", "header If-Match", { ifMatch: '"1"' }],
  ["DELETE config/app/a", "header Idempotency-Key", { idempotencyKey: "k" }],
  ["DELETE config/app/a", "header Keyhold-Store", { storeId: "other" }],
  ["DELETE config/app/a", "query parameter fence", { guard: { lock: "l", fence: 1 } }],
  ["DELETE config/app/a", "does not support", { dryRun: true }],
  ["DELETE config/app/a", "query parameter follows", { follows: "a" }],
  ["PUT config/app/a", "query parameter follows", "2", { "Keyhold-Follows": "a" }],
  ["PUT config/app/a", "query parameter follows", "2", { Follows: "a" }],
  ["POST txn", "query parameter follows", { writes: [write], follows: "a" }],
  ["POST batch", "operations[].follows", { operations: [put] }, { "X-Follows": "a" }],
  ["POST locks/l/acquire", "does not support", { ttlMs }, { "Keyhold-Follows": "a" }],
  ["DELETE locks/l/holder", "query parameter fence", { fence: 1 }],
  ["GET config/app/a", "query parameter minRevision", { minRevision: 1 }],
  ["PUT config/app/a", "query parameter fence", "2", { "Keyhold-Fence": "1" }],
  ["PUT config/app/a?expect=1", "header If-Match", "2"],
  ["PUT config/app/a?leaseId=l1", "query parameter lease.", "2"],
  ["POST add/app/a", "query parameter lock", { lock: "l", fence: 1 }],
  ["POST rollback?dryRun=true", "body field dryRun", { prefix: "app/", toRevision: 1 }],
  ["POST locks/l/acquire?waitMs=5", "body field waitMs", { ttlMs }],
  ["POST txn", "body field conditions", { writes: [{ ...write, expect: 1 }] }],
  ["POST batch", "operations[].expect", { operations: [put] }, { "If-Match": '"1"' }],
  ["POST locks/l/acquire", "ttlMs and leaseId, which exclude", { ttlMs, leaseId: "l1" }],
  ["POST acquire", "ttlMs and leaseId, which exclude", { names: ["l"], ttlMs, leaseId: "l1" }],
])("%s does nothing, and its error says: %s (%#)", async (line, advice, body, headers = {}) => {
  const { modRevision } = (await call("PUT config/app/a", "1")).body;
  const response = await call(line, body, headers);
  expect(response.body).toMatchObject({ status: 400, detail: expect.stringContaining(advice) });
  expect(api.service.position().revision).toBe(modRevision);
});

test("no mutation ignores a dry run in a header, or in a body that it does not take", async () => {
  for (const [id, { method, path, body }] of Object.entries(samples)) {
    if (method === "GET" || !path.startsWith("/v1/")) continue;
    const inHeader = await send(api, method, path, { body, headers: { "dry-run": "true" } });
    expect(inHeader.body, id).toMatchObject({ errors: [{ path: "header/dry-run" }] });
    if (body !== undefined) continue;
    const inBody = await send(api, method, path, { body: { dryRun: true } });
    expect(inBody.body, id).toMatchObject({ errors: [{ path: "body/dryRun" }] });
  }
});

test("a write that follows an unknown request says that this request is missing", async () => {
  const { body } = await call("PUT config/app/a?follows=lost", "2", {
    "Keyhold-Timeout-Ms": "200",
  });
  expect(body).toMatchObject({ status: 503, code: "overloaded", limit: "followsMs" });
  expect(body.detail).toContain("earlier request that this one follows is missing");
});

test("an operation of a batch is told the right field", async () => {
  const { body } = await call("POST batch", { operations: [{ ...put, lock: "l" }] });
  expect(JSON.stringify(body.answers)).toContain("operations[].guard");
});

test.each([
  [prefixDelete, {}],
  [prefixDelete, "null"],
  [prefixDelete, "not JSON"],
  [prefixDelete, { prefix: "app/", comment: "dryRun: true", dryRun: false, expect: null }],
  [`${prefixDelete}&dryRun=true`, { dryRun: true }],
  [prefixDelete, "", { "X-Store-Id": "berlin" }],
  ["GET config", { dryRun: true }],
  ["POST batch", { operations: [{ ...put, idempotencyKey: "own" }] }, { "Idempotency-Key": "k" }],
])("%s accepts what loses no condition: %j", async (line, body, headers = {}) => {
  expect((await call(line, body, headers)).status).toBe(200);
});

test("a batch ignores Idempotency-Key, which some HTTP clients add to every POST", async () => {
  const operations = [{ ...put, key: "twice" }];
  for (const version of [1, 2]) {
    const { body } = await call("POST batch", { operations }, { "Idempotency-Key": "k" });
    expect(body).toMatchObject({ answers: [{ body: { version } }] });
  }
});

test("a renewal and a revocation accept the whole hold as their body", async () => {
  const { body: hold } = await call("POST locks/echoed/acquire", { ttlMs });
  for (const body of [hold, {}, "x".repeat(70_000)])
    expect((await call(`POST leases/${hold.leaseId}/keepalive`, body)).status).toBe(200);
  expect((await call(`DELETE leases/${hold.leaseId}`, hold)).status).toBe(200);
});

test.each(["acquire/", "renew"])("a POST to a lock's %s is told the actions", async (action) => {
  const { status, body } = await call(`POST locks/a/${action}`, {});
  expect(status).toBe(405);
  expect(body.detail).toMatch(/POST \/v1\/locks\/{name}\/acquire,.*\/keepalive/);
  expect((await call(`GET locks/a/${action}`)).body.name).toBe(`a/${action}`);
});

test.each([
  "/socket.io/?EIO=4&transport=polling",
  "/socket.io/?EIO=4&transport=websocket",
  "/v1/socket.io/?EIO=4&transport=polling",
])("a Socket.IO handshake at %s is told the path and the transport", async (path) => {
  const { body } = await send(api, "GET", path);
  expect(body.detail).toContain('path: "/v1/socket.io", transports: ["websocket"]');
});
