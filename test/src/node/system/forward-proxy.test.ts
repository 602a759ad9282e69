import { expect, test } from "vitest";
import { proxyFor } from "../../../../src/node/system/forward-proxy.ts";

const both = { HTTP_PROXY: "http://plain:1", HTTPS_PROXY: "http://secure:2" };
const hostFor = (url: string, variables: object = {}, isDirect = false) =>
  proxyFor({ url: new URL(url), isDirect }, { ...both, ...variables })?.host;

test("each scheme has its own proxy, and lower case comes first", () => {
  expect([hostFor("http://a.test"), hostFor("https://a.test")]).toEqual(["plain:1", "secure:2"]);
  expect(hostFor("https://a.test", { https_proxy: "https://lower:3\n" })).toBe("lower:3");
  expect(hostFor("https://a.test", { HTTPS_PROXY: "" })).toBeUndefined();
  expect(hostFor("https://a.test", { HTTPS_PROXY: "socks5://proxy:1080" })).toBeUndefined();
});

test("loopback, and a request that must be direct, never use a proxy", () => {
  for (const host of ["localhost", "a.localhost", "127.0.0.2", "[::1]"])
    expect(hostFor(`http://${host}:7001`), host).toBeUndefined();
  expect(hostFor("http://127.0.0.1.test")).toBe("plain:1");
  expect(hostFor("http://credentials.test", {}, true)).toBeUndefined();
});

test.each([
  ["*", "a.test", "", true],
  ["a.test", "a.test", "ba.test", true],
  ["other, A.Test ,", "b.a.test", "a.test.org", true],
  [".a.test", "a.test", "test", true],
  ["*.a.test", "b.a.test", "ba.test", true],
  ["a.test:443", "a.test", "a.test:8443", true],
  ["my-store.test", "my-store.test", "192.0.2.1", true],
  ["192.0.2.1", "192.0.2.1:9000", "192.0.2.10", true],
  ["192.0.2.0/25", "192.0.2.127", "192.0.2.128", true],
  ["192.0.2.5-192.0.2.9", "192.0.2.9", "192.0.2.10", true],
  ["2001:db8::1", "[2001:db8::1]", "192.0.2.1", true],
  ["[2001:db8::1]:9000", "[2001:db8::1]:9000", "[2001:db8::1]", true],
  ["2001:db8::/32", "[2001:db8::7]", "[2001:db9::7]", true],
  ["192.0.2.0/, 192.0.2.0/99, 2.1", "192.0.2.1", "a.test", false],
])("NO_PROXY=%s and the hosts %s and %s", (NO_PROXY, first, second, isFirstDirect) => {
  expect(hostFor(`https://${first}`, { NO_PROXY }) === undefined).toBe(isFirstDirect);
  if (second !== "") expect(hostFor(`https://${second}`, { NO_PROXY })).toBe("secure:2");
});

test("an invalid proxy is rejected without quoting its password", () => {
  expect(() => hostFor("https://a.test", { HTTPS_PROXY: "http://ann:pw@proxy:port" })).toThrow(
    /^HTTPS_PROXY is not a URL such as http:\/\/proxy:3128$/,
  );
});

test.each(["proxy:3128", "192.0.2.1:3128", "ann:pw@proxy:3128"])(
  "the proxy %s, without a scheme, speaks HTTP",
  (HTTPS_PROXY) => {
    const proxy = proxyFor({ url: new URL("https://a.test") }, { HTTPS_PROXY });
    expect(proxy?.href).toBe(`http://${HTTPS_PROXY}/`);
  },
);
