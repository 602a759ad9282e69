import { expect, test } from "vitest";
import { type Priority, Scheduler } from "../../../../src/core/flow/scheduler.ts";
import { manualScheduler } from "./manual-scheduler.ts";

function setUp() {
  const manual = manualScheduler();
  const ran: string[] = [];
  const add = (priority: Priority, count: number, costMs: number) => {
    for (let i = 0; i < count; i++) {
      manual.scheduler.schedule(priority, () => {
        manual.world.nowMs += costMs;
        ran.push(priority);
      });
    }
  };
  return { ...manual, ran, add };
}

test("all priorities share one deadline per iteration", async () => {
  const { add, ran, iterate } = setUp();
  for (const priority of ["request", "stream", "list"] as const) add(priority, 10, 2);
  await iterate();
  expect(ran).toHaveLength(4);
  await iterate();
  expect(ran).toHaveLength(8);
});

test.each([
  { count: 30, costMs: 10, most: 1 },
  { count: 30, costMs: 1, most: 8 },
  { count: 1_000, costMs: 0, most: 256 },
])(
  "of $count continuations that take $costMs ms each, $most run per iteration of the real event loop",
  async (given) => {
    let [nowMs, iteration] = [0, 0];
    const scheduler = new Scheduler({ nowMs: () => nowMs, soon: setImmediate });
    let counting = setImmediate(function count() {
      iteration += 1;
      counting = setImmediate(count);
    });
    const work = async () => {
      await scheduler.yield("request");
      await Promise.resolve();
      nowMs += given.costMs;
      return iteration;
    };
    const iterations = await Promise.all(Array.from({ length: given.count }, work)).finally(() =>
      clearImmediate(counting),
    );
    expect(
      Math.max(...iterations.map((one) => iterations.filter((other) => other === one).length)),
    ).toBe(given.most);
  },
);

test("busy priorities divide the time by their shares, whatever one task costs", async () => {
  const { add, ran, iterate, world } = setUp();
  add("request", 1_000, 1);
  add("list", 1_000, 10);
  while (world.nowMs < 500) await iterate();
  expect(ran.filter((priority) => priority === "list").length).toBeOneOf([10, 11]);
});

test("a request waits for no more than one of hundreds of lists, and saves up no credit while idle", async () => {
  const { add, ran, iterate } = setUp();
  add("list", 500, 10);
  for (let i = 0; i < 20; i++) await iterate();
  ran.length = 0;
  add("request", 100, 1);
  for (let i = 0; i < 10; i++) await iterate();
  expect(ran[0]).toBe("request");
  expect(ran.indexOf("list")).toBeOneOf([40, 41]);
});

test("inline work stops at the deadline, at the count limit, and behind a queued task of its priority", async () => {
  const { scheduler, world, add, iterate } = setUp();
  expect(Array.from({ length: 300 }, () => scheduler.admit("lookup")).filter(Boolean)).toHaveLength(
    256,
  );
  await iterate();
  add("list", 1, 0);
  expect([scheduler.admit("list"), scheduler.admit("lookup")]).toEqual([false, true]);
  world.nowMs += 4;
  expect(scheduler.admit("lookup")).toBe(true);
  scheduler.charge(4);
  expect(scheduler.admit("lookup")).toBe(false);
});

test("a task is queued once, runs again while it returns true, and does not run once cancelled", async () => {
  const { scheduler, iterate } = setUp();
  const ran: string[] = [];
  const [a, b, c] = ["a", "b", "c"].map((name) => () => ran.push(name) < 3);
  for (const task of [a, a, b, c]) scheduler.schedule("stream", task);
  scheduler.cancel("stream", c);
  await iterate();
  expect(ran).toEqual(["a", "b", "a", "b"]);
});

test("a long queue of slow tasks does not cost a callback per task in every iteration", () => {
  let [nowMs, done, calls] = [0, 0, 0];
  const callbacks: (() => void)[] = [];
  const scheduler = new Scheduler({
    nowMs: () => nowMs,
    soon: (callback) => void callbacks.push(callback),
  });
  for (let i = 0; i < 1_000; i++) {
    scheduler.schedule("request", () => {
      nowMs += 2;
      done += 1;
    });
  }
  for (; callbacks.length > 0; calls++) callbacks.shift()?.();
  expect(done).toBe(1_000);
  expect(calls).toBeLessThan(6_000);
});
