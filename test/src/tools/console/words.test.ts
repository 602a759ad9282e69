/** The console's text and layout logic, without a browser. */

import { describe, expect, test } from "vitest";
import { leaderOf, type NodeView } from "../../../../src/tools/console/health.ts";
import { healthOf } from "../../../../src/tools/console/health-advice.ts";
import { pretty } from "../../../../src/tools/console/json-text.ts";
import { ratesBetween, sampleOf } from "../../../../src/tools/console/rates.ts";
import { failedWrite } from "../../../../src/tools/console/words.ts";
import { ordinaryStatus } from "../../../kit/status.ts";

describe("the health of a cluster", () => {
  const node = (id: string, role: "leader" | "follower" | "away", term = 4): NodeView => {
    const leaderId = role === "leader" ? id : "n1";
    const status =
      role === "away"
        ? null
        : ({
            ...ordinaryStatus,
            role,
            term,
            leaderId,
            quarantined: false,
            members: [],
          } as NonNullable<NodeView["status"]>);
    return { id, kind: "voter", apiUrl: "", status };
  };
  const cases = [
    {
      roles: ["leader", "follower", "follower"],
      tone: "good",
      says: "All 3 voters are available The cluster tolerates one failure. n1 is the leader in term 4.",
    },
    {
      roles: ["leader", "away", "follower"],
      tone: "warn",
      says: "2 of 3 voters are reachable The cluster has a quorum, but one more failure may lose it. n1 is the leader in term 4. Check why this node cannot reach n2.",
    },
    {
      roles: ["follower", "away", "away"],
      tone: "bad",
      says: "No quorum 1 of 3 voters is reachable, so the cluster cannot accept writes. Check why this node cannot reach n2 and n3.",
    },
    {
      roles: ["follower", "follower", "follower"],
      tone: "warn",
      says: "Leader election in progress 3 of 3 voters are available.",
    },
    {
      roles: ["leader"],
      tone: "good",
      says: "The only node is available n1 is the leader in term 4. Use three nodes to tolerate a failure.",
    },
    {
      roles: ["leader", "follower"],
      tone: "warn",
      says: "One more failure loses the quorum 2 of 2 voters are available. n1 is the leader in term 4. Add a third voter to tolerate a failure.",
    },
    {
      roles: ["leader", "follower", "follower", "follower", "away"],
      tone: "warn",
      says: "4 of 5 voters are reachable The cluster tolerates at least 1 failure. n1 is the leader in term 4. Check why this node cannot reach n5.",
    },
  ] as const;
  for (const { roles, tone, says } of cases) {
    test(`of ${roles.join(", ")} is ${tone}`, () => {
      const health = healthOf(roles.map((role, at) => node(`n${at + 1}`, role)));
      expect([health.tone, `${health.headline} ${health.advice}`]).toEqual([tone, says]);
    });
  }

  test.each([
    ["away", "follower"],
    ["leader", "away"],
  ] as const)("of %s, %s, away has a quorum only if the leader has proved it", (first, second) => {
    const healthIf = (isConfirmed: boolean) =>
      healthOf([{ ...node("n1", first), isConfirmed }, node("n2", second), node("n3", "away")]);
    expect([healthIf(true).headline, healthIf(false).headline]).toEqual([
      "1 of 3 voters is reachable",
      "No quorum",
    ]);
  });

  test("a quarantined node does not count as a voter", () => {
    const recovering = {
      ...node("n3", "follower"),
      status: { ...ordinaryStatus, quarantined: true, role: "follower" },
    } as NodeView;
    expect(healthOf([node("n1", "leader"), node("n2", "follower"), recovering]).headline).toBe(
      "One more failure loses the quorum",
    );
  });

  test("a node that responds but follows no leader does not count either", () => {
    const cutOff = {
      ...node("n3", "follower"),
      status: { ...ordinaryStatus, leaderId: null, role: "preCandidate" },
    } as NodeView;
    expect(healthOf([node("n1", "leader"), node("n2", "follower"), cutOff]).advice).toBe(
      "2 of 3 voters are available. n1 is the leader in term 4. Start or reconnect n3, or replace it.",
    );
  });

  test("of two nodes that claim leadership, the one with the higher term leads", () => {
    expect(leaderOf([node("n1", "leader", 4), node("n2", "leader", 5)])?.id).toBe("n2");
  });
});

test("JSON is formatted without changing a digit, and short values stay on one line", () => {
  expect(pretty('{"a":12345678901234567890,"b":[1,2],"c":{"d":"x,{\\"","e":[{}]}}')).toBe(
    '{\n  "a": 12345678901234567890,\n  "b": [1, 2],\n  "c": {\n    "d": "x,{\\"",\n    "e": [\n      {}\n    ]\n  }\n}',
  );
  expect([pretty('"text"'), pretty("[]"), pretty("no json")]).toEqual(['"text"', "[]", "no json"]);
});

test("rates cover the time between two scrapes, and a lock wait is not a slow write", () => {
  const metrics = (writes: number, seconds: number) => `keyhold_revision ${100 + writes}
keyhold_http_request_duration_seconds_sum{method="PUT",route="/v1/config/{key}",status="200"} ${seconds}
keyhold_http_request_duration_seconds_count{method="PUT",route="/v1/config/{key}",status="200"} ${writes}
keyhold_http_request_duration_seconds_sum{method="POST",route="/v1/locks/{name}/acquire",status="200"} ${9 * writes}
keyhold_log_writes_total ${2 * writes}
keyhold_log_write_seconds_total ${writes / 100}
nodejs_eventloop_lag_p99_seconds 0.012`;
  const before = sampleOf(metrics(10, 1), 0);
  expect(ratesBetween(before, sampleOf(metrics(20, 1.05), 2_000))).toEqual({
    changesPerSecond: 5,
    writeMs: expect.closeTo(5),
    diskMs: expect.closeTo(5),
    eventLoopMs: 12,
  });
  expect(ratesBetween(before, sampleOf(metrics(10, 1), 1_000)).writeMs).toBeNull();
});

test("of a write whose outcome is unknown, the page does not say that nothing was written", () => {
  expect(failedWrite({ code: "outcome_unknown", detail: "No answer." })).toBe(
    "The write may or may not have been applied: the cluster did not answer.",
  );
  expect(failedWrite({ code: "no_leader", detail: "Nobody leads." })).toBe(
    "Nothing was written: Nobody leads.",
  );
});
