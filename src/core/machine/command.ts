// The types of the commands in the log, and of their results. Their definitions are in commands/.

import type { Protection } from "../base/protections.ts";
import type { Result } from "../base/result.ts";
import type { LogIndex, NodeId } from "../raft/types.ts";
import type { Origin } from "./audit.ts";
import type { AccessError, Grant, PrincipalCaller, TokenRecord } from "./caller.ts";
import type {
  JobPause,
  JobSchedule,
  RetryTerms,
  RunEnding,
  RunView,
  SkipCause,
} from "./jobs/types.ts";
import type { KeyWrite } from "./rule-keys.ts";
import type {
  Fence,
  HoldTerms,
  LeaseChoice,
  LeaseId,
  LockHold,
  ReleaseAsked,
  Revision,
  RolloutPlan,
  Ticket,
} from "./types.ts";

/** A condition on a key. Only apply evaluates it. */
export type Precondition =
  | { readonly kind: "none" }
  | { readonly kind: "absent" }
  | { readonly kind: "exists" }
  | { readonly kind: "modRevision"; readonly revision: Revision };

/**
 * A condition of a transaction. A hold or a key whose lease has expired does not exist, even if its
 * row still does.
 */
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

/** Marks a transaction as one of several that return a prefix to `toRevision`. */
export type RollbackPart = {
  readonly prefix: string;
  readonly toRevision: Revision;
  readonly fromRevision: Revision;
  readonly isLast: boolean;
};

/** A change in a change request. A deletion has the content type `deletionType`. */
export type ProposedChange = {
  readonly key: string;
  /** On `key` itself, when the change is proposed. */
  readonly precondition: Precondition;
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly comment: string | null;
};

/** The keys for which changes were staged at `revision`. */
export type ChangeRequestKeys = { readonly revision: Revision; readonly keys: readonly string[] };

/** The modRevision at which the caller saw a key, or null if the key did not exist. */
export type SeenKey = { readonly key: string; readonly revision: Revision | null };

/**
 * Deletes the keys that start with `prefix`, are at or after `from`, and are before `below`. The
 * caller needs permission to delete the whole prefix, whichever keys exist.
 */
export type RangeDelete = {
  readonly kind: "configDeleteRange";
  readonly prefix: string;
  readonly from: string;
  readonly below: string | null;
  /** Fail if a key in the range was created or changed after this revision. */
  readonly unchangedSince: Revision | null;
  readonly guard: Guard | null;
  /** If the range exceeds the limits of one entry, delete its first keys instead of failing. */
  readonly inParts?: true;
  readonly override?: string;
};

/** The version of a key, or of its proposal, that `endRevision` ended. */
export type PurgeTarget = { readonly isStaged: boolean; readonly endRevision: Revision };

