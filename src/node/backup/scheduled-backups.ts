import { createHash } from "node:crypto";
import { setTimeout as delay, setImmediate as nextIteration } from "node:timers/promises";
import type { BackupStatus } from "../../../openapi/generated/types.ts";
import { messageOf } from "../../core/base/assert.ts";
import { backoffMs } from "../../core/base/backoff.ts";
import { isFromFuture } from "../../core/base/future.ts";
import type { Logger } from "../../core/base/logger.ts";
import type { Result } from "../../core/base/result.ts";
import type { StateVerdict } from "../../core/service/types.ts";
import { encryptStream } from "../security/encrypted-stream.ts";
import type { Keyring } from "../security/encryption.ts";
import {
  type Backup,
  backupName,
  listBackups,
  listingAgeMsMax,
  markConfirmed,
  markExtra,
  markIndex,
  markVerified,
  newestFirst,
  removeBackup,
  removeSpareIndexMarks,
  withdrawBackup,
} from "./catalog.ts";
import { FileRetained, type Location } from "./location.ts";
import { checkSnapshot, keyIdOf } from "./snapshot-reader.ts";

/** A full snapshot of one moment. `close` releases the pages that it pins. */
export type OpenSnapshot = {
  readonly revision: number;
  readonly logIndex: number;
  readonly text: Iterable<string>;
  close(): void;
};

export type ScheduleOptions = {
  readonly location: Location;
  readonly intervalMs: number;
  readonly keep: number;
  readonly storeId: string;
  readonly isLeader: () => boolean;
  /** Includes every write that was acknowledged before the call. Rejects without a quorum. */
  readonly openSnapshot: () => Promise<OpenSnapshot>;
  /** See `StateCheck.confirm`. If it returns false, every verified backup counts as good. */
  readonly confirmState: (settle: (verdict: StateVerdict) => void) => boolean;
  /** See `backupKeys`. */
  readonly masterKeys: () => Result<Keyring | undefined, string>;
  /** The log index of the latest change to a role, a principal or a token, or 0. */
  readonly identityIndex: () => number;
  /** The leader's Unix time at the latest purge, or 0. */
  readonly purgedAtMs: () => number;
  /** The pause after the first extra backup of an interval. It doubles with each further one. */
  readonly extraPauseMs: number;
  /**
   * How long an extra backup is put off. A burst of purges shares one backup, and the clocks of two
   * leaders may differ by this much.
   */
  readonly extraDelayMs: number;
  readonly logger: Pick<Logger, "info" | "error">;
  readonly signal: AbortSignal;
};

/**
 * What the other replicas say about the state in a backup. It is `unchecked` if this node starts no
 * comparisons.
 */
type Standing = { verdict: StateVerdict | "pending" | "unchecked" };

/** How often a node checks whether it leads and a backup is due. */
const checkMs = 250;
/**
 * How often a node lists the location, and how soon it retries a failed backup, unless the interval
 * is shorter.
 */
const retryMs = 60_000;

/**
 * The leader makes a backup when the newest verified one in the location is older than the
 * interval. The schedule thus needs no state of its own, and continues across restarts and
 * elections.
 *
 * Reading a backup back does not show that the leader's state was right. So a backup counts toward
 * `keep` only once a majority has confirmed that state, and it is withdrawn if a majority
 * contradicts it.
 *
 * If the newest backup still has a purged value, lacks a change of identity such as a revocation, or
 * needs an earlier key, the leader makes an extra one. It neither moves the schedule nor counts
 * toward `keep`, so no number of purges can displace the regular backups.
 */
export class ScheduledBackups {
  /** Failed backups and listings since the start. */
  failures = 0;
  readonly #options: ScheduleOptions;
  #backups: readonly Backup[] = [];
  #listing: Promise<void> | undefined;
  #listedAtMs = Number.NEGATIVE_INFINITY;
  #listFailure: BackupStatus["lastFailure"];
  #backupFailure: BackupStatus["lastFailure"];
  /** Monotonic, so that a wrong wall clock cannot cause a stream of backups. */
  #nextAttemptMs = 0;
  /** This node's backups whose verdict has not been acted on, oldest first. */
  readonly #unsettled = new Map<Backup, Standing>();
  #nextSettlingMs = 0;
  /** Since when the newest backup has been outdated. Monotonic, like the next one. */
  #outdatedSinceMs: number | undefined;
  #nextExtraMs = 0;
  /** This node's extra backups since its last regular one. */
  #extras = 0;
  /** The key of the backup that was last written or looked at. Undefined for clear text. */
  #keyOfBackup: { readonly name: string; readonly keyId: string | undefined } | undefined;
  /** The latest purge that a backup of this node is known to include, whatever the clocks say. */
  #savedPurgeAtMs = 0;

