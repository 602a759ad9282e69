import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { onTestFinished } from "vitest";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { root } from "./pages.ts";

/** A child process and its output so far. */
export class Running {
  output = "";
  errors = "";
  /** True once all output has arrived, which can be after the `exit` event. */
  isClosed = false;
  readonly child: ChildProcess;

  constructor(
    command: string,
    args: readonly string[],
    options: { cwd: string; env: NodeJS.ProcessEnv },
  ) {
    this.child = spawn(command, args, options);
    this.child.stdout?.on("data", (chunk: Buffer) => {
      this.output += chunk.toString().replaceAll("\r", "");
    });
    this.child.stderr?.on("data", (chunk: Buffer) => {
      this.errors += chunk.toString();
    });
    this.child.once("close", () => {
      this.isClosed = true;
    });
  }

  get hasExited(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  async stop(): Promise<void> {
    if (this.hasExited) return;
    const exited = once(this.child, "exit");
    this.child.kill("SIGTERM");
    await exited;
  }
}

/** What a block printed, and the exit code of its first command that failed, or 0. */
export type ShellResult = {
  readonly output: string;
  readonly errors: string;
  readonly code: number;
};

/** A reader's terminal: one shell in an empty directory, with `keyhold` on its path. */
export class Shell {
  /** Inside the checkout, so that programs find the built SDK, express, zod and `npx keyhold`. */
  readonly directory: string;
  readonly #scratch = mkdtempSync(join(root, "dist/shell-"));
  readonly #bash: Running;
  readonly #programs: Running[] = [];

  /** The shell and its programs run until the test ends. */
  constructor(endpoint: string) {
    this.directory = join(this.#scratch, "home");
    mkdirSync(this.directory);
    const keyhold = `#!/bin/sh\nexec "${process.execPath}" "${keyholdMain}" "$@"\n`;
    writeFileSync(join(this.#scratch, "keyhold"), keyhold, { mode: 0o755 });
    this.#bash = this.start("bash", ["--noprofile", "--norc"], {
      KEYHOLD_ENDPOINTS: endpoint,
      PATH: `${this.#scratch}${delimiter}${process.env["PATH"]}`,
      XDG_CONFIG_HOME: this.directory,
    });
    onTestFinished(async () => {
      for (const program of this.#programs.toReversed()) await program.stop();
      rmSync(this.#scratch, { recursive: true, force: true });
    });
  }

  /** Starts a program beside the shell. */
  start(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Running {
    // The developer's own cluster must not receive an example's writes.
    const inherited = { ...process.env, KEYHOLD_ENDPOINTS: undefined, NO_COLOR: "1" };
    const options = { cwd: this.directory, env: { ...inherited, ...env } };
    const program = new Running(command, args, options);
    this.#programs.push(program);
    return program;
  }

  /** Runs commands up to the first that fails. Variables stay set for the next call. */
  async run(place: string, commands: string): Promise<ShellResult> {
    const bash = this.#bash;
    const file = join(this.#scratch, "block.sh");
    writeFileSync(file, `trap 'failed=$?; trap - ERR; return' ERR\n${commands}`);
    bash.output = "";
    bash.errors = "";
    bash.child.stdin?.write(
      `failed=0; source "${file}" </dev/null; last=$?; trap - ERR; echo "<end $((failed ? failed : last))>"; echo "<end>" >&2\n`,
    );
    return until(`${place} has finished`, 60_000, () => {
      if (bash.hasExited) throw new Error(`${place} exited the shell: ${bash.errors}`);
      const [, output = "", code] = /^([\s\S]*)<end (\d+)>\n/.exec(bash.output) ?? [];
      if (code === undefined || !bash.errors.includes("<end>")) return undefined;
      return { output, errors: bash.errors.replace("<end>\n", ""), code: Number(code) };
    });
  }
}
