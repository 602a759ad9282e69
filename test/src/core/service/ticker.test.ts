/** When a node processes ticks one by one, and when it batches them. */
import { expect, test } from "vitest";
import type { RaftOptions, RaftStatus } from "../../../../src/core/raft/index.ts";
import { toClusterTimeMs } from "../../../../src/core/raft/types.ts";
import { LockWaits, type Wait } from "../../../../src/core/service/lock-waits.ts";
import { idleTicks, startTicks } from "../../../../src/core/service/ticker.ts";
import { options as settings } from "../../../../src/node/settings/options.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

/**
 * A node with ticks of 10 ms and heartbeats of 60; `next` lets its timer run once, and returns the
 * ticks that came.
 */
function ticked({ leads = false, tables = new MemoryTables() } = {}) {
  const status = {
    leaderId: "n1" as string | null,
    leaderContactMs: 0,
    appliedIndex: 5,
    lastIndex: 5,
    transferTo: null,
  };
  const world = { nowMs: 0, isAwaited: false, isHeard: true, ticks: 0 };
  const timers = new Set<{ readonly periodMs: number; readonly run: () => void }>();
  const options = { tickMs: 10, heartbeatTicks: 6, electionTicks: 30 } as RaftOptions;
  const raft = {
    options,
    status: status as RaftStatus,
    clusterTimeMs: (ms: number) => (leads ? toClusterTimeMs(ms) : null),
  };
  const every = (periodMs: number, run: () => void) => {
    const timer = { periodMs, run };
    timers.add(timer);
    return () => void timers.delete(timer);
  };
  const tick = (ticks: number) => {
    world.ticks = ticks;
  };
  const { stop, wake } = startTicks(
    { raft, tables, isAwaited: () => world.isAwaited, tick },
    {
      timers: { every, after: every },
      clock: { monotonicMs: () => world.nowMs, wallTimeMs: () => 0 },
    },
  );
  const next = () => {
    expect(timers.size).toBe(1);
    for (const { periodMs, run } of [...timers]) {
      world.nowMs += periodMs;
      if (world.isHeard) status.leaderContactMs = world.nowMs;
      run();
      expect(world.ticks * 10).toBe(periodMs);
    }
    return world.ticks;
  };
  return {
    status,
    world,
    timers,
    stop,
    wake,
    next: (times: number) => Array.from({ length: times }, next),
  };
}

test("a node at rest wakes once a heartbeat, and stops", () => {
  const { next, stop, timers } = ticked();
  expect(next(3)).toEqual([1, 6, 6]);
  stop();
  expect(timers.size).toBe(0);
});

test("a node that is woken ticks again after one tick", () => {
  const { next, wake } = ticked();
  expect(next(2)).toEqual([1, 6]);
  wake();
  expect(next(1)).toEqual([1]);
});

const reasons: Record<string, (node: ReturnType<typeof ticked>) => unknown> = {
  "a client waits": ({ world }) => Object.assign(world, { isAwaited: true }),
  "there is no leader": ({ status }) => Object.assign(status, { leaderId: null }),
  "entries are not applied": ({ status }) => Object.assign(status, { lastIndex: 6 }),
  "leadership is handed over": ({ status }) => Object.assign(status, { transferTo: "n2" }),
};
for (const [reason, cause] of Object.entries(reasons)) {
  test(`ticks come one by one while ${reason}`, () => {
    const node = ticked();
    node.next(2);
    cause(node);
    expect(node.next(4)).toEqual([6, 1, 1, 1]);
  });
}

test("a follower that misses two heartbeats counts single ticks, long before its timeout", () => {
  const { next, world } = ticked();
  next(2);
  world.isHeard = false;
  expect(next(4)).toEqual([6, 6, 1, 1]);
});

test("a leader does not rest into the end of a lease", () => {
  const tables = new MemoryTables();
  new MachineFixture(tables).run(make.lease(500));
  const { next } = ticked({ leads: true, tables });
  expect(next(11)).toEqual([1, 6, 6, 6, 6, 6, 6, 6, 6, 1, 1]);
});

test("ticks that come together are a quarter of an election timeout at most", () => {
  expect(
    [30, 12, 3].map((electionTicks) => idleTicks({ tickMs: 10, heartbeatTicks: 6, electionTicks })),
  ).toEqual([6, 3, 1]);
});

test("a rest is short enough for the first renewal of a waiter's lease, however rare heartbeats are", () => {
  expect(
    [5, 20, 200].map((tickMs) => idleTicks({ tickMs, heartbeatTicks: 50, electionTicks: 200 })),
  ).toEqual([25, 6, 1]);
});

test("with every tick that can be set, a waiter's shortest lease is renewed when half of it is left", () => {
  for (let tickMs: number = settings.tickMs.min; tickMs <= settings.tickMs.max; tickMs++) {
    const timing = {
      tickMs,
      heartbeatTicks: settings.heartbeatTicks.max,
      electionTicks: settings.electionTicks.max,
    };
    const waits = new LockWaits();
    // At time 0, when a rest has just begun.
    waits.add({ name: "l", ticket: 1, leaseId: "l1", ownTtlMs: 500 } as Wait, () => undefined);
    let renewedAtMs = 0;
    for (let nowMs = idleTicks(timing) * tickMs; nowMs < 2_000; nowMs += tickMs) {
      expect(nowMs - renewedAtMs, `ticks of ${tickMs} ms`).toBeLessThanOrEqual(250);
      waits.renewDue(nowMs, () => {
        renewedAtMs = nowMs;
      });
    }
  }
});
