/** Fits a table to a terminal. It is loaded on demand, because string-width is slow to load. */
import widthOf from "string-width";
import { repairSegmenter } from "./segmenter.ts";
import type { Column, Table } from "./table.ts";
import { type Cell, plural, printable, truncateLine, wordsOf, wrap } from "./text.ts";

type Color = "green" | "yellow" | "red";

export type Screen = {
  readonly width: number;
  readonly nowMs: number;
  readonly style: (format: Color | "bold", text: string) => string;
};

const gap = "  ";
const belowIndent = "    ";
const ellipsis = "...";
const absent = "-";
/** A narrower column of text would show too little of it. */
const shortenedWidthMin = 16;
const wrappedWidthMin = 24;

repairSegmenter();
const graphemes = new Intl.Segmenter();

const stateColors: readonly (readonly [Color, RegExp])[] = [
  ["green", /^(ok|current|leader|succeeded|approved)\b/],
  [
    "yellow",
    /^(warning|behind|candidate|preCandidate|recovering|overloaded|waiting|interrupted|paused|cancelled)\b/,
  ],
  [
    "red",
    /^(wrong|unreachable|disconnected|replaced|failing|overdue|hung|ahead|failed|timed out|rejected|conflict)\b/,
  ],
];

/** A column with its escaped cells. */
type Measured = Column & {
  readonly cells: readonly string[];
  readonly isNumeric: boolean;
  /** For each cell, the least width in which it can be shown. */
  readonly needs: readonly number[];
  readonly widthMin: number;
  readonly widthMax: number;
};

type Sized = Measured & { width: number };
type Arrangement = { readonly beside: readonly Measured[]; readonly below: readonly Measured[] };

/**
 * Returns the lines of `table`, escaped and styled. A line is wider than the screen only for a key
 * or a word that does not fit. The terminal then breaks it, so that it can be copied in one piece.
 */
export function layOut(table: Table, screen: Screen): readonly string[] {
  const { beside, below } = arrange(measure(table, screen.nowMs), screen.width);
  const sized = distribute(beside, screen.width);
  const header = aligned(
    sized,
    sized.map(({ name }) => name),
    screen,
  );
  return [
    ...header.map((line) => screen.style("bold", line)),
    ...table.rows.flatMap((_, row) => [
      ...rowLines(sized, row, screen),
      ...belowLines(below, row, screen.width),
    ]),
  ];
}

function measure({ headers, rows, cellMax = 200 }: Table, nowMs: number): readonly Measured[] {
  return headers.map((header, index) => {
    const column: Column = typeof header === "string" ? { name: header } : header;
    const given = rows.map((row) => row[index] ?? null);
    const cells = given.map((cell) => textOf(cell, column, { nowMs, cellMax }));
    const needs = cells.map((cell) => needOf(cell, column));
    return {
      ...column,
      cells,
      needs,
      isNumeric: given.every((cell) => typeof cell !== "string"),
      widthMin: largest(needs, column.name.length),
      widthMax: largest(widthsOf(cells), column.name.length),
    };
  });
}

function textOf(
  cell: Cell,
  { kind }: Column,
  { nowMs, cellMax }: { readonly nowMs: number; readonly cellMax: number },
): string {
  const text = String(cell ?? absent);
  if (kind === "age" && /^\d{4}-\d\d-\d\dT/.test(text)) return ageText(nowMs - Date.parse(text));
  return kind === "shortened" ? truncateLine(text, cellMax) : printable(text);
}

function ageText(ms: number): string {
  const seconds = Math.floor(Math.abs(ms) / 1_000);
  if (seconds === 0) return "just now";
  return ms < 0 ? `in ${spanText(seconds)}` : `${spanText(seconds)} ago`;
}

