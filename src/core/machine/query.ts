/** The queries that a state accepts, and the result of each. */

import type { Result } from "../base/result.ts";
import type { AuditAction, AuditRecord } from "./audit.ts";
import type { AccessError, Grant, Permission, RoleRecord, TokenRecord } from "./caller.ts";
import type { ChangeBatch } from "./change.ts";
import type { CommandError, IdentityBegun, PurgeTarget, RangeDelete } from "./command.ts";
import type { PastVersion } from "./config/history.ts";
import type { JobView } from "./jobs/types.ts";
import type { PolicyRecord } from "./policies.ts";
import type { ChangeRequestView } from "./state/change-request-rows.ts";
import type { Ending } from "./state/records.ts";
import type {
  ConfigRecord,
  Fence,
  LeaseId,
  LeaseRecord,
  LockHold,
  ReleaseAsked,
  Revision,
  Ticket,
} from "./types.ts";

/**
 * A read of the state. A list specifies its page: the number of items, the bytes to scan, and the
 * cursor.
 */
export type Query =
  /** A null `revision` means the newest. */
  | { readonly kind: "config"; readonly key: string; readonly revision: Revision | null }
  | {
      readonly kind: "configList";
      readonly prefix: string;
      /** Continue after this key; null starts at the first. */
      readonly after: string | null;
      /** All pages of a list are read at the revision of its first; null takes the newest. */
      readonly revision: Revision | null;
      readonly limit: number;
      /**
       * A page ends before the entry that would take the scanned bytes past this. At least one
       * entry is scanned.
       */
      readonly bytesMax: number;
      /**
       * Groups the keys that have this text after the prefix by their start up to it, and lists
       * only the first key of each group.
       */
      readonly delimiter?: string | undefined;
      /** List only the keys that have a rollout now. */
      readonly rolloutsOnly?: boolean;
    }
  /**
   * The keys that a rollback of the prefix from one revision to another writes or deletes, in key
   * order. It reaches below the window if the history of those keys does.
   */
  | {
      readonly kind: "rollbackPlan";
      readonly prefix: string;
      readonly toRevision: Revision;
      /** Null means the newest. The page's `revision` is the one that was used. */
      readonly fromRevision: Revision | null;
      /** List a key whose version was purged or compacted, with `missing`, instead of failing. */
      readonly listsMissing?: boolean;
      readonly after: string | null;
      readonly limit: number;
      readonly bytesMax: number;
    }
  /** The stored past versions of a key and of its proposals: all, or those with one of `values`. */
  | {
      readonly kind: "purgePlan";
      readonly key: string;
      readonly values: readonly Uint8Array[] | null;
      readonly after: string | null;
    }
  /**
   * The keys under a prefix that existed at a revision and that a rollback would restore, as far as
   * history shows them.
   */
  | {
      readonly kind: "restorableKeys";
      readonly prefix: string;
      readonly revision: Revision;
      readonly after: string | null;
      readonly limit: number;
    }
  /**
   * The changes under a prefix after a revision and a Unix time, in key order, as far as the
   * history of each key reaches.
   */
  | {
      readonly kind: "configChanges";
      readonly prefix: string;
      readonly since: Since;
      readonly after: ChangesCursor | null;
      readonly limit: number;
      readonly bytesMax: number;
      readonly filter?: ActivityFilter;
    }
  /** A key's versions, newest first. `before` continues after the version with that modRevision. */
  | {
      readonly kind: "configHistory";
      readonly key: string;
      readonly before: Revision | null;
      readonly limit: number;
      readonly bytesMax: number;
      /** As in `ActivityFilter`. */
      readonly author?: string | undefined;
    }
  /**
   * The version that a key had at a revision, also below the window if its history reaches that
   * far.
   */
  | { readonly kind: "configVersion"; readonly key: string; readonly revision: Revision }
  /**
   * A dry run: the keys that the command would delete now, or the error that it would fail with.
   */
  | { readonly kind: "rangeDeletePlan"; readonly command: RangeDelete }
  /** The `below` that limits the next part of a delete to `bytesMax`, or null if it needs none. */
  | {
      readonly kind: "deletePartEnd";
      readonly prefix: string;
      readonly bytesMax: number;
      /** An earlier part of this prefix that left keys. */
      readonly lastPart?: { readonly revision: number; readonly below: string | null } | undefined;
    }
  /** The changes to readable keys in the revision that compaction stopped at. */
  | { readonly kind: "oldestChanges" }
  /** The policies for prefixes that the caller may read, with what they have counted. */
  | { readonly kind: "policies" }
  | { readonly kind: "lease"; readonly leaseId: LeaseId }
  | {
      readonly kind: "leaseList";
      readonly after: LeaseId | null;
      readonly limit: number;
      readonly owner?: string;
    }
  | { readonly kind: "lock"; readonly name: string; readonly queueLimit: number }
  /** Whether the hold with this fence still has the lock. */
  | { readonly kind: "fence"; readonly name: string; readonly fence: Fence }
  | { readonly kind: "job"; readonly name: string }
  /** The record of the change request `id`, or those below `before`, the newest first. */
  | {
      readonly kind: "changeRequestList";
      readonly id: Revision | null;
      readonly before: Revision | null;
      readonly limit: number;
    }
  | {
      readonly kind: "jobList";
      readonly prefix: string;
      readonly after: string | null;
      readonly limit: number;
    }
  | {
      readonly kind: "lockList";
      readonly prefix: string;
      readonly after: string | null;
      readonly limit: number;
    }
  | {
      readonly kind: "roleList" | "principalList" | "tokenList";
      readonly after: string | null;
      readonly limit: number;
    }
  /** The id and label of a valid admin token, never its secret. Null if there never was one. */
  | { readonly kind: "adminToken" }
  /**
   * The audit records with numbers below `before` and above `after`, newest first. Null means no
   * limit.
   */
  | {
      readonly kind: "auditList";
      readonly before: number | null;
      readonly after: number | null;
      readonly principal: string | null;
      readonly action: AuditAction | null;
      readonly limit: number;
    }
  /** Who the caller is, and what it may do. */
  | { readonly kind: "self" }
  /** Whether the caller may do something. */
  | { readonly kind: "permission"; readonly required: Permission };

