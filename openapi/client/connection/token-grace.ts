import type { Settings } from "../options.ts";

/** Kubernetes can take well over a minute to update a mounted secret. */
const graceMs = 120_000;

/** Decides whether a rejected token is worth waiting out, because its successor may be late. */
export class TokenGrace {
  readonly #settings: Settings;
  #wasAccepted = false;
  #rejectedSinceMs: number | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Call it for each response that only an authenticated caller gets. */
  accepted(): void {
    this.#wasAccepted = true;
    this.#rejectedSinceMs = undefined;
  }

  /**
   * Call it for a rejection. A fixed token cannot become valid again, and one that was never
   * accepted is more likely wrong than late.
   */
  readonly awaitsToken = (): boolean => {
    const { environment, rotatesToken } = this.#settings;
    if (!rotatesToken || !this.#wasAccepted) return false;
    const nowMs = environment.clock.monotonicMs();
    if (this.#rejectedSinceMs === undefined)
      environment.warn?.(
        `The cluster no longer accepts the token. Waits for locks fail unless a new one arrives within ${graceMs / 1_000} seconds.`,
      );
    this.#rejectedSinceMs ??= nowMs;
    return nowMs - this.#rejectedSinceMs < graceMs;
  };
}
