/**
 * The queries that a state accepts, and the result of each.
 */

import type { Result } from "../base/result.ts";
import type { AuditAction, AuditRecord } from "./audit.ts";
import type { AccessError, Grant, Permission, RoleRecord, TokenRecord } from "./caller.ts";
import type { ChangeBatch } from "./change.ts";
import type { CommandError, RangeDelete } from "./command.ts";
import type { PastVersion } from "./config/history.ts";
import type { PolicyRecord } from "./policies.ts";
import type { Ending } from "./state/records.ts";
import type { ConfigRecord, Fence, LeaseId, LeaseRecord, LockHold, ReleaseAsked, Revision, Ticket } from "./types.ts";

/** A question about the state. Lists name the page they want: how many items, bytes to look at, and after which place. */
export type Query =
  /** `revision` null asks for the newest. */
  | { readonly kind: "config"; readonly key: string; readonly revision: Revision | null }
  | {
      readonly kind: "configList";
      readonly prefix: string;
      /** Continue after this key; null starts at the first. */
      readonly after: string | null;
      /** All pages of a list are read at the revision of its first; null takes the newest. */
      readonly revision: Revision | null;
      readonly limit: number;
      /** A page ends before the entry that would take what was looked at for it past this; at least one is looked at. */
      readonly bytesMax: number;
      /** Also read below the window of revisions, if the history of each key reaches that far. Keys on a lease may be missing there. */
      readonly fromHistory?: boolean;
    }
  /** The changes under a prefix after a revision and a Unix time, in key order, as far as the history of each key reaches. */
  | {
      readonly kind: "configChanges";
      readonly prefix: string;
      readonly since: Since;
      readonly after: ChangesCursor | null;
      readonly limit: number;
      readonly bytesMax: number;
    }
  /** The versions that a key had, the newest first; `before` goes on after the one that had this modRevision. */
  | {
      readonly kind: "configHistory";
      readonly key: string;
      readonly before: Revision | null;
      readonly limit: number;
      readonly bytesMax: number;
    }
  /** The version that a key had at a revision, also below the window if its history reaches that far. */
  | { readonly kind: "configVersion"; readonly key: string; readonly revision: Revision }
  /** A dry run: the keys that the command would delete now, or the error that it would fail with. */
  | { readonly kind: "rangeDeletePlan"; readonly command: RangeDelete }
  /** The changes to readable keys in the revision that compaction stopped at. */
  | { readonly kind: "oldestChanges" }
  /** The policies for prefixes that the caller may read, with what they have counted. */
  | { readonly kind: "policies" }
  | { readonly kind: "lease"; readonly leaseId: LeaseId }
  | { readonly kind: "leaseList"; readonly after: LeaseId | null; readonly limit: number; readonly owner?: string }
  | { readonly kind: "lock"; readonly name: string; readonly queueLimit: number }
  /** Whether the hold with this fence still has the lock. */
  | { readonly kind: "fence"; readonly name: string; readonly fence: Fence }
  | { readonly kind: "lockList"; readonly prefix: string; readonly after: string | null; readonly limit: number }
  | { readonly kind: "roleList" | "principalList" | "tokenList"; readonly after: string | null; readonly limit: number }
  /** A token by which an admin can come in: its id and its label, never itself. */
  | { readonly kind: "wayIn" }
  /** The audit trail, the newest record first: those with numbers below `before`, and above `after`; null takes all. */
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
  | { readonly kind: "permission"; readonly touch: Permission };

