/**
 * This file lists the commands that the log can carry, and what each one answers.
 */
import type { Result } from "../base/result.ts";
import type { LogIndex, NodeId } from "../raft/types.ts";
import type { Origin } from "./audit.ts";
import type { AccessRefusal, Grant, PrincipalCaller, TokenRecord } from "./caller.ts";
import type { Fence, HoldTerms, LeaseChoice, LeaseId, LockHold, ReleaseAsked, Revision, RolloutPlan, Ticket } from "./types.ts";

/** What must hold for the key at the moment of apply; the comparison happens nowhere else. */
export type Precondition =
  | { readonly kind: "none" }
  | { readonly kind: "absent" }
  | { readonly kind: "exists" }
  | { readonly kind: "modRevision"; readonly revision: Revision };

/** What a transaction asks of the state that it meets: a hold counts while its lease lives, and a key while the lease that it is tied to does. */
export type Condition =
  | { readonly kind: "key"; readonly key: string; readonly precondition: Precondition }
  | ({ readonly kind: "fence" } & Guard)
  /** A key that does not exist has version 0. */
  | { readonly kind: "version"; readonly key: string; readonly version: number }
  /** Byte for byte. */
  | { readonly kind: "value"; readonly key: string; readonly value: Uint8Array };

/** A hold that must still have its lock when a write is applied. */
export type Guard = { readonly name: string; readonly fence: Fence };

/** What a transaction writes. Deleting a key that does not exist changes nothing. */
export type Write =
  | {
      readonly kind: "put";
      readonly key: string;
      readonly value: Uint8Array;
      readonly contentType: string;
      readonly leaseId: LeaseId | null;
      readonly comment: string | null;
    }
  | { readonly kind: "delete"; readonly key: string };

/**
 * Deletes the keys that start with `prefix`, are at or after `from`, and are before `below`. The caller needs permission to delete the
 * whole prefix, whichever keys exist.
 */
export type RangeDelete = {
  readonly kind: "configDeleteRange";
  readonly prefix: string;
  readonly from: string;
  readonly below: string | null;
  /** Fail if a key in the range was created or changed after this revision. */
  readonly unchangedSince: Revision | null;
  readonly guard: Guard | null;
};

/**
 * What a command asks for. Durations are milliseconds of cluster time. Apply believes these values: they were
 * checked when they were read (`codec/command-codec.ts`).
 */
