// Apart from the summary, so that a page without such a change does not load the diff library.
import { type Line, rowsOf } from "../changes/line-diff.ts";
import { listed, shortened } from "./summary.ts";

/** Counts lines as the diff below the summary does. */
export function changedLines(old: string, next: string): string {
  const rows = rowsOf(old, next);
  const shown = (line: Line | undefined) =>
    line === undefined ? "(none)" : shortened(line.text.trimStart() || "(empty)");
  return listed(
    rows.filter(({ isChanged }) => isChanged),
    ({ before, after }) =>
      `${rows.length > 1 ? `line ${(after ?? before)?.number}: ` : ""}${shown(before)} → ${shown(after)}`,
  );
}
