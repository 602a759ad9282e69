/**
 * Section 10.2 of the dissertation: parallel leader writes (§10.2.1) and pipelining (§10.2.2). Also
 * checks that a hung disk does not hang the cluster.
 */
import { describe, expect, test } from "vitest";
import type { Input, Proposal } from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import { executeWrite } from "./memory-disk.ts";
import {
  createFixture,
  entry,
  type Fixture,
  index,
  lead,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
} from "./node-fixture.ts";
import { createCluster, raftOf, settle, stepNode as stepClusterNode } from "./scripted-cluster.ts";

const tick: Input = { kind: "tick" };

function proposes(...sequences: number[]): Input {
  const proposals: Proposal[] = sequences.map((sequence) => ({
    id: { incarnationId: "run-1", sequence },
    command: new TextEncoder().encode(`c${sequence}`),
  }));
  return { kind: "proposed", epoch: 0, proposals };
}

function leader(given: Parameters<typeof createFixture>[0] = {}): Fixture {
  const fixture = createFixture(given);
  lead(fixture);
  for (const from of [n2, n3])
    stepDurably(
      fixture,
      messageFrom(from, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }),
    );
  return fixture;
}

function effectsOf(fixture: Fixture, ...inputs: Input[]): readonly string[] {
  return stepNode(fixture, ...inputs).map(formatEffect);
}

describe("§10.2.1 writing in parallel", () => {
  test("entries are sent before the leader's own write completes", () => {
    expect(effectsOf(leader(), proposes(1))).toEqual([
      "proposals 1 are placed in term 1",
      "to n2: term 1 appendEntries after 1/1: 2/1 c1; commit 1",
      "to n3: term 1 appendEntries after 1/1: 2/1 c1; commit 1",
      "persist #3: 2/1 c1",
    ]);
  });

  test("the leader counts its own copy only when that is durable", () => {
    const fixture = leader();
    stepNode(fixture, proposes(1));
    stepNode(fixture, messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(2) }));
    expect(fixture.raft.commitIndex).toBe(1);
  });

  test("a single node does not commit before its write is durable", () => {
    const fixture = createFixture({ voters: ["n1"] });
    stepDurably(fixture, tick);
    stepNode(fixture, proposes(1));
    expect(fixture.raft.commitIndex).toBe(1);
  });

  test("a candidate's own vote counts only when that is durable, and not in a later term", () => {
    const fixture = createFixture({ voters: ["n1", "n2"] });
    stepNode(fixture, { kind: "campaignWanted" });
    stepNode(fixture, messageFrom(n2, 1, { kind: "preVoteResponse", voteGranted: true }));
    stepNode(fixture, messageFrom(n2, 1, { kind: "voteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("candidate");
    stepNode(fixture, messageFrom(n2, 2, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }));
    stepNode(fixture, { kind: "persisted", sequence: 1 });
    expect(fixture.raft.role.kind).toBe("follower");
  });
});

describe("§10.2.1 a candidate that retries while its disk is slow", () => {
  test("does not count its vote of the earlier term for the later one", () => {
    const fixture = createFixture({ voters: ["n1", "n2"] });
    for (const inTerm of [1, 2]) {
      stepNode(fixture, { kind: "campaignWanted" });
      stepNode(fixture, messageFrom(n2, inTerm, { kind: "preVoteResponse", voteGranted: true }));
    }
    stepNode(fixture, messageFrom(n2, 2, { kind: "voteResponse", voteGranted: true }));
    stepNode(fixture, { kind: "persisted", sequence: 1 });
    expect(fixture.raft.role.kind).toBe("candidate");
    stepNode(fixture, { kind: "persisted", sequence: 2 });
    expect(fixture.raft.role.kind).toBe("leader");
  });
});

describe("§10.2.2 pipelining", () => {
  test("messages are limited in size, and further ones wait for the window", () => {
    const fixture = leader({ options: { inFlightMessagesMax: 2, messageBytesMax: 1 } });
    expect(
      effectsOf(fixture, proposes(1, 2, 3)).filter((line) => line.startsWith("to n2")),
    ).toEqual([
      "to n2: term 1 appendEntries after 1/1: 2/1 c1; commit 1",
      "to n2: term 1 appendEntries after 2/1: 3/1 c2; commit 1",
    ]);
    expect(
      effectsOf(
        fixture,
        messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(2) }),
      ),
    ).toContain("to n2: term 1 appendEntries after 3/1: 4/1 c3; commit 1");
  });

  test("the window is also limited in bytes", () => {
    const fixture = leader({ options: { inFlightBytesMax: 100, messageBytesMax: 1 } });
    expect(
      effectsOf(fixture, proposes(1, 2, 3)).filter((line) => line.startsWith("to n2")),
    ).toHaveLength(2);
  });

  test("a probe is repeated once in each heartbeat interval", () => {
    const fixture = createFixture({ options: { heartbeatTicks: 3 } });
    lead(fixture);
    const response = messageFrom(n2, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 });
    const probedAt = [1, 2, 3, 4, 5, 6].filter(() =>
      effectsOf(fixture, tick, response).join().includes("appendEntries"),
    );
    expect(probedAt).toEqual([1, 3, 6]);
  });

  test.each([
    { quarantined: false, hint: 0, matchIndex: 1, flow: "replicate" },
    { quarantined: true, hint: 0, matchIndex: 0, flow: "probe" },
    { quarantined: true, hint: 1, matchIndex: 1, flow: "replicate" },
    { quarantined: true, hint: 2, matchIndex: 1, flow: "replicate" },
  ])(
    "a late rejection with hint $hint and quarantined $quarantined leaves the match at $matchIndex",
    ({ quarantined, hint, matchIndex, flow }) => {
      const fixture = leader();
      stepDurably(fixture, proposes(1), tick);
      const position = { prevLogIndex: index(1), hintIndex: index(hint), hintTerm: term(1) };
      stepDurably(
        fixture,
        messageFrom(n2, 1, { kind: "appendEntriesRejected", ...position, quarantined }),
      );
      const { role } = fixture.raft;
      expect(role.kind === "leader" && role.progress.get(n2)).toMatchObject({
        matchIndex,
        silentTicks: 0,
        flow: { kind: flow },
      });
    },
  );

  test("a broken connection triggers one probe, which starts at matchIndex", () => {
    const fixture = leader();
    stepNode(fixture, proposes(1));
    stepNode(fixture, proposes(2));
    expect(effectsOf(fixture, { kind: "peerUnreachable", peer: n2 })).toEqual([
      "to n2: term 1 appendEntries after 1/1: 2/1 c1, 3/1 c2; commit 1",
    ]);
    expect(effectsOf(fixture, { kind: "peerUnreachable", peer: n2 })).toEqual([]);
  });
});

