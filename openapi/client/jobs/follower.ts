import { pause } from "../base/signals.ts";
import type { Notifier } from "../connection/call-types.ts";
import type { Transport } from "../connection/transport.ts";

/** Timers stop during a suspend, so a long wait reads the wall clock this often. */
const clockCheckMs = 10_000;

/** How long a request is left alone if the leader's clock has not reached its due time. */
export const skewPauseMs = 1_000;

/** Without notices, short waits are polled closely, and long ones every five seconds. */
export function pollPauseMs(waitedMs: number): number {
  return Math.min(5_000, Math.max(100, waitedMs / 4));
}

/**
 * Waits for a job's record to change. A read on the shared connection subscribes to one notice.
 * After any other read, the caller has to poll.
 */
export class JobFollower {
  readonly #transport: Transport;
  readonly #unlinks: readonly (() => void)[];
  #notifier: Notifier | undefined;
  /** Aborted once the record may differ from the latest read. */
  #changed = new AbortController();

  constructor(transport: Transport, name: string) {
    const { connection } = transport;
    this.#transport = transport;
    this.#unlinks = [
      connection.followJob(name, () => this.#changed.abort()),
      connection.onChange(() => {
        if (this.#notifier !== undefined) this.#changed.abort();
      }),
    ];
  }

  /** Call it before each read, and pass its result to that read. */
  beforeRead(): (notifier: Notifier) => void {
    this.#notifier = undefined;
    this.#changed = new AbortController();
    return (notifier) => {
      this.#notifier = notifier;
    };
  }

  /**
   * Resolves at the next change, or once `leftMs` is no longer positive. If no notice will come, it
   * resolves after at most `pollMs`.
   */
  async wait(pollMs: number, leftMs: () => number, halt: AbortSignal): Promise<void> {
    const { clock } = this.#transport.settings.environment;
    const { signal } = this.#changed;
    if (this.#notifier?.isOpen !== true)
      return pause(clock, Math.max(0, Math.min(pollMs, leftMs())), halt);
    do await pause(clock, Math.max(0, Math.min(clockCheckMs, leftMs())), signal, halt);
    while (leftMs() > 0 && !signal.aborted && !halt.aborted);
  }

  close(): void {
    for (const unlink of this.#unlinks) unlink();
  }
}
