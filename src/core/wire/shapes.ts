// Locks and leases in the schemas of the OpenAPI spec, for responses and for snapshot files.
import type { Lease, Lock, LockHolder } from "../../../openapi/generated/types.ts";
import type { LeaseView, LockHold, LockView } from "../service/service.ts";

/** Unix time in ISO 8601, UTC. */
export function isoTime(wallTimeMs: number): string {
  return new Date(Math.trunc(wallTimeMs)).toISOString();
}

export function lockHolderShape(hold: LockHold): LockHolder {
  return {
    fence: hold.fence,
    leaseId: hold.leaseId,
    owner: hold.owner,
    limit: hold.limit ?? 1,
    ...(hold.count === undefined ? {} : { count: hold.count }),
    grantedAt: isoTime(hold.grantedAtWallMs),
  };
}

export function lockShape(view: LockView): Lock {
  return {
    name: view.name,
    holders: view.holders.map((holder) => ({
      ...lockHolderShape(holder),
      ttlMs: holder.ttlMs,
      remainingMs: remaining(holder.remainingMs),
      ...(holder.releaseAsked === undefined ? {} : { releaseAsked: holder.releaseAsked }),
    })),
    ...(view.delayMs === undefined ? {} : { delayMs: view.delayMs }),
    queueLength: view.queueLength,
    queue: view.queue.map((waiter) => ({
      ticket: waiter.ticket,
      position: waiter.position,
      owner: waiter.owner,
      remainingMs: remaining(waiter.remainingMs),
      leaseId: waiter.leaseId,
      ttlMs: waiter.ttlMs,
    })),
  };
}

export function leaseShape(view: LeaseView): Lease {
  return {
    leaseId: view.leaseId,
    ttlMs: view.record.ttlMs,
    remainingMs: remaining(view.remainingMs),
    owner: view.record.owner,
    grantRevision: view.record.grantRevision,
    ownedByLock: view.record.ownedByLock,
    holdings: view.holdings,
  };
}

/** Rounds down, so that a client never overestimates the time left. */
export function remaining(ms: number): number {
  return Math.max(0, Math.floor(ms));
}