/**
 * Durations are milliseconds of cluster time. Apply trusts these values, because the codec has
 * validated them.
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
      /** The reason for making the change without a required approval. */
      readonly override?: string;
    }
  | {
      readonly kind: "configDelete";
      readonly key: string;
      readonly precondition: Precondition;
      readonly guard?: Guard;
      readonly override?: string;
    }
  | RangeDelete
  /**
   * Writes a version with the key's current value and a rollout. It replaces a rollout that is in
   * progress.
   */
  | {
      readonly kind: "rolloutStart";
      readonly key: string;
      readonly plan: RolloutPlan;
      readonly precondition: Precondition;
      readonly comment: string | null;
      readonly override?: string;
    }
  /** Takes a rollout to a higher percentage now, as `rollout-steps.ts` describes. */
  | {
      readonly kind: "rolloutRaise";
      readonly key: string;
      /** Null for that of the next higher step. */
      readonly percent: number | null;
      readonly precondition: Precondition;
      /** Null keeps the rollout's comment. */
      readonly comment: string | null;
      readonly override?: string;
    }
  /** Ends a rollout: all clients get its value, or none does. */
  | {
      readonly kind: "rolloutEnd";
      readonly key: string;
      readonly outcome: "promoted" | "aborted";
      readonly precondition: Precondition;
      readonly override?: string;
    }
  /** Stages a change request, or replaces the caller's own that it `amends`. */
  | {
      readonly kind: "reviewPropose";
      readonly changes: readonly ProposedChange[];
      /** For the changes that have none of their own. */
      readonly comment: string | null;
      /** Its value is unused: an approval rolls out the value of the only change. */
      readonly rollout: RolloutPlan | null;
      readonly amends: ChangeRequestKeys | null;
      /** Makes the amendment a refresh, which fails like an approval if another key has moved. */
      readonly seen?: readonly SeenKey[];
    }
  /** Ends the change request that was staged at `revision`. */
  | {
      readonly kind: "reviewDecide";
      readonly state: "approved" | "rejected" | "withdrawn";
      readonly revision: Revision;
      /** An approval fails unless exactly this many changes still wait. */
      readonly size: number;
      readonly reason: string | null;
      /** Only an approval has the staged values, so that they are validated. */
      readonly changes: readonly KeyWrite[];
      /** An approval may replace these versions, although they are newer than the request. */
      readonly seen?: readonly SeenKey[];
    }
  | {
      readonly kind: "configPurge";
      readonly key: string;
      readonly versions: readonly PurgeTarget[];
    }
  /** Makes `revision` the oldest one that can be read, over as many entries as that takes. */
  | { readonly kind: "historyCompact"; readonly revision: Revision }
  /** Reports that a watcher on this member has only read up to `revision`. */
  | { readonly kind: "historyPin"; readonly member: NodeId; readonly revision: Revision }
  /**
   * Makes every node hash `slice`, which is null at the end of a pass. `previous` is the hash that
   * `member` got for the last one.
   */
  | {
      readonly kind: "stateCheck";
      readonly member: NodeId;
      readonly previous: { readonly index: LogIndex; readonly hash: string } | null;
      readonly slice: SliceStart | null;
    }
  /**
   * The hash that `member` got at a state check. With null, `member` has diverged and requests a
   * snapshot from the leader.
   */
  | {
      readonly kind: "stateReport";
      readonly member: NodeId;
      readonly hashed: { readonly index: LogIndex; readonly hash: string } | null;
    }
  /**
   * Adds to a counter. A missing key counts as 0. The sum must be from `min` to `max`. All numbers
   * are safe integers.
   */
  | {
      readonly kind: "configAdd";
      readonly key: string;
      readonly by: number;
      readonly min: number;
      readonly max: number;
      readonly precondition: Precondition;
      /** Null keeps the key's current lease. */
      readonly leaseId: LeaseId | null;
      readonly comment: string | null;
      readonly guard?: Guard;
      readonly override?: string;
    }
  /**
   * Executes `writes` in one revision if every condition holds, and `otherwise` if not. A key
   * occurs once in each list.
   */
  | {
      readonly kind: "transaction";
      readonly conditions: readonly Condition[];
      readonly writes: readonly Write[];
      readonly otherwise: readonly Write[];
      /** Unlike a condition, it fails the command, so that neither list is executed. */
      readonly guard?: Guard;
      readonly override?: string;
      readonly rollback?: RollbackPart;
    }
  | { readonly kind: "leaseGrant"; readonly ttlMs: number; readonly owner: string | null }
  | { readonly kind: "leaseRevoke"; readonly leaseId: LeaseId }
  /** The renewals that a node collected in one step. */
  | { readonly kind: "leaseRenew"; readonly leaseIds: readonly LeaseId[] }
  | (HoldTerms & {
      readonly kind: "lockAcquire";
      readonly name: string;
      readonly lease: LeaseChoice;
      /** The maximum time in the queue. 0 tries once. */
      readonly waitMs: number;
      readonly owner: string | null;
      /**
       * The maximum number of holders, including this one. The lock is granted only if every
       * holder's limit allows one more.
       */
      readonly limit: number;
      /**
       * Further locks, which are granted together with `name` or not at all. Such a set is
       * exclusive, has no terms, and waits only with a lease of its own.
       */
      readonly others?: readonly string[];
    })
  /**
   * Tries once, and grants all of these distinct locks or none. If a new lease is requested, the
   * first lock owns it.
   */
  | {
      readonly kind: "lockAcquireAll";
      readonly names: readonly string[];
      readonly lease: LeaseChoice;
      readonly owner: string | null;
    }
  /**
   * Changes the owner label of a hold. An elected leader uses it to publish a value to its
   * observers.
   */
  | {
      readonly kind: "lockProclaim";
      readonly name: string;
      readonly leaseId: LeaseId;
      readonly fence: Fence;
      readonly owner: string | null;
    }
  | {
      readonly kind: "lockRelease";
      readonly name: string;
      readonly leaseId: LeaseId;
      readonly fence: Fence;
    }
  | { readonly kind: "lockCancel"; readonly name: string; readonly ticket: Ticket }
  /** Ends the hold without its holder's consent, for operators. */
  | {
      readonly kind: "lockBreak";
      readonly name: string;
      readonly reason?: string;
      readonly fence?: Fence;
    }
  /**
   * Asks the holders to release the lock, and only notifies them. `by` is used when authentication
   * is off.
   */
  | {
      readonly kind: "lockAsk";
      readonly name: string;
      readonly by: string | null;
      readonly reason: string | null;
    }
  | { readonly kind: "jobPut"; readonly name: string; readonly schedule: JobSchedule }
  /** Tries once to take a tick and the job's lock, with a lease of its own. */
  | {
      readonly kind: "jobStart";
      readonly name: string;
      readonly tick: number;
      readonly ttlMs: number;
      readonly owner: string | null;
      readonly lockDelayMs: number;
      readonly schedule: JobSchedule | null;
      /** The runner enforces it. */
      readonly timeLimitMs: number | null;
      /** An interrupted tick starts again while it has had fewer attempts. */
      readonly attemptsMax: number;
      /** The number of scheduled ticks between `after` and `tick`. */
      readonly missed: { readonly after: number; readonly count: number } | null;
      /** It replaces `attemptsMax`. */
      readonly retry?: RetryTerms;
      /** How long the runner may take to stop once it knows of a cancellation. */
      readonly graceMs?: number;
    }
  | {
      readonly kind: "jobFinish";
      readonly name: string;
      readonly fence: Fence;
      readonly outcome: RunEnding;
      readonly error: string | null;
    }
  /** Lets a tick that did not succeed start once more. Null names the newest tick. */
  | { readonly kind: "jobRetry"; readonly name: string; readonly tick: number | null }
  | { readonly kind: "jobDelete"; readonly name: string }
  | ({ readonly kind: "jobPause" } & JobControl)
  | { readonly kind: "jobResume"; readonly name: string; readonly reason: string | null }
  /** Requests one run beside the scheduled ones. */
  | ({ readonly kind: "jobTrigger" } & JobControl)
  /** Ends the run in progress and withdraws the requests for runs: all, or those of `tick`. */
  | ({ readonly kind: "jobCancel"; readonly tick: number | null } & JobControl)
  /**
   * A member publishes its instance id, the newest cluster version that it supports, how many
   * bytes of state it can store, and its protections and the ids of its master keys if it has any.
   */
  | {
      readonly kind: "memberHello";
      readonly id: NodeId;
      readonly instanceId: string;
      readonly version: number;
      readonly stateBytesMax: number;
      readonly protections?: readonly Protection[];
      readonly masterKeyIds?: readonly string[];
    }
  /**
   * Records who requests a change to these members. The change itself is a Raft entry, which has no
   * caller.
   */
  | { readonly kind: "membershipAsk"; readonly ids: readonly NodeId[] }
  | {
      readonly kind: "rolePut";
      readonly name: string;
      readonly grants: readonly Grant[];
      /** The grants that the role must have now, or null if it must not exist. */
      readonly expected?: readonly Grant[] | null;
    }
  | { readonly kind: "roleDelete"; readonly name: string }
  /** Replaces the principal's roles. */
  | ({
      readonly kind: "principalPut";
      readonly name: string;
      readonly roles: readonly string[];
    } & ExpectedRoles)
  /**
   * Limits the number of the principal's leases, or removes the limit if null. Existing leases
   * stay.
   */
  | { readonly kind: "principalLimit"; readonly name: string; readonly leasesMax: number | null }
  /** Also deletes its tokens. Its locks stay held until their leases end. */
  | { readonly kind: "principalDelete"; readonly name: string }
  | ({ readonly kind: "tokenCreate"; readonly id: string } & Omit<TokenRecord, "createdAtMs"> &
      ExpectedRoles)
  | { readonly kind: "tokenRevoke"; readonly id: string }
  /**
   * Creates the first admin with this token, unless a valid admin token exists. Nodes propose it.
   */
  | {
      readonly kind: "identityBegin";
      readonly id: string;
      readonly digest: string;
      readonly label: string;
    }
  /**
   * A member approves a recovery token. The token becomes valid when a majority of the voters has
   * approved it.
   */
  | ({ readonly kind: "identityRecover" } & RecoveryApproval);

