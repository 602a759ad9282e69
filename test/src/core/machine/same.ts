/**
 * Assertions that are much faster than `expect` while they pass. Random histories compare a million
 * times.
 */
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";

/** As `expect(actual).toEqual(expected)`. */
export function expectSame(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected)) expect(actual).toEqual(expected);
}

/** As `expect(actual).toMatchObject(expected)`. */
export function expectWithin(actual: unknown, expected: object): void {
  if (!holds(actual, expected)) expect(actual).toMatchObject(expected);
}

/**
 * Whether `part` is in `whole`, by the own fields of plain objects and arrays; what is neither must
 * be the same.
 */
function holds(whole: unknown, part: unknown): boolean {
  if (Array.isArray(part))
    return (
      Array.isArray(whole) &&
      whole.length === part.length &&
      part.every((one, index) => holds(whole[index], one))
    );
  if (typeof part !== "object" || part === null || Object.getPrototypeOf(part) !== Object.prototype)
    return isDeepStrictEqual(whole, part);
  if (typeof whole !== "object" || whole === null) return false;
  return Object.entries(part).every(([name, one]) =>
    holds((whole as Readonly<Record<string, unknown>>)[name], one),
  );
}
