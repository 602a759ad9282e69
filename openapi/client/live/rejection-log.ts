import { callSafely } from "../base/listeners.ts";
import type { Environment } from "../environment.ts";
import type { Rejection } from "./values.ts";

const windowMs = 60_000;
const linesMax = 10;

/**
 * Warns of the values that one live config rejects. Each rejected write is logged once. Within a
 * minute, no line is repeated and at most ten are logged. A rejection that is left out is logged at
 * a later change, if it still stands.
 */
export class RejectionLog {
  readonly #environment: Environment;
  readonly #subject: string;
  /** The rejections that were logged and still stand. */
  #logged: ReadonlySet<string> = new Set();
  #window = { endMs: Number.NEGATIVE_INFINITY, lines: new Set<string>() };

  constructor(environment: Environment, prefixes: readonly string[]) {
    this.#environment = environment;
    this.#subject = `the live config of ${prefixes.join(", ")}`;
  }

  /** Takes all current rejections, and the modRevision of each key. */
  note(rejections: readonly Rejection[], writtenAt: ReadonlyMap<string, number>): void {
    const logged = new Set<string>();
    for (const { key, cause } of rejections) {
      const what =
        key === undefined
          ? "has no valid values"
          : `ignores ${writtenAt.has(key) ? "the value" : "the deletion"} of ${JSON.stringify(key)}`;
      const line = `${what}: ${cause}`;
      const id = `${writtenAt.get(key ?? "")} ${line}`;
      if (this.#logged.has(id) || this.#write(line)) logged.add(id);
    }
    this.#logged = logged;
  }

  /** Returns false if the line is left out. */
  #write(line: string): boolean {
    const { clock } = this.#environment;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#window.endMs) this.#window = { endMs: nowMs + windowMs, lines: new Set() };
    const { lines } = this.#window;
    if (lines.has(line) || lines.size >= linesMax) return false;

    lines.add(line);
    const rest = lines.size === linesMax ? ", and lists those that are not logged this minute" : "";
    const message = `${this.#subject} ${line}${line.endsWith("?") ? "" : "."} status.rejected has the details${rest}.`;
    callSafely(clock, () => this.#environment.warn?.(message));
    return true;
  }
}