export type CommandKind = CommandBody["kind"];
export type BodyOf<Kind extends CommandKind> = Extract<CommandBody, { readonly kind: Kind }>;

/** A member's approval of a token that makes `principal` an admin. */
export type RecoveryApproval = {
  readonly member: NodeId;
  readonly principal: string;
  readonly id: string;
  readonly digest: string;
};

/** The position in one store's log up to which a client has seen the state. */
export type StorePosition = { readonly storeId: string; readonly index: LogIndex };

/** If the client sent a request id, every retry returns the first outcome under that id. */
export type Command = {
  readonly request: {
    readonly id: string;
    /** A digest of the body. */
    readonly fingerprint: string;
    /**
     * What the client had seen before its first attempt, if known. It tells a forgotten request
     * from a new one.
     */
    readonly since: StorePosition | null;
  } | null;
  /** Null when authentication is off, and for a node's own commands. */
  readonly caller: PrincipalCaller | null;
  /** The result of schema validation, if the command needed it. */
  readonly checked?: Checked;
  /** The IDs of the caller's requests that must have an outcome before this one is executed. */
  readonly follows?: readonly string[];
  /** Only audited commands carry it. */
  readonly origin?: Origin;
  readonly body: CommandBody;
};

/**
 * The result of the proposer's schema validation against the state at `revision`. `kept` means that
 * no value violates a schema, and `forced` that the existing values were not validated.
 */
