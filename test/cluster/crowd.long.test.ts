import { expect, test } from "vitest";
import { queueLengthMax } from "../../src/core/machine/limits.ts";
import { measureUse } from "../bench/process-memory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { handOff } from "./crowd.ts";

test("with 10,000 waiters a handoff is one entry and wakes one of them", {
  timeout: 180_000,
}, async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const plan = { contenders: queueLengthMax + 1, handoffs: 200, again: false };
  const { result, use } = await measureUse(cluster, () => handOff(cluster, plan));
  expect(result.fences).toEqual([...new Set(result.fences)].sort((a, b) => a - b));
  expect(result.fences).toHaveLength(plan.handoffs + 1);
  // The remainder is clock entries.
  expect(result.entriesEach).toBeLessThan(1.5);
  expect(use.memoryMib.filter(({ before, most }) => most - before > 400)).toEqual([]);
});
