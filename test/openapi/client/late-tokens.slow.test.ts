import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { sized } from "../../kit/size.ts";
import { must, waitersOf } from "./test-cluster-clients.ts";

let api: GuardedApi;
beforeAll(async () => {
  api = await startGuardedApi();
});
afterAll(() => api.on.stop());

const soon = { timeout: 15_000 };
const invalid = `khk_gone_${"x".repeat(43)}`;

/** A client whose token the test can replace, and whose monotonic clock it can move. */
function connect(token = api.admin, hooks = {}) {
  const state = { token, skippedMs: 0, warnings: [] };
  const clock = {
    ...hostEnvironment.clock,
    monotonicMs: () => performance.now() + state.skippedMs,
  };
  const client = createClient({
    endpoints: [api.on.url],
    token: () => state.token,
    hooks,
    environment: { clock, warn: (message) => state.warnings.push(message) },
  });
  // Unlike `close`, it waits until a candidate has left its queue.
  onTestFinished(() => client.shutdown());
  return Object.assign(state, { client });
}

test("a leader whose new token is late leads again once it arrives", async () => {
  const candidate = connect();
  let terms = 0;
  const led = candidate.client.elections.lead("leader", { ttlMs: 2_000 }, async ({ signal }) => {
    if (++terms > 1) return "again";
    candidate.token = invalid;
    await new Promise((lost) => signal.addEventListener("abort", lost));
  });
  await expect
    .poll(() => candidate.warnings, soon)
    .toEqual([
      expect.stringContaining("The cluster no longer accepts the token."),
      expect.stringContaining('could not release the lock "leader" yet, and keeps trying'),
      expect.stringContaining('has lost the lock "leader"'),
    ]);
  candidate.token = api.admin;
  expect(await led).toEqual({ ok: true, value: "again" });
});

async function waitWithRejectedToken(name: string) {
  // The second request is a long poll of 3 s, during which the client opens its socket.
  let acceptedRequests = sized(1, 2);
  const onEnd = () => {
    if (--acceptedRequests === 0) candidate.token = invalid;
  };
  const [admin, candidate] = [connect().client, connect(api.admin, { call: () => onEnd })];
  const first = await must(admin.locks.acquire(name, { ttlMs: 600_000 }));
  const led = candidate.client.elections.lead(name, { ttlMs: 6_000 }, ({ leaseId }) => leaseId);
  await expect.poll(() => waitersOf(admin, name), soon).toBe(1);
  const { queue } = await must(admin.locks.inspect(name));
  await expect.poll(() => candidate.warnings.length, soon).toBe(1);
  return { candidate, first, led, leaseId: queue[0].leaseId };
}

test("a candidate whose new token is late keeps its position", async () => {
  const { candidate, first, led, leaseId } = await waitWithRejectedToken("kept");
  candidate.token = api.admin;
  await first.release();
  expect(await led).toEqual({ ok: true, value: leaseId });
});

test("a candidate reports two minutes without a new token, and leads once it arrives", async () => {
  const { candidate, first, led } = await waitWithRejectedToken("later");
  candidate.skippedMs = 120_000;
  await expect
    .poll(() => candidate.warnings, soon)
    .toContainEqual(expect.stringContaining("tries again (unauthenticated)"));
  candidate.token = api.admin;
  await first.release();
  expect((await led).ok).toBe(true);
});

test("a token that was never accepted fails at once", async () => {
  const { client, warnings } = connect(invalid);
  const led = await client.elections.lead("wrong", { ttlMs: 2_000 }, () => "led");
  expect([led.error?.code, warnings]).toEqual(["unauthenticated", []]);
});