function spanText(seconds: number): string {
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3_600)} h`;
  return plural(Math.floor(seconds / 86_400), "day");
}

function needOf(cell: string, { kind }: Column): number {
  const width = widthOf(cell);
  if (kind === "shortened") return Math.min(width, shortenedWidthMin);
  if (kind === "wrapped") return Math.min(width, largest(widthsOf(wordsOf(cell)), wrappedWidthMin));
  return width;
}

/** Decides which columns stand beside each other, and which go below their row. */
function arrange(all: readonly Measured[], width: number): Arrangement {
  const movable = all.filter(({ ifNarrow }) => ifNarrow === "below");
  const omissible = all.filter(({ ifNarrow }) => ifNarrow === "omit");
  for (const below of [[], movable]) {
    for (let kept = omissible.length; kept >= 0; kept--) {
      const gone = [...below, ...omissible.slice(kept)];
      const beside = all.filter((column) => !gone.includes(column));
      if (spareWidth(beside, width) >= 0) return { beside, below };
    }
  }

  // One very long key must not break up every row, so it overflows its column instead.
  const staying = all.filter((column) => !movable.includes(column));
  const beside = staying.map((column) => {
    if (column.kind !== undefined)
      return { ...column, widthMin: Math.min(column.widthMin, Math.ceil(width / 2)) };
    const ordinary = column.needs.filter((need) => need <= width / 2);
    const widthMin = largest(ordinary, column.name.length);
    return { ...column, widthMin, widthMax: widthMin };
  });
  while (beside.length > 1 && spareWidth(beside, width) < 0) beside.pop();
  return { beside, below: [...staying.slice(beside.length), ...movable] };
}

function spareWidth(columns: readonly Measured[], width: number): number {
  return columns.reduce((spare, { widthMin }) => spare - widthMin - gap.length, width + gap.length);
}

/**
 * Gives the spare width to the columns that have more to show: first to those that would wrap, and
 * then to the narrowest.
 */
function distribute(columns: readonly Measured[], width: number): readonly Sized[] {
  const sized = columns.map((column) => ({ ...column, width: column.widthMin }));
  for (let spare = spareWidth(columns, width); spare > 0; spare--) {
    const wanting = sized
      .filter((one) => one.width < one.widthMax)
      .sort((a, b) => a.width - b.width);
    const next = wanting.find(({ kind }) => kind === "wrapped") ?? wanting[0];
    if (next === undefined) break;
    next.width += 1;
  }
  return sized;
}

function rowLines(columns: readonly Sized[], row: number, screen: Screen): readonly string[] {
  const parts = columns.map(({ cells, kind, width }) => {
    const cell = cells[row] ?? "";
    if (kind === "wrapped") return wrap(cell, width, widthOf);
    return [kind === "shortened" ? shorten(cell, width) : cell];
  });
  const height = Math.max(...parts.map(({ length }) => length));
  return Array.from({ length: height }, (_, line) => parts.map((part) => part[line] ?? "")).flatMap(
    (texts) => aligned(columns, texts, screen),
  );
}

/** Puts each text in its column. After one that overflows, the rest continue on a new line. */
function aligned(columns: readonly Sized[], texts: readonly string[], { style }: Screen): string[] {
  const lines: string[] = [];
  let line = "";
  let end = 0;
  for (const [index, { kind, width, isNumeric }] of columns.entries()) {
    const text = texts[index] ?? "";
    const color = kind === "state" && stateColors.find(([, words]) => words.test(text))?.[0];
    const shown = color ? style(color, text) : text;
    const spare = width - widthOf(text);
    end += width + gap.length;
    if (spare < 0) {
      lines.push(line + shown);
      line = " ".repeat(end);
    } else line += (isNumeric ? " ".repeat(spare) + shown : shown + " ".repeat(spare)) + gap;
  }
  return [...lines, line.trimEnd()].filter((one) => one !== "");
}

/** Shows the cells with their column names, as many on a line as fit. */
function belowLines(columns: readonly Measured[], row: number, screenWidth: number): string[] {
  const width = screenWidth - belowIndent.length;
  const lines: string[] = [];
  for (const { name, kind, cells } of columns) {
    const cell = cells[row] ?? "";
    if (cell === "" || cell === absent) continue;
    const field = name === "" ? cell : `${name.toLowerCase()}: ${cell}`;
    const joined = `${lines.at(-1)}${gap}${field}`;
    if (lines.length > 0 && widthOf(joined) <= width) lines.splice(-1, 1, joined);
    else if (kind === "wrapped") lines.push(...wrap(field, width, widthOf));
    else lines.push(kind === "shortened" ? shorten(field, width) : field);
  }
  return lines.map((line) => belowIndent + line);
}

function shorten(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  let spare = width - ellipsis.length;
  // Segmenting is slow, and a list may have 100,000 values.
  if (/^[ -~]*$/.test(text)) return text.slice(0, Math.max(0, spare)) + ellipsis;
  let kept = "";
  for (const { segment } of graphemes.segment(text)) {
    spare -= widthOf(segment);
    if (spare < 0) break;
    kept += segment;
  }
  return kept + ellipsis;
}

function widthsOf(texts: readonly string[]): readonly number[] {
  return texts.map((text) => widthOf(text));
}

/** `Math.max` cannot take as many arguments as a table has rows. */
function largest(numbers: readonly number[], least: number): number {
  return numbers.reduce((a, b) => Math.max(a, b), least);
}
