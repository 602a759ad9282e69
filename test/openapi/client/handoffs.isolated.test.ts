import { expect, test } from "vitest";
import { isFullSize } from "../../kit/size.ts";
import { ManualClock } from "./manual-clock.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const terms = { ttlMs: 60_000, waitMs: 60_000 };

test.runIf(isFullSize)(
  "over HTTP, more waiters than long polls are served in order, and none waits for a timer",
  async () => {
    const other = connect();
    const client = connect({ environment: { clock: new ManualClock() } });
    const first = await must(other.locks.acquire("line", terms));
    const fences = [];
    const used = Array.from({ length: 300 }, () =>
      must(client.locks.using("line", terms, ({ fence }) => fences.push(fence))),
    );
    await expect.poll(() => waitersOf(other, "line")).toBe(300);
    await must(first.release());
    await Promise.all(used);
    expect(fences).toEqual(fences.toSorted((a, b) => a - b));
  },
);

test("a waiter that aborts leaves the queue", async () => {
  const [client, controller] = [connect(), new AbortController()];
  await must(client.locks.acquire("aborted", terms));
  const second = client.locks.acquire("aborted", { ...terms, signal: controller.signal });
  await expect.poll(() => waitersOf(client, "aborted")).toBe(1);
  controller.abort();
  expect((await second).error.code).toBe("aborted");
  await expect.poll(() => waitersOf(client, "aborted")).toBe(0);
});