export type Checked = {
  readonly revision: Revision;
  readonly finding: "kept" | "broken" | "forced";
};

/** A value that violates the schema for `prefix`. `path` is a JSON pointer into the value. */
export type SchemaViolation = {
  readonly key: string;
  readonly prefix: string;
  readonly path: string;
  readonly message: string;
};

/** The commands that keep or give up a lease, a hold or a queue position. */
export type HolderCommand = BodyOf<(typeof holderKinds)[number]>;

const holderKinds = [
  "leaseRenew",
  "leaseRevoke",
  "lockRelease",
  "lockCancel",
  "jobFinish",
] as const;

/** A flood of other writes must not delay a holder's command, or one that revokes access. */
export const urgentKinds: ReadonlySet<CommandKind> = new Set([
  ...holderKinds,
  "tokenRevoke",
  "principalDelete",
]);

/** A command before encoding, which computes the fingerprint. */
export type NewCommand = Pick<Command, "caller" | "body"> & {
  readonly request: CommandName | null;
  readonly checked?: Command["checked"];
  readonly follows?: Command["follows"];
  readonly origin?: Command["origin"];
};

export type CommandName = Omit<NonNullable<Command["request"]>, "fingerprint">;

/** `version` counts the puts since the key was created. `modRevision` is its ETag. */
export type ConfigWritten = {
  readonly created: boolean;
  readonly version: number;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
};
export type ConfigAdded = ConfigWritten & { readonly value: number };
/**
 * `unmet` is the index of the first condition that failed, or null. `revision` is the revision of
 * the writes, or the newest one if there were none.
 */
