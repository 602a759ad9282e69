import { describe, expect, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { toLogIndex, toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { Proposals } from "../../../../src/core/replica/proposals.ts";

const outcome = ok({ revision: 7 as never });

function setUp() {
  const proposals = new Proposals("run-1");
  const ends: string[] = [];
  const released: string[] = [];
  const add = (name: string, options: { bytes?: number; deadlineMs?: number } = {}) =>
    proposals.add(
      {
        command: new Uint8Array(options.bytes ?? 10),
        isUrgent: false,
        deadlineMs: options.deadlineMs ?? 1000,
        settle: (end) => ends.push(`${name}: ${end.kind}`),
      },
      () => released.push(name),
    );
  const take = () =>
    proposals
      .take(1_000_000)
      .flat()
      .map((proposal) => proposal.id.sequence);
  return { proposals, ends, released, add, take };
}

describe("a proposal", () => {
  test("settles when its entry is applied on this node", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    expect(take()).toEqual([1]);
    proposals.placed([1], toTerm(2));
    proposals.applied(1, outcome);
    expect(ends).toEqual(["a: applied"]);
    proposals.applied(1, outcome);
    expect(ends).toEqual(["a: applied"]);
  });

  test("is retried with a new sequence number when a later term is applied without it", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    // The new leader may have the entry.
    proposals.roleChanged({ term: toTerm(3), leaderId: toNodeId("n2") });
    proposals.termApplied(toTerm(2));
    expect(proposals.waiting).toBe(false);
    proposals.termApplied(toTerm(3));
    expect(take()).toEqual([2]);
    proposals.placed([2], toTerm(3));
    proposals.applied(2, outcome);
    expect(ends).toEqual(["a: applied"]);
  });

  test("is retried at the next tick when a former leader rejects it", () => {
    const { proposals, add, take } = setUp();
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    proposals.refused([1], { reason: "noLeader", max: 0 });
    expect([take(), proposals.count]).toEqual([[], 1]);
    add("b");
    proposals.tick(toTerm(2), { silenceMax: 10, retryAfter: 3 });
    expect(take()).toEqual([2, 3]);
  });

  test("is retried immediately if a newer leader is known before or after the rejection", () => {
    const { proposals, add, take } = setUp();
    const leaderId = toNodeId("n2");
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    proposals.refused([1], { reason: "leadershipTransfer", max: 0 });
    proposals.roleChanged({ term: toTerm(2), leaderId: null });
    expect(take()).toEqual([]);
    proposals.roleChanged({ term: toTerm(3), leaderId });
    expect(take()).toEqual([2]);
    proposals.placed([2], toTerm(3));
    proposals.roleChanged({ term: toTerm(4), leaderId });
    proposals.refused([2], { reason: "noLeader", max: 0 });
    expect(take()).toEqual([3]);
  });

  test("that was rejected settles at its deadline or at shutdown", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    add("b", { deadlineMs: 2000 });
    take();
    proposals.refused([1, 2], { reason: "noLeader", max: 0 });
    proposals.expire(1000);
    proposals.close();
    expect(ends).toEqual(["a: noLeader", "b: shuttingDown"]);
  });

  test("is not affected by a late rejection of an earlier attempt", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    proposals.termApplied(toTerm(3));
    take();
    proposals.placed([2], toTerm(3));
    proposals.refused([1], { reason: "uncommittedLimit", max: 5 });
    expect(ends).toEqual([]);
    expect(proposals.count).toBe(1);
  });

  test("fails as overloaded when it exceeds the leader's limit", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    take();
    proposals.refused([1], { reason: "uncommittedLimit", max: 5 });
    expect(ends).toEqual(["a: overloaded"]);
  });

  test("times out as noLeader if no log can contain it, and otherwise as outcomeUnknown", () => {
    const { proposals, ends, add, take } = setUp();
    add("placed", { deadlineMs: 50 });
    take();
    proposals.placed([1], toTerm(2));
    // The new leader may have the entry.
    proposals.roleChanged({ term: toTerm(3), leaderId: toNodeId("n2") });
    add("waits", { deadlineMs: 50 });
    proposals.expire(49);
    expect(ends).toEqual([]);
    proposals.expire(50);
    expect(ends).toEqual(["placed: outcomeUnknown", "waits: noLeader"]);
    expect(proposals.count).toBe(0);
  });

  test("has an unknown outcome if a snapshot may contain it", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    proposals.stateReplaced(toTerm(2));
    expect(ends).toEqual(["a: outcomeUnknown"]);
  });

  test("fails at shutdown as shuttingDown if it was never sent, and otherwise as outcomeUnknown", () => {
    const { proposals, ends, add, take } = setUp();
    add("a");
    take();
    proposals.placed([1], toTerm(2));
    add("b");
    proposals.close();
    expect(ends).toEqual(["b: shuttingDown", "a: outcomeUnknown"]);
  });

  test("that is in no log, or in that of a later term, outlasts a snapshot and an applied term", () => {
    const { proposals, ends, add, take } = setUp();
    for (const name of "abc") add(name);
    take();
    proposals.placed([2], toTerm(3));
    proposals.placed([3], toTerm(1));
    proposals.stateReplaced(toTerm(2));
    proposals.termApplied(toTerm(3));
    expect([ends, take(), proposals.count]).toEqual([["c: outcomeUnknown"], [], 2]);
  });

  test("that this node itself rejects is not retried before the next tick", () => {
    const { proposals, add, take } = setUp();
    proposals.roleChanged({ term: toTerm(2), leaderId: toNodeId("n1") });
    add("a");
    proposals.refused(take(), { reason: "leadershipTransfer", max: 0 });
    expect(take()).toEqual([]);
  });

  describe.each(["waiting", "rejected", "taken"])("among three that are %s", (state) => {
    test.each([..."abc"])("times out alone, and the others settle once at shutdown: %s", (due) => {
      const { proposals, ends, released, add, take } = setUp();
      for (const name of "abc") add(name, { deadlineMs: name === due ? 50 : 51 });
      if (state !== "waiting") take();
      if (state === "rejected") proposals.refused([1, 2, 3], { reason: "noLeader", max: 0 });
      proposals.expire(50);
      expect([ends, released, proposals.count]).toEqual([[`${due}: noLeader`], [due], 2]);
      proposals.close();
      expect([ends.length, proposals.count]).toEqual([3, 0]);
    });
  });

  test.each<[string, (proposals: Proposals<unknown>) => void]>([
    ["it is applied", (proposals) => proposals.applied(1, outcome)],
    ["a later term is applied", (proposals) => proposals.termApplied(toTerm(3))],
    ["2 s have passed", (proposals) => proposals.expire(3000)],
  ])("that timed out on its way to the log is released once, when %s", (_, end) => {
    const { proposals, released, add, take } = setUp();
    add("a");
    proposals.placed(take(), toTerm(2));
    proposals.expire(1000);
    proposals.expire(2999);
    expect(released).toEqual([]);
    end(proposals);
    expect(released).toEqual(["a"]);
    proposals.expire(9000);
    expect(released).toEqual(["a"]);
  });

  test("shares a message with at most 4,095 others", () => {
    const { proposals, add } = setUp();
    for (let i = 0; i < 4097; i++) add("a");
    expect(proposals.take(1_000_000).map((chunk) => chunk.length)).toEqual([4096, 1]);
  });

  test("is taken in order, a few size-limited chunks per step", () => {
    const { proposals, add } = setUp();
    for (const name of ["a", "b", "c", "d", "e"]) add(name);
    const chunks = () =>
      proposals.take(20).map((chunk) => chunk.map((proposal) => proposal.id.sequence));
    expect(chunks()).toEqual([
      [1, 2],
      [3, 4],
    ]);
    expect([proposals.waiting, proposals.count]).toEqual([true, 5]);
    expect(chunks()).toEqual([[5]]);
    expect(proposals.waiting).toBe(false);
  });
});

