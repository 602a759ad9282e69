import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TokenBucket } from "../../src/core/flow/limits.ts";
import type { Caller } from "../../src/core/service/service.ts";
import type { RateExceeded } from "../contract/problem.ts";

/** Per principal and node. 0 means unlimited. */
export type RateLimits = { readonly requestsPerSecond: number; readonly bytesPerSecond: number };

/**
 * Rate limits per principal. Other callers have none. A request's bytes are known only when it
 * ends, so they are charged as debt.
 */
export class RateLimiter {
  /** False if no rate is limited. */
  readonly isEnabled: boolean;
  readonly #limits: RateLimits;
  readonly #nowMs: () => number;
  /** Those of recent callers. Full buckets are dropped, because a new one is full too. */
  readonly #buckets = new Map<string, Record<keyof RateLimits, TokenBucket>>();
  readonly #chargedBytes = new WeakMap<Socket, number>();
  readonly #meters = new Set<() => void>();

  /** `nowMs` is monotonic. */
  constructor(limits: RateLimits, nowMs: () => number) {
    this.isEnabled = limits.requestsPerSecond > 0 || limits.bytesPerSecond > 0;
    this.#limits = limits;
    this.#nowMs = nowMs;
  }

  appliesTo(caller: Caller): caller is Extract<Caller, { readonly kind: "principal" }> {
    return this.isEnabled && caller.kind === "principal";
  }

  /** Charges one request, or returns the limit that it exceeds. */
  take(caller: Caller): RateExceeded | undefined {
    const buckets = this.#bucketsOf(caller);
    if (buckets === undefined) return undefined;
    const nowMs = this.#nowMs();
    for (const limit of ["requestsPerSecond", "bytesPerSecond"] as const) {
      const retryAfterMs = buckets[limit].waitMs(limit === "requestsPerSecond" ? 1 : 0, nowMs);
      if (retryAfterMs > 0) return { limit, max: this.#limits[limit], retryAfterMs };
    }
    buckets.requestsPerSecond.take(1, nowMs);
    return undefined;
  }

  /** Charges a request that has already been served. */
  chargeServed(caller: Caller): void {
    this.#bucketsOf(caller)?.requestsPerSecond.take(1, this.#nowMs());
  }

  /** Charges traffic that no meter attributes to `caller`. */
  chargeBytes(caller: Caller, bytes: number): void {
    this.#bucketsOf(caller)?.bytesPerSecond.take(bytes, this.#nowMs());
  }

  /** Charges the traffic on `socket` until `lifetime` closes. */
  meter(caller: Caller, socket: Socket, lifetime: Pick<Socket | ServerResponse, "once">): void {
    if (this.#limits.bytesPerSecond === 0 || caller.kind !== "principal") return;
    const charge = (): void => {
      const bytes = socket.bytesRead + socket.bytesWritten;
      this.chargeBytes(caller, bytes - (this.#chargedBytes.get(socket) ?? 0));
      this.#chargedBytes.set(socket, bytes);
    };
    // If the client disconnected during authentication, `close` has already been emitted.
    if (socket.destroyed) charge();
    else this.#meters.add(charge);
    lifetime.once("close", () => {
      this.#meters.delete(charge);
      charge();
    });
  }

  /** Charges open streams, and forgets idle principals. Call it about once a second. */
  tick(): void {
    for (const charge of this.#meters) charge();

    const nowMs = this.#nowMs();
    for (const [name, { requestsPerSecond, bytesPerSecond }] of this.#buckets)
      if (requestsPerSecond.isFull(nowMs) && bytesPerSecond.isFull(nowMs))
        this.#buckets.delete(name);
  }

  #bucketsOf(caller: Caller): Record<keyof RateLimits, TokenBucket> | undefined {
    if (!this.appliesTo(caller)) return undefined;
    return this.#buckets.getOrInsertComputed(caller.name, () => ({
      requestsPerSecond: new TokenBucket(this.#limits.requestsPerSecond),
      bytesPerSecond: new TokenBucket(this.#limits.bytesPerSecond),
    }));
  }
}
