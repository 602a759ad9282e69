import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { Autopilot, nextChange } from "../../../../src/core/service/cluster/autopilot.ts";

const learner = toNodeId("d.i0123abcd");
const options = { deadMs: 1000, onChanged: () => {}, stateOf: async () => "running" as const };
const node = { monotonicMs: () => 0, isStopping: () => false, nextTick: async () => {} };

/** The leader of five voters. */
function leading({ silent, hung = "", learners = [], clusterSize = () => 5 }) {
  const started = [];
  let lastIndex = 1;
  const membership = {
    voters: [..."abcde"],
    votersOutgoing: [],
    learners,
    learnersNext: [],
    addresses: { [learner]: {} },
  };
  const driver = {
    raft: {
      options: { id: "a", tickMs: 50, electionTicks: 10 },
      status: { role: "leader", transferTo: null, membership, memberships: [], appliedIndex: 1 },
      progress: () =>
        [...membership.voters, ...learners].map((id) => ({
          id,
          matchIndex: hung.includes(id) ? 1 : lastIndex,
          silentTicks: silent.includes(id) ? 11 : 0,
        })),
      promotionError: () => null,
    },
    tables: { get: () => ({}) },
    appendClockEntry: () => ++lastIndex,
    changeMembership: ({ change }) => started.push(change),
  };
  const autopilot = new Autopilot(
    { isEnabled: true, clusterSize, ...options },
    driver as never,
    node,
  );
  const register = (id) => {
    autopilot.check(1, 0);
    return autopilot.register(id, { peerUrl: "http://d:1", apiUrl: "http://d:2" }, 0);
  };
  return { autopilot, register, started };
}

test("a node that lost its volume registers, and replaces its old self", async () => {
  const joining = leading({ silent: ["d"] });
  expect(joining.register(learner)).toBe(undefined);
  expect(joining.started).toMatchObject([{ kind: "addLearner", id: learner }]);
  const joined = leading({ silent: ["d"], learners: [learner] });
  joined.autopilot.check(1, 0);
  await expect.poll(() => joined.started).toEqual([{ kind: "replace", id: "d", by: learner }]);
});

test("a voter that was dead before a scale-down is removed only after a further silence", async () => {
  let size = 5;
  const { autopilot, started } = leading({
    silent: ["b"],
    clusterSize: () => size,
  });
  autopilot.check(100, 0);
  size = 3;
  autopilot.check(19, 0);
  await setImmediate();
  expect(started).toEqual([]);
  autopilot.check(1, 0);
  await setImmediate();
  expect(started).toEqual([{ kind: "remove", id: "b" }]);
});

test.each([
  ["removal", { silent: ["b"], hung: "cd", clusterSize: () => 3 }],
  ["replacement", { silent: ["d"], hung: learner, learners: [learner] }],
])("a %s does not start if the next voters need a disk that hangs", async (_, cluster) => {
  const { autopilot, started } = leading(cluster);
  autopilot.check(100, 0);
  await setImmediate();
  expect(started).toEqual([]);
});

test("a silent learner is removed early only if a namesake responds or joined later", () => {
  const later = toNodeId("d.i4567abcd");
  const changeWith = (learners, silent) => {
    const silentMs = new Map(silent.map((id) => [id, 1000]));
    return nextChange({
      voters: [..."abd"].map(toNodeId),
      learners,
      caughtUp: [],
      clusterSize: 3,
      deadMs: 1000,
      silentMs,
    });
  };
  expect(changeWith([learner], ["d", learner])).toBe(undefined);
  expect(changeWith([learner], [learner])).toEqual({ kind: "remove", id: learner });
  expect(changeWith([learner, later], ["d", learner, later])).toEqual({
    kind: "remove",
    id: learner,
  });
});

test("no change lowers the number of further failures that a cluster of up to seven voters survives", () => {
  const survived = (voters: readonly string[], silent: ReadonlyMap<string, number>) =>
    voters.filter((id) => !silent.has(id)).length - Math.floor(voters.length / 2) - 1;
  const kinds = new Set<string>();
  for (let count = 1; count <= 7; count++) {
    const voters = [..."abcdefg"].slice(0, count).map(toNodeId);
    for (let clusterSize = 1; clusterSize <= 7; clusterSize++) {
      for (let dead = 0; 2 * dead < count; dead++) {
        const silentMs = new Map(voters.slice(count - dead).map((id) => [id, 1000]));
        const change = nextChange({
          voters,
          learners: [learner],
          caughtUp: [learner],
          clusterSize,
          deadMs: 1000,
          silentMs,
        });
        if (change === undefined) continue;
        kinds.add(change.kind);
        const after = [
          ...voters.filter((id) => id !== change.id),
          ...(change.kind === "remove" ? [] : [learner]),
        ];
        expect(survived(after, silentMs)).toBeGreaterThanOrEqual(survived(voters, silentMs));
      }
    }
  }
  expect([...kinds].sort()).toEqual(["promote", "remove", "replace"]);
});

test("one response of a voter restarts the count of its silence", async () => {
  const silent = ["b"];
  const { autopilot, started } = leading({ silent, clusterSize: () => 3 });
  autopilot.check(19, 0);
  silent.pop();
  autopilot.check(1, 0);
  silent.push("b");
  autopilot.check(19, 0);
  await setImmediate();
  expect(started).toEqual([]);
  autopilot.check(1, 0);
  await setImmediate();
  expect(started).toEqual([{ kind: "remove", id: "b" }]);
});
