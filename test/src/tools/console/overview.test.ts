/** What the console shows to whom, without a browser. */
import { describe, expect, test } from "vitest";
import {
  byRevision,
  defaultFilter,
  matches,
} from "../../../../src/tools/console/activity/filter.ts";
import { adminPagesOf, denialOfView } from "../../../../src/tools/console/design/access.ts";
import {
  changeRequestsToReview,
  ownChangeRequests,
} from "../../../../src/tools/console/home/attention.ts";

const grant = (verbs: string, prefix = "", kind = "config") => ({
  kind,
  verbs: verbs.split(","),
  prefix,
});
const caller = (...grants) => ({ principal: "jwt:7", grants });
const anonymous = { principal: null, grants: [] };
const [ann, bob] = ["ann@example.org (jwt:7)", "bob@example.org (jwt:8)"];

describe("the views", () => {
  const all = "home config compare review rollouts activity locks leases cluster admin jobs";
  const keys = "home config compare rollouts activity";

  test.each([
    ["authentication off", anonymous, all],
    ["no permission", caller(), ""],
    ["one folder", caller(grant("read,write", "shop/")), keys],
    ["every key", caller(grant("read")), "home config compare review rollouts activity admin"],
    ["proposing only", caller(grant("write", "_staged/shop/")), "home review"],
    ["reading locks", caller(grant("read", "", "lock")), "locks jobs"],
    ["taking locks", caller(grant("acquire", "jobs/", "lock")), "leases"],
    ["the audit log", caller(grant("read", "", "audit")), "admin"],
  ])("with %s are those that show something", (_, permissions, expected) => {
    const usable = all.split(" ").filter((view) => !denialOfView(permissions, view));
    expect(usable.join(" ")).toBe(expected);
  });

  test("under Administration are those that the caller may read", () => {
    const permissions = caller(grant("read", "_policies/shop/"), grant("read", "", "cluster"));
    expect(adminPagesOf(permissions)).toEqual(["policies", "backups"]);
  });
});

describe("the requests on the first screen", () => {
  const nowMs = Date.parse("2026-12-20T00:00Z");
  const request = (id: number, proposer: string | null, fields = {}) => ({
    id,
    proposer,
    state: "pending",
    keys: ["prod/a"],
    size: 1,
    updatedAt: "2026-12-19T00:00Z",
    ...fields,
  });
  const ids = (requests) => requests.map(({ id }) => id);
  const approver = caller(grant("read,write", "prod/"), grant("read,delete", "_staged/"));

  test("to review are those of others that the caller may approve as a whole, oldest first", () => {
    const requests = [
      request(7, "ann@example.org (jwt:9)"),
      request(6, ann),
      request(5, bob, { keys: ["prod/a", "other/b"], size: 2 }),
      request(4, bob, { size: 2 }),
      request(3, bob, { state: "rejected" }),
      request(2, bob),
    ];
    expect(ids(changeRequestsToReview(requests, approver))).toEqual([2, 7]);
    expect(changeRequestsToReview(requests, caller(grant("read")))).toEqual([]);
  });

  test("are all to review if authentication is off", () => {
    const requests = [request(1, null)];
    expect(ids(changeRequestsToReview(requests, anonymous))).toEqual([1]);
    expect(ownChangeRequests(requests, anonymous, nowMs)).toEqual([]);
  });

  test("of the caller are the pending ones and the past week's decisions, each once", () => {
    const old = "2026-12-01T00:00Z";
    const requests = [
      request(1, ann, { updatedAt: old }),
      request(2, ann),
      request(3, bob),
      request(2, ann, { state: "rejected" }),
      request(4, ann, { state: "approved", updatedAt: old }),
      request(5, ann, { state: "withdrawn" }),
    ];
    expect(
      ownChangeRequests(requests, approver, nowMs).map(({ id, state }) => `${id} ${state}`),
    ).toEqual(["2 rejected", "1 pending"]);
  });
});

describe("Activity", () => {
  const put = (key: string, fields = {}) => ({
    kind: "configPut",
    key,
    version: 2,
    revision: 9,
    at: new Date().toISOString(),
    author: bob,
    ...fields,
  });
  const changes = [
    put("plain", { author: ann }),
    put("approved", { review: { proposer: ann, decidedBy: bob } }),
    put("hits", { counter: true }),
    put("nightly/last-run"),
    put("keyhold/notify/ops"),
    put("_policies/prod/"),
    put("hotfix", { counter: true, override: { reason: "outage" } }),
  ];

  test.each([
    [{}, "plain approved _policies/prod/ hotfix"],
    [{ hasRoutine: true }, changes.map(({ key }) => key).join(" ")],
    [{ kind: "rules" }, "_policies/prod/"],
    [{ kind: "overrides" }, "hotfix"],
    [{ author: "ann@example.org" }, "plain approved"],
    [{ author: "jwt:7" }, "plain approved"],
    [{ author: ann }, "plain approved"],
  ])("with the filter %j shows %s", (filter, expected) => {
    const shown = changes.filter((change) => matches(change, { ...defaultFilter(), ...filter }));
    expect(shown.map(({ key }) => key).join(" ")).toBe(expected);
  });

  test("shows an approval once: as its write, or else as its closed proposal", () => {
    const closed = (key: string, revision: number) =>
      put(`_staged/${key}`, { kind: "configDeleted", revision, review: { state: "approved" } });
    const groups = byRevision([closed("a", 9), put("a"), put("b"), closed("a", 5)]);
    expect(groups.map((group) => group.map(({ key }) => key))).toEqual([["a", "b"], ["_staged/a"]]);
  });
});
