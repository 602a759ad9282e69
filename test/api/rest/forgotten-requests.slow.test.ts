// The node remembers only twenty requests. A retry that may have run and been forgotten gets an
// unknown outcome, and a new request runs.
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";

const requestsMax = 20;
vi.mock("../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../src/core/machine/limits.ts")>()),
  requestsMax: 20,
}));

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

/** The store's current log position, from a response header. */
async function position(): Promise<string> {
  const { headers } = await send(api, "GET", "/livez");
  return headers["keyhold-position"] ?? "";
}

/**
 * A put with an Idempotency-Key. `since` is the position that the client had seen before its first
 * attempt.
 */
function put(key: string, { id, since }: { readonly id: string; readonly since?: string }) {
  const headers = {
    "idempotency-key": id,
    ...(since === undefined ? {} : { "keyhold-request-since": since }),
  };
  return send(api, "PUT", `/v1/config/${key}`, {
    headers: { ...headers, "content-type": "text/plain" },
    body: "1",
  });
}

async function versionOf(key: string): Promise<unknown> {
  return (await send(api, "GET", `/v1/config/${key}`)).body["version"];
}

/** Evicts all remembered requests. */
async function othersPass(name: string): Promise<void> {
  for (let i = 0; i <= requestsMax; i++)
    expect((await put(`others/${i}`, { id: `${name}-${i}` })).status).toBeLessThan(300);
}

test("a retry gets the remembered result, or an unknown outcome once that is forgotten, and never runs again", async () => {
  const since = await position();
  const first = await put("k", { id: "first", since });
  expect(first.status).toBe(201);
  const repeated = await put("k", { id: "first", since });
  expect([repeated.status, repeated.headers["etag"]]).toEqual([201, first.headers["etag"]]);
  await othersPass("a");
  const late = await put("k", { id: "first", since });
  expect(late).toMatchObject({ status: 504, body: { code: "outcome_unknown", forgotten: true } });
  expect(await versionOf("k")).toBe(1);
  // Nor does an equally old request that never arrived. A new one runs.
  expect((await put("k2", { id: "lost", since })).body).toMatchObject({
    code: "outcome_unknown",
    forgotten: true,
  });
  expect((await put("k2", { id: "new", since: await position() })).status).toBe(201);
});

test("without Keyhold-Request-Since, a forgotten request runs again", async () => {
  expect((await put("weak", { id: "weak" })).status).toBe(201);
  await othersPass("b");
  expect((await put("weak", { id: "weak" })).status).toBe(200);
  expect(await versionOf("weak")).toBe(2);
});

/** A fetch that loses the first response to a PUT, and runs `meanwhile` before the retry. */
function losing(meanwhile: () => Promise<void>): {
  readonly fetch: (request: Request) => Promise<Response>;
  readonly sent: Headers[];
} {
  const sent: Headers[] = [];
  const lossy = async (request: Request): Promise<Response> => {
    const answer = await fetch(request);
    if (request.method !== "PUT") return answer;
    sent.push(request.headers);
    if (sent.length > 1) return answer;
    await meanwhile();
    throw new TypeError("the answer was lost");
  };
  return { fetch: lossy, sent };
}

test("the SDK retries with the same key and position, and reports an unknown outcome once the request is forgotten", async () => {
  for (const { key, meanwhile, ends } of [
    { key: "sdk/soon", meanwhile: async () => undefined, ends: { ok: true } },
    {
      key: "sdk/late",
      meanwhile: () => othersPass("c"),
      ends: { ok: false, error: { code: "outcome_unknown", forgotten: true } },
    },
  ]) {
    const { fetch: lossy, sent } = losing(meanwhile);
    const client = createClient({
      endpoints: [api.url],
      environment: { fetch: lossy },
      retry: { delayMsMin: 1, delayMsMax: 1 },
      requestTimeoutMs: 30_000,
      attemptTimeoutMs: 20_000,
    });
    try {
      expect(await client.config.put(key, "1")).toMatchObject(ends);
      const names = sent.map((headers) => [
        headers.get("idempotency-key"),
        headers.get("keyhold-request-since"),
      ]);
      expect(names).toHaveLength(2);
      expect(names[1]).toEqual(names[0]);
      expect(await versionOf(key)).toBe(1);
    } finally {
      client.close();
    }
  }
});

test("an SDK client that was idle while all requests were forgotten can still write", async () => {
  const client = createClient({ endpoints: [api.url] });
  try {
    expect(await client.config.put("idle", "1")).toMatchObject({ ok: true });
    await othersPass("d");
    expect(await client.config.put("idle", "2")).toMatchObject({ ok: true });
    expect(await versionOf("idle")).toBe(2);
  } finally {
    client.close();
  }
});
