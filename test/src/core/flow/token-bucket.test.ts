import { expect, test } from "vitest";
import { TokenBucket } from "../../../../src/core/flow/limits.ts";

test("a bucket pays off its debt at its rate, and never holds more than one second's worth", () => {
  const bucket = new TokenBucket(10);
  bucket.take(30, 0);
  expect([0, 2_000, 2_100].map((nowMs) => bucket.waitMs(1, nowMs))).toEqual([2_100, 100, 0]);
  expect([10, 11].map((tokens) => bucket.waitMs(tokens, 60_000))).toEqual([0, 100]);
});

test("a rate of 0 is unlimited", () => {
  const bucket = new TokenBucket(0);
  bucket.take(1e9, 0);
  expect(bucket.waitMs(1, 0)).toBe(0);
});
