import { describe, expect, test, vi } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { termMax } from "../../../../src/core/raft/limits.ts";
import { type Membership, type Payload, toNodeId } from "../../../../src/core/raft/types.ts";
import { emptyImage } from "../../../contracts/memory-storage.ts";
import { appendAfter, entry, index, n1, n2, n3 } from "../raft/node-fixture.ts";
import { ScriptedDriver, votersWithAddresses } from "./scripted-driver.ts";

const MIB = 1024 * 1024;
const incarnationId = "n1-run-1";
const noop: Payload = { kind: "noop" };
const applied = (outcome: string) => ({ kind: "applied", outcome });
const changeTo = (membership: Membership): Payload => ({ kind: "membership", membership });
const indexOnDisk = (node: ScriptedDriver) => readMeta(node.storage.tables).appliedIndex;
const crash = (node: ScriptedDriver) => node.storage.crash({ writesUnderWay: "lost" });

describe("proposals", () => {
  test("of one event-loop iteration share one step and one log write", () => {
    const node = ScriptedDriver.alone();
    const { logWrites } = node.driver.written;
    for (const word of ["a", "b", "c"]) node.driver.propose(node.proposal(word));
    expect(node.steps).toHaveLength(1);
    node.run();
    expect(node.results).toEqual([applied("A"), applied("B"), applied("C")]);
    expect(node.driver.written.logWrites - logWrites).toBe(1);
  });

  test("that share an entry each get their own outcome", () => {
    const node = ScriptedDriver.alone();
    node.machine.batching = () => ({ lengthMax: 3, join: (all) => Buffer.from(all.join("+")) });
    node.propose("a", "b", "c");
    expect(node.machine.applied).toEqual(["noop", "a+b+c"]);
    expect(node.results).toEqual([applied("A"), applied("B"), applied("C")]);
  });

  test("that do not fit into one step are forwarded without waiting for a tick", () => {
    const node = ScriptedDriver.follower({ forwardBytesMax: 1 });
    node.propose("a", "b", "c", "d", "e");
    expect(node.sent("proposeRequest")).toHaveLength(5);
  });

  test("and reads wait for a leader, and are sent as soon as one is known", () => {
    const node = ScriptedDriver.follower();
    node.driver.unreachable(n2);
    node.run();
    node.propose("a", "b");
    node.read();
    expect(node.driver.pending).toEqual({ proposals: 2, reads: 1 });
    node.heartbeat();
    expect(node.sent("proposeRequest")).toEqual(["to n2: term 1 proposeRequest 1=a 2=b"]);
    expect(node.sent("readIndexRequest")).toEqual(["to n2: term 1 readIndexRequest 1"]);
  });

  test("are not settled by another incarnation's entry with the same sequence number", () => {
    const node = ScriptedDriver.follower();
    node.propose("a");
    const id = { incarnationId: "n1-run-0", sequence: 1 };
    node.append([{ kind: "command", id, command: Buffer.from("old") }]);
    expect([node.machine.applied, node.results]).toEqual([["old"], []]);
  });

  test("are not repeated if their own entry gives no outcome", () => {
    const node = ScriptedDriver.alone();
    vi.spyOn(node.machine, "apply").mockReturnValueOnce([{ outcome: undefined }]);
    node.propose("a");
    expect([node.status.lastIndex, node.results]).toEqual([2, []]);
  });

  test("in the state machine's buffer are taken once an applied entry makes them ready", () => {
    const node = ScriptedDriver.alone();
    const { buffer } = node.machine;
    buffer.proposals.push(node.proposal("buffered"));
    node.machine.caughtUp = () => {
      buffer.ready = buffer.proposals.length > 0;
    };
    node.propose("a");
    expect(node.results).toEqual([applied("A"), applied("BUFFERED")]);
  });

  test.each([
    ["applyLag", 1000],
    ["uncommittedLimit", 1_000_000],
  ] as const)("that the leader rejects for %s report the limit %i", (reason, max) => {
    const node = ScriptedDriver.follower();
    node.propose("a");
    node.receive(n2, { kind: "proposeRefused", incarnationId, sequences: [1], reason });
    expect(node.results).toEqual([{ kind: "overloaded", limit: reason, max }]);
  });
});

