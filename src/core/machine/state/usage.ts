/**
 * Counts the bytes that the replicated state takes, so that every node rejects the same write when
 * it is full. It counts records, not disk pages: each counts with its texts and values and a fixed
 * share. Only `CountedTables`, through which apply writes, changes the count.
 */

import { unreachable } from "../../base/assert.ts";
import { mapChunk } from "../../bytes/chunks.ts";
import type { Unpacker } from "../../bytes/packing.ts";
import { nameOfScope, type TokenRecord } from "../caller.ts";
import type { JobRecord, RunRecord } from "../jobs/types.ts";
import { identityNameBytesMax, jobErrorBytesMax, labelBytesMax } from "../limits.ts";
import { termNames } from "../locks/terms.ts";
import type {
  ConfigRecord,
  HoldTerms,
  LeaseRecord,
  LockHold,
  Override,
  ReleaseAsked,
  Review,
  Rollout,
  WaiterRecord,
} from "../types.ts";
import type { ChangeRecord, StoredChange } from "./records.ts";
import type {
  IdentityIndex,
  KeyRange,
  RequestIndex,
  TableName,
  Tables,
  TableWriter,
} from "./tables.ts";

/** A row above this has pages of its own, and takes the last of them whole. */
const rowBytesInPage = 1900;
const pageBytes = 4096;

/**
 * What a row takes beside the texts and values in it: field names, numbers, checksum, and its node
 * in a page.
 */
const share = {
  version: 208,
  changes: 64,
  change: 112,
  deletion: 32,
  folder: 48,
  /** With its row among the deadlines. */
  lease: 288,
  holding: 64,
  lock: 112,
  hold: 144,
  /** With its row among the deadlines. */
  waiter: 320,
  /** A role or a principal. */
  identity: 64,
  grant: 64,
  token: 192,
  audit: 192,
  /** A request to release a lock. */
  asked: 96,
  /** Includes space for the comment of the version that ends it. */
  rollout: 192,
  step: 32,
  /** With its schedule, its blocked ticks and a retry, but without their texts. */
  job: 224,
  run: 176,
  /** A run from cluster version 15 on. */
  runWithTerms: 256,
  /** A job's pause, one of its ended pauses, one of its requests, or its withdrawn triggers. */
  jobControl: 112,
  /** A row of `reviews`, which also counts with the length of its JSON. */
  review: 32,
} as const;

/** Bytes of the lease id in the key of a `holdings` row. */
const holdingKeyBytes = 18;

/**
 * A remembered request with its position in the order. Most take half of this, because few outcomes
 * name an owner.
 */
export const requestShareBytes = 512;

/**
 * How the rows of each table are counted. Null marks a table that is not counted, because its size
 * is limited, or is included in the share of the rows that it indexes.
 */
type RowSizers = {
  readonly [Name in TableName]: ((key: string, record: Tables[Name]) => number) | null;
};

/** The fields of a record that can hold any text, as opposed to an id or one of a few words. */
type TextName<Row> = { [Name in keyof Row]-?: string extends Row[Name] ? Name : never }[keyof Row];

/**
 * Returns a function that sums the bytes of the texts that are marked true. Every text must be
 * marked, so that a new one cannot escape the quota.
 */
function textsOf<Row>(isCounted: Record<TextName<Row>, boolean>): (row: Row) => number {
  const names = (Object.keys(isCounted) as TextName<Row>[]).filter((name) => isCounted[name]);
  return (row) => bytesOfTexts(row, names);
}

/** Numbers and flags are part of a record's fixed share. */
function bytesOfTexts<Row>(row: Row, names: readonly (keyof Row)[]): number {
  let bytes = 0;
  for (const name of names) {
    const value = row[name];
    if (typeof value === "string") bytes += textBytes(value);
  }
  return bytes;
}

/** A term that is a list or an object does not compile here, because it would not be counted. */
function termBytes(
  terms: { readonly [Name in keyof HoldTerms]: string | number | boolean },
): number {
  return bytesOfTexts(terms, termNames);
}

const holdTexts = textsOf<Omit<LockHold, keyof HoldTerms>>({ owner: true });
const waiterTexts = textsOf<Omit<WaiterRecord, keyof HoldTerms>>({ owner: true, requestId: true });
const leaseTexts = textsOf<LeaseRecord>({ owner: true, principal: true, ownedByLock: true });
const runTexts = textsOf<RunRecord>({ owner: true, principal: true });
/** A digest has a fixed length, which the share includes. */
const tokenTexts = textsOf<TokenRecord>({ principal: true, label: true, digest: false });

