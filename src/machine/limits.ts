/**
 * The limits of the state machine. They are constants instead of settings, because apply must give the same result on every node.
 * Changing one requires a new cluster version.
 */

/** Milliseconds. With less, an election or a slow disk would end leases that are renewed in time. */
export const leaseTtlMsMin = 500;
/** Milliseconds: a day. A holder that is gone for longer needs an operator (`lockBreak`), not a lease. */
export const leaseTtlMsMax = 24 * 60 * 60 * 1000;
/** Milliseconds that a waiter may stay in a queue: as long as a lease may last. */
export const waitMsMax = leaseTtlMsMax;

/** Leases that exist, those of waiters among them: some 50 MB of rows, and 30,000 renewals a second at a third of a TTL of 10 s. */
export const leasesMax = 100_000;
/** Holds, waits and keys on one lease. All of them end with it, `holdingsPerEndingMax` in a revision. */
export const holdingsPerLeaseMax = 1_000;
/** Things that end with a lease in one revision, which is one batch for a watcher. Each may hand a lock over. */
export const holdingsPerEndingMax = 64;
/** Waiters that the locks of one such revision may let in: it ends with the lock that reaches this. One lock lets in up to `holdersMax`. */
export const admittedPerEndingMax = 128;
/**
 * Leases, holds, waits and keys whose time is up, that one entry ends. It takes a few milliseconds; the leader goes on with
 * entries that carry only the time. What is due and not ended yet counts as ended.
 */
export const endedPerEntryMax = 128;
/**
 * Bytes of values that end with leases, in one revision and in one entry: each ends with the value that reaches it. A MiB takes
 * every node more than a millisecond, so an entry takes some five.
 */
export const endedBytesMax = 2 * 1024 * 1024;
/** Waiters of one lock. At 1,000 handoffs a second the last one waits ten seconds. */
export const queueLengthMax = 10_000;
/** Holders of one lock: each acquire looks at all of them. */
export const holdersMax = 100;
/** Locks that one command acquires. Fewer than `holdingsPerEndingMax`, so that they end in one revision unless their queues are long. */
export const locksTogetherMax = 32;
/** Changes after which such a command ends no more expired holds. Each of its locks may have one, with a lease of its own. */
export const settledPerAcquireMax = 256;
/** How often a holder may have acquired its lock without releasing it: more is a recursion without an end. */
export const holdCountMax = 1_000;
/** Milliseconds that a lock may stay closed after its holder was lost. Nobody can shorten that, so it is short. */
export const lockDelayMsMax = 60_000;
/** Commands in one log entry. Apply cannot yield inside an entry, and each command has the work limits of a whole entry. */
export const batchCommandsMax = 32;
/**
 * A batch skips its remaining commands after this much work (`Draft.work`), because apply cannot yield inside an entry. A full
 * batch of ordinary commands stays below it, and one share of a mass expiry exceeds it.
 */
export const batchWorkMax = 1_024;
/** Renewals in one command: some milliseconds of apply. */
export const renewalsMax = 1_000;

/** UTF-8 bytes of a config key or lock name. With the parts that `keys.ts` adds it stays below 600 bytes. */
export const nameBytesMax = 480;
/** Bytes of one config value. A larger one belongs into a store for objects; every node keeps each value and its history. */
export const valueBytesMax = 1024 * 1024;
/** Conditions of a transaction. */
export const conditionsMax = 64;
/** Keys that one transaction writes: one batch for a watcher. */
export const transactionWritesMax = 64;
/** Keys that one range delete removes. They share a revision, so they are one entry's work and one batch for a watcher. */
export const rangeDeleteKeysMax = 1_000;
/** Bytes of values that one range delete moves to history, if it removes more keys than a transaction can. */
export const rangeDeleteBytesMax = 8 * 1024 * 1024;
/** UTF-8 bytes of the keys of one range delete. `numbersPerRow` revisions share a row of changes, which must fit a snapshot chunk. */
export const rangeDeleteKeyBytesMax = 128 * 1024;
/** Schemas: each put looks through them. The node that takes a write checks this limit, not apply. */
export const schemasMax = 256;
/** Bytes of a schema: one takes some hundred ms to compile. */
export const schemaBytesMax = 64 * 1024;
/** Policies: each write looks at all of them. Each node checks this limit for itself, so writes at several nodes at once can exceed it. */
export const policiesMax = 64;
/** Rollouts that are under way: each write looks at all of them. */
export const rolloutsMax = 64;
/** Bytes of the value of a rollout, which every reader of its key is sent beside the present one. */
export const rolloutBytesMax = 64 * 1024;
/** Steps of a rollout. Each makes a version of its key. */
export const rolloutStepsMax = 16;
/** Milliseconds that a step may last: thirty days. */
export const rolloutStepMsMax = 30 * 24 * 60 * 60 * 1000;
/** Labels by which a rollout selects clients. */
export const rolloutLabelsMax = 8;
/** Rollouts that one entry moves on: each may copy a value of a MiB. */
export const rolloutsPerEntryMax = 2;
/** Keys that one entry counts for policies, and bytes of values that are read for it: some ms of apply. */
export const countedPerEntryMax = 256;
/** See `countedPerEntryMax`. */
export const countedBytesPerEntryMax = 1024 * 1024;
/** UTF-8 bytes of a content type, an author, an owner. */
export const labelBytesMax = 256;
/** UTF-8 bytes of the name of a role or a principal, and of the id of a token. */
export const identityNameBytesMax = 128;
/** Roles. */
export const rolesMax = 1_000;
/** What one role grants: each grant is compared with the name for each request. */
export const grantsPerRoleMax = 64;
/** Principals. */
export const principalsMax = 10_000;
/** Roles of one principal. */
export const rolesPerPrincipalMax = 16;
/** Tokens, expired ones that were not dropped yet among them. A change of identity looks at all of them: some 10 ms. */
export const tokensMax = 10_000;
/** Records in each of the two rings of the audit trail: some 3 MB, and weeks of what people do. */
export const auditRecordsMax = 10_000;
/** UTF-8 bytes of the address from which a command was sent. */
export const addressBytesMax = 256;
/** UTF-8 bytes of a comment. */
export const commentBytesMax = 1024;
/** UTF-8 bytes of a request id, of a fingerprint, and of a store's id. */
export const requestIdBytesMax = 128;