describe("a forwarded proposal", () => {
  const refusal = {
    kind: "proposeRefused",
    incarnationId,
    sequences: [1],
    reason: "noLeader",
  } as const;

  function forwarded(): ScriptedDriver {
    const node = ScriptedDriver.follower();
    node.propose("a");
    return node;
  }

  function tickWithLeader(node: ScriptedDriver, count: number): void {
    for (let tick = 0; tick < count; tick++) {
      node.heartbeat();
      node.tick();
    }
  }

  test.each([
    ["an entry of a later term is applied", (node: ScriptedDriver) => node.append([noop])],
    ["the next leader rejects it", (node: ScriptedDriver) => node.receive(n2, refusal)],
  ])("is sent again as soon as %s", (_, proveLoss) => {
    const node = forwarded();
    node.heartbeat(2);
    expect(node.sent("proposeRequest")).toHaveLength(1);
    proveLoss(node);
    expect(node.sent("proposeRequest").slice(1)).toEqual(["to n2: term 2 proposeRequest 2=a"]);
  });

  test("is sent again as soon as a snapshot of an earlier term reaches a flush's index", () => {
    const node = forwarded();
    tickWithLeader(node, 10);
    node.receive(n2, { kind: "flushResponse", incarnationId, epoch: 1, index: index(5) });
    node.offerSnapshot(5, 0);
    expect(node.sent("proposeRequest")).toHaveLength(2);
  });

  test("that timed out is not released by other entries of its term", () => {
    const node = ScriptedDriver.follower();
    node.append([noop]);
    const release = vi.fn();
    node.driver.propose({ ...node.proposal("a"), deadlineMs: 10 }, release);
    node.run();
    node.tick();
    node.append([noop]);
    expect([node.results, release.mock.calls]).toEqual([[{ kind: "outcomeUnknown" }], []]);
  });

  test("is flushed after an election timeout, and again while the leader does not respond", () => {
    const node = forwarded();
    const flushes = [9, 1, 4, 1].map((ticks) => {
      tickWithLeader(node, ticks);
      return node.sent("flushRequest").length;
    });
    expect(flushes).toEqual([0, 1, 1, 2]);
  });

  test.each([
    [n2, 1],
    [n3, 0],
  ])("to n2 causes, after a broken connection to %s, %i flushes at once", (peer, count) => {
    const node = forwarded();
    node.driver.unreachable(peer);
    node.run();
    node.tick();
    tickWithLeader(node, 1);
    expect(node.sent("flushRequest")).toHaveLength(count);
  });

  test.each([0, 1])("is sent again as soon as a flush's index %i is applied without it", (at) => {
    const node = forwarded();
    tickWithLeader(node, 10);
    node.receive(n2, { kind: "flushResponse", incarnationId, epoch: 1, index: index(at) });
    if (at > 0) {
      expect(node.sent("proposeRequest")).toHaveLength(1);
      node.append([noop]);
    }
    expect(node.sent("proposeRequest").slice(1)).toEqual(["to n2: term 1 proposeRequest 2=a"]);
  });
});