const rowSizers: RowSizers = {
  meta: null,
  config: (key, record) => versionBytes(key, record),
  history: (key, record) =>
    versionBytes(key, record) +
    reviewBytes(record.ending?.review) +
    textBytes(record.ending?.override?.reason ?? null),
  versions: (_, chunk) => sum(mapChunk(chunk, sizeInHead)),
  deletions: (key) => share.deletion + textBytes(key),
  summary: null,
  horizons: null,
  shares: (key, { deletionsFrom = "", evictedKey = null }) =>
    share.folder + textBytes(key) + textBytes(deletionsFrom) + textBytes(evictedKey),
  changes: (_, chunk) => sum(mapChunk(chunk, sizeInHead)),
  leases: (_, lease) =>
    share.lease +
    leaseTexts(lease) +
    (lease.releaseAsked === undefined ? 0 : askedBytes(lease.releaseAsked)),
  holdings: (key) => share.holding + textBytes(key),
  locks: (name, { holders, delay }) =>
    share.lock +
    textBytes(name) +
    (delay === undefined ? 0 : holdBytes(delay.hold)) +
    holders.reduce((bytes, hold) => bytes + holdBytes(hold), 0),
  waiters: (key, waiter) =>
    share.waiter + 2 * textBytes(key) + waiterTexts(waiter) + termBytes(waiter) + setBytes(waiter),
  jobs: jobBytes,
  reviews: (key, row) => inPages(share.review + textBytes(key) + textBytes(JSON.stringify(row))),
  deadlines: null,
  requests: (_, chunk) => sum(mapChunk(chunk, () => requestShareBytes)),
  requestOrder: null,
  members: null,
  nodes: null,
  roles: (name, { grants }) =>
    share.identity +
    textBytes(name) +
    grants.reduce((bytes, grant) => bytes + share.grant + textBytes(nameOfScope(grant)), 0),
  principals: (name, { roles }) =>
    share.identity +
    textBytes(name) +
    roles.reduce((bytes, role) => bytes + textBytes(role) + 1, 0),
  tokens: (id, token) => share.token + textBytes(id) + tokenTexts(token),
  audit: (_, { target, about, added, removed = [], principal, tokenId, address, requestId }) => {
    const texts = [
      target,
      ...about,
      ...(added ?? []),
      ...removed,
      principal,
      tokenId,
      address,
      requestId,
    ];
    const bytes = share.audit + sum(texts.map(textBytes));
    // Records without the lists are counted as before `identityComparisonSinceVersion`.
    return added === undefined ? bytes : inPages(bytes);
  },
};

/** A packed change or version starts with a revision and its size. */
function sizeInHead(reader: Unpacker): number {
  reader.integer();
  return reader.integer();
}

function sum(sizes: readonly number[]): number {
  return sizes.reduce((total, size) => total + size, 0);
}

/** Bytes that a row counts for; 0 for tables that are not counted. */
export function rowBytes<Name extends TableName>(
  table: Name,
  key: string,
  record: Tables[Name],
): number {
  return rowSizers[table]?.(key, record) ?? 0;
}

/** Whether a table holds only old revisions, whose rows go when history is compacted. */
export function isPast(table: TableName): boolean {
  return (
    table === "history" ||
    table === "versions" ||
    table === "deletions" ||
    table === "changes" ||
    table === "shares"
  );
}

type Usage = { usedBytes: number; pastBytes: number };

/**
 * The tables as apply uses them. It passes every call on, and keeps `usedBytes` and `pastBytes` in
 * the counters up to date.
 */
export class CountedTables implements TableWriter {
  /** Rows read in unlimited ranges, and tokens deleted in bulk. They count toward the step's work. */
  walkedRows = 0;
  readonly #tables: TableWriter;
  readonly #meta: Usage;

  constructor(tables: TableWriter, meta: Usage) {
    this.#tables = tables;
    this.#meta = meta;
  }

  get identities(): IdentityIndex {
    return this.#tables.identities;
  }

  get requestIds(): RequestIndex {
    return this.#tables.requestIds;
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    return this.#tables.get(table, key);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    const rows = this.#tables.range(table, range);
    return range.limit === undefined ? this.#walk(rows) : rows;
  }

