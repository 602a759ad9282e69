import { describe, expect, test } from "vitest";
import { limitIn, limitText } from "../../../../../src/core/base/reached-limit.ts";
import { leaderOf } from "../../../../../src/tools/console/health.ts";
import { healthOf } from "../../../../../src/tools/console/health-advice.ts";
import { findingsOf } from "../../../../../src/tools/shared/doctor/findings.ts";
import {
  canServe,
  healthOf as sentenceOf,
  viewFrom,
  viewOf,
} from "../../../../../src/tools/shared/doctor/view.ts";
import { ordinaryStatus } from "../../../../kit/status.ts";

const members = ["n1", "n2", "n3"].map((id) => ({
  id,
  kind: "voter",
  apiUrl: `http://${id}`,
  peerUrl: "",
}));

/** Three voters that follow n1, each with its change. */
function viewWith(...changes) {
  const statuses = members.map(({ id }, i) => ({
    ...ordinaryStatus,
    nodeId: id,
    role: i === 0 ? "leader" : "follower",
    leaderId: "n1",
    members,
    ...changes[i],
  }));
  return viewFrom(statuses[0], statuses);
}

const problemsOf = (view) =>
  findingsOf(view, []).flatMap(({ level, what }) => (level === "ok" ? [] : what));
const consoleTone = (view) =>
  healthOf(view.members.map((one) => ({ ...one, status: one.own }))).tone;

test.each([
  ["apply_lag", { notReady: [{ reason: "apply_lag", detail: "" }] }],
  ["of_a_later_release", { notReady: [{ reason: "of_a_later_release", detail: "" }] }],
  ["replaced", { replacedBy: "later", notReady: [{ reason: "replaced", detail: "" }] }],
  ["diverged", { diverged: true, notReady: [{ reason: "diverged", detail: "" }] }],
])("the reason %s is reported for one node, and is an outage on all", (reason, change) => {
  const one = viewWith({}, change);
  expect(one.notReady).toMatchObject([{ node: "n2", reason }]);
  expect([canServe(one), problemsOf(one).length, consoleTone(one)]).toEqual([true, 1, "warn"]);

  const all = viewWith(change, change, change);
  expect([canServe(all), findingsOf(all, [])[0].level, consoleTone(all)]).toEqual([
    false,
    "wrong",
    "bad",
  ]);
});

test("a voter that says that it is behind is reported once, and does not count", () => {
  const view = viewWith({}, { notReady: [{ reason: "behind", detail: "why" }] });
  expect([view.votersUp, consoleTone(view)]).toEqual([2, "warn"]);
  expect(problemsOf(view)).toEqual([
    expect.stringContaining("(n2 is behind the leader): one more failure will lose the quorum"),
    "n2 is not ready (behind): why",
  ]);
});

test.each([
  [{ lagging: true, matchIndex: 4999 }, "is too slow to store the leader's entries"],
  [{ lagging: false, matchIndex: 10 }, undefined],
])("the leader's report %o decides whether a voter is behind", (report, behind) => {
  const reported = members.map((one) => ({
    ...one,
    ...(one.id === "n2" ? report : { matchIndex: 5000 }),
  }));
  const view = viewWith({ commitIndex: 5000, members: reported });
  expect(view.members.map((one) => one.behind)).toEqual([undefined, behind, undefined]);
});

test("the console does not count a voter that lags, and says what to check", () => {
  const reported = members.map((one) => ({ ...one, lagging: one.id === "n2" }));
  const view = viewWith({ members: reported, term: 4 });
  expect(healthOf(view.members.map((one) => ({ ...one, status: one.own })))).toEqual({
    tone: "warn",
    headline: "One more failure loses the quorum",
    advice:
      "2 of 3 voters are available. n1 is the leader in term 4. Check the disk and the network of n2, or replace it.",
  });
});

test("followers that cannot serve reads count toward the quorum while they store entries", () => {
  const behind = { notReady: [{ reason: "behind", detail: "" }] };
  const reported = members.map((one) => ({ ...one, lagging: false }));
  expect(viewWith({ members: reported }, behind, behind).votersUp).toBe(3);
});

