import { expect, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import { json, startFakeNode } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

test("an acquire whose responses are lost is released when the node responds again", async () => {
  const clock = new ManualClock();
  let isReached = false;
  const granted = json(200, {
    name: "a",
    fence: 44,
    storeId: "s1",
    leaseId: "l44",
    ttlMs: 3_600_000,
    ticket: null,
  });
  const released = json(200, { name: "a", fence: 44, revision: 50 });
  const node = await startFakeNode(({ path }) => {
    if (isReached) return path.endsWith("/acquire") ? granted : released;
    clock.skip(600);
    return { kind: "drop" };
  });
  const client = createClient({
    endpoints: [node.url],
    requestTimeoutMs: 1_000,
    environment: { clock, random: () => 0 },
  });
  const acquiring = client.locks.acquire("a", { ttlMs: 3_600_000 });
  await until("the pause", () => clock.dueInMs()[0] === 0);
  clock.advance(0);
  const acquired = await acquiring;
  isReached = true;
  expect(acquired).toMatchObject({ ok: false, error: { code: "outcome_unknown" } });
  await until("the release", () => node.received.some(({ path }) => path.endsWith("/release")));
  expect(
    new Set(node.received.slice(0, -1).map(({ headers }) => headers["idempotency-key"])).size,
  ).toBe(1);
  client.close();
  await node.close();
});
