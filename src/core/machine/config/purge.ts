/**
 * Erases the values of past versions. A purged version stays as a stub that records the purge,
 * because it is a link in its key's chain. A query finds the versions, which may take a scan of all
 * chunks. The command names them, so its work is small.
 */
import { err, ok } from "../../base/result.ts";
import { type Chunk, ChunkAppender, ChunkReader, mapChunk } from "../../bytes/chunks.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, Outcome, OutcomeOf } from "../command.ts";
import { audit } from "../identity/audit-trail.ts";
import { checkPermissions } from "../identity/authorize.ts";
import { one } from "../identity/permissions.ts";
import { nameBytesMax } from "../limits.ts";
import { retains } from "../policies.ts";
import type { Purgeable, Query } from "../query.ts";
import type { Candidate } from "../reads/pages.ts";
import { policyRoot, stagedRoot } from "../rule-keys.ts";
import { type Draft, valueBytesPerRow } from "../state/draft.ts";
import {
  endedAfter,
  historyAreas,
  historyKey,
  keptArea,
  keptKeyBytes,
  keyAfter,
  parseHistoryEnd,
  versionsKey,
} from "../state/keys.ts";
import { packEndedVersion, takeVersion } from "../state/layouts.ts";
import type { HistoryRecord, MetaRecord } from "../state/records.ts";
import { scan } from "../state/scans.ts";
import type { TableReader } from "../state/tables.ts";
import { rowBytes, textBytes, versionBytes } from "../state/usage.ts";
import { type ConfigRecord, isPurged, type Revision, toRevision, valueBytesOf } from "../types.ts";
import { countKept } from "./kept-versions.ts";
import { isSameBytes } from "./key-change.ts";

/** Whether the version's own value or that of its rollout is `bytes`. */
export function holdsValue({ value, rollout }: ConfigRecord, bytes: Uint8Array): boolean {
  return isSameBytes(value, bytes) || (rollout !== undefined && isSameBytes(rollout.value, bytes));
}

/** The key and, if it can have one, the key of its proposals. */
export function withStagedKey(key: string): readonly string[] {
  return textBytes(stagedRoot + key) > nameBytesMax ? [key] : [key, stagedRoot + key];
}

/**
 * Yields the stored versions of a key and of its proposals. It does not follow the key's chain: a
 * chunk may hold versions that no read reaches any more, and a backup would include them.
 *
 * Compaction moves versions from chunks to rows between two pages, so chunks come first. A position
 * is `chunks ROW`, or the key's index and an end revision, which a version keeps when it moves.
 */
export function* purgeableVersions(
  tables: TableReader,
  { key, values, after }: Extract<Query, { readonly kind: "purgePlan" }>,
  meta: MetaRecord,
): Generator<Candidate<readonly Purgeable[]>, void> {
  const keys = withStagedKey(key);
  const select = (name: string, endRevision: Revision, record: ConfigRecord): Purgeable[] =>
    isPurged(record) || values?.some((bytes) => holdsValue(record, bytes)) === false
      ? []
      : [
          {
            isStaged: name !== key,
            endRevision,
            modRevision: record.modRevision,
            valueBytes: valueBytesOf(record),
          },
        ];
  const candidate = (cursor: string, found: readonly Purgeable[]) => ({
    cursor,
    rowsAhead: 1,
    read: () => (found.length === 0 ? null : found),
  });

  const [stage = "chunks", position] = after?.split(" ") ?? [];
  if (stage === "chunks") {
    for (const [row, chunk] of scan(tables, "versions", position ? keyAfter(position) : "")) {
      const found = mapChunk(chunk, (reader) => {
        const endRevision = toRevision(reader.integer());
        reader.integer();
        const name = reader.text();
        return keys.includes(name) ? select(name, endRevision, takeVersion(reader)) : [];
      });
      yield candidate(`chunks ${row}`, found.flat());
    }
  }

  for (const [index, name] of keys.entries()) {
    if (stage !== "chunks" && index < Number(stage)) continue;
    let end = toRevision(stage === String(index) ? Number(position) : 0);
    for (const area of historyAreas(end, meta)) {
      for (;;) {
        const [row] = tables.range("history", { ...endedAfter(area, name, end), limit: 1 });
        if (row === undefined) break;
        end = parseHistoryEnd(row[0]);
        yield candidate(`${index} ${end}`, select(name, end, row[1]));
      }
    }
  }
}

