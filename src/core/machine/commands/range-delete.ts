import { err, ok, type Result } from "../../base/result.ts";
import type { Permissions } from "../caller.ts";
import type { CommandError, OutcomeOf, RangeDelete } from "../command.ts";
import { hasMoved } from "../config/change-request-records.ts";
import { withApprovals } from "../config/change-requests.ts";
import { taggedOverride, withOverrides } from "../config/overrides.ts";
import { policyError } from "../config/policies.ts";
import { rangeDeletePermissions } from "../identity/permissions.ts";
import { liveLease } from "../leases/due.ts";
import {
  nameBytesMax,
  rangeDeleteBytesMax,
  rangeDeleteKeyBytesMax,
  rangeDeleteKeysMax,
  rangeDeletePartKeysMax,
  transactionWritesMax,
} from "../limits.ts";
import { readLock } from "../locks/locks.ts";
import type { Query } from "../query.ts";
import { begin, commit, type Draft, valueBytesPerRow } from "../state/draft.ts";
import { keyAfter, prefixEnd } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import { scanCached } from "../state/scans.ts";
import { compareKeys, type TableReader } from "../state/tables.ts";
import { textBytes } from "../state/usage.ts";
import { type ConfigRecord, type LeaseId, valueBytesOf } from "../types.ts";
import { compactionWorkSinceVersion } from "../versions.ts";
import { currentVersion, writeDelete } from "./config-commands.ts";
import type { CommandDefinition } from "./definition.ts";
import * as field from "./fields.ts";

/**
 * The ends of a range need not be valid keys: they may be empty, have control characters, and be
 * one character longer.
 */
const endBytesMax = nameBytesMax + 8;

export const configDeleteRange: CommandDefinition<"configDeleteRange"> = {
  tag: 29,
  fields: field.fields({
    prefix: field.text(0, endBytesMax),
    from: field.text(0, endBytesMax),
    below: field.textOrNull(0, endBytesMax),
    unchangedSince: field.nullable(field.revision),
    guard: field.nullable(field.guard),
  }),
  taggedFields: field.taggedFields({
    inParts: { tag: 1, codec: field.present },
    override: taggedOverride,
  }),
  permissions: rangeDeletePermissions,
  deletedPrefix: ({ prefix }) => prefix,
  fingerprinted: (body) => (body.inParts && body.below ? { ...body, below: "" } : undefined),
  movedBytes: bytesInRange,
  apply: deleteRange,
};

function bytesInRange(range: RangeDelete, tables: TableReader, bytesMax: number): number {
  const { prefix, from, below } = range;
  const start = compareKeys(from, prefix) > 0 ? from : prefix;
  if (below !== null && compareKeys(start, below) >= 0) return 0;

  let keysLeft = range.inParts ? rangeDeletePartKeysMax : rangeDeleteKeysMax;
  let bytes = 0;
  for (const [key, record] of scanCached(tables, start, below ?? prefixEnd(prefix))) {
    if (!key.startsWith(prefix)) break;
    bytes += valueBytesOf(record);
    if (bytes >= bytesMax || --keysLeft === 0) break;
  }
  return bytes;
}

type Deletion = { readonly key: string; readonly previous: ConfigRecord };

/**
 * The keys to delete, in order. `due` are the other keys in the range: their lease has ended, so
 * they already count as deleted. `more` says that the plan is a part, and leaves keys.
 */
type Plan = {
  readonly deletions: readonly Deletion[];
  readonly due: readonly string[];
  readonly more: boolean;
};

type State = {
  readonly tables: TableReader;
  readonly meta: MetaRecord;
  readonly granted: Permissions;
};

const limits = {
  keysMax: rangeDeleteKeysMax,
  bytesMax: rangeDeleteBytesMax,
  keyBytesMax: rangeDeleteKeyBytesMax,
};

/**
 * Deletes all keys in a range in one revision, or none. An empty range succeeds without a new
 * revision.
 */
function deleteRange(draft: Draft, command: RangeDelete): OutcomeOf<"configDeleteRange"> {
  const plan = planRangeDelete(draft, command, (bytes) => {
    draft.work += bytes / valueBytesPerRow;
  });
  if (!plan.ok) return plan;
  const { deletions, due, more } = plan.value;
  // These go first, so that the range is empty at the returned revision.
  for (const key of due) currentVersion(draft, key);
  if (deletions.length > 0) {
    const transaction = begin(draft);
    for (const deletion of deletions) writeDelete(draft, transaction, deletion);
    commit(draft, transaction);
  }
  return ok({
    deleted: deletions.length,
    revision: draft.meta.revision,
    ...(more ? { more } : {}),
  });
}

/**
 * Finds what a range delete would do, or why it fails, without changing anything. A dry run calls
 * this too, so it predicts the same errors. The scan stops at the first key past a limit, and
 * reports the size of each value that it reads to `onRead`.
 */
