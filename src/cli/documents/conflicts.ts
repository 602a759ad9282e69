import { type FieldChange, threeWay } from "../../isomorphic/changes/three-way.ts";
import type { ShowValue } from "../cluster/masking.ts";
import { columns, truncateLine } from "../terminal/text.ts";

const displayLengthMax = 40;

/** Returns a table of the base, their and your value for each changed field. */
export function conflictLines(
  key: string,
  versions: {
    readonly base: unknown;
    readonly theirs: unknown;
    readonly yours: unknown;
  },
  show: ShowValue,
): readonly string[] {
  return fieldLines(key, threeWay(versions), show);
}

/** As `conflictLines`, for fields that have been compared. */
export function fieldLines(
  key: string,
  fields: readonly FieldChange[],
  show: ShowValue,
): readonly string[] {
  const shown = (value: unknown) =>
    value === undefined ? "(absent)" : truncateLine(show(key, value), displayLengthMax);
  const rows = fields.map(({ path, base, theirs, yours, isConflict }) => [
    path === "" ? "(value)" : path,
    shown(base),
    shown(theirs),
    shown(yours),
    isConflict ? "conflict" : "",
  ]);
  return columns(["FIELD", "BASE", "THEIRS", "YOURS", ""], rows);
}
