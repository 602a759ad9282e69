/**
 * Short randomized runs of a cluster. Replay a failing seed by its test name, with the same SEED
 * and SIZE: `npm test -- test/src/core/raft/random-cluster.test.ts -t "seed 17"`.
 */
import { describe, expect, test } from "vitest";
import { seed as suiteSeed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { transcript } from "../../../kit/transcript.ts";
import { runRandomCluster } from "./random-cluster.ts";

describe("random runs", transcript, () => {
  const seen = new Map<string, number>();

  // These seeds are fixed, so that the last test holds for every SEED.
  for (let seed = 0; seed < sized(20, 200); seed++) {
    const aimsAtLeader = seed >= sized(5, 100);
    test(`seed ${seed}: invariants hold, and the cluster makes progress once healed`, () => {
      for (const [what, count] of runRandomCluster(seed, 1000, { aimsAtLeader }).seen)
        seen.set(what, (seen.get(what) ?? 0) + count);
    });
  }

  test("the random runs cover the intended cases", () => {
    const wanted = [
      "snapshot installed",
      "readReady",
      "readDropped",
      "membershipAccepted",
      "timeoutNow",
      "appendEntriesRejected",
    ];
    for (const what of [
      ...wanted,
      "refused: noLeader",
      "refused: leadershipTransfer",
      "proposeRefused",
    ]) {
      expect.soft(seen.get(what) ?? 0, what).toBeGreaterThan(0);
    }
  });
});

/**
 * Two voters, one of them removed while messages are lost: the last entry is on the removed leader
 * alone.
 */
for (const seed of [1320, 1410, 1741]) {
  test(`seed ${seed}: §4.2.2 a removed leader with the longest log does not deadlock the cluster`, () => {
    runRandomCluster(seed, 1500);
  });
}

const first = 5000 * suiteSeed;
for (let seed = first; seed < first + sized(5, 30); seed++) {
  test(`seed ${seed}: forged messages from non-members break neither safety nor progress`, () => {
    runRandomCluster(seed, 1000, { nonMembers: true });
  });
}

test("the same seed produces the same run", () => {
  expect([...runRandomCluster(7, 1000).seen]).toEqual([...runRandomCluster(7, 1000).seen]);
});
