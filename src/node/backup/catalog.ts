// The names in a backup location are its only index, so every node, and a machine that restores,
// sees the same list:
//
//     keyhold-20261226T225600123Z-STORE-rREVISION.snapshot            a backup
//     keyhold-20261226T225600123Z-STORE-rREVISION.snapshot.verified   written after the backup was read back
//     keyhold-20261226T225600123Z-STORE-rREVISION.snapshot.confirmed  written after a majority agreed with the state in it
//     keyhold-20261226T225600123Z-STORE-rREVISION.snapshot.extra      written before `.verified`, for a backup outside the schedule
//     keyhold-20261226T225600123Z-STORE-rREVISION.snapshot.index-N    written before `.verified`: the last log entry in the backup
//     keyhold-restored-rREVISION                                      written before a restored store starts at that revision
//
// `ownership.ts` has the names that relate the stores to each other.
import { basename, dirname } from "node:path";
import { messageOf } from "../../core/base/assert.ts";
import { isFromFuture } from "../../core/base/future.ts";
import { directoryLocation, isDirectory } from "./directory-location.ts";
import { firstRevision, type RevisionFloors } from "./first-revision.ts";
import { FileRetained, type Location, LocationUnavailable } from "./location.ts";
import {
  backupFor,
  type Catalog,
  describeOwner,
  type ListedBackup,
  markPrefix,
  ownershipOf,
} from "./ownership.ts";
import { type S3Settings, s3Location } from "./s3-location.ts";

export type Backup = ListedBackup & {
  readonly bytes: number;
  readonly isConfirmed: boolean;
  readonly isExtra: boolean;
};

/**
 * A node lists its location for a status request at most this often, and waits at most this long for
 * the result.
 */
export const listingAgeMsMax = 1_000;

const prefix = "keyhold-";
const backupPattern =
  /^keyhold-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)(\d{3})Z-([0-9a-z]+)-r(\d{1,16})\.snapshot$/;
const restorePattern = /^keyhold-restored-r(\d{1,16})$/;
const verifiedSuffix = ".verified";
const confirmedSuffix = ".confirmed";
const extraSuffix = ".extra";
const indexPattern = /^(.+\.snapshot)\.index-(\d{1,16})$/;

export function openLocation(url: string, s3: S3Settings): Location {
  return url.startsWith("s3://") ? s3Location(url, s3) : directoryLocation(url);
}

export function backupName({
  storeId,
  revision,
  createdAtMs,
}: Pick<Backup, "storeId" | "revision" | "createdAtMs">): string {
  return `${prefix}${new Date(createdAtMs).toISOString().replace(/[-:.]/g, "")}-${storeId}-r${revision}.snapshot`;
}

type Position = Pick<Backup, "storeId" | "revision" | "logIndex" | "createdAtMs">;

/**
 * The date decides last, because the clocks of two leaders may differ. A change of identity raises
 * the log index, but not the revision.
 */
export function newestFirst(a: Position, b: Position): number {
  const entries =
    a.storeId === b.storeId && a.logIndex !== undefined && b.logIndex !== undefined
      ? b.logIndex - a.logIndex
      : 0;
  return b.revision - a.revision || entries || b.createdAtMs - a.createdAtMs;
}

/** The backups of all stores, newest first, including those that are incomplete. */
export async function listBackups(location: Location): Promise<readonly Backup[]> {
  return (await readCatalog(location)).backups;
}

export async function readCatalog(
  location: Location,
): Promise<Pick<Catalog, "names"> & { readonly backups: readonly Backup[] }> {
  return parseCatalog(await location.list(prefix));
}

export function parseCatalog(
  files: readonly { readonly name: string; readonly bytes?: number }[],
): Pick<Catalog, "names"> & { readonly backups: readonly Backup[] } {
  const names = new Set(files.map(({ name }) => name));
  const indexes = new Map(indexMarksIn([...names]).map(({ name, logIndex }) => [name, logIndex]));
  const backups = files.flatMap(({ name, bytes = 0 }) => {
    const [, year, month, dayAndHour, minute, second, ms, storeId, revision] =
      backupPattern.exec(name) ?? [];
    const createdAtMs = Date.parse(`${year}-${month}-${dayAndHour}:${minute}:${second}.${ms}Z`);
    if (storeId === undefined || Number.isNaN(createdAtMs)) return [];
    const marks = {
      isVerified: names.has(name + verifiedSuffix),
      isConfirmed: names.has(name + confirmedSuffix),
      isExtra: names.has(name + extraSuffix),
      logIndex: indexes.get(name),
    };
    return [{ name, storeId, revision: Number(revision), createdAtMs, bytes, ...marks }];
  });
  return { backups: backups.sort(newestFirst), names: [...names] };
}

