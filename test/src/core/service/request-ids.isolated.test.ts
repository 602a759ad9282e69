import { expect, test, vi } from "vitest";
import { decodeMessage } from "../../../../src/core/codec/message-codec.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { encodeMessage, frameHeaderBytes } from "../../../../src/node/transport/frame.ts";
import { DriverCluster } from "../replica/driver-cluster.ts";

const counts = vi.hoisted(() => ({ written: 0, read: 0 }));
vi.mock("../../../../src/core/codec/command-codec.ts", async (original) => {
  const codec = await original<typeof import("../../../../src/core/codec/command-codec.ts")>();
  return {
    ...codec,
    encodeCommand: (...command: Parameters<typeof codec.encodeCommand>) => {
      counts.written += 1;
      return codec.encodeCommand(...command);
    },
    decodeCommands: (bytes: Uint8Array) => {
      counts.read += 1;
      return codec.decodeCommands(bytes);
    },
  };
});

const body = { kind: "lockBreak", name: "l" } as const;

for (const by of ["n1", "n2"] as const) {
  test(`proposed at ${by === "n1" ? "the leader" : "a follower"}, a command with a request ID is encoded once, and decoded once per node`, () => {
    const cluster = new DriverCluster();
    for (const { driver } of [cluster.n1, cluster.n2, cluster.n3]) {
      // Copy each message, as a network would.
      const receive = driver.receive.bind(driver);
      driver.receive = (message) =>
        receive(decodeMessage(encodeMessage(message).subarray(frameHeaderBytes)));
    }
    cluster.fill(1, 2);
    Object.assign(counts, { written: 0, read: 0 });
    const ends: string[] = [];
    const { store, nowMs } = cluster[by];
    const request = { id: "r-1", since: null };
    store.propose({
      body,
      caller: anyone,
      request,
      deadlineMs: nowMs + 1000,
      settle: ({ kind }) => ends.push(kind),
    });
    cluster.tick(3);
    expect(ends).toEqual(["applied"]);
    expect(counts).toEqual({ written: 1, read: 3 });
  });
}
