/**
 * Every byte limit relies on `entryBytes` bounding an entry's size on the wire and on disk. A
 * leader must also never create a membership that its peers would reject.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { assert } from "../../../../src/core/base/assert.ts";
import {
  addressLengthMax,
  memberIdsMax,
  receivedIndexMax,
  termMax,
  validateMembership,
} from "../../../../src/core/raft/limits.ts";
import { membershipAfter } from "../../../../src/core/raft/membership.ts";
import { newProgress } from "../../../../src/core/raft/progress.ts";
import { membershipOf } from "../../../../src/core/raft/raft.ts";
import {
  type Entry,
  entryBytes,
  type Membership,
  type MembershipChange,
  type NodeId,
  type Payload,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { encodeMessage, frameBytesMax } from "../../../../src/node/transport/frame.ts";
import { sized } from "../../../kit/size.ts";
import { createMemoryDisk, executeWrite, readerOf } from "./memory-disk.ts";
import {
  createFixture,
  type Fixture,
  index,
  lead,
  membershipWith,
  messageFrom,
  n1,
  n2,
  stepDurably,
} from "./node-fixture.ts";

const MIB = 1024 * 1024;
const x1 = toNodeId("x1");
const address = { peerUrl: "http://x1:1", apiUrl: "http://x1:2" };
const longId = (number: number): NodeId => toNodeId(`learner-${number}-`.padEnd(64, "x"));
const longIds = (count: number, from = 0): NodeId[] =>
  Array.from({ length: count }, (_, i) => longId(from + i));

/** The entry with the largest numbers that an entry can have. */
function largest(payload: Payload, at: number = receivedIndexMax): Entry {
  return {
    index: toLogIndex(at),
    term: toTerm(termMax),
    clusterTimeMs: toClusterTimeMs(termMax),
    wallTimeMs: 0.1,
    payload,
  };
}

function frameOf(entries: readonly Entry[]): number {
  const [first] = entries;
  assert(first !== undefined, "no entries");
  const header = { from: n1, to: n2, term: toTerm(termMax), leaderCommit: index(0) } as const;
  const prevLogIndex = toLogIndex(first.index - 1);
  return encodeMessage({
    kind: "appendEntries",
    ...header,
    prevLogIndex,
    prevLogTerm: toTerm(1),
    entries,
  }).byteLength;
}

// These are ASCII, so only their lengths matter.
const nodeId = fc
  .tuple(fc.nat(99), fc.nat(64))
  .map(([number, length]) => toNodeId(String(number).padEnd(length, "x")));
const url = fc.nat(addressLengthMax - 1).map((length) => "u".repeat(length));
const incarnationId = fc.nat(100).map((length) => "i".repeat(length));
const rows = fc.uint8Array({ maxLength: 300 });
const payload: fc.Arbitrary<Payload> = fc.oneof(
  fc.constantFrom<Payload>(
    { kind: "noop" },
    { kind: "clock" },
    { kind: "clusterVersion", version: 2 ** 31 },
  ),
  rows.map((migrated): Payload => ({ kind: "noop", migrated })),
  fc.tuple(incarnationId, fc.maxSafeNat(), fc.uint8Array({ maxLength: 300 })).map(
    ([run, sequence, command]): Payload => ({
      kind: "command",
      id: { incarnationId: run, sequence },
      command,
    }),
  ),
  fc
    .tuple(
      fc.uniqueArray(nodeId, { minLength: 1, maxLength: 60 }),
      url,
      fc.nat(15),
      fc.option(rows, { freq: 2 }),
    )
    .map(([ids, peerUrl, addressed, migrated]): Payload => {
      const addresses = Object.fromEntries(
        ids.slice(0, addressed).map((id) => [id, { peerUrl, apiUrl: `${peerUrl}/` }]),
      );
      const lists = { voters: ids.slice(0, 7), learners: ids.slice(7, 15), removed: ids.slice(15) };
      const membership = membershipWith({ ...lists, addresses });
      return { kind: "membership", membership, ...(migrated && { migrated }) };
    }),
);

describe("an entry", () => {
  test("has an entryBytes that closely bounds its size on the wire and on disk", async () => {
    await fc.assert(
      fc.property(payload, (drawn) => {
        const held = largest(drawn);
        const sent = frameOf([held, largest(drawn, receivedIndexMax + 1)]) - frameOf([held]);
        expect(sent).toBeLessThanOrEqual(entryBytes(held));
        expect(entryBytes(held)).toBeLessThanOrEqual(2 * sent + 200);
      }),
    );
  });

  test("with the largest possible membership fits in one message", () => {
    const voters = longIds(15);
    const peerUrl = "h".repeat(addressLengthMax);
    const addresses = Object.fromEntries(voters.map((id) => [id, { peerUrl, apiUrl: peerUrl }]));
    const membership = membershipWith({
      voters,
      votersOutgoing: voters,
      addresses,
      removed: longIds(memberIdsMax - 15, 15),
    });
    expect(validateMembership(membership)).toBeNull();
    expect(entryBytes(largest({ kind: "membership", membership }))).toBeLessThan(MIB);
  });
});

