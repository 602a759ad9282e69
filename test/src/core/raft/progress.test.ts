import { describe, expect, test } from "vitest";
import {
  becomeProbe,
  becomeSnapshot,
  canSend,
  newProgress,
  noteAccepted,
  noteHeartbeat,
  noteLogLost,
  noteRejected,
  noteSent,
  noteSnapshotSent,
  type Progress,
} from "../../../../src/core/raft/progress.ts";
import { index } from "./node-fixture.ts";

const limits = { inFlightMessagesMax: 2, inFlightBytesMax: 100 };

function probing(): Progress {
  return newProgress(index(9));
}

function replicating(): Progress {
  const progress = probing();
  noteAccepted(progress, { matchIndex: index(4), baseIndex: index(0) });
  return progress;
}

function pipelining(): Progress {
  const progress = replicating();
  noteSent(progress, { lastIndex: index(6), bytes: 10 });
  noteSent(progress, { lastIndex: index(8), bytes: 10 });
  return progress;
}

function snapshotting(): Progress {
  const progress = replicating();
  becomeSnapshot(progress);
  return progress;
}

function paused(): Progress {
  const progress = probing();
  noteSent(progress, { lastIndex: index(12), bytes: 10 });
  return progress;
}

function shown({ flow, matchIndex, nextIndex }: Progress): string {
  const more = flow.kind === "replicate" ? ` ${flow.inFlight.length}` : "";
  return `${flow.kind}${flow.kind === "probe" && flow.paused ? " paused" : ""}${more} ${matchIndex} ${nextIndex}`;
}

const cases: readonly {
  name: string;
  from: () => Progress;
  act: (progress: Progress) => unknown;
  to: string;
}[] = [
  {
    name: "a new member is probed from the log's end",
    from: probing,
    act: () => {},
    to: "probe 0 10",
  },
  { name: "a probe goes out: wait", from: paused, act: () => {}, to: "probe paused 0 10" },
  {
    name: "an accepted probe begins to replicate",
    from: paused,
    act: (p) => noteAccepted(p, { matchIndex: index(12), baseIndex: index(0) }),
    to: "replicate 0 12 13",
  },
  {
    name: "a rejected probe goes back to where the logs may match",
    from: paused,
    act: (p) => noteRejected(p, { prevLogIndex: index(9), agreeIndex: index(3) }),
    to: "probe 0 4",
  },
  {
    name: "a rejected probe goes back by one at least",
    from: paused,
    act: (p) => noteRejected(p, { prevLogIndex: index(9), agreeIndex: index(9) }),
    to: "probe 0 9",
  },
  {
    name: "a rejected probe never goes back below the match",
    from: () => {
      const progress = pipelining();
      becomeProbe(progress);
      return progress;
    },
    act: (p) => noteRejected(p, { prevLogIndex: index(4), agreeIndex: index(2) }),
    to: "probe 4 5",
  },
  {
    name: "a rejection of another probe is stale",
    from: paused,
    act: (p) => noteRejected(p, { prevLogIndex: index(5), agreeIndex: index(2) }),
    to: "probe paused 0 10",
  },
  {
    name: "a heartbeat response lets the next probe go",
    from: paused,
    act: (p) => noteHeartbeat(p, index(12)),
    to: "probe 0 10",
  },
  { name: "replicating runs ahead", from: pipelining, act: () => {}, to: "replicate 2 4 9" },
  {
    name: "a response takes what it covers out of flight",
    from: pipelining,
    act: (p) => noteAccepted(p, { matchIndex: index(6), baseIndex: index(0) }),
    to: "replicate 1 6 9",
  },
  {
    name: "a response covers what was sent before it",
    from: pipelining,
    act: (p) => noteAccepted(p, { matchIndex: index(8), baseIndex: index(0) }),
    to: "replicate 0 8 9",
  },
  {
    name: "an old response changes nothing",
    from: pipelining,
    act: (p) => noteAccepted(p, { matchIndex: index(3), baseIndex: index(0) }),
    to: "replicate 2 4 9",
  },
  {
    name: "a response from beyond what was sent moves on",
    from: pipelining,
    act: (p) => noteAccepted(p, { matchIndex: index(20), baseIndex: index(0) }),
    to: "replicate 0 20 21",
  },
  {
    name: "a rejection beyond the match falls back to it",
    from: pipelining,
    act: (p) => noteRejected(p, { prevLogIndex: index(6), agreeIndex: index(2) }),
    to: "probe 4 5",
  },
  {
    name: "a rejection at or below the match is stale",
    from: pipelining,
    act: (p) => noteRejected(p, { prevLogIndex: index(4), agreeIndex: index(2) }),
    to: "replicate 2 4 9",
  },
  {
    name: "a lost connection falls back to the match",
    from: pipelining,
    act: becomeProbe,
    to: "probe 4 5",
  },
  {
    name: "a delivered snapshot waits for its response",
    from: snapshotting,
    act: (p) => noteSnapshotSent(p, { index: index(40), delivered: true }),
    to: "probe paused 4 41",
  },
  {
    name: "a lost snapshot waits for a sign of life",
    from: snapshotting,
    act: (p) => noteSnapshotSent(p, { index: index(40), delivered: false }),
    to: "probe paused 4 5",
  },
  {
    name: "a response that the log can follow ends the snapshot",
    from: snapshotting,
    act: (p) => noteAccepted(p, { matchIndex: index(30), baseIndex: index(30) }),
    to: "replicate 0 30 31",
  },
  {
    name: "a response that the log can not follow does not",
    from: snapshotting,
    act: (p) => noteAccepted(p, { matchIndex: index(29), baseIndex: index(30) }),
    to: "snapshot 29 30",
  },
  {
    name: "a response for the next index moves past it",
    from: replicating,
    act: (p) => noteAccepted(p, { matchIndex: index(5), baseIndex: index(0) }),
    to: "replicate 0 5 6",
  },
  {
    name: "an old response does not end a probe",
    from: replicating,
    act: (p) => {
      becomeProbe(p);
      noteAccepted(p, { matchIndex: index(3), baseIndex: index(0) });
    },
    to: "probe 4 5",
  },
  {
    name: "a lost log is probed from what is left",
    from: pipelining,
    act: (p) => noteLogLost(p, index(1)),
    to: "probe 1 2",
  },
  {
    name: "a lost log does not interrupt a snapshot",
    from: snapshotting,
    act: (p) => noteLogLost(p, index(1)),
    to: "snapshot 1 5",
  },
  {
    name: "a snapshot behind the match resumes after the match",
    from: snapshotting,
    act: (p) => noteSnapshotSent(p, { index: index(2), delivered: true }),
    to: "probe paused 4 5",
  },
  {
    name: "a lost snapshot falls back to the match",
    from: pipelining,
    act: (p) => {
      becomeSnapshot(p);
      noteSnapshotSent(p, { index: index(40), delivered: false });
    },
    to: "probe paused 4 5",
  },
  {
    name: "a snapshot ignores rejections",
    from: snapshotting,
    act: (p) => noteRejected(p, { prevLogIndex: index(9), agreeIndex: index(2) }),
    to: "snapshot 4 5",
  },
  {
    name: "the end of a snapshot that is none changes nothing",
    from: pipelining,
    act: (p) => noteSnapshotSent(p, { index: index(40), delivered: false }),
    to: "replicate 2 4 9",
  },
];

