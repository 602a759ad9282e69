/** Chapter 3 of the dissertation (the basic algorithm), and figures 7 and 8 of the paper. */
import { describe, expect, test } from "vitest";
import type { Input, NodeId } from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import {
  acceptedTo,
  createFixture,
  entry,
  heartbeatAt,
  index,
  lead,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
  termsOnDisk,
  ticks,
} from "./node-fixture.ts";
import {
  crash,
  createCluster,
  endsOf,
  nodeOf,
  raftOf,
  restart,
  settle,
  stepNode as stepClusterNode,
} from "./scripted-cluster.ts";

const tick: Input = { kind: "tick" };

describe("§3.4 leader election", () => {
  test("a follower without a leader campaigns after a random 10 to 19 ticks", () => {
    const waited: number[] = [];
    const { raft, disk } = createFixture();
    for (let tickCount = 0; waited.length < 40; tickCount++) {
      const asked = stepNode({ raft, disk }, tick).some((effect) => effect.kind === "send");
      if (asked) {
        waited.push(tickCount + 1);
        tickCount = -1;
      }
    }
    expect(Math.min(...waited)).toBe(10);
    expect(Math.max(...waited)).toBe(19);
    expect(new Set(waited).size).toBeGreaterThan(5);
  });

  test("a candidate follows a leader of its own term", () => {
    const fixture = createFixture();
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 1, { kind: "preVoteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("candidate");
    stepDurably(
      fixture,
      messageFrom(n3, 1, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    expect(fixture.raft.role.kind).toBe("follower");
    expect(fixture.raft.leaderId).toBe(n3);
  });

  test("a candidate denied by a majority becomes a follower", () => {
    const fixture = createFixture();
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 1, { kind: "preVoteResponse", voteGranted: true }));
    stepDurably(fixture, messageFrom(n2, 1, { kind: "voteResponse", voteGranted: false }));
    expect(fixture.raft.role.kind).toBe("candidate");
    stepDurably(fixture, messageFrom(n3, 1, { kind: "voteResponse", voteGranted: false }));
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("duplicate responses from one voter count once", () => {
    const fixture = createFixture({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    stepDurably(fixture, { kind: "campaignWanted" });
    const granted = messageFrom(n2, 1, { kind: "preVoteResponse", voteGranted: true });
    stepDurably(fixture, granted);
    stepDurably(fixture, granted);
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });

  test("a voter's first response stands", () => {
    const fixture = createFixture();
    stepDurably(fixture, messageFrom(n2, 0, { kind: "timeoutNow" }));
    for (const voteGranted of [false, true])
      stepDurably(fixture, messageFrom(n2, 1, { kind: "voteResponse", voteGranted }));
    expect(fixture.raft.role.kind).toBe("candidate");
  });

  test("a PreVote does not count as a vote, nor a vote as a PreVote", () => {
    const fixture = createFixture();
    stepDurably(fixture, messageFrom(n2, 0, { kind: "timeoutNow" }));
    stepDurably(fixture, messageFrom(n2, 2, { kind: "preVoteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("candidate");
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 1, { kind: "voteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });

  test("a candidate that finds a leader before its own vote is durable stays its follower", () => {
    const fixture = createFixture();
    stepDurably(
      fixture,
      messageFrom(n2, 0, { kind: "timeoutNow" }),
      messageFrom(n3, 1, heartbeatAt(0)),
    );
    expect([fixture.raft.role.kind, fixture.raft.leaderId]).toEqual(["follower", "n3"]);
  });

  test("a leader does not campaign", () => {
    const fixture = createFixture();
    lead(fixture);
    expect(stepDurably(fixture, { kind: "campaignWanted" })).toEqual([]);
  });

  test("responses to a finished election are ignored", () => {
    const fixture = createFixture();
    lead(fixture);
    expect(
      stepDurably(fixture, messageFrom(n3, 1, { kind: "voteResponse", voteGranted: false })),
    ).toEqual([]);
    expect(
      stepDurably(fixture, messageFrom(n3, 0, { kind: "voteResponse", voteGranted: true })),
    ).toEqual([]);
    expect(fixture.raft.role.kind).toBe("leader");
  });

  test.each([
    ["appendEntriesAccepted", { kind: "appendEntriesAccepted", matchIndex: index(1) }],
    [
      "appendEntriesRejected",
      {
        kind: "appendEntriesRejected",
        prevLogIndex: index(0),
        hintIndex: index(0),
        hintTerm: term(0),
        quarantined: false,
      },
    ],
    ["heartbeatResponse", { kind: "heartbeatResponse", round: 0, promiseMs: 0 }],
    ["voteResponse", { kind: "voteResponse", voteGranted: false }],
    ["granted voteResponse", { kind: "voteResponse", voteGranted: true }],
    ["response beyond its log", acceptedTo(99)],
    ["preVoteResponse", { kind: "preVoteResponse", voteGranted: false }],
    ["readIndexResponse", { kind: "readIndexResponse", readId: 1, index: null }],
  ] as const)("a leader steps down for a later term in a %s", (_, body) => {
    const fixture = createFixture();
    lead(fixture);
    stepDurably(fixture, messageFrom(n2, 7, body));
    expect(fixture.raft.role.kind).toBe("follower");
    expect(fixture.raft.currentTerm).toBe(7);
  });

  test("a denied candidate from a later term does not reset the election timer", () => {
    const fixture = createFixture({ log: [1, 2] });
    stepDurably(fixture, ...ticks(9));
    stepDurably(
      fixture,
      messageFrom(n2, 3, {
        kind: "voteRequest",
        lastLogIndex: index(1),
        lastLogTerm: term(1),
        leadershipTransfer: false,
      }),
    );
    expect(fixture.raft.electionElapsed).toBe(9);
  });
});

describe("§3.5 log replication", () => {
  test("a new leader appends a no-op in its term", () => {
    const fixture = createFixture({ log: [1, 1], committed: 1 });
    lead(fixture);
    expect(termsOnDisk(fixture)).toEqual([1, 1, 2]);
    expect(fixture.disk.entries[2]?.payload.kind).toBe("noop");
  });

  test("an entry and its predecessors commit once a majority has it on disk", () => {
    const fixture = createFixture({ voters: ["n1", "n2", "n3"], log: [1, 1] });
    lead(fixture);
    expect(fixture.raft.commitIndex).toBe(0);
    const output = stepDurably(
      fixture,
      messageFrom(n2, 2, { kind: "appendEntriesAccepted", matchIndex: index(3) }),
    );
    expect(output).toContain("apply 1/1 noop, 2/1 noop, 3/2 noop");
  });

  test("a heartbeat's commit index is capped at the member's matchIndex", () => {
    const fixture = createFixture({ log: [1, 1] });
    lead(fixture);
    stepDurably(
      fixture,
      messageFrom(n2, 2, { kind: "appendEntriesAccepted", matchIndex: index(3) }),
    );
    const beats = stepDurably(fixture, tick, tick).filter((line) => line.includes("heartbeat"));
    expect(beats).toEqual([
      "to n2: term 2 heartbeat commit 3 round 1",
      "to n3: term 2 heartbeat commit 0 round 1",
    ]);
  });

  test.each([
    [79, 0],
    [80, 2],
  ])("a single tick that comes %i ms after the last heartbeat sends %i", (ms, count) => {
    const fixture = createFixture();
    lead(fixture);
    const effects = stepNode(fixture, { kind: "clock", monotonicMs: ms, wallTimeMs: 0 }, tick);
    expect(effects.map(formatEffect).filter((line) => line.includes("heartbeat"))).toHaveLength(
      count,
    );
  });

  test("a leader appends a proposed cluster version", () => {
    const fixture = createFixture();
    lead(fixture);
    stepDurably(fixture, { kind: "clusterVersionProposed", version: 7 });
    expect(fixture.disk.entries[1].payload).toEqual({ kind: "clusterVersion", version: 7 });
  });

  test("entries are applied in batches, one batch at a time", () => {
    const fixture = createFixture({ term: 1, options: { applyBytesMax: 128 } });
    const terms = [1, 1, 1, 1, 1];
    const message = messageFrom(n2, 1, {
      kind: "appendEntries",
      prevLogIndex: index(0),
      prevLogTerm: term(0),
      entries: terms.map((value, position) => entry(position + 1, value)),
      leaderCommit: index(5),
    });
    const first = stepNode(fixture, message).filter((effect) => effect.kind === "apply");
    expect(first.map(formatEffect)).toEqual(["apply 1/1 noop, 2/1 noop"]);
    expect(stepNode(fixture, tick).filter((effect) => effect.kind === "apply")).toEqual([]);
    const second = stepNode(fixture, { kind: "applied", index: index(2) });
    expect(second.map(formatEffect)).toEqual(["apply 3/1 noop, 4/1 noop"]);
  });
});

/**
 * Figure 7 of the paper: the leader of term 8, and six followers whose logs differ from its own in
 * every way.
 */
const figure7 = {
  a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
  b: [1, 1, 1, 4],
  c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
  d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
  e: [1, 1, 1, 4, 4, 4, 4],
  f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
} as const;

describe("figure 7: the leader of term 8 overwrites every follower's log with its own", () => {
  for (const [name, log] of Object.entries(figure7)) {
    test(`follower ${name}`, () => {
      const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
      for (const [id, terms] of [
        [n1, [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]],
        [n2, log],
        [n3, [1, 1, 1, 4]],
      ] as const) {
        crash(cluster, id);
        const { disk } = nodeOf(cluster, id);
        disk.entries = terms.map((value, position) => entry(position + 1, value));
        disk.hardState = { ...disk.hardState, currentTerm: term(7) };
        restart(cluster, id);
      }
      // n3 elects n1 regardless of n2's log, which is why f and d are not leaders.
      const withoutN2 = {
        isCut: (flight: Parameters<typeof endsOf>[0]) => Object.values(endsOf(flight)).includes(n2),
      };
      stepClusterNode(cluster, n1, [{ kind: "campaignWanted" }]);
      settle(cluster, withoutN2);
      expect(raftOf(cluster, n1).role.kind).toBe("leader");
      let sent = 0;
      cluster.observe = ({ effects }) => {
        for (const effect of effects)
          if (effect.kind === "send" && effect.message.kind === "appendEntries") sent++;
      };
      stepClusterNode(cluster, n1, ticks(2));
      settle(cluster);
      expect(nodeOf(cluster, n2).disk.entries.map((held) => held.term)).toEqual([
        1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8,
      ]);
      // The hints find the match point at once, however long the conflicting suffix is.
      expect(sent).toBeLessThanOrEqual(5);
    });
  }
});

describe("§3.6.2 committing entries from previous terms", () => {
  test("figure 8: an entry of term 2 on a majority is not committed by counting, but by an entry of term 4 after it", () => {
    const fixture = createFixture({
      voters: ["n1", "n2", "n3", "n4", "n5"],
      log: [1, 2],
      committed: 1,
      term: 3,
    });
    stepDurably(fixture, { kind: "campaignWanted" });
    for (const from of ["n2", "n3"] as NodeId[])
      stepDurably(fixture, messageFrom(from, 4, { kind: "preVoteResponse", voteGranted: true }));
    for (const from of ["n2", "n3"] as NodeId[])
      stepDurably(fixture, messageFrom(from, 4, { kind: "voteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("leader");
    // (c): the entry of term 2 is on S1, S2 and S3.
    stepDurably(
      fixture,
      messageFrom(n2, 4, { kind: "appendEntriesAccepted", matchIndex: index(2) }),
    );
    stepDurably(
      fixture,
      messageFrom(n3, 4, { kind: "appendEntriesAccepted", matchIndex: index(2) }),
    );
    expect(fixture.raft.commitIndex).toBe(1);
    // (e): so is an entry of the current term.
    stepDurably(
      fixture,
      messageFrom(n2, 4, { kind: "appendEntriesAccepted", matchIndex: index(3) }),
    );
    stepDurably(
      fixture,
      messageFrom(n3, 4, { kind: "appendEntriesAccepted", matchIndex: index(3) }),
    );
    expect(fixture.raft.commitIndex).toBe(3);
  });

  test("figure 8 (d): a leader overwrites an uncommitted entry that it lacks", () => {
    const fixture = createFixture({
      voters: ["n1", "n2", "n3", "n4", "n5"],
      log: [1, 2],
      committed: 1,
      term: 4,
    });
    stepDurably(
      fixture,
      messageFrom(n2, 5, {
        kind: "appendEntries",
        prevLogIndex: index(1),
        prevLogTerm: term(1),
        entries: [entry(2, 3)],
        leaderCommit: index(1),
      }),
    );
    expect(termsOnDisk(fixture)).toEqual([1, 3]);
  });
});

describe("§3.8 persisted state", () => {
  test("a leader restarts as a follower in the same term", () => {
    const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
    stepClusterNode(cluster, n1, [{ kind: "campaignWanted" }]);
    settle(cluster);
    expect(raftOf(cluster, n1).role.kind).toBe("leader");
    crash(cluster, n1);
    restart(cluster, n1);
    expect(raftOf(cluster, n1).role.kind).toBe("follower");
    expect(raftOf(cluster, n1).votedFor).toBe(n1);
    expect(raftOf(cluster, n1).commitIndex).toBe(1);
  });

  test("term and vote go to disk in one write", () => {
    const output = stepNode(
      createFixture({ log: [1] }),
      messageFrom(n2, 4, {
        kind: "voteRequest",
        lastLogIndex: index(1),
        lastLogTerm: term(1),
        leadershipTransfer: false,
      }),
    );
    expect(output.filter((effect) => effect.kind === "persist").map(formatEffect)).toEqual([
      "persist #1: term 4 vote n2",
    ]);
  });

  test("a vote denial also waits for the disk", () => {
    const fixture = createFixture({ log: [2, 2] });
    const output = stepNode(
      fixture,
      messageFrom(n2, 4, {
        kind: "voteRequest",
        lastLogIndex: index(1),
        lastLogTerm: term(1),
        leadershipTransfer: false,
      }),
    );
    expect(output.map((effect) => effect.kind)).toEqual(["persist", "roleChanged"]);
  });

  test("an AppendEntries rejection and a PreVote response wait until their term is durable", () => {
    const fixture = createFixture({ log: [2, 2] });
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(9),
      prevLogTerm: term(3),
      entries: [],
    } as const;
    expect(
      stepNode(fixture, messageFrom(n2, 4, { ...append, leaderCommit: index(0) })).filter(
        ({ kind }) => kind === "send",
      ),
    ).toEqual([]);
    expect(stepNode(fixture, { kind: "persisted", sequence: 1 }).map(formatEffect)).toEqual([
      "to n2: term 4 appendEntriesRejected after 9, may agree at 2/2",
    ]);
    const asks = { lastLogIndex: index(1), lastLogTerm: term(1) };
    const vote = messageFrom(n2, 5, { kind: "voteRequest", ...asks, leadershipTransfer: true });
    const preVote = messageFrom(n3, 5, { kind: "preVoteRequest", ...asks });
    expect(stepNode(fixture, vote, preVote).filter(({ kind }) => kind === "send")).toEqual([]);
    expect(stepNode(fixture, { kind: "persisted", sequence: 2 }).map(formatEffect)).toEqual([
      "to n2: term 5 voteResponse refused",
      "to n3: term 5 preVoteResponse refused",
    ]);
  });

  test("a truncation and the new entries are one write", () => {
    const fixture = createFixture({ log: [1, 2, 2] });
    const output = stepNode(
      fixture,
      messageFrom(n2, 3, {
        kind: "appendEntries",
        prevLogIndex: index(1),
        prevLogTerm: term(1),
        entries: [entry(2, 3)],
        leaderCommit: index(0),
      }),
    );
    expect(output.filter((effect) => effect.kind === "persist").map(formatEffect)).toEqual([
      "persist #1: term 3 vote nobody; 2/3 noop",
    ]);
  });

  test("committing alone writes nothing", () => {
    const fixture = createFixture({ log: [1, 1] });
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    const output = stepNode(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(2), round: 0 }),
    );
    expect(output.map((effect) => effect.kind)).toEqual(["send", "apply"]);
  });

  test("a lower term never replaces a higher one", () => {
    const fixture = createFixture({ term: 5 });
    expect(
      stepDurably(
        fixture,
        messageFrom(n2, 4, { kind: "heartbeat", leaderCommit: index(9), round: 3 }),
      ),
    ).toEqual(["to n2: term 5 heartbeatResponse round 0"]);
  });
});

describe("§3.10 leadership transfer", () => {
  test("the target is told to campaign only once it has the whole log", () => {
    const fixture = createFixture({ log: [1] });
    lead(fixture);
    const order = "to n3: term 2 timeoutNow";
    expect(stepDurably(fixture, { kind: "transferWanted", to: n3 })).toEqual([]);
    expect(stepDurably(fixture, messageFrom(n3, 2, acceptedTo(1)))).not.toContain(order);
    expect(stepDurably(fixture, messageFrom(n3, 2, acceptedTo(2)))).toContain(order);
  });

  test("a follower ignores a request, and a leader ignores one that names itself", () => {
    const fixture = createFixture();
    expect(stepDurably(fixture, { kind: "transferWanted", to: n2 })).toEqual([]);
    lead(fixture);
    expect(stepDurably(fixture, { kind: "transferWanted", to: n1 })).toEqual([]);
  });

  test("the target campaigns even if it still follows the leader of an earlier term", () => {
    const fixture = createFixture();
    stepDurably(
      fixture,
      messageFrom(n2, 1, heartbeatAt(0)),
      messageFrom(n3, 2, { kind: "timeoutNow" }),
    );
    expect([fixture.raft.role.kind, fixture.raft.currentTerm]).toEqual(["candidate", 3]);
  });

  test("a second request for the same target does not extend the timeout", () => {
    const fixture = createFixture();
    lead(fixture);
    stepDurably(fixture, { kind: "transferWanted", to: n3 });
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
      ...ticks(9),
    );
    stepDurably(fixture, { kind: "transferWanted", to: n3 });
    stepDurably(fixture, tick);
    expect(fixture.raft.role.kind === "leader" && fixture.raft.role.transferTo).toBe(null);
  });

  test.each([
    ["a learner", { learners: [n1] }],
    ["a non-member", {}],
  ])("%s does not campaign, even when it is told to", (_, membership) => {
    const fixture = createFixture({ voters: ["n2", "n3"], membership, term: 1 });
    expect(stepDurably(fixture, messageFrom(n2, 1, { kind: "timeoutNow" }))).toEqual([]);
    stepDurably(fixture, ...ticks(50));
    expect(fixture.raft.role.kind).toBe("follower");
  });
});
