import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { withSemiSpaceLimit } from "../../src/tools/cli/dev/node-options.ts";
import { cpuSecondsOf } from "./cpu-time.ts";
import { projectRoot } from "./project-root.ts";
import { get } from "./tls-files.ts";
import { until } from "./until.ts";

export type NodePlan = {
  readonly id: string;
  readonly apiUrl: string;
  readonly dataDir: string;
  readonly environment: Readonly<Record<string, string>>;
};

const readyMsMax = 60_000;
const stopMsMax = 15_000;

/** The built CLI. The path works from both source and compiled tests. */
export const keyholdMain = join(projectRoot(), "dist/bin/keyhold.js");

/** A node process that tests can kill, pause and restart on the same data. Call `start` first. */
export class TestNode {
  readonly id: string;
  readonly apiUrl: string;
  readonly #plan: NodePlan;
  #child: ChildProcess | undefined;
  /** Whether the process has exited and its output is fully read. The exit event can come first. */
  #isClosed = true;
  #outputBefore = 0;

  constructor(plan: NodePlan) {
    this.id = plan.id;
    this.apiUrl = plan.apiUrl;
    this.#plan = plan;
  }

  /** A new node with the same plan, except for the given overrides. */
  with({ environment, ...rest }: Partial<NodePlan>): TestNode {
    return new TestNode({
      ...this.#plan,
      ...rest,
      environment: { ...this.#plan.environment, ...environment },
    });
  }

  /** Once this is false, `output` is complete. */
  get isRunning(): boolean {
    return !this.#isClosed;
  }

  get dataDir(): string {
    return this.#plan.dataDir;
  }

  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`${this.id} has no process`);
    return pid;
  }

  /** Waits for the process to exit on its own, and returns the exit code. */
  async untilEnded(withinMs: number): Promise<number | null> {
    await until(`${this.id} ends by itself`, withinMs, () => (this.isRunning ? undefined : true));
    return this.#child?.exitCode ?? null;
  }

  /** The output of all incarnations. */
  get output(): string {
    return existsSync(this.#outputPath) ? readFileSync(this.#outputPath, "utf8") : "";
  }

  /** The output since the last start. */
  get lastOutput(): string {
    return this.output.slice(this.#outputBefore);
  }

  /**
   * Starts the build that `main` belongs to. `environment` applies to this incarnation only. Use
   * `untilReady` before sending requests.
   */
  start(main: string = keyholdMain, environment: NodePlan["environment"] = {}): void {
    if (this.isRunning) throw new Error(`${this.id} runs already`);
    this.#outputBefore = this.output.length;
    const env = { ...cleanEnvironment(), ...this.#plan.environment, ...environment };
    const child = spawn(process.execPath, [main, "server"], {
      env: { ...env, NODE_OPTIONS: withSemiSpaceLimit(env["NODE_OPTIONS"]) },
      stdio: ["ignore", "pipe", "pipe", "ipc"],
    });
    for (const stream of [child.stdout, child.stderr])
      stream?.on("data", (chunk: Buffer) => appendFileSync(this.#outputPath, chunk));
    this.#child = child;
    this.#isClosed = false;
    child.once("close", () => {
      this.#isClosed = true;
    });
  }

  /** Resolves once the node has a leader and is ready. Throws with its output if it exits first. */
  async untilReady(): Promise<void> {
    await until(`${this.id} is ready`, readyMsMax, async () => {
      if (!this.isRunning) throw new Error(`${this.id} ended: ${this.output.slice(-2000)}`);
      return (await get(`${this.apiUrl}/readyz`))?.status === 200 ? true : undefined;
    });
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    await this.#end("SIGKILL");
  }

  /** Sends SIGTERM and returns the exit code. Throws on a timeout. */
  async stop(withinMs = stopMsMax): Promise<number | null> {
    return this.#end("SIGTERM", withinMs);
  }

  /** Freezes the process, as a long pause of its machine would. */
  pause(): void {
    this.#child?.kill("SIGSTOP");
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  /** CPU seconds used by the current process (Linux). */
  cpuSeconds(): number {
    return cpuSecondsOf(this.pid);
  }

  get #outputPath(): string {
    return `${this.#plan.dataDir}.log`;
  }

  async #end(signal: "SIGKILL" | "SIGTERM", withinMs = stopMsMax): Promise<number | null> {
    const child = this.#child;
    if (child === undefined || !this.isRunning) return child?.exitCode ?? null;
    const ended = once(child, "close", { signal: AbortSignal.timeout(withinMs) });
    child.kill(signal);
    if (signal === "SIGKILL") child.kill("SIGCONT");
    await ended;
    return child.exitCode;
  }
}

/** The test runner's environment without its Keyhold settings. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith("KEYHOLD_")),
  );
}
