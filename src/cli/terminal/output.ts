/**
 * All output to stdout goes through here. Text for humans is escaped line by line wherever it goes,
 * so that a stored string cannot forge a line. Data is exact in a pipe or a file, and escaped on a
 * terminal.
 */
import { exactJson } from "../../base/exact-json.ts";
import { styled } from "./messages.ts";
import { type Cell, columns, forTerminal, printable } from "./text.ts";

/** `table` is for humans. The others are stable formats for programs. */
export const formats = ["table", "json", "jsonl", "yaml", "raw"] as const;
export type Format = (typeof formats)[number];

/** A subcommand's output, in every format. */
export type Report = {
  /** For `json` and `yaml`. */
  readonly data: unknown;
  /** For `jsonl`: one line per item. Default: a single line with `data`. */
  readonly items?: readonly unknown[];
  /**
   * For `raw`: just what a script needs, such as a value or names. Text gets a final newline if it
   * has none.
   */
  readonly raw: string | Uint8Array;
  /** For `table`: one line, several lines, or a table. */
  readonly human:
    | string
    | readonly string[]
    | {
        readonly headers: readonly string[];
        readonly rows: readonly (readonly Cell[])[];
        readonly cellMax?: number;
      };
};

export async function print(report: Report, format: Format): Promise<void> {
  switch (format) {
    case "json":
      return writeLine(exactJson.stringify(report.data, bytesAsBase64, 2));
    case "jsonl":
      for (const item of report.items ?? [report.data])
        writeLine(exactJson.stringify(item, bytesAsBase64));
      return;
    case "yaml": {
      const { exactYaml } = await import("../../isomorphic/formats/exact-yaml.ts");
      // Passed as text, because in the bundled CLI a lazily loaded module has its own ExactNumber
      // class.
      return writeLine(exactYaml.fromJson(exactJson.stringify(report.data, bytesAsBase64)));
    }
    case "raw":
      return typeof report.raw === "string" ? writeLine(report.raw) : writeData(report.raw);
    case "table":
      return writeLine(linesOf(report.human).join("\n"));
    default:
      return format satisfies never;
  }
}

/** Lays out and escapes the `table` form of a report. */
function linesOf(human: Report["human"]): readonly string[] {
  if (typeof human === "string") return [printable(human)];
  if (!("rows" in human)) return human.map(printable);
  if (human.rows.length === 0) return [];
  const [headers = "", ...rows] = columns(human.headers, human.rows, human.cellMax);
  return [styled(process.stdout, "bold", headers), ...rows];
}

/** Writes text for humans. Each item is exactly one line, whatever characters it contains. */
export function writeLines(lines: readonly string[], style?: "bold"): void {
  const shown = lines.map((line) =>
    style === undefined ? printable(line) : styled(process.stdout, style, printable(line)),
  );
  process.stdout.write(shown.map((line) => `${line}\n`).join(""));
}

/** Replaces the terminal's content with `parts`. */
export function redraw(...parts: readonly Report["human"][]): void {
  // Cursor home, erase the rest of each line, erase below. Clearing the screen first would flicker.
  process.stdout.write(`\u001b[H${parts.flatMap(linesOf).join("\u001b[K\n")}\u001b[K\n\u001b[J`);
}

/**
 * Formats a value for scripts: a string without quotes, bytes as they are, and anything else as one
 * line of JSON.
 */
export function rawOf(value: unknown): string | Uint8Array {
  return typeof value === "string" || value instanceof Uint8Array
    ? value
    : exactJson.stringify(value);
}

/**
 * Formats a value on one line for humans. Strings keep their quotes, so that "1" differs from 1.
 */
export function formatValue(value: unknown): string {
  if (value === undefined) return "";
  return value instanceof Uint8Array ? `<${value.length} bytes>` : exactJson.stringify(value);
}

function bytesAsBase64(_name: string, value: unknown): unknown {
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString("base64") } : value;
}

function writeLine(text: string): void {
  if (text !== "") writeData(text.endsWith("\n") ? text : `${text}\n`);
}

/**
 * Writes data: byte for byte to a pipe or a file, and with control characters escaped to a
 * terminal.
 */
export function writeData(data: string | Uint8Array): void {
  process.stdout.write(process.stdout.isTTY ? forTerminal(Buffer.from(data).toString()) : data);
}
