/**
 * Composes the key of every table. Keys are flat strings in code point order. Numbers have a fixed
 * width so that they sort as numbers. Parts are separated by U+0001, which no name can contain and
 * which sorts below every character that a name can contain.
 */
import { violated } from "../../base/assert.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import type { AuditRing } from "../audit.ts";
import { numbersPerRow, revisionsPerSpan } from "../limits.ts";
import {
  type LeaseId,
  leaseIdAt,
  type Revision,
  type Ticket,
  toRevision,
  toTicket,
} from "../types.ts";
import type { KeyRange } from "./tables.ts";

/** The only row of `meta`. */
export const metaKey = "state";
/** `members`: the current membership. */
export const membersKey = "current";
/**
 * `members`: the membership before the first entry. It sorts after `membersKey`, which readers of a
 * damaged store then find first.
 */
export const initialMembersKey = "genesis";

const separator = "\u0001";
/** Follows the separator directly, so it bounds all keys that begin with a part. */
const afterSeparator = "\u0002";
/** Enough for every safe integer. */
const digits = 16;

/** `padStart` would build its padding anew for each key. */
const zeros: readonly string[] = Array.from({ length: digits }, (_, count) => "0".repeat(count));

function fixed(value: number): string {
  const text = String(value);
  return (zeros[digits - text.length] ?? "") + text;
}

/**
 * `fixed` with a cache of two results, for the two ends of a queue. A Map finds the same string
 * without hashing it again.
 */
function cachedFixed(): (value: number) => string {
  let newer = { value: -1, text: "" };
  let older = newer;
  return (value) => {
    if (value === newer.value) return newer.text;
    const found = value === older.value ? older : { value, text: fixed(value) };
    older = newer;
    newer = found;
    return newer.text;
  };
}
const spanName = cachedFixed();
const changesName = cachedFixed();
const versionsName = cachedFixed();
const requestsName = cachedFixed();
/** All commands of an entry have the same time. */
const dueName = cachedFixed();

/** The first revision of a span, which names it. */
function spanOf(revision: number): number {
  return revision - (revision % revisionsPerSpan);
}

/** The area of `history` that holds the rows below the window. Every other area is a span. */
export const keptArea = "kept";

/** The areas of `history` that may hold a version that ended after `after`, oldest first. */
export function historyAreas(
  after: Revision,
  window: { readonly revision: Revision; readonly compactRevision: Revision },
): string[] {
  const areas = after < window.compactRevision ? [keptArea] : [];
  const first = spanOf(Math.max(after, window.compactRevision) + 1);
  for (let span = first; span <= window.revision; span += revisionsPerSpan) areas.push(fixed(span));
  return areas;
}

/** `history`: the version of a key that the change at `endRevision` superseded or deleted. */
export function historyKey(key: string, endRevision: Revision): string {
  return `${spanName(spanOf(endRevision))}${separator}${key}${separator}${fixed(endRevision)}`;
}
/** The key in a key of `history`. */
export function parseHistoryName(row: string): string {
  return splitKey(splitKey(row).after).before;
}
/** The end revision in a key of `history`. */
export function parseHistoryEnd(row: string): Revision {
  return toRevision(Number(splitKey(splitKey(row).after).after.slice(0, digits)));
}
/** The rows of one key in an area that ended at `revision` or earlier. */
export function endedUpTo(area: string, key: string, revision: Revision): KeyRange {
  const own = `${area}${separator}${key}${separator}`;
  return { from: own, below: own + fixed(revision + 1) };
}
/** The rows of one key in an area that ended after `revision`. */
export function endedAfter(area: string, key: string, revision: Revision): KeyRange {
  const own = `${area}${separator}${key}`;
  return { from: `${own}${separator}${fixed(revision + 1)}`, below: own + afterSeparator };
}
/** The rows in an area from `key` on, or after it if it is `passed`. */
export function historyFrom(area: string, key: string, passed: boolean): KeyRange {
  return {
    from: `${area}${separator}${key}${passed ? afterSeparator : ""}`,
    below: area + afterSeparator,
  };
}

/** Bytes that `keptKey` adds to a config key. */
export const keptKeyBytes = keptArea.length + 3 * separator.length + 2 * digits;
/** `history`: a version that has been kept below the window since `sinceMs`. */
export function keptKey(
  key: string,
  { endRevision, sinceMs }: { readonly endRevision: Revision; readonly sinceMs: ClusterTimeMs },
): string {
  return `${keptArea}${separator}${key}${separator}${fixed(endRevision)}${separator}${fixed(sinceMs)}`;
}
/** When such a version left the window. */
export function parseKeptSince(row: string): ClusterTimeMs {
  return toClusterTimeMs(Number(row.slice(-digits)));
}
/** All kept versions, by key and then by their end. */
export const keptRows = { from: keptArea + separator, below: keptArea + afterSeparator } as const;

