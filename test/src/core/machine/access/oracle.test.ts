/**
 * Checks up to 30,000 pairs of a role and a request. `make access PAIRS=10000000 SEED=7` checks more.
 */
import { expect, test } from "vitest";
import { kindsByTag } from "../../../../../src/core/machine/commands/table.ts";
import { seededRandom } from "../../../../chaos/fuzz/frames.ts";
import { seed } from "../../../../kit/replay.ts";
import { sized } from "../../../../kit/size.ts";
import { queryKinds } from "../query-kinds.ts";
import { tryAccess, tryVariants } from "./oracle.ts";

test("no caller sees or changes more than its role grants, or is denied what it grants", {
  timeout: 120_000,
}, () => {
  const pairs = sized(3_000, 30_000);
  const denied = tryAccess(pairs, seededRandom(seed));
  // Both outcomes must be frequent, or the generated roles test nothing.
  expect([denied > 0.2 * pairs, denied < 0.9 * pairs]).toEqual([true, true]);
});

test("every variant of every request succeeds with the least permissions, and stays within them", () => {
  const times = sized(3, 10);
  const successes = tryVariants(5_000, times, seededRandom(seed));
  const rare = [...kindsByTag, ...queryKinds, ...successes.keys()].filter(
    (variant) => (successes.get(variant) ?? 0) < times,
  );
  expect(rare, "variants whose draws in attempts.ts hardly ever succeed in world.ts").toEqual([]);
});