/**
 * Replaces versions by stubs, and skips those that are gone or already purged. It makes no revision
 * and ignores the quota, so it works in a full store.
 */
export function purge(
  draft: Draft,
  { key, versions }: BodyOf<"configPurge">,
): OutcomeOf<"configPurge"> {
  const keys = withStagedKey(key);
  const required = (draft.meta.policies ?? [])
    .filter((policy) => keys.some((name) => retains(draft.meta, policy, name)))
    .flatMap(({ prefix }) => one("config", "write", policyRoot + prefix));
  const allowed = checkPermissions(draft.granted, required);
  if (!allowed.ok) return err(allowed.error);

  const erased: string[] = [];
  for (const { isStaged, endRevision } of versions) {
    const name = keys[isStaged ? 1 : 0];
    if (name === undefined) continue;
    const record = eraseRow(draft, name, endRevision) ?? erasePacked(draft, name, endRevision);
    draft.work += 4 + (record === undefined ? 0 : valueBytesOf(record) / valueBytesPerRow);
    if (record !== undefined) erased.push(`${record.modRevision}${isStaged ? " (proposal)" : ""}`);
  }
  if (erased.length > 0) audit(draft, { action: "configPurged", target: key, about: erased });
  return ok({ purged: erased.length });
}

/** Whether a command has erased values, which a node may still have in its caches. */
export function hasPurged(outcome: Outcome | undefined): boolean {
  return outcome?.ok === true && "purged" in outcome.value && outcome.value.purged > 0;
}

function stubOf(draft: Draft, { rollout: _, ...record }: HistoryRecord): HistoryRecord {
  const purged = { by: authorOf(draft.granted), atMs: draft.wallTimeMs };
  return {
    ...record,
    value: new Uint8Array(),
    contentType: "application/octet-stream",
    metadata: { ...record.metadata, purged },
  };
}

/** Returns the version that it erased, if that had a row. */
function eraseRow(draft: Draft, key: string, endRevision: Revision): ConfigRecord | undefined {
  const { tables, meta } = draft;
  const isKept = endRevision <= meta.compactRevision;
  const before = toRevision(Math.max(endRevision - 1, 0));
  const [kept] = isKept
    ? tables.range("history", { ...endedAfter(keptArea, key, before), limit: 1 })
    : [];
  const row = kept?.[0] ?? historyKey(key, endRevision);
  const record = parseHistoryEnd(row) === endRevision ? tables.get("history", row) : undefined;
  if (record === undefined || isPurged(record)) return undefined;

  const stub = stubOf(draft, record);
  const growth = rowBytes("history", row, stub) - rowBytes("history", row, record);
  tables.replace("history", row, { record: stub, growth });
  if (isKept) countKept(draft, row, growth);
  return record;
}

const appender = new ChunkAppender();

/** Returns the version that it erased, if that was in a chunk. */
function erasePacked(draft: Draft, key: string, endRevision: Revision): ConfigRecord | undefined {
  const { tables, meta } = draft;
  const row = versionsKey(endRevision);
  const chunk = tables.get("versions", row);
  if (chunk === undefined) return undefined;

  let erased: ConfigRecord | undefined;
  let rewritten: Chunk | undefined;
  let growth = 0;
  for (const reader = new ChunkReader(chunk); reader.next();) {
    let packed = chunk.subarray(reader.offset, reader.end);
    const [end, bytes] = [reader.integer(), reader.integer()];
    const record = end === endRevision && reader.text() === key ? takeVersion(reader) : undefined;
    if (record !== undefined && !isPurged(record)) {
      const stub = stubOf(draft, record);
      erased = record;
      growth = versionBytes(key, stub, keptKeyBytes) - bytes;
      packed = packEndedVersion(endRevision, bytes + growth, key, stub);
    }
    rewritten = appender.append(rewritten, packed);
  }
  if (erased === undefined) return undefined;
  tables.replace("versions", row, { record: rewritten, growth });
  meta.packedBytes = (meta.packedBytes ?? 0) + growth;
  return erased;
}
