/**
 * A peer's timeout is ten times this node's, and another incarnation of it connects: a copy of its
 * data directory, or its restart.
 */
import { expect, onTestFinished, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { pingFrame } from "../../../../src/node/transport/frame.ts";
import { acceptAll, type OtherIncarnation } from "../../../../src/node/transport/incarnation.ts";
import { keepaliveHeaders, keepaliveMs } from "../../../../src/node/transport/keepalive.ts";
import { until } from "../../../kit/until.ts";
import { openRecorded } from "./http-harness.ts";
import { manualBeats } from "./manual-beats.ts";
import { rawHeaders, rawRequest, rawStream } from "./raw-peer.ts";

async function besideSlowPeer() {
  const { peerTimeoutMs, pass } = manualBeats();
  let latest: OtherIncarnation | undefined;
  const { transport, address } = await openRecorded("n1", {
    peerTimeoutMs,
    checkPeer: (claim, situation) => {
      latest = situation;
      return acceptAll(claim, situation);
    },
  });
  onTestFinished(() => transport.close());
  transport.setPeers(new Map([[toNodeId("n2"), { peerUrl: "http://127.0.0.1:1", apiUrl: "" }]]));
  const headers = rawHeaders("n2", "n1");
  const stream = await rawStream(address.peerUrl, {
    ...headers,
    ...keepaliveHeaders(10 * peerTimeoutMs),
  });
  const receivedBytes = () => transport.stats().get(toNodeId("n2"))?.receivedBytes;
  const send = async (bytes: Uint8Array) => {
    const before = receivedBytes();
    stream.write(bytes);
    await until(() => receivedBytes() !== before);
  };
  const situation = async () => {
    await rawRequest(address.peerUrl, {
      method: "POST",
      path: "/raft/v1/snapshot",
      headers: { ...headers, "keyhold-run": "next" },
    });
    return {
      alive: latest?.alive,
      heardBeats: (latest?.activeMs ?? 0) / keepaliveMs(peerTimeoutMs),
    };
  };
  return { pass, send, situation };
}

test("a slow peer is alive between its pings, so a copy is rejected, and each ping is evidence against the copy", async () => {
  const { pass, send, situation } = await besideSlowPeer();
  for (const heardBeats of [1, 2, 3]) {
    pass(5);
    expect(await situation()).toEqual({ alive: true, heardBeats });
    await send(pingFrame);
  }
});

test("a dead peer is no evidence against its next incarnation, which is accepted after the longer timeout", async () => {
  const { pass, situation } = await besideSlowPeer();
  pass(12.5);
  expect(await situation()).toEqual({ alive: true, heardBeats: 1 });
  pass(0.25);
  expect(await situation()).toEqual({ alive: false, heardBeats: 0 });
});

test("a frame that trickles in is no evidence either, because the sender may have died meanwhile", async () => {
  const { pass, send, situation } = await besideSlowPeer();
  pass(0.25);
  for (const byte of pingFrame.subarray(0, -1)) {
    await send(Buffer.of(byte));
    pass(0.25);
  }
  expect(await situation()).toEqual({ alive: true, heardBeats: 1 });
});
