/**
 * This file names the things the store keeps: revisions, fences, leases, config entries, locks.
 */
import { type Brand, toCount } from "../base/brand.ts";
import type { ClusterTimeMs, LogIndex } from "../raft/types.ts";

/** The store's own counter: one per committed change transaction, dense, never reused; 0 is the empty store. */
export type Revision = Brand<number, "Revision">;
/** The revision at which a hold was granted. Strictly increasing for one lock name, for ever. */
export type Fence = Brand<number, "Fence">;
/** The revision at which a waiter joined a lock's queue; it names the waiter. */
export type Ticket = Brand<number, "Ticket">;
/** `l` and the decimal revision at which the lease was granted; never reused. */
export type LeaseId = Brand<string, "LeaseId">;

/** Makes a Revision; throws InvariantViolation unless it is a safe integer >= 0. */
export function toRevision(value: number): Revision {
  return toCount(value, "revision") as Revision;
}
/** Makes a Fence; throws InvariantViolation unless it is a safe integer >= 0. */
export function toFence(value: number): Fence {
  return toCount(value, "fence") as Fence;
}
/** Makes a Ticket; throws InvariantViolation unless it is a safe integer >= 0. */
export function toTicket(value: number): Ticket {
  return toCount(value, "ticket") as Ticket;
}
/** The id of the lease granted at `revision`. */
export function leaseIdAt(revision: Revision): LeaseId {
  return `l${revision}` as LeaseId;
}
/** `value` as a lease id, or undefined when no lease can have that name. */
export function parseLeaseId(value: string): LeaseId | undefined {
  const isName = /^l[1-9][0-9]{0,15}$/.test(value) && Number.isSafeInteger(Number(value.slice(1)));
  return isName ? (value as LeaseId) : undefined;
}

/** One version of a config key. `value` is what the writer sent, byte for byte; its meaning is in `contentType`. */
export type ConfigRecord = {
  readonly value: Uint8Array;
  readonly contentType: string;
  /** 1, 2, ... since the key was created. */
  readonly version: number;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** The key is deleted when this lease ends. */
  readonly leaseId: LeaseId | null;
  readonly author: string | null;
  readonly comment: string | null;
  /** Unix time of the writing leader, for people; no rule reads it. */
  readonly wallTimeMs: number;
  /** Another value that some clients are to use already; absent for most versions. */
  readonly rollout?: Rollout;
};

/** For `forMs` of cluster time, `percent` of all clients use the new value; null: until somebody decides. */
export type RolloutStep = { readonly percent: number; readonly forMs: number | null };

/** How a new value, which is JSON, is to reach clients. When the last step is over, it becomes the value of the key. */
export type RolloutPlan = {
  readonly value: Uint8Array;
  /** At least one. */
  readonly steps: readonly RolloutStep[];
  /** A client that has all of them, if there are any, uses the new value in every step. */
  readonly labels: readonly (readonly [name: string, value: string])[];
  /** The rollout is aborted as soon as this key is anything but `true`. */
  readonly healthKey: string | null;
};

/** A plan, and the index of its present step. */
export type Rollout = RolloutPlan & { readonly step: number };

/** Bytes of the values in a version: its own, and that of its rollout. */
export function valueBytesOf({ value, rollout }: Pick<ConfigRecord, "value" | "rollout">): number {
  return value.byteLength + (rollout?.value.byteLength ?? 0);
}

/** A lease as it is stored. `ttlMs` and `deadlineMs` are milliseconds of cluster time; the deadline never moves back. */
export type LeaseRecord = {
  readonly ttlMs: number;
  readonly deadlineMs: ClusterTimeMs;
  readonly owner: string | null;
  /**
   * Who began it; to other principals it does not exist. Null when the cluster did not ask who called then: whoever has `manage:lease` can
   * renew it, and it is theirs from then on.
   */
  readonly principal: string | null;
  readonly grantRevision: Revision;
  /** The lock whose hold, or wait, owns this lease; it ends with that, which is not among the holdings. */
  readonly ownedByLock: string | null;
  /** Why it ends, while its end is under way; null: when it is due, it has expired. */
  readonly ending: LeaseEnding | null;
  /** Rows in `holdings`, for the bound on them. */
  readonly holdingCount: number;
  /** The count of its principal that it is part of (`leases/allowance.ts`); absent: none. */
  readonly countedSince?: LogIndex;
  /** The last time that somebody asked for a lock of this lease; absent while nobody has. The hold may have ended since. */
  readonly releaseAsked?: ReleaseAsked;
  /** It was created for a waiter from storage format 2 and outlasts the wait, so its first renewal may shorten it. */
  readonly migratedWait?: true;
};

