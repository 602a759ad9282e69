/** The contracts for requests between nodes: API calls, snapshot chunks and identity queries. */
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { responseBytesMax } from "../../api/http/node-call.ts";
import { toNodeId } from "../../src/core/raft/types.ts";
import { requestClusterInfo } from "../../src/node/transport/cluster-info.ts";
import { realApiPorts } from "../../src/server/real-ports.ts";
import { addressOf } from "../simulation/faults/operators.ts";
import { Startup } from "../simulation/world/startup.ts";
import { openRecorded, testAccess } from "../src/node/transport/http-harness.ts";
import { idleCluster } from "./idle-cluster.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const never = () => new Promise(() => undefined);

/**
 * Requests from n1 to n2, which passes them to `handlers`. If `onCall` rejects, n2 closes the
 * connection.
 */
async function real({ onCall, onChunk, onQuery }) {
  const api = createServer(async (incoming, outgoing) => {
    const { method, headers, url } = incoming;
    const body = await buffer(incoming);
    try {
      const response = await onCall(new Request(`http://n2${url}`, { method, headers, body }));
      outgoing.writeHead(response.status, Object.fromEntries(response.headers));
      outgoing.end(await response.text());
    } catch {
      outgoing.destroy();
    }
  });
  await once(api.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${api.address().port}`;
  const sender = await openRecorded(n1);
  const receiver = await openRecorded(n2, { onSnapshotChunk: onChunk, onClusterInfo: onQuery });
  sender.transport.setPeers(new Map([[n2, receiver.address]]));
  const stop = async () => {
    api.closeAllConnections();
    await Promise.all([new Promise((closed) => api.close(closed)), receiver.transport.close()]);
  };
  onTestFinished(async () => {
    await sender.transport.close();
    await stop();
  });

  const caller = { nodeId: n1, access: testAccess, timeoutMs: 5000 };
  return {
    stop,
    call: (call) => realApiPorts().callNode({ url, ...call }),
    sendChunk: (header, chunk, timeoutMs) =>
      sender.transport.sendChunk(n2, header, chunk, timeoutMs),
    query: (expected) => requestClusterInfo(receiver.address.peerUrl, { ...caller, expected }),
  };
}

async function simulated({ onCall, onChunk, onQuery }) {
  const { cluster, open, settled } = await idleCluster();
  const { scheduler, calls } = cluster;
  const [from, to] = [await open(n1), await open(n2)];
  const sender = from.process;
  const enter = (act) => {
    scheduler.touched();
    act();
  };
  to.process.api.fetch = (request) => {
    scheduler.touched();
    return onCall(request);
  };
  to.process.transfer.receive = (peer, { header, chunk }, respond) =>
    enter(() => onChunk(peer, header, chunk).then(respond));
  to.respondTo = (_discovery, respond) => respond(to.alive ? (onQuery() ?? null) : null);

  const { apiUrl, peerUrl } = addressOf(n2);
  const { queryPeer } = new Startup(n1, {
    scheduler,
    firstMembers: [{ id: n2, apiUrl, peerUrl }],
    joins: [],
    queryIdentity: (peer, respond) => calls.queryIdentity(from, peer, respond),
  }).ports();
  return {
    stop: async () => to.crash({ downMs: null }),
    call: (call) => settled(sender.api.standIns.ports.callNode({ url: apiUrl, ...call })),
    sendChunk: (header, chunk, timeoutMs) =>
      settled(calls.link.send({ from, sender, to: n2, header, chunk, timeoutMs, enter })),
    query: (expected) => settled(queryPeer(peerUrl, expected)),
  };
}

describe.each([
  ["over HTTP", real],
  ["in the simulator", simulated],
])("%s", (_, open) => {
  describe("an API call", () => {
    const call = {
      method: "POST",
      path: "/v1/cluster/members?force=true",
      headers: { authorization: "Bearer t" },
      bytes: Buffer.from("ünï"),
      timeoutMs: 5000,
    };

    test("arrives unchanged, and returns the status, the body and two of the headers", async () => {
      const seen = [];
      const headers = { "content-type": "text/plain", "retry-after": "1", "x-other": "dropped" };
      const peer = await open({
        onCall: async (request) => {
          const { pathname, search } = new URL(request.url);
          const token = request.headers.get("authorization");
          seen.push([request.method, pathname + search, token, await request.text()]);
          return new Response("bü", { status: 409, headers });
        },
      });
      expect(await peer.call(call)).toEqual({
        ok: true,
        value: {
          status: 409,
          headers: ["Content-Type", "text/plain", "Retry-After", "1"],
          body: "bü",
        },
      });
      expect(seen).toEqual([["POST", "/v1/cluster/members?force=true", "Bearer t", "ünï"]]);
    });

    test("to a stopped node was not sent", async () => {
      const peer = await open({});
      await peer.stop();
      expect(await peer.call(call)).toEqual({ ok: false, error: { wasSent: false } });
    });

    test("to an invalid URL was not sent", async () => {
      const peer = await open({});
      expect(await peer.call({ ...call, url: "" })).toEqual({
        ok: false,
        error: { wasSent: false },
      });
    });

    test.each([
      ["stays silent", never],
      ["closes the connection", () => Promise.reject(new Error("gone"))],
      ["redirects", async () => new Response("", { status: 307, headers: { location: "/" } })],
      ["responds with too much", async () => new Response("x".repeat(2 * responseBytesMax))],
    ])("fails as sent if the node %s", async (_, onCall) => {
      const peer = await open({ onCall });
      expect(await peer.call({ ...call, timeoutMs: 1000 })).toEqual({
        ok: false,
        error: { wasSent: true },
      });
    });
  });

  describe("a snapshot chunk", () => {
    const header = { transferId: "t-1", term: 7, sequence: 3 };
    const chunk = new Uint8Array([0, 127, 128, 255]);

    test.each([
      { kind: "next", sequence: 4, complete: true },
      { kind: "refused", reason: "busy" },
    ])("arrives unchanged, and returns the response $kind", async (response) => {
      const seen = [];
      const peer = await open({
        onChunk: async (from, received, bytes) => {
          seen.push([from, received, [...bytes]]);
          return response;
        },
      });
      expect(await peer.sendChunk(header, chunk, 5000)).toEqual(response);
      expect(seen).toEqual([["n1", header, [0, 127, 128, 255]]]);
    });

    test("to a silent node fails", async () => {
      const peer = await open({ onChunk: never });
      await expect(peer.sendChunk(header, chunk, 100)).rejects.toThrow(/no (answer|response)/);
    });

    test("to a stopped node fails", async () => {
      const peer = await open({ onChunk: async () => ({ kind: "refused", reason: "running" }) });
      await peer.stop();
      await expect(peer.sendChunk(header, chunk, 100)).rejects.toThrow(
        /no (answer|response)|ECONNREFUSED/,
      );
    });
  });

  describe("an identity query", () => {
    const members = [{ id: n2, peerUrl: "http://n2:1", apiUrl: "http://n2:2" }];
    const identity = { kind: "new", instanceId: "i-2", clusterName: "c", members };
    const unreachable = { ok: false, error: { kind: "unreachable" } };

    test.each([n2, null])("that expects %s returns the node's response", async (expected) => {
      const peer = await open({ onQuery: () => identity });
      expect(await peer.query(expected)).toEqual({ ok: true, value: identity });
    });

    test("fails if another node has the address", async () => {
      const peer = await open({ onQuery: () => identity });
      expect(await peer.query(toNodeId("n3"))).toMatchObject({
        ok: false,
        error: { kind: "refused" },
      });
    });

    test("can be retried if the node has no response yet", async () => {
      const peer = await open({ onQuery: () => undefined });
      expect(await peer.query(n2)).toMatchObject(unreachable);
    });

    test("can be retried if the node is stopped", async () => {
      const peer = await open({ onQuery: () => identity });
      await peer.stop();
      expect(await peer.query(n2)).toMatchObject(unreachable);
    });
  });
});