export type CommandBody =
  | {
      readonly kind: "configPut";
      readonly key: string;
      readonly value: Uint8Array;
      readonly contentType: string;
      readonly precondition: Precondition;
      readonly leaseId: LeaseId | null;
      readonly author: string | null;
      readonly comment: string | null;
      readonly guard?: Guard;
    }
  | { readonly kind: "configDelete"; readonly key: string; readonly precondition: Precondition; readonly guard?: Guard }
  | RangeDelete
  /** Writes a version with the value that the key has, and a rollout beside it, in place of one that is under way. */
  | {
      readonly kind: "rolloutStart";
      readonly key: string;
      readonly plan: RolloutPlan;
      readonly precondition: Precondition;
      readonly comment: string | null;
    }
  /** Ends a rollout: all clients get its value, or none does. */
  | {
      readonly kind: "rolloutEnd";
      readonly key: string;
      readonly outcome: "promoted" | "aborted";
      readonly precondition: Precondition;
    }
  /** Makes `revision` the oldest one that can be read, over as many entries as that takes. */
  | { readonly kind: "historyCompact"; readonly revision: Revision }
  /** A member says that one of its watchers has read up to `revision` only. */
  | { readonly kind: "historyPin"; readonly member: NodeId; readonly revision: Revision }
  /** Adds to the number that a key has, which is 0 when there is no such key. The sum must be from `min` to `max`; all are safe integers. */
  | {
      readonly kind: "configAdd";
      readonly key: string;
      readonly by: number;
      readonly min: number;
      readonly max: number;
      readonly precondition: Precondition;
      /** Null: the key stays on the lease that it is on. */
      readonly leaseId: LeaseId | null;
      readonly comment: string | null;
    }
  /** Makes all `writes` in one revision when every condition holds, and all of `otherwise` when one does not. Each has a key once. */
  | {
      readonly kind: "transaction";
      readonly conditions: readonly Condition[];
      readonly writes: readonly Write[];
      readonly otherwise: readonly Write[];
    }
  | { readonly kind: "leaseGrant"; readonly ttlMs: number; readonly owner: string | null }
  | { readonly kind: "leaseRevoke"; readonly leaseId: LeaseId }
  /** Many renewals in one entry: those that one turn of a node collected. */
  | { readonly kind: "leaseRenew"; readonly leaseIds: readonly LeaseId[] }
  | (HoldTerms & {
      readonly kind: "lockAcquire";
      readonly name: string;
      readonly lease: LeaseChoice;
      /** 0 tries once; otherwise the longest stay in the queue, in cluster time. */
      readonly waitMs: number;
      readonly owner: string | null;
      /** How many may hold the lock at once, this one included: 1 is alone. It is granted when every holder allows one more. */
      readonly limit: number;
    })
  /** Tries once, and grants all of these different locks or none. The first one owns a lease that begins with them. */
  | {
      readonly kind: "lockAcquireAll";
      readonly names: readonly string[];
      readonly lease: LeaseChoice;
      readonly owner: string | null;
    }
  /** Gives a hold another owner: what a leader tells those who observe it. */
  | {
      readonly kind: "lockProclaim";
      readonly name: string;
      readonly leaseId: LeaseId;
      readonly fence: Fence;
      readonly owner: string | null;
    }
  | { readonly kind: "lockRelease"; readonly name: string; readonly leaseId: LeaseId; readonly fence: Fence }
  | { readonly kind: "lockCancel"; readonly name: string; readonly ticket: Ticket }
  /** Ends the hold without its holder's consent, for operators. */
  | { readonly kind: "lockBreak"; readonly name: string; readonly reason?: string }
  /** Asks whoever holds the lock to let go of it. They are told, and that is all that happens. `by` counts where nobody is asked who calls. */
  | { readonly kind: "lockAsk"; readonly name: string; readonly by: string | null; readonly reason: string | null }
  /**
   * A member publishes its data folder, the newest cluster version it supports, and how many bytes of state it can hold.
   */
  | {
      readonly kind: "memberHello";
      readonly id: NodeId;
      readonly instanceId: string;
      readonly version: number;
      readonly stateBytesMax: number;
    }
  /** Says who asks for a change of these members, before a leader makes it: the change itself is of the algorithm, which knows no callers. */
  | { readonly kind: "membershipAsk"; readonly ids: readonly NodeId[] }
  | { readonly kind: "rolePut"; readonly name: string; readonly grants: readonly Grant[] }
  | { readonly kind: "roleDelete"; readonly name: string }
  /** The roles replace those that it had. */
  | { readonly kind: "principalPut"; readonly name: string; readonly roles: readonly string[] }
  /** How many leases it may have; null: as many as there can be. Those that it has stay. */
  | { readonly kind: "principalLimit"; readonly name: string; readonly leasesMax: number | null }
  /** With its tokens. What it holds stays until its leases end. */
  | { readonly kind: "principalDelete"; readonly name: string }
  | ({ readonly kind: "tokenCreate"; readonly id: string } & Omit<TokenRecord, "createdAtMs">)
  | { readonly kind: "tokenRevoke"; readonly id: string }
  /** Makes the first admin, with this token; nothing where one can come in already. Nodes propose it. */
  | { readonly kind: "identityBegin"; readonly id: string; readonly digest: string; readonly label: string }
  /** A member says that whoever has its disk wants this token to be one of an admin. It becomes one when most voters have said so. */
  | ({ readonly kind: "identityRecover" } & RecoveryApproval);

export type CommandKind = CommandBody["kind"];
export type BodyOf<Kind extends CommandKind> = Extract<CommandBody, { readonly kind: Kind }>;

/** What a member approves: a token with which `principal` is to be an admin. */
export type RecoveryApproval = {
  readonly member: NodeId;
  readonly principal: string;
  readonly id: string;
  readonly digest: string;
};

/** A place in the log of one store, up to which a client has seen the state. */
export type StorePosition = { readonly storeId: string; readonly index: LogIndex };

/** A body and, when the client named its request, that name: the first outcome under an id is what every repeat is answered. */
export type Command = {
  readonly request: {
    readonly id: string;
    /** A digest of the body. */
    readonly fingerprint: string;
    /** What its sender had seen before the first attempt, null if unknown: by it a forgotten request is recognized. */
    readonly since: StorePosition | null;
  } | null;
  /** Whose rights it takes; null when identity is off, and for the commands of nodes. */
  readonly caller: PrincipalCaller | null;
  /** What came out when its values were checked against their schemas; absent where there was nothing to look at. */
  readonly checked?: Checked;
  /** From where it was sent. Only commands for the audit trail say so, where that is known. */
  readonly origin?: Origin;
  readonly body: CommandBody;
};

/**
 * What the node that proposes a write found out, by the state of `revision`, because apply does not read schemas: `kept` when no value breaks one,
 * `forced` when what is there already was not looked at.
 */
export type Checked = { readonly revision: Revision; readonly finding: "kept" | "broken" | "forced" };