describe("a read", () => {
  test.each([
    ["an entry", (node: ScriptedDriver) => node.append([noop])],
    ["a snapshot", (node: ScriptedDriver) => node.offerSnapshot(1)],
  ])("is ready once %s brings the state to its index", (_, catchUp) => {
    const node = ScriptedDriver.follower();
    node.machine.caughtUp = () => void node.results.push("caught up");
    node.read();
    node.receive(n2, { kind: "readIndexResponse", readId: 1, index: index(1) });
    expect(node.results).toEqual([]);
    catchUp(node);
    expect(node.results).toEqual([{ kind: "ready" }, "caught up"]);
  });

  test("that arrived during a request is sent as soon as that has its response", () => {
    const node = ScriptedDriver.follower();
    node.read();
    node.read();
    node.receive(n2, { kind: "readIndexResponse", readId: 1, index: index(0) });
    expect(node.sent("readIndexRequest")).toHaveLength(2);
  });

  test("is sent again as soon as a new term has a leader", () => {
    const node = ScriptedDriver.follower();
    node.read();
    node.heartbeat(2);
    expect(node.sent("readIndexRequest").slice(1)).toEqual(["to n2: term 2 readIndexRequest 2"]);
  });
});

describe("apply", () => {
  test("works through a backlog by itself, with one chunk in each step", () => {
    const node = ScriptedDriver.follower();
    node.machine.entriesPerStep = 2;
    node.tick(3);
    node.append([noop, noop, noop, noop, noop], { commits: false });
    const header = { from: n2, to: n1, term: node.status.currentTerm };
    node.driver.receive({ ...header, kind: "heartbeat", leaderCommit: index(5), round: 0 });
    const indexes = Array.from({ length: 3 }, () => {
      node.steps.shift()();
      return node.driver.appliedIndex;
    });
    expect(indexes).toEqual([2, 4, 5]);
    expect([node.steps.length, node.driver.appliedAtMs]).toEqual([0, 30]);
  });

  test.each([
    ["accumulatedRows", 16_000],
    ["accumulatedBytes", 32 * MIB],
  ] as const)("pauses with %s above %i, until a checkpoint completes", (measure, max) => {
    const node = ScriptedDriver.follower();
    node.append([noop], { commits: false });
    node.append([noop], { commits: false });
    node.isDiskBlocked = true;
    const unsaved = vi.spyOn(node.machine.tables, measure, "get");
    for (const excess of [0, 1]) {
      unsaved.mockReturnValue(max + excess);
      node.receive(n2, { kind: "heartbeat", leaderCommit: index(1 + excess), round: 0 });
      expect(node.driver.appliedIndex).toBe(1);
    }

    unsaved.mockRestore();
    node.isDiskBlocked = false;
    node.run();
    expect(node.driver.appliedIndex).toBe(2);
  });

  test("is reported as ahead of the checkpoints above 16 MiB of unsaved values", () => {
    const { driver, machine } = new ScriptedDriver();
    const bytes = vi.spyOn(machine.tables, "accumulatedBytes", "get").mockReturnValue(16 * MIB);
    expect(driver.isCheckpointBehind).toBe(false);
    bytes.mockReturnValue(16 * MIB + 1);
    expect(driver.isCheckpointBehind).toBe(true);
  });

  test("of a snapshot counts as the time of the newest entry", () => {
    const node = ScriptedDriver.follower();
    node.tick(3);
    node.offerSnapshot(5);
    expect([node.driver.appliedIndex, node.driver.appliedAtMs]).toEqual([5, 30]);
  });

  test("of the entries after a snapshot waits for its installation", () => {
    const node = ScriptedDriver.follower();
    node.isDiskBlocked = true;
    node.offerSnapshot(5);
    node.append([noop]);
    expect(node.machine.applied).toEqual([]);
    node.isDiskBlocked = false;
    node.run();
    expect([node.driver.appliedIndex, node.driver.repairs]).toEqual([6, 0]);
  });
});

