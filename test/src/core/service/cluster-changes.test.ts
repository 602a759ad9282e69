import { expect, test, vi } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { changeMembership } from "../../../../src/core/service/cluster/cluster-changes.ts";
import { anyone } from "../../../../src/core/service/service.ts";

test("a leader that was blocked past the deadline refuses a lagging learner without another wait", async () => {
  let nowMs = 0;
  const refusal = { kind: "notCaughtUp", lagEntries: 96 };
  const raft = {
    options: { electionTicks: 20, tickMs: 50 },
    status: { role: "leader", membership: { voters: ["n1"], learners: ["n2"] } },
    promotionError() {
      nowMs = 6_000;
      return refusal;
    },
  };
  const node = {
    authorizer: { mayChangeCluster: async () => ok(null) },
    clock: { monotonicMs: () => nowMs },
    driver: { raft, tables: { get: () => undefined } },
    nextTick: vi.fn(),
  };
  const options = { caller: anyone, timeoutMs: 5_000 };
  const result = await changeMembership(node, { kind: "promote", id: "n2" }, options);
  expect(result).toEqual({ kind: "refused", refusal });
  expect(node.nextTick).not.toHaveBeenCalled();
});
