import type * as wire from "../../generated/types.ts";
import type { Link } from "../connection/link.ts";
import type { RenewedLease, RenewedLeases } from "../connection/renewed-leases.ts";
import type { Transport } from "../connection/transport.ts";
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
  readonly link: Link;
  readonly leases: RenewedLeases;
  /** From the node's `hello`. */
  readonly confirmMs: number;
};

/** When a watch's next request is due, and when the one in flight was sent. */
type Plan = { dueAtMs: number; askedAtMs: number | undefined };

const byLink = new WeakMap<Link, Confirmations>();

/** Returns undefined for an event stream. */
export function confirmationsOf(
  link: Link,
  { settings, renewedLeases: leases }: Transport,
): Confirmations | undefined {
  const { clock } = settings.environment;
  const confirmMs = link.hello?.limits.confirmMs;
  if (confirmMs === undefined || link.isStream) return undefined;
  if (!byLink.has(link)) byLink.set(link, new Confirmations({ clock, link, leases, confirmMs }));
  return byLink.get(link);
}

/**
 * Makes the client's watches ask as often as they may, until the returned function is called. Only
 * a confirmation tells a watch of a revision that has changed none of its targets.
 */
export function hurryConfirmations({ connection, settings }: Transport): () => void {
  const { clock } = settings.environment;
  const hurry = (): void => {
    for (const link of connection.health.links) byLink.get(link)?.hurry();
    cancel = clock.setTimer(gapMsMin, hurry);
  };
  // A change that is on its way needs no request.
  let cancel = clock.setTimer(gapMsMin, hurry);
  return () => cancel();
}

/**
 * Asks a node whether the watches of one link are current, all at the same moment. The time that a
 * response grants counts from when its request was sent, so no delay can extend it. One request of
 * each round also renews the client's leases that would otherwise be due before the next round.
 */
export class Confirmations {
  readonly #parts: Parts;
  readonly #plans = new Map<string, Plan>();
  readonly #reporters = new Map<string, () => wire.WatchReport | undefined>();
  /** A slow renewal outlasts its request. */
  #renewing:
    | { readonly watchId: string; readonly sentAt: Moment; readonly leases: RenewedLease[] }
    | undefined;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #cancelTimer = () => {};

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether the watch awaits a confirmation, or the result of a slow renewal. */
  isAsking(watchId: string): boolean {
    return this.#plans.get(watchId)?.askedAtMs !== undefined || this.#renewing?.watchId === watchId;
  }

  /** Plans a watch's next request. `currentUntilMs` is undefined while it is catching up. */
  plan(watchId: string, currentUntilMs: number | undefined, roundInMs?: number): void {
    const { clock, confirmMs } = this.#parts;
    const nowMs = clock.monotonicMs();
    const dueAtMs =
      currentUntilMs === undefined
        ? nowMs + catchUpMs
        : Math.min(nowMs + confirmMs, currentUntilMs - currentMarginMs);
    this.#plans.set(watchId, { dueAtMs, askedAtMs: this.#plans.get(watchId)?.askedAtMs });
    this.#schedule(roundInMs);
  }

  /** Each request of the watch also carries the report that `take` returns, if any. */
  carryReports(watchId: string, take: () => wire.WatchReport | undefined): void {
    this.#reporters.set(watchId, take);
  }

