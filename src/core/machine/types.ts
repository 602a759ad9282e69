import { type Brand, toCount } from "../base/brand.ts";
import type { ClusterTimeMs, LogIndex } from "../raft/types.ts";

/** Counts the transactions that changed the store. None is reused, and 0 is the empty store. */
export type Revision = Brand<number, "Revision">;
/**
 * A fencing token: the revision at which a hold was granted. For one lock name, it always
 * increases.
 */
export type Fence = Brand<number, "Fence">;
/** The revision at which a waiter joined a lock's queue; it names the waiter. */
export type Ticket = Brand<number, "Ticket">;
/** `l` and the decimal revision at which the lease was granted; never reused. */
export type LeaseId = Brand<string, "LeaseId">;

/** This and the next two throw InvariantViolation unless the value is a safe integer >= 0. */
export function toRevision(value: number): Revision {
  return toCount(value, "revision") as Revision;
}
export function toFence(value: number): Fence {
  return toCount(value, "fence") as Fence;
}
export function toTicket(value: number): Ticket {
  return toCount(value, "ticket") as Ticket;
}
export function leaseIdAt(revision: Revision): LeaseId {
  return `l${revision}` as LeaseId;
}
/** `value` as a lease id, or undefined when no lease can have that name. */
export function parseLeaseId(value: string): LeaseId | undefined {
  const isName = /^l[1-9][0-9]{0,15}$/.test(value) && Number.isSafeInteger(Number(value.slice(1)));
  return isName ? (value as LeaseId) : undefined;
}

/**
 * One version of a config key. `value` is what the writer sent, byte for byte; its meaning is in
 * `contentType`.
 */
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
  /** The leader's Unix time. Leases and locks do not depend on it. */
  readonly wallTimeMs: number;
  /** A new value that some clients already use. */
  readonly rollout?: Rollout;
  readonly metadata?: VersionMetadata | undefined;
};

/**
 * What a version records besides its author and comment, as plain JSON data. The API shows each
 * field under the same name. `metadata.ts` gives it a tag.
 */
export type VersionMetadata = {
  readonly review?: Review;
  /** Who erased the version's value, and the leader's Unix time. */
  readonly purged?: { readonly by: string | null; readonly atMs: number };
  readonly override?: Override;
  /** An addition wrote the version. */
  readonly counter?: true;
};

/** Marks a change that was made without the approval that a policy requires. */
export type Override = { readonly reason: string };

/** Whether only a stub of the version is left. Its empty value must never be taken for a value. */
export function isPurged({ metadata }: Pick<ConfigRecord, "metadata">): boolean {
  return metadata?.purged !== undefined;
}

/** The step of a change request that wrote a version or deleted a key. */
export type Review = {
  /** The revision at which the request was first proposed. */
  readonly id: Revision;
  readonly state: "proposed" | "amended" | "approved" | "rejected" | "withdrawn";
  /** The number of keys in the request. */
  readonly size: number;
  readonly proposer: string | null;
  /** The proposer's comment. */
  readonly comment: string | null;
  /** Null, like `reason`, while the request waits. */
  readonly decidedBy: string | null;
  readonly reason: string | null;
  /** While the request waits, how its approval rolls the value out. */
  readonly rollout?: ProposedRollout;
};

/** A `RolloutPlan` without its value, as the API spells it. */
export type ProposedRollout = {
  readonly steps: readonly { readonly percent: number; readonly forMs?: number }[];
  readonly labels: Readonly<Record<string, string>>;
  readonly healthKey?: string;
};

/**
 * For `forMs` of cluster time, `percent` of the clients use the new value. If `forMs` is null, the
 * step waits for an operator.
 */
export type RolloutStep = { readonly percent: number; readonly forMs: number | null };

/** How a new JSON value reaches clients. After the last step, it becomes the key's value. */
export type RolloutPlan = {
  readonly value: Uint8Array;
  /** At least one. */
  readonly steps: readonly RolloutStep[];
  /** A client that has all of them, if there are any, uses the new value in every step. */
  readonly labels: readonly (readonly [name: string, value: string])[];
  /** The rollout is aborted as soon as this key is anything but `true`. */
  readonly healthKey: string | null;
};

/** A plan, and the index of its current step. */
export type Rollout = RolloutPlan & { readonly step: number };

/** Bytes of the values in a version: its own, and that of its rollout. */
export function valueBytesOf({ value, rollout }: Pick<ConfigRecord, "value" | "rollout">): number {
  return value.length + (rollout?.value.length ?? 0);
}

/** The approximate bytes of memory for the parts of a version that can be large. */
export function memoryBytesOf(record: ConfigRecord): number {
  const { comment, metadata } = record;
  const metadataBytes = metadata === undefined ? 0 : JSON.stringify(metadata).length;
  return valueBytesOf(record) + (comment?.length ?? 0) + metadataBytes;
}

/**
 * A lease as it is stored. `ttlMs` and `deadlineMs` are milliseconds of cluster time; the deadline
 * never moves back.
 */
