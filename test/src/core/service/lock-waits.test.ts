import { describe, expect, test } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import type { Change } from "../../../../src/core/machine/change.ts";
import type { LeaseId, Ticket } from "../../../../src/core/machine/types.ts";
import { toFence, toRevision, toTicket } from "../../../../src/core/machine/types.ts";
import { type LockWaitResult, LockWaits } from "../../../../src/core/service/lock-waits.ts";

const l1 = "l1" as LeaseId;
const l2 = "l2" as LeaseId;
const ticket: Ticket = toTicket(7);

function batch(change: Change) {
  return [{ revision: toRevision(9), wallTimeMs: 0, changes: [change] }];
}

describe("a lock wait", () => {
  const wait = { name: "a", ticket, leaseId: l2, ownTtlMs: 4_000 };
  const granted: Change = {
    kind: "lockGranted",
    name: "a",
    fence: toFence(9),
    leaseId: l1,
    ttlMs: 500,
    ticket,
    owner: null,
  };
  const dequeued = (reason: "cancelled" | "waitTimeout" | "leaseEnded"): Change => ({
    kind: "lockDequeued",
    name: "a",
    ticket,
    reason,
  });
  const cases: { title: string; change: Change; end: LockWaitResult | undefined }[] = [
    {
      title: "its grant",
      change: granted,
      end: ok({ kind: "granted", fence: toFence(9), leaseId: l1, ttlMs: 500, ticket }),
    },
    {
      title: "its deadline",
      change: dequeued("waitTimeout"),
      end: err({ kind: "waitTimeout", ticket }),
    },
    {
      title: "a cancellation",
      change: dequeued("cancelled"),
      end: err({ kind: "waitCancelled", ticket }),
    },
    {
      title: "the end of its lease",
      change: dequeued("leaseEnded"),
      end: err({ kind: "leaseGone", leaseId: l2 }),
    },
    {
      title: "nothing of another ticket",
      change: { ...granted, ticket: toTicket(8) },
      end: undefined,
    },
  ];
  test.each(cases)("ends with $title", ({ change, end }) => {
    const waits = new LockWaits(() => []);
    const ends: LockWaitResult[] = [];
    waits.add(wait, (told) => ends.push(told));
    waits.publish(batch(change));
    waits.publish(batch(change));
    expect(ends).toEqual(end === undefined ? [] : [end]);
  });

  test("is not settled after it was cancelled", () => {
    const waits = new LockWaits(() => []);
    const ends: LockWaitResult[] = [];
    waits.add(wait, (told) => ends.push(told)).cancel();
    waits.publish(batch(granted));
    expect(ends).toEqual([]);
    expect(waits.count).toBe(0);
  });

  test("is settled although an earlier and a concurrent wait for its ticket were cancelled", () => {
    const waits = new LockWaits(() => []);
    const ends: string[] = [];
    const add = (name: string) => waits.add(wait, () => ends.push(name));
    const earlier = add("earlier");
    waits.stateReplaced();
    add("kept");
    earlier.cancel();
    add("concurrent").cancel();
    waits.publish(batch(granted));
    expect(ends).toEqual(["kept"]);
  });

  test("retries when its lock is granted with its reentry key, before it sees its own dequeue", () => {
    const holders = [
      { fence: 3, reentryKey: "earlier" },
      { fence: 9, reentryKey: "k" },
    ];
    const waits = new LockWaits((name) => (name === "a" ? holders : []));
    const ends: string[] = [];
    const add = (title: string, more: object) => {
      const end = (how: string) => {
        ends.push(`${title} ${how}`);
        waiter.cancel();
      };
      const waiter = waits.add({ ...wait, ...more }, end.bind(null, "settled"), () =>
        end("retries"),
      );
    };
    add("granted", { ticket: 6, reentryKey: "k" });
    add("same key", { reentryKey: "k" });
    add("other key", { ticket: 10, reentryKey: "earlier" });
    add("other lock", { ticket: 11, reentryKey: "k", name: "b" });
    add("no key", { ticket: 12 });
    waits.publish([...batch({ ...granted, ticket: 6 }), ...batch(dequeued("cancelled"))]);
    expect(ends).toEqual(["granted settled", "same key retries"]);
  });

  test("renews its own lease while any client waits here, once for all of them", () => {
    const waits = new LockWaits(() => []);
    const renewed: [number, readonly LeaseId[]][] = [];
    const look = (nowMs: number) =>
      waits.renewDue(nowMs, (leaseIds) => renewed.push([nowMs, leaseIds]));
    const waiters = [1, 2].map(() => waits.add(wait, () => undefined));
    waits.add({ ...wait, ticket: toTicket(9), leaseId: l1, ownTtlMs: null }, () => undefined);
    for (let nowMs = 0; nowMs <= 3_000; nowMs += 100) look(nowMs);
    expect(renewed).toEqual([500, 1_500, 2_500].map((nowMs) => [nowMs, [l2]]));
    for (const { cancel } of waiters) cancel();
    look(9_000);
    expect(renewed.length).toBe(3);
  });
});
