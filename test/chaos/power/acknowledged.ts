/**
 * Checks a storage after a power cut. It must hold the last acknowledged write, or all of the next
 * one if that was in flight.
 */

/** The permitted states of one part of the storage, in the writer's format. */
type Expected = { acknowledged: string | undefined; inFlight: string | undefined };

/** Tracks the reports of one disk's writers. */
export class Acknowledged {
  readonly #parts = new Map<string, Expected>();
  /** Lost or unexpected data. */
  readonly findings: string[] = [];
  /** How many writes were acknowledged. */
  writes = 0;
  #isCut = false;

  /** Processes one line of a writer's output. */
  onLine(line: string): void {
    const [what = "", part = ""] = line.split(" ", 2);
    const state = line.slice(what.length + part.length + 2);
    const expected = this.#parts.get(part);
    if (what === "found") {
      if (
        expected !== undefined &&
        state !== expected.acknowledged &&
        state !== expected.inFlight
      ) {
        this.findings.push(
          `the ${part} had ${expected.acknowledged}, perhaps ${expected.inFlight}, and has ${state}`,
        );
      }
      this.#parts.set(part, { acknowledged: state, inFlight: undefined });
    } else if (what === "begins" && expected !== undefined) expected.inFlight = state;
    else if (what === "wrote") {
      this.writes++;
      this.#parts.set(part, { acknowledged: state, inFlight: undefined });
    } else if (what === "event") this.findings.push(line);
    else if (what === "ends" && !this.#isCut) this.findings.push(line);
  }

  /** Marks the power cut. Writer errors are expected from here on. */
  cut(): void {
    this.#isCut = true;
  }

  /** Records the writer's exit and errors. Only a disk failure may make it exit. */
  ended(errors: string): void {
    if (!this.#isCut && this.findings.length === 0)
      this.findings.push(`a writer ended by itself: ${errors}`);
    this.#isCut = false;
  }
}
