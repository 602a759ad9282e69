import { describe, expect, test } from "vitest";
import { toLogIndex, toNodeId } from "../../../../src/core/raft/types.ts";
import { ReadIndexQueue } from "../../../../src/core/replica/read-index.ts";

function setUp(readTicksMax = 5) {
  const reads = new ReadIndexQueue({
    firstReadId: 100,
    readTicksMax,
    raft: { tickMs: 100, electionTicks: 10 },
  });
  const ends: string[] = [];
  const add = (name: string, deadlineMs = 1000) =>
    reads.add({ deadlineMs, settle: (end) => ends.push(`${name}: ${end.kind}`) });
  return { reads, ends, add };
}

describe("a linearizable read", () => {
  test("is served immediately if its index is already applied", () => {
    const { reads, ends, add } = setUp();
    add("a");
    expect(reads.nextRequest()).toBe(100);
    reads.ready(100, toLogIndex(5), toLogIndex(5));
    expect(ends).toEqual(["a: ready"]);
  });

  test("waits until its index is applied", () => {
    const { reads, ends, add } = setUp();
    add("a");
    reads.nextRequest();
    reads.ready(100, toLogIndex(5), toLogIndex(4));
    reads.applied(toLogIndex(4));
    expect(ends).toEqual([]);
    reads.applied(toLogIndex(6));
    expect(ends).toEqual(["a: ready"]);
  });

  test("does not wait for the request of a background read, unless a client shares it", () => {
    const { reads, ends, add } = setUp();
    reads.add({ deadlineMs: 1000, isBackground: true, settle: () => ends.push("background") });
    expect([reads.nextRequest(), reads.nextRequest()]).toEqual([100 + 2 ** 48, undefined]);
    add("a");
    expect(reads.nextRequest()).toBe(101);
    add("b");
    expect(reads.nextRequest()).toBeUndefined();
    // The mark does not make the earlier request count for the later reads.
    reads.ready(100 + 2 ** 48, toLogIndex(1), toLogIndex(1));
    expect(ends).toEqual(["background"]);
  });

  test("in the background is retried only after an election timeout, or for a new leader", () => {
    const { reads } = setUp(1);
    const retried = () => (reads.nextRequest() ?? 2 ** 48) - 2 ** 48;
    const follow = (leaderId, term) => reads.roleChanged({ leaderId, term });
    reads.add({ deadlineMs: Number.POSITIVE_INFINITY, isBackground: true, settle: () => {} });
    expect(retried()).toBe(100);
    reads.dropped(100 + 2 ** 48);
    follow(null, 1);
    expect(retried()).toBe(0);
    follow("n2", 1);
    expect(retried()).toBe(101);

    reads.dropped(101 + 2 ** 48);
    follow(null, 1);
    follow("n2", 1);
    reads.expire(5000);
    reads.expire(5999);
    expect(retried()).toBe(0);
    reads.expire(6000);
    expect(retried()).toBe(102);

    reads.dropped(102 + 2 ** 48);
    follow("n2", 2);
    expect(retried()).toBe(103);
  });

  test("of a client is retried as soon as the same leader is known again", () => {
    const { reads, add } = setUp();
    reads.roleChanged({ leaderId: "n2", term: 1 });
    add("a");
    reads.dropped(reads.nextRequest());
    reads.roleChanged({ leaderId: "n2", term: 1 });
    expect(reads.nextRequest()).toBe(101);
  });

  test("that arrives during a request shares the next request, not the current one", () => {
    const { reads, ends, add } = setUp();
    add("a");
    expect(reads.nextRequest()).toBe(100);
    add("b");
    expect(reads.nextRequest()).toBeUndefined();
    reads.ready(100, toLogIndex(1), toLogIndex(1));
    expect(ends).toEqual(["a: ready"]);
    expect(reads.nextRequest()).toBe(101);
  });

  test("is retried if its request is dropped or times out, and accepts a late response", () => {
    const { reads, ends, add } = setUp(2);
    add("a");
    reads.nextRequest();
    reads.dropped(100);
    reads.roleChanged({ leaderId: toNodeId("n2") });
    expect(reads.nextRequest()).toBe(101);
    reads.expire(0);
    expect(reads.nextRequest()).toBeUndefined();
    reads.expire(0);
    expect(reads.nextRequest()).toBe(102);
    reads.ready(101, toLogIndex(1), toLogIndex(9));
    expect(ends).toEqual(["a: ready"]);
    reads.ready(102, toLogIndex(1), toLogIndex(9));
    expect(ends).toEqual(["a: ready"]);
  });

  test("that was rejected is retried only at a tick or when a leader becomes known", () => {
    const { reads, ends, add } = setUp();
    add("a");
    reads.nextRequest();
    reads.dropped(100);
    reads.roleChanged({ leaderId: null });
    expect([reads.nextRequest(), reads.count]).toEqual([undefined, 1]);
    reads.expire(0);
    expect(reads.nextRequest()).toBe(101);
    reads.dropped(101);
    add("b");
    expect(reads.count).toBe(2);
    reads.close();
    expect(ends).toEqual(["a: shuttingDown", "b: shuttingDown"]);
  });

  test("times out while it waits for a response or for apply", () => {
    const { reads, ends, add } = setUp();
    add("indexed", 10);
    reads.nextRequest();
    reads.ready(100, toLogIndex(9), toLogIndex(1));
    add("asked", 20);
    reads.nextRequest();
    reads.expire(10);
    expect(ends).toEqual(["indexed: noLeader"]);
    reads.expire(20);
    expect(ends).toEqual(["indexed: noLeader", "asked: noLeader"]);
    expect(reads.count).toBe(0);
  });

  test("fails as noLeader at its deadline, and as shuttingDown at shutdown", () => {
    const { reads, ends, add } = setUp();
    add("a", 10);
    add("b", 20);
    reads.expire(10);
    expect(ends).toEqual(["a: noLeader"]);
    reads.close();
    expect(ends).toEqual(["a: noLeader", "b: shuttingDown"]);
    expect(reads.count).toBe(0);
  });
});

