import { expect, onTestFinished, test } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { freePorts } from "../../../kit/ports.ts";
import { until } from "../../../kit/until.ts";
import { awakeMsUntil, connect, openRecorded } from "./http-harness.ts";

const n2 = toNodeId("n2");

async function open(...parameters: Parameters<typeof openRecorded>) {
  const recorded = await openRecorded(...parameters);
  onTestFinished(() => recorded.transport.close());
  return recorded;
}

test("a peer that comes back is reached at once when it calls, not when the backoff ends", async () => {
  const listen = { host: "127.0.0.1", port: at(await freePorts(1), 0) };
  const [a, b] = [
    await open("n1", { peerTimeoutMs: 60_000, random: () => 0.999 }),
    await open("n2", { listen }),
  ];
  await connect(a, "n2", b.address.peerUrl);
  await b.transport.close();
  // Backoff doubles: after six failures the next attempt is more than a second away.
  await until(() => (a.transport.stats().get(n2)?.reconnects ?? 0) >= 6);
  const again = await open("n2", { listen });
  await connect(again, "n1", a.address.peerUrl);
  expect(await awakeMsUntil(() => a.transport.stats().get(n2)?.connected === true)).toBeLessThan(
    300,
  );
});
