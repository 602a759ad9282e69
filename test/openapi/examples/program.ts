import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

const examples = new URL("../../../openapi/examples/", import.meta.url);

export class Program implements AsyncDisposable {
  /** What it has printed so far. */
  printed = "";
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(name: string, args: readonly string[]) {
    const file = fileURLToPath(new URL(name, examples));
    this.#child = spawn(process.execPath, [file, ...args], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.#closed = once(this.#child, "close");
    this.#child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.printed += text;
      this.#child.emit("printed");
    });
  }

  /**
   * Resolves with the next match of `pattern` in the output. Rejects if the program exits first.
   */
  async prints(pattern: RegExp): Promise<string> {
    for (;;) {
      const [found] = pattern.exec(this.printed) ?? [];
      if (found !== undefined) return found;
      const hasEnded = this.#child.exitCode !== null || this.#child.signalCode !== null;
      if (hasEnded) await this.#closed;
      if (hasEnded && !pattern.test(this.printed))
        throw new Error(`it ended without ${pattern}: ${this.printed}`);
      if (!hasEnded) await Promise.race([once(this.#child, "printed"), this.#closed]);
    }
  }

  /** Resolves with the exit code when the program exits by itself. */
  async ended(): Promise<number | null> {
    await this.#closed;
    return this.#child.exitCode;
  }

  /** Kills the program, like a crash. */
  kill(): void {
    this.#child.kill("SIGKILL");
  }

  /** Stops the program gracefully, and resolves with its exit code. */
  async stop(): Promise<number | null> {
    this.#child.kill("SIGTERM");
    return this.ended();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    await this.#closed;
  }
}
