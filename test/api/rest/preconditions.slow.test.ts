import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Method, send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { operationsWith, samples } from "../../kit/api/samples.ts";
import { sizedRows } from "../../kit/size.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi({ etcdApi: true });
});
afterAll(() => api.stop());

const revision = () => api.service.position().revision;
const call = (method: Method, path: string, body?: object, headers = {}) =>
  send(api, method, path, { headers, ...(body && { body }) });

/** Gives `k` a number with an active rollout, and returns its revision. */
async function prepare(): Promise<number> {
  await send(api, "PUT", "/v1/config/k", {
    headers: { "content-type": "application/json" },
    body: "1",
  });
  return Number(
    (await call("POST", "/v1/rollouts/k/start", samples.startRollout.body)).body["modRevision"],
  );
}

const honouring = operationsWith("IfMatch");
const mutations = Object.entries(samples).filter(([, { method }]) => method !== "GET");

describe.each(sizedRows(10, mutations))("%s", (id, { method, path, body }) => {
  const honours = honouring.includes(id);

  test("is not executed under a false precondition", async () => {
    const now = await prepare();
    const ifMatch = ['"0"', `W/"${now}"`, '"0", "x,y", "1"'].map((tags) => ({ "if-match": tags }));
    const ifNoneMatch = ["*", `W/"${now}"`, `"0", "${now}"`].map((tags) => ({
      "if-none-match": tags,
    }));
    for (const headers of [...ifMatch, ...ifNoneMatch])
      expect((await call(method, path, body, headers)).status, JSON.stringify(headers)).toBe(
        honours ? 412 : 400,
      );
    expect(
      (await call(method, path, body, { "if-unmodified-since": "Sat, 01 Jan 2000 00:00:00 GMT" }))
        .status,
    ).toBe(400);
    expect(revision()).toBe(now);
  });

  if (honours)
    test("is executed under a true one", async () => {
      for (const [name, tags] of [
        ["if-match", '"NOW"'],
        ["if-match", '"999999", ,"NOW",W/"2"'],
        ["if-match", "*"],
        ["if-none-match", '"0"'],
      ] as const) {
        const now = await prepare();
        expect(
          (await call(method, path, body, { [name]: tags.replace("NOW", String(now)) })).status,
          tags,
        ).toBe(200);
        expect(revision()).toBe(now + 1);
      }
    });
});

test("a header must agree with expect, and a list cannot be combined with an Idempotency-Key", async () => {
  const now = await prepare();
  expect((await call("POST", "/v1/add/k", { expect: now }, { "if-match": '"1"' })).status).toBe(
    400,
  );
  expect(
    (
      await call(
        "POST",
        "/v1/add/k",
        {},
        { "if-match": `"1", "${now}"`, "idempotency-key": "list" },
      )
    ).status,
  ).toBe(400);
  expect(
    (await call("POST", "/v1/add/k", { expect: now }, { "if-match": `"${now}"` })).status,
  ).toBe(200);
});

test("a read compares If-None-Match weakly", async () => {
  const now = await prepare();
  const statuses: number[] = [];
  for (const tags of [
    `W/"${now}"`,
    `"0", "${now}"`,
    "*",
    'W/"0"',
    '"other"',
    '"a" "b"',
    `*, "${now}"`,
  ])
    statuses.push((await call("GET", "/v1/config/k", undefined, { "if-none-match": tags })).status);
  expect(statuses).toEqual([304, 304, 304, 200, 200, 400, 400]);
});

test("the etcd-compatible API rejects a conditional header", async () => {
  const before = revision();
  const init = {
    method: "POST",
    headers: { "if-match": '"1"' },
    body: '{"key":"aw==","value":"aw=="}',
  };
  expect([(await fetch(`${api.url}/v3/kv/put`, init)).status, revision()]).toEqual([400, before]);
});

test.each(["text/plain\r\n;x: y", "text/plain\u2028;a", "text/plain;a\r\nSet-Cookie: b"])(
  "a batch cannot store the content type %j, which no header could carry",
  async (contentType) => {
    const operations = [{ operation: "putConfig", key: "typed", value: "v", contentType }];
    expect((await call("POST", "/v1/batch", { operations })).body).toMatchObject({
      answers: [{ status: 415 }],
    });
  },
);
