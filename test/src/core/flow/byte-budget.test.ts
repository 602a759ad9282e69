import { expect, test } from "vitest";
import { ByteBudget } from "../../../../src/core/flow/limits.ts";

test("eviction takes the highest rank, then the oldest, and stops at the limit", () => {
  const budget = new ByteBudget<string>(25);
  for (const holder of ["old", "new", "slow", "newest"]) budget.add(holder, 10);
  expect(budget.evict((holder) => (holder === "slow" ? 1 : 0))).toEqual(["slow", "old"]);
  expect([[...budget.holders()], budget.bytes, budget.evictions]).toEqual([
    ["new", "newest"],
    20,
    2,
  ]);
});

test("waiters are woken one at a time, in order, and only when there is room", () => {
  const budget = new ByteBudget<string>(10);
  const woken: string[] = [];
  const [a, b, c] = ["a", "b", "c"].map((name) => () => void woken.push(name));
  budget.set("holder", 30);
  for (const wake of [a, b, c]) budget.wait(wake);
  budget.set("holder", 10);
  expect(woken).toEqual([]);
  budget.set("holder", 9);
  expect(woken).toEqual(["a"]);
  budget.cancelWait(b);
  budget.wakeNext();
  expect([woken, budget.isContended]).toEqual([["a", "c"], false]);
});
