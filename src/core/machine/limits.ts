/**
 * The limits of the state machine, apart from a few that only one file uses. They are constants
 * instead of settings, because apply must give the same result on every node. Changing one that
 * apply reads requires a new cluster version.
 */

/** With a shorter TTL, an election or a slow disk would expire leases that are renewed on time. */
export const leaseTtlMsMin = 500;
/** One day. A longer absence of a holder calls for an operator (`lockBreak`), not a lease. */
export const leaseTtlMsMax = 24 * 60 * 60 * 1000;
/** A waiter may stay in a queue for as long as a lease may last. */
export const waitMsMax = leaseTtlMsMax;

/**
 * Includes the leases of waiters. It means about 50 MB of rows, and 30,000 renewals per second at a
 * third of a 10 s TTL.
 */
export const leasesMax = 100_000;
/**
 * Holds, waits and keys on one lease. All of them end with it, `holdingsPerEndingMax` in a
 * revision.
 */
export const holdingsPerLeaseMax = 1_000;
/**
 * Things that end with a lease in one revision, which is one batch for a watcher. Each may hand a
 * lock over.
 */
export const holdingsPerEndingMax = 64;
/**
 * Waiters that may get a lock as a result of one such revision. The lock that reaches this number
 * is the last one that the revision frees. One lock can be granted to `holdersMax` waiters, or to a
 * set, which then takes its other locks.
 */
export const grantedPerEndingMax = 128;
/**
 * Expired leases, holds, waits and keys that one entry ends, which takes a few milliseconds. The
 * leader continues with entries that carry only the time. Whatever is due already counts as ended.
 */
export const endedPerEntryMax = 128;
/**
 * Bytes of values that end with leases in one revision and in one entry, including the value that
 * reaches the limit. One MiB takes every node more than 1 ms, so an entry takes about 5 ms.
 */
export const endedBytesMax = 2 * 1024 * 1024;
/** Waiters of one lock. At 1,000 handoffs a second the last one waits ten seconds. */
export const queueLengthMax = 10_000;
/** Holders of one lock. Each acquire scans all of them. */
export const holdersMax = 100;
/**
 * Locks that one command acquires. Fewer than `holdingsPerEndingMax`, so that they end in one
 * revision unless their queues are long.
 */
export const locksTogetherMax = 32;
/**
 * How long a waiting set first keeps some of its locks. It limits how long a caller that nests them
 * in another order is blocked.
 */
export const setPatienceMs = 1_000;
/**
 * A multi-lock acquire stops ending expired holds after this many changes. Each of its locks may
 * have such a hold, with a lease of its own.
 */
export const expiredPerAcquireMax = 256;
/** The reentry count of a hold. More than this indicates endless recursion. */
export const holdCountMax = 1_000;
/**
 * How long a lock may stay closed after its holder was lost. The delay cannot be cancelled, so it
 * is short.
 */
export const lockDelayMsMax = 60_000;
/**
 * Commands in one log entry. Apply cannot yield inside an entry, and each command has the work
 * limits of a whole entry.
 */
export const batchCommandsMax = 32;
/**
 * A batch skips its remaining commands after this much work (`Draft.work`), because apply cannot
 * yield inside an entry. A full batch of ordinary commands stays below it, and one share of a mass
 * expiry exceeds it.
 */
export const batchWorkMax = 1_024;
/** Records of jobs. Each takes up to 48 KiB, and the leader reads all of them for its metrics. */
export const jobsMax = 2_000;
/** Runs that a job keeps. */
export const jobRunsMax = 10;
/** Ended pauses that a job keeps. */
export const jobPausesMax = 10;
/** Attempts that a caller may allow for a tick. */
export const jobAttemptsMax = 100;
/** Requests at which a job takes no more from operators. Two automatic attempts may be added. */
export const jobRequestsMax = 10;
/** The delay before an automatic attempt stops growing here. */
export const jobRetryDelayMsMax = 86_400_000;
/** How long a cancelled run may take to stop, if its start did not say. */
export const jobGraceMsDefault = 5_000;
export const jobGraceMsMax = 86_400_000;
/** UTF-8 bytes of a run's error. */
export const jobErrorBytesMax = 512;
export const cronBytesMax = 128;
export const timeZoneBytesMax = 64;
/** The end of the year 9999. */
export const unixTimeMsMax = 253_402_300_799_999;
/** Renewals in one command: a few milliseconds of apply. */
export const renewalsMax = 1_000;

