import { describe, expect, onTestFinished, test, vi } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { abandonedLast, noteAbandonedAddresses } from "../../../../src/node/system/lookup.ts";
import { TimeLimit } from "../../../../src/node/system/time-limit.ts";
import { requestClusterInfo } from "../../../../src/node/transport/cluster-info.ts";
import { PeerAgents } from "../../../../src/node/transport/peer-connection.ts";
import { credentialsOf } from "../security/tls/lab.ts";
import { connect, openRecorded, testAccess } from "./http-harness.ts";
import { manualBeats } from "./manual-beats.ts";

describe.each(["TLS", "the peer secret"])("with %s", (mode) => {
  const credentialsFor = async (id: string) => (mode === "TLS" ? credentialsOf(id) : undefined);
  async function open(id: string, options = {}) {
    const recorded = await openRecorded(id, { credentials: await credentialsFor(id), ...options });
    onTestFinished(() => recorded.transport.close());
    return recorded;
  }

  test("a stream opens at the first attempt although two round trips take a timeout each", async () => {
    const { peerTimeoutMs, pass } = manualBeats();
    const callee = await open("n2", {
      peerTimeoutMs,
      // Called when the request itself arrives.
      isRemoved: vi.fn(() => false).mockImplementationOnce(() => Boolean(pass(1))),
    });
    const caller = await open("n1", { peerTimeoutMs });
    const connected = connect(caller, "n2", callee.address.peerUrl);
    pass(1);
    await connected;
    expect(caller.transport.stats().get(toNodeId("n2"))?.reconnects).toBe(0);
  });

  test("a query's timeout restarts after each round trip that precedes its request", async () => {
    const { address } = await open("n2", { peerTimeoutMs: 60_000 });
    const agents = new PeerAgents(await credentialsFor("n1"));
    onTestFinished(() => agents.close());
    using restart = vi.spyOn(TimeLimit.prototype, "restart");
    const caller = { nodeId: toNodeId("n1"), access: testAccess, agents, expected: null };
    await requestClusterInfo(address.peerUrl, { ...caller, timeoutMs: 60_000 });
    expect(restart).toHaveBeenCalledTimes(2);
  });
});

test("the address that a failed connection has most recently abandoned is tried last", () => {
  const found = [..."abc"].map((address) => ({ address, family: 4 }));
  const orderAfter = (...errors: object[]) => {
    noteAbandonedAddresses(new AggregateError(errors));
    return abandonedLast(found)
      .map(({ address }) => address)
      .join("");
  };
  const slow = (address: string) => ({ code: "ETIMEDOUT", address });
  expect(orderAfter(slow("a"), { code: "ECONNREFUSED", address: "b" })).toBe("bca");
  expect(orderAfter(slow("b"))).toBe("cab");
  expect(orderAfter(slow("a"))).toBe("cba");
});
