/** What the tests of both fenced stores share. */
import { setLossCheck } from "../../openapi/client/locks/fences.ts";

/** Each pair is a fence and the next one, where a wrong type would confuse or reverse the two. */
export const neighbouringFences = [
  [1, 2],
  // Text
  [9, 10],
  [99, 100],
  // 32 bits, with and without a sign
  [2_147_483_647, 2_147_483_648],
  [4_294_967_295, 4_294_967_296],
  // Lua prints 14 digits
  [99_999_999_999_999, 100_000_000_000_000],
  [100_000_000_000_000, 100_000_000_000_001],
  // The highest safe integer
  [9_007_199_254_740_990, 9_007_199_254_740_991],
];

/** The hold of a set, from the fences of its locks by name. */
export function holdOfSet(fences: Record<string, number>, storeId = "s1") {
  const entries = Object.entries(fences);
  const [[name, fence]] = entries;
  return { name, fence, storeId, ttlMs: 60_000, fences: new Map(entries) };
}

/** A hold that is lost at the moment of `lose`. A real one learns of its loss at any later time. */
export function losable<Fields extends object>(fields: Fields) {
  const hold = { ...fields };
  const loss = Object.assign(new Error("the lock was broken"), { code: "lock_lost" });
  return { hold, lose: () => setLossCheck(hold, () => loss) };
}