/**
 * UTF-8 bytes of a config key or lock name. With the parts that `state/keys.ts` adds it stays below
 * 600 bytes.
 */
export const nameBytesMax = 480;
/**
 * Bytes of one config value. Every node keeps each value and its history, so larger ones belong in
 * an object store.
 */
export const valueBytesMax = 1024 * 1024;
/** Conditions of a transaction. */
export const conditionsMax = 64;
/** Keys that one transaction writes: one batch for a watcher. */
export const transactionWritesMax = 64;
/**
 * Keys that one range delete removes. They share a revision, so they are one entry's work and one
 * batch for a watcher.
 */
export const rangeDeleteKeysMax = 1_000;
/**
 * Keys of a part of a range that is too large for one delete. Parts follow each other without a
 * pause, so every other write waits for one or two of them.
 */
export const rangeDeletePartKeysMax = 2 * transactionWritesMax;
/**
 * Bytes of values that one range delete moves to history, if it removes more keys than a
 * transaction can.
 */
export const rangeDeleteBytesMax = 8 * 1024 * 1024;
/**
 * UTF-8 bytes of the keys of one range delete. `numbersPerRow` revisions share a row of changes,
 * which must fit a snapshot chunk.
 */
export const rangeDeleteKeyBytesMax = 128 * 1024;
/**
 * Bytes of the reviews, overrides and authors that one revision's deletions carry in the change
 * log. Further deletions in the revision carry only the mark of an override, with `…` as its
 * reason.
 */
export const deletionNotesBytesMax = 32 * 1024;
/** Versions that one command purges. Each may rewrite a chunk. */
export const purgedTogether = 64;
/** Each put scans all schemas. The node that receives a write checks this limit; apply does not. */
export const schemasMax = 256;
/** A schema of this size takes a few hundred milliseconds to compile. */
export const schemaBytesMax = 64 * 1024;
/**
 * Each write scans all policies. Each node checks this limit by itself, so concurrent writes at
 * several nodes can exceed it.
 */
export const policiesMax = 64;
/** Running rollouts. Each write scans all of them. */
export const rolloutsMax = 64;
/**
 * Bytes of a rollout's value, which every reader of the key receives along with the current value.
 */
export const rolloutBytesMax = 64 * 1024;
/** Steps of a rollout. Each makes a version of its key. */
export const rolloutStepsMax = 16;
/** Milliseconds that a step may last: thirty days. */
export const rolloutStepMsMax = 30 * 24 * 60 * 60 * 1000;
/** Labels by which a rollout selects clients. */
export const rolloutLabelsMax = 8;
/** Rollouts that one entry advances. Each may copy a value of 1 MiB. */
export const rolloutsPerEntryMax = 2;
/**
 * Keys that one entry counts for policies, and bytes of values that it reads for that: a few
 * milliseconds of apply.
 */
