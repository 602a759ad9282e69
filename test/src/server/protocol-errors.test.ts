import { expect, test } from "vitest";
import { toLogIndex, toNodeId, toTerm } from "../../../src/core/raft/types.ts";
import { protocolErrorLog } from "../../../src/server/protocol-errors.ts";
import { foreignHistoryAdvice } from "../../../src/server/retirement.ts";

function faults() {
  const told: string[] = [];
  const say = (level: string) => (fields: object, message: string) =>
    void told.push(`${level} ${message} ${JSON.stringify(fields)}`);
  const logger = { debug: say("debug"), info: say("info"), warn: say("warn"), error: say("error") };
  let retired = 0;
  const made = protocolErrorLog({
    logger,
    retire: () => {
      retired += 1;
    },
  });
  return { ...made, told, retired: () => retired };
}

const refused = (from: string) =>
  ({
    kind: "messageRefused",
    from: toNodeId(from),
    messageKind: "heartbeat",
    reason: "secondLeader",
  }) as const;

test("a repeated error is logged once in ten seconds, and counted each time", () => {
  const { record: note, rejectedCount: refusedCount, told } = faults();
  for (const atMs of [0, 1, 9999, 10_000]) note(refused("n2"), atMs);
  note(refused("n3"), 10_001);
  expect(refusedCount()).toBe(5);
  expect(told).toEqual([
    'warn rejected an invalid Raft message from a peer {"from":"n2","messageKind":"heartbeat","reason":"secondLeader","suppressed":0}',
    'warn rejected an invalid Raft message from a peer {"from":"n2","messageKind":"heartbeat","reason":"secondLeader","suppressed":2}',
    'warn rejected an invalid Raft message from a peer {"from":"n3","messageKind":"heartbeat","reason":"secondLeader","suppressed":0}',
  ]);
});

test("the messages of a proposal flush are logged under their released names", () => {
  const { record, told } = faults();
  record({ ...refused("n2"), messageKind: "flushRequest" }, 0);
  record({ ...refused("n2"), messageKind: "flushResponse" }, 0);
  expect(told).toEqual([
    expect.stringContaining('"messageKind":"proposeBarrier",'),
    expect.stringContaining('"messageKind":"proposeBarrierReached",'),
  ]);
});

test("a log conflict retires the node, with advice for the operator", () => {
  const { record: note, told, retired } = faults();
  note(
    {
      kind: "logConflict",
      index: toLogIndex(7),
      ownTerm: toTerm(2),
      leaderTerm: toTerm(3),
      leaderId: toNodeId("n2"),
    },
    0,
  );
  expect(retired()).toBe(1);
  expect(told).toEqual([
    'error the committed log conflicts with the log of the leader {"index":7,"ownTerm":2,"leaderTerm":3,"leaderId":"n2"}',
  ]);
  expect(foreignHistoryAdvice("n3")).toContain(
    "remove n3 from the cluster, and add a node with a new ID",
  );
});

test("a term or index at its maximum is logged with a rate limit, and does not retire the node", () => {
  const { record: note, told, retired } = faults();
  for (const atMs of [0, 500])
    note({ kind: "ceilingReached", term: toTerm(2 ** 48), lastIndex: toLogIndex(3) }, atMs);
  expect([told.length, retired()]).toEqual([1, 0]);
});
