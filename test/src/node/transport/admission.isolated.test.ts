import { afterEach, expect, test } from "vitest";
import { toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import type {
  OtherIncarnation,
  PeerDecision,
  PeerIncarnation,
} from "../../../../src/node/transport/incarnation.ts";
import { until } from "../../../kit/until.ts";
import { connect, openRecorded, type Recorded, testClaim } from "./http-harness.ts";
import { manualBeats } from "./manual-beats.ts";
import { rawHeaders, rawRequest, rawStream } from "./raw-peer.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const opened: Recorded[] = [];

async function open(...parameters: Parameters<typeof openRecorded>): Promise<Recorded> {
  const recorded = await openRecorded(...parameters);
  opened.push(recorded);
  return recorded;
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ transport }) => transport.close()));
});

const accepted: PeerDecision = { kind: "accepted" };
const refused = (isPermanent: boolean): PeerDecision => ({
  kind: "refused",
  isPermanent,
  code: "start_outdated",
  detail: "start 2 came after it",
});

test("both ends of a stream check the other's incarnation", async () => {
  const claims: PeerIncarnation[] = [];
  const checkPeer = (claim: PeerIncarnation) => {
    claims.push(claim);
    return accepted;
  };
  const [a, b] = [
    await open("n1", { checkPeer }),
    await open("n2", {
      checkPeer,
      self: {
        instanceId: "f2",
        incarnationNumber: 7,
        incarnationId: "r2",
        ancestors: ["r0", "r1"],
        forgotten: 5,
      },
    }),
  ];
  await connect(a, "n2", b.address.peerUrl);
  expect(claims).toEqual([
    { nodeId: "n1", ...testClaim("n1") },
    {
      nodeId: "n2",
      instanceId: "f2",
      incarnationNumber: 7,
      incarnationId: "r2",
      ancestors: ["r0", "r1"],
      forgotten: 5,
    },
  ]);
});

for (const { isPermanent, status } of [
  { isPermanent: true, status: 410 },
  { isPermanent: false, status: 403 },
]) {
  test(`a client that is rejected ${isPermanent ? "permanently" : "temporarily"} receives ${status} and the code`, async () => {
    const told: string[] = [];
    const keeper = await open("n1", {
      checkPeer: ({ nodeId }) => (nodeId === n2 ? refused(isPermanent) : accepted),
    });
    const caller = await open("n2", {
      onRejectedPermanently: (by, code, detail) => told.push(`${by} ${code} ${detail}`),
    });
    caller.transport.setPeers(new Map([[n1, keeper.address]]));
    await until(
      () =>
        caller.transport.stats().get(n1)?.lastError?.includes(`refused with ${status}`) === true,
    );
    expect(caller.transport.stats().get(n1)?.lastError).toContain("start_outdated");
    expect(told.slice(0, 1)).toEqual(
      isPermanent ? ["n1 start_outdated start 2 came after it"] : [],
    );
    const chunk = caller.transport.sendChunk(
      n1,
      { transferId: "t", term: toTerm(1), sequence: 0 },
      new Uint8Array(8),
      2000,
    );
    await expect(chunk).rejects.toThrow(`refused with ${status}`);
  });
}

test("a responder that is not accepted is sent nothing", async () => {
  const caller = await open("n1", {
    checkPeer: ({ nodeId }) => (nodeId === n2 ? refused(true) : accepted),
  });
  const answerer = await open("n2");
  caller.transport.setPeers(new Map([[n2, answerer.address]]));
  await until(
    () => caller.transport.stats().get(n2)?.lastError?.includes("start_outdated") === true,
  );
  expect(caller.transport.stats().get(n2)?.connected).toBe(false);
  expect(answerer.received).toEqual([]);
});

test("another incarnation is alive only while its stream delivers data", async () => {
  const situations: OtherIncarnation[] = [];
  const { peerTimeoutMs, pass } = manualBeats();
  const keeper = await open("n1", {
    peerTimeoutMs,
    checkPeer: (_claim, situation) => {
      situations.push(situation);
      return accepted;
    },
  });
  const headers = rawHeaders("n2", "n1");
  const call = (incarnationId: string) =>
    rawRequest(keeper.address.peerUrl, {
      method: "POST",
      path: "/raft/v1/snapshot",
      headers: { ...headers, "keyhold-run": incarnationId },
    });
  const stream = await rawStream(keeper.address.peerUrl, headers);
  await call("n2-1");
  await call("another-run");
  // A silent stream is cut after the peer timeout.
  pass(1.5);
  await until(() => stream.ended);
  await call("another-run");
  expect(situations.map(({ alive }) => alive)).toEqual([false, false, true, false]);
});

test("a permanent rejection from a non-member is ignored", async () => {
  const told: string[] = [];
  const node = await open("n1", { onRejectedPermanently: (by) => told.push(by) });
  const guest = await open("n2", {
    ownUrl: () => guest.address.peerUrl,
    isRemoved: (id) => id === n1,
  });
  guest.transport.setPeers(new Map([[n1, node.address]]));
  await until(() =>
    guest.events.some((event) => event.kind === "callerRefused" && event.code === "member_removed"),
  );
  await until(() => node.events.some((event) => event.kind === "outgoingClosed"));
  expect(told).toEqual([]);
});