/** A value that is not what the schema for all keys under `prefix` takes. `path` leads to the place in it, as a JSON pointer. */
export type SchemaViolation = {
  readonly key: string;
  readonly prefix: string;
  readonly path: string;
  readonly message: string;
};

/** What keeps a lock or gives it back. */
export type HolderCommand = BodyOf<"leaseRenew" | "leaseRevoke" | "lockRelease" | "lockCancel">;

/** What a command is made of before it is written: its fingerprint comes with the bytes. */
export type NewCommand = Pick<Command, "caller" | "checked" | "origin" | "body"> & { readonly request: CommandName | null };

/** What a client names a command by; its fingerprint is made of its body. */
export type CommandName = Omit<NonNullable<Command["request"]>, "fingerprint">;

/** The answer to a put. `version` counts the puts since the key was created; `modRevision` is its ETag. */
export type ConfigWritten = {
  readonly created: boolean;
  readonly version: number;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
};
/** The answer to an addition: the put that it was, and the sum. */
export type ConfigAdded = ConfigWritten & { readonly value: number };
/**
 * The answer to a transaction. `unmet` is the first condition that did not hold, counted from 0, null when all did. `revision` is that of the
 * writes, and of every key that they put; the newest one when there was nothing to write.
 */
export type Transacted = { readonly unmet: number | null; readonly revision: Revision };
/** The answer to a grant; the lease is named by the revision of its grant. */
export type LeaseGranted = { readonly leaseId: LeaseId; readonly ttlMs: number; readonly revision: Revision };
/** `ttlMs` is null for a lease that does not exist (any more). */
export type LeaseRenewal = {
  readonly leaseId: LeaseId;
  readonly ttlMs: number | null;
  /** The last time that somebody asked for a lock of this lease; the hold may have ended since. */
  readonly releaseAsked?: ReleaseAsked;
};
/** In the order of the command's `leaseIds`. */
export type LeasesRenewed = { readonly renewals: readonly LeaseRenewal[] };
/** The answer to an acquire that was not refused: the hold, or a place in the queue. */
export type LockAcquired =
  | {
      readonly kind: "granted";
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
      /** The ticket it waited under, null when the lock was free. */
      readonly ticket: Ticket | null;
      /** How often the hold is acquired now; absent: once. */
      readonly count?: number;
    }
  /** `position` counts from 1, and may count waiters whose end is due. The lease runs from now on. */
  | {
      readonly kind: "queued";
      readonly ticket: Ticket;
      readonly position: number;
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
    };

/** What is stored for the node id now. The instance differs from the command's when the id already belongs to another folder. */
export type MemberKnown = { readonly instanceId: string; readonly version: number; readonly stateBytesMax: number };

/** Whether there was none of that name before. */
export type IdentityWritten = { readonly created: boolean };
/** The token by which an admin can come in: the one of the command when that made the first admin. */
export type IdentityBegun = { readonly id: string; readonly label: string | null };
/** Which voters want the token, and whether it counts. */
export type IdentityRecovered = { readonly approvedBy: readonly NodeId[]; readonly recovered: boolean };

/** What each command answers when it succeeds. */
export type Answers = {
  readonly configPut: ConfigWritten;
  readonly configDelete: { readonly revision: Revision };
  /** If `deleted` is 0, `revision` is the newest one. */
  readonly configDeleteRange: { readonly deleted: number; readonly revision: Revision };
  readonly configAdd: ConfigAdded;
  readonly transaction: Transacted;
  readonly rolloutStart: ConfigWritten;
  readonly rolloutEnd: ConfigWritten;
  readonly historyCompact: { readonly revision: Revision };
  readonly historyPin: { readonly revision: Revision };
  readonly leaseGrant: LeaseGranted;
  readonly leaseRevoke: { readonly revision: Revision };
  readonly leaseRenew: LeasesRenewed;
  readonly lockAcquire: LockAcquired;
  /** `fences` are in the order of the names. */
  readonly lockAcquireAll: { readonly fences: readonly Fence[]; readonly leaseId: LeaseId; readonly ttlMs: number };
  readonly lockProclaim: { readonly revision: Revision };
  /** `count` says how often the hold is still acquired; absent when it has ended. */
  readonly lockRelease: { readonly revision: Revision; readonly count?: number };
  readonly lockCancel: { readonly revision: Revision };
  readonly lockBreak: { readonly revision: Revision; readonly fence: Fence };
  readonly lockAsk: { readonly revision: Revision; readonly fences: readonly Fence[] };
  readonly memberHello: MemberKnown;
  readonly membershipAsk: { readonly noted: true };
  readonly rolePut: IdentityWritten;
  readonly roleDelete: IdentityWritten;
  readonly principalPut: IdentityWritten;
  readonly principalLimit: IdentityWritten;
  readonly principalDelete: IdentityWritten;
  readonly tokenCreate: IdentityWritten;
  readonly tokenRevoke: IdentityWritten;
  readonly identityBegin: IdentityBegun;
  readonly identityRecover: IdentityRecovered;
};

