import { expect, test } from "vitest";
import { ReadQueue, type ReadyRead } from "../../../../src/core/service/reads/read-queue.ts";
import { Reader } from "../../../../src/core/service/reads/reader.ts";
import { manualScheduler } from "../flow/manual-scheduler.ts";

/** Lists take a whole slice, and lookups no time. */
function setUp() {
  const manual = manualScheduler();
  const queue = new ReadQueue(manual);
  const outcomes: string[] = [];
  const add = (name: string, read: Partial<ReadyRead> = {}) =>
    queue.add({
      priority: "list",
      deadlineMs: Number.POSITIVE_INFINITY,
      timeoutMs: 100,
      isWanted: undefined,
      run: () => {
        if (read.priority === undefined) manual.world.nowMs += 10;
        outcomes.push(name);
      },
      reject: ({ kind }) => void outcomes.push(`${name} ${kind}`),
      ...read,
    });
  return { ...manual, queue, outcomes, add };
}

test("lookups wait for at most one list", async () => {
  const { add, outcomes, iterate } = setUp();
  for (const name of ["a", "b", "c", "d"]) add(name);
  for (let i = 0; i < 10; i++) add("lookup", { priority: "lookup" });
  await iterate();
  await iterate();
  expect(outcomes.join(" ")).toBe(`a lookup b ${"lookup ".repeat(9)}c`);
});

test("a read that has timed out or lost its client is rejected at the next tick, once", async () => {
  const { world, queue, outcomes, add, iterate } = setUp();
  add("first");
  add("left", { isWanted: () => false });
  add("late", { deadlineMs: 100 });
  add("stays");
  world.nowMs = 100;
  queue.expire(world.nowMs);
  expect(outcomes).toEqual(["first", "left overloaded", "late overloaded"]);
  await iterate();
  expect(outcomes.slice(3)).toEqual(["stays"]);
});

test("the deadline is checked again just before a read runs", async () => {
  const { outcomes, add, iterate } = setUp();
  add("first");
  add("late", { deadlineMs: 10 });
  await iterate();
  expect(outcomes).toEqual(["first", "late overloaded"]);
});

test("no read runs after the node has stopped", async () => {
  const { queue, outcomes, add, iterate } = setUp();
  for (const name of ["a", "b"]) add(name);
  queue.close();
  add("c");
  await iterate();
  expect(outcomes).toEqual(["a", "b shuttingDown", "c shuttingDown"]);
});

test("a reader's tick ends a queued read at its deadline, even if the read never gets its turn", async () => {
  const { clock, scheduler, world } = manualScheduler();
  const state = {
    run: () => {
      world.nowMs += 10;
    },
  };
  const store = { driver: { readIndex: ({ settle }) => settle({ kind: "ready" }) } };
  const reader = new Reader({ store, state, clock, scheduler, pendingReadsMax: 10 });
  const options = { consistency: "linearizable", minRevision: null, timeoutMs: 100 };
  const [, queued] = [1, 2].map(() => reader.read({ kind: "leaseList" }, options));
  world.nowMs = 1_000;
  reader.expire(world.nowMs);
  expect(await Promise.race([queued, "waits"])).toMatchObject({ error: { kind: "overloaded" } });
});