describe("a leader appends for its state machine", () => {
  test("a clock entry at a tick, if it wants one", () => {
    const node = ScriptedDriver.alone();
    node.machine.wantsClockEntry = vi.fn(() => false).mockReturnValueOnce(true);
    node.tick(3);
    expect(node.machine.applied).toEqual(["noop", "clock"]);
  });

  test("clock entries without a tick, while it has a backlog", () => {
    const node = ScriptedDriver.alone();
    node.machine.hasBacklog = () => node.machine.applied.length < 4;
    node.propose("a");
    expect(node.machine.applied).toEqual(["noop", "a", "clock", "clock"]);
  });

  test.each([
    [
      "its next election",
      (node: ScriptedDriver) => {
        node.heartbeat(2);
        node.elect();
      },
    ],
    [
      "an applied entry",
      (node: ScriptedDriver) => {
        node.propose("a");
        node.acknowledge(n2, n3);
      },
    ],
    [
      "a membership change",
      (node: ScriptedDriver) => {
        node.driver.changeMembership({ ...node.request, change: { kind: "remove", id: n3 } });
        node.run();
      },
    ],
  ])("a new cluster version after %s", (_, cause) => {
    const node = ScriptedDriver.leader();
    node.machine.versionToPropose = vi.fn().mockReturnValueOnce(7);
    cause(node);
    const entries = node.driver.raft.entries({ from: index(3), to: index(3), bytesMax: 1 });
    expect(entries).toMatchObject([{ payload: { kind: "clusterVersion", version: 7 } }]);
  });
});

describe("the applied state reaches the disk", () => {
  test("on request, without a tick", () => {
    const node = ScriptedDriver.alone();
    expect(indexOnDisk(node)).toBe(0);
    node.checkpoint();
    expect(indexOnDisk(node)).toBe(1);
    const written = { ...node.driver.written };
    for (const [name, count] of Object.entries(written)) expect(count, name).toBeGreaterThan(0);
    node.checkpoint();
    expect(node.driver.written, "an unchanged state is not written again").toEqual(written);
  });

  test("after half as many entries as the log may have", () => {
    const node = ScriptedDriver.alone({ logEntriesMax: 6 });
    const indexes = [..."abcde"].map((word) => {
      node.propose(word);
      return indexOnDisk(node);
    });
    expect(indexes).toEqual([0, 3, 3, 3, 6]);
  });

  test("after 3 seconds by default", () => {
    const node = ScriptedDriver.alone();
    node.tick(300);
    expect(indexOnDisk(node)).toBe(0);
    node.tick();
    expect(indexOnDisk(node)).toBe(1);
  });
});

describe("the log on disk", () => {
  /** Writes two checkpoints, which permit compaction up to the first. Returns the log's base. */
  function baseAfterCheckpoints(node: ScriptedDriver): number {
    for (const word of ["a", "b"]) {
      node.propose(word);
      node.checkpoint();
    }
    node.read();
    return node.storage.log.base.lastIncludedIndex;
  }

  test.each([
    [250_000, 3],
    [350_000, 0],
  ])("with 300 kB and a limit of %i bytes is compacted up to %i", (logBytesMax, base) => {
    const node = ScriptedDriver.alone({ logBytesMax });
    node.machine.entriesPerStep = 1;
    node.propose("small", "x".repeat(300_000));
    expect(baseAfterCheckpoints(node)).toBe(base);
  });

  test("counts the entries from before a restart toward its size", () => {
    const before = ScriptedDriver.alone();
    before.propose("x".repeat(3000));
    before.checkpoint();
    const node = ScriptedDriver.alone({ image: crash(before), logBytesMax: 2000 });
    expect(baseAfterCheckpoints(node)).toBe(2);
  });
});