/** Which changes a list has. By default, it has all changes under its prefix and no others. */
export type ActivityFilter = {
  /** Adds the changes of the policies and schemas that govern the keys. */
  readonly rules?: boolean | undefined;
  /** False omits the versions that additions wrote. */
  readonly counters?: boolean | undefined;
  /** False omits the keys that Keyhold's own programs write. */
  readonly bookkeeping?: boolean | undefined;
  /** True limits the keys that are visited, and the changes of each. */
  readonly sample?: boolean | undefined;
  /** Any name of the person who made, proposed or decided the change. */
  readonly author?: string | undefined;
};

/** A key and its version at the requested revision. */
export type ConfigEntry = { readonly key: string; readonly record: ConfigRecord };
/** A key's versions at the two revisions of a rollback, each undefined if it did not exist. */
export type RollbackStep = {
  readonly key: string;
  readonly old: ConfigRecord | undefined;
  readonly current: ConfigRecord | undefined;
  /** Why the key cannot be rolled back. Its versions are then undefined. */
  readonly missing?: MissingHistory;
};
/** Selects the changes that are later than both the revision and the Unix time. */
export type Since = { readonly revision: Revision; readonly wallTimeMs: number };
/**
 * A list of changes continues with those of `key` before `revision`, or with the next key if that
 * is null.
 */
export type ChangesCursor = { readonly key: string; readonly revision: Revision | null };
/** A change in the history of a key. */
export type KeyEvent = (
  | { readonly kind: "configPut"; readonly key: string; readonly record: ConfigRecord }
  | (Omit<Ending, "reason"> & {
      readonly kind: "configDeleted";
      readonly key: string;
      readonly revision: Revision;
      readonly reason: "deleted" | "leaseEnded";
    })
) & {
  /** For a rule, with `ActivityFilter.rules`: the version before, `omitted` if history lost it. */
  readonly previous?: ConfigRecord | null | "omitted";
};
/** A lease that has not ended, with the milliseconds it has left and what is attached to it. */
export type LeaseView = {
  readonly leaseId: LeaseId;
  readonly record: LeaseRecord;
  readonly remainingMs: number;
  readonly holdings: readonly LeaseHolding[];
};
/** What is attached to a lease and ends with it. */
export type LeaseHolding =
  | { readonly kind: "lock"; readonly name: string }
  | { readonly kind: "waiter"; readonly name: string; readonly ticket: Ticket }
  | { readonly kind: "config"; readonly key: string };
/** A hold with a live lease, its remaining time, and any request to release it. */
export type HoldView = LockHold & {
  readonly ttlMs: number;
  readonly remainingMs: number;
  readonly releaseAsked?: ReleaseAsked;
};
/**
 * `notHeld` has the fencing token that holds the lock instead, or null, as in the error of a
 * release with the wrong token.
 */
export type FenceView =
  | { readonly kind: "held"; readonly hold: HoldView; readonly leaseDeadlineMs: number }
  | { readonly kind: "notHeld"; readonly fence: Fence | null };
