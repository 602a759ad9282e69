import { expect, test } from "vitest";
import { InboundBacklog, InboundQueue } from "../../../api/watch/inbound.ts";
import { ByteBudget } from "../../../src/core/flow/limits.ts";
import { manualScheduler } from "../../src/core/flow/manual-scheduler.ts";

function setUp() {
  const manual = manualScheduler();
  const handled: string[] = [];
  const replies: (() => void)[] = [];
  const connect = () => {
    const readings: boolean[] = [];
    const backlog = new InboundBacklog({
      budget: new ByteBudget(1e6),
      soon: setImmediate,
      unfinishedBytes: () => 0,
      evict() {},
    });
    const setReading = (reading: boolean) => void readings.push(reading);
    const queue = new InboundQueue({
      backlog,
      scheduler: manual.scheduler,
      messagesMax: 4,
      bytesMax: 1e6,
      setReading,
    });
    const send = (name: string, { isRenewal = false, isBounded = false, costMs = 0 } = {}) =>
      queue.push({
        isRenewal,
        isBounded,
        handle() {
          handled.push(name);
          manual.world.nowMs += costMs;
          return new Promise((resolve) => replies.push(resolve));
        },
      });
    return { send, readings };
  };
  return { ...manual, handled, replies, connect };
}

test("a third renewal, and what follows it, waits for the reply to an earlier one", async () => {
  const { connect, handled, replies, iterate } = setUp();
  const { send } = connect();
  for (const name of ["a", "b", "c"]) send(name, { isRenewal: true });
  send("d");
  await iterate();
  expect(handled).toEqual(["a", "b"]);
  replies[1]?.();
  await iterate();
  expect(handled).toEqual(["a", "b", "c", "d"]);
});

test("a client waits for at most eight messages of another one", async () => {
  const { connect, handled, iterate } = setUp();
  const busy = connect();
  for (let i = 0; i < 10; i++) busy.send("a");
  connect().send("b");
  await iterate();
  expect(handled.join("")).toBe("aaaaaaaabaa");
});

test("a call is handled at once, unless its client has a queue or the time slice has ended", async () => {
  const { connect, handled, iterate } = setUp();
  const [queued, other] = [connect(), connect()];
  queued.send("a");
  queued.send("b", { isBounded: true });
  other.send("c", { isBounded: true, costMs: 10 });
  other.send("d", { isBounded: true });
  expect(handled).toEqual(["c"]);
  await iterate();
  await iterate();
  expect(handled.filter((name) => name !== "d")).toEqual(["c", "a", "b"]);
  expect(handled).toContain("d");
});

test("a socket is paused while too many messages are queued, until all are handled", async () => {
  const { connect, handled, iterate } = setUp();
  const { send, readings } = connect();
  for (let i = 0; i < 4; i++) send("a", { costMs: 3 });
  await iterate();
  expect([handled.length, readings]).toEqual([3, [false]]);
  await iterate();
  expect(readings).toEqual([false, true]);
});

test("at the limit of the backlog, the connection that holds the most is evicted", () => {
  const budget = new ByteBudget<InboundBacklog>(100);
  const [checks, evicted]: [(() => void)[], number[]] = [[], []];
  for (const bytes of [30, 60, 20]) {
    const soon = (check: () => void) => void checks.push(check);
    new InboundBacklog({
      budget,
      soon,
      unfinishedBytes: () => bytes,
      evict: () => evicted.push(bytes),
    }).received(bytes);
  }
  for (const check of checks) check();
  expect([evicted, budget.bytes]).toEqual([[60], 50]);
});

test("small messages count toward the node's backlog while others wait before them", () => {
  const budget = new ByteBudget(1_000);
  const backlog = new InboundBacklog({ budget, soon() {}, unfinishedBytes: () => 0 });
  backlog.hasQueuedMessages = true;
  backlog.received(10);
  expect(budget.bytes).toBe(10);
});
