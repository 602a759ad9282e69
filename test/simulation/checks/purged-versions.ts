import type { CommittedFact } from "./committed-log.ts";

/**
 * The revisions that wrote nothing but a version that was purged later. A watch that reads such a
 * revision after the purge skips it.
 */
export function purgedRevisions(facts: readonly CommittedFact[]): ReadonlySet<number> {
  const batches = facts.flatMap((fact) => fact.batches);
  const purged = new Set<number>();
  for (const { purge } of facts)
    for (const { endRevision } of purge?.versions ?? []) {
      const written = batches.findLast(
        ({ revision, changes }) =>
          revision < endRevision && changes.some((one) => "key" in one && one.key === purge?.key),
      );
      if (written?.changes.length === 1) purged.add(written.revision);
    }
  return purged;
}
