import { expect, test } from "vitest";
import { ReadProbe } from "../../../../src/core/service/cluster/read-probe.ts";

/** An election timeout has 10 ticks, and a probe may take 30. */
function setUp() {
  const status = { role: "follower" };
  const started = [];
  const probe = new ReadProbe({
    raft: { options: { tickMs: 100, electionTicks: 10 }, status },
    readIndex: ({ settle }) => started.push(settle),
  });
  probe.tick(1);
  return { probe, status, started, end: (kind = "ready") => started.at(-1)({ kind }) };
}

test("a follower is behind until its first probe, and then probes once in the time that a probe may take", () => {
  const { probe, started, end } = setUp();
  expect(probe.isBehind).toBe(true);
  end();
  probe.tick(29);
  expect([probe.isBehind, started.length]).toEqual([false, 1]);
  probe.tick(1);
  probe.tick(30);
  expect([probe.isBehind, started.length]).toEqual([false, 2]);
  probe.tick(1);
  expect([probe.isBehind, started.length]).toEqual([true, 2]);
});

test("a late probe starts the next one at once, and a failed one at the next tick", () => {
  const { probe, started, end } = setUp();
  probe.tick(31);
  end();
  expect([probe.isBehind, started.length]).toEqual([true, 2]);
  end("noLeader");
  expect([probe.isBehind, started.length]).toEqual([true, 2]);
  probe.tick(1);
  probe.tick(30);
  end();
  expect([probe.isBehind, started.length]).toEqual([false, 3]);
});

test("a leader is never behind, and starts no further probe", () => {
  const { probe, status, started, end } = setUp();
  status.role = "leader";
  probe.tick(31);
  expect(probe.isBehind).toBe(false);
  end();
  end();
  probe.tick(100);
  expect(started).toHaveLength(2);
});
