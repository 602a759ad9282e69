/**
 * Finds the keys that changed since a revision or a time, without visiting the others. The change
 * log names them exactly, but it covers only the window, and lock traffic makes it long. So apply
 * condenses it into a summary of limited size, which has a mark for the last change of each key.
 * When there are too many, old marks in the busiest prefixes merge into one for their common
 * prefix. A mark may thus cover keys that did not change, but no change lacks a mark.
 */
import { at } from "../../base/assert.ts";
import type { Scope } from "../caller.ts";
import { intersection } from "../identity/authorize.ts";
import { marksMax, marksPerPrefixMin, summarizedTogether } from "../limits.ts";
import type { Since } from "../query.ts";
import type { Draft } from "../state/draft.ts";
import { commonPrefix, keyAfter, summaryKey } from "../state/keys.ts";
import { takeChangedKeys } from "../state/layouts.ts";
import type { Mark, MetaRecord } from "../state/records.ts";
import { seekKey, type TableReader } from "../state/tables.ts";
import { type Revision, toRevision } from "../types.ts";
import { changeAt, recordsAfter, recordsBackFrom } from "./change-log.ts";

/** Starts the summary with one mark, which says that any key may have changed until now. */
export function beginSummary({ tables, meta, wallTimeMs }: Draft): void {
  const { revision } = meta;
  if (revision > 0)
    tables.put("summary", summaryKey, { marks: [["", true, revision, wallTimeMs]] });
  meta.summarizedRevision = revision;
  meta.unsummarizedChanges = 0;
  meta.latestWallTimeMs = wallTimeMs;
  meta.clockBehindRevision = revision;
}

/** Call it after each command, once the summary has begun. */
export function maintainSummary(draft: Draft): void {
  const { meta, wallTimeMs } = draft;
  if (wallTimeMs >= (meta.latestWallTimeMs ?? 0)) meta.latestWallTimeMs = wallTimeMs;
  else meta.clockBehindRevision = meta.revision;
  const revisions = meta.revision - (meta.summarizedRevision ?? 0);
  if (Math.max(revisions, meta.unsummarizedChanges ?? 0) >= summarizedTogether) summarize(draft);
}

/** Brings the summary up to the newest revision. No change may leave the window before that. */
export function summarize(draft: Draft): void {
  const { tables, meta } = draft;
  const { summarizedRevision = meta.revision, unsummarizedChanges = 0 } = meta;
  meta.summarizedRevision = meta.revision;
  meta.unsummarizedChanges = draft.transaction?.changes.length ?? 0;
  if (unsummarizedChanges === 0) return;

  const newer = new Map<string, Mark>();
  const records = recordsAfter(tables, summarizedRevision, meta.revision, takeChangedKeys);
  for (const { revision, wallTimeMs, keys } of records)
    for (const key of keys)
      newer.set(key, [key, false, revision, Math.max(wallTimeMs, newer.get(key)?.[3] ?? 0)]);
  const older = (tables.get("summary", summaryKey)?.marks ?? []).filter((mark) => {
    const next = mark[1] ? undefined : newer.get(mark[0]);
    // The clock of a later leader may be behind.
    if (next !== undefined && next[3] < mark[3])
      newer.set(mark[0], [next[0], false, next[2], mark[3]]);
    return next === undefined;
  });
  const marks = [...older, ...newer.values()].sort((a, b) => a[2] - b[2]);
  tables.put("summary", summaryKey, { marks: condense(marks, marksMax) });
  draft.work += unsummarizedChanges / 16;
}

/**
 * Reduces marks to at most `budget`. They are grouped by the character after their common prefix.
 * Small groups stay whole, and the others get equal parts of what is left (max-min fairness).
 */
function condense(marks: readonly Mark[], budget: number): readonly Mark[] {
  if (marks.length <= budget) return marks;
  const { length } = merged(marks)[0];
  const groups = new Map<number | undefined, Mark[]>();
  for (const mark of marks) {
    const next = mark[0].codePointAt(length);
    const group = groups.get(next);
    if (group === undefined) groups.set(next, [mark]);
    else group.push(mark);
  }
  const bySize = [...groups.values()].sort((a, b) => a.length - b.length);
  let [left, part] = [budget, 0];
  for (const [index, group] of bySize.entries()) {
    part = Math.floor(left / (bySize.length - index));
    if (group.length > part) break;
    left -= group.length;
  }
  if (part >= marksPerPrefixMin && bySize.length > 1)
    return bySize.flatMap((group) => condense(group, part));

  // Smaller parts could not hold the changes of one transaction. So half of the budget goes to the
  // newest marks, whatever their group.
  const half = Math.floor(budget / 2);
  const newest = new Set(marks.slice(-half));
  const parts = bySize.length > half ? [marks] : bySize;
  const keptMax = Math.floor(half / parts.length) - 1;
  return parts.flatMap((group) => {
    const count = group.filter((mark) => !newest.has(mark)).length - keptMax;
    return count > 1 ? [merged(group.slice(0, count)), ...group.slice(count)] : group;
  });
}

