import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";

let api: TestApi;
const start = async (options = {}) => {
  const started = await startApi(options);
  await until(() => started.service.status().clusterVersion === clusterVersionSupported);
  return started;
};
beforeAll(async () => {
  api = await start();
});
afterAll(() => api.stop());

const ask = (method, path, body, on = api) =>
  send(on, method, `/v1/${path}`, { body, headers: { "content-type": "application/json" } });
const text = async (path, on = api) => (await send(on, "GET", `/v1/${path}`)).text;
const stored = (key, on = api) => text(`config/${key}?raw=true`, on);
const putOf = (key, value, more = "") =>
  `{"operation":"putConfig","key":"${key}","value":${value}${more}}`;
const batch = async (operations, on = api) =>
  (await ask("POST", "batch", `{"operations":[${operations}]}`, on)).body["answers"].map(
    ({ status }) => status,
  );

test("a batch keeps the spelling of values, and reads its own fields as numbers", async () => {
  const lease = '{"operation":"grantLease","ttlMs":5000.0}';
  expect(await batch([putOf("b/1", "1.10"), lease, putOf("b/2", '{ "a": [1e3, -0] }')])).toEqual([
    201, 201, 201,
  ]);
  expect([await stored("b/1"), await stored("b/2")]).toEqual(["1.10", '{"a":[1e3,-0]}']);
});

test("a put that is retried in a much larger batch is recognized", async () => {
  const put = putOf("retried", "1.0", ',"idempotencyKey":"spelled-retry"');
  const large = `[${Array(60_000).fill("1.0")}]`;
  expect([await batch([put]), await batch([putOf("large", large), put])]).toEqual([
    [201],
    [201, 201],
  ]);
  expect((await stored("large")) === large).toBe(true);
});

test("a transaction writes and compares values as they are spelled", async () => {
  await ask("PUT", "config/t", "1.0");
  const body =
    '{"conditions":[{"key":"t","value":1.0},{"key":"t","version":1.0}],"writes":[{"key":"t","value":2.50}]}';
  expect((await ask("POST", "txn", body)).body).toMatchObject({ succeeded: true });
  expect(await stored("t")).toBe("2.50");
});

test("a rollout keeps the spelling of its value", async () => {
  await ask("PUT", "config/r", "1");
  const started = await ask("POST", "rollouts/r/start", '{"value":1.10,"steps":[{"percent":1e1}]}');
  expect(started.status).toBe(200);
  expect(await text("config/r")).toContain('"value":1.10');
});

test("a patch, its diff and a resolve keep spelling", async () => {
  const from = (await ask("PUT", "config/p", '{"a":1.10,"b":1}')).body["modRevision"];
  await ask("PATCH", "config/p", '{"b":1.0}');
  expect(await stored("p")).toBe('{"a":1.10,"b":1.0}');
  expect(await text(`diff/p?from=${from}`)).toContain(
    '[{"op":"replace","path":"/b","before":1,"value":1.0}]',
  );
  await ask("PUT", "config/ref", '[2.0,{"$ref":"keyhold:p"}]');
  expect(await text("resolve/ref")).toContain('[2.0,{"a":1.10,"b":1.0}]');
});

test("a patch of more than 64 KiB keeps only digits", async () => {
  await ask(
    "PUT",
    "config/long",
    `{"a":1.10,"b":12345678901234567890,"c":"${"x".repeat(65_536)}"}`,
  );
  await ask("PATCH", "config/long", '{"c":null}');
  expect(await stored("long")).toBe('{"a":1.1,"b":12345678901234567890}');
});

test("a value that fits the limit only when it is respelled is accepted", async () => {
  const small = await start({ limits: { valueBytesMax: 1024 } });
  onTestFinished(() => small.stop());
  const one = (zeros) => `1.${"0".repeat(zeros)}`;
  await batch([putOf("a", one(2_000)), putOf("b", `{"a":${one(600)}}`)], small);
  await ask("PATCH", "config/b", `{"b":${one(600)}}`, small);
  expect([await stored("a", small), await stored("b", small)]).toEqual(["1", '{"a":1,"b":1}']);
});
