import { randomUUID } from "node:crypto";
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
      error: {
        code: "aborted",
        detail: "the client was shut down or closed, or the call's signal aborted",
      },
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

test.each([
  ["wait_timeout", () => ({ waitMs: 0 })],
  ["wait_timeout", () => ({ waitMs: 50 })],
  ["aborted", () => ({ signal: AbortSignal.timeout(1_000) })],
])("a party that has failed with %s does not pass alone (case %#)", async (code, limit) => {
  const { barriers } = connect();
  const key = `gate/${randomUUID()}`;
  const first = await barriers.arrive(key, { parties: 2, ...limit() });
  const ticket = first.error?.resumeTicket;
  const second = await barriers.arrive(key, { parties: 2, waitMs: 0, ticket });
  expect([first.error?.code, second.error?.code]).toEqual([code, "wait_timeout"]);
});

test("the parties that stay outlast one that leaves, and each gets a position of its own", async () => {
  const { barriers, config } = connect();
  const arrive = (more = {}) => barriers.arrive("stay", { parties: 3, ...more });
  const untilCount = (count: number) =>
    expect.poll(async () => (await config.get("stay")).value?.value).toBe(count);
  const stop = new AbortController();
  const leaving = arrive({ signal: stop.signal });
  await untilCount(1);
  const staying = arrive();
  await untilCount(2);
  stop.abort();
  expect((await leaving).error.code).toBe("aborted");
  await untilCount(1);
  const passed = await Promise.all([staying, arrive(), arrive()].map((one) => must(one)));
  expect(passed.map(({ round, position }) => `${round}.${position}`).sort()).toEqual([
    "1.1",
    "1.2",
    "1.3",
  ]);
});
