import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { freeBasePort } from "../../../kit/ports.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";

export type Ended = {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

export type RunOptions = {
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Standard input. Default: empty. */
  readonly input?: string;
  /** The entry point of another installation of the CLI. */
  readonly main?: string;
  /** Signal the whole process group, because `npx` does not forward signals. */
  readonly isGroup?: boolean;
};

const started = new Set<Running>();

/** A running instance of the built CLI, and its output so far. */
export class Running {
  stdout = "";
  stderr = "";
  readonly child: ChildProcess;
  /** Subscribed at once, because the process may exit before a test waits for it. */
  readonly #closed: Promise<unknown>;
  readonly #isGroup: boolean;

  constructor(
    args: readonly string[],
    { env, cwd, input = "", main = keyholdMain, isGroup = false }: RunOptions = {},
  ) {
    const options = {
      cwd,
      env: { ...process.env, ...env },
      stdio: "pipe",
      detached: isGroup,
    } as const;
    this.child = spawn(process.execPath, [main, ...args], options);
    this.#isGroup = isGroup;
    this.#closed = once(this.child, "close");
    this.child.stdin?.on("error", () => {}).end(input);
    this.child.stdout?.on("data", (chunk: Buffer) => {
      this.stdout += chunk.toString();
    });
    this.child.stderr?.on("data", (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    started.add(this);
  }

  get hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  /** Kills the process, and resolves when its output has closed. */
  async end(): Promise<void> {
    const { pid } = this.child;
    if (this.#isGroup && pid !== undefined) process.kill(-pid, "SIGTERM");
    else this.child.kill("SIGTERM");
    await this.#closed;
  }

  /** Resolves when the process has exited and all its output has arrived. */
  async ended(): Promise<Ended> {
    await this.#closed;
    started.delete(this);
    return { status: this.child.exitCode, stdout: this.stdout, stderr: this.stderr };
  }
}

/** Runs the CLI until it exits. */
export function keyhold(args: readonly string[], runOptions?: RunOptions): Promise<Ended> {
  return new Running(args, runOptions).ended();
}

/** Starts `keyhold dev` on free ports, and resolves once it is ready. `endAll` stops it. */
export async function startDev(nodes: number, args: readonly string[], options?: RunOptions) {
  const basePort = await freeBasePort(nodes);
  const dev = new Running(
    ["dev", "--nodes", String(nodes), "--base-port", String(basePort), ...args],
    options,
  );
  await until("keyhold dev is ready", 120_000, () => {
    if (dev.hasEnded) throw new Error(dev.stdout + dev.stderr);
    return dev.stdout.includes("Press Ctrl-C to stop");
  });
  const origin = `${args.includes("--tls") ? "https" : "http"}://127.0.0.1`;
  const urls = Array.from({ length: nodes }, (_, index) => `${origin}:${basePort + 1 + index}`);
  return Object.assign(dev, { urls, endpoints: urls.join() });
}

/** Kills the processes that a failed test left running. */
export async function endAll(): Promise<void> {
  await Promise.all(
    [...started].map(async (running) => {
      started.delete(running);
      if (!running.hasEnded) await running.end();
    }),
  );
}