/** Old revisions that can be read and watched. At 1,000 writes a second: 100 s for a watcher to come back without a snapshot. */
export const revisionsKeptMax = 100_000;
/** Old revisions that are kept at most while a watcher still needs them. */
export const revisionsPinnedMax = 200_000;
/** Milliseconds of cluster time for which a member's pin keeps them: one that died holds up nothing for longer. */
export const pinMs = 30_000;
/** Bytes of superseded values that are kept; beyond it the oldest revisions are compacted. */
export const historyBytesMax = 256 * 1024 * 1024;
/** Ended versions that every key keeps, unless a policy says otherwise or the quota is short. */
export const versionsKeptDefault = 20;
/** Milliseconds of cluster time for which a deleted key keeps them: thirty days. */
export const deletedKeptMs = 30 * 24 * 60 * 60 * 1000;
/** Bytes in chunks of versions above which the oldest chunk is cleaned: 500,000 versions of 256 bytes. */
export const packedBytesMax = 256 * 1024 * 1024;
/**
 * Chunks may take this much more for each byte in kept rows. With very many keys, nearly every cleaned version is kept and cleaning frees
 * nothing. It then slows down to one version for five puts.
 */
export const packedBytesPerKeptByte = 4;
/** A version that counts for more gets a row, which costs little next to its bytes. */
export const packedVersionBytesMax = 4_096;
/** A chunk of versions that has reached this size takes no more. Reading one version reads its whole chunk. */
export const chunkBytesMax = 128 * 1024;
/** One in this many versions of a key gets a row, so that a read follows a chain of fewer links than this. */
export const versionsPerRow = 16;
/** Kept rows that are reviewed with one seek, and the milliseconds of cluster time after which an entry reviews that many. */
export const reviewedTogether = 16;
/** See `reviewedTogether`. */
export const reviewIntervalMs = 100;
/** Changes that one entry compacts at most. More than an entry usually adds, so that compaction catches up. */
export const compactedPerEntryMax = 128;
/** An entry stops sliding the window once it has copied this many versions to kept rows. */
export const copiedPerEntryMax = 1_000;

/** Bytes of values that one entry compacts, with the change that reaches it. More than an entry usually supersedes, for the same reason. */
export const compactedBytesPerEntryMax = 8 * 1024 * 1024;

/** Bytes of kept versions that one review may read: some hundred microseconds, with the one that reaches it. */
export const keptScannedBytesMin = 64 * 1024;
/** Changes that a write compacts at most when it lacks room: 1,024 of them take some 10 ms of apply. */
export const compactedPerRejectionMax = 1_024;
/** Bytes of state before any member published what it can hold: no more than the smallest allowed map gives (a test compares). */
export const quotaBytesDefault = 128 * 1024 * 1024;

/** Remembered requests: 20 s of them at 5,000 a second, longer than a client repeats one. */
export const requestsMax = 100_000;
/** Milliseconds of cluster time after which a request is forgotten. */
export const requestAgeMsMax = 24 * 60 * 60 * 1000;
/** Requests that one entry forgets at most. An entry adds one. */
export const forgottenPerEntryMax = 16;

/**
 * Consecutive revisions, or requests, that share a chunk. This constant and the next one are part of the storage format.
 */
export const numbersPerRow = 32;
/**
 * Versions that ended within so many revisions stand together in `history`, and are dropped together: a write of the state changes few
 * pages of the disk, however many keys there are. An old version is looked for in eight places, fourteen while history is pinned.
 */
export const revisionsPerSpan = 16_384;
