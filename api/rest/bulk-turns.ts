/**
 * This file lets requests that are much work take turns: batches, transactions and large JSON. A hundred of them that were begun together,
 * or one right after the other, would keep the node from its peers for seconds.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";

/** Bytes of bodies after which a lane begins nothing more in this turn: some hundred operations. */
const turnBytesMax = 8 * 1024;
/** Bytes of a batch, as of the largest value. */
export const batchBytesMax = 1024 * 1024;
/** Smaller bodies have a lane of their own, so that a batch of a few renewals does not wait behind full ones. */
const smallBytesMax = 4 * 1024;
/** A larger body of JSON takes turns whatever it holds: to parse a MiB may cost a fifth of an election timeout. */
export const plainBytesMax = 64 * 1024;
const waitingBytesMax = 64 * 1024 * 1024;
/** While so many writes are under way no large body is begun: every renewal would wait behind all of them. */
const pendingWritesMax = 512;
const busyPauseMs = 1;
/** A heartbeat takes several turns of the event loop. So a turn that took this long is followed by a rest, not by another of its kind. */
const longTurnMs = 50;
const restMs = 10;

type Ports = Pick<ApiPorts, "clock" | "turns"> & { readonly timers: Pick<ApiPorts["timers"], "after"> };
/** The size of a body, and the milliseconds that its answer may take. */
type Bulk = { readonly bytes: number; readonly timeoutMs: number };
/** The milliseconds that are left when its turn has come, or why it gets none. */
type Turn = Result<number, Problem>;

/** Settles when a request may begin; never rejects. */
export type BulkTurns = (bulk: Bulk) => Turn | Promise<Turn>;

/** The turns of one node, which has `pendingWrites` without an answer. */
export function createBulkTurns(ports: Ports, pendingWrites: () => number): BulkTurns {
  const [small, large] = [new Lane(ports, () => false), new Lane(ports, () => pendingWrites() > pendingWritesMax)];
  return (bulk) => (bulk.bytes <= smallBytesMax ? small : large).take(bulk);
}

class Lane {
  readonly #ports: Ports;
  readonly #isBusy: () => boolean;
  readonly #waiting = new Set<Bulk & { readonly sinceMs: number; readonly settle: (turn: Turn) => void }>();
  #waitingBytes = 0;
  /** Since the last pause. While it is `turnBytesMax` or more, a new turn is coming. */
  #begunBytes = 0;

  constructor(ports: Ports, isBusy: () => boolean) {
    this.#isBusy = isBusy;
    this.#ports = ports;
  }

  take({ bytes, timeoutMs }: Bulk): Turn | Promise<Turn> {
    if (this.#begunBytes < turnBytesMax) return this.#begin({ bytes, timeoutMs });
    if (this.#waitingBytes + bytes > waitingBytesMax) return overloaded("batchWaitingBytes", waitingBytesMax);
    this.#waitingBytes += bytes;
    return new Promise((settle) => this.#waiting.add({ bytes, timeoutMs, settle, sinceMs: this.#ports.clock.monotonicMs() }));
  }

  #begin({ bytes, timeoutMs }: Bulk): Turn {
    this.#begunBytes += bytes;
    if (this.#begunBytes >= turnBytesMax) this.#endTurn();
    return ok(timeoutMs);
  }

  #endTurn(): void {
    const { clock, turns, timers } = this.#ports;
    const beganAtMs = clock.monotonicMs();
    turns.soon(() => {
      if (clock.monotonicMs() - beganAtMs < longTurnMs) this.#nextTurn();
      else timers.after(restMs, () => this.#nextTurn());
    });
  }

  #nextTurn(): void {
    if (this.#waiting.size > 0 && this.#isBusy()) this.#ports.timers.after(busyPauseMs, () => this.#nextTurn());
    else this.#begunBytes = 0;
    const nowMs = this.#ports.clock.monotonicMs();
    for (const waiting of this.#waiting) {
      const { bytes, timeoutMs, sinceMs, settle } = waiting;
      const leftMs = Math.floor(sinceMs + timeoutMs - nowMs);
      // Writes that are begun with little time left end as unknown, after all the work for them was done.
      const isLate = leftMs < timeoutMs / 2;
      if (!isLate && this.#begunBytes >= turnBytesMax) return;
      this.#waiting.delete(waiting);
      this.#waitingBytes -= bytes;
      settle(isLate ? overloaded("batchTimeoutMs", timeoutMs) : this.#begin({ bytes, timeoutMs: leftMs }));
    }
  }
}

function overloaded(limit: "batchWaitingBytes" | "batchTimeoutMs", max: number): Turn {
  return err(serviceProblem({ kind: "overloaded", limit, max }));
}
