import { expect, test } from "vitest";
import { ok } from "../../../../../src/core/base/result.ts";
import { adminTokenFindings } from "../../../../../src/tools/shared/doctor/admin-tokens.ts";
import { findingsOf } from "../../../../../src/tools/shared/doctor/findings.ts";
import { jobFindings } from "../../../../../src/tools/shared/doctor/jobs.ts";
import { viewFrom } from "../../../../../src/tools/shared/doctor/view.ts";
import { ordinaryStatus } from "../../../../kit/status.ts";

const listOf = (count: number, item: object) => async () =>
  ok({ items: Array(count).fill(item), cursor: null });

function ofIdentities({ principals = 1, tokens = 1, expiresAt = null }) {
  const identity = {
    whoami: async () => ok({ principal: "admin" }),
    principals: listOf(principals, { name: "admin", roles: ["admin"] }),
    tokens: listOf(tokens, { principal: "admin", expiresAt }),
  };
  return adminTokenFindings({ identity }, 1);
}

function ofMembers(length: number, removed: number) {
  const members = Array.from({ length }, (_, i) => ({ id: `n${i}`, kind: "voter", peerUrl: "" }));
  const status = {
    ...ordinaryStatus,
    nodeId: "n0",
    leaderId: "n0",
    members,
    removed: Array(removed),
  };
  return findingsOf(viewFrom(status, [status]), []);
}

const findings = {
  jobs: (count: number) => jobFindings({ jobs: { list: listOf(count, { health: "ok" }) } }, String),
  principals: (principals: number) => ofIdentities({ principals }),
  tokens: (tokens: number) => ofIdentities({ tokens }),
  "expired tokens": (tokens: number) => ofIdentities({ tokens, expiresAt: "1970-01-01T00:00Z" }),
  members: (count: number) => ofMembers(count, 0),
  "removed members": (count: number) => ofMembers(3, count),
};

test.each([
  [1_599, "jobs", /^$/],
  [1_600, "jobs", /^warning .* 1,600 of at most 2,000 jobs$/],
  [2_000, "jobs", /^warning .* rejects new ones$/],
  [8_000, "principals", /^warning .* 10,000 principals$/],
  [8_000, "tokens", /^warning .* 10,000 tokens$/],
  [10_000, "expired tokens", /^$/],
  [14, "members", /^note /],
  [15, "members", /^warning /],
  [6_551, "removed members", /^warning .* 6,554 of at most 8,192/],
])("with %i %s, doctor reports %s", async (count, things, expected) => {
  const lines = (await findings[things](count)).map(
    (one) => `${one.isNote ? "note" : one.level} ${one.what}`,
  );
  expect(lines.filter((line) => line.includes("of at most")).join()).toMatch(expected);
});
