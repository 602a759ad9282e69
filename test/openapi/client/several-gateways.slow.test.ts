// Behind a load balancer, a call may meet a starting gateway while its probe meets one that serves.
import { expect, test } from "vitest";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

/** After `passed` requests for `action`, three get a 404. `retries` has those that were retried. */
function missing(action: string, passed = 0) {
  const retries = [];
  let count = -passed;
  const gateway = async (request) => {
    const isMissed = request.url.includes(action) && ++count > 0 && count <= 3;
    return isMissed ? new Response("no route", { status: 404 }) : fetch(request);
  };
  const client = connect({
    callsOver: "rest",
    environment: { fetch: gateway },
    hooks: { retry: ({ detail }) => detail.includes("404") && retries.push(detail) },
  });
  return { client, retries, untilRouted: () => until("a request is routed", () => count > 3) };
}

test("a waiter stays in the queue", async () => {
  const { client, untilRouted } = missing("/acquire", 1);
  const held = await must(connect().locks.acquire("wait", { ttlMs: 60_000 }));
  const waiting = must(client.locks.acquire("wait", { ttlMs: 60_000, waitMs: 60_000 }));
  await Promise.race([untilRouted(), waiting]);
  await must(held.release());
  expect((await waiting).fence).toBeGreaterThan(held.fence);
});

test("a renewal is retried", async () => {
  const { client, retries, untilRouted } = missing("/keepalive");
  await must(client.locks.acquire("renew", { ttlMs: 6_000 }));
  await untilRouted();
  expect(retries).toHaveLength(3);
});

test("a job's end is recorded", async () => {
  const { client } = missing("/finish");
  await must(client.jobs.run("job", { ttlMs: 60_000, tick: 1, rerun: true }, () => {}));
  expect((await must(client.jobs.get("job"))).runs).toMatchObject([{ outcome: "succeeded" }]);
});
