import { expect, onTestFinished, test, vi } from "vitest";
import { LoadShedding } from "../../../api/limits/load-shedding.ts";
import { anyone } from "../../../src/core/service/service.ts";
import { realTime } from "../../../src/server/real-ports.ts";
import { send, startApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import { Scheduler } from "../../simulation/world/scheduler.ts";
import { callEtcd } from "../etcd/etcd-calls.ts";

function setUp() {
  const scheduler = new Scheduler();
  const intake = { unread: 0 };
  const after = (delayMs: number, run: () => void) => {
    const timer = scheduler.after(delayMs, run);
    return () => scheduler.cancel(timer);
  };
  const clock = { monotonicMs: () => scheduler.nowMs, wallTimeMs: () => 0 };
  const limits = { backlogMax: 100, standingMs: 1_000, servedMax: 2, refusalDelayMsMax: 2_000 };
  const shedding = new LoadShedding(limits, {
    clock,
    timers: { after, every: after },
    unread: () => intake.unread,
  });
  /**
   * How many of ten requests are served that come at once, at `atMs`, while `unread` others wait.
   */
  const served = async (atMs: number, unread: number) => {
    while (scheduler.next(atMs)) await scheduler.settled();
    intake.unread = unread;
    const leaves = Array.from({ length: 10 }).flatMap(() =>
      shedding.isShedding() ? [] : [shedding.enter()],
    );
    for (const leave of leaves) leave();
    return leaves.length;
  };
  return { shedding, served };
}

test("a burst is served; a standing backlog is shed until half of it is gone", async () => {
  const { served } = setUp();
  const steps = [
    [0, 5000, 10],
    [900, 0, 10],
    [1000, 100, 10],
    [1999, 100, 10],
    [2000, 100, 2],
    [2100, 50, 2],
    [2200, 49, 10],
  ] as const;
  for (const [atMs, unread, expected] of steps)
    expect(await served(atMs, unread), `at ${atMs}`).toBe(expected);
});

test("a node that sheds serves more requests at once if each is light", async () => {
  const { shedding, served } = setUp();
  await served(0, 100);
  await served(1000, 100);
  let count = 0;
  for (; !shedding.isShedding(); count++) shedding.enter(1 / 8);
  expect(count).toBe(16);
});

test("delayed rejections are part of the backlog until they are sent, before their clients give up", async () => {
  const { shedding, served } = setUp();
  await served(0, 100);
  await served(1000, 100);
  for (let i = 0; i < 100; i++) void shedding.reject(1_000);
  expect([await served(1200, 0), await served(1800, 0)]).toEqual([2, 10]);
});

test("requests that wait for something else do not keep the others out", async () => {
  const { shedding, served } = setUp();
  await served(0, 100);
  await served(1000, 100);
  for (let i = 0; i < 2; i++) shedding.enter();
  expect([await served(1400, 100), await served(1500, 100)]).toEqual([0, 2]);
});

test("requests that were read and are slow are a backlog, too", async () => {
  const { shedding, served } = setUp();
  for (let atMs = 0; atMs <= 2_000; atMs += 10) {
    expect(await served(atMs, 0), `at ${atMs}`).toBe(atMs < 1_910 ? 10 : 0);
    shedding.enter();
  }
});

test("a node that sheds everything else still serves renewals, releases and operator requests", async () => {
  const api = await startApi({
    etcdApi: true,
    limits: { shedding: { backlogMax: 0, standingMs: 0, servedMax: 0, refusalDelayMsMax: 10 } },
  });
  onTestFinished(() => api.stop());
  const acquire = {
    kind: "lockAcquire",
    name: "l",
    lease: { kind: "own", ttlMs: 60_000 },
    waitMs: 0,
    owner: null,
    limit: 1,
  } as const;
  await api.service.execute<"lockAcquire">(acquire, {
    caller: anyone,
    requestId: null,
    timeoutMs: 10_000,
  });
  const put = await send(api, "PUT", "/v1/config/k", { body: {} });
  expect(put).toMatchObject({
    status: 503,
    headers: { "retry-after": "1" },
    body: { code: "overloaded", limit: "backlogMax" },
  });
  expect(
    await (await fetch(`${api.url}/v3/kv/put`, { method: "POST", body: '{"key":"aw=="}' })).text(),
  ).toContain("backlogMax");
  expect((await send(api, "POST", "/v1/leases/l1/keepalive")).status).toBe(200);
  const operations = [
    { operation: "deleteConfig", key: "k" },
    { operation: "releaseLock", name: "l", leaseId: "l1", fence: 1 },
  ];
  expect((await send(api, "POST", "/v1/batch", { body: { operations } })).body).toMatchObject({
    answers: [{ status: 503 }, { status: 200 }],
  });
  for (const path of ["/readyz", "/v1/cluster", "/v1/identity/tokens"])
    expect((await send(api, "GET", path)).status, path).toBe(200);
  expect((await send(api, "GET", "/metrics")).text).toMatch(/^keyhold_requests_shed_total\S* 3$/m);
});

test("a batch of up to 4 KiB passes the queue for bulk work", async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  using schedule = vi.spyOn(realTime.scheduler, "schedule");
  const isBulk = async (count: number) => {
    const operations = Array(count).fill({ operation: "keepAliveLease", leaseId: "l1" });
    schedule.mockClear();
    await send(api, "POST", "/v1/batch", { body: { operations } });
    return schedule.mock.calls.some(([priority]) => priority === "bulk");
  };
  expect([await isBulk(50), await isBulk(100)]).toEqual([false, true]);
});

test("clients of etcd that wait for a lock, or to lead, are no load", async () => {
  const api = await startApi({
    etcdApi: true,
    limits: { shedding: { backlogMax: 1, standingMs: 0, servedMax: 1, refusalDelayMsMax: 10 } },
  });
  onTestFinished(() => api.stop());
  await callEtcd(api, "/lock/lock", { name: "<l>" });
  for (const path of ["/lock/lock", "/election/campaign"]) {
    const { revision } = api.service.position();
    void callEtcd(api, path, { name: "<l>" }).catch(() => undefined);
    await until(() => api.service.position().revision > revision);
    expect((await send(api, "GET", "/v1/locks/l")).status, path).toBe(200);
  }
});
