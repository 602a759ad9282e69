/**
 * Checks 100,000 pairs of a role and a request. `make access PAIRS=10000000 SEED=7` checks more.
 */
import { expect, test } from "vitest";
import { seededRandom } from "../../../chaos/fuzz/frames.ts";
import { tryAccess } from "./oracle.ts";

test("no caller sees or changes more than its role grants, or is denied what it grants", {
  timeout: 120_000,
}, () => {
  const { pairs, denied } = tryAccess(100_000, seededRandom(Number(process.env["SEED"] ?? 1)));
  // Both outcomes must be frequent, or the generated roles test nothing.
  expect([pairs, denied > 20_000, denied < 90_000]).toEqual([100_000, true, true]);
});
