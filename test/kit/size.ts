const size = process.env["SIZE"] || "small";
if (size !== "small" && size !== "full") throw new Error(`SIZE must be small or full: ${size}`);

/**
 * The size of a long search: `small` in `make test`, and `full` in `make test-searches`, which runs
 * every file that imports this module.
 *
 * @example
 * fc.assert(property, { numRuns: sized(20, 500) });
 */
export function sized<T>(small: T, full: T): T {
  return size === "full" ? full : small;
}
