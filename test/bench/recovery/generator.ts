/** Runs the applications of either system in one process, and samples them. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { cpuSecondsOf } from "../../kit/cpu-time.ts";
import { projectRoot } from "../../kit/project-root.ts";
import { until } from "../../kit/until.ts";
import { buildWithEtcdClient } from "../compare/tools.ts";
import type { ClusterName } from "./cluster.ts";
import type { Counters, Sample } from "./timeline.ts";

/** The generator's only argument, as JSON. */
export type Plan = {
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly applications: number;
  readonly ttlSeconds: number;
  /** The built checkout whose SDK the applications use. Default: this one. */
  readonly root?: string;
};

const startMsMax = 180_000;

/** The command of a system's generator. That for etcd is compiled first. */
export function generatorCommand(system: ClusterName): readonly string[] {
  if (system === "keyhold")
    return [process.execPath, join(import.meta.dirname, "applications-process.js")];

  const program = join(import.meta.dirname, "etcd-applications");
  buildWithEtcdClient(join(projectRoot(), "test/bench/recovery/etcd-applications.go"), program);
  return [program];
}

/** Sends no request until it is given a rate. Disposing it kills the process. */
export class LoadGenerator {
  /** What Keyhold's SDK has printed. */
  readonly warnings: string[] = [];
  readonly #child: ChildProcessWithoutNullStreams;
  #applications: number;
  #counters: Counters | undefined;
  /** Only the end, because etcd's client logs every retry. */
  #errorOutput = "";

  constructor(command: readonly string[], plan: Plan, core: number) {
    this.#applications = plan.applications;
    this.#child = spawn("taskset", ["-c", String(core), ...command, JSON.stringify(plan)]);
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      this.#counters = JSON.parse(line);
    });
    this.#child.stderr.on("data", (chunk) => {
      this.#errorOutput = `${this.#errorOutput}${chunk}`.slice(-2_000);
    });
    createInterface({ input: this.#child.stderr }).on("line", (line) => {
      if (line.startsWith("keyhold: ")) this.warnings.push(line);
    });
    // The next sample reports a process that has exited.
    this.#child.stdin.on("error", () => undefined);
  }

  /** Starts further applications of Keyhold, while requests arrive at `perSecond`. */
  async growTo(applications: number, perSecond: number): Promise<void> {
    this.#applications = applications;
    this.#child.stdin.write(`${perSecond} ${applications}\n`);
    await this.untilStarted();
  }

  async untilStarted(): Promise<void> {
    await until(
      "all applications hold their lock",
      startMsMax,
      () => this.#latest()?.started === this.#applications || undefined,
    );
  }

  /**
   * Waits for counters that cover the time until now, which a saturated generator prints many seconds
   * late. Its first report may still precede the overdue timers that end its holds.
   */
  async untilCurrent(): Promise<void> {
    for (let reports = 0; reports < 2; reports++) {
      const before = this.#latest();
      await until("the load generator reports", startMsMax, () => this.#latest() !== before);
    }
  }

  setRate(perSecond: number): void {
    this.#child.stdin.write(`${perSecond}\n`);
  }

  sample(): Sample {
    const counters = this.#latest();
    if (counters === undefined) throw new Error("the load generator has not started");
    return {
      ...counters,
      seconds: performance.now() / 1_000,
      generatorCpuSeconds: cpuSecondsOf(this.#child.pid ?? 0),
      accepted: acceptedConnections(),
    };
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }

  #latest(): Counters | undefined {
    const exit = this.#child.exitCode ?? this.#child.signalCode;
    if (exit !== null)
      throw new Error(`the load generator exited with ${exit}: ${this.#errorOutput}`);
    return this.#counters;
  }
}

function acceptedConnections(): number {
  const lines = readFileSync("/proc/net/snmp", "utf8").match(/^Tcp: .*/gm) ?? [];
  const [names = [], values = []] = lines.map((line) => line.split(" "));
  return Number(values[names.indexOf("PassiveOpens")]);
}
