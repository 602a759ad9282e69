/**
 * This file bounds what one principal may ask of this node each second, so that a program which runs wild does not take the time of the others.
 * Real renewals and releases are never refused: without them a program in trouble would lose its locks, or keep them from everybody else
 * (`holder-writes.ts`).
 */
import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Caller } from "../../src/service/service.ts";
import type { UsedUp } from "../contract/problem.ts";

/** For each principal, on this node; 0 is no bound. */
export type RateLimits = { readonly requestsPerSecond: number; readonly bytesPerSecond: number };

/** What was used, and has not been given back by time yet. */
type Used = { requests: number; bytes: number; atMs: number };

/** Token buckets that hold one second's worth. What a request costs in bytes is known only at its end, so a bucket may be overdrawn, and then takes longer to fill. */
export class PrincipalBudgets {
  readonly #limits: RateLimits;
  readonly #nowMs: () => number;
  /** By principal: there are no more of them than the cluster has. */
  readonly #used = new Map<string, Used>();
  /** Bytes of a connection that were charged. */
  readonly #charged = new WeakMap<Socket, number>();
  /** Charge for what is under way. */
  readonly #meters = new Set<() => void>();

  /** `nowMs` never falls. */
  constructor(limits: RateLimits, nowMs: () => number) {
    this.#limits = limits;
    this.#nowMs = nowMs;
  }

  /**
   * Takes a request, or says why not, unless it is one that is always served. Its bytes are charged until the end of `response`; a message
   * on a connection that is metered, or a part of another request, has none. Callers without a name have no budget of their own.
   */
  take(
    caller: Caller,
    { response, isAlwaysServed = false }: { readonly response?: ServerResponse; readonly isAlwaysServed?: boolean },
  ): UsedUp | undefined {
    const used = this.#of(caller);
    if (used === undefined) return undefined;
    const { requestsPerSecond, bytesPerSecond } = this.#limits;
    if (response !== undefined) this.meter(caller, response.req.socket, response);
    if (isAlwaysServed) return undefined;
    const usedUp =
      overdrawn("requestsPerSecond", used.requests + 1, requestsPerSecond) ??
      overdrawn("bytesPerSecond", used.bytes, bytesPerSecond);
    if (usedUp === undefined) used.requests += 1;
    return usedUp;
  }

  /** Whether the caller has a budget. */
  binds(caller: Caller): caller is Extract<Caller, { readonly kind: "principal" }> {
    const { requestsPerSecond, bytesPerSecond } = this.#limits;
    return caller.kind === "principal" && (requestsPerSecond > 0 || bytesPerSecond > 0);
  }

  /** Takes a request that was answered already, whether or not there is room. */
  overdraw(caller: Caller): void {
    const used = this.#of(caller);
    if (used !== undefined) used.requests += 1;
  }

  /** Charges what passes on a connection until `lasting` closes. */
  meter(caller: Caller, connection: Socket, lasting: Pick<Socket | ServerResponse, "once">): void {
    if (this.#limits.bytesPerSecond === 0 || caller.kind !== "principal") return;
    const charge = (): void => this.#charge(caller, connection);
    // Its client may have left while it was found out who that is, and then `close` does not come again.
    if (connection.destroyed) charge();
    else this.#meters.add(charge);
    lasting.once("close", () => {
      this.#meters.delete(charge);
      charge();
    });
  }

  /** To be called about once a second: a stream without an end is charged for as it goes. */
  tick(): void {
    for (const charge of this.#meters) charge();
  }

  /** All that has passed on the connection since it was charged for last. */
  #charge(caller: Caller, socket: Socket): void {
    const used = this.#of(caller);
    const bytes = socket.bytesRead + socket.bytesWritten;
    if (used !== undefined) used.bytes += bytes - (this.#charged.get(socket) ?? 0);
    this.#charged.set(socket, bytes);
  }

  #of(caller: Caller): Used | undefined {
    if (!this.binds(caller)) return undefined;
    const { requestsPerSecond, bytesPerSecond } = this.#limits;
    const nowMs = this.#nowMs();
    const used = this.#used.get(caller.name) ?? { requests: 0, bytes: 0, atMs: nowMs };
    const seconds = (nowMs - used.atMs) / 1_000;
    used.requests = Math.max(0, used.requests - requestsPerSecond * seconds);
    used.bytes = Math.max(0, used.bytes - bytesPerSecond * seconds);
    used.atMs = nowMs;
    this.#used.set(caller.name, used);
    return used;
  }
}

function overdrawn(limit: keyof RateLimits, used: number, max: number): UsedUp | undefined {
  return max === 0 || used <= max ? undefined : { limit, max, retryAfterMs: Math.ceil(((used - max) / max) * 1_000) };
}
