/** How the naive model's leases, holds and waits begin and end, whichever command causes it. */
import { err, ok } from "../../../../src/core/base/result.ts";
import type { Outcome } from "../../../../src/core/machine/command.ts";
import { setPatienceMs } from "../../../../src/core/machine/limits.ts";
import {
  type LeaseEnding,
  type LeaseId,
  leaseIdAt,
  type Revision,
  toFence,
  toTicket,
} from "../../../../src/core/machine/types.ts";
import type { Delay, EndReason, Hold, Lease, Wait, WaitEnd } from "./naive-records.ts";
import { admits, allDue, byText, optional, refusalOf } from "./naive-records.ts";
import { NaiveStore } from "./naive-store.ts";

/** The model without its commands. */
export abstract class NaiveLocks extends NaiveStore {
  protected readonly portions: {
    readonly endedPerEntry: number;
    readonly holdingsPerEnding: number;
  };
  delays: Delay[] = [];
  /** By ticket. */
  waits: Wait[] = [];
  /** For each lock, the lowest ticket and the first time of the sets that came since its last grant. */
  readonly #arrivals = new Map<string, { lowest: number; sinceMs: number }>();
  /** Why the hold that ends now is broken. */
  protected comment: string | undefined;
  requests: { id: string; fingerprint: string; principal: string | undefined; outcome: Outcome }[] =
    [];

  constructor(
    portions = {
      endedPerEntry: Number.POSITIVE_INFINITY,
      holdingsPerEnding: Number.POSITIVE_INFINITY,
    },
  ) {
    super();
    this.portions = portions;
  }

  /** The millisecond by which a deadline is late is no part of the TTL. */
  remainingMs(lease: Lease): number {
    return Math.min(lease.ttlMs, lease.deadlineMs - this.nowMs);
  }

  isDue(one: { readonly deadlineMs: number }): boolean {
    return one.deadlineMs <= this.nowMs;
  }

  waitIsDue(wait: Wait): boolean {
    const lease = this.lease(wait.leaseId);
    return this.isDue(wait) || lease === undefined || lease.orphaned === true;
  }

  /** Ends a share of what is due. What becomes due meanwhile comes after the rest. */
  protected expire(): void {
    let room = this.portions.endedPerEntry;
    while (room > 0 && allDue(this).length > 0)
      for (const { one, atMs, name } of allDue(this).slice(0, room)) {
        const isLeft = () =>
          allDue(this).some((due) => due.one === one && due.atMs === atMs && due.name === name);
        while (room > 0 && isLeft()) room -= this.#endDue(one);
      }
  }

