import type { Transport } from "../connection/transport.ts";
import { verifyFence } from "../locks/lock-request.ts";

type SeenLease = {
  readonly fence: number;
  readonly ceilingMs: number;
  /** The highest `remainingMs` so far. A renewal gives the lease at least this much time. */
  readonly highestMs: number;
  readonly isRenewed: boolean;
};

/**
 * Finds out whether another host renews a job's lock. A run that outlasts the TTL need not be alive:
 * its own TTL may be longer, and a lease does not run down during an outage.
 *
 * In the log, only a renewal raises the time that a lease has left. But a node reports that time
 * minus the time since it applied its last entry, so `remainingMs` can also rise after a failover or
 * a slow commit. That entry was applied after the caller sent its latest write, which limits how much
 * the node has subtracted. Each response thus gives a ceiling that only a renewal can exceed.
 */
export class RenewalCheck {
  readonly #transport: Transport;
  readonly #name: string;
  readonly #halt: AbortSignal;
  #writeSentMs = 0;
  #checkSentMs = 0;
  #lease: SeenLease | undefined;

  constructor(transport: Transport, name: string, halt: AbortSignal) {
    this.#transport = transport;
    this.#name = name;
    this.#halt = halt;
  }

  /** Call it before sending a start. Even a start that finds its tick taken is a log entry. */
  beforeWrite(): void {
    this.#writeSentMs = this.#nowMs();
  }

  /**
   * Whether a lease that was renewed right after the last check could be back under the ceiling by
   * now. Checks at this interval can then miss a renewal, until a write has lowered the ceiling.
   */
  needsWrite(): boolean {
    if (this.#lease === undefined || this.#lease.isRenewed) return false;
    return this.#lease.highestMs - (this.#nowMs() - this.#checkSentMs) <= this.#lease.ceilingMs;
  }

  /** Returns when to call it again, or undefined once it has seen a renewal. */
  async check(fence: number): Promise<number | undefined> {
    if (this.#lease?.fence !== fence) this.#lease = undefined;
    if (this.#lease?.isRenewed) return undefined;
    const hold = { name: this.#name, fence };
    this.#checkSentMs = this.#nowMs();
    const held = await verifyFence(this.#transport, hold, { signal: this.#halt });
    // A caller that may not read the lock can rely only on the wait.
    if (!held.ok) return held.error.code === "permission_denied" ? undefined : 1_000;
    const { remainingMs } = held.value;
    const ceilingMs = this.#lease?.ceilingMs ?? Infinity;
    this.#lease = {
      fence,
      ceilingMs: Math.min(ceilingMs, remainingMs + this.#nowMs() - this.#writeSentMs),
      highestMs: Math.max(this.#lease?.highestMs ?? 0, remainingMs),
      isRenewed: remainingMs > ceilingMs,
    };
    return this.#lease.isRenewed ? undefined : Math.max(50, remainingMs / 10);
  }

  #nowMs(): number {
    return this.#transport.settings.environment.clock.monotonicMs();
  }
}