/** `deletions`: by revision, then by key. */
export function deletionKey(key: string, endRevision: Revision): string {
  return `${fixed(endRevision)}${separator}${key}`;
}
/** The config key in a key of `deletions`. */
export function parseDeletionName(row: string): string {
  return splitKey(row).after;
}

/**
 * `reviews`. The first letter tells the kind of row, so that heads and decisions can be scanned.
 */
export const changeRequestRowKeys = {
  head: (id: Revision) => `h${fixed(id)}`,
  heads: (below: Revision): KeyRange => ({ from: "h", below: `h${fixed(below)}` }),
  parseHead: (row: string) => toRevision(Number(row.slice(1))),
  key: (id: Revision, key: string) => `k${fixed(id)}${key}`,
  keys: (id: Revision): KeyRange => ({ from: `k${fixed(id)}`, below: `k${fixed(id + 1)}` }),
  parseKey: (row: string) => row.slice(1 + digits),
  step: (id: Revision, revision: Revision) => `s${fixed(id)}${fixed(revision)}`,
  steps: (id: Revision): KeyRange => ({ from: `s${fixed(id)}`, below: `s${fixed(id + 1)}` }),
  decision: (atMs: ClusterTimeMs, id: Revision) => `d${fixed(atMs)}${fixed(id)}`,
  decisions: (fromMs: ClusterTimeMs): KeyRange => ({ from: `d${fixed(fromMs)}`, below: "e" }),
  parseDecision: (row: string) => ({
    clusterTimeMs: toClusterTimeMs(Number(row.slice(1, 1 + digits))),
    id: toRevision(Number(row.slice(1 + digits))),
  }),
} as const;

/** The only row of `summary`. */
export const summaryKey = "marks";

/** `horizons`. A row's key starts with the key of each wider row. No key can be empty. */
export const horizonKeys = {
  under: (prefix: string) => `/${prefix}`,
  /** The keys in a folder, without those in its subfolders. */
  directlyIn: (folder: string) => `/${folder}${separator}`,
  exactly: (key: string) => `/${key}${afterSeparator}`,
} as const;

/** `shares`: one row for each subfolder of `parent`, and another that sorts them by size. */
export const shareKeys = {
  share: (parent: string, name: string) => `/${parent}${separator}${name}`,
  rank: (parent: string, bytes: number, name: string) =>
    `#${parent}${separator}${fixed(bytes)}${name}`,
  ranks: (parent: string): KeyRange => ({
    from: `#${parent}${separator}`,
    below: `#${parent}${afterSeparator}`,
  }),
  parseRankName: (row: string) => splitKey(row).after.slice(digits),
} as const;

/** A config key up to and including its last slash. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/") + 1);
}

/** The longest prefix of both keys. It never ends within a surrogate pair. */
export function commonPrefix(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a.codePointAt(length) === b.codePointAt(length)) length += 1;
  return a.slice(0, length);
}

/** `versions`: the chunk for the versions that `endRevision` and its neighbours ended. */
export function versionsKey(endRevision: Revision): string {
  return versionsName(endRevision - (endRevision % numbersPerRow));
}

/** `changes`: the row that has the changes of `revision`, with those of its neighbours. */
export function changesKey(revision: Revision): string {
  return changesName(revision - (revision % numbersPerRow));
}

/** `leases`, in the order in which they were granted. */
export function leaseKey(leaseId: LeaseId): string {
  if (leaseId !== lastLease.id)
    lastLease = { id: leaseId, key: leaseId.slice(1).padStart(digits, "0") };
  return lastLease.key;
}
/** One command looks up its lease many times, and a Map hashes each new string again. */
let lastLease = { id: "", key: "" };

/** The inverse of `leaseKey`. */
export function parseLeaseKey(row: string): LeaseId {
  return leaseIdAt(toRevision(Number(row)));
}

/** `holdings`: a config key that is attached to a lease. */
export function configHoldingKey(leaseId: LeaseId, key: string): string {
  return `${leaseKey(leaseId)}${separator}c${key}`;
}
/** `holdings`: a lock that a lease holds or waits for. */
export function lockHoldingKey(leaseId: LeaseId, name: string): string {
  return `${leaseKey(leaseId)}${separator}l${name}`;
}
/** The config key or lock name in a key of `holdings`; the record says which. */
export function parseHoldingName(row: string): string {
  return splitKey(row).after.slice(1);
}
/** Everything attached to a lease: config keys first, then locks. */
export function holdingsOf(leaseId: LeaseId): KeyRange {
  return { from: leaseKey(leaseId) + separator, below: leaseKey(leaseId) + afterSeparator };
}

