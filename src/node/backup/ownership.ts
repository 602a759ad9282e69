// A backup location has one current store, its owner, and only a takeover changes that. Empty files
// record it:
//
//     keyhold-store-ID                        this store uses the location
//     keyhold-store-ID-from-OLD-rREVISION     the same, for a store that was restored from OLD
//     keyhold-store-ID-owns-NUMBER            it took the location over; the highest number counts
//     keyhold-store-ID-owns-NUMBER-not-OLD    the same, and that replaced OLD
//     keyhold-store-ID-alone                  its takeover excludes all other stores, unlike one of 1.3.0
//
// No file is ever changed, so they need no conditional writes, and suit a bucket with a retention
// policy. Nodes, restores and `doctor` all read them with `ownershipOf`, which does no I/O.
import { formatAge } from "../../core/base/units.ts";

export type ListedBackup = {
  readonly name: string;
  readonly storeId: string;
  readonly revision: number;
  /** The last log entry that it includes. Releases before 2.0.0 did not record it. */
  readonly logIndex?: number | undefined;
  readonly createdAtMs: number;
  readonly isVerified: boolean;
};

/** One listing of a location. */
export type Catalog = {
  /** The highest revision first. */
  readonly backups: readonly ListedBackup[];
  /** The names of all files. */
  readonly names: readonly string[];
};

export type Ownership = Pick<Catalog, "backups"> & {
  /** The only candidate. */
  readonly owner: string | undefined;
  /**
   * The stores that may be current. Releases before 2.0.0 let a store write beside the owner, and so
   * may have left several. Only an operator can choose among them.
   */
  readonly candidates: readonly string[];
  /** The number of the last takeover, or 0. */
  readonly takeover: number;
  readonly takenBy: string | undefined;
  /** Whether the last takeover excludes all other stores. */
  readonly isExclusive: boolean;
  /** The stores that must not serve: all but `takenBy` that any takeover names. */
  readonly replaced: readonly string[];
  /** The stores that have written here, each with the one that it came from. */
  readonly users: ReadonlyMap<string, string | undefined>;
};

export type StoreOrigin = {
  readonly storeId: string;
  /** The store that it was restored or recovered from, or that it abandoned, and its first revision. */
  readonly from?: { readonly storeId: string; readonly revision: number } | undefined;
};

export const markPrefix = "keyhold-store-";
const originPattern = /^keyhold-store-([0-9a-z]+)(?:-from-([0-9a-z]+)-r\d{1,16})?$/;
const takeoverPattern = /^keyhold-store-([0-9a-z]+)-owns-(\d{1,15})(?:-not-([0-9a-z]+))?$/;

export function originName({ storeId, from }: StoreOrigin): string {
  return `${markPrefix}${storeId}${from ? `-from-${from.storeId}-r${from.revision}` : ""}`;
}

export function takeoverName(storeId: string, number: number, replaces?: string): string {
  return `${markPrefix}${storeId}-owns-${number}${replaces ? `-not-${replaces}` : ""}`;
}

export function exclusiveName(storeId: string): string {
  return `${markPrefix}${storeId}-alone`;
}

export function ownershipOf({ backups, names }: Catalog): Ownership {
  const users = new Map<string, string | undefined>(backups.map((one) => [one.storeId, undefined]));
  const withBackups = [...users.keys()];
  for (const name of names) {
    const [, storeId, from] = originPattern.exec(name) ?? [];
    if (storeId !== undefined) users.set(storeId, users.get(storeId) ?? from);
  }

  const takeovers = names
    .flatMap((name) => {
      const [, storeId, number, replaces] = takeoverPattern.exec(name) ?? [];
      return storeId === undefined ? [] : [{ storeId, number: Number(number), replaces }];
    })
    // Of two takeovers at the same moment, every reader must prefer the same one.
    .sort((a, b) => b.number - a.number || (a.storeId < b.storeId ? -1 : 1));
  const { storeId: takenBy, number: takeover = 0 } = takeovers[0] ?? {};
  const named = new Set(
    takeovers.flatMap(({ storeId, replaces }) => [storeId, replaces ?? storeId]),
  );
  const replaced = [...named].filter((id) => id !== takenBy);
  const isExclusive = takenBy !== undefined && names.includes(exclusiveName(takenBy));

  const writers = isExclusive ? [] : withBackups.filter((id) => !replaced.includes(id));
  const current = [...new Set(takenBy === undefined ? writers : [...writers, takenBy])];
  const candidates = current.length > 0 ? current : [...users.keys()];
  const owner = candidates.length === 1 ? candidates[0] : undefined;
  return { backups, owner, candidates, takeover, takenBy, isExclusive, replaced, users };
}

/** Whether a store that runs may write backups. Only an exclusive takeover takes that from it. */
export function mayWrite(ownership: Ownership, storeId: string): boolean {
  const { takenBy, isExclusive, replaced, users } = ownership;
  return takenBy === storeId || (!isExclusive && users.has(storeId) && !replaced.includes(storeId));
}

/**
 * The newest verified backup with a store's data. Until the store has one of its own, that is a
 * backup of the store that it came from.
 */
export function backupFor(
  { backups, users }: Ownership,
  storeId: string,
): ListedBackup | undefined {
  const ancestors = new Set([storeId]);
  for (const id of ancestors) {
    const backup = backups.find((one) => one.storeId === id && one.isVerified);
    if (backup !== undefined) return backup;
    ancestors.add(users.get(id) ?? id);
  }
  return undefined;
}

/**
 * The newest backup of each candidate whose data a cluster would lack if it started from the store
 * `originId`, or empty. Revisions do not order two stores: a clone starts far above production, and
 * lacks all its later writes.
 */
export function backupsLeftOut(
  ownership: Ownership,
  originId: string | undefined,
): readonly ListedBackup[] {
  const { backups, candidates } = ownership;
  // An operator who starts from one of several candidates has chosen it.
  if (originId !== undefined && candidates.includes(originId)) return [];
  return candidates
    .flatMap((id) => backups.find((one) => one.storeId === id) ?? backupFor(ownership, id) ?? [])
    .filter(({ storeId }) => storeId !== originId);
}

/** A store's id, with the age of its newest backup. A recent one shows that the store runs. */
export function describeStore({ backups }: Ownership, storeId: string, nowMs = Date.now()): string {
  const times = backups.flatMap((one) => (one.storeId === storeId ? [one.createdAtMs] : []));
  const age =
    times.length === 0 ? "no backup" : `newest backup ${formatAge(nowMs - Math.max(...times))} old`;
  return `${storeId} (${age})`;
}

/** A sentence without its full stop, for a location that has a store. */
export function describeOwner(ownership: Ownership, url: string): string {
  const stores = ownership.candidates.map((id) => describeStore(ownership, id)).join(", ");
  return ownership.owner === undefined
    ? `${url} has several stores, and no takeover says which is current: ${stores}`
    : `${url} belongs to store ${stores}`;
}

/** Without `replaces`, the command stops no store. */
export function takeOverCommand(url: string, storeId: string, replaces?: string): string {
  const word = /^[\w@%+=:,./-]+$/.test(url) ? url : `'${url.replaceAll("'", "'\\''")}'`;
  return `keyhold snapshot take-over ${word} --store ${storeId}${replaces === undefined ? "" : ` --replaces ${replaces}`}`;
}
