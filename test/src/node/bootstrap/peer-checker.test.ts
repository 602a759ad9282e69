import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  createPeerChecker,
  type PeerCheckerOptions,
} from "../../../../src/node/bootstrap/peer-checker.ts";
import { recordsIn } from "../../../../src/node/bootstrap/ports.ts";
import {
  readChecksummed,
  writeChecksummed,
} from "../../../../src/node/storage/checksummed-file.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

const [n1, n2, n3, n4] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3"), toNodeId("n4")];
const alone = { alive: false, activeMs: 0 };
const accepted = { kind: "accepted" };

/** An incarnation whose ancestors are run1, run2 and so on. */
function incarnation(
  nodeId: NodeId,
  incarnationNumber: number,
  incarnationId = `run${incarnationNumber}`,
) {
  const ancestors = Array.from({ length: incarnationNumber - 1 }, (_, index) => `run${index + 1}`);
  return {
    nodeId,
    instanceId: `folder-${nodeId}`,
    incarnationNumber,
    incarnationId,
    ancestors,
    forgotten: 0,
  };
}

const witness = incarnation(n2, 4);

function keeperIn(directory: string, options: Partial<PeerCheckerOptions> = {}) {
  return createPeerChecker({
    nodeId: n1,
    self: incarnation(n1, 5),
    records: recordsIn(directory),
    peerTimeoutMs: 100,
    instanceOf: (id) => `folder-${id}`,
    memberIds: () => [n1, n2, n3],
    warn: () => undefined,
    onOutdated: () => undefined,
    ...options,
  });
}

describe("a node without a record of a peer", () => {
  test("accepts the original after an old copy has connected first, and then rejects the copy", () => {
    const { checkPeer, incarnations } = keeperIn(temporaryDirectory());
    const [original, copy] = [incarnation(n3, 7), incarnation(n3, 7, "copy")];
    expect(checkPeer(copy, alone)).toEqual(accepted);
    incarnations.receive(copy, []);
    expect(incarnations.known().size).toBe(0);
    expect(checkPeer(original, alone)).toEqual(accepted);
    expect(incarnations.receive(witness, [original])).toEqual([original]);
    expect(checkPeer(original, alone)).toEqual(accepted);
    expect(checkPeer(copy, alone)).toMatchObject({ isPermanent: true, code: "start_duplicate" });
  });

  test("stores the peer once another member has reported, even if that one knows nothing", () => {
    const { incarnations } = keeperIn(temporaryDirectory());
    incarnations.receive(witness, []);
    incarnations.receive(incarnation(n3, 7), []);
    expect(incarnations.known().get(n3)?.incarnationId).toBe("run7");
  });

  test("stores a first incarnation at once, and so the only other member", () => {
    const ofThree = keeperIn(temporaryDirectory()).incarnations;
    ofThree.receive(incarnation(n3, 1), []);
    const ofTwo = keeperIn(temporaryDirectory(), { memberIds: () => [n1, n3] }).incarnations;
    ofTwo.receive(incarnation(n3, 7), []);
    expect([ofThree.known().get(n3)?.incarnationId, ofTwo.known().get(n3)?.incarnationId]).toEqual([
      "run1",
      "run7",
    ]);
  });

  test("accepts a node that it does not know as a member, and stores it once it is one", () => {
    const members = [n1, n2, n3];
    const { checkPeer, incarnations } = keeperIn(temporaryDirectory(), {
      memberIds: () => members,
    });
    incarnations.receive(witness, []);
    expect(checkPeer(incarnation(n4, 2), alone)).toEqual(accepted);
    incarnations.receive(incarnation(n4, 2), []);
    expect(incarnations.known().has(n4)).toBe(false);
    members.push(n4);
    incarnations.receive(incarnation(n4, 2), []);
    expect(incarnations.known().get(n4)?.incarnationId).toBe("run2");
  });

  test("stops neither of two live processes", () => {
    const { checkPeer, incarnations } = keeperIn(temporaryDirectory(), { peerTimeoutMs: 0 });
    const beside = { alive: true, activeMs: 0 };
    expect(checkPeer(incarnation(n3, 9), beside)).toMatchObject({
      isPermanent: false,
      code: "start_duplicate",
    });
    incarnations.receive(witness, [incarnation(n3, 8)]);
    expect(checkPeer(incarnation(n3, 9), beside)).toMatchObject({
      isPermanent: true,
      code: "start_duplicate",
    });
  });
});

describe("a member's report", () => {
  test("survives a restart, and earlier or diverged incarnations are rejected from then on", () => {
    const directory = temporaryDirectory();
    keeperIn(directory).incarnations.receive(witness, [incarnation(n3, 7)]);
    const check = (incarnationNumber: number, incarnationId?: string) =>
      keeperIn(directory).checkPeer(incarnation(n3, incarnationNumber, incarnationId), alone);
    expect(check(6)).toMatchObject({ isPermanent: true, code: "start_outdated" });
    expect(check(7, "another")).toMatchObject({ isPermanent: true, code: "start_duplicate" });
    expect([check(7), check(8)]).toEqual([accepted, accepted]);
    expect(check(7)).toMatchObject({ isPermanent: true, code: "start_outdated" });
  });

  test("changes nothing when it is known, older, or about another data directory", () => {
    const { incarnations } = keeperIn(temporaryDirectory());
    incarnations.receive(witness, [incarnation(n3, 7)]);
    const before = incarnations.known();
    const other = { ...incarnation(n3, 9), instanceId: "another" };
    expect(
      incarnations.receive(witness, [
        incarnation(n3, 7),
        incarnation(n3, 6),
        incarnation(n3, 7, "another"),
        other,
      ]),
    ).toEqual([]);
    expect(incarnations.known()).toBe(before);
  });

  test("is ignored when it comes from a non-member or is about one", () => {
    const { incarnations } = keeperIn(temporaryDirectory());
    expect(incarnations.receive(incarnation(n4, 1), [incarnation(n3, 7)])).toEqual([]);
    expect(incarnations.receive(witness, [incarnation(n4, 7)])).toEqual([]);
  });

  test("stops this node only when it names a later incarnation of its own data directory", () => {
    const outdated: string[] = [];
    const { incarnations } = keeperIn(temporaryDirectory(), {
      onOutdated: (by, detail) => outdated.push(`${by}: ${detail}`),
    });
    incarnations.receive(witness, [
      incarnation(n1, 5),
      incarnation(n1, 4),
      { ...incarnation(n1, 9), instanceId: "another" },
    ]);
    expect(outdated).toEqual([]);
    incarnations.receive(witness, [incarnation(n1, 6)]);
    expect(outdated).toEqual([
      "n2: this is incarnation 5 (run5) of n1, but the later incarnation 6 (run6) has already run",
    ]);
  });
});

test("a PEERS file of release 0.1 keeps its records, without the one under the node's own id", () => {
  const directory = temporaryDirectory();
  const path = join(directory, "PEERS");
  const stored = (nodeId: NodeId, start: number) => {
    const { instanceId, incarnationId: runId, ancestors } = incarnation(nodeId, start);
    return { instanceId, start, runId, ancestors, forgotten: 0, vouched: false };
  };
  writeChecksummed(path, { n1: stored(n1, 2), n3: stored(n3, 7) });
  const { checkPeer } = keeperIn(directory);
  expect(checkPeer(incarnation(n3, 6), alone)).toMatchObject({
    isPermanent: true,
    code: "start_outdated",
  });
  checkPeer(incarnation(n3, 8), alone);
  expect(readChecksummed(path)).toEqual({
    kind: "present",
    body: { n3: { ...stored(n3, 8), vouched: true } },
  });
});
