import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import * as jsonText from "../../../api/contract/json-text.ts";
import { exactJson, jsonAsWritten } from "../../../src/core/base/exact-json.ts";
import { Semaphore } from "../../../src/core/flow/limits.ts";
import { callsOf, outcomeOf } from "../../kit/api/calls.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { callEtcd, startEtcdApi } from "../etcd/etcd-calls.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

const { get, put } = callsOf(() => api);
const patch = (key: string, body: string) =>
  send(api, "PATCH", `/v1/config/${key}`, {
    body,
    headers: { "content-type": "application/json" },
  });

test("concurrent resolves and patches parse one large value per task", async () => {
  const keys = ["a", "b", "c", "d"];
  for (const key of keys) await put(key, { text: "x".repeat(20_000) });
  await put("all", [{ $ref: "keyhold:a" }, { $ref: "keyhold:b" }]);
  const { parse } = JSON;
  let turn = 0;
  const parsedIn: number[] = [];
  const spy = vi.spyOn(JSON, "parse").mockImplementation((text) => {
    if (text.startsWith('{"text":')) {
      parsedIn.push(turn);
      process.nextTick(() => void turn++);
    }
    return parse(text);
  });
  const asked = keys.flatMap((key) => [get("resolve/all"), patch(key, '{"n":1}')]);
  const outcomes = await Promise.all(asked.map(outcomeOf)).finally(() => spy.mockRestore());
  expect(outcomes).toEqual(Array(8).fill(200));
  // Each resolve parses two values. Each patch parses the old value, and checks the new one without
  // parsing it.
  expect([parsedIn.length, new Set(parsedIn).size]).toEqual([12, 12]);
});

test("a JSON value of any depth is stored and read without being parsed", async () => {
  const { counting } = await startCounting();
  const nested = (depth: number) => `${"[".repeat(depth)}"marker"${"]".repeat(depth)}`;
  const [deep, headers] = [nested(400_000), { "content-type": "application/json" }];
  using parse = vi.spyOn(JSON, "parse");
  expect((await send(counting, "PUT", "/v1/config/deep", { body: deep, headers })).status).toBe(
    201,
  );
  expect(
    (
      await callEtcd(counting, "/kv/put", {
        key: "<etcd>",
        value: Buffer.from(nested(9)).toString("base64"),
      })
    ).status,
  ).toBe(200);
  const read = async (path: string) => (await fetch(`${counting.url}/v1/config${path}`)).text();
  expect((await read("/deep")).includes(deep)).toBe(true);
  expect(await read("?prefix=etcd")).toContain(
    `"value":${nested(9)},"contentType":"application/json"`,
  );
  expect(parse.mock.calls.filter(([text]) => text.includes('["marker"]')).length).toBe(0);
});

/** Starts another API, and counts the bulk tasks that have started on it. */
async function startCounting(): Promise<{
  readonly counting: TestApi;
  readonly bulkTasks: () => number;
}> {
  const counting = await startEtcdApi();
  const acquire = vi.spyOn(Semaphore.prototype, "acquire");
  onTestFinished(() => {
    acquire.mockRestore();
    return counting.stop();
  });
  return {
    counting,
    bulkTasks: () => acquire.mock.calls.filter(([{ key }]) => key === undefined).length,
  };
}

test("a large put of JSON is bulk work in both APIs, and a small or binary one is not", async () => {
  const { counting, bulkTasks } = await startCounting();
  const tasksOf = async (call: () => Promise<{ readonly status: number }>) => {
    const before = bulkTasks();
    expect((await call()).status).toBeLessThan(300);
    return bulkTasks() - before;
  };
  const putAs = (type: string, length: number) => () =>
    send(counting, "PUT", "/v1/config/k", {
      body: `"${"x".repeat(length)}"`,
      headers: { "content-type": type },
    });
  expect({
    small: await tasksOf(putAs("application/json", 60_000)),
    bytes: await tasksOf(putAs("application/octet-stream", 70_000)),
    large: await tasksOf(putAs("application/json", 70_000)),
    etcd: await tasksOf(() =>
      callEtcd(counting, "/kv/put", { key: "<k>", value: `<${"x".repeat(70_000)}>` }),
    ),
  }).toEqual({ small: 0, bytes: 0, large: 1, etcd: 1 });
});

test("a large patch parses the value, parses itself and writes the result, each as a separate bulk task", async () => {
  const { counting, bulkTasks } = await startCounting();
  const large = "x".repeat(40_000);
  await send(counting, "PUT", "/v1/config/k", { body: { a: large } });
  const { parse, stringify } = exactJson;
  const parseParts = jsonText.parseParts;
  const doneIn: number[] = [];
  const noted = (text: string) => {
    if (text.length > 40_000) doneIn.push(bulkTasks());
    return text;
  };
  using _parses = vi.spyOn(exactJson, "parse").mockImplementation((text) => parse(noted(text)));
  using _stored = vi.spyOn(jsonText, "parseParts").mockImplementation((bytes, around) => {
    noted(bytes.toString());
    return parseParts(bytes, around);
  });
  using _writes = vi
    .spyOn(exactJson, "stringify")
    .mockImplementation((value) => noted(stringify(value)));
  expect((await send(counting, "PATCH", "/v1/config/k", { body: { b: large } })).status).toBe(200);
  expect([doneIn.length, new Set(doneIn).size]).toEqual([3, 3]);
});

test("a patch behind another one of its key is answered within its own time, and nothing of it is written", async () => {
  await put("queued", {});
  const { execute } = api.service;
  let goOn: (() => void) | undefined;
  using held = vi.spyOn(api.service, "execute").mockImplementationOnce(async (command, options) => {
    await new Promise<void>((resolve) => (goOn = resolve));
    return execute(command, options);
  });
  const first = patch("queued", '{"first":1}');
  await expect.poll(() => goOn).toBeDefined();
  const second = await send(api, "PATCH", "/v1/config/queued", {
    body: { second: 1 },
    headers: { "keyhold-timeout-ms": "100" },
  });
  goOn?.();
  expect(second.body).toMatchObject({ code: "overloaded", limit: "heavyRequestsMax", max: 1 });
  expect([await outcomeOf(first), held.mock.calls.length]).toEqual([200, 1]);
});

test("a patch waits as bytes, and is parsed anew when it is merged", async () => {
  await put("small", {});
  const body = JSON.stringify({ text: "y".repeat(20_000) });
  const spy = vi.spyOn(jsonAsWritten, "parse");
  expect(await outcomeOf(patch("small", body))).toBe(200);
  const parsedForMerge = spy.mock.calls.filter(([text]) => text === body).length;
  spy.mockRestore();
  expect(parsedForMerge).toBe(1);
});

test("a patch makes no value that is too costly to patch again", async () => {
  const numbers = `[${Array(30_000).fill("1e400")}]`;
  await put("grown", {});
  expect(await outcomeOf(patch("grown", `{"a":${numbers}}`))).toBe(200);
  expect((await patch("grown", `{"b":${numbers}}`)).body["detail"]).toMatch(
    /^The patched value .* 50000 items/,
  );
  expect(await outcomeOf(patch("grown", `{"a":null,"b":${numbers}}`))).toBe(200);
});
