/** Counts what the applications of one process do, and checks that none is `live` but stale. */
import { type Application, nowMs } from "./workload.ts";

/** A `live` config has every change that is older than this (docs/guarantees.md). */
export const currentMs = 5_000;

export type Counter =
  | "connections"
  | "eventStreams"
  | "renewalCalls"
  /** Times that a live config stopped being `live`. */
  | "away"
  | "jeopardy"
  /** Times that a `live` config was compared with a mark that it must have, and lacked it. */
  | "compared"
  | "stale";

export class Tally {
  readonly counts: Partial<Record<Counter, number>> = {};
  /** Failed attempts, by cause. */
  readonly retries: Record<string, number> = {};
  readonly applications: Application[] = [];
  /** By mark, the last time that an application received it. */
  readonly arrivedAtMs: number[] = [];
  readonly #marks = new Map<Application, number>();
  /** The newest mark that was acknowledged at least `currentMs` ago. */
  #required = 0;

  count(counter: Counter): void {
    this.counts[counter] = (this.counts[counter] ?? 0) + 1;
  }

  /** A mark that the application has skipped arrives with the one that replaced it. */
  noteChange(application: Application): void {
    const newest = application.mark();
    for (let mark = (this.#marks.get(application) ?? 0) + 1; mark <= newest; mark++)
      this.arrivedAtMs[mark] = nowMs();
    this.#marks.set(application, newest);
  }

  countRetry(operation: string, detail: string): void {
    const text = detail.replace(/https?:\S+ ?|[\d.]+:\d+/g, "").replace(/[\d,]+ ms/g, "N ms");
    const cause = `${operation}: ${text.slice(0, 120)}`;
    this.retries[cause] = (this.retries[cause] ?? 0) + 1;
  }

  /**
   * Compares every application at the moment from which it must have `mark`. With `compare` at each
   * change to `live`, that finds every stale one, however briefly it is stale.
   */
  require(mark: number, acknowledgedAtMs: number): void {
    const compareAll = () => {
      this.#required = Math.max(this.#required, mark);
      for (const application of this.applications) this.compare(application);
    };
    // In a busy process, the SDK's timers that are due by now may run after this one.
    setTimeout(() => setImmediate(compareAll), acknowledgedAtMs + currentMs - nowMs());
  }

  compare(application: Application): void {
    if (!application.isLive()) return;
    this.count("compared");
    if (application.mark() < this.#required) this.count("stale");
  }
}
