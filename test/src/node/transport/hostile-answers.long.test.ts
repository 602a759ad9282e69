import { afterEach, describe, expect, test } from "vitest";
import { toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { ChunkClient } from "../../../../src/node/transport/chunk-client.ts";
import { requestClusterInfo } from "../../../../src/node/transport/cluster-info.ts";
import type { ChunkHeader } from "../../../../src/node/transport/snapshot-chunks.ts";
import { awakeMsOf } from "../../../kit/stopwatch.ts";
import { until } from "../../../kit/until.ts";
import { awakeMsUntil, openRecorded, testAccess, testClaim } from "./http-harness.ts";
import { type RawServer, startRawServer } from "./raw-server.ts";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function stranger(head: string, unit: string | Buffer): Promise<RawServer> {
  const started = await startRawServer(head, unit);
  cleanups.push(() => started.close());
  return started;
}

const header: ChunkHeader = { transferId: "t-1", term: toTerm(7), sequence: 3 };
const ok = "HTTP/1.1 200 OK\r\n";
const hostile: readonly {
  readonly name: string;
  readonly head: string;
  readonly unit: string | Buffer;
  readonly fault: RegExp;
}[] = [
  {
    name: "interim answers",
    head: "",
    unit: "HTTP/1.1 103 E\r\n\r\n".repeat(3600),
    fault: /interim/,
  },
  { name: "100 Continue", head: "", unit: "HTTP/1.1 100 C\r\n\r\n".repeat(3600), fault: /interim/ },
  {
    name: "headers",
    head: ok,
    unit: `X: ${"y".repeat(60)}\r\n`.repeat(100),
    fault: /Header overflow|Header/,
  },
  {
    name: "chunk extensions",
    head: `${ok}Transfer-Encoding: chunked\r\n\r\n`,
    unit: `1;${"e".repeat(8000)}\r\na\r\n`,
    fault: /./,
  },
  {
    name: "a refusal",
    head: "HTTP/1.1 403 No\r\n\r\n",
    unit: Buffer.alloc(64 * 1024, "x"),
    fault: /refused with 403|larger than any/,
  },
];

/** What the kernel and both ends' streams take on their way, beyond what is looked at. */
const underWayBytesMax = 16 * 1024 * 1024;

describe("a foreign server with an endless response", () => {
  for (const { name, head, unit, fault } of hostile) {
    test(`with ${name} gets few connection attempts, each closed immediately`, async () => {
      const server = await stranger(head, unit);
      const node = await openRecorded("a", { peerTimeoutMs: 2_000 });
      cleanups.push(() => node.transport.close());
      node.transport.setPeers(new Map([[toNodeId("b"), { peerUrl: server.url, apiUrl: "" }]]));
      const stats = () => node.transport.stats().get(toNodeId("b"));
      // Sooner than a beat: it is not silence that ends it.
      expect(await awakeMsUntil(() => fault.test(stats()?.lastError ?? ""))).toBeLessThan(450);
      await new Promise((resolve) => setTimeout(resolve, 1_500));
      // Those that are no node by their bytes are asked again after half a peer timeout, others
      // after 20, 40, 80, ... ms.
      expect(server.calls()).toBeLessThanOrEqual(
        /interim|larger than any/.test(stats()?.lastError ?? "") ? 4 : 10,
      );
      expect(server.open()).toBeLessThanOrEqual(1);
    });

    test(`with ${name} is no cluster info`, async () => {
      const server = await stranger(head, unit);
      const asked = requestClusterInfo(server.url, {
        nodeId: toNodeId("a"),
        access: testAccess,
        timeoutMs: 5_000,
        expected: null,
      });
      expect(await awakeMsOf(() => asked)).toBeLessThan(1_500);
      expect(await asked).toMatchObject({ ok: false, error: { kind: "unreachable" } });
      await until(() => server.open() === 0);
      expect(server.bytes()).toBeLessThan(underWayBytesMax);
    });

    test(`with ${name} takes no chunk of a snapshot`, async () => {
      const server = await stranger(head, unit);
      const client = new ChunkClient({
        clusterId: "test",
        nodeId: toNodeId("a"),
        access: testAccess,
        self: testClaim("a"),
      });
      cleanups.push(() => client.close());
      const call = {
        to: toNodeId("b"),
        peerUrl: server.url,
        header,
        chunk: new Uint8Array(8),
        timeoutMs: 5_000,
      };
      expect(
        await awakeMsOf(() => expect(client.send(call)).rejects.toThrow("was not delivered")),
      ).toBeLessThan(1_500);
      await until(() => server.open() === 0);
      expect(server.bytes()).toBeLessThan(underWayBytesMax);
    });
  }

  test("with a head that does not end is given up within one and a half peer timeouts", async () => {
    const server = await stranger(`${ok}X-Slow: `, "");
    const node = await openRecorded("a", { peerTimeoutMs: 400 });
    cleanups.push(() => node.transport.close());
    node.transport.setPeers(new Map([[toNodeId("b"), { peerUrl: server.url, apiUrl: "" }]]));
    const isGivenUp = () =>
      /in time/.test(node.transport.stats().get(toNodeId("b"))?.lastError ?? "");
    expect(await awakeMsUntil(isGivenUp)).toBeLessThan(1_500);
  });

  test("with a redirect is not followed", async () => {
    const target = await stranger("", "");
    const server = await stranger(
      `HTTP/1.1 307 T\r\nLocation: ${target.url}/\r\nContent-Length: 0\r\n\r\n`,
      "",
    );
    const asked = await requestClusterInfo(server.url, {
      nodeId: toNodeId("a"),
      access: testAccess,
      timeoutMs: 2_000,
      expected: null,
    });
    expect(asked).toMatchObject({ error: { kind: "unreachable" } });
    expect(target.calls()).toBe(0);
  });
});