function indexMarksIn(names: readonly string[]) {
  return names.flatMap((mark) => {
    const [, name, logIndex] = indexPattern.exec(mark) ?? [];
    return name === undefined ? [] : [{ mark, name, logIndex: Number(logIndex) }];
  });
}

/**
 * The names from which `ownershipOf` and the check before a restore reach the same results as from
 * all: the marks of the stores, and each store's newest and newest verified backup.
 */
export function essentialNames({ backups, names }: Catalog): readonly string[] {
  const kept = [...new Set(backups.map(({ storeId }) => storeId))].flatMap((id) => {
    const own = backups.filter(({ storeId }) => storeId === id);
    return [...new Set([own[0], own.find(({ isVerified }) => isVerified)])];
  });
  return [
    ...names.filter((name) => name.startsWith(markPrefix)),
    ...indexMarksIn(names).flatMap(({ mark, name }) =>
      kept.some((backup) => backup?.name === name) ? [mark] : [],
    ),
    ...kept
      .filter((backup) => backup !== undefined)
      .flatMap(({ name, isVerified }) => (isVerified ? [name, name + verifiedSuffix] : [name])),
  ];
}

/** Creates an empty file, which another node may have written first. */
export async function createMark(location: Location, name: string): Promise<void> {
  try {
    await location.write(name, []);
  } catch (error) {
    if (!(await location.list(name)).some((file) => file.name === name)) throw error;
  }
}

export function markVerified(location: Location, name: string): Promise<void> {
  return location.write(name + verifiedSuffix, []);
}

export function markConfirmed(location: Location, name: string): Promise<void> {
  return location.write(name + confirmedSuffix, []);
}

export function markExtra(location: Location, name: string): Promise<void> {
  return location.write(name + extraSuffix, []);
}

export function markIndex(location: Location, name: string, logIndex: number): Promise<void> {
  return location.write(`${name}.index-${logIndex}`, []);
}

/**
 * Removes the index marks of a store's deleted backups. It is a step of its own, so that it also
 * finds the marks of backups that an operator or an interrupted clean-up has deleted.
 */
export async function removeSpareIndexMarks(location: Location, storeId: string): Promise<void> {
  const { names } = await readCatalog(location);
  const present = new Set(names);
  for (const { mark, name } of indexMarksIn(names))
    if (!present.has(name) && name.includes(`-${storeId}-r`))
      await location.remove(mark).catch((error: unknown) => {
        if (!(error instanceof FileRetained)) throw error;
      });
}

/** Keeps the file for inspection, but a restore no longer chooses it. */
export function withdrawBackup(location: Location, name: string): Promise<void> {
  return location.remove(name + verifiedSuffix);
}

/**
 * The marks go first, so that a leftover counts as incomplete and is removed later. A retained
 * backup stays whole.
 */
export async function removeBackup(
  location: Location,
  name: string,
  { isConfirmed = false, isExtra = false } = {},
): Promise<void> {
  try {
    if (isConfirmed) await location.remove(name + confirmedSuffix);
    await location.remove(name + verifiedSuffix);
    if (isExtra) await location.remove(name + extraSuffix);
    await location.remove(name);
  } catch (error) {
    if (!(error instanceof FileRetained)) throw error;
  }
}

export type FoundSnapshot = {
  readonly location: Location;
  readonly name: string;
  /** Set if the location has several stores, and none was chosen. It says how to choose. */
  readonly choice?: string | undefined;
  /** With `choice`, the newest backups of the other stores. */
  readonly rivals?: readonly string[] | undefined;
  readonly warning?: string | undefined;
};

/** What a path or URL leads to. Without a `name`, it is a directory or a prefix. */
export type SnapshotSource = { readonly location: Location; readonly name?: string };