  constructor(options: ScheduleOptions) {
    this.#options = options;
  }

  /** The Unix time at which this store's newest verified backup was started, if there is one. */
  get lastSuccessAtMs(): number | undefined {
    return this.#own[0]?.createdAtMs;
  }

  /** This store's verified backups, newest first. */
  get #own(): readonly Backup[] {
    return this.#backups.filter(
      ({ storeId, isVerified }) => isVerified && storeId === this.#options.storeId,
    );
  }

  /** This node's backups that wait for a majority to confirm them. */
  get unconfirmed(): number {
    return [...this.#unsettled.values()].filter(({ verdict }) => verdict === "pending").length;
  }

  async status(): Promise<BackupStatus> {
    const { location, intervalMs, keep, masterKeys } = this.#options;
    await Promise.race([
      this.#refresh(listingAgeMsMax),
      delay(listingAgeMsMax, undefined, { ref: false }),
    ]);
    const { lastSuccessAtMs } = this;
    const keys = masterKeys();
    const isSuperseded = trustedDateOf(this.#own[0]) > (this.#backupFailure?.atMs ?? 0);
    const lastFailure = (isSuperseded ? undefined : this.#backupFailure) ?? this.#listFailure;
    return {
      enabled: true,
      destination: location.url,
      intervalMs,
      keep,
      encrypted: !keys.ok || keys.value !== undefined,
      ...(lastSuccessAtMs === undefined ? {} : { lastSuccessAtMs }),
      ...(lastFailure === undefined ? {} : { lastFailure }),
      backups: this.#backups.flatMap(
        ({ isVerified, name, storeId, revision, createdAtMs, bytes }) =>
          isVerified ? [{ name, storeId, revision, createdAtMs, bytes }] : [],
      ),
    };
  }

  /** Resolves after the signal has aborted, and never rejects. */
  async run(): Promise<void> {
    const { intervalMs, signal } = this.#options;
    while (!signal.aborted) {
      await this.#refresh(Math.min(intervalMs, retryMs));
      // The previous leader may have made one since the last listing.
      if (this.#isDue()) await this.#refresh(0);
      if (this.#isDue()) await this.#attempt({ isExtra: false });
      else await this.#backUpIfOutdated();
      await this.#settle();
      await delay(checkMs, undefined, { signal }).catch(() => undefined);
    }
  }

  #isDue(): boolean {
    const { intervalMs, isLeader, signal } = this.#options;
    if (signal.aborted || !isLeader() || performance.now() < this.#nextAttemptMs) return false;
    // A backup from the future must not suspend the schedule.
    const regular = this.#own.find(({ isExtra }) => !isExtra);
    return Math.abs(Date.now() - (regular?.createdAtMs ?? 0)) >= intervalMs;
  }

  async #backUpIfOutdated(): Promise<void> {
    const { extraDelayMs, extraPauseMs, intervalMs } = this.#options;
    if (performance.now() < this.#nextExtraMs) return;
    if (!(await this.#isOutdated())) {
      this.#outdatedSinceMs = undefined;
      return;
    }
    this.#outdatedSinceMs ??= performance.now();
    if (performance.now() - this.#outdatedSinceMs < extraDelayMs) return;

    // The previous leader may have made one since the last listing.
    await this.#refresh(0);
    if (!(await this.#isOutdated())) return;
    await this.#attempt({ isExtra: true });
    this.#outdatedSinceMs = undefined;
    this.#nextExtraMs = performance.now() + backoffMs(this.#extras++, extraPauseMs, intervalMs);
  }

  /** Without any backup, a regular one is due instead. */
  async #isOutdated(): Promise<boolean> {
    const { location, isLeader, purgedAtMs, extraDelayMs, extraPauseMs, signal } = this.#options;
    const [newest] = this.#own;
    if (signal.aborted || newest === undefined || !isLeader()) return false;
    const atMs = purgedAtMs();
    if (atMs !== this.#savedPurgeAtMs && trustedDateOf(newest) < atMs + extraDelayMs) return true;

    const identityIndex = this.#options.identityIndex();
    if (this.#own.every(({ logIndex = 0 }) => logIndex < identityIndex)) return true;

    const keys = this.#options.masterKeys();
    const current = keys.ok ? keys.value?.keyId : undefined;
    if (current === undefined) return false;
    const { name } = newest;
    try {
      if (this.#keyOfBackup?.name !== name)
        this.#keyOfBackup = { name, keyId: await keyIdOf(location.read(name)) };
      return this.#keyOfBackup.keyId !== current;
    } catch (error) {
      this.#failed(`failed to read which key ${name} needs`, error);
      this.#nextExtraMs = performance.now() + extraPauseMs;
      return false;
    }
  }

  #refresh(ageMsMax: number): Promise<void> | undefined {
    if (performance.now() - this.#listedAtMs >= ageMsMax) this.#listing ??= this.#list();
    return this.#listing;
  }

  async #list(): Promise<void> {
    try {
      this.#backups = await listBackups(this.#options.location);
      this.#listFailure = undefined;
    } catch (error) {
      this.#listFailure = this.#failed("failed to list the backups", error);
    }
    [this.#listing, this.#listedAtMs] = [undefined, performance.now()];
  }

  async #attempt({ isExtra }: Pick<Backup, "isExtra">): Promise<void> {
    const { intervalMs, location, logger } = this.#options;
    const startedMs = performance.now();
    try {
      const backup = await this.#backUp({ isExtra });
      this.#backupFailure = undefined;
      if (!isExtra)
        [this.#nextAttemptMs, this.#nextExtraMs, this.#extras] = [startedMs + intervalMs, 0, 0];
      const { name, revision, bytes } = backup;
      logger.info(
        {
          destination: location.url,
          name,
          revision,
          bytes,
          isExtra,
          ms: Math.round(performance.now() - startedMs),
        },
        "backup verified",
      );
    } catch (error) {
      this.#backupFailure = this.#failed("backup failed", error);
      this.#nextAttemptMs = Math.max(
        this.#nextAttemptMs,
        performance.now() + Math.min(intervalMs, retryMs),
      );
    }
    await this.#relist();
  }

  /** Acts on the verdicts that have arrived. */
  async #settle(): Promise<void> {
    const { location, intervalMs, logger } = this.#options;
    for (const [backup, { verdict }] of this.#unsettled) {
      if (verdict === "pending" || performance.now() < this.#nextSettlingMs) return;
      const { name } = backup;
      try {
        if (verdict === "contradicted") {
          logger.error(
            { destination: location.url, name },
            "withdrawing a backup of a state that a majority contradicts",
          );
          await withdrawBackup(location, name);
        }
        if (verdict === "confirmed") await markConfirmed(location, name);
        if (verdict === "confirmed" || verdict === "unchecked")
          await this.#deleteOlderThan(backup, verdict);
        this.#unsettled.delete(backup);
      } catch (error) {
        const what =
          verdict === "contradicted"
            ? `failed to withdraw ${name}, which must not be restored`
            : "failed to delete old backups";
        this.#backupFailure = this.#failed(what, error);
        this.#nextSettlingMs = performance.now() + Math.min(intervalMs, retryMs);
        // The next backup prunes again, but nothing else would withdraw this one.
        if (verdict !== "contradicted" || error instanceof FileRetained)
          this.#unsettled.delete(backup);
      }
      await this.#relist();
    }
  }

  async #relist(): Promise<void> {
    // A listing in flight may have started before the change.
    await this.#listing;
    await this.#refresh(0);
  }

  #failed(what: string, error: unknown): BackupStatus["lastFailure"] {
    const { location, logger, signal } = this.#options;
    if (signal.aborted) return undefined;
    this.failures += 1;
    logger.error({ destination: location.url, why: messageOf(error) }, what);
    return { atMs: Date.now(), message: `${what}: ${messageOf(error)}` };
  }

  async #backUp({ isExtra }: Pick<Backup, "isExtra">): Promise<Backup> {
    const { location, storeId, openSnapshot, signal } = this.#options;
    const createdAtMs = Date.now();
    const purgedAtMs = this.#options.purgedAtMs();
    const snapshot = await openSnapshot();
    // Only now does this node's state show the members' current keys.
    const keys = this.#options.masterKeys();
    if (!keys.ok) {
      snapshot.close();
      throw new Error(keys.error);
    }
    const masterKeys = keys.value;
    const standing: Standing = { verdict: "pending" };
    const settle = (verdict: StateVerdict) => {
      standing.verdict = verdict;
    };
    if (!this.#options.confirmState(settle)) standing.verdict = "unchecked";
    const { revision, logIndex } = snapshot;
    const name = backupName({ storeId, revision, createdAtMs });
    const [written, read] = [new Digest(signal), new Digest(signal)];
    try {
      const plain = paced(snapshot.text);
      await location
        .write(
          name,
          written.of(masterKeys === undefined ? plain : encryptStream(plain, masterKeys)),
        )
        .finally(() => snapshot.close());
      await checkSnapshot({ read: () => read.of(location.read(name)), masterKeys }).catch(
        (error: unknown) => {
          throw new Error(`reading back ${name}: ${messageOf(error)}`);
        },
      );
      if (read.hex() !== written.hex())
        throw new Error(`reading back ${name}: it differs from what was written`);
      if (standing.verdict === "contradicted")
        throw new Error("a majority contradicts this node's state");
      if (isExtra) await markExtra(location, name);
      await markIndex(location, name, logIndex);
      await markVerified(location, name);
      this.#keyOfBackup = { name, keyId: masterKeys?.keyId };
      this.#savedPurgeAtMs = purgedAtMs;
      const backup = {
        name,
        storeId,
        revision,
        logIndex,
        createdAtMs,
        bytes: written.bytes,
        isVerified: true,
        isConfirmed: false,
        isExtra,
      };
      this.#unsettled.set(backup, standing);
      return backup;
    } catch (error) {
      // If this fails too, the next successful backup removes it.
      await removeBackup(location, name, { isExtra }).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Deletes only backups of this store that precede `good`, which this node has made. So a good
   * backup remains even if two nodes believe that they lead, and a new, empty cluster never
   * displaces the backups of a lost one. An unconfirmed backup stays until `keep` good ones follow
   * it, and an extra one until any good one does.
   */
  async #deleteOlderThan(good: Backup, verdict: "confirmed" | "unchecked"): Promise<void> {
    const { location, keep } = this.#options;
    const own = (await listBackups(location)).filter(({ storeId }) => storeId === good.storeId);
    const oldestKept = own.filter(
      ({ isVerified, isConfirmed, isExtra }) =>
        isVerified && !isExtra && (isConfirmed || verdict === "unchecked"),
    )[keep - 1];
    for (const backup of own) {
      const isOutdated =
        !backup.isVerified ||
        backup.isExtra ||
        (oldestKept !== undefined && newestFirst(oldestKept, backup) < 0);
      if (isOutdated && newestFirst(good, backup) < 0)
        await removeBackup(location, backup.name, backup);
    }
    await removeSpareIndexMarks(location, good.storeId);
  }
}

/** A backup from the future counts as older than every failure and every purge. */
function trustedDateOf(backup: Backup | undefined): number {
  return backup === undefined || isFromFuture(backup.createdAtMs, Date.now())
    ? 0
    : backup.createdAtMs;
}

/** Serializes one page in each event-loop iteration, so that the node keeps serving. */
async function* paced(texts: Iterable<string>): AsyncIterable<Uint8Array> {
  for (const text of texts) {
    yield Buffer.from(text);
    await nextIteration();
  }
}

/** Hashes and counts the bytes that pass through it, and stops them when the signal aborts. */
class Digest {
  bytes = 0;
  readonly #hash = createHash("sha256");
  readonly #signal: AbortSignal;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  async *of(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      this.#signal.throwIfAborted();
      this.#hash.update(chunk);
      this.bytes += chunk.length;
      yield chunk;
    }
  }

  hex(): string {
    return this.#hash.digest("hex");
  }
}
