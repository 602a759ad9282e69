import { expect, test } from "vitest";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 30_000;

test.each(["free", "contended"])(
  "closing the client while acquireAll is granted %s locks releases them all",
  async (state) => {
    const observer = connect();
    const names = [`closed/${state}/a`, `closed/${state}/b`];
    const taken =
      state === "contended" ? await must(observer.locks.acquire(names[1], { ttlMs })) : undefined;
    const closeOnGrant = async (request: Request) => {
      const response = await fetch(request);
      if (response.status === 200 && request.url.includes("/v1/acquire")) client.close();
      request.signal.throwIfAborted();
      return response;
    };
    const client = connect({ environment: { fetch: closeOnGrant } });
    const acquiring = client.locks.acquireAll(names, { ttlMs, waitMs: 20_000 });
    await expect.poll(() => waitersOf(observer, names[1])).toBe(taken === undefined ? 0 : 1);
    await taken?.release();
    expect(await acquiring).toMatchObject({ error: { code: "aborted" } });
    expect((await must(observer.locks.list({ prefix: `closed/${state}/` }))).items).toEqual([]);
    expect(await client.locks.acquireAll(names, { ttlMs })).toEqual({
      ok: false,
      error: { code: "aborted", detail: "aborted" },
    });
  },
);

test("an empty set of locks is invalid", async () => {
  const { error } = await connect().locks.acquireAll([], { ttlMs, waitMs: 1_000 });
  expect(error.code).toBe("invalid_request");
});

test("five philosophers all eat, and never share a fork", { timeout: 60_000 }, async () => {
  const inUse = new Set<string>();
  const dine = async (seat: number) => {
    const client = connect();
    const forks = [`fork/${seat}`, `fork/${(seat + 1) % 5}`];
    for (let meal = 0; meal < 4; meal++) {
      const hold = await must(client.locks.acquireAll(forks, { ttlMs, waitMs: 30_000 }));
      expect(forks.filter((fork) => inUse.has(fork))).toEqual([]);
      for (const fork of forks) inUse.add(fork);
      await must(client.config.put(`meals/${seat}`, meal, { guard: hold }));
      for (const fork of forks) inUse.delete(fork);
      await must(hold.release());
    }
  };
  await Promise.all([0, 1, 2, 3, 4].map(dine));
});

test("observers see a leader's proclaimed value, and a resigned leader cannot proclaim", async () => {
  const { elections } = connect();
  const hold = await must(elections.campaign("boss", { ttlMs, candidate: "starting" }));
  const seen: unknown[] = [];
  for await (const item of elections.observe("boss")) {
    seen.push(item.kind === "failed" ? item : item.leader?.candidate);
    if (seen.length === 3) break;
    await (seen.length === 1 ? elections.proclaim(hold, "ready") : hold.release());
  }
  expect(seen).toEqual(["starting", "ready", undefined]);
  expect(await elections.proclaim(hold, "back")).toMatchObject({ error: { code: "not_holder" } });
});

test("a party that resumes waiting at a barrier is counted once", async () => {
  const { barriers } = connect();
  const early = await must(barriers.arrive("gate", { parties: 2, waitMs: 0 }));
  const again = { parties: 2, ticket: early.ticket };
  expect(await must(barriers.arrive("gate", { ...again, waitMs: 50 }))).toMatchObject({
    passed: false,
    position: 1,
  });
  const both = await Promise.all([
    must(barriers.arrive("gate", again)),
    must(barriers.arrive("gate", { parties: 2 })),
  ]);
  expect(both).toMatchObject([1, 2].map((position) => ({ passed: true, round: 1, position })));
});
