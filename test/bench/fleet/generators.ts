/** Runs the fleet's applications in child processes, and sums up what those report. */
import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { cpuSecondsOf } from "../../kit/cpu-time.ts";
import type { Tally } from "./tally.ts";
import type { ApplicationPlan } from "./workload.ts";

export type Share = {
  readonly kind: "light" | "sdk" | "etcd";
  readonly plans: readonly ApplicationPlan[];
  /** The most applications that may be starting at a time. Default: all. */
  readonly surge: number | undefined;
};

export type Command =
  | { readonly kind: "start"; readonly share: Share }
  | { readonly kind: "require"; readonly mark: number; readonly acknowledgedAtMs: number }
  | { readonly kind: "progress"; readonly mark: number }
  | { readonly kind: "arrivals" }
  | { readonly kind: "bytes" }
  | { readonly kind: "stall" }
  | { readonly kind: "fences" };

/** Numbers of applications, and the counts since the start. */
export type Progress = Pick<Tally, "counts" | "retries"> & {
  /** Are `live` and have the mark of the command. */
  readonly current: number;
  readonly granted: number;
  readonly lost: number;
};

const script = fileURLToPath(import.meta.url).replace(/generators\.(\w+)$/, "generator-process.$1");

export class Generators {
  readonly #processes: readonly GeneratorProcess[];

  /** `sdk` is the `index.js` of another SDK than this checkout's. */
  constructor(processes: number, sdk?: string) {
    this.#processes = Array.from({ length: processes }, () => new GeneratorProcess(sdk));
  }

  async start({ kind, plans, surge: total }: Share): Promise<void> {
    const surge = total && Math.ceil(total / this.#processes.length);
    await this.#ask((index) => {
      const own = plans.filter((_, number) => number % this.#processes.length === index);
      return { kind: "start", share: { kind, plans: own, surge } };
    });
  }

  /** From `currentMs` after the acknowledgement, a `live` config without `mark` counts as stale. */
  async require(mark: number, acknowledgedAtMs: number): Promise<void> {
    await this.#ask(() => ({ kind: "require", mark, acknowledgedAtMs }));
  }

  async progress(mark = 0): Promise<Progress> {
    const all = await this.#ask<Progress>(() => ({ kind: "progress", mark }));
    return {
      ...added(all.map(({ current, granted, lost }) => ({ current, granted, lost }))),
      counts: added(all.map(({ counts }) => counts)),
      retries: added(all.map(({ retries }) => retries)),
    };
  }

  /** By mark, the last time that an application received it. */
  async arrivedAtMs(): Promise<number[]> {
    const all = await this.#ask<number[]>(() => ({ kind: "arrivals" }));
    return all[0].map((_, mark) => Math.max(...all.map((times) => times[mark])));
  }

  /** By lock name, the fencing token that its application was granted, or null. */
  async fences(): Promise<ReadonlyMap<string, number | null>> {
    const all = await this.#ask<[string, number | null][]>(() => ({ kind: "fences" }));
    return new Map(all.flat());
  }

  /** The longest event-loop iteration since the last call, if it took over 50 ms. */
  async longestStallMs(): Promise<number> {
    return Math.max(...(await this.#ask<number>(() => ({ kind: "stall" }))));
  }

  /** What all applications have sent so far, before encryption. */
  async sentBytes(): Promise<number> {
    const all = await this.#ask<number>(() => ({ kind: "bytes" }));
    return all.reduce((sum, bytes) => sum + bytes, 0);
  }

  cpuSeconds(): number {
    return this.#processes.reduce((sum, { child }) => sum + cpuSecondsOf(child.pid ?? 0), 0);
  }

  [Symbol.dispose](): void {
    for (const { child } of this.#processes) child.kill("SIGKILL");
  }

  #ask<Response>(commandFor: (index: number) => Command): Promise<Response[]> {
    return Promise.all(this.#processes.map((each, index) => each.ask<Response>(commandFor(index))));
  }
}

/** Responses arrive in the order of their commands. */
class GeneratorProcess {
  readonly child: ChildProcess;
  readonly #waiting: { resolve(response: unknown): void; reject(error: Error): void }[] = [];

  constructor(sdk: string | undefined) {
    this.child = fork(script, { env: { ...process.env, ...(sdk && { FLEET_SDK: sdk }) } });
    this.child.on("message", ({ response }) => this.#waiting.shift()?.resolve(response));
    this.child.on("exit", (code, signal) => {
      for (const { reject } of this.#waiting.splice(0))
        reject(new Error(`a process with applications exited with ${code ?? signal}`));
    });
  }

  ask<Response>(command: Command): Promise<Response> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.child.send(command, (error) => error && reject(error));
    });
  }
}

function added<Counts extends Partial<Record<string, number>>>(all: readonly Counts[]): Counts {
  const sums: Record<string, number> = {};
  for (const [name, count = 0] of all.flatMap(Object.entries))
    sums[name] = (sums[name] ?? 0) + count;
  return sums as Counts;
}
