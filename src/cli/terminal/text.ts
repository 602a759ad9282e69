/**
 * This file makes text that a terminal can show: what comes from the store must not move the cursor, and columns must stand in line.
 */

/** Everything that a terminal could take for a command, or that reorders what is read: control characters, and marks of direction. */
const unsafe = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;

function escaped(char: string): string {
  return char === "\n" ? "\\n" : `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Makes `text` one harmless line by writing such characters as JSON escapes: `\n`, `\u001b`. */
export function printable(text: string): string {
  return text.replace(unsafe, escaped);
}

/** Like `printable`, but keeps tabs and line ends (LF and CRLF). For documents and values that a terminal shows. */
export function forTerminal(text: string): string {
  return text.replace(unsafe, (char, at: number) => (/^(\t|\r?\n)/.test(text.slice(at, at + 2)) ? char : escaped(char)));
}

/** Like `printable`, shortened to at most `lengthMax` characters. */
export function inOneLine(text: string, lengthMax: number): string {
  const line = printable(text);
  const characters = [...line];
  return characters.length <= lengthMax ? line : `${characters.slice(0, lengthMax - 3).join("")}...`;
}

/** A cell of a table. */
export type Cell = string | number | null;

/** Lines whose columns are two spaces apart; numbers stand to the right, and the last column is as long as it is. */
export function columns(heads: readonly string[], rows: readonly (readonly Cell[])[]): readonly string[] {
  const lines = [heads, ...rows].map((row) => row.map((cell) => inOneLine(cell === null ? "-" : String(cell), 200)));
  const widths = heads.map((_, column) => lines.reduce((width, line) => Math.max(width, [...(line[column] ?? "")].length), 0));
  const isNumeric = heads.map(
    (_, column) => rows.length > 0 && rows.every((row) => typeof row[column] === "number" || row[column] === null),
  );
  return lines.map((line) =>
    line
      .map((cell, column) => {
        const room = " ".repeat((widths[column] ?? 0) - [...cell].length);
        return isNumeric[column] === true ? room + cell : cell + room;
      })
      .join("  ")
      .trimEnd(),
  );
}

/** A byte count for people: `12 kB`. */
export function bytesText(bytes: number): string {
  const units = ["B", "kB", "MB", "GB"];
  const power = bytes < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log10(bytes) / 3));
  const value = bytes / 1000 ** power;
  return `${value < 10 && power > 0 ? value.toFixed(1) : Math.round(value)} ${units[power]}`;
}

/** Milliseconds for people: `900 ms`, `12.5 s`, `3 min`. */
export function timeText(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 120_000) return `${Math.round(ms / 100) / 10} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}
