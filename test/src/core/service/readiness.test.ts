import { describe, expect, test } from "vitest";
import { toLogIndex, toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import {
  type ReadinessCheck,
  readinessOf,
} from "../../../../src/core/service/cluster/readiness.ts";
import type { MemberStatus } from "../../../../src/core/service/service.ts";

type Status = Parameters<typeof readinessOf>[0];

const member = (id: string, kind: MemberStatus["kind"] = "voter"): MemberStatus => ({
  id: toNodeId(id),
  address: { peerUrl: "", apiUrl: "" },
  kind,
  matchIndex: null,
  lagEntries: null,
  version: null,
});
const led: Status = {
  nodeId: toNodeId("n1"),
  term: toTerm(3),
  leaderId: toNodeId("n2"),
  commitIndex: toLogIndex(2_000),
  appliedIndex: toLogIndex(2_000),
  quarantined: false,
  voteWithheld: null,
  diverged: false,
  isBehind: false,
  snapshotReceiving: null,
  replacedBy: null,
  foreignPeers: [],
  members: [member("n1"), member("n2"), member("n3")],
};
const open = { closing: false, noLeaderAdvice: () => undefined };
const check = (
  name: ReadinessCheck["name"],
  status: Partial<Status>,
  options: Partial<typeof open> = {},
) => readinessOf({ ...led, ...status }, { ...open, ...options }).find((one) => one.name === name);

describe("a node", () => {
  test("is ready if it has a leader, is up to date, has its whole log and is not shutting down", () => {
    expect(readinessOf(led, open)).toEqual([
      { name: "leader", ok: true, detail: "n2 in term 3" },
      { name: "applied", ok: true, detail: "0 entries behind commit, at most 1000 allowed" },
      { name: "state", ok: true, detail: "complete" },
      { name: "open", ok: true, detail: "takes requests" },
    ]);
  });

  test("is not ready without a leader, and includes any advice", () => {
    expect(check("leader", { leaderId: null })).toEqual({
      name: "leader",
      reason: "no_leader",
      ok: false,
      detail: "none known in term 3",
    });
    const advised = readinessOf(
      { ...led, leaderId: null },
      { ...open, noLeaderAdvice: () => "start it with the old addresses" },
    );
    expect(advised[0]?.detail).toBe("none known in term 3: start it with the old addresses");
  });

  test("reports why it withholds its vote", () => {
    const { detail } = check("leader", { leaderId: null, voteWithheld: "its disk hangs" }) ?? {};
    expect(detail).toBe("none known in term 3; this node does not vote: its disk hangs");
  });

  test("is ready with an apply lag of 1,000 entries, but not 1,001", () => {
    expect(check("applied", { appliedIndex: toLogIndex(1_000) })?.ok).toBe(true);
    const lagging = check("applied", { appliedIndex: toLogIndex(999) });
    expect(lagging).toEqual({
      name: "applied",
      reason: "apply_lag",
      ok: false,
      detail: "1001 entries behind commit, at most 1000 allowed",
    });
  });

  test("is not ready once shutdown has started", () => {
    expect(check("open", {}, { closing: true })).toEqual({
      name: "open",
      reason: "shutting_down",
      ok: false,
      detail: "shutting down",
    });
  });
});

describe("a new node", () => {
  const nodeId = toNodeId("n4");
  const stateWith = (...self: MemberStatus[]) =>
    check("state", { nodeId, members: [...led.members, ...self] });

  test("is not ready when it hears the leader, but has not copied the entry that adds it", () => {
    expect(stateWith()).toMatchObject({ ok: false, detail: expect.stringContaining("copying") });
  });

  test("is not ready as a learner that has not registered its data directory", () => {
    expect(stateWith(member("n4", "learner"))).toMatchObject({
      ok: false,
      detail: expect.stringContaining("has not registered"),
    });
  });

  test("is ready as a learner that has registered, even with an earlier release", () => {
    expect(stateWith({ ...member("n4", "learner"), version: 1 })?.ok).toBe(true);
  });

  test("is ready as an initial voter before it has registered", () => {
    expect(stateWith(member("n4"))?.ok).toBe(true);
  });
});

describe("a node that lost part of its log", () => {
  const waits = {
    name: "state",
    reason: "quarantined",
    ok: false,
    detail: "part of the log was lost, and no leader has brought it back yet",
  };

  for (const { when, leaderId, members } of [
    {
      when: "other voters may elect a leader",
      leaderId: null,
      members: [member("n1"), member("n2"), member("n3")],
    },
    { when: "it is not among the voters that it knows", leaderId: null, members: [member("n2")] },
    { when: "it joined, and knows no member yet", leaderId: null, members: [] },
    {
      when: "it is the only voter that it knows, and yet hears a leader",
      leaderId: toNodeId("n2"),
      members: [member("n1")],
    },
    {
      when: "a voter is leaving",
      leaderId: null,
      members: [member("n1"), member("n2", "leaving")],
    },
  ]) {
    test(`waits for a leader when ${when}`, () => {
      expect(check("state", { quarantined: true, leaderId, members })).toEqual(waits);
    });
  }

  for (const { others, members } of [
    { others: "nobody else", members: [member("n1")] },
    { others: "learners only", members: [member("n1"), member("n2", "learner")] },
  ]) {
    test(`explains that the log is unrecoverable, and what to do, when the cluster has ${others}`, () => {
      const { ok, detail } = check("state", { quarantined: true, leaderId: null, members }) ?? {};
      expect(ok).toBe(false);
      expect(detail).toMatch(
        /^part of the log was lost, and no other node can restore it, .* no other voter/,
      );
      expect(detail).toContain("It will never be ready");
      expect(detail).toMatch(
        /KEYHOLD_RESTORE_FROM to restore a snapshot, or with KEYHOLD_ABANDON_STORE to start empty/,
      );
    });
  }
});

test("a lack of space for a snapshot is shown only while the node waits for its state", () => {
  const options = { ...open, lacksSnapshotSpace: true };
  expect(check("state", { quarantined: true }, options)?.detail).toContain("no space");
  expect(check("state", { quarantined: true })?.detail).not.toContain("no space");
  expect(check("state", {}, options)?.detail).toBe("complete");
});

describe("a follower that cannot serve reads", () => {
  const behind = { isBehind: true };

  test("says what to check, or how much of a snapshot it has", () => {
    const snapshotReceiving = { peer: toNodeId("n2"), chunks: 2, bytes: 4096 };
    expect([
      check("applied", behind),
      check("applied", { ...behind, snapshotReceiving }),
      check("applied", behind, { lacksSnapshotSpace: true }),
    ]).toMatchObject([
      { reason: "behind", detail: expect.stringMatching(/behind the leader n2.*its disk and the/) },
      { reason: "behind", detail: expect.stringContaining("snapshot, and has stored 4096") },
      { reason: "behind", detail: expect.stringContaining("no space for the leader's snapshot") },
    ]);
  });

  test.each([{ leaderId: null }, { quarantined: true }])("gives only the cause if %o", (cause) => {
    expect(check("applied", { ...behind, ...cause })).toMatchObject({ ok: true });
  });
});
