import { InvariantViolation } from "./assert.ts";

declare const brand: unique symbol;

/**
 * A nominal type, so that a term cannot be passed as an index, for example. Each brand has one
 * constructor function.
 */
export type Brand<Base, Name extends string> = Base & { readonly [brand]: Name };

/** Asserts that `value` is a safe integer >= 0 and returns it; `name` is used in the message. */
export function toCount(value: number, name: string): number {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new InvariantViolation(`${name} ${value} is not a safe integer >= 0`);
  return value;
}
