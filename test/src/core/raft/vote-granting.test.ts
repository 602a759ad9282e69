import { describe, expect, test } from "vitest";
import {
  appendAfter,
  createFixture,
  entry,
  type Given,
  index,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
} from "./node-fixture.ts";

type Case = {
  readonly name: string;
  readonly given: Given;
  /** A leader made contact just before. */
  readonly heard?: boolean;
  readonly ask: readonly [
    kind: "voteRequest" | "preVoteRequest",
    term: number,
    lastIndex: number,
    lastTerm: number,
  ];
  readonly transfer?: boolean;
  /** The expected effects: the write, and the response to the candidate. */
  readonly answer: readonly string[];
};

const log = [1, 1, 2];
const granted3 = [
  "persist #1: term 3 vote n2",
  "is follower in term 3, leader unknown",
  "to n2: term 3 voteResponse granted",
];
const refused3 = [
  "persist #1: term 3 vote nobody",
  "is follower in term 3, leader unknown",
  "to n2: term 3 voteResponse refused",
];

const cases: readonly Case[] = [
  { name: "the same log", given: { log }, ask: ["voteRequest", 3, 3, 2], answer: granted3 },
  {
    name: "a longer log of the same term",
    given: { log },
    ask: ["voteRequest", 3, 9, 2],
    answer: granted3,
  },
  {
    name: "a shorter log of a later term",
    given: { log },
    ask: ["voteRequest", 4, 1, 3],
    answer: [
      "persist #1: term 4 vote n2",
      "is follower in term 4, leader unknown",
      "to n2: term 4 voteResponse granted",
    ],
  },
  {
    name: "a shorter log of the same term",
    given: { log },
    ask: ["voteRequest", 3, 2, 2],
    answer: refused3,
  },
  {
    name: "a longer log of an earlier term",
    given: { log },
    ask: ["voteRequest", 3, 9, 1],
    answer: refused3,
  },
  {
    name: "the same candidate again",
    given: { log, term: 3, votedFor: "n2" },
    ask: ["voteRequest", 3, 3, 2],
    answer: ["to n2: term 3 voteResponse granted"],
  },
  {
    name: "another candidate of the same term",
    given: { log, term: 3, votedFor: "n3" },
    ask: ["voteRequest", 3, 3, 2],
    answer: ["to n2: term 3 voteResponse refused"],
  },
  {
    name: "no vote given in this term yet",
    given: { log, term: 3 },
    ask: ["voteRequest", 3, 3, 2],
    answer: ["persist #1: term 3 vote n2", "to n2: term 3 voteResponse granted"],
  },
  {
    name: "a vote given in an earlier term is no vote",
    given: { log, term: 2, votedFor: "n3" },
    ask: ["voteRequest", 3, 3, 2],
    answer: granted3,
  },
  {
    name: "an earlier term gets no response",
    given: { log, term: 5 },
    ask: ["voteRequest", 3, 3, 2],
    answer: [],
  },
  {
    name: "§4.2.3 a leader made contact: no response, no new term",
    given: { log },
    heard: true,
    ask: ["voteRequest", 3, 3, 2],
    answer: [],
  },
  {
    name: "a leader is known in this term: no other is needed",
    given: { log },
    heard: true,
    ask: ["voteRequest", 2, 3, 2],
    answer: ["to n2: term 2 voteResponse refused"],
  },
  {
    name: "§3.10 a leader made contact, and hands over",
    given: { log },
    heard: true,
    ask: ["voteRequest", 3, 3, 2],
    transfer: true,
    answer: granted3,
  },
  {
    name: "a learner votes: the candidate may know it as a voter",
    given: { log, voters: ["n2", "n3"], membership: { learners: [n1] } },
    ask: ["voteRequest", 3, 3, 2],
    answer: granted3,
  },
  {
    name: "a non-member votes: the candidate may know it as a voter",
    given: { log, voters: ["n2", "n3"] },
    ask: ["voteRequest", 3, 3, 2],
    answer: granted3,
  },
  {
    name: "§9.6 PreVote changes neither term nor vote",
    given: { log, term: 2, votedFor: "n3" },
    ask: ["preVoteRequest", 3, 3, 2],
    answer: ["to n2: term 3 preVoteResponse granted"],
  },
  {
    name: "§9.6 PreVote for a term in which the vote is given",
    given: { log, term: 3, votedFor: "n3" },
    ask: ["preVoteRequest", 3, 3, 2],
    answer: ["to n2: term 3 preVoteResponse refused"],
  },
  {
    name: "§9.6 PreVote with a log that lags",
    given: { log, term: 2 },
    ask: ["preVoteRequest", 3, 2, 2],
    answer: ["to n2: term 2 preVoteResponse refused"],
  },
  {
    name: "§9.6 PreVote of an earlier term learns the later one",
    given: { log, term: 5 },
    ask: ["preVoteRequest", 3, 3, 2],
    answer: ["to n2: term 5 preVoteResponse refused"],
  },
  {
    name: "§9.6 PreVote with a live leader: no response",
    given: { log },
    heard: true,
    ask: ["preVoteRequest", 3, 3, 2],
    answer: [],
  },
];

describe("§3.6.1 a vote goes only to a log that is at least as up-to-date", () => {
  for (const { name, given, heard, ask, transfer, answer } of cases) {
    test(name, () => {
      const fixture = createFixture(given);
      if (heard)
        stepDurably(
          fixture,
          messageFrom(n2, 2, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
        );
      const [kind, askedTerm, lastIndex, lastTerm] = ask;
      const last = { lastLogIndex: index(lastIndex), lastLogTerm: term(lastTerm) };
      const body =
        kind === "voteRequest"
          ? { kind, ...last, leadershipTransfer: transfer === true }
          : { kind, ...last };
      expect(stepDurably(fixture, messageFrom(n2, askedTerm, body))).toEqual(answer);
    });
  }
});

test.each([
  [3, "refused"],
  [4, "granted"],
])("while entry 4 is being written, a vote for a log that ends at %i is %s", (last, answer) => {
  const fixture = createFixture({ log });
  stepNode(fixture, messageFrom(n3, 2, appendAfter(3, 2, [entry(4, 2)])));
  const position = { lastLogIndex: index(last), lastLogTerm: term(2) };
  const request = { kind: "voteRequest", ...position, leadershipTransfer: true } as const;
  expect(stepDurably(fixture, messageFrom(n2, 3, request))).toContain(
    `to n2: term 3 voteResponse ${answer}`,
  );
});

test("a candidate names the term of its last entry, although it has seen later terms", () => {
  const fixture = createFixture({ log, term: 5 });
  expect(stepDurably(fixture, { kind: "campaignWanted" })).toContain(
    "to n2: term 6 preVoteRequest last 3/2",
  );
  const granted = messageFrom(n2, 6, { kind: "preVoteResponse", voteGranted: true });
  expect(stepDurably(fixture, granted)).toContain("to n2: term 6 voteRequest last 3/2");
});
