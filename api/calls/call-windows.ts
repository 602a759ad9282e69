import type { ApiPorts } from "../ports.ts";

/** The smallest window. A socket that has this many calls in flight is busy. */
const windowMin = 4;
/** A commit answers many sockets at once, so the peak of this period and the last one counts. */
const periodMs = 1_000;

/**
 * Divides the calls that a node should have in flight among its busy sockets. Each client is told
 * its share, and queues the rest. A call that waits there costs the node nothing, and delays no
 * renewal.
 */
export class CallWindows {
  readonly #callsMax: number;
  readonly #clock: ApiPorts["clock"];
  #period = 0;
  /** The IDs of the busy sockets. */
  readonly #busy = new Set<string>();
  #peak = 0;
  #peakBefore = 0;

  constructor(callsMax: number, clock: ApiPorts["clock"]) {
    this.#callsMax = callsMax;
    this.#clock = clock;
  }

  /** Undefined unless several sockets are busy. */
  get window(): number | undefined {
    this.#advance();
    const busy = Math.max(this.#peak, this.#peakBefore);
    return busy > 1 ? Math.max(windowMin, Math.floor(this.#callsMax / busy)) : undefined;
  }

  /** Call it after each change of a socket's ordinary calls in flight. */
  note(connectionId: string, inFlight: number): void {
    const isBusy = inFlight >= windowMin;
    if (isBusy === this.#busy.has(connectionId)) return;
    this.#advance();
    if (isBusy) this.#busy.add(connectionId);
    else this.#busy.delete(connectionId);
    this.#peak = Math.max(this.#peak, this.#busy.size);
  }

  #advance(): void {
    const period = Math.floor(this.#clock.monotonicMs() / periodMs);
    if (period === this.#period) return;
    this.#peakBefore = period === this.#period + 1 ? this.#peak : this.#busy.size;
    this.#peak = this.#busy.size;
    this.#period = period;
  }
}
