import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { send } from "../../../node/system/http-client.ts";
import { say } from "../terminal/messages.ts";
import type { DevLog } from "./log.ts";
import { withSemiSpaceLimit } from "./node-options.ts";

/** The time between SIGTERM and SIGKILL. It exceeds the node's default shutdown grace period. */
const stopMsMax = 15_000;

export type DevNodePlan = {
  readonly id: string;
  readonly log: DevLog;
  readonly apiUrl: string;
  /** Undefined without TLS. */
  readonly caFile: string | undefined;
  /** Added to the CLI's own environment. */
  readonly environment: Readonly<Record<string, string>>;
};

/** Runs one node as a child process, from construction until `stop`, and logs its output. */
export class DevNode {
  readonly id: string;
  readonly apiUrl: string;
  readonly caFile: string | undefined;
  readonly #plan: DevNodePlan;
  #child: ChildProcess;
  #startedAt = Date.now();

  constructor(plan: DevNodePlan) {
    this.id = plan.id;
    this.apiUrl = plan.apiUrl;
    this.caFile = plan.caFile;
    this.#plan = plan;
    this.#child = this.#spawn();
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** The signal or exit code with which it exited. */
  get exitReason(): string {
    return this.#child.signalCode ?? `exit code ${this.#child.exitCode}`;
  }

  get ageMs(): number {
    return Date.now() - this.#startedAt;
  }

  start(): void {
    this.#child = this.#spawn();
  }

  /** Whether `/readyz` returns 200, which means that the node has a leader and is serving. */
  async isReady(): Promise<boolean> {
    try {
      const tls = this.caFile === undefined ? {} : { ca: readFileSync(this.caFile) };
      const url = `${this.apiUrl}/readyz`;
      const response = await send({ url, tls, isDirect: true, timeoutMs: 2_000 });
      response.close();
      return response.status === 200;
    } catch {
      // Not listening yet.
      return false;
    }
  }

  /** Resolves when the process exits or `stop` aborts. */
  async waitForExit(stop: AbortSignal): Promise<void> {
    if (this.hasExited || stop.aborted) return;
    await once(this.#child, "exit", { signal: stop }).catch(() => undefined);
  }

  /** Sends SIGTERM, then SIGKILL after a timeout. Resolves when the process has exited. */
  async stop(): Promise<void> {
    if (this.hasExited) return;
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGTERM");
    const killer = setTimeout(() => this.#child.kill("SIGKILL"), stopMsMax);
    await exited;
    clearTimeout(killer);
  }

  #spawn(): ChildProcess {
    this.#startedAt = Date.now();
    const main = process.argv[1] ?? fileURLToPath(import.meta.url);
    const NODE_OPTIONS = withSemiSpaceLimit(process.env["NODE_OPTIONS"]);
    const child = spawn(process.execPath, [...process.execArgv, main, "server"], {
      env: { ...process.env, ...this.#plan.environment, NODE_OPTIONS },
      // The IPC channel lets the node notice if this process dies. Its own process group shields it
      // from the terminal's Ctrl-C.
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      detached: true,
    });
    child.once("error", (error) =>
      say(`keyhold: cannot start or signal ${this.id}: ${error.message}`),
    );
    for (const [stream, target] of [
      [child.stdout, process.stdout],
      [child.stderr, process.stderr],
    ] as const) {
      if (stream !== null)
        createInterface({ input: stream }).on("line", (line) =>
          this.#plan.log.write(target, this.id, line),
        );
    }
    return child;
  }
}