  *#walk<Row>(rows: Iterable<Row>): Generator<Row, void> {
    for (const row of rows) {
      this.walkedRows += 1;
      yield row;
    }
  }

  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    if (rowSizers[table] === null) {
      this.#tables.put(table, key, record);
      return;
    }
    const before = this.#tables.get(table, key);
    if (before === undefined) this.insert(table, key, record);
    else
      this.replace(table, key, {
        record,
        growth: rowBytes(table, key, record) - rowBytes(table, key, before),
      });
  }

  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.#grow(table, rowBytes(table, key, record));
    this.#tables.insert(table, key, record);
  }

  delete<Name extends TableName>(table: Name, key: string): void {
    const before = rowSizers[table] === null ? undefined : this.#tables.get(table, key);
    this.replace(table, key, {
      record: undefined,
      growth: before === undefined ? 0 : -rowBytes(table, key, before),
    });
  }

  /**
   * Puts or deletes a row whose change in size the caller knows, without reading or measuring the
   * previous row. Use it for rows that are known to be new, and for rows of many records of which
   * one is added or removed.
   */
  replace<Name extends TableName>(
    table: Name,
    key: string,
    change: { readonly record: Tables[Name] | undefined; readonly growth: number },
  ): void {
    this.#grow(table, change.growth);
    if (change.record === undefined) this.#tables.delete(table, key);
    else this.#tables.put(table, key, change.record);
  }

  #grow(table: TableName, bytes: number): void {
    this.#meta.usedBytes += bytes;
    if (isPast(table)) this.#meta.pastBytes += bytes;
  }
}

type Version = Pick<
  ConfigRecord,
  "value" | "contentType" | "author" | "comment" | "rollout" | "metadata"
>;

/** Bytes that a key counts for with this version, including its row on a lease. */
export function currentBytes(
  key: string,
  version: Version & Pick<ConfigRecord, "leaseId">,
): number {
  return (
    versionBytes(key, version) +
    (version.leaseId === null ? 0 : share.holding + textBytes(key) + holdingKeyBytes)
  );
}

/**
 * Bytes that a put adds at most: the version, the superseded one as history, its change, its row on
 * a lease.
 */
export function putGrowth(key: string, version: Version): number {
  const name = textBytes(key);
  // The superseded version moves to a key that is longer by two revisions, and may need one more
  // page for it.
  return (
    versionBytes(key, version) +
    pageBytes +
    share.changes +
    share.change +
    name +
    share.holding +
    name +
    holdingKeyBytes
  );
}

/** The most bytes that staging `version` adds to the records: a head, a step and a key. */
export function recordGrowth(key: string, { author, comment, metadata }: Version): number {
  const texts = textBytes(JSON.stringify([author, comment, metadata?.review?.rollout]));
  return 2 * inPages(share.version + 2 * share.review + texts) + share.version + textBytes(key);
}

/**
 * The most bytes that a lease, a hold or a queue position adds, including while it changes from one
 * to another.
 */
export function holdGrowth(held: {
  readonly name: string;
  readonly owner: string | null;
  readonly principal: string | null;
}): number {
  const [name, owner] = [textBytes(held.name), textBytes(held.owner)];
  const changes = 3 * (share.changes + share.change + name + owner);
  const rows = share.lease + share.lock + share.hold + share.waiter + share.holding;
  return rows + changes + 6 * name + 4 * owner + textBytes(held.principal) + requestShareBytes;
}

const runTextsMax = labelBytesMax + identityNameBytesMax + jobErrorBytesMax;
/** The most bytes that a run adds to a job of cluster version 14. */
export const runGrowthMax14 = share.run + runTextsMax + pageBytes;
/** The most bytes that a run adds to its job, as both the current and the highest one. */
export const runGrowthMax = 2 * (share.runWithTerms + runTextsMax + share.jobControl) + pageBytes;

/**
 * A run counts with the longest error until it ends, and the current one with the request that may
 * follow it, and the highest with the job's failure, so that a full store can record its end.
 */
function jobBytes(name: string, job: JobRecord): number {
  const { schedule, paused, skipped = [], withdrawn } = job;
  const is14 = "retry" in job;
  const requests = is14 ? [job.trigger] : job.requests;
  const runs = is14
    ? job.runs
    : [job.highest, job.current, ...job.runs].filter((run) => run !== null);
  const texts = [name, schedule?.cron, schedule?.timeZone, is14 ? job.retry?.by : null];
  for (const one of [paused, ...requests]) texts.push(one?.by, one?.reason);
  const controls = [
    paused,
    ...skipped,
    ...requests,
    withdrawn,
    ...(is14 ? [] : [job.current, job.highest]),
  ];
  const ownBytes = share.job + controls.filter((one) => one != null).length * share.jobControl;
  const runBytes = runs.map(
    (run) =>
      (is14 ? share.run : share.runWithTerms) +
      runTexts(run) +
      (run.end === null ? jobErrorBytesMax : textBytes(run.end.error)),
  );
  return inPages(ownBytes + sum(texts.map((text) => textBytes(text ?? null))) + sum(runBytes));
}

