// The one test in `make test` that runs a cluster of real processes.
import { beforeAll, expect, test } from "vitest";
import { make } from "../kit/built.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { Contender, wrongHolds } from "./contenders.ts";
import { Counter, numberIn } from "./counters.ts";
import { RotatingCaller } from "./rest.ts";

beforeAll(() => make("build-programs"), 240_000);

test("kill -9 of the leader loses no acknowledged write and never gives a lock two holders", {
  timeout: 240_000,
}, async () => {
  await using cluster = await TestCluster.start();
  const counter = new Counter(cluster.urls, 0);
  const contenders = [0, 1, 2].map(
    (index) => new Contender({ urls: cluster.urls, index, lock: "jobs/nightly", ttlMs: 2_000 }),
  );
  const holds = () => contenders.flatMap((contender) => contender.holds);
  const progress = (when: string) => {
    const [writes, grants] = [counter.steps.length + 20, holds().length + 10];
    return until(
      `writes and lock grants ${when}`,
      60_000,
      () => (counter.steps.length >= writes && holds().length >= grants) || undefined,
    );
  };
  const stop = new AbortController();
  const running = Promise.all([counter, ...contenders].map((client) => client.run(stop.signal)));
  const leader = await cluster.leader();
  try {
    await progress("before the kill");
    await leader.kill();
    await progress("after the kill");
    leader.start();
    await leader.untilReady();
  } finally {
    stop.abort();
    await running;
  }

  expect([counter, ...contenders].flatMap((client) => client.violations)).toEqual([]);
  expect(wrongHolds(holds())).toEqual([]);
  expect(
    numberIn(await new RotatingCaller([leader.apiUrl], 0).repeat({ path: counter.path })),
  ).toBe(counter.value);
});