/** A lock and its queue, without whatever is due. A lock with no holder and no waiter is free. */
export type LockView = {
  readonly name: string;
  readonly holders: readonly HoldView[];
  /** What is left of a lock-delay; absent without one. */
  readonly delayMs?: number;
  /** May count, for a moment, waiters whose end is due. */
  readonly queueLength: number;
  /**
   * The first `queueLimit` waiters that are not due, in order; fewer while very many before them
   * are due.
   */
  readonly queue: readonly {
    readonly ticket: Ticket;
    readonly position: number;
    readonly owner: string | null;
    /** The remaining time of its wait. */
    readonly remainingMs: number;
    /** Without a renewal the wait ends with this lease. */
    readonly leaseId: LeaseId;
    readonly ttlMs: number;
  }[];
};

/** A role as it is listed. */
export type RoleView = RoleRecord & { readonly name: string };
/** A principal as it is listed. */
export type PrincipalView = {
  readonly name: string;
  readonly roles: readonly string[];
  /** Its lease limit and count. Absent if it has no limit. */
  readonly leases?: { readonly max: number; readonly count: number };
};
/** A token as it is listed: without its digest. */
export type TokenView = Omit<TokenRecord, "digest"> & { readonly id: string };
/** An audit record as it is listed. Numbers are consecutive, so a collector can detect gaps. */
export type AuditView = Omit<AuditRecord, "action" | "hold"> & {
  readonly number: number;
  readonly action: AuditAction;
};
/**
 * The caller's view of itself. With authentication off, `principal` is null, `grants` is empty, and
 * everything is allowed.
 */
export type SelfView = {
  readonly principal: string | null;
  readonly displayName?: string;
  readonly roles: readonly string[];
  readonly grants: readonly Grant[];
  readonly token: TokenView | null;
};

/**
 * The next page continues after `next`, which is null on the last page. Any other page may hold few
 * items, or none.
 */
export type Page<Item> = {
  readonly items: readonly Item[];
  readonly next: string | null;
  readonly revision: Revision;
};

/**
 * The result of each kind of query, null if the item does not exist. A lock always exists: any name
 * that is not held is free.
 */
export type QueryResults = {
  readonly config: ConfigEntry | null;
  readonly configVersion: ConfigEntry | null;
  readonly configList: Page<ConfigEntry> & {
    /** The caller may read only a part of the prefix. */
    readonly narrowed?: true;
  };
  readonly rollbackPlan: Page<RollbackStep>;
  readonly purgePlan: Page<readonly Purgeable[]>;
  readonly restorableKeys: Page<string>;
  readonly configHistory: Page<PastVersion>;
  /**
   * `isComplete` is false if changes that belong on the page may have been dropped from history.
   */
  readonly configChanges: Omit<Page<KeyEvent>, "next"> & {
    readonly next: ChangesCursor | null;
    readonly isComplete: boolean;
    /**
     * Null if this page proves that no deletion after `since` was forgotten. Otherwise the latest
     * revision of one that may be.
     */
    readonly horizon: Revision | null;
  };
  readonly rangeDeletePlan: Result<
    { readonly keys: readonly string[]; readonly revision: Revision; readonly more?: true },
    CommandError
  >;
  readonly deletePartEnd: string | null;
  readonly oldestChanges: ChangeBatch | null;
  readonly policies: readonly PolicyRecord[];
  readonly lease: LeaseView | null;
  readonly leaseList: Page<LeaseView>;
  readonly lock: LockView;
  readonly fence: FenceView;
  readonly lockList: Page<LockView>;
  readonly job: JobView | null;
  readonly changeRequestList: Page<ChangeRequestView>;
  readonly jobList: Page<JobView>;
  readonly roleList: Page<RoleView>;
  readonly principalList: Page<PrincipalView>;
  readonly tokenList: Page<TokenView>;
  readonly auditList: Page<AuditView>;
  readonly adminToken: IdentityBegun | null;
  readonly self: SelfView;
  readonly permission: { readonly allowed: boolean };
};

/** Why a query failed. */
export type QueryError =
  | AccessError
  | {
      readonly kind: "compacted";
      readonly compactRevision: Revision;
      readonly missing?: MissingHistory;
    }
  | { readonly kind: "futureRevision"; readonly revision: Revision };

/**
 * Why a read below the window failed: a key lacks its version, or deletions up to the revision
 * `horizon` may be forgotten. At any revision, the version written at `purged` has lost its value.
 */
export type MissingHistory =
  | { readonly key: string }
  | { readonly key: string; readonly purged: Revision }
  | { readonly horizon: Revision };

/** A version that a purge would erase, and the revision that wrote it. */
export type Purgeable = PurgeTarget & {
  readonly modRevision: Revision;
  readonly valueBytes: number;
};