export type LeaseRecord = {
  readonly ttlMs: number;
  readonly deadlineMs: ClusterTimeMs;
  readonly owner: string | null;
  /**
   * The principal that created it. To other principals, the lease does not exist. Null if
   * authentication was off: the first principal that renews it becomes its owner.
   */
  readonly principal: string | null;
  /** That principal has been deleted, so the lease can only run out or be ended. */
  readonly orphaned?: true;
  readonly grantRevision: Revision;
  /**
   * The lock whose hold or waiter owns this lease and ends together with it. That hold or waiter is
   * not in `holdings`.
   */
  readonly ownedByLock: string | null;
  /**
   * Why the lease ended, while its cleanup is in progress. If it is null and the deadline has
   * passed, the lease has expired.
   */
  readonly ending: LeaseEnding | null;
  /** The number of its rows in `holdings`, which is limited. */
  readonly holdingCount: number;
  /**
   * Identifies the principal's lease count that includes this lease, if any. See
   * `leases/lease-counts.ts`.
   */
  readonly countedSince?: LogIndex;
  /** The latest request to release a lock of this lease. The hold may have ended since. */
  readonly releaseAsked?: ReleaseAsked;
  /**
   * It was created for a waiter from storage format 2 and outlasts the wait, so its first renewal
   * may shorten it.
   */
  readonly migratedWait?: true;
};

/** A request to the holder of this fencing token to release the lock. */
export type ReleaseAsked = {
  readonly name: string;
  readonly fence: Fence;
  readonly revision: Revision;
  readonly by: string | null;
  readonly reason: string | null;
};

/**
 * Why a lease ends before its deadline: it was revoked, or the hold or wait that owns it is over.
 */
export type LeaseEnding = "revoked" | "holdEnded" | "waitEnded";

/**
 * What is attached to a lease, besides the hold or wait that owns it. A lock name has one row: the
 * wait becomes the hold.
 */
export type HoldingRecord =
  | { readonly kind: "config" }
  | { readonly kind: "lock" }
  | { readonly kind: "waiter"; readonly ticket: Ticket };

/** The optional terms of an acquire, which its wait and its hold store. See `locks/terms.ts`. */
export type HoldTerms = {
  /** An acquire with the key of a current hold reenters that hold. */
  readonly reentryKey?: string;
  /** If the hold ends without a release, the lock is not granted for this many milliseconds. */
  readonly lockDelayMs?: number;
};

/** A hold as it is stored. `grantedAtWallMs` is the leader's Unix time, for display only. */
export type LockHold = HoldTerms & {
  readonly fence: Fence;
  readonly leaseId: LeaseId;
  /** The waiter's ticket, or null if the lock was free. */
  readonly ticket: Ticket | null;
  readonly owner: string | null;
  readonly grantedAtWallMs: number;
  /** The number of concurrent holders that this one allows. Absent for an exclusive hold. */
  readonly limit?: number;
  /** The reentry count. Absent means 1. */
  readonly count?: number;
  /**
   * It was acquired together with the lock that owns its lease, so its end is the end of that
   * lease.
   */
  readonly together?: true;
};

/**
 * A lock that is held, waited for or delayed. A free lock has no record. Holders are in grant
 * order, and never more than any of them allows. If there is no holder and no delay, every waiter
 * in the queue has expired.
 */
export type LockRecord = {
  readonly holders: readonly LockHold[];
  readonly queueLength: number;
  readonly delay?: LockDelay;
  /**
   * Present if a set has moved to the queue, first at `sinceMs`, until the next grant or until the
   * queue is empty. Its ticket is above `after`, but may be below that of a holder.
   */
  readonly sets?: { readonly after: Ticket; readonly sinceMs: ClusterTimeMs };
};

/**
 * The lock is not granted before `deadlineMs`, because `hold` was lost and its holder may still be
 * working.
 */
export type LockDelay = { readonly deadlineMs: ClusterTimeMs; readonly hold: LockHold };

/** A position in a lock's queue. `deadlineMs` (cluster time) ends the wait, not the lease. */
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
  readonly limit?: number;
  readonly set?: WaitingSet;
  /** Whose roles let it wait (`grantorsOf`). */
  readonly grantors?: readonly string[];
};

/** What a waiter for several locks has. See `locks/sets.ts`. */
export type WaitingSet = {
  /** In the order of the request. */
  readonly names: readonly string[];
  /** For each name, the fencing token if the set holds that lock. */
  readonly fences: readonly (Fence | null)[];
  /** When it gives those locks up. This time has a row in `deadlines`. */
  readonly yieldsAtMs: ClusterTimeMs | null;
  /** When it first did that. */
  readonly yieldedAtMs: ClusterTimeMs | null;
};

/**
 * The lease of a hold: an existing one, or one of its own that starts with the wait or the hold.
 */
export type LeaseChoice =
  | { readonly kind: "existing"; readonly leaseId: LeaseId }
  | { readonly kind: "own"; readonly ttlMs: number };
