import { afterEach, expect, test } from "vitest";
import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import { frameHeaderBytes } from "../../../../src/node/transport/frame.ts";
import type {
  Incarnation,
  IncarnationRecords,
  PeerIncarnation,
} from "../../../../src/node/transport/incarnation.ts";
import { decodeReport, encodeReport } from "../../../../src/node/transport/incarnation-report.ts";
import type { HttpTransportOptions } from "../../../../src/node/transport/transport.ts";
import { until } from "../../../kit/until.ts";
import { connect, numbered, openRecorded, type Recorded, testClaim } from "./http-harness.ts";

const [n1, n2, n3] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3")];
const opened: Recorded[] = [];

async function open(id: string, options: Partial<HttpTransportOptions> = {}): Promise<Recorded> {
  const recorded = await openRecorded(id, options);
  opened.push(recorded);
  return recorded;
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ transport }) => transport.close()));
});

/** Knows what it is given, and believes what it hears. */
function memory(
  heard: PeerIncarnation[] = [],
): IncarnationRecords & { learn: (nodeId: NodeId, learned: Incarnation) => void } {
  let known: ReadonlyMap<NodeId, Incarnation> = new Map();
  return {
    known: () => known,
    pendingWrite: () => undefined,
    learn: (nodeId, learned) => {
      known = new Map(known).set(nodeId, learned);
    },
    receive: (_from, incarnations) => {
      heard.push(...incarnations);
      return incarnations;
    },
  };
}

test("known incarnations are sent first on each stream, and again before the next message when there are more", async () => {
  const order: string[] = [];
  const heard: IncarnationRecords = {
    known: () => new Map(),
    pendingWrite: () => undefined,
    receive: (from, incarnations) => {
      order.push(
        `${from.nodeId} knows ${incarnations.map(({ nodeId, incarnationNumber }) => `${nodeId} ${incarnationNumber}`).join()}`,
      );
      return [];
    },
  };
  const incarnations = memory();
  incarnations.learn(n3, {
    instanceId: "f",
    incarnationNumber: 7,
    incarnationId: "r7",
    ancestors: [],
    forgotten: 0,
  });
  const a = await open("n1", { incarnations });
  const b = await open("n2", {
    incarnations: heard,
    onMessage: (message) => {
      order.push(message.kind === "heartbeatResponse" ? `message ${message.round}` : "another");
      return null;
    },
  });
  await connect(a, "n2", b.address.peerUrl);
  a.transport.send(numbered("n1", "n2", 1));
  // A call of n3 is admitted, and with it its start becomes known.
  incarnations.learn(n3, {
    instanceId: "f",
    incarnationNumber: 8,
    incarnationId: "r8",
    ancestors: [],
    forgotten: 0,
  });
  const c = await open("n3");
  await connect(c, "n1", a.address.peerUrl);
  a.transport.send(numbered("n1", "n2", 2));
  await until(() => order.length === 4);
  expect(order).toEqual(["n1 knows n3 7", "message 1", "n1 knows n3 8", "message 2"]);
});

test("the stream of an incarnation is closed when a later one is reported", async () => {
  const node = await open("n1", { incarnations: memory() });
  const old = await open("n3", { self: { ...testClaim("n3"), incarnationNumber: 5 } });
  await connect(old, "n1", node.address.peerUrl);
  const incarnations = memory();
  incarnations.learn(n3, { ...testClaim("n3"), incarnationNumber: 7, incarnationId: "later" });
  const teller = await open("n2", { incarnations });
  await connect(teller, "n1", node.address.peerUrl);
  await until(() =>
    node.events.some(
      (event) => event.kind === "incomingClosed" && event.reason.includes("a later incarnation"),
    ),
  );
  expect(node.unreachable).toContain(n3);
});

test("a node sends to the first peer that accepts it, and notes that contact once", async () => {
  const [a, b] = [await open("n1"), await open("n2")];
  let contacts = 0;
  const node = await open("n3", { onFirstContact: () => contacts++ });
  await connect(node, "n1", a.address.peerUrl);
  node.transport.send(numbered("n3", "n1", 1));
  await until(() => a.received.length === 1);
  await connect(node, "n2", b.address.peerUrl);
  expect(contacts).toBe(1);
});

test("a node that learns its own URL announces it, so that a peer that does not know the node can respond", async () => {
  let isAdded = false;
  const lagging = await open("n1");
  const added: Recorded = await open("n4", {
    ownUrl: () => (isAdded ? added.address.peerUrl : null),
    peerTimeoutMs: 400,
  });
  await connect(added, "n1", lagging.address.peerUrl);
  isAdded = true;
  await until(() => {
    lagging.transport.send(numbered("n1", "n4", 1));
    return added.received.length > 0;
  });
});

test("a node can still respond to a client that has dropped out of its membership", async () => {
  const lagging = await open("n1");
  const added: Recorded = await open("n4", { ownUrl: () => added.address.peerUrl });
  await connect(lagging, "n4", added.address.peerUrl);
  await connect(added, "n1", lagging.address.peerUrl);
  lagging.transport.setPeers(new Map());
  await until(() => {
    lagging.transport.send(numbered("n1", "n4", 1));
    return added.received.length > 0;
  });
});

test("an empty report is sent, and repeated for a peer that did not know the sender as a member", async () => {
  const frames: number[] = [];
  const hearing: IncarnationRecords = {
    known: () => new Map(),
    pendingWrite: () => undefined,
    receive: (_from, incarnations) => {
      frames.push(incarnations.length);
      return [];
    },
  };
  const node = await open("n1", { incarnations: hearing });
  const teller = await open("n2", { incarnations: memory(), peerTimeoutMs: 100 });
  await connect(teller, "n1", node.address.peerUrl);
  await until(() => frames.length === 3);
  expect(frames).toEqual([0, 0, 0]);
});

test("a report survives encoding, and an invalid incarnation is rejected", () => {
  const incarnations = new Map([
    [n1, testClaim("n1")],
    [
      n2,
      {
        instanceId: "f",
        incarnationNumber: 2 ** 40,
        incarnationId: "r",
        ancestors: ["p", "q"],
        forgotten: 2 ** 39,
      },
    ],
  ]);
  const payload = encodeReport(incarnations).subarray(frameHeaderBytes);
  expect(decodeReport(payload)).toEqual(
    [...incarnations].map(([nodeId, claim]) => ({ nodeId, ...claim })),
  );
  expect(() =>
    decodeReport(
      encodeReport(new Map([[n1, { ...testClaim("n1"), incarnationId: "\n" }]])).subarray(
        frameHeaderBytes,
      ),
    ),
  ).toThrow("invalid incarnation");
  for (const broken of [
    ...[0, 1, 2].map((at) => ({ ancestors: ["p", "q", "r"].with(at, "a b") })),
    { ancestors: Array.from({ length: 65 }, () => "a") },
    { forgotten: 1 },
  ]) {
    const frame = encodeReport(new Map([[n1, { ...testClaim("n1"), ...broken }]]));
    expect(() => decodeReport(frame.subarray(frameHeaderBytes))).toThrow("invalid incarnation");
  }
  expect(() => decodeReport(payload.subarray(0, payload.byteLength - 1))).toThrow();
});
