// Cluster versions let old and new releases run side by side during an upgrade. A command or a rule
// of apply takes effect only when the leader has raised the cluster version, which it does when
// every member supports the new one.
//
// A cluster starts at version 1 and stays there until every member has published what it supports,
// so logs contain commands that were applied under version 1. No release has used versions 2 to 4.

/**
 * The newest cluster version that this release can apply. A new command or rule of apply requires
 * an unreleased version.
 */
export const clusterVersionSupported = 14;

/**
 * Commands may carry their caller. A rule that only affects principals therefore needs no version
 * check of its own.
 */
export const callerSinceVersion = 5;
/** Commands may have optional fields. */
export const optionalFieldsSinceVersion = 5;
/** There is an audit log, and audited commands carry their origin. */
export const auditSinceVersion = 5;
/** The values under `_schemas/` and `_policies/` are rules for other keys. */
export const schemasSinceVersion = 5;
/** Lock handoffs count toward the work limits of an entry. */
export const handoffLimitsSinceVersion = 5;
/**
 * Expiry scans the deadlines of the current millisecond again, because ending a wait can add one
 * that sorts before those that it has handled.
 */
export const expiryRescanSinceVersion = 5;
/** A change that the expiry of a lease caused is marked `expired`. */
export const expiredMarkSinceVersion = 5;

/** A requested compaction keeps the changes of its own revision. */
export const oldestChangesSinceVersion = 6;
/**
 * From this cluster version on, every key keeps its last versions, and the tables are written in
 * storage format 10.
 */
export const longHistorySinceVersion = 6;
/** All nodes keep the spelling of numbers, and a counter may be spelled 1.0 or 1e3. */
export const numberSpellingSinceVersion = 6;
/** A member's URLs can change, and the audit log records that. */
export const memberUpdateSinceVersion = 6;
/** A log entry may hold a batch of commands. */
export const batchesSinceVersion = 6;
/** Nodes register themselves, under an ID whose name a certificate may carry. */
export const selfRegistrationSinceVersion = 6;
/** Replicas compare hashes of their state. */
export const stateCheckSinceVersion = 6;

/** The tables are written in storage format 11, in which a version may have metadata. */
export const metadataSinceVersion = 7;
/** While nothing has a deadline, an entry leaves the start of expiry's search where it is. */
export const idleExpirySinceVersion = 7;
/** Some history is kept beyond the quota, so that a full store can be read. */
export const historyReserveSinceVersion = 7;
/** Replicas report their hashes, and one that a majority contradicts requests a snapshot. */
export const stateReportSinceVersion = 7;
/**
 * History is tracked by prefix: a summary of the changed keys, narrow horizons, and the bytes that
 * each folder keeps.
 */
export const prefixHistorySinceVersion = 7;
/** Change requests are decided as a whole, and a version or a deletion records its review. */
export const changeRequestsSinceVersion = 7;
/** A command's credential may carry the groups and the display name of a person. */
export const signOnSinceVersion = 7;
/** Past versions can be purged, a compaction is audited, and a range can be deleted in parts. */
export const purgeSinceVersion = 7;

/**
 * Compaction stops at a limit on its work, which counts every row, seek and value, and pauses after
 * a large revision. A delete in parts takes small parts.
 */
export const compactionWorkSinceVersion = 8;
/**
 * Change requests have records, in the table `reviews`, and an approval fails if a key has changed
 * since it was staged.
 */
export const changeRequestRecordsSinceVersion = 8;
/** An addition and a transaction may have a guard. */
export const taggedGuardSinceVersion = 8;
/** A member publishes whether it encrypts its data and authenticates its clients. */
export const protectionsSinceVersion = 8;
/** The audit record of a broken lock identifies the hold. */
export const breakNoticeSinceVersion = 8;
/** There are scheduled jobs, in the table `jobs`. */
export const jobsSinceVersion = 8;
/**
 * A write can override an approval. Overrides and changes of rules are audited, and a counter's
 * versions are marked.
 */
export const overridesSinceVersion = 8;

/** A late success settles its tick, and an interrupted run records whether it was handed over. */
export const runEndingsSinceVersion = 9;
/** An acquire of several locks takes in those that its lease has got from their queues. */
export const joinedLocksSinceVersion = 9;
/** A retention policy also governs the values that were proposed for its keys. */
export const stagedKeyRetentionSinceVersion = 9;
/** The audit record of an override names the lease that a key was put on. */
export const overrideLeaseSinceVersion = 9;

/** A set of locks can wait in their queues. */
export const waitingSetsSinceVersion = 10;

/** Only the grant that completes a waiting set renews its lease. */
export const finalGrantRenewsSinceVersion = 11;
/** A break can name its hold by the fencing token. */
export const fencedBreakSinceVersion = 11;
/** A command can name the requests that it follows. */
export const followsSinceVersion = 11;

/**
 * Nodes limit the bytes that a part of a delete or a rollback moves to history. Apply is unchanged,
 * but any node may receive a part's retry, and must build a command with the same fingerprint.
 */
export const partBytesSinceVersion = 12;

/** A transaction can be a part of a rollback, and compaction spares what the later parts need. */
export const runningRollbacksSinceVersion = 13;

/** A job can be paused, resumed and triggered, and its run can be cancelled. */
export const jobControlsSinceVersion = 14;
