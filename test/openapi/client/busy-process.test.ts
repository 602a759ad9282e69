// A process that is busy or paused must not blame others, nor drop a result that has arrived.
import { expect, test, vi } from "vitest";
import { setTimeLimit } from "../../../openapi/client/base/time-limit.ts";
import { ManualClock } from "./manual-clock.ts";
import { startSocketNodes } from "./socket-nodes.ts";
import { must } from "./test-cluster-clients.ts";

const cached = (value) =>
  JSON.stringify({
    keyhold: 1,
    prefix: "",
    storeId: "s0",
    revision: 1,
    values: [{ name: "db", value }],
  });

test("a pause uses up only half of a time limit, and none of a deadline is given back", () => {
  const clock = new ManualClock();
  const fired = [];
  setTimeLimit(clock, 1_000, () => fired.push("limit"));
  setTimeLimit(clock, 1_000, () => fired.push("deadline"), clock.monotonicMs() + 5_000);
  clock.skip(60_000);
  clock.advance(0);
  expect(fired).toEqual(["deadline"]);
  clock.advance(500);
  expect(fired).toEqual(["deadline", "limit"]);
});

test("a response that arrived during a pause beyond the call's deadline is used", async () => {
  const { client, clock, pass, finish, nodes } = startSocketNodes({ a: {} });
  await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
  await pass(2_000);
  nodes.a.commitMs = 2_000;
  const read = client.config.get("k", { timeoutMs: 1_000 });
  await pass(50);
  clock.skip(3_000);
  expect((await finish(read)).ok).toBe(true);
});

test.each([
  ["the process is busy for 1.5 s", 1_500, 1_600],
  ["it takes 3 s", 0, 3_000],
])("in an outage, the cache is used although %s", async (_, busyMs, readMs) => {
  const { client, clock, finish } = startSocketNodes({ a: { isDown: true } });
  const read = () => new Promise((done) => clock.setTimer(readMs, () => done(cached("db1"))));
  const live = client.config.live("", { cache: { read, write: async () => {} } });
  clock.skip(busyMs);
  expect(await finish(live.ready({ timeoutMs: 5_000 }))).toEqual({
    ok: true,
    value: { db: "db1" },
  });
  expect(live.status).toMatchObject({ source: "cache", cacheFailure: null });
});

test("a cache that responds after the cluster does not replace its values", async () => {
  const { client, clock, pass } = startSocketNodes({ a: {} });
  const read = () => new Promise((done) => clock.setTimer(3_000, () => done(cached("old"))));
  const live = client.config.live("", { cache: { read, write: async () => {} } });
  await pass(4_000);
  expect([live.value, live.status.source]).toEqual([{}, "cluster"]);
});

/** A client whose node is `answerTo`. That may pause the process for two TTLs before it responds. */
function startPausingNode(answerTo: (path: string, body, pause: () => void) => [number, object]) {
  const clock = new ManualClock();
  const paths: string[] = [];
  const fetch = async (request: Request) => {
    const { pathname } = new URL(request.url);
    const body = request.method === "POST" ? await request.json().catch(() => ({})) : {};
    paths.push(pathname);
    const [status, answer] = answerTo(pathname, body, () => clock.skip(30_000));
    return Response.json(answer, { status, headers: { "keyhold-position": "s1.7" } });
  };
  const environment = { clock, fetch, random: () => 0 };
  const { client } = startSocketNodes({ a: {} }, { environment, callsOver: "rest" });
  return { locks: client.locks, paths };
}

const grant = { name: "a", fence: 7, storeId: "s1", leaseId: "l7", ttlMs: 15_000, ticket: 6 };
const terms = { ttlMs: 15_000, waitMs: 100_000 };
const lost = { ok: false, error: { code: "lock_lost", reason: "expired", fence: 7 } };

test("work does not start under a grant whose first renewal has arrived during a pause", async () => {
  const { locks, paths } = startPausingNode((path, _, pause) => {
    if (/acquire|keepalive/.test(path)) pause();
    return [200, grant];
  });
  const work = vi.fn();
  expect(await locks.using("a", terms, work)).toMatchObject(lost);
  expect(work).not.toHaveBeenCalled();
  expect(paths.slice(-2)).toEqual(["/v1/leases/l7/keepalive", "/v1/locks/a/release"]);
});
