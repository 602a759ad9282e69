/**
 * This file tests what a node makes of the starts that others tell it of, and that it keeps them on disk.
 */
import { describe, expect, test } from "vitest";
import { recordsIn } from "../../src/bootstrap/folder-records.ts";
import { createStartKeeper, type StartKeeper, type StartKeeperOptions } from "../../src/bootstrap/start-keeper.ts";
import type { StartClaim } from "../../src/bootstrap/starts.ts";
import { type NodeId, toNodeId } from "../../src/raft/types.ts";
import { temporaryFolder } from "../storage/temporary-folder.ts";
import { LineOfRuns } from "./line-of-runs.ts";

const [n1, n2, n3, n4] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3"), toNodeId("n4")];
/** Of a folder whose runs are run1, run2 and so on, each of which was let in. */
const said = (nodeId: NodeId, start: number, runId = `run${start}`) => {
  const ancestors = Array.from({ length: start - 1 }, (_, index) => `run${index + 1}`);
  return { nodeId, instanceId: `folder-${nodeId}`, start, runId, ancestors, forgotten: 0 };
};

function keeperIn(directory: string, told: string[] = []): StartKeeper {
  return createStartKeeper(optionsIn(directory, told));
}

function optionsIn(directory: string, told: string[] = []): StartKeeperOptions {
  return {
    nodeId: n1,
    self: said(n1, 5),
    first: { n1: "folder-n1", n2: "folder-n2", n3: "folder-n3" },
    records: recordsIn(directory),
    peerTimeoutMs: 100,
    instanceOf: (id) => `folder-${id}`,
    isMember: (id) => id !== n4,
    members: () => ({ voters: [n1, n2, n3], votersOutgoing: [], learners: [], learnersNext: [] }),
    admissionsWanted: () => 1,
    onRefused: () => undefined,
    onOutdated: (by, detail) => told.push(`${by}: ${detail}`),
  };
}

test("a run that calls before its node is a member counts once it is one, and so do later runs, though a first member is lost", () => {
  let isAdded = false;
  const isMember = (id: NodeId) => id !== n4 || isAdded;
  const members = () => ({ voters: [n1, n2, n3], votersOutgoing: [], learners: isAdded ? [n4] : [], learnersNext: [] });
  const keeper = createStartKeeper({ ...optionsIn(temporaryFolder()), instanceOf: () => undefined, isMember, members });
  const folder = new LineOfRuns(n4);
  const callOf = (claim: StartClaim) => {
    const admission = keeper.admit(claim, { alive: false, heardMs: 0 });
    if (admission.kind === "admitted" && admission.counts) folder.met();
    return admission;
  };
  // Nothing is remembered of a node that is no member. If its run counted, its next one would have a number that nobody has seen.
  expect(callOf(folder.start())).toEqual({ kind: "admitted", counts: false });
  const second = folder.start();
  expect(callOf(second)).toEqual({ kind: "admitted", counts: false });
  isAdded = true;
  // The present run need not call again: its own report is enough.
  keeper.starts.receive(n4, []);
  expect(keeper.starts.known().get(n4)?.runId).toBe(second.runId);
  expect(keeper.starts.counts(n4)).toBe(true);
  folder.met();
  expect(callOf(folder.start())).toEqual({ kind: "admitted", counts: true });
});

