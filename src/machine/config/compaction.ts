/**
 * This file slides the window of old revisions. Passing the change at revision s drops what it superseded, then the change:
 * from then on s is the oldest state that can be read. Every entry does a bounded share of the work, the same on all nodes. Versions that
 * policies keep for longer go first when room is short.
 */
import { assert } from "../../base/assert.ts";
import {
  compactedBytesPerEntryMax,
  compactedPerEntryMax,
  historyBytesMax,
  revisionsKeptMax,
  revisionsPinnedMax,
  transactionWritesMax,
} from "../limits.ts";
import type { Draft, MetaDraft } from "../state/draft.ts";
import { changesKey, historyKey } from "../state/keys.ts";
import type { StoredChange } from "../state/records.ts";
import { changeRecordBytes } from "../state/usage.ts";
import { type Revision, toRevision } from "../types.ts";
import { oldestChangesSinceVersion } from "../versions.ts";
import { dropKept, keepVersion, reviewKept } from "./kept-versions.ts";

/** Compacts until the window is within its bounds or the share of this entry is done. */
export function compact(draft: Draft): void {
  const { meta } = draft;
  let [rows, bytes] = [0, 0];
  while (rows < compactedPerEntryMax && bytes < compactedBytesPerEntryMax) {
    const isWithinBounds = keepsOldest(meta) && meta.historyBytes <= historyBytesMax;
    if (isWithinBounds && !isShort(meta)) break;
    const freed = isWithinBounds ? dropOldest(draft) : passNextChange(draft);
    if (freed === undefined) break;
    rows += freed.steps;
    bytes += freed.bytes;
  }
  reviewKept(draft, { rows, bytes });
}

/** Whether the oldest change stays: it is in the window, or a watcher needs it and the hard cap allows that. */
function keepsOldest({ revision, compactRevision, compactTo, pins, clusterTimeMs }: MetaDraft): boolean {
  if (compactTo !== undefined && compactTo > compactRevision) return false;
  const kept = revision - compactRevision;
  if (kept <= revisionsKeptMax) return true;
  const isPinned = pins?.some((pin) => pin.revision <= compactRevision && pin.deadlineMs > clusterTimeMs) === true;
  return isPinned && kept <= revisionsPinnedMax;
}

/** The bytes of values that were dropped, and how many steps that counts for in the limits of one entry. */
type Dropped = { readonly bytes: number; readonly steps: number };

/** Drops some of the past to make room. Returns undefined when there is no past. */
export function dropOldest(draft: Draft): Dropped | undefined {
  const bytes = dropKept(draft);
  return bytes === undefined ? passNextChange(draft) : { bytes, steps: 1 };
}

/**
 * Whether the past takes more than half of what the present leaves: there must always be room for a delete, which moves bytes to history.
 */
function isShort({ quotaBytes, usedBytes, pastBytes }: MetaDraft): boolean {
  return pastBytes > Math.max(0, quotaBytes - (usedBytes - pastBytes)) / 2;
}

/** Makes the next revision the oldest state that can be read, if there is one. */
export function passNextChange(draft: Draft): Dropped | undefined {
  const { tables, meta } = draft;
  if (meta.compactRevision === meta.revision) return undefined;
  const before = meta.historyBytes;
  const revision = toRevision(meta.compactRevision + 1);
  const key = changesKey(revision);
  const row = tables.get("changes", key) ?? [];
  const [record, later] = [row[0], row.slice(1)];
  assert(record?.revision === revision, `change ${revision} is missing, and compaction stands at ${meta.compactRevision}`);
  for (const change of record.changes) dropSuperseded(draft, { change, revision });
  tables.replace("changes", key, { record: later.length === 0 ? undefined : later, growth: -changeRecordBytes(record) });
  meta.compactRevision = revision;
  // Only a range delete has this many changes. Every other revision must stay one step, as it is in earlier cluster versions.
  const { length } = record.changes;
  const steps = length > 2 * transactionWritesMax ? Math.ceil(length / transactionWritesMax) : 1;
  // The counters are written with every checkpoint, so they do not take a large record.
  const isKept = revision === meta.compactTo && steps === 1 && meta.clusterVersion >= oldestChangesSinceVersion;
  if (isKept) meta.oldestChanges = record;
  else if (meta.oldestChanges !== undefined) delete meta.oldestChanges;
  return { bytes: before - meta.historyBytes, steps };
}

function dropSuperseded(draft: Draft, passed: { readonly change: StoredChange; readonly revision: Revision }): void {
  const { change, revision } = passed;
  if (change.kind !== "configPut" && change.kind !== "configDeleted") return;
  const { key, superseded } = change;
  if (superseded === null) return;
  if (!isShort(draft.meta)) keepVersion(draft, key, revision);
  draft.tables.replace("history", historyKey(key, revision), { record: undefined, growth: -superseded.rowBytes });
  draft.meta.historyBytes -= superseded.valueBytes;
}
