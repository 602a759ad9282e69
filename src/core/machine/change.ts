/** The changes that a watcher can receive. */
import type { MemberAddress, NodeId } from "../raft/types.ts";
import type {
  ConfigRecord,
  Fence,
  LeaseEnding,
  LeaseId,
  Override,
  Review,
  Revision,
  Ticket,
} from "./types.ts";

/** Why a lease ended. `expired` means that its TTL ran out. */
export type LeaseEndReason = "expired" | LeaseEnding;

/** Marks a change that was caused by the expiry of a lease. */
export type Expiry = { readonly expired?: true };

/**
 * The replaced version, for watches that request it: null if there was none, `omitted` if it does
 * not fit into the batch.
 */
type WithPrevious = { readonly previous?: ConfigRecord | null | "omitted" };

/** One change as watchers receive it. Renewals and rejected commands produce none. */
export type Change =
  | ({
      readonly kind: "configPut";
      readonly key: string;
      readonly record: ConfigRecord;
    } & WithPrevious)
  | ({
      readonly kind: "configDeleted";
      readonly key: string;
      readonly reason: "deleted" | "leaseEnded";
      readonly review?: Review;
      readonly override?: Override;
      /** Only for an override, and for the deletion of a rule. */
      readonly author?: string | null;
    } & Expiry &
      WithPrevious)
  | {
      readonly kind: "lockGranted";
      readonly name: string;
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
      readonly ticket: Ticket | null;
      readonly owner: string | null;
    }
  | {
      readonly kind: "lockReleased";
      readonly name: string;
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly reason: "released" | "broken" | "leaseEnded";
      /** As in `Expiry`. */
      readonly expired?: true;
      /** Why it was broken. */
      readonly comment?: string;
    }
  /** A hold changed its owner or its reentrancy count. */
  | {
      readonly kind: "lockUpdated";
      readonly name: string;
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly owner: string | null;
      readonly count: number;
    }
  /** A client requested that the holder release the lock. The hold continues. */
  | {
      readonly kind: "lockReleaseAsked";
      readonly name: string;
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly by: string | null;
      readonly reason: string | null;
    }
  | {
      readonly kind: "lockQueued";
      readonly name: string;
      readonly ticket: Ticket;
      readonly leaseId: LeaseId;
      readonly owner: string | null;
    }
  | {
      readonly kind: "lockDequeued";
      readonly name: string;
      readonly ticket: Ticket;
      readonly reason: "cancelled" | "waitTimeout" | "leaseEnded";
    }
  | {
      readonly kind: "leaseGranted";
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
      readonly owner: string | null;
    }
  | { readonly kind: "leaseEnded"; readonly leaseId: LeaseId; readonly reason: LeaseEndReason }
  | {
      readonly kind: "memberAdded";
      readonly id: NodeId;
      readonly address: MemberAddress;
      readonly learner: boolean;
    }
  | { readonly kind: "memberPromoted"; readonly id: NodeId }
  | { readonly kind: "memberRemoved"; readonly id: NodeId };

/** All changes of one revision; the unit of delivery to watchers, never split silently. */
export type ChangeBatch = {
  readonly revision: Revision;
  readonly wallTimeMs: number;
  readonly changes: readonly Change[];
};

/** What a watch selects. `prefix: ""` is everything of the kind. */
export type WatchTarget = (
  | { readonly kind: "config" | "lock" | "lease"; readonly key: string }
  | { readonly kind: "config" | "lock" | "lease"; readonly prefix: string }
  | { readonly kind: "member" }
) & {
  /** Only changes of these kinds. Default: all. */
  readonly events?: readonly Change["kind"][];
  /** Includes the replaced version in config changes. */
  readonly previous?: boolean;
  /**
   * Includes the changes of the policies and schemas that govern the selected keys, if their prefix
   * starts with this one. The watcher must be allowed to read all of it.
   */
  readonly rulesUnder?: string;
};