describe("with one endpoint, and no API URL that is reachable", () => {
  const leads = { nodeId: "n1", role: "leader", leaderId: "n1" };
  const follows = { nodeId: "n2", role: "follower", leaderId: "n1" };
  const failure = { ok: false, error: { code: "unreachable" } };
  const read = { ok: true, value: "s1" };

  /** `later` changes the node's status once the linearizable read has ended. */
  async function viewThrough(node, readResult, later = {}) {
    let value = { ...ordinaryStatus, storeId: "s1", term: 2, members, ...node };
    const cluster = {
      status: async ({ endpoint = "http://proxy" } = {}) =>
        endpoint === "http://proxy" ? { ok: true, value } : failure,
      storeId: async () => {
        value = { ...value, ...later };
        return readResult;
      },
    };
    return (await viewOf({ cluster }, ["http://proxy"])).value;
  }

  test.each([leads, follows])("a read on the $role proves the quorum", async (node) => {
    const view = await viewThrough(node, read);
    expect([canServe(view), view.leaderId, sentenceOf(view)]).toEqual([
      true,
      "n1",
      "1 of 3 voters are reachable, but the leader n1 has a quorum, so writes work",
    ]);
    expect(problemsOf(view)).toContain(
      `${node.nodeId} is running, but is unreachable at http://${node.nodeId}`,
    );
  });

  const lagging = members.map((one) => ({ ...one, lagging: one.id !== "n1" }));
  test.each([
    ["the leader is cut off", leads, failure, {}],
    ["the follower's leader is gone", follows, failure, {}],
    ["another store served the read", leads, { ok: true, value: "s2" }, {}],
    ["another leader served the read", leads, read, { role: "follower", leaderId: "n3" }],
    ["the other voters store no entries", { ...leads, members: lagging }, read, {}],
  ])("the quorum is not proved if %s", async (_, node, readResult, later) => {
    expect(canServe(await viewThrough(node, readResult, later))).toBe(false);
  });
});

test("a leader is not believed if another node follows a later one", () => {
  const view = viewWith({ term: 2 }, { term: 3, leaderId: "n3" }, { term: 2 });
  const nodes = view.members.map((one) => ({ ...one, status: one.own }));
  expect([view.leaderId, leaderOf(nodes)]).toEqual([null, undefined]);
});

test("doctor groups the members by master key, and ignores those that report none", () => {
  const [a, b] = [{ encryptionKeyId: "aa" }, { encryptionKeyId: "bb" }];
  expect(problemsOf(viewWith(a, b, a))).toEqual([
    expect.stringContaining("aa on n1, n3; bb on n2"),
  ]);
  expect(problemsOf(viewWith(a, a, {}))).toEqual([]);
});

test.each([
  [200, 100],
  [1_000, 256],
  [20_000, 2_000],
  [4_000_000, 10_240],
])("a disk of %i MiB is nearly full below %i MiB", (total, margin) => {
  const at = (free) =>
    problemsOf(viewWith({}, { disk: { freeBytes: free * 2 ** 20, totalBytes: total * 2 ** 20 } }));
  expect([at(margin), at(margin - 1)]).toEqual([[], [expect.stringContaining("disk of n2")]]);
});

test.each([
  ["two followers", ["n2", "n3"], {}, ["n1", 3, true, "warn"]],
  [
    "the leader and a follower",
    ["n1", "n2"],
    { nodeId: "n3", role: "follower" },
    ["n1", 3, true, "warn"],
  ],
  ["one follower, while the other is down", ["n2"], {}, ["n1", 2, true, "warn"]],
  [
    "two followers that lag",
    ["n2", "n3"],
    { members: members.map((one) => ({ ...one, lagging: one.id !== "n1" })) },
    ["n1", 1, false, "bad"],
  ],
  [
    "two nodes, without a known leader",
    ["n2", "n3"],
    { role: "follower", leaderId: null },
    [null, 3, false, "warn"],
  ],
])("a node at a limit counts unless it is known to lag: %s", (_, full, change, expected) => {
  const limit = { name: "connections", max: 9 };
  const status = {
    ...ordinaryStatus,
    nodeId: "n1",
    role: "leader",
    leaderId: "n1",
    members,
    ...change,
  };
  const limits = new Map(full.map((id) => [`http://${id}`, limit]));
  const view = viewFrom(status, [status], { limits });
  const { tone } = healthOf(view.members.map((one) => ({ ...one, status: one.own ?? null })));
  expect([view.leaderId, view.votersUp, canServe(view), tone]).toEqual(expected);
  expect(problemsOf(view)).toContain(
    "n2 is running, but rejects requests at its limit connections (9)",
  );
  expect(problemsOf(view).join()).not.toContain("n2 is unreachable");
});

test.each([
  [{ code: "rate_limited", limit: "perSecond", max: 5 }, "its limit perSecond (5)"],
  [{ code: "unreachable", subcode: "overloaded" }, "one of its limits"],
  [{ code: "overloaded", limit: "sockets" }, "one of its limits"],
  [{ code: "overloaded", max: 5 }, "one of its limits"],
  [{ code: "unreachable" }, undefined],
  [null, undefined],
])("the error %j shows a node at %s", (error, expected) => {
  const limit = limitIn(error);
  expect(limit && limitText("n1", limit).split(" at ")[1]).toBe(expected);
});