/** `waiters`: by lock, then in the order of the queue. */
export function waiterKey(name: string, ticket: Ticket): string {
  return `${name}${separator}${fixed(ticket)}`;
}
/** The lock's name in a key of `waiters`. */
export function lockOfWaiter(row: string): string {
  return row.slice(0, row.lastIndexOf(separator));
}
/** The queue of one lock, or what follows the waiter `after` in it. */
export function waitersOf(name: string, after: Ticket | null = null): KeyRange {
  return {
    from: after === null ? name + separator : waiterKey(name, toTicket(after + 1)),
    below: name + afterSeparator,
  };
}

/** What a deadline ends: a lock-delay, a lease or a wait. */
export type DeadlineOwner =
  | { readonly kind: "delay"; readonly name: string }
  | { readonly kind: "lease"; readonly leaseId: LeaseId }
  | { readonly kind: "waiter"; readonly name: string; readonly ticket: Ticket };

/** `deadlines`, of a lease. At the same time, leases sort before waiters. */
export function leaseDeadlineKey(deadlineMs: ClusterTimeMs, leaseId: LeaseId): string {
  return `${fixed(deadlineMs)}${separator}l${leaseKey(leaseId)}`;
}
/** `deadlines`, of a waiter. */
export function waiterDeadlineKey(
  deadlineMs: ClusterTimeMs,
  waiter: { readonly name: string; readonly ticket: Ticket },
): string {
  return `${fixed(deadlineMs)}${separator}w${fixed(waiter.ticket)}${separator}${waiter.name}`;
}
/** `deadlines`, of a lock-delay. At the same time, lock-delays sort first. */
export function delayDeadlineKey(deadlineMs: ClusterTimeMs, name: string): string {
  return `${fixed(deadlineMs)}${separator}d${name}`;
}
/** The inverse of the three keys of `deadlines`. */
export function parseDeadlineKey(row: string): {
  readonly deadlineMs: ClusterTimeMs;
  readonly owner: DeadlineOwner;
} {
  const { before, after } = splitKey(row);
  const deadlineMs = toClusterTimeMs(Number(before));
  const id = after.slice(1);
  if (after.startsWith("l"))
    return { deadlineMs, owner: { kind: "lease", leaseId: parseLeaseKey(id) } };
  if (after.startsWith("d")) return { deadlineMs, owner: { kind: "delay", name: id } };
  const waiter = splitKey(id);
  return {
    deadlineMs,
    owner: { kind: "waiter", name: waiter.after, ticket: toTicket(Number(waiter.before)) },
  };
}
/** The bound below which all keys of `deadlines` are due at `now`. */
export function deadlinesAfter(now: ClusterTimeMs): string {
  return dueName(now + 1);
}

/**
 * The position of an audit record: `number` counts all records from 1, and `numberInRing` counts
 * those of its ring.
 */
export type AuditPosition = { readonly number: number; readonly numberInRing: number };

/** `audit`: by ring, then by number. */
export function auditKey(ring: AuditRing, { number, numberInRing }: AuditPosition): string {
  return `${ring}${separator}${fixed(number)}${separator}${fixed(numberInRing)}`;
}
/** The position in a key of `audit`. */
export function parseAuditKey(row: string): AuditPosition {
  const { before, after } = splitKey(splitKey(row).after);
  return { number: Number(before), numberInRing: Number(after) };
}
/** The records of a ring with numbers above `after`, and below `before` unless that is null. */
export function auditRange(ring: AuditRing, after = 0, before: number | null = null): KeyRange {
  const own = ring + separator;
  return {
    from: own + fixed(after + 1),
    below: before === null ? ring + afterSeparator : own + fixed(before),
  };
}
/** `audit`: the caller that last requested a membership change. It is in no ring. */
export const membershipRequestKey = "asked";

/**
 * `requests` and `requestOrder`: the row that holds the request at this position in the order of
 * use, with its neighbours.
 */
export function requestsKey(order: number): string {
  return requestsName(order - (order % numbersPerRow));
}

/** The smallest key above `key`, for continuing a scan. */
export function keyAfter(key: string): string {
  return `${key}\u0000`;
}

/** The smallest key above all that start with `prefix`, or undefined if there is none. */
export function prefixEnd(prefix: string): string | undefined {
  const characters = [...prefix];
  while (characters.at(-1) === "\u{10FFFF}") characters.pop();
  const last = characters.pop()?.codePointAt(0);
  if (last === undefined) return undefined;
  // Surrogates are no code points of their own.
  return characters.join("") + String.fromCodePoint(last === 0xd7ff ? 0xe000 : last + 1);
}

function splitKey(row: string): { readonly before: string; readonly after: string } {
  const position = row.indexOf(separator);
  if (position < 0) violated(`key ${JSON.stringify(row)} has no parts`);
  return { before: row.slice(0, position), after: row.slice(position + 1) };
}
