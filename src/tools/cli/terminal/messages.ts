import { createInterface } from "node:readline";
import { styleText } from "node:util";
import { plural, printable, wrapMessage } from "./text.ts";

/**
 * Whether to use color and animation on `stream`: it is a terminal, and the user has not opted out
 * (https://no-color.org).
 */
export function supportsColor(stream: NodeJS.WriteStream): boolean {
  return (
    stream.isTTY === true &&
    (process.env["NO_COLOR"] ?? "") === "" &&
    process.env["TERM"] !== "dumb"
  );
}

/** Styles `text` if `stream` supports color. */
export function styled(
  stream: NodeJS.WriteStream,
  format: Parameters<typeof styleText>[0],
  text: string,
): string {
  // By itself, Node.js would check stdout whatever the stream is, and obey an empty NO_COLOR.
  return supportsColor(stream) && stream.hasColors({ ...process.env, NO_COLOR: undefined })
    ? styleText(format, text, { validateStream: false })
    : text;
}

/** Wraps one line for stderr, if that is a terminal. One whose size was never set has 0 columns. */
export function fitted(line: string): string {
  const { isTTY, columns } = process.stderr;
  return isTTY && columns > 0 ? wrapMessage(line, columns).join("\n") : line;
}

/**
 * Writes a message to stderr. In a pipe or a file, each argument is exactly one line, whatever
 * characters it contains.
 */
export function say(...lines: readonly string[]): void {
  console.error(lines.map(printable).map(fitted).join("\n"));
}

/** Formats the examples that follow the flags in a subcommand's help. */
export function examples(...lines: readonly string[]): string {
  return `\n${lines.length === 1 ? "Example" : "Examples"}:\n${lines.map((line) => `  ${line}`).join("\n")}`;
}

/** Returns a function that updates a progress counter on a terminal, and does nothing elsewhere. */
export function showProgress(total: number): (done: number) => void {
  if (!supportsColor(process.stderr) || total < 20) return () => {};
  // The cursor returns to the start of the line, so that a message replaces the counter.
  return (done) => process.stderr.write(done === total ? "\r\u001b[K" : `\r${done} of ${total}\r`);
}

/**
 * Warns that a change in parts is not atomic, and returns a function that reports its progress at
 * most once a second.
 */
export function announceParts(resume: string, total?: number): (keys: number) => void {
  say(`This is not atomic: clients see the states in between. If it stops, resume with: ${resume}`);
  let reportedAtMs = Number.NEGATIVE_INFINITY;
  return (keys) => {
    if (performance.now() - reportedAtMs < 1_000) return;
    reportedAtMs = performance.now();
    say(
      total === undefined
        ? `${plural(keys, "key")} done`
        : `${keys} of ${plural(total, "key")} done`,
    );
  };
}

/** Ends the line on which a terminal has echoed `^C`. A shell does so only if the signal kills. */
export function endEchoedLine(signal: NodeJS.Signals): void {
  if (signal === "SIGINT" && process.stderr.isTTY) process.stderr.write("\n");
}

/** Asks a question on the terminal. Anything but a yes, including the end of input, is a no. */
export async function confirm(question: string): Promise<boolean> {
  process.stderr.write(`${fitted(`${printable(question)} [y/N]`)} `);
  // The terminal edits the line itself, so Ctrl-C stays a signal.
  const lines = createInterface({ input: process.stdin, terminal: false });
  const { value = "", done } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  // Unlike Enter, Ctrl-D does not end the line.
  if (done && process.stderr.isTTY) process.stderr.write("\n");
  return /^y(es)?$/i.test(String(value).trim());
}
