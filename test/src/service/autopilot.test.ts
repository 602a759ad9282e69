import { expect, test } from "vitest";
import { toNodeId } from "../../../src/raft/types.ts";
import { Autopilot, nextChange } from "../../../src/service/cluster/autopilot.ts";

const learner = toNodeId("d.i0123abcd");
const options = { deadMs: 1000, onChanged: () => {}, stateOf: async () => "running" as const };
const node = { monotonicMs: () => 0, isStopping: () => false };

test.each([
  { version: 5, changes: 0 },
  { version: 6, changes: 1 },
  { version: 0, changes: 1 },
])(
  "beside a member that has published version $version, a registration starts $changes changes",
  ({ version, changes }) => {
    const started: unknown[] = [];
    const membership = { voters: ["a", "b"], votersOutgoing: [], learners: [], learnersNext: [] };
    const driver = {
      raft: { status: { role: "leader", membership, memberships: [], appliedIndex: 1 } },
      tables: { get: (_table: string, id: string) => ({ version: id === "b" ? version : 6 }) },
      changeMembership: (request: unknown) => started.push(request),
    };
    const autopilot = new Autopilot(
      { isEnabled: true, clusterSize: () => 3, ...options },
      driver as never,
      node,
    );
    autopilot.register(learner, { peerUrl: "http://d:1", apiUrl: "http://d:2" }, 0);
    expect(started).toHaveLength(changes);
  },
);

/** The leader of five voters, of which `outdated` have published version 5. */
function upgrading({ outdated, silent, learners = [], clusterSize = () => 5 }) {
  const started = [];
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
      status: { commitIndex: 1, role: "leader", membership, memberships: [], appliedIndex: 1 },
      progress: () =>
        [...membership.voters, ...learners].map((id) => ({
          id,
          matchIndex: 1,
          silentTicks: silent.includes(id) ? 11 : 0,
        })),
      promotionError: () => null,
    },
    tables: { get: (_table, id) => ({ version: outdated.includes(id) ? 5 : 6 }) },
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

test("a node that lost its volume before its upgrade registers, and replaces its old self", async () => {
  const joining = upgrading({ outdated: ["d"], silent: ["d"] });
  expect(joining.register(learner)).toBe(undefined);
  expect(joining.started).toMatchObject([{ kind: "addLearner", id: learner }]);
  const joined = upgrading({ outdated: ["d"], silent: ["d"], learners: [learner] });
  joined.autopilot.check(1, 0);
  await expect.poll(() => joined.started).toEqual([{ kind: "replace", id: "d", by: learner }]);
});

test("two nodes that lost their volumes before their upgrade do not block each other", () => {
  const { register, started } = upgrading({ outdated: ["d", "e"], silent: ["d", "e"] });
  expect(register(learner)).toMatch(/^e runs an earlier release/);
  expect(register("e.i0123abcd")).toBe(undefined);
  expect(started).toMatchObject([{ kind: "addLearner", id: "e.i0123abcd" }]);
});

test("an outdated member that responds blocks a node of the same name", () => {
  expect(upgrading({ outdated: ["d"], silent: [] }).register(learner)).toMatch(
    /^d runs an earlier release/,
  );
  const joined = upgrading({ outdated: ["d"], silent: [], learners: [learner] });
  expect(joined.register("f.i0123abcd")).toMatch(/^d runs an earlier release/);
});

test("a voter that was dead before a scale-down is removed only after a further silence", () => {
  let size = 5;
  const { autopilot, started } = upgrading({
    outdated: [],
    silent: ["b"],
    clusterSize: () => size,
  });
  autopilot.check(100, 0);
  size = 3;
  autopilot.check(19, 0);
  expect(started).toEqual([]);
  autopilot.check(1, 0);
  expect(started).toEqual([{ kind: "remove", id: "b" }]);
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

test("one response of a voter restarts the count of its silence", () => {
  const silent = ["b"];
  const { autopilot, started } = upgrading({ outdated: [], silent, clusterSize: () => 3 });
  autopilot.check(19, 0);
  silent.pop();
  autopilot.check(1, 0);
  silent.push("b");
  autopilot.check(19, 0);
  expect(started).toEqual([]);
  autopilot.check(1, 0);
  expect(started).toEqual([{ kind: "remove", id: "b" }]);
});

test("an outdated member that responds again no longer counts as replaced", () => {
  const silent = ["d", "e"];
  const { autopilot, register } = upgrading({ outdated: ["d", "e"], silent });
  register(learner);
  silent.shift();
  autopilot.check(1, 0);
  silent.push("d");
  expect(register("e.i0123abcd")).toMatch(/^d runs an earlier release/);
});
