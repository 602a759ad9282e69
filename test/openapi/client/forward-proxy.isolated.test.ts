import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { proxyAgentFor } from "../../../openapi/client/connection/host-fetch.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { json, startFakeNode } from "./fake-node.ts";

const original = http.globalAgent;
afterEach(() => {
  http.globalAgent = original;
  vi.unstubAllEnvs();
});

/** What NODE_USE_ENV_PROXY does at startup. */
function useProxy(url: string): void {
  http.globalAgent = new http.Agent({ proxyEnv: { HTTP_PROXY: url } } as http.AgentOptions);
}

test("HTTP_PROXY alone selects no proxy", () => {
  http.globalAgent = new http.Agent();
  vi.stubEnv("HTTP_PROXY", "http://127.0.0.1:1");
  expect(proxyAgentFor("http://keyhold.invalid:7001")).toBeUndefined();
});

test("a loopback endpoint bypasses the proxy", async () => {
  const [proxy, node] = [
    await startFakeNode(() => json(200, {})),
    await startFakeNode(() => json(200, {})),
  ];
  useProxy(proxy.url);
  await createClient(node.url).cluster.status();
  await Promise.all([proxy.close(), node.close()]);
  expect([proxy.received.length, node.received.length]).toEqual([0, 1]);
  for (const host of ["localhost", "127.0.0.2", "[::1]"])
    expect(proxyAgentFor(`http://${host}:7001`), host).toBeUndefined();
  expect(proxyAgentFor("http://127.0.0.1.invalid:7001")).toBeDefined();
});

test("calls and watches go through Node's proxy", async () => {
  const proxy = http.createServer((request, response) =>
    response.end(JSON.stringify({ nodeId: request.url })),
  );
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  useProxy(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  const client = createClient("http://keyhold.invalid:7001");
  expect(await client.cluster.status()).toMatchObject({
    value: { nodeId: "http://keyhold.invalid:7001/v1/cluster" },
  });
  client.config.live("a/");
  const [request, socket] = await once(proxy, "upgrade");
  client.close();
  socket.destroy();
  proxy.close().closeAllConnections();
  expect(request.url).toMatch(/^http:\/\/keyhold.invalid:7001\/v1\/socket.io\//);
});
