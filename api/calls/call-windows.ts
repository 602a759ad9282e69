import type { ApiPorts } from "../ports.ts";

/** The smallest window. A socket that has this many calls in flight is busy. */
const windowMin = 4;
/** A socket counts as busy for the rest of this period, and for the next one. */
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
  #busy = new Set<string>();
  #busyBefore = 0;

  constructor(callsMax: number, clock: ApiPorts["clock"]) {
    this.#callsMax = callsMax;
    this.#clock = clock;
  }

  /** Undefined unless several sockets are busy. */
  get window(): number | undefined {
    this.#advance();
    const busy = Math.max(this.#busy.size, this.#busyBefore);
    return busy > 1 ? Math.max(windowMin, Math.floor(this.#callsMax / busy)) : undefined;
  }

  note(connectionId: string, inFlight: number): void {
    if (inFlight < windowMin) return;
    this.#advance();
    this.#busy.add(connectionId);
  }

  #advance(): void {
    const period = Math.floor(this.#clock.monotonicMs() / periodMs);
    if (period === this.#period) return;
    this.#busyBefore = period === this.#period + 1 ? this.#busy.size : 0;
    this.#busy = new Set();
    this.#period = period;
  }
}
