import type * as wire from "../../generated/types.ts";
import type { RenewedLease, RenewedLeases } from "../connection/renewed-leases.ts";
import { type Clock, type Moment, momentOf } from "../environment.ts";

/** A request is sent this long before the watch would stop being current. */
const currentMarginMs = 1_500;
/** A node gathers requests for up to 250 ms, and then commits their renewals. */
const renewalMarginMs = 500;
/** A watch that is still catching up asks this often whether its node is alive. */
const catchUpMs = 1_000;
/** The least time between two requests, whatever the responses say. */
const gapMsMin = 400;
/** A request is sent this long before a round that the node has recommended. */
const roundLeadMs = 150;
/** Must match the OpenAPI spec. */
const leasesMax = 1_000;

type Parts = {
  readonly clock: Clock;
  readonly leases: RenewedLeases;
  readonly storeId: string;
  /** From the node's `hello`. */
  readonly confirmMs: number;
  readonly send: (leaseIds: readonly string[]) => void;
};

/**
 * Asks a node, one request at a time, whether a watch is current. The time that a response grants
 * counts from when its request was sent, so no delay can extend it. The requests also renew the
 * client's leases that would otherwise be due before the next one.
 */
export class Confirmations {
  readonly #parts: Parts;
  #isAsking = false;
  #isClosed = false;
  #currentUntilMs: number | undefined;
  /** A slow renewal outlasts its request. */
  #renewing: { readonly sentAt: Moment; readonly leases: readonly RenewedLease[] } | undefined;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #cancelTimer = () => {};

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Plans the next request. `currentUntilMs` is undefined while the watch is catching up. */
  schedule(currentUntilMs: number | undefined, roundInMs?: number): void {
    this.#currentUntilMs = currentUntilMs;
    if (this.#isAsking || this.#isClosed) return;
    const { clock, confirmMs } = this.#parts;
    const nowMs = clock.monotonicMs();
    let delayMs =
      currentUntilMs === undefined
        ? catchUpMs
        : Math.min(confirmMs, currentUntilMs - currentMarginMs - nowMs);
    // A lease that was already due at the last request is retried over REST, with a backoff.
    for (const [, dueInMs] of this.#renewableLeases())
      if (nowMs + dueInMs > this.#askedAtMs) delayMs = Math.min(delayMs, dueInMs - renewalMarginMs);
    const firstRoundMs = (roundInMs ?? Number.POSITIVE_INFINITY) - roundLeadMs;
    if (delayMs > firstRoundMs) delayMs -= (delayMs - firstRoundMs) % 1_000;
    this.#cancelTimer();
    this.#cancelTimer = clock.setTimer(
      Math.max(0, delayMs, this.#askedAtMs + gapMsMin - nowMs),
      this.#ask,
    );
  }

  /** Takes a response, and returns until when it makes the watch current. */
  responded(response: wire.WatchConfirmed): number | undefined {
    const { currentForMs } = response;
    if (!this.#isAsking) return undefined;
    this.#isAsking = false;
    if (response.renewals !== undefined) this.#takeRenewals(response);
    return currentForMs === undefined ? undefined : this.#askedAtMs + currentForMs;
  }

  /** Takes the result of a slow renewal. The next one may be due soon. */
  renewed(message: wire.WatchRenewed): void {
    this.#takeRenewals(message);
    this.schedule(this.#currentUntilMs);
  }

  /** A lease without a result was not renewed. */
  #takeRenewals({
    renewals = [],
    position,
  }: Pick<wire.WatchConfirmed, "renewals" | "position">): void {
    const renewing = this.#renewing;
    if (renewing === undefined) return;
    this.#renewing = undefined;
    if (position !== undefined) this.#parts.leases.notePosition(position);
    for (const [i, lease] of renewing.leases.entries()) {
      const renewal = renewals[i];
      lease.renewed(renewal?.leaseId === lease.leaseId ? renewal : undefined, renewing.sentAt);
    }
  }

  close(): void {
    const { leases } = this.#parts;
    this.#cancelTimer();
    this.#isClosed = true;
    this.#takeRenewals({});
    if (leases.renewingWatch === this) leases.renewingWatch = undefined;
  }

  readonly #ask = (): void => {
    const { clock, confirmMs, send } = this.#parts;
    const leases = this.#renewableLeases()
      .filter(([, dueInMs]) => dueInMs < confirmMs + 2 * renewalMarginMs)
      .sort(([, a], [, b]) => a - b)
      .slice(0, leasesMax)
      .map(([lease]) => lease);
    const sentAt = momentOf(clock);
    this.#isAsking = true;
    this.#askedAtMs = sentAt.monotonicMs;
    if (leases.length > 0) this.#renewing = { sentAt, leases };
    for (const lease of leases) lease.sent();
    send(leases.map(({ leaseId }) => leaseId));
  };

  /** The leases that this watch may renew now, each with the time until it is due. */
  #renewableLeases(): (readonly [RenewedLease, number])[] {
    const { leases, storeId } = this.#parts;
    leases.renewingWatch ??= this;
    if (leases.renewingWatch !== this || this.#renewing !== undefined) return [];
    return leases.toArray().flatMap((lease) => {
      // In another store, the same ID may be another client's lease.
      const dueInMs = lease.storeId === storeId ? lease.dueInMs() : undefined;
      return dueInMs === undefined ? [] : [[lease, dueInMs] as const];
    });
  }
}
