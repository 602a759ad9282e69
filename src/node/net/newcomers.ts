import type { Timers } from "../../core/flow/limits.ts";
import type { Scheduler, Task } from "../../core/flow/scheduler.ts";

type Ports = {
  readonly scheduler: Scheduler;
  readonly timers: Timers;
  readonly clock: { monotonicMs(): number };
};

/** A connection is new in the period in which it opened, and in the next one. */
const periodMs = 1_000;
/**
 * Pacing starts at this many new connections that are still open. Clients that open a connection
 * for each request stay below it, because those connections close again.
 */
const crowdMin = 64;
const roundMs = 50;

/**
 * Paces the first messages of new connections while many clients connect at once, as after a deploy
 * or the loss of a node. They are served in order, at the `newcomer` priority, so connected clients
 * do not wait behind them. They start in rounds, so that they share commits and ReadIndex requests.
 */
export class Newcomers {
  readonly #ports: Ports;
  /** The open connections of the current period and of the one before. */
  #current = { period: 0, open: 0 };
  #previous = { period: -1, open: 0 };
  #gathered: Task[] = [];
  #waiting = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** The number of deferred tasks that have not run. */
  get waiting(): number {
    return this.#waiting;
  }

  get isCrowded(): boolean {
    this.#advance();
    return this.#current.open + this.#previous.open >= crowdMin || this.#waiting >= crowdMin;
  }

  /** Counts a new connection. Call the returned function once, when it closes. */
  add(): () => void {
    this.#advance();
    const counted = this.#current;
    counted.open += 1;
    return () => {
      counted.open -= 1;
    };
  }

  /** Runs `task` in the next round. */
  defer(task: () => void): void {
    this.#waiting += 1;
    this.#gathered.push(() => {
      this.#waiting -= 1;
      task();
    });
    if (this.#gathered.length === 1) this.#ports.timers.after(roundMs, this.#startRound);
  }

  readonly #startRound = (): void => {
    for (const task of this.#gathered.splice(0)) this.#ports.scheduler.schedule("newcomer", task);
  };

  #advance(): void {
    const period = Math.floor(this.#ports.clock.monotonicMs() / periodMs);
    if (period === this.#current.period) return;
    this.#previous =
      period === this.#current.period + 1 ? this.#current : { period: period - 1, open: 0 };
    this.#current = { period, open: 0 };
  }
}
