/**
 * This file refuses part of the load when a node is asked for more than it can serve, so that what it accepts is answered as fast as usual.
 * A burst is queued and served; only a backlog that stands is overload.
 */
import { at } from "../../src/base/at.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";

/** When a node sheds load, and how much it serves then. */
export type SheddingLimits = {
  /** Requests that have arrived and are not answered. It sheds once there were so many for `standingMs`, until there are half as many. */
  readonly backlogMax: number;
  readonly standingMs: number;
  /** Requests that are served at a time while it sheds. */
  readonly servedMax: number;
  /** Milliseconds for which a refusal is held back at most. */
  readonly refusalDelayMsMax: number;
};

/**
 * Requests are counted by the period in which they began. One that takes long may wait for something else than this node: after half a second it
 * keeps no other out, and after two it is no backlog.
 */
const periodMs = 250;
const periodsCounted = { served: 2, backlog: 8 };
/** The refusal of a larger request is not held back, because its body would stay in memory meanwhile. */
const heldBytesMax = 16 * 1024;
/** Its multiples spread evenly between 0 and 1. */
const goldenRatio = 0.618_034;

type Ports = Pick<ApiPorts, "clock" | "timers"> & {
  /** Requests that have arrived and were not read yet. */
  readonly unread: () => number;
};

/** The load of one node. */
export class LoadShedding {
  readonly #limits: SheddingLimits;
  readonly #ports: Ports;
  /** Requests under way, the present period first. */
  #periods = [{ period: 0, open: 0 }];
  #delayed = 0;
  #rejected = 0;
  /** Since when the backlog has been too long; undefined when it is not. */
  #longSinceMs: number | undefined;

  constructor(limits: SheddingLimits, ports: Ports) {
    this.#limits = limits;
    this.#ports = ports;
  }

  /** Requests that were refused since the start. */
  get rejected(): number {
    return this.#rejected;
  }

  /** Whether a request that could be served now must be refused, unless it is one that is always served. */
  isShedding(): boolean {
    const { backlogMax, standingMs, servedMax } = this.#limits;
    const nowMs = this.#ports.clock.monotonicMs();
    const period = Math.floor(nowMs / periodMs);
    if (period !== at(this.#periods, 0).period)
      this.#periods = [{ period, open: 0 }, ...this.#periods].slice(0, periodsCounted.backlog);
    const served = this.#openAfter(period - periodsCounted.served);
    const backlog = this.#openAfter(period - periodsCounted.backlog) + this.#delayed + this.#ports.unread();
    if (backlog >= backlogMax) this.#longSinceMs ??= nowMs;
    else if (backlog < backlogMax / 2) this.#longSinceMs = undefined;
    return this.#longSinceMs !== undefined && nowMs - this.#longSinceMs >= standingMs && served >= servedMax;
  }

  /** Counts a request as served until the function returned is called, once. To be called right after `isShedding`. */
  enter(): () => void {
    const counted = at(this.#periods, 0);
    counted.open += 1;
    return () => {
      counted.open -= 1;
    };
  }

  /** The problem that a request, or an operation of a batch, is refused with. */
  reject(): Problem {
    this.#rejected += 1;
    return serviceProblem({ kind: "overloaded", limit: "backlogMax", max: this.#limits.backlogMax });
  }

  /**
   * Settles when a refusal may be sent, well before its client gives up. A refusal costs a good part of what an answer does, so
   * clients that ask again at once would take all the time of the node; but a connection has only one request at a time.
   */
  async delayRejection({ timeoutMs, bytes }: { readonly timeoutMs: number; readonly bytes: Uint8Array }): Promise<void> {
    if (bytes.byteLength > heldBytesMax) return;
    // Those that came together must not come back together.
    const share = (1 + ((this.#rejected * goldenRatio) % 1)) / 2;
    const delayMs = Math.ceil(share * Math.min(this.#limits.refusalDelayMsMax, 0.8 * timeoutMs));
    this.#delayed += 1;
    await new Promise<void>((resolve) => this.#ports.timers.after(delayMs, resolve));
    this.#delayed -= 1;
  }

  #openAfter(last: number): number {
    return this.#periods.reduce((sum, { period, open }) => (period > last ? sum + open : sum), 0);
  }
}
