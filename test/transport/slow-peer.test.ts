/**
 * This file tests what a node knows of a peer whose timeout is ten times its own, when another run of that peer calls: a copy of its folder,
 * or its next start after its machine has died.
 */
import { expect, onTestFinished, test } from "vitest";
import { toNodeId } from "../../src/raft/types.ts";
import { pingFrame } from "../../src/transport/frame.ts";
import { acceptAll, type OtherIncarnation } from "../../src/transport/incarnation.ts";
import { keepaliveHeaders, keepaliveMs } from "../../src/transport/keepalive.ts";
import { openRecorded, until } from "./http-harness.ts";
import { manualBeats } from "./manual-beats.ts";
import { rawHeaders, rawRequest, rawStream } from "./raw-peer.ts";

async function besideSlowPeer() {
  const { peerTimeoutMs, pass } = manualBeats();
  let latest: OtherIncarnation | undefined;
  const { transport, address } = await openRecorded("n1", {
    peerTimeoutMs,
    admit: (claim, situation) => {
      latest = situation;
      return acceptAll(claim, situation);
    },
  });
  onTestFinished(() => transport.close());
  transport.setPeers(new Map([[toNodeId("n2"), { peerUrl: "http://127.0.0.1:1", apiUrl: "" }]]));
  const headers = rawHeaders("n2", "n1");
  const stream = await rawStream(address.peerUrl, { ...headers, ...keepaliveHeaders(10 * peerTimeoutMs) });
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
    return { alive: latest?.alive, heardBeats: (latest?.heardMs ?? 0) / keepaliveMs(peerTimeoutMs) };
  };
  return { pass, send, situation };
}

test("it is alive between its pings, so that no copy is let in there; and each of them counts against the copy", async () => {
  const { pass, send, situation } = await besideSlowPeer();
  for (const heardBeats of [1, 2, 3]) {
    pass(5);
    expect(await situation()).toEqual({ alive: true, heardBeats });
    await send(pingFrame);
  }
});

test("once it has died nothing more counts against its next start, which is let in after the longer timeout", async () => {
  const { pass, situation } = await besideSlowPeer();
  pass(12.5);
  expect(await situation()).toEqual({ alive: true, heardBeats: 1 });
  pass(0.25);
  expect(await situation()).toEqual({ alive: false, heardBeats: 0 });
});

test("nor does a frame that trickles in, which may have been on its way when the sender died", async () => {
  const { pass, send, situation } = await besideSlowPeer();
  pass(0.25);
  for (const byte of pingFrame.subarray(0, -1)) {
    await send(Buffer.of(byte));
    pass(0.25);
  }
  expect(await situation()).toEqual({ alive: true, heardBeats: 1 });
});
