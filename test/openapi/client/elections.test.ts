import { expect, test } from "vitest";
import type { ElectionItem } from "../../../openapi/client/index.ts";
import { waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

const soon = { timeout: 10_000 };
const untilAborted = (signal: AbortSignal) =>
  new Promise<void>((resolve) =>
    signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve()),
  );

test("one candidate leads at a time, and observers see each", async () => {
  const seen: string[] = [];
  const observing = new AbortController();
  const observer = (async () => {
    for await (const item of connect().elections.observe("e/one", { signal: observing.signal })) {
      seen.push(item.kind === "leader" ? (item.leader?.candidate ?? "nobody") : item.kind);
    }
  })();
  await expect.poll(() => seen, soon).toEqual(["nobody"]);
  const fences: number[] = [];
  const resign = new AbortController();
  const candidates = ["ada", "bob"].map((candidate) =>
    connect().elections.lead("e/one", { ttlMs: 5_000, candidate }, async (hold) => {
      fences.push(hold.fence);
      expect(await connect().elections.leader("e/one")).toEqual({
        ok: true,
        value: { candidate, fence: hold.fence },
      });
      if (fences.length === 1) await untilAborted(resign.signal);
      return candidate;
    }),
  );
  await expect.poll(() => fences.length, soon).toBe(1);
  resign.abort();
  const led = (await Promise.all(candidates)).map((result) =>
    result.ok ? result.value : result.error.code,
  );
  expect(led).toEqual(["ada", "bob"]);
  expect(fences[1]).toBeGreaterThan(fences[0] ?? Number.NaN);
  expect(await connect().elections.leader("e/one")).toEqual({ ok: true, value: null });
  // The observer may lag, and there is no leader before the first one or between the two.
  const leaders = () => seen.filter((name) => name !== "nobody").toSorted();
  await expect.poll(() => [leaders(), seen.at(-1)], soon).toEqual([["ada", "bob"], "nobody"]);
  observing.abort();
  await observer;
});

test("a leader whose lock is broken campaigns again", async () => {
  const client = connect();
  const stop = new AbortController();
  const fences: number[] = [];
  const leading = client.elections.lead(
    "e/broken",
    { ttlMs: 3_000, signal: stop.signal },
    async (hold) => {
      fences.push(hold.fence);
      await Promise.race([untilAborted(hold.signal), untilAborted(stop.signal)]);
      // Throws the way `fetch` does when its signal aborts.
      if (hold.signal.aborted) throw new Error("aborted", { cause: hold.signal.reason });
    },
  );
  await expect.poll(() => fences.length, soon).toBe(1);
  await client.locks.break("e/broken");
  await expect.poll(() => fences.length, soon).toBe(2);
  stop.abort();
  expect((await leading).ok).toBe(true);
});

test("a cancelled candidacy is aborted, and a permanent error fails at once", async () => {
  const client = connect();
  await client.locks.acquire("e/taken", { ttlMs: 60_000 });
  const stop = new AbortController();
  const waiting = client.elections.lead("e/taken", { ttlMs: 5_000, signal: stop.signal }, () =>
    expect.unreachable("leads"),
  );
  await expect.poll(() => waitersOf(client, "e/taken"), soon).toBe(1);
  stop.abort();
  expect(await waiting).toMatchObject({ error: { code: "aborted" } });
  const refused = await client.elections.lead("a/../b", { ttlMs: 5_000 }, () =>
    expect.unreachable("leads"),
  );
  expect(refused).toMatchObject({ error: { code: "invalid_request" } });
});

test("an observer receives the error that ends its watch", async () => {
  const items: ElectionItem[] = [];
  for await (const item of connect().elections.observe("x".repeat(500))) items.push(item);
  expect(items).toMatchObject([{ kind: "failed", error: { code: "invalid_request" } }]);
});
