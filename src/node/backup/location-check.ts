import { setTimeout as delay } from "node:timers/promises";
import type { BackupStatus } from "../../../openapi/generated/types.ts";
import { messageOf } from "../../core/base/assert.ts";
import type { Logger } from "../../core/base/logger.ts";
import type { Lineage } from "./lineage-file.ts";
import type { Location } from "./location.ts";
import { describeOwner, mayWrite, type Ownership, takeOverCommand } from "./ownership.ts";
import { claim, readOwnership } from "./takeover.ts";

export type LocationCheckOptions = {
  readonly location: Location;
  readonly storeId: string;
  /** False while the node waits for a store that another founder may yet fail to build. */
  readonly hasState: () => boolean;
  /** For a founder that copies the first state, and whose location may be its own. Otherwise "". */
  readonly takeOverFrom: string;
  readonly lineage: Lineage;
  /** Receives each change. It must not reject. */
  readonly onLineage: (lineage: Lineage) => Promise<void>;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  readonly signal: AbortSignal;
};

/**
 * Applies the ownership of its backup location to a node that runs. A takeover stops the node, and
 * only a later one lets it serve again. Any other owner costs it only its backups. A failed, empty or
 * stale listing neither stops it nor starts it.
 */
export class LocationCheck {
  status: Pick<BackupStatus, "owner" | "rivalStores"> = {};
  readonly #options: LocationCheckOptions;
  #lineage: Lineage;
  #takeOverFrom: string;
  #isFailing = false;

  constructor(options: LocationCheckOptions) {
    this.#options = options;
    this.#lineage = options.lineage;
    this.#takeOverFrom = options.takeOverFrom;
  }

  /** Repeats the check after `first`. Resolves after the signal has aborted, and never rejects. */
  async run(first: Promise<void>, intervalMs: number): Promise<void> {
    const { signal } = this.#options;
    for (await first; ; await this.check()) {
      await delay(intervalMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) return;
    }
  }

  /** Never rejects. */
  async check(): Promise<void> {
    const { location, logger, signal } = this.#options;
    try {
      await this.#check();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing && !signal.aborted)
        logger.warn(
          { destination: location.url, why: messageOf(error) },
          "cannot check which store owns the backup location; retrying",
        );
      this.#isFailing = true;
    }
  }

  /** Await it before each backup. Rejects unless a new listing lets this store write. */
  async permitBackup(): Promise<void> {
    const { location, storeId } = this.#options;
    const ownership = await this.#check();
    if (this.#lineage.replacedBy !== null) throw new Error("this store was replaced");
    if (!mayWrite(ownership, storeId))
      throw new Error(
        `${describeOwner(ownership, location.url)}. Give this cluster its own KEYHOLD_BACKUP_TO, or stop that store: ` +
          takeOverCommand(location.url, storeId, ownership.owner ?? "ID"),
      );
  }

  async #check(): Promise<Ownership> {
    const { location, storeId, hasState } = this.#options;
    const ownership = await this.#list();
    const takeOverFrom = this.#takeOverFrom;
    const claims = ownership.candidates.length === 0 || takeOverFrom !== "";
    if (!claims || !hasState() || this.#lineage.replacedBy !== null) return ownership;

    await claim(location, { storeId }, { takeOverFrom, wallTimeMs: Date.now() });
    this.#takeOverFrom = "";
    return this.#list();
  }

  async #list(): Promise<Ownership> {
    const { location, storeId, onLineage, logger, signal } = this.#options;
    const ownership = await readOwnership(location);
    signal.throwIfAborted();
    const { owner, takenBy = owner } = ownership;
    const rivalStores = rivalsOf(ownership, storeId);
    for (const rival of rivalStores.filter((id) => !this.status.rivalStores?.includes(id)))
      logger.warn(
        { destination: location.url, rival },
        "another store uses this backup location, and both may grant the same lock. Run keyhold doctor",
      );
    this.status = { ...(owner && { owner }), ...(rivalStores.length > 0 && { rivalStores }) };
    // The rivals are reported first, because a replaced store may also have claimed an emptied location.
    if (isStale(ownership, this.#lineage, storeId))
      throw new Error(
        `${describeOwner(ownership, location.url)}, but this node has seen a later takeover. ` +
          `If the location does not catch up, and clients must use this store, run: ${takeOverCommand(location.url, storeId, takenBy)}`,
      );

    const next = lineageAfter(this.#lineage, ownership, storeId);
    if (next !== undefined) {
      this.#lineage = next;
      await onLineage(next);
    }
    return ownership;
  }
}

/**
 * Whether a listing shows a store as current that a later takeover has replaced. A lower number alone
 * does not show that: in a new or an emptied location, only a clock orders the takeovers.
 */
function isStale(
  { owner, takenBy = owner, takeover, replaced }: Ownership,
  known: Lineage,
  storeId: string,
): boolean {
  if (takenBy === undefined || takeover >= known.takeover) return false;
  return known.replaced?.includes(takenBy) ?? replaced.includes(storeId);
}

/** Undefined if nothing changes. Only a later takeover revokes a stop. */
function lineageAfter(
  { replacedBy, takeover: seen }: Lineage,
  { takenBy, takeover, replaced }: Ownership,
  storeId: string,
): Lineage | undefined {
  if (replacedBy !== null && takeover <= seen) return undefined;
  if (replaced.includes(storeId)) return { replacedBy: takenBy ?? null, takeover, replaced };
  const isNew = takenBy === storeId && takeover > seen;
  return isNew ? { replacedBy: null, takeover, replaced } : undefined;
}

/** The stores to alert about: those that keep this one from writing, or that write beside it. */
function rivalsOf(ownership: Ownership, storeId: string): readonly string[] {
  const { backups, candidates, replaced } = ownership;
  if (replaced.includes(storeId)) return [];
  if (!mayWrite(ownership, storeId)) return candidates;
  const sinceMs = Math.min(
    ...backups.flatMap((one) => (one.storeId === storeId ? one.createdAtMs : [])),
  );
  const writers = backups.flatMap((one) => (one.createdAtMs > sinceMs ? one.storeId : []));
  return [...new Set(writers)].filter((id) => id !== storeId && mayWrite(ownership, id));
}
