import type { Cancellation } from "./cancellation.ts";

/** Each request in flight takes a connection. */
const requestsMax = 64;

/** Limits a client's REST requests in flight to one endpoint. Further ones wait in order. */
export class RequestSlots {
  #taken = 0;
  readonly #waiting = new Set<() => void>();

  /** Returns undefined if a slot was free. The promise rejects if the attempt is cancelled. */
  acquire(cancellation: Cancellation): Promise<void> | undefined {
    if (this.#taken < requestsMax) {
      this.#taken += 1;
      return undefined;
    }
    return new Promise((resolve, reject) => {
      if (cancellation.isCancelled) return reject(cancellation.reason);
      this.#waiting.add(resolve);
      cancellation.onCancel = () => {
        if (this.#waiting.delete(resolve)) reject(cancellation.reason);
      };
    });
  }

  release(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#taken -= 1;
    else {
      this.#waiting.delete(next);
      next();
    }
  }
}
