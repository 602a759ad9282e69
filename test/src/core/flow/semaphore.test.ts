import { expect, test } from "vitest";
import { type Release, Semaphore } from "../../../../src/core/flow/limits.ts";
import { manualScheduler } from "./manual-scheduler.ts";

const limit = (name: string, max: number) => ({ name, max });

test("a first permit fits whatever it weighs, and a second release does nothing", () => {
  const semaphore = new Semaphore({ count: limit("count", 3), weight: limit("weight", 100) });
  const first = semaphore.tryAcquire({ weight: 1_000 });
  expect(semaphore.tryAcquire({ weight: 1 })).toEqual({
    ok: false,
    error: { name: "weight", max: 100 },
  });
  if (first.ok) for (let i = 0; i < 2; i++) first.value();
  expect(semaphore.count).toBe(0);
  for (let i = 0; i < 3; i++) expect(semaphore.tryAcquire({ weight: 30 }).ok).toBe(true);
  expect(semaphore.tryAcquire({ weight: 1 })).toEqual({
    ok: false,
    error: { name: "count", max: 3 },
  });
});

test("the limits per key apply to each key alone, and not to requests without one", () => {
  const semaphore = new Semaphore({
    countPerKey: limit("count", 2),
    weightPerKey: limit("weight", 10),
  });
  const requests = [
    ["a", 6],
    ["a", 6],
    ["a", 4],
    ["a", 0],
    ["b", 6],
    [undefined, 60],
    [undefined, 60],
  ] as const;
  const results = requests.map(([key, weight]) => semaphore.tryAcquire({ key, weight }));
  expect(results.map((result) => result.ok || result.error.name)).toEqual([
    true,
    "weight",
    true,
    "count",
    true,
    true,
    true,
  ]);
});

test("keys are served round-robin, and a waiter that gave up is skipped", () => {
  const semaphore = new Semaphore({ count: { max: 1 } });
  const granted: string[] = [];
  const releases: Release[] = [];
  const giveUps = ["a1", "a2", "a3", "a4", "b1", "c1", "b2"].map((name) =>
    semaphore.enqueue({ key: name[0] }, (release) => {
      granted.push(name);
      releases.push(release);
    }),
  );
  giveUps[5]?.();
  for (const release of releases) release();
  expect(granted).toEqual(["a1", "a2", "b1", "a3", "b2", "a4"]);
  expect([semaphore.count, semaphore.isContended]).toEqual([0, false]);
});

test("as a mutex per key, a waiter that times out lets no other pass the holder", async () => {
  const { timers, pendingTimers, world, iterate } = manualScheduler();
  const mutexes = new Semaphore({ countPerKey: { max: 1 } });
  const release = await mutexes.acquire({ key: "k" }, 10, timers);
  const [hurried, patient] = [20, 30].map((ms) => mutexes.acquire({ key: "k" }, ms, timers));
  expect(await mutexes.acquire({ key: "other" }, 10, timers)).toBeDefined();
  world.nowMs = 20;
  await iterate();
  expect([await hurried, mutexes.isContended]).toEqual([undefined, true]);
  release?.();
  expect(await patient).toBeDefined();
  expect(pendingTimers.size).toBe(0);
});

test("light waiters do not pass a heavy one until it gives up", () => {
  const semaphore = new Semaphore({ weight: { max: 10 } });
  const releases = new Map<string, Release>();
  const enqueue = (key: string, weight: number) =>
    semaphore.enqueue({ key, weight }, (release) => releases.set(key, release));
  enqueue("first", 2);
  enqueue("second", 2);
  const giveUp = enqueue("heavy", 10);
  enqueue("light", 2);
  releases.get("first")?.();
  expect([...releases.keys()]).toEqual(["first", "second"]);
  giveUp();
  expect([...releases.keys()]).toEqual(["first", "second", "light"]);
});