  /** Ends it, or a part of it, and returns how much that was. */
  #endDue(due: Lease | Wait | Delay): number {
    if ("hold" in due) this.endDelay(due);
    if ("ticket" in due && typeof due.set?.yieldsAtMs === "number") this.#yield(due);
    else if ("ticket" in due) this.endWait(due, "waitTimeout");
    return "name" in due ? 1 : this.endLease(due, due.ending ?? "expired", "leaseEnded").ended;
  }

  /** The lock's holders. Holds with expired leases end before anything else happens to the lock. */
  protected settle(name: string): readonly Hold[] {
    const due = this.holdersOf(name).filter((holder) => this.lease(holder.leaseId) === undefined);
    for (const [i, holder] of due.entries()) {
      const lease = this.leases.find((one) => one.id === holder.leaseId);
      // Only the first takes with it what else is on its lease.
      if (i > 0 && lease?.ownedByLock === name)
        this.endLease(lease, lease.ending ?? "expired", "leaseEnded", 0);
      else this.endHold(holder, "leaseEnded");
    }
    for (const delay of this.delays)
      if (delay.name === name && this.isDue(delay)) this.endDelay(delay);
    return this.holdersOf(name);
  }

  protected endDelay(delay: Delay): void {
    this.delays = this.delays.filter((one) => one !== delay);
    this.handOver(delay.hold);
  }

  protected holdersOf(name: string): readonly Hold[] {
    return this.holds.filter((hold) => hold.name === name);
  }

  protected holdToEnter(
    { name, reentryKey = "none" }: Pick<Wait, "name" | "reentryKey">,
    principal: string | null,
  ): Hold | undefined {
    return this.holdersOf(name).find((one) => {
      const lease = this.leases.find(({ id }) => id === one.leaseId);
      return one.reentryKey === reentryKey && !lease.orphaned && lease.principal === principal;
    });
  }

  protected renew(leaseId: LeaseId): Lease | undefined {
    const lease = this.lease(leaseId);
    if (lease !== undefined) lease.deadlineMs = this.nowMs + lease.ttlMs + 1;
    return lease;
  }

  protected grant(to: Omit<Hold, "fence" | "leaseId"> & { readonly lease: Lease }): Outcome {
    const { name, owner, lease, limit } = to;
    const fence = toFence(this.next());
    const ticket = to.ticket === null ? null : toTicket(to.ticket);
    this.#arrivals.delete(name);
    this.holds.push({ name, fence, leaseId: lease.id, ticket, owner, limit, ...optional(to) });
    const { id: leaseId, ttlMs } = lease;
    this.open.push({ kind: "lockGranted", name, fence, leaseId, ttlMs, ticket, owner });
    return ok({ kind: "granted", fence, leaseId, ttlMs, ticket });
  }

  protected startLease(
    { ttlMs }: { readonly ttlMs: number },
    owner: string | null,
    ownedByLock: string | null,
  ): Lease {
    const number = this.next();
    const principal = this.caller?.name ?? null;
    const deadlineMs = this.nowMs + ttlMs + 1;
    const lease: Lease = {
      id: leaseIdAt(number),
      number,
      ttlMs,
      deadlineMs,
      owner,
      principal,
      ownedByLock,
      ending: null,
    };
    this.leases.push(lease);
    this.open.push({ kind: "leaseGranted", leaseId: lease.id, ttlMs, owner });
    return lease;
  }

  /**
   * What is attached to the lease ends with it, in a fixed order; the last of it and the lease
   * itself together.
   */
  protected endLease(
    lease: Lease,
    reason: "expired" | LeaseEnding,
    ownReason: EndReason,
    holdingsMax = this.portions.holdingsPerEnding,
  ): { readonly revision: Revision; readonly ended: number } {
    const freed: (Hold | Wait)[] = [];
    const leave = (wait: Wait, why: WaitEnd) => {
      this.removeWait(wait, why);
      freed.push(wait);
    };
    const end = (hold: Hold, why: EndReason) => {
      this.removeHold(hold, why === "released" || why === "broken" ? why : "leaseEnded");
      freed.push(hold);
    };
    const own = this.holds.find(
      (hold) => hold.leaseId === lease.id && hold.name === lease.ownedByLock,
    );
    if (own !== undefined) end(own, ownReason);
    const ownWait = this.waits.find((wait) => wait.ownsLease && wait.leaseId === lease.id);
    if (ownWait !== undefined) {
      leave(
        ownWait,
        ownReason === "cancelled" || ownReason === "waitTimeout" ? ownReason : "leaseEnded",
      );
    }
    lease.ownedByLock = null;
    const endings: (() => void)[] = [];
    const keys = this.keys.filter((one) => one.record.leaseId === lease.id).map((one) => one.key);
    for (const key of keys.sort(byText)) endings.push(() => this.removeKey(key, "leaseEnded"));
    for (const name of ["a", "b", "c"]) {
      const hold = this.holds.find((one) => one.leaseId === lease.id && one.name === name);
      if (hold !== undefined) endings.push(() => end(hold, "leaseEnded"));
      const wait = this.waits.find((one) => one.name === name && one.leaseId === lease.id);
      if (wait !== undefined) endings.push(() => leave(wait, "leaseEnded"));
    }
    const portion = endings.slice(0, holdingsMax);
    for (const one of portion) one();
    if (portion.length === endings.length) {
      this.leases = this.leases.filter((one) => one !== lease);
      this.open.push({ kind: "leaseEnded", leaseId: lease.id, reason });
    } else {
      lease.deadlineMs = Math.min(lease.deadlineMs, this.nowMs);
      lease.ending = reason === "expired" ? null : reason;
    }
    const revision = this.commit();
    for (const [i, one] of freed.entries())
      this.handOver(
        one,
        freed
          .slice(i + 1)
          .filter((later) => "fence" in later)
          .map(({ name }) => name),
      );
    return { revision, ended: 1 + portion.length };
  }

  protected endHold(
    hold: Hold,
    reason: "released" | "broken" | "leaseEnded",
    comment?: string,
  ): Revision {
    this.comment = comment;
    const lease = this.leases.find((one) => one.id === hold.leaseId) as Lease;
    if (lease.ownedByLock === hold.name) {
      return this.endLease(
        lease,
        reason === "leaseEnded" ? (lease.ending ?? "expired") : "holdEnded",
        reason,
      ).revision;
    }
    this.removeHold(hold, reason);
    const revision = this.commit();
    this.handOver(hold);
    if (hold.together && !this.isDue(lease)) this.endLease(lease, "holdEnded", "leaseEnded");
    return revision;
  }

  protected removeHold(hold: Hold, reason: "released" | "broken" | "leaseEnded"): void {
    this.holds = this.holds.filter((one) => one !== hold);
    const { name, leaseId } = hold;
    const isExpired = reason === "leaseEnded" && this.hasExpired(leaseId);
    const why =
      reason === "broken" && this.comment !== undefined
        ? { comment: this.comment }
        : isExpired && { expired: true as const };
    this.open.push({
      kind: "lockReleased",
      name,
      fence: toFence(hold.fence),
      leaseId,
      reason,
      ...why,
    });
    if (hold.lockDelayMs === undefined || reason === "released") return;
    const deadlineMs = this.nowMs + hold.lockDelayMs;
    if (this.delays.some((one) => one.name === name && one.deadlineMs >= deadlineMs)) return;
    this.delays = [...this.delays.filter((one) => one.name !== name), { name, deadlineMs, hold }];
  }

  /**
   * Grants the lock to as many waiters as fit. Nothing changes after a wait that was behind others,
   * or ahead of one that is due.
   */
  protected handOver(ended: Hold | Wait, freed: readonly string[] = []): void {
    const { name } = ended;
    if (this.delays.some((one) => one.name === name)) return;
    const isHold = "fence" in ended;
    for (let after = ended.ticket ?? 0; ;) {
      const holders = this.holdersOf(name);
      const newest = holders.at(-1);
      const lowest = this.#arrivals.get(name)?.lowest ?? Number.POSITIVE_INFINITY;
      const place = Math.min(newest?.ticket ?? newest?.fence ?? 0, lowest - 1);
      const queue = this.waits.filter((one) => one.name === name && (isHold || one.ticket > place));
      const wait = isHold ? queue.find((one) => !this.waitIsDue(one)) : queue[0];
      if (wait === undefined || !admits(holders, wait.limit)) return;
      if (!isHold && (newest === undefined || wait.ticket < after || this.waitIsDue(wait))) return;
      if (this.holdToEnter(wait, this.lease(wait.leaseId).principal) !== undefined) return;
      after = wait.ticket;
      this.waits = this.waits.filter((one) => one !== wait);
      const granted = this.grant({
        ...wait,
        lease: this.lease(wait.leaseId) as Lease,
        ...(wait.set && { together: true }),
      });
      this.commit();
      if (wait.set === undefined) this.answer(wait, granted);
      else this.#advance(wait, freed);
    }
  }

  /** The first lock of a set that another lease has, or is about to get. */
  protected blockerOf(names: readonly string[], leaseId?: LeaseId, freed: readonly string[] = []) {
    const isAwaited = (name: string) => this.waits.some((one) => one.name === name);
    return names.toSorted().find((name) => {
      const holders = [...this.holdersOf(name), ...this.delays.filter((one) => one.name === name)];
      if (holders.length === 0) return freed.includes(name) && isAwaited(name);
      return holders[0].leaseId !== leaseId || "hold" in holders[0];
    });
  }

  #heldBy({ leaseId }: Wait): Hold[] {
    return this.holds
      .filter((one) => one.leaseId === leaseId)
      .sort((a, b) => byText(a.name, b.name));
  }

  #take(wait: Wait, names: readonly string[]): void {
    const lease = this.lease(wait.leaseId) as Lease;
    for (const name of names.toSorted()) {
      if (this.holdersOf(name).length > 0) continue;
      this.grant({ name, lease, ticket: null, owner: wait.owner, limit: 1, together: true });
      this.commit();
    }
  }

  #advance(wait: Wait, freed: readonly string[]): void {
    const { leaseId, owner, set } = wait;
    const ticket = toTicket(wait.ticket);
    const lease = this.lease(leaseId) as Lease;
    const name = this.blockerOf(set.names, leaseId, freed);
    lease.ownedByLock = name ?? set.names[0];
    if (name === undefined) {
      this.#take(wait, set.names);
      const fences = set.names.map((one) => toFence(this.holdersOf(one)[0].fence));
      const { ttlMs } = lease;
      this.answer(wait, ok({ kind: "granted", fence: fences[0], leaseId, ttlMs, ticket, fences }));
      return;
    }
    wait.name = name;
    this.open.push({ kind: "lockQueued", name, ticket, leaseId, owner });
    this.commit();
    this.#arrive(wait);
  }

  /** A set moves to the queue of `wait.name`. */
  #arrive(wait: Wait): void {
    const { name, ticket, set } = wait;
    const { lowest = ticket, sinceMs = this.nowMs } = this.#arrivals.get(name) ?? {};
    this.#arrivals.set(name, { lowest: Math.min(lowest, ticket), sinceMs });
    this.waits = [...this.waits, wait].sort((a, b) => a.ticket - b.ticket);
    const laterMs = set.yieldedAtMs === null ? 0 : Math.max(0, sinceMs - set.yieldedAtMs);
    const hasLater = this.#heldBy(wait).some((hold) => hold.name > name);
    const untilMs = hasLater ? 0 : sinceMs + setPatienceMs + 2 * laterMs;
    const earlier = set.names.filter((one) => one < name);
    if (untilMs > this.nowMs) this.#take(wait, earlier);
    const atMs = Math.max(untilMs, this.nowMs);
    set.yieldsAtMs = atMs < wait.deadlineMs ? atMs : null;
  }

  #yield(wait: Wait): void {
    if (this.lease(wait.leaseId) === undefined) {
      this.endDueWait(wait);
      return;
    }
    const held = this.#heldBy(wait);
    const last = held.pop();
    wait.set.yieldedAtMs ??= wait.set.yieldsAtMs;
    if (held.length === 0) wait.set.yieldsAtMs = null;
    this.removeHold(last, "released");
    this.commit();
    this.handOver(last);
  }

  protected endWait(wait: Wait, reason: WaitEnd): Revision {
    if (wait.ownsLease) {
      const lease = this.leases.find((one) => one.id === wait.leaseId) as Lease;
      return this.endLease(
        lease,
        reason === "leaseEnded" ? (lease.ending ?? "expired") : "waitEnded",
        reason,
      ).revision;
    }
    this.removeWait(wait, reason);
    const revision = this.commit();
    this.handOver(wait);
    return revision;
  }

  protected endDueWait(wait: Wait): void {
    this.endWait(wait, this.isDue(wait) ? "waitTimeout" : "leaseEnded");
  }

  protected removeWait(wait: Wait, reason: WaitEnd): void {
    const ticket = toTicket(wait.ticket);
    this.waits = this.waits.filter((one) => one !== wait);
    if (this.waits.every((one) => one.name !== wait.name)) this.#arrivals.delete(wait.name);
    this.open.push({ kind: "lockDequeued", name: wait.name, ticket, reason });
    this.answer(wait, err(refusalOf(reason, ticket, wait.leaseId)));
  }

  protected answer(wait: Wait, outcome: Outcome): void {
    if (outcome.ok && wait.ownsLease) this.renew(wait.leaseId);
    const request = this.requests.find((one) => one.id === wait.requestId);
    if (request !== undefined) request.outcome = outcome;
  }
}