describe("a proposal that may have been lost on the way to the leader", () => {
  const ticks = { silenceMax: 10, retryAfter: 3 };
  const term = toTerm(2);
  const at = (index: number) => toLogIndex(index);
  /** Ticks, and returns the epochs of the flushes that were requested. */
  function ask(
    proposals: Proposals<unknown>,
    count: number,
    inTerm: ReturnType<typeof toTerm> | null = term,
  ): number[] {
    const asked: number[] = [];
    for (let tick = 0; tick < count; tick += 1) {
      const epoch = proposals.tick(inTerm, ticks);
      if (epoch !== undefined) asked.push(epoch);
    }
    return asked;
  }
  function placed() {
    const set = setUp();
    set.add("a");
    set.take();
    set.proposals.placed([1], term);
    return set;
  }

  test("triggers a flush after an election timeout, which is retried until there is a response", () => {
    const { proposals } = placed();
    expect(ask(proposals, 9)).toEqual([]);
    expect(ask(proposals, 7)).toEqual([1, 1, 1]);
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(3));
    expect(ask(proposals, 7)).toEqual([]);
  });

  test("triggers a flush at the first tick with a known leader after a connection broke", () => {
    const { proposals } = placed();
    proposals.suspectLoss();
    expect(ask(proposals, 5, null)).toEqual([]);
    expect(ask(proposals, 1)).toEqual([1]);
  });

  test("is retried once the flush's index is applied without it, and not before", () => {
    const { proposals, ends, take } = placed();
    proposals.suspectLoss();
    ask(proposals, 1);
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(8));
    expect(proposals.waiting).toBe(false);
    proposals.appliedTo(at(9));
    expect(take()).toEqual([2]);
    proposals.placed([2], term);
    proposals.applied(2, outcome);
    expect(ends).toEqual(["a: applied"]);
  });

  test("is not retried again for a duplicate of the flush response, and its timeout restarts", () => {
    const { proposals, take } = placed();
    const flush = { epoch: 1, term, index: at(9) };
    ask(proposals, 10);
    proposals.flushConfirmed(flush, at(9));
    expect(take()).toEqual([2]);
    proposals.placed([2], term);
    // The leader may append the retry after index 9, so a third attempt could be applied too.
    proposals.flushConfirmed(flush, at(9));
    expect(take()).toEqual([]);
    expect([ask(proposals, 9), ask(proposals, 1)]).toEqual([[], [2]]);
  });

  test("triggers no flush in another term, and counts its timeout from when it was sent", () => {
    const { proposals, add, take } = placed();
    const next = toTerm(3);
    proposals.suspectLoss();
    expect(ask(proposals, 20, next)).toEqual([]);
    add("b");
    proposals.placed(take(), next);
    expect([ask(proposals, 9, next), ask(proposals, 1, next)]).toEqual([[], [1]]);
  });

  test.each([
    [0, 2],
    [1, 1],
  ])("is flushed again after a response for epoch %i of term %i", (epoch, inTerm) => {
    const { proposals } = placed();
    ask(proposals, 10);
    proposals.flushConfirmed({ epoch, term: toTerm(inTerm), index: at(9) }, at(3));
    expect(ask(proposals, 3)).toEqual([1]);
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(3));
    expect(ask(proposals, 3)).toEqual([]);
  });

  test.each([
    [15, true],
    [16, false],
  ])("is retried after a response that %i others followed: %s", (others, isRetried) => {
    const { proposals } = placed();
    ask(proposals, 10);
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(3));
    // This one is applied at once, so it does not count toward the limit.
    proposals.flushConfirmed({ epoch: 0, term, index: at(3) }, at(3));
    for (let i = 0; i < others; i++)
      proposals.flushConfirmed({ epoch: 0, term, index: at(9) }, at(3));
    proposals.appliedTo(at(9));
    expect([proposals.waiting, proposals.count]).toEqual([isRetried, 1]);
  });

  test("is not retried for an unsolicited flush response", () => {
    const { proposals } = placed();
    proposals.flushConfirmed({ epoch: 1, term, index: at(0) }, at(8));
    expect(proposals.waiting).toBe(false);
  });

  test("is not retried if it was applied", () => {
    const { proposals, ends } = placed();
    proposals.suspectLoss();
    ask(proposals, 1);
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(8));
    proposals.applied(1, outcome);
    proposals.appliedTo(at(9));
    expect([ends, proposals.waiting]).toEqual([["a: applied"], false]);
  });

  test("is not retried if it was sent after the flush or in another term", () => {
    const { proposals, add, take } = placed();
    proposals.suspectLoss();
    ask(proposals, 1);
    add("b");
    add("c");
    expect(proposals.epoch).toBe(1);
    expect(take()).toEqual([2, 3]);
    proposals.placed([2], term);
    proposals.placed([3], toTerm(3));
    proposals.flushConfirmed({ epoch: 1, term, index: at(9) }, at(9));
    expect(take()).toEqual([4]);
    expect(ask(proposals, 10, toTerm(3))).toContain(2);
    proposals.flushConfirmed({ epoch: 2, term: toTerm(3), index: at(9) }, at(9));
    expect(take()).toEqual([5]);
  });

  test("is covered by the response to an older flush that included it", () => {
    const { proposals, add, take } = placed();
    ask(proposals, 10);
    add("b");
    take();
    proposals.placed([2], term);
    expect(ask(proposals, 12).at(-1)).toBe(2);
    proposals.flushConfirmed({ epoch: 1, term, index: at(4) }, at(4));
    expect(take()).toEqual([3]);
  });
});

