import { expect, test, vi } from "vitest";
import { DriverCluster, type Machine } from "./driver-cluster.ts";

/**
 * From now on, the checkpoints of `machines` take `ticks`. Their logs still work. An election
 * timeout has 10 ticks.
 */
function withSlowCheckpoints(
  names: readonly ("n1" | "n2" | "n3")[],
  ticks = Number.POSITIVE_INFINITY,
) {
  const cluster = new DriverCluster();
  cluster.tick(5);
  let due: { atTick: number; run: () => void }[] = [];
  let now = 0;
  for (const name of names) {
    const { storage } = cluster[name];
    const write = storage.writeTables.bind(storage);
    vi.spyOn(storage, "writeTables").mockImplementation(
      (...args) => void due.push({ atTick: now + ticks, run: () => write(...args) }),
    );
  }
  /** Writes at `at` on every tick, and returns the leaders that it has seen, in order. */
  const run = (count: number, at: Machine): string[] => {
    const leaders: string[] = [];
    for (let tick = 0; tick < count; tick++) {
      cluster.put(at, `key-${now++}`);
      for (const { atTick, run } of due) if (atTick <= now) run();
      due = due.filter(({ atTick }) => atTick > now);
      cluster.tick();
      const leader = String(at.driver.raft.status.leaderId);
      if (leaders.at(-1) !== leader) leaders.push(leader);
    }
    return leaders;
  };
  return { cluster, run };
}

test("a leader whose checkpoint hangs transfers leadership, without a tick in which there is no leader", () => {
  const { cluster, run } = withSlowCheckpoints(["n1"]);
  expect(run(300, cluster.n3)).toEqual(["n1", "n2"]);
});

test("leadership passes a second node that hangs, and stays with the healthy one", () => {
  const { cluster, run } = withSlowCheckpoints(["n1", "n2"]);
  expect(run(400, cluster.n3)).toEqual(["n1", "n2", "n3"]);
});

test("checkpoints that are slow but complete cost no leadership", () => {
  const { cluster, run } = withSlowCheckpoints(["n1"], 80);
  expect(run(300, cluster.n3)).toEqual(["n1"]);
});

test.each(["away", "diskStands"] as const)(
  "a voter that cannot take over is passed over (%s)",
  (fault) => {
    const { cluster, run } = withSlowCheckpoints(["n1"]);
    cluster.n2[fault] = true;
    expect(run(150, cluster.n3)).toEqual(["n1", "n3"]);
  },
);

test("a leader that can no longer apply hands over sooner", () => {
  const { cluster, run } = withSlowCheckpoints(["n1"]);
  run(3, cluster.n3);
  vi.spyOn(
    cluster.n1.store.driver.tables as { accumulatedRows: number },
    "accumulatedRows",
    "get",
  ).mockReturnValue(1e6);
  expect(run(40, cluster.n3)).toEqual(["n1", "n2"]);
});

test("a voter that declines is not asked again before the others", () => {
  const { cluster, run } = withSlowCheckpoints(["n1"]);
  cluster.n2.driver.diverge();
  expect(run(400, cluster.n3)).toEqual(["n1", "n3"]);
});

test("a diverged leader passes over a voter that has diverged too", () => {
  const { cluster, run } = withSlowCheckpoints([]);
  for (const { driver } of [cluster.n1, cluster.n2]) driver.diverge();
  expect(run(40, cluster.n3)).toEqual(["n1", "n3"]);
});
