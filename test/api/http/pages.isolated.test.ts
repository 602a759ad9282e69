import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startApi, type TestApi } from "../../kit/api/harness.ts";

const bytes = Buffer.from("<!doctype html><title>x</title>");
const page = { contentType: "text/html; charset=utf-8", gzipped: gzipSync(bytes), etag: '"1"' };
const code = "run();".repeat(1_000);
const script = { contentType: "text/javascript", gzipped: gzipSync(code), etag: '"2"' };
let api: TestApi;

beforeAll(async () => {
  api = await startApi({
    pages: new Map([
      ...["/ui", "/docs", "/sdk/"].map((path) => [path, page]),
      ["/ui/main.js", script],
    ]),
  });
});
afterAll(() => api.stop());

const get = (path: string, headers: Record<string, string> = {}) =>
  fetch(api.url + path, { headers, redirect: "manual" });

test("a UI page may load only from its node, and a stored value may load nothing", async () => {
  const page = await get("/ui");
  expect(await page.text()).toBe(bytes.toString());
  expect(page.headers.get("content-security-policy")).toBe(
    "default-src 'none';base-uri 'none';form-action 'none';frame-ancestors 'none';script-src 'self';style-src 'self';img-src 'self';connect-src 'self'",
  );
  expect((await get("/v1/config")).headers.get("content-security-policy")).toBe(
    "default-src 'none';frame-ancestors 'none';sandbox",
  );
});

test("a cached UI page gets 304", async () => {
  const known = await get("/ui", { "if-none-match": '"1"' });
  expect([known.status, await known.text()]).toEqual([304, ""]);
  expect((await get("/ui", { "if-none-match": '"2"' })).status).toBe(200);
});

test("a file is sent compressed only for a client that accepts gzip", async () => {
  for (const [accepted, encoding, etag] of [
    ["br, gzip", "gzip", 'W/"2"'],
    ["identity", null, '"2"'],
    ["gzip;q=0", null, '"2"'],
  ]) {
    const response = await get("/ui/main.js", { "accept-encoding": accepted });
    const headers = ["content-encoding", "etag", "vary"].map((name) => response.headers.get(name));
    expect(headers).toEqual([encoding, etag, "Accept-Encoding"]);
    expect(await response.text()).toBe(code);
    expect(
      (await get("/ui/main.js", { "accept-encoding": accepted, "if-none-match": etag })).status,
    ).toBe(304);
  }
});

test("the root path redirects to the console", async () => {
  for (const path of ["/", "/ui/"]) {
    const led = await get(path);
    expect([
      led.status,
      new URL(led.headers.get("location") ?? "", api.url + path).pathname,
    ]).toEqual([302, "/ui"]);
  }
});

test("only the OpenAPI viewer may use style attributes and data: images", async () => {
  const [ui, docs, sdk] = await Promise.all(["/ui", "/docs", "/sdk/"].map((path) => get(path)));
  const policyOf = (response: Response) => response.headers.get("content-security-policy");
  expect(policyOf(docs)).toBe(
    `${policyOf(ui)?.replace("img-src 'self'", "$& data:")};style-src-attr 'unsafe-inline'`,
  );
  const emptyStyle = "'sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU='";
  expect(policyOf(sdk)).toBe(policyOf(ui)?.replace("style-src 'self'", `$& ${emptyStyle}`));
});

test("/sdk redirects to its directory, and an unknown file there is not found", async () => {
  expect((await get("/sdk")).headers.get("location")).toBe("sdk/");
  for (const path of ["/sdk/missing.html", "/sdk/%zz", "/sdks"])
    expect((await get(path)).status, path).toBe(404);
});
