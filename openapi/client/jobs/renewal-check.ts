import type { Transport } from "../connection/transport.ts";
import { verifyFence } from "../locks/lock-request.ts";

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
  #lease: { fence: number; ceilingMs: number; isRenewed: boolean } | undefined;

  constructor(transport: Transport, name: string, halt: AbortSignal) {
    this.#transport = transport;
    this.#name = name;
    this.#halt = halt;
  }

  /** Call it before sending a start. Even a start that finds its tick taken is a log entry. */
  beforeWrite(): void {
    this.#writeSentMs = this.#nowMs();
  }

  /** The ceiling falls only after a write, and must fall for a renewal to exceed it. */
  needsWrite(): boolean {
    return this.#lease?.isRenewed === false;
  }

  /** Returns when to call it again, or undefined once it has seen a renewal. */
  async check(fence: number): Promise<number | undefined> {
    if (this.#lease?.fence !== fence) this.#lease = undefined;
    if (this.#lease?.isRenewed) return undefined;
    const hold = { name: this.#name, fence };
    const held = await verifyFence(this.#transport, hold, { signal: this.#halt });
    // A caller that may not read the lock can rely only on the wait.
    if (!held.ok) return held.error.code === "permission_denied" ? undefined : 1_000;
    const { remainingMs } = held.value;
    const ceilingMs = this.#lease?.ceilingMs ?? Infinity;
    this.#lease = {
      fence,
      ceilingMs: Math.min(ceilingMs, remainingMs + this.#nowMs() - this.#writeSentMs),
      isRenewed: remainingMs > ceilingMs,
    };
    return this.#lease.isRenewed ? undefined : Math.max(50, remainingMs / 10);
  }

  #nowMs(): number {
    return this.#transport.settings.environment.clock.monotonicMs();
  }
}
