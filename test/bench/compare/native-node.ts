/** Runs a node as a process that can be killed and restarted on its data. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { until } from "../../kit/until.ts";
import type { SystemNode } from "./systems.ts";

/** Its command line and readiness check. */
export type NativeNodePlan = {
  readonly url: string;
  readonly program: string;
  readonly args: readonly string[];
  /** The file for its output. */
  readonly output: string;
  readonly serves: () => Promise<boolean>;
};

const readyMsMax = 60_000;

/** One node; not running until `start`. */
export class NativeNode implements SystemNode {
  readonly url: string;
  readonly #plan: NativeNodePlan;
  #child: ChildProcess | undefined;

  constructor(plan: NativeNodePlan) {
    this.url = plan.url;
    this.#plan = plan;
  }

  processId(): number {
    return this.#child?.pid ?? 0;
  }

  async start(): Promise<void> {
    const { program, args, output, serves } = this.#plan;
    const file = openSync(output, "a");
    const child = spawn(program, args, { stdio: ["ignore", file, file] });
    closeSync(file);
    this.#child = child;
    await until(`${program} at ${this.url} serves`, readyMsMax, async () => {
      if (child.exitCode !== null)
        throw new Error(`${program} ended with ${child.exitCode}; it printed to ${output}`);
      return (await serves()) || undefined;
    });
  }

  kill(): Promise<void> {
    return this.#end("SIGKILL");
  }

  stop(): Promise<void> {
    return this.#end("SIGTERM");
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill(signal);
    await ended;
  }
}
