/**
 * All output to stdout goes through here. Text for people is escaped line by line wherever it goes, so that a stored string cannot forge a line.
 * Data is exact in a pipe or a file, and escaped on a terminal.
 */
import { exactJson } from "../../base/exact-json.ts";
import { styled } from "./messages.ts";
import { type Cell, columns, forTerminal, printable } from "./text.ts";

/** `table` is for people; the others are for programs, and keep their form. */
export const formats = ["table", "json", "jsonl", "yaml", "raw"] as const;
/** One of them. */
export type Format = (typeof formats)[number];

/** What a verb has to show, for every format. */
export type Report = {
  /** For `json` and `yaml`. */
  readonly data: unknown;
  /** For `jsonl`: a line for each; by default one with `data`. */
  readonly items?: readonly unknown[];
  /** For `raw`: the one thing that a script wants, such as a value or names. A line break is added to text that has none. */
  readonly raw: string | Uint8Array;
  /** For `table`: one line, several lines, or a table. */
  readonly people:
    | string
    | readonly string[]
    | { readonly heads: readonly string[]; readonly rows: readonly (readonly Cell[])[] };
};

/** Writes `report` to stdout. */
export async function print(report: Report, format: Format): Promise<void> {
  switch (format) {
    case "json":
      return writeLine(exactJson.stringify(report.data, bytesAsBase64, 2));
    case "jsonl":
      for (const item of report.items ?? [report.data]) writeLine(exactJson.stringify(item, bytesAsBase64));
      return;
    case "yaml": {
      const { exactYaml } = await import("../documents/exact-yaml.ts");
      // As text: in the built command, a file that is loaded later has a class of its own for exact numbers.
      return writeLine(exactYaml.fromJson(exactJson.stringify(report.data, bytesAsBase64)));
    }
    case "raw":
      return typeof report.raw === "string" ? writeLine(report.raw) : writeData(report.raw);
    case "table":
      return writeLine(linesOf(report.people).join("\n"));
    default:
      return format satisfies never;
  }
}

/** Lays out and escapes the `table` form of a report. */
function linesOf(people: Report["people"]): readonly string[] {
  if (typeof people === "string") return [printable(people)];
  if (!("rows" in people)) return people.map(printable);
  if (people.rows.length === 0) return [];
  const [heads = "", ...rows] = columns(people.heads, people.rows);
  return [styled(process.stdout, "bold", heads), ...rows];
}

/** Writes text for people. Each item is exactly one line, whatever characters it contains. */
export function writeLines(lines: readonly string[], style?: "bold"): void {
  const shown = lines.map((line) => (style === undefined ? printable(line) : styled(process.stdout, style, printable(line))));
  process.stdout.write(shown.map((line) => `${line}\n`).join(""));
}

/** Replaces the terminal's content with `parts`. */
export function redraw(...parts: readonly Report["people"][]): void {
  // Cursor home, erase the rest of each line, erase below. Clearing the screen first would flicker.
  process.stdout.write(`\u001b[H${parts.flatMap(linesOf).join("\u001b[K\n")}\u001b[K\n\u001b[J`);
}

/** A value as a script wants it: a string without quotes, bytes as they are, everything else as JSON on one line. */
export function rawOf(value: unknown): string | Uint8Array {
  return typeof value === "string" || value instanceof Uint8Array ? value : exactJson.stringify(value);
}

/** A value on one line for people, who must be able to tell the string "1" from the number. */
export function shownValue(value: unknown): string {
  if (value === undefined) return "";
  return value instanceof Uint8Array ? `<${value.length} bytes>` : exactJson.stringify(value);
}

function bytesAsBase64(_name: string, value: unknown): unknown {
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString("base64") } : value;
}

function writeLine(text: string): void {
  if (text !== "") writeData(text.endsWith("\n") ? text : `${text}\n`);
}

/** Writes data: byte for byte to a pipe or a file, and with control characters escaped to a terminal. */
export function writeData(data: string | Uint8Array): void {
  process.stdout.write(process.stdout.isTTY ? forTerminal(Buffer.from(data).toString()) : data);
}