  hurry(): void {
    for (const plan of this.#plans.values()) plan.dueAtMs = this.#parts.clock.monotonicMs();
    this.#schedule();
  }

  /** Takes a response, and returns until when it makes its watch current. */
  responded(response: wire.WatchConfirmed): number | undefined {
    const { watchId, currentForMs } = response;
    const plan = this.#plans.get(watchId);
    if (plan?.askedAtMs === undefined) return undefined;
    const currentUntilMs = currentForMs === undefined ? undefined : plan.askedAtMs + currentForMs;
    plan.askedAtMs = undefined;
    if (response.renewals !== undefined) this.#takeRenewals(response);
    if (this.#plans.has(watchId)) this.plan(watchId, currentUntilMs, response.roundInMs);
    return currentUntilMs;
  }

  /** Takes the result of a slow renewal. The next one may be due soon. */
  renewed(message: wire.WatchRenewed): void {
    this.#takeRenewals(message);
    this.#schedule();
  }

  remove(watchId: string): void {
    const { leases } = this.#parts;
    this.#plans.delete(watchId);
    this.#reporters.delete(watchId);
    this.#takeRenewals({ watchId });
    if (this.#plans.size > 0) return;
    this.#cancelTimer();
    if (leases.renewingLink === this) leases.renewingLink = undefined;
  }

  #schedule(roundInMs = Number.POSITIVE_INFINITY): void {
    const { clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    let delayMs = Number.POSITIVE_INFINITY;
    for (const { dueAtMs, askedAtMs } of this.#plans.values())
      if (askedAtMs === undefined) delayMs = Math.min(delayMs, dueAtMs - nowMs);
    this.#cancelTimer();
    if (delayMs === Number.POSITIVE_INFINITY) return;

    // A lease that was already due at the last round is retried by its renewer, with a backoff.
    for (const [, dueInMs] of this.#renewableLeases())
      if (nowMs + dueInMs > this.#askedAtMs) delayMs = Math.min(delayMs, dueInMs - renewalMarginMs);
    const firstRoundMs = roundInMs - roundLeadMs;
    if (delayMs > firstRoundMs) delayMs -= (delayMs - firstRoundMs) % 1_000;
    delayMs = Math.max(0, delayMs, this.#askedAtMs + gapMsMin - nowMs);
    this.#cancelTimer = clock.setTimer(delayMs, () => this.#askAll());
  }

  #askAll(): void {
    const { clock, link, confirmMs } = this.#parts;
    const sentAt = momentOf(clock);
    const due = this.#renewableLeases()
      .filter(([, dueInMs]) => dueInMs < confirmMs + 2 * renewalMarginMs)
      .sort(([, a], [, b]) => a - b)
      .slice(0, leasesMax)
      .map(([lease]) => lease);
    this.#askedAtMs = sentAt.monotonicMs;
    for (const [watchId, plan] of this.#plans) {
      if (plan.askedAtMs !== undefined) continue;
      plan.askedAtMs = sentAt.monotonicMs;
      const leases = due.splice(0);
      const leaseIds = leases.map(({ leaseId }) => leaseId);
      if (leases.length > 0) this.#renewing = { watchId, sentAt, leases };
      for (const lease of leases) lease.sent(link);
      const report = this.#reporters.get(watchId)?.();
      link.socket.emit("watch:confirm", {
        watchId,
        ...(leaseIds.length > 0 && { leaseIds }),
        ...(report && { report }),
      });
    }
  }

  /** A lease without a result was not renewed. */
  #takeRenewals(message: Pick<wire.WatchConfirmed, "watchId" | "renewals" | "position">): void {
    const { watchId, renewals = [], position } = message;
    const renewing = this.#renewing;
    if (renewing?.watchId !== watchId) return;
    this.#renewing = undefined;
    if (position !== undefined) this.#parts.leases.notePosition(position);
    // Only a quorum can renew.
    if (renewals.length > 0) this.#parts.link.confirmedAtMs = this.#parts.clock.monotonicMs();
    for (const [i, lease] of renewing.leases.entries()) {
      const renewal = renewals[i];
      lease.renewed(renewal?.leaseId === lease.leaseId ? renewal : undefined, renewing.sentAt);
    }
  }

  /** The leases that this link may renew now, each with the time until it is due. */
  #renewableLeases(): (readonly [RenewedLease, number])[] {
    const { leases, link } = this.#parts;
    leases.renewingLink ??= this;
    if (leases.renewingLink !== this || this.#renewing !== undefined) return [];
    return leases.toArray().flatMap((lease) => {
      // In another store, the same ID may be another client's lease.
      const dueInMs = lease.storeId === link.hello?.storeId ? lease.dueInMs() : undefined;
      return dueInMs === undefined ? [] : [[lease, dueInMs] as const];
    });
  }
}
