/**
 * Checks 30,000 pairs of a role and a request. `make access PAIRS=10000000 SEED=7` checks more.
 */
import { expect, test } from "vitest";
import { kindsByTag } from "../../../../src/machine/commands/table.ts";
import { seededRandom } from "../../../chaos/fuzz/frames.ts";
import { queryKinds } from "../query-kinds.ts";
import { tryAccess } from "./oracle.ts";

test("no caller sees or changes more than its role grants, or is denied what it grants", {
  timeout: 120_000,
}, () => {
  const { denied, succeeded } = tryAccess(30_000, seededRandom(Number(process.env["SEED"] ?? 1)));
  // Both outcomes must be frequent, or the generated roles test nothing.
  expect([denied > 6_000, denied < 27_000]).toEqual([true, true]);
  const rare = [...kindsByTag, ...queryKinds].filter((kind) => (succeeded[kind] ?? 0) < 10);
  expect(rare, "kinds whose draws in attempts.ts hardly ever succeed in world.ts").toEqual([]);
});
