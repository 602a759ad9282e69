import type { ApiPorts } from "../ports.ts";

/** The smallest window. A socket that has this many calls in flight is busy. */
const windowMin = 4;
/** A commit answers many sockets at once, so the peak of this period and the last one counts. */
const periodMs = 1_000;
/** Calls wait for others if those are this share of what the node should have in flight. */
const backlogShare = 1 / 4;

/**
 * Divides the calls that a node should have in flight among its busy sockets. Each client is told
 * its share, and queues the rest. A call that waits there costs the node nothing, and delays no
 * renewal.
 */
export class CallWindows {
  readonly #callsMax: number;
  readonly #clock: ApiPorts["clock"];
  #period = 0;
  /** The calls of each busy socket, by its ID, and their sum. */
  readonly #busy = new Map<string, number>();
  #calls = 0;
  /** That sum when the latest message arrived. The answers of one commit all see the same. */
  #backlog = 0;
  #peak = 0;
  #peakBefore = 0;

  constructor(callsMax: number, clock: ApiPorts["clock"]) {
    this.#callsMax = callsMax;
    this.#clock = clock;
  }

  /** Undefined unless other sockets have a backlog. */
  windowBeside(ownBacklog: number): number | undefined {
    if (this.#backlog - ownBacklog < backlogShare * this.#callsMax) return undefined;
    this.#advance();
    const busy = Math.max(this.#peak, this.#peakBefore);
    return busy > 1 ? Math.max(windowMin, Math.floor(this.#callsMax / busy)) : undefined;
  }

  /** Call it in place of `note` for each message of a socket. Returns its part of the backlog. */
  arrived(connectionId: string, inFlight: number): number {
    this.note(connectionId, inFlight);
    this.#backlog = this.#calls;
    return this.#busy.get(connectionId) ?? 0;
  }

  /** Call it after each change of a socket's ordinary calls in flight. */
  note(connectionId: string, inFlight: number): void {
    const before = this.#busy.get(connectionId) ?? 0;
    const calls = inFlight >= windowMin ? inFlight : 0;
    if (calls === before) return;
    this.#advance();
    this.#calls += calls - before;
    if (calls > 0) this.#busy.set(connectionId, calls);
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
