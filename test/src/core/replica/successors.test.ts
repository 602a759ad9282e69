// When a leader gives up its leadership, and to which voter. An election timeout has 10 ticks.

import { describe, expect, test } from "vitest";
import type { RaftView } from "../../../../src/core/raft/index.ts";
import { toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { Handover } from "../../../../src/core/replica/handover.ts";
import { LeadershipTransfers } from "../../../../src/core/replica/leadership-transfers.ts";

type Progress = Record<string, { matchIndex?: number; silentTicks?: number | null }>;

/** b leads term 2 with the voters d, a and c, and the learner e. All have the committed entry 5. */
function leaderView(progress: Progress = {}) {
  const status = {
    role: "leader",
    currentTerm: 2,
    commitIndex: 5,
    transferTo: null as string | null,
    membership: { voters: [..."bdac"] },
  };
  const view = {
    options: { id: "b", electionTicks: 10 },
    status,
    progress: () =>
      [..."bdace"].map((id) => ({ id, matchIndex: 5, silentTicks: 0, ...progress[id] })),
  } as unknown as RaftView;
  return { view, status };
}

describe("a handover", () => {
  test.each([
    [100, false],
    [30, true],
  ])("waits %i ticks for a checkpoint, before each attempt, if paused is %s", (ticks, isPaused) => {
    const handover = new Handover(leaderView().view);
    const targets = [ticks - 1, 1, ticks - 1, 1].map((count) => handover.tick(count, 1, isPaused));
    expect(targets).toEqual([undefined, "c", undefined, "d"]);
  });

  test("of a diverged leader starts at once in each leadership, and then once per timeout", () => {
    const handover = new Handover(leaderView().view);
    const targets = [1, 9, 1].map((count) => handover.tick(count, "diverged", true));
    expect(targets).toEqual(["c", undefined, "d"]);
    handover.reset();
    expect(handover.tick(1, "diverged", true)).toBe("c");
  });

  test.each([
    ["another checkpoint", 1, 2, null],
    ["no checkpoint", 100, undefined, null],
    ["a transfer", 100, 1, "a"],
  ])("waits anew after ticks with %s", (_, ticks, cause, transferTo) => {
    const { view, status } = leaderView();
    const handover = new Handover(view);
    handover.tick(99, 1, false);
    status.transferTo = transferTo;
    expect(handover.tick(ticks, cause, false)).toBeUndefined();
    status.transferTo = null;
    expect([99, 1].map((count) => handover.tick(count, 1, false))).toEqual([undefined, "c"]);
  });

  test.each<[string, Progress]>([
    ["cdac", { c: { silentTicks: 10 } }],
    ["cdcd", { a: { silentTicks: 11 } }],
    ["dada", { c: { silentTicks: null } }],
    ["caca", { d: { matchIndex: 4 } }],
    ["", { a: { matchIndex: 4 }, c: { matchIndex: 4 }, d: { matchIndex: 4 } }],
  ])("tries the voters %j in turn, given %j", (targets, progress) => {
    const handover = new Handover(leaderView(progress).view);
    expect(Array.from({ length: 4 }, () => handover.tick(100, 1, false)).join("")).toBe(targets);
  });
});

describe("a requested transfer", () => {
  function begin(progress: Progress = {}) {
    const { view, status } = leaderView(progress);
    const transfers = new LeadershipTransfers(view);
    const results: string[] = [];
    const to = transfers.add({
      to: null,
      deadlineMs: 100,
      settle: ({ kind }) => results.push(kind),
    });
    return { transfers, status, results, to };
  }

  test.each<[string | undefined, Progress]>([
    ["d", { d: { matchIndex: 6 }, b: { matchIndex: 7 }, e: { matchIndex: 7 } }],
    ["a", { a: { matchIndex: 6 } }],
    ["c", { c: { matchIndex: 6, silentTicks: 10 } }],
    ["a", { a: { matchIndex: 6 }, c: { matchIndex: 7, silentTicks: 11 } }],
    [undefined, { a: { matchIndex: 0 }, c: { matchIndex: 0 }, d: { silentTicks: null } }],
  ])("goes to %s, given %j", (to, progress) => {
    expect(begin(progress).to).toBe(to);
  });

  test("stays open until a later term has a leader", () => {
    const { transfers, status, results } = begin();
    transfers.expire(1);
    transfers.expire(2);
    status.transferTo = "d";
    transfers.expire(3);
    transfers.roleChanged({ term: toTerm(2), leaderId: toNodeId("b") });
    Object.assign(status, { role: "follower", transferTo: null });
    transfers.roleChanged({ term: toTerm(3), leaderId: null });
    transfers.expire(99);
    expect(results).toEqual([]);
    transfers.roleChanged({ term: toTerm(3), leaderId: toNodeId("d") });
    expect(results).toEqual(["transferred"]);
  });

  test("has an unknown outcome exactly at its deadline", () => {
    const { transfers, results } = begin();
    transfers.expire(100);
    expect(results).toEqual(["outcomeUnknown"]);
  });
});
