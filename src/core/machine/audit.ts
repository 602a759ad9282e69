// The audit log has one record for each change to identity or membership, for each action on
// another principal's lock or lease, for each action of an operator on a job, for each purge or
// requested compaction, for each change of a policy or schema, and for each override. It never
// contains a value, apart from the rules of a policy.

import type { Fence, LeaseId } from "./types.ts";

export const auditActions = [
  "rolePut",
  "roleDeleted",
  "principalPut",
  "principalLimited",
  "principalDeleted",
  "tokenCreated",
  "tokenRevoked",
  "adminCreated",
  "identityRecovered",
  "memberAdded",
  "memberUpdated",
  "memberPromoted",
  "memberRemoved",
  "lockBroken",
  "holdReleased",
  "waitCancelled",
  "leaseRevoked",
  "jobRetried",
  "jobDeleted",
  "jobPaused",
  "jobResumed",
  "jobTriggered",
  "jobCancelled",
  "policyPut",
  "policyDeleted",
  "schemaPut",
  "schemaDeleted",
  "approvalOverridden",
  "storeRestored",
  "configPurged",
  "historyCompacted",
] as const;
export type AuditAction = (typeof auditActions)[number];

/**
 * The log consists of ring buffers. A caller that may break one lock, purge one key or set one
 * schema can do so endlessly, and must not be able to push out the records of other kinds.
 */
export const auditRings = ["administration", "locks", "rules", "overrides"] as const;
export type AuditRing = (typeof auditRings)[number];

const lockActions: ReadonlySet<AuditAction> = new Set([
  "lockBroken",
  "holdReleased",
  "waitCancelled",
  "leaseRevoked",
  "jobRetried",
  "jobDeleted",
  "jobPaused",
  "jobResumed",
  "jobTriggered",
  "jobCancelled",
  "configPurged",
]);

const ruleActions: ReadonlySet<AuditAction> = new Set([
  "policyPut",
  "policyDeleted",
  "schemaPut",
  "schemaDeleted",
]);

export function ringOf(action: AuditAction): AuditRing {
  if (action === "approvalOverridden") return "overrides";
  if (ruleActions.has(action)) return "rules";
  return lockActions.has(action) ? "locks" : "administration";
}

/** The client's address, and the id that the request has in logs and responses. */
export type Origin = { readonly address: string; readonly requestId: string };

/** Who did something, as far as that is known. */
export type Actor = {
  /** As `authorOf` writes it. Null if authentication was off, or if a node acted on its own. */
  readonly principal: string | null;
  /** The id of the caller's token. Null for other credentials. */
  readonly tokenId: string | null;
  readonly address: string | null;
  readonly requestId: string | null;
};

/** Names an actor to people. */
export function describeActor({
  principal,
  address,
}: Pick<Actor, "principal" | "address">): string {
  return principal ?? (address === null ? "an unknown client" : `a client at ${address}`);
}

export type AuditEvent = {
  readonly action: AuditAction;
  /**
   * The name of the role, principal, lock or key, the id of the token, lease, member or store, the
   * revision of a compaction, or the prefix of a rule.
   */
  readonly target: string;
  /**
   * Related names, depending on the action: a principal's new roles or lease limit, a token's
   * principal, the saved store, the approving members, the reason for breaking a lock, a lease's
   * principal and the lock that owned it, a job's tick and the reason for an action on it, the
   * revisions of purged versions, the changed rules of a policy, or the reason and the keys of an
   * override.
   */
  readonly about: readonly string[];
  /**
   * The permissions that a role, or the roles that a principal, has gained and lost. Absent before
   * `identityComparisonSinceVersion`.
   */
  readonly added?: readonly string[];
  readonly removed?: readonly string[];
  /** For `jobCancelled`, and for `lockBroken` from `breakNoticeSinceVersion` on. It is not listed. */
  readonly hold?: BrokenHold;
};

/** Identifies a broken hold, so that its holder can be told of the record. */
export type BrokenHold = {
  readonly fence: Fence;
  /** The hold's lease, if the break has ended it. */
  readonly endedLeaseId: LeaseId | null;
  /** The principal of that lease. */
  readonly principal: string | null;
  /** Who cancelled the run. Without authentication, the caller may have named itself. */
  readonly by?: string;
};

/** A record as it is stored. */
export type AuditRecord = Actor &
  Omit<AuditEvent, "action"> & {
    /** `asked` marks a requested membership change, stored under `membershipRequestKey`. */
    readonly action: AuditAction | "asked";
    /** Unix time of the leader. */
    readonly wallTimeMs: number;
  };

export const unknownActor: Actor = {
  principal: null,
  tokenId: null,
  address: null,
  requestId: null,
};

/**
 * The first record of a restored store. It has no actor, because the operator who restored it was
 * not a caller.
 */
export function restoredRecord(store: {
  readonly storeId: string;
  readonly saved: string;
  readonly wallTimeMs: number;
}): AuditRecord {
  const { storeId, saved, wallTimeMs } = store;
  return { action: "storeRestored", target: storeId, about: [saved], ...unknownActor, wallTimeMs };
}