test("a run that another member reported before it counted here counts once its node is a member", () => {
  let isAdded = false;
  const isMember = (id: NodeId) => id !== n4 || isAdded;
  const keeper = createStartKeeper({ ...optionsIn(temporaryFolder()), instanceOf: () => undefined, isMember });
  const claim = new LineOfRuns(n4).start();
  expect(keeper.admit(claim, { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: false });
  isAdded = true;
  keeper.starts.receive(n2, [claim]);
  expect(keeper.starts.counts(n4)).toBe(true);
});

test("a copy made before the first message of its folder does not count where nobody remembers the runs after it", () => {
  const folder = new LineOfRuns(n3);
  const first = { ...folder.start(), instanceId: "folder-n3" };
  const copy = { ...folder.copy().start(), instanceId: "folder-n3" };
  expect([copy.start, copy.ancestors]).toEqual([1, [first.runId]]);
  const admit = (claim: StartClaim, instance: string | undefined, self = said(n1, 5)) =>
    createStartKeeper({ ...optionsIn(temporaryFolder()), self, instanceOf: () => instance }).admit(claim, {
      alive: false,
      heardMs: 0,
    });
  expect(admit(first, "folder-n3")).toEqual({ kind: "admitted", counts: true });
  expect(admit(copy, "folder-n3")).toEqual({ kind: "admitted", counts: false });
  // Of a node that never was a voter it may be a run that was started again before it could speak.
  expect(admit(copy, undefined)).toEqual({ kind: "admitted", counts: true });
  // A first member that has forgotten nothing knows that it never met the run before; so it needs no word of others, which may be lost.
  expect(admit(copy, "folder-n3", said(n1, 1))).toEqual({ kind: "admitted", counts: true });
});

describe("what a member says of the starts of others", () => {
  test("is kept, also over a restart, and an earlier start is refused for good from then on", () => {
    const directory = temporaryFolder();
    expect(keeperIn(directory).starts.receive(n2, [said(n3, 7)])).toEqual([said(n3, 7)]);
    expect(keeperIn(directory).admit(said(n3, 6), { alive: false, heardMs: 0 })).toMatchObject({
      forGood: true,
      code: "start_outdated",
    });
    expect(keeperIn(directory).admit(said(n3, 7, "another"), { alive: false, heardMs: 0 })).toMatchObject({
      code: "start_duplicate",
    });
    expect(keeperIn(directory).admit(said(n3, 7), { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: true });
    expect(keeperIn(directory).admit(said(n3, 8), { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: true });
  });

  test("is no news when it is known, older, or of a folder that the id does not have", () => {
    const keeper = keeperIn(temporaryFolder());
    keeper.starts.receive(n2, [said(n3, 7)]);
    const before = keeper.starts.known();
    const other = { ...said(n3, 9), instanceId: "another" };
    expect(keeper.starts.receive(n2, [said(n3, 7), said(n3, 6), said(n3, 7, "another"), other])).toEqual([]);
    expect(keeper.starts.known()).toBe(before);
  });

  test("tells a member that remembers no run of a node whether it counts", () => {
    const keeper = keeperIn(temporaryFolder());
    expect(keeper.admit(said(n3, 7), { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: false });
    expect(keeper.starts.known().size).toBe(0);
    // The node itself comes after the copy, is named by another member, and the copy is refused from then on.
    keeper.starts.receive(n2, [said(n3, 9)]);
    expect(keeper.admit(said(n3, 9), { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: true });
    expect(keeper.admit(said(n3, 7), { alive: false, heardMs: 0 })).toMatchObject({ forGood: true, code: "start_outdated" });
  });

  test("that it knows none makes the run that was let in count, and be told", () => {
    const directory = temporaryFolder();
    const keeper = keeperIn(directory);
    keeper.admit(said(n3, 7), { alive: false, heardMs: 0 });
    keeper.starts.receive(n4, []);
    keeper.starts.receive(n3, []);
    expect(keeper.starts.known().size).toBe(0);
    keeper.starts.receive(n2, []);
    expect(keeper.starts.known().get(n3)?.runId).toBe("run7");
    expect(keeperIn(directory).admit(said(n3, 8), { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts: true });
  });

  test("is missing at first, and a first run counts all the same, as clusters begin with them", () => {
    expect(keeperIn(temporaryFolder()).admit(said(n3, 1), { alive: false, heardMs: 0 })).toEqual({
      kind: "admitted",
      counts: true,
    });
  });

  test("decides which of two living runs is the copy: a node that remembers neither ends none of them", () => {
    const keeper = createStartKeeper({ ...optionsIn(temporaryFolder()), peerTimeoutMs: 0 });
    expect(keeper.admit(said(n3, 9), { alive: true, heardMs: 0 })).toMatchObject({ forGood: false, code: "start_duplicate" });
    keeper.starts.receive(n2, [said(n3, 8)]);
    expect(keeper.admit(said(n3, 9), { alive: true, heardMs: 0 })).toMatchObject({ forGood: true, code: "start_duplicate" });
  });

  test("is not heard from strangers, nor about them", () => {
    const keeper = keeperIn(temporaryFolder());
    expect(keeper.starts.receive(n4, [said(n3, 7)])).toEqual([]);
    expect(keeper.starts.receive(n2, [said(n4, 7)])).toEqual([]);
  });

  test("ends this node when it is of a later start of its own folder, and only then", () => {
    const told: string[] = [];
    const { starts } = keeperIn(temporaryFolder(), told);
    starts.receive(n2, [said(n1, 5), said(n1, 4), { ...said(n1, 9), instanceId: "another" }]);
    expect(told).toEqual([]);
    starts.receive(n2, [said(n1, 6)]);
    expect(told).toEqual([
      "n2: this is start 5 (run run5) of the data folder of n1, and a later one was seen, start 6 (run run6)",
    ]);
  });
});

test("a first member that takes part late counts for another one that was restarted, though the third is lost", () => {
  const judged = (start: number) =>
    createStartKeeper({ ...optionsIn(temporaryFolder()), self: said(n1, start) }).admit(said(n2, 3), {
      alive: false,
      heardMs: 0,
    });
  expect(judged(1)).toEqual({ kind: "admitted", counts: true });
  // One that took part before and remembers nobody has forgotten whom it let in.
  expect(judged(2)).toEqual({ kind: "admitted", counts: false });
});

test.each([
  ["was there all the time counts", 1, true],
  ["once lost what it remembered does not count", 5, false],
])("a first member that %s, after any number of restarts, for a folder that says it never spoke", (_, start, counts) => {
  const options = optionsIn(temporaryFolder());
  const run = (restarts: number) => createStartKeeper({ ...options, self: said(n1, start + restarts) });
  run(0).admit(said(n3, 1), { alive: false, heardMs: 0 });
  run(1).admit(said(n3, 2), { alive: false, heardMs: 0 });
  const keeper = run(2);
  expect([...keeper.starts.known().keys()]).toEqual([n3]);
  expect(keeper.admit({ ...said(n2, 2), start: 1 }, { alive: false, heardMs: 0 })).toEqual({ kind: "admitted", counts });
});