type Asked = Pick<ReleaseAsked, "name" | "by" | "reason">;

/** The most bytes that a release request to this many holders adds. */
export function askGrowth(holders: number, asked: Asked): number {
  return share.changes + pageBytes + holders * (share.change + 2 * askedBytes(asked));
}

function askedBytes({ name, by, reason }: Asked): number {
  return share.asked + textBytes(name) + textBytes(by) + textBytes(reason);
}

/** Bytes that a version counts for in a row whose key is `key` and `moreKeyBytes`. */
export function versionBytes(key: string, version: Version, moreKeyBytes = 0): number {
  const { value, contentType, author, comment, rollout, metadata } = version;
  let bytes = share.version + moreKeyBytes + textBytes(key) + value.length;
  bytes += textBytes(contentType);
  if (author !== null) bytes += textBytes(author);
  if (comment !== null) bytes += textBytes(comment);
  if (rollout !== undefined) bytes += rolloutBytes(rollout);
  if (metadata !== undefined) bytes += textBytes(JSON.stringify(metadata));
  return inPages(bytes);
}

/** Bytes of what a deletion in the change log says besides its key and its cause. */
export function deletionNoteBytes(deletion: {
  readonly review?: Review;
  readonly override?: Override;
  readonly author?: string | null;
}): number {
  const { review, override, author = null } = deletion;
  return reviewBytes(review) + textBytes(override?.reason ?? null) + textBytes(author);
}

function reviewBytes(review: Review | undefined): number {
  return review === undefined ? 0 : textBytes(JSON.stringify(review));
}

function rolloutBytes({ value, steps, labels, healthKey }: Rollout): number {
  const texts = labels
    .flat()
    .reduce((bytes, text) => bytes + textBytes(text), textBytes(healthKey));
  return share.rollout + steps.length * share.step + texts + value.byteLength;
}

/** A set also counts the holds that it lacks, because no quota is checked when it gets them. */
function setBytes({ set, owner }: WaiterRecord): number {
  const hold = share.lock + share.hold + share.holding + holdingKeyBytes + textBytes(owner);
  const bytes = set?.names.map((name, at) => {
    const nameBytes = textBytes(name);
    return nameBytes + (set.fences[at] === null ? hold + 2 * nameBytes : 0);
  });
  return sum(bytes ?? []);
}

function holdBytes(hold: LockHold): number {
  return share.hold + holdTexts(hold) + termBytes(hold);
}

/** What one revision adds to its row in `changes`. */
export function changeRecordBytes({ changes }: ChangeRecord): number {
  let bytes: number = share.changes;
  for (const change of changes) bytes += changeBytes(change);
  return inPages(bytes);
}

function changeBytes(change: StoredChange): number {
  switch (change.kind) {
    case "configPut":
      return share.change + textBytes(change.key);
    case "configDeleted":
      return share.change + textBytes(change.key) + deletionNoteBytes(change);
    case "leaseGranted":
      return share.change + textBytes(change.owner);
    case "leaseEnded":
      return share.change;
    case "lockGranted":
    case "lockUpdated":
    case "lockQueued":
      return share.change + textBytes(change.name) + textBytes(change.owner);
    case "lockReleaseAsked":
      return share.change + askedBytes(change);
    case "lockReleased":
      return share.change + textBytes(change.name) + textBytes(change.comment ?? null);
    case "lockDequeued":
      return share.change + textBytes(change.name);
    case "memberAdded":
      return share.change + textBytes(change.address.peerUrl) + textBytes(change.address.apiUrl);
    case "memberPromoted":
    case "memberRemoved":
      return share.change;
    default:
      return unreachable(change);
  }
}

function inPages(bytes: number): number {
  return bytes <= rowBytesInPage ? bytes : Math.ceil(bytes / pageBytes) * pageBytes;
}

const beyondAscii = /[\u0080-\uffff]/;

/** UTF-8 bytes; a lone surrogate counts as what replaces it. */
export function textBytes(text: string | null): number {
  if (text === null) return 0;
  let bytes = text.length;
  if (!beyondAscii.test(text)) return bytes;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) bytes += unit >= 0x800 ? 2 : 1;
  }
  return bytes;
}
