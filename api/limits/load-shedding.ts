import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";

export type SheddingLimits = {
  /**
   * Shedding starts once this many requests have been pending for `standingMs`, and stops below
   * half as many.
   */
  readonly backlogMax: number;
  readonly standingMs: number;
  /** Concurrent requests while shedding. */
  readonly servedMax: number;
  readonly refusalDelayMsMax: number;
};

/**
 * Requests are counted by the period in which they began. A slow one may be waiting for something
 * other than this node, so it stops counting toward `servedMax` after half a second, and toward the
 * backlog after two.
 */
const periodMs = 250;
const periodsCounted = { served: 2, backlog: 8 };
/** Its multiples spread evenly between 0 and 1. */
const goldenRatio = 0.618_034;

type Ports = Pick<ApiPorts, "clock" | "timers"> & {
  /** Requests that have arrived and are not parsed yet. */
  readonly unread: () => number;
};

/**
 * Rejects part of the load under a standing backlog, so that accepted requests keep their usual
 * latency. A burst is queued and served.
 */
export class LoadShedding {
  readonly #limits: SheddingLimits;
  readonly #ports: Ports;
  /** The requests in flight that began in the current period, and in each recent one. */
  #current = { period: 0, open: 0, served: 0 };
  #periods = [this.#current];
  #delayed = 0;
  #queued = 0;
  #rejected = 0;
  #backlogSinceMs: number | undefined;

  constructor(limits: SheddingLimits, ports: Ports) {
    this.#limits = limits;
    this.#ports = ports;
  }

  get backlogMax(): number {
    return this.#limits.backlogMax;
  }

  get rejected(): number {
    return this.#rejected;
  }

  /** Whether a request that is not urgent must be rejected now. */
  isShedding(): boolean {
    const { backlogMax, standingMs, servedMax } = this.#limits;
    const nowMs = this.#ports.clock.monotonicMs();
    const period = Math.floor(nowMs / periodMs);
    if (period !== this.#current.period) {
      this.#current = { period, open: 0, served: 0 };
      this.#periods = [this.#current, ...this.#periods].slice(0, periodsCounted.backlog);
    }

    let served = 0;
    let backlog = this.#delayed + this.#queued + this.#ports.unread();
    for (const { period: began, open, served: share } of this.#periods) {
      if (period - began < periodsCounted.served) served += share;
      if (period - began < periodsCounted.backlog) backlog += open;
    }

    if (backlog >= backlogMax) this.#backlogSinceMs ??= nowMs;
    else if (backlog < backlogMax / 2) this.#backlogSinceMs = undefined;
    return (
      this.#backlogSinceMs !== undefined &&
      nowMs - this.#backlogSinceMs >= standingMs &&
      served >= servedMax
    );
  }

  /**
   * Counts a request as in flight until the returned function is called, once. Call it after
   * `isShedding`. It counts as `share` of a request toward `servedMax`.
   */
  enter(share = 1): () => void {
    const counted = this.#current;
    counted.open += 1;
    counted.served += share;
    return () => {
      counted.open -= 1;
      counted.served -= share;
    };
  }

  /** Counts the `calls` messages that have arrived and are not parsed yet. */
  countQueued(change: number): void {
    this.#queued += change;
  }

  /**
   * Counts a rejected operation, and resolves with its error, well before `delayWithinMs`. A
   * rejection costs nearly as much as a response, so immediate retries would use up the node. The
   * delay prevents them, because a connection has one request at a time, or a limited number of
   * calls.
   */
  async reject(delayWithinMs?: number): Promise<Problem> {
    const { backlogMax, refusalDelayMsMax } = this.#limits;
    this.#rejected += 1;
    if (delayWithinMs !== undefined) {
      // Jitter, so that clients that arrived together do not retry together.
      const share = (1 + ((this.#rejected * goldenRatio) % 1)) / 2;
      const delayMs = Math.ceil(share * Math.min(refusalDelayMsMax, 0.8 * delayWithinMs));
      this.#delayed += 1;
      await new Promise<void>((resolve) => this.#ports.timers.after(delayMs, resolve));
      this.#delayed -= 1;
    }
    return serviceProblem({ kind: "overloaded", limit: "backlogMax", max: backlogMax });
  }
}
