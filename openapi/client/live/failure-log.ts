import { callSafely } from "../base/listeners.ts";
import type { Environment } from "../environment.ts";
import { Outage } from "../watches/outage.ts";

type Task = "cache read" | "cache write" | "watch";

/** Warns once of each background task of a live config that fails, until it has succeeded again. */
export class FailureLog {
  readonly #environment: Environment;
  readonly #subject: string;
  readonly #failing = new Set<Task>();
  readonly #outage: Outage;

  constructor(environment: Environment, prefixes: readonly string[]) {
    this.#environment = environment;
    this.#outage = new Outage(environment.clock);
    this.#subject = `the live config of ${prefixes.join(", ")}`;
  }

  /** `failure` is null after a success. It must not quote a value. */
  note(task: Task, failure: string | null): void {
    if (failure === null) this.#failing.delete(task);
    else if (!this.#failing.has(task)) {
      this.#failing.add(task);
      this.warn(failure);
    }
  }

  /** Call it when the watch fails to connect, or leaves a node. */
  retrying(detail: string): void {
    if (this.#outage.hasBecomeLong())
      this.warn(`no current node responds, so it may be out of date: ${detail}`);
  }

  /** Call it when the watch is live. */
  connected(): void {
    this.#outage.end();
    this.note("watch", null);
  }

  warn(message: string): void {
    const environment = this.#environment;
    callSafely(environment.clock, () => environment.warn?.(`${this.#subject}: ${message}`));
  }
}