/** Why a command changed nothing. */
export type Refusal =
  | AccessRefusal
  /** `actual` is the key's modRevision, null when it does not exist. */
  | { readonly kind: "revisionMismatch"; readonly actual: Revision | null }
  | { readonly kind: "keyNotFound" }
  /** The range has more keys, or more bytes of values or of keys, than one entry may delete. */
  | { readonly kind: "rangeTooLarge"; readonly keysMax: number; readonly bytesMax: number; readonly keyBytesMax: number }
  /** Nothing can be added to the value of the key. */
  | { readonly kind: "notANumber" }
  /** `value` is there, and the sum would not be from `min` to `max`. */
  | { readonly kind: "outOfRange"; readonly value: number; readonly min: number; readonly max: number }
  /** What is remembered of it, and answered to a repeat, names no violations. */
  | { readonly kind: "schemaViolation"; readonly violations: readonly SchemaViolation[] }
  | { readonly kind: "leaseNotFound"; readonly leaseId: LeaseId }
  | { readonly kind: "rolloutNotFound" }
  /** A rollout would be aborted at once, because this key is not `true`. */
  | { readonly kind: "rolloutUnhealthy"; readonly healthKey: string }
  /** `revision` is the newest. */
  | { readonly kind: "futureRevision"; readonly revision: Revision }
  /** Tried once and taken. */
  | {
      readonly kind: "lockHeld";
      readonly holder: LockHold;
      readonly remainingMs: number;
      readonly queueLength: number;
      /** The hold has ended, and `remainingMs` are those of its lock-delay. */
      readonly delayed?: true;
      /** Which lock, when several were asked for. */
      readonly name?: string;
    }
  /** This lease already holds the lock, or waits for it. */
  | { readonly kind: "alreadyHeld"; readonly leaseId: LeaseId }
  /** The wait deadline passed in the queue. */
  | { readonly kind: "waitTimeout"; readonly ticket: Ticket }
  /** The lease ended while its owner waited. */
  | { readonly kind: "leaseGone"; readonly leaseId: LeaseId }
  /** The waiter was removed from the queue by a cancel or a revoke. */
  | { readonly kind: "waitCancelled"; readonly ticket: Ticket }
  | { readonly kind: "notHolder"; readonly fence: Fence | null }
  | { readonly kind: "ticketNotFound"; readonly ticket: Ticket }
  /** The request id was used before with another body. */
  | { readonly kind: "requestMismatch"; readonly requestId: string }
  /** Nothing was done now. An earlier attempt may have been carried out: memory does not reach back to when the sender began. */
  | { readonly kind: "requestForgotten"; readonly requestId: string }
  | { readonly kind: "limitReached"; readonly limit: LimitName; readonly max: number }
  /** There is no room for it: `used` bytes of state of `limit`. Deleting makes room. */
  | { readonly kind: "quotaExceeded"; readonly used: number; readonly limit: number }
  /** The policy of `prefix` limits its keys, or the bytes of their values. */
  | {
      readonly kind: "prefixFull";
      readonly prefix: string;
      readonly unit: "keys" | "bytes";
      readonly used: number;
      readonly limit: number;
    }
  /** The policy of `prefix` wants it of each write. */
  | { readonly kind: "preconditionRequired" | "commentRequired" | "approvalRequired"; readonly prefix: string }
  | { readonly kind: "roleNotFound"; readonly role: string }
  | { readonly kind: "principalNotFound"; readonly principal: string }
  | { readonly kind: "tokenNotFound"; readonly tokenId: string }
  /** A principal still has the role. */
  | { readonly kind: "roleInUse"; readonly role: string; readonly principal: string }
  /** The role is built in. */
  | { readonly kind: "roleFixed"; readonly role: string }
  /** Nobody could change identity any more. */
  | { readonly kind: "lastAdmin" };

/** The replicated bounds that a command can run into; their values are in `limits.ts`. */
export type LimitName =
  | "leases"
  | "leasesPerPrincipal"
  | "queueLength"
  | "holdingsPerLease"
  | "holdCount"
  | "rollouts"
  | "roles"
  | "principals"
  | "tokens";

/** Schemas or values have changed since a write was checked: its node checks it again, and nothing is remembered. */
export type CheckOutdated = { readonly kind: "checkOutdated" };

/** What apply found out about one command. */
export type Outcome = Result<Answers[keyof Answers], Refusal | CheckOutdated>;
/** The outcome of a command of one kind. */
export type OutcomeOf<Kind extends keyof Answers> = Result<Answers[Kind], Refusal>;
