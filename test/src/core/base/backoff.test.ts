import { expect, test } from "vitest";
import { backoffMs } from "../../../../src/core/base/backoff.ts";

test("the delay doubles up to its limit", () => {
  expect([0, 1, 2, 3].map((retry) => backoffMs(retry, 20, 100))).toEqual([20, 40, 80, 100]);
});

test("the delay stays a number after any number of retries", () => {
  expect(backoffMs(Number.POSITIVE_INFINITY, 20, 100)).toBe(100);
  expect(backoffMs(2_000, 0, 100)).toBe(0);
});