describe("a diverged node", () => {
  function diverged(): ScriptedDriver {
    const node = ScriptedDriver.follower();
    node.append([noop]);
    node.driver.diverge();
    node.run();
    return node;
  }

  test("hands over at the first tick of each leadership", () => {
    const node = ScriptedDriver.leader();
    node.driver.diverge();
    node.tick();
    node.heartbeat(2);
    node.driver.tick(30);
    for (const kind of ["preVoteResponse", "voteResponse"] as const)
      node.receive(n2, { kind, voteGranted: true }, 3);
    node.acknowledge(n2, n3);
    node.tick();
    expect(node.sent("timeoutNow")).toEqual([
      "to n2: term 1 timeoutNow",
      "to n2: term 3 timeoutNow",
    ]);
  });

  test("needs no disk that can record it", () => {
    const node = ScriptedDriver.follower();
    node.storage.markDiverged = undefined;
    node.driver.diverge();
    node.run();
    expect(node.status.diverged).toBe(true);
  });

  test("saves its state for inspection", () => {
    expect(indexOnDisk(diverged())).toBe(1);
  });

  test.each([
    ["while it runs", diverged],
    ["after a restart", () => ScriptedDriver.follower({ image: crash(diverged()) })],
  ])("applies and serves nothing until a snapshot repairs it, %s", (_, start) => {
    const node = start();
    node.append([noop, noop]);
    node.read();
    expect(node.results).toEqual([{ kind: "noLeader" }]);
    expect(node.driver).toMatchObject({ appliedIndex: 1, isDiverged: true, repairs: 0 });

    node.machine.applied.length = 0;
    node.offerSnapshot(2);
    expect(node.driver).toMatchObject({ appliedIndex: 3, isDiverged: false, repairs: 1 });
    expect([node.machine.applied, node.snapshotsTaken]).toEqual([["noop"], [true]]);
  });
});

describe("a requested snapshot", () => {
  test("is sent once it includes the applied state, and again only after that transfer", () => {
    const node = ScriptedDriver.leader();
    const request = () => {
      node.driver.requestSnapshotFor(n3);
      node.tick(2);
      return node.snapshotsSent.map(({ to, index }) => `${index} to ${to}`);
    };
    expect(request()).toEqual(["1 to n3"]);
    expect(request()).toEqual(["1 to n3"]);
    node.snapshotsSent[0].done(true);
    node.run();
    expect(request()).toEqual(["1 to n3", "1 to n3"]);
  });

  test("is not sent to the leader itself, or in a later leadership", () => {
    const node = ScriptedDriver.leader();
    node.driver.requestSnapshotFor(n3);
    node.heartbeat(2);
    node.elect();
    node.driver.requestSnapshotFor(n1);
    node.tick(2);
    expect([node.status.role, node.snapshotsSent]).toEqual(["leader", []]);
  });

  test("costs a follower no checkpoint", () => {
    const node = ScriptedDriver.follower();
    node.append([noop]);
    node.driver.requestSnapshotFor(n3);
    node.tick(2);
    expect([node.driver.written.checkpoints, node.snapshotsSent]).toEqual([0, []]);
  });
});

describe("members", () => {
  const n4 = toNodeId("n4");

  test("are peers from when their addition is appended until their removal is applied", () => {
    const node = ScriptedDriver.follower();
    expect(node.peers).toEqual(["n2", "n3"]);
    const next = { ...votersWithAddresses(n1, n2, n4), removed: [n3] };
    node.append([changeTo(next)], { commits: false });
    expect(node.peers).toEqual(["n2", "n3", "n4"]);
    node.append([]);
    node.tick();
    expect(node.peers).toEqual(["n2", "n4"]);
    expect(node.events).toEqual(["follower in 1"]);
  });

  test("without an address are not peers", () => {
    const image = emptyImage({ ...votersWithAddresses(n1, n2), learners: [n4] });
    expect(new ScriptedDriver({ image }).peers).toEqual(["n2"]);
  });

  test("report their own removal once it is committed", () => {
    const node = ScriptedDriver.follower();
    node.append([changeTo({ ...votersWithAddresses(n2, n3), removed: [n1] })], { commits: false });
    expect(node.events).toEqual(["follower in 1"]);
    node.append([]);
    expect(node.events).toEqual(["follower in 1", "removed"]);
  });

  test("are not reported as unchanged if entries of an earlier term overwrite the confirmation", () => {
    const node = ScriptedDriver.leader();
    const change = { kind: "addLearner", id: n4, address: { peerUrl: "n4", apiUrl: "" } } as const;
    node.driver.changeMembership({ ...node.request, change });
    // As in figure 8 of the paper, n2 leads term 2 and n1 term 3, and neither replicates an entry.
    node.heartbeat(2);
    node.elect();
    node.driver.changeMembership({ ...node.request, change });
    node.receive(n2, appendAfter(1, 1, [entry(2, 2), entry(3, 2), entry(4, 2), entry(5, 4)], 5), 4);
    expect(node.status.membership.learners).toEqual([]);
    expect(node.results).toEqual([{ kind: "lost" }, { kind: "lost" }]);
  });

  test("may or may not have changed if a snapshot covers the entry of the change", () => {
    const node = ScriptedDriver.leader();
    node.driver.changeMembership({ ...node.request, change: { kind: "remove", id: n3 } });
    node.heartbeat(2);
    node.offerSnapshot(5);
    expect(node.results).toEqual([{ kind: "outcomeUnknown" }]);
  });
});