/** A key and its version at the revision asked for. */
export type ConfigEntry = { readonly key: string; readonly record: ConfigRecord };
/** Selects the changes that are later than both the revision and the Unix time. */
export type Since = { readonly revision: Revision; readonly wallTimeMs: number };
/** A list of changes continues with those of `key` before `revision`, or with the next key if that is null. */
export type ChangesCursor = { readonly key: string; readonly revision: Revision | null };
/** A change in the history of a key. */
export type KeyEvent =
  | { readonly kind: "configPut"; readonly key: string; readonly record: ConfigRecord }
  | (Omit<Ending, "reason"> & {
      readonly kind: "configDeleted";
      readonly key: string;
      readonly revision: Revision;
      readonly reason: "deleted" | "leaseEnded";
    });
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
/** A hold whose lease lives, with what is left of it, and whether somebody asked its holder to let go. */
export type HoldView = LockHold & { readonly ttlMs: number; readonly remainingMs: number; readonly releaseAsked?: ReleaseAsked };
/** `notHeld` names the fence that holds the lock instead, null when none does: what a release by that fence is refused with. */
export type FenceView =
  | { readonly kind: "held"; readonly hold: HoldView }
  | { readonly kind: "notHeld"; readonly fence: Fence | null };
/** A lock and its queue; one that is neither held nor waited for is free. Milliseconds; what is due is left out. */
export type LockView = {
  readonly name: string;
  readonly holders: readonly HoldView[];
  /** What is left of a lock-delay; absent without one. */
  readonly delayMs?: number;
  /** May count, for a moment, waiters whose end is due. */
  readonly queueLength: number;
  /** The first `queueLimit` waiters that are not due, in order; fewer while very many before them are due. */
  readonly queue: readonly {
    readonly ticket: Ticket;
    readonly position: number;
    readonly owner: string | null;
    /** Of its wait. */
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
  /** How many leases it may have, and has; absent while nobody limits them. */
  readonly leases?: { readonly max: number; readonly count: number };
};
/** A token as it is listed: without its digest. */
export type TokenView = Omit<TokenRecord, "digest"> & { readonly id: string };
/** A record of the audit trail as it is listed. Numbers rise by one, so that whoever collects them sees what is missing. */
export type AuditView = Omit<AuditRecord, "action"> & { readonly number: number; readonly action: AuditAction };
/** What a caller is told of itself. `principal` is null when identity is off: then everything is allowed, and `grants` is empty. */
export type SelfView = {
  readonly principal: string | null;
  readonly roles: readonly string[];
  readonly grants: readonly Grant[];
  readonly token: TokenView | null;
};

/** The next page goes on after `next`; null after the last one. A page that is not the last may hold few items, or none. */
export type Page<Item> = { readonly items: readonly Item[]; readonly next: string | null; readonly revision: Revision };

/** The answer to each kind of query; null where the thing does not exist. A lock always does: any name that is not held is free. */
export type QueryResults = {
  readonly config: ConfigEntry | null;
  readonly configVersion: ConfigEntry | null;
  readonly configList: Page<ConfigEntry>;
  readonly configHistory: Page<PastVersion>;
  /** `isComplete` is false if changes that belong on the page may have been dropped from history. */
  readonly configChanges: Omit<Page<KeyEvent>, "next"> & { readonly next: ChangesCursor | null; readonly isComplete: boolean };
  readonly rangeDeletePlan: Result<{ readonly keys: readonly string[]; readonly revision: Revision }, CommandError>;
  readonly oldestChanges: ChangeBatch | null;
  readonly policies: readonly PolicyRecord[];
  readonly lease: LeaseView | null;
  readonly leaseList: Page<LeaseView>;
  readonly lock: LockView;
  readonly fence: FenceView;
  readonly lockList: Page<LockView>;
  readonly roleList: Page<RoleView>;
  readonly principalList: Page<PrincipalView>;
  readonly tokenList: Page<TokenView>;
  readonly auditList: Page<AuditView>;
  readonly wayIn: { readonly id: string; readonly label: string | null } | null;
  readonly self: SelfView;
  readonly permission: { readonly allowed: boolean };
};

/** Why a question has no answer. */
export type QueryError =
  | AccessError
  | { readonly kind: "compacted"; readonly compactRevision: Revision }
  | { readonly kind: "futureRevision"; readonly revision: Revision };
