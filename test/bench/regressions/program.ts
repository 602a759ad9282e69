/** Runs one program in a process of its own, for a limited time. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { lab } from "../../src/node/security/tls/lab.ts";
import { twoCores } from "../recovery/recovery.ts";
import { type OperationName, shortTtlMs } from "./operations.ts";
import type { Site } from "./site.ts";
import type { Figures } from "./verdict.ts";

export type Shape = {
  readonly operation: OperationName;
  /** Default: until `stopCalling`. */
  readonly calls?: number;
  /** Default: all calls at once. */
  readonly perSecond?: number;
  /** The calls use this many names in turn. */
  readonly names: number;
  /** How many of the names are keys before the first call. Default: 0. */
  readonly keys?: number;
  /** Adds 20 ms to each round trip. */
  readonly isDistant?: boolean;
  /** Default: those of the site. */
  readonly endpoints?: readonly string[];
  /** Separate clients. Default: 1. */
  readonly applications?: number;
  /** Of the lock that each application holds throughout. */
  readonly ttlMs?: number;
  readonly requestTimeoutMs?: number;
};

/** The only argument of the process, as JSON. */
export type Plan = Shape &
  Required<Pick<Shape, "keys" | "applications" | "ttlMs">> & {
    readonly root: string;
    readonly endpoints: readonly string[];
    readonly ca: string;
    readonly prefix: string;
  };

export type Progress = {
  calls: number;
  succeeded: number;
  /** Failed calls by their error code. */
  errors: Record<string, number>;
  lost: number;
  connections: number;
  isOver: boolean;
};

const startSecondsMax = 30;
const exitSecondsMax = 2;
const now = () => performance.now() / 1_000;

/** Disposing it kills the process. */
export class Program {
  readonly prefix = `${randomUUID().slice(0, 8)}/`;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #warnings: string[] = [];
  readonly #began: Promise<number>;
  readonly #ended: Promise<number>;
  readonly #exited: Promise<number>;
  #progress: Progress | undefined;

  constructor(site: Site, shape: Shape) {
    const plan: Plan = {
      keys: 0,
      applications: 1,
      ttlMs: shortTtlMs,
      ...shape,
      root: site.build.root,
      endpoints: shape.endpoints ?? (shape.isDistant ? site.distantUrls : site.cluster.urls),
      ca: lab.cert,
      prefix: this.prefix,
    };
    const script = join(import.meta.dirname, "program-process.js");
    const command = [process.execPath, script, JSON.stringify(plan)];
    this.#child = spawn("taskset", ["-c", String(twoCores().generator), ...command]);
    createInterface({ input: this.#child.stderr }).on("line", (line) => this.#warnings.push(line));

    const lines = createInterface({ input: this.#child.stdout });
    this.#ended = new Promise((resolve) =>
      lines.on("line", (line) => {
        this.#progress = JSON.parse(line);
        if (this.#progress?.isOver) resolve(now());
      }),
    );
    this.#began = once(lines, "line").then(now);
    this.#exited = once(this.#child, "close").then(now);
  }

  get succeeded(): number {
    return this.#progress?.succeeded ?? 0;
  }

  /** Resolves with the time of the first measured call. */
  async untilCalling(): Promise<number> {
    const began = await this.#within(startSecondsMax, this.#began);
    if (began === undefined) throw new Error(`the program did not start in ${startSecondsMax} s`);
    return began;
  }

  stopCalling(): void {
    this.#child.kill("SIGUSR2");
  }

  /** Gives the calls `secondsMax` more. A program that has not ended by then has no time to exit. */
  async figures(secondsMax: number): Promise<Figures> {
    const began = await this.untilCalling();
    const ended = await this.#within(secondsMax, this.#ended);
    const exitSeconds =
      ended && ((await this.#within(exitSecondsMax, this.#exited)) ?? now()) - ended;
    const { calls, succeeded, errors, lost, connections } = this.#progress as Progress;
    const failed = Object.values(errors).reduce((sum, count) => sum + count, 0);
    return {
      calls,
      failed,
      unfinished: calls - succeeded - failed,
      lost,
      connections,
      warnings: this.#warnings.length,
      seconds: (ended ?? now()) - began,
      exitSeconds,
      messages: [...Object.keys(errors), ...this.#warnings],
    };
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }

  /** Resolves with undefined after the timeout. Throws if the process has crashed. */
  async #within(seconds: number, event: Promise<number>): Promise<number | undefined> {
    const timeout = delay(1_000 * seconds, undefined, { ref: false });
    const time = await Promise.race([event, this.#exited, timeout]);
    const exit = this.#child.exitCode ?? this.#child.signalCode;
    if (exit) throw new Error(`the program exited with ${exit}: ${this.#warnings.join(" ")}`);
    return time;
  }
}