test("a message that the state machine finds invalid never reaches Raft", () => {
  const node = new ScriptedDriver();
  expect(node.heartbeat(1)).toBeNull();
  node.machine.validate = () => "an unknown command";
  expect(node.heartbeat(2)).toBe("an unknown command");
  expect(node.status.currentTerm).toBe(1);
});

test("the term limit, a log conflict and a rejected message are reported", () => {
  const node = new ScriptedDriver();
  node.heartbeat(termMax);
  node.receive(n2, { kind: "timeoutNow" });
  node.receive(n2, { kind: "heartbeat", leaderCommit: index(9), round: 0 });
  expect(node.events.slice(1, 4)).toEqual(["ceilingReached", "logConflict", "messageRefused"]);
});

test("liveness signals keep a follower with its silent leader", () => {
  const node = ScriptedDriver.follower();
  for (let tick = 0; tick < 30; tick++) {
    node.driver.stalled(n2);
    node.tick();
  }
  expect(node.status.leaderId).toBe("n2");
});

test("a call of tick advances Raft by the given number of ticks", () => {
  const node = ScriptedDriver.leader();
  node.driver.tick(3);
  node.run();
  expect(node.driver.raft.progress()[1]).toMatchObject({ id: "n2", silentTicks: 3 });
});

describe("a stopped driver", () => {
  test("fails new requests, and runs no step or timer", () => {
    const node = ScriptedDriver.leader();
    node.driver.tick();
    const close = vi.spyOn(node.machine, "close");
    const expire = vi.spyOn(node.machine, "expire");
    node.driver.stop();
    node.driver.stop();
    node.propose("a");
    node.read();
    node.tick();
    node.heartbeat(2);
    expect(node.results).toEqual([{ kind: "shuttingDown" }, { kind: "shuttingDown" }]);
    expect([node.sent("heartbeat"), node.status.currentTerm]).toEqual([[], 1]);
    expect([close.mock.calls.length, expire.mock.calls.length]).toEqual([1, 0]);
  });

  test("starts no further write", () => {
    const node = ScriptedDriver.alone();
    node.isDiskBlocked = true;
    node.propose("in flight");
    node.propose("queued");
    node.driver.stop();
    node.isDiskBlocked = false;
    node.run();
    expect(node.storage.log.lastIndex).toBe(2);
  });
});

test("an exception in a step stops the driver, and is reported as fatal", () => {
  const node = ScriptedDriver.alone();
  node.machine.apply = () => {
    throw new Error("a row is damaged");
  };
  expect(node.driver.isStopped).toBe(false);
  expect(() => node.propose("a")).toThrow("a row is damaged");
  expect([node.driver.isStopped, node.results]).toEqual([true, [{ kind: "outcomeUnknown" }]]);
});