test("the entries from hundreds of learner changes are sent in batches that fit in a frame", () => {
  const disk = createMemoryDisk(membershipWith({ voters: [n1, n2] }));
  const entries = Array.from({ length: sized(600, 1300) }, (_, i): Entry => {
    const membership = membershipWith({
      voters: [n1, n2],
      removed: removedIds.slice(0, Math.floor(i / 2)),
    });
    return { ...largest({ kind: "membership", membership }, i + 1), term: toTerm(1) };
  });
  executeWrite(disk, {
    kind: "persist",
    sequence: 1,
    hardState: undefined,
    entries,
    snapshot: undefined,
  });
  for (let from = 1; from <= entries.length;) {
    const batch = readerOf(disk).entries({
      from: index(from),
      to: index(entries.length),
      bytesMax: MIB,
    });
    expect(batch.length).toBeGreaterThan(0);
    const bytes = frameOf(batch);
    expect(bytes).toBeLessThan(2 * MIB);
    expect(bytes).toBeLessThan(frameBytesMax);
    from += batch.length;
  }
});

describe("a leader", () => {
  function elected(membership: Partial<Membership>): Fixture {
    const fixture = createFixture({ membership });
    lead(fixture);
    commitAll(fixture);
    return fixture;
  }

  function commitAll(fixture: Fixture): void {
    const { raft } = fixture;
    for (let last = 0; last < raft.log.durableIndex;) {
      last = raft.log.durableIndex;
      stepDurably(
        fixture,
        messageFrom(n2, raft.currentTerm, {
          kind: "appendEntriesAccepted",
          matchIndex: index(last),
        }),
      );
    }
  }

  function requestChange(fixture: Fixture, change: MembershipChange): string {
    const output = stepDurably(fixture, { kind: "membershipProposed", changeId: 1, change });
    commitAll(fixture);
    return output.find((line) => line.startsWith("membership change")) ?? "";
  }

  test("rejects an addition at the ID limit, but still allows removals", () => {
    const fixture = elected({ removed: longIds(memberIdsMax - 4) });
    expect(requestChange(fixture, { kind: "addLearner", id: x1, address })).toContain("accepted");
    expect(requestChange(fixture, { kind: "addLearner", id: toNodeId("x2"), address })).toBe(
      "membership change refused: tooManyIds",
    );
    expect(requestChange(fixture, { kind: "remove", id: x1 })).toContain("accepted");
    expect(requestChange(fixture, { kind: "remove", id: toNodeId("n3") })).toContain("accepted");
    const { voters, votersOutgoing, removed } = membershipOf(fixture.raft);
    expect([voters.length, votersOutgoing.length, removed.length]).toEqual([
      2,
      0,
      memberIdsMax - 2,
    ]);
    expect(validateMembership(membershipOf(fixture.raft))).toBeNull();
  });

  test("rejects an address that its peers would reject", () => {
    const fixture = elected({});
    for (const peerUrl of [
      "http://\u0142:1",
      "http://x 1:1",
      `http://${"h".repeat(addressLengthMax)}`,
    ]) {
      const change = { kind: "addLearner", id: x1, address: { ...address, peerUrl } } as const;
      expect(requestChange(fixture, change)).toBe("membership change refused: impossible");
    }
  });

  test("never creates an invalid membership, for any change", async () => {
    const ids = ["n1", "n2", "n3", "x1", "x2", "x3"].map(toNodeId);
    const id = fc.constantFrom(...ids);
    // Without `force`, most changes of voters would fail for lack of a live majority.
    const force = fc.boolean();
    const change: fc.Arbitrary<MembershipChange> = fc.oneof(
      id.map((made): MembershipChange => ({ kind: "addLearner", id: made, address })),
      fc.record({ kind: fc.constant("promote"), id, force }),
      fc.record({ kind: fc.constant("remove"), id, force }),
      fc.record({ kind: fc.constant("replace"), id, by: id, force }),
    );
    const lists = fc.record({
      learners: fc.uniqueArray(fc.constantFrom(...ids.slice(3))),
      removed: fc.integer({ min: memberIdsMax - 7, max: memberIdsMax - 3 }),
    });
    await fc.assert(
      fc.property(lists, change, ({ learners, removed }, wanted) => {
        const fixture = createFixture({ membership: { learners } });
        lead(fixture);
        commitAll(fixture);
        const { raft } = fixture;
        assert(raft.role.kind === "leader", "the fixture does not lead");
        raft.memberships = [
          {
            index: index(0),
            membership: { ...membershipOf(raft), removed: removedIds.slice(0, removed) },
          },
        ];
        for (const learner of learners) {
          const caughtUp = {
            flow: { kind: "replicate", inFlight: [], inFlightBytes: 0 },
            matchIndex: index(1),
          } as const;
          raft.role.progress.set(learner, { ...newProgress(index(1)), ...caughtUp });
        }
        const next = membershipAfter(raft, raft.role, wanted);
        if (next.ok) expect(validateMembership(next.value)).toBeNull();
        else expect(next.error.kind).not.toBe("impossible");
      }),
      { numRuns: sized(200, 1_000) },
    );
  });
});

const removedIds = longIds(memberIdsMax);