export type Transacted = { readonly unmet: number | null; readonly revision: Revision };
export type LeaseGranted = {
  readonly leaseId: LeaseId;
  readonly ttlMs: number;
  readonly revision: Revision;
};
/** `ttlMs` is null if the lease does not exist. */
export type LeaseRenewal = {
  readonly leaseId: LeaseId;
  readonly ttlMs: number | null;
  /** The latest request to release a lock of this lease. The hold may have ended since. */
  readonly releaseAsked?: ReleaseAsked;
};
/** In the order of the command's `leaseIds`. */
export type LeasesRenewed = { readonly renewals: readonly LeaseRenewal[] };
/** The result of a successful acquire: a hold or a queue position. */
export type LockAcquired =
  | {
      readonly kind: "granted";
      readonly fence: Fence;
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
      /** The waiter's ticket, or null if the lock was free. */
      readonly ticket: Ticket | null;
      /** The reentry count. Absent means 1. */
      readonly count?: number;
      /** For a set, those of `name` and `others`. */
      readonly fences?: readonly Fence[];
    }
  /** `position` starts at 1, and may count expired waiters. The lease's TTL starts now. */
  | {
      readonly kind: "queued";
      readonly ticket: Ticket;
      readonly position: number;
      readonly leaseId: LeaseId;
      readonly ttlMs: number;
    };

/**
 * What is now stored for the node id. `instanceId` differs from the command's if the id belongs to
 * another data directory.
 */
export type MemberKnown = {
  readonly instanceId: string;
  readonly version: number;
  readonly stateBytesMax: number;
};

/** The roles that the principal must have now, or null if it must not exist. */
type ExpectedRoles = { readonly expected?: readonly string[] | null };

/** `created` is false if the name existed already. */
export type IdentityWritten = { readonly created: boolean };
/**
 * A valid admin token. It is the command's own if the command created the first admin. `id` is null
 * if the store has had one, and none is valid any more.
 */
export type IdentityBegun = { readonly id: string | null; readonly label: string | null };
/** The voters that have approved the token, and whether it is valid now. */
export type IdentityRecovered = {
  readonly approvedBy: readonly NodeId[];
  readonly recovered: boolean;
};

/**
 * The rows of a table below a key, or from its end if `below` is null, followed by the later
 * tables.
 */
export type SliceStart = { readonly table: string; readonly below: string | null };