describe.each(["a request", "a response", "apply"])("of three reads that wait for %s", (stage) => {
  test.each([..."abc"])("%s times out alone, and the others settle once at shutdown", (due) => {
    const { reads, ends, add } = setUp();
    for (const name of "abc") add(name, name === due ? 50 : 51);
    if (stage !== "a request") reads.nextRequest();
    if (stage === "apply") reads.ready(100, toLogIndex(9), toLogIndex(1));
    reads.expire(50);
    expect([ends, reads.count]).toEqual([[`${due}: noLeader`], 2]);
    reads.close();
    expect([ends.length, reads.count]).toEqual([3, 0]);
  });
});

describe("with three requests in flight, and a read that arrived after each", () => {
  function slow() {
    const queue = setUp(1);
    for (const name of "abc") {
      queue.add(name);
      queue.reads.expire(0);
      queue.reads.nextRequest();
    }
    queue.add("d");
    return queue;
  }

  test.each([
    [99, []],
    [100, ["a: ready"]],
    [101, ["a: ready", "b: ready"]],
    [102, ["a: ready", "b: ready", "c: ready"]],
  ])("the response to %i releases only the reads that preceded its request", (readId, released) => {
    const { reads, ends } = slow();
    reads.ready(readId, toLogIndex(1), toLogIndex(1));
    expect(ends).toEqual(released);
  });

  test("the end of an earlier request causes no further request", () => {
    const { reads } = slow();
    reads.dropped(100);
    reads.ready(101, toLogIndex(1), toLogIndex(1));
    reads.roleChanged({ leaderId: toNodeId("n2") });
    expect(reads.nextRequest()).toBeUndefined();
  });

  test("a rejection of the newest request voids no earlier one, and delays no new read", () => {
    const { reads, ends } = slow();
    reads.dropped(102);
    reads.ready(100, toLogIndex(1), toLogIndex(1));
    expect([ends, reads.nextRequest()]).toEqual([["a: ready"], 103]);
  });

  test("a response counts between a request's timeout and its retry", () => {
    const { reads, ends } = slow();
    reads.expire(0);
    reads.ready(101, toLogIndex(2), toLogIndex(1));
    reads.dropped(100);
    reads.applied(toLogIndex(2));
    expect([ends, reads.nextRequest()]).toEqual([["a: ready", "b: ready"], 103]);
  });

  test("the retries stop once all reads have timed out", () => {
    const { reads } = slow();
    reads.expire(1000);
    expect([reads.count, reads.nextRequest()]).toEqual([0, undefined]);
  });
});

test("a read that times out says whether a leader is known", () => {
  const { reads } = setUp();
  const results: unknown[] = [];
  for (const leaderId of [undefined, toNodeId("n2"), null]) {
    if (leaderId !== undefined) reads.roleChanged({ leaderId });
    reads.add({ deadlineMs: 0, settle: (result) => results.push(result) });
    reads.expire(0);
  }
  expect(results).toEqual([
    { kind: "noLeader" },
    { kind: "noLeader", isLeaderKnown: true },
    { kind: "noLeader" },
  ]);
});

test("of two reads that wait for apply, each waits for its own index", () => {
  const { reads, ends, add } = setUp();
  for (const index of [5, 7]) {
    add(`at ${index}`);
    reads.ready(reads.nextRequest(), toLogIndex(index), toLogIndex(3));
  }
  reads.applied(toLogIndex(6));
  expect(ends).toEqual(["at 5: ready"]);
});
