/**
 * Keeps a new cluster from silently taking the place of a store whose backups still exist. Empty
 * data directories look the same at a first start and after the loss of all volumes, so only the
 * backup location can distinguish the two.
 */
import { readCatalog } from "../backup/catalog.ts";
import type { Location } from "../backup/location.ts";
import {
  backupsLeftOut,
  type Catalog,
  describeChoice,
  type Ownership,
  ownershipOf,
  takeOverCommand,
} from "../backup/ownership.ts";
import { takeoverBlocker } from "../backup/takeover.ts";
import { messageOf } from "../base/assert.ts";
import { err, ok, type Result } from "../base/result.ts";
import type { Wait } from "../base/waiting.ts";
import { bestSurvivor, restoringFounder } from "../bootstrap/restoring-founder.ts";
import type { NodeSettings } from "../settings/settings.ts";
import type { InstanceSet } from "../transport/cluster-info.ts";

/** The state that a new cluster would start from. */
export type Origin = { readonly storeId: string; readonly revision: number };

type Settings = Pick<
  NodeSettings,
  "restoreFrom" | "recoverStore" | "abandonStore" | "takeOverFrom"
>;

const relistMs = 2_000;
/** An older listing may lack the backups of a cluster that has run in the meantime. */
const listingAgeMsMax = 30_000;

/**
 * Lists the location in the background, and only while `blockerFor` is being called. A node that
 * has data, or joins a cluster, never reads it.
 */
export class EarlierBackups {
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  readonly #settings: Settings;
  #listed: Result<Catalog, string> = ok({ backups: [], names: [] });
  #listedAtMs = Number.NEGATIVE_INFINITY;
  #isListing = false;

  constructor(location: Location | undefined, settings: Settings) {
    this.location = location;
    this.#settings = settings;
  }

  /**
   * The backups of all stores, newest first. It is current once `blockerFor` has returned
   * undefined.
   */
  get backups(): Catalog["backups"] {
    return this.#listed.ok ? this.#listed.value.backups : [];
  }

  /**
   * Why this node does not agree to found a cluster with these instances. A restoring founder
   * checks its own origin later.
   */
  foundingBlocker(set: InstanceSet): Wait | undefined {
    const { restoreFrom, recoverStore, abandonStore } = this.#settings;
    if (bestSurvivor(set) !== undefined || restoreFrom !== "") return undefined;
    if (recoverStore !== "") {
      // The setting may be left from an earlier recovery, and a restore needs the owner's id.
      const hasBackups = this.blockerFor(undefined)?.reason === "empty_beside_backups";
      const takeOver =
        hasBackups && this.#listed.ok
          ? `, with ${takeOverSetting(ownershipOf(this.#listed.value))}`
          : "";
      return {
        reason: "no_surviving_log",
        detail:
          `KEYHOLD_RECOVER_STORE is set, but no node has a log of store ${recoverStore}. Start a node that has one. ` +
          `If none is left, remove the setting, and set KEYHOLD_RESTORE_FROM to restore a backup${takeOver}`,
      };
    }
    return abandonStore === "" && restoringFounder(set) !== undefined
      ? undefined
      : this.blockerFor(undefined);
  }

  /**
   * Returns why a new cluster must not start from `origin`. Without an origin, the cluster would
   * start empty. Call it until it returns undefined.
   */
  blockerFor(origin: Origin | undefined): Wait | undefined {
    const { location } = this;
    if (location === undefined) return undefined;
    const ageMs = performance.now() - this.#listedAtMs;
    if (ageMs >= relistMs && !this.#isListing) void this.#list(location);
    if (ageMs >= listingAgeMsMax || !this.#listed.ok) {
      return {
        reason: "backups_unavailable",
        detail:
          `cannot check ${location.url} for the backups of an earlier store: ${this.#listed.ok ? "no response yet" : this.#listed.error}. ` +
          "No cluster is founded until it can be listed. Check KEYHOLD_BACKUP_TO and its credentials, or start without that setting",
      };
    }

    const { abandonStore, takeOverFrom } = this.#settings;
    const ownership = ownershipOf(this.#listed.value, takeOverFrom);
    const misnamed = takeoverBlocker(ownership, location.url, takeOverFrom);
    if (misnamed !== undefined) return { reason: "other_store", detail: misnamed };

    const stores = describeChoice(ownership, location.url);
    const choice = stores === undefined ? "" : `. ${stores}`;
    // Without a takeover, the setting may be left over from the start of a store that became a copy.
    const roleOf = ({ storeId }: Origin) => ownership.stores.get(storeId)?.role;
    const newest = this.backups.find((backup) => roleOf(backup) !== "replaced");
    const onlyAbandons =
      origin === undefined && abandonStore !== "" && abandonStore !== takeOverFrom;
    if (onlyAbandons && newest !== undefined && roleOf(newest) === "copy") {
      const { storeId, revision } = newest;
      if (storeId === abandonStore) return undefined;
      return {
        reason: "empty_beside_backups",
        backup: { location: location.url, storeId, revision },
        detail:
          `${location.url} holds backups of store ${storeId}, up to revision ${revision}, but the data directories are empty. ` +
          `That store is a copy. To restore it, run ${takeOverCommand(location.url, storeId)}, and set KEYHOLD_RESTORE_FROM=${location.url}. ` +
          `To start empty instead, set KEYHOLD_ABANDON_STORE=${storeId}${choice}`,
      };
    }

    const latest = backupsLeftOut(ownership, origin)[0] ?? (origin ? undefined : this.backups[0]);
    if (latest === undefined || latest.storeId === abandonStore) return undefined;
    const takeOver = takeOverSetting(ownership);
    const found = `${location.url} holds backups of store ${latest.storeId}, up to revision ${latest.revision}`;
    const abandon = `KEYHOLD_ABANDON_STORE=${latest.storeId}`;
    if (origin === undefined) {
      return {
        reason: "empty_beside_backups",
        backup: { location: location.url, storeId: latest.storeId, revision: latest.revision },
        detail:
          `${found}, but the data directories are empty. To restore it, set KEYHOLD_RESTORE_FROM=${location.url}. ` +
          `To start empty instead, set ${abandon}. With either, set ${takeOver} to replace the old store. ` +
          `If that store still runs elsewhere, give this cluster its own KEYHOLD_BACKUP_TO instead${choice}`,
      };
    }
    const first =
      origin.storeId === this.#settings.recoverStore ? "move all data directories away and " : "";
    return {
      reason: "other_store",
      detail:
        `${found}, which is later than store ${origin.storeId} that this cluster is set to start from. To restore the later store, ` +
        `${first}set KEYHOLD_RESTORE_FROM=${location.url}. To start without its data, set ${abandon}${choice}`,
    };
  }

  async #list(location: Location): Promise<void> {
    this.#isListing = true;
    this.#listed = await readCatalog(location).then(ok, (error: unknown) => err(messageOf(error)));
    [this.#isListing, this.#listedAtMs] = [false, performance.now()];
  }
}

/** A script may copy the id from a message, so it has one only if there is no choice. */
function takeOverSetting({ candidates, owner }: Ownership): string {
  const isSettled = candidates.every(({ role }) => role === "owner");
  return `KEYHOLD_TAKE_OVER_FROM=${isSettled ? owner : "ID"}`;
}
