import type { KeyRead } from "../clients/records.ts";
import type { Finding } from "./finding.ts";

/** Checks that each read, stale or not, shows the key as it was at the revision in its response. */
export function checkReads(
  reads: readonly KeyRead[],
  committed: readonly { revision: number; key: string; value: string | null }[],
): readonly Finding[] {
  const byKey = new Map<string, { revision: number; value: string | null }[]>();
  for (const write of committed) byKey.set(write.key, [...(byKey.get(write.key) ?? []), write]);
  const findings: Finding[] = [];
  const find = (detail: string): void => void findings.push({ check: "stale reads", detail });
  for (const read of reads) {
    const last = (byKey.get(read.key) ?? []).findLast((write) => write.revision <= read.revision);
    const value = last?.value ?? null;
    if (value !== read.value || (value !== null && last?.revision !== read.keyRevision)) {
      find(
        `a read of ${read.key} at ${read.revision} showed ${read.value}@${read.keyRevision}, the log says ${value}@${last?.revision ?? 0}`,
      );
    }
  }
  return findings;
}
