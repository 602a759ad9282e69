export type LogThrottleOptions = {
  /** The minimum interval between two log lines with the same key. */
  readonly quietMs: number;
  /**
   * Further keys within that interval are not logged. Keys may contain text from an unauthenticated
   * caller.
   */
  readonly keysMax: number;
};

/**
 * Logs equal events once per interval, so that a flood, or a peer that is down all night, cannot
 * fill the log.
 */
export class LogThrottle {
  readonly #options: LogThrottleOptions;
  /** Oldest first. */
  readonly #logged = new Map<string, { readonly atMs: number; suppressed: number }>();

  constructor(options: LogThrottleOptions) {
    this.#options = options;
  }

  /**
   * Returns undefined to suppress this event, or else the number suppressed since the last line.
   * `nowMs` is monotonic.
   */
  note(key: string, nowMs: number): number | undefined {
    const { quietMs, keysMax } = this.#options;
    const logged = this.#logged.get(key);
    if (logged !== undefined && nowMs - logged.atMs < quietMs) {
      logged.suppressed += 1;
      return undefined;
    }
    this.#logged.delete(key);
    if (this.#logged.size >= keysMax) this.forgetBefore(nowMs - quietMs);
    if (this.#logged.size >= keysMax) return undefined;
    this.#logged.set(key, { atMs: nowMs, suppressed: 0 });
    return logged?.suppressed ?? 0;
  }

  /** Forgets the events logged at or before `ms`, so that their next occurrence is logged. */
  forgetBefore(ms: number): void {
    for (const [key, { atMs }] of this.#logged) {
      if (atMs > ms) return;
      this.#logged.delete(key);
    }
  }
}
