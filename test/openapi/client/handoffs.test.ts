import { expect, test } from "vitest";
import { until } from "../../kit/until.ts";
import { ManualClock } from "./manual-clock.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const terms = { ttlMs: 60_000, waitMs: 60_000 };

/**
 * A client whose timers fire only when the test says so, and the operations of each of its POST
 * requests.
 */
function observed() {
  const clock = new ManualClock();
  const requests: string[] = [];
  const counts = { responses: 0 };
  const record = async (request: Request) => {
    const url = new URL(request.url);
    if (url.pathname === "/v1/batch")
      requests.push(
        (await request.clone().json()).operations.map(({ operation }) => operation).join(" "),
      );
    else if (request.method === "POST") requests.push(url.pathname.split("/").at(-1) + url.search);
    const response = await fetch(request);
    const buffered = new Response(await response.arrayBuffer(), response);
    counts.responses += 1;
    return buffered;
  };
  return { client: connect({ environment: { clock, fetch: record } }), clock, requests, counts };
}

/**
 * Starts an acquire behind a hold of the same client, and waits until the client has learned that
 * it is queued.
 */
async function enqueue(
  { client, clock, counts }: ReturnType<typeof observed>,
  name: string,
  options = {},
) {
  const before = await waitersOf(client, name);
  const acquired = client.locks.acquire(name, { ...terms, ...options });
  const { responses } = counts;
  clock.advance(0);
  await until("the acquire is queued", () => counts.responses > responses);
  expect(await waitersOf(client, name)).toBe(before + 1);
  return { acquired };
}

test("a release, the next waiter's grant and a new acquire share one request, in the order of the queue", async () => {
  const local = observed();
  const { client, requests } = local;
  const first = await must(client.locks.acquire("shared", terms));
  const second = await enqueue(local, "shared");
  const third = await enqueue(local, "shared");
  requests.length = 0;
  const fourth = client.locks.acquire("shared", terms);
  let hold = first;
  for (const next of [second.acquired, third.acquired, fourth]) {
    await must(hold.release());
    const granted = await must(next);
    expect(granted.fence).toBeGreaterThan(hold.fence);
    hold = granted;
  }
  await must(hold.release());
  expect(requests).toEqual([
    "releaseLock acquireLock acquireLock",
    "releaseLock acquireLock",
    "releaseLock acquireLock",
    "release",
  ]);
});

test("a waiter of another client keeps its place between two callers of one client", async () => {
  const [local, other] = [observed(), connect()];
  const first = await must(local.client.locks.acquire("mixed", terms));
  const second = other.locks.acquire("mixed", terms);
  await expect.poll(() => waitersOf(other, "mixed"), { timeout: 30_000 }).toBe(1);
  const third = await enqueue(local, "mixed");
  await must(first.release());
  const between = await must(second);
  await must(between.release());
  expect((await must(third.acquired)).fence).toBeGreaterThan(between.fence);
});

test("a waiter learns within a second that the hold ahead of it was broken", async () => {
  const local = observed();
  const first = await must(local.client.locks.acquire("broken", terms));
  const second = await enqueue(local, "broken");
  await must(connect().locks.break("broken"));
  local.clock.advance(1_000);
  expect((await must(second.acquired)).fence).toBeGreaterThan(first.fence);
});

test("waiters do not poll for as long as the calls ahead of them keep releasing", async () => {
  const local = observed();
  let hold = await must(local.client.locks.acquire("moving", terms));
  const waiters = [];
  for (let i = 0; i < 4; i++) waiters.push(await enqueue(local, "moving"));
  local.requests.length = 0;
  for (const { acquired } of waiters) {
    await must(hold.release());
    hold = await must(acquired);
    local.clock.advance(500);
  }
  expect(local.requests).toEqual(Array(4).fill("releaseLock acquireLock"));
});

test("a hold that was broken does not delay the handoffs behind it", async () => {
  const local = observed();
  await must(local.client.locks.acquire("stale", terms));
  const second = await enqueue(local, "stale");
  await must(connect().locks.break("stale"));
  local.clock.advance(500);
  const hold = await must(second.acquired);
  const third = await enqueue(local, "stale");
  await must(hold.release());
  expect((await must(third.acquired)).fence).toBeGreaterThan(hold.fence);
});

test("a waiter that aborts before its long poll leaves the queue", async () => {
  const local = observed();
  const controller = new AbortController();
  await must(local.client.locks.acquire("aborted", terms));
  const second = await enqueue(local, "aborted", { signal: controller.signal });
  controller.abort();
  expect(await second.acquired).toMatchObject({
    error: { code: "aborted", detail: "aborted; the wait was cancelled" },
  });
  expect(await waitersOf(local.client, "aborted")).toBe(0);
});
