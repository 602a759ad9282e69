/** The reason of an attempt that has timed out. Unlike an abort, it leaves the connection open. */
export const timedOut: Error = new Error("timeout");

/**
 * A one-time cancellation of a call or an attempt. Creating and collecting an AbortSignal costs
 * more than a whole batched call, so one is created only on demand.
 */
export class Cancellation {
  /** The only listener. It is not called for a cancellation that has already happened. */
  onCancel: (() => void) | undefined;
  /** No caller waits for its request any more, so that must not keep the process alive. */
  onDetach: (() => void) | undefined;
  #isCancelled = false;
  #reason: unknown;
  #controller: AbortController | undefined;

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  get reason(): unknown {
    return this.#reason;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#isCancelled) this.#controller.abort(this.#reason);
    return this.#controller.signal;
  }

  cancel(reason: unknown): void {
    if (this.#isCancelled) return;
    this.#isCancelled = true;
    this.#reason = reason;
    this.onCancel?.();
    this.#controller?.abort(reason);
  }
}
