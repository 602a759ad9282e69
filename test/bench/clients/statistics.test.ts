import { expect, test } from "vitest";
import { textOf } from "./report.ts";
import { mean, ratioOf } from "./statistics.ts";

test("a drift that meets both sides does not widen the interval", () => {
  expect(textOf(ratioOf([12, 36, 6], [10, 30, 5], mean))).toBe("1.20 (1.20 to 1.20)");
});

test("a rare, large cost counts in full", () => {
  expect(ratioOf([1, 1, 1, 9], [1, 1, 1, 1], mean).value).toBe(3);
});

test.each([3, 6, 12])(
  "the interval of %i noisy rounds has the true ratio in 95 of 100",
  (length) => {
    let state = 1;
    const random = () => {
      state = (state * 48_271) % 2_147_483_647;
      return state / 2_147_483_647;
    };
    const noisy = (rate: number) => Array.from({ length }, () => rate * (3 + random() + random()));
    const runs = Array.from({ length: 2_000 }, () => ratioOf(noisy(1.2), noisy(1), mean));
    const covered = runs.filter(({ low, high }) => low < 1.2 && high > 1.2).length / runs.length;
    expect(Math.abs(covered - 0.95)).toBeLessThan(0.015);
  },
);
