import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import xterm from "@xterm/headless";
import { expect, type TestContext } from "vitest";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { eventually } from "../../../kit/until.ts";
import { need } from "./pty.ts";

export type ScreenOptions = {
  readonly columns?: number;
  readonly env?: Readonly<Record<string, string>>;
};

/**
 * What a terminal emulator shows of a shell command. The command runs in an empty directory, with
 * a `keyhold` command, and inherits no variable that would turn color off.
 */
export class Screen {
  readonly directory = memoryDirectory();
  /** Everything that the command wrote, with its escape sequences. */
  written = "";
  /** Resolves with the exit code, once all output is on the screen. */
  readonly closed: Promise<unknown>;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #emulator: xterm.Terminal;

  constructor(context: TestContext, command: string, { columns = 80, env }: ScreenOptions = {}) {
    need(context, "script -qec true /dev/null");
    const cwd = this.directory;
    this.#emulator = new xterm.Terminal({ cols: columns, rows: 24, allowProposedApi: true });
    // The directory may be on a file system that executes nothing, so these are functions.
    writeFileSync(
      join(cwd, ".session"),
      `keyhold() { "${process.execPath}" "${keyholdMain}" "$@"; }; npx() { "$@"; }
      tty > .tty; stty cols ${columns} rows 24; ${command}`,
    );
    this.#child = spawn("script", ["-qec", "exec bash .session", "/dev/null"], {
      cwd,
      env: { PATH: process.env["PATH"], HOME: cwd, TERM: "xterm-256color", ...env },
    });
    this.#child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.written += text;
      this.#emulator.write(text);
    });
    this.closed = once(this.#child, "close").then(
      ([code]) => new Promise((resolve) => this.#emulator.write("", () => resolve(code))),
    );
    context.onTestFinished(() => this.hangUp());
  }

  /** The scrollback and the screen. */
  get text(): string {
    return this.#textFrom(0);
  }

  get visibleText(): string {
    return this.#textFrom(this.#emulator.buffer.active.baseY);
  }

  /** The rows that continue a line that was too long. */
  get wrappedRows(): readonly string[] {
    return this.#rows().flatMap((row) => (row.isWrapped ? [row.translateToString(true)] : []));
  }

  /** Where `text` first appears, and how. */
  find(text: string): { column: number; isBold: boolean; color: string | undefined } {
    for (const row of this.#rows())
      for (let column = 0; column < row.length; column++) {
        const cell = row.getCell(column);
        if (cell === undefined || !row.translateToString(true, column).startsWith(text)) continue;
        const color = ["black", "red", "green", "yellow", "blue", "magenta", "cyan"][
          cell.getFgColor()
        ];
        return { column, isBold: cell.isBold() !== 0, color };
      }
    throw new Error(`${text} is not on the screen:\n${this.text}`);
  }

  shows(text: string | RegExp): Promise<void> {
    return eventually(() => expect(this.text).toMatch(text));
  }

  type(keys: string): void {
    this.#child.stdin.write(keys);
  }

  resize(columns: number, rows: number): void {
    this.#emulator.resize(columns, rows);
    const device = readFileSync(join(this.directory, ".tty"), "utf8").trim();
    execFileSync("stty", ["-F", device, "cols", String(columns), "rows", String(rows)]);
  }

  /** Closes the terminal, as closing its window does. */
  hangUp(): void {
    this.#child.kill("SIGKILL");
  }

  #rows(): readonly xterm.IBufferLine[] {
    const { active } = this.#emulator.buffer;
    return Array.from({ length: active.length }, (_, row) => active.getLine(row) ?? []).flat();
  }

  #textFrom(first: number): string {
    return this.#rows()
      .slice(first)
      .map((row) => row.translateToString(true))
      .join("\n")
      .trimEnd();
  }
}
