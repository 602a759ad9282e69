import { once } from "node:events";
import { get } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { document } from "../../../openapi/generated/document.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";

const listed = "http://localhost:5173";
let api: TestApi;
beforeAll(async () => {
  api = await startApi({ hostNames: ["localhost:5173"], auth: "required" });
});
afterAll(() => api.stop());

const preflight = (origin: string) =>
  fetch(`${api.url}/v1/config/a`, {
    method: "OPTIONS",
    headers: {
      origin,
      "access-control-request-method": "PUT",
      "access-control-request-headers": "authorization,if-match",
    },
  });

test("a preflight from a listed origin succeeds without a token, and allows no credentials", async () => {
  const { status, headers } = await preflight(listed);
  expect(status).toBe(204);
  expect(Object.fromEntries(headers)).toMatchObject({
    "access-control-allow-origin": listed,
    "access-control-allow-headers": "authorization,if-match",
    "access-control-allow-methods": "GET, HEAD, PUT, POST, PATCH, DELETE",
    vary: "Origin",
  });
  expect(headers.has("access-control-allow-credentials")).toBe(false);
});

test.each(["http://localhost:5174", "http://localhost", "http://evil.test:5173", "null"])(
  "%s gets no CORS",
  async (origin) => {
    const { status, headers } = await preflight(origin);
    expect([status, headers.get("access-control-allow-origin")]).toEqual([403, null]);
  },
);

test("a listed origin can read successes and errors, with every header of the spec", async () => {
  const documented = Object.keys((document["components"] as { headers: object }).headers);
  for (const [path, more, expected] of [
    ["/livez", {}, 200],
    ["/v1/config", {}, 401],
    ["/v1/config", { "keyhold-store": "0123456789abcdef" }, 412],
  ] as const) {
    const { status, headers } = await fetch(api.url + path, {
      headers: { origin: listed, ...more },
    });
    expect([status, headers.get("access-control-allow-origin")]).toEqual([expected, listed]);
    expect(headers.get("access-control-expose-headers")?.split(", ")).toEqual(
      expect.arrayContaining(documented),
    );
  }
});

test("a request without an origin gets no CORS headers", async () => {
  expect((await fetch(`${api.url}/livez`)).headers.has("access-control-allow-origin")).toBe(false);
});

test("a blocked origin is logged as bounded text, without displacing other denials", async () => {
  const own = await startApi({ auth: "required", monotonicMs: () => 0 });
  onTestFinished(own.stop);
  const send = async (path: string, headers: Record<string, string>) => {
    const [response] = await once(get(own.url + path, { headers }), "response");
    await once(response.resume(), "end");
  };
  const denials = () =>
    own.logged.flatMap(({ message, fields }) => (message === "access denied" ? [fields] : []));

  for (const _ of [1, 2]) await send("/v1/config", { origin: "http://shop.test:3000" });
  const upgrade = { connection: "upgrade", upgrade: "websocket" };
  await send("/v1/socket.io/?EIO=4&transport=websocket", { origin: "http://ws.test", ...upgrade });
  await send("/v1/config", { origin: `http://\u009b\t${"a".repeat(2_000)}` });
  expect(denials()).toMatchObject([
    { origin: "http://shop.test:3000", hint: expect.stringContaining("KEYHOLD_ALLOWED_HOSTS") },
    { origin: "http://ws.test" },
    { origin: expect.stringMatching(/^http:\/\/\?+a{1,291}$/) },
  ]);

  for (let page = 0; page < 20; page++)
    await send("/v1/config", { origin: `http://p${page}.test` });
  await send("/v1/config", { origin: own.url });
  expect(denials().slice(16)).toEqual([expect.objectContaining({ status: 401 })]);
  expect(denials().at(-1)).not.toHaveProperty("origin");
});
