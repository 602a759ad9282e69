/** When a node campaigns. An election timeout is 10 to 19 ticks. */
import { describe, expect, test } from "vitest";
import type { Input } from "../../../../src/core/raft/types.ts";
import {
  campaignRange,
  createFixture,
  heartbeatAt,
  index,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  term,
  ticks,
  ticksToCampaign,
} from "./node-fixture.ts";

const last = (at: number, inTerm: number) => ({
  lastLogIndex: index(at),
  lastLogTerm: term(inTerm),
});
const campaign = { kind: "campaignWanted" } as const;
const heartbeat = messageFrom(n2, 1, heartbeatAt(0));
const voteRequest = messageFrom(n2, 2, {
  kind: "voteRequest",
  ...last(1, 1),
  leadershipTransfer: false,
});
const preVoteRequest = (at: number, inTerm: number) =>
  messageFrom(n2, 3, { kind: "preVoteRequest", ...last(at, inTerm) });
const preVote = (inTerm: number, voteGranted: boolean) =>
  messageFrom(n2, inTerm, { kind: "preVoteResponse", voteGranted });
const denial = (inTerm: number) =>
  messageFrom(n3, inTerm, { kind: "voteResponse", voteGranted: false });
const splitVote = (inTerm: number) => [campaign, preVote(inTerm, true), denial(inTerm)];

describe("a node campaigns", () => {
  test.each<[number, number, string, Input[]]>([
    [10, 19, "granting a vote", [...ticks(9), voteRequest]],
    [10, 19, "a new leader's first message", [...ticks(9), heartbeat]],
    [10, 19, "its leader's latest message", [heartbeat, ...ticks(9), heartbeat]],
    [10, 19, "winning a PreVote", [campaign, ...ticks(9), preVote(2, true)]],
    [10, 19, "one denial of its PreVote", [campaign, preVote(1, false)]],
    [10, 19, "denying a PreVote as a follower", [preVoteRequest(0, 0)]],
    [10, 19, "meeting a rival with the same log and a larger ID", [campaign, preVoteRequest(1, 1)]],
    [5, 9, "meeting a rival with a longer log", [campaign, preVoteRequest(2, 1)]],
    [5, 9, "meeting a rival with a later last term", [campaign, preVoteRequest(1, 2)]],
    [1, 5, "meeting a rival with a shorter log", [campaign, ...ticks(3), preVoteRequest(0, 0)]],
    [1, 5, "a split vote", splitVote(2)],
    [10, 19, "a second split vote", [...splitVote(2), ...splitVote(3)]],
    [
      1,
      5,
      "the first split vote since it had a leader",
      [...splitVote(2), messageFrom(n2, 2, heartbeatAt(0)), ...splitVote(3)],
    ],
    [
      10,
      19,
      "losing its connection to a follower",
      [heartbeat, { kind: "peerUnreachable", peer: n3 }],
    ],
  ])("%i to %i ticks after %s", (least, most, _, inputs) => {
    const range = campaignRange({ log: [1] }, (fixture) => {
      for (const input of inputs) stepDurably(fixture, input);
    });
    expect(range).toEqual([least, most]);
  });

  test.each([
    [1, 6],
    [2, 10],
    [4, 80],
  ])(
    "within %i ticks of losing its leader's connection, if the timeout is %i",
    (most, electionTicks) => {
      const range = campaignRange({ options: { electionTicks } }, (fixture) =>
        stepDurably(fixture, heartbeat, { kind: "peerUnreachable", peer: n2 }),
      );
      expect(range).toEqual([1, most]);
    },
  );

  test("sooner after a start with elapsed ticks", () => {
    expect(campaignRange({ options: { initialElapsedTicks: 7 } }, () => {})).toEqual([3, 12]);
  });

  test.each([
    [n1, n2],
    [n2, n1],
  ])("after a whole timeout while the only voter %s replaces %s", (voter, outgoing) => {
    const membership = { voters: [voter], votersOutgoing: [outgoing] };
    expect(campaignRange({ membership }, () => {})).toEqual([10, 19]);
  });
});

test("the timeouts vary even for the one seed that would start the generator at 0", () => {
  const fixture = createFixture({ seed: 442224535 });
  const timeouts = Array.from({ length: 10 }, () => ticksToCampaign(fixture));
  expect(new Set(timeouts).size).toBeGreaterThan(1);
});