/** One mark that covers all of `marks`. */
function merged(marks: readonly Mark[]): Mark {
  let [prefix, , revision, wallTimeMs] = at(marks, 0);
  for (const mark of marks) {
    if (!mark[0].startsWith(prefix)) prefix = commonPrefix(prefix, mark[0]);
    if (mark[2] > revision) revision = mark[2];
    if (mark[3] > wallTimeMs) wallTimeMs = mark[3];
  }
  return [prefix, true, revision, wallTimeMs];
}

/** Whether a change at this revision and time is one of those since `since`. */
export function isLater(revision: Revision, wallTimeMs: number, since: Since): boolean {
  return revision > since.revision && wallTimeMs > since.wallTimeMs;
}

/** Changes that a read takes from the log when the summary is too coarse: a few milliseconds. */
const loggedChangesMax = 4 * summarizedTogether;

type Changed = {
  /** Disjoint and in key order. They hold every key that changed, and maybe others. */
  readonly scopes: readonly Scope[];
  /** A revision that is known not to be later than `since`, or 0. */
  readonly earlier: Revision;
};

/** Keys that a sample takes from under all merged marks together. Each costs a seek. */
const sampledMergedKeysMax = 128;

/**
 * Narrows `scopes`, which are disjoint and under `prefix`, to what changed since `since`. A sample
 * has only a few keys for each merged mark. The summary thus limits its size, and shares it fairly
 * between busy and quiet prefixes.
 */
export function changedScopes(
  tables: TableReader,
  meta: MetaRecord,
  request: {
    readonly prefix: string;
    readonly scopes: readonly Scope[];
    readonly since: Since;
    readonly isSample?: boolean;
  },
): Changed {
  const { prefix, scopes, since } = request;
  const { summarizedRevision, compactRevision, clockBehindRevision = meta.revision } = meta;
  const keys = new Set<string>();
  let [unread, logged] = [meta.revision, 0];
  const isOver = (revision: number, wallTimeMs = Number.POSITIVE_INFINITY) =>
    revision <= since.revision ||
    (wallTimeMs <= since.wallTimeMs && revision > clockBehindRevision);
  /** Reads the log backwards, and returns whether it has reached `since`. */
  const readLog = (downTo: number, changesMax: number): boolean => {
    for (const { revision, wallTimeMs, changes } of recordsBackFrom(tables, unread, downTo)) {
      if (isOver(revision, wallTimeMs)) return true;
      if (logged >= changesMax) return false;
      for (const change of isLater(revision, wallTimeMs, since) ? changes : [])
        if ("key" in change && change.key.startsWith(prefix)) keys.add(change.key);
      unread = toRevision(revision - 1);
      logged += changes.length;
    }
    return isOver(unread);
  };
  const narrowed = (marked: readonly Scope[], earlier: Revision): Changed => ({
    scopes: intersection(scopes, [...marked, ...[...keys].map((exact) => ({ exact }))]),
    earlier,
  });

  const marked: Scope[] = [];
  let earlier = toRevision(0);
  if (summarizedRevision === undefined) marked.push({ prefix });
  else {
    const downTo = Math.max(summarizedRevision, since.revision);
    if (readLog(downTo, Number.POSITIVE_INFINITY)) return narrowed([], unread);
    const { marks = [] } = tables.get("summary", summaryKey) ?? {};
    for (const [name, isPrefix, revision, wallTimeMs] of marks) {
      if (!isLater(revision, wallTimeMs, since)) earlier = toRevision(Math.max(earlier, revision));
      else if (name.startsWith(prefix)) marked.push(isPrefix ? { prefix: name } : { exact: name });
      else if (isPrefix && prefix.startsWith(name)) marked.push({ prefix });
    }
  }
  if (marked.every((scope) => "exact" in scope)) return narrowed(marked, earlier);
  if (request.isSample === true) {
    const wide = intersection(
      scopes,
      marked.filter((scope) => "prefix" in scope),
    );
    return narrowed(
      [...marked.filter((scope) => "exact" in scope), ...firstKeys(tables, wide)],
      earlier,
    );
  }

  const oldest = toRevision(Math.max(compactRevision, meta.revision - loggedChangesMax));
  const isInReach =
    isOver(oldest) || isOver(oldest + 1, changeAt(tables, toRevision(oldest + 1))?.wallTimeMs);
  return isInReach && readLog(Math.max(oldest, since.revision), loggedChangesMax)
    ? narrowed([], unread)
    : narrowed(marked, earlier);
}

/** The first current keys of each scope, in equal parts. */
function* firstKeys(tables: TableReader, scopes: readonly Scope[]): Generator<Scope, void> {
  const visited = scopes.slice(0, sampledMergedKeysMax);
  const part = Math.floor(sampledMergedKeysMax / visited.length);
  for (const scope of visited) {
    if ("exact" in scope) {
      yield scope;
      continue;
    }
    for (let [from, count] = [scope.prefix, 0]; count < part; count++) {
      const key = seekKey(tables, "config", { from });
      if (key === undefined || !key.startsWith(scope.prefix)) break;
      yield { exact: key };
      from = keyAfter(key);
    }
  }
}
