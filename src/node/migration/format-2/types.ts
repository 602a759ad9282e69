// What release af68e87 stored. These types describe bytes that exist on users' disks, so they never
// change, and they share nothing with the current state machine but its branded numbers.
import type { Fence, LeaseId, Revision, Ticket } from "../../../core/machine/types.ts";
import type {
  ClusterTimeMs,
  Entry,
  LogIndex,
  MemberAddress,
  Membership,
  NodeId,
  Term,
} from "../../../core/raft/types.ts";

export type Meta = {
  appliedIndex: LogIndex;
  appliedTerm: Term;
  clusterTimeMs: ClusterTimeMs;
  revision: Revision;
  compactRevision: Revision;
  historyBytes: number;
  requestFirst: number;
  requestNext: number;
  requestOldestMs: ClusterTimeMs;
  /** Includes the leases that waiters will get with their grant. */
  leaseCount: number;
  storeId: string;
  clusterVersion: number;
};

type Version = {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly version: number;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly leaseId: LeaseId | null;
  readonly author: string | null;
  readonly comment: string | null;
  readonly wallTimeMs: number;
};

type Lease = {
  readonly ttlMs: number;
  readonly owner: string | null;
  readonly ownedByLock: string | null;
  readonly deadlineMs: ClusterTimeMs;
  readonly grantRevision: Revision;
  readonly holdingCount: number;
};

export type Hold = {
  readonly fence: Fence;
  readonly leaseId: LeaseId;
  readonly ticket: Ticket | null;
  readonly owner: string | null;
  readonly grantedAtWallMs: number;
};

/**
 * An `own` lease starts with the grant. A waiter that requested one has no lease while it waits.
 */
export type LeaseChoice =
  | { readonly kind: "existing"; readonly leaseId: LeaseId }
  | { readonly kind: "own"; readonly ttlMs: number };

export type Waiter = {
  readonly ticket: Ticket;
  readonly lease: LeaseChoice;
  readonly deadlineMs: ClusterTimeMs;
  readonly owner: string | null;
  readonly requestId: string | null;
};

export type Grant = {
  readonly fence: Fence;
  readonly leaseId: LeaseId;
  readonly ttlMs: number;
  readonly ticket: Ticket | null;
};