describe("§10.2.2 progress transitions", () => {
  for (const { name, from, act, to } of cases) {
    test(name, () => {
      const progress = from();
      act(progress);
      expect(shown(progress)).toBe(to);
      expect(progress.nextIndex).toBeGreaterThan(progress.matchIndex);
    });
  }
});

describe("flow control", () => {
  const sendable: readonly { name: string; progress: () => Progress; open: boolean }[] = [
    { name: "a fresh probe may", progress: probing, open: true },
    { name: "a second probe may not", progress: paused, open: false },
    { name: "an empty pipeline may", progress: replicating, open: true },
    { name: "a pipeline full of messages may not", progress: pipelining, open: false },
    { name: "entries may not during a snapshot", progress: snapshotting, open: false },
    {
      name: "a pipeline that a response leaves full of bytes may not",
      progress: () => {
        const progress = pipelining();
        noteSent(progress, { lastIndex: index(9), bytes: 100 });
        noteAccepted(progress, { matchIndex: index(8), baseIndex: index(0) });
        return progress;
      },
      open: false,
    },
    {
      name: "a pipeline full of bytes may not",
      progress: () => {
        const progress = replicating();
        noteSent(progress, { lastIndex: index(6), bytes: 100 });
        return progress;
      },
      open: false,
    },
  ];
  for (const { name, progress, open } of sendable) {
    test(name, () => {
      expect(canSend(progress(), limits)).toBe(open);
    });
  }
});

test("a heartbeat response from a lagging member triggers a message even if the pipeline is full", () => {
  const progress = pipelining();
  noteHeartbeat(progress, index(8));
  expect(progress.nudge).toBe(true);
});

test("only the first response in a heartbeat interval triggers a retransmission", () => {
  const progress = paused();
  noteHeartbeat(progress, index(12));
  noteSent(progress, { lastIndex: index(12), bytes: 10 });
  progress.nudge = false;
  noteHeartbeat(progress, index(12));
  expect([shown(progress), progress.nudge]).toEqual(["probe paused 0 10", false]);
  progress.mayRetransmit = true;
  noteHeartbeat(progress, index(12));
  expect([shown(progress), progress.nudge]).toEqual(["probe 0 10", true]);
});

test("a caught-up member in the probe state still gets a message, which ends the probing", () => {
  const progress = replicating();
  becomeProbe(progress);
  noteHeartbeat(progress, index(4));
  expect(progress.nudge).toBe(true);
});

test("a heartbeat response from a caught-up member triggers nothing", () => {
  const progress = replicating();
  noteHeartbeat(progress, index(4));
  expect(progress.nudge).toBe(false);
});
