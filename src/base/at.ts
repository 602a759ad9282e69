import { InvariantViolation } from "./assert.ts";

/** Throws InvariantViolation if there is no element at `index`. */
export function at<T>(items: readonly T[], index: number): T {
  const item = items[index];
  if (item === undefined) throw new InvariantViolation(`no item at ${index} of ${items.length}`);
  return item;
}
