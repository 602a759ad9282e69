/**
 * Lists what has changed under a prefix since a revision or a time, from the history of each key.
 * Unlike a watch, it reaches below the window of revisions. It costs one step for each key in the
 * scopes, which `changedScopes` has narrowed, and for each change that it finds.
 */
import { sampledPerKeyMax } from "../activity.ts";
import type { Scope } from "../caller.ts";
import type { ChangesCursor, KeyEvent, Since } from "../query.ts";
import type { Candidate } from "../reads/pages.ts";
import { readMeta } from "../state/meta.ts";
import type { Ending } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { type ConfigRecord, type Revision, toRevision } from "../types.ts";
import { changeAt } from "./change-log.ts";
import { isLater } from "./change-summary.ts";
import { discardedUpTo, endedVersions } from "./history.ts";
import { configAt, keysSince } from "./reads.ts";

type Search = {
  readonly since: Since;
  /** Whether to visit only the newest changes of each key. */
  readonly isSample: boolean;
  /** Called when a key's history ends before it reaches `since`. */
  readonly onGap: () => void;
  /** Called with the revision of a key's last put that is not later than `since`. */
  readonly onEarlier: (revision: Revision) => void;
};

/** No key has a control character. */
const separator = "\u0001";

/** In key order, each key's newest change first. */
export function* prefixChanges(
  tables: TableReader,
  {
    scopes,
    after,
    ...search
  }: Search & { readonly scopes: readonly Scope[]; readonly after: ChangesCursor | null },
): Generator<Candidate<KeyEvent>, void> {
  const { since, isSample } = search;
  // The position comes from a client's cursor.
  const isSelected = (key: string) =>
    scopes.some((one) => ("exact" in one ? one.exact === key : key.startsWith(one.prefix)));
  if (after !== null && after.revision !== null && isSelected(after.key)) {
    const { key, revision } = after;
    // A sample counts from the key's newest change, or each page would extend it.
    yield* isSample
      ? sampled(key, keyChanges(tables, key, tables.get("config", key), search), revision)
      : olderChanges(tables, after, configAt(tables, key, revision), search);
  }
  for (const [key, current] of keysSince(tables, {
    scopes,
    after: after?.key ?? null,
    revision: since.revision,
  })) {
    const changes = keyChanges(tables, key, current, search);
    yield* isSample ? sampled(key, changes) : changes;
  }
}

function* keyChanges(
  tables: TableReader,
  key: string,
  current: ConfigRecord | undefined,
  search: Search,
): Generator<Candidate<KeyEvent>, void> {
  if (current === undefined)
    yield* olderChanges(tables, { key, revision: null }, undefined, search);
  else if (isLater(current.modRevision, current.wallTimeMs, search.since)) {
    yield listed(current.modRevision, { kind: "configPut", key, record: current });
    yield* olderChanges(tables, { key, revision: current.modRevision }, current, search);
  } else {
    search.onEarlier(current.modRevision);
    yield passed(key);
  }
}

/** The first `changes` of a key, without those from `before` on, which an earlier page had. */
function* sampled(
  key: string,
  changes: Iterable<Candidate<KeyEvent>>,
  before = Number.POSITIVE_INFINITY,
): Generator<Candidate<KeyEvent>, void> {
  let count = 0;
  for (const change of changes) {
    const { revision } = parseChangesCursor(change.cursor);
    if (revision !== null && revision < before) yield change;
    if (++count === sampledPerKeyMax) break;
  }
  yield passed(key);
}

/** The changes of a key before a cursor. `written` is the version at the cursor, if any. */
function* olderChanges(
  tables: TableReader,
  { key, revision: before }: ChangesCursor,
  written: ConfigRecord | undefined,
  { since, onGap, onEarlier }: Search,
): Generator<Candidate<KeyEvent>, void> {
  const discarded = discardedUpTo(readMeta(tables), key);
  let newer = written;
  const hasPredecessor = () => newer !== undefined && newer.version > 1 && newer.leaseId === null;
  for (const { record, endRevision, ending } of endedVersions(tables, key, before)) {
    const isReplaced = newer?.modRevision === endRevision;
    if (!isReplaced && hasPredecessor()) onGap();
    const deletion =
      isReplaced || endRevision === before
        ? undefined
        : (ending ?? deletionAt(tables, key, endRevision));
    if (deletion !== undefined && isLater(endRevision, deletion.wallTimeMs, since)) {
      // The put that moved a permanent key onto a lease has left the window, and so is gone.
      if (deletion.reason === "leased") onGap();
      else
        yield listed(endRevision, {
          ...deletion,
          kind: "configDeleted",
          key,
          revision: endRevision,
          reason: deletion.reason,
        });
    }
    const isWanted = isLater(record.modRevision, record.wallTimeMs, since);
    if (!isWanted) onEarlier(record.modRevision);
    else if (endRevision <= discarded) onGap();
    newer = isWanted && endRevision > discarded ? record : undefined;
    if (newer === undefined) break;
    yield listed(record.modRevision, { kind: "configPut", key, record });
  }
  if (hasPredecessor()) onGap();
  yield passed(key);
}

/** A deletion from before long history is recorded only among the changes of its revision. */
function deletionAt(tables: TableReader, key: string, revision: Revision): Ending | undefined {
  const { changes = [], wallTimeMs = 0 } = changeAt(tables, revision) ?? {};
  for (const change of changes)
    if (change.kind === "configDeleted" && change.key === key)
      return { reason: change.reason, wallTimeMs, author: null };
  return undefined;
}

function listed(revision: Revision, event: KeyEvent): Candidate<KeyEvent> {
  return { cursor: event.key + separator + revision, rowsAhead: 1, read: () => event };
}

function passed(key: string): Candidate<KeyEvent> {
  return { cursor: key, rowsAhead: 1, read: () => null };
}

/** Parses a candidate's cursor. */
export function parseChangesCursor(cursor: string): ChangesCursor {
  const [key = "", revision] = cursor.split(separator);
  return { key, revision: revision === undefined ? null : toRevision(Number(revision)) };
}
