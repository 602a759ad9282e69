import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { BackupStatus } from "../../openapi/generated/types.ts";
import { messageOf } from "../base/assert.ts";
import type { Logger } from "../base/logger.ts";
import { createMark, readCatalog } from "./catalog.ts";
import {
  addressName,
  originName,
  outlivingName,
  relativesOf,
  type StoreOrigin,
} from "./lineage.ts";
import type { Location } from "./location.ts";
import { type Ownership, ownershipOf, takeOverCommand } from "./ownership.ts";

/** What a node remembers across restarts. */
export type Verdict = {
  /** The location in which the node has completed a check, or found its store replaced. */
  readonly url: string;
  readonly replacedBy: string | null;
  /** The number of the last takeover that the node has seen. */
  readonly takeover: number;
  /** Whether the store has had its quorum ever since a listing that left no doubt. */
  readonly hasServed: boolean;
};

export const noVerdict: Verdict = { url: "", replacedBy: null, takeover: 0, hasServed: false };

export type ReplacementOptions = {
  readonly location: Location;
  readonly intervalMs: number;
  readonly store: () => StoreOrigin & {
    readonly peerUrl: string | undefined;
    /** The node is a learner that has not received any state yet. */
    readonly awaitsState: boolean;
  };
  readonly term: () => number;
  /** The Raft term in which the node stopped, if that is known. */
  readonly termBeforeStart: number | undefined;
  /** Resolves with false if no quorum confirms this node's state in time. */
  readonly hasQuorum: () => Promise<boolean>;
  readonly quorumTimeoutMs: number;
  /** The monotonic and the wall clock. Either may stand still while a machine is suspended. */
  readonly clocksMs: () => readonly number[];
  /** The last verdict before this start. */
  readonly verdict: Verdict;
  /** Receives each change. It must not reject. */
  readonly onVerdict: (verdict: Verdict) => Promise<void>;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  readonly signal: AbortSignal;
};

/**
 * Records this store in its backup location, and decides whether the node may serve:
 *
 * - It may not if a takeover has replaced its store.
 * - A later store without a takeover changes nothing for a store that has served throughout,
 *   however long the location was unreachable. The node records that its store outlives that one.
 * - Otherwise that later store may be the replacement, and the node stops until another node or a
 *   takeover says that it is not.
 *
 * Only a file changes the verdict, never a failed or an empty listing.
 */
export class ReplacementCheck {
  readonly #options: ReplacementOptions;
  #verdict: Verdict;
  /**
   * The last term in which the store was known to have served throughout. A leader steps down when
   * it loses its quorum. So if this term still has one, only this node was down or cut off.
   */
  #servingTerm: number | undefined;
  #quorumLosses = 0;
  #checkedAtMs: readonly number[];
  #status: Pick<BackupStatus, "owner" | "rivalStores"> = {};
  #isFailing = false;

  constructor(options: ReplacementOptions) {
    const { verdict, termBeforeStart } = options;
    this.#options = options;
    this.#verdict = verdict;
    this.#checkedAtMs = options.clocksMs();
    this.#servingTerm = verdict.hasServed ? termBeforeStart : undefined;
    void this.#update({ hasServed: false });
    if (verdict.replacedBy !== null) this.#logReplaced(verdict.replacedBy);
  }

  get status(): Pick<BackupStatus, "owner" | "rivalStores"> {
    return this.#status;
  }

  /**
   * Repeats both checks separately, because a listing can hang. Resolves after the signal has
   * aborted, and never rejects.
   */
  async run(firstCheck: Promise<void>): Promise<void> {
    const { intervalMs, signal } = this.#options;
    const repeat = async (first: Promise<void>, action: () => Promise<void>) => {
      for (await first; ; await action()) {
        await delay(intervalMs, undefined, { signal }).catch(() => undefined);
        if (signal.aborted) return;
      }
    };
    // A shutdown need not wait for a read that has no quorum.
    void repeat(this.checkQuorum(), () => this.checkQuorum());
    await repeat(firstCheck, () => this.check());
  }

  async checkQuorum(): Promise<void> {
    const { hasQuorum, term, signal } = this.#options;
    const isConfirmed = await hasQuorum();
    if (signal.aborted) return;
    const wasSuspended = this.#noteGap();
    // A suspended leader does not step down, so the term proves nothing.
    if (wasSuspended) this.#servingTerm = undefined;
    if (wasSuspended || !isConfirmed) this.#quorumLosses++;
    else if (this.#verdict.hasServed) this.#servingTerm = term();
    await this.#update({ hasServed: isConfirmed && this.#servingTerm === term() });
  }

  /** Whether far more time has passed since the last quorum check than a running node needs. */
  #noteGap(): boolean {
    const { clocksMs, intervalMs, quorumTimeoutMs } = this.#options;
    const before = this.#checkedAtMs;
    this.#checkedAtMs = clocksMs();
    const gapMsMax = 2 * (intervalMs + quorumTimeoutMs);
    return this.#checkedAtMs.some((nowMs, i) => nowMs - (before[i] ?? nowMs) > gapMsMax);
  }

  /** Await one call before the next. Never rejects. */
  async check(): Promise<void> {
    const { location, logger, signal } = this.#options;
    try {
      await this.#check();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing && !signal.aborted)
        logger.warn(
          { destination: location.url, why: messageOf(error) },
          "cannot record this store in the backup location, or check whether it was replaced; retrying",
        );
      this.#isFailing = true;
    }
  }