export function planRangeDelete(
  state: State,
  command: RangeDelete,
  onRead?: (bytes: number) => void,
): Result<Plan, CommandError> {
  const { tables, meta } = state;
  const { prefix, from, below, unchangedSince, guard } = command;
  const isLive = (leaseId: LeaseId | null) =>
    leaseId === null || liveLease(tables, leaseId, meta.clusterTimeMs) !== undefined;
  if (guard !== null) {
    const holders = readLock(tables, guard.name).holders.filter(({ leaseId }) => isLive(leaseId));
    if (!holders.some(({ fence }) => fence === guard.fence))
      return err({ kind: "notHolder", fence: holders[0]?.fence ?? null });
  }
  if (unchangedSince !== null && unchangedSince > meta.revision)
    return err({ kind: "futureRevision", revision: meta.revision });
  const found: Deletion[] = [];
  let bytes = 0;
  let keyBytes = 0;
  let more = false;
  for (const [key, previous] of scanCached(tables, compareKeys(from, prefix) > 0 ? from : prefix)) {
    if (!key.startsWith(prefix) || (below !== null && compareKeys(key, below) >= 0)) break;
    bytes += valueBytesOf(previous);
    keyBytes += textBytes(key);
    onRead?.(valueBytesOf(previous));
    const keys = found.length + 1;
    more =
      keys > limits.keysMax ||
      keyBytes > limits.keyBytesMax ||
      (keys > transactionWritesMax && bytes > limits.bytesMax);
    if (more) break;
    found.push({ key, previous });
  }
  if (more && command.inParts !== true) return err({ kind: "rangeTooLarge", ...limits });
  if (more && meta.clusterVersion >= compactionWorkSinceVersion)
    found.splice(rangeDeletePartKeysMax);

  const deletions: Deletion[] = [];
  const due: string[] = [];
  for (const deletion of found) {
    if (isLive(deletion.previous.leaseId)) deletions.push(deletion);
    else due.push(deletion.key);
  }
  const changed = deletions.find(
    ({ previous }) => unchangedSince !== null && previous.modRevision > unchangedSince,
  );
  if (changed !== undefined)
    return err({ kind: "revisionMismatch", actual: changed.previous.modRevision });
  const approved = withApprovals(state, deletions, (target) => !hasMoved(state, target));
  const marked = withOverrides(state, approved, command.override);
  if (!marked.ok) return marked;
  const rejection = policyError(
    state,
    marked.value,
    () => unchangedSince !== null || guard !== null,
  );
  return rejection === undefined ? ok({ deletions: marked.value, due, more }) : err(rejection);
}

/**
 * Where the next part of a prefix must end to delete at most `bytesMax` of values, or one larger
 * value. Null if the limits of `planRangeDelete` ensure that already. Also null for a prefix that
 * fits one delete, which stays atomic unless an earlier part has left it behind.
 *
 * Each part begins at the start of the prefix, so keys that clients write again could fill every
 * part. A part therefore takes those in addition, and as many further bytes of the keys that
 * follow.
 */
export function deletePartEnd(
  tables: TableReader,
  { prefix, bytesMax, lastPart }: PartQuery,
): string | null {
  const below = prefixEnd(prefix);
  const range = { from: prefix, ...(below !== undefined && { below }), isKeysOnly: true } as const;
  const firstKeys = [...tables.range("config", { ...range, limit: transactionWritesMax + 1 })];
  const deletedBelow = progressOf(tables, { prefix, lastPart });
  let end: string | null = null;
  let maySplit = deletedBelow !== "";
  let [keys, bytes, keyBytes, repeatedBytes] = [0, 0, 0, 0];
  let isFirstNew = true;
  for (const [key, record] of scanCached(tables, prefix, below)) {
    maySplit ||= record.createRevision <= (lastPart?.revision ?? 0);
    if (!maySplit && firstKeys.length <= transactionWritesMax) return null;
    keys += 1;
    bytes += valueBytesOf(record);
    keyBytes += textBytes(key);
    maySplit ||= keys > limits.keysMax || bytes > limits.bytesMax || keyBytes > limits.keyBytesMax;

    const fits = isFirstNew || bytes <= bytesMax + 2 * repeatedBytes;
    if (compareKeys(key, deletedBelow) < 0) repeatedBytes = bytes;
    else isFirstNew = false;
    if (!fits && maySplit) return end;
    if (fits && keys <= rangeDeletePartKeysMax) end = keyAfter(key);
    // Apply ends the part here at the latest.
    if (keys > limits.keysMax || (keys > transactionWritesMax && bytes > limits.bytesMax)) break;
  }
  return null;
}

type PartQuery = Extract<Query, { readonly kind: "deletePartEnd" }>;

/** Where the last part ended, if a key that it left still follows. Otherwise the empty string. */
function progressOf(
  tables: TableReader,
  { prefix, lastPart }: Pick<PartQuery, "prefix" | "lastPart">,
): string {
  if (!lastPart?.below) return "";
  const [next] = scanCached(tables, lastPart.below, prefixEnd(prefix));
  return next !== undefined && next[1].createRevision <= lastPart.revision ? lastPart.below : "";
}