/** `superseded` is the modRevision of the version that the change ended. */
export type Change =
  | { readonly kind: "configPut"; readonly key: string; readonly superseded: Revision | null }
  | {
      readonly kind: "configDeleted";
      readonly key: string;
      readonly reason: "deleted" | "leaseEnded";
      readonly superseded: Revision;
    }
  | ({ readonly kind: "lockGranted"; readonly name: string; readonly owner: string | null } & Grant)
  | {
      readonly kind: "lockReleased";
      readonly name: string;
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly reason: "released" | "broken" | "leaseEnded";
    }
  | {
      readonly kind: "lockQueued";
      readonly name: string;
      readonly ticket: Ticket;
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
  | {
      readonly kind: "leaseEnded";
      readonly leaseId: LeaseId;
      readonly reason: "expired" | "revoked" | "holdEnded";
    }
  | {
      readonly kind: "memberAdded";
      readonly id: NodeId;
      readonly address: MemberAddress;
      readonly learner: boolean;
    }
  | { readonly kind: "memberPromoted" | "memberRemoved"; readonly id: NodeId };

type Fields = Readonly<Record<string, unknown>>;
export type Outcome =
  { readonly ok: true; readonly value: Fields } | { readonly ok: false; readonly error: Fields };

export type Rows = {
  readonly meta: Readonly<Meta>;
  readonly config: Version;
  readonly history: Version | { readonly deleteRevision: Revision };
  readonly changes: { readonly wallTimeMs: number; readonly changes: readonly Change[] };
  readonly leases: Lease;
  readonly holdings:
    | { readonly kind: "config" }
    | { readonly kind: "lock" }
    | { readonly kind: "waiter"; readonly ticket: Ticket };
  readonly locks: { readonly holders: readonly Hold[]; readonly queueLength: number };
  readonly waiters: Waiter;
  readonly deadlines: true;
  readonly requests: {
    readonly fingerprint: string;
    readonly outcome: Outcome;
    readonly clusterTimeMs: ClusterTimeMs;
    readonly order: number;
  };
  readonly requestOrder: string;
  readonly members: Membership;
  readonly nodes: { readonly instanceId: string; readonly version: number };
};
export type Table = keyof Rows;

/** In the order of conversion: waiters come before the requests that refer to them. */
export const tables = [
  "config",
  "history",
  "changes",
  "leases",
  "holdings",
  "locks",
  "waiters",
  "deadlines",
  "requests",
  "requestOrder",
  "members",
  "nodes",
  "meta",
] as const satisfies readonly Table[];

export interface RowReader {
  get<Name extends Table>(table: Name, key: string): Rows[Name] | undefined;
  /** The keys in code point order, `from` included and `below` excluded. */
  keys(table: Table, range: { readonly from: string; readonly below: string }): Iterable<string>;
}

/** A row before and after an entry; undefined where it does not exist. */
export type RowChange<Name extends Table = Table> = {
  [Each in Name]: {
    readonly table: Each;
    readonly key: string;
    readonly before: Rows[Each] | undefined;
    readonly after: Rows[Each] | undefined;
  };
}[Name];

export type Precondition =
  | { readonly kind: "none" | "absent" | "exists" }
  | { readonly kind: "modRevision"; readonly revision: Revision };

export type Body =
  | ({
      readonly kind: "configPut";
      readonly key: string;
      readonly precondition: Precondition;
    } & Pick<Version, "value" | "contentType" | "leaseId" | "author" | "comment">)
  | { readonly kind: "configDelete"; readonly key: string; readonly precondition: Precondition }
  | { readonly kind: "leaseGrant"; readonly ttlMs: number; readonly owner: string | null }
  | { readonly kind: "leaseRevoke"; readonly leaseId: LeaseId }
  | { readonly kind: "leaseRenew"; readonly leaseIds: readonly LeaseId[] }
  | {
      readonly kind: "lockAcquire";
      readonly name: string;
      readonly lease: LeaseChoice;
      readonly waitMs: number;
      readonly owner: string | null;
    }
  | {
      readonly kind: "lockRelease";
      readonly name: string;
      readonly leaseId: LeaseId;
      readonly fence: Fence;
    }
  | { readonly kind: "lockCancel"; readonly name: string; readonly ticket: Ticket }
  | { readonly kind: "lockBreak"; readonly name: string }
  | {
      readonly kind: "memberHello";
      readonly id: NodeId;
      readonly instanceId: string;
      readonly version: number;
    };

export type Command = {
  readonly request: { readonly id: string; readonly fingerprint: string } | null;
  readonly body: Body;
};

export type LogEntry = Omit<Entry, "payload"> & {
  readonly payload:
    | { readonly kind: "noop" | "clock" }
    | { readonly kind: "command"; readonly command: Command }
    | { readonly kind: "membership"; readonly membership: Membership }
    | { readonly kind: "clusterVersion"; readonly version: number };
};

/** A number inside a key, padded so that keys sort numerically. */
export function fixed(value: number): string {
  return String(value).padStart(16, "0");
}

/** Joins the parts of a key. No name contains U+0001. */
export function keyOf(...parts: readonly (string | number)[]): string {
  return parts.map((part) => (typeof part === "number" ? fixed(part) : part)).join("\u0001");
}

export function partsOf(key: string): readonly string[] {
  return key.split("\u0001");
}

export function leaseKey(leaseId: LeaseId): string {
  return leaseId.slice(1).padStart(16, "0");
}

/** The ticket of an acquire that is still queued. */
export function queuedTicket(outcome: Outcome): Ticket | undefined {
  return outcome.ok && outcome.value["kind"] === "queued"
    ? (outcome.value["ticket"] as Ticket)
    : undefined;
}
