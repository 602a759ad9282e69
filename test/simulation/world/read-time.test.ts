import { expect, test } from "vitest";
import { StagedTables } from "../../../src/core/machine/state/staged-tables.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { scripted } from "../scripted.ts";
import { ReadTime } from "./read-time.ts";

test("a checkpointed row costs time, and a staged row costs none", () => {
  const checkpointed = new MemoryTables();
  const keys = Array.from({ length: 1000 }, (_, i) => `k${i}`);
  for (const key of keys) checkpointed.put("deletions", key, true);
  const time = new ReadTime(checkpointed);
  const staged = new StagedTables(time.tables);
  for (const key of keys) staged.insert("deadlines", key, true);
  expect([...staged.range("deadlines", {})]).toHaveLength(1000);
  expect(time.charge(0)).toBe(0);

  expect([...staged.range("deletions", {})]).toHaveLength(1000);
  expect(time.charge(0)).toBeCloseTo(10, 0);
  expect(time.charge(20)).toBe(0);
});

test("a node that reads 100,000 rows in one event is blocked for a second", async () => {
  const { node, pass, runUntil } = scripted(1);
  await pass();
  const { process } = node(0);
  node(0).enter(process, () => {
    for (let i = 0; i < 100_000; i++) process.service.inside.tables.get("config", `absent${i}`);
  });
  expect(await runUntil(() => !node(0).paused, 990)).toBe(false);
  expect(await runUntil(() => !node(0).paused, 20)).toBe(true);
});
