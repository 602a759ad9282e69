/**
 * A one-time cancellation of a call or an attempt. Creating and collecting an AbortSignal costs more than a whole batched call,
 * so one is created only on demand.
 */
export class Cancellation {
  #isCancelled = false;
  #reason: unknown;
  #controller: AbortController | undefined;
  readonly #callbacks = new Set<() => void>();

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
    for (const callback of [...this.#callbacks]) callback();
    this.#callbacks.clear();
    this.#controller?.abort(reason);
  }

  /** Calls `callback` on cancellation, or at once if that has happened. Returns a function that unsubscribes. */
  onCancel(callback: () => void): () => void {
    if (this.#isCancelled) callback();
    else this.#callbacks.add(callback);
    return () => this.#callbacks.delete(callback);
  }
}