export const countedPerEntryMax = 256;
/** See `countedPerEntryMax`. */
export const countedBytesPerEntryMax = 1024 * 1024;
/** UTF-8 bytes of a content type, an author, an owner. */
export const labelBytesMax = 256;
/** UTF-8 bytes of the name of a role or a principal, and of the id of a token. */
export const identityNameBytesMax = 128;
export const rolesMax = 1_000;
/** Every request compares its name with each grant. */
export const grantsPerRoleMax = 64;
export const principalsMax = 10_000;
/** Roles of one principal. */
export const rolesPerPrincipalMax = 16;
/** Groups of one person that exist as principals. Every command of that person carries them. */
export const groupsPerPersonMax = 64;
/** With the longest principal, an author stays within `labelBytesMax`. */
export const displayNameBytesMax = 120;
/** Includes expired tokens. A new token that would exceed the limit deletes all of those. */
export const tokensMax = 10_000;
/** The work, in rows, after which one entry stops searching for what has lost its access. */
export const accessSweepWorkMax = 256;
/** The locks and keys that one renewal checks on leases that have no principal. */
export const claimedHoldingsMax = 2 * holdingsPerLeaseMax;
/** UTF-8 bytes of the reason for an override. */
export const overrideReasonBytesMax = 256;
/** Keys that the audit record of an override names. The history of its revision has all. */
export const overriddenKeysListedMax = 4;
/** UTF-8 bytes of the permissions that an audit record lists as added, and again as removed. */
export const auditedListBytesMax = 1_024;
/**
 * Records in each of the audit log's rings: weeks of manual administration. That is about 3 MB, or
 * 41 MB if each lists so large a change of a role that it takes a page.
 */
export const auditRecordsMax = 10_000;
/** UTF-8 bytes of the address from which a command was sent. */
export const addressBytesMax = 256;
/** UTF-8 bytes of a comment. */
export const commentBytesMax = 1024;
/** UTF-8 bytes of a request id, of a fingerprint, and of a store's id. */
export const requestIdBytesMax = 128;

/**
 * Old revisions that can be read and watched. At 1,000 writes per second, a watcher has 100 s to
 * resume without a snapshot.
 */
export const revisionsKeptMax = 100_000;
/** Old revisions that are kept at most while a watcher still needs them. */
export const revisionsPinnedMax = 200_000;
/**
 * How long a member's pin lasts, in cluster time. A dead member delays compaction no longer than
 * this.
 */
export const pinMs = 30_000;
/**
 * How long compaction spares the versions of a rollback after its latest part, in cluster time. An
 * operator has this long to resume one that was interrupted.
 */
export const rollbackPauseMsMax = 10 * 60 * 1000;
/** Compaction compares each version with all of them. One more replaces the least recent one. */
export const runningRollbacksMax = 64;
/** Bytes of superseded values that are kept; beyond it the oldest revisions are compacted. */
export const historyBytesMax = 256 * 1024 * 1024;
/** Ended versions that every key keeps, unless a policy says otherwise or the quota is short. */
export const versionsKeptDefault = 20;
/** Milliseconds of cluster time for which a deleted key keeps them: thirty days. */
export const deletedKeptMs = 30 * 24 * 60 * 60 * 1000;
/** How long a decided change request keeps its record: as long as its deleted staged keys stay. */
export const changeRequestKeptMs = deletedKeptMs;
/**
 * Past this number of decided requests, or this share of the quota, the oldest record goes early.
 */
export const changeRequestsDecidedMax = 10_000;
export const changeRequestQuotaShare = 1 / 16;
/** Steps in the record of a change request: the first, and the latest ones. */
export const changeRequestStepsMax = 32;
/** An entry drops expired records until it has removed this many rows. */
export const changeRequestRowsPerEntry = 64;
/** Keys that the error of an outdated approval names. The error is remembered for retries. */
export const movedKeysNamedMax = 8;
/**
 * Bytes in chunks of versions above which the oldest chunk is cleaned: 500,000 versions of 256
 * bytes.
 */
export const packedBytesMax = 256 * 1024 * 1024;
/**
 * Chunks may take this much more for each byte in kept rows. With very many keys, nearly every
 * cleaned version is kept and cleaning frees nothing. It then slows down to one version for five
 * puts.
 */
export const packedBytesPerKeptByte = 4;
/** A version that counts for more gets a row, which costs little next to its bytes. */
export const packedVersionBytesMax = 4_096;
/**
 * A chunk of versions that has reached this size takes no more. Reading one version reads its whole
 * chunk.
 */
export const chunkBytesMax = 128 * 1024;
/**
 * One in this many versions of a key gets a row, so that a read follows a chain of fewer links than
 * this.
 */
export const versionsPerRow = 16;
/**
 * Kept rows that are reviewed with one seek, and the milliseconds of cluster time after which an
 * entry reviews that many.
 */
