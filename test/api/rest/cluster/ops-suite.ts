import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, test } from "vitest";
import { document } from "../../../../openapi/generated/document.ts";
import { toNodeId } from "../../../../src/core/service/service.ts";
import { send, startApi, type TestApi } from "../../../kit/api/harness.ts";

/** A server that responds to every request with `status`. */
async function startRawServer(status: object) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url ?? "");
    response.end(JSON.stringify(status));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const close = () => new Promise((resolve) => server.close(resolve));
  return { url: `http://127.0.0.1:${port}`, asked, close };
}

export function describeOps(api: () => TestApi): void {
  test("the cluster status is the view of the node that responds", async () => {
    const shown = await send(api(), "GET", "/v1/cluster");
    expect(shown.body).toMatchObject({
      clusterId: "c-test",
      nodeId: "n1",
      role: "leader",
      leaderId: "n1",
      storeId: "store-test",
    });
    expect(shown.body["members"]).toMatchObject([
      { id: "n1", kind: "voter", apiUrl: "http://n1.test:7001" },
    ]);
  });

  test("each member reports its own status, and an unreachable or foreign one has none", async () => {
    const { nodeId, members } = api().service.status();
    const stranger = await startRawServer({ nodeId: "n2", clusterId: "another" });
    const [own] = members;
    if (own === undefined) throw new Error("the node is no member");
    const others = [
      {
        ...own,
        id: toNodeId("n3"),
        address: { peerUrl: "http://n3.test:1", apiUrl: "http://127.0.0.1:9" },
      },
      {
        ...own,
        id: toNodeId("n2"),
        address: { peerUrl: "http://n2.test:1", apiUrl: stranger.url },
      },
    ];
    api().service.show({ members: [own, ...others] });
    try {
      const shown = await send(api(), "GET", "/v1/cluster/nodes");
      expect(shown.body["nodes"]).toMatchObject([
        { id: nodeId, kind: "voter", status: { nodeId, role: "leader" } },
        { id: "n2", status: null },
        { id: "n3", status: null },
      ]);
      expect(stranger.asked).toEqual(["/v1/cluster"]);
    } finally {
      api().service.show({});
      await stranger.close();
    }
  });

  test("the liveness probe succeeds, and lists its checks if verbose", async () => {
    expect((await send(api(), "GET", "/livez")).body).toEqual({ status: "ok" });
    expect((await send(api(), "GET", "/livez?verbose")).body["checks"]).toHaveLength(1);
    expect((await send(api(), "GET", "/livez?verbose=nonsense&kubelet=1")).status).toBe(200);
  });

  test("a node with a leader is ready, and lists its checks if verbose", async () => {
    expect((await send(api(), "GET", "/readyz")).body).toEqual({ status: "ok" });
    const verbose = await send(api(), "GET", "/readyz?verbose");
    expect((verbose.body["checks"] as { name: string }[]).map((check) => check.name)).toEqual([
      "leader",
      "applied",
      "state",
      "open",
    ]);
  });

  test("a node that lost part of its log is not ready, and explains why", async () => {
    const [only] = api().service.status().members;
    api().service.show({
      quarantined: true,
      role: "follower",
      leaderId: null,
      members: only === undefined ? [] : [only],
    });
    try {
      const ready = await send(api(), "GET", "/readyz?verbose");
      expect(ready.status).toBe(503);
      const checks = ready.body["checks"] as { name: string; ok: boolean; detail: string }[];
      const { ok, detail } = checks.find(({ name }) => name === "state") ?? {};
      expect(ok).toBe(false);
      expect(detail).toMatch(
        /^part of the log was lost, and no other node can restore it, .* no other voter/,
      );
      expect(ready.body["detail"]).toContain(`state: ${detail}`);
    } finally {
      api().service.show({});
    }
  });

  test("the metrics count requests by template, never by key", async () => {
    await send(api(), "GET", "/v1/config/metrics/some-key");
    const metrics = await send(api(), "GET", "/metrics");
    expect(metrics.headers["content-type"]).toContain("text/plain");
    expect(metrics.text).toContain(
      'keyhold_http_request_duration_seconds_count{method="GET",route="/v1/config/{key}",status="404"}',
    );
    expect(metrics.text).toContain("keyhold_raft_is_leader 1");
    expect(metrics.text).toMatch(/^keyhold_member_lagging\{member="\w+"\} 0$/m);
    expect(metrics.text).toContain("keyhold_watch_sockets 0");
    expect(metrics.text).toContain("keyhold_quarantined 0");
    expect(metrics.text).toContain("keyhold_snapshot_received_bytes 0");
    expect(metrics.text).not.toContain("some-key");
  });

  test("the OpenAPI spec is served unchanged", async () => {
    const served = await send(api(), "GET", "/openapi.json");
    expect(served.body).toEqual(document);
  });

  describe("a node without a leader", () => {
    test("is live but not ready, serves its status and stale reads, and rejects other requests in time", async () => {
      const noLeaderAdvice = () => "start it with the old addresses";
      const alone = await startApi({
        voters: ["n1", "n2", "n3"],
        limits: { requestTimeoutMs: 100 },
        noLeaderAdvice,
      });
      try {
        expect((await send(alone, "GET", "/livez")).status).toBe(200);
        const ready = await send(alone, "GET", "/readyz");
        expect(ready.status).toBe(503);
        expect(ready.body["code"]).toBe("not_ready");
        expect(ready.body["detail"]).toMatch(
          /leader: none known in term \d+: start it with the old addresses/,
        );
        expect(ready.headers["retry-after"]).toBe("1");
        expect(ready.body["checks"]).toBeUndefined();
        const verbose = await send(alone, "GET", "/readyz?verbose=1");
        expect((verbose.body["checks"] as { ok: boolean }[]).map((check) => check.ok)).toEqual([
          false,
          true,
          true,
          true,
        ]);
        expect((await send(alone, "GET", "/v1/cluster")).body["leaderId"]).toBeNull();
        expect((await send(alone, "GET", "/v1/config/k?consistency=stale")).status).toBe(404);
        expect((await send(alone, "GET", "/v1/config/k")).body["code"]).toBe("no_leader");
        expect((await send(alone, "PUT", "/v1/config/k", { body: {} })).body["code"]).toBe(
          "no_leader",
        );
        const ahead = await send(alone, "GET", "/v1/config/k?consistency=stale&minRevision=5");
        expect(ahead.body).toMatchObject({ code: "revision_not_reached", wanted: 5, actual: 0 });
      } finally {
        await alone.stop();
      }
    });
  });
}
