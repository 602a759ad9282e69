/**
 * Kills, freezes, stops and transfers the leader of a real cluster under load. Measures write
 * latency, and compares the clients' responses with the final state.
 */
import { expect, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { awakeMsOf } from "../kit/stopwatch.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { Contender, wrongHolds } from "./contenders.ts";
import { Counter, numberIn } from "./counters.ts";
import { RotatingCaller } from "./rest.ts";

const gapMsMax = 2000;
const kills = 3;

test("kill -9 of the leader loses no acknowledged compare-and-set, and writes resume within two seconds", async () => {
  await using cluster = await TestCluster.start();
  const counters = Array.from({ length: 6 }, (_, index) => new Counter(cluster.urls, index));
  const stop = new AbortController();
  const runs = counters.map((counter) => counter.run(stop.signal));
  const acked = () => counters.reduce((sum, counter) => sum + counter.steps.length, 0);
  for (let kill = 1; kill <= kills; kill += 1) {
    const before = acked();
    await until("writes are under way", 20_000, () => (acked() >= before + 100 ? true : undefined));
    const leader = await cluster.leader();
    await leader.kill();
    const killedAtMs = performance.now();
    const first = await until("a write is acknowledged after the kill", 20_000, () =>
      counters.flatMap((counter) => counter.steps).find((step) => step.sentAtMs > killedAtMs),
    );
    expect(first.ackedAtMs - killedAtMs).toBeLessThan(gapMsMax);
    leader.start();
    await leader.untilReady();
  }
  stop.abort();
  await Promise.all(runs);
  expect(counters.flatMap((counter) => counter.violations)).toEqual([]);
  for (const [index, counter] of counters.entries()) {
    expect(
      numberIn(await new RotatingCaller(cluster.urls, index).repeat({ path: counter.path })),
    ).toBe(counter.value);
    const revisions = counter.steps.map((step) => step.revision);
    expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
  }
});

test("kill -9 of the leader during handoffs never yields two holders or a non-increasing fence", async () => {
  await using cluster = await TestCluster.start();
  const contenders = Array.from(
    { length: 6 },
    (_, index) => new Contender({ urls: cluster.urls, index, lock: "jobs/nightly", ttlMs: 800 }),
  );
  const stop = new AbortController();
  const runs = contenders.map((contender) => contender.run(stop.signal));
  const holds = () => contenders.flatMap((contender) => contender.holds);
  for (let kill = 1; kill <= kills; kill += 1) {
    const before = holds().length;
    await until("handoffs are under way", 20_000, () =>
      holds().length >= before + 40 ? true : undefined,
    );
    const leader = await cluster.leader();
    await leader.kill();
    const killedAtMs = performance.now();
    await until("the lock is handed on after the kill", 10_000, () =>
      holds().find((hold) => hold.enteredAtMs > killedAtMs),
    );
    leader.start();
    await leader.untilReady();
  }
  stop.abort();
  await Promise.all(runs);
  expect(contenders.flatMap((contender) => contender.violations)).toEqual([]);
  expect(wrongHolds(holds())).toEqual([]);
});

test("a frozen leader serves no stale linearizable read after it resumes", async () => {
  await using cluster = await TestCluster.start();
  const frozen = await cluster.leader();
  const others = cluster.nodes.filter((node) => node !== frozen).map((node) => node.apiUrl);
  const writer = new RotatingCaller(others, 0);
  await writer.repeat({ method: "PUT", path: "/v1/config/color", json: "old" });
  frozen.pause();
  await cluster.leader(frozen);
  await writer.repeat({ method: "PUT", path: "/v1/config/color", json: "new" });
  frozen.resume();
  const reply = await new RotatingCaller([frozen.apiUrl], 0).repeat({ path: "/v1/config/color" });
  expect(reply.body["value"]).toBe("new");
  expect(reply.servedBy).toBe(frozen.id);
});

test("a graceful stop of the leader delays writes no longer than a failover", async () => {
  await using cluster = await TestCluster.start();
  const leader = await cluster.leader();
  const others = cluster.nodes.filter((node) => node !== leader).map((node) => node.apiUrl);
  expect(await leader.stop()).toBe(0);
  const startedAtMs = performance.now();
  await new RotatingCaller(others, 0).repeat({ method: "PUT", path: "/v1/config/after", json: 1 });
  expect(performance.now() - startedAtMs).toBeLessThan(2000);
});

test("a transfer moves leadership to its target, and delays writes for less than an election", async () => {
  // Two seconds: a pause of the machine must not cause an election.
  await using cluster = await TestCluster.start({ environment: { KEYHOLD_ELECTION_TICKS: "100" } });
  const urls = cluster.urls;
  const client = createClient({ endpoints: urls });
  const stop = new AbortController();
  const ackedAtMs: number[] = [];
  /** Each write's latency, excluding pauses of the machine. */
  const waitedMs: number[] = [];
  const writing = (async () => {
    const caller = new RotatingCaller([at(urls, 0)], 0);
    while (!stop.signal.aborted) {
      waitedMs.push(
        await awakeMsOf(() =>
          caller.repeat({ method: "PUT", path: "/v1/config/clock", json: ackedAtMs.length }),
        ),
      );
      ackedAtMs.push(performance.now());
    }
  })();
  const gapsMs: number[] = [];
  for (let round = 0; round < 5; round += 1) {
    const to = await cluster.follower();
    await until("writes are under way", 10_000, () =>
      ackedAtMs.length > 20 * (round + 1) ? true : undefined,
    );
    const fromMs = performance.now();
    const moved = await client.cluster.transfer({ to: to.id });
    expect(moved.ok ? moved.value.leaderId : moved.error).toBe(to.id);
    const toMs = performance.now();
    await until("writes went on", 10_000, () =>
      at(ackedAtMs, ackedAtMs.length - 1) > toMs ? true : undefined,
    );
    const gaps = ackedAtMs.map((endMs, index) => ({
      endMs,
      startMs: ackedAtMs[index - 1] ?? endMs,
      index,
    }));
    const during = gaps.filter(({ startMs, endMs }) => endMs > fromMs && startMs < toMs);
    gapsMs.push(Math.max(...during.map(({ index }) => at(waitedMs, index))));
  }
  stop.abort();
  await writing;
  client.close();
  expect(gapsMs).toHaveLength(5);
  expect(Math.max(...gapsMs)).toBeLessThan(300);
});
