import { invisible } from "../../../core/base/invisible.ts";

/** Control characters, which a terminal could execute, and direction marks, which reorder text. */
const unsafe = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;
const unprintable = new RegExp(`[\\t\\n]|${invisible.source}`, "gu");

function escaped(char: string): string {
  if (char === "\n") return "\\n";
  return char.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/**
 * Makes `text` one harmless line that hides nothing. It writes control characters and invisible
 * characters as JSON escapes: `\n`, `\u001b`, `\u200b`.
 */
export function printable(text: string): string {
  return text.replace(unprintable, escaped);
}

/**
 * Escapes only control characters and direction marks, and keeps tabs and line ends (LF and CRLF).
 * For documents and values that a terminal shows.
 */
export function forTerminal(text: string): string {
  return text.replace(unsafe, (char, at: number) =>
    /^(\t|\r?\n)/.test(text.slice(at, at + 2)) ? char : escaped(char),
  );
}

/** Like `printable`, shortened to at most `lengthMax` characters. */
export function truncateLine(text: string, lengthMax: number): string {
  const line = printable(text);
  const characters = [...line];
  return characters.length <= lengthMax
    ? line
    : `${characters.slice(0, lengthMax - 3).join("")}...`;
}

/** A command in backticks, or `(make ...)`, counts as one word, so that it can be copied. */
const spacedWord = /( *)((?:`[^`]*`|\(make [^)]*\)|[^ ])+)/g;

/** The pieces of `text` that `wrap` never breaks. */
export function wordsOf(text: string): readonly string[] {
  return Array.from(text.matchAll(spacedWord), ([, , word = ""]) => word);
}

/** Breaks `text` at spaces into lines of at most `width`. A longer word gets a line of its own. */
export function wrap(
  text: string,
  width: number,
  widthOf: (text: string) => number = ({ length }) => length,
): readonly string[] {
  const lines: string[] = [];
  let line = "";
  for (const [spaced, , word = ""] of text.matchAll(spacedWord)) {
    if (line === "" || widthOf(line + spaced) <= width) line += spaced;
    else {
      lines.push(line);
      line = word;
    }
  }
  return [...lines, line];
}

/** A command to paste, as in "To retry it: keyhold job retry a". It ends with its message. */
const bareCommand = /(?<=:|[,;] run) (?:keyhold|chmod) .*/;

/**
 * Like `wrap`, for a message. Later lines are indented, so that a stored string cannot pose as a
 * message of its own. A command stays whole, because a shell would run its first line alone.
 */
export function wrapMessage(text: string, width: number): readonly string[] {
  const indent = "  ";
  const prose = text.replace(bareCommand, "");
  const isPreformatted = /^( |keyhold )/.test(text);
  const endsInsideBackticks = prose.split("`").length % 2 === 0;
  if (text.length <= width || isPreformatted || endsInsideBackticks) return [text];

  const command = prose === text ? [] : [text.slice(prose.length + 1)];
  return [...wrap(prose, width - indent.length), ...command].map((line, index) =>
    index === 0 ? line : indent + line,
  );
}

export type Cell = string | number | null;

/**
 * Aligns a table for a pipe. Columns are two spaces apart, numbers are right-aligned, and the last
 * column is not padded.
 */
export function columns(
  headers: readonly string[],
  rows: readonly (readonly Cell[])[],
  cellMax = 200,
): readonly string[] {
  const lines = [headers, ...rows].map((row) =>
    row.map((cell) => truncateLine(cell === null ? "-" : String(cell), cellMax)),
  );
  const widths = headers.map((_, column) =>
    lines.reduce((width, line) => Math.max(width, [...(line[column] ?? "")].length), 0),
  );
  const isNumeric = headers.map(
    (_, column) =>
      rows.length > 0 &&
      rows.every((row) => typeof row[column] === "number" || row[column] === null),
  );
  return lines.map((line) =>
    line
      .map((cell, column) => {
        const padding = " ".repeat((widths[column] ?? 0) - [...cell].length);
        return isNumeric[column] === true ? padding + cell : cell + padding;
      })
      .join("  ")
      .trimEnd(),
  );
}

/** Formats a count with its noun, such as `1 key` or `3 keys`. */
export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/**
 * Characters that mean nothing to sh, bash, zsh or fish. A leading `=` or `%` would expand in zsh
 * or fish.
 */
const plainWord = /^(?![=%])[\p{L}\p{M}\p{N}_@%+=:,./-]+$/u;

/** Whether a shell reads `text` as one literal word without quoting. */
export function isPlainWord(text: string): boolean {
  return plainWord.test(text);
}

/**
 * Quotes `text` as one literal shell word. Backslashes go outside the quotes, because fish
 * interprets them inside.
 */
export function shellWord(text: string): string {
  return isPlainWord(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`;
}

/**
 * Builds a `keyhold` command that is safe to paste into a shell. An operand is never read as a
 * flag.
 */
export function commandLine(
  subcommand: string,
  operands: readonly string[],
  flags: readonly string[] = [],
): string {
  const words = operands.some((operand) => operand.startsWith("-"))
    ? [...flags, "--", ...operands]
    : [...operands, ...flags];
  return `keyhold ${subcommand} ${words.map(shellWord).join(" ")}`;
}
