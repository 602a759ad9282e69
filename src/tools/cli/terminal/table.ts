/** Describes a table. `layOut` fits it to a terminal, and a pipe gets every column as it is. */
import { type Cell, columns } from "./text.ts";

export type Column = {
  readonly name: string;
  /**
   * How a terminal shows the cells. By default they stay whole, as a key or an ID must.
   *
   * - `shortened`: a value or a comment, which may end with an ellipsis.
   * - `wrapped`: text that must be complete, and may continue on the next line after a word.
   * - `age`: an ISO time, shown as `3 min ago` or `in 2 h`. Other text is shown as it is.
   * - `state`: one of Keyhold's own words for a state, in its color.
   */
  readonly kind?: "shortened" | "wrapped" | "age" | "state";
  /** Whether the column is left out or moves below its row, if the terminal is too narrow. */
  readonly ifNarrow?: "omit" | "below";
};

export type Table = {
  readonly headers: readonly (string | Column)[];
  readonly rows: readonly (readonly Cell[])[];
  /** The most characters that a pipe gets of one cell. Default: 200. */
  readonly cellMax?: number;
};

type ColumnFactory = (name: string, ifNarrow?: Column["ifNarrow"]) => Column;

function factoryOf(kind?: Column["kind"]): ColumnFactory {
  return (name, ifNarrow) => ({ name, ...(kind && { kind }), ...(ifNarrow && { ifNarrow }) });
}

/** Makes the columns of each kind, as in `column.age("UPDATED", "omit")`. */
export const column: Readonly<Record<NonNullable<Column["kind"]> | "whole", ColumnFactory>> = {
  whole: factoryOf(),
  shortened: factoryOf("shortened"),
  wrapped: factoryOf("wrapped"),
  age: factoryOf("age"),
  state: factoryOf("state"),
};

/** The lines for a pipe or a file. Scripts parse them, so they must not change. */
export function pipedLines({ headers, rows, cellMax }: Table): readonly string[] {
  const names = headers.map((header) => (typeof header === "string" ? header : header.name));
  return columns(names, rows, cellMax);
}
