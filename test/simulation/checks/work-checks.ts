/**
 * Checks the work per entry. A mass expiry must be spread over several entries, or one entry would
 * block every node.
 */
import { endedPerEntryMax } from "../../../src/core/machine/limits.ts";
import type { CommittedFact } from "./committed-log.ts";
import type { Finding } from "./finding.ts";

/**
 * In addition to the entry's limit, a command may expire one hold and one wait that it encounters.
 */
const endedByCommandMax = 2;
/**
 * The rows written per expiry, including the grant that follows, and by the entry's own command.
 */
const rowsPerEnding = 40;
const rowsOfCommandMax = 2_000;

export function checkWork(
  facts: readonly Pick<CommittedFact, "index" | "batches" | "rowsWritten">[],
  options: { readonly findingsMax: number },
): readonly Finding[] {
  const findings: Finding[] = [];
  for (const { index, batches, rowsWritten } of facts) {
    let expired = 0;
    for (const { changes } of batches)
      for (const change of changes)
        if (change.kind === "leaseEnded" && change.reason === "expired") expired++;
    if (expired > endedPerEntryMax + endedByCommandMax)
      findings.push({
        check: "bounded work an entry",
        detail: `entry ${index} ended ${expired} leases, at most ${endedPerEntryMax} are its share`,
      });
    if (rowsWritten > rowsOfCommandMax + rowsPerEnding * endedPerEntryMax)
      findings.push({
        check: "bounded work an entry",
        detail: `entry ${index} touched ${rowsWritten} rows`,
      });
    if (findings.length >= options.findingsMax) break;
  }
  return findings.slice(0, options.findingsMax);
}
