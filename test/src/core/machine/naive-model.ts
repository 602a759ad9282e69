/**
 * A model of the state machine that is naive enough to be obviously right: it scans arrays, copies
 * all keys for every revision, and never forgets. Expiry proceeds in the shares that it is given;
 * until then expired items exist but have no effect. Property tests compare the real machine with
 * it.
 */

import { err, ok } from "../../../../src/core/base/result.ts";
import type { Command, CommandBody, Outcome } from "../../../../src/core/machine/command.ts";
import {
  type LeaseId,
  parseLeaseId,
  type Revision,
  toFence,
  toRevision,
  toTicket,
} from "../../../../src/core/machine/types.ts";
import { certified } from "./machine-fixture.ts";
import { NaiveLocks } from "./naive-locks.ts";
import type { Body, Hold, Lease, Wait } from "./naive-records.ts";
import { admits, byText, heldBy, optional } from "./naive-records.ts";

/** Tests read its fields directly. */
export class NaiveModel extends NaiveLocks {
  /** Expires a share of what is due, and then runs the command, if any. */
  step(entry: {
    nowMs: number;
    wallTimeMs: number;
    command: Command | undefined;
  }): Outcome | undefined {
    this.nowMs = entry.nowMs;
    this.wallTimeMs = entry.wallTimeMs;
    this.expire();
    const outcome = entry.command && this.#answerOnce(entry.command);
    this.advanceRollout();
    this.advanceRollout();
    this.retention.slide(this);
    return outcome;
  }

