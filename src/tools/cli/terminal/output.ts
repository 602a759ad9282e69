/**
 * All output to stdout goes through here. Text for humans is escaped line by line wherever it goes,
 * so that a stored string cannot forge a line. Data is exact in a pipe or a file, and escaped on a
 * terminal.
 */
import { exactJson } from "../../../core/base/exact-json.ts";
import { styled } from "./messages.ts";
import { pipedLines, type Table } from "./table.ts";
import { forTerminal, printable, truncateLine, wrap } from "./text.ts";

/** `table` is for humans. The others are stable formats for programs. */
export const formats = ["table", "json", "jsonl", "yaml", "raw"] as const;
export type Format = (typeof formats)[number];

/** One line of text, or a table. */
export type Block = string | Table;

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
  /** For `table`. */
  readonly human: Block | readonly Block[];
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
      const { exactYaml } = await import("../../shared/documents/exact-yaml.ts");
      // Passed as text, because in the bundled CLI a lazily loaded module has its own ExactNumber
      // class.
      return writeLine(exactYaml.fromJson(exactJson.stringify(report.data, bytesAsBase64)));
    }
    case "raw":
      return typeof report.raw === "string" ? writeLine(report.raw) : writeData(report.raw);
    case "table": {
      const { human } = report;
      if (typeof human === "object" && "rows" in human && human.rows.length === 0) return;
      // The lines are escaped already, and `writeData` would escape their styles too.
      const text = (await linesOf([human].flat(), process.stdout)).join("\n");
      if (text !== "") process.stdout.write(text.endsWith("\n") ? text : `${text}\n`);
      return;
    }
    default:
      return format satisfies never;
  }
}

/** Lays out and escapes `blocks` for `stream`. */
async function linesOf(blocks: readonly Block[], stream: NodeJS.WriteStream): Promise<string[]> {
  const hasTable = blocks.some((block) => typeof block !== "string");
  const terminal = hasTable && stream.isTTY ? await import("./layout.ts") : undefined;
  return blocks.flatMap((block) => {
    if (typeof block === "string") return printable(block);
    if (terminal === undefined) return pipedLines(block);
    return terminal.layOut(block, {
      width: widthOf(stream),
      nowMs: Date.now(),
      style: (format, text) => styled(stream, format, text),
    });
  });
}

/** A pseudo-terminal whose size was never set reports 0. */
function widthOf(terminal: NodeJS.WriteStream): number {
  return terminal.columns || 80;
}

/** Like `say`, for a message that contains tables. */
export async function sayBlocks(blocks: readonly Block[]): Promise<void> {
  console.error((await linesOf(blocks, process.stderr)).join("\n"));
}

/**
 * Returns `label` and `text` as one line. If stdout is a terminal, it wraps the text at words, and
 * indents it past the label.
 */
export function paragraph(text: string, label = ""): readonly string[] {
  if (!process.stdout.isTTY) return [label + text];
  return wrap(printable(text), widthOf(process.stdout) - label.length).map(
    (line, index) => (index === 0 ? label : " ".repeat(label.length)) + line,
  );
}

/** On a terminal, rewraps what is too wide in a help text. Examples stay whole, to be copied. */
export function fittedHelp(text: string): string {
  if (!process.stdout.isTTY) return text;
  const fits = (part: string) =>
    part.split("\n").every(({ length }) => length <= widthOf(process.stdout));
  const listItemOrParagraph = /^(- ).*|^\S.*(?:\n(?!- )\S.*)*/gm;
  const fitted = text.replace(listItemOrParagraph, (prose, bullet: string = "") =>
    fits(prose)
      ? prose
      : paragraph(prose.slice(bullet.length).replaceAll("\n", " "), bullet).join("\n"),
  );
  // Commander does not wrap descriptions if a long flag leaves them fewer than 40 columns.
  return fitted.replace(/^(?:Arguments|Options|Commands):(?:\n .*)+/gm, (section) =>
    fits(section)
      ? section
      : section.replace(/(?<=\S) {2,}(.+)/g, (_, about: string) =>
          ["", ...paragraph(about, "      ")].join("\n"),
        ),
  );
}

/** Writes text for humans. Each item is exactly one line, whatever characters it contains. */
export function writeLines(lines: readonly string[], style?: "bold"): void {
  const shown = lines.map((line) =>
    style === undefined ? printable(line) : styled(process.stdout, style, printable(line)),
  );
  process.stdout.write(shown.map((line) => `${line}\n`).join(""));
}

/**
 * Returns a function that replaces the terminal's content with a frame, or undefined if stdout
 * cannot move its cursor. After a resize, the last frame is built and drawn again.
 */
export function openScreen(): ((frame: () => readonly Block[]) => Promise<void>) | undefined {
  const { stdout } = process;
  if (!stdout.isTTY || process.env["TERM"] === "dumb") return undefined;
  let last: (() => readonly Block[]) | undefined;
  const draw = async (frame: () => readonly Block[]): Promise<void> => {
    // The last row is the cursor's. A taller frame would scroll its header away.
    const height = (stdout.rows || 24) - 1;
    // This moves the earlier output into the scrollback, where the frames do not overwrite it.
    if (last === undefined) stdout.write("\n".repeat(height));
    last = frame;
    const lines = await linesOf(frame(), stdout);
    if (lines.length > height)
      lines.splice(height - 1, lines.length, `... and ${lines.length - height + 1} more lines`);
    // Cursor home, erase and write each line, erase below. Clearing the screen first would flicker,
    // and erasing after a line that fills the width would remove its last character.
    stdout.write(`\u001b[H${lines.map((line) => `\u001b[K${line}\n`).join("")}\u001b[J`);
  };
  stdout.on("resize", () => void (last && draw(last)));
  return draw;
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

/** Joins names for a cell. A terminal never shows part of a name, which the user might copy. */
export function formatList(names: readonly string[], lengthMax: number): string {
  const all = names.join(", ");
  if (!process.stdout.isTTY) return truncateLine(all, lengthMax);
  const count = Math.max(1, all.slice(0, lengthMax).split(", ").length - 1);
  if (all.length <= lengthMax || count >= names.length) return all;
  return `${names.slice(0, count).join(", ")} and ${names.length - count} more`;
}

function bytesAsBase64(_name: string, value: unknown): unknown {
  return value instanceof Uint8Array ? { base64: value.toBase64() } : value;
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