/** That somebody asked the holder with this fence to let go of the lock, at a revision. */
export type ReleaseAsked = {
  readonly name: string;
  readonly fence: Fence;
  readonly revision: Revision;
  readonly by: string | null;
  readonly reason: string | null;
};

/** Why a lease ends before its deadline: it was revoked, or the hold or wait that owns it is over. */
export type LeaseEnding = "revoked" | "holdEnded" | "waitEnded";

/** What is attached to a lease, besides the hold or wait that owns it. A lock name has one row: the wait becomes the hold. */
export type HoldingRecord =
  | { readonly kind: "config" }
  | { readonly kind: "lock" }
  | { readonly kind: "waiter"; readonly ticket: Ticket };

/** What an acquire may ask for besides the lock; absent unless it does. */
export type HoldTerms = {
  /** An acquire with the key of a present hold enters that hold once more. */
  readonly reentryKey?: string;
  /** When the hold ends without a release, nobody gets the lock for so many ms. */
  readonly lockDelayMs?: number;
};

/** A hold as it is stored. `grantedAtWallMs` is the Unix time of the granting leader, for people. */
export type LockHold = HoldTerms & {
  readonly fence: Fence;
  readonly leaseId: LeaseId;
  /** The ticket it waited under, null when the lock was free. */
  readonly ticket: Ticket | null;
  readonly owner: string | null;
  readonly grantedAtWallMs: number;
  /** How many may hold the lock at once, for all that this holder knows; absent when it is alone. */
  readonly limit?: number;
  /** How often it was acquired and not released; absent: once. */
  readonly count?: number;
  /** It was acquired together with the lock that owns its lease, so its end is the end of that lease. */
  readonly together?: true;
};

/**
 * A lock that is held, waited for or delayed; a free lock has no record. Holders are in grant order, and never more than any of them allows. Without a
 * holder and a delay, every waiter in the queue is due.
 */
export type LockRecord = { readonly holders: readonly LockHold[]; readonly queueLength: number; readonly delay?: LockDelay };

/** Nobody is granted the lock before `deadlineMs`, because `hold` was lost and its holder may still be at work. */
export type LockDelay = { readonly deadlineMs: ClusterTimeMs; readonly hold: LockHold };

/** A place in a lock's queue. `deadlineMs` (cluster time) ends the wait, not the lease. */
export type WaiterRecord = HoldTerms & {
  readonly ticket: Ticket;
  /** Its TTL runs during the wait: without a renewal the wait ends with the lease. */
  readonly leaseId: LeaseId;
  /** The lease began with the wait, belongs to it, and then to the hold. */
  readonly ownsLease: boolean;
  readonly deadlineMs: ClusterTimeMs;
  readonly owner: string | null;
  /** The stored outcome of this request is replaced when the wait ends. */
  readonly requestId: string | null;
  /** As in `LockHold`. */
  readonly limit?: number;
};

/** The lease of a hold: an existing one, or one of its own that starts with the wait or the hold. */
export type LeaseChoice =
  | { readonly kind: "existing"; readonly leaseId: LeaseId }
  | { readonly kind: "own"; readonly ttlMs: number };

/** The terms of an acquire or a wait, as they are stored. */
export function termsOf({ reentryKey, lockDelayMs }: HoldTerms): HoldTerms {
  return { ...(reentryKey === undefined ? {} : { reentryKey }), ...(lockDelayMs === undefined ? {} : { lockDelayMs }) };
}