  /** The first principal to use an id owns it. For others, the id is prefixed by their name. */
  #requestOf({ request, caller }: Command) {
    if (request === null) return null;
    const first = this.requests.find((one) => one.id === request.id)?.principal;
    const isOthers = first !== undefined && caller !== null && first !== caller.name;
    return {
      ...request,
      id: isOthers ? `${caller.name}\u0002${request.id}` : request.id,
      principal: caller?.name,
    };
  }

  #answerOnce(command: Command): Outcome {
    const { body, caller } = command;
    const request = this.#requestOf(command);
    const before = this.requests.find((one) => one.id === request?.id);
    const denial = this.identity.denial(caller, body, this.wallTimeMs);
    if (denial !== undefined && request !== null && before === undefined)
      this.requests.push({ ...request, outcome: err(denial) });
    if (denial !== undefined) return err(denial);
    if (request !== null && before !== undefined) {
      if (before.fingerprint !== request.fingerprint)
        return err({ kind: "requestMismatch", requestId: request.id });
      const wait = this.waits.find((one) => one.requestId === request.id);
      if (wait !== undefined) this.#waitOn(wait, body as Body<"lockAcquire">, caller?.name ?? null);
      return before.outcome;
    }
    this.caller = caller;
    const outcome = this.#run(body, request?.id ?? null);
    this.caller = null;
    if (request !== null) this.requests.push({ ...request, outcome });
    return outcome;
  }

  #waitOn(wait: Wait, body: Body<"lockAcquire">, principal: string | null): void {
    this.settle(wait.set?.names[0] ?? wait.name);
    if (!this.waits.includes(wait)) return;
    const hold = this.holdToEnter(wait, principal);
    if (this.waitIsDue(wait)) this.endDueWait(wait);
    else if (hold !== undefined) {
      const outcome = this.#enter(hold, body, wait.ticket);
      this.endWait(wait, "cancelled");
      this.answer(wait, outcome);
    } else if (wait.ownsLease) this.renew(wait.leaseId);
  }

  #run(body: CommandBody, requestId: string | null): Outcome {
    switch (body.kind) {
      case "configPut":
        return this.put(body);
      case "configDelete":
        return this.delete(body);
      case "configDeleteRange":
        return this.deleteRange(body);
      case "configAdd":
        return this.add(body);
      case "transaction":
        return this.transact(body);
      case "rolloutStart":
        return this.startRollout(body);
      case "rolloutRaise":
        return this.raiseRollout(body);
      case "rolloutEnd":
        return this.endRollout(body);
      case "historyCompact":
      case "historyPin":
        return this.#moveHistory(body);
      case "leaseGrant": {
        const lease = this.startLease(body, body.owner, null);
        return ok({ leaseId: lease.id, ttlMs: body.ttlMs, revision: this.commit() });
      }
      case "leaseRevoke": {
        const lease = this.#endable(body.leaseId);
        if (lease === undefined) return err({ kind: "leaseNotFound", leaseId: body.leaseId });
        return ok({ revision: this.endLease(lease, "revoked", "leaseEnded").revision });
      }
      case "leaseRenew": {
        const renewal = (leaseId: LeaseId) => {
          const lease = this.usable(leaseId) ?? this.#claimable(leaseId);
          if (lease === undefined) return { leaseId, ttlMs: null };
          if (this.usable(leaseId)) lease.principal ??= this.caller?.name ?? null;
          const { releaseAsked, principal } = lease;
          const mayHear = (name: string) =>
            principal === this.caller?.name || this.identity.mayKnow(this.caller, "lock", name);
          const asked =
            releaseAsked !== undefined && mayHear(releaseAsked.name) ? { releaseAsked } : {};
          return { leaseId, ttlMs: this.renew(leaseId)?.ttlMs ?? null, ...asked };
        };
        return ok({ renewals: body.leaseIds.map(renewal) });
      }
      case "lockAcquire":
        return body.others ? this.#acquireSet(body, requestId) : this.#acquire(body, requestId);
      case "lockAcquireAll":
        return this.#acquireAll(body);
      case "lockProclaim":
      case "lockRelease":
        return this.#changeHold(body);
      case "lockBreak": {
        const holders = this.settle(body.name);
        const oldest = holders[0]?.fence ?? null;
        const holder = holders.find(({ fence }) => fence === (body.fence ?? oldest));
        if (holder === undefined) return err({ kind: "notHolder", fence: oldest });
        return ok({
          revision: this.endHold(holder, "broken", body.reason),
          fence: toFence(holder.fence),
        });
      }
      case "lockAsk": {
        const holders = this.settle(body.name);
        if (holders.length === 0) return err({ kind: "notHolder", fence: null });
        const asked = { name: body.name, by: this.caller?.name ?? body.by, reason: body.reason };
        for (const { fence, leaseId } of holders) {
          (this.lease(leaseId) as Lease).releaseAsked = {
            ...asked,
            fence: toFence(fence),
            revision: this.next(),
          };
          this.open.push({ kind: "lockReleaseAsked", ...asked, fence: toFence(fence), leaseId });
        }
        return ok({ revision: this.commit(), fences: holders.map(({ fence }) => toFence(fence)) });
      }
      case "lockCancel": {
        const wait = this.waits.find(
          ({ name, set, ticket }) =>
            (set?.names ?? [name]).includes(body.name) && ticket === body.ticket,
        );
        const isTheirs = wait !== undefined && !this.waitIsDue(wait) && this.usable(wait.leaseId);
        return isTheirs
          ? ok({ revision: this.endWait(wait, "cancelled") })
          : err({ kind: "ticketNotFound", ticket: body.ticket });
      }
      // The model knows no members, so nothing is stored.
      case "memberHello":
        return ok({
          instanceId: body.instanceId,
          version: body.version,
          stateBytesMax: body.stateBytesMax,
        });
      default: {
        const outcome = this.identity.change(body, this.wallTimeMs);
        if (outcome.ok && /^(rolePut|principalPut|principalDelete)$/.test(body.kind))
          this.#endAccess(body.kind === "principalDelete" ? body.name : undefined);
        return outcome;
      }
    }
  }

  /** Ends the waits that are no longer allowed, and all that a deleted principal has begun. */
  #endAccess(deleted: string | undefined): void {
    this.caller = null;
    for (const lease of this.leases) if (lease.principal === deleted) lease.orphaned = true;
    const inOrder = () =>
      this.waits.toSorted((a, b) => byText(a.name, b.name) || a.ticket - b.ticket);
    const isAfter = (one: Wait, { name, ticket }) =>
      (byText(one.name, name) || one.ticket - ticket) > 0;
    for (let [wait] = inOrder(); wait !== undefined;) {
      const position = { ...wait };
      const { set, leaseId } = wait;
      const name = this.lease(leaseId)?.principal;
      const isKnown = this.identity.principals.some((one) => one.name === name);
      const caller = wait.caller ?? (isKnown ? certified(name) : null);
      const isAllowed = (set?.names ?? [wait.name]).every((name) =>
        this.identity.may(caller, { verb: "acquire", kind: "lock", name }),
      );
      const lease = this.lease(leaseId);
      if (lease !== undefined && (lease.orphaned || !isAllowed)) this.endWait(wait, "cancelled");
      wait = inOrder().find((one) => isAfter(one, position));
    }
    if (deleted !== undefined) this.endWritesOf(deleted);
  }

  /** A lease without a principal, if it has something and the caller could have made all of it. */
  #claimable(id: LeaseId): Lease | undefined {
    const locks = [...this.holds, ...this.waits]
      .filter(({ leaseId }) => leaseId === id)
      .flatMap(({ name, set }) => set?.names ?? [name]);
    const keys = this.keys.filter(({ record }) => record.leaseId === id);
    const deeds = [
      ...locks.map((name) => ({ verb: "acquire", kind: "lock", name })),
      ...keys.map(({ key }) => ({ verb: "write", kind: "config", name: key })),
    ];
    const isCovered = deeds.length > 0 && deeds.every((one) => this.identity.may(this.caller, one));
    return isCovered && this.lease(id)?.principal === null ? this.lease(id) : undefined;
  }

  #moveHistory(body: Body<"historyCompact" | "historyPin">): Outcome {
    if (body.kind === "historyCompact" && body.revision > this.revision)
      return err({ kind: "futureRevision", revision: toRevision(this.revision) });
    this.retention.note(body, this.nowMs);
    return ok({ revision: body.revision });
  }

  #changeHold(body: Body<"lockRelease" | "lockProclaim">): Outcome {
    const [first, ...others] = this.settle(body.name);
    const theirs = [first, ...others].find(
      (one) => one?.fence === body.fence && one.leaseId === body.leaseId,
    );
    if (theirs === undefined || this.#endable(body.leaseId) === undefined)
      return err({ kind: "notHolder", fence: first === undefined ? null : toFence(first.fence) });
    if (body.kind === "lockProclaim")
      return ok({ revision: this.#update(theirs, { owner: body.owner }) });
    const count = (theirs.count ?? 1) - 1;
    return ok(
      count === 0
        ? { revision: this.endHold(theirs, "released") }
        : { revision: this.#update(theirs, { count }), count },
    );
  }

  #update(hold: Hold, news: Partial<Hold>): Revision {
    const { name, fence, leaseId, owner, count = 1 } = Object.assign(hold, news);
    this.open.push({ kind: "lockUpdated", name, fence: toFence(fence), leaseId, owner, count });
    return this.commit();
  }

  /** Why this lease cannot acquire the lock, after expiry. */
  #leaseRefusal(name: string, lease: Body<"lockAcquire">["lease"]): Outcome | undefined {
    this.settle(name);
    if (lease.kind === "own") return undefined;
    const { leaseId } = lease;
    const isIts = (one: Hold | Wait) => one.name === name && one.leaseId === leaseId;
    const before = this.waits.find(isIts);
    if (before !== undefined && !before.ownsLease && this.waitIsDue(before))
      this.endDueWait(before);
    if (this.usable(leaseId) === undefined) return err({ kind: "leaseNotFound", leaseId });
    return [...this.holds, ...this.waits].some(isIts) || this.#isSet(leaseId)
      ? err({ kind: "alreadyHeld", leaseId })
      : undefined;
  }

  #isSet(leaseId: LeaseId): boolean {
    return this.waits.some((one) => one.leaseId === leaseId && one.set !== undefined);
  }

  #acquireSet(body: Body<"lockAcquire">, requestId: string | null): Outcome {
    const { lease, owner, waitMs } = body;
    const names = [...new Set([body.name, ...body.others])];
    const tried = this.#acquireAll({ kind: "lockAcquireAll", names, lease, owner });
    if (tried.ok)
      return ok({ kind: "granted", fence: tried.value.fences[0], ticket: null, ...tried.value });
    if (tried.error.kind !== "lockHeld" || waitMs === 0 || lease.kind !== "own") return tried;
    const [name, ticket] = [this.blockerOf(names), toTicket(this.next())];
    const { id: leaseId, ttlMs } = this.startLease(lease, owner, name);
    const position = this.waits.filter((one) => one.name === name).length + 1;
    this.open.push({ kind: "lockQueued", name, ticket, leaseId, owner });
    this.commit();
    const set = { names, yieldsAtMs: null, yieldedAtMs: null };
    const deadlineMs = this.nowMs + waitMs;
    this.waits.push({
      name,
      ticket,
      leaseId,
      ownsLease: true,
      deadlineMs,
      owner,
      requestId,
      caller: this.caller,
      limit: 1,
      set,
    });
    return ok({ kind: "queued", ticket, position, leaseId, ttlMs });
  }

  /** The error for a lock that is not free. */
  #taken(name: string, more = {}): Outcome | undefined {
    const delay = this.delays.find((one) => one.name === name);
    const holder = delay?.hold ?? this.holdersOf(name)[0];
    if (holder === undefined) return undefined;
    const grantedAtWallMs =
      this.batches.find((batch) => batch.revision === holder.fence)?.wallTimeMs ?? Number.NaN;
    const time = delay
      ? { remainingMs: delay.deadlineMs - this.nowMs, delayed: true as const }
      : { remainingMs: this.remainingMs(this.lease(holder.leaseId) as Lease) };
    return err(
      heldBy(
        { ...holder, grantedAtWallMs },
        { ...time, queueLength: this.waits.filter((one) => one.name === name).length, ...more },
      ),
    );
  }

  #acquireAll({ names, lease, owner }: Body<"lockAcquireAll">): Outcome {
    const awaited = (name: string) =>
      this.holdersOf(name).find(
        ({ leaseId, ticket, limit }) =>
          lease.kind === "existing" &&
          leaseId === lease.leaseId &&
          ticket !== null &&
          !this.#isSet(leaseId) &&
          limit === 1 &&
          ![null, name].includes(this.usable(leaseId)?.ownedByLock ?? null),
      );
    // Expiry may hand a later lock to a set, which then takes an earlier one.
    for (const name of [...names, ...names]) {
      if (awaited(name) !== undefined) continue;
      const refused = this.#leaseRefusal(name, lease) ?? this.#taken(name, { name });
      if (refused !== undefined) return refused;
    }
    const mine =
      lease.kind === "existing"
        ? (this.lease(lease.leaseId) as Lease)
        : this.startLease(lease, owner, names[0] ?? null);
    const fences = names.map((name) => {
      const hold = awaited(name);
      if (hold !== undefined) {
        this.#update(hold, { together: true });
        return toFence(hold.fence);
      }
      this.grant({
        name,
        lease: mine,
        ticket: null,
        owner,
        limit: 1,
        ...(mine.ownedByLock !== null && { together: true }),
      });
      return toFence(this.commit());
    });
    return ok({ fences, leaseId: mine.id, ttlMs: mine.ttlMs });
  }

  #enter(hold: Hold, { lease, limit, lockDelayMs }: Body<"lockAcquire">, ticket = null): Outcome {
    const { leaseId } = hold;
    if (limit < hold.limit || ("leaseId" in lease && lease.leaseId !== leaseId))
      return err({ kind: "alreadyHeld", leaseId });
    const count = (hold.count ?? 1) + 1;
    this.#update(
      hold,
      lockDelayMs === undefined
        ? { count }
        : { count, lockDelayMs: Math.max(lockDelayMs, hold.lockDelayMs ?? 0) },
    );
    return ok({
      kind: "granted",
      fence: toFence(hold.fence),
      leaseId,
      ttlMs: (this.renew(leaseId) as Lease).ttlMs,
      ticket,
      count,
    });
  }

  #acquire(body: Body<"lockAcquire">, requestId: string | null): Outcome {
    const { name, lease, owner, limit } = body;
    const refused = this.#leaseRefusal(name, lease);
    const holders = this.holdersOf(name);
    const entered = this.holdToEnter(body, this.caller?.name ?? null);
    if (entered !== undefined) return this.#enter(entered, body);
    if (refused !== undefined) return refused;
    const queue = this.waits.filter((wait) => wait.name === name);
    const isClosed =
      queue.some((wait) => !this.waitIsDue(wait)) || this.delays.some((one) => one.name === name);
    if (!isClosed && admits(holders, limit)) {
      const mine =
        lease.kind === "existing"
          ? (this.lease(lease.leaseId) as Lease)
          : this.startLease(lease, owner, name);
      const granted = this.grant({ ...body, lease: mine, ticket: null });
      this.commit();
      return granted;
    }
    if (body.waitMs === 0) return this.#taken(name) as Outcome;
    const ticket = this.next();
    const mine =
      lease.kind === "existing"
        ? (this.lease(lease.leaseId) as Lease)
        : this.startLease(lease, owner, name);
    const { id: leaseId, ttlMs } = mine;
    const ownsLease = lease.kind === "own";
    this.waits.push({
      name,
      ticket,
      leaseId,
      ownsLease,
      deadlineMs: this.nowMs + body.waitMs,
      owner,
      requestId,
      caller: this.caller,
      limit,
      ...optional(body),
    });
    this.open.push({ kind: "lockQueued", name, ticket: toTicket(ticket), leaseId, owner });
    this.commit();
    return ok({
      kind: "queued",
      ticket: toTicket(ticket),
      position: queue.length + 1,
      leaseId,
      ttlMs,
    });
  }

  /** The lease, if the command that runs may use it. */
  protected usable(id: LeaseId): Lease | undefined {
    return this.lease(id)?.orphaned ? undefined : this.#endable(id);
  }

  #endable(id: LeaseId): Lease | undefined {
    const lease = this.lease(id);
    const isOwn = this.caller === null || lease?.principal === this.caller.name;
    return isOwn || this.identity.may(this.caller, { verb: "manage", kind: "lease", name: "" })
      ? lease
      : undefined;
  }

  /** The lease, if it is there and not due. */
  lease(id: string): Lease | undefined {
    return this.leases.find((lease) => lease.id === parseLeaseId(id) && !this.isDue(lease));
  }
}
