/**
 * Keeps the state within what every member's disk can hold. All nodes reject a write that would exceed the quota. Commands that
 * free space or keep existing guarantees (deletes, releases, renewals, expiries, puts that do not enlarge a key) always pass.
 * When space is short, history is compacted early, so that deletes really free space.
 */
import type { CommandError } from "../command.ts";
import { dropOldest } from "../config/compaction.ts";
import { compactedPerRejectionMax, quotaBytesDefault } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import type { TableReader } from "../state/tables.ts";

/** Returns an error if the state cannot grow by `bytes` (`putGrowth`, `holdGrowth`). Compacts history first. */
export function checkQuota(draft: Draft, bytes: number): CommandError | undefined {
  const { meta } = draft;
  if (meta.usedBytes + bytes <= meta.quotaBytes) return undefined;
  for (let steps = 0; steps < compactedPerRejectionMax; ) {
    const dropped = dropOldest(draft);
    if (dropped === undefined) break;
    steps += dropped.steps + (dropped.copies ?? 0);
    draft.work += dropped.steps;
    if (meta.usedBytes + bytes <= meta.quotaBytes) return undefined;
  }
  return { kind: "quotaExceeded", used: meta.usedBytes, limit: meta.quotaBytes };
}

/** The smallest capacity in bytes that any member has published, or `quotaBytesDefault` if none has. */
export function agreedQuota(tables: TableReader): number {
  let smallest: number | undefined;
  for (const [, { version, stateBytesMax }] of tables.range("nodes", {})) {
    if (version > 0) smallest = Math.min(smallest ?? stateBytesMax, stateBytesMax);
  }
  return smallest ?? quotaBytesDefault;
}
