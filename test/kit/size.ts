const size = process.env["SIZE"] || "small";
if (size !== "small" && size !== "full") throw new Error(`SIZE must be small or full: ${size}`);

/**
 * The size of a long search: `small` in `make test`, and `full` in `make test-full`. For the
 * tests of `make test-deploy`, `make test-long` runs the full size.
 *
 * @example
 * await fc.assert(property, { numRuns: sized(20, 500) });
 */
export function sized<T>(small: T, full: T): T {
  return size === "full" ? full : small;
}

/** For a slow test that cannot be made smaller: `test.runIf(isFullSize)`. */
export const isFullSize = sized(false, true);

/** A long table: `count` evenly spaced rows at the small size, and every row at the full size. */
export function sizedRows<T>(count: number, rows: readonly T[]): readonly T[] {
  const few = rows.filter((_, index) => (index * count) % rows.length < count);
  return sized(few, rows);
}