test("an urgent proposal that an overloaded leader rejects is retried at the next tick", () => {
  const { proposals, ends, add, take } = setUp();
  add("put");
  proposals.add({
    command: new Uint8Array(1),
    deadlineMs: 1000,
    settle: ({ kind }) => ends.push(`renewal: ${kind}`),
    isUrgent: true,
  });
  proposals.refused(take(), { reason: "uncommittedLimit", max: 1 });
  expect(take()).toEqual([]);
  proposals.tick(null, { silenceMax: 10, retryAfter: 10 });
  expect(take()).toEqual([3]);
  proposals.applied(3, outcome);
  expect(ends).toEqual(["put: overloaded", "renewal: applied"]);
});

describe("a batch", () => {
  const batching = {
    lengthMax: 3,
    join: (commands: readonly Uint8Array[]) => Buffer.concat(commands),
  };

  /** Each command is the one byte of its name. Upper-case names are not batchable. */
  function batchOf(names: string, options: Record<string, object> = {}) {
    const proposals = new Proposals("run-1");
    const ends: string[] = [];
    for (const name of names) {
      const settle = (end) => ends.push(`${name}: ${end.outcome ?? end.kind}`);
      const isBatchable = name === name.toLowerCase();
      proposals.add({
        command: Buffer.from(name),
        isUrgent: false,
        isBatchable,
        deadlineMs: 1000,
        settle,
        ...options[name],
      });
    }
    const take = () =>
      proposals
        .take(1_000_000, batching)
        .flatMap((chunk) => chunk.map((one) => `${one.id.sequence} ${one.command}`));
    return { proposals, ends, take };
  }

  test("keeps the order of the queue, and ends at its limit or at a command that is not batchable", () => {
    expect(batchOf("abcdEFgh").take()).toEqual(["1 abc", "4 d", "5 E", "6 F", "7 gh"]);
  });

  test("retries its remaining commands after the first one has timed out", () => {
    const { proposals, ends, take } = batchOf("abcd", { a: { deadlineMs: 10 } });
    take();
    proposals.placed([1, 4], toTerm(2));
    proposals.expire(10);
    proposals.refused([1], { reason: "noLeader", max: 0 });
    proposals.roleChanged({ term: toTerm(3), leaderId: toNodeId("n2") });
    expect(take()).toEqual(["5 bc"]);
    proposals.applied(6, "second");
    proposals.applied(5, "first");
    expect(ends).toEqual(["a: outcomeUnknown", "c: second", "b: first"]);
  });

  test("that skips commands gives each of them its own entry", () => {
    const { proposals, ends, take } = batchOf("abc");
    take();
    for (const [i, result] of [undefined, "done", undefined].entries())
      proposals.applied(1 + i, result);
    expect([ends, take()]).toEqual([["b: done"], ["4 a", "5 c"]]);
  });

  test("is not formed by default, or for a single command", () => {
    const { proposals, add } = setUp();
    add("a");
    add("b");
    const [chunk] = proposals.take(1000, { lengthMax: 3, join: () => Buffer.from("joined") });
    expect(chunk.map(({ command }) => command.byteLength)).toEqual([10, 10]);
  });

  test("is not rejected together with the entry before it", () => {
    const { proposals, ends, take } = batchOf("Abcd");
    take();
    proposals.refused([1], { reason: "applyLag", max: 1 });
    expect(ends).toEqual(["A: overloaded"]);
  });

  test("that was placed has an unknown outcome for each command", () => {
    const { proposals, ends, take } = batchOf("abcd");
    take();
    proposals.placed([1], toTerm(2));
    proposals.expire(1000);
    expect(ends).toEqual([
      "a: outcomeUnknown",
      "b: outcomeUnknown",
      "c: outcomeUnknown",
      "d: noLeader",
    ]);
  });

  test("that an overloaded leader rejects retries its urgent commands and fails the others", () => {
    const { proposals, ends, take } = batchOf("abc", { b: { isUrgent: true } });
    take();
    proposals.refused([1], { reason: "uncommittedLimit", max: 1 });
    proposals.tick(null, { silenceMax: 10, retryAfter: 5 });
    expect([ends, take()]).toEqual([["a: overloaded", "c: overloaded"], ["4 b"]]);
  });
});
