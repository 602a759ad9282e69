import { type FieldChange, threeWay } from "../../shared/changes/three-way.ts";
import type { ShowValue } from "../cluster/masking.ts";
import { column, type Table } from "../terminal/table.ts";
import { truncateLine } from "../terminal/text.ts";

const displayLengthMax = 40;

/** Returns a table of the base, their and your value for each changed field. */
export function conflictTable(
  key: string,
  versions: {
    readonly base: unknown;
    readonly theirs: unknown;
    readonly yours: unknown;
  },
  show: ShowValue,
): Table {
  return fieldTable(key, threeWay(versions), show);
}

/** As `conflictTable`, for fields that have been compared. */
export function fieldTable(key: string, fields: readonly FieldChange[], show: ShowValue): Table {
  const shown = (value: unknown) =>
    value === undefined ? "(absent)" : truncateLine(show(key, value), displayLengthMax);
  const rows = fields.map(({ path, base, theirs, yours, isConflict }) => [
    path === "" ? "(value)" : path,
    shown(base),
    shown(theirs),
    shown(yours),
    isConflict ? "conflict" : "",
  ]);
  return {
    headers: [
      "FIELD",
      column.wrapped("BASE", "below"),
      column.wrapped("THEIRS", "below"),
      column.wrapped("YOURS", "below"),
      column.state(""),
    ],
    rows,
  };
}
