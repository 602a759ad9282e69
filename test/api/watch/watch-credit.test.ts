import { expect, test, vi } from "vitest";
import { SharedTail } from "../../../api/watch/frames.ts";
import { SocketWriter } from "../../../api/watch/socket-writer.ts";
import { WatchCredit } from "../../../api/watch/watch-credit.ts";
import { ByteBudget } from "../../../src/core/flow/limits.ts";

test("messages of many watches share one write, and precede later messages", () => {
  const writes: string[] = [];
  const gathering = new SocketWriter({
    channel: {
      emit: (event) => writes.push(event),
      emitShared: (messages) => writes.push(messages.map(({ watchId }) => watchId).join()),
      idle: () => true,
    },
    budget: new ByteBudget(1),
    smallBytesMax: 100,
    nowMs: () => 0,
    onOverflow: () => undefined,
  });
  const tail = new SharedTail("watch:events", Buffer.alloc(10_000));
  gathering.sendShared(tail.messageFor("a", false));
  expect(gathering.gathersMore).toBe(true);
  gathering.sendShared(tail.messageFor("b", false));
  expect(gathering.gathersMore).toBe(false);
  gathering.send("watch:error", "{}");
  gathering.flush();
  expect(writes).toEqual(["a,b", "watch:error"]);
});

test("what a client has read no longer counts toward its time, its limit or the budget", () => {
  const [budget, onOverflow] = [new ByteBudget(1_000), vi.fn()];
  const channel = { emit: () => {}, idle: () => false };
  const writer = new SocketWriter({
    channel,
    budget,
    smallBytesMax: 100,
    nowMs: () => 0,
    onOverflow,
  });
  for (let round = 0; round < 2; round++) {
    writer.send("hello", "x".repeat(100));
    expect([writer.busyMs(5), budget.bytes]).toEqual([5, 100]);
    writer.settled();
    expect([writer.busyMs(5), budget.bytes]).toEqual([0, 0]);
  }
  expect(onOverflow).not.toHaveBeenCalled();
});

test("small messages are acknowledged at half of the window, and each acknowledgement gives that half back", () => {
  const credit = new WatchCredit({ windowPackets: 8, windowBytes: 1_000_000 }, () => 1);
  const asked = Array.from({ length: 8 }, () => credit.take(10));
  expect(asked).toEqual([false, false, false, true, false, false, false, true]);
  expect(credit.hasRoom).toBe(false);
  credit.acknowledged();
  expect([1, 2, 3, 4].map(() => credit.take(10))).toEqual([false, false, false, true]);
  expect(credit.hasRoom).toBe(false);
});

test("a large message is acknowledged at once", () => {
  const credit = new WatchCredit({ windowPackets: 64, windowBytes: 1_000 }, () => 1);
  expect(credit.take(250)).toBe(true);
});

test.each([
  [1, 160],
  [4, 40],
  [100, 10],
])("one of %i watches on a socket may have %i of 160 kB unacknowledged", (watches, share) => {
  const credit = new WatchCredit({ windowPackets: 1_000, windowBytes: 160_000 }, () => watches);
  while (credit.hasRoom) credit.take(1_000);
  expect(credit.lastSeq).toBe(share);
  credit.acknowledgedUpTo(share);
  while (credit.hasRoom) credit.take(1_000);
  expect(credit.lastSeq, "after an acknowledgement").toBeGreaterThan(1.5 * share);
});

test("a watch whose share shrinks never waits for an acknowledgement that it did not request", () => {
  let watches = 1;
  const credit = new WatchCredit({ windowPackets: 64, windowBytes: 1_000 }, () => watches);
  expect(credit.take(200)).toBe(false);
  watches = 10;
  expect([credit.hasRoom, credit.take(1), credit.hasRoom]).toEqual([true, true, false]);
  credit.acknowledged();
  expect(credit.hasRoom).toBe(true);
});

test("sockets that name a watch alike share its frame, also between sockets with other names", () => {
  const tail = new SharedTail("watch:events", Buffer.alloc(200));
  const frames = ["w", "w1", "w2", "w", "w1", "w2"].map((id) => tail.messageFor(id, false).frame);
  expect(new Set(frames).size).toBe(3);
});
