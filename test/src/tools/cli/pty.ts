import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "vitest";
import { until } from "../../../kit/until.ts";
import type { RunOptions } from "./command.ts";

/** Skips the test if `command` fails on this machine. In CI, fails it. */
export function need({ skip }: TestContext, command: string): void {
  if (spawnSync("sh", ["-c", command]).status === 0) return;
  if (process.env["CI"] === "true") throw new Error(`this test needs: ${command}`);
  skip(`this test needs: ${command}`);
}

/** A shell command on a pseudo-terminal, by way of util-linux's script(1). */
export class Terminal {
  screen = "";
  readonly closed: Promise<unknown>;
  readonly #child: ChildProcessWithoutNullStreams;

  constructor(context: TestContext, command: string, { env, cwd }: RunOptions) {
    need(context, "script -qec true /dev/null");
    const options = {
      cwd,
      env: { ...process.env, ...env, SHELL: "/bin/sh", TERM: "xterm", HISTFILE: "/dev/null" },
    };
    this.#child = spawn("script", ["-qec", `exec ${command}`, "/dev/null"], options);
    this.closed = once(this.#child, "close");
    this.#child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.screen += text;
    });
    context.onTestFinished(() => void this.#child.kill("SIGKILL"));
  }

  type(keys: string): void {
    this.#child.stdin.write(keys);
  }

  async shows(text: string): Promise<void> {
    await until(
      `the terminal shows ${text}`,
      30_000,
      () => this.screen.includes(text) || undefined,
    ).catch((cause) => {
      throw new Error(`the terminal shows ${JSON.stringify(this.screen)}`, { cause });
    });
  }
}