/** The result of each command when it succeeds. */
export type CommandResults = {
  readonly configPut: ConfigWritten;
  readonly configDelete: { readonly revision: Revision };
  /** If `deleted` is 0, `revision` is the newest one. `more` says that a part has left keys. */
  readonly configDeleteRange: {
    readonly deleted: number;
    readonly revision: Revision;
    readonly more?: true;
  };
  readonly configPurge: { readonly purged: number };
  readonly configAdd: ConfigAdded;
  readonly transaction: Transacted;
  readonly rolloutStart: ConfigWritten;
  readonly rolloutRaise: ConfigWritten & { readonly percent: number };
  readonly rolloutEnd: ConfigWritten;
  readonly reviewPropose: { readonly id: Revision; readonly revision: Revision };
  readonly reviewDecide: { readonly id: Revision; readonly revision: Revision };
  readonly historyCompact: { readonly revision: Revision };
  readonly historyPin: { readonly revision: Revision };
  readonly stateCheck: { readonly noted: true };
  readonly stateReport: { readonly noted: true };
  readonly leaseGrant: LeaseGranted;
  readonly leaseRevoke: { readonly revision: Revision };
  readonly leaseRenew: LeasesRenewed;
  readonly lockAcquire: LockAcquired;
  /** `fences` are in the order of the names. */
  readonly lockAcquireAll: {
    readonly fences: readonly Fence[];
    readonly leaseId: LeaseId;
    readonly ttlMs: number;
  };
  readonly lockProclaim: { readonly revision: Revision };
  /** `count` is the remaining reentry count. It is absent if the hold has ended. */
  readonly lockRelease: { readonly revision: Revision; readonly count?: number };
  readonly lockCancel: { readonly revision: Revision };
  readonly lockBreak: { readonly revision: Revision; readonly fence: Fence };
  readonly lockAsk: { readonly revision: Revision; readonly fences: readonly Fence[] };
  /** `tick` is the highest that has started, and `nextTick` the stored due time. */
  readonly jobPut: {
    readonly created: boolean;
    readonly tick: number | null;
    readonly nextTick: number;
    readonly legacyKey: string | null;
  };
  /** `missed` counts the ticks that were passed over just before this one. */
  readonly jobStart: {
    readonly fence: Fence;
    readonly leaseId: LeaseId;
    readonly ttlMs: number;
    readonly attempt: number;
    readonly missed: number;
    readonly legacyKey: string | null;
    readonly triggered?: true;
    /** The earlier ticks whose automatic attempts this start has ended. */
    readonly overtaken?: readonly number[];
  };
  /** `retryInMs` is the delay of the automatic attempt that follows. */
  readonly jobFinish: {
    readonly tick: number;
    readonly attempt: number;
    readonly retryInMs?: number;
  };
  readonly jobRetry: { readonly tick: number };
  readonly jobDelete: { readonly legacyKey: string | null; readonly withdrawn?: readonly number[] };
  /** `changed` is false if the job was already in the requested state. */
  readonly jobPause: { readonly changed: boolean; readonly paused: JobPause };
  readonly jobResume: { readonly changed: boolean };
  readonly jobTrigger: { readonly changed: boolean; readonly tick: number };
  readonly jobCancel: { readonly run: RunView | null; readonly withdrawn: readonly number[] };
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

/** Why a command failed. */
export type CommandError =
  | AccessError
  /** `actual` is the key's modRevision, null when it does not exist. */
  | { readonly kind: "revisionMismatch"; readonly actual: Revision | null }
  | { readonly kind: "keyNotFound" }
  /** The range has more keys, or more bytes of values or of keys, than one entry may delete. */
  | {
      readonly kind: "rangeTooLarge";
      readonly keysMax: number;
      readonly bytesMax: number;
      readonly keyBytesMax: number;
    }
  /** The key's value is not a safe integer. */
  | { readonly kind: "notANumber" }
  /** The sum would be outside `min` to `max`. `value` is the current value. */
  | {
      readonly kind: "outOfRange";
      readonly value: number;
      readonly min: number;
      readonly max: number;
    }
  /** A value violates a schema. The outcome that is remembered for retries lists no violations. */
  | { readonly kind: "schemaViolation"; readonly violations: readonly SchemaViolation[] }
  | { readonly kind: "leaseNotFound"; readonly leaseId: LeaseId }
  | { readonly kind: "rolloutNotFound" }
  /** The rollout is at `percent`. `wanted` is not above that, or is null and no later step is. */
  | { readonly kind: "rolloutNotRaised"; readonly percent: number; readonly wanted: number | null }
  /** The step with this index has a lower percentage than the one before it. */
  | { readonly kind: "rolloutFalls"; readonly step: number }
  /** A rollout's value is the one that its key has. */
  | { readonly kind: "rolloutChangesNothing" }
  /** A rollout would be aborted at once, because this key is not `true`. */
  | { readonly kind: "rolloutUnhealthy"; readonly healthKey: string }
  /** `revision` is the newest. */
  | { readonly kind: "futureRevision"; readonly revision: Revision }
  /** The lock is held, and the acquire did not wait. */
  | {
      readonly kind: "lockHeld";
      readonly holder: LockHold;
      readonly remainingMs: number;
      readonly queueLength: number;
      /** The hold has ended, and `remainingMs` is the rest of its lock-delay. */
      readonly delayed?: true;
      /** The lock that is held, if several were requested. */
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
  | { readonly kind: "jobNotFound" }
  /** The job has not kept such a run, or another principal started it. */
  | { readonly kind: "runNotFound" }
  /** The job has no run in progress and no request for one, or none of the given tick. */
  | { readonly kind: "nothingToCancel" }
  /** `run` is the latest attempt of the requested tick, or null if the tick is `skipped`. */
  | ({ readonly kind: "tickTaken"; readonly skipped?: SkipCause } & AboutJob)
  /** The tick is below the highest one, which `run` has, and no kept run has it. */
  | ({ readonly kind: "tickBehind" } & AboutJob)
  /** The tick is that of a trigger whose run has left the record. */
  | ({ readonly kind: "tickOfOldTrigger" } & AboutJob)
  /** The lock is not free. `run` is null if no run of the job holds it. */
  | ({ readonly kind: "jobBlocked" } & AboutJob)
  /** A removal would end the pause. */
  | ({ readonly kind: "jobPaused" } & AboutJob)
  /** The outcome of `run` does not allow this finish or retry. */
  | ({ readonly kind: "runConflict" } & AboutJob)
  /** The request id was used before with another body. */
  | { readonly kind: "requestMismatch"; readonly requestId: string }
  /**
   * This attempt did nothing. An earlier one may have been executed, but requests that old are no
   * longer remembered.
   */
  | { readonly kind: "requestForgotten"; readonly requestId: string }
  | { readonly kind: "limitReached"; readonly limit: LimitName; readonly max: number }
  /** The state takes `used` of `limit` bytes. Deleting frees space. */
  | { readonly kind: "quotaExceeded"; readonly used: number; readonly limit: number }
  /** The policy of `prefix` limits its keys, or the bytes of their values. */
  | {
      readonly kind: "prefixFull";
      readonly prefix: string;
      readonly unit: "keys" | "bytes";
      readonly used: number;
      readonly limit: number;
    }
  /** The policy of `prefix` requires this of every write. */
  | {
      readonly kind: "preconditionRequired" | "commentRequired" | "approvalRequired";
      readonly prefix: string;
    }
  /** A put without a precondition would remove these rules from the policy of `prefix`. */
  | { readonly kind: "rulesOmitted"; readonly prefix: string; readonly rules: readonly string[] }
  /** The policy of `prefix` has approval or masking, and would end with a lease. */
  | { readonly kind: "protectionOnLease"; readonly prefix: string }
  /**
   * The change request is `outdated` or `incomplete`, or a proposed `key` has `changed` or has a
   * `pending` change.
   */
  | {
      readonly kind: "reviewConflict";
      readonly cause: "outdated" | "incomplete" | "changed" | "pending";
      readonly key: string | null;
    }
  /** `count` keys have changed since a change to them was staged. `keys` are the first of them. */
  | { readonly kind: "keysMoved"; readonly keys: readonly string[]; readonly count: number }
  /** Another principal proposed the change to `key`. */
  | { readonly kind: "notProposer"; readonly key: string }
  | { readonly kind: "roleNotFound"; readonly role: string }
  | { readonly kind: "principalNotFound"; readonly principal: string }
  | { readonly kind: "tokenNotFound"; readonly tokenId: string }
  /** A principal still has the role. */
  | { readonly kind: "roleInUse"; readonly role: string; readonly principal: string }
  /** The role or the principal is not as the command expects it. */
  | { readonly kind: "identityMismatch"; readonly name: string; readonly exists: boolean }
  /** The role is built in. */
  | { readonly kind: "roleFixed"; readonly role: string }
  /** The change would leave no valid admin token. */
  | { readonly kind: "lastAdmin" };

/** `by` names the operator if authentication is off. */
export type JobControl = {
  readonly name: string;
  readonly reason: string | null;
  readonly by: string | null;
};

/** `tick` is the highest one that the job has started. */
export type AboutJob = { readonly tick: number | null; readonly run: RunView | null };

/** The replicated limits that a command can reach. Their values are in `limits.ts`. */
export type LimitName =
  | "leases"
  | "leasesPerPrincipal"
  | "queueLength"
  | "holdingsPerLease"
  | "holdCount"
  | "rollouts"
  | "jobs"
  | "jobRequests"
  | "roles"
  | "principals"
  | "tokens";

/**
 * A schema or a value changed after the write was validated. The proposer validates it again, and
 * nothing is remembered.
 */
export type CheckOutdated = { readonly kind: "checkOutdated" };

/** A request that the command follows has no outcome yet. Nothing is executed or remembered. */
type OutOfOrder = { readonly kind: "outOfOrder" };

export type Outcome = Result<
  CommandResults[keyof CommandResults],
  CommandError | CheckOutdated | OutOfOrder
>;
export type OutcomeOf<Kind extends keyof CommandResults> = Result<
  CommandResults[Kind],
  CommandError
>;
