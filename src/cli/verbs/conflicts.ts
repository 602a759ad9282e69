/**
 * This file shows people a conflict: what they began with, what others made of it, and what they made of it.
 */
import { threeWay } from "../../editing/three-way.ts";
import { shownValue } from "../terminal/output.ts";
import { columns, inOneLine } from "../terminal/text.ts";

const shownLengthMax = 40;

/** A table with a line for each place that somebody changed. */
export function conflictLines(versions: {
  readonly base: unknown;
  readonly theirs: unknown;
  readonly yours: unknown;
}): readonly string[] {
  const shown = (value: unknown) => (value === undefined ? "(absent)" : inOneLine(shownValue(value), shownLengthMax));
  const rows = threeWay(versions).map(({ path, base, theirs, yours, isConflict }) => [
    path === "" ? "(value)" : path,
    shown(base),
    shown(theirs),
    shown(yours),
    isConflict ? "conflict" : "",
  ]);
  return columns(["FIELD", "BASE", "THEIRS", "YOURS", ""], rows);
}
