/**
 * This file says what the audit trail tells: one record for each thing that was done to identity, to members, or to the lock or lease of somebody
 * else. It never holds a value.
 */

/** What the trail tells of. */
export type AuditAction =
  | ("rolePut" | "roleDeleted" | "principalPut" | "principalLimited" | "principalDeleted")
  | ("tokenCreated" | "tokenRevoked" | "adminCreated" | "identityRecovered")
  | ("memberAdded" | "memberPromoted" | "memberRemoved")
  | ("lockBroken" | "holdReleased" | "waitCancelled" | "leaseRevoked")
  | "storeRestored";

/**
 * The trail has two rings, in each of which the oldest record makes room for a new one: whoever may break one lock can do so without end, and
 * must not push out what was done with the rights of an admin.
 */
export const auditRings = ["administration", "locks"] as const;
/** One of them. */
export type AuditRing = (typeof auditRings)[number];

const lockActions: ReadonlySet<AuditAction> = new Set(["lockBroken", "holdReleased", "waitCancelled", "leaseRevoked"]);

/** Where a record is kept. */
export function ringOf(action: AuditAction): AuditRing {
  return lockActions.has(action) ? "locks" : "administration";
}

/** From where a command was sent, and the id that its request has in logs and answers. */
export type Origin = { readonly address: string; readonly requestId: string };

/** Who did something, as far as that is known. */
export type Actor = {
  /** Null: identity was off, or a node did it by itself. */
  readonly principal: string | null;
  /** The id of the token that proved it, null when it was something else. */
  readonly tokenId: string | null;
  readonly address: string | null;
  readonly requestId: string | null;
};

/** What was done. */
export type AuditEvent = {
  readonly action: AuditAction;
  /** The name of the role, principal or lock, or the id of the token, lease, member or store. */
  readonly target: string;
  /** Other names that it is about: the roles that a principal was given, or the leases that it may have, the principal of a token, the store that was saved, the members that approved, why a lock was broken, whose lease it was and the lock that owned it. */
  readonly about: readonly string[];
};

/** A record as it is stored. */
export type AuditRecord = Actor &
  Omit<AuditEvent, "action"> & {
    /** `asked`: a change of members that somebody has asked for, under `askedKey`. */
    readonly action: AuditAction | "asked";
    /** Unix time of the leader. */
    readonly wallTimeMs: number;
  };

/** Whoever is not known, or is no person. */
export const unknownActor: Actor = { principal: null, tokenId: null, address: null, requestId: null };

/** The first record of a store that goes on from a saved one. Who had it restored was no caller of it. */
export function restoredRecord(store: {
  readonly storeId: string;
  readonly saved: string;
  readonly wallTimeMs: number;
}): AuditRecord {
  const { storeId, saved, wallTimeMs } = store;
  return { action: "storeRestored", target: storeId, about: [saved], ...unknownActor, wallTimeMs };
}