export const reviewedTogether = 16;
/** See `reviewedTogether`. */
export const reviewIntervalMs = 100;
/**
 * Changes that one entry compacts at most. More than an entry usually adds, so that compaction
 * catches up.
 */
export const compactedPerEntryMax = 128;
/**
 * An entry stops compacting after this much work (`Draft.work`), which takes about 3 ms. It always
 * finishes the revision that it has begun, and a range delete makes the largest one.
 */
export const compactionWorkMax = 256;
/**
 * Each put of an entry adds this to its share. A put that does not enlarge its key passes a full
 * quota, so history would grow without end if compaction could fall behind puts.
 */
export const compactionWorkPerPut = 32;
/** The work of finding and dropping a kept version for space, which takes several seeks. */
export const workPerEviction = 12;
/** After this much work on one revision, its remaining deletions are left to a review. */
export const forgettingWorkMax = 256;
/** An entry stops sliding the window once it has copied this many versions to kept rows. */
export const copiedPerEntryMax = 1_000;

/**
 * Bytes of values that one entry compacts, including the change that reaches the limit. More than
 * an entry usually supersedes, so that compaction catches up.
 */
export const compactedBytesPerEntryMax = 8 * 1024 * 1024;

/** Revisions, or changes of keys, that are added to the summary at once, in about 2 ms. */
export const summarizedTogether = 1_024;
/** Marks in the summary of changes. It is one row, of 500 KiB if all keys are the longest. */
export const marksMax = 1_024;
/** The summary is not divided into smaller parts than this. Half of it holds one transaction. */
export const marksPerPrefixMin = 2 * transactionWritesMax;
/**
 * Rows of horizons. They do not count toward the quota, and take 1 MB with keys of usual length.
 */
export const horizonsMax = 16_384;
/** Rows of horizons that a wider one replaces at once. */
export const horizonsTogether = 128;
/** Levels of folders whose kept bytes are counted, as in `prod/payments/jobs/`. */
export const shareDepthMax = 3;
/** A folder that keeps fewer bytes is never chosen for eviction by itself. */
export const rankedShareBytesMin = 4_096;
/** A subfolder is chosen by itself if it keeps this part of its parent's bytes, or this many. */
export const separateShareOfParent = 1 / 16;
/** See `separateShareOfParent`. */
export const separateShareBytes = 1024 * 1024;
/** Rows of other folders that one eviction skips before it gives up. */
export const evictionSearchedMax = 32;

/**
 * Bytes of kept versions that one review may read, including the version that reaches it: a few
 * hundred microseconds.
 */
export const keptScannedBytesMin = 64 * 1024;
/** Changes that a write compacts at most when the quota is full: about 10 ms of apply. */
export const compactedPerRejectionMax = 1_024;
/** The work after which such a write stops compacting, however few changes that were. */
export const rejectionWorkMax = 8_192;
/**
 * History may take this share of the quota without counting toward it. A read of several pages and
 * a watch need a window of revisions, and they are how an operator empties a full store.
 */
export const historyReserveShare = 1 / 16;
/**
 * The quota before any member has published its capacity. The smallest allowed map holds this much
 * (a test checks it).
 */
export const quotaBytesDefault = 128 * 1024 * 1024;

/** Remembered requests: 20 s at 5,000 per second, which is longer than a client retries. */
export const requestsMax = 100_000;
/** The requests that one command can follow. Apply looks up each. */
export const followsMax = 16;
/** Milliseconds of cluster time after which a request is forgotten. */
export const requestAgeMsMax = 24 * 60 * 60 * 1000;
/** Requests that one entry forgets at most. An entry adds one. */
export const forgottenPerEntryMax = 16;

/**
 * Consecutive revisions, or requests, that share a chunk. This constant and the next one are part
 * of the storage format.
 */
export const numbersPerRow = 32;
/**
 * Versions that ended within this many revisions are adjacent in `history` and are dropped
 * together, so a checkpoint changes few disk pages however many keys there are. Finding an old
 * version takes up to 8 lookups, or 14 while history is pinned.
 */
export const revisionsPerSpan = 16_384;
