/**
 * The one check before a cluster is founded: from a backup, from a survivor's log, or empty. It
 * compares the first state with every backup that any node can see, and lets the cluster start from
 * less only if a setting says so. It does no I/O.
 *
 * Each location is judged by its own files, because each has its own owner. Only a later takeover in
 * another location shows that this owner is replaced.
 */
import type { Wait } from "../../core/base/waiting.ts";
import {
  backupsLeftOut,
  type Catalog,
  describeOwner,
  describeStore,
  type ListedBackup,
  ownershipOf,
} from "./ownership.ts";

/** One location, as one node has listed it. */
export type Listing = { readonly node: string; readonly url: string; readonly catalog: Catalog };

/** The state that a new cluster would start from. */
export type Origin = {
  readonly storeId: string;
  readonly revision: number;
  /** A change of identity raises this, and not the revision. Unknown for a backup of 1.3.0. */
  readonly logIndex?: number | undefined;
};

export type Founding = {
  /** The node that builds the first state. */
  readonly node: string;
  /** Undefined for an empty store. */
  readonly origin: Origin | undefined;
  /**
   * How the origin was chosen. An operator who names a file has chosen among the backups of its
   * store. One who names a location expects the newest.
   */
  readonly chosenBy: "file" | "location" | "log" | "nothing";
  readonly abandonStore: string;
};

type Sighting = { readonly listing: Listing; readonly backup: ListedBackup };

/** Why the cluster must not be founded like this. The founder's own listings come first. */
export function foundingBlocker(
  founding: Founding,
  listings: readonly Listing[],
): Wait | undefined {
  const { origin } = founding;
  if (origin === undefined) return emptyStartBlocker(founding, listings);
  return (
    otherStoreBlocker(origin, founding, listings) ?? laterBackupBlocker(origin, founding, listings)
  );
}

/** A backup of a current store that the cluster would lack, and that no setting gives up. */
function otherStore(
  { origin, abandonStore }: Founding,
  listings: readonly Listing[],
): Sighting | undefined {
  const all = listings.map(({ catalog }) => ownershipOf(catalog));
  return newestIn(listings, ({ catalog }) => {
    const own = ownershipOf(catalog);
    // A takeover may have reached only some of the nodes' locations.
    const replaced = all.flatMap((one) => (one.takeover > own.takeover ? one.replaced : []));
    const ownership = { ...own, candidates: own.candidates.filter((id) => !replaced.includes(id)) };
    // Of several stores in one location, the operator abandons one.
    if (ownership.candidates.includes(abandonStore)) return undefined;
    return backupsLeftOut(ownership, origin?.storeId).find((one) => one.storeId !== abandonStore);
  });
}

/** The newest backup of the origin's own store that is ahead of it. */
export function laterBackup(
  origin: Origin,
  listings: readonly Listing[],
  { isVerified = true } = {},
): Sighting | undefined {
  return newestIn(listings, ({ catalog }) =>
    catalog.backups.find(
      (backup) =>
        backup.isVerified === isVerified &&
        backup.storeId === origin.storeId &&
        (backup.revision - origin.revision ||
          (backup.logIndex ?? 0) - (origin.logIndex ?? Number.POSITIVE_INFINITY)) > 0,
    ),
  );
}

export function highestRevision(listings: readonly Listing[]): number {
  return Math.max(0, ...listings.map(({ catalog }) => catalog.backups[0]?.revision ?? 0));
}

/** Of the backups that `pick` takes from each listing, the first one with the highest revision. */
function newestIn(
  listings: readonly Listing[],
  pick: (listing: Listing) => ListedBackup | undefined,
): Sighting | undefined {
  return listings
    .flatMap((listing) => {
      const backup = pick(listing);
      return backup === undefined ? [] : [{ listing, backup }];
    })
    .sort((a, b) => b.backup.revision - a.backup.revision)[0];
}

function emptyStartBlocker(founding: Founding, listings: readonly Listing[]): Wait | undefined {
  const other = otherStore(founding, listings);
  if (other === undefined) return undefined;

  const { url, catalog } = other.listing;
  const ownership = ownershipOf(catalog);
  const { storeId, revision } = other.backup;
  // A script may copy the id from this message, so it has one only if there is no choice.
  const id = ownership.owner ?? "ID";
  return {
    reason: "empty_beside_backups",
    backup: { location: url, storeId, revision },
    detail:
      `${describeOwner(ownership, url)}, but the data directories are empty. Check that they are mounted. ` +
      `To restore that store, set KEYHOLD_RESTORE_FROM=${url}. To start empty instead, set KEYHOLD_ABANDON_STORE=${id}. ` +
      `With either, set KEYHOLD_TAKE_OVER_FROM=${id} to replace the old store. If that store still runs elsewhere, give this cluster its own KEYHOLD_BACKUP_TO instead`,
  };
}

function otherStoreBlocker(
  origin: Origin,
  founding: Founding,
  listings: readonly Listing[],
): Wait | undefined {
  const other = otherStore(founding, listings);
  if (other === undefined) return undefined;
  const { url, catalog } = other.listing;
  const { storeId } = other.backup;
  const first = founding.chosenBy === "log" ? "move all data directories away and " : "";
  return {
    reason: "other_store",
    detail:
      `${url} holds backups of store ${describeStore(ownershipOf(catalog), storeId)}, but this cluster is set to start from store ${origin.storeId}. ` +
      `To restore store ${storeId}, ${first}${howToRestore(other, founding.node)}. To start without its data, set KEYHOLD_ABANDON_STORE=${storeId}`,
  };
}

function laterBackupBlocker(
  origin: Origin,
  { node, chosenBy, abandonStore }: Founding,
  listings: readonly Listing[],
): Wait | undefined {
  const later = laterBackup(origin, listings);
  if (later === undefined || chosenBy === "file" || origin.storeId === abandonStore)
    return undefined;
  const how =
    chosenBy === "log"
      ? `copy it and its .verified file into KEYHOLD_BACKUP_TO on ${node}`
      : howToRestore(later, node);
  return {
    reason: "later_backup",
    detail:
      `${later.listing.node} has the later backup ${pathOf(later)}, but ${node} would start from revision ${origin.revision}. ` +
      `To restore the later one, ${how}. To start without its writes, set KEYHOLD_ABANDON_STORE=${origin.storeId}`,
  };
}

/** For a restoring node that finds no backup itself: the wait if a peer has one that it lacks. */
export function backupElsewhere(node: string, listings: readonly Listing[]): Wait | undefined {
  const own = listings.flatMap((listing) => (listing.node === node ? listing.catalog.names : []));
  const newest = newestIn(listings, ({ catalog }) =>
    catalog.backups.find(({ isVerified }) => isVerified),
  );
  if (newest === undefined || own.includes(newest.backup.name)) return undefined;
  return {
    reason: "later_backup",
    detail:
      `${newest.listing.node} has the backup ${pathOf(newest)}, but ${node} finds none in KEYHOLD_RESTORE_FROM. ` +
      `To restore it, ${howToRestore(newest, node)}`,
  };
}

/** Of the nodes that have the setting, the first by name restores. */
function howToRestore({ listing: { node, url } }: Sighting, founder: string): string {
  const setting = `set KEYHOLD_RESTORE_FROM=${url}`;
  return node === founder
    ? setting
    : `${setting} on ${node}, remove that setting on the other nodes, and restart all`;
}

export function pathOf({ listing, backup }: Sighting): string {
  return `${listing.url}/${backup.name}`;
}