/** Rejects if a path does not exist. */
export async function resolveSource(url: string, s3: S3Settings): Promise<SnapshotSource> {
  const isS3 = url.startsWith("s3://");
  if (!isS3 && !(await isDirectory(url)))
    return { location: directoryLocation(dirname(url)), name: basename(url) };
  if (/^s3:\/\/[^/]+\/.*[^/]$/.test(url)) {
    const [location, name] = [
      s3Location(url.slice(0, url.lastIndexOf("/")), s3),
      url.slice(url.lastIndexOf("/") + 1),
    ];
    // Credentials that are limited to a prefix may not list its parent.
    const files = await location.list(name).catch((error: unknown) => {
      if (isOutage(error)) throw error;
      return [];
    });
    if (files.some((file) => file.name === name)) return { location, name };
  }
  return { location: openLocation(url, s3) };
}

/** `findCandidates` for a restore, which rejects if the choice is open. */
export async function findSnapshot(url: string, s3: S3Settings): Promise<FoundSnapshot> {
  const found = await findCandidates(url, s3);
  if (found.choice === undefined) return found;
  throw new Error(found.choice);
}

/**
 * Resolves a file's path or URL to that file, and a directory or prefix to the newest verified
 * backup of its current store.
 */
export async function findCandidates(url: string, s3: S3Settings): Promise<FoundSnapshot> {
  const { location, name } = await resolveSource(url, s3);
  if (name !== undefined) return { location, name };
  return findInCatalog(location, await readCatalog(location), "");
}

/** Throws if it has no backup to restore. `chosen` counts only among several candidates. */
export function findInCatalog(location: Location, catalog: Catalog, chosen: string): FoundSnapshot {
  const ownership = ownershipOf(catalog);
  const candidates = ownership.candidates.includes(chosen) ? [chosen] : ownership.candidates;
  const [name, ...rivals] = new Set(
    candidates.flatMap((id) => backupFor(ownership, id)?.name ?? []),
  );
  if (name === undefined) {
    const whose = candidates.length === 1 ? ` of store ${candidates[0]}` : "";
    throw new Error(`it is not a file, and holds no verified backup${whose}`);
  }
  if (candidates.length === 1) return { location, name, warning: futureWarning(catalog, name) };
  const choice =
    `${describeOwner(ownership, location.url)}. Name the file of a backup. ` +
    "Or, on nodes that replace one of these stores, name that store in KEYHOLD_TAKE_OVER_FROM";
  return { location, name, choice, rivals };
}

/** Without a log index, the date decides between equal revisions. */
function futureWarning({ backups, names }: Catalog, name: string): string | undefined {
  if (indexMarksIn(names).some((each) => each.name === name)) return undefined;
  return backups.some((each) => each.name === name && isFromFuture(each.createdAtMs, Date.now()))
    ? "This backup is dated in the future, so another with the same revision may be newer, and have later revocations. To restore that one, name its file"
    : undefined;
}

/**
 * Chooses the first revision of a restored store, above all backups and earlier restores in
 * `location`, and records it there for the next restore. A location that may not be listed or
 * cannot be written must not prevent a restore, so that is only a warning.
 */
export async function reserveFirstRevision(
  location: Location,
  floors: RevisionFloors,
  warn: (message: string) => void,
) {
  let revision = firstRevision(floors);
  const risk = "If the clock is wrong, a restore could repeat the fencing tokens of another one";
  const files = await location.list(prefix).catch((error: unknown) => {
    if (isOutage(error)) throw error;
    warn(`cannot look for earlier restores in ${location.url}: ${messageOf(error)}. ${risk}`);
    return [];
  });
  for (const { name } of files) {
    const known = Number(restorePattern.exec(name)?.[1] ?? backupPattern.exec(name)?.at(-1) ?? 0);
    if (known > floors.known) revision = firstRevision({ ...floors, known, above: revision - 1 });
  }
  await location
    .write(`${prefix}restored-r${revision}`, [])
    .catch((error: unknown) =>
      warn(`cannot record this restore in ${location.url}: ${messageOf(error)}. ${risk}`),
    );
  return revision;
}

/** A request that fails in an outage says nothing about the files, and a later one will. */
export function isOutage(error: unknown): boolean {
  return error instanceof LocationUnavailable && !error.isDenied;
}