describe("responses and the disk", () => {
  test("the response to a duplicate message waits for the write in flight", () => {
    const fixture = createFixture({ term: 1 });
    const append = messageFrom(n2, 1, {
      kind: "appendEntries",
      prevLogIndex: index(0),
      prevLogTerm: term(0),
      entries: [entry(1, 1)],
      leaderCommit: index(0),
    });
    stepNode(fixture, append);
    expect(effectsOf(fixture, append)).toEqual([]);
    expect(effectsOf(fixture, { kind: "persisted", sequence: 1 })).toEqual([
      "to n2: term 1 appendEntriesAccepted to 1",
    ]);
  });

  test("of acknowledgements that one write releases, only the last is sent", () => {
    const fixture = createFixture();
    for (const last of [1, 2]) {
      const place = {
        prevLogIndex: index(last - 1),
        prevLogTerm: term(last - 1),
        leaderCommit: index(0),
      };
      stepNode(
        fixture,
        messageFrom(n2, 1, { kind: "appendEntries", ...place, entries: [entry(last, 1)] }),
      );
    }
    expect(effectsOf(fixture, { kind: "persisted", sequence: 2 })).toEqual([
      "to n2: term 1 appendEntriesAccepted to 2",
    ]);
  });

  test("a heartbeat response waits for the term to be durable, but not for entries", () => {
    const fixture = createFixture({ term: 1 });
    const beat = messageFrom(n2, 2, { kind: "heartbeat", leaderCommit: index(0), round: 4 });
    expect(effectsOf(fixture, beat)).toEqual([
      "persist #1: term 2 vote nobody",
      "is follower in term 2, leader n2",
    ]);
    expect(effectsOf(fixture, beat)).toEqual([]);
    expect(effectsOf(fixture, { kind: "persisted", sequence: 1 })).toEqual([
      "to n2: term 2 heartbeatResponse round 4",
      "to n2: term 2 heartbeatResponse round 4",
    ]);
    const entries = [entry(1, 2)];
    stepNode(
      fixture,
      messageFrom(n2, 2, {
        kind: "appendEntries",
        prevLogIndex: index(0),
        prevLogTerm: term(0),
        entries,
        leaderCommit: index(0),
      }),
    );
    expect(effectsOf(fixture, beat)).toEqual(["to n2: term 2 heartbeatResponse round 4"]);
  });

  test("one persisted input may complete several writes", () => {
    const fixture = leader();
    for (const effect of [...stepNode(fixture, proposes(1)), ...stepNode(fixture, proposes(2))]) {
      if (effect.kind === "persist") executeWrite(fixture.disk, effect);
    }
    stepNode(fixture, { kind: "persisted", sequence: 4 });
    stepNode(fixture, messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(3) }));
    expect(fixture.raft.commitIndex).toBe(3);
  });
});

describe("a disk that hangs", () => {
  test("makes a leader step down after an election timeout, although all followers respond", () => {
    const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
    stepClusterNode(cluster, n1, [{ kind: "campaignWanted" }]);
    settle(cluster);
    stepClusterNode(cluster, n1, [proposes(1)]);
    for (let i = 0; i < 40; i++) {
      for (const id of cluster.nodes.keys()) stepClusterNode(cluster, id, [tick]);
      settle(cluster, { hung: new Set([n1]) });
    }
    expect(raftOf(cluster, n1).role.kind).toBe("follower");
    const next = raftOf(cluster, n1).leaderId;
    expect([n2, n3]).toContain(next);
    // Its disk still hangs, and it does not depose the new leader.
    const { currentTerm } = raftOf(cluster, n2);
    for (let i = 0; i < 100; i++) {
      for (const id of cluster.nodes.keys()) stepClusterNode(cluster, id, [tick]);
      settle(cluster, { hung: new Set([n1]) });
    }
    expect(raftOf(cluster, n2).currentTerm).toBe(currentTerm);
  });

  test("is noticed although new writes keep starting", () => {
    const fixture = leader();
    for (let sequence = 1; sequence <= 11; sequence++) stepNode(fixture, tick, proposes(sequence));
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("is not confused with a slow one: each completed write resets the timeout", () => {
    const fixture = leader();
    for (let sequence = 1; sequence <= 5; sequence++) {
      stepNode(fixture, proposes(sequence));
      for (let i = 0; i < 9; i++)
        stepNode(
          fixture,
          tick,
          messageFrom(n2, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
        );
      stepNode(fixture, { kind: "persisted", sequence: 2 + sequence });
    }
    expect(fixture.raft.role.kind).toBe("leader");
  });
});