  async #check(): Promise<void> {
    const { location, store, signal } = this.#options;
    const { url } = location;
    const quorumLosses = this.#quorumLosses;
    const ownership = ownershipOf(await readCatalog(location));
    signal.throwIfAborted();
    const { owner = null, stores, lineage } = ownership;
    const own = store();
    // Its store is still being restored, so every other store would look like a later one.
    if (own.awaitsState && !stores.has(own.storeId)) return;
    const takeover = Math.max(ownership.takeover, this.#verdict.takeover);
    if (stores.get(own.storeId)?.role === "replaced") {
      this.#report(ownership, own.storeId, []);
      return this.#update({ url, replacedBy: owner, takeover, hasServed: false });
    }

    const isRecorded = lineage.origins.some(
      ({ storeId, from }) => storeId === own.storeId && (from === own.from || !own.from),
    );
    // A store that is new to this location had no chance to record what it outlived. A missing file
    // alone does not show that: it may have been deleted with the backups.
    const isNew = !isRecorded && this.#verdict.url !== url && this.#verdict.replacedBy === null;
    const later = unexplainedStores(ownership, own);
    if (later.length > 0 && this.#verdict.hasServed) await this.checkQuorum();
    signal.throwIfAborted();
    const outlives = isNew || this.#verdict.hasServed;
    this.#report(ownership, own.storeId, outlives ? later : []);
    const relatives = relativesOf(lineage, own.storeId, own.from);
    const replacedBy = outlives
      ? null
      : (later.findLast((id) => relatives.has(id)) ??
        this.#stillReplacedBy(ownership, own.storeId));
    await this.#update({ replacedBy, takeover });
    // A directory that is not mounted looks empty, and would not show a later store either.
    const leavesNoDoubt = replacedBy === null && (isRecorded || isNew);
    if (leavesNoDoubt && quorumLosses === this.#quorumLosses)
      await this.#update({ hasServed: true });

    // In this order, or another node would find the store recorded and the later one unexplained.
    if (outlives)
      for (const id of later) await createMark(location, outlivingName(own.storeId, id));
    if (!isRecorded) await createMark(location, originName(own));
    await this.#update({ url });
    if (own.peerUrl === undefined) return;
    const address = createHash("sha256").update(own.peerUrl).digest("hex").slice(0, 12);
    if (!lineage.addressesOf(own.storeId).includes(address))
      await createMark(location, addressName(own.storeId, address));
  }

  /** The earlier verdict, unless a file revokes it. A listing that lacks a known takeover cannot. */
  #stillReplacedBy({ owner, takeover, lineage }: Ownership, own: string): string | null {
    const { replacedBy, takeover: seen } = this.#verdict;
    if (replacedBy === null || takeover < seen) return replacedBy;
    const hasTakenOver = owner === own && takeover > seen;
    return hasTakenOver || (owner !== replacedBy && lineage.outlives(own, replacedBy))
      ? null
      : replacedBy;
  }

  /** `outlived` has no record yet, and never gets one if the location is read-only. */
  #report({ owner, stores, lineage }: Ownership, own: string, outlived: readonly string[]): void {
    const { location, logger } = this.#options;
    const destination = location.url;
    const rivalStores = [...stores.values()]
      .filter(({ role }) => role !== "replaced")
      .map(({ storeId }) => storeId)
      .filter(
        (id) => outlived.includes(id) || lineage.outlives(own, id) || lineage.outlives(id, own),
      );
    for (const rival of rivalStores.filter((id) => !this.#status.rivalStores?.includes(id)))
      logger.warn(
        { destination, rival, owner },
        "another store has served beside this one, and both may grant the same lock. A clone needs its own KEYHOLD_BACKUP_TO, or none",
      );
    const isNews = owner !== undefined && owner !== this.#status.owner;
    if (isNews && owner !== own && stores.get(own)?.role !== "replaced")
      logger.warn(
        { destination, owner },
        `this store is a copy: it has not taken its backup location over from store ${owner}, and sharing a location is deprecated. ` +
          `If it replaces that store, run: ${takeOverCommand(destination, own)}`,
      );
    this.#status = {
      ...(owner === undefined ? {} : { owner }),
      ...(rivalStores.length === 0 ? {} : { rivalStores }),
    };
  }

  async #update(change: Partial<Verdict>): Promise<void> {
    const { logger, onVerdict, signal } = this.#options;
    const before = this.#verdict;
    const after = { ...before, ...change };
    if (signal.aborted || JSON.stringify(after) === JSON.stringify(before)) return;
    this.#verdict = after;
    if (after.replacedBy !== null) this.#servingTerm = undefined;
    if (after.replacedBy !== before.replacedBy) {
      if (after.replacedBy !== null) this.#logReplaced(after.replacedBy);
      else
        logger.info({ other: before.replacedBy }, "this store is not replaced, and serves again");
    }
    await onVerdict(after);
  }

  #logReplaced(replacedBy: string): void {
    const { location, store, logger } = this.#options;
    logger.error(
      { destination: location.url, replacedBy },
      `store ${replacedBy} has replaced this node's store, or appeared while it was down, so the node grants no lock and accepts no write. ` +
        `Stop it, and use that store. If no client has used that store, run: ${takeOverCommand(location.url, store().storeId)}`,
    );
  }
}

/** The restored stores with higher fencing tokens than `own` that it has not outlived, in order. */
function unexplainedStores({ stores, lineage }: Ownership, own: StoreOrigin): readonly string[] {
  // A node that is still copying the state knows its store's revision only from the files.
  const first = stores.get(own.storeId)?.firstRevision ?? 0;
  const reached = Math.max(own.revision, first);
  return [...stores.values()]
    .filter(({ from, firstRevision }) => from !== undefined && firstRevision > reached)
    .map(({ storeId }) => storeId)
    .filter((id) => !lineage.outlives(own.storeId, id));
}
